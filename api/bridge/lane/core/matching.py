"""Binds a visit to its movement, by the same rules online and offline."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Final, cast

from comity._api.bridge.alerts import Halt, Reason
from comity._api.bridge.lane.core import notices
from comity._api.bridge.lane.core.attribution import attributed_plates, doubt, foreign_identifiers
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.events import Identifier
from comity._api.bridge.lane.core.identification import (
    best_matches,
    identifiers_of,
    identifiers_read,
    is_named,
    may_be_here,
    plates_of,
    was_sealed,
)
from comity._api.bridge.lane.core.readings import worst_states
from comity._api.bridge.lane.core.tracker import CLEARANCE_S
from comity._api.bridge.lane.core.visit import Visit
from comity._api.bridge.lane.core.visit_table import State
from comity._api.protocol.plates import complete, fitting, plates_are_alike
from comity._contracts.escort.lane_steps import BLOCKING_FLAGS
from comity._contracts.escort.timeline import CLOSED, ENDED
from comity._contracts.view_types.movement import MovementView

NOTHING_READ: Final = Halt(Reason.UNKNOWN_VEHICLE, missing=("vehicle",))
_IDENTIFIERS_LOOKED_UP: Final = 16
_RECENT_PLATES: Final = 200


def plates_to_look_up(lane: LaneContext, reported: str) -> list[str]:
    known = fitting(reported, lane.in_use.plates) or fitting(reported, lane.state.recent_plates)
    return sorted(known or ([reported.replace("?", "")] if "/" in reported else []))


def identifiers_to_look_up(lane: LaneContext, visit: Visit) -> tuple[Identifier, ...]:
    """Return all that may find the movement. The lane's own name finds one that an officer has sent here."""
    tags = lane.in_use.tags
    visit.identity.tagged |= {tag: tags[tag] for tag in visit.seen.tags if tag in tags}
    plates = [*visit.identity.tagged.values()]
    for reading in visit.plates:
        plates += plates_to_look_up(lane, reading.reported) or [reading.guess]
    others = [(kind, text) for kind, text in identifiers_read(visit) if kind != "vehicle"]
    identifiers = [*(("vehicle", plate) for plate in dict.fromkeys(plates)), *others]
    return (*identifiers[:_IDENTIFIERS_LOOKED_UP], ("participant", lane.terminal))


def _possible_plates(lane: LaneContext, visit: Visit, views: Sequence[MovementView]) -> dict[str, set[str]]:
    """Return the plates that fit each reading. Those of open movements go before those of closed ones."""
    recorded = [plate for view in views for plate in plates_of(view)]
    texts = sorted({reading.reported for reading in visit.plates})
    return {text: fitting(text, lane.in_use.plates) or fitting(text, recorded) for text in texts}


def _supported_plates(visit: Visit, views: Sequence[MovementView]) -> list[str]:
    """Return the plates of the movements to which more than a guessed country points."""
    guesses = {("vehicle", each.guess) for each in visit.plates if each.reported not in visit.identity.completed}
    read = {*identifiers_read(visit)} - guesses | {("vehicle", plate) for plate in visit.identity.tagged.values()}
    return [plate for view in views if read & identifiers_of(view) for plate in plates_of(view)]


def _complete_plates(lane: LaneContext, visit: Visit, views: Sequence[MovementView]) -> list[str]:
    """Complete the partial plates. Return the plates between which nothing that was read decides."""
    fits = _possible_plates(lane, visit, views)
    completed = {text: min(plates) for text, plates in fits.items() if len(plates) == 1}
    visit.identity.completed = completed
    supported = _supported_plates(visit, views)
    undecided = []
    for text, plates in fits.items():
        if len(chosen := plates.intersection(supported)) == 1:
            completed[text] = min(chosen)
        elif len(plates) > 1:
            undecided += sorted(plates)
        elif not plates and (near := [plate for plate in supported if plates_are_alike(text, plate)]):
            completed[text] = complete(text, near[0])  # the wrong character stays
    return undecided


def _named(lane: LaneContext, visit: Visit, views: Sequence[MovementView]) -> MovementView | None:
    """Return the movement of which an officer has last said, during this visit, that its truck stands here."""
    named = [view for view in views if is_named(lane.terminal, view, visit.ticket, lane.now_ms)]
    latest = max(named, key=lambda view: view["assistance"][-1]["recorded_ms"], default=None)
    is_current = latest and latest["assistance"][-1]["recorded_ms"] >= max(visit.began_ms, visit.gap_ms)
    return latest if is_current else None


def choose(lane: LaneContext, known: Sequence[MovementView]) -> MovementView | Halt | None:
    """Return the waiting vehicle's movement, or why there is doubt. Return None if no record fits."""
    visit = cast(Visit, lane.state.waiting)
    lane.candidates = known
    views = [view for view in known if lane.is_offline or may_be_here(lane.rules, view)]
    named = _named(lane, visit, views)
    if visit.gap_ms:
        if named is None:
            return Halt(Reason.INCOMPLETE, missing=("vehicle",))
        is_same_vehicle = named["mrn"] == visit.movement if visit.movement else not visit.plates
        lane.tracker.end_gap(is_same_vehicle=is_same_vehicle, is_by_officer=True)
        visit = cast(Visit, lane.state.waiting)
    undecided = _complete_plates(lane, visit, known)
    best = best_matches(lane.rules, lane.terminal, views, {*identifiers_read(visit)}, visit.ticket, lane.now_ms)
    _follow_new_plan(visit, best, known)
    halt = _doubt_about(lane, visit, best, undecided)
    chosen = named if halt else next(iter(best), None)
    if chosen is None:
        _leave_unbound(visit, is_in_doubt=halt is not None)
        return halt
    if chosen is named and (lane.state.position is not State.FOLLOWING or lane.has_lasted(visit.began_ms, CLEARANCE_S)):
        lane.tracker.vouch()
    if chosen is named:
        # Another movement's plate is that of the truck behind, unless it is stopped and so has reason to swap its
        # tractor. `_bind` keeps the movement's own.
        free = _plates_free_to_go(known)
        visit.identity.foreign += tuple(plate for plate in visit.front_plates if plate in free)
    return _bind(lane, visit, chosen, known)


def _plates_free_to_go(known: Sequence[MovementView]) -> set[str]:
    """A trip that has ended says nothing about its tractor's present one, which the lane may not see."""
    open_trips = [view for view in known if view["phase"] not in (ENDED, CLOSED)]
    stopped = {view["vehicle"] for view in open_trips if not BLOCKING_FLAGS.isdisjoint(view["flags"])}
    return {view["vehicle"] for view in open_trips} - stopped


def _follow_new_plan(visit: Visit, best: Sequence[MovementView], known: Sequence[MovementView]) -> None:
    """A truck that was planned anew while it waited is still the one that the lane has signed for."""
    signed_for = [view["vehicle"] for view in known if view["mrn"] == visit.signing.movement]
    if best and signed_for == [best[0]["vehicle"]]:
        visit.signing.movement = best[0]["mrn"]


def _doubt_about(
    lane: LaneContext, visit: Visit, best: Sequence[MovementView], undecided: Sequence[str]
) -> Halt | None:
    if len(best) == 1:
        return doubt(lane.rules, visit, best[0], lane.in_use.plates)
    candidates = sorted(view["mrn"] for view in best) or undecided
    return Halt(Reason.AMBIGUOUS, ", ".join(candidates)) if candidates else None


def _leave_unbound(visit: Visit, *, is_in_doubt: bool) -> None:
    """A doubt takes back the visit's movement, unless the lane has signed for it."""
    if is_in_doubt and visit.movement != visit.signing.movement:
        visit.identity = replace(visit.identity, movement=visit.signing.movement, plates=(), names=())
    if not visit.movement:
        visit.seen = attributed_plates(visit, "", "")


def identify(lane: LaneContext, visit: Visit, mrn: str, plates: Sequence[str], names: Iterable[str]) -> None:
    """Record whose truck this is, and give it what was heard of that movement."""
    if visit.movement != mrn:
        visit.signing.refused = ""
        recent = [plate for plate in lane.state.recent_plates if plate not in plates]
        lane.state.recent_plates = [*recent, *plates][-_RECENT_PLATES:]
    visit.identity = replace(visit.identity, movement=mrn, plates=tuple(plates), names=tuple(sorted(names)))
    # A truck that returns from the side keeps its ticket, and so its clearance.
    tickets = (truck.visit.ticket for truck in lane.state.aside if truck.movement == mrn)
    visit.ticket = next(tickets, 0) or visit.ticket or lane.state.ticket
    notices.claim_for(lane, visit)


def _complete_misread_plates(visit: Visit, view: MovementView) -> None:
    for reading in visit.plates:
        for plate in plates_of(view):
            if reading.reported not in visit.identity.completed and plates_are_alike(reading.reported, plate):
                visit.identity.completed[reading.reported] = complete(reading.reported, plate)


def _bind(lane: LaneContext, visit: Visit, view: MovementView, known: Sequence[MovementView]) -> MovementView:
    _complete_misread_plates(visit, view)
    visit.identity.foreign = foreign_identifiers(lane.rules, visit, view, known)
    seen = attributed_plates(visit, view["vehicle"], view["trailer"] or "").without(visit.identity.foreign)
    own = identifiers_of(view)
    received = (notice for notice in lane.state.notices if notice.kind == "seal" and ("seal", notice.subject) in own)
    broken = {notice.subject: notice.what for notice in received if was_sealed(view, notice.heard_ms)}
    visit.seen = replace(seen, seals=worst_states((*seen.seals.items(), *broken.items())))
    ucrs = (declaration["ucr"] for declaration in view["declarations"])
    identify(lane, visit, view["mrn"], plates_of(view), (*(text for _, text in own), *ucrs))
    return view
