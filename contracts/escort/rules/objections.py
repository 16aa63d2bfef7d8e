"""Records objections to an export's goods, and stores at a handover which were open, under `Rules.records_objections`.

A certificate shows no other trip, and only the documents that its own truck used. So each movement stores the number of
the latest objection itself, where no holder can strip it. The verdict reads refusals from the export's record.
"""

from collections.abc import Iterator

from comity._contracts.declaration import objections
from comity._contracts.declaration.given_up_trips import given_up_trips
from comity._contracts.declaration.import_decisions import possibly_refuses
from comity._contracts.declaration.required_documents import declared_goods, direction_of
from comity._contracts.escort import record as states
from comity._contracts.escort.account import last_handover
from comity._contracts.escort.additions import RECORDED_PREDECESSOR, OpenObjection
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.second_attempts import is_before_start
from comity._contracts.escort.rules.second_source import is_report
from comity._contracts.escort.rules.shortages import removed_at_home_g, stored_shortages_g, update_shortages
from comity._contracts.escort.timeline import ABOARD, MISREAD, RETURNED, TAKEN_OFF, Timeline
from comity._contracts.kernel.notes import RETRACTED
from comity._contracts.official_documents.coverage import Matcher
from comity._contracts.official_documents.indexes import ISSUED_KEY
from comity._contracts.official_documents.objections import (
    held_against,
)
from comity._contracts.official_documents.record import with_replacements
from comity._contracts.official_documents.write_offs import movement_documents, totals

# These say nothing against the goods. `checked` says expressly that there is no objection.
TECHNICAL_REASONS = ("vehicle_fault", "equipment_fault", "outage", "data_error", "checked")
# These explain a lower mass without anybody having taken goods off.
_SHORTAGE_REASONS = ("natural_change", "quantity_differs")
_AWAITED_SAMPLE = ("laboratory", "pending")
_STEPS_HOME = (StepKind.CANCELLED, StepKind.HANDOVER_REFUSED, StepKind.SENT_BACK, StepKind.RETURNED)


def record_returned_goods(draft: MovementDraft) -> None:
    """Record an objection for each export whose goods stay at home while something speaks against them."""
    has_findings = bool(_findings(draft.timeline))
    if is_before_start(draft) and not has_findings:
        return
    reason_code = _gravest_reason(draft)
    is_turned_away = any(what == StepKind.HANDOVER_REFUSED for what, _ in draft.new_steps)
    kind = objections.TURNED_AWAY if is_turned_away else objections.SENT_HOME
    left_earlier = _left_before_bad_news(draft)  # this needs the shortages from before the statement
    newly_short = update_shortages(draft, trusts_estimate=has_findings or "health" in draft.reason_codes)
    for ucr in sorted(left_earlier | _left_with_cause(draft, reason_code, newly_short)):
        objections.record_objection(draft.working, ucr, kind, draft.plan.mrn, reason_code or "")


def _gravest_reason(draft: MovementDraft) -> str | None:
    """Return the gravest of the signers' reason codes. It is None if all are technical, and empty for words alone."""
    codes = (each for each in draft.reason_codes if each not in TECHNICAL_REASONS)
    return min(codes, key=lambda code: (code in _SHORTAGE_REASONS, not code), default=None)


def _left_with_cause(draft: MovementDraft, reason_code: str | None, newly_short: set[str]) -> set[str]:
    """Return the exports whose goods stay at home now."""
    has_bad_news = bool(_findings(draft.timeline) or _awaited_samples(draft.timeline))
    if reason_code is None and not has_bad_news:
        return set()
    ucrs = _sent_home(draft)
    is_adverse = reason_code is not None and reason_code not in _SHORTAGE_REASONS
    # An officer who takes goods off may state only the new mass, which a scale may have shown first.
    states_mass = draft.event in ("amend", "resume") and "mass_g" in draft.payload and not draft.has_crossed
    if is_adverse and states_mass and any(draft.reason):
        ucrs.update(stored_shortages_g(draft, draft.timeline))
    elif has_bad_news or (is_adverse and (reason_code or states_mass)):
        ucrs.update(newly_short)
    return ucrs


def _left_before_bad_news(draft: MovementDraft) -> set[str]:
    """Return the exports of which the trip had left goods at home, if the statement brings bad news."""
    before, timeline = draft.before, draft.timeline
    has_new_findings = not _findings(timeline) <= _findings(before)
    if not has_new_findings and _awaited_samples(timeline) <= _awaited_samples(before):
        return set()
    ucrs = {lot.ucr for lot in timeline.lots}
    is_cancelled = before.milestone == states.REFUSED
    if is_cancelled and has_new_findings:
        return ucrs
    left_g = removed_at_home_g(before, RETURNED)
    # Grain that has dried on the way is sampled like any other, so a shortage counts only with findings.
    if has_new_findings:
        left_g += stored_shortages_g(draft, before)
    return {ucr for ucr in ucrs if left_g[ucr] or draft.plan.mrn in given_up_trips(draft.working, ucr)}


def _findings(timeline: Timeline) -> set[bytes | int]:
    """Identify the notes with findings, and the reports that stand or were dismissed on one officer's word."""
    notes = (each.statement for each in timeline.notes if each.result == "findings" and each.status != RETRACTED)
    unconfirmed = timeline.supplement.additions.awaiting_second
    reports = (each for each in timeline.findings if is_report(each))
    return {*notes, *(each.number for each in reports if each.verdict != MISREAD or each.number in unconfirmed)}


def _awaited_samples(timeline: Timeline) -> set[bytes]:
    return {each.statement for each in timeline.notes if (each.kind, each.status) == _AWAITED_SAMPLE}


def _sent_home(draft: MovementDraft) -> set[str]:
    """Return the exports whose goods the statement turns away, sends home or takes off."""
    before, timeline = draft.before, draft.timeline
    steps = {what for what, _ in draft.new_steps}
    # An incident or a ruling that aborts a trip says that its goods are destroyed or lost.
    is_aborted_at_home = StepKind.ABORTED in steps and not draft.has_crossed and draft.event not in ("incident", "rule")
    if is_aborted_at_home or not steps.isdisjoint(_STEPS_HOME):
        return {lot.ucr for lot in (*before.lots, *timeline.lots) if lot.place == ABOARD}
    if timeline.lots is before.lots and timeline.supplement is before.supplement:
        return set()
    left = {lot.ucr for lot in timeline.lots if lot.place == TAKEN_OFF}
    left.update(removed_at_home_g(timeline, RETURNED) - removed_at_home_g(before, RETURNED))
    return left & {lot.ucr for lot in before.lots if lot.place == ABOARD}


def store_open_objections(draft: MovementDraft) -> None:
    """Store the open objections at the handover, and again if a ruling puts another export on the truck."""
    if not draft.has_crossed:
        return
    ucrs = [lot.ucr for lot in draft.timeline.lots]
    if last_handover(draft.plan, draft.timeline) == last_handover(draft.plan, draft.before):
        known = {lot.ucr for lot in draft.before.lots}
        ucrs = [ucr for ucr in ucrs if ucr not in known]
    # A refusal keeps only the time of its last step, so the verdict could not tell later that it came first.
    elif draft.additions.predecessors or any(_may_be_refused(draft, ucr) for ucr in ucrs):
        draft.amend_additions(predecessors=tuple(sorted({*draft.additions.predecessors, RECORDED_PREDECESSOR})))
    for ucr in ucrs:
        _record_stopped_documents(draft, ucr)
        listed = objections.load_objections(draft.working, ucr).listed
        if listed and not objections.load_freeing(draft.working, ucr).has_closed(listed[-1].number):
            objections.take_over_objections(draft.working, ucr)
            others = (each for each in draft.additions.objections if each.ucr != ucr)
            draft.amend_additions(objections=(*others, OpenObjection(ucr, listed[-1].number)))


def _may_be_refused(draft: MovementDraft, ucr: str) -> bool:
    return any(map(possibly_refuses, draft.declaration(ucr).all_imports))


def objected_decisions_key(ucr: str) -> str:
    return f"documents/objected/{ucr}"


def _record_stopped_documents(draft: MovementDraft, ucr: str) -> None:
    """Record an objection if something stands against a document that no earlier handover of the export has seen."""
    working = draft.working
    if working.row(ISSUED_KEY) is None:
        return
    decisions = set(_decisions_on_documents(draft, ucr))
    key = objected_decisions_key(ucr)
    if decisions and not decisions.issubset(working.row(key) or ()):
        working.put(key, tuple(sorted(decisions)))
        objections.record_objection(working, ucr, objections.DOCUMENT)


def _decisions_on_documents(draft: MovementDraft, ucr: str) -> Iterator[str]:
    working, mrn = draft.working, draft.plan.mrn
    export = draft.declaration(ucr)
    goods = declared_goods(ucr, export.declarant, export.content)
    trips = (mrn, *given_up_trips(working, ucr))
    used = totals(working, movement_documents(working, mrn))
    for name in Matcher(working, direction_of(export), draft.time_ms).documents_named_for(goods, trips):
        chain = [each for each in with_replacements(working, name, None).values() if each]
        current = chain[-1]
        # An issuer withdraws a truck's own certificate as a matter of course when the goods go on another.
        counts_own_stop = current.mrn in ("", mrn)
        # A truck's verdict follows the results of its own documents, but a spare one would evade them.
        counts_samples = current.subject not in used and current.mrn in ("", *trips)
        yield from held_against(chain, counts_own_stop=counts_own_stop, counts_samples=counts_samples)
