"""Official documents over HTTP: their kinds, what a consignment still needs, status proofs and sealed originals.

Records, lists and the work queue are those of every contract: `/v1/records/document`.
"""

from contextlib import ExitStack
from itertools import permutations
from typing import Annotated, Any

from fastapi import APIRouter, Path, Request
from fastapi.responses import Response
from pydantic import ValidationError

from comity._api.documents.attachments.documents import UNKNOWN_MEDIA_TYPE
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.files.opening import PROBLEMS
from comity._api.gateway.holds.answers import HELD_HERE, is_held
from comity._api.gateway.models.examples import EXAMPLE_UCR
from comity._api.gateway.models.official_documents import DocumentCheck, DocumentKinds, Obstacles, RequiredDocuments
from comity._api.gateway.records.trips import movements_naming
from comity._api.gateway.routes.callers import AnyParticipant, DeclarationViewer, MovementViewer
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
from comity._api.gateway.routes.downloads import Download, download_headers
from comity._api.gateway.routes.files.attachments import Sha256, attachment_hash
from comity._api.gateway.routes.files.documents import served_media_type
from comity._api.gateway.routes.proofs.proofs import STATUS_PROOF_RESPONSES, status_proof_response
from comity._api.gateway.routes.remote_state import evaluate
from comity._api.gateway.routes.subjects import MrnInPath, UcrInPath
from comity._api.protocol.lanes import CUSTOMS_HOLD
from comity._api.protocol.problems import Problem
from comity._contracts.declaration.record import load_declaration
from comity._contracts.declaration.required_documents import declaration_coverage, draft_goods
from comity._contracts.escort.record import load_movement
from comity._contracts.escort.rules.queries import awaits_crossing, crossing_obstacles, is_in_force, required_documents
from comity._contracts.escort.timeline import FINDING_KINDS
from comity._contracts.governance.record import authorities, contract_version
from comity._contracts.kernel.parameters import (
    Parameters,
)
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.allocation import AllocatingMatcher
from comity._contracts.official_documents.coverage import Coverage, Direction, Matcher
from comity._contracts.official_documents.ids import parse_document_id
from comity._contracts.official_documents.kinds import document_kinds
from comity._contracts.official_documents.requirements import requirements
from comity._contracts.official_documents.views import coverage_view
from comity._contracts.queries.figures.write_offs import WriteOff, write_offs
from comity._contracts.registry.record import load_authority

MAX_CHECK_BYTES = 1024 * 1024

router = APIRouter(tags=["records"])

_ID = "phytosanitary/KZ/0702-4711"
_DocumentInPath = Annotated[str, Path(description="Kind, country and number.", examples=[_ID])]
_PROBLEM = {
    "cause": "exhausted",
    "codes": ["100199"],
    "document": _ID,
    "lacking": 5_000_000,
    "message": f"Phytosanitary certificate for goods 100199: {_ID} is exhausted, 5000 kg too little",
}
_COVERAGE = {
    "kind": "phytosanitary",
    "title": "Phytosanitary certificate",
    "unit": "mass",
    "ucr": EXAMPLE_UCR,
    "required": True,
    "documents": [{"id": _ID, "status": "in_force", "amount": 70_000_000}],
    "problems": [_PROBLEM],
}
_COVERAGE_RESPONSES = {
    200: example({"complete": False, "kinds": [_COVERAGE]}),
    **problems("bad_request", "bad_identifier", *AUTHENTICATION, "not_found", "validators_unreachable"),
}
_OBSTACLE = {
    "kind": "document",
    "subject": EXAMPLE_UCR,
    "outcome": "required_document_missing",
    "meaning": FINDING_KINDS["document"],
    "summary": "phytosanitary",
    "detail": "Phytosanitary certificate for goods 100199: none is presented",
}


def _now_ms(gateway: Gateway) -> int:
    return int(gateway.access.now_s * 1000)


def _matcher(working: WorkingSet) -> type[Matcher]:
    """Return the matcher by which the release or the start will be decided."""
    return AllocatingMatcher if contract_version(working, "declaration") >= 4 or is_in_force(working) else Matcher


def _found[T](record: T | None) -> T:
    if record is None:
        raise Problem("not_found")
    return record


@router.get(
    "/v1/document-kinds",
    operation_id="getDocumentKinds",
    summary="The kinds of official document, and the goods that need them",
    description=(
        "Official documents are health certificates, permits and the like. The answer lists the kinds and the "
        "requirements on which both authorities have agreed. Both lists are empty on a network without the contract "
        "`document`."
    ),
    response_model=DocumentKinds,
    responses=problems("validators_unreachable"),
)
async def get_document_kinds(gateway: GatewayDep) -> Response:
    def read(working: WorkingSet, _: Parameters) -> dict[str, Any]:
        return {
            "kinds": [kind.view() for kind in document_kinds(working).values()],
            "requirements": [
                {"kind": kind, "exporting": exporting, "importing": importing, "rule": rule}
                for exporting, importing in permutations(authorities(working), 2)
                for kind, rule in requirements(working, exporting, importing).items()
            ],
        }

    return json_response(await evaluate(gateway, read), 200, NO_STORE)


@router.post(
    "/v1/document-checks",
    operation_id="checkDocuments",
    summary="Which official documents a declaration would need, before it is lodged",
    description=(
        "Send the payload of `declaration.lodge` as JSON, with its goods items. Only the fields that matter are read, "
        "and nothing is kept. Customs may name the `declarant`; for anybody else it is the caller."
    ),
    response_model=RequiredDocuments,
    openapi_extra={
        "requestBody": {
            "required": True,
            "content": {
                "application/json": {
                    "schema": {"type": "object"},
                    "example": {
                        "home": "kz-kgd",
                        "partner": "cn-gacc",
                        "content": {"gross_mass_g": 75_000_000, "goods": [{"hs": "100199"}]},
                    },
                }
            },
        }
    },
    responses={**_COVERAGE_RESPONSES, **problems("bad_request", "too_large", *AUTHENTICATION)},
)
async def check_documents(request: Request, gateway: GatewayDep, caller: AnyParticipant) -> Response:
    try:
        draft = DocumentCheck.model_validate_json(await read_body(request, MAX_CHECK_BYTES))
    except ValidationError as error:
        first = error.errors()[0]
        raise Problem("bad_request", f"{'.'.join(map(str, first['loc'])) or 'body'}: {first['msg']}") from error
    declarant = draft.declarant if caller.sees_all and draft.declarant else caller.id
    goods, time_ms = draft_goods(declarant, draft.content.model_dump(exclude_none=True)), _now_ms(gateway)

    def cover(working: WorkingSet, parameters: Parameters) -> list[Coverage]:
        sides = [load_authority(working, name) for name in (draft.home, draft.partner)]
        countries = tuple(side.country for side in sides if side is not None)
        if len(set(countries)) != 2:
            raise Problem("bad_request", "home and partner: expected two authorities of this network")
        direction = Direction(draft.home, draft.partner, countries)
        tolerance = parameters.mass_tolerance_permille
        return _matcher(working)(working, direction, time_ms, tolerance_permille=tolerance).cover_goods(goods)

    async with gateway.work.documents.slot(caller):
        return json_response(_documents_view(await evaluate(gateway, cover), [], time_ms), 200, NO_STORE)


@router.get(
    "/v1/declarations/{ucr:path}/required-documents",
    operation_id="getDeclarationDocuments",
    summary="The official documents that a declaration needs and has",
    description=(
        "Use it to check the papers before the next truck is loaded: it covers only the goods that no truck has taken "
        "yet. `problems` says what would stop a truck from starting. The cause `awaiting_recognition` means that the "
        "other side has yet to recognise a document. If the exporting side issued that document, the declaration can "
        "still be released."
    ),
    response_model=RequiredDocuments,
    responses=_COVERAGE_RESPONSES,
)
async def get_declaration_documents(ucr: UcrInPath, gateway: GatewayDep, caller: DeclarationViewer) -> Response:
    time_ms, mrns = _now_ms(gateway), await _movements_of(gateway, ucr)

    def cover(working: WorkingSet, parameters: Parameters) -> dict[str, Any]:
        record = _found(load_declaration(working, ucr))
        found = declaration_coverage(working, parameters, time_ms, record, kind=_matcher(working))
        return _documents_view(found, [each for each in write_offs(working, mrns or ()) if each.ucr == ucr], time_ms)

    view = await evaluate(gateway, cover)
    return json_response(view | {"written_off": None} if mrns is None else view, 200, NO_STORE)


async def _movements_of(gateway: Gateway, ucr: str) -> list[str] | None:
    """Return None while the validators build their index."""
    try:
        return await movements_naming(gateway, ucr)
    except Problem as problem:
        if problem.code != "index_incomplete":
            raise
        return None


def _documents_view(found: list[Coverage], taken: list[WriteOff], time_ms: int) -> dict[str, Any]:
    view = coverage_view(found, time_ms)
    for coverage, kind in zip(found, view["kinds"], strict=True):
        for document, shown in zip(coverage.documents, kind["documents"], strict=True):
            shown["number"] = document.number
    written_off = [
        {
            "id": document.subject,
            "number": document.number,
            "kind": document.kind,
            "unit": document.unit,
            "status": document.status(time_ms),
            "mrn": mrn,
            "amount": amount,
        }
        for document, mrn, _, amount in taken
    ]
    return view | {"written_off": written_off}


@router.get(
    "/v1/movements/{mrn}/required-documents",
    operation_id="getMovementDocuments",
    summary="The official documents that a truck needs and has",
    description=(
        "`complete` says whether the documents allow the handover now. `kinds` lists the documents by kind, for those "
        "of the truck's declarations that the caller may see. The carrier and customs also get the truck's permits "
        "and inspection results."
    ),
    response_model=RequiredDocuments,
    responses=_COVERAGE_RESPONSES,
)
async def get_movement_documents(mrn: MrnInPath, gateway: GatewayDep, caller: MovementViewer) -> Response:
    time_ms = _now_ms(gateway)

    def cover(working: WorkingSet, parameters: Parameters) -> tuple[str, list[Coverage], list[WriteOff]]:
        record = _found(load_movement(working, mrn))
        return record.plan.carrier, required_documents(working, parameters, time_ms, record), write_offs(working, [mrn])

    carrier, found, taken = await evaluate(gateway, cover)
    shown = [each for each in found if await _may_see_documents(gateway, caller, each.ucr, carrier)]
    shown_taken = [each for each in taken if await _may_see_documents(gateway, caller, each.ucr, carrier)]
    view = _documents_view(shown, shown_taken, time_ms) | {
        "complete": not any(each.shortfalls for each in found),
        "is_partial": len(shown) < len(found) or len(shown_taken) < len(taken),
    }
    return json_response(view, 200, NO_STORE)


async def _may_see_documents(gateway: Gateway, caller: Principal, ucr: str, carrier: str) -> bool:
    if ucr:
        return await gateway.access.may_see_declaration(caller, ucr)
    return caller.sees_all or caller.id == carrier


@router.get(
    "/v1/movements/{mrn}/obstacles",
    operation_id="getMovementObstacles",
    summary="Whether a truck may cross now, and if not, why",
    description=(
        "Use it to find a problem, such as a missing permit, before the truck reaches the border. The same check "
        "decides whether the truck gets a crossing pass and can be handed over. It is open to those who may see the "
        "movement."
    ),
    response_model=Obstacles,
    responses={
        **_COVERAGE_RESPONSES,
        **problems("holds_not_current", "storage_unavailable", "validators_unreachable"),
        200: example({"may_cross": False, "obstacles": [_OBSTACLE]}),
    },
)
async def get_movement_obstacles(mrn: MrnInPath, gateway: GatewayDep, caller: MovementViewer) -> Response:
    time_ms = _now_ms(gateway)
    is_held_here = await is_held(gateway.holds, mrn)

    def read(working: WorkingSet, parameters: Parameters) -> dict[str, Any]:
        record = _found(load_movement(working, mrn))
        obstacles = [
            {
                "kind": each.kind,
                "subject": each.subject or None,
                "outcome": each.outcome.fact,
                "meaning": FINDING_KINDS.get(each.kind, "a finding is open"),
                "summary": each.summary or None,
                "detail": (each.detail or None) if caller.sees_all else None,
            }
            for each in crossing_obstacles(working, parameters, time_ms, record)
        ]
        if is_held_here:
            held = {"kind": CUSTOMS_HOLD, "outcome": "may_not_pass", "meaning": HELD_HERE}
            obstacles.append({**held, "subject": None, "summary": None, "detail": None})
        return {"may_cross": not obstacles if awaits_crossing(working, record) else None, "obstacles": obstacles}

    return json_response(await evaluate(gateway, read), 200, NO_STORE)


@router.get(
    "/v1/documents/{id:path}/status-proof",
    operation_id="getDocumentStatusProof",
    summary="Proof of the present status of an official document, or that there is none",
    description=(
        "`comity verify` verifies it offline. The document's holders, the agencies that handle its kind, customs and "
        "auditors may fetch it. Only customs and auditors get a proof that a document does not exist."
    ),
    response_class=Response,
    responses=STATUS_PROOF_RESPONSES,
)
async def get_document_status_proof(id: _DocumentInPath, gateway: GatewayDep, caller: AnyParticipant) -> Response:
    validate_identifier(parse_document_id, id)
    if not await gateway.access.may_see_record(caller, "document", id):
        raise Problem("not_found")
    return await status_proof_response(gateway, f"document/{id}")


@router.get(
    "/v1/documents/{id:path}/files/{sha256}",
    operation_id="openDocumentFile",
    summary="The sealed original or an image of an official document, opened",
    description=(
        "The gateway decrypts the file and returns it. For the officers, the customs system and the competent "
        "agencies of this gateway's authority, and for the document's holders unless it is an inspection result. Each "
        "opening is logged first."
    ),
    response_class=Response,
    responses={
        200: {
            "description": "OK",
            "content": {UNKNOWN_MEDIA_TYPE: {"schema": {"type": "string", "format": "binary"}, "example": "<?xml …"}},
        },
        **problems("bad_identifier", *AUTHENTICATION, *PROBLEMS),
    },
)
async def open_document_file(
    id: _DocumentInPath, sha256: Sha256, gateway: GatewayDep, caller: AnyParticipant
) -> Response:
    subject, digest = validate_identifier(parse_document_id, id), attachment_hash(sha256)
    with ExitStack() as slot:
        slot.enter_context(gateway.attaching.downloading(caller))
        file = await gateway.opener.original(caller, subject, digest)
        return Download(file.data, served_media_type(file), download_headers(file.name), slot.pop_all().close)
