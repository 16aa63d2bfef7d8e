"""Erasures over HTTP: plan one and carry it out; submit and list signed requests, and the responses to them."""

import base64
from typing import Annotated

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response

from comity._api.gateway.files.erasing import MAX_RECORDS
from comity._api.gateway.files.erasures import erasure_view
from comity._api.gateway.files.models import (
    AttachmentAbout,
    ErasurePage,
    ErasurePlan,
    ErasureRecords,
    ErasureResult,
    ErasureTaken,
)
from comity._api.gateway.models.examples import EXAMPLE_ID, EXAMPLE_UCR
from comity._api.gateway.routes.callers import AnyOfficerOrRegistrar, CustomsOrAuditor, OwnOfficerOrRegistrar
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    read_body,
    read_model,
    signed_body,
)
from comity._api.gateway.routes.files.related_files import related_files
from comity._api.gateway.routes.paging import Limit, list_response, page_size, position_of
from comity._api.protocol.problems import Problem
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
_FILE = {"sha256": EXAMPLE_ID, "kind": "envelope", "state": "kept", "on_ledger": True, "about": EXAMPLE_UCR}
_RECORDS_BYTES = MAX_RECORDS * (MAX_STATEMENT_BYTES * 4 // 3 + 16)  # in base64 and JSON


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


@router.get(
    "/v1/erasures/plan",
    operation_id="getErasurePlan",
    summary="What an erasure would delete, and the legal holds that stand against it",
    description=(
        "For customs and auditors. The plan of a participant includes the files about the declarations that it lodged "
        "and the movements that it drove, so it may take minutes. This changes nothing."
    ),
    response_model=ErasurePlan,
    responses={
        200: example(
            {"subject": EXAMPLE_UCR, "known": True, "subjects": [EXAMPLE_UCR], "files": [_FILE]}
            | {"related": [], "holds": [], "recorded": []}
        ),
        **problems(
            "bad_request",
            *AUTHENTICATION,
            "not_found",
            "attachments_not_kept",
            "index_incomplete",
            "validators_unreachable",
        ),
    },
)
async def get_erasure_plan(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    about: Annotated[
        str, Query(min_length=1, max_length=128, description="UCR, MRN, or the id of a participant or document.")
    ],
) -> Response:
    plan = await gateway.eraser.plan(caller, about)
    plan.related = [AttachmentAbout(**each) for each in await related_files(gateway, caller, *plan.subjects)]
    return json_response(plan.model_dump(), 200, NO_STORE)


@router.post(
    "/v1/erasures/carry-out",
    operation_id="carryOutErasure",
    summary="Delete the files of a plan, and store the signed record of that",
    description=(
        "For an officer or registrar of this gateway's authority. Sign the hashes of the plan's `files`, and send the "
        "statements together. **Check `state`, because only `erased` means success.** `held`: a legal hold keeps the "
        "files that are not in `deleted`. `changed`: the subject has other files than you signed, so this request "
        "deleted nothing; fetch the plan again. `interrupted`: the storage or the validators failed; send the request "
        "again, which is always safe. If no answer arrives, the plan shows which files are gone."
    ),
    openapi_extra={
        "requestBody": {
            "required": True,
            "content": {
                "application/json": {
                    "schema": ErasureRecords.model_json_schema(),
                    "example": {"statements": [_EXAMPLE["statement"]]},
                }
            },
        }
    },
    response_model=ErasureResult,
    responses={
        200: example(
            {"state": "erased", "deleted": [EXAMPLE_ID], "in_doubt": [], "recorded": [EXAMPLE_ID]}
            | {"holds": [], "reason": None}
        ),
        **problems(
            "bad_request",
            "bad_erasure",
            "bound_to_other_ledger",
            "ledger_binding_required",
            *AUTHENTICATION,
            "not_found",
            "attachments_not_kept",
            "too_large",
            "body_too_slow",
            "index_incomplete",
            "overloaded",
            "validators_unreachable",
        ),
    },
)
async def carry_out_erasure(request: Request, gateway: GatewayDep, caller: OwnOfficerOrRegistrar) -> Response:
    statements = (await read_model(request, ErasureRecords, _RECORDS_BYTES)).statements
    if len(statements) > MAX_RECORDS:
        raise Problem("bad_request", f"statements: expected at most {MAX_RECORDS}, got {len(statements)}")
    try:
        signed = [base64.b64decode(each, validate=True) for each in statements]
    except ValueError as error:
        raise Problem("bad_request", "statements: expected base64") from error
    return json_response((await gateway.eraser.carry_out(caller, signed)).model_dump(), 200, NO_STORE)
