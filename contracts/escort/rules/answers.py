"""Closes findings, and says what the record does when each kind is confirmed."""

from collections.abc import Callable, Iterable
from functools import partial

from comity._contracts.declaration.quantities import to_millionths
from comity._contracts.escort import record as states
from comity._contracts.escort.dismissals import ATTESTED_TARE
from comity._contracts.escort.finding_kinds import FINDING_ROWS, Confirmation, FindingKind
from comity._contracts.escort.payloads.events import MAX_SHARES
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import STATED_TARE, is_unknown_tare, is_weighed, open_finding
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.load_parts import take_as_missing
from comity._contracts.escort.rules.mass import take_amount
from comity._contracts.escort.rules.quantities import differs_from
from comity._contracts.escort.rules.seals import end_seals
from comity._contracts.escort.rules.second_source import answer_again
from comity._contracts.escort.rules.stale_readings import is_superseded, keep_findings_newer_than_confirmed
from comity._contracts.escort.rules.tares import has_own_tare, weighed_g, weighing_behind
from comity._contracts.escort.rules.terminals import may_replace
from comity._contracts.escort.rules.vehicle_mass import fuel_change_g, take_vehicle_change
from comity._contracts.escort.timeline import (
    BY_RULE,
    CONFIRMED,
    DISPUTED,
    ENDED,
    FINDING,
    GRAMS,
    MISREAD,
    OF_VEHICLE,
    RECEIVED,
    Finding,
    Measure,
    Part,
    Timeline,
)
from comity._contracts.kernel.machine import OFFICER, Context
from comity._contracts.registry.record import load_participant


def answerable(timeline: Timeline, authority: str, verdict: str = CONFIRMED) -> list[Finding]:
    """Return the open findings that a side may answer: its own, and all once it ends a journey in custody.

    That the goods are in the other country is never for one side alone to confirm.
    """
    all_of_them = timeline.phase == ENDED and timeline.custody[-1].authority == authority
    mine = [each for each in timeline.open_findings() if all_of_them or each.authority == authority]
    if verdict == MISREAD:
        return [each for each in mine if each.kind != FindingKind.OUT_OF_PLACE or each.authority == authority]
    return [each for each in mine if each.kind != FindingKind.OUT_OF_PLACE]


def answer(ctx: Context, draft: MovementDraft) -> None:
    found, verdict = draft.timeline.open_findings(), ctx.payload["verdict"]
    numbers = {*ctx.payload["findings"]}
    if verdict != CONFIRMED and draft.rules.misread_covers_whole_weighing:
        # If one finding of the weighing stayed open, confirming it would still make that the mass on record.
        weighed = [each for each in found if is_weighed(each)]
        misread = {each.statement for each in weighed if each.number in numbers}
        numbers |= {each.number for each in weighed if each.statement in misread}
    answered = [each for each in found if each.number in numbers]
    close_findings(draft, answered, verdict)
    if verdict == OF_VEHICLE:
        take_vehicle_change(draft, [each for each in answered if each.subject != ATTESTED_TARE])
    for tare in (each for each in answered if each.subject == STATED_TARE and has_own_tare(draft)):
        if verdict == MISREAD:
            _compare_again(draft, tare, MISREAD)
        elif verdict == OF_VEHICLE:
            _check_weighing_behind(draft, tare)
    if draft.rules.late_readings_keep_their_time:
        keep_findings_newer_than_confirmed(draft)
    if draft.additions.awaiting_second:
        answer_again(draft)


def confirm_answerable(draft: MovementDraft) -> None:
    """Confirm every finding that the sender's side may answer."""
    close_findings(draft, answerable(draft.timeline, draft.authority), CONFIRMED)


def confirm_own_findings(draft: MovementDraft) -> None:
    """Confirm the findings that this statement has opened: an officer who states an amount also vouches for it."""
    own = [each for each in draft.timeline.open_findings() if each.statement == draft.statement]
    close_findings(draft, own, CONFIRMED)


def close_findings(
    draft: MovementDraft, findings: Iterable[Finding], verdict: str, *, by_rule: str = "", follows: bool = True
) -> None:
    """Close findings with a verdict. The record follows those that are confirmed, unless the caller sees to that.

    `by_rule` is the reason code if the contract closes them by itself, and not the sender. No statement of a yard
    closes a finding of customs.
    """
    timeline = draft.timeline
    reason_code, reason = (by_rule, "") if by_rule else draft.reason
    answered = {
        each.number: each._replace(
            verdict=verdict,
            reason_code=reason_code,
            reason=reason,
            answered_by=BY_RULE if by_rule else draft.by,
            answer_statement=draft.statement,
            answered_ms=draft.time_ms,
        )
        for each in findings
        if may_replace(draft, [each.by])
    }
    if not answered:
        return
    timeline.findings = tuple(answered.get(each.number, each) for each in timeline.findings)
    if verdict == CONFIRMED and follows:
        # The receiving side's readings come last, because they decide what is exported.
        for each in sorted(answered.values(), key=lambda each: (each.authority == draft.plan.destination, each.number)):
            if _may_follow(draft, each):
                _follow(draft, each)
    draft.set_flag(FINDING, bool(timeline.open_findings()))
    if FINDING not in timeline.flags:
        draft.set_flag(DISPUTED, False)
    draft.undoable = False
    draft.step(StepKind.ANSWERED)


def _may_follow(draft: MovementDraft, finding: Finding) -> bool:
    """Return whether a confirmed finding may change the record."""
    rules = draft.rules
    if rules.late_readings_keep_their_time and is_superseded(draft, finding):
        return False
    if not draft.confirms_for_both_sides:
        return True
    # A side that gives up confirms the other side's findings too, which must not let it decide for both.
    if rules.only_holder_changes_facts and finding.authority != draft.authority:
        reporter = load_participant(draft.working, finding.by)
        if reporter is not None and reporter.authority == draft.authority:
            return False  # it reported this itself, without having the vehicle
    return not (rules.crossed_mass_stands and draft.has_crossed and finding.kind == FindingKind.GOODS_MISSING)


def _follow(draft: MovementDraft, finding: Finding) -> None:
    """Change the record as the row of a confirmed finding says."""
    confirm = Confirmation.TAKE_TARE if finding.subject == STATED_TARE else FINDING_ROWS[finding.kind].confirm
    _CONFIRMATIONS[confirm](draft, finding)


def _take_mass(draft: MovementDraft, finding: Finding) -> None:
    _close_the_count(draft)
    _take_weighed_goods(draft, finding)


def _take_weighed_goods(draft: MovementDraft, finding: Finding) -> None:
    if isinstance(finding.seen, int) and not _is_replaced(draft, finding, draft.timeline.measure(GRAMS)):
        take_amount(draft, GRAMS, weighed_g(draft, finding), finding.authority, finding.number, confirmed=True)


def _take_tare(draft: MovementDraft, finding: Finding) -> None:
    if finding.subject == ATTESTED_TARE:  # the record has that tare already
        return
    if finding.subject != STATED_TARE:  # the tare is impossible, and the finding has the goods that it left
        _take_weighed_goods(draft, finding)
    elif finding.authority == draft.plan.destination or not draft.has_crossed:
        draft.amend_extension(tare_g=finding.seen)
        if has_own_tare(draft):
            _compare_again(draft, finding, CONFIRMED)


def _take_quantity(draft: MovementDraft, finding: Finding) -> None:
    if not _is_replaced(draft, finding, draft.timeline.measure(finding.subject)):
        seen = to_millionths(str(finding.seen))
        take_amount(draft, finding.subject, seen, finding.authority, finding.number, confirmed=True)


def _end_seal(state: str, draft: MovementDraft, finding: Finding) -> None:
    end_seals(draft, state, [seal for seal in draft.seals if seal.id == finding.subject])


def _release_equipment(draft: MovementDraft, finding: Finding) -> None:
    release_what_left(draft, [finding.subject], vehicle=not finding.subject)


def _book_undeclared_goods(draft: MovementDraft, finding: Finding) -> None:
    if finding.expected:  # otherwise it repeats what the account says
        part = Part(finding.subject, str(finding.seen), int(finding.expected))
        others = [each for each in draft.timeline.supplement.undeclared if each[:2] != part[:2]]
        draft.amend_supplement(undeclared=(*others, part)[-MAX_SHARES:])


_CONFIRMATIONS: dict[Confirmation, Callable[[MovementDraft, Finding], None]] = {
    Confirmation.TAKE_MASS: _take_mass,
    Confirmation.TAKE_TARE: _take_tare,
    Confirmation.TAKE_QUANTITY: _take_quantity,
    Confirmation.END_BROKEN_SEAL: partial(_end_seal, states.BROKEN),
    Confirmation.END_MISSING_SEAL: partial(_end_seal, states.MISSING),
    Confirmation.RELEASE_EQUIPMENT: _release_equipment,
    Confirmation.BOOK_MISSING_GOODS: lambda draft, finding: take_as_missing(draft, finding.subject),
    Confirmation.BOOK_UNDECLARED_GOODS: _book_undeclared_goods,
    Confirmation.KEEP: lambda draft, finding: None,
}


def close_unknown_tare(draft: MovementDraft) -> None:
    """Close the finding that no tare is known, once there is one."""
    if draft.timeline.findings and draft.extension.tare_g is not None:
        found = [each for each in draft.timeline.open_findings() if is_unknown_tare(each)]
        close_as_mended(draft, found)


def close_as_mended(draft: MovementDraft, findings: Iterable[Finding]) -> None:
    """Close findings about something that the statement has supplied. They count as answered only by an officer."""
    is_officer = draft.issuer is not None and OFFICER in draft.issuer.roles
    close_findings(draft, findings, CONFIRMED, by_rule="" if is_officer else "equipment_fault", follows=False)


def _check_weighing_behind(draft: MovementDraft, tare: Finding) -> None:
    """After the verdict `vehicle` on a tare, the goods must agree by the old tare or by the new one."""
    behind = weighing_behind(draft, tare)
    if behind is None:
        return
    by_old_g, by_new_g = (behind.gross_g - int(each or 0) for each in (tare.expected, tare.seen))
    expected_g = differs_from(draft, GRAMS, by_new_g)
    if expected_g is not None and differs_from(draft, GRAMS, by_old_g - fuel_change_g(draft, by_old_g)) is not None:
        open_finding(draft, FindingKind.MASS, expected=expected_g, seen=by_new_g, authority=tare.authority)


def _compare_again(draft: MovementDraft, tare: Finding, verdict: str) -> None:
    """Compare the weighing behind an answered tare, with the tare that now stands.

    After a confirmed tare the mass follows. After a misread one, a difference is a finding of its own.
    """
    timeline, behind = draft.timeline, weighing_behind(draft, tare)
    if behind is None:
        return
    goods_g, known = behind.gross_g - (draft.extension.tare_g or 0), timeline.finding_count
    expected_g = differs_from(draft, GRAMS, goods_g)
    if expected_g is not None:
        open_finding(draft, FindingKind.MASS, expected=expected_g, seen=goods_g, authority=tare.authority)
        if verdict == MISREAD:
            return
        close_findings(draft, [each for each in timeline.findings if each.number > known], CONFIRMED, follows=False)
        _close_the_count(draft)
    take_amount(draft, GRAMS, goods_g, tare.authority, behind.findings_before, confirmed=expected_g is not None)


def _close_the_count(draft: MovementDraft) -> None:
    """After the handover, one side's word can only raise what crossed."""
    if draft.rules.crossed_mass_stands and draft.has_crossed and not draft.is_ruling:
        draft.timeline.count_is_final = 1


def _is_replaced(draft: MovementDraft, finding: Finding, measure: Measure | None) -> bool:
    """Return whether a later reading has replaced a finding's. The departure side's replaces the receiving side's only
    after the load was amended.
    """
    if measure is None or finding.number > measure.findings_before:
        return False
    timeline, destination = draft.timeline, draft.plan.destination
    amended = any(each.recorded_ms >= finding.recorded_ms for each in timeline.amendments)
    return finding.authority != destination or timeline.weighed_by == destination or amended


def release_what_left(draft: MovementDraft, containers: Iterable[str], *, vehicle: bool) -> None:
    """Free what was seen leaving on another journey. Before the handover, the movement still needs all of it."""
    if draft.timeline.phase == RECEIVED:
        left = {*draft.extension.containers_left, *containers}
        draft.amend_extension(containers_left=tuple(each for each in draft.plan.containers if each in left))
        draft.timeline.vehicle_left |= int(vehicle)
