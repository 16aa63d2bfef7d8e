"""Writes off what a movement uses of its documents, and gives it back.

The row `documents/used/<mrn>` lists the uses of a movement. Guarantee: the `used` of a document is the sum of the uses
that name it or a document that it replaced. Every change goes through `set_uses`, which keeps that true.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import NamedTuple

from comity._contracts.kernel.machine import ContractBug
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import OfficialDocument, current_document

# Trucks that may be under way with one document, so that its record fits in the state.
MAX_TRUCKS_UNDER_WAY = 4_096
FINISHED_KEPT = 64


class DocumentUse(NamedTuple):
    """What a movement uses of a document, for one declaration or (with an empty `ucr`) for the whole trip."""

    document: str
    ucr: str
    amount: int  # grams or trips; 0 for a document without a quantity


def uses_key(mrn: str) -> str:
    return f"documents/used/{mrn}"


def movement_documents(working: WorkingSet, mrn: str) -> tuple[DocumentUse, ...]:
    """Return the documents that a movement has used."""
    row = working.row(uses_key(mrn)) or ()
    return tuple(DocumentUse(str(row[at]), str(row[at + 1]), int(row[at + 2])) for at in range(0, len(row), 3))


def existing_document(working: WorkingSet, document: str) -> OfficialDocument:
    record = current_document(working, document)
    if record is None:
        raise ContractBug(f"a movement uses a document that does not exist: {document}")
    return record


def totals(working: WorkingSet, uses: Iterable[DocumentUse]) -> Counter[str]:
    """Add up uses by document. Those of a replaced document count for its replacement."""
    amounts: Counter[str] = Counter()
    for use in uses:
        amounts[existing_document(working, use.document).subject] += use.amount
    return amounts


def set_uses(working: WorkingSet, mrn: str, uses: Sequence[DocumentUse], *, under_way: bool) -> None:
    """Replace the uses of a movement, and update every document that it used before or uses now."""
    before, after = totals(working, movement_documents(working, mrn)), totals(working, uses)
    if not before and not after:
        return
    working.put(uses_key(mrn), tuple(value for use in uses for value in use) or None)
    for document in sorted({*before, *after}):
        record = existing_document(working, document)
        entry = ((mrn, after[document]),) if document in after else ()
        others = tuple(each for each in record.under_way if each[0] != mrn)
        finished = tuple(each for each in record.finished if each[0] != mrn)
        changed = replace(
            record,
            used=record.used - before[document] + after[document],
            under_way=(*others, *entry) if under_way else others,
            finished=finished if under_way else (*finished, *entry)[-FINISHED_KEPT:],
        )
        working.put(record.key(document), changed)
