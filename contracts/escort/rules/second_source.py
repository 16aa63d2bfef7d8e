"""Keeps track of the answers that are one officer's word alone, under `Rules.dismissal_needs_second_source`.

### A second source

A dishonest officer could dismiss a true finding as a misreading. So somebody else, the *second source*, must support an
officer who overrules one of these:

- a differing mass or quantity, or missing or undeclared goods;
- a seal that was reported broken, or an incident that stopped the truck and that the officer undoes;
- another seal or container, unless it was [a poor reading](#poor-readings) and stays off the record;
- what an inspection has found, or what somebody else has reported;
- the tare on record, which the officer amends.

Until there is a second source, the certificate says that the crossing is "not yet" in order, and both sides have a
task. The truck crosses and is discharged as usual, but its declaration cannot be cleared.

Usually the next gate is the second source. Suppose that Kazakhstan's scale shows 29 t instead of 30 t, and an officer
answers `misread`. If China's scale then shows 30 t, the matter is settled. Until the movement closes, another
[customs lane](docs/reference/terminals.md#terminals-and-their-steps) or officer can likewise confirm a quantity, seal
or container.

In two cases, weighing the loaded truck again is no second source. If an officer has changed the tare, the empty vehicle
must be weighed. If an officer has corrected the loaded mass as `data_error`, a second officer must agree, because after
a theft every scale would show the lower mass too.

A second officer of either side can also be the source, at any time, by sending `answer` for the same finding. The same
answer settles the matter, and the opposite one opens a new finding. The matter is also settled if another officer
dismisses the same difference at a later lane, or if a joint ruling says `misread`.

### The kinds of finding

In this table, a value *follows* if the record takes it over from the reading. The last column has the statement that an
officer may have to send first.
"""

from collections.abc import Sequence

from comity._contracts.declaration.quantities import to_millionths
from comity._contracts.escort import record as states
from comity._contracts.escort.additions import Witness
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.dismissals import (
    CONTESTED,
    is_about_the_goods,
    is_dismissal,
    is_uncorroborated,
    second_sources,
    signed_notes,
)
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.lane_steps import WEIGH_IN, WEIGH_OUT
from comity._contracts.escort.rules.draft import MovementDraft, has_vehicle
from comity._contracts.escort.rules.findings import is_same_matter, is_weighed, open_finding
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.lanes import is_lane
from comity._contracts.escort.rules.procedural_findings import PROCEDURAL
from comity._contracts.escort.rules.quantities import agrees
from comity._contracts.escort.rules.stale_readings import agrees_with_record, was_signed_before
from comity._contracts.escort.rules.vehicle_mass import explained_change_g
from comity._contracts.escort.timeline import (
    BY_RULE,
    CLOSED,
    CONFIRMED,
    GRAMS,
    MISREAD,
    OF_VEHICLE,
    Finding,
    Reading,
    Timeline,
)
from comity._contracts.kernel.machine import OFFICER, SYSTEM, TERMINAL, Context, refuses
from comity._contracts.kernel.notes import Note
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.terminal_steps import Standing, standing_of
from comity._contracts.registry.withdrawn_signers import Withdrawal, withdrawal_of

# Of two different witnesses, at least one is not the officer who answers.
_WITNESSES_KEPT = 2
# The largest difference that the key of one lane can set aside.
_OUTVOTED_ALONE_G = 1_000_000


# "A second source": it would be none if one officer could give both answers.
@refuses(Outcome.SECOND_OFFICER_NEEDED)
def second_answer_is_by_another(ctx: Context) -> Outcome | None:
    """A finding that awaits a second source was first answered by another officer."""
    timeline = timeline_of(ctx.record)
    named = {*ctx.payload["findings"]} & {*timeline.supplement.additions.awaiting_second}
    is_same = any(
        each.number in named and ctx.issuer.id in (each.answered_by, *_adopters(timeline, each))
        for each in timeline.findings
    )
    return Outcome.SECOND_OFFICER_NEEDED if is_same else None


def answer_again(draft: MovementDraft) -> None:
    """Take a second officer's answer to the findings that await one."""
    named = {*draft.payload["findings"]} & {*draft.additions.awaiting_second}
    for each in [each for each in draft.timeline.findings if each.number in named]:
        _add_witness(draft, each, draft.by)
        if _disagrees(draft, each):
            _contest(draft, each)
    if named:
        draft.undoable = False
        draft.step(StepKind.ANSWERED)


def _disagrees(draft: MovementDraft, finding: Finding) -> bool:
    return (finding.verdict == CONFIRMED) != bool(draft.payload["verdict"] == CONFIRMED)


def _contest(draft: MovementDraft, finding: Finding) -> None:
    """Open a finding in the place of one on which two officers disagree. Dismissing that needs two sources again."""
    if finding.kind == FindingKind.TARE or finding.verdict == CONFIRMED:
        seen = f"a second officer contests the answer to finding {finding.number}"
        open_finding(draft, FindingKind.REPORTED, CONTESTED, seen=seen)
        return
    side = draft.authority if draft.may_change_facts else draft.custodian
    open_finding(
        draft, FindingKind(finding.kind), finding.subject, expected=finding.expected, seen=finding.seen, authority=side
    )


def update_second_sources(draft: MovementDraft) -> None:
    """Note what the statement witnesses, and which answers stand alone after it."""
    timeline = draft.timeline
    news = [
        each
        for each in timeline.findings
        if is_about_the_goods(timeline, each)
        or is_report(each)
        or _adopters(timeline, each)
        or each.number in draft.additions.awaiting_second
    ]
    if timeline.readings is not draft.before.readings and _is_source(draft):
        for each in news:
            if (not each.verdict or _needs_source(draft, each)) and _bears_out_record(
                draft, timeline.readings[-1], each
            ):
                _add_witness(draft, each, draft.by)
    dismissals = [each for each in news if _needs_source(draft, each)]
    is_ruled = timeline.rulings is not draft.before.rulings and draft.payload.get("verdict") == MISREAD
    for each in dismissals:
        if is_ruled and each.recorded_ms <= min(first.recorded_ms for first in draft.before.proposals or (each,)):
            for _, officer, *_ in timeline.rulings[-1].signatures:
                _add_witness(draft, each, officer)
        elif each.answer_statement == draft.statement and _needs_officer(draft, each):
            # Its witnesses so far are the outvoting scale, or have borne out the mass that this answer replaces.
            others = (witness for witness in draft.additions.witnesses if witness.finding != each.number)
            draft.amend_additions(witnesses=tuple(others))
        elif each.answer_statement == draft.statement:
            _pair_with_earlier(draft, each, news)
    awaiting = tuple(each.number for each in dismissals if not _has_two_sources(draft, each))
    if awaiting != draft.additions.awaiting_second:
        draft.amend_additions(awaiting_second=awaiting)
        _warn_earlier_verifiers(draft, [each for each in dismissals if each.number in awaiting])


def withdrawn_sources(working: WorkingSet, timeline: Timeline, finding: Finding) -> dict[str, Withdrawal]:
    """Return those of a finding's answerer and witnesses whose word no longer counts."""
    # A witness has no time on record, so it is judged from the time of the finding.
    withdrawals = {
        witness: withdrawal_of(working, witness, finding.recorded_ms, (OFFICER, TERMINAL))
        for witness in second_sources(timeline, finding)
    }
    if finding.answered_ms is not None:
        answerer = finding.answered_by
        withdrawals[answerer] = withdrawal_of(working, answerer, finding.answered_ms, (OFFICER, SYSTEM))
    return {signer: withdrawal for signer, withdrawal in withdrawals.items() if withdrawal}


def _discounted_sources(draft: MovementDraft, finding: Finding) -> set[str]:
    """Return the withdrawn sources of a finding, unless it had two before this statement."""
    is_unsettled = (
        finding.answer_statement in (None, draft.statement) or finding.number in draft.additions.awaiting_second
    )
    if not draft.rules.discounts_withdrawn_signers or not is_unsettled:
        return set()
    return set(withdrawn_sources(draft.working, draft.timeline, finding))


def _has_two_sources(draft: MovementDraft, finding: Finding) -> bool:
    sources = {finding.answered_by, *second_sources(draft.timeline, finding)}
    discounted = _discounted_sources(draft, finding)
    if discounted and draft.event == "answer" and finding.number in draft.payload["findings"]:
        discounted.discard(draft.by)
        if _disagrees(draft, finding):  # a new finding has taken its place
            discounted.clear()
    return len(sources - discounted) > 1


def _needs_source(draft: MovementDraft, finding: Finding) -> bool:
    """A dismissal under an earlier version needs one too, unless its movement was closed under that version."""
    if finding.number in draft.additions.awaiting_second:
        return True
    if finding.verdict and draft.before.phase != CLOSED and _adopters(draft.timeline, finding):
        return True
    if finding.answer_statement == draft.statement:
        if draft.outvoted_scale is not None and _is_large_outvote(draft, finding):
            return True
        overrules = finding.verdict == MISREAD and finding.answered_by != BY_RULE and not draft.is_ruling
        is_retraction = (
            finding.kind == FindingKind.REPORTED
            and finding.answered_by == finding.by
            and finding.statement != draft.statement
        )
        return is_dismissal(draft.timeline, finding) or (is_report(finding) and overrules and not is_retraction)
    return draft.before.phase != CLOSED and is_uncorroborated(draft.before, finding)


def is_report(finding: Finding) -> bool:
    is_worded_by_signer = finding.kind == FindingKind.REPORTED and not str(finding.seen).endswith(PROCEDURAL)
    return is_worded_by_signer or finding.kind == FindingKind.INSPECTION


def _adopters(timeline: Timeline, finding: Finding) -> list[str]:
    """Return who has put a strange seal on the record, after a lane had read it in the place of the truck's own."""
    if finding.kind != FindingKind.SEAL_UNKNOWN or all(
        (each.kind, each.statement) != (FindingKind.SEAL_MISSING, finding.statement) for each in timeline.findings
    ):
        return []
    since = (each for each in timeline.amendments if each.recorded_ms >= finding.recorded_ms)
    return [each.by for each in since for name, _, new in each.changes if name == "seals" and finding.subject in new]


def _needs_officer(draft: MovementDraft, finding: Finding) -> bool:
    """Return whether no further weighing can support the answer."""
    is_corrected_mass = (finding.kind, finding.verdict) == (FindingKind.MASS, CONFIRMED)
    return is_corrected_mass or _is_large_outvote(draft, finding)


def _is_large_outvote(draft: MovementDraft, finding: Finding) -> bool:
    is_outvoted = (finding.kind, finding.answered_by) == (FindingKind.MASS, BY_RULE)
    if not is_outvoted or not draft.rules.large_outvote_needs_officer:
        return False
    return abs(int(finding.seen or 0) - int(finding.expected or 0)) > _OUTVOTED_ALONE_G


def _is_source(draft: MovementDraft) -> bool:
    """A customs system has seen nothing itself, and a side that does not have the vehicle cannot have read it."""
    issuer, timeline = draft.issuer, draft.before
    if (
        issuer is None
        or timeline.phase == CLOSED
        or not (has_vehicle(timeline, draft.authority) or draft.may_change_facts)
    ):
        return False
    return OFFICER in issuer.roles or (is_lane(draft) and standing_of(draft.working, draft.by) is Standing.CUSTOMS)


def _bears_out_record(draft: MovementDraft, reading: Reading, finding: Finding) -> bool:
    """Return whether somebody else has since read what the finding was about, and found it as on record."""
    if reading.by == finding.by or was_signed_before(draft.signed_s, finding) or _needs_officer(draft, finding):
        return False
    if finding.kind.startswith("seal_"):
        intact = {seal for seal, state in reading.seals or () if state == states.INTACT}
        if finding.kind == FindingKind.SEAL_UNKNOWN:
            is_refuted = finding.subject not in intact  # the same officer may have put it on the record since
            return is_refuted and reading.seals is not None and intact == {*draft.record.seals_in_force()}
        return finding.subject in intact
    if finding.kind.startswith("container_"):
        is_refuted = (finding.subject in draft.plan.containers) == (finding.kind == FindingKind.CONTAINER_MISSING)
        return is_refuted and reading.containers is not None and {*reading.containers} == {*draft.plan.containers}
    if finding.kind == FindingKind.QUANTITY:
        amounts = (to_millionths(amount) for unit, amount in reading.quantities if unit == finding.subject)
        return any(agrees(draft, finding.subject, each, to_millionths(str(finding.expected))) for each in amounts)
    if finding.kind == FindingKind.TARE and finding.verdict != MISREAD:
        # A gross mass agrees with any tare that was chosen to fit it, and a border scale only repeats a stored one.
        weighs_empty = draft.passage.get("step") in (WEIGH_IN, WEIGH_OUT) or not is_lane(draft)
        has_tare = weighs_empty and bool(finding.verdict) and reading.tare_g is not None
        return has_tare and draft.parameters.mass_within_tolerance(reading.tare_g or 0, int(finding.seen or 0))
    return isinstance(finding.seen, int) and _weighs_as_recorded(draft, reading)


def _weighs_as_recorded(draft: MovementDraft, reading: Reading) -> bool:
    # After the verdict `vehicle`, the scales of that side count with the officer's explanation, and cannot test it.
    is_explained = explained_change_g(draft, reading.authority, draft.time_ms)
    if reading.goods_g is None or (is_explained and reading.tare_g in (None, draft.extension.tare_g)):
        return False
    differs = any(each.statement == reading.statement and is_weighed(each) for each in draft.timeline.findings)
    return not differs and draft.timeline.measure(GRAMS) is not None and agrees_with_record(draft, reading)


def _pair_with_earlier(draft: MovementDraft, finding: Finding, findings: Sequence[Finding]) -> None:
    """Let an officer who dismisses a difference support a colleague who dismissed the same one before."""
    for earlier in findings:
        is_alike = is_same_matter(earlier, finding) and earlier.verdict == finding.verdict != CONFIRMED
        if not is_alike or earlier.answered_by in (draft.by, BY_RULE):
            continue
        if isinstance(earlier.seen, int) and isinstance(finding.seen, int):
            is_alike = agrees(draft, GRAMS, finding.seen, earlier.seen)
        if is_alike:
            _add_witness(draft, earlier, draft.by)
        # Both have seen the same snow or spare wheel. But one misreading says nothing about a later reading.
        if is_alike and finding.verdict == OF_VEHICLE:
            withdrawn = withdrawn_sources(draft.working, draft.timeline, earlier)
            if not draft.rules.discounts_withdrawn_signers or earlier.answered_by not in withdrawn:
                _add_witness(draft, finding, earlier.answered_by)


def _add_witness(draft: MovementDraft, finding: Finding, by: str) -> None:
    numbers = {each.number for each in draft.timeline.findings}
    kept = [each for each in draft.additions.witnesses if each.finding in numbers]
    own = [each.by for each in kept if each.finding == finding.number]
    if by in own:
        return
    if len(own) == _WITNESSES_KEPT:  # a withdrawn witness makes room
        for withdrawn in sorted(_discounted_sources(draft, finding).intersection(own)):
            own.remove(withdrawn)
            kept.remove(Witness(finding.number, withdrawn))
    if len(own) < _WITNESSES_KEPT:
        draft.amend_additions(witnesses=(*kept, Witness(finding.number, by)))


def _warn_earlier_verifiers(draft: MovementDraft, awaiting: Sequence[Finding]) -> None:
    """Keep a pending note meanwhile, because a verifier of 0.6.0 skips the additions, and would say "in order".

    The note has no authority, so that nobody can settle it.
    """
    draft.timeline.notes = signed_notes(draft.timeline)
    for first in awaiting[:1]:
        statement = first.answer_statement or draft.plan.planned_statement
        note = Note("remark", "", "pending", None, None, "", "", None, "", "", BY_RULE, statement, draft.time_ms)
        draft.timeline.notes += (note,)
