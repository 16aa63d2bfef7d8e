"""Gate alerts over HTTP: bridges report vehicles and devices that need a person, and their authority lists them.

Alerts do not affect the ledger.
"""

from typing import Annotated, Any

from fastapi import APIRouter, Path, Request
from fastapi.responses import Response
from pydantic import BaseModel, ConfigDict, Field
from starlette.convertors import StringConvertor, register_url_convertor

from comity._api.gateway.core import Gateway
from comity._api.gateway.files.storage.threads import read_for_lanes, write_for_lanes
from comity._api.gateway.models.examples import EXAMPLE_MRN
from comity._api.gateway.models.records import Model
from comity._api.gateway.queries import fetch_corridor
from comity._api.gateway.routes.callers import OwnOfficerOrSystem, OwnTerminalOrTruck
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    read_model,
)
from comity._api.gateway.routes.reports.filters import PostDep
from comity._api.protocol.problems import Problem
from comity._contracts.escort.record import decode_movement, movement_key
from comity._contracts.kernel.machine import TERMINAL
from comity._contracts.queries.dwell import post_code
from comity._contracts.queries.figures.posts import posts_of
from comity._contracts.registry.record import decode_participant, participant_key

MAX_BODY_BYTES = 16 * 1024
MAX_LANE_CHARS = 64

router = APIRouter(tags=["gates"])


class _LaneConvertor(StringConvertor):
    """Matches a non-empty lane name that may contain slashes, such as `2/in`."""

    regex = ".+"


register_url_convertor("lane", _LaneConvertor())

Word = Annotated[str, Field(max_length=200)]
Lane = Annotated[str, Path(max_length=MAX_LANE_CHARS, description="The gate's name for the lane.", examples=["2"])]


class Need(BaseModel):
    """A gate's report of why the vehicle in a lane, or a device, needs a person."""

    model_config = ConfigDict(extra="forbid")

    since_ms: Annotated[int, Field(strict=True, ge=0, le=253_402_300_799_999)]
    why: Annotated[str, Field(max_length=40, pattern=r"^[a-z_]+$")]
    detail: Annotated[str, Field(max_length=500)] = ""
    movement: Annotated[str, Field(max_length=18)] = ""
    there: Annotated[list[Word], Field(max_length=50)] = []
    missing: Annotated[list[Word], Field(max_length=50)] = []
    device: Word = ""


class Told(Model):
    """Confirmation that the gateway has recorded the report."""

    told: bool


class AttendedGate(Model):
    """A gate lane in which a vehicle waits for a person."""

    terminal: str
    lane: str
    since_ms: int
    why: str = Field(description="One word, such as `incomplete` or `refused`.")
    detail: str = Field(description="Details of the cause, in the ledger's terms.")
    movement: str = Field(description="The MRN; empty if it is not known.")
    there: list[str] = Field(description="What was read, in words.")
    missing: list[str]
    device: str = Field("", description="The device that is silent or faulty; empty if the alert is about a vehicle.")


class AttendedGates(Model):
    """The gate lanes that need a person, alarms first and then the longest waiting."""

    gates: list[AttendedGate]


_NEED = {
    "since_ms": 1_795_312_800_123,
    "why": "incomplete",
    "detail": "",
    "movement": EXAMPLE_MRN,
    "there": ["vehicle KZ/123ABC02", "mass 38.42 t"],
    "missing": ["seal HS0000184"],
    "device": "",
}


@router.put(
    "/v1/gates/{lane:lane}",
    operation_id="askForPerson",
    summary="Report that the vehicle in a lane needs a person",
    description=(
        "A terminal of this gateway's authority calls this to put the vehicle in the officers' queue. A truck of that "
        "authority may report only a problem with a `device`. The gateway keeps the report for two minutes: repeat it "
        "as long as a person is needed. It changes nothing on the ledger."
    ),
    openapi_extra={
        "requestBody": {
            "required": True,
            "content": {"application/json": {"schema": Need.model_json_schema(), "example": _NEED}},
        }
    },
    response_model=Told,
    responses=problems(
        "bad_request",
        *AUTHENTICATION,
        "not_found",
        "too_large",
        "body_too_slow",
        "overloaded",
        "storage_unavailable",
    ),
)
async def report_gate_alert(lane: Lane, request: Request, gateway: GatewayDep, caller: OwnTerminalOrTruck) -> Response:
    is_truck = TERMINAL not in caller.roles
    need = await read_model(request, Need, MAX_BODY_BYTES)
    if is_truck and (not need.device or need.why == "barrier"):
        raise Problem("not_found")
    await write_for_lanes(gateway.attended.tell, caller.id, lane, need.model_dump(), is_truck=is_truck)
    return json_response({"told": True}, 200, NO_STORE)


@router.delete(
    "/v1/gates/{lane:lane}",
    operation_id="goOnWithoutPerson",
    summary="Report that a lane no longer needs a person",
    description="For the terminal or truck that has asked for a person.",
    response_model=Told,
    responses=problems("bad_request", *AUTHENTICATION, "not_found", "overloaded", "storage_unavailable"),
)
async def clear_gate_alert(lane: Lane, gateway: GatewayDep, caller: OwnTerminalOrTruck) -> Response:
    await write_for_lanes(gateway.attended.settle, caller.id, lane, is_truck=TERMINAL not in caller.roles)
    return json_response({"told": True}, 200, NO_STORE)


@router.get(
    "/v1/gates",
    operation_id="listGatesThatNeedAPerson",
    summary="Vehicles at gates that need a person",
    description=(
        "For customs of this gateway's authority. Each entry says what the gate has read, and what it could not read. "
        "You see only the gates that report to this gateway, or to one that shares its storage. `post` leaves out a "
        "gate if its enrolment or the movement shows that it is at another post."
    ),
    response_model=AttendedGates,
    responses={
        200: example({"gates": [{"terminal": "kz/terminal/bakhty-1", "lane": "2", **_NEED}]}),
        **problems(
            "bad_request", "bad_identifier", *AUTHENTICATION, "not_found", "overloaded", "validators_unreachable"
        ),
    },
)
async def list_gates(gateway: GatewayDep, caller: OwnOfficerOrSystem, post: PostDep = "") -> Response:
    return json_response({"gates": await gates_needing_a_person(gateway, post)}, 200, NO_STORE)


async def gates_needing_a_person(gateway: Gateway, post: str) -> list[dict[str, Any]]:
    gates = await read_for_lanes(gateway.attended.rows)
    gates += await read_for_lanes(gateway.lane_board.silence_alerts)
    gates.sort(key=lambda gate: (gate["why"] != "alarm", gate["since_ms"]))
    return await at_post(gateway, gates, post) if post else gates


async def at_post(gateway: Gateway, gates: list[dict[str, Any]], post: str) -> list[dict[str, Any]]:
    """An alert whose post is unknown is every post's, so that somebody sees it. A yard's own place is no post."""
    if not gates:
        return []
    corridor = await fetch_corridor(gateway.pool)

    def posts_of_terminal(raw: bytes) -> tuple[str, ...]:
        terminal = decode_participant(raw)
        return (post_code(terminal.post),) if terminal.post and corridor.post(terminal.post) else ()

    terminals = {participant_key(gate["terminal"]) for gate in gates}
    movements = {movement_key(gate["movement"]) for gate in gates if gate.get("movement")}
    raws = await gateway.pool.records(sorted(terminals | movements))
    posts = gateway.unreadable.map({key: raws[key] for key in raws.keys() & terminals}, posts_of_terminal)
    posts |= gateway.unreadable.map(
        {key: raws[key] for key in raws.keys() & movements}, lambda raw: posts_of(decode_movement(raw))
    )

    def is_shown(gate: dict[str, Any]) -> bool:
        keys = raws.keys() & {participant_key(gate["terminal"]), movement_key(gate.get("movement") or "")}
        known = {each for key in keys for each in posts.get(key, (post,))}
        return not known or post in known

    return list(filter(is_shown, gates))
