"""The events that say what somebody saw, in any phase: sightings, readings, positions and notes.

Under `Rules.only_holder_changes_facts`, what the side without the vehicle reports is recorded and compared as usual.
Each difference becomes a finding for the side with custody, so the record follows it only if that side confirms it.
"""

from collections.abc import Sequence

from comity._contracts.declaration.note_retraction import sign_retraction
from comity._contracts.escort import record as states
from comity._contracts.escort.base import positions
from comity._contracts.escort.base.positions import newest_position, record_fixes, record_position
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.lane_steps import WEIGH_OUT, is_for_figures
from comity._contracts.escort.record import Movement
from comity._contracts.escort.record_parts import MAX_KEPT, Sighting
from comity._contracts.escort.rules.answers import release_what_left
from comity._contracts.escort.rules.attendance import note_for_figures, note_stand_ins
from comity._contracts.escort.rules.destination import record_discrepancy, recover
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import open_finding
from comity._contracts.escort.rules.late_reports import note_late_report
from comity._contracts.escort.rules.notes import change_notes
from comity._contracts.escort.rules.outage import is_overtaken, note_arrival, note_kept_back
from comity._contracts.escort.rules.readings import append_reading, record_non_custodian_reading, record_reading
from comity._contracts.escort.special_cases import RECOVERY_NOTE
from comity._contracts.escort.timeline import CLOSED, OFFERED, RECEIVED
from comity._contracts.kernel.machine import OFFICER, SYSTEM, Context
from comity._contracts.kernel.notes import add_note

_OF_A_SIGHTING = frozenset(("fix", "here", "vehicle_left", "containers_left"))
_OF_A_DISCREPANCY = frozenset(("found", "by_line", "by_declaration"))


def read(ctx: Context, draft: MovementDraft) -> None:
    """Record a reading, with what it says of where the vehicle is and of what differed at the unloading."""
    if is_for_figures(draft.payload):
        note_for_figures(draft)
        return
    note_stand_ins(draft)
    if draft.passage.get("kept_back"):
        note_kept_back(draft)
        return
    if is_overtaken(draft):
        draft.happened_ms = max(draft.signed_s * 1000, draft.plan.planned_ms)
        append_reading(draft, None)
        return
    if draft.rules.yards_report_late:
        note_late_report(ctx, draft)
    note_arrival(draft)
    if draft.passage.get("step") == WEIGH_OUT and "tare_g" in draft.payload:
        _add_mass_on_arrival(draft)
    if draft.may_change_facts:
        record_reading(draft)
    else:
        record_non_custodian_reading(draft)
    is_receiver = draft.authority == draft.plan.destination and not {OFFICER, SYSTEM}.isdisjoint(ctx.issuer.roles)
    if draft.rules.general_events_suffice and is_receiver and not _OF_A_DISCREPANCY.isdisjoint(ctx.payload):
        record_discrepancy(draft)
    if _OF_A_SIGHTING.isdisjoint(ctx.payload):
        _check_found_abroad(ctx, draft)
        _check_found_at_home(ctx, draft)
    else:
        _record_sighting(ctx, draft, ctx.payload.get("containers_left", ()))


def _add_mass_on_arrival(draft: MovementDraft) -> None:
    """Complete the weighing of the emptied vehicle with its last gross mass on this side."""
    own = (each for each in reversed(draft.timeline.readings) if each.authority == draft.authority and each.mass_g)
    last = next(own, None)
    # The entry gate's weighing would not do, because the vehicle has burnt fuel since.
    if last is not None and last.event == "read":
        draft.payload = {"mass_g": last.mass_g, **draft.payload}


def seen(ctx: Context, draft: MovementDraft) -> None:
    _record_sighting(ctx, draft, ctx.payload.get("containers", ()))


def _record_sighting(ctx: Context, draft: MovementDraft, containers: Sequence[str]) -> None:
    """After the handover, the vehicle or the containers that were seen leaving are free for another movement."""
    extension, vehicle_left = draft.extension, ctx.payload.get("vehicle_left", False)
    sightings = (*extension.sightings, Sighting(draft.by, draft.time_ms, draft.statement))
    if not draft.rules.signers_share_room:
        sightings = sightings[-MAX_KEPT:]
    draft.amend_extension(sightings=sightings, sighting_count=extension.sighting_count + 1)
    _check_found_abroad(ctx, draft)
    if draft.may_change_facts:
        draft.changes["position"] = newest_position(ctx)
        release_what_left(draft, containers, vehicle=vehicle_left)
    elif draft.timeline.phase == RECEIVED:
        _report_what_left(draft, containers, vehicle=vehicle_left)
    _check_found_at_home(ctx, draft)


def _report_what_left(draft: MovementDraft, containers: Sequence[str], *, vehicle: bool) -> None:
    """Ask the side with custody to confirm that these have left, unless they are free already."""
    for each in draft.plan.containers:
        if each in containers and each not in draft.extension.containers_left:
            open_finding(draft, FindingKind.LEFT, each, authority=draft.custodian)
    if vehicle and not draft.timeline.vehicle_left and draft.timeline.milestone != states.ARRIVED:
        open_finding(draft, FindingKind.LEFT, authority=draft.custodian)


def _check_found_abroad(ctx: Context, draft: MovementDraft) -> None:
    """Open a finding if the destination side has the vehicle without a handover.

    Gates can see across the line, so the sender must say that it is `here`, or be an officer who has the vehicle
    although it is not at the border.
    """
    timeline = draft.timeline
    if draft.authority != draft.plan.destination or draft.has_crossed:
        return
    never_there = draft.record.gate_at_border_ms is None and timeline.phase not in (OFFERED, CLOSED)
    far_from_border = timeline.milestone == states.ABORTED or (never_there and timeline.milestone != states.AT_BORDER)
    if ctx.payload.get("here") or (far_from_border and OFFICER in ctx.issuer.roles):
        open_finding(draft, FindingKind.OUT_OF_PLACE)


def _check_found_at_home(ctx: Context, draft: MovementDraft) -> None:
    """Open a finding if the departure side has the vehicle after the handover, and it is not on another journey."""
    timeline = draft.timeline
    has_it = ctx.payload.get("here", OFFICER in ctx.issuer.roles) and not ctx.payload.get("vehicle_left")
    is_abroad = timeline.milestone == states.HANDED_OVER and not timeline.vehicle_left
    if has_it and is_abroad and not draft.is_from_holding_side:
        open_finding(draft, FindingKind.OUT_OF_PLACE)


def note(ctx: Context, draft: MovementDraft) -> None:
    change_notes(ctx, draft, add_note)
    if ctx.payload["kind"] == RECOVERY_NOTE:
        recover(ctx, draft)


def retract_note(ctx: Context, draft: MovementDraft) -> None:
    change_notes(ctx, draft, sign_retraction)


def position(ctx: Context) -> Movement:
    """Record a position. It is the most frequent statement, so it has no draft, and the usual one has a shortcut."""
    record, fix = ctx.record, ctx.payload.get("fix")
    on_the_road = record.state in positions.UNDER_WAY and record.truck == ctx.issuer.id
    return record_fixes(ctx) if on_the_road and (fix is None or fix["latitude_udeg"]) else record_position(ctx)
