"""Which documents of a declaration are sealed, and how they come back."""

from types import SimpleNamespace

from comity._contracts.declaration import private_fields
from comity._contracts.declaration.citations import CITATION_KIND
from comity._contracts.kernel.outcome import Outcome
from tests.support.contracts import corridor as c

INVOICE = {"kind": "04021", "number": "1", "sha256": bytes(32)}


def test_the_default_seals_a_guessable_file_but_neither_a_citation_nor_a_description():
    names = private_fields.default_sealed_fields(c.content(documents=[INVOICE, INVOICE | {"kind": CITATION_KIND}]))
    assert "documents/0" in names
    assert "documents/1" not in names
    assert "goods/0/description" not in names


def test_a_revealed_document_stands_only_in_the_list(monkeypatch):
    monkeypatch.setattr(private_fields, "check_openings", lambda *_: None)
    opening = SimpleNamespace(name="documents/0", value=INVOICE)
    assert private_fields.reveal({"goods": []}, [opening]) == {"goods": [], "documents": [INVOICE]}


def test_a_commitment_without_an_envelope_is_refused_by_name():
    content = c.content() | {"commitments": [{"name": "documents/0", "sha256": bytes(32)}]}
    assert private_fields.private_fields_refusal(content) is Outcome.ENVELOPE_MISSING
    assert private_fields.private_fields_fault(content)[1].startswith("content.envelope_sha256")
