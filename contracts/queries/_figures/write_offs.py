"""What has really been written off official documents, as the contracts recorded it."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from comity.contracts.declaration.record import Declaration
from comity.contracts.escort._v5.precedence import movements_of
from comity.contracts.kernel.working_set import WorkingSet
from comity.contracts.official_documents.record import OfficialDocument, current_document
from comity.contracts.official_documents.write_offs import movement_documents


class WriteOff(NamedTuple):
    """Grams or trips that one movement took of a document. `ucr` is empty for a permit of the carrier."""

    document: OfficialDocument
    mrn: str
    ucr: str
    amount: int


def write_offs(working: WorkingSet, mrns: Iterable[str]) -> list[WriteOff]:
    """Return the write-offs of movements. Those of a replaced document count for its replacement."""
    uses = [(mrn, use) for mrn in mrns for use in movement_documents(working, mrn)]
    return [
        WriteOff(document, mrn, use.ucr, use.amount)
        for mrn, use in uses
        if (document := current_document(working, use.document)) is not None
    ]


def declaration_write_offs(working: WorkingSet, record: Declaration) -> list[WriteOff]:
    mrns = [each.plan.mrn for each in movements_of(working, record)]
    return [each for each in write_offs(working, mrns) if each.ucr == record.ucr]
