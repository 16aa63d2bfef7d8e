"""Tells whether a declarant is a trusted trader, such as an authorised economic operator."""

from collections.abc import Collection

from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.indexes import held
from comity._contracts.official_documents.kinds import document_kinds
from comity._contracts.official_documents.standing import load_standing


def trusted_status(working: WorkingSet, declarant: str, authorities: Collection[str], time_ms: int) -> str | None:
    """Return the id of the document that makes a declarant trusted between these two authorities, or None.

    A caller without a clock may pass an earlier time: the document's last change counts if that is later.
    """
    for kind in document_kinds(working).values():
        for document in held(working, kind.name, declarant) if kind.priority else ():
            standing = load_standing(working, document)
            if standing is not None and standing.in_force(authorities, max(time_ms, standing.changed_ms)):
                return document
    return None
