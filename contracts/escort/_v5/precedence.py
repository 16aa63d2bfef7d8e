"""Which of two trucks comes first on a document, if a crossing is recorded after the other truck has started.

Goods that have crossed come before a truck that started after that crossing and is still at home. If a joint ruling
dates the crossing, they also come before such a truck that has crossed since.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import cast

from comity.contracts.escort._account import crossed_at_ms
from comity.contracts.escort.changeover import timeline_of
from comity.contracts.escort.record import Movement, Plan, load_movement
from comity.contracts.escort.timeline import Timeline
from comity.contracts.escort.v4._draft import MovementDraft
from comity.contracts.kernel.working_set import WorkingSet
from comity.contracts.official_documents._allocation import OVERDRAWN, TOTAL, Allocation, Share, load_allocation
from comity.contracts.official_documents.record import OfficialDocument, load_document

NEVER = 2**64  # as the time of a crossing


def started_ms(plan: Plan, timeline: Timeline) -> int:
    starts = (step.happened_ms for step in timeline.steps if step.what == "started" and not step.void)
    return next(starts, plan.planned_ms)


def _users(working: WorkingSet, documents: Iterable[str]) -> Iterator[Movement]:
    records = (cast(OfficialDocument, load_document(working, name)) for name in dict.fromkeys(documents))
    for mrn in dict.fromkeys(use[0] for each in records for use in (*each.under_way, *each.finished)):
        yield cast(Movement, load_movement(working, mrn))


def later_trucks(working: WorkingSet, documents: Iterable[str], crossed_ms: int) -> Iterator[Movement]:
    """Yield the users of these documents that started after a crossing."""
    for other in _users(working, documents):
        timeline = timeline_of(other)
        # A movement from a time on paper may have been started on the ledger after it had crossed.
        if crossed_ms < started_ms(other.plan, timeline) and crossed_ms < (
            crossed_at_ms(other.plan, timeline) or NEVER
        ):
            yield other


def dates_the_crossing(draft: MovementDraft) -> bool:
    """Return whether the statement gives the crossing a new time, and leaves no breach about documents standing."""
    stands = any(each.kind == "document" for each in draft.before.breaches) and not draft.payload.get("lift_breaches")
    is_new = crossed_at_ms(draft.plan, draft.timeline) != crossed_at_ms(draft.plan, draft.before)
    return is_new and not stands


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
        abroad = [each for each in timeline_of(other).custody if each.authority == other.plan.destination]
        if abroad and abroad[0].happened_ms < start_ms <= abroad[0].recorded_ms:
            for share, amount in load_allocation(draft.working, other.plan.mrn).items():
                if share.part in (TOTAL, OVERDRAWN):
                    found[Share(share.document, "", OVERDRAWN)] += amount if share.part == TOTAL else -amount
    return dict(found)
