"""What interrupts a journey: incidents, time limits, and an undo.

## Stops

A *stop* keeps a truck from going on, for example after an incident. Both sides may stop the same truck, and neither
should lift the other's stop by accident. So before the handover, an officer's stop belongs to that officer's side, and
any other stop to the side with custody.

`resume` ends only the stops of the sender's side. If the other side has also stopped the truck, it stays `held`, and
its history shows `own_hold_lifted`. `end` and a joint ruling end all stops.

`resume` also confirms the sender's open findings, and so books a missing mass as lost. The console and the command
therefore ask for the answers first.
"""

from itertools import takewhile

from comity._contracts.escort import incidents
from comity._contracts.escort import record as states
from comity._contracts.escort.base.positions import newest_position
from comity._contracts.escort.base.records import MAX_INCIDENTS_KEPT
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.holds import standing_stops
from comity._contracts.escort.incidents import INCIDENTS_3
from comity._contracts.escort.record_parts import IncidentReport, UndoneDecision, append_bounded
from comity._contracts.escort.rules.amendments import as_amendment, restate
from comity._contracts.escort.rules.answers import close_findings, confirm_answerable
from comity._contracts.escort.rules.destination import recover
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.endings import abort
from comity._contracts.escort.rules.findings import open_finding
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.procedural_findings import HOLD_LIFTED
from comity._contracts.escort.rules.seals import end_seals, seals_in_force
from comity._contracts.escort.timeline import HELD, LATE, MISREAD, OFFERED, PHASE_OF, VEHICLE_CHANGED
from comity._contracts.kernel.deadlines import ceil_s
from comity._contracts.kernel.machine import ESEAL, OFFICER, TRUCK, Context, DeadlineContext
from comity._contracts.registry.record import load_participant


def incident(ctx: Context, draft: MovementDraft) -> None:
    """Record an incident, and apply the consequence of its code."""
    record, rule, seal = draft.record, INCIDENTS_3[ctx.payload["code"]], ctx.payload.get("seal")
    report = IncidentReport(
        code=ctx.payload["code"],
        consequence=rule.consequence,
        seal=seal,
        by=draft.by,
        time_ms=draft.time_ms,
        statement=draft.statement,
        vehicle=ctx.payload.get("vehicle"),
    )
    reports = (*record.incidents, report)
    if not draft.rules.signers_share_room:
        reports = reports[-MAX_INCIDENTS_KEPT:]
    draft.changes.update(incidents=reports, incident_count=record.incident_count + 1)
    if not {TRUCK, ESEAL}.isdisjoint(ctx.issuer.roles):  # the side with custody answers for a device's report
        draft.authority = record.custody.authority
    changes_facts = draft.may_change_facts
    if changes_facts:
        draft.changes["position"] = newest_position(ctx)
    if rule.consequence == incidents.ABORTED:
        draft.changes["reason"] = rule.meaning
        draft.move(states.ABORTED, StepKind.ABORTED)
    elif rule.consequence == incidents.HELD:
        draft.set_flag(HELD)
        if rule.changes_vehicle and changes_facts:
            draft.set_flag(VEHICLE_CHANGED)
        draft.step(StepKind.HELD)
    if rule.breaks_seal or rule.opens_seal:
        named = [each for each in seals_in_force(draft) if each.id == seal]
        if changes_facts:
            end_seals(draft, states.BROKEN if rule.breaks_seal else states.OPENED, named)
        elif named:
            open_finding(draft, FindingKind.SEAL_BROKEN, named[0].id, authority=draft.custodian)


def resume(ctx: Context, draft: MovementDraft) -> None:
    """End a hold. A side that has the vehicle also confirms its findings, and restates what the stop has changed."""
    if draft.may_change_facts:
        confirm_answerable(draft)
        _restate_after_stop(draft)
    if draft.rules.each_side_lifts_own_stop:
        is_still_held = bool(standing_stops(draft.working, draft.before).keys() - {draft.authority})
        draft.set_flag(HELD, is_still_held)
        draft.step(StepKind.OWN_HOLD_LIFTED if is_still_held else StepKind.RESUMED)
        return
    draft.set_flag(HELD, False)
    if draft.rules.dismissal_needs_second_source and not draft.has_crossed and _is_held_by_destination(draft):
        open_finding(draft, FindingKind.REPORTED, seen=HOLD_LIFTED, authority=draft.plan.destination)
    draft.step(StepKind.RESUMED)


def _is_held_by_destination(draft: MovementDraft) -> bool:
    """In version 8, the side with custody may lift any hold, but that must not open the other side's barrier."""
    steps = (each for each in reversed(draft.before.steps) if not each.void)
    current = {
        each.statement for each in takewhile(lambda each: each.what not in (StepKind.RESUMED, StepKind.RULED), steps)
    }
    holders = (
        load_participant(draft.working, each.by)
        for each in draft.record.incidents
        if each.statement in current and each.consequence == incidents.HELD
    )
    return draft.authority != draft.plan.destination and any(
        each is not None and OFFICER in each.roles and each.authority == draft.plan.destination for each in holders
    )


def _restate_after_stop(draft: MovementDraft) -> None:
    record, terms = draft.record, as_amendment(draft)
    since_stop = [each for each in record.incidents if each.time_ms >= record.since_ms]
    reported = [each.vehicle for each in since_stop if each.vehicle]
    terms["vehicle"] = terms.get("vehicle") or (reported[-1] if reported else draft.vehicle)
    # New seals after a change of vehicle replace all the old ones. Otherwise they join those that are still intact.
    is_other_vehicle = terms["vehicle"] != draft.vehicle or VEHICLE_CHANGED in draft.timeline.flags
    kept_seals = [] if is_other_vehicle else seals_in_force(draft)
    if any(INCIDENTS_3[each.code].moves_goods for each in since_stop) and "seals" not in terms:
        end_seals(draft, states.REMOVED, draft.seals)
    restate(draft, terms, kept_seals)
    draft.undoable = draft.undoable and draft.seals == record.seals


def resolve_overdue(ctx: Context, draft: MovementDraft) -> None:
    if ctx.payload["decision"] == "continue":
        if draft.rules.general_events_suffice:
            restate(draft, {"limit_s": ctx.payload["limit_s"]})
        else:
            draft.limit_s = ctx.payload["limit_s"]
            draft.set_flag(LATE, False)
        draft.step(StepKind.EXTENDED)
        return
    abort(ctx, draft)
    if ctx.payload["decision"] == "recover":
        recover(ctx, draft)


def undo(ctx: Context, draft: MovementDraft) -> None:
    """Take back the last decision. What was read stays on record, and its findings are answered as misread."""
    timeline, last = draft.timeline, draft.before.undo
    if last is None:
        return
    close_findings(draft, [each for each in timeline.open_findings() if each.statement == last.statement], MISREAD)
    if draft.rules.dismissal_needs_second_source:
        _dismiss_incident(draft, last.statement)
    draft.void_steps(lambda step: step.statement == last.statement)
    timeline.milestone, timeline.phase, timeline.flags = last.milestone, PHASE_OF[last.milestone], last.flags
    restored = [seal.now(state) for seal, state in zip(draft.seals, last.seal_states, strict=False)]
    draft.seals = tuple(restored)
    if last.deadline_s is not None:
        paused_s = draft.record.remaining_s if HELD in draft.before.flags else None
        draft.limit_s = last.deadline_s - ceil_s(draft.time_ms) if paused_s is None else paused_s
    reason = ctx.payload.get("reason") or ctx.payload["reason_code"]
    corrections = append_bounded(
        draft.extension.corrections, UndoneDecision(last.statement, draft.by, reason, draft.time_ms)
    )
    draft.amend_extension(corrections=corrections, correction_count=draft.extension.correction_count + 1, onward=None)
    draft.undoable = False
    draft.step(StepKind.UNDONE)


def _dismiss_incident(draft: MovementDraft, statement: bytes) -> None:
    """Undoing bad news is the same as calling it misread, so it is recorded as that. Customs' own stop is no news."""
    for each in (each for each in draft.record.incidents if each.statement == statement):
        rule = INCIDENTS_3[each.code]
        if rule.breaks_seal:
            open_finding(draft, FindingKind.SEAL_BROKEN, each.seal or "")
        elif each.by != draft.by and each.code not in ("customs_hold", "customs_opened"):
            open_finding(draft, FindingKind.REPORTED, seen=rule.meaning)
        own = [found for found in draft.timeline.open_findings() if found.statement == draft.statement]
        close_findings(draft, own, MISREAD)


def pass_limit(ctx: DeadlineContext, draft: MovementDraft) -> None:
    """An offer or a dispute lapses, and the goods stay where they are. A leg becomes late."""
    draft.changes["reason"] = ctx.rule.reason
    if draft.timeline.phase == OFFERED:
        draft.move(states.AT_BORDER, StepKind.OFFER_LAPSED)
    else:
        draft.timeline.late_since_ms = ctx.due_s * 1000
        draft.set_flag(LATE)
        draft.step(StepKind.LATE, ctx.due_s * 1000)
