"""Follows the trucks that a lane has sent out.

### Trucks that stand aside

The lane tells a truck that stands aside to `return` once nothing stops it any more. In three cases, an officer must
call it back instead: in an outage, after a suspension, and if the lane was unsure which truck it was.

The returning truck is read and weighed again, at this lane or another. It gets no finding for having stood aside, and
keeps any clearance that this lane had obtained for it, but its movement's time limits keep running. It leaves the list
of waiting trucks when a barrier opens for it, or when an officer removes it.

A truck that ignores its instruction appears in the officers' queue: after `patience_s` (90) seconds if it still blocks
the lane, or after `return_s` (900) seconds if it has not returned. If its case is settled before it has moved, the lane
reads it again where it stands, at the earliest 20 seconds after sending it aside.
"""

from collections.abc import Iterable, Sequence
from typing import Final

from comity._api.bridge.alerts import LaneAlert, Reason
from comity._api.bridge.lane.core import notices
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.events import LookUp
from comity._api.bridge.lane.core.holds import present_stop
from comity._api.bridge.lane.core.identification import (
    has_taken,
    identifiers_of,
    identifiers_read,
    is_closed,
    last_changes,
    may_be_here,
    nearly_read,
)
from comity._api.bridge.lane.core.matching import identifiers_to_look_up
from comity._api.bridge.lane.core.readings import YES
from comity._api.bridge.lane.core.state import AsideTruck
from comity._api.bridge.lane.core.visit import Visit
from comity._api.protocol.plates import plates_are_similar
from comity._contracts.escort.lane_steps import BLOCKING_FLAGS
from comity._contracts.view_types.movement import MovementView

# The movement's own truck may be elsewhere. It must neither get this one's instruction, nor cause its recall.
_IN_DOUBT: Final = (Reason.AMBIGUOUS, Reason.ALREADY_PASSED, Reason.USED_PASS)


def addressee_of(visit: Visit) -> tuple[str, str]:
    """Return the movement and the plate for which an instruction is meant. Each is empty in case of doubt."""
    if visit.stop.why in _IN_DOUBT and not visit.is_let_through:
        return "", ""
    if visit.movement:
        return visit.movement, visit.vehicle
    # A lane may not read the record of a truck that is held or not started, so the plate must do.
    plates = visit.front_plates
    is_alone = visit.stop.why and plates and all(plates_are_similar(plate, plates[0]) for plate in plates)
    return "", plates[-1] if is_alone else ""


def is_same_truck(truck: AsideTruck, other: Visit) -> bool:
    own = truck.visit
    if own.name == other.name:
        return True
    if truck.movement and (movement := addressee_of(other)[0]):
        return truck.movement == movement
    # A front plate may be that of the truck behind, so it counts only after the recall, and if no trailer decides.
    both_have_trailers = all(any(reading.is_trailer for reading in visit.plates) for visit in (own, other))
    counts_front_plates = truck.is_recalled and not both_have_trailers
    plates = [reading.reported for reading in own.plates if reading.is_trailer or counts_front_plates]
    return any(map(other.has_plate, (truck.vehicle, *plates))) or any(map(other.concerns, own.seen.containers))


def reasons_to_pass(lane: LaneContext, visit: Visit, views: Iterable[MovementView]) -> list[str]:
    """Describe what speaks for letting a truck through. Anything new in it is a reason to try again."""
    if visit.stop.why == Reason.OPEN_ALARM and lane.state.alarms:
        return []
    read = {*identifiers_read(visit)}
    revisions = []
    for view in views:
        is_read = not is_closed(view) and (read & identifiers_of(view) or nearly_read(view, read, ()))
        is_free = may_be_here(lane.rules, view) and BLOCKING_FLAGS.isdisjoint(view["flags"])
        if is_free and (is_read or view["mrn"] == visit.movement):
            revisions.append(repr((view["mrn"], last_changes(view))))
    return revisions and sorted((*revisions, *notices.systems_saying(lane, visit, YES)))


def look_up(lane: LaneContext) -> None:
    for truck in lane.state.aside:
        if truck.visit.stop.why not in _IN_DOUBT:
            identifiers = () if truck.visit.movement else identifiers_to_look_up(lane, truck.visit)
            lane.effects.append(LookUp(truck.visit.movement, identifiers, truck))


def _has_passed_elsewhere(lane: LaneContext, view: MovementView) -> bool:
    step = lane.rules.signs[-1]
    lanes = {clearance["lane"] for clearance in view["clearances"] if clearance["step"] == step}
    return bool(lanes - {lane.terminal}) and has_taken(step, view)


def review(lane: LaneContext, truck: AsideTruck, views: Sequence[MovementView]) -> None:
    """Recall a truck that is settled, and forget one that has passed another lane."""
    if any(view["mrn"] == truck.movement and _has_passed_elsewhere(lane, view) for view in views):
        lane.state.aside = [other for other in lane.state.aside if other is not truck]
    known = reasons_to_pass(lane, truck.visit, views)
    if truck.known is not None and {*known}.difference(truck.known):
        truck.is_recalled = True
    elif truck.known and not known:  # it has been held since
        truck.is_recalled = False
    truck.known = known


def is_overdue(lane: LaneContext, truck: AsideTruck) -> bool:
    return lane.has_lasted(truck.sent_ms, lane.rules.return_s)


def alert(lane: LaneContext, truck: AsideTruck) -> LaneAlert | None:
    visit = truck.visit
    why, detail = present_stop(lane, visit)
    if not truck.has_left and lane.has_lasted(truck.sent_ms, lane.rules.patience_s):
        why = Reason.NOT_LEFT
        detail = ""
    elif is_overdue(lane, truck):
        why = Reason.NOT_RETURNED
        detail = truck.sent.place
    elif truck.is_recalled or why == Reason.SENT_OUT or (why == Reason.FINDING and not lane.is_offline):
        return None  # a finding on the ledger is in the queue already
    return LaneAlert(truck.sent_ms, why, detail, visit.movement, tuple(visit.seen.there()))
