"""Documents that a late joint ruling has overdrawn. Version 6 of `escort` marks them, and `document` 3 queues them.

The row `documents/overdrawn/<id>` lists the authorities that have yet to acknowledge it.
"""

from __future__ import annotations

from collections.abc import Iterable

from comity.contracts.kernel.working_set import WorkingSet
from comity.contracts.official_documents._line_limits import load_lines
from comity.contracts.official_documents.record import REPLACED, OfficialDocument, load_document


def _key(document: str) -> str:
    return f"documents/overdrawn/{document}"


def _is_overdrawn(working: WorkingSet, record: OfficialDocument) -> bool:
    over_a_line = any(0 < line.limit_g < line.used_g for line in load_lines(working, record.subject).values())
    return record.state != REPLACED and (over_a_line or record.used > (record.quantity or 0))


def mark_overdrawn(working: WorkingSet, documents: Iterable[str]) -> None:
    """Mark those of these documents of which more is used than they cover."""
    for name in dict.fromkeys(documents):
        record = load_document(working, name)
        if record is not None and _is_overdrawn(working, record):
            working.put(_key(name), (record.authority, record.partner))


def unaware_of_overdraft(working: WorkingSet, record: OfficialDocument) -> tuple[str, ...]:
    """Return the sides that have yet to acknowledge the mark, as long as the document is overdrawn."""
    row = working.row(_key(record.subject))
    return tuple(map(str, row)) if row and _is_overdrawn(working, record) else ()


def acknowledge_overdraft(working: WorkingSet, record: OfficialDocument, authority: str) -> None:
    working.put(
        _key(record.subject), tuple(each for each in unaware_of_overdraft(working, record) if each != authority) or None
    )
