"""Figures for the head of a post: trucks and mass by day, and mirror statistics with the reasons for differences."""

from __future__ import annotations

import datetime
import time
from collections import Counter
from functools import partial
from typing import Annotated, Any

from fastapi import APIRouter, Query
from fastapi.responses import Response

from comity.api.gateway._models.records import Model, TradeFigure
from comity.api.gateway._records.periods import Period, records_within
from comity.api.gateway._records.trips import board_row
from comity.api.gateway.core import Gateway
from comity.api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    CallerDep,
    GatewayDep,
    example,
    json_response,
    problems,
)
from comity.api.problems import Problem
from comity.contracts.catalogue import read_record
from comity.contracts.declaration.record import NONE
from comity.contracts.queries import dwell, trade
from comity.contracts.queries.lists import CROSSINGS, TRADE, shares_of

MAX_TRAFFIC_DAYS = 366
MAX_UNRECOGNISED_DECLARATIONS = 20_000
# A past day changes only if an officer takes a decision back.
PAST_DAY_TTL_S = 3_600.0
TODAY_TTL_S = 2.0

router = APIRouter(tags=["statistics"])


class TrafficFigure(Model):
    day: str
    departure: str
    trucks: int
    mass_g: int


class TrafficDocument(Model):
    figures: list[TrafficFigure]


class MirrorFigure(TradeFigure):
    """`undecided_g` waits for the partner. `contested_g` was refused, suspended or withdrawn by it."""

    name: str | None = None
    undecided_g: int
    contested_g: int


class MirrorDocument(Model):
    size: int
    figures: list[MirrorFigure]


_TRAFFIC = {"day": "2026-11-22", "departure": "kz-kgd", "trucks": 412, "mass_g": 13_596_000_000}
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
}
_PROBLEMS = ("bad_request", *AUTHENTICATION, "not_found", "validators_unreachable", "index_incomplete")


@router.get(
    "/v1/statistics/traffic",
    operation_id="getTraffic",
    summary="How many trucks crossed on each day, and the mass of their goods",
    description=(
        "For customs and auditors. A truck counts on the day of its handover, with the latest weighing. Days without "
        "traffic are left out. A decision that is taken back shows in the figures of a past day within an hour."
    ),
    response_model=TrafficDocument,
    responses={200: example({"figures": [_TRAFFIC]}), **problems(*_PROBLEMS)},
)
async def get_traffic(
    gateway: GatewayDep,
    caller: CallerDep,
    first: Annotated[datetime.date | None, Query(alias="from", description="First day; today if not given.")] = None,
    to: Annotated[datetime.date | None, Query(description=f"Last day, of at most {MAX_TRAFFIC_DAYS}.")] = None,
    utc_offset_min: Annotated[
        int,
        Query(
            ge=dwell.MIN_UTC_OFFSET_MIN,
            le=dwell.MAX_UTC_OFFSET_MIN,
            description="How many minutes your days begin before those of UTC.",
        ),
    ] = 0,
) -> Response:
    if not caller.sees_all:
        raise Problem("not_found")
    now_ms = int(time.time() * 1000)
    today = dwell.day_of(now_ms, utc_offset_min)
    first_day, last_day = (today if each is None else dwell.day_number(each) for each in (first, to))
    days = last_day - first_day + 1
    if not 1 <= days <= MAX_TRAFFIC_DAYS or first_day < 1:
        raise Problem("bad_request", f"days: expected 1 to {MAX_TRAFFIC_DAYS} from 1970-01-02 on, got {days}")
    figures = []
    for day in range(first_day, min(last_day, today) + 1):
        period = Period(dwell.day_start_ms(day, utc_offset_min), dwell.day_start_ms(day + 1, utc_offset_min))
        # The last blocks of a day may still be on their way shortly after midnight.
        ttl_s = PAST_DAY_TTL_S if period.until_ms + dwell.MINUTE_MS < now_ms else TODAY_TTL_S
        totals = await gateway.reports.get(("traffic", period), ttl_s, partial(_crossed, gateway, period))
        figures += [{"day": dwell.date_text(day), **each} for each in totals]
    return json_response({"figures": figures}, 200, NO_STORE)


async def _crossed(gateway: Gateway, period: Period) -> list[dict[str, Any]]:
    trucks, mass_g = Counter[str](), Counter[str]()
    async for listed in records_within(gateway, CROSSINGS, ((),), period):
        row = board_row(listed)
        trip = row.trip
        trucks[trip["departure"]] += 1
        mass_g[trip["departure"]] += 0 if row.is_empty else trip["mass_g"] or 0
    return [{"departure": side, "trucks": trucks[side], "mass_g": mass_g[side]} for side in sorted(trucks)]


@router.get(
    "/v1/statistics/mirror",
    operation_id="getMirror",
    summary="Declared and recognised goods, with the names of headings and the reason for each difference",
    description=(
        "For customs and auditors. The figures of `GET /v1/statistics/trade`, where what is not recognised is either "
        "undecided or contested. `name` comes from the operator's table of goods codes."
    ),
    response_model=MirrorDocument,
    responses={200: example({"size": 4712, "figures": [_MIRROR]}), **problems(*_PROBLEMS, "too_many")},
)
async def get_mirror(
    gateway: GatewayDep,
    caller: CallerDep,
    first: Annotated[
        str | None, Query(alias="from", pattern=trade.MONTH, description="First month; this one if not given.")
    ] = None,
    to: Annotated[
        str | None, Query(pattern=trade.MONTH, description=f"Last month, of at most {trade.MAX_MONTHS}.")
    ] = None,
) -> Response:
    if not caller.sees_all:
        raise Problem("not_found")
    this_month = f"{datetime.datetime.now(datetime.UTC):%Y-%m}"
    first, to = first or this_month, to or this_month
    months = trade.months_between(first, to)
    if not 1 <= months <= trade.MAX_MONTHS:
        raise Problem("bad_request", f"months: expected 1 to {trade.MAX_MONTHS}, got {months}")
    reply = await gateway.pool.trade(first, to)
    contested = await _contested(gateway, sorted({each.month for each in reply.figures}))
    names = gateway.listing.tables.goods
    figures = []
    for each in reply.figures:
        missing_g = each.declared_g - each.recognised_g
        # The two queries may see different states.
        contested_g = min(missing_g, contested[each.month, each.heading, each.home, each.partner])
        figure = {name: getattr(each, name) for name in TradeFigure.model_fields}
        name = names[each.heading].description if each.heading in names else None
        figures.append(figure | {"name": name, "undecided_g": missing_g - contested_g, "contested_g": contested_g})
    return json_response({"size": reply.size, "figures": figures}, 200, NO_STORE)


async def _contested(gateway: Gateway, months: list[str]) -> Counter[tuple[str, str, str, str]]:
    """Return the mass that the partner has decided not to recognise, by month, heading and direction."""
    found = Counter[tuple[str, str, str, str]]()
    if not months:
        return found
    scanned = 0
    async for listed in records_within(gateway, TRADE, (months, (), (), (), ("",)), Period()):
        scanned += 1
        if scanned > MAX_UNRECOGNISED_DECLARATIONS:
            raise Problem("too_many", f"more than {MAX_UNRECOGNISED_DECLARATIONS} are not recognised: ask for less")
        record = read_record("declaration", listed.value)[1]
        if record.recognition.state != NONE and not record.recognised():
            for share in shares_of(record):
                found[trade.group_of(share)] += share.declared_g
    return found
