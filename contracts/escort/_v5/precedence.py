"""Which of two trucks comes first on a document, if a crossing is recorded after the other truck has started.

Goods that have crossed come before a truck that started after that crossing and is still at home.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator

from comity.contracts.escort._account import crossed_at_ms
from comity.contracts.escort.changeover import timeline_of
from comity.contracts.escort.record import Movement, Plan, load_movement
from comity.contracts.escort.timeline import JOURNEY, Timeline
from comity.contracts.escort.v4._draft import MovementDraft
from comity.contracts.official_documents._allocation import OVERDRAWN, TOTAL, Allocation, Share, load_allocation
from comity.contracts.official_documents.record import load_document


def started_ms(plan: Plan, timeline: Timeline) -> int:
    starts = (step.happened_ms for step in timeline.steps if step.what == "started" and not step.void)
    return next(starts, plan.planned_ms)


def _other_users(draft: MovementDraft, documents: Iterable[str]) -> Iterator[Movement]:
    records = (load_document(draft.working, name) for name in dict.fromkeys(documents))
    for mrn in dict.fromkeys(use[0] for each in records if each for use in (*each.under_way, *each.finished)):
        if mrn != draft.plan.mrn and (other := load_movement(draft.working, mrn)) is not None:
            yield other


def held_by_later_trucks(draft: MovementDraft, documents: Iterable[str], crossed_ms: int) -> Allocation:
    """Return what trucks hold that started after this crossing and are still on their way to the handover."""
    held: Counter[Share] = Counter()
    for other in _other_users(draft, documents):
        timeline = timeline_of(other)
        is_waiting = timeline.phase in JOURNEY and crossed_at_ms(other.plan, timeline) is None
        if is_waiting and started_ms(other.plan, timeline) > crossed_ms:
            held.update(load_allocation(draft.working, other.plan.mrn))
    return dict(held)


def without_what_was_yielded(draft: MovementDraft, allocation: Allocation) -> Allocation:
    """Return a truck's allocation, in which what it has had to yield since its start counts as overdrawn."""
    start_ms, found = started_ms(draft.plan, draft.timeline), Counter(allocation)
    documents = dict.fromkeys(share.document for share in allocation)
    for other in _other_users(draft, documents):
        abroad = [each for each in timeline_of(other).custody if each.authority == other.plan.destination]
        if abroad and abroad[0].happened_ms < start_ms <= abroad[0].recorded_ms:
            for share, amount in load_allocation(draft.working, other.plan.mrn).items():
                if share.document in documents and share.part in (TOTAL, OVERDRAWN):
                    found[Share(share.document, "", OVERDRAWN)] += amount if share.part == TOTAL else -amount
    return dict(found)
