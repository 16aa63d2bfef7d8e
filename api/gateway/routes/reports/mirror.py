"""Mirror statistics: what one side declared, beside the other side's recognition and its importers' own figures."""

import datetime
from typing import Annotated

from fastapi import APIRouter, Query
from fastapi.responses import Response
from pydantic import Field

from comity._api.gateway.models.records import Model, TradeFigure
from comity._api.gateway.records.totals import trade_totals
from comity._api.gateway.routes.common import NO_STORE, GatewayDep, example, json_response, problems
from comity._api.gateway.routes.reports.filters import FIGURE_REQUEST, FlowDep, PostDep
from comity._api.gateway.routes.reports.traffic import PROBLEMS
from comity._api.protocol.problems import Problem
from comity._contracts.queries import trade

router = APIRouter(tags=["statistics"], dependencies=[FIGURE_REQUEST])


class MirrorFigure(TradeFigure):
    """`undecided_g` waits for the partner. `contested_g` was refused, suspended or withdrawn by it."""

    name: str | None = None
    undecided_g: int
    contested_g: int
    compared_g: int = Field(description="The part of `declared_g` for which importers have stated their masses.")
    imported_g: int = Field(description="What those importers declared under this heading.")


class MirrorDocument(Model):
    size: int
    figures: list[MirrorFigure]


_MIRROR = {
    "month": "2026-11",
    "heading": "1001",
    "home": "kz-kgd",
    "partner": "cn-gacc",
    "declarations": 31,
    "declared_g": 861_800_000,
    "recognised": 30,
    "recognised_g": 834_000_000,
    "name": "Wheat and meslin",
    "undecided_g": 27_800_000,
    "contested_g": 0,
    "compared_g": 834_000_000,
    "imported_g": 833_400_000,
}


@router.get(
    "/v1/statistics/mirror",
    operation_id="getMirror",
    summary="Declared goods beside the partner's recognition and the importers' figures",
    description=(
        "For customs and auditors. Use it to compare what exporters and importers have declared under each tariff "
        "heading. It extends `GET /v1/statistics/trade` with the importers' masses, and divides the goods that are "
        "not recognised into undecided and contested ones. A heading that only importers use has 0 `declarations`. A "
        "heading's `name` comes from the operator's table of goods codes."
    ),
    response_model=MirrorDocument,
    responses={200: example({"size": 4712, "figures": [_MIRROR]}), **problems(*PROBLEMS)},
)
async def get_mirror(
    gateway: GatewayDep,
    post: PostDep,
    flow: FlowDep,
    first: Annotated[
        str | None, Query(alias="from", pattern=trade.MONTH, description="First month; this one if not given.")
    ] = None,
    to: Annotated[
        str | None, Query(pattern=trade.MONTH, description=f"Last month, of at most {trade.MAX_MONTHS}.")
    ] = None,
) -> Response:
    this_month = f"{datetime.datetime.now(datetime.UTC):%Y-%m}"
    first, to = first or this_month, to or this_month
    months = trade.months_between(first, to)
    if not 1 <= months <= trade.MAX_MONTHS:
        raise Problem("bad_request", f"months: expected 1 to {trade.MAX_MONTHS}, got {months}")
    lines, size = await trade_totals(gateway, post, flow, first, to)
    names = gateway.listing.tables.goods
    figures = [
        {
            **{name: getattr(line, name) for name in ("month", "heading", "home", "partner")},
            **line.sums._asdict(),
            "name": names[line.heading].description if line.heading in names else None,
            "undecided_g": line.sums.undecided_g,
        }
        for line in lines
    ]
    return json_response({"size": size, "figures": figures}, 200, NO_STORE)
