"""The WCO import produces a payload that the contract accepts, and reports on every value."""

import unicodedata
from dataclasses import replace
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.importing import ImportOptions, ImportResult
from comity._api.documents.formats.preparing import AMEND, INVALIDATE, LODGE
from comity._api.documents.formats.report import Problem
from comity._api.documents.formats.wco.mapping import ROWS, VOCABULARY, Handling, pattern_of, row_of
from comity._contracts.payloads import validate_payload
from tests.support.formats.large_wco import ITEM, many
from tests.support.formats.wco import CLOSED, LODGED, SAMPLES, SHIPMENT, SIDES, UNCLOSED, import_wco, lodged, request


def leaves_counted_otherwise(raw: bytes) -> int:
    """Leaf elements and attributes that have a value, by another parser."""
    elements = list(ElementTree.fromstring(raw).iter())
    return sum(bool(text.strip()) for each in elements for text in (each.text or "", *each.attrib.values()))


def text_of(problem: Problem) -> str:
    return ": ".join(
        filter(None, (problem.path and f"{problem.path}, line {problem.line}", problem.field, problem.message))
    )


def problems_of(*changes: tuple[str, str], given: ImportOptions = SIDES) -> list[str]:
    return [text_of(problem) for problem in import_wco(lodged(*changes), given).problems]


def fate_of(imported: ImportResult, pattern: str) -> tuple[str, str]:
    (leaf,) = [leaf for leaf in imported.values if pattern_of(leaf) == pattern]
    return VOCABULARY.word_for(leaf), leaf.to or leaf.why


def test_a_declaration_becomes_the_payload_of_a_lodging() -> None:
    imported = import_wco(lodged(), SIDES)
    assert imported.problems == ()
    assert (imported.kind, imported.subject) == (LODGE, "KZ-AGRO-2026/77")
    assert imported.payload == {
        "home": "kz-kgd",
        "partner": "cn-gacc",
        "content": {
            "consignor": "Astyk Agro",
            "consignee": "Tacheng Flour Mill",
            "origin": "KZ",
            "destination": "CN",
            "gross_mass_g": 24_600_000,
            "goods": [
                {
                    "hs": "1001990000",
                    "tariff_codes": [{"country": "KZ", "code": "1001990000"}],
                    "description": "Wheat, in bulk",
                    "mass_g": 24_500_125,
                    "packages": 12,
                    "value": {"amount": 720_050, "currency": "USD"},
                }
            ],
            "containers": ["CSQU3054383"],
            "documents": [{"kind": "N851", "number": "PH-77", "certificate": "phytosanitary"}],
        },
    }
    validate_payload(imported.kind, imported.payload)
    assert imported.sealed_by_default == ("consignor", "consignee", "goods/0/description", "goods/0/value")
    assert imported.escort == {"seals": {"CSQU3054383": ["KZ0000123"]}}


def test_every_leaf_and_attribute_has_one_disposition() -> None:
    imported = import_wco(lodged(), SIDES)
    assert sum(imported.counts.values()) == len(imported.values) == leaves_counted_otherwise(lodged())
    assert len({leaf.path for leaf in imported.values}) == len(imported.values)


def test_unmapped_elements_are_reported_as_dropped() -> None:
    imported = import_wco(lodged(("<Consignment>", "<Consignment><Depth>9</Depth>")), SIDES)
    assert fate_of(imported, "GoodsShipment/Consignment/Depth") == (
        Handling.NOWHERE,
        "the ledger has no field for it",
    )


@pytest.mark.parametrize(
    ("change", "problem"),
    [
        (
            ("CSQU3054383", "CSQU3054384"),
            "TransportEquipment/ID, line 8: containers[0]: container: character 11",
        ),
        (("1001990000", "77019900"), "Classification/ID, line 20: items[0].hs: hs: character 1"),
        (("24.6", "24.60000001"), "gross_mass_kg: mass: expected"),
        (
            ('unitCode="TNE"', 'unitCode="LBR"'),
            "gross_mass_kg: unit of mass: expected one of GRM, KGM, TNE, got",
        ),
        (("24.6<", "24.5<"), "gross_mass_kg: expected at least the net mass, 24500.125 kg, got 24500 kg"),
        (("24500.125", "0"), "items[0].net_mass_kg: expected a net mass"),
        (("KZ-AGRO-2026/77", "KZ-agro"), "PreviousDocument/ID, line 28: subject: ucr: character 4"),
        (("<TypeCode>DCR", "<TypeCode>MCR"), "subject: expected a UCR, got none: give the UCR"),
        (("<ExportCountry><ID>KZ", "<ExportCountry><ID>kz"), "dispatch_country: country: character 1"),
        (("<Name>Astyk Agro</Name>", ""), "consignor.name: expected the consignor's name, got none"),
        (("Astyk Agro", "x" * 301), "consignor.name: expected 1 to 300 characters, got 301"),
        (
            ('currencyID="USD">7200.50', 'currencyID="JPY">7200.50'),
            "items[0].value: amount: expected at most 0 digits",
        ),
        (("<Exporter>", "<Exporter><Name>B</Name></Exporter><Exporter>"), "expected one Exporter, got 2"),
        (("<ContainerCode>1", "<ContainerCode>0"), "ContainerCode, line 6: containers: expected no containers"),
        (('currencyID="USD"', ""), "items[0].value: currency: expected three capital letters"),
        (("<FunctionCode>9", "<FunctionCode>6"), "expected FunctionCode 4, 5, 9 or 13, got 6"),
        (("<GoodsItemQuantity>1", "<GoodsItemQuantity>2"), "expected as many goods items as are declared, 2, got 1"),
        (
            ("<Commodity>", "<Destination><CountryCode>RU</CountryCode></Destination><Commodity>"),
            "destination_country: expected one destination, got CN and RU",
        ),
        (
            ("<Commodity>", "<Consignee><Name>Another</Name></Consignee><Commodity>"),
            "consignee.name: expected one consignee, got Tacheng Flour Mill and Another",
        ),
        (
            (
                "<GoodsItemQuantity>",
                '<TotalGrossMassMeasure unitCode="TNE">24</TotalGrossMassMeasure><GoodsItemQuantity>',
            ),
            "gross_mass_kg: expected the sum of the items, 24600000 g, got 24000000 g",
        ),
        (("3.6<", "3.7<"), "expected WCODataModelVersionCode 3.6, got 3.7"),
        (("DEC</md:WCOType", "RES</md:WCOType"), "expected WCOTypeName DEC, got RES"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_an_invalid_value_is_a_problem_with_its_element_and_line(change: tuple[str, str], problem: str) -> None:
    found = problems_of(change)
    assert any(problem in one for one in found), found


def test_announced_but_missing_containers_are_a_problem() -> None:
    start, stop = LODGED.index("<TransportEquipment>"), LODGED.index("</TransportEquipment>") + 21
    imported = import_wco((LODGED[:start] + LODGED[stop:]).encode(), SIDES)
    assert [text_of(problem) for problem in imported.problems] == [
        "/MetaData/Declaration/GoodsShipment/Consignment/ContainerCode, line 6: containers: expected "
        "containers, got none"
    ]


def test_a_repeated_identical_destination_is_accepted() -> None:
    again = ("<Commodity>", "<Destination><CountryCode>CN</CountryCode></Destination><Commodity>")
    assert import_wco(lodged(again), SIDES).ready


EXPORT_COUNTRY = "<ExportCountry><ID>KZ</ID></ExportCountry>"
CONSIGNEE = LODGED[LODGED.index("<Consignee>") : LODGED.index("</Consignee>") + 12]
EQUIPMENT = LODGED[LODGED.index("<TransportEquipment>") : LODGED.index("</TransportEquipment>") + 21]
DOCUMENT = LODGED[LODGED.index("<AdditionalDocument>") : LODGED.index("</AdditionalDocument>") + 21]
PH_77 = bytes(range(32))


def two_items(*of_each: str) -> tuple[tuple[str, str], ...]:
    """The goods in two items, each with something in it of its own."""
    second = ITEM.replace(
        "<SequenceNumeric>1</SequenceNumeric>\n      <Stat", "<SequenceNumeric>2</SequenceNumeric>\n      <Stat"
    )
    items = [
        item.replace("<Commodity>", f"{own}<Commodity>") for item, own in zip((ITEM, second), of_each, strict=True)
    ]
    return (ITEM, "".join(items)), ("<GoodsItemQuantity>1", "<GoodsItemQuantity>2")


def content_of(*changes: tuple[str, str], given: ImportOptions = SIDES) -> dict[str, Any]:
    imported = import_wco(lodged(*changes), given)
    assert imported.problems == ()
    content: dict[str, Any] = imported.payload["content"]
    return content


def test_item_level_values_count_like_shipment_level_values() -> None:
    uzbek = EXPORT_COUNTRY.replace("KZ", "UZ")
    assert content_of((EXPORT_COUNTRY, ""), *two_items(uzbek, uzbek))["origin"] == "UZ"
    assert content_of((CONSIGNEE, ""), *two_items(CONSIGNEE, CONSIGNEE))["consignee"] == "Tacheng Flour Mill"
    assert content_of(*two_items(CONSIGNEE.upper().replace("CONSIGNEE", "Consignee").replace("NAME", "Name"), ""))
    destination = "<Destination><CountryCode>CN</CountryCode></Destination>"
    assert content_of((destination, ""), *two_items(destination, destination))["destination"] == "CN"
    reference = "<PreviousDocument><ID>KZ-AGRO-2026/77</ID><TypeCode>DCR</TypeCode></PreviousDocument>"
    assert import_wco(lodged((reference, ""), *two_items(reference, reference)), SIDES).subject == "KZ-AGRO-2026/77"


def test_conflicting_item_values_are_a_problem_and_partial_ones_are_noted() -> None:
    uzbek = EXPORT_COUNTRY.replace("KZ", "UZ")
    assert any("expected one origin, got KZ and UZ" in one for one in problems_of(*two_items("", uzbek)))
    moved = ((EXPORT_COUNTRY, ""), *two_items(EXPORT_COUNTRY, uzbek))
    assert any("expected one origin, got KZ and UZ" in one for one in problems_of(*moved))
    some = import_wco(lodged((EXPORT_COUNTRY, ""), *two_items(uzbek, "")), SIDES)
    assert "dispatch_country is UZ: 1 of 2 items give this value, and the others none" in some.notes


def test_the_exporter_is_only_a_fallback_for_the_consignor() -> None:
    named = "<Consignor><Name>Elevator Two</Name></Consignor>"
    assert content_of(("<Consignment>", f"{named}<Consignment>"))["consignor"] == "Elevator Two"
    assert content_of(*two_items(named, named))["consignor"] == "Elevator Two"
    assert content_of()["consignor"] == "Astyk Agro"


def test_containers_of_the_shipment_and_of_the_items_are_taken_each_once() -> None:
    other = EQUIPMENT.replace("CSQU3054383", "MSKU0000006")
    at_item = ("<Classification>", f"{EQUIPMENT}<Classification>")
    assert content_of((EQUIPMENT, ""), at_item)["containers"] == ["CSQU3054383"]
    assert content_of(at_item)["containers"] == ["CSQU3054383"]
    assert content_of(("<Classification>", f"{other}<Classification>"))["containers"] == ["CSQU3054383", "MSKU0000006"]


def test_a_container_number_with_spaces_is_accepted_with_its_seals() -> None:
    imported = import_wco(lodged(("CSQU3054383", "csqu 305438-3")), SIDES)
    assert imported.payload["content"]["containers"] == ["CSQU3054383"]
    assert imported.escort["seals"] == {"CSQU3054383": ["KZ0000123"]}
    (problem,) = problems_of(("CSQU3054383", "СSQU3054383"))
    assert "cyrillic capital letter es" in problem
    assert "CSQU3054383 would be one" in problem


def test_a_seal_that_is_named_at_the_shipment_and_at_an_item_is_one() -> None:
    seals = "".join(f"<Seal><ID>{mark}</ID></Seal>" for mark in ("KZ0000123", "KZ0000124"))
    again = f"<TransportEquipment><ID>CSQU3054383</ID>{seals}</TransportEquipment>"
    imported = import_wco(lodged(("</Classification>", f"</Classification>{again}")), SIDES)
    assert imported.escort["seals"] == {"CSQU3054383": ["KZ0000123", "KZ0000124"]}


def test_a_document_of_the_shipment_or_of_several_items_is_kept_once() -> None:
    given = ImportOptions(home="kz-kgd", partner="cn-gacc", documents={"PH-77": PH_77})
    kept = [{"kind": "N851", "number": "PH-77", "sha256": PH_77, "certificate": "phytosanitary"}]
    assert (
        content_of((DOCUMENT, ""), ("<GoodsShipment>", f"<GoodsShipment>{DOCUMENT}"), given=given)["documents"] == kept
    )
    assert content_of((DOCUMENT, ""), ("<Exporter>", f"{DOCUMENT}<Exporter>"), given=given)["documents"] == kept
    assert content_of(*two_items("", ""), given=given)["documents"] == kept


@pytest.mark.parametrize(
    ("written", "hs"),
    [("1001 99 000 0", "1001990000"), ("1001.99", "100199"), ("0402211800", "0402211800")],
)
def test_a_tariff_code_is_accepted_in_its_usual_spellings(written: str, hs: str) -> None:
    assert content_of(("1001990000", written))["goods"][0]["hs"] == hs


@pytest.mark.parametrize(
    ("written", "says"),
    [
        ("402211800", "a spreadsheet may have removed a zero: 0402211800"),
        ("40221", "a spreadsheet may have removed a zero: 040221"),
        ("402211800.0", "a spreadsheet has converted the code to a number"),
        ("4.02212E+08", "a spreadsheet has converted the code to a number"),
        ("10.06.2030", "a spreadsheet has converted the code to a date"),  # 10.06.30, milled rice; 1006.20 is husked
        ("wheat", "expected a code of digits"),
    ],
)
def test_a_tariff_code_damaged_by_a_spreadsheet_is_not_truncated_to_another(written: str, says: str) -> None:
    (problem,) = problems_of(("1001990000", written))
    assert "Classification/ID, line 20: items[0].hs: " in problem
    assert says in problem


def test_a_code_of_the_harmonized_system_is_a_tariff_code() -> None:
    assert content_of(("<ID>1001990000</ID>", "<ID>100199</ID>"), (">TSP<", ">HS<"))["goods"][0]["hs"] == "100199"


def test_a_tariff_code_given_at_two_lengths_is_one_code() -> None:
    def beside(other: str) -> tuple[str, str]:
        code = "<IdentificationTypeCode>TSP</IdentificationTypeCode></Classification>"
        second = (
            f"<Classification><ID>{other}</ID><IdentificationTypeCode>SRZ</IdentificationTypeCode></Classification>"
        )
        return code, f"{code}{second}"

    assert content_of(beside("100199"))["goods"][0]["hs"] == "1001990000"
    (problem,) = problems_of(beside("100590"))
    assert "expected one tariff code, got 1001990000 and 100590" in problem


@pytest.mark.parametrize(("count", "description"), [(55, "Пшеница " * 40), (999, "散装小麦，未加工，供食用。" * 35)])
def test_a_declaration_too_large_for_a_statement_is_ready_with_a_goods_list(count: int, description: str) -> None:
    imported = import_wco(many(count, description), SIDES)
    assert (imported.ready, imported.problems) == (True, ())
    assert f"the {count} items do not fit a statement" in " ".join(imported.notes)
    assert len(imported.payload["content"]["goods"]) == count


def test_more_items_than_the_limit_are_refused() -> None:
    with pytest.raises(FormatError, match="at most 999 items, got 1000"):
        import_wco(many(1000, "x"))


def test_as_many_items_as_a_customs_declaration_may_have_are_read() -> None:
    described = ITEM.replace("Wheat, in bulk", "Ткань хлопчатобумажная, отбеленная, полотняного переплетения " * 8)
    items = "".join(
        described.replace(
            "<SequenceNumeric>1</SequenceNumeric>\n      <Stat",
            f"<SequenceNumeric>{number}</SequenceNumeric>\n      <Stat",
        )
        for number in range(1, 1000)
    )
    imported = import_wco(lodged((ITEM, items), ("<GoodsItemQuantity>1", "<GoodsItemQuantity>999")), SIDES)
    assert (imported.problems, len(imported.payload["content"]["goods"])) == ((), 999)


def test_an_invalid_leaf_has_the_disposition_fault() -> None:
    imported = import_wco(lodged(("CSQU3054383", "CSQU3054384")), SIDES)
    assert imported.counts["fault"] == 1
    assert fate_of(imported, "GoodsShipment/Consignment/TransportEquipment/ID")[0] == Handling.FAULT
    assert not imported.ready


IMPORTER = "<Importer><Name>Ili Grain</Name><Address><CountryCode>CN</CountryCode></Address></Importer>"


@pytest.mark.parametrize("before", ["<Consignment>", "<Exporter>"])
def test_the_importer_is_the_consignee_when_no_other_is_named(before: str) -> None:
    no_destination = ("<Destination><CountryCode>CN</CountryCode></Destination>", "")
    imported = import_wco(lodged((CONSIGNEE, ""), no_destination, (before, IMPORTER + before)), SIDES)
    assert imported.problems == ()
    content = imported.payload["content"]
    assert (content["consignee"], content["destination"]) == ("Ili Grain", "CN")
    assert "consignee.name is the importer: the document names no other consignee" in imported.notes
    assert any("the importer's country" in note for note in imported.notes)


def test_a_named_consignee_takes_precedence_over_the_importer() -> None:
    imported = import_wco(lodged(("<Consignment>", IMPORTER + "<Consignment>")), SIDES)
    assert imported.payload["content"]["consignee"] == "Tacheng Flour Mill"
    assert not any("importer" in note for note in imported.notes)


def test_conflicting_consignees_or_references_are_never_resolved_by_guessing() -> None:
    other = "<PreviousDocument><ID>OTHER</ID><TypeCode>DCR</TypeCode></PreviousDocument></GoodsShipment>"
    assert any("expected one UCR, got 2" in one for one in problems_of(("</GoodsShipment>", other)))
    twice = "<Consignee><Name>Another</Name></Consignee><Consignment>"
    assert any("expected one Consignee, got 2" in one for one in problems_of(("<Consignment>", twice)))


def test_the_consignment_s_own_reference_comes_before_that_of_the_trader() -> None:
    def subject(inside: str) -> str:
        return import_wco(lodged(("<PreviousDocument>", f"<UCR>{inside}</UCR><PreviousDocument>")), SIDES).subject

    assert subject("<ID>UCR-1</ID><TraderAssignedReferenceID>ORDER-7</TraderAssignedReferenceID>") == "UCR-1"
    assert subject("<ID>UCR-1</ID>") == "UCR-1"
    assert subject("<ID> </ID>") == "KZ-AGRO-2026/77"


def test_the_user_must_give_both_authorities() -> None:
    assert problems_of(given=ImportOptions()) == [
        "home: expected the name of an authority, such as kz-kgd, got none",
        "partner: expected the name of an authority, such as kz-kgd, got none",
    ]
    assert problems_of(given=ImportOptions(home="KZ-KGD", partner="cn-gacc ")) == [
        "home: expected the name of an authority, such as kz-kgd, got 'KZ-KGD'",
        "partner: expected the name of an authority, such as kz-kgd, got 'cn-gacc '",
    ]
    assert problems_of(given=ImportOptions(home="kz-kgd", partner="cn-gacc", fields={"partner": "kz-kgd"})) == [
        "partner: expected another authority than home, got kz-kgd twice"
    ]
    carried = import_wco(lodged(), ImportOptions(home="a", partner="b", carrier="kz/carrier/steppe"))
    assert carried.payload["carrier"] == "kz/carrier/steppe"


def test_an_override_replaces_an_invalid_value_and_both_are_reported() -> None:
    fields = {"content": {"containers": [], "goods": {"1": {"description": "Wheat"}}}}
    imported = import_wco(
        lodged(("CSQU3054383", "bad"), ("Wheat, in bulk", " ")),
        ImportOptions(home="kz-kgd", partner="cn-gacc", fields=fields),
    )
    assert imported.problems == ()
    assert imported.payload["content"]["containers"] == []
    assert imported.payload["content"]["goods"][0]["description"] == "Wheat"
    assert fate_of(imported, "GoodsShipment/Consignment/TransportEquipment/ID") == (
        Handling.NOWHERE,
        "replaced by a value that was given with the import",
    )
    assert "content.containers: given with the import" in imported.notes


@pytest.mark.parametrize(
    "fields",
    [
        {"content": {"goods": {"2": {"hs": "100190"}}}},
        {"content": {"goods": {"0": {"hs": "100190"}}}},
        {"content": {"goods": {"x": {}}}},
        {"content": {"goods": {"1": 5}}},
        {"content": {"colour": "red"}},
        {"colour": "red"},
        {"content": {"goods": "none"}},
        {"content": {"gross_mass_g": True}},
    ],
    ids=str,
)
def test_fields_that_do_not_fit_are_a_problem(fields: dict[str, Any]) -> None:
    assert not import_wco(lodged(), ImportOptions(home="kz-kgd", partner="cn-gacc", fields=fields)).ready


def test_a_document_is_kept_with_the_hash_of_its_file_and_otherwise_without() -> None:
    sha256 = bytes(range(32))
    with_file = import_wco(lodged(), ImportOptions(home="kz-kgd", partner="cn-gacc", documents={"PH-77": sha256}))
    assert with_file.payload["content"]["documents"] == [
        {"kind": "N851", "number": "PH-77", "sha256": sha256, "certificate": "phytosanitary"}
    ]
    assert with_file.as_dict()["payload"]["content"]["documents"][0]["sha256"] == {"hex": sha256.hex()}
    without = import_wco(lodged(), SIDES)
    assert "sha256" not in without.payload["content"]["documents"][0]
    unknown = import_wco(lodged(), ImportOptions(home="kz-kgd", partner="cn-gacc", documents={"PH-78": sha256}))
    assert [problem.field for problem in unknown.problems] == ["documents"]


REASON = (
    "<AdditionalInformation><StatementDescription>Twice sent</StatementDescription>"
    "<StatementTypeCode>AES</StatementTypeCode></AdditionalInformation>"
)


def test_a_request_to_invalidate_needs_the_ucr_of_the_number_it_names() -> None:
    raw = request("INV", REASON)
    (problem,) = import_wco(raw, ImportOptions()).problems
    assert problem.message == "expected a UCR, got none: give the UCR of the declaration of number 19GBCKKCQSXV2FGVA8"
    imported = import_wco(raw, ImportOptions(ucr="KZ-AGRO-2026/77"))
    assert (imported.kind, imported.subject, imported.payload) == (
        INVALIDATE,
        "KZ-AGRO-2026/77",
        {"reason": "Twice sent"},
    )
    validate_payload(imported.kind, imported.payload)


def test_a_reason_code_is_the_fallback_for_a_missing_reason_text() -> None:
    raw = request("INV", "<Amendment><ChangeReasonCode>1</ChangeReasonCode></Amendment>")
    assert import_wco(raw, ImportOptions(ucr="X")).payload == {"reason": "reason code 1"}
    assert not import_wco(request("INV", ""), ImportOptions(ucr="X")).ready


def test_an_amendment_carries_the_whole_content() -> None:
    for function in ("4", "5"):
        raw = lodged(("<FunctionCode>9</FunctionCode>", f"<FunctionCode>{function}</FunctionCode>{REASON}"))
        imported = import_wco(raw, ImportOptions())
        assert (imported.kind, imported.problems) == (AMEND, ())
        assert imported.payload["reason"] == "Twice sent"
        validate_payload(imported.kind, imported.payload)
    exporter = "<Exporter><ID>KZ990000000001</ID></Exporter>"
    corrected = import_wco(request("COR", exporter + REASON + SHIPMENT), ImportOptions())
    assert corrected.problems == ()
    assert corrected.payload["content"]["consignor"] == "KZ990000000001"
    partial = import_wco(request("COR", REASON), ImportOptions(ucr="X"))
    assert partial.problems[0].message == "expected a GoodsShipment with the complete content, got none"


POINTER = (
    "<Amendment><ChangeReasonCode>32</ChangeReasonCode><Pointer><SequenceNumeric>{}</SequenceNumeric>"
    "<DocumentSectionCode>68A</DocumentSectionCode></Pointer></Amendment>"
)


@pytest.mark.parametrize(
    ("pointed", "shipment", "says"),
    [
        (
            2,
            SHIPMENT.replace(ITEM, ITEM.replace("<SequenceNumeric>1<", "<SequenceNumeric>2<")),
            "got item 2 without item 1",
        ),
        (2, SHIPMENT, "got item 1 without item 2"),
        (1, SHIPMENT, "does not say how many items there are: expected a GoodsItemQuantity"),
    ],
)
def test_an_amendment_with_only_the_item_that_changes_is_not_taken_for_the_whole(
    pointed: int, shipment: str, says: str
) -> None:
    exporter = "<Exporter><ID>KZ990000000001</ID></Exporter>"
    part = import_wco(request("COR", exporter + REASON + POINTER.format(pointed) + shipment), ImportOptions())
    assert any(problem.field == "items" and says in problem.message for problem in part.problems)
    quantity = "<GoodsItemQuantity>1</GoodsItemQuantity>"
    whole = import_wco(request("COR", quantity + exporter + REASON + POINTER.format(1) + SHIPMENT), ImportOptions())
    assert whole.problems == ()


def test_a_request_of_an_unknown_type_is_a_problem() -> None:
    assert not import_wco(request("QRY", REASON), ImportOptions(ucr="X")).ready


@pytest.mark.parametrize(
    "raw",
    [
        LODGED.replace("Declaration>", "Response>").encode(),
        LODGED[: LODGED.index("<md:W")].encode() + b"</md:MetaData>",
    ],
)
def test_a_document_without_a_declaration_is_refused(raw: bytes) -> None:
    with pytest.raises(FormatError, match="expected one Declaration"):
        import_wco(raw, SIDES)


@given(st.sets(st.integers(0, LODGED.count("\n") - 1)))
def test_every_leaf_has_one_disposition_whichever_lines_are_missing(missing: set[int]) -> None:
    lines = [line for number, line in enumerate(LODGED.split("\n")) if number not in missing]
    raw = "\n".join(lines).encode()
    try:
        imported = import_wco(raw, SIDES)
    except FormatError:
        return
    assert sum(imported.counts.values()) == leaves_counted_otherwise(raw)
    if imported.ready:
        validate_payload(imported.kind, imported.payload)


def test_no_pattern_appears_twice_in_the_table() -> None:
    patterns = [row.pattern for row in ROWS]
    assert len(set(patterns)) == len(patterns)


# What the samples lack for a declaration of ours, and what a declarant would add.
LACKING: dict[str, Any] = {
    "content": {
        "containers": ["CSQU3054383"],
        "gross_mass_g": 1_000_000_000,
        "consignee": "A consignee",
        "goods": [{"hs": "460219", "description": "Given by the declarant", "mass_g": 5000}],
    }
}


@pytest.mark.reference_data
class TestThePublishedSamples:
    def test_there_are_twenty_samples(self) -> None:
        assert len(SAMPLES) == 20

    @pytest.mark.parametrize("path", SAMPLES, ids=lambda path: path.stem)
    def test_each_is_imported_with_a_report_of_each_leaf(self, path: Path) -> None:
        raw = path.read_bytes().replace(UNCLOSED, CLOSED)
        imported = import_wco(raw, SIDES)
        assert imported.kind == (INVALIDATE if path.stem.endswith("Cancellation") else LODGE)
        assert sum(imported.counts.values()) == len(imported.values) == leaves_counted_otherwise(raw)
        for leaf in imported.values:
            row = row_of(pattern_of(leaf))
            assert row is not None, f"no row for {pattern_of(leaf)}"
            assert VOCABULARY.word_for(leaf) in (row.fate, Handling.NOWHERE, Handling.FAULT), leaf
            assert leaf.to or leaf.why, leaf

    @pytest.mark.parametrize("path", SAMPLES, ids=lambda path: path.stem)
    def test_each_is_ready_to_sign_once_what_it_lacks_is_given(self, path: Path) -> None:
        raw = path.read_bytes().replace(UNCLOSED, CLOSED)
        cancellation = path.stem.endswith("Cancellation")
        given = ImportOptions(
            home="kz-kgd", partner="cn-gacc", ucr="U-1" if cancellation else "", fields={} if cancellation else LACKING
        )
        imported = import_wco(raw, given)
        assert imported.problems == ()
        validate_payload(imported.kind, imported.payload)

    def test_the_malformed_sample_is_refused_and_the_open_comment_is_named(self) -> None:
        (path,) = [path for path in SAMPLES if UNCLOSED in path.read_bytes()]
        with pytest.raises(FormatError, match="the comment that begins in line 65 is not closed"):
            import_wco(path.read_bytes(), SIDES)


@pytest.mark.parametrize(("written", "number"), [("3481", "3481"), ("12", "0012"), ("UN 1202", "1202")])
def test_dangerous_goods_are_taken_with_their_un_number(written: str, number: str) -> None:
    named = f"<DangerousGoods><UNDGID>{written}</UNDGID></DangerousGoods>"
    for times in (1, 2):
        assert content_of(("<GoodsMeasure>", f"{named * times}<GoodsMeasure>"))["goods"][0]["dangerous"] == {
            "un": number
        }


@pytest.mark.parametrize(
    ("numbers", "says"),
    [(("0",), "there is no UN 0000: leave the element out"), (("1202", "1203"), "one UN number, got 1202 and 1203")],
)
def test_an_invalid_un_number_does_not_mark_goods_as_dangerous(numbers: tuple[str, ...], says: str) -> None:
    named = "".join(f"<DangerousGoods><UNDGID>{each}</UNDGID></DangerousGoods>" for each in numbers)
    (problem,) = problems_of(("<GoodsMeasure>", f"{named}<GoodsMeasure>"))
    assert says in problem


def test_decomposed_letters_are_composed() -> None:
    decomposed = unicodedata.normalize("NFD", "Пшеница твёрдой породы")
    assert content_of(("Wheat, in bulk", decomposed))["goods"][0]["description"] == "Пшеница твёрдой породы"


def test_a_field_can_be_set_by_the_name_that_its_problem_has() -> None:
    raw = lodged(("<Name>Astyk Agro</Name>", ""), ("24500.125", "heavy"), ("KZ-AGRO-2026/77", "KZ-agro"))
    assert {each.field for each in import_wco(raw).problems} == {"consignor.name", "items[0].net_mass_kg", "subject"}
    given = {"consignor.name": "Astyk Agro", "items[0].net_mass_kg": "24500.125", "ucr": "KZ-AGRO-2026/77"}
    corrected = import_wco(raw, replace(SIDES, overrides=given))
    assert (corrected.problems, corrected.subject) == ((), "KZ-AGRO-2026/77")
    assert corrected.payload == import_wco(lodged()).payload


def test_no_ucr_is_derived_for_a_document_without_one() -> None:
    imported = import_wco(lodged(("<TypeCode>DCR", "<TypeCode>MCR")), replace(SIDES, ucr_secret=bytes(32)))
    assert (imported.ready, imported.subject, imported.earlier_subjects) == (False, "", ())


def test_a_reason_makes_a_lodging_an_amendment_but_not_a_request_to_invalidate() -> None:
    amending = ImportOptions(ucr="X", amendment_reason="weighed again")
    imported = import_wco(lodged(), amending)
    assert (imported.ready, imported.kind) == (True, AMEND)
    assert imported.payload == {"reason": "weighed again", "content": content_of()}
    with pytest.raises(FormatError, match="got a request to invalidate"):
        import_wco(request("INV", REASON), amending)
