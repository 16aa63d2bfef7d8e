"""What a lane does on a ledger before version 7 of `escort`.

Those versions make a finding of every poor reading, and record no clearance. So the lane finds the movement by its
exact plate, waits until its readings are complete, and opens only for a truck that came before its step was signed.
"""

from __future__ import annotations

from typing import Final

from comity._api.bridge.alerts import Halt, Reason
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.decisions import SEALS_SETTLE_S, Decision
from comity._api.bridge.lane.core.events import Action, Sign
from comity._api.bridge.lane.core.movement_status import (
    DIFFERENCES,
    DIFFERS,
    READ,
    MovementStatus,
    can_weigh_again,
    further_readings,
    has_passed_lane,
    missing_readings,
    next_event,
    payload,
    repeats_misreading,
    waits_for_truck,
)
from comity._api.bridge.lane.core.readings import LaneReadings
from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.core.visit import Visit
from comity._contracts.view_types.movement import MovementView

_ESCORT_WITH_FINDINGS: Final = 4
_ESCORT_WITH_SECOND_SCALE: Final = 5
_ESCORT_WITH_SECOND_CAMERA: Final = 6
_WITH_TRAILER: Final = ("load", "offer", "accept")


def is_here(signs: tuple[str, ...], view: MovementView) -> bool:
    status = MovementStatus.of_view(view)
    return bool(has_passed_lane(signs, status) or next_event(signs, status) or waits_for_truck(signs, status))


def decide(lane: LaneContext, visit: Visit, status: MovementStatus) -> Decision:
    rules = lane.rules
    seen = visit.seen
    if "seal" in rules.signs and not lane.has_lasted(visit.seals_changed_ms, SEALS_SETTLE_S):
        return None
    if _can_outvote(lane, seen, status):
        return statement(lane, READ, seen, status)
    if status.findings:
        return Halt(Reason.FINDING, ", ".join(status.findings))
    if has_passed_lane(rules.signs, status):
        return Action.OPEN_BARRIER
    event = next_event(rules.signs, status)
    if event is None:
        return Halt(Reason.TRUCK_SILENT if waits_for_truck(rules.signs, status) else Reason.OTHER_STATE, status.state)
    if lacks := _lacking(rules, event, seen, status):
        return Halt(Reason.INCOMPLETE, missing=tuple(lacks))
    event = DIFFERS if event == "accept" and visit.signing.refused in DIFFERENCES else event
    return statement(lane, event, seen, status)


def _can_outvote(lane: LaneContext, seen: LaneReadings, status: MovementStatus) -> bool:
    """Return whether this lane's reading would be a second opinion on what blocks the movement."""
    doubted = status.doubted_mass
    needed = _ESCORT_WITH_SECOND_CAMERA if doubted and doubted.has_plate else _ESCORT_WITH_SECOND_SCALE
    if lane.state.escort_version < needed or seen.mass_g is None:
        return False
    return can_weigh_again(lane.rules.signs, lane.terminal, status)


def _lacking(rules: LaneRules, event: str, seen: LaneReadings, status: MovementStatus) -> list[str]:
    lacks = missing_readings(event, seen, status, weighs=not rules.not_weighed)
    if rules.reads_trailers and status.trailer and not seen.trailer and event in _WITH_TRAILER:
        lacks.append(f"trailer {status.trailer}")
    if event in _WITH_TRAILER and repeats_misreading(seen, status):
        lacks.append("a new reading")
    return lacks


def statement(lane: LaneContext, event: str, seen: LaneReadings, status: MovementStatus) -> Sign:
    version = lane.state.escort_version
    fields = payload(event, seen, lane.rules.seal_class, lane.rules.not_weighed) | further_readings(
        event, seen, version
    )
    # These versions would take an unread container for a missing one, so only a foreign one is worth reporting.
    if version >= _ESCORT_WITH_FINDINGS and event in ("offer", "accept") and {*seen.containers} - {*status.containers}:
        fields["containers"] = sorted(seen.containers)
    return Sign(event, status.mrn, fields)
