"""This side's list of holds over HTTP."""

from __future__ import annotations

from typing import Annotated

from fastapi import APIRouter, Query
from fastapi.responses import Response

from comity._api.gateway.holds.listing import list_holds
from comity._api.gateway.models.truck_holds import TruckHoldList
from comity._api.gateway.routes.callers import OwnOfficer
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
)

router = APIRouter(tags=["gates"])


@router.get(
    "/v1/lanes/holds",
    operation_id="listTruckHolds",
    summary="The trucks that this side holds, and the holds that it has lifted",
    description=(
        "For officers of this gateway's authority. It says who placed each hold, when and why, and includes plates "
        "without a trip. It also answers without the ledger. To lift holds, give their ids to the order `release`."
    ),
    response_model=TruckHoldList,
    responses={
        200: example({"trucks": [], "lane_stops": [], "unrecorded": [], "lifted": [], "complete": True}),
        **problems(
            "bad_request", *AUTHENTICATION, "not_found", "overloaded", "storage_unavailable", "validators_unreachable"
        ),
    },
)
async def list_truck_holds(
    gateway: GatewayDep,
    caller: OwnOfficer,
    q: Annotated[str, Query(max_length=200, description="A plate, container or MRN, or a part of one.")] = "",
    lifted_days: Annotated[int, Query(ge=0, le=366, description="Also list the lifts of so many days.")] = 0,
) -> Response:
    return json_response(await list_holds(gateway, q, lifted_days), 200, NO_STORE)
