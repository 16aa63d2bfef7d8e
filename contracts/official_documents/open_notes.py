"""Finds customs' notes that still count against a document. `document` 4 and `escort` 11 use this, so it is frozen."""

from __future__ import annotations

from comity._contracts.kernel.notes import notes_of
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.record import OfficialDocument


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
