"""A clerk verifies a PDF in the browser, and a declarant prints one with the names of seller and buyer."""

import re
import zipfile
from io import BytesIO

import pytest
from playwright.sync_api import expect
from pypdf import PdfReader

from comity._api.documents.certificates.journey_pdf import journey_pdf
from comity._api.documents.certificates.pdf import certificate_pdf, qr_code_text
from comity._api.messages import LANGUAGES
from comity._api.messages.formatting import translate
from comity._contracts.proofs.certificate_check import check_certificate
from comity._contracts.proofs.journey.file import encode_journey
from comity._ledger.cbor import decode, encode
from comity.verify import Context, proven_boxes, verify_file
from tests.browser.photos_support import photo_of
from tests.browser.served_support import served_verifier
from tests.support.browser.console import downloaded, go, sign, upload
from tests.support.certificates.pdf import (
    BUYER,
    FORMER_BUYER,
    REFUSED,
    REWRITES,
    FullySealedSale,
    forged,
    rewritten,
    sale,
)
from tests.support.commands import run_command
from tests.support.harnesses.signed_chain import POLICY


@pytest.fixture
def page(computers):
    """The verifier with its trust file, after its server has gone."""
    with served_verifier() as url:
        page = computers.open(url)
        page.wait_for_load_state("networkidle")
    upload(page, "#files", "a.policy", POLICY)
    expect(page.locator("#keep")).to_be_visible()
    return page


def report_on(page, data, name="a.pdf"):
    count = page.locator(".report").count()
    upload(page, "#files", name, data)
    expect(page.locator(".report")).to_have_count(count + 1)
    return page.locator(".report").first


def assert_same_boxes(report, pdf, language="en"):
    (boxes,) = proven_boxes(verify_file(pdf, "", Context(POLICY, 0)), language).values()
    texts = [f"{box.number} {box.label}" + "".join(map("".join, (box.headings, *box.rows))) for box in boxes]
    assert report.locator(".box").all_text_contents() == [text.replace("\n", "") for text in texts]


def test_a_forged_page_gets_the_true_buyer_mass_and_verdict(page):
    report = report_on(page, forged())
    for language in ("en", "ru", "zh"):
        page.select_option("#language", language)
        expect(report.locator(".page-warning")).to_contain_text(translate(language, "verify.pageNotChecked"))
        expect(report).to_contain_text(translate(language, "verify.onlyMovements", mrns=sale().mrn))
        expect(report.locator(".banner strong")).to_have_text(translate(language, "box.verdict.no"))
        expect(report.locator("[data-box=consignee] strong")).to_have_text(BUYER)
        assert_same_boxes(report, forged(), language)


def test_a_phone_shows_the_verdict_and_its_warning_without_scrolling(page):
    page.set_viewport_size({"width": 390, "height": 844})
    report = report_on(page, forged())
    expect(report.locator(".banner")).to_be_in_viewport(ratio=1)
    expect(report.locator(".banner + .page-warning")).to_be_in_viewport(ratio=1)
    expect(page.locator("#policy")).not_to_contain_text("quorum")


def test_a_superseded_name_and_a_journey_have_the_boxes_of_the_command(page):
    journey, _ = journey_pdf([POLICY], encode_journey([sale().proof]), [sale().present], annex=False)
    for pdf, name in ((forged(None, [sale().former]), FORMER_BUYER), (journey, BUYER)):
        report = report_on(page, pdf)
        expect(report.locator("[data-box=consignee]")).to_contain_text(name)
        assert_same_boxes(report, pdf)


def test_a_missing_proof_damage_and_forgery_are_told_apart(page):
    for name, (make, state) in REFUSED.items():
        report = report_on(page, make())
        answer = translate("en", f"answer.authentic.{'no' if state == 'attached' else state}")
        expect(report, name).to_contain_text(answer)
        expect(report, name).not_to_contain_text("was not read within")
        expect(report.locator(".box")).to_have_count(0)


def command_on(folder, data, *options, status=0):
    (folder / "file").write_bytes(data)
    (folder / "policy").write_bytes(POLICY)
    options += ("--require", "authentic")
    return run_command("verify", folder / "file", "--policy", folder / "policy", *options, status=status).stdout


def without_spaces(text):
    return "".join(text.split())


@pytest.mark.parametrize("language", LANGUAGES)
def test_the_paper_and_both_verifiers_show_every_disclosed_field_alike(page, tmp_path, language):
    sold = FullySealedSale()
    pdf = certificate_pdf(POLICY, sold.proof, [sold.present], language=language)
    title = translate(language, "paper.disclosed")
    lines = re.findall(f"^  {title}, (.*)", command_on(tmp_path, pdf, "--language", language), re.MULTILINE)
    assert len(lines) == len(sold.names)
    assert not re.search(r"[{}\[\]_]|720050|150005|374426000|/0", " ".join(lines))

    page.select_option("#language", language)
    shown = report_on(page, pdf).locator(f"details:has(summary:text-is('{title}')) li").all_text_contents()
    assert [line.replace("\u00a0", " ") for line in shown] == lines

    paper = without_spaces("".join(sheet.extract_text() for sheet in PdfReader(BytesIO(pdf)).pages))
    alone = without_spaces(command_on(tmp_path, sold.present, "--language", language))
    for line in lines:
        value = without_spaces(re.split("[:：]", line, maxsplit=1)[1])
        assert value in paper
        assert value in alone
    assert without_spaces(translate(language, "paper.stays_attached")) in paper


def test_a_pdf_in_a_container_is_not_called_a_forgery(page, tmp_path):
    with zipfile.ZipFile(packed := BytesIO(), "w") as archive:
        archive.writestr("a.pdf", forged())
    start_of_cms = bytes.fromhex("308006092a864886f70d010702")
    for name, data in (("a.zip", packed.getvalue()), ("a.pdf.cms", start_of_cms + forged())):
        report = report_on(page, data, name)
        expect(report).to_contain_text("take the PDF out first")
        expect(report).to_have_class("report undecided")
        assert "take the PDF out first" in command_on(tmp_path, data, status=1)


def test_padding_is_no_damage(page):
    expect(report_on(page, forged() + bytes(5000))).to_contain_text(BUYER)


def test_it_verifies_after_qpdf_has_rewritten_it(page, tmp_path):
    for options in REWRITES:
        expect(report_on(page, rewritten(tmp_path, options)), str(options)).to_contain_text(BUYER)


def test_the_code_on_paper_is_answered_by_a_later_file_but_not_an_older_one(page):
    def scan(printed, mrn=None):
        checked = check_certificate(POLICY, printed)
        text = qr_code_text(checked.certificate, printed, checked).replace(sale().mrn, mrn or sale().mrn)
        page.set_input_files("#files", {"name": "a.png", "mimeType": "image/png", "buffer": photo_of(text)})
        expect(page.locator("#trouble")).to_contain_text(mrn or sale().mrn)

    def said(*results, mrn=""):
        return [translate("en", f"paper_code.{result}", mrn=mrn) for result in results]

    scan(sale().proof)
    for file in (sale().later, sale().unchanged, forged()):
        report_on(page, file)
    expect(page.locator(".code p")).to_have_text(said("same", "unchanged", "later"))
    expect(page.locator(".code li")).to_contain_text(["Counted again"])
    scan(sale().later)
    expect(page.locator(".code p")).to_have_text(said("older", "older", "same"))
    scan(sale().proof, "ANOTHER")
    expect(page.locator(".code p")).to_have_text(said("other", mrn="ANOTHER") * 3)
    page.locator(".code button").first.click()
    report_on(page, sale().later)
    expect(page.locator(".code")).to_have_count(0)


def lodged_in_the_console(corridor, page, trip, monkeypatch):
    """Let the page's declarant lodge the trip's goods, and take the truck on its way."""
    kilograms = trip.goods.gross_mass_g // 1000
    page.click("nav a[href='#/lodge']")
    upload(page, "#import", "goods.csv", f"HS code;Description;Net weight, kg\n843351;Mowers;{kilograms}\n".encode())
    expect(page.locator("[name='content.goods.0.description']")).to_have_value("Mowers")
    for name, value in {"consignor": "Abai Agro", "consignee": BUYER, "gross_mass_g": str(kilograms)}.items():
        page.fill(f"[name='content.{name}']", value)
    page.fill("[name=subject]", trip.ucr)
    page.click("[data-add='content.containers']")
    page.fill("[name='content.containers.0']", trip.container)
    sign(page)
    say = trip.traffic.submit

    async def unless_lodging(who, side, kind, *more, **options):
        return None if kind == "declaration.lodge" else await say(who, side, kind, *more, **options)

    monkeypatch.setattr(trip.traffic, "submit", unless_lodging)
    corridor.on_the_road(trip)


def test_a_declarant_prints_both_names_and_sends_no_other_opening(corridor, computers, monkeypatch):
    trip = corridor.trip()
    own, other = (computers.enter(corridor, "declarant", link={"as": trip.goods.declarant}) for _ in range(2))
    lodged_in_the_console(corridor, own, trip, monkeypatch)
    context = Context(own.request.get(own.url.split("/console")[0] + "/log/trust").body(), 0)

    def sent_by(page):
        page.evaluate("Object.defineProperty(navigator, 'pdfViewerEnabled', { value: false })")
        with page.expect_request("**/certificate?*") as request:
            found = verify_file(downloaded(page, "#print-with-names"), "", context)
        assert [field["value"] for field in found.facts["disclosed"]] == [BUYER, "Abai Agro"]
        return decode(request.value.post_data_buffer)

    for page in (own, other):
        go(page, f"#/movement/{trip.mrn}")
    kept = sent_by(own)
    assert [name for _, name, _ in kept] == ["consignee", "consignor"]
    assert sent_by(other) == [], "this gateway has the envelope key"
    secrets = [[bytes(16), "consignee", "Another customer"], [bytes(16), "value", 5200]]
    upload(other, "#openings", "a.openings", encode([*kept, *secrets]))
    assert sent_by(other) == kept
    upload(other, "#openings", "a.openings", b"an invoice")
    other.click("#print-with-names")
    expect(other.locator("#papers [role=alert]")).to_contain_text("not a file of openings")
