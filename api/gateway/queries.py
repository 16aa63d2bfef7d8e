"""Queries to the validators that several components of the gateway share."""

from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem
from comity._contracts.corridors.in_force import CORRIDOR_KEYS, corridor_in_state
from comity._contracts.kernel.corridor import Corridor
from comity._contracts.kernel.parameters import parameter_key, parameter_value
from comity._ledger.errors import Malformed
from comity._ledger.statement import parse_statement

STATEMENT_ID_BYTES = 32


async def may_see_entry(access: AccessControl, principal: Principal, raw: bytes) -> bool:
    """Return whether the caller may see a log entry."""
    if principal.sees_all:
        return True
    try:
        statement = parse_statement(raw)
    except Malformed:
        return False  # the genesis record or a block record: only for callers who see the whole log
    return await access.may_read(principal, statement)


async def fetch_visible_statement(
    pool: ValidatorPool, access: AccessControl, principal: Principal, statement_id: bytes, *, linearizable: bool = False
) -> wire.StatementInfo:
    """Return a statement on the log. Raises Problem("not_found") if it is absent or the caller may not see it."""
    if len(statement_id) != STATEMENT_ID_BYTES:
        raise Problem("bad_identifier", f"statement id: expected 32 bytes, got {len(statement_id)}")
    info = await pool.statement(statement_id, linearizable=linearizable)
    if not info.found or not await may_see_entry(access, principal, info.statement):
        raise Problem("not_found")
    return info


async def fetch_corridor(pool: ValidatorPool) -> Corridor:
    return corridor_in_state((await pool.records(list(CORRIDOR_KEYS))).get)


async def fetch_skew_hard_s(pool: ValidatorPool) -> int:
    """Return the maximum age, in seconds, at which the validators still accept a statement."""
    name = "iat_skew_hard_s"
    return int(parameter_value((await pool.records([parameter_key(name)])).get, name))
