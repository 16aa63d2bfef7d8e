"""Finds what customs hold against a document. `document` 4 and `escort` since 11 use this, so it is frozen."""

from collections.abc import Iterator, Sequence

from comity._contracts.kernel.notes import notes_of
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.record import (
    AWAITING_RECOGNITION,
    EXPIRED,
    IN_FORCE,
    NONE,
    RECOGNISED,
    REPLACED,
    SUSPENDED,
    WITHDRAWN,
    OfficialDocument,
    with_replacements,
)


def has_open_note(document: OfficialDocument) -> bool:
    """Return whether a result is pending, or a side has not cleared its findings. An approval's notes stop no truck."""
    if document.applies_to in (kinds.PRODUCER, kinds.DECLARANT, kinds.CARRIER):
        return False
    return any(note.status == "pending" for note in notes_of(document.notes)) or bool(_open_findings(document))


def _open_findings(document: OfficialDocument) -> dict[str, bytes]:
    """Return the statement of each side's last findings, unless it has cleared them."""
    statements = {}
    for note in notes_of(document.notes):
        if note.result == "findings":
            statements[note.authority] = note.statement
        elif note.result == "satisfactory" and not note.status:
            statements.pop(note.authority, None)
    return statements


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


# Each of the following takes a document with its replacements, oldest first, and yields a distinct text for each fact.


def held_against(chain: Sequence[OfficialDocument], *, counts_own_stop: bool, counts_samples: bool) -> Iterator[str]:
    yield from standing_findings(chain)
    if counts_own_stop or chain[-1].partner in stopping_sides(chain[-1]):
        yield from standing_stops(chain)
    if counts_samples:
        yield from awaited_results(chain)


def standing_findings(chain: Sequence[OfficialDocument]) -> Iterator[str]:
    return (statement.hex() for record in chain for statement in _open_findings(record).values())


def awaited_results(chain: Sequence[OfficialDocument]) -> Iterator[str]:
    return (note.statement.hex() for record in chain for note in notes_of(record.notes) if note.status == "pending")


def standing_stops(chain: Sequence[OfficialDocument]) -> Iterator[str]:
    """Only a recognised replacement ends a stop."""
    for record in reversed(chain):
        decisions = (each for each in reversed(record.history) if each[1] not in (EXPIRED, REPLACED))
        decided_ms, standing = next(decisions, (0, IN_FORCE))
        if standing not in (IN_FORCE, AWAITING_RECOGNITION):
            yield f"{record.subject} {decided_ms}"
        if record.recognition == RECOGNISED:
            return
