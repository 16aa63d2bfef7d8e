"""Reads what a recall's own notes say."""

from dataclasses import dataclass
from typing import Any

from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.protocol.problems import Problem
from comity._contracts.kernel.notes import notes_of
from comity._contracts.kernel.recall_notes import (
    informed_sides,
    open_recalls,
    opens_recall,
)
from comity._contracts.registry.record import Participant, decode_participant, participant_key
from comity._ledger.statement import parse_statement


@dataclass(frozen=True)
class Recall:
    """What a recall's own notes say. `facts` are the first fields of its `RecallPage`."""

    id: bytes
    opened_ms: int
    suspect: Participant
    facts: dict[str, Any]


async def find_recall(pool: ValidatorPool, recall: bytes) -> Recall:
    found = await pool.statement(recall)
    statement = parse_statement(found.statement) if found.found else None
    if statement is None or not opens_recall(statement.kind, statement.sub, statement.payload):
        raise Problem("not_found", "there is no recall with this id")
    stored = await pool.records({participant_key(statement.sub), participant_key(statement.iss)})
    suspect = decode_participant(stored[participant_key(statement.sub)])
    notes = notes_of(suspect.notes)
    payload: Any = statement.payload
    facts = {
        "id": recall.hex(),
        "signer": statement.sub,
        "by": statement.iss,
        "authority": decode_participant(stored[participant_key(statement.iss)]).authority,
        "reason": payload.get("note", ""),
        "list_sha256": payload["sha256"].hex(),
        "open": any(note.statement == recall for note in open_recalls(notes, statement.sub)),
        "note_pending": any(note.statement == recall and note.status == "pending" for note in notes),
        "informed": sorted(informed_sides(notes, recall, statement.sub)),
    }
    return Recall(recall, found.block_time_ms, suspect, facts)
