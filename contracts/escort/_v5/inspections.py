"""Turns an inspection or a control that found something into a finding, in any phase of the movement."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, cast

from comity.contracts.escort._v5.crossing import INSPECTION, adverse_inspections
from comity.contracts.escort._v5.queries import is_in_force
from comity.contracts.escort._v5.reports import has_vehicle
from comity.contracts.escort._v5.settlement import commit
from comity.contracts.escort.record import Movement, load_movement, movement_key
from comity.contracts.escort.timeline import GRAMS, PLANNED
from comity.contracts.escort.v3 import exception_effects as v3
from comity.contracts.escort.v4._draft import MovementDraft, RecordContext
from comity.contracts.escort.v4._quantities import agrees
from comity.contracts.escort.v4._readings import find, find_violations
from comity.contracts.kernel.machine import Context


def take_up_inspections(draft: MovementDraft) -> None:
    """Open a finding for each adverse inspection result that has none. Version 1 of `document` opens none itself."""
    find_violations(draft, adverse_inspections(draft))


def _compare_weighing(draft: MovementDraft, inspection: Mapping[str, Any]) -> None:
    """Open a mass finding if an inspection weighed the present load, and the record has another mass."""
    timeline, measure, seen_g = draft.timeline, draft.timeline.measure(GRAMS), inspection["mass_g"]
    if inspection["load"] != timeline.supplement.load_number or (measure is None and timeline.phase == PLANNED):
        return
    tare_g = draft.extension.tare_g or timeline.assumed_tare_g or 0
    known = (measure.latest, measure.reference) if measure else (sum(lot.mass_g for lot in draft.aboard()),)
    # Clients of version 1 may state the mass with the vehicle. That is no difference, unless the inspector says so.
    with_vehicle = (inspection["method"], inspection["result"]) != ("weighing", "differs")
    for expected_g in known:
        if with_vehicle and agrees(draft, GRAMS, seen_g - tare_g, expected_g, tare_g):
            continue
        if not agrees(draft, GRAMS, seen_g, expected_g, tare_g):
            reporter = draft.authority
            draft.authority = reporter if has_vehicle(timeline, reporter) else timeline.custody[-1].authority
            find(draft, "mass", "", expected_g, seen_g)
            draft.authority = reporter
            return


def report_inspection(ctx: Context, mrn: str, inspection: Mapping[str, Any]) -> None:
    """Let a movement take up the inspection result that this statement issues.

    The movement does not name the statement, which would bring the inspection's details into every party's certificate.
    """
    if not is_in_force(ctx.working):
        return
    record = cast(Movement, load_movement(ctx.working, mrn))
    draft = MovementDraft(RecordContext(ctx.working, ctx.parameters, ctx.time_ms, record))
    draft.event, draft.by, draft.authority = INSPECTION, ctx.issuer.id, ctx.issuer.authority
    take_up_inspections(draft)
    if "mass_g" in inspection:
        _compare_weighing(draft, inspection)
    if draft.new_steps:
        ctx.working.put(movement_key(mrn), commit(draft))


def control(ctx: Context) -> Movement:
    record = v3.control(ctx)
    if ctx.payload.get("result") != "findings":
        return record
    draft = MovementDraft(ctx, record)
    find(draft, INSPECTION, ctx.payload["control"], seen="findings")
    return commit(draft)
