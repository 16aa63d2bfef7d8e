"""Effects of `escort` versions 1 and 2: how each event changes the movement record and its indexes.

An effect never rejects a statement, because the guards of its transition have already passed.
`contracts.escort.history.v1_2.contract` lists the invariants that every effect must preserve.
"""

from dataclasses import replace
from typing import Any, cast

from comity._contracts.declaration.record import declaration_key, load_declaration
from comity._contracts.escort.base.positions import newest_fix
from comity._contracts.escort.base.records import MAX_INCIDENTS_KEPT
from comity._contracts.escort.history.v1_2 import guards as guard
from comity._contracts.escort.incidents import ABORTED as CONSEQUENCE_ABORTED
from comity._contracts.escort.incidents import HELD as CONSEQUENCE_HELD
from comity._contracts.escort.incidents import INCIDENTS_2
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
    LOADED,
    MISSING,
    OFFERED,
    OVERDUE,
    PLANNED,
    RECOVERY,
    REFUSED,
    REMOVED,
    REPLACED,
    RETURNED,
    SEALED,
    STARTED,
    UNLOADED,
    Movement,
    container_key,
    movement_key,
    seal_key,
)
from comity._contracts.escort.record_parts import Custody, GateReading, IncidentReport, Plan, Seal
from comity._contracts.kernel.deadlines import cancel_deadline, ceil_s, set_deadline
from comity._contracts.kernel.machine import Context, ContractBug
from comity._contracts.kernel.working_set import WorkingSet

# Helpers shared by the effects.


def _enter_state(ctx: Context, state: str, **changes: Any) -> Movement:
    record: Movement = ctx.record
    return record.amended(
        state=state,
        since_ms=ctx.time_ms,
        since_statement=ctx.statement.id,
        by=ctx.issuer.id,
        **changes,
    )


def _deadline(ctx: Context, limit_s: int | None) -> int | None:
    """Cancel the active deadline, and set a new one `limit_s` from now unless that is None."""
    record: Movement = ctx.record
    key = movement_key(record.plan.mrn)
    if record.deadline_s is not None:
        cancel_deadline(ctx.working, record.deadline_s, key)
    if limit_s is None:
        return None
    return set_deadline(ctx.working, ceil_s(ctx.time_ms) + limit_s, key)


def _free_containers(working: WorkingSet, plan: Plan) -> None:
    for container in plan.containers:
        working.put(container_key(container), None)


def _count_open(working: WorkingSet, plan: Plan, step: int, exits: int = 0) -> None:
    """Update each declaration's counts of open movements and exits. Open movements protect it from changes."""
    for ucr, _ in plan.declarations:
        declaration = load_declaration(working, ucr)
        if declaration is None:
            raise ContractBug(f"movement {plan.mrn} refers to a declaration that does not exist: {ucr}")
        movements_open, exited = declaration.movements_open + step, declaration.exits + exits
        working.put(declaration_key(ucr), declaration.amended(movements_open=movements_open, exits=exited))


def _count_ended(ctx: Context) -> None:
    """Count the movement as ended, and as an exit if custody had passed to the destination side."""
    record: Movement = ctx.record
    _count_open(ctx.working, record.plan, -1, int(record.custody.authority == record.plan.destination))


def _ended_on_the_way(ctx: Context, state: str, **changes: Any) -> Movement:
    """End a movement that has started but was not unloaded."""
    plan = ctx.record.plan
    _free_containers(ctx.working, plan)
    _count_ended(ctx)
    return _enter_state(ctx, state, deadline_s=_deadline(ctx, None), remaining_s=None, came_from="", **changes)


def _handed_over(ctx: Context, **changes: Any) -> Movement:
    plan = ctx.record.plan
    return _enter_state(
        ctx,
        HANDED_OVER,
        custody=Custody(plan.destination, plan.receiver, ctx.time_ms, ctx.statement.id),
        deadline_s=_deadline(ctx, plan.limit_to_destination_s),
        **changes,
    )


def _discharged(ctx: Context, **changes: Any) -> Movement:
    record: Movement = ctx.record
    if record.state in (ARRIVED, DISCREPANCY) or record.came_from == DISCREPANCY:  # otherwise it is already counted
        _count_ended(ctx)
    return _enter_state(ctx, DISCHARGED, guarantee_free_ms=ctx.time_ms, came_from="", **changes)


def _new_seals(ctx: Context, mrn: str) -> tuple[Seal, ...]:
    seals = []
    for entry in ctx.payload.get("seals", ()):
        ctx.working.put(seal_key(entry["id"]), (mrn,))
        seals.append(
            Seal(entry["id"], entry["class"], entry.get("container"), entry.get("device"), INTACT, ctx.issuer.id)
        )
    return tuple(seals)


def _reading(ctx: Context) -> GateReading:
    return GateReading(
        seals=tuple((entry["id"], entry["state"]) for entry in ctx.payload["seals"]),
        mass_g=ctx.payload["mass_g"],
        by=ctx.issuer.id,
        time_ms=ctx.time_ms,
        statement=ctx.statement.id,
    )


# Effects.


def plan(ctx: Context) -> Movement:
    payload, mrn = ctx.payload, ctx.statement.sub
    declarations = [cast(Any, load_declaration(ctx.working, ucr)) for ucr in payload["declarations"]]
    for container in payload["containers"]:
        ctx.working.put(container_key(container), (mrn,))
    planned = Plan(
        mrn=mrn,
        departure=ctx.issuer.authority,
        destination=declarations[0].partner,
        carrier=payload["carrier"],
        receiver=payload["receiver"],
        declarations=tuple((declaration.ucr, declaration.version) for declaration in declarations),
        containers=tuple(payload["containers"]),
        exit_post=payload["exit_post"],
        entry_post=payload["entry_post"],
        route=tuple(payload["route"]),
        corridor_m=payload["corridor_m"],
        limit_to_border_s=payload["limit_to_border_s"],
        limit_to_destination_s=payload["limit_to_destination_s"],
        planned_ms=ctx.time_ms,
        planned_statement=ctx.statement.id,
    )
    return Movement(
        plan=planned,
        state=PLANNED,
        since_ms=ctx.time_ms,
        since_statement=ctx.statement.id,
        by=ctx.issuer.id,
        custody=Custody(planned.departure, planned.carrier, ctx.time_ms, ctx.statement.id),
        truck=payload["truck"],
        vehicle=payload["vehicle"],
    )


def load(ctx: Context) -> Movement:
    return _enter_state(ctx, LOADED, loaded_mass_g=ctx.payload["mass_g"])


def seal(ctx: Context) -> Movement:
    return _enter_state(ctx, SEALED, seals=_new_seals(ctx, ctx.record.plan.mrn))


def start(ctx: Context) -> Movement:
    _count_open(ctx.working, ctx.record.plan, 1)
    return _enter_state(ctx, STARTED, deadline_s=_deadline(ctx, ctx.record.plan.limit_to_border_s))


def refuse_start(ctx: Context) -> Movement:
    _free_containers(ctx.working, ctx.record.plan)
    return _enter_state(ctx, REFUSED, reason=ctx.payload["reason"])


def reach_border(ctx: Context) -> Movement:
    """Record that the truck or the gate reported the border. The second report, in either order, changes the state."""
    record: Movement = ctx.record
    by_truck = record.truck == ctx.issuer.id
    changes = {
        "truck_at_border_ms" if by_truck else "gate_at_border_ms": ctx.time_ms,
        "position": newest_fix(ctx),
    }
    other = record.gate_at_border_ms if by_truck else record.truck_at_border_ms
    if other is None:
        return record.amended(**changes)
    return _enter_state(ctx, AT_BORDER, deadline_s=_deadline(ctx, None), **changes)


def offer(ctx: Context) -> Movement:
    return _enter_state(ctx, OFFERED, offer=_reading(ctx), deadline_s=_deadline(ctx, ctx.parameters.offer_lapse_s))


def accept(ctx: Context) -> Movement:
    return _handed_over(ctx, acceptance=_reading(ctx))


def accept_with_differences(ctx: Context) -> Movement:
    return _enter_state(
        ctx,
        DISPUTED,
        acceptance=_reading(ctx),
        differences=guard.differences(ctx),
        deadline_s=_deadline(ctx, None),
    )


def refuse_handover(ctx: Context) -> Movement:
    return _enter_state(ctx, AT_BORDER, reason=ctx.payload["reason"], offer=None, deadline_s=_deadline(ctx, None))


def resolve(ctx: Context) -> Movement:
    """Record one side's decision on a dispute. It takes effect when both sides agree; until then it can be changed."""
    record: Movement = ctx.record
    decision, reason = ctx.payload["decision"], ctx.payload["reason"]
    name = "departure_decision" if ctx.issuer.authority == record.plan.departure else "destination_decision"
    changes: dict[str, Any] = {"reason": reason, name: decision}
    if "seals" in ctx.payload:  # new seals apply at once, whatever the final decision
        opened = record.found_open()
        seals = tuple(replace(s, state=REPLACED) if s.id in opened else s for s in record.seals)
        changes["seals"] = (*seals, *_new_seals(ctx, record.plan.mrn))
    if guard.other_decision(ctx) != decision:
        return record.amended(**changes)
    if decision == HANDED_OVER:
        return _handed_over(ctx, **changes)
    return _ended_on_the_way(ctx, RETURNED, **changes)


def turn_back(ctx: Context) -> Movement:
    """Turn the truck back at the border. The goods stay with the side that has custody."""
    return _ended_on_the_way(ctx, RETURNED, reason=ctx.payload["reason"])


def arrive(ctx: Context) -> Movement:
    return _enter_state(ctx, ARRIVED, position=newest_fix(ctx), deadline_s=_deadline(ctx, None))


def unload(ctx: Context) -> Movement:
    """Record the unloading, and discharge the movement at once if the goods are as declared."""
    _free_containers(ctx.working, ctx.record.plan)
    found = {entry["id"]: entry["state"] for entry in ctx.payload.get("seals", ())}
    becomes = {INTACT: REMOVED, BROKEN: BROKEN, MISSING: MISSING}
    seals = tuple(s.now(becomes[found[s.id]]) if s.state == INTACT else s for s in ctx.record.seals)
    if ctx.payload["as_declared"]:
        return _discharged(ctx, seals=seals)
    return _enter_state(ctx, UNLOADED, seals=seals, reason=ctx.payload.get("note", ""))


def discrepancy(ctx: Context) -> Movement:
    return _enter_state(ctx, DISCREPANCY, findings=tuple(ctx.payload["findings"]))


def recover(ctx: Context) -> Movement:
    return _enter_state(ctx, RECOVERY, reason=ctx.payload["reason"], came_from=ctx.record.state)


def discharge(ctx: Context) -> Movement:
    return _discharged(ctx, reason=ctx.payload["reason"])


def incident(ctx: Context) -> Movement:
    record: Movement = ctx.record
    code, sealed = ctx.payload["code"], ctx.payload.get("seal")
    rule = INCIDENTS_2[code]
    vehicle = ctx.payload.get("vehicle")
    report = IncidentReport(code, rule.consequence, sealed, ctx.issuer.id, ctx.time_ms, ctx.statement.id, vehicle)
    changes: dict[str, Any] = {
        "incidents": (*record.incidents, report)[-MAX_INCIDENTS_KEPT:],
        "incident_count": record.incident_count + 1,
        "position": newest_fix(ctx),
    }
    if rule.breaks_seal:
        changes["seals"] = tuple(replace(s, state=BROKEN) if s.id == sealed else s for s in record.seals)
    if rule.changes_vehicle:
        changes["vehicle_changed"] = True
    if rule.consequence == CONSEQUENCE_ABORTED:
        return _ended_on_the_way(ctx, ABORTED, reason=rule.meaning, **changes)
    if rule.consequence == CONSEQUENCE_HELD:
        left_s = None if record.deadline_s is None else record.deadline_s - ceil_s(ctx.time_ms)
        changes.update(came_from=record.state, remaining_s=left_s, deadline_s=_deadline(ctx, None))
        return _enter_state(ctx, HELD, **changes)
    return record.amended(**changes)


def resume(ctx: Context) -> Movement:
    record: Movement = ctx.record
    state, remaining_s, payload = record.came_from, record.remaining_s, ctx.payload
    seals = tuple(replace(s, state=REPLACED) if s.state == BROKEN else s for s in record.seals)
    changes: dict[str, Any] = {}
    if guard.vehicle_changes(ctx):  # the old vehicle's seals and the offer no longer apply
        seals = tuple(replace(s, state=REMOVED) if s.state == INTACT else s for s in seals)
        changes["loaded_mass_g"] = payload.get("mass_g", record.loaded_mass_g)
        if state == OFFERED:
            state, remaining_s = AT_BORDER, None
            changes["offer"] = None
    if "containers" in payload:
        changes["plan"] = _replace_containers(ctx)
    return _enter_state(
        ctx,
        state,
        came_from="",
        remaining_s=None,
        deadline_s=_deadline(ctx, remaining_s),
        seals=(*seals, *_new_seals(ctx, record.plan.mrn)),
        vehicle=guard.resuming_vehicle(ctx),
        truck=payload.get("truck", record.truck),
        vehicle_changed=False,
        **changes,
    )


def _replace_containers(ctx: Context) -> Plan:
    plan: Plan = ctx.record.plan
    _free_containers(ctx.working, plan)
    for container in ctx.payload["containers"]:
        ctx.working.put(container_key(container), (plan.mrn,))
    return replace(plan, containers=tuple(ctx.payload["containers"]))


def abort(ctx: Context) -> Movement:
    return _ended_on_the_way(ctx, ABORTED, reason=ctx.payload["reason"])


def resolve_overdue(ctx: Context) -> Movement:
    reason = ctx.payload["reason"]
    if ctx.payload["decision"] == "abort":
        return _ended_on_the_way(ctx, ABORTED, reason=reason)
    if ctx.payload["decision"] == "recover":
        return _ended_on_the_way(ctx, RECOVERY, reason=reason).amended(came_from=OVERDUE)
    deadline_s = _deadline(ctx, ctx.payload["limit_s"])
    return _enter_state(ctx, ctx.record.came_from, came_from="", deadline_s=deadline_s, reason=reason)
