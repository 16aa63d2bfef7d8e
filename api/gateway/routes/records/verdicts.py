"""Whether trips are in order, for pages and lists.

Guarantee: a verdict rests only on the records that the caller's certificate would have, so it reveals nothing more.
"""

import asyncio
from collections.abc import Sequence
from functools import partial
from typing import Annotated, Any

from fastapi import APIRouter, Query
from fastapi.responses import Response

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.examples import EXAMPLE_MRN
from comity._api.gateway.models.records import Model
from comity._api.gateway.records.trips import visible_movements
from comity._api.gateway.records.verdicts import TripVerdict, verdict_in
from comity._api.gateway.routes.callers import AnyParticipant
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    json_response,
    problems,
    validate_identifier,
)
from comity._api.gateway.routes.related_records import shown_records
from comity._api.protocol.problems import Problem
from comity._contracts.escort.record import Movement, movement_key
from comity._contracts.kernel.identifiers import parse_mrn

MAX_VERDICTS = 100

router = APIRouter(tags=["records"])


class TripVerdicts(Model):
    verdicts: dict[str, TripVerdict]


async def verdicts_of(gateway: Gateway, caller: Principal, movements: Sequence[Movement]) -> list[dict[str, Any]]:
    """Return the `TripVerdict` of each movement. The caller must be allowed to see them."""
    verdicts = []
    for movement, states in zip(movements, await shown_records(gateway, caller, movements), strict=True):
        verdicts.append(verdict_in(movement, states))
        await asyncio.sleep(0)  # a page of a large lot must not delay other requests
    return verdicts


@router.get(
    "/v1/verdicts",
    operation_id="getVerdicts",
    summary="Whether trips are in order, by MRN",
    description=(
        "Each is the verdict that the caller's own crossing certificate would have now, without its proof. A trip "
        "that does not exist, or that the caller may not see, is left out. For a trip that ran under version 1 to 3 "
        "of the contract `escort`, fetch the certificate: it also judges the statements about the trip's "
        "declarations, so its verdict may differ."
    ),
    response_model=TripVerdicts,
    responses=problems("bad_request", "bad_identifier", *AUTHENTICATION, "validators_unreachable"),
)
async def get_verdicts(
    gateway: GatewayDep,
    caller: AnyParticipant,
    mrn: Annotated[
        list[str],
        Query(
            min_length=1,
            max_length=MAX_VERDICTS,
            description=f"A movement reference number. Repeat it for up to {MAX_VERDICTS} trips.",
            examples=[[EXAMPLE_MRN]],
        ),
    ],
) -> Response:
    for number in mrn:
        validate_identifier(parse_mrn, number)
    records = await gateway.pool.records(sorted(map(movement_key, set(mrn))))
    visible = await visible_movements(gateway, caller, records)
    verdicts = await gateway.unreadable.map_batch(visible, partial(verdicts_of, gateway, caller))
    # A client that asks about one trip takes an empty answer to mean that there is no such trip.
    is_only_trip_missing = len(set(mrn)) == 1 and bool(records) and not verdicts
    if is_only_trip_missing and await gateway.access.may_see_movement(caller, mrn[0]):
        raise Problem("internal", f"the verdict of {mrn[0]} cannot be worked out")
    by_mrn = {visible[key].plan.mrn: verdict for key, verdict in verdicts.items()}
    return json_response({"verdicts": by_mrn}, 200, NO_STORE)
