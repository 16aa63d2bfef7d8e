"""Statements over HTTP: submit one or many, and read a statement and its proof.

Guarantees: submitting is idempotent, so a statement may be sent again at any time. Each statement of a sequence has its
own result.
"""

import asyncio
import base64
import re
from typing import Annotated, Any, Literal

from fastapi import APIRouter, Path, Query, Request
from fastapi.responses import PlainTextResponse, Response

from comity._api.gateway.core import Gateway
from comity._api.gateway.models.examples import EXAMPLE_ID, EXAMPLE_RESULT
from comity._api.gateway.models.records import SequenceResult, StatementRecord, StatementResult
from comity._api.gateway.routes.callers import AnyParticipant
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    COSE,
    LINEARIZABLE,
    NO_STORE,
    Consistency,
    GatewayDep,
    example,
    json_response,
    problems,
    read_body,
)
from comity._api.gateway.upstream.submission import IncomingStatement, SubmissionBatch, SubmissionResult
from comity._api.gateway.upstream.submit_results import (
    DEFAULT_RETRY_AFTER_MS,
    Accepted,
    Rejected,
    Unavailable,
    problem_of,
)
from comity._api.protocol.problems import Problem, problem_from_malformed, retry_after_s
from comity._ledger.errors import Malformed
from comity._ledger.statement import MAX_STATEMENT_BYTES, parse_statement, parse_statement_sequence

CBOR_SEQUENCE = "application/cbor-seq"
TIMEOUT_MAX_MS = 60_000

router = APIRouter(tags=["statements"])

_HEX_ID = re.compile(r"[0-9a-f]{64}", re.ASCII)
# Most generators of clients can send bytes only with this type.
_OCTETS = "application/octet-stream"
_BODY: dict[str, Any] = {
    "requestBody": {
        "required": True,
        "description": "One tagged COSE_Sign1, or a CBOR sequence (RFC 8742) of them. Plain bytes are one statement.",
        "content": {
            _OCTETS: {"schema": {"type": "string", "format": "binary"}, "example": "d284588a… (binary)"},
            COSE: {"schema": {"type": "string", "format": "binary"}, "example": "d284588a… (binary)"},
            CBOR_SEQUENCE: {"schema": {"type": "string", "format": "binary"}, "example": "d284588a…d284588b… (binary)"},
        },
    }
}
_WAIT = (
    "When to answer. `committed`: the statement is on the disks of both authorities. `final`: both have also executed "
    "and cosigned it, so that its proof can be fetched."
)
_SUBMIT_PROBLEMS = (
    "malformed_cbor",
    "non_canonical_cbor",
    "unsupported_cbor",
    "wrong_tag",
    "unknown_algorithm",
    "bad_header",
    "bad_content_type",
    "bad_kid",
    "bad_claims",
    "unprotected_not_empty",
    "bad_payload",
    "bad_signature_spelling",
    "malformed_statement",
    "empty_body",
    "bad_request",
    "issuer_unknown",
    "key_unknown",
    "key_not_yet_valid",
    "key_suspended",
    "key_revoked",
    "key_expired",
    "role_not_allowed",
    "side_not_allowed",
    "cti_reused",
    "bound_to_other_ledger",
    "ledger_binding_required",
    "envelope_missing",
    "document_missing",
    "goods_list_missing",
    "goods_list_differs",
    "envelope_of_other_subject",
    "storage_unavailable",
    "too_large",
    "body_too_slow",
    "too_many",
    "unsupported_media_type",
    "bad_signature",
    "untrue_statement",
    "unknown_kind",
    "payload_refused",
    "not_listed",
    "iat_in_future",
    "iat_too_old",
    "rejected",
    "overloaded",
    "authority_unreachable",
    "not_ordered_in_time",
    "validators_unreachable",
    "shutting_down",
)


def statement_id_of(text: str) -> bytes:
    """Parse a statement id of 64 lower-case hex digits. Raises Problem("bad_identifier")."""
    if not _HEX_ID.fullmatch(text):
        raise Problem("bad_identifier", "statement id must be 64 lower-case hex digits")
    return bytes.fromhex(text)


@router.post(
    "/v1/statements",
    operation_id="submitStatements",
    summary="Submit one statement or many",
    description=(
        "Needs no token, because the statement is signed. You may send the same statement again at any "
        "time: you get the same answer, and nothing happens twice. If you send several, each has its own "
        "result."
    ),
    response_model=StatementResult | SequenceResult,
    openapi_extra=_BODY,
    responses={
        200: {
            "description": "The statement has reached the requested state; or the results of a sequence.",
            "content": {
                "application/json": {
                    "examples": {
                        "one": {"value": EXAMPLE_RESULT},
                        "many": {
                            "value": {
                                "results": [
                                    EXAMPLE_RESULT,
                                    {
                                        "id": EXAMPLE_ID,
                                        "state": "rejected",
                                        "problem": Problem(
                                            "rejected",
                                            "declaration not released",
                                            outcome_code=307,
                                            outcome="declaration_not_released",
                                        ).document(),
                                    },
                                ]
                            }
                        },
                    }
                }
            },
        },
        202: {
            "model": StatementResult,
            **example({**EXAMPLE_RESULT, "state": "committed"}, "Committed, but not final before the time-out."),
        },
        **problems(*_SUBMIT_PROBLEMS),
    },
)
async def submit_statements(
    request: Request,
    gateway: GatewayDep,
    wait: Annotated[Literal["committed", "final"], Query(description=_WAIT)] = "committed",
    timeout_ms: Annotated[int | None, Query(ge=1, le=TIMEOUT_MAX_MS, description="How long to wait at most.")] = None,
) -> Response:
    limits = gateway.config.limits
    until_final = wait == "final"
    if timeout_ms is None:
        timeout_ms = limits.final_timeout_ms if until_final else limits.submit_timeout_ms
    media_type = request.headers.get("content-type", "").partition(";")[0].strip().lower()
    if media_type in (COSE, _OCTETS):
        raw = await read_body(request, MAX_STATEMENT_BYTES)
        return await _submit_one(gateway, raw, until_final, _deadline_s(timeout_ms))
    if media_type == CBOR_SEQUENCE:
        data = await read_body(request, limits.sequence_max_bytes)
        return await _submit_sequence(gateway, data, until_final, _deadline_s(timeout_ms))
    raise Problem("unsupported_media_type", f"expected {COSE} or {CBOR_SEQUENCE}, got {media_type[:80]!r}")


def _deadline_s(timeout_ms: int) -> float:
    """Return the deadline for the response. It starts after the body is read, which has its own time-out."""
    return asyncio.get_running_loop().time() + timeout_ms / 1000


async def _require(gateway: Gateway, signed: IncomingStatement, deadline_s: float) -> None:
    """Run `Gateway.require` for a statement, and raise a Problem if it does not finish by the deadline."""
    try:
        async with asyncio.timeout_at(deadline_s):
            await gateway.require(signed)
    except TimeoutError as error:
        detail = "what the statement refers to could not be looked up in time"
        raise Problem("validators_unreachable", detail, retry_after_ms=DEFAULT_RETRY_AFTER_MS) from error


async def _submit_one(gateway: Gateway, raw: bytes, until_final: bool, deadline_s: float) -> Response:
    if not raw:
        raise Problem("empty_body")
    signed = gateway.signed(raw)
    await _require(gateway, signed, deadline_s)
    batch = SubmissionBatch(gateway.pool, [signed], gateway.submit, until_final=until_final)
    (submitted,) = await batch.wait(deadline_s - asyncio.get_running_loop().time())
    gateway.metrics.count_answer(submitted.answer)
    problem = problem_of(submitted.answer)
    if problem is not None:
        problem.statement_id = signed.id.hex()
        raise problem
    status = 202 if until_final and not submitted.final else 200
    return json_response(_result(signed, submitted), status, NO_STORE)


async def _submit_sequence(gateway: Gateway, data: bytes, until_final: bool, deadline_s: float) -> Response:
    if not data:
        raise Problem("empty_body")
    try:
        raws = parse_statement_sequence(data, gateway.config.limits.sequence_max_statements)
    except Malformed as error:
        raise problem_from_malformed(error.code, str(error.args[0])) from error
    results: list[dict[str, Any] | None] = []
    parsed: list[IncomingStatement] = []
    retry_after_ms = 0
    # Checks get half of the time, so that checked statements can still be answered. A retry handles the rest.
    begun_s = asyncio.get_running_loop().time()
    required_s = begun_s + (deadline_s - begun_s) / 2
    for raw in raws:
        try:
            signed_one = gateway.signed(raw)
            await _require(gateway, signed_one, required_s)
            parsed.append(signed_one)
            results.append(None)
        except Problem as problem:
            state = "refused" if problem.outcome_code is None else "rejected"
            results.append(_failed(gateway.id_of(raw), "unavailable" if problem.is_for_later else state, problem))
            if problem.is_for_later:
                retry_after_ms = max(retry_after_ms, problem.retry_after_ms, 1)
    submitted = iter(
        await SubmissionBatch(gateway.pool, parsed, gateway.submit, until_final=until_final).wait(
            deadline_s - asyncio.get_running_loop().time()
        )
    )
    signed = iter(parsed)
    for position, result in enumerate(results):
        if result is not None:
            continue
        statement, outcome = next(signed), next(submitted)
        gateway.metrics.count_answer(outcome.answer)
        results[position] = _result(statement, outcome)
        if isinstance(outcome.answer, Unavailable):
            retry_after_ms = max(retry_after_ms, outcome.answer.retry_after_ms)
    headers = {**NO_STORE, "Retry-After": str(retry_after_s(retry_after_ms))} if retry_after_ms else NO_STORE
    return json_response({"results": results}, 200, headers)


def _result(signed: IncomingStatement, submitted: SubmissionResult) -> dict[str, Any]:
    answer = submitted.answer
    if isinstance(answer, Accepted):
        more: dict[str, Any] = {}
        if signed.unlisted:
            more["unlisted"] = [str(each) for each in signed.unlisted]
        if submitted.missing_authorities:
            more["missing_authorities"] = list(submitted.missing_authorities)
        return {
            "id": signed.id.hex(),
            "state": "final" if submitted.final else "committed",
            "index": answer.index,
            "height": answer.height,
            "block_time_ms": answer.block_time_ms,
            "duplicate": answer.duplicate,
            **more,
        }
    problem = problem_of(answer)
    if problem is None:
        raise TypeError(f"expected a failed submission result, got {answer}")
    state = "unavailable" if isinstance(answer, Unavailable) else "refused"
    return _failed(signed.id, "rejected" if isinstance(answer, Rejected) else state, problem)


def _failed(statement_id: bytes, state: str, problem: Problem) -> dict[str, Any]:
    return {"id": statement_id.hex(), "state": state, "problem": problem.document()}


StatementId = Annotated[
    str, Path(description="RFC 6962 leaf hash of the statement, 64 lower-case hex digits.", examples=[EXAMPLE_ID])
]


@router.get(
    "/v1/statements/{id}",
    operation_id="getStatement",
    summary="A statement on the ledger",
    description="For its issuer, for those who may see its subject, for customs and auditors. Everybody else gets 404.",
    response_model=StatementRecord,
    responses=problems(
        "bad_request",
        "bad_identifier",
        *AUTHENTICATION,
        "not_found",
        "validators_unreachable",
        "read_not_confirmed",
    ),
)
async def get_statement(
    id: StatementId, gateway: GatewayDep, caller: AnyParticipant, consistency: Consistency = "local"
) -> Response:
    fresh = consistency == LINEARIZABLE
    info = await gateway.visible_statement(caller, statement_id_of(id), linearizable=fresh)
    statement = parse_statement(info.statement)
    document = {
        "id": id,
        "state": "final" if info.final else "committed",
        "index": info.index,
        "height": info.height,
        "block_time_ms": info.block_time_ms,
        "cosigned_at_s": dict(sorted(info.cosigned_at_s.items())),
        "kind": statement.kind,
        "iss": statement.iss,
        "sub": statement.sub,
        "iat_s": statement.iat_s,
        "statement": base64.b64encode(statement.raw).decode(),
    }
    return json_response(document, 200, NO_STORE)


@router.get(
    "/v1/statements/{id}/proof",
    operation_id="getProof",
    summary="The proof that a statement is final",
    description=(
        "The answer is a C2SP tlog-proof, which you can verify offline with the trust file of either authority, at "
        "any later time. Two validators may give different proofs, and both are valid. If your verifier requires "
        "extra cosignatures, such as SM2 or GOST, pass `further=true`. The proof then has them, provided that they "
        "already cover this statement."
    ),
    response_class=PlainTextResponse,
    responses={
        200: example("c2sp.org/tlog-proof@v1\nindex 4711\n…\n\ncomity.example/…\n4712\n…", media_type="text/plain"),
        **problems(
            "bad_identifier",
            *AUTHENTICATION,
            "not_found",
            "not_final",
            "not_further_cosigned",
            "validators_unreachable",
        ),
    },
)
async def get_proof(
    id: StatementId,
    gateway: GatewayDep,
    caller: AnyParticipant,
    further: Annotated[bool, Query(description="Include the extra cosignatures.")] = False,
) -> Response:
    reply = await gateway.visible_proof(caller, statement_id_of(id), further=further)
    return Response(reply.proof, media_type="text/plain; charset=utf-8", headers={"Cache-Control": "private"})
