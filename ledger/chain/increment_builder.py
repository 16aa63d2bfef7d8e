"""Builds an increment: the difference between a ledger and a newer one, verified like a snapshot and staged separately.

The current ledger is unchanged; all new data goes to an overlay (`ledger.store.overlay`). Full bundles that the ledger
already has are not requested. Their hashes are part of the root that leads to the final checkpoint, so a ledger that is
not a prefix of the cosigned log is detected before the first bundle is accepted. Only the state records that differ are
hashed and written (`ledger.state.statechange`). All other checks are those of `ledger.chain.snapshot_builder`, in the
same order.

Statements are not looked up before the increment is merged, so those of full bundles and their index records are staged
in packed batches ("parcels"). The chain that `finish` returns has blocks, tree and state; it also has the statements
only if it extends beyond the final checkpoint and must be re-executed.

`merge_increment` merges a complete increment into the ledger, which must not be in use. The ledger's head is deleted
first, so that no program mistakes a partial merge for a ledger; the new head is written last and synced. After a crash,
`merge_increment` starts again and reaches the same result.
"""

from collections.abc import Iterable, Iterator, Mapping

import cbor2

from comity._ledger.chain.chain import Chain
from comity._ledger.chain.snapshot_builder import PROGRESS, STAGING_PREFIX, BuildProgress, SnapshotBuilder, bundle_key
from comity._ledger.chain.store_keys import ENTRY, HEAD, MERGE_MARKER, STATE, numbered_key
from comity._ledger.errors import Misuse, UnknownDurableState
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH, leaf_hash
from comity._ledger.state.statechange import StateUpdater
from comity._ledger.state.statepages import choose_part_depth, depth_of_hashes, part_hashes
from comity._ledger.store.interface import Store
from comity._ledger.store.overlay import OverlayStore, apply_overlay
from comity._ledger.tlog.tiles import tile_path

# The size and root of the ledger that the increment extends.
BASE = STAGING_PREFIX + b"base"
# + key prefix + bundle index -> a CBOR map of records. Records with the same prefix are merged into the ledger
# together, so that they end up in few tables.
PARCEL = STAGING_PREFIX + b"parcel/"
UNPACK_BATCH_BYTES = 4 * 1024 * 1024


def base_of(chain: Chain) -> bytes:
    return chain.size.to_bytes(8, "big") + chain.root


def open_increment(below: Store, above: Store) -> OverlayStore | None:
    """Open the staged increment to the ledger in ``below``, starting a new one if ``above`` is empty.

    Returns None if the staged data belongs to a ledger that has grown since.
    """
    chain = Chain.open(below)
    over = OverlayStore(below, above)
    if above.get(PROGRESS) is None and above.get(HEAD) is None:
        if next(above.iterate(b"", b"\xff"), None) is not None:
            return None
        batch: dict[bytes, bytes | None] = {HEAD: None, BASE: base_of(chain)}
        bundles = chain.size // TILE_WIDTH
        for index, root in enumerate(_bundle_roots(chain, bundles)):
            batch[bundle_key(index)] = root
        batch[PROGRESS] = _progress_at(chain, bundles).encode()
        over.write(batch, sync=False)
    return over if over.own(BASE) == base_of(chain) else None


def _bundle_roots(chain: Chain, bundles: int) -> Iterator[bytes]:
    for tile in range(-(-bundles // TILE_WIDTH)):
        hashes = chain.tile(tile_path(1, tile, min(TILE_WIDTH, bundles - tile * TILE_WIDTH)))
        for at in range(0, len(hashes), HASH_BYTES):
            yield hashes[at : at + HASH_BYTES]


def _progress_at(chain: Chain, bundles: int) -> BuildProgress:
    """Return the progress that a builder would have after the first `bundles` full bundles of this ledger."""
    size = bundles * TILE_WIDTH
    if size == 0:
        return BuildProgress(0, 0, 1, leaf_hash(chain.entry(0)))
    record = chain.block_of(size - 1)
    if record.first + record.count == size - 1:
        return BuildProgress(bundles, record.height, size, leaf_hash(chain.entry(size - 1)))
    return BuildProgress(bundles, record.height - 1, record.first, record.previous)


class IncrementBuilder(SnapshotBuilder):
    """A snapshot builder that stages only what the current ledger lacks. Its store comes from `open_increment`."""

    def _begin_state(self) -> None:
        """Start receiving the ledger state. Records from an earlier attempt are kept, and corrected if they differ."""
        self._state = self._change = StateUpdater(self._store, STATE)

    def _statement_writes(self, bundle: int, records: dict[bytes, bytes]) -> Mapping[bytes, bytes]:
        prefix = next(iter(records))[: len(ENTRY)]
        return {numbered_key(PARCEL + prefix, bundle): cbor2.dumps(records)}

    def finish(self) -> Chain:
        if self.beyond_final:
            _unpack(self._store.iterate(PARCEL + ENTRY, PARCEL + ENTRY + b"\xff"), self._store)
        return super().finish()

    def state_parts(self) -> bytes:
        """Return the part hashes of the local state, which the sender uses to find the parts that differ."""
        return part_hashes(self._store, STATE, choose_part_depth(self._store, STATE))

    def expect_parts(self, asked: bytes, bits: bytes) -> None:
        """Record the sender's list of differing parts. A false list leads to a root other than the signed one."""
        if not self.entries_complete:
            raise Misuse("all entries must arrive before the state")
        self._change.only(depth_of_hashes(asked), bits)


def is_merge_unfinished(ledger: Store) -> bool:
    """Return whether the merge of an increment was interrupted by a crash."""
    return ledger.get(MERGE_MARKER) is not None


def merge_increment(ledger: Store, above: Store) -> None:
    """Merge a complete increment into the ledger that it was built for, resuming after a crash if necessary.

    Raises UnknownDurableState if it belongs to another ledger.
    """
    over = OverlayStore(ledger, above)
    base, head = over.own(BASE), over.own(HEAD)
    if base is None or head is None:
        raise UnknownDurableState("the increment to the ledger is incomplete")
    begun = ledger.get(MERGE_MARKER)
    if begun is None:
        if base_of(Chain.open(ledger)) != base:
            raise UnknownDurableState("the increment belongs to another ledger")
        ledger.write({HEAD: None, MERGE_MARKER: base}, sync=True)
    elif begun != base:
        raise UnknownDurableState("another increment was being merged into the ledger")
    _unpack(over.changes(PARCEL, PARCEL + b"\xff"), ledger)
    for start, stop in ((b"", HEAD), (HEAD + b"\x00", STAGING_PREFIX), (STAGING_PREFIX + b"\xff", b"\xff" * 64)):
        apply_overlay(over, ledger, start, stop)
    ledger.write({HEAD: head, MERGE_MARKER: None}, sync=True)


def _unpack(parcels: Iterable[tuple[bytes, bytes | None]], into: Store) -> None:
    """Write the records packed in the parcels, in batches. Each is synced, as in
    `ledger.store.overlay.apply_overlay`.
    """
    batch: dict[bytes, bytes] = {}
    size = 0
    for key, parcel in parcels:
        try:
            records = cbor2.loads(parcel or b"")
        except cbor2.CBORDecodeError:
            records = None
        if not isinstance(records, dict):
            raise UnknownDurableState(f"record {key.hex()} of the increment is not a CBOR map of records")
        batch.update(records)
        size += len(parcel or b"")
        if size >= UNPACK_BATCH_BYTES:
            into.write(batch, sync=True)
            batch, size = {}, 0
    if batch:
        into.write(batch, sync=True)
