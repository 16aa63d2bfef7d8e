"""What a truck has had to yield to a crossing that was ruled late. Only version 5 runs this.

It is replaced by `Rules.ruling_displaces_nobody`.
"""

from collections import Counter

from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.account import crossed_at_ms, last_handover
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record import Movement
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.order import (
    NEVER,
    came_after,
    crossing_ms,
    dates_the_crossing,
    movements_of,
    started_ms,
    users_of,
)
from comity._contracts.escort.timeline import UNDER_WAY
from comity._contracts.official_documents.allocation import OVERDRAWN, TOTAL, Allocation, Share, load_allocation


def abroad_g(record: Movement, ucr: str) -> int:
    """Return what a declaration counts for a movement's goods that are abroad, wherever the truck is."""
    is_abroad = record.custody.authority == record.plan.destination
    lots = [lot for lot in timeline_of(record).lots if lot.ucr == ucr]
    return sum(lot.booked_g for lot in lots if is_abroad or lot.booked != UNDER_WAY)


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


def without_what_was_yielded(draft: MovementDraft, allocation: Allocation) -> Allocation:
    """Return a truck's allocation, in which what it has had to yield since its start counts as overdrawn."""
    start_ms, found = started_ms(draft.plan, draft.timeline), Counter(allocation)
    documents = dict.fromkeys(share.document for share in allocation)
    for other in users_of(draft.working, documents):
        handover = last_handover(other.plan, timeline_of(other))
        if handover is not None and handover.happened_ms < start_ms <= handover.recorded_ms:
            for share, amount in load_allocation(draft.working, other.plan.mrn).items():
                if share.part in (TOTAL, OVERDRAWN):
                    found[Share(share.document, "", OVERDRAWN)] += amount if share.part == TOTAL else -amount
    return dict(found)
