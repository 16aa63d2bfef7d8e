"""Stops repeated findings at intake and in dry runs. Each copy, and its retraction, would take room among the notes."""

from __future__ import annotations

from comity._contracts.declaration.record import load_declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import load_movement
from comity._contracts.kernel.notes import NOTE_SCHEMA, RETRACTED
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.statement import Statement


def reports_findings(statement: Statement) -> bool:
    return statement.kind in ("declaration.note", "escort.note") and statement.payload.get("result") == "findings"


def repeated_findings(working: WorkingSet, statement: Statement) -> tuple[Outcome, str] | None:
    """Return the refusal of a note with findings if the same note of its signer stands on the record, or None."""
    if not reports_findings(statement):
        return None
    if statement.kind == "escort.note":
        movement = load_movement(working, statement.sub)
        notes = timeline_of(movement).notes if movement else ()
    else:
        declaration = load_declaration(working, statement.sub)
        notes = declaration.notes if declaration else ()
    stated = {name: value for name, value in statement.payload.items() if value}
    for note in notes:
        stored = note._asdict() | {"note": note.text, "pending": note.status == "pending"}
        recorded = {field.name: stored[field.name] for field in NOTE_SCHEMA.fields if stored[field.name]}
        if note.by == statement.iss and note.status != RETRACTED and recorded == stated:
            return Outcome.NOTHING_CHANGES, f"your note {note.statement.hex()} already reports these findings"
    return None
