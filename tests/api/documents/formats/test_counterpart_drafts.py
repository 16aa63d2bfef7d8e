"""What one country's declaration says must not pass for the other's: each doubtful value is left out or listed."""

import pytest

from comity._api.documents.formats.exporting import export_draft
from comity._api.documents.formats.interface import WriteOptions
from tests.support.formats.decmessage import example
from tests.support.formats.r055 import content_of, draft_of, imported, texts, wheat

BULK = (
    (">660<", ">0<"),
    ('<csdo:PackageKindCode codeListId="2013">BG', "<casdo:InformationKindCode>2</casdo:InformationKindCode>BULK"),
    ("BULK", '<csdo:PackageKindCode codeListId="2013">VR'),
)


def to_china(*changes, content=None):
    return export_draft("cn-decmessage", "KZ-1", content or content_of(wheat(*changes)), WriteOptions())


def to_kazakhstan(*changes):
    return draft_of(content_of(example("cn-export.xml", *changes)))


def missing(draft):
    return {each.element.rpartition("/")[2]: each.what for each in draft.missing}


def test_cyrillic_text_in_chinas_form_is_listed():
    listed = missing(to_china())
    assert "Latin letters" in listed["OverseasConsignorEname"]
    assert "in place of the exporter's text" in listed["GModel"]
    fitting = to_china(
        ("ТОО «Үлгі Астық»", "Ülgi Astyk LLP"), ("3 класс, урожай 2026 года, клейковина 25 %", "0|3|非种用")
    )
    assert not {"OverseasConsignorEname", "GModel"} & missing(fitting).keys()


def test_chinese_text_in_kazakhstans_form_is_listed():
    assert "Russian or Kazakh" in missing(to_kazakhstan())["GoodsDescriptionText"]


@pytest.mark.parametrize(("code", "written"), [("06014", ["113"]), ("06018", ["113"]), ("06015", []), ("06016", [])])
def test_only_a_certificate_of_origin_is_written_as_one(code, written):
    content = content_of(wheat((">01207<", f">{code}<")))
    assert ("certificate" in content["documents"][0]) == bool(written)
    assert texts(to_china(content=content), "LicTypeCode") == written
    content["documents"][0] |= {"kind": code, "code_list": "KZ", "certificate": "origin"}  # as 0.3.0 lodged it
    assert texts(to_china(content=content), "LicTypeCode") == written


def test_bulk_cargo_keeps_its_kind_and_needs_a_number_of_packages():
    draft = to_china(*BULK)
    assert (texts(draft, "WrapType"), texts(draft, "PackNo")) == (["00"], [None])
    assert "declared 0" in missing(draft)["PackNo"]


@pytest.mark.parametrize(("code", "number"), [("02016", "CMR-604118"), ("02013", None)])
def test_the_waybill_of_the_mode_of_transport_is_the_bill_number(code, number):
    assert texts(to_china((">02015<", f">{code}<")), "BillNo") == [number]


@pytest.mark.parametrize(("chinese", "eaeu"), [("006", "839"), ("143", "798"), ("054", "798")])
def test_sets_and_thousands_reach_kazakhstan(chinese, eaeu):
    draft = to_kazakhstan(("<GUnit>035", f"<GUnit>{chinese}"))
    assert f'measurementUnitCode="{eaeu}" measurementUnitCodeListId="2016">15000<'.encode() in draft.content


def test_a_quantity_whose_unit_the_eaeu_lacks_is_listed():
    assert "15000 FOT" in missing(to_kazakhstan(("<GUnit>035", "<GUnit>067")))["GoodsMeasureDetails"]


@pytest.mark.parametrize(
    ("code", "unit"), [("839", "SET"), ("018", "LM"), ("206", "DTN"), ("625", "LEF"), ("778", "NMP")]
)
def test_additional_units_of_the_eaeu_are_kept(code, unit):
    measure = f'<GoodsMeasure measurementUnitCode="{code}">330</GoodsMeasure>'
    measure = f"<AddGoodsMeasureDetails>{measure}</AddGoodsMeasureDetails>"
    result = imported(wheat(("<cacdo:GoodsItemGroupDetails>", f"{measure}<cacdo:GoodsItemGroupDetails>")))
    assert (result.warnings, result.payload["content"]["goods"][0]["quantities"]) == (
        (),
        [{"amount": "330", "unit": unit}],
    )


def test_a_credit_code_is_no_taxpayer_number_and_a_manifest_no_plate():
    draft = to_kazakhstan(("新G00018", "@9405202611230"))
    assert (texts(draft, "TaxpayerId"), texts(draft, "TransportMeansRegId")) == ([], [])
    assert "TransportMeansItemDetails" in missing(draft)
    assert any("91654201MA0000018X is left out" in note for note in draft.notes)


@pytest.mark.parametrize(("country", "called"), [("KZ", "BIN"), ("RU", "taxpayer number")])
def test_only_kazakhstans_draft_asks_for_a_bin(country, called):
    draft = draft_of(content_of(example("cn-export.xml")) | {"destination": country})
    assert missing(draft)["TaxpayerId"].endswith(called)


@pytest.mark.parametrize(("terms", "mode", "noted"), [("3", "4", True), ("3", "2", False), ("7", "4", False)])
def test_a_term_for_ships_on_a_truck_is_to_be_checked(terms, mode, noted):
    draft = to_kazakhstan(("<TransMode>2", f"<TransMode>{terms}"), ("<TrafMode>4", f"<TrafMode>{mode}"))
    assert any("check it against the contract" in note for note in draft.notes) == noted
