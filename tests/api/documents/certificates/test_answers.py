"""A printed certificate opens with the same three answers as the command."""

import random

import pypdfium2
import pytest

from comity._api.documents.certificates.answers import printed_answers
from comity._api.documents.certificates.pdf import certificate_pdf
from comity.verify import Context, verify_file
from tests.support.harnesses.signed_chain import POLICY
from tests.support.proofs.assessment import SEED, crossings, cuts, played

BEGINS = {"yes": "In order Yes.", "no": "In order NO.", "not_yet": "In order NOT YET."}


def pages(raw, **options):
    document = pypdfium2.PdfDocument(certificate_pdf(POLICY, raw, **options))
    return [" ".join(each.get_textpage().get_text_range().split()) for each in document]


def test_the_first_page_says_in_order_exactly_when_nothing_went_wrong():
    for x in crossings(SEED):
        first = pages(x.certificate, annex=False)[0]
        assert [answer for answer, text in BEGINS.items() if text in first] == [x.in_order], x.script


def test_an_incident_that_was_cut_out_is_printed_from_the_record():
    x = played("seal_cut", "handed_over", "delivered")
    printed = " ".join(pages(next(cuts(x, random.Random(SEED)))))
    assert BEGINS["no"] in printed
    assert "Abridged: 2 statements are omitted" in printed
    assert "reported by: kz/terminal/bakhty" in printed
    assert "None is on the ledger" not in printed


@pytest.mark.parametrize("language", ["en", "ru", "kk", "zh"])
def test_every_sentence_of_the_answers_is_printed(language):
    raw = played("stopped_by_customs", "scale_misread", "theft_confirmed", "recognition_withdrawn").certificate
    assessment = verify_file(raw, "", Context(POLICY, 0)).assessment
    said = [text for each in printed_answers(assessment, language) for text in (each.text, *each.details)]
    first = pages(raw, language=language)[0].replace(" ", "")
    assert [text for text in said if "".join(text.split()) not in first] == []
