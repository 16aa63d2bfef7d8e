"""Remembers the documents of goods that leave a trip before they have crossed, under `Rules.noted_documents_stay`.

Goods that come back are matched with documents afresh, so a spare could take the place of one that counts against them.
"""

from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.timeline import ABOARD, JOURNEY, Timeline
from comity._contracts.official_documents.allocation import Allocation


def _key(draft: MovementDraft, ucr: str) -> str:
    return f"documents/former/{draft.plan.mrn}/{ucr}"


def _travelling(timeline: Timeline) -> set[str]:
    """Return the declarations under way. The empty one stands for the trip itself, as in a permit's share."""
    if timeline.phase not in JOURNEY:
        return set()
    return {"", *(lot.ucr for lot in timeline.lots if lot.place == ABOARD)}


def remember_documents(draft: MovementDraft, earlier: Allocation) -> None:
    """Write a row for each declaration that leaves the trip, and delete it when that is back."""
    before = _travelling(draft.before)
    after = _travelling(draft.timeline)
    for ucr in sorted(after - before):
        if draft.working.has(_key(draft, ucr)):
            draft.working.put(_key(draft, ucr), None)
    for ucr in () if draft.has_crossed else sorted(before - after):
        if documents := {share.document for share in earlier if share.ucr == ucr}:
            draft.working.put(_key(draft, ucr), tuple(sorted(documents)))


def documents_of_returning_goods(draft: MovementDraft) -> list[str]:
    """Return the former documents of the goods that this statement puts back on the trip."""
    returning = _travelling(draft.timeline) - _travelling(draft.before)
    return [str(document) for ucr in sorted(returning) for document in draft.working.row(_key(draft, ucr)) or ()]
