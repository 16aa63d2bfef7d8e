"""Counts what an audit shows to people besides faults: statements a day by contract, and how long passages took.

Promises: the figures come from the entries that the audit reads, in their order, in integers only. Memory does not grow
with the log: durations are only counted in steps, and a step is at most one thirty-second of the duration. So a figure
is exact to three per cent; `comity dwell` has the exact ones.

Does not: judge anything. Entries that cannot be read, and blocks without a block record, are left out.
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Iterable
from dataclasses import dataclass, field

from comity.contracts.queries.dwell import DAY_MS, FOLLOWED, INTERVALS, Course, Measured, go_on
from comity.ledger.audit.chunks import Chunk
from comity.ledger.statement import Statement
from comity.ledger.tlog.entry import MAX_BLOCK_STATEMENTS, BlockRecord, Genesis

# Passages under way that are remembered; beyond them the oldest are let go, and counted.
MAX_PASSAGES = 100_000
# Those that are over, whose last decision may be taken back; beyond them it counts as if it had stood.
MAX_OVER = 10_000
# Days and contracts that are told apart: a log of a century has fewer days. What is beyond is counted with the rest.
MAX_DAYS = 40_000
MAX_CONTRACTS = 64
OTHERS = "others"
_FINE_BITS = 5


def bin_of(took_ms: int) -> int:
    """Which bin a time falls into: those of 64 ms and more keep their six first bits."""
    shift = max(0, took_ms.bit_length() - _FINE_BITS - 1)
    return shift << _FINE_BITS + 1 | took_ms >> shift


def bin_ms(number: int) -> int:
    """The shortest time of a bin."""
    return (number & (1 << _FINE_BITS + 1) - 1) << (number >> _FINE_BITS + 1)


@dataclass(slots=True)
class Times:
    """How many times fell into each bin."""

    bins: dict[int, int] = field(default_factory=dict)
    count: int = 0

    def add(self, took_ms: int, times: int = 1) -> None:
        """`times`: -1 for one that was counted and is not to be."""
        number = bin_of(took_ms)
        self.bins[number] = self.bins.get(number, 0) + times
        self.count += times

    def percentile_ms(self, percentile: int) -> int:
        """Nearest-rank, by the beginnings of the bins."""
        rank = -(-percentile * self.count // 100)
        for number in sorted(self.bins):
            rank -= self.bins[number]
            if rank <= 0:
                return bin_ms(number)
        return 0


@dataclass(slots=True)
class Figures:
    """Show it every chunk of an audit, in order."""

    # UTC day to contract to statements.
    days: dict[int, dict[str, int]] = field(default_factory=dict)
    blocks: dict[int, int] = field(default_factory=dict)
    # Interval to UTC day on which it ended to times.
    times: dict[str, dict[int, Times]] = field(default_factory=lambda: {name: {} for name in INTERVALS})
    forgotten: int = 0
    first_ms: int = 0
    last_ms: int = 0
    _pending: list[Statement] = field(default_factory=list)
    _passages: OrderedDict[str, Course] = field(default_factory=OrderedDict)
    _contracts: set[str] = field(default_factory=set)
    _over: OrderedDict[str, Course] = field(default_factory=OrderedDict)

    def observe(self, chunk: Chunk, skip: int) -> None:
        """`skip`: so many entries at the beginning belong to what was audited before."""
        for parsed in chunk.entries[skip:]:
            if isinstance(parsed, tuple):
                if len(self._pending) < MAX_BLOCK_STATEMENTS:
                    self._pending.append(parsed[0])
            elif isinstance(parsed, BlockRecord | Genesis):
                self._close(parsed)

    def _close(self, record: BlockRecord | Genesis) -> None:
        self.first_ms = self.first_ms or record.time_ms
        self.last_ms = record.time_ms
        day = self._day(record.time_ms)
        self.blocks[day] = self.blocks.get(day, 0) + isinstance(record, BlockRecord)
        for statement in self._pending:
            contract = self._contract(statement.kind.partition(".")[0])
            counts = self.days.setdefault(day, {})
            counts[contract] = counts.get(contract, 0) + 1
            if statement.kind in FOLLOWED:
                self._follow(statement, record.time_ms)
        self._pending.clear()

    def _day(self, time_ms: int) -> int:
        """A day that there is room for."""
        day = time_ms // DAY_MS
        return day if day in self.blocks or len(self.blocks) < MAX_DAYS else max(self.blocks)

    def _contract(self, name: str) -> str:
        if name not in self._contracts and len(self._contracts) >= MAX_CONTRACTS:
            return OTHERS
        self._contracts.add(name)
        return name

    def _follow(self, statement: Statement, time_ms: int) -> None:
        before = self._passages.pop(statement.sub, None) or self._over.pop(statement.sub, None)
        after, measured, undone = go_on(before, statement, time_ms)
        if after is not None and after.passage is None:
            self._over[statement.sub] = after
            if len(self._over) > MAX_OVER:
                self._over.popitem(last=False)
        elif after is not None:
            self._passages[statement.sub] = after
            if len(self._passages) > MAX_PASSAGES:
                self._passages.popitem(last=False)
                self.forgotten += 1
        self._count(measured, 1)
        if undone is not None:
            self._count(undone.measured, -1)

    def _count(self, measured: Iterable[Measured], times: int) -> None:
        """Once for each interval, at whichever side it is counted."""
        for interval, took_ms, ended_ms in {(each.interval, each.took_ms, each.ended_ms) for each in measured}:
            self.times[interval].setdefault(self._day(ended_ms), Times()).add(took_ms, times)

    def all_times(self, interval: str) -> Times:
        """Of all days together."""
        whole = Times()
        for times in self.times[interval].values():
            whole.count += times.count
            for number, count in times.bins.items():
                whole.bins[number] = whole.bins.get(number, 0) + count
        return whole
