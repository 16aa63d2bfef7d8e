"""Tracks lasting conditions, such as an alarm or being outside the corridor, from reports that arrive in any order.

After an outage the newest report may arrive first, and buffered reports later. Each report is therefore inserted at its
time, and compared with its neighbours.

All functions are pure. For up to `MAX_INTERVALS` reports, the number of condition starts found does not depend on the
arrival order. Beyond that, the closest reports with equal values merge into one interval, which preserves the gaps of
outages, where late reports belong.
"""

from itertools import pairwise
from typing import Final, NamedTuple

MAX_INTERVALS: Final = 20
# The gap to leave on each side of a report that splits an interval with a different value.
GAP_MS: Final = 60_000


class ConditionInterval(NamedTuple):
    """A period in which all reports had the same value. `is_reported` marks that it has produced a statement."""

    from_ms: int
    to_ms: int
    value: str
    is_reported: bool = False


ConditionIntervals = tuple[ConditionInterval, ...]


def values_around(intervals: ConditionIntervals, at_ms: int) -> tuple[str, str]:
    """Return the values reported just before and just after a time; "" where there is none."""
    before = [each.value for each in intervals if each.from_ms <= at_ms]
    after = [each.value for each in intervals if each.to_ms > at_ms]
    return before[-1] if before else "", after[0] if after else ""


def insert_report(intervals: ConditionIntervals, at_ms: int, value: str) -> ConditionIntervals:
    """Return the intervals with one more report inserted."""
    parts: list[ConditionInterval] = []
    for each in intervals:
        if each.value != value and each.from_ms <= at_ms < each.to_ms:
            # The times of the interval's inner reports are no longer known.
            parts.append(each._replace(to_ms=max(each.from_ms, at_ms - GAP_MS)))
            parts.append(each._replace(from_ms=min(each.to_ms, at_ms + GAP_MS)))
        else:
            parts.append(each)
    place = sum(each.from_ms <= at_ms for each in parts)
    parts.insert(place, ConditionInterval(at_ms, at_ms, value))
    return _limit_count(_merge(parts, 0))


def _merge(parts: list[ConditionInterval], hole_ms: int) -> list[ConditionInterval]:
    joined: list[ConditionInterval] = []
    for each in parts:
        last = joined[-1] if joined else None
        if last is not None and last.value == each.value and each.from_ms - last.to_ms <= hole_ms:
            joined[-1] = ConditionInterval(
                last.from_ms, max(last.to_ms, each.to_ms), each.value, last.is_reported or each.is_reported
            )
        else:
            joined.append(each)
    return joined


def _limit_count(parts: list[ConditionInterval]) -> ConditionIntervals:
    while len(parts) > MAX_INTERVALS:
        alike = [
            (other.from_ms - one.to_ms, at) for at, (one, other) in enumerate(pairwise(parts)) if one[2] == other[2]
        ]
        if alike:
            hole_ms, at = min(alike)
            parts[at : at + 2] = _merge(parts[at : at + 2], hole_ms)
        else:
            del parts[0]
    return tuple(parts)


def mark_lasting_condition(
    intervals: ConditionIntervals, at_least_ms: int, silence_ms: int
) -> tuple[ConditionIntervals, ConditionInterval | None]:
    """Find the first unreported condition that has lasted `at_least_ms`, and mark it as reported.

    Return the updated intervals and the condition's interval, or None. A gap of more than `silence_ms` ends a
    condition.
    """
    for merged in _merge(list(intervals), silence_ms):
        if merged.value and not merged.is_reported and merged.to_ms - merged.from_ms >= at_least_ms:
            noted = (
                each._replace(is_reported=True)
                if merged.from_ms <= each.from_ms and each.to_ms <= merged.to_ms
                else each
                for each in intervals
            )
            return tuple(noted), merged
    return intervals, None
