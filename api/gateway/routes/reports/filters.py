"""The query parameters that figures and lists share. A filter that cannot be applied is refused, never ignored."""

import time
from typing import Annotated, NamedTuple

from fastapi import Depends, Query, Request

from comity._api.gateway.core import Gateway
from comity._api.gateway.records.periods import DayBound, UtcOffsetMin, requested_days
from comity._api.gateway.records.totals import known_routes
from comity._api.gateway.routes.callers import CustomsOrAuditor
from comity._api.gateway.routes.common import CallerDep, GatewayDep
from comity._api.gateway.routes.remote_state import evaluate
from comity._api.gateway.routes.spelling import parameter_names, refuse_misspelt_parameters
from comity._api.protocol.problems import Problem
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.queries import dwell
from comity._contracts.queries.figures.trade import BILATERAL, TRANSIT
from comity._contracts.queries.names import suggestion

MAX_PLACE_CHARS = 64
MAX_TRAFFIC_DAYS = 366


async def _check_request(request: Request, _caller: CustomsOrAuditor) -> None:
    refuse_misspelt_parameters(request)
    known = sorted(set(parameter_names(request.scope["route"].dependant)))
    for name in request.query_params:
        if name not in known:
            raise Problem("bad_request", f"query: expected only {', '.join(known) or 'the path'}, got {name[:40]!r}")
        if len(request.query_params.getlist(name)) > 1:
            raise Problem("bad_request", f"{name}: expected one value, got several")


# For the routes of figures: only customs and auditors, and only the parameters that the route has.
FIGURE_REQUEST = Depends(_check_request)


async def agreed_posts(gateway: Gateway) -> frozenset[str]:
    return await evaluate(gateway, lambda _, parameters: parameters.posts)


async def all_posts(gateway: Gateway) -> list[str]:
    """Return the posts that are agreed now, and those that movements have used."""
    used = (post for route in await known_routes(gateway) for post in (route.exit_post, route.entry_post))
    return sorted({*await agreed_posts(gateway), *used})


POST_QUERY = Query(max_length=MAX_PLACE_CHARS, description="Only this post: `CNBKT`, or `KZ/BAKHTY` for a local one.")


async def _post(gateway: GatewayDep, _caller: CallerDep, post: Annotated[str, POST_QUERY] = "") -> str:
    return await checked_post(gateway, post)


async def checked_post(gateway: Gateway, post: str) -> str:
    """Return the code of a post, if one is given. Raises a Problem if the ledger does not know it."""
    try:
        code = dwell.parse_post(post) if post else ""
    except IdentifierError as error:
        raise Problem("bad_identifier", f"post: {error}{suggestion(post, await all_posts(gateway))}") from error
    if code and code not in await agreed_posts(gateway) and code not in (known := await all_posts(gateway)):
        raise Problem("bad_request", f"post: expected one of {', '.join(known)}, got {code}{suggestion(code, known)}")
    return code


async def _flow(
    transit: Annotated[
        bool, Query(description="Goods in transit, instead of trade between the two countries.")
    ] = False,
) -> str:
    return TRANSIT if transit else BILATERAL


PostDep = Annotated[str, Depends(_post)]
FlowDep = Annotated[str, Depends(_flow)]


class Days(NamedTuple):
    """The first and last day of a period, as days since 1970 at a UTC offset."""

    first: int
    last: int
    utc_offset_min: int

    @property
    def from_ms(self) -> int:
        return dwell.day_start_ms(self.first, self.utc_offset_min)

    @property
    def until_ms(self) -> int:
        return dwell.day_start_ms(self.last + 1, self.utc_offset_min)


def today(utc_offset_min: int) -> int:
    return dwell.day_of(time.time_ns() // 1_000_000, utc_offset_min)


async def _days(
    first: Annotated[DayBound | None, Query(alias="from", description="First day; today if not given.")] = None,
    to: Annotated[DayBound | None, Query(description=f"Last day, of at most {MAX_TRAFFIC_DAYS}.")] = None,
    utc_offset_min: UtcOffsetMin = None,
) -> Days:
    asked = requested_days(first, to, utc_offset_min)
    present = today(asked.utc_offset_min)
    first_day, last_day = (present if each is None else dwell.day_number(each) for each in (asked.first, asked.last))
    days = last_day - first_day + 1
    if not 1 <= days <= MAX_TRAFFIC_DAYS or first_day < 1:
        raise Problem("bad_request", f"days: expected 1 to {MAX_TRAFFIC_DAYS} from 1970-01-02 on, got {days}")
    return Days(first_day, last_day, asked.utc_offset_min)


DaysDep = Annotated[Days, Depends(_days)]
