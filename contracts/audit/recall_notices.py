"""Finds the audit's notices of recalls. Each names its recall's id in `about`."""

from collections.abc import Iterator
from typing import cast

from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, load_movement
from comity._contracts.kernel.notes import RETRACTED, notes_of
from comity._contracts.kernel.recall_notes import is_recalling, recalls_in
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import Participant, load_participant
from comity._ledger.audit.attention import Category, Notice
from comity._ledger.statement import Statement

RECALL_KINDS = ("registry.note", "escort.note", "escort.retract_note")
_RESULTS = {"satisfactory": "crossing_cleared", "findings": "crossing_adverse"}


def recall_notices(working: WorkingSet, statement: Statement) -> Iterator[Notice]:
    """The stored notes decide, so a result that was signed by hand is listed too."""
    payload = statement.payload

    def notice(what: str, recall: bytes | None) -> Notice:
        reason = str(payload.get("note", ""))
        return Notice(Category.RECALLS, what, statement.sub, (recall or b"").hex(), (statement.iss,), reason)

    if statement.kind == "registry.note":
        suspect = cast(Participant, load_participant(working, statement.sub))
        for note in recalls_in(notes_of(suspect.notes), suspect.id):
            if note.statement in (statement.id, payload.get("settles")):
                yield notice("recall_opened" if note.status == "pending" else "recall_closed", note.statement)
        return
    notes = timeline_of(cast(Movement, load_movement(working, statement.sub))).notes
    reopened = [note.settles for note in notes if (note.statement, note.status) == (payload.get("retracts"), RETRACTED)]
    recalling = [each for each in notes if is_recalling(each, statement.sub)]
    # A lane or the other side can copy a recall's note and settle the copy, which clears nothing.
    still_open = {each.sha256 for each in recalling if each.status == "pending"}
    is_adverse = payload.get("result") == "findings"
    for note in recalling:
        if note.statement in (statement.id, *reopened):
            yield notice("crossing_recalled", note.sha256)
        elif note.statement == payload.get("settles") and (is_adverse or note.sha256 not in still_open):
            yield notice(_RESULTS.get(str(payload.get("result")), "crossing_settled"), note.sha256)
