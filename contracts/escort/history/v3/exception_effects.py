"""Effects of `escort` version 3 for incidents, disputes, the destination, controls, sightings and undo.

`contracts.escort.history.v3.effects` has the other effects.
"""

from dataclasses import replace
from typing import Any, cast

from comity._contracts.declaration.record import CLEARED, RELEASED, Declaration, declaration_key, load_declaration
from comity._contracts.escort.base.positions import MAX_FORMER_TRUCKS, newest_position
from comity._contracts.escort.base.records import MAX_INCIDENTS_KEPT, amend_extension, gate_change
from comity._contracts.escort.history.v1_2.guards import other_decision
from comity._contracts.escort.history.v3.effects import apply_decision, apply_seals, hand_over, reading
from comity._contracts.escort.history.v3.exception_guards import (
    is_first_weighing,
    is_partial_unloading,
    resuming_vehicle,
    seals_left_behind,
    seals_voided_by_vehicle_change,
    vehicle_changes,
    weighed_last_g,
)
from comity._contracts.escort.history.v3.guards import declarations_of, goods_g, has_seals_or_reason
from comity._contracts.escort.incidents import ABORTED as CONSEQUENCE_ABORTED
from comity._contracts.escort.incidents import HELD as CONSEQUENCE_HELD
from comity._contracts.escort.incidents import INCIDENTS_3
from comity._contracts.escort.record import (
    ABORTED,
    ARRIVED,
    AT_BORDER,
    BROKEN,
    DISCHARGED,
    DISCREPANCY,
    DISPUTED,
    HANDED_OVER,
    HELD,
    INTACT,
    MISSING,
    OFFERED,
    OPENED,
    OVERDUE,
    RECOVERY,
    REFUSED,
    REMOVED,
    REPLACED,
    RETURNED,
    SENT_BACK,
    STARTED,
    UNLOADED,
    Movement,
    movement_key,
    restore_previous,
)
from comity._contracts.escort.record_parts import (
    Custody,
    IncidentReport,
    OnwardTransit,
    PartedGoods,
    Seal,
    Sighting,
    UndoneDecision,
    UnloadingDifference,
    append_bounded,
)
from comity._contracts.escort.reservations import NOT_STARTED, allocate_mass, shares_of, update_reservations
from comity._contracts.kernel.deadlines import cancel_deadline, ceil_s, set_deadline
from comity._contracts.kernel.machine import Context

_STATE_AFTER_UNLOADING = {INTACT: REMOVED, BROKEN: BROKEN, MISSING: MISSING}


def _unsealed_change(ctx: Context) -> dict[str, Any]:
    """Return the change to `unsealed`: the stated reason for having no seals, or cleared if seals are applied."""
    if "unsealed" in ctx.payload:
        return {"unsealed": ctx.payload["unsealed"]}
    return {"unsealed": ""} if ctx.record.extension.unsealed and applies_seals(ctx) else {}


def applies_seals(ctx: Context) -> bool:
    return any("class" in each for name in ("seals", "new_seals") for each in ctx.payload.get(name, ()))


def _with_extension(record: Movement, known: dict[str, Any]) -> dict[str, Any]:
    return {"stored_extension": amend_extension(record, **known)} if known else {}


# Incidents and resuming.


def incident(ctx: Context) -> Movement:
    """Record an incident and apply the consequence of its code.

    A held movement stays held. An overdue movement that is held resumes in the state it had before it became overdue.
    """
    record: Movement = ctx.record
    code, sealed = ctx.payload["code"], ctx.payload.get("seal")
    rule = INCIDENTS_3[code]
    vehicle = ctx.payload.get("vehicle")
    report = IncidentReport(code, rule.consequence, sealed, ctx.issuer.id, ctx.time_ms, ctx.statement.id, vehicle)
    changes: dict[str, Any] = {
        "incidents": (*record.incidents, report)[-MAX_INCIDENTS_KEPT:],
        "incident_count": record.incident_count + 1,
        "position": newest_position(ctx),
    }
    if rule.breaks_seal or rule.opens_seal:
        becomes = BROKEN if rule.breaks_seal else OPENED
        changes["seals"] = tuple(s.now(becomes) if s.id == sealed else s for s in record.seals)
    if rule.changes_vehicle:
        changes["vehicle_changed"] = True
    if rule.consequence == CONSEQUENCE_ABORTED:
        return apply_decision(ctx, ABORTED, reason=rule.meaning, remaining_s=None, came_from="", **changes)
    if rule.consequence != CONSEQUENCE_HELD:
        return record.amended(**changes)
    if record.state == HELD:  # after a further incident, the stop can no longer be undone
        return record.amended(before=None, **changes)
    if record.state == OVERDUE:
        return apply_decision(ctx, HELD, remaining_s=0, **changes)
    left_s = None if record.deadline_s is None else record.deadline_s - ceil_s(ctx.time_ms)
    return apply_decision(ctx, HELD, came_from=record.state, remaining_s=left_s, **changes)


def seen_at_border(record: Movement) -> bool:
    """Return whether the gate has reported the border, and the truck too if it has a computer."""
    return record.gate_at_border_ms is not None and (record.truck_at_border_ms is not None or not record.truck)


def resume(ctx: Context) -> Movement:
    record, payload = cast(Movement, ctx.record), ctx.payload
    state, limit_s = record.came_from, record.remaining_s
    if state in (STARTED, HANDED_OVER):
        limit_s = payload.get("limit_s", limit_s)
    gone = (*seals_voided_by_vehicle_change(ctx), *seals_left_behind(ctx))
    seals = tuple(each.now(REMOVED) if each in gone else _seal_after_resume(each) for each in record.seals)
    changes: dict[str, Any] = {}
    known = _unsealed_change(ctx)
    if vehicle_changes(ctx):
        changes.update(vehicle_since_ms=ctx.time_ms, loaded_mass_g=payload.get("mass_g"))
        known["shares"] = shares_of(record)  # keep the allocation until the new vehicle is weighed
        if record.extension.empty:
            known["tare_g"] = None  # it was the old vehicle's tare; this statement may give a new one
        if state == OFFERED:
            state, limit_s = AT_BORDER, None
            changes["offer"] = None
    elif "mass_g" in payload or "taken_off" in payload:
        changes["loaded_mass_g"] = payload.get("mass_g")
        if record.custody.authority == record.plan.destination:
            changes["acceptance"] = None  # the accepted mass is out of date
    if state == OFFERED and "loaded_mass_g" in changes:  # the offered load has changed
        state, limit_s = AT_BORDER, None
        changes["offer"] = None
    if state == DISPUTED and ("mass_g" in payload or "taken_off" in payload):  # the disputed load has changed
        state, limit_s = AT_BORDER, None
        changes.update(offer=None, acceptance=None, differences=(), departure_decision="", destination_decision="")
    if state == STARTED and seen_at_border(record):
        state, limit_s = AT_BORDER, None  # truck and gate both reported the border while it was held
    changes.update(_load_changes(ctx, known))
    truck = payload.get("truck", record.truck)
    if truck != record.truck:
        # The old truck's part ends when the movement was held: its later reports are not about this journey.
        before = tuple(each for each in record.former_trucks if each[0] != record.truck)
        changes["former_trucks"] = (*before, (record.truck, record.since_ms))[-MAX_FORMER_TRUCKS:]
    return apply_decision(
        ctx,
        state,
        limit_s,
        came_from="",
        remaining_s=None,
        seals=(*seals, *apply_seals(ctx)),
        vehicle=resuming_vehicle(ctx),
        truck=truck,
        vehicle_changed=False,
        **changes,
        **_with_extension(record, known),
    )


def _seal_after_resume(seal: Seal) -> Seal:
    """Mark a broken or opened seal as replaced, because the movement continues."""
    return seal.now(REPLACED) if seal.state in (BROKEN, OPENED) else seal


def _load_changes(ctx: Context, known: dict[str, Any]) -> dict[str, Any]:
    """Return the plan changes for new containers and removed declarations. Put new mass allocations in `known`."""
    record, payload = cast(Movement, ctx.record), ctx.payload
    plan = record.plan
    if "containers" in payload:
        plan = replace(plan, containers=tuple(payload["containers"]))
        known["containers_g"] = 0  # the types of the new containers are unknown
    if "tare_g" in payload:
        known["tare_g"] = payload["tare_g"]
    if "taken_off" in payload:
        plan = _without_declarations(record, payload["taken_off"], "taken off", ctx.time_ms, known)
        plan = replace(plan, containers=tuple(payload.get("containers", plan.containers)))
    mass_g = payload.get("mass_g")
    if mass_g is not None:
        ctx_rest = [each for each in declarations_of(ctx) if each.ucr not in payload.get("taken_off", ())]
        known["shares"] = allocate_mass(ctx_rest, goods_g(ctx, mass_g), ctx.parameters, plan.mrn)
    return {} if plan is record.plan else {"plan": plan}


def _without_declarations(record: Movement, ucrs: list[str], how: str, time_ms: int, known: dict[str, Any]) -> Any:
    """Return the plan without the declarations `ucrs`. Record them, and the remaining allocations, in `known`."""
    gone = tuple(each for each in record.plan.declarations if each[0] in ucrs)
    masses = dict(shares_of(record))
    parted = (PartedGoods(ucr, version, how, time_ms, masses.get(ucr, 0)) for ucr, version in gone)
    known["parted"] = (*record.extension.parted, *parted)
    known["shares"] = tuple(each for each in masses.items() if each[0] not in ucrs)
    return replace(record.plan, declarations=tuple(each for each in record.plan.declarations if each not in gone))


def abort(ctx: Context) -> Movement:
    return apply_decision(ctx, ABORTED, reason=ctx.payload["reason"], remaining_s=None, came_from="")


def resolve_overdue(ctx: Context) -> Movement:
    reason = ctx.payload["reason"]
    if ctx.payload["decision"] == "abort":
        return apply_decision(ctx, ABORTED, reason=reason, came_from="")
    if ctx.payload["decision"] == "recover":
        return apply_decision(ctx, RECOVERY, reason=reason, came_from=OVERDUE)
    return apply_decision(ctx, ctx.record.came_from, ctx.payload["limit_s"], came_from="", reason=reason)


def resolve(ctx: Context) -> Movement:
    """Record one side's decision on a dispute. It takes effect when both sides agree; until then it can be changed.

    A dispute that began under an earlier version has no deadline, and gets one with the next decision.
    """
    record, payload = cast(Movement, ctx.record), ctx.payload
    decision = payload["decision"]
    name = "departure_decision" if ctx.issuer.authority == record.plan.departure else "destination_decision"
    changes: dict[str, Any] = {"reason": payload["reason"], name: decision}
    if has_seals_or_reason(ctx):  # new seals apply at once, whatever the final decision
        opened = record.found_open()
        becomes = REPLACED if applies_seals(ctx) else REMOVED
        seals = tuple(s.now(becomes) if s.id in opened else s for s in record.seals)
        changes["seals"] = (*seals, *apply_seals(ctx))
    changes.update(_with_extension(record, _unsealed_change(ctx)))
    if other_decision(ctx) != decision:
        if record.deadline_s is None:
            due_s = ceil_s(ctx.time_ms) + ctx.parameters.dispute_s
            changes["deadline_s"] = set_deadline(ctx.working, due_s, movement_key(record.plan.mrn))
        return record.amended(before=None, **changes)
    if decision == HANDED_OVER:
        return hand_over(ctx, **changes)
    return apply_decision(ctx, RETURNED, **changes)


# At the destination.


def arrive(ctx: Context) -> Movement:
    """Record the arrival and any delay. An empty vehicle has nothing to unload and is discharged at once."""
    record: Movement = ctx.record
    changes: dict[str, Any] = {"position": newest_position(ctx), "came_from": ""}
    known = gate_change(ctx)
    if record.state == OVERDUE:
        known["late_s"] = record.extension.late_s + (ctx.time_ms - record.since_ms) // 1000
    changes.update(_with_extension(record, known))
    if record.extension.empty:
        return apply_decision(ctx, DISCHARGED, guarantee_free_ms=ctx.time_ms, **changes)
    return apply_decision(ctx, ARRIVED, **changes)


def _seals_after_unloading(ctx: Context) -> tuple[Seal, ...]:
    found = {entry["id"]: entry["state"] for entry in ctx.payload.get("seals", ())}
    return tuple(s.now(_STATE_AFTER_UNLOADING[found[s.id]]) if s.state == INTACT else s for s in ctx.record.seals)


def unload(ctx: Context) -> Movement:
    """Record the unloading, and discharge the movement if the goods are as declared.

    If only some declarations are unloaded, the movement continues with the others.
    """
    record, payload = cast(Movement, ctx.record), ctx.payload
    seals = _seals_after_unloading(ctx)
    changes: dict[str, Any] = {}
    if "findings" in payload:
        changes["findings"] = (*record.findings, *payload["findings"])
    known: dict[str, Any] = {}
    if "not_weighed" in payload:
        known["not_weighed"] = record.extension.not_weighed + 1
    elif is_first_weighing(ctx):
        known["shares"] = allocate_mass(
            declarations_of(ctx), goods_g(ctx, payload["mass_g"]), ctx.parameters, record.plan.mrn
        )
    if is_partial_unloading(ctx):
        known.update(_unsealed_change(ctx))
        changes["plan"] = _without_declarations(record, payload["declarations"], UNLOADED, ctx.time_ms, known)
        changes.update(acceptance=None, loaded_mass_g=None, journey_ended_ms=None)
        changes["seals"] = (*map(_seal_after_resume, seals), *apply_seals(ctx))
        changes.update(_with_extension(record, known))
        return apply_decision(ctx, HANDED_OVER, record.plan.limit_to_destination_s, **changes)
    changes["seals"] = seals
    if payload["as_declared"]:
        changes.update(_with_extension(record, known))
        return apply_decision(ctx, DISCHARGED, guarantee_free_ms=ctx.time_ms, **changes)
    changes["stored_extension"] = amend_extension(record, counted_ms=ctx.time_ms, **known)
    return apply_decision(ctx, UNLOADED, reason=payload.get("note", ""), **changes)


def forward(ctx: Context) -> Movement:
    """Discharge a movement that continues to a third country, without unloading it or removing seals."""
    onward = ctx.payload["onward"]
    known = amend_extension(ctx.record, onward=OnwardTransit(onward["country"], onward["number"]))
    return apply_decision(ctx, DISCHARGED, guarantee_free_ms=ctx.time_ms, stored_extension=known)


def discrepancy(ctx: Context) -> Movement:
    record, payload = cast(Movement, ctx.record), ctx.payload
    found = tuple(
        UnloadingDifference(each["ucr"], each.get("hs", ""), each.get("mass_g", 0), each.get("missing", False))
        for each in payload.get("by_declaration", ())
    )
    changes: dict[str, Any] = {"findings": (*record.findings, *payload["findings"])}
    if found:
        changes["stored_extension"] = amend_extension(record, found=(*record.extension.found, *found))
    return apply_decision(ctx, DISCREPANCY, **changes)


def recover(ctx: Context) -> Movement:
    return apply_decision(ctx, RECOVERY, reason=ctx.payload["reason"], came_from=ctx.record.state)


def discharge(ctx: Context) -> Movement:
    return apply_decision(ctx, DISCHARGED, reason=ctx.payload["reason"], guarantee_free_ms=ctx.time_ms, came_from="")


# Returning goods.


def send_back(ctx: Context) -> Movement:
    """Send the goods back. The destination side keeps custody until the departure side has received them."""
    record, payload = cast(Movement, ctx.record), ctx.payload
    known: dict[str, Any] = {**_unsealed_change(ctx), "counted_ms": None}
    truck, vehicle = payload.get("truck", record.truck), payload.get("vehicle", record.vehicle)
    changes: dict[str, Any] = {}
    if vehicle != record.vehicle:
        changes.update(vehicle_since_ms=ctx.time_ms, loaded_mass_g=None)
        known["shares"] = shares_of(record)
    if truck != record.truck:
        before = tuple(each for each in record.former_trucks if each[0] != record.truck)
        until_ms = record.journey_ended_ms or ctx.time_ms
        changes["former_trucks"] = (*before, (record.truck, until_ms))[-MAX_FORMER_TRUCKS:]
    return apply_decision(
        ctx,
        SENT_BACK,
        reason=payload["reason"],
        seals=(*map(_seal_after_resume, record.seals), *apply_seals(ctx)),
        vehicle=vehicle,
        truck=truck,
        journey_ended_ms=None,
        stored_extension=amend_extension(record, **known),
        **changes,
    )


def take_back(ctx: Context) -> Movement:
    """Return custody and liability to the departure side and the carrier. The goods do not count as an exit.

    Differences from what was sent back become findings. Missing mass counts as exited, unless it is small enough to be
    explained, for example by fuel use.
    """
    record: Movement = ctx.record
    custody, plan = record.custody, record.plan
    found = {entry["id"]: entry["state"] for entry in ctx.payload["seals"]}
    findings = [f"seal {seal} {state}" for seal, state in sorted(found.items()) if state != INTACT]
    known: dict[str, Any] = {**gate_change(ctx), "handed_over": custody, "taken_back": reading(ctx)}
    mass_g, before_g = ctx.payload.get("mass_g"), weighed_last_g(record) or record.loaded_mass_g
    if mass_g is not None and before_g is not None and not ctx.parameters.mass_within_tolerance(mass_g, before_g):
        findings.append(f"mass differs by {mass_g - before_g} g")
        if (before_g - mass_g) * 1000 > before_g * ctx.parameters.explained_mass_permille:
            known.update(shares=_missing(shares_of(record), before_g - mass_g), not_back=True)
    reopen_declarations(ctx)
    return apply_decision(
        ctx,
        RETURNED,
        custody=Custody(plan.departure, plan.carrier, ctx.time_ms, ctx.statement.id),
        seals=tuple(s.now(found[s.id]) if s.state == INTACT else s for s in record.seals),
        findings=(*record.findings, *findings),
        stored_extension=amend_extension(record, **known),
    )


def _missing(shares: tuple[tuple[str, int], ...], missing_g: int) -> tuple[tuple[str, int], ...]:
    """Allocate missing mass to the declarations in reverse order, since they are filled from the first."""
    left = []
    for ucr, mass_g in reversed(shares):
        left.append((ucr, min(mass_g, missing_g)))
        missing_g -= left[-1][1]
    return tuple(each for each in reversed(left) if each[1])


def reopen_declarations(ctx: Context) -> None:
    """Reopen cleared declarations whose goods have come back.

    They then wait for the goods to leave again, or for customs of departure to state that they will not.
    """
    for ucr, _ in ctx.record.plan.declarations:
        declaration = cast(Declaration, load_declaration(ctx.working, ucr))
        if declaration.status == CLEARED:
            ctx.working.put(
                declaration_key(ucr), declaration.reopened(RELEASED, ctx.time_ms, ctx.statement.id, ctx.issuer.id)
            )


# Reports, which leave the state unchanged.


def seen(ctx: Context) -> Movement:
    """Record a sighting. After the handover, release the containers that were seen leaving.

    Before the handover the sighting is only recorded, and the movement keeps its containers.
    """
    record: Movement = ctx.record
    entry = Sighting(ctx.issuer.id, ctx.time_ms, ctx.statement.id)
    known: dict[str, Any] = {
        "sightings": append_bounded(record.extension.sightings, entry),
        "sighting_count": record.extension.sighting_count + 1,
    }
    if record.custody.authority == record.plan.destination and record.state != SENT_BACK:
        left = tuple(each for each in record.extension.containers_left if each in record.plan.containers)
        seen_now = tuple(each for each in ctx.payload.get("containers", ()) if each in record.plan.containers)
        known["containers_left"] = tuple(dict.fromkeys((*left, *seen_now)))
    after = record.amended(position=newest_position(ctx), stored_extension=amend_extension(record, **known))
    update_reservations(ctx.working, record, after)
    return after


# Undo, and movements that nobody decides on.


def undo(ctx: Context) -> Movement:
    """Restore the record as it was before the last decision, and record the correction.

    The deadline does not count the time for which the movement was held. Border reports received meanwhile are kept.
    """
    record: Movement = ctx.record
    key = movement_key(record.plan.mrn)
    if record.deadline_s is not None:
        cancel_deadline(ctx.working, record.deadline_s, key)
    before = restore_previous(record)
    entry = UndoneDecision(ctx.payload["statement"], ctx.issuer.id, ctx.payload["reason"], ctx.time_ms)
    changes: dict[str, Any] = {
        "journey_ended_ms": None if record.journey_ended_ms == record.since_ms else record.journey_ended_ms,
        "stored_extension": amend_extension(
            before,
            corrections=append_bounded(record.extension.corrections, entry),
            correction_count=record.extension.correction_count + 1,
        ),
    }
    on_the_road = before.state == STARTED or (before.state == OVERDUE and before.came_from == STARTED)
    if on_the_road and seen_at_border(before):
        changes.update(state=AT_BORDER, came_from="", deadline_s=None)
        changes.update(since_ms=ctx.time_ms, since_statement=ctx.statement.id, by=ctx.issuer.id)
    elif before.deadline_s is not None:
        now_s = ceil_s(ctx.time_ms)
        due_s = before.deadline_s if record.remaining_s is None else now_s + record.remaining_s
        changes["deadline_s"] = set_deadline(ctx.working, max(due_s, now_s), key)
    after = before.amended(**changes)
    update_reservations(ctx.working, record, after)
    return after


def give_up(ctx: Context) -> Movement:
    """End an abandoned movement and release its reservations. Custody and any debt stay where they are."""
    state = REFUSED if ctx.record.state in NOT_STARTED else ABORTED
    known = amend_extension(ctx.record, counted_ms=ctx.time_ms)
    return apply_decision(
        ctx, state, reason=ctx.payload["reason"], came_from="", remaining_s=None, stored_extension=known
    )


def count_as_over(ctx: Context) -> Movement:
    """Count the movement as ended in its declarations. Any debt stays with the side that has custody."""
    after = ctx.record.amended(stored_extension=amend_extension(ctx.record, counted_ms=ctx.time_ms))
    update_reservations(ctx.working, ctx.record, after)
    return cast(Movement, after)
