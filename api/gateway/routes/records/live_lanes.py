"""The live lanes over HTTP: lanes report, officers watch and give orders, and carriers fetch their instructions."""

import hashlib
import json
import secrets
from typing import Annotated, Any, cast

from fastapi import APIRouter, Header, Path, Request
from fastapi.responses import Response
from pydantic import BaseModel

from comity._api.documents.attachments.kinds import PHOTO, check_photo
from comity._api.gateway.access.audiences import OWN_OFFICERS
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.files.storage.threads import read_for_lanes, write_for_lanes
from comity._api.gateway.holds import follower
from comity._api.gateway.holds.alarms import take_over_holds
from comity._api.gateway.holds.listing import remember_freed_trips
from comity._api.gateway.holds.orders import give_order, set_hold
from comity._api.gateway.models import lanes as models
from comity._api.gateway.models.examples import EXAMPLE_MRN
from comity._api.gateway.routes.callers import MovementViewer, OwnOfficer, OwnTerminal
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    read_body,
    read_model,
    validate_identifier,
)
from comity._api.gateway.routes.records.gates import Told, at_post
from comity._api.gateway.routes.records.yard_reports import take_yard_report
from comity._api.gateway.routes.remote_state import evaluate
from comity._api.gateway.routes.reports.filters import PostDep
from comity._api.gateway.routes.subjects import MrnInPath
from comity._api.protocol.lanes import MAX_LIVE_PHOTO_BYTES
from comity._api.protocol.problems import Problem
from comity._contracts.escort.base.guards import may_act_on_route
from comity._contracts.escort.record import Movement, load_movement
from comity._contracts.kernel.identifiers import parse_mrn
from comity._contracts.kernel.machine import Issuer
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.proofs.expected_trucks import plate_rows
from comity._contracts.queries.lists import UNDER_WAY
from comity._contracts.registry.record import load_participant
from comity._contracts.registry.terminal_steps import CUSTOMS_STEPS
from comity._ledger.errors import Malformed

MAX_STATUS_BYTES = 4 * 1024 * 1024
MAX_ORDER_BYTES = 8 * 1024
_REPETITION_S = 10

router = APIRouter(tags=["gates"])
PhotoInPath = Annotated[str, Path(pattern=models.SHA256_PATTERN, description="Its SHA-256.", examples=["5c1d" * 16])]
_READING = ("bad_request", *AUTHENTICATION, "not_found", "overloaded", "storage_unavailable", "validators_unreachable")
_WRITING = (*_READING, "too_large", "body_too_slow")
_LANE = {"terminal": "kz/bakhty/exit-1", "lane": "Exit 1"}
_STATE: dict[str, Any] = {
    "step": "offer",
    "side_exit": "Bay A",
    "unconfirmed_barrier": False,
    "devices": [{"name": "front", "fault": ""}],
    "trucks": [],
    "results": {},
}
_ORDER = {"visit": 1_795_312_800_123, "movement": EXAMPLE_MRN, "order": "aside"}
_JPEG = {PHOTO.media_type: {"schema": {"type": "string", "format": "binary"}, "example": "ffd8ffe0… (binary)"}}


def _body(model: type[BaseModel], value: dict[str, Any]) -> dict[str, Any]:
    schema = model.model_json_schema()
    parts = schema.pop("$defs", {})

    def inlined(node: Any) -> Any:
        if isinstance(node, list):
            return [inlined(each) for each in node]
        if not isinstance(node, dict):
            return node
        found = parts[node["$ref"].rpartition("/")[2]] if "$ref" in node else node
        return {name: inlined(each) for name, each in found.items()}

    content = {"application/json": {"schema": inlined(schema), "example": value}}
    return {"requestBody": {"required": True, "content": content}}


@router.put(
    "/v1/lanes/status",
    operation_id="reportLaneStatus",
    summary="Report a lane's state, and fetch its orders",
    description=(
        "For terminals of this gateway's authority. It changes nothing on the ledger. A yard gets only the holds on "
        "the trips that it may see."
    ),
    openapi_extra=_body(models.LaneStatus, {"lane": _LANE["lane"], "now_ms": 1_795_312_830_000, **_STATE}),
    response_model=models.LaneAnswer,
    responses={
        200: example({"orders": [{"id": "5c1d" * 4, "by": "kz-kgd/officer", **_ORDER}], "wanted_photos": []}),
        **problems(*_WRITING, "may_not_pass"),
    },
)
async def report_lane_status(request: Request, gateway: GatewayDep, caller: OwnTerminal) -> Response:
    status = await read_model(request, models.LaneStatus, MAX_STATUS_BYTES)
    # The lane may just have read a statement that holds its truck.
    is_current = await gateway.ledger_holds.is_current(follower.CATCH_UP_TIMEOUT_S)
    if not is_current and not status.heeds_current:
        # With a status of 503, a lane of 0.13.0 would assume an outage, and open for a pass.
        raise Problem("may_not_pass", "this gateway is still reading the log, and may lack holds")
    answer = await (take_yard_report if caller.is_yard else _take_customs_report)(gateway, caller, status)
    if gateway.pool.best_status() is None:
        answer["cut_off"] = True
    return json_response(answer | {"current": is_current}, 200, NO_STORE)


async def _take_customs_report(gateway: Gateway, caller: Principal, status: models.LaneStatus) -> dict[str, Any]:
    answer = await write_for_lanes(gateway.lane_board.report, caller.id, status.model_dump())
    unknown_here = [hold for hold in status.other_holds if hold.id not in answer["lifted"]]
    # A terminal without steps counts as customs. If it says itself that it takes no step of theirs, it is believed.
    may_hold_everywhere = bool(caller.steps) or status.step in CUSTOMS_STEPS
    if may_hold_everywhere and await take_over_holds(gateway.holds, caller, unknown_here):
        # The truck may stand in this very lane, behind another tractor.
        answer = await write_for_lanes(gateway.lane_board.report, caller.id, status.model_dump())
    return answer


@router.get(
    "/v1/lanes/status",
    operation_id="listLiveLanes",
    summary="Each lane with its truck, its devices, and the trucks that stand aside",
    description=(
        "This is the live view behind the console's page of lanes, for officers of this gateway's authority. A truck "
        "stands aside when it has left by the side exit to wait for an officer. The filter `post` never hides a lane "
        "that was enrolled without a post."
    ),
    response_model=models.LiveLanes,
    responses={
        200: example({"lanes": [{**_LANE, **_STATE, "age_ms": 412, "silent": False}]}),
        **problems(*_READING, "bad_identifier"),
    },
)
async def list_live_lanes(gateway: GatewayDep, caller: OwnOfficer, post: PostDep = "") -> Response:
    lanes = await read_for_lanes(gateway.lane_board.lanes)
    return json_response({"lanes": await at_post(gateway, lanes, post) if post else lanes}, 200, NO_STORE)


@router.post(
    "/v1/lanes/orders",
    operation_id="orderLane",
    summary="Give a lane an order about one visit",
    description=(
        "For officers of this gateway's authority. The lane's `results` then say whether it was carried out. "
        "`close_alarm` holds the `truck` at once, at every lane of this side. It takes a `movement` as a confirmed "
        "`truck`. `release` with a `truck` needs no lane, and lifts the holds of alarms on exactly that name. "
        "With `holds` it needs none either. `hold` with a `truck` and no lane holds that plate, even without a trip. "
        "Give each order an `Idempotency-Key`, because a proxy may repeat it. Without one, an order other than `hold` "
        "counts as a repetition if its token and body were seen in the last 10 to 20 seconds."
    ),
    openapi_extra=_body(models.OrderRequest, {**_LANE, **_ORDER}),
    response_model=models.OrderReceipt,
    responses={200: example({"id": "5c1d" * 4}), **problems(*_WRITING, "bad_identifier", "recall_unsettled")},
)
async def order_lane(
    request: Request,
    gateway: GatewayDep,
    caller: OwnOfficer,
    idempotency_key: Annotated[str, Header(max_length=128, description="A random text that names this order.")] = "",
) -> Response:
    given = await read_model(request, models.OrderRequest, MAX_ORDER_BYTES)
    order = given.model_dump(include={"visit", "movement", "order"}) | {"by": caller.id}
    if given.reason:
        order["reason"] = given.reason
    if given.holds is not None:
        if given.order != "release" or given.truck:
            raise Problem("bad_request", "holds: expected only with release, and without a truck")
        order["holds"] = given.holds
    keys = [idempotency_key or secrets.token_hex(16)]
    # Placing a hold twice does no harm, but dropping one that follows a lift would.
    if not idempotency_key and given.order != "hold":
        period = int(gateway.access.now_s // _REPETITION_S)
        keys = [f"{request.headers.get('authorization')} {each}" for each in (period - 1, period)]
    # A key that is used again for another order, or by another officer, must not swallow that order.
    ids = [hashlib.sha256(json.dumps([caller.id, key, given.model_dump()]).encode()).hexdigest()[:16] for key in keys]
    receipts = [await read_for_lanes(gateway.lane_board.receipt, order_id) for order_id in ids]
    receipt = next(filter(None, receipts), None) or await give_order(gateway.holds, given, order, ids[-1])
    if given.order == "release":
        await remember_freed_trips(gateway.holds)
    return json_response(receipt, 200, NO_STORE)


async def _movement_to_hold(gateway: Gateway, mrn: str) -> Movement:
    validate_identifier(parse_mrn, mrn)
    record = await evaluate(gateway, lambda working, _: load_movement(working, mrn))
    if record is None:
        raise Problem("not_found")
    return record


@router.put(
    "/v1/movements/{mrn}/hold",
    operation_id="setTruckHold",
    summary="Place or lift this side's hold on a truck",
    description=(
        "An officer of this gateway's authority uses it to keep a truck from passing this side's lanes. The hold is "
        "stored at the gateway and not on the ledger, so it works while the other side is unreachable. An officer's "
        "signed incident `customs_hold` also places such a hold, and a signed `resume` lifts it, once the ledger has "
        "accepted them. No statement lifts the hold of a `recall`. `held: false` lifts every hold on the trip, or none."
    ),
    openapi_extra=_body(models.HoldRequest, {"held": True}),
    response_model=models.HoldState,
    responses={200: example({"held": True}), **problems(*_WRITING, "bad_identifier", "recall_unsettled")},
)
async def set_truck_hold(mrn: MrnInPath, request: Request, gateway: GatewayDep, caller: OwnOfficer) -> Response:
    record = await _movement_to_hold(gateway, mrn)
    wanted = await read_model(request, models.HoldRequest, MAX_ORDER_BYTES)
    await set_hold(gateway.holds, record, wanted, caller.id)
    return json_response({"held": wanted.held}, 200, NO_STORE)


@router.put(
    "/v1/lanes/photos/{sha256}",
    operation_id="putLanePhoto",
    summary="Upload a photo of a stopped truck",
    description="For the terminal whose last report names the photo.",
    openapi_extra={"requestBody": {"required": True, "content": _JPEG}},
    response_model=Told,
    responses={200: example({"told": True}), **problems(*_WRITING, "bad_attachment", "attachment_differs")},
)
async def put_lane_photo(sha256: PhotoInPath, request: Request, gateway: GatewayDep, caller: OwnTerminal) -> Response:
    photo = await read_body(request, MAX_LIVE_PHOTO_BYTES)
    try:
        check_photo(photo)
    except Malformed as error:
        raise Problem("bad_attachment", str(error)) from error
    await write_for_lanes(gateway.lane_board.keep_photo, caller.id, sha256, photo)
    return json_response({"told": True}, 200, NO_STORE)


@router.get(
    "/v1/lanes/photos/{sha256}",
    operation_id="getLanePhoto",
    summary="A photo of a truck that is stopped now",
    description="For officers of this gateway's authority.",
    response_class=Response,
    responses={200: {"description": "OK", "content": _JPEG}, **problems(*_READING)},
)
async def get_lane_photo(sha256: PhotoInPath, gateway: GatewayDep, caller: OwnOfficer) -> Response:
    photo = await read_for_lanes(gateway.lane_board.photo, sha256)
    return Response(photo, 200, {**NO_STORE, "X-Content-Type-Options": "nosniff"}, media_type=PHOTO.media_type)


@router.get(
    "/v1/movements/{mrn}/instructions",
    operation_id="listInstructions",
    summary="What the lanes of this gateway's authority tell a truck now",
    description=(
        "For the movement's carriers and its truck, and for officers of this gateway's authority. Ask the side at "
        "whose lane the truck stands, and follow only that lane. If the answer has no instruction, the truck must not "
        "take that as permission to go."
    ),
    response_model=models.Instructions,
    responses={
        200: example({"instructions": [{**_LANE, "action": "aside", "place": "Bay A", "age_ms": 412}]}),
        **problems(*_READING, "bad_identifier"),
    },
)
async def list_instructions(mrn: MrnInPath, gateway: GatewayDep, caller: MovementViewer) -> Response:
    lanes = await read_for_lanes(gateway.lane_board.lanes)

    def instructions(working: WorkingSet, _: object) -> list[dict[str, Any]]:
        record = load_movement(working, mrn)
        if record is None:
            raise Problem("not_found")
        if caller.id not in (record.plan.carrier, record.plan.receiver, record.truck):
            OWN_OFFICERS.require(caller, gateway.config.authority)
        return [
            {name: lane[name] for name in ("terminal", "lane", "age_ms")}
            | {"action": truck["action"], "place": truck["place"] if truck["action"] == "aside" else ""}
            for lane in lanes
            for truck in lane["trucks"]
            if truck["action"] and _is_truck_of(record, truck) and _is_on_route(working, lane["terminal"], record)
        ]

    return json_response({"instructions": await evaluate(gateway, instructions)}, 200, NO_STORE)


def _is_truck_of(record: Movement, truck: dict[str, Any]) -> bool:
    """A lane that cannot read the record names only the plate. That counts while the movement is under way."""
    if truck["movement"]:
        return bool(truck["movement"] == record.plan.mrn)
    return record.state in UNDER_WAY and truck["vehicle"] in (each["id"] for each in plate_rows([record]))


def _is_on_route(working: WorkingSet, terminal: str, record: Movement) -> bool:
    lane = load_participant(working, terminal)
    return lane is not None and may_act_on_route(cast(Issuer, lane), record)
