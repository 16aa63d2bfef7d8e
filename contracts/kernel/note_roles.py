"""Says what a note is for. Recalls and lifts have no events of their own, so only their forms tell them apart.

Those forms must never change. Give any new meaning an event, as `retract_note` has.
"""

from collections.abc import Mapping
from hashlib import sha256
from typing import Any, Final, Literal

NoteRole = Literal["ordinary", "recall", "recalled_crossing", "lift", "retraction"]
RETRACTION: Final = "retraction"  # the kind under which each signature of a retraction is stored
LIFTING_SHA256: Final = sha256(b"Customs have lifted the hold that an alarm had placed on this truck.").digest()
_REGISTRY: Final = "registry/"


def note_role(note: Mapping[Any, Any], record_key: str) -> NoteRole:
    """Return the role of a note on a record. `note` has the fields with which it was signed."""
    kind = note.get("kind")
    if kind == RETRACTION:
        return "retraction"
    if not isinstance(note.get("sha256"), bytes) or note.get("ledger"):
        return "ordinary"
    is_on_participant = record_key.startswith(_REGISTRY)
    is_on_movement = record_key.startswith("escort/")
    is_marked = note.get("pending") and note.get("record") == record_key
    if is_marked and is_on_participant and kind == "legal":
        return "recall"
    if is_marked and is_on_movement and kind == "reference":
        return "recalled_crossing"
    return "lift" if is_on_movement and lifter_in(note) else "ordinary"


def lifting_note(lifted_by: str) -> dict[str, Any]:
    return {"kind": "reference", "record": _REGISTRY + lifted_by, "sha256": LIFTING_SHA256}


def lifter_in(note: Mapping[Any, Any]) -> str:
    """Return who has lifted an alarm's hold according to a note's fields, or an empty text for any other note."""
    lifted_by = str(note.get("record", "")).removeprefix(_REGISTRY)
    is_lifting = all(note.get(name) == value for name, value in lifting_note(lifted_by).items())
    return lifted_by if is_lifting and not note.get("ledger") else ""
