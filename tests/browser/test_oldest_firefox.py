"""A bank verifies files in Firefox 115, which has neither Ed25519 nor a reader of QR codes."""

import pytest

from comity._api.documents.assessment_text import answers
from comity._api.documents.certificates.pdf import certificate_pdf
from comity._contracts.proofs.pass_code import encode_pass_code
from comity._ledger.tlog.proof_check import Verdict
from tests.browser.firefox_support import firefox
from tests.browser.photos_support import photo_of
from tests.browser.served_support import served_verifier
from tests.support.browser.cases import Case, good, on_the_way, tampered
from tests.support.certificates.pdf import REFUSED, forged, sale
from tests.support.harnesses.signed_chain import POLICY
from tests.support.ledger.formats_document import crossing
from tests.support.paths import ROOT

EXAMPLES = ROOT / "docs/examples"
RESET = """
document.getElementById("reports").replaceChildren();
window.Date.now = () => arguments[0] * 1000;
"""
ANSWERS = """
const report = document.querySelector(".report");
return [...report.querySelectorAll(".answers dd strong")].map((each) => each.textContent);
"""


class Bank:
    def __init__(self, page, folder):
        self.page = page
        self._folder = folder
        self._policy = None

    def choose(self, name, content):
        (self._folder / name).write_bytes(content)
        self.page.find("#files")
        self.page.type("#files", str(self._folder / name))

    def prepare(self, case):
        self.page.evaluate(RESET, case.now_s)
        if case.policy != self._policy:
            self.page.evaluate('document.getElementById("forget").click()')
            self.choose("customs.trust", case.policy)
            self.page.find("#keep:not([hidden])")
            self._policy = case.policy

    def assert_same_answers(self, case):
        self.prepare(case)
        self.choose(case.name, case.file)
        self.page.find(".report")
        expected = case.expected()
        said = answers(expected.assessment, "en", is_known_kind=expected.kind != "unknown")
        assert self.page.evaluate(ANSWERS) == [answer.text for answer in said], case.name


@pytest.fixture(scope="module")
def bank(tmp_path_factory):
    folder = tmp_path_factory.mktemp("bank")
    with served_verifier() as url, firefox(folder / "profile", "115") as page:
        page.open(url)
        page.find("html[data-ready]")
        yield Bank(page, folder)


def alone(cases):
    """Return the certificates and passes whose trust file the page accepts. They need no second file."""
    usable = [case for case in cases if case.expected().checks[0].verdict is Verdict.HOLDS]
    return [case for case in usable if case.name.endswith((".crossing", ".pass"))]


def test_a_bank_gets_the_answers_of_the_command_for_certificates_and_pdfs(bank):
    assert "Firefox/115" in bank.page.evaluate("return navigator.userAgent")
    pdfs = [
        certificate_pdf(POLICY, sale().proof, [sale().present]),
        forged(),
        *(make() for make, _ in REFUSED.values()),
    ]
    shipped = Case(
        "a.crossing", (EXAMPLES / "vector.crossing").read_bytes(), None, (EXAMPLES / "vector.trust").read_bytes()
    )
    for case in (
        shipped,
        *alone(good()),
        *alone(tampered())[::10],
        *(Case("a.pdf", pdf, None, POLICY) for pdf in pdfs),
    ):
        bank.assert_same_answers(case)


def test_a_bank_gets_the_answers_of_the_command_for_every_altered_file(bank):
    cases = alone((*tampered(), *on_the_way()))
    assert len(cases) > 100
    for case in cases:
        bank.assert_same_answers(case)


def test_a_pass_is_read_from_a_photo(bank):
    case = Case("a.pass", crossing().encode())
    bank.prepare(case)
    bank.choose("photo.png", photo_of(encode_pass_code(case.file), turn=47, slant=0.1))
    assert bank.page.text(".report .gate") == "VALID: COMPARE IT WITH THE TRUCK"
