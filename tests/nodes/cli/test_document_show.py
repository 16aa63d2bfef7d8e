"""`comity document show`, for a record of a ledger in memory."""

from comity._contracts.official_documents.views import document_view
from comity._nodes.cli.official_documents.reading import _document_lines
from tests.support.contracts.documents import PARTNER, border


def test_a_document_in_force_shows_the_results_of_its_notes_in_order():
    ledger = border()
    name = ledger.certificate()
    ledger.must("document.note", PARTNER, name, {"kind": "laboratory", "result": "findings", "note": "smut"})
    ledger.must("document.note", PARTNER, name, {"kind": "remark", "note": "sampled again"})
    ledger.must("document.note", PARTNER, name, {"kind": "laboratory", "result": "satisfactory"})

    lines = list(_document_lines(document_view(ledger.document(name))))

    assert lines[0] == f"{name}: in force"
    assert lines[-2:] == ["  laboratory note of cn-gacc: findings, smut", "  laboratory note of cn-gacc: satisfactory"]


def test_a_provisional_result_does_not_look_as_if_it_cleared_findings():
    ledger = border()
    name = ledger.certificate()
    ledger.must("document.note", PARTNER, name, {"kind": "laboratory", "result": "satisfactory", "pending": True})
    ledger.must("document.note", PARTNER, name, {"kind": "laboratory", "settles": ledger.last_statement.id})

    assert list(_document_lines(document_view(ledger.document(name))))[-1].endswith("satisfactory (provisional)")
