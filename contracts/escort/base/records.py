"""Creates a movement's record, and notes gates and controls in it."""

from collections.abc import Mapping
from typing import Any, cast

from comity._contracts.declaration.record import load_declaration
from comity._contracts.escort.base.guards import destination_of
from comity._contracts.escort.record import PLANNED, Movement
from comity._contracts.escort.record_parts import (
    EMPTY_EXTENSION,
    Control,
    Custody,
    Guarantee,
    MovementExtension,
    Plan,
    append_bounded,
)
from comity._contracts.escort.timeline import Timeline
from comity._contracts.kernel.machine import TERMINAL, Context

MAX_INCIDENTS_KEPT = 16
_PLAN_EXTENSION_FIELDS = frozenset(("empty", "tare_g", "manned", "priority", "guarantee"))


def new_record(ctx: Context, timeline: Timeline | None = None) -> Movement:
    """Return the record of a planned movement, without writing anything."""
    payload, mrn = ctx.payload, ctx.statement.sub
    declarations = [cast(Any, load_declaration(ctx.working, ucr)) for ucr in payload["declarations"]]
    planned = Plan(
        mrn=mrn,
        departure=ctx.issuer.authority,
        destination=destination_of(ctx),
        carrier=payload["carrier"],
        receiver=payload.get("receiver", payload["carrier"]),
        declarations=tuple((declaration.ucr, declaration.version) for declaration in declarations),
        containers=tuple(payload["containers"]),
        exit_post=payload["exit_post"],
        entry_post=payload["entry_post"],
        route=tuple(payload["route"]),
        corridor_m=payload["corridor_m"],
        limit_to_border_s=payload["limit_to_border_s"],
        limit_to_destination_s=payload.get("limit_to_destination_s", 0),
        planned_ms=ctx.time_ms,
        planned_statement=ctx.statement.id,
    )
    known = None if _PLAN_EXTENSION_FIELDS.isdisjoint(payload) else _extension_of_plan(payload)
    return Movement(
        plan=planned,
        state=PLANNED,
        since_ms=ctx.time_ms,
        since_statement=ctx.statement.id,
        by=ctx.issuer.id,
        custody=Custody(planned.departure, planned.carrier, ctx.time_ms, ctx.statement.id),
        truck=payload.get("truck", ""),
        vehicle=payload["vehicle"],
        stored_extension=known,
        timeline=timeline,
    )


def _extension_of_plan(payload: Mapping[str, Any]) -> MovementExtension | None:
    guarantee = payload.get("guarantee")
    known = MovementExtension(
        empty=payload.get("empty", False),
        manned=payload.get("manned", False),
        priority=payload.get("priority", ""),
        guarantee=None
        if guarantee is None
        else Guarantee(guarantee["reference"], guarantee["amount"], guarantee["currency"]),
        tare_g=payload.get("tare_g"),
    )
    return known if known != EMPTY_EXTENSION else None


def amend_extension(record: Movement, **changes: Any) -> MovementExtension | None:
    """Return the record extension with these changes, or None if all its fields then have default values."""
    known = record.extension.amended(**changes)
    # All defaults are falsy, so one truthy change makes the comparison unnecessary.
    return known if any(changes.values()) or known != EMPTY_EXTENSION else None


def gate_change(ctx: Context) -> dict[str, Any]:
    """Return the change that records the signing terminal as a gate. It keeps read access even after an undo."""
    gates = ctx.record.extension.gates
    if TERMINAL not in ctx.issuer.roles or ctx.issuer.id in gates:
        return {}
    return {"gates": append_bounded(gates, ctx.issuer.id)}


def record_control(ctx: Context) -> Movement:
    record, payload = cast(Movement, ctx.record), ctx.payload
    result = payload.get("result", "not done")
    entry = Control(payload["control"], result, ctx.issuer.id, ctx.time_ms, ctx.statement.id)
    controls, count = append_bounded(record.extension.controls, entry), record.extension.control_count + 1
    return record.amended(stored_extension=amend_extension(record, controls=controls, control_count=count))
