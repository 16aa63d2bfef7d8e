"""The verification page and the PDF say of every journey what `comity verify` says, and all of them are right."""

import pypdfium2
import pytest

from comity._api.documents.certificates.journey_pdf import journey_pdf
from comity._api.messages import catalogue
from comity._contracts.proofs.journey.check import RESULTS
from comity._contracts.proofs.journey.comparison import ASPECTS
from comity._contracts.proofs.journey.differences import DIFFERENCES
from comity._contracts.proofs.journey.file import MAX_LEGS, TAG
from comity._ledger.cbor import encode
from tests.browser.journeys_support import verified_by_both
from tests.support.proofs.journey import journeys
from tests.support.proofs.journey_script import plays


def test_the_catalogue_has_the_texts_of_the_command_line():
    english = {code: texts[0] for code, texts in catalogue("verify").items()}
    assert {kind: english[f"journey.{kind}"] for kind in DIFFERENCES} == DIFFERENCES
    assert {name: english[f"journey.result.{name}"] for name in RESULTS} == RESULTS
    assert {name: english[f"journey.compared.{name}"] for name in ASPECTS} == ASPECTS


def test_the_page_and_the_command_agree_on_every_journey(node, tmp_path):
    malformed = ([], [1], [journeys().first] * (MAX_LEGS + 1))
    cases = journeys().cases | {str(len(legs)): (encode((TAG, legs)), journeys().policies) for legs in malformed}
    verified_by_both(cases, node, tmp_path)


@pytest.mark.parametrize("seed", [1])
def test_every_format_says_in_order_exactly_when_nothing_went_wrong(seed, node, tmp_path):
    played = plays(seed)
    cases = {play.name: (play.file, play.policies) for play in played}
    altered = {
        f"{play.name}, altered {number}": (file, play.policies)
        for play in played
        if play.trouble
        for number, file in enumerate(play.altered())
    }
    found = verified_by_both(cases | altered, node, tmp_path)
    for play in played:
        answer = "not_yet" if play.trouble.startswith("not ended") else "no" if play.trouble else "yes"
        assert (found[play.name].assessment.in_order, found[play.name].holds) == (answer, answer != "no"), play.name
        page = pypdfium2.PdfDocument(journey_pdf(play.policies, play.file)[0])[0].get_textpage().get_text_range()
        printed = " ".join(page.split()).partition("In order ")[2]
        assert printed.startswith({"yes": "Yes.", "no": "NO.", "not_yet": "NOT YET."}[answer]), play.name
    # An altered file that is not authentic would show nothing about the second answer.
    assert [name for name in altered if found[name].assessment.in_order in ("yes", "unknown")] == []
