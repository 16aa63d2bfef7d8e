"""Records whose goods a truck may have loaded again, under `Rules.refusals_stay_with_goods`.

A refusal names a trip. If that trip gives up its goods, only the trucks that load afterwards can have them. A
certificate shows no other trip, so each movement stores these predecessors itself. The refusal may be recorded later.

The export has a row with its given-up trips. Each has a count of *successors*: the trucks that name it as a predecessor
and still have goods of that export. For example:

1. Truck A starts, and turns back. The row is `{A: 0}`.
2. Truck B is loaded. It stores A as a predecessor, and the row is `{A: 1}`. A refusal of A may now concern B too.
3. A's return is undone. A stays in the row, because B may have its goods. Without a successor it would leave.
"""

from comity._contracts.declaration.given_up_trips import given_up_trips, store_given_up_trips
from comity._contracts.declaration.import_decisions import Concern, decisions_on, possibly_refuses, trip_tag
from comity._contracts.declaration.objections import take_over_objections
from comity._contracts.escort import record as states
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.timeline import (
    ABOARD,
    CLOSED,
    ENDED,
    FREE,
    MISSING,
    PLANNED,
    RETURNED,
    RETURNING,
    TAKEN_OFF,
    Lot,
    Timeline,
)
from comity._contracts.official_documents.indexes import presented_for_movement

MAX_GIVEN_UP_TRIPS = 64  # for one export

_SuccessorCounts = dict[str, int]  # by the MRN of a given-up trip


def follow_goods(draft: MovementDraft) -> None:
    """Note the goods that this statement gives up, and those that it may take on again."""
    timeline = draft.timeline
    is_unchanged = timeline.lots is draft.before.lots and timeline.phase == draft.before.phase != PLANNED
    if is_unchanged and timeline.custody is draft.before.custody:  # a ruling may change only the custody
        return
    before = {lot.ucr: lot for lot in draft.before.lots}
    after = {lot.ucr: lot for lot in timeline.lots}
    for ucr in before | after:
        absent = Lot(ucr, place=TAKEN_OFF)
        stored = given_up_trips(draft.working, ucr)
        successors = dict(stored)
        _follow_other_trips(draft, before.get(ucr, absent), after.get(ucr, absent), successors)
        _list_own_trip(draft, before.get(ucr, absent), after.get(ucr, absent), successors)
        if successors != stored:
            if draft.rules.records_objections:
                take_over_objections(draft.working, ucr)
            store_given_up_trips(draft.working, ucr, successors)


def is_before_start(draft: MovementDraft) -> bool:
    """Plans change every day, and the importing side has not seen such a truck. One that went on paper has started."""
    return draft.before.phase == PLANNED and not (draft.rules.records_objections and draft.is_ruling)


def _has_goods(timeline: Timeline, lot: Lot) -> bool:
    """The export counts a lot only from the start on."""
    return lot.booked != FREE or (lot.place == ABOARD and timeline.milestone in (states.LOADED, states.SEALED))


def _follow_other_trips(draft: MovementDraft, before: Lot, after: Lot, successors: _SuccessorCounts) -> None:
    tags = {other: trip_tag(after.ucr, other) for other in successors if other != draft.plan.mrn}
    had_goods = _has_goods(draft.before, before)
    has_goods = _has_goods(draft.timeline, after)
    # The start counts, because the other trip's end may be recorded only after its goods are on this truck.
    is_loading = draft.before.phase == PLANNED and draft.event in ("load", "seal", "start")
    has_grown = draft.event == "amend" and after.mass_g > before.mass_g
    named_before = draft.additions.predecessors if had_goods else ()
    if tags and has_goods and (is_loading or has_grown or not had_goods):
        draft.amend_additions(predecessors=tuple(sorted({*draft.additions.predecessors, *tags.values()})))
    named_now = draft.additions.predecessors if has_goods else ()
    for other, tag in tags.items():
        successors[other] = max(0, successors[other] + (tag in named_now) - (tag in named_before))


def _is_given_up(draft: MovementDraft, timeline: Timeline, lot: Lot) -> bool:
    """A truck that is sent back counts at once, because the other side may record its return late, or never."""
    has_ended_at_home = timeline.phase in (ENDED, CLOSED) and timeline.custody[-1].authority == draft.plan.departure
    is_going_home = timeline.phase == RETURNING or has_ended_at_home
    return lot.place in (TAKEN_OFF, MISSING) or (lot.place == ABOARD and is_going_home)


def _list_own_trip(draft: MovementDraft, before: Lot, after: Lot, successors: _SuccessorCounts) -> None:
    mrn = draft.plan.mrn
    if not _is_given_up(draft, draft.timeline, after):
        # An end, such as an abort on the way home, need not say where the goods are. So no end clears a trip.
        goes_on = draft.timeline.phase not in (ENDED, CLOSED)
        if goes_on and successors.get(mrn) == 0:  # no other truck has loaded meanwhile
            del successors[mrn]
        return
    if mrn in successors or _is_given_up(draft, draft.before, before):
        return
    named = {each for declared in draft.declaration(after.ucr).all_imports for each in declared.movements or ()}
    # The importing side may object to a planned truck's own certificate, which handovers find only through this list.
    has_own_documents = draft.rules.records_objections and presented_for_movement(draft.working, mrn)
    if is_before_start(draft) and mrn not in named and not has_own_documents:
        return
    if len(successors) >= MAX_GIVEN_UP_TRIPS:
        del successors[min(successors, key=named.__contains__)]
    successors[mrn] = 0


def partly_unloaded_refusal(draft: MovementDraft) -> str | None:
    """Return the number of an import that refuses this truck, if the statement leaves a part of those goods at home.

    No later truck could be cleared of having that part without freeing this one.
    """
    loaded = (lot for lot in draft.before.lots if _has_goods(draft.before, lot) or lot.place == TAKEN_OFF)
    loaded_g = {lot.ucr: lot.mass_g for lot in loaded}
    for lot in () if draft.has_crossed else draft.aboard():
        removals = (each for each in draft.payload.get("removed", ()) if each["ucr"] == lot.ucr)
        ended_g = sum(each["mass_g"] for each in removals if each["fate"] != RETURNED)
        if lot.mass_g + ended_g < loaded_g.get(lot.ucr, 0):
            for declared, concern in decisions_on(draft.declaration(lot.ucr), draft.plan.mrn, ()):
                if concern == Concern.NAMED and possibly_refuses(declared):
                    return declared.number
    return None
