"""Records objections to an export's goods, and stores at a handover which were open, under `Rules.records_objections`.

A certificate shows no other trip, and only the documents that its own truck used. So each movement stores the number of
the latest objection itself, where no holder can strip it. The verdict reads refusals from the export's record.
"""

from __future__ import annotations

from comity._contracts.declaration import objections
from comity._contracts.declaration.given_up_trips import given_up_trips
from comity._contracts.declaration.import_decisions import trip_tag
from comity._contracts.declaration.required_documents import declared_goods, direction_of
from comity._contracts.escort.account import last_handover
from comity._contracts.escort.additions import OpenObjection
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.timeline import ABOARD, PLANNED, RETURNED, TAKEN_OFF
from comity._contracts.official_documents.coverage import Matcher
from comity._contracts.official_documents.indexes import ISSUED_KEY
from comity._contracts.official_documents.objections import adverse_decisions

# These say nothing against the goods. `checked` says expressly that there is no objection.
_TECHNICAL_REASONS = ("vehicle_fault", "equipment_fault", "outage", "data_error", "checked")


def record_returned_goods(draft: MovementDraft) -> None:
    """Record an objection for each export whose goods the statement turns away or sends home."""
    reason_code = next((each for each in draft.reason_codes if each not in _TECHNICAL_REASONS), None)
    # Plans change every day, and the importing side has not seen a truck that never started.
    if reason_code is None or draft.before.phase == PLANNED:
        return
    steps = {what for what, _ in draft.new_steps}
    kind = objections.TURNED_AWAY if StepKind.HANDOVER_REFUSED in steps else objections.SENT_HOME
    # An incident or a ruling that aborts a trip says that its goods are destroyed or lost.
    is_aborted_at_home = StepKind.ABORTED in steps and not draft.has_crossed and draft.event not in ("incident", "rule")
    if is_aborted_at_home or not steps.isdisjoint((StepKind.HANDOVER_REFUSED, StepKind.SENT_BACK, StepKind.RETURNED)):
        ucrs = {lot.ucr for lot in (*draft.before.lots, *draft.timeline.lots) if lot.place == ABOARD}
    else:
        ucrs = _left_at_home(draft)
    for ucr in sorted(ucrs):
        objections.record_objection(draft.working, ucr, kind, draft.plan.mrn, reason_code)


def _left_at_home(draft: MovementDraft) -> set[str]:
    """Return the exports of which goods are taken off, while the truck goes on."""
    before, timeline = draft.before, draft.timeline
    if timeline.lots is before.lots and timeline.supplement is before.supplement:
        return set()
    aboard = {lot.ucr for lot in before.lots if lot.place == ABOARD}
    removals = timeline.supplement.removed[len(before.supplement.removed) :]
    taken_off = {lot.ucr for lot in timeline.lots if lot.place == TAKEN_OFF}
    return aboard & (taken_off | {each.ucr for each in removals if each.fate == RETURNED})


def store_open_objections(draft: MovementDraft) -> None:
    """Store the open objections at the handover, and again if a ruling puts another export on the truck."""
    if not draft.has_crossed:
        return
    ucrs = [lot.ucr for lot in draft.timeline.lots]
    if last_handover(draft.plan, draft.timeline) == last_handover(draft.plan, draft.before):
        known = {lot.ucr for lot in draft.before.lots}
        ucrs = [ucr for ucr in ucrs if ucr not in known]
    for ucr in ucrs:
        _record_stopped_documents(draft, ucr)
        listed = objections.load_objections(draft.working, ucr).listed
        if listed and not objections.load_freeing(draft.working, ucr).has_closed(listed[-1].number):
            objections.take_over_objections(draft.working, ucr)
            others = (each for each in draft.additions.objections if each.ucr != ucr)
            draft.amend_additions(objections=(*others, OpenObjection(ucr, listed[-1].number)))
        _drop_predecessors(draft, ucr)


def _drop_predecessors(draft: MovementDraft, ucr: str) -> None:
    """The objections have taken their place. The verdict doubts a truck that keeps one, even after a breakdown."""
    if draft.additions.predecessors:
        tags = {trip_tag(ucr, mrn) for mrn in given_up_trips(draft.working, ucr)}
        draft.amend_additions(predecessors=tuple(each for each in draft.additions.predecessors if each not in tags))


def _record_stopped_documents(draft: MovementDraft, ucr: str) -> None:
    """Record an objection if a document has a stop or findings that no earlier handover of the export has seen."""
    working = draft.working
    if working.row(ISSUED_KEY) is None:
        return
    export = draft.declaration(ucr)
    goods = declared_goods(ucr, export.declarant, export.content)
    documents = Matcher(working, direction_of(export), draft.time_ms).documents_named_for(goods)
    decisions = {each for document in documents for each in adverse_decisions(working, document)}
    key = f"documents/objected/{ucr}"
    if decisions and not decisions.issubset(working.row(key) or ()):
        working.put(key, tuple(sorted(decisions)))
        objections.record_objection(working, ucr, objections.DOCUMENT)
