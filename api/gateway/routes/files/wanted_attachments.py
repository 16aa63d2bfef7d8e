"""Lets a gateway that we cannot dial send us the attachments that we lack (`api.gateway.files.pushing`)."""

from typing import Annotated, Any

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response

from comity._api.gateway.files.copying import PUSHED_PART_MAX_BYTES, WANTED_PAGE_FILES
from comity._api.gateway.files.models import ReceivedPart, WantedAttachments
from comity._api.gateway.models.examples import EXAMPLE_ID
from comity._api.gateway.routes.callers import CustomsOrAuditor
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    read_body,
)
from comity._api.gateway.routes.files.attachments import UPLOAD_TIMEOUT_S, Sha256, attachment_hash
from comity._api.protocol.problems import Problem

router = APIRouter(tags=["attachments"])

_BODY: dict[str, Any] = {
    "requestBody": {
        "required": True,
        "description": f"A part of the file, of up to {PUSHED_PART_MAX_BYTES} bytes.",
        "content": {
            "application/octet-stream": {"schema": {"type": "string", "format": "binary"}, "example": "8201… (binary)"}
        },
    }
}


@router.get(
    "/v1/wanted-attachments",
    operation_id="listWantedAttachments",
    summary="The files that final statements name and this gateway lacks",
    description=(
        "Gateways ordinarily fetch files from each other. A gateway that accepts no connections from abroad reads "
        "this list instead, and uploads the files. It needs the token of customs or an auditor. A page has up to "
        f"{WANTED_PAGE_FILES} hashes in ascending order, and an empty page is the last. The list is empty unless this "
        "gateway has the settings `[attachments.copy]`."
    ),
    response_model=WantedAttachments,
    responses={
        200: example({"wanted": [EXAMPLE_ID]}),
        **problems("bad_identifier", *AUTHENTICATION, "not_found", "attachments_full"),
    },
)
async def list_wanted_attachments(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    after: Annotated[str | None, Query(description="The last hash of the previous page.")] = None,
) -> Response:
    last = b"" if after is None else attachment_hash(after)
    wanted = [] if gateway.copier is None else await gateway.copier.wanted(last)
    return json_response({"wanted": [each.hex() for each in wanted]}, 200, NO_STORE)


@router.put(
    "/v1/wanted-attachments/{sha256}",
    operation_id="putWantedAttachment",
    summary="Send a part of a file that this gateway lacks",
    description=(
        "Another gateway uses this to deliver a file that `GET /v1/wanted-attachments` lists, with the token of "
        "customs or an auditor. A part that does not begin where your earlier ones end is ignored; continue at "
        "`received_bytes`. The complete file is stored if it has this hash. It belongs to whoever first signed a "
        "statement that names it, and not to you."
    ),
    response_model=ReceivedPart,
    openapi_extra=_BODY,
    responses={
        200: example({"received_bytes": 262_144}),
        **problems(
            "bad_identifier",
            "bad_request",
            "bad_attachment",
            "empty_body",
            *AUTHENTICATION,
            "not_found",
            "too_large",
            "body_too_slow",
            "unsupported_media_type",
            "attachment_differs",
            "attachments_full",
            "index_incomplete",
            "overloaded",
            "validators_unreachable",
        ),
    },
)
async def put_wanted_attachment(
    request: Request,
    sha256: Sha256,
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    size_bytes: Annotated[int, Query(ge=1, lt=2**63, description="The size of the whole file.")],
    offset: Annotated[int, Query(ge=0, lt=2**63, description="Where this part begins.")] = 0,
) -> Response:
    copier, digest = gateway.copier, attachment_hash(sha256)
    if copier is None:
        raise Problem("bad_request", "this gateway copies no attachments: it needs [attachments.copy]")
    with gateway.attaching.uploading(caller):
        part = await read_body(request, PUSHED_PART_MAX_BYTES, UPLOAD_TIMEOUT_S)
        if not part:
            raise Problem("empty_body")
        received = await copier.receive(caller.id, digest, offset, size_bytes, part)
    return json_response({"received_bytes": received}, 200, NO_STORE)
