"""Serves files that can be verified offline: statements with receipts, proofs of a record's state, and crossing passes.

Statement proofs are in `api.gateway.routes.log.statements`, and crossing certificates in `certificates`.
"""

from functools import partial
from typing import Annotated, Any

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response

from comity._api.gateway.core import STATUS_PROOF_TYPE
from comity._api.gateway.holds.answers import pass_unless_held
from comity._api.gateway.routes.callers import AnyParticipant, DeclarationViewer, MovementViewer
from comity._api.gateway.routes.common import AUTHENTICATION, COSE, NO_STORE, GatewayDep, problems
from comity._api.gateway.routes.log.statements import StatementId, statement_id_of
from comity._api.gateway.routes.records.records import get_participant
from comity._api.gateway.routes.subjects import (
    MrnInPath,
    ParticipantInPath,
    UcrInPath,
    check_sees_movement,
    check_sees_participant,
)
from comity._api.protocol.problems import Problem
from comity._contracts.proofs.crossing_pass import NEWEST_FORM

PASS_TYPE = "application/vnd.comity.pass+cose"

router = APIRouter(tags=["proofs"])

_COMMON_PROBLEMS = "bad_request", "bad_identifier", *AUTHENTICATION, "not_found"
_DESCRIPTION = (
    "Give this file to somebody who must check the record without access to the ledger. `comity verify` verifies it "
    "offline with the trust file of either authority. It is deterministic CBOR, with the record, the newest "
    "checkpoint that both authorities cosigned, and the hashes that link the two. The cosignatures say how old it is; "
    "it cannot show whether the record has changed since. "
)


def _bytes(media_type: str, what: str) -> dict[int | str, dict[str, Any]]:
    content = {
        "schema": {"type": "string", "format": "binary"},
        "example": f"<{what}, as docs/reference/proof-formats.md has it>",
    }
    return {200: {"description": what, "content": {media_type: content}}}


STATUS_PROOF_RESPONSES = {
    **_bytes(STATUS_PROOF_TYPE, "Status proof"),
    **problems(*_COMMON_PROBLEMS, "state_not_final", "validators_unreachable"),
}


@router.get(
    "/v1/statements/{id}/receipt",
    operation_id="getReceipt",
    summary="A final statement with the COSE receipts of both authorities",
    description=(
        "Use it if your verifier reads COSE receipts instead of tlog-proofs. The answer is a SCITT transparent "
        "statement (RFC 9943): the statement as it was signed, with COSE receipts (RFC 9942) in its unprotected "
        "header, as many from each authority as the policy requires. With `authority` you get only the receipt of "
        "that authority, also while the other one cannot be reached. `comity verify` verifies it offline."
    ),
    response_class=Response,
    responses={
        **_bytes(COSE, "COSE_Sign1"),
        **problems(*_COMMON_PROBLEMS, "not_final", "authority_unreachable", "validators_unreachable"),
    },
)
async def get_receipt(
    id: StatementId,
    gateway: GatewayDep,
    caller: AnyParticipant,
    authority: Annotated[
        str, Query(max_length=64, description="Only the receipt of this authority.", examples=["kz-kgd"])
    ] = "",
) -> Response:
    document = await gateway.visible_receipt(caller, statement_id_of(id), authority)
    return Response(document, media_type=COSE, headers={"Cache-Control": "private"})


@router.get(
    "/v1/declarations/{ucr:path}/status-proof",
    operation_id="getDeclarationStatusProof",
    summary="Proof of the present state of a declaration, or that there is none",
    description=(
        f"{_DESCRIPTION}For its declarant, its carrier, customs and auditors. Only customs and auditors get"
        " a proof that there is none."
    ),
    response_class=Response,
    responses=STATUS_PROOF_RESPONSES,
)
async def get_declaration_status_proof(
    ucr: UcrInPath,
    gateway: GatewayDep,
    caller: DeclarationViewer,
) -> Response:
    return await status_proof_response(gateway, f"declaration/{ucr}")


@router.get(
    "/v1/movements/{mrn}/status-proof",
    operation_id="getMovementStatusProof",
    summary="Proof of the present state of a movement, or that there is none",
    description=(
        f"{_DESCRIPTION}For its carrier, receiver, truck and terminals, the declarants of its goods, customs and "
        "auditors. Only customs and auditors get a proof that there is none."
    ),
    response_class=Response,
    responses=STATUS_PROOF_RESPONSES,
)
async def get_movement_status_proof(
    mrn: MrnInPath,
    gateway: GatewayDep,
    caller: MovementViewer,
) -> Response:
    return await status_proof_response(gateway, f"escort/{mrn}")


@router.get(
    "/v1/participants/{id:path}/status-proof",
    operation_id="getParticipantStatusProof",
    summary="Proof of a participant's present roles and keys, or that it is not enrolled",
    description=f"{_DESCRIPTION}For itself, customs and auditors. "
    "Only customs and auditors get a proof that there is none.",
    response_class=Response,
    responses=STATUS_PROOF_RESPONSES,
)
async def get_participant_status_proof(
    request: Request,
    id: ParticipantInPath,
    gateway: GatewayDep,
    caller: AnyParticipant,
) -> Response:
    # A participant id may itself end in "/status-proof". An encoded slash belongs to the id.
    if request.scope.get("raw_path", b"").upper().endswith(b"%2FSTATUS-PROOF"):
        return await get_participant(f"{id}/status-proof", gateway, caller)
    check_sees_participant(caller, id)
    return await status_proof_response(gateway, f"registry/{id}")


async def status_proof_response(gateway: GatewayDep, key: str) -> Response:
    proof = await gateway.status_proof(key)
    return Response(proof, media_type=STATUS_PROOF_TYPE, headers=NO_STORE)


@router.get(
    "/v1/movements/{mrn}/pass",
    operation_id="getPass",
    summary="A crossing pass, which a gate can verify without a network",
    description=(
        "Validators of both authorities sign (COSE_Sign) that the movement is on its way now, its truck has"
        " a valid key, and every declaration is released, and recognised in the planned version. The pass "
        "is valid for `pass_minutes`, and fits into a QR code. For those who may see the movement. If there"
        " is no pass, 409 `may_not_pass` says why."
    ),
    response_class=Response,
    responses={
        **_bytes(PASS_TYPE, "Crossing pass"),
        **problems(
            *_COMMON_PROBLEMS,
            "may_not_pass",
            "holds_not_current",
            "state_not_final",
            "authority_unreachable",
            "validators_unreachable",
        ),
    },
)
async def get_pass(
    mrn: MrnInPath,
    gateway: GatewayDep,
    caller: AnyParticipant,
    form: Annotated[
        int,
        Query(
            ge=1,
            le=NEWEST_FORM,
            description="The newest form that the gate can read. Form 2 names the goods of trusted traders; gates of "
            "release 0.2 and earlier refuse it. You get form 1 while a signing validator runs such a release. "
            "Form 3 adds the mass, the trailer and the tolerances, for lanes from release 0.6 on, and the entry lane "
            "may fetch it too. Before version 7 of `escort`, you get an earlier form.",
        ),
    ] = 1,
) -> Response:
    try:
        await check_sees_movement(gateway, caller, mrn)
    except Problem as problem:
        if problem.code != "not_found" or form < 3 or not await gateway.access.expects_to_accept(caller, mrn):
            raise
    raw = await pass_unless_held(gateway.holds, caller, mrn, partial(gateway.crossing_pass, form=form))
    return Response(raw, media_type=PASS_TYPE, headers=NO_STORE)
