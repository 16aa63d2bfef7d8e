"""Turns an inspection or a control that found something into a finding, under `Rules.inspections_open_findings`.

### Inspections

An inspection's result applies only to the load that was inspected. So a movement has a `load_number`, which rises when
its vehicle, containers, declarations or confirmed mass change, or a customs seal ends. Note that number when you
inspect, and give it to `comity document issue` as `--load`. Without it, the result is of the load at the time of
signing.

If a truck needs an inspection, its present load must have passed one. An inspection that finds something opens a
finding, whether or not it was required. So does one whose `mass_g`, the mass of the goods without the vehicle, differs
from the record.
"""

from typing import cast

from comity._contracts.escort.base.records import record_control
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record import Movement, load_movement, movement_key
from comity._contracts.escort.rules.commit import commit
from comity._contracts.escort.rules.crossing import adverse_inspections
from comity._contracts.escort.rules.draft import MovementDraft, RecordContext, Terms
from comity._contracts.escort.rules.findings import open_finding, open_findings_for
from comity._contracts.escort.rules.quantities import agrees
from comity._contracts.escort.timeline import GRAMS, PLANNED
from comity._contracts.escort.versions import Rules, rules_in_force
from comity._contracts.kernel.machine import Context


def take_up_inspections(draft: MovementDraft) -> None:
    """Open a finding for each adverse inspection result that has none. Version 1 of `document` opens none itself."""
    if draft.rules.inspections_open_findings:
        open_findings_for(draft, adverse_inspections(draft))


def _compare_weighing(draft: MovementDraft, inspection: Terms) -> None:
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
            authority = draft.authority if draft.may_change_facts else draft.custodian
            open_finding(draft, FindingKind.MASS, expected=expected_g, seen=seen_g, authority=authority)
            return


def report_inspection(ctx: Context, mrn: str, inspection: Terms) -> None:
    """Let a movement take up the inspection result that this statement issues.

    The movement does not name the statement, which would bring the inspection's details into every party's certificate.
    """
    rules = rules_in_force(ctx.working)
    if rules is None or not rules.inspections_open_findings:
        return
    record = cast(Movement, load_movement(ctx.working, mrn))
    draft = MovementDraft(rules, RecordContext(ctx.working, ctx.parameters, ctx.time_ms, record))
    draft.event, draft.by, draft.authority = "inspection", ctx.issuer.id, ctx.issuer.authority
    take_up_inspections(draft)
    if "mass_g" in inspection:
        _compare_weighing(draft, inspection)
    if draft.new_steps:
        ctx.working.put(movement_key(mrn), commit(draft))


def control(rules: Rules, ctx: Context) -> Movement:
    record = record_control(ctx)
    if ctx.payload.get("result") != "findings" or not rules.inspections_open_findings:
        return record
    draft = MovementDraft(rules, ctx, record)
    open_finding(draft, FindingKind.INSPECTION, ctx.payload["control"], seen="findings")
    return commit(draft)
