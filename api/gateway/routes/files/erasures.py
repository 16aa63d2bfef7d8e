"""Erasure requests over HTTP: submit and list signed requests to delete files, and the responses to them."""

from typing import Annotated

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response

from comity._api.gateway.files.erasures import erasure_view
from comity._api.gateway.files.models import ErasurePage, ErasureTaken
from comity._api.gateway.models.examples import EXAMPLE_ID, EXAMPLE_UCR
from comity._api.gateway.routes.callers import AnyOfficerOrRegistrar, CustomsOrAuditor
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
    "subject": EXAMPLE_UCR,
    "by": "kz-kgd/registrar",
    "time_ms": 1_795_312_800_000,
    "erased": [EXAMPLE_ID],
    "refused": None,
    "open": False,
    "statement": "0oRYk6QBJw…",
}


@router.post(
    "/v1/erasures",
    operation_id="putErasure",
    summary="Ask this authority to delete files about a subject, or answer such a request",
    description=(
        "An officer or registrar of either authority sends a request. It deletes nothing: a person of this authority "
        "must do that. An officer or registrar of this authority then sends the answer here too. It says either that "
        "the files are deleted at this gateway, or why the request is refused. Requests and answers are signed "
        "statements, which the gateway stores before it responds. Sending one twice is safe."
    ),
    openapi_extra=signed_body(
        "A signed `erasure.request`, `erasure.done` or `erasure.refuse`, as `comity erase` makes them."
    ),
    response_model=ErasureTaken,
    responses={
        200: example({"id": EXAMPLE_ID, "new": True}),
        **problems(
            "bad_erasure",
            "bound_to_other_ledger",
            "ledger_binding_required",
            *AUTHENTICATION,
            "not_found",
            "attachments_not_kept",
            "too_large",
            "body_too_slow",
            "not_erased",
            "held",
            "overloaded",
            "validators_unreachable",
        ),
    },
)
async def put_erasure(request: Request, gateway: GatewayDep, caller: AnyOfficerOrRegistrar) -> Response:
    raw = await read_body(request, MAX_STATEMENT_BYTES)
    return json_response(await gateway.erasing.take(caller, raw), 200, NO_STORE)


@router.get(
    "/v1/erasures",
    operation_id="listErasures",
    summary="What this authority was asked to delete, and what it has deleted",
    description=(
        "For customs of either authority and auditors, in the order of arrival. `open`: a request that"
        " nobody has answered yet. `erased` has the hashes of the deleted files, and is null for a "
        "request. `statement` is the signed statement: everybody who knows the key of `by` can verify it."
    ),
    response_model=ErasurePage,
    responses={
        200: example({"erasures": [_EXAMPLE], "next": "M6hTTl1L5hplc2NvcnQv"}),
        **problems("bad_request", "bad_cursor", *AUTHENTICATION, "not_found", "attachments_not_kept"),
    },
)
async def list_erasures(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    about: Annotated[str, Query(max_length=128, description="Only about this UCR, MRN or participant id.")] = "",
    open_only: Annotated[bool, Query(alias="open", description="Only requests that nobody has answered yet.")] = False,
    cursor: Annotated[str | None, Query(max_length=256, description="`next` of the previous page.")] = None,
    limit: Limit = None,
) -> Response:
    filters = "\n".join((gateway.config.origin, gateway.storage_name, caller.id, "erasures", about, str(open_only)))
    after = int(position_of(cursor, filters, gateway.cursors) or 0)
    found, following = await gateway.erasing.page(caller, about, after, page_size(gateway, limit), open_only)
    views = [erasure_view(each) for each in found]
    return list_response("erasures", views, None if following is None else str(following), filters, gateway.cursors)
