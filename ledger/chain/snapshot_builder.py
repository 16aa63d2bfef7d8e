"""Builds a ledger from a received snapshot, and verifies all of it before it can be used.

The checks, in order. Any failure ends the attempt with `Malformed` or `Untrue`:

1. The note is a checkpoint of our log, and final under one of the given policies. The log's own signature may instead
   be checked at the end, against the state (`LogKeyCheck`).
2. The level 1 hashes and the last bundle give a root, and the consistency proof leads from it to the checkpoint.
3. Each bundle matches its level 1 hash, and contains valid entries that form complete blocks in order.
4. The last block record has the descriptor's state root.
5. The state records, all of them and no others, hash to that root.
6. The note's signatures match the log keys recorded in this state, if the caller checks that.

Entries are verified bundle by bundle as they arrive; the state is verified once it is complete. Only the header of a
final statement is parsed: its hash shows that these are the bytes that both authorities executed.

Guarantees: a changed, missing, extra or moved record is detected before anything is used, because the store is not a
ledger until `finish` has written its head. The indexes of statements, `cti`, subjects and blocks are computed here,
never taken on the sender's word; `ledger.chain.old_entries` may have put cosigned summaries in the place of the first
bundles. After an interruption, a new builder on the same store resumes after the last full bundle,
with any newer snapshot; the state transfer restarts. Memory use is 32 bytes per 256 entries, plus the state's open
pages.

A snapshot that extends beyond the newest final checkpoint is refused unless the caller allows it in `begin`. No
cosignature covers the end of such a log, so the caller must re-execute it (`beyond_final`) before using it.

Only the writes of `finish` are synced. LevelDB keeps writes in order, so after a power cut the store is in some earlier
state or cannot be opened. After `finish`, close and reopen the store before using it.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from hashlib import sha256
from typing import Protocol

from comity._ledger import cbor
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.snapshot import SnapshotDescriptor
from comity._ledger.chain.store_keys import (
    BLOCK_BY_HEIGHT,
    CHUNK,
    ENTRY,
    GAP,
    HEAD,
    NOTE,
    STATE,
    STATEMENT,
    block_at_key,
    chunk_key,
    cti_key,
    encode_head,
    numbered_key,
    subject_key,
    tile_key,
)
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH, Frontier, leaf_hash, verify_consistency
from comity._ledger.state.statemap import StateMap
from comity._ledger.state.statestream import MAX_CHUNK_BYTES, StateBuilder
from comity._ledger.statement import STATEMENT_START, parse_statement, parse_statement_header
from comity._ledger.store.interface import Store
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import BlockRecord, Genesis, parse_entry
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.policy import Policy
from comity._ledger.tlog.tiles import decode_entry_bundle

# The prefix of temporary records, which are obsolete once the ledger is complete.
STAGING_PREFIX = b"snapshot/"
PROGRESS = STAGING_PREFIX + b"progress"
STATE_BEGUN = STAGING_PREFIX + b"state"
BUNDLE = STAGING_PREFIX + b"bundle/"  # + index -> root of a verified bundle
_AFTER_BUNDLES = b"snapshot/bundle0"
MAX_PROGRESS_BYTES = 256
# Deleted in one batch.
CLEAR_KEYS = 10_000

# Takes the keys of state records, and returns the index records to write for them.
IndexRecords = Callable[[Sequence[bytes]], Mapping[bytes, bytes]]
# Takes the complete state, the note, the snapshot's height and block time, and whether the note is for a later block.
# Raises Untrue unless the note is signed with log keys that are valid in that state.
LogKeyCheck = Callable[[StateMap, bytes, int, int, bool], None]


class StateReceiver(Protocol):
    """A consumer of streamed state records, such as `ledger.state.statestream.StateBuilder`."""

    records: int

    @property
    def fraction(self) -> float: ...

    def add(self, chunk: bytes, names: list[bytes] | None = None) -> Mapping[bytes, bytes | None]: ...

    def finish(self) -> tuple[bytes, Mapping[bytes, bytes | None]]: ...


def bundle_key(index: int) -> bytes:
    """Return the store key for the root of a verified bundle."""
    return numbered_key(BUNDLE, index)


@dataclass(frozen=True, slots=True)
class BuildProgress:
    """The resume point of a snapshot after `bundles` full bundles.

    It has the height so far, the first entry of the unfinished block, and the hash of the record before that block.
    """

    bundles: int
    height: int
    first: int
    previous: bytes

    @classmethod
    def _after_gap(cls, bundles: int) -> BuildProgress:
        """Return the resume point after bundles that are missing. Only the tree vouches for the next block record."""
        return cls(bundles, 0, 0, b"")

    def encode(self) -> bytes:
        return cbor.encode(
            {"bundles": self.bundles, "first": self.first, "height": self.height, "previous": self.previous}
        )

    @classmethod
    def decode(cls, data: bytes) -> BuildProgress:
        value = cbor.decode(data, max_bytes=MAX_PROGRESS_BYTES)
        if isinstance(value, dict):
            bundles, height, first = value.get("bundles"), value.get("height"), value.get("first")
            previous = value.get("previous")
            if (
                isinstance(bundles, int)
                and isinstance(height, int)
                and isinstance(first, int)
                and isinstance(previous, bytes)
            ):
                return cls(bundles, height, first, previous)
        raise Malformed("bad_snapshot_store", "the snapshot's progress record cannot be read")


class SnapshotBuilder:
    """A builder that verifies a snapshot's pieces and writes them to a store as a new ledger.

    Call `begin`, `add_hashes` until `hashes_missing` is 0, `add_bundle` until `entries_complete`, `write_state`, and
    `finish`. Raises `Malformed` if the store contains anything but a partial snapshot; start with an empty store then.
    """

    def __init__(
        self,
        store: Store,
        policies: Sequence[Policy],
        genesis: Genesis,
        genesis_state_root: bytes,
        index_records: IndexRecords = lambda _: {},
        judge_note: LogKeyCheck | None = None,
    ) -> None:
        """Without `judge_note`, the policy alone determines which log key must have signed the checkpoint."""
        self._store = store
        self._policies = policies
        self._genesis = genesis
        self._genesis_raw = genesis.encode()
        self._genesis_state_root = genesis_state_root
        self._index_records = index_records
        self._judge_note = judge_note
        self._time_ms = genesis.time_ms  # of the current snapshot's last block
        self._descriptor: SnapshotDescriptor | None = None
        self._final: Checkpoint | None = None
        self._root = b""
        self._state: StateReceiver = StateBuilder(STATE)
        # The writes for the last, partial bundle (at most 255 entries), deferred until the head is written.
        self._partial: dict[bytes, bytes] = {}
        self.entries_complete = False
        if store.get(HEAD) is not None:
            raise Misuse("the store already contains a complete ledger")
        stored = store.get(PROGRESS)
        if stored is None and next(store.iterate(b"", b"\xff"), None) is not None:
            raise Malformed("bad_snapshot_store", "the store has records but no snapshot progress record")
        self._at = (
            BuildProgress(0, 0, 1, leaf_hash(self._genesis_raw)) if stored is None else BuildProgress.decode(stored)
        )
        # The roots of full bundles: first those already stored, then those of the current descriptor.
        self._hashes = bytearray(b"".join(value for _, value in store.iterate(BUNDLE, _AFTER_BUNDLES)))
        if len(self._hashes) != self._at.bundles * HASH_BYTES:
            raise Malformed("bad_snapshot_store", "hashes of the stored bundles are missing")

    # --- progress ----------------------------------------------------------------------------------------------------

    @property
    def bundles(self) -> int:
        """The number of full bundles verified and stored."""
        return self._at.bundles

    @property
    def records(self) -> int:
        """The number of state records received."""
        return self._state.records

    @property
    def state_fraction(self) -> float:
        return self._state.fraction

    @property
    def descriptor(self) -> SnapshotDescriptor:
        if self._descriptor is None:
            raise Misuse("no snapshot has begun")
        return self._descriptor

    @property
    def hashes_missing(self) -> int:
        return self.descriptor.bundles - len(self._hashes) // HASH_BYTES

    def bundle_hash(self, index: int) -> bytes:
        """Return the verified root of full bundle ``index`` of the current snapshot."""
        if self.hashes_missing or not 0 <= index < self.descriptor.bundles:
            raise Misuse(f"no such bundle: expected an index below {self.descriptor.bundles}, got {index}")
        return bytes(self._hashes[index * HASH_BYTES : (index + 1) * HASH_BYTES])

    def _verified(self, note: bytes) -> Checkpoint:
        """Return the note's checkpoint if any policy accepts it; otherwise raise the last policy's error."""
        refused: Untrue | None = None
        for policy in self._policies:
            try:
                result = policy.check(parse_note(note))
                # With `judge_note`, the log's key is checked at the end, against the state.
                if self._judge_note is None or not result.quorum_met:
                    result.check()
                return result.checkpoint
            except Untrue as error:
                refused = error
        raise refused or Misuse("at least one policy is required to verify a snapshot")

    # --- receiving pieces --------------------------------------------------------------------------------------------

    @property
    def beyond_final(self) -> bool:
        """Whether the current snapshot extends beyond its final checkpoint."""
        return self._final is not None and self._final.size < self.descriptor.size

    def begin(
        self, descriptor: SnapshotDescriptor, policies: Sequence[Policy] | None = None, *, beyond: bool = False
    ) -> None:
        """Start a snapshot from its descriptor, or replace an interrupted one with a newer one.

        `policies` replaces the builder's policies if the membership has changed since. `beyond` allows a snapshot that
        extends beyond its final checkpoint, which the caller must then re-execute.
        """
        if policies is not None:
            self._policies = policies
        final = self._verified(descriptor.note)
        if final.origin != self._genesis.origin:
            raise Untrue("snapshot_of_another_log", f"expected {self._genesis.origin}, got {final.origin[:255]!r}")
        # A log with a gap cannot be re-executed.
        if final.size < descriptor.size and (not beyond or self._store.get(GAP) is not None):
            raise Untrue(
                "snapshot_not_final", f"expected a final checkpoint of {descriptor.size} or more, got {final.size}"
            )
        if descriptor.bundles < self.bundles:
            raise Untrue(
                "snapshot_too_old",
                f"expected at least the {self.bundles} bundles that are already stored, got a snapshot of "
                f"{descriptor.bundles}",
            )
        self._begin_state()
        self._descriptor, self._final = descriptor, final
        self._partial = {}
        self.entries_complete = False
        del self._hashes[self.bundles * HASH_BYTES :]
        if not self.hashes_missing:
            self._verify_tree()

    def _begin_state(self) -> None:
        """Start receiving the ledger state, and discard any records from an earlier attempt."""
        if self._store.get(STATE_BEGUN) is not None:
            self._clear_state()
        self._state = StateBuilder(STATE)

    def add_hashes(self, hashes: bytes) -> None:
        """Add the next concatenated roots of full bundles."""
        missing = self.hashes_missing
        if not hashes or len(hashes) % HASH_BYTES or len(hashes) // HASH_BYTES > missing:
            raise Malformed(
                "bad_snapshot_hashes", f"expected 1 to {missing} hashes of {HASH_BYTES} bytes, got {len(hashes)} bytes"
            )
        self._hashes += hashes
        if not self.hashes_missing:
            self._verify_tree()

    def _verify_tree(self) -> None:
        descriptor, final = self.descriptor, self._final
        if final is None:
            raise Misuse("no snapshot has begun")
        upper = Frontier()
        for at in range(0, len(self._hashes), HASH_BYTES):
            upper.append(bytes(self._hashes[at : at + HASH_BYTES]))
        tree = Frontier(upper.size * TILE_WIDTH, upper.hashes)
        for at in range(0, len(descriptor.tail), HASH_BYTES):
            tree.append(descriptor.tail[at : at + HASH_BYTES])
        self._root = tree.root()
        ends = sorted(((descriptor.size, self._root), (final.size, final.root)), key=lambda end: end[0])
        try:
            verify_consistency(*ends[0], *ends[1], descriptor.consistency)
        except Untrue:
            del self._hashes[self.bundles * HASH_BYTES :]
            raise
        if self.bundles * TILE_WIDTH == descriptor.size:
            # An earlier attempt stored all entries, so no further bundle will trigger the final check.
            self._end_entries(self._at.first, self._store.get(ENTRY + (descriptor.size - 1).to_bytes(8, "big")) or b"")

    def add_bundle(self, data: bytes) -> None:
        """Verify, parse and index the next bundle of entries, and write it without a sync."""
        descriptor = self.descriptor
        if self.hashes_missing or self.entries_complete:
            raise Misuse("no bundle is expected now")
        index = self.bundles
        full = index < descriptor.bundles
        entries = decode_entry_bundle(data, TILE_WIDTH if full else descriptor.size % TILE_WIDTH)
        leaves = [sha256(b"\x00" + entry).digest() for entry in entries]
        tile = b"".join(leaves)
        found, expected = (root_of_256(leaves), self.bundle_hash(index)) if full else (tile, descriptor.tail)
        if found != expected:
            raise Untrue("snapshot_bundle_differs", f"bundle {index} of the log does not match the final checkpoint")
        after, writes, of_statements = index_entries(
            self._at, entries, leaves, self._genesis_raw, beyond_final=self.beyond_final
        )
        for each in of_statements:
            writes.update(self._statement_writes(index, each) if full and each else each)
        if full:
            at = replace(after, bundles=index + 1)
            writes[tile_key(0, index)] = tile
            writes[bundle_key(index)] = found
            self._store.write({**writes, PROGRESS: at.encode()}, sync=False)
            self._at = at
        else:
            # Do not store it yet: the next snapshot resends it and may be shorter, which would leave stale entries.
            self._partial = writes
            self._store.write({PROGRESS: self._at.encode()}, sync=False)
        if not full or (index + 1) * TILE_WIDTH == descriptor.size:
            self._end_entries(after.first, entries[-1])

    def _statement_writes(self, bundle: int, records: dict[bytes, bytes]) -> Mapping[bytes, bytes]:
        """Return the writes for a full bundle's statements, or for one of their indexes. Subclasses may pack them."""
        return records

    def _end_entries(self, block_first: int, last: bytes) -> None:
        """Check that the complete log ends with the height and state root that the descriptor claims."""
        descriptor = self.descriptor
        if block_first != descriptor.size:
            raise Untrue("snapshot_within_a_block", f"entry {descriptor.size - 1} is not the end of a block")
        height, state_root = 0, self._genesis_state_root
        if descriptor.size > 1:
            record = BlockRecord.decode(last)
            height, state_root, self._time_ms = record.height, record.state_root, record.time_ms
        if height != descriptor.height:
            raise Untrue("snapshot_height_differs", f"the last block is {height}, got {descriptor.height}")
        if state_root != descriptor.state_root:
            raise Untrue(
                "snapshot_state_differs",
                f"the last block has state root {state_root.hex()}, but the descriptor has "
                f"{descriptor.state_root.hex()}",
            )
        self.entries_complete = True

    def state_writes(self, chunk: bytes) -> dict[bytes, bytes | None]:
        """Compute the writes for the next chunk of state records, which `finish` verifies against the root."""
        if not self.entries_complete:
            raise Misuse("all entries must arrive before the state")
        if len(chunk) > MAX_CHUNK_BYTES:
            raise Malformed("bad_state_chunk", f"expected at most {MAX_CHUNK_BYTES} bytes, got {len(chunk)}")
        names: list[bytes] = []
        writes = dict(self._state.add(chunk, names))
        writes.update(self._index_records(names))
        writes[STATE_BEGUN] = b""
        return writes

    def write_state(self, writes: Mapping[bytes, bytes | None]) -> None:
        """Write a result of `state_writes`.

        Write every result, in order. This may run in another thread while the next chunk is computed.
        """
        self._store.write(writes, sync=False)

    def _clear_state(self) -> None:
        """Delete the state of an earlier attempt, or records removed since then would stay forever."""
        batch: dict[bytes, None] = {}
        for key, _ in self._store.iterate(STATE, STATE + b"\xff"):
            batch[key] = None
            if len(batch) == CLEAR_KEYS:
                self._store.write(batch, sync=False)
                batch = {}
        self._store.write({**batch, STATE_BEGUN: None}, sync=False)

    def finish(self) -> Chain:
        """Verify the state's root, write and sync the ledger's head, and return the opened ledger."""
        descriptor = self.descriptor
        if not self.entries_complete:
            raise Misuse("the entries are not complete")
        root, last = self._state.finish()
        if root != descriptor.state_root:
            raise Untrue(
                "snapshot_state_differs", f"the records hash to {root.hex()}, expected {descriptor.state_root.hex()}"
            )
        self._judge(last)
        writes: dict[bytes, bytes | None] = {**self._partial, **last}
        self._upper_tiles(writes)
        if self._final is not None and self._final.size <= descriptor.size:
            writes[numbered_key(NOTE, self._final.size)] = descriptor.note
        writes[HEAD] = encode_head(
            applied=descriptor.applied, root=self._root, size=descriptor.size, state_root=descriptor.state_root
        )
        self._store.write(writes, sync=True)
        self._clear_progress()
        return Chain.open(self._store)

    def _judge(self, last: Mapping[bytes, bytes | None]) -> None:
        """Check that the note is signed with log keys valid in this state. `last` holds the state's final writes."""
        descriptor, final = self.descriptor, self._final
        if self._judge_note is None or final is None:
            return
        # Safe to write: without a head this is not a ledger yet, and the next descriptor restarts the state.
        self._store.write({**last, STATE_BEGUN: b""}, sync=False)
        later = final.size > descriptor.size
        self._judge_note(StateMap(self._store, STATE), descriptor.note, descriptor.height, self._time_ms, later)

    def _clear_progress(self) -> None:
        batch: dict[bytes, None] = {PROGRESS: None, STATE_BEGUN: None}
        for key, _ in self._store.iterate(BUNDLE, _AFTER_BUNDLES):
            batch[key] = None
            if len(batch) >= CLEAR_KEYS:
                self._store.write(batch, sync=False)
                batch = {}
        self._store.write(batch, sync=False)

    def _upper_tiles(self, writes: dict[bytes, bytes | None]) -> None:
        """Add the writes for the tiles of level 1 and above, and for all partial tiles."""
        descriptor = self.descriptor
        # Delete the partial tiles of the ledger that this one extends, if any.
        writes.update((key, None) for key, _ in self._store.iterate(CHUNK, CHUNK + b"\xff"))
        if descriptor.tail:
            writes[chunk_key(0, descriptor.bundles, 0)] = descriptor.tail
        level, hashes = 1, bytes(self._hashes)
        while hashes:
            above: list[bytes] = []
            for index, at in enumerate(range(0, len(hashes), TILE_WIDTH * HASH_BYTES)):
                tile = hashes[at : at + TILE_WIDTH * HASH_BYTES]
                if len(tile) == TILE_WIDTH * HASH_BYTES:
                    writes[tile_key(level, index)] = tile
                    above.append(root_of_256([tile[i : i + HASH_BYTES] for i in range(0, len(tile), HASH_BYTES)]))
                else:
                    writes[chunk_key(level, index, 0)] = tile
            level, hashes = level + 1, b"".join(above)


def index_entries(
    at: BuildProgress, entries: Sequence[bytes], leaves: Sequence[bytes], genesis: bytes, *, beyond_final: bool = False
) -> tuple[BuildProgress, dict[bytes, bytes], Sequence[dict[bytes, bytes]]]:
    """Return the new progress and the writes for the next verified bundle, as `Chain.append_block` would make them.

    The statements and their indexes by id, `cti` and subject are returned separately from the other writes.
    """
    writes: dict[bytes, bytes] = {}
    statements: dict[bytes, bytes] = {}
    by_id: dict[bytes, bytes] = {}
    by_cti: dict[bytes, bytes] = {}
    by_subject: dict[bytes, bytes] = {}
    height, block_first, previous = at.height, at.first, at.previous
    for index, (raw, leaf) in enumerate(zip(entries, leaves, strict=True), at.bundles * TILE_WIDTH):
        number = index.to_bytes(8, "big")
        if index and raw.startswith(STATEMENT_START):
            if beyond_final:
                parse_statement(raw)
            _, _, _, iss, sub, _, cti = parse_statement_header(raw)
            statements[ENTRY + number] = raw
            by_id[STATEMENT + leaf] = number
            by_cti[cti_key(iss, cti)] = number
            by_subject[subject_key(sub, index)] = b""
            continue
        writes[ENTRY + number] = raw
        if index == 0:
            if raw != genesis:
                raise Untrue("snapshot_of_another_log", "the log begins with another genesis record")
            continue
        entry = parse_entry(raw)
        if not isinstance(entry, BlockRecord):
            raise Untrue("snapshot_not_a_log", f"entry {index} is a second genesis record")
        expected = (height + 1, block_first, index - block_first, previous)
        if previous and (entry.height, entry.first, entry.count, entry.previous) != expected:
            raise Untrue("snapshot_not_a_log", f"entry {index} is not the record of the block that it ends")
        height, block_first, previous = entry.height, index + 1, leaf
        writes[numbered_key(BLOCK_BY_HEIGHT, entry.height)] = number
        writes[block_at_key(index)] = b""
    return (
        BuildProgress(at.bundles, height, block_first, previous),
        writes,
        (statements, by_id, by_cti, by_subject),
    )


def root_of_256(row: Sequence[bytes]) -> bytes:
    """Return the Merkle root of a full tile's 256 hashes."""
    while len(row) > 1:
        row = [sha256(b"\x01" + row[at] + row[at + 1]).digest() for at in range(0, len(row), 2)]
    return row[0]
