"""The notes of which a recall consists. `api/console/screens/recalls/procedure.js` writes the same.

### Recalls

A recall is made of ordinary notes, so no contract knows of it. Each has the word `recall` in its field `ledger`. The
recall's id is the hash of the first statement below.

| note | on | fields |
| --- | --- | --- |
| the recall | the participant | `legal`, pending, the reason, and the hash of the reviewed list |
| a recalled crossing | the movement | `reference`, pending, the recall's id, and no text |
| its result | the movement | `reference`, a result, the recall's id, and `settles` |
| the other side has seen it | the participant | `reference`, and the recall's id |
| the recall is closed | the participant | the same, and `settles` |

Only a note of the same side that names a crossing's note in `settles` ends it. Another result, another recall and a
ruling do not. If two officers retract an adverse result, that crossing is open again, and has a task of its own.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from comity._contracts.kernel.listing import Task
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.kernel.notes import RETRACTED, Note

RECALL = "recall"


def opening_note(reason: str, list_sha256: bytes) -> dict[str, Any]:
    return {"kind": "legal", "pending": True, "ledger": RECALL, "sha256": list_sha256, "note": reason}


def citing_note(recall: str, **fields: object) -> dict[str, Any]:
    return {"kind": "reference", "ledger": RECALL, "sha256": bytes.fromhex(recall), **fields}


def opens_recall(kind: str, payload: Mapping[Any, Any]) -> bool:
    is_marked = kind == "registry.note" and payload.get("ledger") == RECALL
    return is_marked and payload.get("kind") == "legal" and bool(payload.get("pending")) and "sha256" in payload


def recalling_id(kind: str, payload: Mapping[Any, Any]) -> str | None:
    """Return the id of the recall under which a statement recalls its movement, if it does."""
    is_marked = kind == "escort.note" and payload.get("ledger") == RECALL and payload.get("pending")
    cited = payload.get("sha256") if is_marked else None
    return cited.hex() if isinstance(cited, bytes) else None


def is_recalling(note: Note) -> bool:
    """Return whether a stored note has opened a recall, or recalled a movement. It may be settled by now."""
    return note.ledger == RECALL and note.sha256 is not None and note.status in ("pending", "settled")


def is_recalled(notes: Sequence[Note]) -> bool:
    return any(is_recalling(note) and note.status == "pending" for note in notes)


def notes_with_own_task(notes: Sequence[Note]) -> list[Note]:
    """Leave out the notes for which their recall has the task. One that is reopened may have outlived its recall."""
    reopened = {note.settles for note in notes if note.status == RETRACTED}
    return [note for note in notes if not is_recalling(note) or note.statement in reopened]


def recalls_in(notes: Sequence[Note]) -> list[Note]:
    """Return those of a participant's notes that have opened a recall."""
    return [note for note in notes if is_recalling(note) and note.kind == "legal"]


def informed_sides(notes: Sequence[Note], recall: bytes) -> set[str]:
    return {note.authority for note in notes if recall in (note.statement, note.sha256)}


def recall_tasks(notes: Sequence[Note], authorities: Sequence[str]) -> Iterator[Task]:
    """A side has a task until it closes its recall, and the other side until it acknowledges it."""
    for recall in recalls_in(notes):
        name = f"{RECALL} {recall.statement.hex()}"
        if recall.status == "pending":
            yield Task("note", recall.authority, (OFFICER,), f"{name}: settle its crossings")
        for authority in sorted(set(authorities) - informed_sides(notes, recall.statement)):
            yield Task("note", authority, (OFFICER,), f"{name}: acknowledge it")
