"""Finds what customs hold against a document. `document` 4 and `escort` 11 use this, so it is frozen."""

from __future__ import annotations

from comity._contracts.kernel.notes import notes_of
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.record import (
    EXPIRED,
    NONE,
    RECOGNISED,
    SUSPENDED,
    WITHDRAWN,
    OfficialDocument,
    with_replacements,
)


def has_open_note(document: OfficialDocument) -> bool:
    """Return whether a result is pending, or a side has not cleared its findings. An approval's notes stop no truck."""
    if document.applies_to in (kinds.PRODUCER, kinds.DECLARANT, kinds.CARRIER):
        return False
    sides_with_findings = set()
    for note in notes_of(document.notes):
        if note.status == "pending":
            return True
        if note.result == "findings":
            sides_with_findings.add(note.authority)
        elif note.result == "satisfactory" and not note.status:
            sides_with_findings.discard(note.authority)
    return bool(sides_with_findings)


def stopping_sides(record: OfficialDocument) -> set[str]:
    """Return the sides whose decision keeps trucks from using a document. An expiry is no decision, and hides none."""
    sides = set()
    last_standing = next((standing for _, standing in reversed(record.history) if standing != EXPIRED), "")
    if last_standing in (SUSPENDED, WITHDRAWN):
        sides.add(record.authority)
    is_undecided_replacement = record.recognition == NONE and record.replaces and not record.recognised_until_ms
    if record.recognition not in (NONE, RECOGNISED) or is_undecided_replacement:
        sides.add(record.partner)
    return sides


def is_objected_to(working: WorkingSet, document: str) -> bool:
    """Return whether a document is stopped or has an open note. A replacement ends its stop, but not its note."""
    chain = [each for each in with_replacements(working, document, None).values() if each]
    return any(map(has_open_note, chain)) or any(map(stopping_sides, chain[-1:]))
