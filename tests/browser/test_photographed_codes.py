"""The verifier reads codes as people photograph them. The photos are drawn by a program."""

import pytest
from playwright.sync_api import expect

from comity._contracts.proofs.pass_code import encode_pass_code
from tests.browser.photos_support import photo_of
from tests.browser.served_support import served_verifier
from tests.support.browser.cases import Case
from tests.support.browser.console import upload
from tests.support.ledger.formats_document import crossing

PASS = Case("a.pass", crossing().encode())
PASS_CODE = encode_pass_code(PASS.file)
STICKER = "https://bank.example/pay?invoice=4711"
VALID = "VALID: COMPARE IT WITH THE TRUCK"


def paper_code(mrn):
    return f"comity.crossing.v1\n{mrn}\n\nledger.example\n17\nroot"


@pytest.fixture
def page(computers):
    """The page, in a browser without a reader of its own."""
    with served_verifier() as url:
        page = computers.open(url)
        expect(page.locator("html")).to_have_attribute("data-ready", "yes")
        page.evaluate("(now) => { Date.now = () => now * 1000; delete window.BarcodeDetector; }", PASS.now_s)
        upload(page, "#files", "a.policy", PASS.policy)
        expect(page.locator("#keep")).to_be_visible()
        yield page


def choose(page, photo):
    expect(page.locator("#files")).to_have_value("")
    page.set_input_files("#files", {"name": "a.png", "mimeType": "image/png", "buffer": photo})


@pytest.mark.parametrize(("turns", "slant"), [((44, 46, 48, 50, 135), 0), ((0, 20, 45, 90, 200), 0.1)])
def test_a_pass_is_read_turned_and_at_a_slant(page, turns, slant):
    for count, turn in enumerate(turns, 1):
        choose(page, photo_of(PASS_CODE, turn=turn, slant=slant))

        expect(page.locator(".report .gate"), f"turned by {turn}").to_have_text([VALID] * count)


def test_a_pass_is_found_beside_another_code(page):
    choose(page, photo_of(STICKER, PASS_CODE))

    expect(page.locator(".report .gate")).to_have_text(VALID)
    expect(page.locator("#trouble")).to_be_hidden()


def test_a_certificate_is_found_although_the_systems_reader_sees_only_the_other_code(page):
    page.evaluate(
        "(text) => { window.BarcodeDetector = class { detect = async () => [{ rawValue: text }]; }; }", STICKER
    )

    choose(page, photo_of(paper_code("MRN-1"), STICKER))

    expect(page.locator("#trouble")).to_contain_text("The code names movement MRN-1")


@pytest.mark.parametrize(
    ("texts", "message"),
    [([STICKER], "holds no pass"), ([paper_code("MRN-1"), paper_code("MRN-2")], "Photograph one at a time")],
)
def test_a_picture_without_one_certificate_or_a_pass_is_explained(page, texts, message):
    choose(page, photo_of(*texts))

    expect(page.locator("#trouble")).to_contain_text(message)


def test_a_code_is_read_without_a_network(page):
    page.wait_for_load_state("networkidle")
    page.context.set_offline(True)

    choose(page, photo_of(PASS_CODE))

    expect(page.locator(".report .gate")).to_have_text(VALID)
