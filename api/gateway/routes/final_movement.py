"""Reads a movement whose record has its history (`escort` 4), for the documents that are made from it."""

import asyncio
from collections.abc import Sequence
from typing import NamedTuple

from comity._api.documents.history import RecordedStatement, ruling_statements
from comity._api.gateway.core import STATE_RETRY_AFTER_MS, Gateway
from comity._api.protocol.problems import Problem
from comity._contracts.escort.record import Movement, decode_movement, movement_key
from comity._contracts.proofs.certificate import ProvenState
from comity._ledger.state.status_proof import StatusProof, parse_status_proof
from comity._ledger.statement import parse_statement

_CHECKPOINT_WAIT_S = 1.0


class FinalMovement(NamedTuple):
    """A movement and other records in one final state, and the rulings about it that have another subject."""

    record: Movement
    proof: StatusProof
    states: list[ProvenState]
    rulings_elsewhere: list[RecordedStatement]


def lagging_problem() -> Problem:
    return Problem("validators_unreachable", "the validator that answers is behind", retry_after_ms=1_000)


async def final_movement(gateway: Gateway, mrn: str, more_keys: Sequence[str] = ()) -> FinalMovement | None:
    """Return a movement in the newest final state, or None if it has no timeline there. Raises Problem."""
    reply = await gateway.pool.status_proof(movement_key(mrn), more_keys)
    if not reply.proof:
        raise Problem("state_not_final", retry_after_ms=STATE_RETRY_AFTER_MS)
    proof = parse_status_proof(reply.proof)
    if proof.value is None or (record := decode_movement(proof.value)).timeline is None:
        return None
    try:
        async with asyncio.timeout(_CHECKPOINT_WAIT_S):  # the validator's checkpoint may not have arrived here yet
            await gateway.pool.finality.beyond(proof.checkpoint.size - 1)
    except TimeoutError as error:
        raise lagging_problem() from error
    rulings = []
    for statement_id in dict.fromkeys(ruling_statements(record.timeline)):
        info = await gateway.pool.statement(statement_id)
        if not info.found:
            raise lagging_problem()
        if (statement := parse_statement(info.statement)).sub != mrn:
            rulings.append(RecordedStatement(info.index, info.block_time_ms, statement))
    return FinalMovement(record, proof, [(each.key, each.value or None, each.proof) for each in reply.more], rulings)
