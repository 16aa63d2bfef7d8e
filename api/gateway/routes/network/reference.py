"""Names of places and goods from the operator's reference tables. They are public and need no token."""

from typing import Annotated

from fastapi import APIRouter, Path
from fastapi.responses import Response

from comity._api.gateway.models.records import GoodsDocument, PlaceDocument
from comity._api.gateway.routes.common import GatewayDep, json_response, problems, validate_identifier
from comity._api.protocol.problems import Problem
from comity._contracts.kernel.identifiers import parse_hs

router = APIRouter(tags=["reference"])

# Tables rarely change, so names may be cached for an hour.
CACHED = {"Cache-Control": "public, max-age=3600"}
MAX_CODE_CHARS = 16
_PROBLEMS = problems("bad_request", "bad_identifier", "not_found")


@router.get(
    "/v1/reference/unlocode/{code}",
    operation_id="getPlace",
    summary="A place by its UN/LOCODE",
    description="From the operator's table. 404 if it is not listed, or if this gateway has no such table.",
    response_model=PlaceDocument,
    responses=_PROBLEMS,
)
async def get_place(
    code: Annotated[str, Path(max_length=MAX_CODE_CHARS, description="Five characters.", examples=["CNBKT"])],
    gateway: GatewayDep,
) -> Response:
    tables = gateway.listing.tables
    if not tables.locodes:
        raise Problem("not_found", "this gateway has no table of UN/LOCODE places")
    found = tables.locodes.get(code)
    if found is None:
        raise Problem("not_found", f"{code} is not in the table of UN/LOCODE places")
    return json_response(found.document(), 200, CACHED)


@router.get(
    "/v1/reference/hs/{code}",
    operation_id="getGoods",
    summary="A goods code, with its headings",
    description=(
        "Use it to look up the description of a tariff code, in the table that the gateway's operator has loaded. If "
        "a national code is not listed, you get the listed line that it extends, such as its first six digits. 404 if "
        "there is none, or if this gateway has no such table."
    ),
    response_model=GoodsDocument,
    responses=_PROBLEMS,
)
async def get_goods(
    code: Annotated[
        str, Path(max_length=MAX_CODE_CHARS, description="2, 4, 6, 8, 10 or 13 digits.", examples=["100199"])
    ],
    gateway: GatewayDep,
) -> Response:
    tables = gateway.listing.tables
    if len(code) in (8, 13) and code.isascii() and code.isdigit():
        validate_identifier(parse_hs, code[:6])
    elif len(code) not in (2, 4):
        validate_identifier(parse_hs, code)
    if not tables.goods:
        raise Problem("not_found", "this gateway has no table of goods codes")
    line = tables.line_of(tables.nearest_line(code))
    if not line:
        raise Problem("not_found", f"{code} is not in the table of goods codes")
    *above, found = line
    under = [{"code": each.code, "description": each.description} for each in above]
    return json_response({"code": found.code, "description": found.description, "under": under}, 200, CACHED)
