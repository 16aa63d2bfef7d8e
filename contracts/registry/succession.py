"""Finds who acts for a company that no longer exists: the successor that its registrar named (`registry.succeed`).

When a company is bought or merged, its open declarations must still be handled. The row `successor/<id>` names the
successor. Existing records keep the original id.
"""

from comity._contracts.kernel.working_set import UnreadableRecord, WorkingSet
from comity._ledger.cbor import decode

# A successor may have a successor. Longer chains than this are not followed.
MAX_SUCCESSIONS = 8


def successor_key(participant_id: str) -> str:
    return f"successor/{participant_id}"


def successor_in_row(raw: bytes) -> str:
    """Decode the successor's id from a stored `successor/<id>` row."""
    row = decode(raw)
    if not isinstance(row, list) or len(row) != 1 or not isinstance(row[0], str):
        raise UnreadableRecord(f"successor: expected a row with an id, got {raw.hex()[:80]}")
    return row[0]


def successor_of(working: WorkingSet, participant_id: str) -> str:
    """Return the id of the participant's successor, or an empty string."""
    row = working.row(successor_key(participant_id))
    return "" if row is None else str(row[0])


def acts_for(working: WorkingSet, who: str, participant_id: str) -> bool:
    """Return whether `who` is the participant or one of its direct or indirect successors."""
    for _ in range(MAX_SUCCESSIONS + 1):
        if participant_id == who:
            return True
        participant_id = successor_of(working, participant_id)
        if not participant_id:
            return False
    return False
