"""Records whose goods a truck may have loaded again, under `Rules.refusals_stay_with_goods`.

A refusal names a trip. If that trip leaves its goods at home, only the trucks that load afterwards can have them. A
certificate shows no other trip, so each movement stores these predecessors itself. The refusal may be recorded later.
"""

from __future__ import annotations

from comity._contracts.declaration.given_up_trips import given_up_trips, store_given_up_trips
from comity._contracts.declaration.import_decisions import trip_tag
from comity._contracts.escort import record as states
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.timeline import ABOARD, FREE, PLANNED, TAKEN_OFF, Lot, Timeline

MAX_GIVEN_UP_TRIPS = 64  # for one export


def is_given_up(draft: MovementDraft) -> bool:
    """Return whether this statement ends the trip with its goods on the departure side."""
    milestone = draft.timeline.milestone
    has_ended = milestone != draft.before.milestone and milestone in (states.REFUSED, states.RETURNED, states.ABORTED)
    return has_ended and not draft.has_crossed


def follow_goods(draft: MovementDraft) -> None:
    """Note the goods that this statement leaves at home, and those that it may take on again."""
    is_same_load = draft.timeline.lots is draft.before.lots and draft.plan is draft.record.plan
    if is_same_load and draft.before.phase != PLANNED and not is_given_up(draft):
        return
    before = {lot.ucr: lot for lot in draft.before.lots}
    after = {lot.ucr: lot for lot in draft.timeline.lots}
    for ucr in before | after:
        absent = Lot(ucr, place=TAKEN_OFF)
        _follow_lot(draft, before.get(ucr, absent), after.get(ucr, absent))


def _has_goods(timeline: Timeline, lot: Lot) -> bool:
    """The export counts a lot only from the start on."""
    return lot.booked != FREE or (lot.place == ABOARD and timeline.milestone in (states.LOADED, states.SEALED))


def _follow_lot(draft: MovementDraft, before: Lot, after: Lot) -> None:
    ucr, mrn = after.ucr, draft.plan.mrn
    stored = given_up_trips(draft.working, ucr)
    trips = dict(stored)
    tags = {other: trip_tag(ucr, other) for other in stored if other != mrn}
    had_goods, has_goods = _has_goods(draft.before, before), _has_goods(draft.timeline, after)
    # The start counts, because the other trip's end may be recorded only after its goods are on this truck.
    is_loading = draft.before.phase == PLANNED and draft.event in ("load", "seal", "start")
    # Other events change a mass only because a scale has found it.
    moved_g = after.mass_g - before.mass_g if had_goods and (is_loading or draft.event == "amend") else 0
    counted = draft.additions.predecessors if had_goods else ()
    if tags and has_goods and (is_loading or moved_g > 0 or not had_goods):
        draft.amend_additions(predecessors=tuple(sorted({*draft.additions.predecessors, *tags.values()})))
    to_count = draft.additions.predecessors if has_goods else ()
    for other, tag in tags.items():
        trips[other] = max(0, trips[other] + (tag in to_count) - (tag in counted))
    if mrn not in trips and _leaves_goods(draft, ucr, moved_g):
        _list_trip(draft, ucr, trips)
    if trips != stored:
        store_given_up_trips(draft.working, ucr, trips)


def _leaves_goods(draft: MovementDraft, ucr: str, moved_g: int) -> bool:
    was_planned = ucr in dict(draft.record.plan.declarations)
    is_taken_off = (ucr not in dict(draft.plan.declarations) or moved_g < 0) and not draft.has_crossed
    return was_planned and (is_taken_off or is_given_up(draft))


def _list_trip(draft: MovementDraft, ucr: str, trips: dict[str, int]) -> None:
    named = {mrn for declared in draft.declaration(ucr).all_imports for mrn in declared.movements or ()}
    # Plans change every day, and the importing side has not seen a truck that never started.
    if draft.before.phase == PLANNED and draft.plan.mrn not in named:
        return
    if len(trips) >= MAX_GIVEN_UP_TRIPS:
        del trips[min(trips, key=named.__contains__)]
    trips[draft.plan.mrn] = 0
