"""The verification page takes a ZIP file of certificates, and begins with a summary and the bad news."""

import io
import zipfile

import pytest
from playwright.sync_api import expect

from comity._contracts.proofs.certificate import parse_certificate
from tests.browser.served_support import served_verifier
from tests.support.browser.cases import POLICY
from tests.support.browser.console import PHONE, overflows, upload
from tests.support.proofs.forgery import FORGERIES, genuine_certificates

GOOD = object()  # stands for a genuine certificate


@pytest.fixture(scope="module")
def genuine():
    return genuine_certificates()


@pytest.fixture
def page(computers):
    with served_verifier() as url:
        page = computers.open(url, viewport=PHONE)
        expect(page.locator("html")).to_have_attribute("data-ready", "yes")
        upload(page, "#files", "customs.trust", POLICY)
        expect(page.locator("#keep")).to_be_visible()
        yield page


def zipped(genuine, files, method=zipfile.ZIP_DEFLATED):
    good = genuine["recorded"].encode()
    with zipfile.ZipFile(raw := io.BytesIO(), "w", method) as bundle:
        for name, data in files.items():
            bundle.writestr(name.replace("MRN", parse_certificate(good).mrn), good if data is GOOD else data)
    return raw.getvalue()


def test_a_forgery_among_good_certificates_comes_first_and_opens_to_a_plain_reason(page, genuine):
    forged = next(each for each in FORGERIES if each.check == "record").file(genuine)
    files = {f"{at}/MRN.crossing": GOOD for at in range(20)} | {"z.crossing": forged, "index.csv": b"MRN"}

    upload(page, "#files", "certificates.zip", zipped(genuine, files))

    lines = page.locator(".overview > details")
    expect(page.locator(".overview .banner.fails strong").first).to_contain_text("not to be relied on: 1 of 2")
    expect(lines.first).to_have_text("z NOT AUTHENTIC")
    expect(page.locator(".report")).to_have_count(0)
    assert not overflows(page)
    lines.first.locator("summary").click()
    expect(page.locator(".report.fails")).to_contain_text("What the file says is not what both sides signed.")


@pytest.mark.parametrize(
    ("files", "method", "reason"),
    [
        ({"index.csv": b""}, zipfile.ZIP_DEFLATED, "It has no certificates"),
        ({"MRN.crossing": GOOD, "missing.txt": b"26KZ1: gone"}, zipfile.ZIP_STORED, "are missing: 26KZ1: gone"),
        ({"26KZ000000000000J0.crossing": GOOD}, zipfile.ZIP_DEFLATED, "It is not the certificate of the movement"),
        ({"MRN.crossing": bytes(5_000_000)}, zipfile.ZIP_DEFLATED, "too large"),
        ({"MRN.crossing": GOOD}, zipfile.ZIP_BZIP2, "compressed in an unusual way"),
    ],
    ids=["empty", "missing", "renamed", "bomb", "bzip2"],
)
def test_what_the_command_refuses_is_bad_news(page, genuine, files, method, reason):
    upload(page, "#files", "certificates.zip", zipped(genuine, files, method))

    expect(page.locator(".overview > details").first.locator(".fails")).to_contain_text(reason)


def test_each_missing_trip_counts(page, genuine):
    files = {"MRN.crossing": GOOD, "missing.txt": b"26KZ1: gone\n26KZ2: gone\n", "missing-pdfs.txt": b"26KZ3: no font"}

    upload(page, "#files", "certificates.zip", zipped(genuine, files))

    expect(page.locator(".overview .banner.fails strong").first).to_contain_text("not to be relied on: 2 of 3")


def test_a_damaged_directory_hides_no_member(page, genuine):
    raw = bytearray(zipped(genuine, {"MRN.crossing": GOOD, "missing.txt": b"26KZ1: gone"}))
    raw[raw.index(b"PK\x01\x02") + 33] = 1  # the first entry's comment now covers the second
    upload(page, "#files", "certificates.zip", bytes(raw))

    expect(page.locator(".overview > details").first.locator(".fails")).to_contain_text("damaged")


def test_renamed_copies_count_once_under_the_proven_mrn(page, genuine):
    good = genuine["recorded"].encode()
    names = [f"26KZ00000000000{at}J0.crossing" for at in range(4)]

    page.set_input_files("#files", [{"name": name, "mimeType": "", "buffer": good} for name in names])

    expect(page.locator(".overview .banner")).to_contain_text("1 of 1")
    expect(page.locator(".overview summary .file")).to_have_text(parse_certificate(good).mrn)
