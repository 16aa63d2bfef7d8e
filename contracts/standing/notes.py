"""What the notes on a record hold against its trucks."""

from collections.abc import Iterator, Sequence

from comity._contracts.kernel.notes import MAX_NOTES_KEPT, RETRACTED, Note
from comity._contracts.standing.rows import Fact, unless_ordinary


def note_facts(note: Note, *, resolved: bool = False) -> list[Fact]:
    value = note.status if note.status in ("pending", RETRACTED) else note.result
    # A note without an authority only makes earlier verifiers wait for a second source.
    return unless_ordinary(Fact("note", value, resolved)) if note.authority and value else []


def dropped_note_facts(notes: Sequence[Note]) -> list[Fact]:
    return [Fact("not_shown", "entries")] if len(notes) >= MAX_NOTES_KEPT else []


def is_clearance(note: Note, authority: str) -> bool:
    return note.result == "satisfactory" and note.authority == authority and not note.status


def findings_with_clearances(notes: Sequence[Note]) -> Iterator[tuple[Note, Note | None]]:
    """Yield each note with findings, and the one that has resolved it."""
    for position, note in enumerate(notes):
        if note.result == "findings":
            yield note, next((later for later in notes[position + 1 :] if is_clearance(later, note.authority)), None)
