"""Answers questions about dwell times without reading every interval again.

Once an hour is over, its intervals at a post are stored as one summary, in columns. Days are put together from hours,
because they begin at different times in each country, and their sorted durations are cached. Every hour has the last
entry that changed it (`nodes.validator.indexes.dwell_index`). A summary or a cached day is used only if it was made
from that same entry, so a late record makes exactly its own hour and day be computed again.
"""

import sys
from array import array
from bisect import bisect_left, bisect_right
from collections import OrderedDict
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain as chained
from threading import Lock
from typing import Any, NamedTuple

import structlog

from comity._contracts.kernel.containment import ContainedError, is_machine_error
from comity._contracts.queries.dwell import (
    BORDER_NOT_WAIVED,
    BORDER_WAIVED,
    DAY_MS,
    INTERVALS,
    PERCENTILES,
    DwellStatistic,
    Measurement,
    day_start_ms,
)
from comity._ledger import cbor
from comity._ledger.chain.chain import Chain
from comity._ledger.store.interface import Store
from comity._nodes.validator.indexes.dwell_index import (
    CHANGED,
    HOUR_MS,
    SUMMARY,
    UNSUMMARISED,
    DwellRange,
    TooManyIntervals,
    indexed_posts,
    longest_first,
    passages_between,
)

# An hour with more intervals is left without a summary, because blocks wait while one is made. It is 2,500 crossings.
_SUMMARY_INTERVALS = 20_000
_SUMMARY_BYTES = 64 * _SUMMARY_INTERVALS
# At eight bytes each: half a year at 2,200 crossings a day.
_CACHED_DURATIONS = 3_200_000

# A side and an interval.
_Series = tuple[str, str]


class _Columns(NamedTuple):
    """The intervals of one series in one hour: three packed columns of numbers, and the MRNs, separated by spaces."""

    took_ms: bytes
    ended_ms: bytes
    entries: bytes
    mrns: str


class _Day(NamedTuple):
    """One day at one post, as of the first `size` entries. `hours` has the last entry that changed each hour."""

    post: str
    number: int
    start_ms: int
    hours: dict[int, int]
    size: int


class DwellTimes:
    """Computes figures and rankings from a complete index. Only the executing thread may call `summarise`."""

    def __init__(self, store: Store, chain: Chain, most_in_an_hour: int) -> None:
        self._store = store
        self._chain = chain
        self._most_in_an_hour = most_in_an_hour
        self._cache: OrderedDict[tuple[str, int], tuple[int, dict[_Series, array[int]]]] = OrderedDict()
        self._cached_durations = 0
        self._cache_lock = Lock()

    def summarise(self) -> bool:
        """Summarise the earliest finished hour that has changed. Return False if there is none."""
        head = self._chain.head
        now_ms = 0 if head.last_block is None else head.last_block.time_ms
        found = next(self._store.iterate(UNSUMMARISED, UNSUMMARISED + _number(now_ms - now_ms % HOUR_MS)), None)
        if found is None:
            return False
        mark = found[0][len(UNSUMMARISED) :]
        start_ms, post = int.from_bytes(mark[:8], "big"), mark[8:].decode()
        hour = _hour_key(post, start_ms)
        try:
            columns = self._scan(post, start_ms, start_ms + HOUR_MS, head.size, _SUMMARY_INTERVALS)
            rows: Any = [[*series, *each] for series, each in columns.items()]
            summary = cbor.encode([int.from_bytes(self._store.get(CHANGED + hour) or b"", "big"), rows])
        except TooManyIntervals:
            summary = None
        except Exception as error:
            if is_machine_error(error):
                raise
            # Nothing is lost, because readers scan an hour that has no summary.
            contained = ContainedError.of(error)
            structlog.get_logger().error("hour_not_summarised", error=contained.name, traceback=contained.traceback)
            summary = None
        # Not synced: if the write is lost, the mark is still there.
        self._store.write({SUMMARY + hour: summary, found[0]: None}, sync=False)
        return True

    def figures(self, post: str, span: DwellRange) -> list[DwellStatistic]:
        """Return what `contracts.queries.dwell.figures` makes of these days' intervals. Raises TooManyIntervals."""
        took: dict[tuple[str, str, str], dict[int, array[int]]] = {}
        for day in self._days(post, span):
            for series, durations in self._durations(day).items():
                took.setdefault((day.post, *series), {})[day.number] = durations
        order = list(INTERVALS)
        found = []
        for key in sorted(took, key=lambda key: (key[0], key[1], order.index(key[2]))):
            if key[2] == BORDER_NOT_WAIVED and (*key[:2], BORDER_WAIVED) not in took:
                continue  # nothing to compare with
            found.append(_statistic(key, None, list(took[key].values())))
            found += [_statistic(key, number, [durations]) for number, durations in took[key].items()]
        return found

    def longest(
        self, post: str, span: DwellRange, interval: str, side: str, ranks: range
    ) -> tuple[int, list[tuple[Measurement, int]]]:
        """Return how many intervals match, and those at these ranks of `longest_first`. Raises TooManyIntervals."""
        runs = [
            (day, series, durations)
            for day in self._days(post, span)
            for series, durations in self._durations(day).items()
            if series[1] == interval and side in ("", series[0])
        ]
        everything = [durations for *_, durations in runs]
        count = sum(map(len, everything))
        if ranks.start >= count:
            return count, []
        # The durations at both ends of the page show which days have to be read.
        high, low = (_nth(everything, count - rank) for rank in (ranks.start, min(ranks.stop, count) - 1))
        longer = sum(len(durations) - bisect_right(durations, high) for durations in everything)
        found = [
            (Measurement(day.post, *series, ended_ms, took_ms, mrn), entry)
            for day, series, durations in runs
            if bisect_left(durations, low) < bisect_right(durations, high)
            for hour in self._hours(day)
            if (columns := hour.get(series)) is not None
            for took_ms, ended_ms, entry, mrn in zip(*map(_unpack, columns[:3]), columns.mrns.split(" "), strict=True)
            if low <= took_ms <= high
        ]
        return count, longest_first(found, interval, side)[ranks.start - longer : ranks.stop - longer]

    def _days(self, post: str, span: DwellRange) -> Iterator[_Day]:
        """Yield each day that has intervals, by post and then by day."""
        for name in [post] if post else [each.decode() for each in indexed_posts(self._store)]:
            for number in range(span.first_day, span.last_day + 1):
                start_ms = day_start_ms(number, span.utc_offset_min)
                first, stop = (_hour_key(name, each) for each in (start_ms - start_ms % HOUR_MS, start_ms + DAY_MS))
                hours = {
                    int.from_bytes(key[-8:], "big"): int.from_bytes(value, "big")
                    for key, value in self._store.iterate(CHANGED + first, CHANGED + stop)
                }
                if hours:
                    yield _Day(name, number, start_ms, hours, span.size)

    def _durations(self, day: _Day) -> dict[_Series, array[int]]:
        """Return a day's sorted durations."""
        # Every size beyond the day's last change gives the same intervals.
        key, size = (day.post, day.start_ms), min(day.size, max(day.hours.values()) + 1)
        with self._cache_lock:
            cached_size, found = self._cache.get(key, (0, {}))
            if cached_size == size:
                self._cache.move_to_end(key)
                return found
        parts: dict[_Series, list[array[int]]] = {}
        for hour in self._hours(day):
            for series, columns in hour.items():
                parts.setdefault(series, []).append(_unpack(columns.took_ms))
        found = {series: array("q", sorted(chained(*each))) for series, each in parts.items()}
        with self._cache_lock:
            self._cached_durations += _weight(found) - (_weight(self._cache.pop(key)[1]) if key in self._cache else 0)
            self._cache[key] = size, found
            while self._cached_durations > _CACHED_DURATIONS:
                self._cached_durations -= _weight(self._cache.popitem(last=False)[1][1])
        return found

    def _hours(self, day: _Day) -> Iterator[dict[_Series, _Columns]]:
        for hour_ms, changed_by in day.hours.items():
            start_ms, stop_ms = max(hour_ms, day.start_ms), min(hour_ms + HOUR_MS, day.start_ms + DAY_MS)
            is_whole = stop_ms - start_ms == HOUR_MS and changed_by < day.size
            stored = self._store.get(SUMMARY + _hour_key(day.post, hour_ms)) if is_whole else None
            summary: Any = None if stored is None else cbor.decode(stored, max_bytes=_SUMMARY_BYTES)
            if summary is not None and summary[0] == changed_by:
                yield {(side, interval): _Columns(*columns) for side, interval, *columns in summary[1]}
            else:
                yield self._scan(day.post, start_ms, stop_ms, day.size, self._most_in_an_hour)

    def _scan(self, post: str, start_ms: int, stop_ms: int, size: int, most: int) -> dict[_Series, _Columns]:
        rows: dict[_Series, list[tuple[int, int, int, str]]] = {}
        for each, entry in passages_between(self._store, post, start_ms, stop_ms, size, most):
            rows.setdefault((each.side, each.interval), []).append((each.took_ms, each.ended_ms, entry, each.mrn))
        columns = {}
        for series, found in rows.items():
            took_ms, ended_ms, entries, mrns = zip(*found, strict=True)
            columns[series] = _Columns(_pack(took_ms), _pack(ended_ms), _pack(entries), " ".join(mrns))
        return columns


def _statistic(key: tuple[str, str, str], day: int | None, runs: Sequence[array[int]]) -> DwellStatistic:
    count = sum(map(len, runs))
    p50_ms, p95_ms = (_nth(runs, -(-percentile * count // 100)) for percentile in PERCENTILES)
    return DwellStatistic(*key, day, count, p50_ms, p95_ms, max(run[-1] for run in runs))


def _nth(runs: Sequence[array[int]], rank: int) -> int:
    """Return the value at a rank, counted from 1, among several sorted runs, without merging them."""
    if len(runs) == 1:
        return runs[0][rank - 1]
    values = range(max(run[-1] for run in runs) + 1)
    return bisect_left(values, rank, key=lambda value: sum(bisect_right(run, value) for run in runs))


def _weight(durations: dict[_Series, array[int]]) -> int:
    """Return a cached day's size in durations. Its objects take as much memory as a few hundred."""
    return 256 + sum(map(len, durations.values()))


def _pack(numbers: Iterable[int]) -> bytes:
    return _little_endian(array("q", numbers)).tobytes()


def _unpack(packed: bytes) -> array[int]:
    return _little_endian(array("q", packed))


def _little_endian(numbers: array[int]) -> array[int]:
    if sys.byteorder == "big":
        numbers.byteswap()
    return numbers


def _number(value: int) -> bytes:
    return value.to_bytes(8, "big")


def _hour_key(post: str, start_ms: int) -> bytes:
    return post.encode() + b"\x00" + _number(start_ms)
