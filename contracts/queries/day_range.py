"""Reads the first and last day of a period, for every route and command that takes them.

## The days of a period

To ask for 2 January in China's time (UTC+8), give the plain date with `utc_offset_min=480`, or that day's midnight with
its offset: `2027-01-02T00:00:00+08:00`.

- **Both bounds are whole days, and both are included.** So one day has the same `from` and `to`. Any time but midnight
  is refused, except that `to` may also be 23:59.
- **An offset chooses the time zone**, also for the other bound if that is a plain date.
- **Offsets that contradict each other are refused.** The two bounds' offsets are allowed to differ by up to an hour, as
  at a change to summer time, and `utc_offset_min` must equal one of them. A list then uses each bound's own offset.
  Daily figures need days of equal length, so they use the first day's throughout.

Monthly figures, exported tables and audits have their periods in UTC, and refuse a bound with an offset.
"""

import datetime
from typing import NamedTuple

from comity._ledger.errors import Misuse

_SUMMER_TIME_MIN = 60
_LAST_MINUTE = datetime.time(23, 59)


class DayRange(NamedTuple):
    """Inclusive days, each with the minutes by which its clock is ahead of UTC. None is an open end."""

    first: datetime.date | None
    last: datetime.date | None
    utc_offset_min: int
    last_offset_min: int

    @property
    def from_ms(self) -> int | None:
        from comity._contracts.queries import dwell

        return None if self.first is None else dwell.day_start_ms(dwell.day_number(self.first), self.utc_offset_min)

    @property
    def until_ms(self) -> int | None:
        from comity._contracts.queries import dwell

        return None if self.last is None else dwell.day_start_ms(dwell.day_number(self.last) + 1, self.last_offset_min)


def day_range(
    first: datetime.datetime | None, last: datetime.datetime | None, utc_offset_min: int | None = None
) -> DayRange:
    """Return the days that two bounds name. A bound without a time zone is a plain date. Raises Misuse."""
    if first is not None and first.time() != datetime.time.min:
        raise _not_a_day("from", first)
    if last is not None and datetime.time.min < last.time() < _LAST_MINUTE:
        raise _not_a_day("to", last)
    aware = [bound for bound in (first, last) if bound is not None and bound.tzinfo is not None]
    offsets = [_offset_min(bound) for bound in aware] or [utc_offset_min or 0]
    if offsets[0] != offsets[-1] and not _may_span_clock_change(*aware):
        raise Misuse(f"from, to: expected one time zone, got the offsets {aware[0]:%z} and {aware[1]:%z}")
    if utc_offset_min is not None and utc_offset_min not in offsets:
        raise Misuse(f"utc_offset_min: {utc_offset_min} contradicts {aware[0].isoformat()}: give only one offset")
    return DayRange(first.date() if first else None, last.date() if last else None, offsets[0], offsets[-1])


def _not_a_day(name: str, bound: datetime.datetime) -> Misuse:
    example = f"{bound.date()}T00:00:00+08:00"
    return Misuse(f"{name}: expected a day, or its local midnight such as {example}, got {bound.isoformat()}")


def _offset_min(bound: datetime.datetime) -> int:
    from comity._contracts.queries import dwell

    minutes, rest = divmod(bound.utcoffset() or datetime.timedelta(), datetime.timedelta(minutes=1))
    if rest or not dwell.MIN_UTC_OFFSET_MIN <= minutes <= dwell.MAX_UTC_OFFSET_MIN:
        raise Misuse(f"from, to: expected an offset from -12:00 to +14:00, got {bound.isoformat()}")
    return minutes


def _may_span_clock_change(first: datetime.datetime, last: datetime.datetime) -> bool:
    is_later = last.replace(tzinfo=None) > first.replace(tzinfo=None)
    return is_later and abs(_offset_min(last) - _offset_min(first)) <= _SUMMER_TIME_MIN
