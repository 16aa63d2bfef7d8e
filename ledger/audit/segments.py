"""Audits a segment: a run of complete blocks that is executed independently of all others.

A segment begins with a partial state (`ledger.audit.partial_state`) whose root is the one in the block record before
it. It ends with the root in its own last record. The next segment begins there, and the first begins with the genesis
record. So all segments together prove the same as one audit from beginning to end.

The result is `SegmentResult` only if a sequential audit would find no fault in these entries. Otherwise it is
`SegmentFailure` with the reason, and a sequential audit must find the faults. Input and result are plain data, so this
can run in other processes and on other machines.

`ledger.audit.merge` checks that consecutive segments fit together.
"""

import zlib
from array import array
from dataclasses import dataclass, field, replace
from pathlib import Path

from comity._ledger.archive.files import read_file
from comity._ledger.audit.attention import Attention
from comity._ledger.audit.chunks import BundleTask, CheckedBundle, KnownKeys, check_bundle, pack_chunk, with_contents
from comity._ledger.audit.partial_state import NOTHING, MissingFromPartialState, PartialState
from comity._ledger.audit.replay import Replay, ReplayCheck, statement_numbers
from comity._ledger.audit.report import FaultList
from comity._ledger.errors import LedgerError, Malformed
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH
from comity._ledger.state.stateproof import EMPTY
from comity._ledger.tlog.entry import BlockRecord, Genesis

MAX_PART_BYTES = 1024 * 1024 * 1024
NO_STATE = bytes((NOTHING,))


@dataclass(frozen=True, slots=True)
class Segment:
    """A run of complete blocks, entries ``begin`` to ``end`` (exclusive). `tasks` are the bundles that contain them."""

    begin: int
    end: int
    tasks: tuple[BundleTask, ...]
    # The partial state, compressed by `pack_part`, or the file that contains it.
    part: bytes | Path
    genesis: bytes
    # Validators that joined after genesis, and so may also have proposed blocks.
    joined: tuple[str, ...]
    # True if the parsed entries must be returned for an observer.
    shown: bool


@dataclass(frozen=True, slots=True)
class SegmentResult:
    """The result of a segment without faults, with the values needed to merge it.

    `before` is the entry before its first block (a block record or the genesis record); `record` is its last block
    record.
    """

    begin: int
    end: int
    before: bytes
    record: bytes
    statements: int
    blocks: int
    # The index and Merkle root of each bundle that was read.
    roots: tuple[tuple[int, bytes], ...]
    # The columns for `DuplicateCheck`: entry indexes, id fingerprints and cti fingerprints.
    numbers: tuple[bytes, bytes, bytes]
    chunks: tuple[bytes, ...]
    attention: Attention = field(default_factory=Attention)


@dataclass(frozen=True, slots=True)
class SegmentFailure:
    """The result of a segment that failed. `of_state` is true if its saved state was at fault, not the archive."""

    begin: int
    why: str
    of_state: bool


SegmentOutcome = SegmentResult | SegmentFailure


def first_bundle(begin: int) -> int:
    """Return the index of the bundle that contains the block record before a segment."""
    return max(0, begin - 1) // TILE_WIDTH


def pack_part(part: bytes) -> bytes:
    """Compress a partial state for storage and transfer. About half of it is similar records."""
    return zlib.compress(part, 1)


def unpack_part(packed: bytes) -> bytes:
    """Decompress a partial state. Raises Malformed."""
    stream = zlib.decompressobj()
    try:
        part = stream.decompress(packed, MAX_PART_BYTES)
    except zlib.error as error:
        raise Malformed("bad_state_part", f"it cannot be decompressed: {error}") from error
    if not stream.eof or stream.unused_data:
        raise Malformed(
            "bad_state_part", f"it is truncated, has trailing data, or has more than {MAX_PART_BYTES} bytes"
        )
    return part


def read_part(segment: Segment) -> bytes | str:
    """Return a segment's compressed partial state, or an error message as text."""
    if isinstance(segment.part, bytes):
        return segment.part
    data = read_file("", str(segment.part), MAX_PART_BYTES)
    return data if isinstance(data, bytes) else f"{segment.part} {data}"


def segment_with_contents(segment: Segment) -> Segment | None:
    """Return a copy of a log segment with its files' contents attached, for a remote audit worker.

    Return None if the saved ledger state that the segment starts from cannot be read.
    """
    part = read_part(segment)
    if isinstance(part, str):
        return None
    return replace(segment, tasks=tuple(map(self_contained_task, segment.tasks)), part=part)


def self_contained_task(task: BundleTask) -> BundleTask:
    """Return the task with its files' contents attached, reading them only if necessary."""
    return with_contents(task) if task.contents is None else replace(task, directory="")


def execute_segment(segment: Segment, keys: KnownKeys, replay: Replay) -> SegmentOutcome:
    """Audit the blocks of a segment. Raises StoreUnavailable if this machine's storage fails."""
    run = _SegmentRun(segment, replay)
    try:
        for task in segment.tasks:
            chunk = check_bundle(task, keys, segment.begin - 1, segment.end)
            if chunk.faults or chunk.differing or chunk.unreadable:
                return run.fault(f"bundle {chunk.index} has faults")
            run.add(chunk)
        return run.finish()
    except (_BadSavedState, MissingFromPartialState) as error:
        return SegmentFailure(segment.begin, str(error), of_state=True)


class _BadSavedState(Exception):
    pass


class _SegmentRun:
    def __init__(self, segment: Segment, replay: Replay) -> None:
        self._segment = segment
        self._replay = replay
        self._faults = FaultList()
        self._blocks: ReplayCheck | None = None
        self._before = b""
        self._roots: list[tuple[int, bytes]] = []
        self._numbers = array("Q"), array("Q"), array("Q")
        self._chunks: list[bytes] = []

    def fault(self, why: str) -> SegmentFailure:
        return SegmentFailure(self._segment.begin, why, of_state=False)

    def add(self, chunk: CheckedBundle) -> None:
        self._roots.append((chunk.index, chunk.root))
        if self._blocks is None:
            self._blocks = self._begin(chunk)
        skip = max(0, self._segment.begin - chunk.first)
        if skip >= chunk.width:
            return  # only the record before the first block was needed
        chunk = truncate(chunk, self._segment.end - chunk.first)
        self._blocks.add(chunk, [], skip)
        for numbers in statement_numbers(chunk, skip):
            for column, number in zip(self._numbers, numbers, strict=True):
                column.append(number)
        if self._segment.shown:
            self._chunks.append(pack_chunk(chunk))

    def finish(self) -> SegmentOutcome:
        blocks = self._blocks
        if blocks is None or blocks.genesis is None or blocks.record is None:
            return self.fault("it has no genesis record, or no block")
        if not self._faults.faults and blocks.pending:
            raise _BadSavedState(f"no block ends before entry {self._segment.end}")
        if self._faults.faults or blocks.not_comparable_from is not None:
            return self.fault(str(next(iter(self._faults.faults), blocks.not_comparable_because)))
        return SegmentResult(
            begin=self._segment.begin,
            end=self._segment.end,
            before=self._before or blocks.genesis.encode(),
            record=blocks.record.encode(),
            statements=blocks.statements,
            blocks=blocks.blocks,
            roots=tuple(self._roots),
            numbers=(self._numbers[0].tobytes(), self._numbers[1].tobytes(), self._numbers[2].tobytes()),
            chunks=tuple(self._chunks),
            attention=blocks.attention,
        )

    def _begin(self, chunk: CheckedBundle) -> ReplayCheck:
        """Load the partial state, and verify it against the root in the block record before the segment."""
        segment = self._segment
        if not segment.begin:
            return ReplayCheck(self._replay, self._faults, segment.joined, PartialState(NO_STATE, EMPTY))
        record = chunk.entries[segment.begin - 1 - chunk.first]
        if not isinstance(record, BlockRecord):
            raise _BadSavedState(f"no block ends before entry {segment.begin}")
        self._before = record.encode()
        part = read_part(segment)
        if isinstance(part, str):
            raise _BadSavedState(part)
        try:
            state = PartialState(unpack_part(part), record.state_root)
        except LedgerError as error:
            why = f"the saved state for entry {segment.begin} is not the state that the log records there: {error}"
            raise _BadSavedState(why) from error
        blocks = ReplayCheck(self._replay, self._faults, segment.joined, state)
        blocks.resume(Genesis.decode(segment.genesis), segment.begin, record, 0, 0)
        return blocks


def truncate(chunk: CheckedBundle, width: int) -> CheckedBundle:
    """Return the chunk without the entries that belong to the next segment."""
    if width >= chunk.width:
        return chunk
    leaves = chunk.leaves[: width * HASH_BYTES]
    return CheckedBundle(chunk.index, width, chunk.entries[:width], leaves, chunk.root, chunk.tile, chunk.ctis[:width])
