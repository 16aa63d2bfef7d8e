"""This side's list of holds over HTTP, the preview of a lift, and the review of restored holds."""

from typing import Annotated

from fastapi import APIRouter, Query
from fastapi.responses import Response
from pydantic import BaseModel

from comity._api.gateway.holds.listing import list_holds
from comity._api.gateway.holds.orders import preview_lift, record_review
from comity._api.gateway.models.truck_holds import LiftPreview, TruckHoldList
from comity._api.gateway.routes.callers import OwnOfficer
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
)

_MARKS = {"complete": True, "current": True, "unreviewed_ms": None}
_PROBLEMS = problems(
    "bad_request", *AUTHENTICATION, "not_found", "overloaded", "storage_unavailable", "validators_unreachable"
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
        200: example({"trucks": [], "lane_stops": [], "unrecorded": [], "lifted": [], **_MARKS}),
        **_PROBLEMS,
    },
)
async def list_truck_holds(
    gateway: GatewayDep,
    caller: OwnOfficer,
    q: Annotated[str, Query(max_length=200, description="A plate, container or MRN, or a part of one.")] = "",
    lifted_days: Annotated[int, Query(ge=0, le=366, description="Also list the lifts of so many days.")] = 0,
) -> Response:
    return json_response(await list_holds(gateway.holds, q, lifted_days), 200, NO_STORE)


@router.get(
    "/v1/lanes/holds/lift",
    operation_id="previewLift",
    summary="What lifting some holds would do",
    description=(
        "For officers of this gateway's authority. It concerns the `holds`, or all those on the `movement`, or both. "
        "Show it to the officer, and give the ids that they choose to the order `release`. It changes nothing."
    ),
    response_model=LiftPreview,
    responses={200: example({"trucks": [], "complete": True, "current": True}), **_PROBLEMS},
)
async def get_lift_preview(
    gateway: GatewayDep,
    caller: OwnOfficer,
    movement: Annotated[str, Query(pattern="^([0-9A-Z]{18})?$", description="An MRN.")] = "",
    holds: Annotated[str, Query(max_length=6000, description="Ids of holds, separated by commas.")] = "",
) -> Response:
    return json_response(await preview_lift(gateway.holds, movement, holds.split(","), caller.id), 200, NO_STORE)


class ReviewedHolds(BaseModel):
    """The holds that were restored up to this time count as reviewed."""

    reviewed_ms: int


@router.post(
    "/v1/lanes/holds/review",
    operation_id="reviewRestoredHolds",
    summary="Say that the restored holds have been reviewed",
    description="For officers of this gateway's authority. It ends the condition `holds_restored`, and lifts nothing.",
    response_model=ReviewedHolds,
    responses={200: example({"reviewed_ms": 1}), **_PROBLEMS},
)
async def review_restored_holds(
    gateway: GatewayDep,
    caller: OwnOfficer,
    unreviewed_ms: Annotated[int, Query(ge=0, description="As in the list that you have reviewed.", examples=[1])],
) -> Response:
    await record_review(gateway.holds, caller.id, unreviewed_ms)
    return json_response({"reviewed_ms": unreviewed_ms}, headers=NO_STORE)
