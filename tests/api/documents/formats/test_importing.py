"""What all formats share: detection, the derived UCR, supplied fields, combined files and sealing."""

import hashlib
import re
import sys
import unicodedata

import pytest

from comity._api.documents.attachments.documents import Document, open_document
from comity._api.documents.attachments.envelope import EnvelopePrivateKey, open_envelope, parse_envelope
from comity._api.documents.attachments.sealing import unseal_content
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import InputFile
from comity._api.documents.formats.lodging import differences, seal_prepared
from comity._api.documents.formats.preparing import prepare
from comity._contracts.payloads import validate_signable
from comity._ledger.cbor import encode
from comity._ledger.errors import Misuse
from tests.support.formats.r055 import (
    EXAMPLE_UCR,
    GOODS_CSV,
    NATIONAL,
    NUMBER,
    content_of,
    imported,
    many_items,
    wheat,
)
from tests.support.formats.wco import lodged

HEADER = {"consignor.name": "Huaxin", "consignee.name": "Dala", "dispatch_country": "CN", "destination_country": "KZ"}
KEYS = {name: EnvelopePrivateKey.generate() for name in ("kz-kgd", "cn-gacc")}
PUBLIC_KEYS = {name: key.public for name, key in KEYS.items()}


def resaved():
    text = wheat().decode()
    body = text.partition("?>")[2]
    yield "UTF-16", text.replace("UTF-8", "UTF-16").encode("utf-16")
    yield "GB18030", text.replace("UTF-8", "GB18030").encode("gb18030")
    yield "windows-1251", text.replace("UTF-8", "windows-1251").encode("cp1251", "xmlcharrefreplace")
    yield "Notepad", text.replace("\n", "\r\n").encode("utf-8-sig")
    yield "blank lines first", f"\n\n{text}".encode()
    yield "one line", re.sub(r">\s+<", "><", text).encode()
    yield "wrapped text", text.replace("мягкая ", "мягкая\n        ").encode()
    yield "decomposed letters", unicodedata.normalize("NFD", text).encode()
    yield "trailing zeros", text.replace(">33000<", ">33000.000000<").encode()
    yield "other prefixes", text.replace("csdo", "ns2").encode()
    yield "version 1.1.0", text.replace("v1.2.0", "v1.1.0").encode()
    yield "saved later", text.replace("5b0c6f3e", "00000000").replace("T09:40", "T11:15").encode()
    namespace = 'xmlns:k="http://www.codecraft.kz/keden/ecd/v1"'
    yield "KEDEN", f"<k:KedenGoodsDeclaration {namespace}>{body}<k:Code>1</k:Code></k:KedenGoodsDeclaration>".encode()


@pytest.mark.parametrize("data", [pytest.param(data, id=name) for name, data in resaved()])
def test_a_declaration_saved_another_way_has_the_same_ucr_and_payload(data):
    result = imported(data)
    assert (result.subject, result.payload) == (EXAMPLE_UCR, imported(wheat()).payload)


@pytest.mark.parametrize("change", [("CMR-604118", "CMR-604119"), ("000ABC18", "001ABC18"), (">33000<", ">32999<")])
def test_another_consignment_has_another_ucr(change):
    assert imported(wheat(change)).subject != EXAMPLE_UCR


def test_the_ucr_does_not_reveal_the_price():
    assert imported(wheat(("8745.00", "8746.00"))).subject == EXAMPLE_UCR


def test_a_registered_declaration_keeps_its_ucr_when_corrected_and_knows_its_earlier_one():
    registered = imported(wheat(NUMBER))
    assert registered.earlier_subjects == (EXAMPLE_UCR,)
    assert imported(wheat(NUMBER, (">33000<", ">32999<"))).subject == registered.subject != EXAMPLE_UCR


# What each third party's sample lacks, checked by eye. The test supplies exactly that.
LACKING = {
    "dec-one-item.xml": {"consignor.name": "A", "items[0].hs": "850450"},
    "dec-several-items.xml": {"consignee.name": "B"},
    "wrapped-export.xml": {"consignee.name": "B", "containers": "CSQU3054383"},  # it has the test value 12345678901
}


@pytest.mark.reference_data
def test_every_sample_declaration_imports_or_lacks_something():
    paths = [*NATIONAL.glob("eaeu-r055/*.xml"), *NATIONAL.glob("cn-decmessage/*.xml")]
    assert len(paths) >= 8
    for path in paths:
        result, lacking = imported(path.read_bytes()), LACKING.get(path.name, {})
        if path.name.startswith("blank"):
            assert "items" in [problem.field for problem in result.problems]
            continue
        assert {problem.field.removesuffix("[0]") for problem in result.problems} == lacking.keys(), path
        completed = imported(path.read_bytes(), overrides=lacking)
        # The test values of one sample give an item 100 kg, and the whole load 39 kg.
        impossible = ["items[2].quantities[0]"] if path.name == "wrapped-export.xml" else []
        assert [problem.field for problem in completed.problems] == impossible


@pytest.mark.reference_data
@pytest.mark.parametrize(
    ("pattern", "name"), [("cn-manifest/*", "manifest"), ("cn-receipts/*", "receipt"), ("sps/*", "SPS certificate")]
)
def test_other_samples_are_refused_by_name(pattern, name):
    paths = list(NATIONAL.glob(pattern))
    assert paths
    for path in paths:
        with pytest.raises(FormatError, match=name):
            imported(path.read_bytes())


@pytest.mark.parametrize(
    ("data", "code", "words"),
    [
        (b"%PDF-1.7\n", "unsupported_format", "PDF"),
        (b"<html><body>Please log in</body></html>", "unknown_format", "save it as .xlsx"),
        (wheat(("<gd:GoodsDeclaration ", '<!DOCTYPE x [<!ENTITY a "b">]><gd:GoodsDeclaration ')), "doctype", "line 3"),
        (wheat()[:3000], "malformed", "R.055: line"),
        (wheat().decode().encode("cp1251", "replace"), "encoding", "R.055: line .* is not UTF-8"),
        (b"", "malformed", "empty"),
    ],
    ids=["pdf", "html", "doctype", "truncated", "wrong encoding", "empty"],
)
def test_a_wrong_file_is_refused_with_what_it_is(data, code, words):
    with pytest.raises(FormatError, match=words) as refused:
        imported(data)
    assert refused.value.code == code


def test_a_requested_format_is_enforced():
    with pytest.raises(FormatError, match=r"R\.055: expected China"):
        imported(wheat(), format="cn-decmessage")


def test_xml_is_imported_without_lxml(monkeypatch):
    monkeypatch.setitem(sys.modules, "lxml.etree", None)
    assert imported(lodged()).ready
    assert imported(wheat()).ready


def test_on_a_known_network_the_sides_follow_from_the_declaring_country():
    payload = imported(wheat(), home="", partner="", authorities={"cn-gacc": "CN", "kz-kgd": "KZ"}).payload
    assert (payload["home"], payload["partner"]) == ("kz-kgd", "cn-gacc")
    assert [each.field for each in imported(wheat(), home="", partner="").problems] == ["home", "partner"]


def test_a_goods_list_says_what_it_lacks_and_is_ready_once_that_is_given():
    assert {problem.field for problem in imported(GOODS_CSV.encode()).problems} == HEADER.keys()
    more = {"items[1].origin": "VN", "items[*].origin": "CN", "value": "8750 usd", "vehicles": "新G1, 新G2"}
    content = content_of(GOODS_CSV.encode(), overrides=HEADER | more)
    assert [item["origin"] for item in content["goods"]] == ["CN", "VN"]
    assert (content["gross_mass_g"], content["value"]) == (275_500, {"amount": 875_000, "currency": "USD"})
    assert content["vehicles"] == [{"id": "新G1"}, {"id": "新G2"}]


def test_a_given_value_replaces_a_wrong_one_and_the_report_says_so():
    data = wheat(("1001990000", "1001"), (">33000<", ">n/a<"))
    by_name = imported(data, overrides={"items[0].hs": "1001 99", "items[0].net_mass_kg": "5"})
    by_payload = imported(
        data,
        fields={
            "content": {
                "goods": {"1": {"hs": "100199", "tariff_codes": [{"country": "KZ", "code": "100199"}], "mass_g": 5000}}
            }
        },
    )
    for result in (by_name, by_payload):
        assert result.ready, result.problems
        assert result.payload["content"]["goods"][0]["mass_g"] == 5000
        assert [value.fate for value in result.values if value.text in ("n/a", "1001")] == ["not carried"] * 2


@pytest.mark.parametrize(
    ("name", "text", "words"),
    [
        ("consigner.name", "x", "expected one of .*consignor"),
        ("consignor", "x", "consignor.name"),
        ("__class__.x", "x", "expected one of"),
        ("items[1].hs", "100199", "from 0 to 0"),
        ("gross_mass_kg", "1e9", "expected a number"),
        ("value", "5", "amount and a currency"),
        ("value.amount", "5", "as a whole"),
        ("vehicles[0].id", "x", "as a whole"),
    ],
)
def test_a_wrong_override_is_refused(name, text, words):
    with pytest.raises(FormatError, match=words) as refused:
        imported(wheat(), overrides={name: text})
    assert refused.value.code == "bad_option"


def test_a_list_with_as_many_items_fills_the_gaps_of_a_declaration():
    declaration = re.sub(rb"<csdo:UnifiedNetMassMeasure.*", b"", wheat())
    listed = InputFile(b"Description,Net weight (kg)\nWheat,32900\n", "packing.csv")
    result = imported(declaration, goods=[listed])
    (item,) = result.payload["content"]["goods"]
    assert (result.ready, item["mass_g"], item["description"][:7]) == (True, 32_900_000, "Пшеница")
    fates = {value.text: value.fate for value in result.values if value.path.startswith("packing.csv:")}
    assert (fates["32900"], fates["Wheat"]) == ("mapped", "not carried")


def test_a_list_of_other_goods_is_not_joined_by_position():
    result = imported(many_items(2), goods=[InputFile(GOODS_CSV.encode(), "goods.csv")])
    assert not result.ready
    assert "Which item of the invoice is" in result.questions[0].message


def test_a_list_with_more_items_replaces_them_with_a_warning():
    result = imported(wheat(), goods=[InputFile(GOODS_CSV.encode(), "goods.csv")])
    content = result.payload["content"]
    assert (result.ready, [item["hs"] for item in content["goods"]]) == (True, ["640399", "611020"])
    assert (content["gross_mass_g"], content["containers"]) == (33_066_000, ["CSQU3054383"])
    assert result.warnings[:2] == (
        "the 2 items of goods.csv replace the 1 of the first file",
        "goods.csv: net_mass_kg: net mass 240 kg differs from the first file's 33000 kg",
    )


def test_a_file_for_an_undeclared_document_is_a_problem():
    (problem,) = imported(wheat(), documents={"INV-999": bytes(32)}).problems
    assert "INV-999, but the declared ones are: PH-2026-0412" in problem.message


@pytest.mark.parametrize("count", [1, 60, 999])
def test_what_is_sealed_can_be_signed_and_opens_to_what_was_imported(count):
    data, invoice = many_items(count), Document("invoice.pdf", "application/pdf", b"%PDF-1.7")
    result = imported(data, documents={"invoice/INV-0": hashlib.sha256(invoice.data).digest()})
    original = Document("wheat.xml", "application/xml", data)
    lodgement = seal_prepared(prepare(result.draft, None), PUBLIC_KEYS, original=original, documents=[invoice])
    validate_signable(result.kind, result.subject, lodgement.payload)
    files = {upload.kind.name: upload.data for upload in lodgement.uploads}
    assert ("goods" in files) == (count > 1)
    public = encode(lodgement.payload) + files.get("goods", b"")
    assert not [
        secret for secret in ("Үлгі Астық", "塔城", "000140000017", "000ABC18", "USD") if secret.encode() in public
    ]
    openings = open_envelope(parse_envelope(files["envelope"]), KEYS["cn-gacc"])
    opened = unseal_content(result.subject, lodgement.payload["content"], openings, files.get("goods"))
    assert differences(result.payload["content"], opened) == []
    assert opened["goods"] == result.payload["content"]["goods"]
    sealed = {hashlib.sha256(upload.data).digest(): upload.data for upload in lodgement.uploads}
    assert [open_document(sealed[each], [KEYS["cn-gacc"]]) for each in opened["attachments"]] == [original, invoice]
    assert opened["original"]["sha256"] == opened["attachments"][0]


def test_nothing_is_sealed_for_one_authority_alone():
    with pytest.raises(Misuse, match="envelope key of cn-gacc"):
        seal_prepared(prepare(imported(wheat()).draft, None), {"kz-kgd": PUBLIC_KEYS["kz-kgd"]})


@pytest.mark.parametrize(
    ("code", "hs"), [("10019900", "100199"), ("1001990000", "1001990000"), ("1001990001101", "100199")]
)
def test_wco_keeps_every_digit_and_document(code, hs):
    data = re.sub(rb"(<Classification>\s*<ID>)\d+", rb"\g<1>" + code.encode(), lodged())
    content = content_of(data)
    assert (content["goods"][0]["hs"], content["goods"][0]["tariff_codes"]) == (hs, [{"country": "KZ", "code": code}])
    assert content["documents"] == [{"kind": "N851", "number": "PH-77", "certificate": "phytosanitary"}]


def test_wco_warns_of_a_certificate_that_is_dropped_for_want_of_a_number():
    result = imported(lodged(("<ID>PH-77</ID>", "")))
    assert result.ready
    assert result.warnings[0].startswith("document dropped: phytosanitary certificate N851")


def test_a_wrong_container_can_be_corrected_in_either_way():
    data, right = wheat(("CSQU3054383", "CSQU3054384")), {"containers": ["CSQU3054383"]}
    by_name = content_of(data, overrides={"items[0].containers": "csqu 305438 3"})
    assert by_name == content_of(data, fields={"content": right | {"goods": {"1": right}}}) == content_of(wheat())


def test_a_code_that_names_no_country_is_kept_with_one_warning():
    result = imported(wheat(('2021">CN</casdo', '2021">SU</casdo')))
    assert (result.ready, result.payload["content"]["destination"]) == (True, "SU")
    assert [str(each) for each in result.warnings] == [
        "destination_country: SU is not a country code of ISO 3166-1, and is kept as written: check it "
        "(fields with this code: 2)"
    ]


def test_supplied_fields_and_wco_messages_get_the_same_warning():
    supplied = imported(wheat(), overrides={"items[0].origin": "uk", "destination_country": "cn"})
    wco = imported(lodged((">CN<", ">UK<")), documents={"PH-77": bytes(32)})
    assert supplied.ready
    assert [str(each).partition(" is not")[0] for each in (*supplied.warnings, *wco.warnings)] == [
        "items[0].origin: UK",
        "destination_country: UK",
    ]
