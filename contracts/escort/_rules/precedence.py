"""Which of two trucks comes first on a document or a declaration, under `Rules.earlier_crossing_comes_first`.

Goods that have crossed come before a truck that started after that crossing and is still at home. If a joint ruling
dates the crossing, they also come before such a truck that has crossed since.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import cast

from comity.contracts.declaration.record import Declaration
from comity.contracts.escort._account import crossed_at_ms, last_handover
from comity.contracts.escort._rules.bookings import final_booking
from comity.contracts.escort._rules.draft import MovementDraft
from comity.contracts.escort._rules.kinds import FindingKind, StepKind
from comity.contracts.escort.changeover import timeline_of
from comity.contracts.escort.record import Movement, Plan, load_movement
from comity.contracts.escort.timeline import UNDER_WAY, Lot, Timeline
from comity.contracts.kernel.working_set import WorkingSet
from comity.contracts.official_documents._allocation import OVERDRAWN, TOTAL, Allocation, Share, load_allocation
from comity.contracts.official_documents.record import OfficialDocument, load_document

NEVER = 2**64  # as the time of a crossing


def started_ms(plan: Plan, timeline: Timeline) -> int:
    starts = (step.happened_ms for step in timeline.steps if step.what == StepKind.STARTED and not step.void)
    return next(starts, plan.planned_ms)


def _users(working: WorkingSet, documents: Iterable[str]) -> Iterator[Movement]:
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
    return (other for other in _users(working, documents) if came_after(other, crossed_ms))


def dates_the_crossing(draft: MovementDraft, kind: FindingKind = FindingKind.DOCUMENT) -> bool:
    """Return whether the statement gives the crossing a new time, and leaves no breach of this kind standing."""
    stands = any(each.kind == kind for each in draft.before.breaches) and not draft.payload.get("lift_breaches")
    is_new = crossed_at_ms(draft.plan, draft.timeline) != crossed_at_ms(draft.plan, draft.before)
    return is_new and not stands


def abroad_g(record: Movement, ucr: str) -> int:
    """Return what a declaration counts for a movement's goods that are abroad, wherever the truck is."""
    is_abroad = record.custody.authority == record.plan.destination
    lots = [lot for lot in timeline_of(record).lots if lot.ucr == ucr]
    return sum(lot.booked_g for lot in lots if is_abroad or lot.booked != UNDER_WAY)


def lots_abroad(draft: MovementDraft) -> list[Lot]:
    """Return the lots that are abroad. If the truck has come back, return the part of each that stayed."""
    stayed = (lot._replace(mass_g=final_booking(draft, lot)[1]) for lot in draft.timeline.lots)
    return [lot for lot in stayed if lot.mass_g]


def exceeds(record: Movement, ucr: str) -> bool:
    return any((each.kind, each.subject) == (FindingKind.EXCESS, ucr) for each in timeline_of(record).breaches)


def yielded_g(draft: MovementDraft, declaration: Declaration) -> int:
    """Return the mass that crossed after these goods and bears the declaration's excess, or will after this ruling."""
    crossed_ms, ucr = crossed_at_ms(draft.plan, draft.timeline) or NEVER, declaration.ucr
    all_give_way = draft.is_ruling and dates_the_crossing(draft, FindingKind.EXCESS)
    return sum(
        abroad_g(other, ucr)
        for other in movements_of(draft.working, declaration)
        if other.plan.mrn != draft.plan.mrn
        and (crossed_ms, draft.plan.mrn) < (crossing_ms(other), other.plan.mrn)
        and (exceeds(other, ucr) or (all_give_way and came_after(other, crossed_ms)))
    )


def held_by_later_trucks(draft: MovementDraft, documents: Iterable[str], crossed_ms: int) -> Allocation:
    """Return what the trucks hold that must give way to this crossing."""
    held: Counter[Share] = Counter()
    all_give_way = dates_the_crossing(draft)
    for other in later_trucks(draft.working, documents, crossed_ms):
        gives_way = all_give_way or crossed_at_ms(other.plan, timeline_of(other)) is None
        if gives_way and other.plan.mrn != draft.plan.mrn:
            held.update(load_allocation(draft.working, other.plan.mrn))
    return dict(held)


def without_what_was_yielded(draft: MovementDraft, allocation: Allocation) -> Allocation:
    """Return a truck's allocation, in which what it has had to yield since its start counts as overdrawn."""
    start_ms, found = started_ms(draft.plan, draft.timeline), Counter(allocation)
    documents = dict.fromkeys(share.document for share in allocation)
    for other in _users(draft.working, documents):
        handover = last_handover(other.plan, timeline_of(other))
        if handover is not None and handover.happened_ms < start_ms <= handover.recorded_ms:
            for share, amount in load_allocation(draft.working, other.plan.mrn).items():
                if share.part in (TOTAL, OVERDRAWN):
                    found[Share(share.document, "", OVERDRAWN)] += amount if share.part == TOTAL else -amount
    return dict(found)
