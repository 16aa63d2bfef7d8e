"""Statistics for customs and auditors: how long border crossings took, and what was declared and recognised.

Guarantees: for the same log size, both authorities' gateways return the same bytes, and so do `comity dwell` and
`comity trade` with an archive.
"""

import datetime
from typing import Annotated, Any, Literal

from fastapi import APIRouter, Depends, Query
from fastapi.responses import Response

from comity._api.gateway.models.examples import EXAMPLE_MRN
from comity._api.gateway.models.records import DwellTimes, Model, PassageTimes, TradeStatistics
from comity._api.gateway.records.periods import DayBound, UtcOffsetMin, requested_days
from comity._api.gateway.records.totals import trade_totals
from comity._api.gateway.routes.callers import CustomsOrAuditor
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
)
from comity._api.gateway.routes.paging import Limit, page_size
from comity._api.gateway.routes.reports.filters import FIGURE_REQUEST, FlowDep, PostDep
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem
from comity._contracts.queries import dwell, trade
from comity._contracts.queries.figures.trade import BILATERAL
from comity._contracts.queries.trade import MAX_MONTHS, MONTH

router = APIRouter(tags=["statistics"], dependencies=[FIGURE_REQUEST])


class _Baseline(Model):
    p50_ms: int
    source: str


class _BorderTime(Model):
    """`p50_ms` is null if no truck was measured. `side` and `skip` select the median among the passages."""

    size: int
    count: int
    p50_ms: int | None = None
    side: str | None = None
    skip: int
    baseline: _Baseline | None = None


_FIGURE = {"count": 812, "p50_ms": 184_000, "p95_ms": 8_760_000, "max_ms": 10_920_000}
_EXAMPLE = {
    "origin": "comity.example/bakhty-baketu",
    "size": 4712,
    "from": "2026-11-16",
    "to": "2026-11-22",
    "post": "KZ/BAKHTY",
    "figures": [
        {
            "post": "KZ/BAKHTY",
            "side": "departure",
            "interval": "queue",
            "all": _FIGURE,
            "days": [{"day": "2026-11-22", **_FIGURE}],
        }
    ],
}


_EXAMPLE_PASSAGES = {
    "size": 4712,
    "from": "2026-11-22",
    "to": "2026-11-22",
    "count": 812,
    "passages": [
        {
            "post": "KZ/BAKHTY",
            "mrn": EXAMPLE_MRN,
            "statement": "8c" * 32,
            "ended_ms": 1_795_312_800_123,
            "took_ms": 10_920_000,
            "recorded_ms": 1_795_312_800_123,
        }
    ],
}
_DWELL_PROBLEMS = problems(
    "bad_request", "bad_identifier", *AUTHENTICATION, "not_found", "validators_unreachable", "index_incomplete"
)


def requested_period(
    post: PostDep,
    first: Annotated[
        DayBound | None,
        Query(alias="from", description="First day. If you give no days: the week up to the last block."),
    ] = None,
    to: Annotated[DayBound | None, Query(description=f"Last day, of at most {dwell.MAX_DAYS}.")] = None,
    utc_offset_min: UtcOffsetMin = None,
    size: Annotated[
        int | None,
        Query(
            ge=1, le=2**53, description="Use only the first `size` entries of the log. By default, all final entries."
        ),
    ] = None,
) -> wire.DwellQuery:
    """Build the dwell time query from the parameters that both dwell time operations share."""
    days = requested_days(first, to, utc_offset_min)
    first_day, last_day = _days(days.first, days.last)
    return wire.DwellQuery(
        post=post, first_day=first_day, last_day=last_day, size=size or 0, utc_offset_min=days.utc_offset_min
    )


WithinDep = Annotated[wire.DwellQuery, Depends(requested_period)]
Interval = Literal[
    "queue",
    "offer",
    "answer",
    "dispute",
    "border",
    "approach",
    "unloading",
    "waiver",
    "border_waived",
    "border_not_waived",
]


@router.get(
    "/v1/statistics/dwell",
    operation_id="getDwellTimes",
    summary="How long border crossings took, by post, side, interval and day",
    description=(
        "For customs of either authority and auditors. An interval is the time between two steps of a crossing, such "
        "as the offer and the answer to it. The figures come from the first `size` final entries of the log. So for "
        "the same `size`, both authorities get identical results, and so does `comity dwell` with an archive. An "
        "interval belongs to the day on which it ended: the UTC day, or with `utc_offset_min` that of another "
        "official time. Percentiles are nearest-rank. docs/reference/figures.md defines each interval."
    ),
    response_model=DwellTimes,
    responses={
        200: example(_EXAMPLE),
        **_DWELL_PROBLEMS,
    },
)
async def get_dwell_times(gateway: GatewayDep, caller: CustomsOrAuditor, within: WithinDep) -> Response:
    reply = await gateway.pool.dwell(within)
    found = [
        dwell.DwellStatistic(
            each.post,
            each.side,
            each.interval,
            each.day or None,
            each.count,
            each.p50_ms,
            each.p95_ms,
            each.max_ms,
        )
        for each in reply.figures
    ]
    shown: dict[str, Any] = dwell.document(
        gateway.config.origin,
        reply.size,
        reply.first_day,
        reply.last_day,
        within.post,
        found,
        reply.utc_offset_min,
    )
    return Response(dwell.encode_report(shown), 200, NO_STORE, media_type="application/json")


@router.get(
    "/v1/statistics/dwell/passages",
    operation_id="getPassages",
    summary="The movements that a dwell time counts, the longest first",
    description=(
        "For customs of either authority and auditors. Use it to see the trucks behind a figure of `GET "
        "/v1/statistics/dwell`, by passing the same days, post and `size`. Percentiles are nearest-rank, so each "
        "figure is the time of one of these movements: of n, the median is number ⌈n/2⌉ from the end."
    ),
    response_model=PassageTimes,
    responses={200: example(_EXAMPLE_PASSAGES), **_DWELL_PROBLEMS},
)
async def get_passages(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    within: WithinDep,
    interval: Annotated[Interval, Query(description="docs/reference/figures.md defines each.")],
    side: Annotated[
        Literal["departure", "destination"] | None, Query(description="Only as counted for this side.")
    ] = None,
    skip: Annotated[int, Query(ge=0, le=2**31, description="Skip this many of the longest.")] = 0,
    limit: Limit = None,
) -> Response:
    limit = page_size(gateway, limit)
    query = wire.PassagesQuery(within=within, side=side or "", interval=interval, skip=skip, limit=limit)
    reply = await gateway.pool.passages(query)
    passages = [
        {
            "post": each.post,
            "mrn": each.mrn,
            "statement": each.statement.hex(),
            "ended_ms": each.ended_ms,
            "took_ms": each.took_ms,
            "recorded_ms": each.recorded_ms or each.ended_ms,
        }
        for each in reply.passages
    ]
    first, last = dwell.date_text(reply.first_day), dwell.date_text(reply.last_day)
    shown = {"size": reply.size, "from": first, "to": last, "count": reply.count, "passages": passages}
    return json_response(shown, 200, NO_STORE)


@router.get(
    "/v1/statistics/wait",
    operation_id="getBorderTime",
    summary="The median time at the border, of both directions together",
    description=(
        "For customs and auditors. The time is the interval `border` of `GET /v1/statistics/dwell`, with each truck "
        "counted once. `baseline` is an earlier median to compare it with, and is null unless the operator has "
        "configured one for this post."
    ),
    response_model=_BorderTime,
    responses={
        200: example({"size": 4712, "count": 812, "p50_ms": 184_000, "side": None, "skip": 406, "baseline": None}),
        **_DWELL_PROBLEMS,
    },
)
async def _get_border_time(gateway: GatewayDep, within: WithinDep) -> Response:
    side = dwell.border_side(within.post)
    query = wire.PassagesQuery(within=within, side=side, interval="border", limit=1)
    reply = await gateway.pool.passages(query)
    # The passages come longest first. The same size and days give the same list again.
    query.skip = reply.count // 2
    if query.skip:
        query.within.MergeFrom(wire.DwellQuery(size=reply.size, first_day=reply.first_day, last_day=reply.last_day))
        reply = await gateway.pool.passages(query)
    baseline = gateway.config.baselines.get(within.post)
    shown = {
        "size": reply.size,
        "count": reply.count,
        "p50_ms": reply.passages[0].took_ms if reply.passages else None,
        "side": side or None,
        "skip": query.skip,
        "baseline": baseline and {"p50_ms": baseline[0], "source": baseline[1]},
    }
    return json_response(shown, 200, NO_STORE)


def _days(first: datetime.date | None, last: datetime.date | None) -> tuple[int, int]:
    """Return the first and last day as day numbers, or (0, 0) for the week up to the last block."""
    if (first is None) != (last is None):
        raise Problem("bad_request", "from and to must be given together")
    if first is None or last is None:
        return 0, 0
    days = (last - first).days + 1
    if not 1 <= days <= dwell.MAX_DAYS or first <= dwell.EPOCH:
        raise Problem("bad_request", f"days: expected 1 to {dwell.MAX_DAYS} from 1970-01-02 on, got {days}")
    return dwell.day_number(first), dwell.day_number(last)


@router.get(
    "/v1/statistics/trade",
    operation_id="getTrade",
    summary="What was declared, and how much of it the other side has recognised",
    description=(
        "For customs of either authority and auditors. By month of lodging, heading of the Harmonized System, and "
        "direction: net masses in grams, without transit (docs/reference/figures.md). For the same number of log "
        "entries (`size`), every gateway gives the same result, and so does `comity trade` with an archive. If less "
        "was recognised than declared, ask `/v1/declarations` with `month` for the declarations behind the figure."
    ),
    response_model=TradeStatistics,
    responses=problems("bad_request", *AUTHENTICATION, "not_found", "validators_unreachable", "index_incomplete"),
)
async def get_trade(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    first: Annotated[
        str | None, Query(alias="from", pattern=MONTH, description="First month, `2026-01`; this year if not given.")
    ] = None,
    to: Annotated[str | None, Query(pattern=MONTH, description=f"Last month, of at most {MAX_MONTHS}.")] = None,
    post: PostDep = "",
    flow: FlowDep = BILATERAL,
) -> Response:
    if (first is None) != (to is None):
        raise Problem("bad_request", "from and to must be given together")
    year = datetime.datetime.now(datetime.UTC).year
    begins, ends = first or f"{year}-01", to or f"{year}-12"
    months = trade.months_between(begins, ends)
    if not 1 <= months <= MAX_MONTHS:
        raise Problem("bad_request", f"months: expected 1 to {MAX_MONTHS}, got {months}")
    lines, size = await trade_totals(gateway, post, flow, begins, ends)
    rows = [(*each[1:5], *each.sums[:4]) for each in lines if each.sums.declarations]
    figures = (trade.TradeTotal._make(row)._asdict() for row in rows)
    return json_response(trade.document(gateway.config.origin, size, begins, ends, figures, post, flow), 200, NO_STORE)
