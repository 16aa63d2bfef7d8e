"""Inspection results. Each is of one load, and a result or a mass that differs opens a finding on its movement."""

from dataclasses import replace

from comity._contracts.document.payloads import CONFORMS
from comity._contracts.document.rules.targets import reject
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import load_movement
from comity._contracts.escort.rules.inspections import report_inspection
from comity._contracts.escort.timeline import NO_SUPPLEMENT, Supplement
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents.record import VALID, OfficialDocument
from comity._ledger.cbor import encode


def _inspected_load(ctx: Context) -> Supplement:
    movement = load_movement(ctx.working, ctx.payload["mrn"])
    return NO_SUPPLEMENT if movement is None else timeline_of(movement).supplement


@refuses(Outcome.INSPECTED_LOAD_DIFFERS)
def inspected_load_is_current(ctx: Context) -> Outcome | None:
    """An inspection names no load that the movement has not had. One that found nothing names the present load."""
    inspection = ctx.payload.get("inspection", {})
    if "load" not in inspection:
        return None
    named, present = inspection["load"], _inspected_load(ctx).load_number
    if named == present or (named < present and inspection["result"] != CONFORMS):
        return None
    ctx.detail = f"inspection.load: expected {present}, got {named}"
    return Outcome.INSPECTED_LOAD_DIFFERS


@refuses(Outcome.INSPECTION_NOT_WAIVABLE)
def inspection_can_be_relied_on(ctx: Context) -> Outcome | None:
    """It is a valid inspection of that movement, by that method, that found nothing; and no waiver is recorded yet."""
    record: OfficialDocument = ctx.record
    inspection = record.details().get("inspection")
    if inspection is None or record.state != VALID or record.waived:
        return Outcome.INSPECTION_NOT_WAIVABLE
    expected = (record.mrn, inspection["method"])
    if (ctx.payload["mrn"], ctx.payload["method"]) != expected:
        return reject(ctx, Outcome.INSPECTION_NOT_WAIVABLE, f"mrn and method: expected {' and '.join(expected)}")
    if inspection["result"] != CONFORMS:
        return reject(ctx, Outcome.INSPECTION_NOT_WAIVABLE, f"its result is {inspection['result']}")
    return None


def record_inspection(ctx: Context, record: OfficialDocument) -> OfficialDocument:
    """Store which load a new inspection result is about, and report it to its movement."""
    if "inspection" not in ctx.payload:
        return record
    load = _inspected_load(ctx)
    signed_before = (ctx.statement.iat_s + ctx.parameters.iat_skew_soft_s) * 1000 < load.load_changed_ms
    inspection = {"load": load.load_number - signed_before, **ctx.payload["inspection"]}
    record = replace(record, content=encode({**record.details(), "inspection": inspection}))
    ctx.working.put(record.key(record.subject), record)  # the movement reads it
    report_inspection(ctx, record.mrn, inspection)
    return record
