"""The warning that clients give about a reading of a closed movement. The TypeScript package has the same."""

from collections.abc import Container

CLOSED_READING = "the movement is closed, so this reading opens no finding; report a difference in a note with findings"


def closed_reading_warning(kind: str, payload: Container[object], phase: str | None) -> str | None:
    """A lane gets none, because its weighing of the emptied truck can still open a finding."""
    return CLOSED_READING if (kind, phase) == ("escort.read", "closed") and "passage" not in payload else None
