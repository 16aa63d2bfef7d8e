"""What each event does to a draft. Most are a reading, an amendment or an answer, and then a move."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from comity.contracts.escort import incidents
from comity.contracts.escort import record as states
from comity.contracts.escort.incidents import INCIDENTS_3
from comity.contracts.escort.record import IncidentReport, Movement, Reading
from comity.contracts.escort.record_extension import append_bounded
from comity.contracts.escort.timeline import (
    BREACH,
    CLOSED,
    CONFIRMED,
    DISPUTED,
    ENDED,
    FINDING,
    GRAMS,
    HELD,
    LATE,
    MISREAD,
    OFFERED,
    PHASE_OF,
    PLANNED,
    RECEIVED,
    RECOVERY,
    VEHICLE_CHANGED,
    CustodyPeriod,
    Lot,
    Timeline,
)
from comity.contracts.escort.v1_2.effects import MAX_INCIDENTS_KEPT
from comity.contracts.escort.v1_2.effects import position as timely_position
from comity.contracts.escort.v1_2.late_reports import UNDER_WAY
from comity.contracts.escort.v3 import effects as v3
from comity.contracts.escort.v3.guards import reports_for_truck
from comity.contracts.escort.v4._amendments import end_seals, manifest_of, restate, restate_declarations, restate_seals
from comity.contracts.escort.v4._commit import commit
from comity.contracts.escort.v4._draft import MovementDraft, Violation
from comity.contracts.escort.v4._invariants import crossing_violations, missing_documents, violations
from comity.contracts.escort.v4._quantities import divide
from comity.contracts.escort.v4._readings import (
    answer,
    answerable,
    contradicts_receiving_side,
    find,
    find_reported,
    find_violations,
    read,
)
from comity.contracts.kernel.deadlines import ceil_s
from comity.contracts.kernel.machine import ESEAL, OFFICER, TRUCK, Context, DeadlineContext
from comity.contracts.kernel.notes import add_note

Check = Callable[[MovementDraft], Iterable[Violation]]

# Before the start.


def planned_record(ctx: Context) -> Movement:
    """Return the record that a plan begins with."""
    timeline = Timeline(PLANNED, states.PLANNED, ctx.time_ms)
    timeline.custody = (
        CustodyPeriod(ctx.issuer.authority, ctx.payload["carrier"], ctx.statement.id, ctx.time_ms, ctx.time_ms),
    )
    timeline.lots = tuple([Lot(ucr) for ucr in ctx.payload["declarations"]])
    timeline.claims = []
    return v3.new_record(ctx, timeline)


def plan(ctx: Context, draft: MovementDraft) -> None:
    draft.timeline.trailer, draft.timeline.manifest = ctx.payload.get("trailer", ""), manifest_of(ctx.payload)
    divide(draft, _documented_g(draft), anew=True)
    draft.step("planned")


def _documented_g(draft: MovementDraft) -> int | None:
    manifest = draft.timeline.manifest
    estimate_g: int | None = draft.payload.get("estimate_g")
    return estimate_g or (None if manifest is None else manifest[2])


def load(ctx: Context, draft: MovementDraft) -> None:
    timeline = draft.timeline
    if timeline.phase == PLANNED:  # loading may go on until the start
        timeline.measures, timeline.assumed_tare_g = (), None
    read(draft)
    if "mass_g" not in ctx.payload and timeline.measure(GRAMS) is None:
        divide(draft, _documented_g(draft), anew=True)
    if "estimate_g" in ctx.payload and not timeline.lots:
        find(draft, "excess", seen=ctx.payload["estimate_g"])
    draft.changes["loaded_mass_g"], draft.undoable = ctx.payload.get("mass_g"), False
    if timeline.milestone == states.PLANNED:
        draft.move(states.LOADED, "loaded")


def seal(ctx: Context, draft: MovementDraft) -> None:
    restate_seals(draft, ctx.payload.get("seals", ()))
    draft.move(states.SEALED, "sealed")


def start(ctx: Context, draft: MovementDraft) -> None:
    draft.move(states.STARTED, "started")


def refuse_start(ctx: Context, draft: MovementDraft) -> None:
    draft.move(states.REFUSED, "cancelled")


# The border.


def _note_gate(ctx: Context, draft: MovementDraft) -> None:
    draft.changes["position"] = v3.newest_position(ctx)
    if gate := v3.gate_change(ctx):
        draft.amend_extension(**gate)


def reach_border(ctx: Context, draft: MovementDraft) -> None:
    party = "truck" if reports_for_truck(ctx) else "gate"
    _note_gate(ctx, draft)
    if draft.extension.stood_in or "in_place_of" in ctx.payload:
        others = tuple(each for each in draft.extension.stood_in if each[0] != party)
        stand_in = ((party, draft.by, ctx.payload["reason"]),) if "in_place_of" in ctx.payload else ()
        draft.amend_extension(stood_in=(*others, *stand_in))
    if v3.is_implausible_fix(ctx, at_post=True):
        draft.amend_extension(odd_fixes=draft.extension.odd_fixes + 1)
    if getattr(draft.record, f"{party}_at_border_ms") is None:
        draft.changes[f"{party}_at_border_ms"], draft.undoable = draft.happened_ms, False
        draft.step(f"{party}_at_border")
    _move_if_at_border(draft)


def _move_if_at_border(draft: MovementDraft) -> None:
    """The border is reached when the gate has reported it, and the truck too if it has a computer."""
    gate_ms = draft.changes.get("gate_at_border_ms", draft.record.gate_at_border_ms)
    truck_ms = draft.changes.get("truck_at_border_ms", draft.record.truck_at_border_ms)
    if draft.timeline.milestone == states.STARTED and gate_ms is not None and (truck_ms is not None or not draft.truck):
        draft.move(states.AT_BORDER)


def _read_as(draft: MovementDraft, field: str) -> None:
    """Record the reading, and also keep it in the field in which version 3 has it."""
    read(draft)
    seen = draft.timeline.readings[-1]
    draft.changes[field] = Reading(seen.seals or (), seen.mass_g, draft.by, draft.time_ms, draft.statement)


def offer(ctx: Context, draft: MovementDraft, check: Check = missing_documents) -> None:
    _read_as(draft, "offer")
    find_violations(draft, check(draft))
    if DISPUTED not in draft.timeline.flags:
        draft.limit_s = draft.parameters.offer_lapse_s
        draft.move(states.OFFERED, "offered")


def accept(ctx: Context, draft: MovementDraft, check: Check = crossing_violations) -> None:
    timeline = draft.timeline
    _read_as(draft, "acceptance")
    find_violations(draft, check(draft))
    signed_ms = (ctx.statement.iat_s + draft.parameters.iat_skew_soft_s) * 1000
    if timeline.amendments and signed_ms < timeline.amendments[-1].happened_ms:
        find(draft, "reported", seen="the acceptance was signed before the movement was amended")
    if FINDING not in timeline.flags and contradicts_receiving_side(draft):
        find(draft, "unweighed", seen="the mass was restated after this side weighed it; weigh the load again")
    if draft.event == "accept_with_differences" and FINDING not in timeline.flags:
        find(draft, "reported", seen=ctx.payload.get("note"))
    if timeline.flags in ((), (BREACH,)):
        hand_over(draft)
    elif DISPUTED not in timeline.flags and any(each.authority == draft.authority for each in timeline.open_findings()):
        draft.changes.update(departure_decision="", destination_decision="")
        draft.set_flag(DISPUTED)
        draft.step("disputed")


def hand_over(draft: MovementDraft) -> None:
    timeline = draft.timeline
    timeline.count_is_final = int(timeline.weighed_by == draft.plan.destination)
    draft.pass_custody(draft.plan.destination, draft.plan.receiver)
    draft.move(states.HANDED_OVER, "handed_over")
    if draft.extension.empty and not draft.plan.limit_to_destination_s and not timeline.flags:
        draft.move(states.DISCHARGED, "discharged")


def accept_without_offer(ctx: Context, draft: MovementDraft) -> None:
    """A gate that was offline has let the vehicle through, and no offer is open. Only a ruling can pass custody."""
    read(draft)
    find(draft, "out_of_place")


def refuse_handover(ctx: Context, draft: MovementDraft) -> None:
    draft.move(states.AT_BORDER, "handover_refused")


def turn_back(ctx: Context, draft: MovementDraft) -> None:
    draft.move(states.RETURNED, "returned")


# At the destination.


def arrive(ctx: Context, draft: MovementDraft) -> None:
    _note_gate(ctx, draft)
    draft.move(states.ARRIVED, "arrived")
    if draft.extension.empty and not draft.timeline.flags:
        draft.move(states.DISCHARGED, "discharged")


def _take_seals_as_found(draft: MovementDraft, intact: str) -> None:
    if "seals" in draft.payload:
        found = {each["id"]: each["state"] for each in draft.payload["seals"]}
        for state in (states.BROKEN, states.MISSING):
            if ended := [seal for seal in draft.seals if found.get(seal.id, states.MISSING) == state]:
                end_seals(draft, state, ended)
    end_seals(draft, intact, draft.seals)


def unload(ctx: Context, draft: MovementDraft) -> None:
    """Goods that are as declared discharge the movement. If only some are unloaded, the others continue."""
    payload, timeline = ctx.payload, draft.timeline
    read(draft)
    if "seals" not in payload and any(seal.state == states.INTACT for seal in draft.seals):
        find(draft, "reported", seen="the seals were not read")
    if not payload["as_declared"] and FINDING not in timeline.flags:
        find(draft, "reported", seen=payload.get("note", "not as declared"))
    _take_seals_as_found(draft, states.REMOVED)
    staying = [ucr for ucr, _ in draft.plan.declarations if ucr not in payload.get("declarations", (ucr,))]
    if staying:
        restate_declarations(draft, staying, states.UNLOADED)
        restate_seals(draft, payload.get("new_seals", ()))
        draft.limit_s, draft.undoable = draft.plan.limit_to_destination_s, False
        draft.move(states.HANDED_OVER, "partly_unloaded")
        find_violations(draft, [each for each in violations(draft) if each.kind == "in_use"])
    elif {*timeline.flags} - {LATE}:
        draft.move(states.UNLOADED, "unloaded")
    else:
        draft.step("unloaded")
        draft.move(states.DISCHARGED, "discharged")


def forward(ctx: Context, draft: MovementDraft) -> None:
    read(draft)
    if {*draft.timeline.flags} <= {LATE, BREACH}:
        draft.amend_extension(onward=(ctx.payload["onward"]["country"], ctx.payload["onward"]["number"]))
        draft.step("forwarded")
        draft.move(*((states.UNLOADED,) if BREACH in draft.timeline.flags else (states.DISCHARGED, "discharged")))


def discrepancy(ctx: Context, draft: MovementDraft) -> None:
    find_reported(draft)
    for each in ctx.payload.get("by_declaration", ()):
        found = (each["ucr"], each.get("hs", ""), each.get("mass_g", 0), each.get("missing", False))
        draft.amend_extension(found=append_bounded(draft.extension.found, found))
        if found[3]:
            find(draft, "goods_missing", each["ucr"])
    if draft.timeline.milestone == states.UNLOADED:
        draft.move(states.DISCREPANCY, "discrepancy")


def recover(ctx: Context, draft: MovementDraft) -> None:
    draft.set_flag(RECOVERY)
    draft.step("recovery")


def discharge(ctx: Context, draft: MovementDraft) -> None:
    answer(draft, answerable(draft), CONFIRMED)
    draft.move(states.DISCHARGED, "discharged")


def _as_amendment(draft: MovementDraft, replaces_seals: bool = False) -> dict[str, Any]:
    """Return the payload as the terms of an amendment, which lists all seals in force and all declarations."""
    terms = dict(draft.payload)
    if not replaces_seals:
        terms["kept_seals"] = [seal for seal in draft.seals if seal.state == states.INTACT]
    if "taken_off" in terms:
        terms["declarations"] = [ucr for ucr, _ in draft.plan.declarations if ucr not in terms["taken_off"]]
    return terms


def send_back(ctx: Context, draft: MovementDraft) -> None:
    restate(draft, _as_amendment(draft))
    draft.timeline.count_is_final, draft.timeline.vehicle_left = 1, 0
    draft.move(states.SENT_BACK, "sent_back")


def take_back(ctx: Context, draft: MovementDraft) -> None:
    read(draft)
    _note_gate(ctx, draft)
    seen = draft.timeline.readings[-1]
    taken = (seen.seals, seen.mass_g, draft.by, draft.time_ms, draft.statement)
    draft.amend_extension(handed_over=draft.record.custody.fields(), taken_back=taken)
    _take_seals_as_found(draft, states.INTACT)
    draft.pass_custody(draft.plan.departure, draft.plan.carrier)
    draft.move(states.RETURNED, "taken_back")


# Stops and delays.


def incident(ctx: Context, draft: MovementDraft) -> None:
    record, code, sealed = draft.record, ctx.payload["code"], ctx.payload.get("seal")
    rule = INCIDENTS_3[code]
    report = IncidentReport(
        code, rule.consequence, sealed, draft.by, draft.time_ms, draft.statement, ctx.payload.get("vehicle")
    )
    draft.changes.update(
        incidents=(*record.incidents, report)[-MAX_INCIDENTS_KEPT:],
        incident_count=record.incident_count + 1,
        position=v3.newest_position(ctx),
    )
    if rule.breaks_seal or rule.opens_seal:
        end_seals(
            draft,
            states.BROKEN if rule.breaks_seal else states.OPENED,
            [seal for seal in draft.seals if seal.id == sealed],
        )
    if not {TRUCK, ESEAL}.isdisjoint(ctx.issuer.roles):  # the side with custody answers for a device's report
        draft.authority = record.custody.authority
    if rule.consequence == incidents.ABORTED:
        draft.changes["reason"] = rule.meaning
        draft.move(states.ABORTED, "aborted")
    elif rule.consequence == incidents.HELD:
        draft.set_flag(HELD)
        draft.set_flag(VEHICLE_CHANGED, rule.changes_vehicle or VEHICLE_CHANGED in draft.timeline.flags)
        draft.step("held")


def resume(ctx: Context, draft: MovementDraft) -> None:
    record = draft.record
    answer(draft, answerable(draft), CONFIRMED)
    since_stop = [each for each in record.incidents if each.time_ms >= record.since_ms]
    reported = [each.vehicle for each in since_stop if each.vehicle]
    vehicle = ctx.payload.get("vehicle") or (reported[-1] if reported else draft.vehicle)
    # New seals after a change of vehicle replace all the old ones. Otherwise they join those that are still intact.
    terms = _as_amendment(draft, vehicle != draft.vehicle or VEHICLE_CHANGED in draft.timeline.flags)
    if any(INCIDENTS_3[each.code].moves_goods for each in since_stop) and "seals" not in terms:
        end_seals(draft, states.REMOVED, draft.seals)
    restate(draft, {**terms, "vehicle": vehicle})
    draft.set_flag(HELD, False)
    draft.undoable = draft.undoable and draft.seals == record.seals
    draft.step("resumed")


def abort(ctx: Context, draft: MovementDraft) -> None:
    draft.move(states.ABORTED, "aborted")


def resolve_overdue(ctx: Context, draft: MovementDraft) -> None:
    if ctx.payload["decision"] == "continue":
        draft.limit_s = ctx.payload["limit_s"]
        draft.set_flag(LATE, False)
        draft.step("extended")
        return
    abort(ctx, draft)
    if ctx.payload["decision"] == "recover":
        recover(ctx, draft)


def give_up(ctx: Context, draft: MovementDraft) -> None:
    """End a movement that the other side has abandoned. Its findings stand, and any debt stays where custody is."""
    answer(draft, [each for each in draft.timeline.open_findings() if each.kind != "out_of_place"], CONFIRMED)
    if draft.timeline.phase == PLANNED:
        refuse_start(ctx, draft)
    elif draft.timeline.phase != ENDED:
        abort(ctx, draft)


def undo(ctx: Context, draft: MovementDraft) -> None:
    """Take back the last decision. What was read stays on record, and its findings are answered as misread."""
    timeline, last = draft.timeline, draft.before.undo
    if last is None:
        return
    answer(draft, [each for each in timeline.open_findings() if each.statement == last.statement], MISREAD)
    timeline.steps = tuple(
        step._replace(void=draft.time_ms) if step.statement == last.statement else step for step in timeline.steps
    )
    timeline.milestone, timeline.phase, timeline.flags = last.milestone, PHASE_OF[last.milestone], last.flags
    restored = [seal.now(state) for seal, state in zip(draft.seals, last.seal_states, strict=False)]
    draft.seals = tuple(restored)
    if last.deadline_s is not None:
        paused_s = draft.record.remaining_s if HELD in draft.before.flags else None
        draft.limit_s = last.deadline_s - ceil_s(draft.time_ms) if paused_s is None else paused_s
    reason = ctx.payload.get("reason") or ctx.payload["reason_code"]
    corrections = append_bounded(draft.extension.corrections, (last.statement, draft.by, reason, draft.time_ms))
    draft.amend_extension(corrections=corrections, correction_count=draft.extension.correction_count + 1, onward=None)
    draft.undoable = False
    draft.step("undone")


def lapse(ctx: DeadlineContext) -> Movement:
    """An offer or a dispute lapses, and the goods stay where they are. A leg becomes late."""
    draft = MovementDraft(ctx)
    pass_limit(ctx, draft)
    return commit(draft)


def pass_limit(ctx: DeadlineContext, draft: MovementDraft) -> None:
    draft.changes["reason"] = ctx.rule.reason
    if draft.timeline.phase == OFFERED:
        draft.move(states.AT_BORDER, "offer_lapsed")
    else:
        draft.timeline.late_since_ms = ctx.due_s * 1000
        draft.set_flag(LATE)
        draft.step("late", ctx.due_s * 1000)


# The mechanisms as events of their own.


def seen(ctx: Context, draft: MovementDraft) -> None:
    """Record a sighting. After the handover, what was seen leaving is free for another movement."""
    extension, timeline = draft.extension, draft.timeline
    sightings = append_bounded(extension.sightings, (draft.by, draft.time_ms, draft.statement))
    draft.amend_extension(sightings=sightings, sighting_count=extension.sighting_count + 1)
    draft.changes["position"] = v3.newest_position(ctx)
    if timeline.phase == RECEIVED:
        left = {*extension.containers_left, *ctx.payload.get("containers", ())}
        draft.amend_extension(containers_left=tuple(each for each in draft.plan.containers if each in left))
        timeline.vehicle_left |= int(ctx.payload.get("vehicle_left", False))
    _check_place(ctx, draft)


def _check_place(ctx: Context, draft: MovementDraft) -> None:
    """Gates can see across the line, but an officer who has the vehicle before it reached the border has found it."""
    timeline = draft.timeline
    never_there = draft.record.gate_at_border_ms is None and timeline.phase not in (OFFERED, CLOSED)
    far_from_border = timeline.milestone == states.ABORTED or (never_there and timeline.milestone != states.AT_BORDER)
    abroad = draft.authority == draft.plan.destination and OFFICER in ctx.issuer.roles
    if abroad and far_from_border and not draft.has_crossed:
        find(draft, "out_of_place")


def reading(ctx: Context, draft: MovementDraft) -> None:
    read(draft)
    _check_place(ctx, draft)


def answer_findings(ctx: Context, draft: MovementDraft) -> None:
    named = [each for each in draft.timeline.open_findings() if each.number in ctx.payload["findings"]]
    answer(draft, named, ctx.payload["verdict"])


def amend(ctx: Context, draft: MovementDraft) -> None:
    restate(draft, ctx.payload)


def note(ctx: Context, draft: MovementDraft) -> None:
    draft.timeline.notes = add_note(ctx, draft.timeline.notes)


def position(ctx: Context) -> Movement:
    """Record a position as version 3 does. Most are neither late nor odd, and take a shorter way."""
    record, fix = ctx.record, ctx.payload.get("fix")
    on_the_road = record.state in UNDER_WAY and record.truck == ctx.issuer.id
    return timely_position(ctx) if on_the_road and (fix is None or fix["latitude_udeg"]) else v3.position(ctx)
