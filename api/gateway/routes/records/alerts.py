"""What a locked console may know over HTTP: that something waits for its officer, but not what."""

import asyncio
from collections.abc import Awaitable
from typing import Annotated

from fastapi import APIRouter
from fastapi.responses import Response
from pydantic import BaseModel

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.routes.callers import AlertedOfficer
from comity._api.gateway.routes.common import AUTHENTICATION, NO_STORE, GatewayDep, example, json_response, problems
from comity._api.gateway.routes.paging import page_tag
from comity._api.gateway.routes.records.citations import waiting_citations
from comity._api.gateway.routes.records.gates import gates_needing_a_person
from comity._api.gateway.routes.records.work import work_page
from comity._api.gateway.routes.reports.filters import POST_QUERY, checked_post
from comity._api.protocol.problems import Problem
from comity._contracts.queries.work import LISTINGS

# For each contract, and for the requests to erase.
ALERTS_MAX = 100
_SOURCE_TIMEOUT_S = 3

router = APIRouter(tags=["records"])


class Alert(BaseModel):
    """Something that waits. Its `revision` changes when it calls anew. Only a record has a contract and a state."""

    revision: str
    urgent: bool
    contract: str = ""
    state: str = ""


class AlertList(BaseModel):
    """It names no record, vehicle or firm."""

    alerts: list[Alert]


@router.get(
    "/v1/alerts",
    operation_id="listAlerts",
    summary="What waits for an officer, without its details",
    description=(
        "For officers of this gateway's authority. It covers the work queue, the gates that need a person, onward "
        "declarations and requests to erase. A token whose audience ends in `/alerts` is valid for this operation "
        "alone, so a locked console can keep such tokens."
    ),
    response_model=AlertList,
    responses={
        200: example({"alerts": [{"revision": "5f2c" * 8, "urgent": False, "contract": "escort", "state": "held"}]}),
        **problems(
            "bad_request", "bad_identifier", *AUTHENTICATION, "not_found", "validators_unreachable", "index_incomplete"
        ),
    },
)
async def list_alerts(gateway: GatewayDep, caller: AlertedOfficer, post: Annotated[str, POST_QUERY] = "") -> Response:
    post = await checked_post(gateway, post)
    sources = [_of_work(gateway, caller, contract, post) for contract in LISTINGS]
    sources += map(_unless_failing, (_of_gates(gateway, post), _of_citations(gateway), _of_erasures(gateway, caller)))
    alerts = [alert for found in await asyncio.gather(*sources) for alert in found]
    return json_response(AlertList(alerts=alerts).model_dump(), 200, NO_STORE)


async def _unless_failing(source: Awaitable[list[Alert]]) -> list[Alert]:
    """A source that needs the gateway's storage or another border's files must not silence the trucks."""
    try:
        return await asyncio.wait_for(source, _SOURCE_TIMEOUT_S)
    except Problem, StorageUnavailable, TimeoutError:
        return []


def _revision(gateway: Gateway, **facts: object) -> str:
    """The digest is keyed, so that nobody can test a guess of the facts."""
    return page_tag([facts], None, "alerts", gateway.cursors).strip('"')


async def _of_work(gateway: Gateway, caller: Principal, contract: str, post: str) -> list[Alert]:
    alerts: list[Alert] = []
    after: str | None = ""
    while after is not None and len(alerts) < ALERTS_MAX:
        rows, after = await work_page(gateway, caller, contract, post, after, ALERTS_MAX, needs_me=True)
        for row in rows:
            state, is_urgent = row["summary"]["state"], row["urgent"] or bool(row.get("hold"))
            tasks = [(task["event"], task["reason"]) for task in row["tasks"] if task["mine"]]
            since_ms = row["summary"].get("since_ms")
            revision = _revision(gateway, key=row["key"], state=[state, since_ms], tasks=tasks, is_urgent=is_urgent)
            alerts.append(Alert(revision=revision, urgent=is_urgent, contract=contract, state=state))
    return alerts


async def _of_gates(gateway: Gateway, post: str) -> list[Alert]:
    fields = ("terminal", "lane", "device", "why", "since_ms")
    return [
        Alert(revision=_revision(gateway, gate=[gate.get(name) for name in fields]), urgent=True)
        for gate in await gates_needing_a_person(gateway, post)
    ]


async def _of_citations(gateway: Gateway) -> list[Alert]:
    return [
        Alert(revision=_revision(gateway, citation=each.digest.hex()), urgent=each.result != "not_checked")
        for each in await waiting_citations(gateway)
    ]


async def _of_erasures(gateway: Gateway, caller: Principal) -> list[Alert]:
    requests, _ = await gateway.erasing.page(caller, "", 0, ALERTS_MAX, open_only=True)
    return [Alert(revision=_revision(gateway, erasure=each.number), urgent=False) for each in requests]
