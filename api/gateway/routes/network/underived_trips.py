"""Lists the trips that have no standing rows yet, for `comity upgrade derive`."""

from typing import Annotated

from fastapi import APIRouter, Query
from fastapi.responses import Response

from comity._api.gateway.models.examples import EXAMPLE_MRN
from comity._api.gateway.models.records import Model
from comity._api.gateway.routes.callers import CustomsOrAuditor
from comity._api.gateway.routes.common import AUTHENTICATION, GatewayDep, example, problems
from comity._api.gateway.routes.paging import list_response, position_of
from comity._contracts.escort.record import decode_movement, movement_key
from comity._contracts.standing.rows import trip_key

_PAGE_RECORDS = 200

router = APIRouter(tags=["governance"])


class UnderivedTrip(Model):
    mrn: str


class UnderivedTrips(Model):
    underived: list[UnderivedTrip]
    next: str | None


@router.get(
    "/v1/underived",
    operation_id="listUnderivedTrips",
    summary="The trips that lack their standing rows",
    description=(
        "For customs and auditors. The statement `standing.derive` gives such a trip its rows. A page may be empty "
        "although more trips follow, so continue until `next` is null."
    ),
    response_model=UnderivedTrips,
    responses={
        200: example({"underived": [{"mrn": EXAMPLE_MRN}], "next": None}),
        **problems("bad_request", "bad_cursor", *AUTHENTICATION, "validators_unreachable"),
    },
)
async def list_underived_trips(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    cursor: Annotated[str | None, Query(max_length=256, description="`next` of the previous page.")] = None,
) -> Response:
    filters = f"{gateway.config.origin}\n{caller.id}\nunderived"
    after = position_of(cursor, filters, gateway.cursors)
    page = await gateway.pool.list_records(movement_key(""), after, _PAGE_RECORDS)
    by_row = {trip_key(each.key.removeprefix(movement_key(""))): each for each in page.records}
    for key in await gateway.pool.records(sorted(by_row)) if by_row else ():
        del by_row[key]
    trips = gateway.unreadable.map({each.key: each.value for each in by_row.values()}, decode_movement)
    found = [{"mrn": trip.plan.mrn} for trip in trips.values() if trip.timeline is not None]
    following = page.records[-1].key if page.more and page.records else None
    return list_response("underived", found, following, filters, gateway.cursors)
