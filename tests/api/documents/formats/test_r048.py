"""The EAEU transit declaration R.048. No real sample is public, so these are model-written."""

import re

import pytest
from lxml import etree

from comity._api.documents.formats.errors import FormatError
from tests.support.formats.r055 import NATIONAL, TRANSIT_SAMPLE, content_of, imported

TRUCK = TRANSIT_SAMPLE.read_text(encoding="utf-8")
SHIPMENT = re.search(r"<cacdo:TDGoodsShipmentDetails>.*</cacdo:TDGoodsShipmentDetails>", TRUCK, re.DOTALL)[0]
TOTALS = re.search(r"<casdo:GoodsQuantity>.*</casdo:TotalAmount>", TRUCK, re.DOTALL)[0]
BOXED = """</cacdo:CargoPackagePalletDetails><cacdo:ContainerListDetails><cacdo:ContainerDetails>
<casdo:ContainerId>CSQU3054383</casdo:ContainerId></cacdo:ContainerDetails></cacdo:ContainerListDetails>"""
SECOND = SHIPMENT.replace("CMR-0417", "CMR-0418").replace("</cacdo:CargoPackagePalletDetails>", BOXED)
TWO_SHIPMENTS = TRUCK.replace(TOTALS, "").replace(SHIPMENT, SHIPMENT + SECOND).replace(">false<", ">true<")
GROUPAGE = TWO_SHIPMENTS.replace("Baku Foods", "Ganja Foods", 1)


@pytest.mark.reference_data
def test_the_samples_are_valid_under_the_official_schema():
    schema = etree.XMLSchema(etree.parse(NATIONAL / "eaeu-r055" / "xsd" / "EEC_TransitDeclaration.xsd"))
    for sample in (TRUCK, TWO_SHIPMENTS, GROUPAGE):
        schema.assertValid(etree.fromstring(sample.encode()))


def test_a_transit_declaration_is_read():
    result = imported(TRUCK.encode())
    content = result.payload["content"]
    assert (result.ready, result.format, result.warnings) == (True, "eaeu-r048", ())
    assert content["procedure"] == {"kind": "transit", "country": "KZ", "code": "ТР"}
    assert [content[name] for name in ("origin", "destination", "gross_mass_g", "packages")] == [
        "CN",
        "AZ",
        19_000_000,
        1050,
    ]
    assert (content["consignee"], content["value"]) == ("Baku Foods", {"amount": 1_650_000, "currency": "USD"})
    assert [(each["hs"], each["mass_g"]) for each in content["goods"]] == [
        ("080810", 17_000_000),
        ("200290", 1_000_000),
    ]
    assert content["vehicles"] == [{"id": "777ABC18", "country": "KZ"}]
    documents = [(each["kind"], each["number"], each.get("items")) for each in content["documents"]]
    assert documents == [
        ("cmr", "CMR-0417", None),
        ("invoice", "YF-2026-118", None),
        ("tir carnet", "XH81234567", None),
    ]
    assert "Водитель" not in str(content)


@pytest.mark.parametrize("encoding", ["utf-16", "windows-1251", "utf-8-sig"])
def test_another_encoding_gives_the_same_content(encoding):
    saved = TRUCK.replace("UTF-8", encoding.removesuffix("-sig")).replace("\n", "\r\n").encode(encoding)
    assert content_of(saved) == content_of(TRUCK.encode())


def test_shipments_are_joined_only_if_their_parties_and_routes_are_the_same():
    content = content_of(TWO_SHIPMENTS.encode())
    assert (len(content["goods"]), content["gross_mass_g"], content["containers"]) == (4, 38_000_000, ["CSQU3054383"])
    assert [each["items"] for each in content["documents"] if each["kind"] == "cmr"] == [[1, 2], [3, 4]]
    assert [each.message.code for each in imported(GROUPAGE.encode()).problems] == ["import.other_shipment"]


def test_totals_that_contradict_the_shipments_are_reported():
    result = imported(TRUCK.replace(SHIPMENT, SHIPMENT + SECOND).encode())
    assert "import.transit_item_count" in [each.message.code for each in result.problems]
    assert "TotalGrossMassMeasure is 19000, but the shipments add up to 38000" in result.warnings


def test_the_country_of_transit_is_never_assumed_silently():
    assert content_of(TRUCK.replace(">KZ<", ">RU<").encode())["procedure"]["country"] == "RU"
    unnamed = imported(TRUCK.replace(">KZ<", ">CN<").encode())
    assert [each.code for each in unnamed.warnings] == ["import.country_assumed"]


TO_RUSSIA = re.sub(r"39856203(.*?)>KZ<", r"10716120\1>RU<", TRUCK, count=1, flags=re.DOTALL)


@pytest.mark.parametrize(
    ("text", "options", "country", "is_assumed"),
    [
        (TO_RUSSIA, {}, "KZ", True),
        (TO_RUSSIA.replace(">KZ<", ">CN<"), {}, "RU", True),
        (TO_RUSSIA, {"overrides": {"country": "KG"}}, "KG", False),
        (TRUCK.replace(">KZ<", ">RU<"), {"authorities": {"kz-kgd": "KZ", "cn-gacc": "CN"}}, "KZ", False),
        (TO_RUSSIA, {"home": "", "authorities": {"kz-kgd": "KZ", "cn-gacc": "CN"}}, "KZ", False),
    ],
    ids=["declarant", "only the office", "set", "home authority", "network"],
)
def test_the_country_is_where_the_transit_starts(text, options, country, is_assumed):
    result = imported(text.encode(), **options)
    content = result.payload["content"]
    assert (result.subject[:2], content["procedure"]["country"]) == (country, country)
    assert {each["country"] for item in content["goods"] for each in item.get("tariff_codes", ())} <= {country}
    assert [each.code for each in result.warnings] == ["import.country_assumed"] * is_assumed


def test_an_r055_that_names_no_member_state_warns_too():
    raw = (TRANSIT_SAMPLE.parent / "wheat-r055.xml").read_bytes().replace(b">KZ<", b">UZ<")
    assert any("so KZ is assumed" in each for each in imported(raw).warnings)
    known = imported(raw, home="kg-c", authorities={"kg-c": "KG", "cn-gacc": "CN"})
    assert known.payload["content"]["procedure"]["country"] == "KG"
    assert not any("assumed" in each for each in known.warnings)


def test_another_version_is_refused():
    with pytest.raises(FormatError, match=r"expected version 1\.0\.0, got 2\.0\.0"):
        imported(TRUCK.replace("TransitDeclaration:v1.0.0", "TransitDeclaration:v2.0.0").encode())


def test_a_container_indicator_that_the_items_contradict_is_reported():
    wheat = (TRANSIT_SAMPLE.parent / "wheat-r055.xml").read_text(encoding="utf-8")
    for text, old, new in ((TRUCK, "false", "true"), (TRUCK, "false", "1"), (wheat, "true", "false")):
        changed = text.replace(f"ContainerIndicator>{old}", f"ContainerIndicator>{new}")
        codes = [[each.code for each in imported(raw.encode()).warnings] for raw in (text, changed)]
        assert [each.count("import.container_indicator") for each in codes] == [0, 1]


def test_a_total_value_cannot_stand_for_items_in_another_currency():
    mixed = TRUCK.replace('"USD" currencyCodeListId="2022">1200', '"EUR" currencyCodeListId="2022">1200')
    assert [each.code for each in imported(mixed.encode()).warnings] == ["import.total_currency"]
