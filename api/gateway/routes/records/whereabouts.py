"""Where the goods of a declaration are."""

import json

from fastapi import APIRouter
from fastapi.responses import Response

from comity._api.gateway.access.viewers import RECORDS_PER_QUERY
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.records import Model
from comity._api.gateway.records.trips import movements_naming
from comity._api.gateway.routes.callers import DeclarationViewer
from comity._api.gateway.routes.common import AUTHENTICATION, NO_STORE, GatewayDep, problems
from comity._api.gateway.routes.subjects import UcrInPath
from comity._api.protocol.problems import Problem
from comity._contracts.declaration.consignment import remaining_g
from comity._contracts.declaration.record import RELEASED, declaration_key, decode_declaration
from comity._contracts.escort.record import decode_movement, movement_key
from comity._contracts.verdict.declaration import summarise_declaration
from comity._contracts.verdict.movement import MovementSummary, summarise

SUMMARY_TTL_S = 1.0

router = APIRouter(tags=["records"])


class DeclarationWhereabouts(Model):
    """`masses_g` has the places of a movement's summary. Goods that came back and left again count at both.

    `remaining_g` may still be loaded, by the contract's count and without its tolerance. It is null unless the
    declaration is released and its mass is counted.
    """

    masses_g: dict[str, int]
    not_shipped_g: int
    remaining_g: int | None = None


@router.get(
    "/v1/declarations/{ucr:path}/summary",
    operation_id="getDeclarationSummary",
    summary="How much of a declaration's goods is where now",
    description=(
        "Use it to follow a lot that travels on several trucks. It adds up the masses of all loaded trucks by status, "
        "such as under way, crossed or lost. For those who may see the declaration."
    ),
    response_model=DeclarationWhereabouts,
    responses=problems(
        "bad_request", "bad_identifier", *AUTHENTICATION, "not_found", "validators_unreachable", "index_incomplete"
    ),
)
async def get_declaration_summary(ucr: UcrInPath, gateway: GatewayDep, caller: DeclarationViewer) -> Response:
    content = await gateway.reports.get(("whereabouts", ucr), SUMMARY_TTL_S, lambda: _summary(gateway, ucr))
    return Response(content, 200, NO_STORE, media_type="application/json")


async def _summary(gateway: Gateway, ucr: str) -> bytes:
    raw = (await gateway.pool.records([declaration_key(ucr)])).get(declaration_key(ucr))
    if raw is None:
        raise Problem("not_found")
    keys = [movement_key(mrn) for mrn in await movements_naming(gateway, ucr)]
    summaries: list[MovementSummary] = []
    for start in range(0, len(keys), RECORDS_PER_QUERY):
        records = await gateway.pool.records(keys[start : start + RECORDS_PER_QUERY])
        summaries += (summarise(decode_movement(each)) for each in records.values())
    record = decode_declaration(raw)
    rest_g = remaining_g(record) if record.status == RELEASED else None
    summary = summarise_declaration(record, summaries)._asdict()
    return json.dumps(summary | {"remaining_g": None if rest_g is None else max(0, rest_g)}).encode()
