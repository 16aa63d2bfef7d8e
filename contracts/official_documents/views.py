"""Converts documents and their coverage of a consignment to the JSON views that the gateway returns."""

from collections.abc import Sequence

from comity._contracts.kernel.notes import notes_of, notes_view
from comity._contracts.kernel.plain_view import View, hex_view, payload_view, pending_view
from comity._contracts.kernel.reasons import reason_code_of
from comity._contracts.official_documents.coverage import Coverage
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.view_types.document import OfficialDocumentView


def document_view(record: OfficialDocument) -> OfficialDocumentView:
    """Return a document. Quantities are in grams or trips, as `unit` says."""
    write_offs = ((record.finished, False), (record.under_way, True))
    return {
        "id": record.subject,
        "kind": record.kind,
        "number": record.number,
        "status": record.status(),
        "state": record.state,
        "version": record.version,
        "authority": record.authority,
        "partner": record.partner,
        "issued": {"by": record.issuer, "time_ms": record.issued_ms, "statement": record.issued_statement.hex()},
        "since": {"by": record.by, "time_ms": record.since_ms, "statement": hex_view(record.statement)},
        "reason": record.reason or None,
        "reason_code": reason_code_of(record.reason),
        "notes": notes_view(notes_of(record.notes)),
        "recognition": {
            "state": record.recognition,
            "by": record.recognition_by or None,
            "time_ms": record.recognition_ms or None,
            "statement": hex_view(record.recognition_statement),
            "reason": record.recognition_reason or None,
            "reason_code": reason_code_of(record.recognition_reason),
            "waived": record.waived,
        },
        "valid_from": record.valid_from,
        "valid_until": record.valid_until,
        "valid_from_ms": record.valid_from_ms,
        "valid_until_ms": record.valid_until_ms,
        "applies_to": record.applies_to,
        "holders": list(record.holders),
        "ucr": record.ucr or None,
        "mrn": record.mrn or None,
        "unit": record.unit,
        "quantity": record.quantity,
        "used": record.used,
        "remaining": record.remaining,
        "overdrawn": 0 if record.quantity is None else max(0, record.used - record.quantity),
        "write_offs": [
            {"mrn": mrn, "amount": amount, "under_way": under_way}
            for entries, under_way in write_offs
            for mrn, amount in entries
        ],
        **payload_view(record.details()),
        "attachments": [each.hex() for each in record.attachments],
        "replaces": record.replaces or None,
        "replaced_by": record.replaced_by or None,
        "flagged": record.flagged,
        "pending": [pending_view(event, authority, "customs.officer") for event, authority in record.awaited()],
    }


def coverage_view(found: Sequence[Coverage], time_ms: int) -> View:
    """Return what a declaration or movement needs and has. `complete` is False if anything required is lacking."""
    return {
        "complete": not any(each.shortfalls for each in found),
        "kinds": [_kind_coverage_view(each, time_ms) for each in found],
    }


def _kind_coverage_view(coverage: Coverage, time_ms: int) -> View:
    amounts = {use.document: use.amount for use in coverage.uses}
    return {
        "kind": coverage.kind.name,
        "title": coverage.kind.title,
        "unit": coverage.kind.unit,
        "ucr": coverage.ucr or None,
        "required": coverage.required,
        "documents": [
            {"id": each.subject, "status": each.status(time_ms), "amount": amounts.get(each.subject)}
            for each in coverage.documents
        ],
        "problems": [
            {
                "cause": each.cause,
                "codes": list(each.codes),
                "document": each.document or None,
                "lacking": each.lacking or None,
                "message": coverage.explain(each),
            }
            for each in coverage.shortfalls
        ],
    }
