"""A PDF is not parsed if it is too large or cut off."""

import pytest

from comity._contracts.proofs import pdf_attachments
from comity._ledger.errors import Malformed


@pytest.mark.parametrize(
    ("pdf", "reason"), [(b"%PDF-1.7", "the end of the PDF is missing"), (b"%PDF-1.7 %%EOF", "at most 10 bytes")]
)
def test_the_size_and_the_end_are_checked_first(monkeypatch, pdf, reason):
    monkeypatch.setattr(pdf_attachments, "MAX_PDF_BYTES", 10)
    with pytest.raises(Malformed, match=reason):
        pdf_attachments.read_attachments(pdf)
