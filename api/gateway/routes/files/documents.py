"""A declaration's documents and sealed fields over HTTP. `api.gateway.files.opening` decides who gets them."""

from contextlib import ExitStack
from typing import Annotated, Any

from fastapi import APIRouter, Query
from fastapi.responses import Response

from comity._api.documents.attachments.documents import UNKNOWN_MEDIA_TYPE, Document
from comity._api.documents.formats.preparing import seals_texts
from comity._api.gateway.files.models import DeclarationFiles, OpenedContent, OpeningPage
from comity._api.gateway.files.opening import PROBLEMS, ListedFile
from comity._api.gateway.models.examples import EXAMPLE_ID, EXAMPLE_UCR
from comity._api.gateway.routes.callers import DeclarationViewer, OwnCustomsOrAuditor
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    validate_identifier,
)
from comity._api.gateway.routes.downloads import Download, download_headers
from comity._api.gateway.routes.files.attachments import Sha256, attachment_hash
from comity._api.gateway.routes.paging import Limit, list_response, page_size, position_of
from comity._api.gateway.routes.subjects import UcrInPath
from comity._contracts.kernel.identifiers import parse_ucr

router = APIRouter(tags=["attachments"])

# Types that a browser cannot run or embed as code. Any other claim of a sender is served as plain bytes.
_SERVED_TYPES = frozenset(
    {
        "application/pdf",
        "application/xml",
        "application/vnd.ms-excel",
        "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
        "application/vnd.openxmlformats-officedocument.wordprocessingml.document",
        "image/jpeg",
        "image/png",
        "image/tiff",
        "text/csv",
        "text/plain",
    }
)
_OPENING_PROBLEMS = problems("bad_identifier", *AUTHENTICATION, *PROBLEMS)
_FILE_EXAMPLE = {
    "sha256": EXAMPLE_ID,
    "kind": "document",
    "state": "available",
    "current": True,
    "statement": EXAMPLE_ID,
    "by": "kz/declarant/agro",
    "name": "invoice.pdf",
    "media_type": "application/pdf",
    "size_bytes": 48_213,
    "plain_sha256": EXAMPLE_ID,
}
_OPENING_EXAMPLE = {
    "time_ms": 1_795_312_800_000,
    "by": "cn-gacc/officer",
    "kid": EXAMPLE_ID,
    "subject": EXAMPLE_UCR,
    "kind": "document",
    "sha256": EXAMPLE_ID,
    "purpose": "download",
}
_CONTENT_EXAMPLE = {"consignee": "Tacheng Grain Co", "value": {"amount": 594_000, "currency": "USD"}}


@router.get(
    "/v1/declarations/{ucr:path}/documents",
    operation_id="listDocuments",
    summary="The documents, envelope and goods list of a declaration",
    description=(
        "For customs, auditors and the declarant. `state`: `available`, `not_copied` (ask again later), `deleted` "
        "(for ever) or `unreadable` (the sender sealed it wrongly). File names are encrypted too, so you get them "
        "only if this gateway may decrypt the documents for you. It logs that. Fetch a file in its sealed form from "
        "`/v1/attachments/{sha256}`."
    ),
    response_model=DeclarationFiles,
    responses={
        200: example({"subject": EXAMPLE_UCR, "version": 1, "files": [_FILE_EXAMPLE]}),
        **problems(
            "bad_identifier",
            *AUTHENTICATION,
            "not_found",
            "not_yours_to_open",
            "attachments_not_kept",
            "not_final",
            "overloaded",
            "validators_unreachable",
        ),
    },
)
async def list_documents(ucr: UcrInPath, gateway: GatewayDep, caller: DeclarationViewer) -> Response:
    record, files = await gateway.opener.files(caller, validate_identifier(parse_ucr, ucr))
    listing = {"subject": record.ucr, "version": record.version, "files": [_file_view(each) for each in files]}
    return json_response(listing, 200, NO_STORE)


@router.get(
    "/v1/declarations/{ucr:path}/documents/{sha256}",
    operation_id="openDocument",
    summary="A document of a declaration, opened",
    description=(
        "For the officers and the customs system of this gateway's authority, and for the declarant, if the authority "
        "has given the gateway its envelope key. Each opening is logged first. The answer is always a download."
    ),
    response_class=Response,
    responses={
        200: {
            "description": "OK",
            "content": {UNKNOWN_MEDIA_TYPE: {"schema": {"type": "string", "format": "binary"}, "example": "%PDF-1.7…"}},
        },
        **_OPENING_PROBLEMS,
    },
)
async def open_document(ucr: UcrInPath, sha256: Sha256, gateway: GatewayDep, caller: DeclarationViewer) -> Response:
    subject, digest = validate_identifier(parse_ucr, ucr), attachment_hash(sha256)
    with ExitStack() as slot:
        slot.enter_context(gateway.attaching.downloading(caller))
        document = await gateway.opener.document(caller, subject, digest, purpose="download")
        headers = download_headers(document.name)
        return Download(document.data, served_media_type(document), headers, slot.pop_all().close)


def served_media_type(document: Document) -> str:
    """Return the media type under which an opened file is safe to serve."""
    return document.media_type if document.media_type in _SERVED_TYPES else UNKNOWN_MEDIA_TYPE


@router.get(
    "/v1/declarations/{ucr:path}/content",
    operation_id="openContent",
    summary="The content of a declaration, with its sealed fields opened",
    description=(
        'The answer has the form of a declaration\'s payload, with all goods items, and with bytes as `{"hex": …}`. A '
        "gateway that has its authority's envelope key decrypts the sealed fields for its own officers and customs "
        "system, and for the declarant. It logs each opening first, and checks the values against their hashes on the "
        "ledger. You get the present version, unless `statement` names an earlier one or a requested amendment."
    ),
    response_model=OpenedContent,
    responses={
        200: example({"subject": EXAMPLE_UCR, "version": 1, "statement": EXAMPLE_ID, "content": _CONTENT_EXAMPLE}),
        **problems("bad_request", "bad_identifier", *AUTHENTICATION, *PROBLEMS),
    },
)
async def open_content(
    ucr: UcrInPath,
    gateway: GatewayDep,
    caller: DeclarationViewer,
    statement: Annotated[
        str | None,
        Query(pattern="^[0-9a-f]{64}$", description="The id of the statement that has the content."),
    ] = None,
) -> Response:
    subject, stated_in = validate_identifier(parse_ucr, ucr), bytes.fromhex(statement) if statement else None
    opened = await gateway.opener.declaration(caller, subject, purpose="read", stated_in=stated_in)
    head = {"subject": opened.record.ucr, "version": opened.record.version, "statement": opened.statement.hex()}
    answer = {**head, "content": _json_value(opened.content), "seal_all": seals_texts(opened.record.content)}
    return json_response(answer, 200, NO_STORE)


@router.get(
    "/v1/openings",
    operation_id="listOpenings",
    summary="What this gateway has opened, for whom and when",
    description="For customs and auditors of this gateway's authority, oldest first.",
    response_model=OpeningPage,
    responses={
        200: example({"openings": [_OPENING_EXAMPLE], "next": "M6hTTl1L5hplc2NvcnQv"}),
        **problems("bad_request", "bad_cursor", *AUTHENTICATION, "not_found", "attachments_not_kept", "overloaded"),
    },
)
async def list_openings(
    gateway: GatewayDep,
    caller: OwnCustomsOrAuditor,
    about: Annotated[str, Query(max_length=128, description="Only of this UCR.")] = "",
    cursor: Annotated[str | None, Query(max_length=256, description="`next` of the previous page.")] = None,
    limit: Limit = None,
) -> Response:
    filters = "\n".join((gateway.config.origin, gateway.storage_name, caller.id, "openings", about))
    after, count = int(position_of(cursor, filters, gateway.cursors) or 0), page_size(gateway, limit)
    found = await gateway.opener.log_page(caller, about, after, count + 1)
    views = [
        {
            "time_ms": each.time_ms,
            "by": each.reader,
            "kid": each.kid.hex(),
            "subject": each.subject,
            "kind": each.kind,
            "sha256": None if each.sha256 is None else each.sha256.hex(),
            "purpose": each.purpose,
        }
        for _, each in found[:count]
    ]
    following = str(found[count - 1][0]) if len(found) > count else None
    return list_response("openings", views, following, filters, gateway.cursors)


def _file_view(file: ListedFile) -> dict[str, Any]:
    described = file.description
    return {
        "sha256": file.sha256.hex(),
        "kind": file.kind.name,
        "state": file.state,
        "current": file.current,
        "statement": file.statement.id_hex,
        "by": file.statement.iss,
        "name": described and described.name,
        "media_type": described and described.media_type,
        "size_bytes": described and described.size_bytes,
        "plain_sha256": described and described.sha256.hex(),
    }


def _json_value(value: Any) -> Any:
    if isinstance(value, bytes):
        return {"hex": value.hex()}
    if isinstance(value, dict):
        return {name: _json_value(member) for name, member in value.items()}
    return [_json_value(member) for member in value] if isinstance(value, list | tuple) else value
