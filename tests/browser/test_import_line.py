"""Page one and both verifiers say what became of each export's import."""

import pypdfium2
import pytest

from comity._api.documents.assessment_text import lead
from comity._api.documents.certificates import first_page
from comity._api.documents.certificates.pdf import certificate_pdf
from tests.support.browser.cases import Case
from tests.support.browser.modules import assert_same_answers, run
from tests.support.certificates.form import NamedPost
from tests.support.harnesses.memory_post import MACHINES
from tests.support.harnesses.signed_chain import POLICY
from tests.support.lots.lot import Lot

OF_LOT = "Import of the whole export, not only this truck:"


def one_truck(post):
    lot = Lot(1, post=post)
    (mrn,) = lot.trucks
    yield mrn, "yes", "Import: none recorded."
    lot.declare(1, "cancel")
    lot.assign(1)
    yield mrn, "yes", "Import: cancelled, not released."
    lot.declare(2, tonnes=10)
    yield mrn, "yes", "Import: declared, not released."
    lot.do("release", 2)
    yield mrn, "yes", "Import: released, 10,000 kg of 30,000 kg net."
    lot.assign(1, 0)
    yield mrn, "no", "Import: released, 10,000 kg of 30,000 kg net; goods of this truck are refused."
    post.correct(lot.ucr, 30, goods=[{"hs": MACHINES, "description": "machines"}])
    lot.assign(1)
    yield mrn, "yes", "Import: released, 10,000 kg net."


def three_trucks(post):
    lot = Lot(3, post=post)
    lot.declare(3, "cancel")
    lot.assign(3, 2)
    yield lot.trucks[0], "yes", f"{OF_LOT} nothing released so far."
    lot.declare(1, "release")
    yield lot.trucks[0], "yes", f"{OF_LOT} a release is recorded, without its mass."
    lot.declare(2, "release", "clear", tonnes=30)
    yield lot.trucks[0], "yes", f"{OF_LOT} released, at least 30,000 kg of 90,000 kg net."


def warehouse(post):
    lot = Lot(1, post=post)
    for serial, mark in enumerate(("WHSE", "XWHS", "BWHS", "XWHS")):
        lot.declare(serial, "release", tonnes=30, mark=mark)
    yield lot.trucks[0], "yes", "Import: released, 30,000 kg of 30,000 kg net."


def destruction(post):
    line = "Import: not released; goods of this truck are to be destroyed, abandoned or sent back."
    lot = Lot(1, post=post)
    lot.declare(1, "release", tonnes=30, mark="RFSL")
    yield lot.trucks[0], "no", line
    lot.assign(1, 0)
    lot.do("cancel", 1, receipt={"code": "return"})
    yield lot.trucks[0], "no", line


def plain(text):
    return " ".join(text.split())


@pytest.mark.parametrize("story", [one_truck, three_trucks, warehouse, destruction])
def test_every_reader_gets_the_same_line_even_on_a_crowded_page(story, node, tmp_path, monkeypatch):
    monkeypatch.setattr(first_page, "_LIMITS", first_page._LIMITS[-1:])
    post = NamedPost()
    cases = []
    for mrn, verdict, line in story(post):
        case = Case(line, post.certificate(mrn))
        assessment = case.expected().assessment
        assert (assessment.in_order, plain(lead(assessment)[2])) == (verdict, line)
        page = pypdfium2.PdfDocument(certificate_pdf(POLICY, case.file))[0]
        assert line in plain(page.get_textpage().get_text_range())
        cases.append(case)
    assert_same_answers(cases, run(node, cases, tmp_path))
