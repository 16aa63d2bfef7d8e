"""Refuses at intake, and in dry runs, the notes that could fill a record or push a recall out of it."""

from comity._contracts.declaration.record import load_declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import load_movement
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.kernel.notes import NOTE_SCHEMA, RETRACTED, notes_of
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.recall_notes import open_recalls
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_participant
from comity._ledger.statement import Statement

# For each side. With their retractions they take 48 of a record's 64 places.
MAX_FINDINGS_OF_PROGRAMS = 8


def reports_findings(statement: Statement) -> bool:
    return statement.kind in ("declaration.note", "escort.note") and statement.payload.get("result") == "findings"


def note_flood(working: WorkingSet, statement: Statement) -> tuple[Outcome, str] | None:
    """Return the refusal of such a note, or None."""
    if (statement.kind, statement.sub) == ("registry.note", statement.iss):
        return _note_of_suspect(working, statement.iss)
    return _surplus_findings(working, statement) if reports_findings(statement) else None


def _note_of_suspect(working: WorkingSet, signer: str) -> tuple[Outcome, str] | None:
    participant = load_participant(working, signer)
    if participant is None or not open_recalls(notes_of(participant.notes), signer):
        return None
    return Outcome.NOTE_CONCERNS_SENDER, "a colleague must write on your record while a recall is open"


def _surplus_findings(working: WorkingSet, statement: Statement) -> tuple[Outcome, str] | None:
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
    signer = load_participant(working, statement.iss)
    if signer is None or OFFICER in signer.roles:
        return None
    # Retracted findings keep their place, but lose their result.
    findings = [note for note in notes if note.result == "findings" or note.status == RETRACTED]
    if sum(note.authority == signer.authority for note in findings) < MAX_FINDINGS_OF_PROGRAMS:
        return None
    return Outcome.OFFICER_NEEDED, f"your side has noted findings here {MAX_FINDINGS_OF_PROGRAMS} times; ask an officer"
