"""Decides when a fleet's report was made, if its own time is missing or wrong."""

from dataclasses import replace
from typing import Final

from comity._api.bridge.drivers.mqtt import Message
from comity._api.bridge.report import UNDATED, Report

_DAY_MS: Final = 86_400_000
# No truck buffers reports this long, so an older timestamp means that its clock was never set.
_UNSET_CLOCK_LAG_MS: Final = 30 * _DAY_MS
# GPS counts weeks from 6 January 1980 in ten bits, so an old receiver's date falls back by 1,024 weeks.
_GPS_EPOCH_MS: Final = 315_964_800_000
_GPS_ERA_MS: Final = 1024 * 7 * _DAY_MS
# A clock that is further ahead than this cannot say when a stored message was sent.
_CLOCK_LEAD_MS: Final = 60_000
# A live message can overtake queued ones, but not by this much.
_OVERTAKING_MS: Final = 60_000


class DeliveryWatermark:
    """Knows a time before which everything that was published has been delivered."""

    def __init__(self, delivered_ms: int) -> None:
        self.delivered_ms = delivered_ms
        self._live_ms = 0  # a live message that no delayed one has followed

    def advance(self, message: Message) -> bool:
        """Take note of a message, and return whether `delivered_ms` has advanced."""
        if not message.is_live:
            self._live_ms = 0
        elif not self._live_ms:
            self._live_ms = message.come_ms
        elif message.come_ms - self._live_ms >= _OVERTAKING_MS:
            self.delivered_ms, self._live_ms = self._live_ms, message.come_ms
            return True
        return False

    def bounded(self, report: Report, message: Message) -> Report:
        """Give its earliest time to a report that has waited at the broker, and whose own time says nothing."""
        has_waited = not (message.is_live or message.retained)
        is_undated = report.by_broker or lacks_own_time(report, message)
        return replace(report, earliest_ms=self.delivered_ms) if has_waited and is_undated else report


def without_rollover(report: Report, come_ms: int) -> Report:
    """Add whole GPS eras to the report's time, if that makes it recent. It may be up to a day ahead, by its zone."""
    eras, age_ms = divmod(come_ms + _DAY_MS - report.at_ms, _GPS_ERA_MS)
    if report.at_ms >= _GPS_EPOCH_MS and eras > 0 and age_ms < _UNSET_CLOCK_LAG_MS:
        return replace(report, at_ms=report.at_ms + eras * _GPS_ERA_MS)
    return report


def has_unusable_time(report: Report, message: Message) -> bool:
    return report.at_ms == UNDATED or message.come_ms - report.at_ms >= _UNSET_CLOCK_LAG_MS


def lacks_own_time(report: Report, message: Message) -> bool:
    """Return whether only its arrival would date a report. That includes one whose clock is ahead."""
    return has_unusable_time(report, message) or report.at_ms > message.come_ms + _CLOCK_LEAD_MS


def has_stale_place(report: Report, message: Message) -> bool:
    """Return whether neither its own time nor its live delivery says when the truck was at a report's place."""
    may_be_old = report.may_be_stored or not message.is_live
    return report.place is not None and may_be_old and lacks_own_time(report, message)


def has_wrong_clock(report: Report, message: Message) -> bool:
    """Return whether a place is lost although its device has given it a time."""
    return report.at_ms != UNDATED and has_stale_place(report, message)


def without_stale_place(report: Report, message: Message) -> Report:
    if not has_stale_place(report, message):
        return report
    remark = "; ".join(filter(None, (report.remark, "position ignored: it has no usable time, and may be old")))
    return replace(report, place=None, speed_mm_s=None, remark=remark)


def date_by_arrival(reports: tuple[Report, ...], message: Message, now_ms: int) -> tuple[Report, ...]:
    """Give the time `now_ms` to a will, and to reports whose own time is unusable."""
    newest_ms = max(report.at_ms for report in reports)
    dated = []
    for report in reports:
        if not has_unusable_time(report, message):
            is_fresh_will = report.by_broker and not message.retained
            dated.append(replace(report, at_ms=now_ms) if is_fresh_will else report)
        elif report.at_ms != UNDATED and message.come_ms - newest_ms >= _UNSET_CLOCK_LAG_MS:
            # A clock that was never set still gives the intervals between buffered reports.
            behind_ms = min(newest_ms - report.at_ms, _DAY_MS)
            dated.append(replace(report, at_ms=now_ms - behind_ms, by_arrival=True))
        else:
            dated.append(replace(report, at_ms=now_ms, by_arrival=True))
    return tuple(dated)
