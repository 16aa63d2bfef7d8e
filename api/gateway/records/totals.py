"""Reads the validators' running totals (`contracts.queries.figures.totals`)."""

from collections.abc import Sequence

from comity._api.gateway.core import Gateway
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem
from comity._contracts.queries.expiry_limit import EXPIRING
from comity._contracts.queries.figures.crossings import Route
from comity._contracts.queries.figures.totals import CARRIED, ONWARD, ROUTES, TRADE, TRAFFIC, Total
from comity._contracts.queries.figures.trade import NOTHING_ONWARD, OnwardLoads, TradeLine, TradeSums


async def read_totals(
    gateway: Gateway, first: Sequence[str], last: Sequence[str], *, only_last: bool = False
) -> tuple[list[Total], int]:
    """Return the totals from the group `first` to those that begin with `last`, and the log size of the last page."""
    found: list[Total] = []
    while True:
        reply = await gateway.pool.totals(wire.TotalsQuery(first=first, last=last, only_last=only_last))
        found += (Total(tuple(each.group), tuple(each.amounts)) for each in reply.totals)
        if not reply.next:
            return found, reply.size
        first = reply.next


async def known_routes(gateway: Gateway) -> list[Route]:
    found, _ = await read_totals(gateway, (ROUTES,), (ROUTES,))
    return [Route(*each.group[1:]) for each in found]


async def first_crossing_ms(gateway: Gateway, route: Route) -> int | None:
    """Return the quarter of an hour in which the first truck ever crossed on a route."""
    group = (TRAFFIC, *route)
    reply = await gateway.pool.totals(wire.TotalsQuery(first=group, last=group, limit=1))
    return int(reply.totals[0].group[-1]) if reply.totals else None


async def expiring_bytes(gateway: Gateway, issuer: str) -> int:
    """Return the size of an issuer's documents that have yet to expire; 0 while the validators rebuild their lists."""
    try:
        found, _ = await read_totals(gateway, (EXPIRING, issuer), (EXPIRING, issuer))
    except Problem as problem:
        if problem.code != "index_incomplete":
            raise
        return 0
    return found[0].amounts[0] if found else 0


async def trade_totals(
    gateway: Gateway, post: str, flow: str, first_month: str, last_month: str
) -> tuple[list[TradeLine], int]:
    """Return the sums of each month, heading and direction, and the log size."""
    found, size = await read_totals(gateway, (TRADE, post, flow, first_month), (TRADE, post, flow, last_month))
    return [TradeLine._make((*each.group[2:], TradeSums(*each.amounts))) for each in found], size


async def onward_loads_of(gateway: Gateway, ucr: str) -> OnwardLoads:
    """Return what went on to a third country of a declaration's goods."""
    found, _ = await read_totals(gateway, (CARRIED, ucr, ONWARD), (CARRIED, ucr, ONWARD))
    return OnwardLoads(*found[0].amounts) if found else NOTHING_ONWARD
