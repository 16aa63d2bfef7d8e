"""Decides whether an answered finding still stands. The outcome counts, and not the order in which it was noticed."""

from comity._contracts.escort.timeline import (
    BREACH,
    CONFIRMED,
    LOST,
    MISREAD,
    OF_VEHICLE,
    Finding,
    Reading,
    Ruling,
    Timeline,
)
from comity._contracts.verdict.table import TOPICS

# A container is not among these. An officer can confirm a swapped one only by recording it, which must not excuse it.
_AMENDED_FIELDS = {"vehicle": "vehicle", "trailer": "trailer", "seal_unknown": "seals"}


def is_resolved(timeline: Timeline, finding: Finding) -> bool:
    if not finding.verdict:
        return False
    if finding.verdict in (MISREAD, OF_VEHICLE) or finding.kind in TOPICS["finding"].curable:
        return True
    if finding.kind == "mass":
        return any(cure(timeline, finding) for cure in (_is_overturned, _is_verified_correction, _is_verified_loading))
    if finding.kind == "excess":
        return _was_declared_in_time(timeline, finding)
    return finding.kind in _AMENDED_FIELDS and _was_recorded_since(timeline, finding)


def is_correction(finding: Finding) -> bool:
    """Return whether an officer has corrected the mass on record, or has attributed a difference to the vehicle."""
    is_restated = (finding.kind, finding.verdict, finding.reason_code) == ("mass", CONFIRMED, "data_error")
    return is_restated or finding.verdict == OF_VEHICLE


def last_delivery_ruling(timeline: Timeline) -> Ruling | None:
    return timeline.rulings[-1] if timeline.rulings and timeline.rulings[-1].result == "delivered" else None


def _is_overturned(timeline: Timeline, finding: Finding) -> bool:
    """Return whether both sides have since ruled that the mass before any difference was delivered after all."""
    ruling = last_delivery_ruling(timeline)
    loaded_g = next(each.expected for each in timeline.findings if each.kind == "mass")
    is_whole = ruling is not None and loaded_g is not None and ruling.goods_g == loaded_g
    return ruling is not None and is_whole and finding.recorded_ms <= ruling.recorded_ms


def _is_verified_correction(timeline: Timeline, finding: Finding) -> bool:
    """Return whether a corrected mass booked no goods, and a third party has since weighed the same."""
    agreeing = _agreeing_weighings(timeline, finding)
    return is_correction(finding) and any(each.by not in (finding.by, finding.answered_by) for each in agreeing)


def _is_verified_loading(timeline: Timeline, finding: Finding) -> bool:
    """Return whether another loading was confirmed before the start, and a border lane has since weighed the same."""
    is_loading = any((each.event, each.statement) == ("load", finding.statement) for each in timeline.readings)
    starts = [each.recorded_ms for each in timeline.steps if each.what == "started"]
    is_before_start = bool(starts) and (finding.answered_ms or 0) <= starts[0]
    is_weighed = any(each.event in ("offer", "accept") for each in _agreeing_weighings(timeline, finding))
    return is_loading and is_before_start and is_weighed


def _agreeing_weighings(timeline: Timeline, finding: Finding) -> list[Reading]:
    """Return the weighings since the answer that showed no difference, unless goods were booked as gained or lost."""
    supplement = timeline.supplement
    if supplement.gained_g or any(each.fate == LOST for each in supplement.removed):
        return []
    differing = {each.statement for each in timeline.findings if each.kind == "mass"}
    later = (each for each in timeline.readings if each.recorded_ms > (finding.answered_ms or 0))
    return [each for each in later if each.goods_g is not None and each.statement not in differing]


def _was_declared_in_time(timeline: Timeline, finding: Finding) -> bool:
    """The start and the handover both check the declarations, so one that followed shows that the excess had ended."""
    checks = (each for each in timeline.steps if each.what in ("started", "handed_over") and not each.void)
    has_passed = any(each.recorded_ms > finding.recorded_ms for each in checks)
    return bool(finding.subject) and has_passed and BREACH not in timeline.flags


def _was_recorded_since(timeline: Timeline, finding: Finding) -> bool:
    since = (
        change for each in timeline.amendments if each.recorded_ms >= finding.recorded_ms for change in each.changes
    )
    values = (change.new for change in since if change.field == _AMENDED_FIELDS[finding.kind])
    return any(finding.subject in new if finding.subject else finding.seen == new for new in values)
