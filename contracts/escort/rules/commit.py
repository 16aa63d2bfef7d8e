"""Commits a draft. This is the only place that records steps, runs the time limit, fills the fields that version 3
clients read, and has indexes, declarations and documents updated.

Lists in a timeline are tuples that are replaced on every change, so `is` tells cheaply whether one has changed.
"""

from collections.abc import Sequence

from comity._contracts.escort import record as states
from comity._contracts.escort.account import account
from comity._contracts.escort.encoding import freeze
from comity._contracts.escort.holds import standing_stops
from comity._contracts.escort.payloads.fields import MAX_FINDINGS
from comity._contracts.escort.record import Movement, movement_key
from comity._contracts.escort.record_parts import EMPTY_EXTENSION, Custody
from comity._contracts.escort.rules import superseded_version_4 as version_4
from comity._contracts.escort.rules.assigned_imports import mark_open_refusals, release_assignments
from comity._contracts.escort.rules.attested_tares import judge_tare
from comity._contracts.escort.rules.claims import index_plates, update_claims
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.equipment_history import record_equipment_history
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.lanes import update_clearances
from comity._contracts.escort.rules.objections import record_returned_goods, store_open_objections
from comity._contracts.escort.rules.passed_stops import judge_passed_stops
from comity._contracts.escort.rules.quantities import agrees
from comity._contracts.escort.rules.room import trim_lists
from comity._contracts.escort.rules.scales import count_outvoted
from comity._contracts.escort.rules.seals import seals_in_force
from comity._contracts.escort.rules.second_attempts import follow_goods
from comity._contracts.escort.rules.second_source import update_second_sources
from comity._contracts.escort.rules.settlement import balances_may_have_changed, judge_goods_abroad, settle
from comity._contracts.escort.rules.wrong_declarations import forget_dropped_lots
from comity._contracts.escort.timeline import (
    CLOSED,
    CONFIRMED,
    DEPARTING,
    DISPUTED,
    FINDING,
    GRAMS,
    HELD,
    LATE,
    MAX_STEPS_KEPT,
    RETURNED,
    VEHICLE_CHANGED,
    Finding,
    Step,
    Undo,
)
from comity._contracts.kernel.deadlines import cancel_deadline, ceil_s, set_deadline

_JOURNEY_IS_OVER = frozenset(
    (states.ARRIVED, states.UNLOADED, states.DISCREPANCY, states.RETURNED, states.ABORTED, states.DISCHARGED)
)
# Setting or clearing one of these flags starts a new time limit. A hold only pauses the current one.
_RESTARTING = frozenset((DISPUTED, LATE))
# The milestones with a time limit: the leg to the border, the offer, and the leg to the destination.
_TIMED = frozenset((states.STARTED, states.OFFERED, states.HANDED_OVER))
# An inspection says nothing about a load of which an amendment has changed one of these.
_INSPECTED = ("vehicle", "trailer", "containers", "declarations", "manifest", "removed_g")


def commit(draft: MovementDraft) -> Movement:
    """Write everything that follows from the changes, and return the new record."""
    rules = draft.rules
    if draft.outvoted_scale is not None:
        count_outvoted(draft, draft.outvoted_scale)
    if rules.inspections_open_findings and not draft.has_crossed:
        number_the_load(draft)
    if rules.health_return_keeps_documents and _returns_goods_for_health(draft):
        draft.amend_supplement(keeps_documents=1)
    if rules.checks_tare_against_register:
        judge_tare(draft)
        record_equipment_history(draft)
    if rules.passing_a_stop_is_breach:
        judge_passed_stops(draft)
    if rules.dismissal_needs_second_source and draft.timeline.findings:
        update_second_sources(draft)
    if rules.balances_follow_account:
        judge_goods_abroad(draft)
    if draft.before.phase == CLOSED and rules.answers_after_closing:  # a later finding is answered, not undone
        draft.undoable = False
    if rules.clears_lanes:
        update_clearances(draft)
    _record_progress(draft)
    if rules.signers_share_room:
        trim_lists(draft)
    # Bookings and claims write into the timeline, so they must come before it is frozen.
    if not rules.balances_follow_account:
        version_4.book_goods(draft)
    elif balances_may_have_changed(draft):
        settle(draft)
    if rules.drops_wrong_declarations and draft.plan is not draft.record.plan:
        forget_dropped_lots(draft)
    if rules.records_objections:
        record_returned_goods(draft)
    if rules.refusals_stay_with_goods:
        follow_goods(draft)
    if rules.records_objections:
        store_open_objections(draft)
    if rules.imports_follow_goods:
        release_assignments(draft)
        mark_open_refusals(draft)
    update_claims(draft)
    if rules.forgives_poor_readings and draft.event in ("plan", "amend"):
        index_plates(draft)
    after = _frozen_record(draft)
    if not rules.balances_follow_account:
        version_4.update_write_offs(draft, after)
    return after


def _returns_goods_for_health(draft: MovementDraft) -> bool:
    """Return whether the statement refuses the goods or takes some back, and gives `health` as the reason."""
    timeline = draft.timeline
    if "health" not in draft.reason_codes:
        return False
    refuses = any(what in (StepKind.SENT_BACK, StepKind.HANDOVER_REFUSED) for what, _ in draft.new_steps)
    earlier, now = (
        sum(each.mass_g for each in account(draft.plan, of) if each.status == RETURNED)
        for of in (draft.before, timeline)
    )
    return refuses or now > earlier or any(what == StepKind.RETURNED for what, _ in draft.new_steps)


def number_the_load(draft: MovementDraft, *, with_seals: bool = True, mass_g: int | None = None) -> None:
    """Begin a new load if an inspection could now see something else. A further seal hides nothing.

    `mass_g` is the mass at the time in question, if goods may have left the vehicle since.
    """
    timeline, before, record = draft.timeline, draft.before, draft.record
    changed = draft.event == "load" or (
        with_seals
        and draft.seals is not record.seals
        and not {*record.seals_in_force()} <= {seal.id for seal in seals_in_force(draft)}
    )
    if not changed and timeline.amendments is not before.amendments:
        changed = any(change.field in _INSPECTED for change in timeline.amendments[-1].changes)
    if not changed and timeline.measures is not before.measures:
        old, new = before.measure(GRAMS), timeline.measure(GRAMS)
        if old is not None and new is not None:
            new_g = new.reference if mass_g is None else mass_g
            changed = not agrees(draft, GRAMS, new_g, old.reference, draft.extension.tare_g or 0)
    if changed:
        draft.amend_supplement(load_number=before.supplement.load_number + 1, load_changed_ms=draft.time_ms)


def _record_progress(draft: MovementDraft) -> None:
    """Record the new steps, run the time limit, and fill the fields that follow from the timeline."""
    record, timeline = draft.record, draft.timeline
    if timeline.findings:  # the flag is derived here, so that no event can forget to set or clear it
        draft.set_flag(FINDING, bool(timeline.open_findings()))
    if timeline.nominees and timeline.custody[-1].authority != draft.before.custody[-1].authority:
        timeline.nominees = ()  # the side that named them no longer answers for the goods
    state = timeline.released_state()
    if draft.new_steps:
        record_steps(draft, state)
    # A movement that has left the timed milestones may still have a running or paused limit to cancel.
    if timeline.milestone in _TIMED or record.deadline_s is not None or record.remaining_s is not None:
        _run_time_limit(draft)
    _fill_version_3_fields(draft, state)


def _frozen_record(draft: MovementDraft) -> Movement:
    return draft.record.amended(
        plan=draft.plan,
        seals=draft.seals,
        truck=draft.truck,
        vehicle=draft.vehicle,
        # An extension that was never set is left out of the encoding.
        stored_extension=None if draft.extension is EMPTY_EXTENSION else draft.extension,
        timeline=freeze(draft.timeline, draft.before),
        **draft.changes,
    )


def record_steps(draft: MovementDraft, state: str) -> None:
    timeline, before, statement = draft.timeline, draft.before, draft.statement or None
    for what, happened_ms in draft.new_steps:
        step = Step(
            event=draft.event,
            what=what,
            state=state,
            by=draft.by,
            statement=statement,
            happened_ms=happened_ms,
            recorded_ms=draft.time_ms,
        )
        is_full = len(timeline.steps) >= MAX_STEPS_KEPT
        if is_full and draft.rules.each_side_lifts_own_stop and not draft.rules.signers_share_room:
            _make_room_for_step(draft)
        timeline.steps = draft.appended(timeline.steps, step, MAX_STEPS_KEPT)
    # Only the last step can be undone, and only if a statement, not a deadline, changed the milestone or the flags.
    timeline.undo = None
    if draft.undoable and statement and (before.milestone != timeline.milestone or before.flags != timeline.flags):
        timeline.undo = Undo(
            statement=statement,
            authority=draft.authority,
            milestone=before.milestone,
            flags=before.flags,
            seal_states=tuple([seal.state for seal in draft.record.seals]),
            deadline_s=draft.record.deadline_s,
        )


def _make_room_for_step(draft: MovementDraft) -> None:
    """Drop a step from the middle, but no standing stop: otherwise a flood of steps would lift the other side's."""
    steps = draft.timeline.steps
    # The stops from before this statement count too, because an undo can bring them back.
    stops = [stop for each in (draft.before, draft.timeline) for stop in standing_stops(draft.working, each).values()]
    position = next(each for each in range(MAX_STEPS_KEPT // 2, len(steps)) if steps[each] not in stops)
    draft.timeline.steps = (*steps[:position], *steps[position + 1 :])


def _run_time_limit(draft: MovementDraft) -> None:
    """Start a limit on each leg, offer and dispute. It pauses while the movement is held."""
    record, timeline, before = draft.record, draft.timeline, draft.before
    now_s, limit_s = ceil_s(draft.time_ms), draft.limit_s
    same = before.milestone == timeline.milestone and _RESTARTING.isdisjoint({*before.flags} ^ {*timeline.flags})
    if timeline.milestone not in _TIMED or LATE in timeline.flags:
        limit_s = None  # a movement that is already late cannot become late again
    elif limit_s is None and not same:
        limit_s = _full_limit_s(draft)
    elif limit_s is None:
        if (HELD in before.flags) == (HELD in timeline.flags):
            return  # the limit keeps running, or stays paused
        # A hold begins or ends, and the time that is left carries over.
        limit_s = record.remaining_s if record.deadline_s is None else record.deadline_s - now_s
    key = movement_key(draft.plan.mrn)
    if record.deadline_s is not None:
        cancel_deadline(draft.working, record.deadline_s, key)
    if limit_s is None or HELD in timeline.flags:
        draft.changes.update(deadline_s=None, remaining_s=limit_s)
    else:
        draft.changes.update(deadline_s=set_deadline(draft.working, now_s + max(0, limit_s), key), remaining_s=None)


def _full_limit_s(draft: MovementDraft) -> int:
    if draft.timeline.milestone == states.OFFERED:
        return draft.parameters.dispute_s if DISPUTED in draft.timeline.flags else draft.offer_limit_s
    if draft.timeline.milestone == states.STARTED:
        return draft.plan.limit_to_border_s
    return draft.plan.limit_to_destination_s or draft.parameters.leg_limit_s


def _texts(findings: Sequence[Finding]) -> tuple[str, ...]:
    return tuple(each.text() for each in findings[-MAX_FINDINGS:])


def _fill_version_3_fields(draft: MovementDraft, state: str) -> None:
    """Fill the fields that version 3 clients read. They follow from the timeline."""
    record, timeline, changes = draft.record, draft.timeline, draft.changes
    if state != record.state:  # `since_*` and `by` describe the last change of state, not the last statement
        changes.update(state=state, since_ms=draft.time_ms, since_statement=draft.statement or None, by=draft.by)
    if timeline.flags or draft.before.flags:
        # Version 3 has one state, so `came_from` names the state that a hold, delay or recovery hides.
        in_dispute = DISPUTED in timeline.flags and state == states.HELD
        stopped = state in (states.HELD, states.OVERDUE, states.RECOVERY)
        changes["came_from"] = states.DISPUTED if in_dispute else timeline.milestone if stopped else ""
        changes["vehicle_changed"] = VEHICLE_CHANGED in timeline.flags
    if timeline.milestone != draft.before.milestone:
        # Both times are cleared again if an undo or a ruling puts the movement back on the road.
        over = timeline.milestone in _JOURNEY_IS_OVER
        changes["journey_ended_ms"] = (record.journey_ended_ms or draft.time_ms) if over else None
        frees = timeline.milestone == states.DISCHARGED or (timeline.phase == CLOSED and draft.extension.guarantee)
        changes["guarantee_free_ms"] = draft.time_ms if frees else None
        if timeline.phase == DEPARTING:
            changes["offer"] = None  # an earlier offer was withdrawn or undone
    if timeline.custody is not draft.before.custody:
        now = timeline.custody[-1]
        changes["custody"] = Custody(now.authority, now.liable, now.happened_ms, now.statement)
    if timeline.findings is not draft.before.findings:
        # `findings` has all that were real; `differences` has those that still await an answer.
        changes["findings"] = _texts([each for each in timeline.findings if each.verdict in ("", CONFIRMED)])
        changes["differences"] = _texts(timeline.open_findings())
    if record.before is not None:
        changes["before"] = None  # undo data of version 3, which `timeline.undo` replaces
    if "reason" in draft.payload or "reason_code" in draft.payload:
        timeline.reason_code = draft.payload.get("reason_code", "")
        changes["reason"] = draft.payload.get("reason", timeline.reason_code)
