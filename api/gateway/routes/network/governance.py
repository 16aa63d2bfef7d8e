"""Public governance data over HTTP: proposals, parameters, contracts, keys and legal bases.

Proposals and approvals are statements, and are submitted like any other.
"""

from typing import Annotated, Any

from fastapi import APIRouter, Path
from fastapi.responses import Response

from comity._api.gateway.core import Gateway
from comity._api.gateway.models.network import CorridorDocument, GovernanceDocument, ParametersDocument
from comity._api.gateway.models.records import RecordDocument
from comity._api.gateway.queries import fetch_corridor
from comity._api.gateway.routes.common import (
    LINEARIZABLE,
    NO_STORE,
    Consistency,
    GatewayDep,
    example,
    json_response,
    problems,
)
from comity._api.gateway.routes.network.status import network_status
from comity._api.protocol.activation import ACTIVATED_TOGETHER, supported_versions
from comity._api.protocol.problems import Problem
from comity._api.protocol.required_versions import missing_versions, needs_required_versions, versions_in_force
from comity._contracts.corridors.in_force import corridor_view, pilot_corridor
from comity._contracts.governance.authority_keys import AuthorityKeys, read_authority_keys
from comity._contracts.governance.payloads import parse_proposal_id
from comity._contracts.governance.record import OPEN_LIST, ROOT, SCHEDULE, decode_proposal, pairs, proposal_key
from comity._contracts.governance.views import proposal_view
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.working_set import UnreadableRecord, WorkingSet
from comity._contracts.payloads import SCHEMAS
from comity._contracts.queries import governed_settings
from comity._contracts.releases import upcoming_unsupported_versions

LEGAL_BASIS_PREFIX = "legal_basis/"
MAX_LEGAL_BASES = 200
# Per authority. Each key rotation needs one more query.
MAX_ROTATIONS_SHOWN = 256

router = APIRouter(tags=["governance"])


@router.get(
    "/v1/parameters",
    operation_id="getParameters",
    summary="The governed parameters in force",
    description=(
        "These are the values that both authorities set together, such as tolerances and time limits. Anybody may "
        "read them. `since` names the proposal, height, block time and statement that set the value; it is null if "
        "the value has not changed since the network was founded. `pending` names the approved proposal that will "
        "change it."
    ),
    response_model=ParametersDocument,
    responses=problems("bad_request", "validators_unreachable", "read_not_confirmed"),
)
async def get_parameters(gateway: GatewayDep, consistency: Consistency = "local") -> Response:
    records, size = await _records(gateway, governed_settings.parameter_keys(), consistency)
    return json_response({"size": size, "parameters": governed_settings.parameters_view(records)}, 200, NO_STORE)


@router.get(
    "/v1/corridor",
    operation_id="getCorridor",
    summary="The corridor in force: time zones, languages, posts and routes",
    description="For everybody. `routes` has each route once for each direction, as the fields of a plan.",
    response_model=CorridorDocument,
    responses={200: example(corridor_view(pilot_corridor())), **problems("validators_unreachable")},
)
async def get_corridor(gateway: GatewayDep) -> Response:
    return json_response(corridor_view(await fetch_corridor(gateway.pool)), 200, NO_STORE)


@router.get(
    "/v1/governance",
    operation_id="getGovernance",
    summary="Open proposals, approved ones that are not in force yet, the contracts in force, the legal basis",
    description=(
        "For everybody. `missing` names approved or proposed contracts that this gateway's program does not "
        "have, and the release that has them. `keys` has the log keys and the SHA-256 of the CA certificates "
        "of each authority: valid from which height, replaced at which height, and accepted until which "
        "block time. `further_cosigners` has the extra cosigners that both authorities have agreed on. "
        "`authorities` is empty if the network has no governance."
    ),
    response_model=GovernanceDocument,
    responses=problems("bad_request", "validators_unreachable", "read_not_confirmed"),
)
async def get_governance(gateway: GatewayDep, consistency: Consistency = "local") -> Response:
    records, size = await _records(gateway, governed_settings.contract_keys(), consistency)
    working = WorkingSet(records)
    opened = [str(name) for name in working.row(OPEN_LIST) or ()]
    approved = [name for _, name in pairs(working.row(SCHEDULE) or ())]
    # Read after the lists, so a proposal may already be in a later state.
    proposals, _ = await _records(gateway, [proposal_key(name) for name in (*opened, *approved)], "local")
    keys = await _authority_keys(gateway, [str(name) for name in (working.row(ROOT) or ())[1:]])
    shown = gateway.unreadable.map(proposals, lambda raw: proposal_view(decode_proposal(raw)))
    proposals = {key: proposals[key] for key in shown}
    bases = await gateway.pool.list_records(LEGAL_BASIS_PREFIX, "", MAX_LEGAL_BASES)
    contracts = governed_settings.contracts_view(records)
    document = {
        "size": size,
        "authorities": [str(name) for name in (working.row(ROOT) or ())[1:]],
        "open": [shown[proposal_key(name)] for name in opened if proposal_key(name) in shown],
        "approved": [shown[proposal_key(name)] for name in approved if proposal_key(name) in shown],
        "contracts": contracts,
        "outdated": _outdated(versions_in_force({"contracts": contracts})),
        "legal_basis": [governed_settings.legal_basis_view(record.value) for record in bases.records],
        "keys": governed_settings.authority_keys_view(keys),
        "further_cosigners": governed_settings.extra_cosigners_view(records),
        "missing": [str(each) for each in upcoming_unsupported_versions({**records, **proposals})],
        "supported_versions": supported_versions(network_status(gateway)),
        "activated_together": list(ACTIVATED_TOGETHER),
    }
    return json_response(document, 200, NO_STORE)


def _outdated(in_force: dict[str, int]) -> dict[str, Any] | None:
    missing = missing_versions(in_force)
    return {"versions": missing, "kinds": sorted(filter(needs_required_versions, SCHEMAS))} if missing else None


@router.get(
    "/v1/governance/{id:path}",
    operation_id="getProposal",
    summary="A proposal: what it changes, who has approved it, and at which height it takes effect",
    description="For everybody. The record of a proposal stays for ever, also if it was rejected or withdrawn.",
    response_model=RecordDocument,
    responses=problems("bad_request", "bad_identifier", "not_found", "validators_unreachable", "read_not_confirmed"),
)
async def get_proposal(
    id: Annotated[str, Path(description="Id of the proposal.", examples=["kz-kgd/2026-014"])],
    gateway: GatewayDep,
    consistency: Consistency = "local",
) -> Response:
    try:
        parse_proposal_id(id)
    except IdentifierError as error:
        raise Problem("bad_identifier", str(error)) from error
    key = proposal_key(id)
    records, size = await _records(gateway, [key], consistency)
    if key not in records:
        raise Problem("not_found")
    return json_response(
        {"key": key, "size": size, "record": proposal_view(decode_proposal(records[key]))}, 200, NO_STORE
    )


class _RecordCache(dict[str, bytes]):
    """A record cache that notes which keys were requested but have not been fetched yet."""

    def __init__(self) -> None:
        super().__init__()
        self.absent: set[str] = set()
        self.missing: list[str] = []

    def get(self, key: str, default: Any = None) -> Any:
        if key not in self and key not in self.absent:
            self.missing.append(key)
        return super().get(key, default)


async def _authority_keys(gateway: Gateway, authorities: list[str]) -> AuthorityKeys:
    """Read the authorities' key history by following each proposal's link to the previous one."""
    cache = _RecordCache()
    for _ in range(MAX_ROTATIONS_SHOWN):
        cache.missing = []
        try:
            found = read_authority_keys(cache, authorities)
        except UnreadableRecord:
            if not cache.missing:
                cache = _RecordCache()  # a change took effect between two reads: start again
            found = None
        if found is not None and not cache.missing:
            return found
        wanted = list(dict.fromkeys(cache.missing))
        if not wanted:
            continue
        records, _ = await _records(gateway, wanted, "local")
        cache.update(records)
        cache.absent.update(set(wanted) - records.keys())
    raise Problem("internal")


async def _records(gateway: Gateway, keys: list[str], consistency: str) -> tuple[dict[str, bytes], int]:
    reply = await gateway.pool.records_reply(keys, linearizable=consistency == LINEARIZABLE)
    return {record.key: record.value for record in reply.records}, reply.size
