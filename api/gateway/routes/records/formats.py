"""Data formats over HTTP: exports national drafts, EPCIS and WCO documents, and imports declarations and goods lists.

Guarantees: an EPCIS or WCO document is built from final entries only. An imported declaration is not signed, submitted
or stored: the caller gets a payload to sign, and a report.
"""

import asyncio
import datetime
import hmac
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Annotated, Any

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response

from comity._api.documents.attachments.kinds import GOODS
from comity._api.documents.formats import exporting, registry
from comity._api.documents.formats.already_lodged import Candidate, Search, fingerprints, is_unverified
from comity._api.documents.formats.epcis import document as epcis
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.importing import ImportOptions, ImportResult, import_file
from comity._api.documents.formats.interface import MAX_FILE_BYTES, InputFile, ReadOptions, WriteOptions
from comity._api.documents.formats.previous_leg import PreviousLeg
from comity._api.documents.formats.questions import with_answers, with_encoding
from comity._api.documents.formats.wco import notifications as wco
from comity._api.documents.history import MAX_HISTORY_ENTRIES, Authority, History, RecordedStatement
from comity._api.gateway.access.viewers import RECORDS_PER_QUERY, Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.files import opening
from comity._api.gateway.files.storage.threads import in_file_thread, in_storage_thread
from comity._api.gateway.models.examples import EXAMPLE_UCR
from comity._api.gateway.models.records import FormatList, GoodsItems, ImportReport, NationalDraft
from comity._api.gateway.routes.callers import AnyParticipant, DeclarationViewer, MovementViewer
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    read_body,
)
from comity._api.gateway.routes.csv_encoding import CsvEncoding
from comity._api.gateway.routes.final_movement import final_movement
from comity._api.gateway.routes.records import lists_request as _lists
from comity._api.gateway.routes.records import onward_request as _onward
from comity._api.gateway.routes.subjects import MrnInPath, UcrInPath
from comity._api.gateway.upstream.feed import FeedPage
from comity._api.messages import Message, located
from comity._api.protocol.problems import Problem
from comity._contracts.catalogue import read_record
from comity._contracts.declaration.goods_list import parse_goods_list
from comity._contracts.declaration.record import REJECTED, Declaration, declaration_key, number_key
from comity._contracts.declaration.views import declaration_view
from comity._contracts.escort.record import decode_movement, movement_key
from comity._contracts.queries.fingerprints import FINGERPRINT
from comity._ledger.cbor import decode
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.parsing.toml_text import TomlText

# A declaration of 999 items has tens of thousands of elements, and parsing it is CPU-bound.
IMPORT_MAX_BYTES = MAX_FILE_BYTES
MAX_HTTP_REPORTED_VALUES = 2_000
FIRST_CHECKPOINT_WAIT_S = 1.0
EPCIS = epcis.MEDIA_TYPE
JSON_LD = "application/ld+json"
JSON = "application/json"
XML = wco.MEDIA_TYPE
_CSV = "text/csv"
_XLSX = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
# Browsers on Windows label CSV files as application/vnd.ms-excel.
_ODS = "application/vnd.oasis.opendocument.spreadsheet"
_IMPORT_MEDIA_TYPES = (XML, "text/xml", _CSV, _XLSX, _ODS, "application/vnd.ms-excel", "application/octet-stream")

router = APIRouter(tags=["formats"])

_EXAMPLE_EVENTS = {"@context": [epcis.CONTEXT], "type": "EPCISDocument", "epcisBody": {"eventList": []}}
_EXAMPLE_XML = '<?xml version="1.0" encoding="UTF-8"?>\n<md:MetaData xmlns:md="…">…</md:MetaData>\n'
EXAMPLE_GOODS = {
    "subject": EXAMPLE_UCR,
    "version": 1,
    "items": [{"hs": "100199", "description": "wheat", "mass_g": 33_000_000, "packages": 0}],
}
EXAMPLE_REPORT: dict[str, Any] = {
    "ready": False,
    "kind": "declaration.lodge",
    "subject": EXAMPLE_UCR,
    "payload": {"home": "kz-kgd", "partner": "cn-gacc", "content": {"consignor": "Astyk Agro"}},
    "commercial": [],
    "escort": {},
    "problems": [
        {
            "field": "containers[0]",
            "path": "/MetaData/Declaration/GoodsShipment/Consignment/TransportEquipment/ID",
            "line": 41,
            "message": "container: character 11: expected check digit 3, got '4'",
        }
    ],
    "notes": [],
    "fates": {"field": 9, "nowhere": 12, "fault": 1},
    "elements": [
        {"path": "/MetaData/Declaration/FunctionCode", "line": 3, "value": "9", "fate": "check", "to": "lodges"}
    ],
}
EXAMPLE_DRAFT = {
    "subject": EXAMPLE_UCR,
    "version": 1,
    "format": "eaeu-r055",
    "media_type": XML,
    "draft": "<gd:GoodsDeclaration>…</gd:GoodsDeclaration>",
    "missing": [{"element": "CustomsProcedureCode", "what": "the customs procedure"}],
    "notes": ["descriptions and names are not translated"],
}
_EPCIS_SHOWN = {"schema": {"type": "object", "additionalProperties": True}, "example": _EXAMPLE_EVENTS}
_XML_SHOWN = {"schema": {"type": "string"}, "example": _EXAMPLE_XML}
_PROBLEMS = problems("bad_request", "bad_identifier", *AUTHENTICATION, "not_found", "validators_unreachable")


def preferred_media_type(accept: str, offered: tuple[str, ...]) -> str:
    """Return the offered media type that `Accept` prefers (RFC 9110 section 12.5.1), or else the first one."""
    qualities: dict[str, float] = {}
    for part in accept[:1024].split(","):
        media_range, *parameters = (piece.strip().lower() for piece in part.split(";"))
        qualities[media_range] = _quality(parameters)

    def quality(media_type: str) -> float:
        # The most specific matching range applies.
        ranges = (media_type, f"{media_type.partition('/')[0]}/*", "*/*")
        return next((qualities[each] for each in ranges if each in qualities), 0.0)

    return max(offered, key=quality)  # a tie goes to the first


def _quality(parameters: Sequence[str]) -> float:
    for parameter in parameters:
        if parameter.startswith("q="):
            digits = parameter[2:]
            number = digits.isascii() and digits.replace(".", "", 1).isdigit() and len(digits) <= 5
            return float(digits) if number else 0.0
    return 1.0


async def history_of(gateway: Gateway, subject: str, size: int = 0) -> History:
    """Return all final entries about a subject, or those among the first `size`."""
    finality = gateway.pool.finality
    with suppress(TimeoutError):
        async with asyncio.timeout(FIRST_CHECKPOINT_WAIT_S):  # a gateway that has just started has no checkpoint yet
            await finality.beyond(0)
    status, size = gateway.pool.best_status(), size or finality.size
    if status is None or size == 0:
        raise Problem(
            "validators_unreachable", "no validator has reported a final checkpoint yet", retry_after_ms=1_000
        )
    entries: list[RecordedStatement] = []
    position = 0
    while position < size:
        page: FeedPage = await gateway.feed.page(position, subject)
        if page.next <= position:
            raise Problem("validators_unreachable", "the validator that answers is behind", retry_after_ms=1_000)
        entries += [
            RecordedStatement(entry.index, entry.block_time_ms, entry.statement)
            for entry in page.entries
            if entry.index < size and entry.statement.sub == subject
        ]
        if len(entries) > MAX_HISTORY_ENTRIES:
            raise Problem("too_many", f"expected at most {MAX_HISTORY_ENTRIES} entries about {subject}")
        position = page.next
    last = await gateway.pool.entries(size - 1, 1)
    time_ms = last.entries[0].block_time_ms if last.entries else 0
    authorities = tuple(sorted((Authority(each.name, each.country) for each in status.authorities), key=_name))
    return History(gateway.config.origin, size, time_ms, authorities, tuple(entries))


async def _movement_history(gateway: Gateway, mrn: str) -> History:
    """Return a movement's final entries, with its timeline in the same state if it has one."""
    raw = (await gateway.pool.records([movement_key(mrn)])).get(movement_key(mrn))
    final = await final_movement(gateway, mrn) if raw and decode_movement(raw).timeline else None
    if final is None:
        return await history_of(gateway, mrn)
    history = await history_of(gateway, mrn, final.proof.checkpoint.size)
    entries = sorted((*history.entries, *final.rulings_elsewhere), key=lambda each: each.index)
    return replace(history, entries=tuple(entries), timeline=final.record.timeline)


def _name(authority: Authority) -> str:
    return authority.name


def _document(content: bytes, media_type: str) -> Response:
    return Response(content, 200, {**NO_STORE, "Vary": "Accept"}, media_type=media_type)


async def movement_epcis(
    gateway: Gateway, mrn: str, media_type: str = EPCIS, caller: Principal | None = None
) -> Response:
    async with gateway.work.documents.slot(caller):
        history = await _movement_history(gateway, mrn)
        return _document(await asyncio.to_thread(epcis.movement_document, mrn, history), media_type)


async def declaration_wco(gateway: Gateway, ucr: str, caller: Principal | None = None) -> Response:
    async with gateway.work.documents.slot(caller):
        history = await history_of(gateway, ucr)
        try:
            return _document(await asyncio.to_thread(wco.notifications_document, ucr, history), XML)
        except wco.NothingToNotify as error:
            raise Problem("no_decision_yet", str(error)) from error


@router.get(
    "/v1/movements/{mrn}/events",
    operation_id="getMovementEvents",
    summary="A movement as EPCIS 2.0 events",
    description=(
        "For those who may see the movement. Made from its final entries only: an archive of the same size "
        "gives the same bytes (`comity export --format epcis`). `GET /v1/movements/{mrn}` gives the same, "
        "if `Accept` asks for it."
    ),
    response_class=Response,
    responses={200: {"description": "OK", "content": {EPCIS: _EPCIS_SHOWN}}, **_PROBLEMS},
)
async def get_movement_events(
    mrn: MrnInPath,
    gateway: GatewayDep,
    caller: MovementViewer,
) -> Response:
    return await movement_epcis(gateway, mrn, caller=caller)


@router.get(
    "/v1/declarations/{ucr:path}/notifications",
    operation_id="getNotifications",
    summary="The authorities' decisions on a declaration, as WCO responses",
    description=(
        "WCO Data Model 3.6 XML, one `Response` for each decision. For those who may see the declaration. "
        "`GET /v1/declarations/{ucr}` gives the same, if `Accept` asks for `application/xml`."
    ),
    response_class=Response,
    responses={
        200: {"description": "OK", "content": {XML: _XML_SHOWN}},
        **_PROBLEMS,
        **problems("not_found", "no_decision_yet"),
    },
)
async def get_notifications(
    ucr: UcrInPath,
    gateway: GatewayDep,
    caller: DeclarationViewer,
) -> Response:
    return await declaration_wco(gateway, ucr, caller)


@router.get(
    "/v1/declarations/{ucr:path}/goods",
    operation_id="getGoodsItems",
    summary="All goods items of a declaration, also from its goods list",
    description=(
        "For those who may see the declaration. The items of a large declaration are in a goods list. If this gateway "
        "does not have the list yet, or any more, the answer is 404. Sealed fields are left out."
    ),
    response_model=GoodsItems,
    responses={
        200: example(EXAMPLE_GOODS),
        **_PROBLEMS,
        **problems("not_found", "attachment_not_copied", "attachments_not_kept"),
    },
)
async def get_goods_items(
    ucr: UcrInPath,
    gateway: GatewayDep,
    caller: DeclarationViewer,
) -> Response:
    key = declaration_key(ucr)
    raw = (await gateway.pool.records([key])).get(key)
    if raw is None:
        raise Problem("not_found")
    record: Declaration = read_record("declaration", raw)[1]
    listed = record.content.listed
    if listed is None:
        items = [
            {name: value for name, value in item.items() if value is not None}
            for item in declaration_view(record)["content"]["goods"]
        ]
    else:
        data = await in_file_thread(gateway.attaching.store.get, listed.sha256)
        if data is None and not await in_storage_thread(gateway.attaching.store.is_deleted, listed.sha256):
            raise await gateway.attaching.not_copied(listed.sha256, GOODS, ucr)
        if data is None:
            raise Problem("not_found", f"goods list {listed.sha256.hex()} was deleted at this gateway")
        items = [dict(item) for item in (await asyncio.to_thread(parse_goods_list, data)).items]
    return json_response({"subject": ucr, "version": record.version, "items": items}, 200, NO_STORE)


@router.get(
    "/v1/declarations/{ucr:path}/draft",
    operation_id="getNationalDraft",
    summary="A country's draft declaration, filled from the ledger, and what the importer must still supply",
    description=(
        "For those who may see the declaration. No value is invented. If this gateway has its authority's envelope "
        "key, it opens sealed fields for its own officers and for the declarant, and logs that. For other callers they "
        "are among the missing fields, and a note says so."
    ),
    response_model=NationalDraft,
    responses={
        200: example(EXAMPLE_DRAFT),
        **problems("bad_request", "bad_identifier", *AUTHENTICATION, *opening.PROBLEMS),
    },
)
async def get_national_draft(
    ucr: UcrInPath,
    gateway: GatewayDep,
    caller: DeclarationViewer,
    name: Annotated[str, Query(alias="format", max_length=40, description="One of `GET /v1/formats` with `drafts`.")],
    version: Annotated[str, Query(max_length=16, description="Version of the format; the newest if omitted.")] = "",
) -> Response:
    options = WriteOptions(gateway.code_tables, version, datetime.datetime.now(datetime.UTC))
    return await national_draft(gateway, caller, ucr, name, options)


async def national_draft(gateway: Gateway, caller: Principal, ucr: str, name: str, options: WriteOptions) -> Response:
    try:
        exporting.check_choice(name, options.version)
        opened = await gateway.opener.declaration(caller, ucr, purpose="export", required=False)
        draft = await gateway.work.documents.run(caller, exporting.export_draft, name, ucr, opened.content, options)
    except FormatError as error:
        raise Problem("bad_request", str(error)) from error
    head = {"subject": ucr, "version": opened.record.version, "format": name}
    return json_response(head | draft.as_dict(), 200, NO_STORE)


def _format_entries() -> list[dict[str, Any]]:
    return [
        {
            "name": each.name,
            "title": str(each.title),
            "short_name": each.short_name or each.name,
            "countries": list(each.countries),
            "drafts": each.write is not None,
            "versions": list(each.versions),
            "receipts": each.receipts is not None,
            "numbers": [{"country": n.country, "form": n.kind.form, "example": n.example} for n in each.numbers],
        }
        for each in registry.formats().values()
    ]


@router.get(
    "/v1/formats",
    operation_id="listFormats",
    summary="The national formats, with their countries and number forms",
    description="For everybody.",
    response_model=FormatList,
)
async def _list_formats() -> Response:
    return json_response({"formats": _format_entries()}, 200, NO_STORE)


@router.post(
    "/v1/import",
    operation_id="importDeclaration",
    summary="Turn a national declaration, WCO XML or a goods list into a payload that you can sign",
    description=(
        "The format is detected from the content. The gateway signs nothing, sends nothing, and does not keep the "
        "file. The report says what became of each value. A file is `ready` if the contract accepts its payload. "
        "Nothing in the payload is encrypted yet, so seal the fields that `commercial` lists before you sign it, for "
        "example with `POST /v1/seal/declaration`. If the file has the national number of a declaration that you may "
        "see, the payload is about that declaration."
    ),
    response_model=ImportReport,
    openapi_extra={
        "requestBody": {
            "required": True,
            "description": "EAEU R.055 or R.048, DecMessage, WCO Data Model 3.6 XML, a goods list, or a "
            "crossing certificate.",
            "content": {
                XML: {"schema": {"type": "string"}, "example": "<md:MetaData>…</md:MetaData>"},
                _CSV: {"schema": {"type": "string"}, "example": "HS code,Description\n100199,wheat\n"},
                _XLSX: {"schema": {"type": "string", "format": "binary"}},
                _onward.MEDIA_TYPE: {"schema": _onward.OnwardRequest.model_json_schema()},
                _lists.MEDIA_TYPE: {"schema": _lists.ListsRequest.model_json_schema()},
            },
        }
    },
    responses={
        200: example(EXAMPLE_REPORT),
        **problems(
            "bad_request",
            "bad_document",
            "empty_body",
            *AUTHENTICATION,
            "too_large",
            "body_too_slow",
            "unsupported_media_type",
            "overloaded",
            "index_incomplete",
            "storage_unavailable",
            "validators_unreachable",
        ),
    },
)
async def post_import(
    request: Request,
    gateway: GatewayDep,
    caller: AnyParticipant,
    home: Annotated[str, Query(max_length=64, description="Authority that receives it.", examples=["kz-kgd"])] = "",
    partner: Annotated[str, Query(max_length=64, description="Authority asked to recognise it.")] = "",
    carrier: Annotated[str, Query(max_length=64, description="Participant id of the carrier.")] = "",
    ucr: Annotated[str, Query(max_length=35, description="UCR to use in place of the file's or the derived one.")] = "",
    overrides: Annotated[
        list[str] | None,
        Query(alias="set", max_length=100, description="`FIELD=VALUE` that the file lacks, as in `comity import`."),
    ] = None,
    sheet: Annotated[str, Query(max_length=64, description="The sheet to read from a workbook.")] = "",
    mapping: Annotated[str, Query(max_length=4096, description="A column mapping for a spreadsheet, in TOML.")] = "",
    answers: Annotated[
        list[str] | None,
        Query(alias="answer", max_length=200, description="`KEY=VALUE` of a reading in `questions`. Repeat for each."),
    ] = None,
    encoding: CsvEncoding = "",
) -> Response:
    media_type = request.headers.get("content-type", "").partition(";")[0].strip().lower()
    if media_type not in (*_IMPORT_MEDIA_TYPES, _onward.MEDIA_TYPE, _lists.MEDIA_TYPE):
        raise Problem("unsupported_media_type", f"expected {', '.join(_IMPORT_MEDIA_TYPES)}, got {media_type[:80]!r}")
    if not all("=" in each for each in answers or ()):
        raise Problem("bad_request", "answer: expected KEY=VALUE")
    try:
        columns = with_answers(TomlText(mapping).values, dict(each.rsplit("=", 1) for each in answers or ()))
        read = ReadOptions(gateway.code_tables, with_encoding(columns, encoding), sheet)
    except UnparsableInput as error:
        raise Problem("bad_request", f"mapping: {error}") from error
    if not all("=" in each for each in overrides or ()):
        raise Problem("bad_request", "set: expected FIELD=VALUE")
    # A file waits for its turn in memory, so each caller may send only a few at a time.
    with gateway.attaching.uploading(caller):
        raw = await read_body(request, IMPORT_MAX_BYTES)
        if not raw:
            raise Problem("empty_body")
        policies = await gateway.citations.policies()
        previous = PreviousLeg(policies)
        if media_type == _onward.MEDIA_TYPE:
            raw, previous = await gateway.work.imports.run(caller, _onward.parse_onward_request, raw, policies)
        goods: list[InputFile] = []
        if media_type == _lists.MEDIA_TYPE:
            raw, goods = await gateway.work.imports.run(caller, _lists.parse_lists_request, raw)
        status = gateway.pool.best_status()
        options = ImportOptions(
            goods=goods,
            home=home,
            partner=partner,
            carrier=carrier,
            ucr=ucr,
            overrides=dict(each.split("=", 1) for each in overrides or ()),
            read=replace(read, previous=previous),
            authorities={each.name: each.country for each in (status.authorities if status is not None else ())},
            ucr_secret=hmac.digest(gateway.notices.cursor_key, f"comity.ucr.secret.v1 {caller.id}".encode(), "sha256"),
        )
        result = await _import(gateway, caller, raw, options)
        if not ucr and (not result.subject or result.earlier_subjects):
            result = await _as_lodged(gateway, caller, raw, options, result)
        return await gateway.work.imports.run(
            caller, lambda: json_response(result.as_dict(MAX_HTTP_REPORTED_VALUES), 200, NO_STORE)
        )


async def _search(gateway: Gateway, caller: Principal, result: ImportResult, secret: bytes) -> Search:
    """Look for the file's consignment among the declarations that the caller may see."""
    search, found = Search(result, secret), {}
    for each in fingerprints(result):
        page = await gateway.pool.find(FINGERPRINT, each, b"", RECORDS_PER_QUERY)
        found[each] = [row.key.partition("/")[2] for row in page.found]
    for ucr in search.subjects(lambda each: found.get(each, ())) if result.subject else ():
        raw = (await gateway.pool.records([declaration_key(ucr)])).get(declaration_key(ucr))
        if raw is not None and await gateway.access.may_see_declaration(caller, ucr):
            record: Declaration = read_record("declaration", raw)[1]
            is_own = caller.id == record.declarant or caller.id != record.carrier
            candidate = Candidate(ucr, record.content.payload(), record.number, is_own, record.version > 1)
            search.consider(replace(candidate, status=record.status, lodged_ms=record.lodged_ms))
    return search


async def _as_lodged(
    gateway: Gateway, caller: Principal, raw: bytes, options: ImportOptions, result: ImportResult
) -> ImportResult:
    """Give a file the UCR of the declaration that it is or may be, so that it cannot be lodged twice unnoticed."""
    found, code = await _ucr_of_number(gateway, caller, result.number) if result.number else "", "import.already_lodged"
    subject = found
    if not found:
        search = await _search(gateway, caller, result, options.ucr_secret)
        lodged = search.match or search.doubt
        is_certain = search.match is not None and not is_unverified(result, search.match)
        found, code = lodged.ucr if lodged else "", code if is_certain else "import.possibly_lodged"
        subject = found or search.subject
    if subject != result.subject:
        result = await _import(gateway, caller, raw, replace(options, ucr=subject))
    is_news = found and result.kind == "declaration.lodge"
    return replace(result, warnings=(Message(code, ucr=found), *result.warnings)) if is_news else result


async def _import(gateway: Gateway, caller: Principal, raw: bytes, options: ImportOptions) -> ImportResult:
    try:
        return await gateway.work.imports.run(caller, import_file, InputFile(raw), options)
    except FormatError as error:
        text = located(error.found, located(error.where, error.message))
        detail = Message("import.refused", code=error.code, text=text)
        raise Problem("bad_request" if error.code == "bad_option" else "bad_document", detail) from error


async def _ucr_of_number(gateway: Gateway, caller: Principal, number: str) -> str:
    """Return the UCR of the declaration with this number if the caller may see it and it is not rejected."""
    status = gateway.pool.best_status()
    keys = [number_key(each.country, number) for each in (status.authorities if status is not None else ())]
    for raw in (await gateway.pool.records(keys)).values() if keys else ():
        row = decode(raw)
        ucr = row[0] if isinstance(row, list) and row else None
        if isinstance(ucr, str) and await gateway.access.may_see_declaration(caller, ucr):
            record = (await gateway.pool.records([declaration_key(ucr)])).get(declaration_key(ucr))
            if record is not None and read_record("declaration", record)[1].status != REJECTED:
                return ucr
    return ""
