"""Which sealed fields a disclosure opens in a certificate, and what a PDF may have attached."""

from dataclasses import replace
from io import BytesIO
from random import Random

import pytest
from pypdf import PdfWriter

from comity._contracts.declaration.goods_list import fold
from comity._contracts.declaration.private_fields import ENVELOPE, conceal
from comity._contracts.proofs import pdf_attachments
from comity._contracts.proofs.certificate_check import check_certificate
from comity._contracts.proofs.disclosed_fields import disclosed_fields, disclosures_by_certificate, reduced_disclosures
from comity._contracts.proofs.disclosure import DisclosureReport, commitments_in, disclose, parse_disclosure
from comity._contracts.proofs.pdf_attachments import read_attachments, with_attachments
from comity._ledger import cbor
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity.verify import Context, verify_file
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import AGRO
from tests.support.harnesses.signed_chain import POLICY
from tests.support.proofs.proving import MOVEMENT, started
from tests.support.proofs.replay import AMENDMENT, CLEAR, certificate_of, decide, statements_of, until

ITEM = "goods/0/description"
NAMES = ["consignee", ITEM, "value"]


def sealed(seed, names):
    salts = Random(seed).randbytes
    concealed, openings = conceal(c.content(value={"amount": 100, "currency": "USD"}), names, salts)
    content, goods_list = fold(c.UCR, concealed, salts)
    return content | {ENVELOPE: bytes(32)}, openings, goods_list.encode()


@pytest.fixture(scope="module")
def amended():
    """Return a report, and disclosures of the content in force and of two amendments that were only requested."""
    first = sealed(1, NAMES)
    other = sealed(2, [*NAMES, "consignor"])
    with_first_list = (other[0] | {"goods_list": first[0]["goods_list"]}, other[1], first[2])
    lodge = decide("lodge", AGRO, home="kz-kgd", partner="cn-gacc", content=first[0])
    requests = [decide("request_amendment", AGRO, content=each[0], reason="sold") for each in (other, with_first_list)]
    report = check_certificate(POLICY, certificate_of([lodge, *until("planned")[1:], *requests]))
    assert report.holds, report.checks
    raws = [each.raw for _, each in report.certificate.statements]
    return report, {
        "in force": disclose(raws[0], b"", first[1], NAMES, first[2]),
        "requested": disclose(raws[-2], b"", other[1], [*NAMES, "consignor"], other[2]),
        "with the same goods": replace(disclose(raws[-1], b"", other[1], ["consignee"]), goods_list=first[2]),
    }


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("in force", dict.fromkeys(NAMES, True)),
        ("requested", {"consignee": False}),
        ("with the same goods", {"consignee": False}),
    ],
)
def test_of_a_content_that_is_not_in_force_only_a_sealed_party_is_shown(amended, name, expected):
    report, disclosures = amended
    assert {each.opening.name: each.is_in_force for each in disclosed_fields(report, [disclosures[name]])} == expected


@pytest.mark.parametrize("name", ["consignee", ITEM])
def test_the_goods_list_is_passed_on_only_with_a_field_of_an_item(amended, name):
    report, disclosures = amended
    whole = disclosures["in force"]
    fields = [each for each in disclosed_fields(report, [whole]) if each.opening.name == name]
    [reduced] = map(parse_disclosure, reduced_disclosures(disclosures.values(), fields))
    assert reduced == disclose(whole.statement, b"", whole.openings, [name], whole.goods_list)
    assert (reduced.goods_list is not None) == (name == ITEM)


def test_a_disclosure_goes_only_to_the_certificate_that_has_its_statement(amended):
    report, disclosures = amended
    shown = disclosures["requested"]
    earlier = replace(report.certificate, entries=report.certificate.entries[:3])
    assert disclosures_by_certificate([earlier, report.certificate], [shown.encode()]) == [[], [shown]]


def test_nothing_is_disclosed_without_a_history_or_without_checks(amended):
    report, disclosures = amended
    assert disclosed_fields(replace(report, history=None), disclosures.values()) == []
    assert not DisclosureReport().holds


def test_a_field_that_cannot_be_opened_is_not_silently_left_out(amended):
    whole = amended[1]["in force"]
    with pytest.raises(Misuse):
        disclose(whole.statement, b"", whole.openings, ["consignee", "consignor"])


@pytest.mark.parametrize(("at", "value"), [(0, 1), (1, "statement"), (2, "proof")])
def test_a_disclosure_with_one_malformed_member_is_refused(amended, at, value):
    members = cbor.decode(amended[1]["in force"].encode())
    members[at] = value
    with pytest.raises(Malformed):
        parse_disclosure(cbor.encode(members))


@pytest.mark.parametrize("step", [CLEAR, AMENDMENT], ids=["no content", "no list"])
def test_a_goods_list_is_refused_with_a_statement_that_names_none(step):
    with pytest.raises(Untrue) as refusal:
        commitments_in(*statements_of([step]), b"list")
    assert refusal.value.code == "goods_list_not_expected"


def pdf_with(proof, *disclosures):
    blank = BytesIO()
    PdfWriter().write(blank)
    return with_attachments(blank.getvalue(), "a.crossing", proof, disclosures)


@pytest.mark.parametrize("limit", ["MAX_PDF_ATTACHMENTS", "MAX_PDF_BYTES"])
def test_a_pdf_over_a_limit_is_neither_made_nor_read(monkeypatch, limit):
    pdf = pdf_with(b"proof", b"disclosure")
    monkeypatch.setattr(pdf_attachments, limit, 1)
    with pytest.raises(Misuse):
        pdf_with(b"proof", b"disclosure")
    with pytest.raises(Malformed):
        read_attachments(pdf)


def test_a_pdf_whose_update_is_cut_off_is_refused():
    with pytest.raises(Malformed):
        read_attachments(pdf_with(b"proof") + b"% an update\n" * 200)


def test_a_pdf_proves_only_a_certificate_or_a_journey():
    for proof in (b"nothing", started().status(MOVEMENT).encode()):
        found = verify_file(pdf_with(proof), "", Context(POLICY, 0))
        assert (found.holds, [each.name for each in found.checks]) == (False, ["attachment"])


def test_nothing_is_shown_of_a_pdf_with_a_forged_certificate(genuine):
    found = verify_file(pdf_with(genuine["recorded"].but(cosigners=("kz-kgd-1",)).encode()), "", Context(POLICY, 0))
    assert not found.holds
    assert "disclosed" not in found.facts
