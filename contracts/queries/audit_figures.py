"""Statistics for audit reports: statements per day and contract, and the durations of border passages.

The figures are computed in integers from the entries that the audit reads. Memory use does not grow with the log:
durations go into histogram bins no wider than 1/32 of their value, so figures are accurate to three per cent. Those
given to `replace_times` are kept exactly.

Nothing is verified here. Unreadable entries, and blocks without a block record, are skipped.
"""

from collections import OrderedDict
from collections.abc import Iterable
from dataclasses import dataclass, field

from comity._contracts.queries.dwell import (
    BORDER_NOT_WAIVED,
    BORDER_WAIVED,
    DAY_MS,
    INTERVALS,
    TRACKED_KINDS,
    Measurement,
    PassageState,
    advance_state,
)
from comity._contracts.queries.timelines import introduces_timelines
from comity._ledger.audit.chunks import CheckedBundle
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import MAX_BLOCK_STATEMENTS, BlockRecord, Genesis

# Active passages that are tracked. Beyond this, the oldest are dropped and counted in `forgotten`.
MAX_PASSAGES = 100_000
# Finished passages kept in case their last decision is reverted. Beyond this, a reversal is ignored.
MAX_FINISHED_PASSAGES = 10_000
# Distinct days (more than a century) and contracts. Any more are merged into the last day or into `OTHERS`.
MAX_DAYS = 40_000
MAX_CONTRACTS = 64
OTHERS = "others"
_FINE_BITS = 5


def bin_of(took_ms: int) -> int:
    """Return the histogram bin of a duration. Durations of 64 ms or more keep their six most significant bits."""
    shift = max(0, took_ms.bit_length() - _FINE_BITS - 1)
    return shift << _FINE_BITS + 1 | took_ms >> shift


def bin_ms(number: int) -> int:
    """Return the lower bound of a histogram bin, in milliseconds."""
    return (number & (1 << _FINE_BITS + 1) - 1) << (number >> _FINE_BITS + 1)


@dataclass(slots=True)
class DurationHistogram:
    """A histogram of durations."""

    bins: dict[int, int] = field(default_factory=dict)
    count: int = 0
    is_exact: bool = False  # each bin is one millisecond

    def add(self, took_ms: int, times: int = 1) -> None:
        """Count a duration. Pass `times=-1` to remove one that was counted."""
        number = took_ms if self.is_exact else bin_of(took_ms)
        self.bins[number] = self.bins.get(number, 0) + times
        self.count += times

    def percentile_ms(self, percentile: int) -> int:
        """Return the nearest-rank percentile, as the lower bound of its bin."""
        rank = -(-percentile * self.count // 100)
        for number in sorted(self.bins):
            rank -= self.bins[number]
            if rank <= 0:
                return number if self.is_exact else bin_ms(number)
        return 0


@dataclass(slots=True)
class AuditStatistics:
    """Collects the statistics of an audit. Call `observe` with every chunk, in order."""

    # Number of statements by UTC day and contract.
    days: dict[int, dict[str, int]] = field(default_factory=dict)
    blocks: dict[int, int] = field(default_factory=dict)
    # Histograms by interval and by the UTC day on which it ended.
    times: dict[str, dict[int, DurationHistogram]] = field(default_factory=lambda: {name: {} for name in INTERVALS})
    forgotten: int = 0
    first_ms: int = 0
    last_ms: int = 0
    _pending: list[Statement] = field(default_factory=list)
    _passages: OrderedDict[str, PassageState] = field(default_factory=OrderedDict)
    _contracts: set[str] = field(default_factory=set)
    _over: OrderedDict[str, PassageState] = field(default_factory=OrderedDict)
    # If true, the durations are not valid until `replace_times` has given those of an executed log.
    needs_execution: bool = False
    is_exact: bool = False
    # When inspections were waived, by MRN. A movement's record does not say.
    waivers_ms: dict[str, list[int]] = field(default_factory=dict)

    def observe(self, chunk: CheckedBundle, skip: int) -> None:
        """Count the entries of a chunk, except the first `skip`, which an earlier audit covered."""
        for parsed in chunk.entries[skip:]:
            self.needs_execution |= introduces_timelines(parsed[0] if isinstance(parsed, tuple) else parsed)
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
            if statement.kind == "document.waive":
                self.waivers_ms.setdefault(str(statement.payload.get("mrn")), []).append(record.time_ms)
            if statement.kind in TRACKED_KINDS:
                self._follow(statement, record.time_ms)
        self._pending.clear()

    def _day(self, time_ms: int) -> int:
        """Return the day of a time, or the latest known day once `MAX_DAYS` is reached."""
        day = time_ms // DAY_MS
        return day if day in self.blocks or len(self.blocks) < MAX_DAYS else max(self.blocks)

    def _contract(self, name: str) -> str:
        if name not in self._contracts and len(self._contracts) >= MAX_CONTRACTS:
            return OTHERS
        self._contracts.add(name)
        return name

    def _follow(self, statement: Statement, time_ms: int) -> None:
        before = self._passages.pop(statement.sub, None) or self._over.pop(statement.sub, None)
        after, measured, undone = advance_state(before, statement, time_ms)
        if after is not None and after.passage is None:
            self._over[statement.sub] = after
            if len(self._over) > MAX_FINISHED_PASSAGES:
                self._over.popitem(last=False)
        elif after is not None:
            self._passages[statement.sub] = after
            if len(self._passages) > MAX_PASSAGES:
                self._passages.popitem(last=False)
                self.forgotten += 1
        self._count(measured, 1)
        if undone is not None:
            self._count(undone.measured, -1)

    def _count(self, measured: Iterable[Measurement], times: int) -> None:
        """Count each interval once, even if it is measured for both sides."""
        for interval, took_ms, ended_ms in {(each.interval, each.took_ms, each.ended_ms) for each in measured}:
            histogram = self.times[interval].setdefault(self._day(ended_ms), DurationHistogram(is_exact=self.is_exact))
            histogram.add(took_ms, times)

    def replace_times(self, measured: Iterable[Measurement]) -> None:
        """Count these intervals instead, as far as they ended in the period that was observed."""
        self.times, self.forgotten = {name: {} for name in INTERVALS}, 0
        self.is_exact = True
        for each in measured:
            if each.side == INTERVALS[each.interval].sides[0] and each.ended_ms >= self.first_ms:
                self._count((each,), 1)
        if not self.times[BORDER_WAIVED]:
            self.times[BORDER_NOT_WAIVED] = {}

    def all_times(self, interval: str) -> DurationHistogram:
        """Return an interval's histogram over all days."""
        total = DurationHistogram(is_exact=self.is_exact)
        for times in self.times[interval].values():
            total.count += times.count
            for number, count in times.bins.items():
                total.bins[number] = total.bins.get(number, 0) + count
        return total
