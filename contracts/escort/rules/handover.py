"""The handover: the departure side offers the goods, and the destination side accepts or refuses them.

## The handover

The departure side sends `offer`, and the destination side `accept`. Each is a reading, which is compared with the
record. The way is *clear* if no finding, stop or dispute is open, and [the goods may cross](#the-rules).

The table's first row is the ordinary case. The others are for an outage, after which a gate's statement reaches the
ledger late or out of order.

| the acceptance | is judged as of | custody passes | otherwise |
| --- | --- | --- | --- |
| online | now | if the way is clear | the truck waits; a finding of the destination begins a dispute |
| late | its signing | if the way was clear | the same; if the barrier had opened, both sides must rule |
| offline, on a pass | the opening | if the departure side had let the truck out | as in the next row |
| without an open offer | its signing | if it has only overtaken an offer that agrees | both sides must rule |

A gate's clock may be slow, so that its late acceptance seems to precede the offer. The record therefore never dates the
handover before the offer, or before the departure side's last reading.
"""

from collections.abc import Iterable

from comity._contracts.escort import record as states
from comity._contracts.escort import record_parts
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.rules import superseded_version_4 as version_4
from comity._contracts.escort.rules.answers import close_findings
from comity._contracts.escort.rules.crossing import (
    OPEN_FINDING,
    adverse_inspections,
    as_findings,
    missing_documents,
    obstacles,
)
from comity._contracts.escort.rules.draft import MovementDraft, Violation, is_late, lapse_of
from comity._contracts.escort.rules.findings import open_finding, open_findings_for
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.mass import take_amount
from comity._contracts.escort.rules.outage import note_arrival, refer_to_both_sides, was_let_out
from comity._contracts.escort.rules.procedural_findings import STALE_ACCEPTANCE
from comity._contracts.escort.rules.quantities import agrees
from comity._contracts.escort.rules.readings import (
    append_reading,
    compare,
    record_non_custodian_reading,
    record_reading,
)
from comity._contracts.escort.timeline import (
    BREACH,
    CONFIRMED,
    DISPUTED,
    FINDING,
    GRAMS,
    MISREAD,
    OF_VEHICLE,
    OFFERED,
    Reading,
    Step,
)
from comity._contracts.escort.versions import Rules
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome

# The obstacles that one side can still clear after the barrier has opened.
_CORRECTABLE_KINDS = (OPEN_FINDING, FindingKind.INSPECTION, FindingKind.UNWEIGHED)


def offer(ctx: Context, draft: MovementDraft) -> None:
    """Offer the goods. If the acceptance has overtaken this offer and agrees with it, custody passes at once."""
    acceptance = None
    note_arrival(draft)
    if draft.rules.late_handover_counts:
        if draft.is_late and (lapse := lapse_of(draft.timeline)) is not None and draft.happened_ms < lapse.happened_ms:
            _void_lapse(draft, lapse)  # the offer was renewed in time
        acceptance = _waiting_acceptance(draft) if draft.timeline.findings else None
    _record_as(draft, "offer")
    if acceptance is None:
        open_findings_for(draft, _obstacles_to_offer(draft))
    else:
        open_findings_for(draft, as_findings(obstacles(draft, max(acceptance.happened_ms, draft.happened_ms))))
    if DISPUTED not in draft.timeline.flags:
        draft.limit_s = draft.offer_limit_s
        draft.move(states.OFFERED, StepKind.OFFERED)
    if acceptance is not None:
        _complete_acceptance(draft, acceptance)


def accept(ctx: Context, draft: MovementDraft) -> None:
    """Record the receiving side's reading, by its row of the table above."""
    has_opened = draft.passage.get("opened")
    is_unannounced = has_opened and not was_let_out(draft)
    if is_unannounced or not _take_up_offer(draft):
        _accept_without_offer(draft)
        return
    is_delayed = draft.rules.late_handover_counts and draft.happened_ms != draft.time_ms
    if is_delayed:
        draft.happened_ms = _earliest_ms(draft, draft.happened_ms)
    _record_as(draft, "acceptance")
    if has_opened:
        _accept_offline(draft)
    elif is_delayed:
        _accept_late(ctx, draft)
    else:
        _accept_online(draft)


def _take_up_offer(draft: MovementDraft) -> bool:
    """Return whether an offer is open, after reopening one that lapsed while its acceptance was on the way."""
    return draft.timeline.phase == OFFERED or (draft.rules.late_handover_counts and _reopen_lapsed_offer(draft))


def _accept_online(draft: MovementDraft) -> None:
    if draft.rules.one_crossing_rule:
        open_findings_for(draft, as_findings(obstacles(draft)))
    else:
        open_findings_for(draft, version_4.crossing_violations(draft))
    _hand_over_or_dispute(draft)


def _accept_late(ctx: Context, draft: MovementDraft) -> None:
    _judge_past_crossing(draft)
    _hand_over_or_dispute(draft)
    if not draft.has_crossed and _saw_no_difference(ctx, draft.rules):
        open_finding(draft, FindingKind.OUT_OF_PLACE)  # the gate has let the truck through


def _accept_offline(draft: MovementDraft) -> None:
    """The lane has opened on a pass, so the goods are across whatever stood in their way."""
    _open_acceptance_findings(draft)
    refer_to_both_sides(draft)
    hand_over(draft)


def is_way_clear(draft: MovementDraft) -> bool:
    """Return whether custody may pass. Every obstacle has set a flag by now, and an earlier breach is no obstacle."""
    return draft.timeline.flags in ((), (BREACH,))


def _hand_over_or_dispute(draft: MovementDraft) -> None:
    timeline = draft.timeline
    _open_acceptance_findings(draft)
    has_own_finding = any(each.authority == draft.authority for each in timeline.open_findings())
    if is_way_clear(draft):
        hand_over(draft)
    elif has_own_finding and DISPUTED not in timeline.flags:
        draft.changes.update(departure_decision="", destination_decision="")
        draft.set_flag(DISPUTED)
        draft.step(StepKind.DISPUTED)


def hand_over(draft: MovementDraft, acceptance: bytes = b"") -> None:
    """Pass custody and liability. `acceptance` is the statement that does so, if it is not the present one."""
    timeline = draft.timeline
    timeline.count_is_final = int(timeline.weighed_by == draft.plan.destination)
    draft.pass_custody(draft.plan.destination, draft.plan.receiver, acceptance)
    draft.move(states.HANDED_OVER, StepKind.HANDED_OVER)
    if draft.extension.empty and not draft.plan.limit_to_destination_s and not timeline.flags:
        draft.move(states.DISCHARGED, StepKind.DISCHARGED)  # an empty vehicle's journey ends at the border


def refuse_handover(ctx: Context, draft: MovementDraft) -> None:
    draft.move(states.AT_BORDER, StepKind.HANDOVER_REFUSED)


def _record_as(draft: MovementDraft, field: str) -> None:
    """Record the reading, and also keep it in the field in which clients of version 3 look for it."""
    record_reading(draft)
    draft.changes[field] = _short_form(draft.timeline.readings[-1])


def _short_form(reading: Reading) -> record_parts.GateReading:
    return record_parts.GateReading(
        seals=reading.seals or (),
        mass_g=reading.mass_g,
        by=reading.by,
        time_ms=reading.recorded_ms,
        statement=reading.statement,
    )


def _obstacles_to_offer(draft: MovementDraft) -> Iterable[Violation]:
    """Return what holds the goods at the offer: documents and inspections. The acceptance checks everything else."""
    if not draft.rules.one_crossing_rule:
        return version_4.document_violations(draft)
    offered_ms = draft.happened_ms if draft.happened_ms < draft.time_ms else None
    return [*missing_documents(draft, offered_ms), *adverse_inspections(draft)]


def _open_acceptance_findings(draft: MovementDraft) -> None:
    """Open a finding if the acceptance may not be of the load on record, or reports a difference that has none yet."""
    timeline = draft.timeline
    signed_ms = (draft.signed_s + draft.parameters.iat_skew_soft_s) * 1000
    if timeline.amendments and signed_ms < timeline.amendments[-1].happened_ms:
        open_finding(draft, FindingKind.REPORTED, seen=STALE_ACCEPTANCE)
    if FINDING not in timeline.flags and _contradicts_receiving_side(draft):
        advice = "the mass was restated after this side weighed it; weigh the load again"
        open_finding(draft, FindingKind.UNWEIGHED, seen=advice)
    if draft.event == "accept_with_differences" and FINDING not in timeline.flags:
        open_finding(draft, FindingKind.REPORTED, seen=draft.payload.get("note"))


def _contradicts_receiving_side(draft: MovementDraft) -> bool:
    """Return whether the mass on record is the departure side's, and differs from what the receiving side weighed."""
    timeline, destination = draft.timeline, draft.plan.destination
    measure = timeline.measure(GRAMS)
    if measure is None or timeline.weighed_by == destination:
        return False
    void = (each for each in timeline.findings if each.verdict in (MISREAD, OF_VEHICLE))
    misread = {each.statement for each in void if isinstance(each.seen, int)}
    for reading in reversed(timeline.readings):
        if reading.authority == destination and reading.goods_g is not None and reading.statement not in misread:
            return not agrees(draft, GRAMS, reading.goods_g, measure.latest, (reading.mass_g or 0) - reading.goods_g)
    return False


# Statements from a gate that was offline.


# Rule 1: custody needs an offer. But a late acceptance may tell of a truck that has crossed.
@refuses(Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED)
def acceptance_was_delayed(ctx: Context) -> Outcome | None:
    """It was signed more than `iat_skew_soft_s` ago, or while an offer was open that has ended without a handover."""
    timeline = timeline_of(ctx.record)
    was_offered = any(step.what == StepKind.OFFERED for step in timeline.steps)
    overtaken = was_offered and len({each.authority for each in timeline.custody}) == 1
    if is_late(ctx) or (overtaken and (ctx.statement.iat_s + 1) * 1000 <= timeline.moved_ms):
        return None
    return Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED


def _accept_without_offer(draft: MovementDraft) -> None:
    """A gate has let the vehicle through, and no offer is open. Only a ruling can pass custody."""
    if draft.rules.late_handover_counts:
        # It may have been signed before the milestone that has been recorded since.
        draft.happened_ms = max(draft.signed_s * 1000, draft.plan.planned_ms)
        if "opened" in draft.passage:  # its clock may be ahead
            draft.happened_ms = min(draft.happened_ms, draft.time_ms)
        if any(each.authority == draft.plan.destination for each in draft.timeline.custody):
            append_reading(draft, None)  # the crossing is on record, and the load may have changed since
            return
    if draft.rules.only_holder_changes_facts:
        record_non_custodian_reading(draft)
    else:
        record_reading(draft)
    open_finding(draft, FindingKind.OUT_OF_PLACE)


def _judge_past_crossing(draft: MovementDraft) -> None:
    """The barrier has opened already. If it should not have, one side cannot close the matter by accepting again."""
    found = obstacles(draft, draft.happened_ms)
    open_findings_for(draft, as_findings(found))
    if any(each.kind not in _CORRECTABLE_KINDS for each in found):
        open_finding(draft, FindingKind.OUT_OF_PLACE)


def _saw_no_difference(ctx: Context, rules: Rules) -> bool:
    """Return whether an offline gate had no reason of its own to keep the barrier closed."""
    alone = MovementDraft(rules, ctx)
    alone.timeline.findings = ()
    compare(alone, weighs_containers=False)
    return alone.event == "accept" and not alone.timeline.findings


def _earliest_ms(draft: MovementDraft, signed_ms: int) -> int:
    """Return when a late acceptance happened: the goods had not crossed while the departure side was reading them."""
    departure = draft.plan.departure
    return max([signed_ms, *(each.happened_ms for each in draft.timeline.readings if each.authority == departure)])


def _void_lapse(draft: MovementDraft, lapse: Step) -> None:
    draft.void_steps(lambda step: step is lapse)
    draft.undoable = False


def _reopen_lapsed_offer(draft: MovementDraft) -> bool:
    """Take back the lapse of an offer that was accepted in time, if nothing has happened since."""
    timeline, signed_ms = draft.timeline, draft.signed_s * 1000
    offers = [each for each in timeline.readings if each.event == "offer"]
    lapse = timeline.steps[-1]
    if lapse.what != StepKind.OFFER_LAPSED or not offers:
        return False
    offered_ms, happened_ms = offers[-1].happened_ms, _earliest_ms(draft, signed_ms)
    # The lapse is recorded with the first block after the limit, which can be much later.
    lapsed_ms = min(lapse.happened_ms, offers[-1].recorded_ms + draft.offer_limit_s * 1000)
    if signed_ms < offered_ms - draft.parameters.iat_skew_soft_s * 1000 or happened_ms > lapsed_ms:
        return False
    _void_lapse(draft, lapse)
    draft.happened_ms = happened_ms
    draft.changes.update(offer=_short_form(offers[-1]), reason="")
    draft.move(states.OFFERED)
    return True


def _waiting_acceptance(draft: MovementDraft) -> Reading | None:
    """Return the acceptance that answers this offer and has overtaken it, if nothing else is open or has changed."""
    timeline, parameters, found = draft.timeline, draft.parameters, draft.timeline.open_findings()
    if [each.kind for each in found] != [FindingKind.OUT_OF_PLACE]:
        return None
    reading = next((each for each in timeline.readings if each.statement == found[0].statement), None)
    if reading is None or reading.event != "accept":
        return None
    after_offer_ms = reading.happened_ms - draft.happened_ms
    in_time = -parameters.iat_skew_soft_s * 1000 <= after_offer_ms <= draft.offer_limit_s * 1000
    amended = any(each.happened_ms > reading.happened_ms for each in timeline.amendments[-1:])
    unchanged = not amended and timeline.supplement.load_changed_ms < reading.recorded_ms
    return reading if in_time and unchanged else None


def _complete_acceptance(draft: MovementDraft, acceptance: Reading) -> None:
    """Pass custody on the acceptance that overtook this offer, unless the offer has found something or differs."""
    timeline, measure = draft.timeline, draft.timeline.measure(GRAMS)
    if len(timeline.open_findings()) > 1 or {*timeline.flags} - {FINDING, BREACH}:
        return
    if acceptance.mass_g is not None:
        goods_g = acceptance.goods_g or 0
        if measure is None or not agrees(draft, GRAMS, goods_g, measure.latest, acceptance.mass_g - goods_g):
            return
        take_amount(draft, GRAMS, goods_g, draft.plan.destination, timeline.finding_count)
    draft.happened_ms = max(acceptance.happened_ms, draft.happened_ms)
    draft.changes["acceptance"] = _short_form(acceptance)
    close_findings(draft, timeline.open_findings(), CONFIRMED, by_rule="outage")
    draft.limit_s = None  # the offer's limit ends with it, and that of the next leg begins
    hand_over(draft, acceptance.statement)
