"""Lists an authority's terminals that lack their steps or their place, for the registrar's screen and the upgrade."""

from fastapi import APIRouter
from fastapi.responses import Response
from pydantic import Field

from comity._api.gateway.models.records import Model
from comity._api.gateway.records.terminals import incomplete_terminals
from comity._api.gateway.routes.callers import CustomsOrAuditor
from comity._api.gateway.routes.common import AUTHENTICATION, NO_STORE, GatewayDep, json_response, problems
from comity._api.gateway.routes.remote_state import evaluate
from comity._contracts.kernel.parameters import Parameters
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.terminal_gaps import Gap, has_steps
from comity._contracts.registry.record import load_authority
from comity._contracts.registry.terminal_steps import steps_required_key

router = APIRouter(tags=["enrolments"])


class IncompleteTerminal(Model):
    id: str
    lacks: Gap = Field(
        description="`steps` needs `registry.assign_steps`, and `place` needs `registry.assign_post`. With "
        "`customs_id`, a yard must lose the steps of customs, and an inland customs post needs a new id."
    )


class TerminalGaps(Model):
    terminals: list[IncompleteTerminal]
    require_steps: str | None = Field(
        description="The subject of `registry.require_steps`, if that is still to be signed and would stop no terminal."
    )


@router.get(
    "/v1/terminal-gaps",
    operation_id="listTerminalGaps",
    summary="The terminals of the caller's authority that lack their steps, their place or an id of customs",
    description="For customs and auditors. Terminals whose keys have all expired or been revoked are left out.",
    response_model=TerminalGaps,
    responses=problems(*AUTHENTICATION, "not_found", "index_incomplete", "validators_unreachable"),
)
async def list_terminal_gaps(gateway: GatewayDep, caller: CustomsOrAuditor) -> Response:
    def subject_of_requirement(working: WorkingSet, _: Parameters) -> str | None:
        authority = load_authority(working, caller.authority)
        is_due = has_steps(working) and not working.has(steps_required_key(caller.authority))
        return authority.registrar if authority and is_due else None

    found = await incomplete_terminals(gateway, caller.authority)
    would_stop_a_terminal = any(gap is Gap.STEPS for _, gap in found)
    document = {
        "terminals": [{"id": terminal.id, "lacks": gap.value} for terminal, gap in found],
        "require_steps": None if would_stop_a_terminal else await evaluate(gateway, subject_of_requirement),
    }
    return json_response(document, 200, NO_STORE)
