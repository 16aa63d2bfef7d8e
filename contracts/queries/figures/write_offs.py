"""What has really been written off official documents, as the contracts recorded it."""

from collections.abc import Iterable
from typing import NamedTuple

from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import OfficialDocument, current_document
from comity._contracts.official_documents.write_offs import movement_documents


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
