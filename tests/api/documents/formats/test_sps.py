"""UN/CEFACT SPSCertificate: what is read from a file, and what is written from a record."""

from importlib.resources import files
from xml.etree import ElementTree

import pytest

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.sps.reader import read_certificate
from comity._api.documents.formats.sps.writer import write_certificate
from comity._contracts.official_documents.views import document_view
from tests.support.contracts import documents as s
from tests.support.formats.decmessage import SHARED

WHEAT = (files("comity._nodes.demo") / "scenarios" / "ephyto-wheat.xml").read_text(encoding="utf-8")
COUNTRIES = {s.KZ: "KZ", s.CN: "CN"}


def read(old="", new=""):
    assert old in WHEAT
    return read_certificate(WHEAT.replace(old, new).encode())


def issued(**fields):
    ledger = s.border()
    return ledger, ledger.certificate(**fields)


def written(ledger, name):
    return write_certificate(document_view(ledger.document(name)), COUNTRIES)


def test_an_ephyto_gives_number_date_goods_and_mass_and_no_party():
    certificate = read()
    assert (certificate.kind, certificate.exporting_country, certificate.problems) == ("phytosanitary", "KZ", [])
    line = {"hs": "100199", "description": "Soft wheat", "scientific_name": "Triticum aestivum", "mass_g": 75 * s.T}
    assert certificate.fields["goods"] == [line]
    assert (certificate.fields["number"], certificate.fields["valid_from"]) == ("0702/4711", "2026-11-20")
    assert "Astyk" not in str(certificate.fields)


def test_other_spellings_give_the_same_certificate():
    body = WHEAT.partition("?>")[2]
    assert read('"KGM">75000', '"TNE">75.0') == read("1001990000", "1001 99 000 0") == read()
    assert read_certificate(f"<Envelope><Body>{body}</Body></Envelope>".encode()) == read()
    assert read_certificate(WHEAT.replace("UTF-8", "windows-1251").encode("cp1251")) == read()


@pytest.mark.parametrize(
    ("old", "new", "problem"),
    [
        (">75000<", ">75,000<", "expected a number"),
        ('"KGM"', '"MTQ"', "unitCode"),
        (">70<", ">40<", "expected an issued certificate"),
        ("0702/4711", "", "the number of the certificate"),
        ("2026-11-20T", "20.11.2026 ", "expected a date"),
        ("1001990000", "101990000", "even number of digits"),
        ("IncludedSPSTradeLineItem", "Other", "IncludedSPSTradeLineItem, got 0"),
    ],
)
def test_a_doubtful_value_is_a_problem(old, new, problem):
    assert problem in "".join(read(old, new).problems)


def test_what_the_user_can_supply_is_left_open():
    assert set(read(">851<", ">999<").open_fields) == {"kind"}
    assert set(read(">75000<", "><").open_fields) == {"mass_g"}


@pytest.mark.parametrize("data", [b"", b"%PDF-1.7", b"<a/>", b"<a>", b"<!DOCTYPE a><a/>"])
def test_another_file_is_refused(data):
    with pytest.raises(FormatError):
        read_certificate(data)


@pytest.mark.parametrize(
    "goods",
    [
        [{"hs": "1001", "description": "<wheat> & rye", "mass_g": 75 * s.T}],
        [{"hs": "1001", "mass_g": 50 * s.T}, {"hs": "1003", "mass_g": 25 * s.T}],
        [{"hs": "1001"}, {"hs": "1003", "mass_g": 1}],
        [{"hs": "1001", "mass_g": 50 * s.T}, {"hs": "1003", "mass_g": 30 * s.T}],
    ],
)
def test_an_export_reads_back_with_the_same_goods_and_quantity(goods):
    fields = read_certificate(written(*issued(number="\u2116 7/26", goods=goods))).fields
    assert (fields["number"], fields["goods"], fields["mass_g"]) == ("\u2116 7/26", goods, 75 * s.T)


def test_the_clause_of_an_export_has_the_id_that_the_ephyto_schema_requires():
    clause = ElementTree.fromstring(written(*issued())).find(".//{*}IncludedSPSClause")
    assert [(each.tag.rpartition("}")[2], each.text) for each in clause] == [("ID", "1"), ("Content", None)]


def test_a_withdrawn_certificate_is_not_exported_as_issued():
    ledger, name = issued()
    ledger.must("document.withdraw", s.PLANTS, name, s.WHY)
    assert "status 40" in read_certificate(written(ledger, name)).problems[0]


@pytest.mark.reference_data
def test_other_peoples_certificates_are_read():
    plants = read_certificate((SHARED / "sps" / "ephyto-851.xml").read_bytes())
    assert (plants.kind, plants.fields["number"], plants.replaces_number) == ("phytosanitary", "123ABC", "3214356")
    assert [line.get("mass_g") for line in plants.fields["goods"]] == [10_000, None]
    assert set(plants.open_fields) == {"mass_g"}
    cattle = read_certificate((SHARED / "sps" / "veterinary-intra-bovine.xml").read_bytes())
    assert (cattle.kind, cattle.fields["goods"]) == ("veterinary", [{"hs": "0102", "mass_g": 33_000}])


def _children_by_path(element, path=(), found=None):
    found = {} if found is None else found
    found.setdefault((*path, element.tag), list(dict.fromkeys(child.tag for child in element)))
    for child in element:
        _children_by_path(child, (*path, element.tag), found)
    return found


@pytest.mark.reference_data
def test_an_export_has_only_elements_of_a_real_ephyto_in_the_same_order():
    theirs = _children_by_path(ElementTree.parse(SHARED / "sps" / "ephyto-851.xml").getroot())
    goods = [{"hs": "1001", "description": "wheat", "scientific_name": "Triticum"}]
    ours = _children_by_path(ElementTree.fromstring(written(*issued(goods=goods))))
    for path, children in ours.items():
        assert [each for each in theirs[path] if each in children] == children, path
