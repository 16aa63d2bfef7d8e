"""Tells whether a declarant is a trusted trader, such as an authorised economic operator."""

from __future__ import annotations

from collections.abc import Collection

from comity.contracts.kernel.working_set import WorkingSet
from comity.contracts.official_documents.indexes import held
from comity.contracts.official_documents.kinds import document_kinds
from comity.contracts.official_documents.record import IN_FORCE, load_document


def trusted_status(working: WorkingSet, declarant: str, authorities: Collection[str], time_ms: int) -> str | None:
    """Return the id of the document that makes a declarant trusted between these two authorities, or None."""
    for kind in document_kinds(working).values():
        for document in held(working, kind.name, declarant) if kind.priority else ():
            record = load_document(working, document)
            if record is None or {record.authority, record.partner} != set(authorities):
                continue
            if record.standing(time_ms) == IN_FORCE:
                return document
    return None
