"""The certificate of one truck stays short however large its lot is, and keeps what its verdict rests on."""

from io import BytesIO

import pytest
from pypdf import PdfReader

from comity._api.documents.certificates.pdf import certificate_pdf
from comity._contracts.proofs.certificate import parse_certificate
from tests.support.access.wheat import WheatPost, reader_of
from tests.support.harnesses.memory_post import AGRO, CN, STEPPE
from tests.support.harnesses.signed_chain import POLICY
from tests.support.lots.lot import number


@pytest.fixture(scope="module")
def lot():
    """Import 1 refuses the first truck, 2 releases the second, and 3 is examined. The other 297 are released."""
    post = WheatPost()
    ucr = post.export(tonnes=9000)
    post.health_certificate(ucr, number="PH-4711")
    trucks = [post.truck(ucr), post.truck(ucr)]

    def decide(event, serial, **fields):
        post.do(f"declaration.{event}_import", CN, ucr, {"number": number(serial), **fields})

    for serial in range(1, 301):
        decide("declare", serial)
    decide("cancel", 1, reason_code="health")
    decide("assign", 1, movements=trucks[:1])
    decide("assign", 2, movements=trucks[1:])
    decide("control", 3)
    for serial in (2, *range(4, 301)):
        decide("release", serial, guarantee=serial > 100 or None)
    return post, trucks


async def test_a_truck_has_the_statements_of_the_imports_that_concern_it(lot, tmp_path):
    post, trucks = lot
    async with reader_of(post, tmp_path) as reader:
        for mrn, serials, verdict in zip(trucks, ((1, 3), (2, 3)), ("no", "not_yet"), strict=True):
            certificate = parse_certificate(await reader.certificate(AGRO, mrn, "?records=true"))
            numbers = {each.payload["number"] for _, each in certificate.statements if each.kind.endswith("_import")}
            assert numbers == set(map(number, serials))
            assert certificate.abridgement is None
            assert await reader.verdicts(mrn, (AGRO, STEPPE)) == [verdict] * 2


async def test_one_line_counts_the_other_imports(lot, tmp_path):
    post, trucks = lot
    async with reader_of(post, tmp_path) as reader:
        pdf = certificate_pdf(
            POLICY, await reader.certificate(AGRO, trucks[0], "?records=true"), language="en", second="ru"
        )
    pages = [" ".join(page.extract_text().split()) for page in PdfReader(BytesIO(pdf)).pages]
    assert len(pages) <= 6
    assert "Released: 98;" in " ".join(pages)
    assert "the goods count as refused" in pages[0]
    assert number(1) in " ".join(pages)
    assert "PH-4711 Phytosanitary certificate" in pages[0]
    assert "[U+" not in " ".join(pages)
