"""Evidence of misbehaviour that this authority's validators have collected, for customs and auditors."""

from typing import Annotated

from fastapi import APIRouter, Path
from fastapi.responses import Response

from comity._api.gateway.models.examples import EXAMPLE_EVIDENCE, EXAMPLE_ID
from comity._api.gateway.models.network import EvidenceList
from comity._api.gateway.routes.callers import CustomsOrAuditor
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
)
from comity._api.protocol.problems import Problem
from comity._ledger.evidence.bundle import MEDIA_TYPE, SUFFIX

router = APIRouter(tags=["evidence"])


@router.get(
    "/v1/evidence",
    operation_id="listEvidence",
    summary="Evidence: signatures that contradict each other",
    description=(
        "A validator saves such evidence when it sees, for example, two different histories signed for the same "
        "ledger. This lists what this authority's validators have saved, and is ordinarily empty. For customs of "
        "either authority and auditors; everybody else gets 404."
    ),
    response_model=EvidenceList,
    responses={200: example(EXAMPLE_EVIDENCE), **problems(*AUTHENTICATION, "not_found", "validators_unreachable")},
)
async def list_evidence(gateway: GatewayDep, caller: CustomsOrAuditor) -> Response:
    found = await gateway.pool.evidence()
    rows = [
        {
            "id": each.id,
            "claim": each.claim,
            "words": each.words,
            "size_bytes": len(each.bundle),
            "validators": validators,
        }
        for _, (each, validators) in sorted(found.items())
    ]
    return json_response({"evidence": rows}, 200, NO_STORE)


@router.get(
    "/v1/evidence/{evidence_id}",
    operation_id="getEvidence",
    summary="One bundle of evidence, a file that anybody can verify",
    response_class=Response,
    responses={
        200: {
            "description": "The bundle",
            "content": {
                MEDIA_TYPE: {
                    "schema": {"type": "string", "format": "binary"},
                    "example": "(deterministic CBOR; docs/reference/proof-formats.md)",
                }
            },
        },
        **problems("bad_request", *AUTHENTICATION, "not_found", "validators_unreachable"),
    },
)
async def get_evidence(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    evidence_id: Annotated[
        str, Path(pattern="^[0-9a-f]{64}$", description="SHA-256 of the bundle", examples=[EXAMPLE_ID])
    ],
) -> Response:
    found = (await gateway.pool.evidence()).get(evidence_id)
    if found is None:
        raise Problem("not_found")
    name = f'attachment; filename="{evidence_id[:16]}{SUFFIX}"'
    return Response(found[0].bundle, media_type=MEDIA_TYPE, headers={**NO_STORE, "Content-Disposition": name})
