"""What a ledger lacks of a newer one, verified like a snapshot and kept apart until it is whole.

The present ledger stays as it is, below; everything new is written over it (`ledger.store.overlay`). Full bundles that
the ledger has are not asked for: their hashes take part in the root that leads to the final checkpoint, so a ledger
that is not the beginning of the cosigned log is noticed before the first piece is taken. Of the state only records that
differ are hashed and written (`ledger.state.statechange`). All other checks are those of
`ledger.chain.snapshot_builder`, in the same order.

Nobody looks for a statement before it is in the ledger. So those of full bundles wait in parcels, and so do the keys to
find them by: the chain that `finish` returns has blocks, tree and state. Only where it goes beyond the final
checkpoint, and has to be executed again, does it have the statements too.

`take_over` folds a whole increment into the ledger, with nobody using it. First the head of the ledger goes, so that no
program takes what is half done for a ledger; the new head comes last, synced. After a crash in between, `take_over`
begins again and comes to the same end.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

import cbor2

from comity.ledger.chain.chain import Chain
from comity.ledger.chain.layout import ENTRY, HEAD, STATE, TAKING_OVER, numbered_key
from comity.ledger.chain.snapshot_builder import MAKING, PROGRESS, Progress, SnapshotBuilder, bundle_key
from comity.ledger.errors import Misuse, UnknownDurableState
from comity.ledger.merkle import HASH_BYTES, TILE_WIDTH, leaf_hash
from comity.ledger.state.statechange import StateChange
from comity.ledger.state.statepages import depth_of_hashes, part_hashes, usual_depth
from comity.ledger.store.interface import Store
from comity.ledger.store.overlay import OverlayStore, fold
from comity.ledger.tlog.tiles import tile_path

# Size and root of the ledger below.
BASE = MAKING + b"base"
# + prefix of the keys in it + index of the bundle -> a CBOR map. Those of one prefix go into the ledger together, where
# they then lie in few tables.
PARCEL = MAKING + b"parcel/"
UNPACK_BATCH_BYTES = 4 * 1024 * 1024


def base_of(chain: Chain) -> bytes:
    return chain.size.to_bytes(8, "big") + chain.root


def open_increment(below: Store, above: Store) -> OverlayStore | None:
    """The beginnings of an increment to the ledger of ``below``, or new ones if ``above`` is empty.

    None if what is there belongs to a ledger that has grown since.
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


def _progress_at(chain: Chain, bundles: int) -> Progress:
    """What a builder knows that has taken so many full bundles of this ledger."""
    size = bundles * TILE_WIDTH
    if size == 0:
        return Progress(0, 0, 1, leaf_hash(chain.entry(0)))
    record = chain.block_of(size - 1)
    if record.first + record.count == size - 1:
        return Progress(bundles, record.height, size, leaf_hash(chain.entry(size - 1)))
    return Progress(bundles, record.height - 1, record.first, record.previous)


class IncrementBuilder(SnapshotBuilder):
    """See the module. Over a store of `open_increment`."""

    def _begin_state(self) -> None:
        """What an earlier attempt has brought stays: the next one sets right whatever differs."""
        self._state = self._change = StateChange(self._store, STATE)

    def _statement_writes(self, bundle: int, records: dict[bytes, bytes]) -> Mapping[bytes, bytes]:
        prefix = next(iter(records))[: len(ENTRY)]
        return {numbered_key(PARCEL + prefix, bundle): cbor2.dumps(records)}

    def finish(self) -> Chain:
        if self.beyond_final:
            _unpack(self._store.iterate(PARCEL + ENTRY, PARCEL + ENTRY + b"\xff"), self._store)
        return super().finish()

    def state_parts(self) -> bytes:
        """The parts of the state that is here, to ask a sender with for those that differ."""
        return part_hashes(self._store, STATE, usual_depth(self._store, STATE))

    def expect_parts(self, asked: bytes, bits: bytes) -> None:
        """The sender's answer: which of the parts differ. A wrong one leads to another root than the signed one."""
        if not self.entries_complete:
            raise Misuse("the entries come before the state")
        self._change.only(depth_of_hashes(asked), bits)


def is_taking_over(ledger: Store) -> bool:
    """Whether an increment is being folded in, which a crash interrupted."""
    return ledger.get(TAKING_OVER) is not None


def take_over(ledger: Store, above: Store) -> None:
    """Fold a whole increment into the ledger that it was made for; go on with that after a crash.

    Raises UnknownDurableState if it is of another ledger.
    """
    over = OverlayStore(ledger, above)
    base, head = over.own(BASE), over.own(HEAD)
    if base is None or head is None:
        raise UnknownDurableState("the increment to the ledger is not whole")
    begun = ledger.get(TAKING_OVER)
    if begun is None:
        if base_of(Chain.open(ledger)) != base:
            raise UnknownDurableState("the increment belongs to another ledger")
        ledger.write({HEAD: None, TAKING_OVER: base}, sync=True)
    elif begun != base:
        raise UnknownDurableState("another increment was being folded into the ledger")
    _unpack(over.changes(PARCEL, PARCEL + b"\xff"), ledger)
    for start, stop in ((b"", HEAD), (HEAD + b"\x00", MAKING), (MAKING + b"\xff", b"\xff" * 64)):
        fold(over, ledger, start, stop)
    ledger.write({HEAD: head, TAKING_OVER: None}, sync=True)


def _unpack(parcels: Iterable[tuple[bytes, bytes | None]], into: Store) -> None:
    """Write what is in the parcels, some at a time. Synced, for the reasons of `ledger.store.overlay.fold`."""
    batch: dict[bytes, bytes] = {}
    size = 0
    for key, parcel in parcels:
        try:
            records = cbor2.loads(parcel or b"")
        except cbor2.CBORDecodeError:
            records = None
        if not isinstance(records, dict):
            raise UnknownDurableState(f"record {key.hex()} of the increment is no parcel of keys")
        batch.update(records)
        size += len(parcel or b"")
        if size >= UNPACK_BATCH_BYTES:
            into.write(batch, sync=True)
            batch, size = {}, 0
    if batch:
        into.write(batch, sync=True)
