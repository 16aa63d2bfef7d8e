"""Legal holds over HTTP: place, lift and list the signed holds that prevent a gateway from deleting files."""

from typing import Annotated

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response

from comity._api.gateway.files.legal_holds import hold_view
from comity._api.gateway.files.models import HoldPage, HoldTaken
from comity._api.gateway.models.examples import EXAMPLE_ID, EXAMPLE_MRN
from comity._api.gateway.routes.callers import CustomsOrAuditor, OwnOfficerOrRegistrar
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    read_body,
    signed_body,
)
from comity._api.gateway.routes.paging import Limit, list_response, page_size, position_of
from comity._ledger.statement import MAX_STATEMENT_BYTES

router = APIRouter(tags=["attachments"])

_EXAMPLE = {
    "id": EXAMPLE_ID,
    "subject": EXAMPLE_MRN,
    "by": "kz-kgd/registrar",
    "time_ms": 1_795_312_800_000,
    "reason": "court order 12/2026",
    "lifts": None,
    "stands": True,
    "statement": "0oRYk6QBJw…",
}


@router.post(
    "/v1/holds",
    operation_id="putHold",
    summary="Keep the files about a subject until the hold is lifted, or lift it",
    description=(
        "For an officer or registrar of this gateway's authority. While a hold is in force, this gateway deletes no "
        "file about the subject, neither by age nor on request. When the gateway answers, the statement is on its "
        "disk. You may send it again."
    ),
    openapi_extra=signed_body("A signed `hold.place` or `hold.lift`, as `comity hold` makes them."),
    response_model=HoldTaken,
    responses={
        200: example({"id": EXAMPLE_ID, "new": True}),
        **problems(
            "bad_hold",
            "bound_to_other_ledger",
            "ledger_binding_required",
            *AUTHENTICATION,
            "not_found",
            "attachments_not_kept",
            "too_large",
            "body_too_slow",
            "holds_differ",
            "overloaded",
            "validators_unreachable",
        ),
    },
)
async def put_hold(request: Request, gateway: GatewayDep, caller: OwnOfficerOrRegistrar) -> Response:
    raw = await read_body(request, MAX_STATEMENT_BYTES)
    return json_response(await gateway.holding.take(caller, raw), 200, NO_STORE)


@router.get(
    "/v1/holds",
    operation_id="listHolds",
    summary="The legal holds of this gateway, and the statements that lifted them",
    description=(
        "For customs of either authority and auditors, in the order of arrival. `stands`: a hold that nobody has "
        "lifted. `lifts` has the ids of the holds that an entry ended, and is null for a hold. `statement` is the "
        "signed statement: everybody who knows the key of `by` can verify it."
    ),
    response_model=HoldPage,
    responses={
        200: example({"holds": [_EXAMPLE], "next": "M6hTTl1L5hplc2NvcnQv"}),
        **problems("bad_request", "bad_cursor", *AUTHENTICATION, "not_found", "attachments_not_kept"),
    },
)
async def list_holds(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    about: Annotated[str, Query(max_length=128, description="Only on this UCR, MRN or participant id.")] = "",
    cursor: Annotated[str | None, Query(max_length=256, description="`next` of the previous page.")] = None,
    limit: Limit = None,
) -> Response:
    filters = "\n".join((gateway.config.origin, gateway.storage_name, caller.id, "holds", about))
    after = int(position_of(cursor, filters, gateway.cursors) or 0)
    found, following = await gateway.holding.page(caller, about, after, page_size(gateway, limit))
    views = [hold_view(each) for each in found]
    return list_response("holds", views, None if following is None else str(following), filters, gateway.cursors)
