"""Seals a declaration and its documents for a declarant or an officer who works in a browser.

The gateway sees the open data for the time of the request, and stores only the sealed files. It signs nothing. A
declarant who does not want to show the data to the gateway seals with `comity import` instead.
"""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from hashlib import sha256
from typing import Annotated, Any, Literal

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response
from pydantic import Field, ValidationError

from comity._api.documents.attachments import kinds
from comity._api.documents.attachments.documents import MAX_DOCUMENT_BYTES, Document, media_type_of, seal_document
from comity._api.documents.attachments.sealing import unseal_content
from comity._api.documents.formats.draft_problems import MAX_FORM_PROBLEMS
from comity._api.documents.formats.lodging import Lodgement, seal_prepared
from comity._api.documents.formats.preparing import LODGE, Draft, PreparedDraft, Record, Source, prepare
from comity._api.documents.formats.report import Problem as FormProblem
from comity._api.documents.inbound.figures import seal_figures
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.examples import EXAMPLE_ID, EXAMPLE_UCR
from comity._api.gateway.models.records import CodedMessage, Model
from comity._api.gateway.routes.callers import AnyParticipant
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    read_body,
    validate_identifier,
)
from comity._api.gateway.routes.subjects import check_sees_declaration
from comity._api.messages import Message, message_json, message_of
from comity._api.protocol.payload_json import as_json, payload_from_json
from comity._api.protocol.problems import Problem
from comity._contracts.catalogue import read_record
from comity._contracts.declaration.commitments import commitments_of, encode_openings, parse_openings
from comity._contracts.declaration.goods_list import unfold
from comity._contracts.declaration.private_fields import COMMITMENTS, PARTIES, default_sealed_fields
from comity._contracts.declaration.record import declaration_key
from comity._contracts.declaration.views import declaration_view
from comity._contracts.event_traits import kinds_with
from comity._contracts.kernel.identifiers import IdentifierError, parse_ucr
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.official_documents.ids import parse_document_id
from comity._contracts.payloads import validate_payload, validate_signable
from comity._ledger.errors import LedgerError
from comity._ledger.parsing.json_text import check_value_count

MAX_DRAFT_BYTES = 4 * 1024 * 1024
_UPLOAD_TIMEOUT_S = 120.0
_WITH_FIGURES = kinds_with("states", "figures")

router = APIRouter(tags=["attachments"])


class SealingRequest(Model):
    """An open declaration with all its goods items, or the open figures of an import. Bytes are `{"hex": …}`."""

    kind: Literal[
        "declaration.lodge",
        "declaration.request_amendment",
        "declaration.correct",
        "declaration.control_result",
        "declaration.declare_import",
        "declaration.amend_import",
    ]
    subject: str = Field(max_length=128)
    payload: dict[str, Any]
    check_only: bool = False
    leave_open: bool = False
    seal_all: bool = Field(False, description="Also seal descriptions, specifications and references to documents.")
    uninvoiced_items: frozenset[int] = Field(frozenset(), description="The positions of items with no invoice value.")
    former_positions: list[Annotated[int, Field(ge=0)] | None] | None = Field(
        None,
        description="With `amend_import`: where each item is in the present figures, or null for a new one. An item "
        "without a value keeps its sealed one. So does the total, unless an item is removed or gets a value.",
    )


class DraftProblem(CodedMessage):
    field: str
    message: str


class DraftWarning(CodedMessage):
    message: str


class SealedDraft(Model):
    """`payload` is what to sign; null if there are problems, or if only a check was requested."""

    problems: list[DraftProblem]
    warnings: list[DraftWarning] = Field([], description="What to look at before signing. It prevents nothing.")
    sealed: list[str]
    payload: dict[str, Any] | None = None
    opened: dict[str, Any] | None = Field(None, description="The content of `payload`, as officers will open it.")
    party_openings: str | None = Field(
        None, description="The openings of consignor and consignee, as CBOR in hex. Keep them for `printCertificate`."
    )


class SealedFile(Model):
    sha256: str
    plain_sha256: str


_DRAFT = {"kind": "declaration.lodge", "subject": EXAMPLE_UCR, "payload": {"home": "kz-kgd", "content": {}}}
_ANSWER = {
    "problems": [{"field": "content.goods[2].hs", "message": "expected a tariff code, got none"}],
    "warnings": [],
    "sealed": [],
    "payload": None,
}
_PROBLEMS = problems(
    "bad_request",
    "bad_identifier",
    "empty_body",
    "bad_attachment",
    *AUTHENTICATION,
    "not_yours_to_send",
    "not_found",
    "not_yours_to_open",
    "envelope_key_not_held",
    "attachments_not_kept",
    "attachments_full",
    "too_large",
    "body_too_slow",
    "overloaded",
    "validators_unreachable",
)


async def _envelope_keys(gateway: Gateway) -> dict[str, bytes]:
    keys = {}
    for authority, published in (await gateway.attaching.envelope_keys()).items():
        if published.current is None:
            raise Problem("bad_request", f"nothing can be sealed: {authority} has published no envelope key yet")
        keys[authority] = published.current.public
    return keys


async def _store(gateway: Gateway, caller: Principal, kind: kinds.AttachmentKind, data: bytes) -> None:
    await gateway.attaching.put(caller, sha256(data).digest(), kind, data)


@router.post(
    "/v1/seal/document",
    operation_id="sealDocument",
    summary="Seal a file for both authorities, and store it",
    description=(
        "For declarants, and for issuers of official documents. The gateway stores only the sealed file. Name its "
        "`sha256` in the `attachments` of a declaration or an official document, or in `declaration.attach`."
    ),
    response_model=SealedFile,
    openapi_extra={
        "requestBody": {
            "required": True,
            "description": "The readable file.",
            "content": {"application/octet-stream": {"schema": {"type": "string", "format": "binary"}}},
        }
    },
    responses={200: example({"sha256": EXAMPLE_ID, "plain_sha256": EXAMPLE_ID}), **_PROBLEMS},
)
async def post_document(
    request: Request,
    gateway: GatewayDep,
    caller: AnyParticipant,
    subject: Annotated[str, Query(max_length=64, description="UCR or document id.", examples=[EXAMPLE_UCR])],
    name: Annotated[str, Query(max_length=255, description="Name of the file.", examples=["invoice.pdf"])],
) -> Response:
    gateway.attaching.admit(caller, kinds.DOCUMENT)
    # A document's id begins with its kind, in lower case, which no UCR has.
    validate_identifier(parse_document_id if subject[:1].islower() else parse_ucr, subject)
    with gateway.attaching.uploading(caller):
        data = await read_body(request, MAX_DOCUMENT_BYTES, _UPLOAD_TIMEOUT_S)
        if not data:
            raise Problem("empty_body")
        keys, document = await _envelope_keys(gateway), Document(name, media_type_of(name), data)
        try:
            sealed = await asyncio.to_thread(seal_document, subject, document, keys)
        except LedgerError as error:
            raise Problem("bad_request", str(error)) from error
        await _store(gateway, caller, kinds.DOCUMENT, sealed.raw)
    return json_response({"sha256": sealed.sha256.hex(), "plain_sha256": sha256(data).hexdigest()}, 200, NO_STORE)


@router.post(
    "/v1/seal/declaration",
    operation_id="sealDeclaration",
    summary="Check an open declaration, seal its commercial fields, and return the payload to sign",
    description=(
        "Use it if your program cannot encrypt prices and parties itself. The gateway then sees them. For declarants, "
        "and for officers who correct a declaration. `problems` has the invalid fields. If there is none, the gateway "
        "stores the envelope and any goods list. A new version keeps sealed what the present one seals. With "
        "`check_only` it stores nothing; with `leave_open` it seals nothing. Neither applies to the figures of an "
        "import, whose values it always seals."
    ),
    response_model=SealedDraft,
    openapi_extra={
        "requestBody": {
            "required": True,
            "description": "The open declaration.",
            "content": {"application/json": {"schema": SealingRequest.model_json_schema(), "example": _DRAFT}},
        }
    },
    responses={200: example(_ANSWER), **_PROBLEMS},
)
async def post_declaration(request: Request, gateway: GatewayDep, caller: AnyParticipant) -> Response:
    gateway.attaching.admit(caller, kinds.ENVELOPE)
    with gateway.attaching.uploading(caller):
        queue = gateway.work.imports
        asked = await queue.run(caller, _parse_draft, await read_body(request, MAX_DRAFT_BYTES))
        if asked.kind in _WITH_FIGURES:
            return json_response(await _seal_figures(gateway, caller, asked), 200, NO_STORE)
        form = _original_format(asked.payload)
        source = Source(
            form,
            uninvoiced_items=asked.uninvoiced_items,
            repeats_sealed_texts=asked.seal_all,
            leave_open=asked.leave_open,
        )
        draft = Draft(asked.kind, asked.subject, asked.payload, source)
        prepared = await queue.run(caller, prepare, draft, await _present_record(gateway, caller, draft))
        found: Sequence[FormProblem] = prepared.problems[:MAX_FORM_PROBLEMS]
        names = [] if found or asked.leave_open else list(prepared.sealed_fields)
        answer: dict[str, Any] = {"sealed": names, "payload": None, "opened": None, "party_openings": None}
        if not found and not asked.check_only:
            keys = await _envelope_keys(gateway) if names else {}
            try:
                lodgement, sealed = await queue.run(caller, _seal, prepared, keys)
            except (PayloadError, LedgerError) as error:
                found = [FormProblem(message_of(error))]
            else:
                answer |= sealed
                for upload in lodgement.uploads:
                    await _store(gateway, caller, upload.kind, upload.data)
    shown = [{"field": each.field, "message": each.message} | message_json(each.message) for each in found]
    warnings = [{"message": each} | message_json(each) for each in prepared.warnings]
    return json_response({"problems": shown, "warnings": warnings} | answer, 200, NO_STORE)


async def _seal_figures(gateway: Gateway, caller: Principal, asked: SealingRequest) -> dict[str, Any]:
    """Seal the values of an import's figures, together with those that it keeps from its present ones."""
    try:
        validate_payload(asked.kind, asked.payload)
    except PayloadError as error:
        raise Problem("bad_request", str(error)) from error
    figures = asked.payload.get("figures")
    if figures is None or COMMITMENTS in figures or asked.check_only or asked.leave_open:
        raise Problem("bad_request", "expected open figures, without check_only or leave_open")
    validate_identifier(parse_ucr, asked.subject)
    if asked.kind == "declaration.amend_import":
        figures = await _with_kept_values(gateway, caller, asked, figures)
    names = default_sealed_fields(figures)
    if names:
        figures, envelope = await asyncio.to_thread(seal_figures, asked.subject, figures, await _envelope_keys(gateway))
        await _store(gateway, caller, kinds.ENVELOPE, envelope.encode())
    return {"problems": [], "warnings": [], "sealed": names, "payload": as_json(asked.payload | {"figures": figures})}


async def _with_kept_values(
    gateway: Gateway, caller: Principal, asked: SealingRequest, figures: dict[str, Any]
) -> dict[str, Any]:
    """Return new figures with the present sealed values wherever they have none. Raises if those cannot be opened."""
    await check_sees_declaration(gateway, caller, asked.subject)
    key = declaration_key(asked.subject)
    raw = (await gateway.pool.records([key])).get(key)
    imports = () if raw is None else read_record("declaration", raw)[1].imports
    stated = (each.figures_payload() for each in reversed(imports) if each.number == asked.payload["number"])
    present = next(stated, None)
    if present is None or COMMITMENTS not in present:
        return figures
    positions = asked.former_positions
    if positions is None or len(positions) != len(figures["goods"]):
        raise Problem("bad_request", "former_positions: expected one for each item, because the values are sealed")
    # The total and each item, with the name under which its value may have been sealed.
    total, goods = dict(figures), [dict(item) for item in figures["goods"]]
    holders = [(total, "value"), *((item, f"goods/{at}/value") for item, at in zip(goods, positions, strict=True))]
    kept = [(holder, name) for holder, name in holders if "value" not in holder and name in commitments_of(present)]
    has_all_items = set(positions).issuperset(range(len(present["goods"])))
    has_same_sum = has_all_items and not any("value" in item for item in goods)
    if not has_same_sum and any(name == "value" for _, name in kept):
        raise Problem("bad_request", Message("import.total_needed"))
    if kept:
        opened = await gateway.opener.figures(caller, asked.subject, present, purpose="amend")
        values = {f"goods/{at}/value": item.get("value") for at, item in enumerate(opened["goods"])}
        values["value"] = opened.get("value")
        for holder, name in kept:
            holder["value"] = values[name]
    return total | {"goods": goods}


def _original_format(payload: dict[str, Any]) -> str:
    """Return the format of the file that a content was read from, if it names one. The content is not yet checked."""
    match payload:
        case {"content": {"original": {"format": str(name)}}}:
            return name
    return ""


async def _present_record(gateway: Gateway, caller: Principal, draft: Draft) -> Record | None:
    """Return the record that a new version changes. A hidden one counts as unknown, so the answer tells nothing."""
    if draft.kind == LODGE:
        return None
    with suppress(Problem, IdentifierError):
        parse_ucr(draft.subject)
        key = declaration_key(draft.subject)
        if await gateway.access.may_see_declaration(caller, draft.subject):
            raw = (await gateway.pool.records([key])).get(key)
            return None if raw is None else declaration_view(read_record("declaration", raw)[1])
    return None


def _parse_draft(body: bytes) -> SealingRequest:
    try:
        check_value_count(body)
        draft = SealingRequest.model_validate_json(body)
        draft.payload = {name: payload_from_json(value, name) for name, value in draft.payload.items()}
        if "content" not in draft.payload and draft.kind == "declaration.control_result":
            raise ValueError("payload.content: expected the corrected content, got none")
    except ValidationError as error:
        first = error.errors()[0]
        raise Problem("bad_request", f"{'.'.join(map(str, first['loc']))}: {first['msg']}".lower()) from error
    except ValueError as error:
        raise Problem("bad_request", str(error)) from error
    return draft


def _seal(prepared: PreparedDraft, keys: dict[str, bytes]) -> tuple[Lodgement, dict[str, Any]]:
    """Seal a draft. Also return its part of the answer: the payload, its content opened again, and its parties."""
    draft = prepared.draft
    lodgement = seal_prepared(prepared, keys)
    validate_signable(draft.kind, draft.subject, lodgement.payload)
    content = lodgement.payload["content"]
    listed = next((each.data for each in lodgement.uploads if each.kind is kinds.GOODS), None)
    answer = {"payload": as_json(lodgement.payload)}
    if not lodgement.openings:
        return lodgement, answer | {"opened": as_json(unfold(draft.subject, content, listed))}
    openings = parse_openings(lodgement.openings)
    parties = encode_openings([opening for opening in openings if opening.name in PARTIES])
    opened = unseal_content(draft.subject, content, openings, listed)
    return lodgement, answer | {"opened": as_json(opened), "party_openings": parties.hex()}
