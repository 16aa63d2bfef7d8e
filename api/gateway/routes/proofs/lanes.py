"""What a border lane fetches ahead of an outage: the trucks to expect, the plates in use, and the keys of lanes."""

from collections.abc import Sequence
from functools import partial
from typing import Annotated, Any, Literal

from fastapi import APIRouter, Query
from fastapi.responses import Response
from pydantic import Field

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.examples import EXAMPLE_MRN
from comity._api.gateway.models.records import Model
from comity._api.gateway.records.trips import listed_movements
from comity._api.gateway.routes.callers import AnyCustomsLane, AnyTerminal
from comity._api.gateway.routes.common import AUTHENTICATION, GatewayDep, example, problems
from comity._api.gateway.routes.paging import list_response, position_of
from comity._api.gateway.routes.proofs.proofs import STATUS_PROOF_RESPONSES, status_proof_response
from comity._api.gateway.routes.subjects import ParticipantInPath
from comity._api.protocol.problems import Problem
from comity._contracts.declaration.record import declaration_key
from comity._contracts.escort.record import Movement, decode_movement
from comity._contracts.kernel.machine import TERMINAL
from comity._contracts.proofs.expected_trucks import (
    EXPECTED_STATES,
    expected_view,
    expects,
    is_on_open_route,
    plate_rows,
)
from comity._contracts.queries.lists import UNDER_WAY
from comity._contracts.registry.record import Participant

router = APIRouter(tags=["gates"])
Cursor = Annotated[str | None, Query(max_length=256, description="`next` of the previous page.")]
Incomplete = Annotated[
    bool, Field(description="Trips may be missing, as while validators rebuild their lists. Keep those that you have.")
]
_PROBLEMS = problems("bad_request", "bad_cursor", "not_found", *AUTHENTICATION, "validators_unreachable")


class ExpectedTruck(Model):
    """A new `revision` outdates the truck's pass. It is `stopped` by its own state, or by that of a declaration.

    It is `suspended` if the partner has suspended or withdrawn the recognition of a declaration. A truck on which the
    gateway fails is both, and has an empty `revision`.
    """

    mrn: str
    revision: str
    stopped: bool
    suspended: bool


class ExpectedTruckPage(Model):
    """A page of the trucks that a lane should hold passes for."""

    trucks: list[ExpectedTruck]
    incomplete: Incomplete = False
    next: str | None


class PlateInUse(Model):
    """The plate of a vehicle or trailer, and its radio tag if the register has one."""

    id: str
    tag: str | None = None


class PlatePage(Model):
    """A page of the plates of open movements."""

    plates: list[PlateInUse]
    incomplete: Incomplete = False
    next: str | None


async def _terminal(gateway: Gateway, name: str) -> Participant:
    found = await gateway.access._participant(name)
    if found is None or TERMINAL not in found.roles:
        raise Problem("not_found")
    return found


async def _movements(
    gateway: Gateway, states: Sequence[str], after: str
) -> tuple[dict[str, Movement], list[str], str | None, dict[str, bool]]:
    """Return one batch by key, the keys that cannot be decoded, the next batch's position, and the page's mark.

    Lanes ask often, so no views are built.
    """
    listed, set_aside, following, is_incomplete = await listed_movements(gateway, states, after)
    raws = {row.key: row.value for row in listed}
    # A movement that the validator cannot decode is in no list.
    unlisted = await gateway.pool.records(set_aside) if set_aside and not after else {}
    decoded = gateway.unreadable.map(raws | unlisted, decode_movement)
    found = {key: record for key, record in decoded.items() if key in raws and record.state in states}
    return found, [key for key in raws | unlisted if key not in decoded], following, {"incomplete": is_incomplete}


def _filters(gateway: Gateway, caller: Principal, what: str) -> str:
    return "\n".join((gateway.config.origin, caller.id, "lanes", what))


@router.get(
    "/v1/lanes/trucks",
    operation_id="listExpectedTrucks",
    summary="Started trucks that have yet to cross at this terminal",
    description=(
        "A lane polls this list to prepare for an outage. It fetches the crossing pass of each listed truck, in form "
        "3, which includes the mass, so that it can check the truck offline. Only customs lanes may ask. A page may "
        "be empty although more follow, so continue until `next` is null."
    ),
    response_model=ExpectedTruckPage,
    responses={
        200: example(
            {
                "trucks": [{"mrn": EXAMPLE_MRN, "revision": "5c1d" * 4, "stopped": False, "suspended": False}],
                "next": None,
            }
        ),
        **_PROBLEMS,
    },
)
async def list_expected_trucks(
    gateway: GatewayDep,
    caller: AnyCustomsLane,
    step: Annotated[Literal["offer", "accept"], Query(description="What the lane signs.")] = "offer",
    cursor: Cursor = None,
) -> Response:
    terminal, filters = await _terminal(gateway, caller.id), _filters(gateway, caller, step)
    after = position_of(cursor, filters, gateway.cursors)
    found, undecoded, following, mark = await _movements(gateway, EXPECTED_STATES, after)
    is_expected = gateway.unreadable.map(found, partial(expects, terminal, step))
    expected = {key: record for key, record in found.items() if is_expected.get(key)}
    ucrs = {ucr for record in expected.values() for ucr, _ in record.plan.declarations}
    declarations = await gateway.pool.records({declaration_key(ucr) for ucr in ucrs})
    views = gateway.unreadable.map(expected, partial(expected_view, declarations.get))
    rows = [views.get(key) or _stopped_truck(key) for key in (*found, *undecoded) if is_expected.get(key, True)]
    return list_response("trucks", rows, following, filters, gateway.cursors, mark)


def _stopped_truck(key: str) -> dict[str, Any]:
    """Return the row of a truck that cannot be judged. A lane drops its pass, and does not take it for free online."""
    return {"mrn": key.partition("/")[2], "revision": "", "stopped": True, "suspended": True}


@router.get(
    "/v1/lanes/plates",
    operation_id="listPlatesInUse",
    summary="Plates of the open movements whose route has this terminal",
    description=(
        "A lane saves this list for an outage. Offline, it tolerates one misread character in a plate, unless the "
        "plate that it has read is listed here and so belongs to another truck. Only terminals may ask."
    ),
    response_model=PlatePage,
    responses=_PROBLEMS,
)
async def list_plates_in_use(gateway: GatewayDep, caller: AnyTerminal, cursor: Cursor = None) -> Response:
    terminal, filters = await _terminal(gateway, caller.id), _filters(gateway, caller, "plates")
    after = position_of(cursor, filters, gateway.cursors)
    found, undecoded, following, mark = await _movements(gateway, UNDER_WAY, after)
    if undecoded:
        # A lane takes a plate that is not listed for a misreading of another. After an error, it keeps its last list.
        raise Problem("validators_unreachable", "a movement cannot be read, so the list would lack its plates")
    is_on_route = gateway.unreadable.map(found, partial(is_on_open_route, terminal))
    on_route = {key: record for key, record in found.items() if is_on_route.get(key, True)}
    rows: dict[str, dict[str, str]] = {}
    for plates in gateway.unreadable.map(on_route, lambda record: plate_rows([record]), fallback=_bare_plates).values():
        for row in plates:
            rows.setdefault(row["id"], {}).update(row)
    return list_response("plates", [rows[plate] for plate in sorted(rows)], following, filters, gateway.cursors, mark)


def _bare_plates(record: Movement) -> list[dict[str, str]]:
    """Return the plates of a movement whose radio tags cannot be worked out."""
    trailer = record.timeline.trailer if record.timeline else ""
    return [{"id": plate} for plate in (record.vehicle, trailer) if plate]


@router.get(
    "/v1/lanes/keys/{id:path}",
    operation_id="getLaneStatusProof",
    summary="Proof of a terminal's present keys and post",
    description="For that terminal, and for the other side's customs lanes, which verify its offers in an outage.",
    response_class=Response,
    responses=STATUS_PROOF_RESPONSES,
)
async def get_lane_status_proof(id: ParticipantInPath, gateway: GatewayDep, caller: AnyTerminal) -> Response:
    is_across_border = (await _terminal(gateway, id)).authority != caller.authority
    if id != caller.id and not (is_across_border and caller.is_customs_lane):
        raise Problem("not_found")
    return await status_proof_response(gateway, f"registry/{id}")
