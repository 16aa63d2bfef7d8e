"""Effects of `escort` version 3 for planning, loading, the road and the border.

Decisions go through `apply_decision`, which saves the undo data and updates the containers and declarations. A plan and
an expired deadline (`apply_expiry`) cannot be undone. Reports, such as positions, change neither containers nor
declarations.
"""

from dataclasses import replace
from typing import Any, cast

from comity._contracts.escort.base.guards import new_seals, reports_for_truck
from comity._contracts.escort.base.positions import is_implausible_fix, newest_position
from comity._contracts.escort.base.records import amend_extension, gate_change, new_record
from comity._contracts.escort.encoding import encode_undo_data
from comity._contracts.escort.history.v3.guards import declarations_of, differences, goods_g
from comity._contracts.escort.record import (
    ABORTED,
    ARRIVED,
    AT_BORDER,
    DISCHARGED,
    DISPUTED,
    HANDED_OVER,
    INTACT,
    LOADED,
    OFFERED,
    OVERDUE,
    PLANNED,
    RECOVERY,
    REFUSED,
    REPLACED,
    RETURNED,
    SEALED,
    STARTED,
    Movement,
    container_key,
    movement_key,
    seal_key,
)
from comity._contracts.escort.record_parts import Custody, GateReading, Plan, Seal, SubstituteReport, append_bounded
from comity._contracts.escort.reservations import NOT_STARTED, allocate_mass, remaining_mass_g, update_reservations
from comity._contracts.kernel.container_types import typical_tare_g
from comity._contracts.kernel.deadlines import cancel_deadline, ceil_s, set_deadline
from comity._contracts.kernel.machine import DEADLINE, Context, DeadlineContext

KEEP_DEADLINE = -1  # as `limit_s`: leave the active deadline unchanged
# States that end the truck's journey, whatever happens to the movement afterwards.
_ENDS = frozenset((ARRIVED, DISCHARGED, RETURNED, ABORTED, RECOVERY))
# These events are corrected by sending them again, not by an undo.
_REPEATABLE = frozenset(("escort.load", "escort.seal", "escort.reach_border"))


def apply_decision(ctx: Context, state: str, limit_s: int | None = None, **changes: Any) -> Movement:
    """Move the record to `state`, save the undo data, and update containers and declarations.

    `limit_s` sets a new deadline from now. None cancels the deadline, and `KEEP_DEADLINE` leaves it unchanged.
    """
    record: Movement = ctx.record
    key = movement_key(record.plan.mrn)
    if limit_s != KEEP_DEADLINE:
        if record.deadline_s is not None:
            cancel_deadline(ctx.working, record.deadline_s, key)
        due_s = None if limit_s is None else set_deadline(ctx.working, ceil_s(ctx.time_ms) + limit_s, key)
        changes["deadline_s"] = due_s
    if state in _ENDS and record.journey_ended_ms is None:
        changes["journey_ended_ms"] = ctx.time_ms
    changes.update(state=state, since_ms=ctx.time_ms, since_statement=ctx.statement.id, by=ctx.issuer.id)
    # A transfer of custody cannot be undone: only the new holder can return it. Repeatable events need no undo.
    irreversible = "custody" in changes or ctx.statement.kind in _REPEATABLE
    changes["before"] = None if irreversible else encode_undo_data(record, changes)
    after = record.amended(**changes)
    update_reservations(ctx.working, record, after)
    return after


def reading(ctx: Context) -> GateReading:
    return GateReading(
        seals=tuple((entry["id"], entry["state"]) for entry in ctx.payload["seals"]),
        mass_g=ctx.payload.get("mass_g"),
        by=ctx.issuer.id,
        time_ms=ctx.time_ms,
        statement=ctx.statement.id,
    )


def apply_seals(ctx: Context) -> tuple[Seal, ...]:
    """Create the new seals of a statement, and index each by its number."""
    seals = []
    for entry in new_seals(ctx):
        ctx.working.put(seal_key(entry["id"]), (ctx.statement.sub,))
        seals.append(
            Seal(entry["id"], entry["class"], entry.get("container"), entry.get("device"), INTACT, ctx.issuer.id)
        )
    return tuple(seals)


# Planning, loading, sealing, starting.


def plan(ctx: Context) -> Movement:
    record = new_record(ctx)
    for container in record.plan.containers:
        ctx.working.put(container_key(container), (record.plan.mrn,))
    return record


_LOAD_EXTENSION_FIELDS = frozenset(("tare_g", "container_types", "not_weighed", "mass_reason"))


def _shares_of_load(ctx: Context) -> tuple[tuple[str, int], ...]:
    """Allocate a loading to the declarations. The result is empty if one declaration takes the whole weighed load."""
    payload, mrn, declarations = ctx.payload, ctx.record.plan.mrn, declarations_of(ctx)
    mass_g = payload.get("mass_g")
    if mass_g is None:
        estimate_g = payload.get("estimate_g")
        return allocate_mass(
            declarations, None if estimate_g is None else (estimate_g, estimate_g), ctx.parameters, mrn
        )
    no_tare = "tare_g" not in payload and ctx.record.extension.tare_g is None
    if no_tare and len(declarations) == 1 and mass_g <= remaining_mass_g(declarations[0], mrn):
        return ()  # the common case
    shares = allocate_mass(declarations, goods_g(ctx, mass_g), ctx.parameters, mrn)
    tare_g = payload.get("tare_g", ctx.record.extension.tare_g) or 0
    return () if len(shares) == 1 and shares[0][1] == mass_g - tare_g else shares


def load(ctx: Context) -> Movement:
    """Record the loading. A repeated report replaces the previous one, even after the start.

    The tare masses of the vehicle and the containers are kept unless the statement gives new ones.
    """
    record, payload = cast(Movement, ctx.record), ctx.payload
    changes: dict[str, Any] = {"loaded_mass_g": payload.get("mass_g")}
    shares = _shares_of_load(ctx)
    if shares or record.stored_extension is not None or not _LOAD_EXTENSION_FIELDS.isdisjoint(payload):
        changes["stored_extension"] = amend_extension(
            record,
            tare_g=payload.get("tare_g", record.extension.tare_g),
            containers_g=sum(map(typical_tare_g, payload.get("container_types", ()))) or record.extension.containers_g,
            shares=shares,
            not_weighed=record.extension.not_weighed + ("not_weighed" in payload),
            mass_reason=payload.get("mass_reason", ""),
        )
    state = LOADED if record.state == PLANNED else record.state
    return apply_decision(ctx, state, KEEP_DEADLINE, **changes)


def seal(ctx: Context) -> Movement:
    record: Movement = ctx.record
    before = tuple(each.now(REPLACED) if each.state == INTACT else each for each in record.seals)
    changes: dict[str, Any] = {"seals": (*before, *apply_seals(ctx))}
    unsealed = ctx.payload.get("unsealed", "")
    if unsealed != record.extension.unsealed:
        changes["stored_extension"] = amend_extension(record, unsealed=unsealed)
    return apply_decision(ctx, SEALED, **changes)


def start(ctx: Context) -> Movement:
    """Start the movement, and reserve its containers again if the plan had expired."""
    for container in ctx.record.plan.containers:
        if ctx.working.row(container_key(container)) != (ctx.record.plan.mrn,):
            ctx.working.put(container_key(container), (ctx.record.plan.mrn,))
    return apply_decision(ctx, STARTED, ctx.record.plan.limit_to_border_s)


def refuse_start(ctx: Context) -> Movement:
    guarantee = ctx.record.extension.guarantee is not None
    changes = {"guarantee_free_ms": ctx.time_ms} if guarantee else {}
    return apply_decision(ctx, REFUSED, reason=ctx.payload["reason"], **changes)


def reroute(ctx: Context) -> Movement:
    """Change the border posts. A movement that was already at the border returns to `started`."""
    record, payload = cast(Movement, ctx.record), ctx.payload
    before = record.plan
    route_plan = replace(
        before,
        exit_post=payload["exit_post"],
        entry_post=payload["entry_post"],
        route=tuple(payload.get("route", before.route)),
    )
    posts = (before.exit_post, before.entry_post)
    changes: dict[str, Any] = {
        "plan": route_plan,
        "reason": payload["reason"],
        "stored_extension": amend_extension(
            record, former_posts=append_bounded(record.extension.former_posts, posts), stood_in=()
        ),
    }
    if record.state in NOT_STARTED:
        return apply_decision(ctx, record.state, **changes)
    changes.update(came_from="", truck_at_border_ms=None, gate_at_border_ms=None)
    return apply_decision(ctx, STARTED, payload["limit_s"], **changes)


# The road and the border.


def reach_border(ctx: Context) -> Movement:
    """Record that the truck or the gate reported the border. Both must report, unless the vehicle has no computer.

    An overdue movement also reaches the border. The delay is recorded, and its consequences are decided separately.
    """
    record: Movement = ctx.record
    party = "truck" if reports_for_truck(ctx) else "gate"
    name = f"{party}_at_border_ms"
    changes: dict[str, Any] = {name: getattr(record, name) or ctx.time_ms, "position": newest_position(ctx)}
    known = gate_change(ctx)
    if record.extension.stood_in or "in_place_of" in ctx.payload:
        others = tuple(each for each in record.extension.stood_in if each.party != party)
        stand_in = (
            (SubstituteReport(party, ctx.issuer.id, ctx.payload["reason"]),) if "in_place_of" in ctx.payload else ()
        )
        known["stood_in"] = (*others, *stand_in)
    if is_implausible_fix(ctx, at_post=True):
        known["odd_fixes"] = record.extension.odd_fixes + 1
    truck_is_there = party == "truck" or record.truck_at_border_ms is not None or not record.truck
    gate_is_there = party == "gate" or record.gate_at_border_ms is not None
    reached = truck_is_there and gate_is_there and record.state in (STARTED, OVERDUE)
    if reached and record.state == OVERDUE:
        known["late_s"] = record.extension.late_s + (ctx.time_ms - record.since_ms) // 1000
    if known:
        changes["stored_extension"] = amend_extension(record, **known)
    return apply_decision(ctx, AT_BORDER, came_from="", **changes) if reached else record.amended(**changes)


def _weighing_changes(ctx: Context) -> dict[str, Any]:
    """Return the record changes for a weighing: count a skipped one, and allocate the first one to the declarations."""
    record, mass_g = cast(Movement, ctx.record), ctx.payload.get("mass_g")
    known: dict[str, Any] = {}
    if "not_weighed" in ctx.payload:
        known["not_weighed"] = record.extension.not_weighed + 1
    elif mass_g is not None and record.extension.shares and record.loaded_mass_g is None:
        known["shares"] = allocate_mass(declarations_of(ctx), goods_g(ctx, mass_g), ctx.parameters, record.plan.mrn)
    if "mass_reason" in ctx.payload:
        known["mass_reason"] = ctx.payload["mass_reason"]
    return {"stored_extension": amend_extension(record, **known)} if known else {}


def offer(ctx: Context) -> Movement:
    return apply_decision(ctx, OFFERED, ctx.parameters.offer_lapse_s, offer=reading(ctx), **_weighing_changes(ctx))


def hand_over(ctx: Context, **changes: Any) -> Movement:
    """Transfer custody and liability. An empty vehicle without a second leg is discharged at once."""
    route_plan: Plan = ctx.record.plan
    changes["custody"] = Custody(route_plan.destination, route_plan.receiver, ctx.time_ms, ctx.statement.id)
    if not route_plan.limit_to_destination_s:
        return apply_decision(ctx, DISCHARGED, guarantee_free_ms=ctx.time_ms, **changes)
    return apply_decision(ctx, HANDED_OVER, route_plan.limit_to_destination_s, **changes)


def accept(ctx: Context) -> Movement:
    return hand_over(ctx, acceptance=reading(ctx), **_weighing_changes(ctx))


def accept_with_differences(ctx: Context) -> Movement:
    found = {"acceptance": reading(ctx), "differences": differences(ctx), **_weighing_changes(ctx)}
    return apply_decision(ctx, DISPUTED, ctx.parameters.dispute_s, **found)


def refuse_handover(ctx: Context) -> Movement:
    return apply_decision(ctx, AT_BORDER, reason=ctx.payload["reason"], offer=None)


def turn_back(ctx: Context) -> Movement:
    """Turn the truck back at the border. The goods stay with the side that has custody."""
    return apply_decision(ctx, RETURNED, reason=ctx.payload["reason"])


# Expired deadlines.


def apply_expiry(lapse: DeadlineContext, **changes: Any) -> Movement:
    record: Movement = lapse.record
    if lapse.rule.to in _ENDS and record.journey_ended_ms is None:
        changes["journey_ended_ms"] = lapse.time_ms
    after = record.amended(
        state=lapse.rule.to,
        since_ms=lapse.time_ms,
        since_statement=None,
        by=DEADLINE,
        reason=lapse.rule.reason,
        deadline_s=None,
        before=None,
        **changes,
    )
    update_reservations(lapse.working, record, after)
    return after


def overdue(lapse: DeadlineContext) -> Movement:
    """Mark the movement overdue, and keep its previous state for the next report or decision."""
    return apply_expiry(lapse, came_from=lapse.record.state)


def offer_lapses(lapse: DeadlineContext) -> Movement:
    return apply_expiry(lapse, came_from="", offer=None)


def dispute_lapses(lapse: DeadlineContext) -> Movement:
    return apply_expiry(lapse, came_from="")
