"""Documents that a late joint ruling has overdrawn. Version 6 of `escort` marks them, and `document` 3 queues them.

The row `documents/overdrawn/<id>` has the time of the mark, and the authorities that have yet to acknowledge it.
"""

from collections.abc import Iterable
from typing import cast

from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.line_limits import load_lines
from comity._contracts.official_documents.record import REPLACED, OfficialDocument, load_document


def _key(document: str) -> str:
    return f"documents/overdrawn/{document}"


def _is_overdrawn(working: WorkingSet, record: OfficialDocument) -> bool:
    over_a_line = any(0 < line.limit_g < line.used_g for line in load_lines(working, record.subject).values())
    return record.state != REPLACED and (over_a_line or record.used > (record.quantity or 0))


def mark_overdrawn(working: WorkingSet, documents: Iterable[str], time_ms: int) -> None:
    """Mark those of these documents of which more is used than they cover."""
    for name in dict.fromkeys(documents):
        record = cast(OfficialDocument, load_document(working, name))
        if _is_overdrawn(working, record):
            working.put(_key(name), (time_ms, record.authority, record.partner))


def was_marked_by(working: WorkingSet, document: str, time_ms: int) -> bool:
    row = working.row(_key(document))
    return row is not None and int(row[0]) <= time_ms


def pass_on_mark(working: WorkingSet, replacement: OfficialDocument) -> None:
    """Give a replacement the mark of the document whose write-offs it takes over."""
    if (row := working.row(_key(replacement.replaces))) is not None:
        working.put(_key(replacement.subject), row)


def unaware_of_overdraft(working: WorkingSet, record: OfficialDocument) -> tuple[str, ...]:
    """Return the sides that have yet to acknowledge the mark, as long as the document is overdrawn."""
    row = working.row(_key(record.subject))
    return tuple(map(str, row[1:])) if row and _is_overdrawn(working, record) else ()


def acknowledge_overdraft(working: WorkingSet, document: str, authority: str) -> None:
    if (row := working.row(_key(document))) is not None:
        working.put(_key(document), tuple(each for each in row if each != authority))
