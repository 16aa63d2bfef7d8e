"""Lets a new ledger start from summaries instead of its old entries, and adds those entries later.

Rationale: docs/contribute/design.md#snapshots.

`SummaryReceiver` prepares a staging store, in which `SnapshotBuilder` then continues as if it had received the
summarised bundles. The builder's first check ties their roots to a final checkpoint. `store_old_bundles` fills the gap
of the installed ledger.

Guarantees: nothing is written before it is verified, and each write is atomic with the record of its progress. The
writes are synced, because a later write could otherwise survive a power cut without an earlier one.
"""

from collections.abc import Sequence

from comity._ledger.chain import summary as _summary
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.gap import Gap
from comity._ledger.chain.snapshot_builder import (
    PROGRESS,
    STAGING_PREFIX,
    BuildProgress,
    bundle_key,
    index_entries,
    root_of_256,
)
from comity._ledger.chain.store_keys import (
    ENTRY,
    GAP,
    SUMMARY,
    SUMMARY_NOTE,
    cti_key,
    missing_id_key,
    numbered_key,
    tile_key,
)
from comity._ledger.errors import Malformed, UnknownDurableState, Untrue
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH, leaf_hash
from comity._ledger.store.interface import Store
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.policy import Policy
from comity._ledger.tlog.tiles import decode_entry_bundle, tile_path

# While summaries arrive: the digest of the next one, and how many are still to come.
_EXPECTED = STAGING_PREFIX + b"summaries"


class SummaryReceiver:
    """Verifies summaries, newest first, and indexes them in a staging store. It resumes with any sender."""

    def __init__(self, store: Store, genesis: Genesis) -> None:
        self._store = store
        self._genesis = genesis
        expected = store.get(_EXPECTED) or b""
        self._digest = expected[:HASH_BYTES]
        self.remaining = int.from_bytes(expected[HASH_BYTES:], "big")
        note = store.get(SUMMARY_NOTE)
        self.bundles = 0 if note is None else parse_checkpoint(parse_note(note).text).size // TILE_WIDTH
        self._is_empty = next(store.iterate(b"", b"\xff"), None) is None

    @property
    def is_wanted(self) -> bool:
        """Whether the store takes summaries: it is empty, or lacks some of those that it began with."""
        return self._is_empty or self.remaining > 0

    def begin(self, note: bytes, policies: Sequence[Policy]) -> None:
        """Start with the note that both authorities cosigned. Raises Malformed, Untrue."""
        bundles, digest = _summary.verify_summary_note(note, self._genesis, policies)
        self._store.write({SUMMARY_NOTE: note, _EXPECTED: digest + bundles.to_bytes(8, "big")}, sync=True)
        self._digest, self.remaining, self.bundles, self._is_empty = digest, bundles, bundles, False

    def add(self, summaries: Sequence[bytes]) -> None:
        """Add the next summaries, or none of them if one is false. Raises Malformed, Untrue."""
        if not 0 < len(summaries) <= self.remaining:
            raise Malformed("bad_snapshot_stream", f"expected 1 to {self.remaining} summaries, got {len(summaries)}")
        digest, bundle = self._digest, self.remaining
        writes: dict[bytes, bytes | None] = {}
        for summary in summaries:
            bundle -= 1
            self._verify(summary, digest, bundle)
            digest = _summary.previous_digest(summary)
            writes[numbered_key(SUMMARY, bundle)] = summary
            writes[bundle_key(bundle)] = _summary.bundle_root(summary)
            for index, iss, cti, id_prefix in _summary.statements_in(summary, bundle):
                writes[cti_key(iss, cti)] = index.to_bytes(8, "big")
                writes[missing_id_key(id_prefix, index)] = b""
        writes[_EXPECTED] = digest + bundle.to_bytes(8, "big") if bundle else None
        if not bundle:
            writes[numbered_key(ENTRY, 0)] = self._genesis.encode()
            writes[GAP] = Gap(0, self.bundles).encode()
            writes[PROGRESS] = BuildProgress._after_gap(self.bundles).encode()
        self._store.write(writes, sync=True)
        self._digest, self.remaining = digest, bundle

    def _verify(self, summary: bytes, digest: bytes, bundle: int) -> None:
        if _summary.digest_of(summary) != digest:
            raise Untrue("summary_differs", f"the summary of bundle {bundle} is not the one that was cosigned")


def root_of_bundle(chain: Chain, bundle: int) -> bytes:
    tile, at = divmod(bundle, TILE_WIDTH)
    return chain.tile(tile_path(1, tile, at + 1))[at * HASH_BYTES :]


def store_old_bundles(store: Store, chain: Chain, first: int, bundles: Sequence[bytes]) -> None:
    """Verify consecutive bundles of the gap against the ledger's own tree, and store them with their indexes.

    Call from one thread at a time. Raises Malformed or Untrue, and then stores none.
    """
    gap, stop = chain._gap, first + len(bundles)
    if gap is None or not gap.start <= first < stop <= gap.stop:
        raise Malformed("bad_snapshot_stream", f"bundles {first} to {stop - 1} are not missing")
    writes: dict[bytes, bytes | None] = {}
    for bundle, data in enumerate(bundles, first):
        writes.update(_bundle_writes(store, chain, bundle, data))
    rest: Gap | None = gap
    if first == gap.start:
        rest = Gap(stop, gap.stop) if stop < gap.stop else None
        writes[GAP] = None if rest is None else rest.encode()
    store.write(writes, sync=True)
    chain._gap = rest


def _bundle_writes(store: Store, chain: Chain, bundle: int, data: bytes) -> dict[bytes, bytes | None]:
    entries = decode_entry_bundle(data, TILE_WIDTH)
    leaves = [leaf_hash(entry) for entry in entries]
    root = root_of_256(leaves)
    if root != root_of_bundle(chain, bundle):
        raise Untrue("snapshot_bundle_differs", f"bundle {bundle} of the log does not match the final checkpoint")
    summary = _summary.read_summary(store, bundle)
    if summary != _summary.summarise(_summary.read_summary(store, bundle - 1) if bundle else None, root, entries):
        raise UnknownDurableState(
            f"both authorities cosigned a summary of bundle {bundle} that does not match its entries: keep the folder "
            "as evidence and investigate"
        )
    at = BuildProgress._after_gap(bundle)
    _, blocks, (statements, by_id, _, by_subject) = index_entries(at, entries, leaves, chain.entry(0))
    writes: dict[bytes, bytes | None] = {**blocks, **statements, **by_id, **by_subject}
    writes[tile_key(0, bundle)] = b"".join(leaves)
    for index, _iss, _cti, id_prefix in _summary.statements_in(summary, bundle):
        writes[missing_id_key(id_prefix, index)] = None
    return writes
