"""The notes of which a recall consists. `api/console/screens/recalls/steps.js` writes the same.

### Recalls

A *recall* puts the crossings that relied on a signer under review. It consists of the ordinary notes below. Its id is
the hash of its first note's statement. Its pending notes are marked by repeating their subject in the field `record`.

| note | on | fields |
| --- | --- | --- |
| the recall | the participant | `legal`, pending, the reason, and the hash of the reviewed list |
| a recalled crossing | the movement | `reference`, pending, the recall's id, and no text |
| its result | the movement | `reference`, a result, the recall's id, and `settles` |
| the other side acknowledges the recall | the participant | `reference`, and the recall's id |
| it acknowledges an adverse result | the movement | the same |
| the recall is closed | the participant | the same, and `settles` |

A recalled crossing stays open until the same side gives its result, in a note that `settles` the pending one. If two
officers retract an adverse result, the crossing is open again, and gets a task of its own. So does an ended trip that
has no result when its recall is closed. A side's queue shows up to 100 such tasks at a time.

The other side acknowledges a recall with a note on the participant. Each adverse result gives that side a further task,
even after the recall has closed. That task ends when anybody of its customs acknowledges the result, with a note on the
movement.

These notes also count if an officer writes them by hand, but must then be settled by hand too, and not with
`comity recall`.

A suspect officer [cannot settle the recalled crossings](docs/reference/corrections.md#settling-a-pending-note), and
validators refuse the suspect's notes on its own participant record while the recall is open. If the ledger has such
notes nevertheless, the recall does not count them:

- A crossing that the suspect has settled is `void`. Resuming the recall gives it a new pending note.
- If the suspect has closed the recall, it stays open until a colleague signs the closing note, without `settles`.
- The suspect cannot acknowledge the recall for its side.

**A recall is no secret from its suspect, so keep an investigation's details out of the reason.** A participant with a
valid key can read its own record, and a customs lane can read those of the other side's terminals. Only the list of
crossings is reserved for customs and auditors.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import Any

from comity._contracts.kernel.listing import Task
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.kernel.note_roles import note_role
from comity._contracts.kernel.notes import RETRACTED, Note

RECALL = "recall"
OPEN_RECALL_CODES = ("recall_open", "recall_interrupted")


def opening_note(suspect: str, reason: str, list_sha256: bytes) -> dict[str, Any]:
    return {"kind": "legal", "pending": True, "record": f"registry/{suspect}", "sha256": list_sha256, "note": reason}


def citing_note(recall: str, **fields: object) -> dict[str, Any]:
    return {"kind": "reference", "sha256": bytes.fromhex(recall), **fields}


def recalling_note(recall: str, mrn: str) -> dict[str, Any]:
    return citing_note(recall, pending=True, record=f"escort/{mrn}")


def opens_recall(kind: str, subject: str, payload: Mapping[Any, Any]) -> bool:
    return kind == "registry.note" and note_role(payload, f"registry/{subject}") == "recall"


def recalling_id(kind: str, subject: str, payload: Mapping[Any, Any]) -> str | None:
    """Return the id of the recall under which a statement recalls its movement, if it does."""
    recalls = kind == "escort.note" and note_role(payload, f"escort/{subject}") == "recalled_crossing"
    return payload["sha256"].hex() if recalls else None


def is_recalling(note: Note, mrn: str) -> bool:
    """Return whether a stored note has recalled its movement. It may be settled by now."""
    return note.role_on(f"escort/{mrn}") == "recalled_crossing"


def is_recalled(notes: Sequence[Note], mrn: str) -> bool:
    return any(is_recalling(note, mrn) and note.status == "pending" for note in notes)


def notes_with_own_task(notes: Sequence[Note], mrn: str) -> list[Note]:
    """Leave out the notes for which their recall has the task. One that is reopened may have outlived its recall."""
    reopened = {note.settles for note in notes if note.status == RETRACTED}
    return [note for note in notes if not is_recalling(note, mrn) or note.statement in reopened]


def recalls_in(notes: Sequence[Note], suspect: str) -> list[Note]:
    """Return those of a participant's notes that have opened a recall."""
    return [note for note in notes if note.role_on(f"registry/{suspect}") == "recall"]


def open_recalls(notes: Sequence[Note], suspect: str) -> list[Note]:
    return [recall for recall in recalls_in(notes, suspect) if _is_open(recall, notes, suspect)]


def _is_open(recall: Note, notes: Sequence[Note], suspect: str) -> bool:
    """The contract lets a suspect officer settle the note. The recall then stays open until a colleague cites it."""
    awaits_colleague = False
    for note in notes:
        if note.by == suspect:
            awaits_colleague |= note.settles == recall.statement
        elif note.authority == recall.authority and note.sha256 == recall.statement:
            awaits_colleague = False
    return recall.status == "pending" or awaits_colleague


def informed_sides(notes: Sequence[Note], recall: bytes, suspect: str) -> set[str]:
    opening = {note.authority for note in notes if note.statement == recall}
    return opening | {note.authority for note in notes if note.sha256 == recall and note.by != suspect}


def unacknowledged_results(notes: Sequence[Note], mrn: str, side: str) -> list[bytes]:
    """Return the other side's recalls whose adverse result on a movement this side has not acknowledged."""
    recall_of = {note.statement: note.sha256 for note in notes if is_recalling(note, mrn) and note.sha256}
    recalls: list[bytes] = []
    for note in notes:
        if note.authority == side:
            recalls = [recall for recall in recalls if note.sha256 != recall]
        elif note.result == "findings" and note.status != RETRACTED and note.settles and note.settles in recall_of:
            recalls.append(recall_of[note.settles])
    return [*dict.fromkeys(recalls)]


def recall_tasks(notes: Sequence[Note], suspect: str, authorities: Sequence[str]) -> Iterator[Task]:
    """A side has a task until it closes its recall, and the other side until it acknowledges it."""
    for recall in recalls_in(notes, suspect):
        task = partial(Task.of, ["note"], roles=(OFFICER,), about=recall.statement.hex(), detail=recall.text)
        if _is_open(recall, notes, suspect):
            yield task(recall.authority, code="recall_open")
        for authority in sorted(set(authorities) - informed_sides(notes, recall.statement, suspect)):
            yield task(authority, code="recall_unacknowledged")
