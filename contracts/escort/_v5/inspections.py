"""Turns an inspection or a control that found something into a finding, in any phase of the movement."""

from __future__ import annotations

from typing import cast

from comity.contracts.escort._v5.crossing import INSPECTION, adverse_inspections
from comity.contracts.escort._v5.queries import is_in_force
from comity.contracts.escort._v5.settlement import commit
from comity.contracts.escort.record import Movement, load_movement, movement_key
from comity.contracts.escort.v3 import exception_effects as v3
from comity.contracts.escort.v4._draft import MovementDraft, RecordContext
from comity.contracts.escort.v4._readings import find, find_violations
from comity.contracts.kernel.machine import Context


def take_up_inspections(draft: MovementDraft) -> None:
    """Open a finding for each adverse inspection result that has none. Version 1 of `document` opens none itself."""
    find_violations(draft, adverse_inspections(draft))


def report_inspection(ctx: Context, mrn: str) -> None:
    """Let a movement take up the inspection result that this statement issues.

    The movement does not name the statement, which would bring the inspection's details into every party's certificate.
    """
    if not is_in_force(ctx.working):
        return
    record = cast(Movement, load_movement(ctx.working, mrn))
    draft = MovementDraft(RecordContext(ctx.working, ctx.parameters, ctx.time_ms, record))
    draft.event, draft.by, draft.authority = INSPECTION, ctx.issuer.id, ctx.issuer.authority
    take_up_inspections(draft)
    if draft.new_steps:
        ctx.working.put(movement_key(mrn), commit(draft))


def control(ctx: Context) -> Movement:
    record = v3.control(ctx)
    if ctx.payload.get("result") != "findings":
        return record
    draft = MovementDraft(ctx, record)
    find(draft, INSPECTION, ctx.payload["control"], seen="findings")
    return commit(draft)
