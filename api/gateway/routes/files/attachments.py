"""Attachments over HTTP: upload, read, list and delete files that statements name by hash; and the envelope keys.

`api.gateway.files.service` decides who may do what.
"""

import base64
import re
from contextlib import ExitStack
from typing import Annotated, Any

from fastapi import APIRouter, Header, Path, Query, Request
from fastapi.responses import Response

from comity._api.documents.attachments.kinds import (
    DOCUMENT,
    KIND_OF_MEDIA_TYPE,
    PHOTO,
    RESUMABLE_MEDIA_TYPES,
    AttachmentKind,
    kind_of,
)
from comity._api.gateway.files.models import (
    AttachmentResult,
    AttachmentsAbout,
    DeletedAttachment,
    Deletions,
    EnvelopeKeysDocument,
    ReceivedPart,
)
from comity._api.gateway.files.storage.file_format import AttachmentInfo
from comity._api.gateway.files.storage.threads import in_storage_thread
from comity._api.gateway.models.examples import EXAMPLE_ID, EXAMPLE_UCR
from comity._api.gateway.routes.callers import AnyParticipant, CustomsOrAuditor, OwnOfficerOrRegistrar
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    read_body,
    too_large,
)
from comity._api.gateway.routes.downloads import Download, download_headers, requested_range
from comity._api.gateway.routes.files.related_files import related_files
from comity._api.gateway.routes.log.statements import statement_id_of
from comity._api.protocol.problems import Problem
from comity._contracts.registry.envelope_keys import envelope_keys_key, envelope_keys_view
from comity._ledger.errors import Misuse

# Enough for two megabytes over a poor radio link. Documents may be larger, and get proportionally more time.
UPLOAD_TIMEOUT_S = 120.0
_DOCUMENT_TIMEOUT_FACTOR = 8
# Smaller files are limited only by the number of open requests.
_SMALL_FILE_BYTES = 256 * 1024
_DELETIONS_A_PAGE = 1000

router = APIRouter(tags=["attachments"])

_HEX_HASH = re.compile(r"[0-9a-f]{64}", re.ASCII)
_BINARY = {"schema": {"type": "string", "format": "binary"}, "example": "8201828401… (binary)"}
_BODY: dict[str, Any] = {
    "requestBody": {
        "required": True,
        "description": "A telemetry batch, a photo, an envelope, a goods list, a sealed document or a recall's list.",
        "content": dict.fromkeys(KIND_OF_MEDIA_TYPE, _BINARY),
    }
}
_KEYS_EXAMPLE = {
    "authorities": [
        {
            "authority": "kz-kgd",
            "keys": [
                {
                    "kid": EXAMPLE_ID,
                    "public": EXAMPLE_ID,
                    "since_ms": 1_795_312_800_000,
                    "until_ms": 1_826_848_800_000,
                    "by": "kz-kgd/registrar",
                    "statement": EXAMPLE_ID,
                }
            ],
            "status_proof": "h3Bjb21pdHkuc3RhdHVzLnYx",
        }
    ]
}

Sha256 = Annotated[str, Path(description="SHA-256 of the bytes, 64 lower-case hex digits.", examples=[EXAMPLE_ID])]


def attachment_hash(text: str) -> bytes:
    """Parse the attachment hash in a URL path. Raises Problem("bad_identifier")."""
    if not _HEX_HASH.fullmatch(text):
        raise Problem("bad_identifier", "hash of an attachment must be 64 lower-case hex digits")
    return bytes.fromhex(text)


def _kind_in(request: Request) -> AttachmentKind:
    try:
        return kind_of(request.headers.get("content-type", "").partition(";")[0].strip().lower())
    except Misuse as error:
        raise Problem("unsupported_media_type", str(error)) from error


@router.put(
    "/v1/attachments/{sha256}",
    operation_id="putAttachment",
    summary="Upload a file that a statement names by its hash",
    description=(
        "A device or terminal uploads telemetry and photos; a declarant uploads envelopes, goods lists and sealed "
        "documents. When the gateway answers, the file is on its disk. You may upload it again. Upload a "
        "declaration's files before you send its statement. Telemetry may come before or after its statement. The "
        "gateway keeps files for a limited time (by default, tracks for 400 days and other files for 1,830), and has "
        "a space limit for each participant."
    ),
    response_model=AttachmentResult,
    openapi_extra=_BODY,
    responses={
        200: example({"sha256": EXAMPLE_ID, "kind": "telemetry", "size_bytes": 2300, "new": False}, "Already stored."),
        201: {
            "model": AttachmentResult,
            **example({"sha256": EXAMPLE_ID, "kind": "telemetry", "size_bytes": 2300, "new": True}, "Kept."),
        },
        **problems(
            "bad_identifier",
            "bad_attachment",
            "empty_body",
            *AUTHENTICATION,
            "not_yours_to_send",
            "attachments_not_kept",
            "too_large",
            "body_too_slow",
            "unsupported_media_type",
            "attachment_differs",
            "attachment_deleted",
            "envelope_not_sealed_to_all",
            "attachments_full",
            "not_found",
            "overloaded",
            "validators_unreachable",
        ),
    },
)
async def put_attachment(
    request: Request,
    sha256: Sha256,
    gateway: GatewayDep,
    caller: AnyParticipant,
    statement: Annotated[
        str | None, Query(description="For a copy that customs make: the statement that names the file.")
    ] = None,
) -> Response:
    digest = attachment_hash(sha256)
    copied_for = None if statement is None else statement_id_of(statement)
    kind = _kind_in(request)
    gateway.attaching.admit(caller, kind)
    with gateway.attaching.uploading(caller):
        timeout_s = UPLOAD_TIMEOUT_S * (_DOCUMENT_TIMEOUT_FACTOR if kind is DOCUMENT else 1)
        data = await read_body(request, kind.max_bytes, timeout_s)
        if not data:
            raise Problem("empty_body")
        new = await gateway.attaching.put(caller, digest, kind, data, copied_for)
    document = {"sha256": sha256, "kind": kind.name, "size_bytes": len(data), "new": new}
    return json_response(document, 201 if new else 200, NO_STORE)


@router.put(
    "/v1/attachments/{sha256}/parts",
    operation_id="putAttachmentPart",
    summary="Upload a part of a photo or a telemetry batch",
    description=(
        "For a link that cannot carry the file in one request. Give each part the media type of the whole file. A part "
        "that does not begin where your earlier ones end is ignored; continue at `received_bytes`. When that equals "
        "`size_bytes`, the file is on the gateway's disk, as if you had uploaded it whole. Finish one file before you "
        "begin the next: the gateway keeps only a few unfinished ones, and drops one that has not grown for a day."
    ),
    response_model=ReceivedPart,
    openapi_extra={
        "requestBody": {
            "required": True,
            "description": "A part of the file.",
            "content": dict.fromkeys(RESUMABLE_MEDIA_TYPES, _BINARY),
        }
    },
    responses={
        200: example({"received_bytes": 16_384}),
        **problems(
            "bad_identifier",
            "bad_request",
            "bad_attachment",
            "empty_body",
            *AUTHENTICATION,
            "not_yours_to_send",
            "attachments_not_kept",
            "too_large",
            "body_too_slow",
            "unsupported_media_type",
            "attachment_differs",
            "attachment_deleted",
            "attachments_full",
            "overloaded",
            "validators_unreachable",
        ),
    },
)
async def put_attachment_part(
    request: Request,
    sha256: Sha256,
    gateway: GatewayDep,
    caller: AnyParticipant,
    size_bytes: Annotated[int, Query(ge=1, lt=2**63, description="The size of the whole file.")],
    offset: Annotated[int, Query(ge=0, lt=2**63, description="Where this part begins.")] = 0,
) -> Response:
    digest, kind = attachment_hash(sha256), _kind_in(request)
    if kind.media_type not in RESUMABLE_MEDIA_TYPES:
        raise Problem("unsupported_media_type", f"parts: expected a photo or a telemetry batch, got {kind.name}")
    gateway.attaching.admit(caller, kind)
    if size_bytes > kind.max_bytes:
        raise too_large(kind.max_bytes, size_bytes)
    if offset >= size_bytes:
        raise Problem("bad_request", f"offset: expected less than the size of {size_bytes}, got {offset}")
    with gateway.attaching.uploading(caller):
        part = await read_body(request, size_bytes - offset, UPLOAD_TIMEOUT_S)
        if not part:
            raise Problem("empty_body")
        received = await gateway.attaching.put_part(caller, digest, kind, offset, size_bytes, part)
    return json_response({"received_bytes": received}, 200, NO_STORE)


@router.get(
    "/v1/attachments/{sha256}",
    operation_id="getAttachment",
    summary="A file that a statement names by its hash",
    description=(
        "The file's sender, customs and auditors may fetch it by its hash alone. Anybody else must also give, as "
        "`statement`, the id of a statement that names the file and that they may see. That gives access to "
        "telemetry, photos and goods lists, and gives a declarant its documents. `attachment_not_copied` means that "
        "the file is still on its way from another gateway, so try again. `not_found` means that you have no access, "
        "or that the file is deleted. `Range: bytes=FIRST-LAST` fetches a part."
    ),
    response_class=Response,
    responses={
        200: {"description": "OK", "content": dict.fromkeys(KIND_OF_MEDIA_TYPE, _BINARY)},
        206: {"description": "The requested part", "content": dict.fromkeys(KIND_OF_MEDIA_TYPE, _BINARY)},
        **problems(
            "bad_identifier",
            *AUTHENTICATION,
            "not_found",
            "attachment_not_copied",
            "attachments_not_kept",
            "range_not_satisfiable",
            "overloaded",
            "validators_unreachable",
        ),
    },
)
async def get_attachment(
    sha256: Sha256,
    gateway: GatewayDep,
    caller: AnyParticipant,
    statement: Annotated[str | None, Query(description="Id of a statement that names the file.")] = None,
    byte_range: Annotated[str | None, Header(alias="Range", description="`bytes=FIRST-LAST`, for a part.")] = None,
) -> Response:
    named = None if statement is None else statement_id_of(statement)
    entry = await gateway.attaching.entry(caller, attachment_hash(sha256), named)
    part, headers = requested_range(byte_range, entry.size_bytes), _headers_of(entry)
    if part is not None:
        headers["Content-Range"] = f"bytes {part.start}-{part.stop - 1}/{entry.size_bytes}"
    with ExitStack() as slot:
        if entry.size_bytes > _SMALL_FILE_BYTES:
            slot.enter_context(gateway.attaching.downloading(caller))
        data = await gateway.attaching.read(entry, part)
        return Download(data, entry.kind.media_type, headers, slot.pop_all().close, 200 if part is None else 206)


def _headers_of(entry: AttachmentInfo) -> dict[str, str]:
    suffix = "jpg" if entry.kind is PHOTO else entry.kind.name
    return {**download_headers(f"{entry.sha256.hex()}.{suffix}"), "Accept-Ranges": "bytes"}


@router.get(
    "/v1/attachments",
    operation_id="listAttachments",
    summary="The files about a declaration, a movement or a participant",
    description=(
        "Customs and auditors use it to see what is stored about a subject, for example before an erasure. It lists "
        "every file that a final statement about the subject names, of all versions; envelopes and goods lists about "
        "it that no statement names; and, for a participant, the files that it uploaded. Files that belong to another "
        "subject are left out. A file's `state` is one of `kept`, `damaged` (never served), `deleted` (permanently), "
        "`absent` (not yet uploaded or copied to this gateway)."
    ),
    response_model=AttachmentsAbout,
    responses={
        200: example(
            {
                "about": EXAMPLE_UCR,
                "attachments": [{"sha256": EXAMPLE_ID, "kind": "envelope", "state": "kept", "on_ledger": True}],
            }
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
async def list_attachments(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    about: Annotated[str, Query(min_length=1, max_length=128, description="UCR, MRN or participant id.")],
    related: Annotated[
        bool,
        Query(description="List instead the files of its official documents and movements, which an erasure leaves."),
    ] = False,
) -> Response:
    found = await (related_files(gateway, caller, about) if related else gateway.attaching.about(caller, about))
    return json_response({"about": about, "attachments": found}, 200, NO_STORE)


@router.get(
    "/v1/deletions",
    operation_id="listDeletions",
    summary="The files that this gateway has erased or let expire",
    description=(
        "If you keep decrypted copies of sealed values, poll this list to learn which of them you must erase too. It "
        f"is for customs and auditors. Deletions are numbered, and a page has up to {_DELETIONS_A_PAGE}. A gateway "
        "that was restored from a backup uses numbers again, so start from 0 if the last deletion that you read has "
        "another hash now."
    ),
    response_model=Deletions,
    responses={
        200: example({"deletions": [{"number": 1, "sha256": EXAMPLE_ID}]}),
        **problems("bad_request", *AUTHENTICATION, "not_found", "attachments_not_kept"),
    },
)
async def list_deletions(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    after: Annotated[int, Query(ge=0, lt=2**63, description="The number of the last deletion that you know.")] = 0,
) -> Response:
    page = await in_storage_thread(gateway.attaching.store.deletions, after, _DELETIONS_A_PAGE)
    return json_response({"deletions": [{"number": n, "sha256": digest.hex()} for n, digest in page]}, 200, NO_STORE)


@router.head("/v1/attachments/{sha256}", operation_id="headAttachment", include_in_schema=False)
async def head_attachment(
    sha256: Sha256, gateway: GatewayDep, caller: AnyParticipant, statement: Annotated[str | None, Query()] = None
) -> Response:
    """Return the headers of an attachment without reading or verifying its bytes."""
    named = None if statement is None else statement_id_of(statement)
    entry = await gateway.attaching.entry(caller, attachment_hash(sha256), named)
    headers = {"Content-Type": entry.kind.media_type, "Content-Length": str(entry.size_bytes)}
    return Response(headers={**headers, **_headers_of(entry)})


@router.delete(
    "/v1/attachments/{sha256}",
    operation_id="deleteAttachment",
    summary="Delete a file permanently",
    description=(
        "For a registrar or an officer of this gateway's authority. The ledger and all proofs stay as they "
        "are. The gateway does not accept the file again. It refuses to delete what a legal hold covers."
    ),
    response_model=DeletedAttachment,
    responses={
        200: example({"sha256": EXAMPLE_ID, "deleted": True}),
        **problems(
            "bad_identifier",
            *AUTHENTICATION,
            "not_found",
            "attachments_not_kept",
            "held",
            "overloaded",
            "validators_unreachable",
        ),
    },
)
async def delete_attachment(
    sha256: Sha256,
    gateway: GatewayDep,
    caller: OwnOfficerOrRegistrar,
    absent: Annotated[
        bool, Query(description="Also if this gateway does not have the file: then nobody can upload it later.")
    ] = False,
) -> Response:
    await gateway.attaching.delete(caller, attachment_hash(sha256), absent=absent)
    return json_response({"sha256": sha256, "deleted": True}, 200, NO_STORE)


@router.get(
    "/v1/envelope-keys",
    operation_id="getEnvelopeKeys",
    summary="The authorities' keys, to which envelopes are sealed",
    description=(
        "A declarant needs these public keys to encrypt prices and parties for customs. Each authority's present key "
        "comes last. A dishonest gateway could show a key of its own, or a retired one, so before you use a key, "
        "verify its authority's `status_proof`, and check that its block is recent."
    ),
    response_model=EnvelopeKeysDocument,
    responses={200: example(_KEYS_EXAMPLE), **problems("validators_unreachable", "state_not_final")},
)
async def get_envelope_keys(gateway: GatewayDep) -> Response:
    keys = await gateway.attaching.envelope_keys()
    authorities = []
    for name in sorted(keys):
        proof = await gateway.status_proof(envelope_keys_key(name)) if keys[name].current else b""
        authorities.append({**envelope_keys_view(keys[name]), "status_proof": base64.b64encode(proof).decode() or None})
    return json_response({"authorities": authorities}, 200, NO_STORE)
