"""Audits a number of whole blocks independently of all others: a segment.

A segment begins with a part of the state (`ledger.audit.partial_state`) whose root is the one in the block record
before it. It ends with the root in its own last record. The next segment begins there, and the first begins with the
genesis record. So all segments together prove the same as one audit from beginning to end.

Promises: the result is `Executed` only if an ordinary audit finds no fault in these entries. Otherwise it is
`NotExecuted` with the reason, and an ordinary audit has to say what is wrong. Input and result are plain data, so this
runs in other processes and on other machines.

Does not: compare one segment with the next (`ledger.audit.merge` does).
"""

from __future__ import annotations

import zlib
from array import array
from dataclasses import dataclass, replace
from pathlib import Path

from comity.ledger.archive.files import read_file
from comity.ledger.audit.chunks import Chunk, KnownKeys, Task, pack_chunk, process, with_contents
from comity.ledger.audit.partial_state import NOTHING, NotInPart, PartialState
from comity.ledger.audit.replay import Replay, ReplayCheck, statement_numbers
from comity.ledger.audit.report import FaultList
from comity.ledger.errors import LedgerError, Malformed
from comity.ledger.merkle import HASH_BYTES, TILE_WIDTH
from comity.ledger.state.stateproof import EMPTY
from comity.ledger.tlog.entry import BlockRecord, Genesis

MAX_PART_BYTES = 1024 * 1024 * 1024
NO_STATE = bytes((NOTHING,))


@dataclass(frozen=True, slots=True)
class Segment:
    """Entries ``begin`` to ``end``, without the last; a block ends before each of the two. `tasks`: their bundles."""

    begin: int
    end: int
    tasks: tuple[Task, ...]
    # The part of the state, compressed by `pack_part`, or the file that has it so.
    part: bytes | Path
    genesis: bytes
    # Who may have proposed blocks though the genesis record does not name them.
    joined: tuple[str, ...]
    # Whether somebody wants to see the entries.
    shown: bool


@dataclass(frozen=True, slots=True)
class Executed:
    """What a segment without a fault leaves to be compared.

    `before`: the entry before its first block, a block record or the genesis record; `record`: its last block record.
    """

    begin: int
    end: int
    before: bytes
    record: bytes
    statements: int
    blocks: int
    # Of each bundle that was read, the root over its entries.
    roots: tuple[tuple[int, bytes], ...]
    # What `UniqueCheck` keeps of each statement: entries, ids, ctis.
    numbers: tuple[bytes, bytes, bytes]
    chunks: tuple[bytes, ...]


@dataclass(frozen=True, slots=True)
class NotExecuted:
    """`of_state`: what it began with was wrong, or not enough; that says nothing of the archive."""

    begin: int
    why: str
    of_state: bool


Outcome = Executed | NotExecuted


def first_bundle(begin: int) -> int:
    """That of the block record before the segment."""
    return max(0, begin - 1) // TILE_WIDTH


def pack_part(part: bytes) -> bytes:
    """As it is kept and sent: half of it is records of one kind."""
    return zlib.compress(part, 1)


def unpack_part(packed: bytes) -> bytes:
    """Return what `pack_part` was given. Raises Malformed."""
    stream = zlib.decompressobj()
    try:
        part = stream.decompress(packed, MAX_PART_BYTES)
    except zlib.error as error:
        raise Malformed("bad_state_part", f"it cannot be decompressed: {error}") from error
    if not stream.eof or stream.unused_data:
        raise Malformed("bad_state_part", f"it does not end where it should, or has more than {MAX_PART_BYTES} bytes")
    return part


def read_part(segment: Segment) -> bytes | str:
    """The part of the state, as it is kept, or the reason why there is none."""
    if isinstance(segment.part, bytes):
        return segment.part
    data = read_file("", str(segment.part), MAX_PART_BYTES)
    return data if isinstance(data, bytes) else f"{segment.part} {data}"


def segment_with_contents(segment: Segment) -> Segment | None:
    """The segment with all that it needs, to be executed where there is no file of it; None if it has no state."""
    part = read_part(segment)
    if isinstance(part, str):
        return None
    return replace(segment, tasks=tuple(map(carried, segment.tasks)), part=part)


def carried(task: Task) -> Task:
    """The task with what it is about, which it may have already."""
    return with_contents(task) if task.contents is None else replace(task, directory="")


def execute_segment(segment: Segment, keys: KnownKeys, replay: Replay) -> Outcome:
    """Audit the blocks of a segment. Raises StoreUnavailable for what is this machine's fault."""
    run = _Run(segment, replay)
    try:
        for task in segment.tasks:
            chunk = process(task, keys, segment.begin - 1, segment.end)
            if chunk.faults or chunk.differing or chunk.unreadable:
                return run.fault(f"bundle {chunk.index} has faults")
            run.add(chunk)
        return run.finish()
    except (_StateAtFault, NotInPart) as error:
        return NotExecuted(segment.begin, str(error), of_state=True)


class _StateAtFault(Exception):
    pass


class _Run:
    def __init__(self, segment: Segment, replay: Replay) -> None:
        self._segment = segment
        self._replay = replay
        self._faults = FaultList()
        self._blocks: ReplayCheck | None = None
        self._before = b""
        self._roots: list[tuple[int, bytes]] = []
        self._numbers = array("Q"), array("Q"), array("Q")
        self._chunks: list[bytes] = []

    def fault(self, why: str) -> NotExecuted:
        return NotExecuted(self._segment.begin, why, of_state=False)

    def add(self, chunk: Chunk) -> None:
        self._roots.append((chunk.index, chunk.root))
        if self._blocks is None:
            self._blocks = self._begin(chunk)
        skip = max(0, self._segment.begin - chunk.first)
        if skip >= chunk.width:
            return  # only the record before the first block was wanted
        chunk = _cut(chunk, self._segment.end - chunk.first)
        self._blocks.add(chunk, [], skip)
        for numbers in statement_numbers(chunk, skip):
            for column, number in zip(self._numbers, numbers, strict=True):
                column.append(number)
        if self._segment.shown:
            self._chunks.append(pack_chunk(chunk))

    def finish(self) -> Outcome:
        blocks = self._blocks
        if blocks is None or blocks.genesis is None or blocks.record is None:
            return self.fault("it has no genesis record, or no block")
        if not self._faults.faults and blocks.pending:
            raise _StateAtFault(f"no block ends before entry {self._segment.end}")
        if self._faults.faults or blocks.not_comparable_from is not None:
            return self.fault(str(next(iter(self._faults.faults), blocks.not_comparable_because)))
        return Executed(
            begin=self._segment.begin,
            end=self._segment.end,
            before=self._before or blocks.genesis.encode(),
            record=blocks.record.encode(),
            statements=blocks.statements,
            blocks=blocks.blocks,
            roots=tuple(self._roots),
            numbers=(self._numbers[0].tobytes(), self._numbers[1].tobytes(), self._numbers[2].tobytes()),
            chunks=tuple(self._chunks),
        )

    def _begin(self, chunk: Chunk) -> ReplayCheck:
        """Hold the state to the root that the record before the segment has."""
        segment = self._segment
        if not segment.begin:
            return ReplayCheck(self._replay, self._faults, segment.joined, PartialState(NO_STATE, EMPTY))
        record = chunk.entries[segment.begin - 1 - chunk.first]
        if not isinstance(record, BlockRecord):
            raise _StateAtFault(f"no block ends before entry {segment.begin}")
        self._before = record.encode()
        part = read_part(segment)
        if isinstance(part, str):
            raise _StateAtFault(part)
        try:
            state = PartialState(unpack_part(part), record.state_root)
        except LedgerError as error:
            why = f"what is kept for entry {segment.begin} is not the state that the log records there: {error}"
            raise _StateAtFault(why) from error
        blocks = ReplayCheck(self._replay, self._faults, segment.joined, state)
        blocks.resume(Genesis.decode(segment.genesis), segment.begin, record, 0, 0)
        return blocks


def _cut(chunk: Chunk, width: int) -> Chunk:
    """The chunk without the entries that are of the next segment."""
    if width >= chunk.width:
        return chunk
    leaves = chunk.leaves[: width * HASH_BYTES]
    return Chunk(chunk.index, width, chunk.entries[:width], leaves, chunk.root, chunk.tile, chunk.ctis[:width])
