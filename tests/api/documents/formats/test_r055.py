"""R.055 in and out: what is read, what is refused, and drafts against the official schema."""

import re

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from lxml import etree

from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import ReadOptions
from comity._api.documents.formats.r055.schema import join_lines, split_lines
from comity._contracts.declaration.private_fields import conceal, default_sealed_fields
from tests.support.contracts import samples
from tests.support.formats.r055 import (
    NUMBER,
    content_of,
    draft_of,
    imported,
    many_items,
    official_schema,
    texts,
    wheat,
)

NET = 'measurementUnitCode="166" measurementUnitCodeListId="2016">33000<'
QUANTITY = (
    "<cacdo:GoodsItemGroupDetails>",
    '<cacdo:GoodsMeasureDetails><casdo:GoodsMeasure measurementUnitCode="999">7</casdo:GoodsMeasure>'
    "</cacdo:GoodsMeasureDetails><cacdo:GoodsItemGroupDetails>",
)


def chinese_export():
    content = samples.wheat() | {"origin": "CN", "destination": "KZ", "containers": ["CSQU3054383"]}
    content |= {"procedure": {"kind": "export", "country": "CN", "code": "0110"}, "offices": []}
    content["goods"][0]["tariff_codes"] = [{"country": "CN", "code": "1001990001", "extension": "101"}]
    return content


def test_the_example_is_read_exactly():
    content = content_of(wheat(NUMBER))
    assert (content["consignor"], content["consignee"]) == ("ТОО «Үлгі Астық»", "塔城样例面粉有限公司")
    assert (content["origin"], content["destination"], content["gross_mass_g"]) == ("KZ", "CN", 33_066_000)
    assert content["value"] == {"amount": 874_500, "currency": "USD"}
    assert content["original"] == {"format": "eaeu-r055", "number": "57301/161126/0001234", "date": "2026-11-16"}
    (item,) = content["goods"]
    assert (item["tariff_codes"], item["mass_g"]) == ([{"country": "KZ", "code": "1001990000"}], 33_000_000)
    assert content["containers"] == item["containers"] == ["CSQU3054383"]
    assert content["documents"][0] == {
        "kind": "phytosanitary certificate",
        "number": "PH-2026-0412",
        "date": "2026-11-13",
        "valid_until": "2026-12-13",
        "certificate": "phytosanitary",
    }


def test_the_report_has_every_value_that_another_parser_finds():
    root = etree.fromstring(wheat())
    expected = [
        text for each in root.iter("{*}*") for text in ((each.text or "").strip(), *each.attrib.values()) if text
    ]
    values = imported(wheat()).values
    assert [value.text for value in values] == expected
    assert all(value.to if value.fate == "mapped" else value.why for value in values)


@pytest.mark.parametrize(
    ("change", "element", "message"),
    [
        ((">33000<", ">33 000,5<"), "UnifiedNetMassMeasure", "expected a number"),
        ((">33000<", ">-5<"), "UnifiedNetMassMeasure", "expected a number"),
        ((NET, NET.replace("166", "796")), "@measurementUnitCode", "expected a unit of mass"),
        (("CSQU3054383", "CSQU3054384"), "ContainerId", "check digit"),
        (("1001990000", "1001"), "CommodityCode", "6"),
        (("GoodsQuantity>1<", "GoodsQuantity>2<"), "GoodsQuantity", "expected 2 GDGoodsItemDetails"),
        ((">2026-11-13<", ">2026-02-30<"), "DocCreationDate", "expected a date"),
        ((">ЭК<", ">TT<"), "DeclarationKindCode", "expected ЭК"),
        (('<casdo:StatisticValueAmount currencyCode="USD"', "<casdo:StatisticValueAmount"), "Amount", "currencyCode"),
        (("塔城样例面粉有限公司", "x" * 301), "ConsigneeDetails/SubjectName", "300"),
    ],
)
def test_a_wrong_value_is_a_problem_that_names_its_element(change, element, message):
    result = imported(wheat(change))
    assert not result.ready
    assert result.problems[0].path.endswith(element)
    assert message in result.problems[0].message
    assert result.problems[0].line > 1


def test_a_net_mass_above_the_gross_mass_is_a_problem():
    assert "expected at least the net mass, 34000 kg" in imported(wheat((">33000<", ">34000<"))).problems[0].message


def test_tonnes_are_converted_and_fractions_of_a_gram_are_rounded_and_reported():
    assert (
        content_of(wheat((NET, NET.replace("166", "168").replace("33000", "33"))))["goods"][0]["mass_g"] == 33_000_000
    )
    result = imported(wheat((">33000<", ">0.0015<")))
    assert result.payload["content"]["goods"][0]["mass_g"] == 2
    assert "items[0].net_mass_kg: rounded to whole grams" in result.notes
    assert [value.fate for value in result.values if value.text == "0.0015"] == ["derived"]


def test_a_certificate_without_a_number_is_dropped_with_a_warning():
    result = imported(wheat(("<csdo:DocId>PH-2026-0412</csdo:DocId>", "")))
    assert result.warnings == ("document dropped: phytosanitary certificate 01207: it has no number",)
    assert [value.fate for value in result.values if value.text == "01207"] == ["not carried"]


def test_documents_are_listed_once_with_the_items_that_they_cover():
    documents = {each["number"]: each.get("items") for each in content_of(many_items(11))["documents"]}
    assert (documents["CMR-604118"], documents["INV-1"]) == (None, [10, 11])


def test_an_operator_can_add_a_unit_by_replacing_the_table(tmp_path):
    assert "the unit '999' is not in the table eaeu-units" in imported(wheat(QUANTITY)).warnings[0]
    (tmp_path / "eaeu-units.csv").write_text("standard;code\nKGM;166\nBX;999\n", encoding="utf-8-sig")
    content = content_of(wheat(QUANTITY), read=ReadOptions(CodeTables(tmp_path)))
    assert content["goods"][0]["quantities"] == [{"amount": "7", "unit": "BX", "kind": "supplementary"}]
    assert texts(draft_of(content, tables=CodeTables(tmp_path)), "GoodsMeasure") == ["7"]
    assert texts(draft_of(content), "GoodsMeasure") == []


def test_an_unknown_version_is_refused_by_name():
    with pytest.raises(FormatError, match=r"R\.055: /GoodsDeclaration: expected version .*1\.2\.0, got 2\.0\.0"):
        imported(wheat(("GoodsDeclaration:v1.2.0", "GoodsDeclaration:v2.0.0")))


def test_a_thousand_items_are_refused():
    data = wheat(("<cacdo:GDGoodsItemDetails>", "<cacdo:GDGoodsItemDetails/>" * 999 + "<cacdo:GDGoodsItemDetails>"))
    with pytest.raises(FormatError, match="at most 999 items, got 1000"):
        imported(data)


def test_the_counterpart_of_a_chinese_export_takes_the_facts_and_invents_nothing():
    draft = draft_of(chinese_export())
    assert b"urn:EEC:R:055:GoodsDeclaration:v1.2.0" in draft.content
    assert texts(draft, "DeclarationKindCode") == ["ИМ"]
    assert texts(draft, "CommodityCode") == ["100199"]
    assert texts(draft, "UnifiedNetMassMeasure") == ["24500"]
    assert texts(draft, "CAValueAmount") == ["7200.5", "7200.5"]
    assert texts(draft, "ContainerId") == ["CSQU3054383"]
    assert texts(draft, "DocKindCode") == ["04021", "01207"]
    missing = {each.element.rpartition("/")[2] for each in draft.missing}
    assert {"CommodityCode", "DeclarantDetails", "BorderCustomsOfficeDetails"} <= missing
    for name in ("CustomsProcedureCode", "CustomsValueAmount"):
        assert (texts(draft, name), name in missing) == ([], True)


def test_sealed_fields_are_listed_as_missing():
    content = content_of(wheat())
    salts = iter(range(100))
    sealed, _ = conceal(content, default_sealed_fields(content), lambda size: bytes([next(salts)]) * size)
    draft = draft_of(sealed)
    assert texts(draft, "CAValueAmount") == []
    assert "GDGoodsShipmentDetails/ConsigneeDetails/SubjectName" in [each.element for each in draft.missing]
    assert re.match("these fields are sealed .* consignee, consignor, .*goods value", draft.notes[0])


def awkward():
    content = chinese_export()
    content["consignee"] = "<b>&\ufffe"
    content["value"] = {"amount": 1_001, "currency": "KWD"}
    content["parties"] = [{"role": "consignee", "business_number": "9" * 64, "address": {"postcode": "ä"}}]
    content["documents"] = [{"kind": "Y", "code_list": "CN", "number": "N" * 100}]
    content["goods"][0] |= {"description": "长" * 1024, "packages": 10**9, "package_kind": "pallet"}
    return content


def test_a_value_that_the_schema_does_not_allow_is_listed_and_never_cut():
    draft = draft_of(awkward())
    listed = {each.element.rpartition("/")[2] for each in draft.missing if "in place of" in each.what}
    assert {"SubjectName", "CAValueAmount", "TaxpayerId", "DocId", "GoodsDescriptionText"} <= listed
    assert texts(draft, "DocId") == []


@pytest.mark.reference_data
@pytest.mark.parametrize("make", [lambda: content_of(wheat(NUMBER)), samples.wheat, chinese_export, awkward])
def test_drafts_are_valid_against_the_official_schema(make):
    official_schema().assertValid(etree.fromstring(draft_of(make(), "1.0.0").content))


@pytest.mark.reference_data
def test_the_example_is_valid_against_the_official_schema_but_for_its_version():
    older = wheat(NUMBER, ("v1.2.0", "v1.0.0"), ("v0.4.16", "v0.4.14"), ("v1.10.4", "v1.8.1"))
    official_schema().assertValid(etree.fromstring(older))


@settings(derandomize=True, max_examples=80, deadline=None)
@given(st.lists(st.integers(1, 250), min_size=1, max_size=12))
def test_long_texts_are_split_into_lines_and_joined_again(lengths):
    text = " ".join("я" * min(length, 249) for length in lengths)
    for most in (None, 4):
        lines = split_lines(text, most)
        assert max(map(len, lines)) <= 250
        assert join_lines(lines) == text


def test_a_draft_does_not_repeat_thousands_of_documents_under_every_item():
    content = chinese_export()
    content["goods"] *= 100
    content["documents"] = [{"kind": "invoice", "number": str(number)} for number in range(400)]
    draft = draft_of(content)
    assert len(texts(draft, "DocId")) == 400
    assert "under its first item only" in draft.missing[0].what


@pytest.mark.parametrize("code", ["11001", "11004"])
def test_a_persons_document_does_not_reach_the_open_list_of_documents(code):
    result = imported(wheat((">02015<", f">{code}<"), ("CMR-604118", "N01234567")))
    assert result.ready
    assert "N01234567" not in repr(result.payload)
    assert f"document dropped: kind {code}: personal details stay in the original file" in result.warnings
