"""Decides which rows of the work queue an officer can leave to a machine or a colleague.

### What the queue leaves out

The console's queue leaves out these steps, whereas `comity queue` lists everything:

| step | it appears when |
| --- | --- |
| a [routine step](docs/reference/routine-steps.md) | the connector refuses or samples it, or has stopped |
| a routine unloading | also when the truck is not weighed out four hours after its arrival |
| a loading that a lane will sign | the plan is older than `plan_lapse_s`, or no such lane reports |
| another step of a lane | the truck has an obstacle or has waited `offer_lapse_s`, or no such lane reports |
| a dispute over a plate that the other side has read | it has lasted `offer_lapse_s`, or a ruling is proposed |
| a second answer to your own first one | never |
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, cast

from fastapi import APIRouter, Request
from fastapi.responses import Response
from pydantic import Field

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.files.notices import Notice, NoticeRules
from comity._api.gateway.files.storage.threads import in_storage_thread
from comity._api.gateway.models.examples import EXAMPLE_MRN
from comity._api.gateway.models.records import Model
from comity._api.gateway.records.summaries import Found
from comity._api.gateway.routes.callers import OwnSystem
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    read_model,
)
from comity._api.gateway.routes.records.gates import Told
from comity._api.gateway.routes.remote_state import evaluate
from comity._api.protocol.problems import Problem
from comity._api.protocol.routine import MAX_REASON_CHARS, MAX_RECORDS_LEFT_TO_OFFICERS, MAX_ROUTINE_REPORT_BYTES
from comity._contracts.escort.base.guards import may_act_on_route
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.machine import OFFICER, Issuer
from comity._contracts.kernel.parameters import Parameters
from comity._contracts.registry.record import decode_participant, participant_key

router = APIRouter(tags=["records"])

ROUTINE_REPORTS = NoticeRules("routine", 30.0, 64, 1, "too many connectors report their routine steps")
# A lane reports only the last of its steps.
_STEPS_OF_LANE = {"seal": ("load", "seal"), "offer": ("reach_border", "offer")}


class UnplannedReason(Model):
    cause: str = Field(max_length=MAX_REASON_CHARS, description="Selects the message that the carrier is shown.")
    subject: str = Field(max_length=MAX_REASON_CHARS, description="The declaration, receiver or plate concerned.")
    detail: str = Field(max_length=MAX_REASON_CHARS, description="Shown only to customs and auditors.")


class RoutineReport(Model):
    steps: list[str] = Field(max_length=8, description="The routine steps that the connector takes.")
    left: list[str] = Field(
        max_length=MAX_RECORDS_LEFT_TO_OFFICERS, description="The records that it leaves to officers."
    )
    unplanned: dict[str, UnplannedReason] = Field({}, description="By the key of a request, why it is not planned.")


def _report_schema() -> dict[str, Any]:
    """Return the schema without local references, which would not resolve inside the OpenAPI document."""
    schema = RoutineReport.model_json_schema()
    schema["properties"]["unplanned"]["additionalProperties"] = schema.pop("$defs")["UnplannedReason"]
    return schema


_BODY = {
    "schema": _report_schema(),
    "example": {"steps": ["start"], "left": [f"escort/{EXAMPLE_MRN}"]},
}


@router.put(
    "/v1/routine",
    operation_id="reportRoutine",
    summary="Report which steps a connector takes without officers",
    description=(
        "A connector of this gateway's authority calls this, so that officers are not asked to do what it is about to "
        "do itself. `/v1/work?needs_me=true` then omits those steps, except for the records in `left`. A carrier's "
        "trip request shows in `not_planned` why the connector has not planned it. A report expires after 30 seconds, "
        "so it must be repeated."
    ),
    openapi_extra={"requestBody": {"required": True, "content": {"application/json": _BODY}}},
    response_model=Told,
    responses={
        200: example({"told": True}),
        **problems(
            "bad_request",
            *AUTHENTICATION,
            "not_found",
            "too_large",
            "body_too_slow",
            "overloaded",
            "storage_unavailable",
            "validators_unreachable",
        ),
    },
)
async def report_routine(request: Request, gateway: GatewayDep, caller: OwnSystem) -> Response:
    report = await read_model(request, RoutineReport, MAX_ROUTINE_REPORT_BYTES)
    notice = Notice(caller.id, caller.id, gateway.access.now_s, report.model_dump())
    await in_storage_thread(gateway.notices.put, ROUTINE_REPORTS, notice)
    return json_response({"told": True}, 200, NO_STORE)


@dataclass(frozen=True)
class QueueFilter:
    """`lanes` has the last step and the terminal of each lane that reports now."""

    officer: Principal
    connectors: Sequence[dict[str, list[str]]]
    lanes: Sequence[tuple[str, Issuer]]
    parameters: Parameters
    now_ms: int

    def needs_officer(self, row: dict[str, Any], record: object) -> bool:
        if row["urgent"] or row.get("obstacles") or row.get("hold") or row.get("set_aside_in"):
            return True
        return not all(self._is_for_others(task, row["key"], record) for task in row["tasks"] if task["mine"])

    def _is_for_others(self, task: dict[str, Any], key: str, record: object) -> bool:
        step = task["events"][0]
        if any(step in report["steps"] and key not in report["left"] for report in self.connectors):
            return True
        if not isinstance(record, Movement):
            return False
        if task["code"] == "second_answer":
            timeline = timeline_of(record)
            awaiting = timeline.supplement.additions.awaiting_second
            return {found.answered_by for found in timeline.findings if found.number in awaiting} == {self.officer.id}
        limit_s = self.parameters.plan_lapse_s if step == "load" else self.parameters.offer_lapse_s
        if self.now_ms - max(record.since_ms, record.truck_at_border_ms or 0) >= limit_s * 1000:
            return False
        if step in ("resolve", "rule"):
            return self._is_plate_read_abroad(record)
        fitting = (terminal for last, terminal in self.lanes if step in _STEPS_OF_LANE.get(last, (last,)))
        return any(may_act_on_route(terminal, record) for terminal in fitting)

    def _is_plate_read_abroad(self, record: Movement) -> bool:
        findings = timeline_of(record).open_findings()
        if not findings or timeline_of(record).proposals:
            return False
        plates = (FindingKind.VEHICLE, FindingKind.TRAILER)
        return all(finding.kind in plates and finding.authority != self.officer.authority for finding in findings)


async def rows_needing(
    gateway: Gateway, caller: Principal, rows: list[dict[str, Any]], found: Sequence[Found]
) -> list[dict[str, Any]]:
    """Return the rows on which the caller must act. In doubt, these are all."""
    if not rows or OFFICER not in caller.roles or caller.authority != gateway.config.authority:
        return rows
    now_s = gateway.access.now_s
    try:
        reports = await in_storage_thread(gateway.notices.all, ROUTINE_REPORTS, now_s)
        live = [lane for lane in await in_storage_thread(gateway.lane_board.lanes) if not lane["silent"]]
    except Problem:
        return rows
    steps = {(lane["step"], participant_key(lane["terminal"])) for lane in live}
    terminals = await gateway.pool.records(sorted({key for _, key in steps})) if steps else {}
    issuers = gateway.unreadable.map(terminals, decode_participant)
    lanes = [(step, cast(Issuer, issuers[key])) for step, key in steps if key in issuers]
    parameters = await evaluate(gateway, lambda _, in_force: in_force)
    queue = QueueFilter(caller, [report.content for report in reports], lanes, parameters, int(now_s * 1000))
    pairs = {key: (row, record) for row, (key, record, _) in zip(rows, found, strict=True)}
    is_needed = gateway.unreadable.map(pairs, lambda pair: queue.needs_officer(*pair))
    return [row for row in rows if is_needed.get(row["key"], True)]
