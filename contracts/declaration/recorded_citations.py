"""Reads citations from a record. It is apart from `citations`, on which the record's schemas depend."""

from comity._contracts.declaration.citations import CITATION_KIND, Citation, citations_of
from comity._contracts.declaration.record import Declaration


def recorded_citations(record: Declaration) -> tuple[Citation, ...]:
    """Return the citations in a declaration's present content, which is decoded only if it has any."""
    has_any = any(each.kind == CITATION_KIND for each in record.content.documents)
    return citations_of(record.content.payload()) if has_any else ()
