"""Which of two trucks comes first on a document, under `Rules.earlier_crossing_comes_first`.

Goods that have crossed come before a truck that started after that crossing and is still at home. If a joint ruling
dates the crossing, they also come before such a truck that has crossed since.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import cast

from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.account import crossed_at_ms
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record import Movement, load_movement
from comity._contracts.escort.record_parts import Plan
from comity._contracts.escort.rules.bookings import final_booking
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.timeline import Lot, Timeline
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.allocation import Allocation, Share, load_allocation
from comity._contracts.official_documents.record import OfficialDocument, load_document

NEVER = 2**64  # as the time of a crossing


def started_ms(plan: Plan, timeline: Timeline) -> int:
    starts = (step.happened_ms for step in timeline.steps if step.what == StepKind.STARTED and not step.void)
    return next(starts, plan.planned_ms)


def users_of(working: WorkingSet, documents: Iterable[str]) -> Iterator[Movement]:
    records = (cast(OfficialDocument, load_document(working, name)) for name in dict.fromkeys(documents))
    for mrn in dict.fromkeys(use[0] for each in records for use in (*each.under_way, *each.finished)):
        yield cast(Movement, load_movement(working, mrn))


def movements_key(ucr: str) -> str:
    """Return the key of the row that lists a declaration's movements which needed documents or ended in a breach."""
    return f"documents/movements/{ucr}"


def movements_of(working: WorkingSet, declaration: Declaration) -> Iterator[Movement]:
    """Yield the movements in that row, and those that the declaration itself still names."""
    count = declaration.consignment
    counted = () if count is None else (*count.gone, *count.under_way)
    for mrn in dict.fromkeys((*(working.row(movements_key(declaration.ucr)) or ()), *(mrn for mrn, _ in counted))):
        if (record := load_movement(working, str(mrn))) is not None:
            yield record


def crossing_ms(record: Movement) -> int:
    return crossed_at_ms(record.plan, timeline_of(record)) or NEVER


def came_after(other: Movement, crossed_ms: int) -> bool:
    """Return whether a truck took its place after a crossing: at its start, or without one at its own crossing."""
    timeline = timeline_of(other)
    # A record from before version 4 has no step for its start, and its plan's step names no sender.
    steps = {step.what for step in timeline.steps if step.by and not step.void}
    never_started = StepKind.PLANNED in steps and StepKind.STARTED not in steps
    # A movement from a time on paper may have been started on the ledger after it had crossed.
    return crossed_ms < crossing_ms(other) and (never_started or crossed_ms < started_ms(other.plan, timeline))


def later_trucks(working: WorkingSet, documents: Iterable[str], crossed_ms: int) -> Iterator[Movement]:
    """Yield the users of these documents that came after a crossing."""
    return (other for other in users_of(working, documents) if came_after(other, crossed_ms))


def dates_the_crossing(draft: MovementDraft, kind: FindingKind = FindingKind.DOCUMENT) -> bool:
    """Return whether the statement gives the crossing a new time, and leaves no breach of this kind standing."""
    stands = any(each.kind == kind for each in draft.before.breaches) and not draft.payload.get("lift_breaches")
    is_new = crossed_at_ms(draft.plan, draft.timeline) != crossed_at_ms(draft.plan, draft.before)
    return is_new and not stands


def lots_abroad(draft: MovementDraft) -> list[Lot]:
    """Return the lots that are abroad. If the truck has come back, return the part of each that stayed."""
    stayed = (lot._replace(mass_g=final_booking(draft, lot)[1]) for lot in draft.timeline.lots)
    return [lot for lot in stayed if lot.mass_g]


def held_by_later_trucks(draft: MovementDraft, documents: Iterable[str], crossed_ms: int) -> Allocation:
    """Return what the trucks hold that must give way to this crossing."""
    held: Counter[Share] = Counter()
    all_give_way = dates_the_crossing(draft)
    for other in later_trucks(draft.working, documents, crossed_ms):
        gives_way = all_give_way or crossed_at_ms(other.plan, timeline_of(other)) is None
        if gives_way and other.plan.mrn != draft.plan.mrn:
            held.update(load_allocation(draft.working, other.plan.mrn))
    return dict(held)
