"""A printed certificate says of an alarm only what is known."""

from io import BytesIO

from pypdf import PdfReader

from comity._api.documents.certificates.pdf import certificate_pdf
from tests.support.certificates.alarm import certificate_with_alarms
from tests.support.harnesses.signed_chain import POLICY


def test_an_alarm_is_dismissed_or_confirmed_and_its_lifting_is_named():
    pages = PdfReader(BytesIO(certificate_pdf(POLICY, certificate_with_alarms()))).pages
    text = " ".join(word for page in pages for word in page.extract_text().split())
    assert "alarm dismissed" in text
    assert "alarm confirmed" in text
    assert "hold of an alarm lifted by" in text
    assert "misread" not in text
    assert "reported difference" not in text
