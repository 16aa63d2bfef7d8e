"""Headings, titles, merged cells, totals and sheets, as people lay them out."""

from decimal import Decimal

import pytest

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.model import Declaration, Item, Money, Quantity
from comity._api.documents.formats.report import ValueDisposition
from tests.support.formats.sheets import (
    BEEF,
    GOODS,
    HEADINGS,
    WHEAT,
    as_csv,
    as_xlsx,
    changed,
    only_problem,
    read,
    read_cleanly,
)

EXPECTED = Declaration(
    items=[
        Item(
            "Wheat", hs="1001990000", net_mass_kg=24500, gross_mass_kg=24600,
            quantities=[Quantity(490, "XBG", "commercial")], value=Money(Decimal("7200.5"), "USD"),
        ),
        Item(
            "Beef", hs="0202309000", net_mass_kg=Decimal("1000.25"), gross_mass_kg=1050,
            quantities=[Quantity(40, "XCT", "commercial")], value=Money(4100, "USD"),
        ),
    ],
    net_mass_kg=Decimal("25500.25"), gross_mass_kg=25650, value=Money(Decimal("11300.5"), "USD"),
)  # fmt: skip
RUSSIAN = ["№ п/п", "Наименование товара", "Код ТН ВЭД", "Кол-во", "Ед. изм.", "Вес нетто, кг", "Вес брутто, кг"]
RUSSIAN += ["Стоимость, долл. США"]
CHINESE = ["序号", "商品名称", "商品编码", "数量", "单位", "净重（千克）", "毛重KG", "金额(美元)"]
SHORT = ["S/N", "COMMODITY", "H.S. CODE", "Q'TY", "UOM", "N.W.(KGS)", "G/W (KGS)", "TOTAL (US$)"]
SNAKE = ["line", "item_name", "hs_code", "quantity", "unit", "net_weight_kg", "gross_weight_kg", "value_usd"]
GROUPED = [
    ["No.", "Description", "HS code", "Qty", "Unit", "Weight, kg", None, "Amount"],
    [None, None, None, None, None, "net", "gross", "USD"],
]
TOTAL = [None, "Total", None, 530, None, 25500.25, 25650, 11300.5]
LAYOUTS = {
    "plain": GOODS,
    "russian": [RUSSIAN, WHEAT, BEEF],
    "chinese": [CHINESE, WHEAT, BEEF],
    "abbreviated": [SHORT, WHEAT, BEEF],
    "from a program": [SNAKE, WHEAT, BEEF],
    "two languages in a cell": [[f"{a}\n{b}" for a, b in zip(SHORT, CHINESE, strict=True)], WHEAT, BEEF],
    "two heading rows": [HEADINGS, CHINESE, WHEAT, BEEF],
    "grouped headings": [*GROUPED, WHEAT, BEEF],
    "group above the headings": [
        [None] * 5 + ["Weight, kg"],
        [*HEADINGS[:5], "Net", "Gross", HEADINGS[7]],
        WHEAT,
        BEEF,
    ],
    "titles": [["INVOICE, in USD"], [], ["Contract:", "7"], ["Made for export"], [], *GOODS],
    "currency above": [["Currency:", "USD"], [*HEADINGS[:7], "Amount"], WHEAT, BEEF],
    "numbered columns": [RUSSIAN, list(range(1, 9)), WHEAT, BEEF],
    "empty rows and columns": [[None, None, *row] for row in ([], HEADINGS, [], WHEAT, [], BEEF)],
    "another order": [row[::-1] for row in GOODS],
    "headings on each page": [HEADINGS, WHEAT, HEADINGS, BEEF],
    "total": [*GOODS, TOTAL],
    "total without a label": [*GOODS, changed(TOTAL, "Description", None)],
    "subtotals": [HEADINGS, WHEAT, ["小计", *[None] * 6, 7200.5], BEEF, ["小计", *[None] * 6, 4100], TOTAL],
    "total above the items": [HEADINGS, TOTAL, WHEAT, BEEF],
    "unused rows of a template": [*GOODS, [3, None, None, 0, None, 0, 0, "0.00"], [4, *[None] * 6, 0], TOTAL],
    "labels below": [*GOODS, [], [None, "Gross weight:", None, "25650 kg"]],
    "signatures": [*GOODS, TOTAL, [None, "Director", None, "A. Nur"], ["Всего наименований 2, на сумму 11 300,50"]],
}


@pytest.mark.parametrize("save", [as_csv, as_xlsx])
@pytest.mark.parametrize("layout", LAYOUTS)
def test_every_layout_gives_the_same_goods_and_reports_every_cell(layout, save):
    declaration, report = read(save(LAYOUTS[layout]))
    assert (report.problems, report.warnings) == ([], [])
    assert declaration == EXPECTED
    assert len(report.values) == sum(cell is not None for row in LAYOUTS[layout] for cell in row)
    assert all(value.to or value.why for value in report.values)


@pytest.mark.parametrize(("headings", "separator"), [(RUSSIAN, ";"), (CHINESE, ","), (RUSSIAN, "\t"), (CHINESE, "|")])
def test_the_separator_follows_from_the_headings(headings, separator):
    assert read_cleanly(as_csv([headings, WHEAT, BEEF], separator)) == EXPECTED


def test_merged_headings_are_read():
    assert read_cleanly(as_xlsx([*GROUPED, WHEAT, BEEF], merged=["F1:G1", "B1:B2", "C1:C2"])) == EXPECTED


def test_a_merged_code_applies_to_each_item_but_a_merged_mass_counts_once():
    declaration, report = read(as_xlsx(GOODS, merged=["C2:C3", "G2:G3"]))
    assert [(item.hs, item.gross_mass_kg) for item in declaration.items] == [("1001990000", None)] * 2
    assert declaration.gross_mass_kg == 24600
    assert report.warnings == ["Goods!G2: several items share this merged cell, so it counts in the total only"]


def test_a_missing_gross_mass_is_refused_unless_a_total_confirms_the_sum():
    rows = [HEADINGS, WHEAT, changed(BEEF, "Gross weight (kg)", None)]
    assert only_problem(as_csv(rows)).startswith("G3: gross_mass_kg: expected a gross mass")
    assert read_cleanly(as_csv([*rows, changed(TOTAL, "Gross weight (kg)", 24600)])).gross_mass_kg == 24600


def test_a_mass_that_only_the_total_row_has_is_that_of_the_whole():
    rows = [HEADINGS, *(changed(row, "Gross weight (kg)", None) for row in (WHEAT, BEEF)), TOTAL]
    assert read_cleanly(as_xlsx(rows)).gross_mass_kg == 25650


def test_a_wrong_total_is_refused_and_can_be_skipped():
    data = as_xlsx([*GOODS, changed(TOTAL, "Amount, USD", 11400.5)])
    assert only_problem(data).startswith("Goods!H4: expected the total of the items, 11300.5, got 11400.5")
    assert read_cleanly(data, skip_rows=[4]) == EXPECTED


def test_an_item_without_a_description_is_not_taken_for_a_total():
    assert (
        "A4: check row 4 (3), marked “an item”" in read(as_csv([*GOODS, [3, *[None] * 6, 99]]))[1].questions[0].message
    )


def test_goods_whose_name_begins_with_total_are_an_item():
    rows = [["No.", "Description", "Qty, pcs"], [1, "Tripod", 1], [2, "Total station", 1]]
    assert [item.description for item in read_cleanly(as_csv(rows)).items] == ["Tripod", "Total station"]


def test_a_first_row_whose_name_begins_with_total_is_an_item():
    assert len(read_cleanly(as_csv([["Description", "Qty, pcs"], ["Total station", 2], ["Tripod", 1]])).items) == 2


def test_a_total_above_the_items_is_checked_too():
    assert only_problem(as_csv([HEADINGS, changed(TOTAL, "Qty", 531), WHEAT, BEEF])).startswith(
        "D2: expected the total"
    )


def test_a_total_in_an_unknown_language_is_asked_about():
    rows = [["Description", "Qty, pcs", "Amount, USD"], ["Tea", 2, 10], ["Rice", 1, 3], ["Gesamt", 3, 13]]
    assert only_problem(as_csv(rows)).endswith("A4: check row 4 (Gesamt), marked “a total”")


def test_a_second_table_with_other_columns_is_not_read_as_more_items():
    data = as_csv([*GOODS, [], [None, "Description", "Net kg", "Gross kg"], [None, "Wheat", 5, 6]])
    assert "B5: another table begins here" in only_problem(data)
    assert read_cleanly(data, confirm="yes") == EXPECTED


def test_a_charge_below_the_total_is_no_item_and_is_pointed_out():
    rows = [*GOODS, TOTAL, [None, "Freight", *[None] * 5, 400], [None, "Total with freight", *[None] * 5, 11700.5]]
    declaration, report = read(as_csv(rows))
    assert (declaration, report.problems) == (EXPECTED, [])
    assert report.warnings == ["H5: this amount belongs to no item, and is not part of the declared value"]


def test_a_hidden_row_is_read_with_a_warning():
    declaration, report = read(as_xlsx(GOODS, edit=lambda book: book["Goods"].row_dimensions.group(3, hidden=True)))
    assert declaration == EXPECTED
    assert report.warnings[0].startswith("Goods!B3: the row is hidden")


def test_the_total_column_is_preferred_and_a_mass_per_unit_is_not_read():
    rows = [["Description", "Net weight per unit, kg", "N.W./CTN (kg)", "Total N.W., kg"], ["Tea", 1, 5, 20]]
    assert read_cleanly(as_csv(rows)).items[0].net_mass_kg == 20


def test_two_columns_that_match_equally_are_refused_until_the_mapping_chooses():
    data = as_csv(
        [["Наименование", "Стоимость без НДС, тг", "Сумма НДС", "Стоимость с НДС, тг"], ["Чай", 100, 12, 112]]
    )
    assert "B1: columns B (Стоимость без НДС, тг) and D (Стоимость с НДС, тг) could each" in only_problem(data)
    for choice in ("B", "стоимость без ндс, тг"):
        assert read_cleanly(data, columns={"value": choice}).value == Money(100, "KZT")


def test_a_separator_inside_a_value_is_not_allowed_to_shift_columns():
    problems = read(b"Description,Packages,Net kg\nTea,5,12,5\n")[1].problems
    assert str(problems[0]).startswith("row 2: expected 3 fields as in the headings, got 4")


def columns(rows, *numbers):
    return [[row[number] for number in numbers] for row in rows]


def test_an_invoice_and_its_packing_list_are_combined():
    data = as_xlsx(columns(GOODS, 1, 2, 3, 4, 7), Packing=columns(GOODS, 1, 3, 4, 5, 6), Notes=[["Call first"]])
    declaration, report = read(data)
    assert (declaration, report.problems) == (EXPECTED, [])
    assert report.warnings == ["the sheet 'Notes' is not read"]
    assert [each.fate for each in report.values if each.path == "Notes!A1"] == [ValueDisposition.NOT_CARRIED]


def test_sheets_that_contradict_each_other_are_refused():
    data = as_xlsx(GOODS, Packing=[HEADINGS, changed(WHEAT, "Qty", 491), BEEF])
    assert only_problem(data, sheets="same").endswith("Wheat: 490 XBG / 491 XBG")


def test_of_sheets_with_different_items_one_must_be_chosen():
    data = as_xlsx([HEADINGS, WHEAT], March=GOODS)
    assert "is 'Beef' (40 XCT)" in read(data, sheets="same")[1].questions[0].message
    assert read_cleanly(data, sheet="march") == EXPECTED
    with pytest.raises(FormatError, match="expected the sheet 'April', got 'Goods', 'March'"):
        read(data, sheet="April")
