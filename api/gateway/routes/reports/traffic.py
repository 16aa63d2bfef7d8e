"""Figures of trucks: crossings and tonnes by day and post, the crossings behind them, and foreign vehicles."""

from typing import Annotated, Any

from fastapi import APIRouter, Query
from fastapi.responses import Response
from pydantic import Field

from comity._api.gateway.access.viewers import RECORDS_PER_QUERY
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.records import Model
from comity._api.gateway.records.lists import SCAN_MAX_RECORDS
from comity._api.gateway.records.periods import Period, records_within
from comity._api.gateway.records.scales import read_scale
from comity._api.gateway.records.totals import first_crossing_ms, known_routes, read_totals
from comity._api.gateway.routes.common import AUTHENTICATION, NO_STORE, GatewayDep, json_response, problems
from comity._api.gateway.routes.paging import Limit, list_response, page_size, position_of
from comity._api.gateway.routes.reports.filters import FIGURE_REQUEST, Days, DaysDep, PostDep, all_posts, today
from comity._contracts.escort.record import decode_movement
from comity._contracts.queries import dwell
from comity._contracts.queries.figures import crossings, totals
from comity._contracts.queries.figures.crossings import TRAFFIC_STEP_MS, Route, Traffic, VehicleEntry
from comity._contracts.queries.figures.lanes import scale_view
from comity._contracts.queries.lists import CROSSINGS, list_query
from comity._contracts.registry.record import authority_key, decode_authority, decode_participant, participant_key

router = APIRouter(tags=["statistics"], dependencies=[FIGURE_REQUEST])


class TrafficFigure(Model):
    day: str
    departure: str
    trucks: int
    mass_g: int


class PostTraffic(TrafficFigure):
    exit_post: str
    entry_post: str


class LaneCause(Model):
    lane: str = Field(description="The participant that reported it; empty if there is none.")
    cause: str
    crossings: int
    needed_person: int


class LaneBlockage(Model):
    lane: str
    stops: int
    median_s: int
    worst_s: int


class LaneScale(Model):
    offset_ppm: int | None = Field(description="By how many millionths it reads higher than other scales.")
    listed: bool
    reason: str = Field(description="Why there is no offset: `too_few_trips` or `too_few_carriers`.")
    mrns: list[str] = Field(description="The trips behind a listing.")


class LaneFigures(Model):
    lane: str
    trucks: int
    poorly_read: int
    scale: LaneScale


class TrafficDocument(Model):
    figures: list[TrafficFigure]
    by_post: list[PostTraffic]
    trucks: int
    mass_g: int
    unaided: int = Field(description="The crossings that needed no person.")
    causes: list[LaneCause]
    blocked: list[LaneBlockage] = Field([], description="How long stopped trucks have blocked each lane.")
    lanes: list[LaneFigures] = Field([])
    days: int = Field(description="For averages: the days of the period from the first crossing ever until today.")


class CrossingRow(Model):
    mrn: str
    exit_post: str
    entry_post: str
    departure: str
    crossed_ms: int
    vehicle: str
    mass_g: int


class CrossingPage(Model):
    crossings: list[CrossingRow]
    next: str | None = None


class ForeignVehicle(Model):
    vehicle: str
    since_ms: int
    mrn: str
    host: str = Field(description="The authority in whose country it is.")
    exit_post: str
    entry_post: str
    carrier: str


class ForeignVehicles(Model):
    vehicles: list[ForeignVehicle]


class PostList(Model):
    posts: list[str]


PROBLEMS = ("bad_request", "bad_identifier", *AUTHENTICATION, "not_found", "validators_unreachable", "index_incomplete")


@router.get(
    "/v1/statistics/posts",
    operation_id="getFigurePosts",
    summary="The posts for which figures can be had",
    description="For customs and auditors. Those that are agreed now, and those that movements have used.",
    response_model=PostList,
    responses=problems(*PROBLEMS),
)
async def get_posts(gateway: GatewayDep) -> Response:
    return json_response({"posts": await all_posts(gateway)}, 200, NO_STORE)


@router.get(
    "/v1/statistics/traffic",
    operation_id="getTraffic",
    summary="How many trucks crossed on each day, and the mass of their goods",
    description=(
        "For customs and auditors. A truck counts on the day of its handover, with the gross mass of the goods that "
        "crossed (docs/reference/figures.md). `by_post` has the trucks admitted at each post. "
        "Days without traffic are left out."
    ),
    response_model=TrafficDocument,
    responses=problems(*PROBLEMS),
)
async def get_traffic(gateway: GatewayDep, days: DaysDep, post: PostDep) -> Response:
    routes = [each for each in await known_routes(gateway) if each.passes(post)]
    offset_min = days.utc_offset_min
    traffic = await _traffic(gateway, routes, days)
    report = crossings.traffic_report(traffic, days.first, days.last, post, offset_min)
    for lane in report["lanes"]:
        lane["scale"] = scale_view(await read_scale(gateway, lane["lane"], days.until_ms))
    firsts_ms = [await first_crossing_ms(gateway, route) for route in routes]
    began = min((dwell.day_of(each, offset_min) for each in firsts_ms if each is not None), default=None)
    report["days"] = crossings.days_in_service(began, days.first, min(days.last, today(offset_min)))
    return json_response(report, 200, NO_STORE)


async def _traffic(gateway: Gateway, routes: list[Route], days: Days) -> list[Traffic]:
    """Return the crossings of these days."""
    step_ms, offset_min = TRAFFIC_STEP_MS, days.utc_offset_min
    first, last = (totals.time_key(each - each % step_ms) for each in (days.from_ms, days.until_ms - 1))
    traffic: list[Traffic] = []
    for route in routes:
        found: list[totals.Total] = []
        for kind in (totals.CAUSES, totals.LANES):
            found += (await read_totals(gateway, (kind, *route, first), (kind, *route, last)))[0]
        traffic += (crossings.traffic_row(route, int(each.group[-3]), each.amounts, each.group[-2:]) for each in found)
    # At an offset that no time zone has, midnight divides a total. Its crossings are then counted one by one.
    divided = {
        each.time_ms
        for each in traffic
        if dwell.day_of(each.time_ms, offset_min) != dwell.day_of(each.time_ms + step_ms - 1, offset_min)
    }
    traffic = [each for each in traffic if each.time_ms not in divided or each.is_blockage]
    for time_ms in divided:
        async for listed in records_within(gateway, *list_query(CROSSINGS), Period(time_ms, time_ms + step_ms)):
            with gateway.unreadable.skipping(listed.key):
                traffic += [
                    each for each in crossings.traffic_of([decode_movement(listed.value)]) if not each.is_blockage
                ]
    return traffic


@router.get(
    "/v1/statistics/traffic/crossings",
    operation_id="listCrossings",
    summary="The crossings that the traffic of some days counts, the latest first",
    description=(
        "For customs and auditors. Use it to see the trucks behind a figure of `GET /v1/statistics/traffic`. A page "
        "may be short or empty although more follow, so continue until `next` is null."
    ),
    response_model=CrossingPage,
    responses=problems(*PROBLEMS, "bad_cursor"),
)
async def list_crossings(
    gateway: GatewayDep,
    days: DaysDep,
    post: PostDep,
    cursor: Annotated[str | None, Query(max_length=256, description="`next` of the previous page.")] = None,
    limit: Limit = None,
) -> Response:
    limit = page_size(gateway, limit)
    filters = f"{gateway.config.origin}\ncrossings\n{days}\n{post}"
    after = position_of(cursor, filters, gateway.cursors).encode("latin-1")
    rows: list[dict[str, Any]] = []
    scanned, following = 0, None
    async for listed in records_within(gateway, *list_query(CROSSINGS), Period(days.from_ms, days.until_ms), after):
        if len(rows) == limit or scanned == SCAN_MAX_RECORDS:
            following = after.decode("latin-1")
            break
        scanned, after = scanned + 1, listed.position
        with gateway.unreadable.skipping(listed.key):
            crossing = crossings.crossing_of(decode_movement(listed.value))
            if crossing is not None and crossing.route.passes(post):
                row = crossing._asdict()
                rows.append(row.pop("route")._asdict() | row)
    return list_response("crossings", rows, following, filters, gateway.cursors)


@router.get(
    "/v1/statistics/vehicles",
    operation_id="getForeignVehicles",
    summary="The foreign vehicles that are in each country, the longest stay first",
    description=(
        "For customs and auditors. A vehicle is where its last recorded crossing took it, so one that has left "
        "without a movement on this ledger is still listed. With `post`, you get the vehicles whose last crossing was "
        "at that post."
    ),
    response_model=ForeignVehicles,
    responses=problems(*PROBLEMS),
)
async def get_foreign_vehicles(gateway: GatewayDep, post: PostDep) -> Response:
    found, _ = await read_totals(gateway, (totals.VEHICLES,), (totals.VEHICLES,), only_last=True)
    entries = [totals.vehicle_entry_of(each.group) for each in found]
    entries = [each for each in entries if post in ("", each.exit_post, each.entry_post)]
    hosts, carriers = await _countries(gateway, entries)
    entries = [each for each in entries if each.carrier in carriers]  # an unreadable carrier is named in the answer
    foreign = [each for each in entries if crossings.home_country(each, carriers) != hosts[each.host]]
    foreign.sort(key=lambda each: each.since_ms)
    return json_response({"vehicles": [each._asdict() for each in foreign]}, 200, NO_STORE)


async def _countries(gateway: Gateway, entries: list[VehicleEntry]) -> tuple[dict[str, str], dict[str, str]]:
    """Return the country of each host authority, and of each carrier."""
    keys = sorted({participant_key(each.carrier) for each in entries})
    enrolled_by = {}
    for start in range(0, len(keys), RECORDS_PER_QUERY):
        stored = await gateway.pool.records(keys[start : start + RECORDS_PER_QUERY])
        for carrier in gateway.unreadable.map(stored, decode_participant).values():
            enrolled_by[carrier.id] = carrier.authority
    names = sorted({*enrolled_by.values(), *(each.host for each in entries)})
    raws = await gateway.pool.records([authority_key(name) for name in names]) if names else {}
    countries = {name: decode_authority(raws[authority_key(name)]).country for name in names}
    return countries, {carrier: countries[name] for carrier, name in enrolled_by.items()}
