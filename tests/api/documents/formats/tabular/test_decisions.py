"""Files that invite a wrong figure: each gives the right one, or a question whose answer does. Model-written."""

import re

import pytest

from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.enrolment_list import read_enrolment_list
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.importing import ImportOptions, import_file
from comity._api.documents.formats.interface import InputFile
from comity._api.documents.formats.tabular.mapping import ColumnMapping
from comity._api.documents.formats.tabular.units import Names
from tests.support.formats.r055 import wheat
from tests.support.formats.sheets import (
    as_csv,
    as_xlsx,
    doubts_of,
    figures_of,
    imported,
    rows_of,
    totals_of,
)

FLOUR = "Наименование;Кол-во, т;Сумма, USD;Брутто, кг\nМука;20;7000;20100\n"
PALLETS = "№;Наименование;Код ТН ВЭД;Мест;Общий вес брутто, кг\n1;Мука;1101001500;20;1025\n2;;;20;1025\n3;;;20;1025\n"
TWO = "Description;Net weight, kg;Gross weight, kg\nKettle;700;750\nToaster;200;250\n"
INVOICE = "Наименование;Кол-во, шт;Сумма, USD\nЧайник электрический;600;3000\nТостер;200;1600\n"
ONE_FLOUR = {"items": "1", "gross_mass": "20100 kg", "value": "7000 USD"}

# The file, and its totals.
READY = {
    "a numbered item with a price that equals the others": (
        "No.;Goods;Qty, pcs;Price;Amount, USD;G.W. (kg)\n1;Tea;2;5;10;5\n2;Rice;2;5;10;5\n3;Salt;4;5;20;10",
        {"items": "3"},
    ),
    "T for total, with a unit": ("Goods;T.N.W(KGS);T.G.W(KGS)\nKettle;540;610", {"gross_mass": "610 kg"}),
    "carton and line masses": (
        "Goods;CTNS;N.W.(KG);G.W.(KG);TTL N.W.(KG);TTL G.W.\nKettle;50;10.8;12.2;540;610",
        {"net_mass": "540 kg", "gross_mass": "610 kg"},
    ),
    "an unknown heading that is a product": (
        "\ufeffGoods;CTNS;G.W./CTN (kg);Σ\nKettle;50;12.2;610",
        {"gross_mass": "610 kg"},
    ),
    "equal pallets that a total confirms": (PALLETS + ";Итого;;60;3075", {"items": "3", "gross_mass": "3075 kg"}),
    **{
        f"the total {label}": (f"{FLOUR}{label};20;7000;20100", ONE_FLOUR)
        for label in re.split(
            ",", "Общая сумма,TTL,Invoice total,G.TOTAL,FOB TOTAL,SAY TOTAL,Сумма,Общий вес,Жалпы,总数,汇总"
        )
    },
    "a total in the column of articles": (
        "S/N;Part Number;Goods;Qty;Unit;Amount (USD);G.W. (kg)\n1;K;Kettle;6;pcs;30;7\n2;T;Toaster;2;pcs;16;3\n"
        ";TTL:;;8;;46;10",
        {"items": "2", "value": "46 USD"},
    ),
    "freight": (f"{FLOUR}Freight;;1200;\nTOTAL;20;8200;20100", ONE_FLOUR),
    "a discount": (f"{FLOUR}Subtotal;;7000;\nDiscount;;-200;\nTOTAL;20;6800;20100", ONE_FLOUR),
    "a discount without a minus": (f"{FLOUR}Скидка 2%;;140;\nTOTAL;20;6860;20100", ONE_FLOUR),
    "a total price": (
        "Товар;Кол-во, шт;Цена, USD;Общая цена, USD;Брутто, кг\nЧайник;600;5;3000;610",
        {"value": "3000 USD"},
    ),
    "two prices": (
        "Goods;Qty (pcs);Unit price (CIF USD);Amount (USD);G.W. (kg);FOB unit price\nKettle;600;5;3000;610;4.8",
        {"value": "3000 USD"},
    ),
    "a total with pallets": (f"{TWO}Итого;900;1000\nИтого с паллетами;900;1120", {"gross_mass": "1120 kg"}),
    "a row of pallets": (f"{TWO}Pallets;;120\nTotal;900;1120", {"items": "2", "gross_mass": "1120 kg"}),
    "a unit beside the mass": ("Goods;Gross weight;\nWheat;24.5;t", {"gross_mass": "24500 kg"}),
}
# The file, the key of an answer, and for each answer a total that it gives.
ASKED = {
    "prices that are added up": (
        "Goods;Qty, pcs;Price, USD\nTea;2;10\nRice;3;20\nTotal;5;30",
        "headings.Price, USD",
        {"value": "value 30 USD", "unit_price": "value none", "none": "value none"},
    ),
    "a value under another name": (
        "Goods;Qty, pcs;Order value USD\nTea;2;4",
        "headings.#C",
        {"value": "4 USD", "none": "value none"},
    ),
    "an item without a code that equals the others": (
        "Goods;HS code;Qty, pcs;G.W. (kg)\nSmall;090210;1;5\nMedium;090210;2;10\nLarge;;3;15",
        "rows.Large",
        {"item": "30 kg", "total": "15 kg", "skip": "15 kg"},
    ),
    "goods named like a total": (
        "Goods;Qty, pcs;G.W. (kg)\nTripod;1;5\nTotal station;1;5",
        "rows.Total station",
        {"item": "10 kg", "total": "5 kg", "skip": "5 kg"},
    ),
    "T.G.W.": ("Goods;T.G.W.\nKettle;6\nToaster;3\nTOTAL;9", "mass_unit", {"kg": "9 kg", "t": "9000 kg"}),
    "G.Weight": ("品名;毛重 G.Weight\n电水壶;20", "mass_unit", {"kg": "20 kg", "t": "20000 kg"}),
    "equal pallets": (PALLETS, "rows.#3-4", {"item": "3075 kg", "total": "1025 kg", "skip": "1025 kg"}),
    "an unknown total": (
        f"{FLOUR}Gesamt;20;7000;20100",
        "rows.Gesamt",
        {"item": "14000 USD", "total": "7000 USD", "skip": "7000 USD"},
    ),
    "an unknown charge": (
        f"{FLOUR}Комиссия;;50;",
        "rows.Комиссия",
        {"item": "7050 USD", "charge": "7000 USD", "skip": "7000 USD"},
    ),
    "a larger gross total": (
        f"{TWO}Total;900;1120",
        "rows.Total",
        {"total_with_tare": "1120 kg", "item": "2120 kg", "skip": "1000 kg"},
    ),
    "a bare weight": (
        "Goods;HS code;Weight, kg\nTea;090210;5",
        "headings.Weight, kg",
        {"net_mass": "net_mass 5 kg", "gross_mass": "gross_mass 5 kg", "none": "gross_mass none"},
    ),
    "a mass beside a count per carton": (
        "Goods;PCS/CTN;CTNS;G.W. (kg)\nKettle;12;50;12.2",
        "multiply.gross_mass",
        {"none": "12.2 kg", "packages": "610 kg"},
    ),
}


@pytest.mark.parametrize("name", READY)
def test_an_ordinary_file_needs_no_question(name):
    text, expected = READY[name]
    result = imported(text.encode())
    assert (result.problems, result.questions) == ((), ())
    assert totals_of(result).items() >= expected.items()


@pytest.mark.parametrize("name", ASKED)
def test_a_doubt_stops_the_import_and_each_answer_gives_its_total(name):
    text, key, expected = ASKED[name]
    result = imported(text.encode())
    assert (result.ready, len(result.questions)) == (False, 1)
    for answer, total in expected.items():
        answered = imported(text.encode(), {key: answer})
        assert answered.questions == ()
        assert re.search(rf"\b{total}\b", figures_of(answered))


def test_the_last_subtotal_is_not_taken_for_the_mass_of_the_whole():
    text = "Goods;Qty, pcs;G.W. (kg)\nTea;2;\nSubtotal;2;10\nRice;3;\nSubtotal;3;15"
    assert "only subtotals, which add up to 25" in imported(text.encode()).problems[0].message
    assert totals_of(imported(f"{text}\nTotal;5;25".encode()))["gross_mass"] == "25 kg"


def test_a_total_does_not_confirm_the_mass_of_an_item_below_it():
    (problem,) = imported(b"Goods;Qty, pcs;G.W. (kg)\nTea;2;5\nTotal;2;5\nRice;3;").problems
    assert problem.message.startswith("expected a gross mass")


@pytest.mark.parametrize("answer", ["rows.#3", "rows.Total Quartz oil"])
def test_goods_whose_name_begins_like_a_total_are_asked_about_like_any_other(answer):
    sheet = b"Goods;Packages;G.W. (kg)\nPump;1;200\nTotal Quartz oil;40;20"

    assert doubts_of(imported(sheet, {answer: "item"}))


def test_all_doubts_come_in_one_confirmation():
    text = "Goods;Qty;Amount, USD;Total, USD;G.W.;Menge\nTea;2;10;11;5;7\nRice;1;3;4;6;9\nGesamt;3;13;15;11;16"
    assert {each.path for each in doubts_of(imported(text.encode()))} == {"C1", "F1", "A4"}


def test_a_hidden_column_never_beats_a_visible_one_and_is_not_read_unasked():
    def hide(book):
        book["Goods"].column_dimensions["C"].hidden = True

    rows = rows_of("Goods;G.W. (kg);采购总价(元);Amount (USD)\nKettle;610;15000;3000")
    assert totals_of(imported(as_xlsx(rows, edit=hide)))["value"] == "3000 USD"
    assert "C (采购总价(元)) and D (Amount (USD))" in imported(as_xlsx(rows)).questions[0].message
    assert doubts_of(imported(as_xlsx([row[:3] for row in rows], edit=hide)))[0].path == "Goods!C1"


def quantities(result):
    assert result.problems == ()
    return [[f"{q['amount']} {q['unit']}" for q in item["quantities"]] for item in result.payload["content"]["goods"]]


def test_an_amount_of_pieces_is_the_quantity():
    text = "Товар;Кол-во, шт / Amount, pcs;Цена / Price, USD;Сумма / Total, USD;Брутто, кг\nЧайник;600;5;3000;610"
    assert quantities(imported(text.encode())) == [["600 H87"]]


def test_units_and_currencies_under_a_merged_heading_are_read():
    rows = rows_of(
        "商品名称;数量 Quantity;;总金额 Amount;;毛重(千克)\n电水壶;600;个;USD;3000;610\n涤纶布;2000;米;USD;1600;300"
    )
    result = imported(as_xlsx(rows, merged=["B1:C1", "D1:E1"]), {"unit": "pcs"})
    assert (quantities(result), totals_of(result)["value"]) == ([["600 H87"], ["2000 MTR"]], "4600 USD")


@pytest.mark.parametrize("merged", [(), ("A2:A3", "D2:D3", "A4:A5", "D4:D5")])
def test_a_second_unit_on_its_own_row_belongs_to_the_item_above(merged):
    rows = rows_of("商品名称;数量;单位;毛重(千克)\n电水壶;600;个;610\n;540;千克;\n烤面包机;200;个;300\n;260;千克;")
    result = imported(as_xlsx(rows, merged=merged))
    assert quantities(result) == [["600 H87", "540 KGM"], ["200 H87", "260 KGM"]]
    assert totals_of(result)["gross_mass"] == "910 kg"


def test_cells_in_two_languages_are_read_if_both_agree():
    text = "Goods;Origin;Qty;Unit;G.W. (kg)\nKettle;Китай/China;600;шт./pcs;610\nToaster;Made in China;200;796;300"
    result = imported(text.encode())
    assert quantities(result) == [["600 H87"], ["200 H87"]]
    assert {item["origin"] for item in result.payload["content"]["goods"]} == {"CN"}
    assert len(imported(text.replace("Китай", "Казахстан").replace("шт.", "кг").encode()).problems) == 2


@pytest.mark.parametrize(
    ("cell", "origin"),
    [("pe", "PE"), ("UK", "GB"), ("EU", "EU"), ("NA", "NA"), ("N. A.", None), ("PC", None), ("SU", None)],
)
def test_two_letters_are_an_origin_only_if_they_are_a_countrys_code(cell, origin):
    result = imported(f"Goods;Origin;G.W. (kg)\nKettle;{cell};610".encode())
    if origin is None:
        assert ["expected a country" in str(each) for each in result.problems] == [True]
    else:
        assert [item["origin"] for item in result.payload["content"]["goods"]] == [origin]


def test_an_operators_own_spellings_need_not_list_the_codes(tmp_path):
    (tmp_path / "sheet-countries.csv").write_text("code,standard\nperu,PE\n")
    names = Names(ColumnMapping(), CodeTables(tmp_path))
    assert [names.country(cell) for cell in ("Peru", "DE", "SU")] == ["PE", "DE", ""]


def test_thirds_are_not_refused_for_their_rounding():
    rows = [
        ["Goods", "Net weight (kg)", "Gross weight (kg)"],
        *[["Bar", 2000 / 3, 2000 / 3]] * 3,
        ["Total", 2000, 2000],
    ]
    result = imported(as_xlsx(rows))
    assert (result.problems, totals_of(result)["gross_mass"]) == ((), "2000 kg")


def test_a_sum_says_if_it_covers_only_some_items():
    result = imported(TWO.replace("Kettle;700", "Kettle;").encode())
    assert [each.sum_of_items for each in result.totals[2:4]] == ["200 kg (1/2)", "1000 kg"]


def test_control_totals_show_the_payload_beside_the_items_and_the_file():
    result = imported(READY["freight"][0].encode())
    assert result.as_dict()["totals"][4] == {
        "name": "value", "declared": "7000 USD", "sum_of_items": "7000 USD", "stated": "8200 USD"
    }  # fmt: skip
    corrected = import_file(InputFile(wheat()), ImportOptions(overrides={"gross_mass_kg": "40000"}))
    assert (corrected.totals[3].declared, corrected.totals[3].sum_of_items) == ("40000 kg", "33066 kg")


def gross_masses(result):
    assert result.problems == ()
    return [item["gross_mass_g"] // 1000 for item in result.payload["content"]["goods"]]


def test_a_packing_list_in_another_order_is_joined_by_name():
    packing = "Наименование;Брутто, кг\nТостер;300\nЧайник электр.;610"
    result = imported(INVOICE.encode(), goods=[InputFile(packing.encode(), "p.csv")])
    assert gross_masses(result) == [610, 300]
    assert next(each.to for each in result.values if each.path == "p.csv:B2") == "items[1].gross_mass_kg"
    book = as_xlsx(rows_of(INVOICE), Packing=rows_of(packing))
    assert gross_masses(imported(book)) == [610, 300]
    assert gross_masses(imported(book, sheet="Goods", goods=[InputFile(book)], goods_sheet="Packing")) == [610, 300]


def test_items_that_cannot_be_matched_are_asked_about():
    goods = [InputFile(b"Goods;G.W. (kg)\nToaster;300\nKettle;610")]
    first, second = imported(INVOICE.encode(), goods=goods).questions
    answers = first.readings[1].answers | second.readings[0].answers
    assert gross_masses(imported(INVOICE.encode(), answers, goods=goods)) == [610, 300]


def test_two_lists_with_other_quantities_are_a_question():
    packing = "Наименование;Кол-во, шт;Брутто, кг\nТостер;201;300\nЧайник электрический;600;610"
    (problem,) = imported(INVOICE.encode(), goods=[InputFile(packing.encode())]).problems
    assert problem.message.endswith("Тостер: 200 H87 / 201 H87")


def test_an_invoice_that_contradicts_the_declaration_is_pointed_out_and_not_carried():
    alone = imported(wheat())
    result = imported(wheat(), goods=[InputFile(b"Goods;Qty, t;Amount, USD\nWheat;44;123\n", "i.csv")])
    assert result.payload["content"]["goods"] == alone.payload["content"]["goods"]
    assert any(each.startswith("i.csv: items[0].value: value 123 USD differs") for each in result.warnings)
    assert any(each.startswith("i.csv: items[0].quantities: quantity 44 TNE differs") for each in result.warnings)


@pytest.mark.parametrize(
    "data",
    [
        b'<html><head><meta charset="utf-8"/></head><body><table><tr><td>Goods</td></tr></table></body></html>',
        b"<!DOCTYPE html><table><tr><td>Goods<br>",
        b'<?xml version="1.0"?><Workbook xmlns="urn:schemas-microsoft-com:office:spreadsheet"/>',
    ],
)
def test_markup_that_is_named_xls_gets_advice(data):
    with pytest.raises(FormatError, match=r"save it as \.xlsx"):
        imported(data)


def trucks(heading, cell):
    key = "MCowBQYDK2VwAyEA8f1vxPWqdG1Xjx2uKQ9q1tU8FxQGSS3592BfPzEHn2I="
    return as_csv([["id", "key", heading], ["kz/truck/t-901", key, cell]])


@pytest.mark.parametrize("heading", ["Действителен до", "Expiry date", "Valid to", "Срок действия до", "有效期"])
def test_an_expiry_is_read_under_its_usual_headings(heading):
    assert read_enrolment_list(trucks(heading, "31.12.2027"))[0].payload["valid_until_ms"] == 1_830_297_599_000


@pytest.mark.parametrize(("heading", "cell"), [("Gültig bis", "31.12.2027"), (None, "2027-12-31"), ("Validity", "2y")])
def test_an_unread_column_that_could_be_the_expiry_is_refused(heading, cell):
    with pytest.raises(FormatError, match=r"C2: the column .* could be the expiry"):
        read_enrolment_list(trucks(heading, cell))
    assert not read_enrolment_list(trucks("Plate", "123ABC02"))[0].problems
