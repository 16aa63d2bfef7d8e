"""The objections to an export's goods, and the trucks that wait to be freed."""

from typing import Any, Literal

from fastapi import APIRouter
from fastapi.responses import Response
from pydantic import Field

from comity._api.gateway.models.examples import EXAMPLE_MRN
from comity._api.gateway.models.records import Model
from comity._api.gateway.records.trips import movements_naming
from comity._api.gateway.routes.callers import CustomsOrAuditor
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    validate_identifier,
)
from comity._api.gateway.routes.remote_state import evaluate
from comity._api.gateway.routes.subjects import UcrInPath
from comity._api.protocol.problems import Problem
from comity._contracts.declaration.objections import Objection
from comity._contracts.declaration.record import load_declaration
from comity._contracts.escort_views.objections import crossed_trucks, describe, review_objections
from comity._contracts.kernel.identifiers import parse_ucr
from comity._contracts.kernel.parameters import Parameters
from comity._contracts.kernel.working_set import WorkingSet

router = APIRouter(tags=["records"])


class OpenObjection(Model):
    kind: Literal["refusal", "turned_away", "sent_home", "document", "earlier_return"]
    mrn: str | None
    reason_code: str | None
    text: str


class DeclarationObjections(Model):
    objections: int = Field(description="How many are on record. `declaration.free_trucks` repeats this number.")
    open: list[OpenObjection] = Field(description="Those that are not closed: all refusals, and the latest 16 others.")
    waiting: list[str] = Field(description="All trucks in doubt, in the order of their handovers.")
    handover: str | None = Field(description="The truck that was handed over last.")


def described(objection: Objection) -> dict[str, Any]:
    """Return an `OpenObjection`."""
    mrn, reason_code = objection.mrn or None, objection.reason_code or None
    return {"kind": objection.kind, "mrn": mrn, "reason_code": reason_code, "text": describe(objection)}


_EXAMPLE = {
    "objections": 1,
    "open": [{"kind": "earlier_return", "mrn": None, "reason_code": None, "text": "an earlier movement was given up"}],
    "waiting": [EXAMPLE_MRN],
    "handover": EXAMPLE_MRN,
}


@router.get(
    "/v1/declarations/{ucr:path}/objections",
    operation_id="getDeclarationObjections",
    summary="The objections to an export's goods, and the trucks in doubt",
    description="Read it before you sign `declaration.free_trucks`, which repeats its `objections` and `handover`.",
    response_model=DeclarationObjections,
    responses={
        200: example(_EXAMPLE),
        **problems(
            "bad_identifier", *AUTHENTICATION, "bad_request", "not_found", "index_incomplete", "validators_unreachable"
        ),
    },
)
async def get_declaration_objections(ucr: UcrInPath, gateway: GatewayDep, caller: CustomsOrAuditor) -> Response:
    ucr = validate_identifier(parse_ucr, ucr)
    mrns = await movements_naming(gateway, ucr)

    def read(working: WorkingSet, _: Parameters) -> dict[str, Any]:
        export = load_declaration(working, ucr)
        if export is None:
            raise Problem("not_found")
        review = review_objections(export, working, mrns)
        trucks = crossed_trucks(export, working, mrns)
        return {
            "objections": review.total,
            "open": [described(each) for each in review.open],
            "waiting": review.waiting,
            "handover": trucks[-1].plan.mrn if trucks else None,
        }

    return json_response(await evaluate(gateway, read), 200, NO_STORE)
