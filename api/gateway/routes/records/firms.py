"""The name of a firm, for those who issue documents to it. An agency may not read the rest of its record."""

from typing import Annotated

from fastapi import APIRouter, Path
from fastapi.responses import Response

from comity._api.gateway.models.records import Model
from comity._api.gateway.routes.callers import CustomsAuditorOrAgency
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
)
from comity._api.protocol.problems import Problem
from comity._contracts.catalogue import read_record
from comity._contracts.kernel.machine import CARRIER, DECLARANT
from comity._contracts.registry.record import participant_key
from comity._ledger.statement import is_participant_id

router = APIRouter(tags=["records"])


class Firm(Model):
    """A declarant or a carrier, and the name under which it is enrolled. The name may be empty."""

    id: str
    name: str


@router.get(
    "/v1/firms/{id:path}",
    operation_id="getFirm",
    summary="The name of a declarant or carrier",
    description="For agencies, customs and auditors, to confirm the holder of a document. Everybody else gets 404.",
    response_model=Firm,
    responses={
        200: example({"id": "kz/abai-agro", "name": "Abai Agro"}),
        **problems(*AUTHENTICATION, "not_found", "validators_unreachable"),
    },
)
async def get_firm(
    id: Annotated[str, Path(description="Its participant id.", examples=["kz/abai-agro"])],
    gateway: GatewayDep,
    caller: CustomsAuditorOrAgency,
) -> Response:
    if not is_participant_id(id):
        raise Problem("not_found")
    key = participant_key(id)
    raw = (await gateway.pool.records([key])).get(key)
    firm = None if raw is None else read_record("registry", raw)[1]
    if firm is None or {DECLARANT, CARRIER}.isdisjoint(firm.roles):
        raise Problem("not_found")
    return json_response({"id": firm.id, "name": firm.description or ""}, 200, NO_STORE)
