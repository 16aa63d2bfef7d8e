"""Records, outcomes and payload schemas over HTTP, in the same way for every contract of the catalogue.

Outcomes and schemas are public documentation. A record is visible to customs, auditors, and the participants that the
contract's `visible_to` names.

A new contract needs no code here. Its records appear under `/v1/records`, its payloads under `/v1/schemas`, and its
outcomes under `/v1/outcomes`.
"""

from typing import Annotated, Any

from fastapi import APIRouter, Path
from fastapi.responses import Response

from comity._api.gateway.models.records import OfficialDocumentResponse, RecordDocument
from comity._api.gateway.records.trip_requests import meant_subject
from comity._api.gateway.routes.callers import AnyParticipant
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    LINEARIZABLE,
    NO_STORE,
    Consistency,
    GatewayDep,
    example,
    json_response,
    problems,
    validate_identifier,
)
from comity._api.protocol.problems import Problem
from comity._contracts.catalogue import CONTRACT_NAMES, contract_of, read_record
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.reference.advice import advice_of, kinds_by_outcome
from comity._contracts.reference.json_schema import payload_schemas

SCHEMA_CONTENT_TYPE = "application/schema+json"
MAX_CONTRACT_CHARS = 32
MAX_KIND_CHARS = 64

router = APIRouter(tags=["contracts"])

_SCHEMAS = payload_schemas()
_KINDS = kinds_by_outcome()
_RECORD_PROBLEMS = problems(
    "bad_request", "bad_identifier", *AUTHENTICATION, "not_found", "validators_unreachable", "read_not_confirmed"
)


def outcome_document(outcome: Outcome) -> dict[str, Any]:
    """Return the JSON description of an outcome: its meaning, what to do, and the kinds of statement that can get
    it.
    """
    advice = advice_of(outcome)
    return {
        "outcome_code": int(outcome),
        "outcome": outcome.fact,
        "means": advice.means,
        "do": advice.do,
        "kinds": list(_KINDS.get(outcome, ())),
    }


@router.get(
    "/v1/records/document/{id:path}",
    operation_id="getOfficialDocument",
    summary="A certificate, permit or inspection result",
    description="For its holders, the competent agencies of both sides, customs and auditors.",
    response_model=OfficialDocumentResponse,
    responses=_RECORD_PROBLEMS,
)
async def _get_official_document(
    id: Annotated[str, Path(description="Its kind, country and number.", examples=["phytosanitary/KZ/2026-004711"])],
    gateway: GatewayDep,
    caller: AnyParticipant,
    consistency: Consistency = "local",
) -> Response:
    return await get_record("document", id, gateway, caller, consistency)


@router.get(
    "/v1/records/{contract}/{subject:path}",
    operation_id="getRecord",
    summary="The record of any contract",
    description=(
        "Name the contract and the subject of its statements: `phytosanitary/KZ/2026-004711`. For customs, "
        "auditors, and the participants that the contract allows to see the record."
    ),
    response_model=RecordDocument,
    responses=_RECORD_PROBLEMS,
)
async def get_record(
    contract: Annotated[
        str,
        Path(max_length=MAX_CONTRACT_CHARS, description=f"One of {', '.join(CONTRACT_NAMES)}.", examples=["escort"]),
    ],
    subject: Annotated[str, Path(description="What its statements are about.", examples=["19GBCKKCQSXV2FGVA8"])],
    gateway: GatewayDep,
    caller: AnyParticipant,
    consistency: Consistency = "local",
) -> Response:
    declared = contract_of(contract)
    if declared is None:
        raise Problem("not_found")
    subject = await meant_subject(gateway, caller, contract, subject)
    validate_identifier(declared.subject.parse, subject)
    if not await gateway.access.may_see_record(caller, contract, subject):
        raise Problem("not_found")
    key = declared.record.key(subject)
    reply = await gateway.pool.records_reply([key], linearizable=consistency == LINEARIZABLE)
    if not reply.records:
        raise Problem("not_found")
    kind, record = read_record(contract, reply.records[0].value)
    return json_response({"key": key, "size": reply.size, "record": kind.view(record)}, 200, NO_STORE)


@router.get(
    "/v1/outcomes",
    operation_id="listOutcomes",
    summary="Every outcome: what it means and what to do",
)
async def list_outcomes() -> Response:
    return json_response({"outcomes": [outcome_document(outcome) for outcome in Outcome]})


@router.get(
    "/v1/outcomes/{number}",
    operation_id="getOutcome",
    summary="One outcome: what it means and what to do",
    description="`help` in a problem document links to this route.",
    responses={
        200: example(outcome_document(Outcome.DECLARATION_NOT_RELEASED)),
        **problems("bad_request", "not_found"),
    },
)
async def get_outcome(
    number: Annotated[int, Path(ge=0, le=999, description="The outcome's number.", examples=[307])],
) -> Response:
    try:
        return json_response(outcome_document(Outcome(number)))
    except ValueError as error:
        raise Problem("not_found") from error


@router.get(
    "/v1/schemas/{kind}",
    operation_id="getSchema",
    summary="The JSON Schema of the payload of a kind of statement",
    description="For the payload written as JSON: byte strings become lower-case base16.",
    response_class=Response,
    responses={
        200: {
            "description": "OK",
            "content": {
                SCHEMA_CONTENT_TYPE: {"schema": {"type": "object"}, "example": _SCHEMAS["declaration.register"]}
            },
        },
        **problems("bad_request", "not_found"),
    },
)
async def get_schema(
    kind: Annotated[
        str, Path(max_length=MAX_KIND_CHARS, description="Contract and event.", examples=["declaration.lodge"])
    ],
) -> Response:
    schema = _SCHEMAS.get(kind)
    if schema is None:
        raise Problem("not_found")
    response = json_response(schema)
    response.headers["content-type"] = SCHEMA_CONTENT_TYPE
    return response
