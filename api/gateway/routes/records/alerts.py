"""What a locked console may know over HTTP: since when each thing has waited for its officer, and nothing else."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from typing import Annotated

from fastapi import APIRouter
from fastapi.responses import Response
from pydantic import BaseModel

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.routes.callers import AlertedOfficer
from comity._api.gateway.routes.common import AUTHENTICATION, NO_STORE, GatewayDep, example, json_response, problems
from comity._api.gateway.routes.records.citations import waiting_citations
from comity._api.gateway.routes.records.gates import gates_needing_a_person
from comity._api.gateway.routes.records.work import work_page
from comity._api.gateway.routes.reports.filters import POST_QUERY, checked_post
from comity._api.protocol.problems import Problem
from comity._contracts.queries.work import LISTINGS

# For each contract, and for the requests to erase.
ALERTS_MAX = 100

router = APIRouter(tags=["records"])


class Alert(BaseModel):
    """Something that has waited for the officer since this time."""

    since_ms: int
    urgent: bool


class AlertList(BaseModel):
    """It names no record, vehicle or firm."""

    alerts: list[Alert]


@router.get(
    "/v1/alerts",
    operation_id="listAlerts",
    summary="Since when each thing has waited for an officer",
    description=(
        "For officers of this gateway's authority. It covers the work queue, the gates that need a person, onward "
        "declarations and requests to erase. A token whose audience ends in `/alerts` is valid for this operation "
        "alone, so a locked console can keep such tokens."
    ),
    response_model=AlertList,
    responses={
        200: example({"alerts": [{"since_ms": 1_795_312_800_123, "urgent": True}]}),
        **problems(
            "bad_request", "bad_identifier", *AUTHENTICATION, "not_found", "validators_unreachable", "index_incomplete"
        ),
    },
)
async def list_alerts(gateway: GatewayDep, caller: AlertedOfficer, post: Annotated[str, POST_QUERY] = "") -> Response:
    post = await checked_post(gateway, post)
    queues = await asyncio.gather(*(_of_work(gateway, caller, contract, post) for contract in LISTINGS))
    alerts = [alert for queue in queues for alert in queue]
    # These need the gateway's storage or another border's files, whose failure must not silence the trucks.
    with suppress(Problem):
        alerts += await _of_gates(gateway, post)
    with suppress(Problem):
        alerts += await _of_citations(gateway)
    with suppress(Problem):
        alerts += await _of_erasures(gateway, caller)
    return json_response(AlertList(alerts=alerts).model_dump(), 200, NO_STORE)


async def _of_work(gateway: Gateway, caller: Principal, contract: str, post: str) -> list[Alert]:
    alerts: list[Alert] = []
    after: str | None = ""
    while after is not None and len(alerts) < ALERTS_MAX:
        rows, after = await work_page(gateway, caller, contract, post, after, ALERTS_MAX, needs_me=True)
        alerts += [Alert(since_ms=row["since_ms"], urgent=row["urgent"] or bool(row.get("hold"))) for row in rows]
    return alerts


async def _of_gates(gateway: Gateway, post: str) -> list[Alert]:
    return [Alert(since_ms=gate["since_ms"], urgent=True) for gate in await gates_needing_a_person(gateway, post)]


async def _of_citations(gateway: Gateway) -> list[Alert]:
    waiting = await waiting_citations(gateway)
    return [Alert(since_ms=each.record.lodged_ms, urgent=each.result != "not_checked") for each in waiting]


async def _of_erasures(gateway: Gateway, caller: Principal) -> list[Alert]:
    requests, _ = await gateway.erasing.page(caller, "", 0, ALERTS_MAX, open_only=True)
    return [Alert(since_ms=each.at_s * 1000, urgent=False) for each in requests]
