"""Pointing reaches the truth, nothing wrong is ready unconfirmed, and a confirmation is kept. All model-written."""

import random
from io import BytesIO

import pytest
from openpyxl import Workbook, load_workbook
from openpyxl.styles import Font

from comity._api.documents.formats.interface import InputFile
from comity._api.documents.formats.tabular.saved import files_to_save, load_saved
from tests.support.formats.sheets import (
    CONFIRM,
    COUNTRIES,
    as_csv,
    as_xlsx,
    doubts_of,
    figures_of,
    imported,
    rows_of,
)

COLUMNS = ("description", "tariff_code", "quantity", "gross_mass", "value", "remark")
# The headings, and the labels of a total and of a payment.
LANGUAGES = (
    "Goods;HS code;Qty (pcs);G.W. (kg);Amount (USD);Remarks;Total;Paid before",
    "Ürün;GTİP;Miktar;Brüt;Tutar;Açıklama;Toplam;Ödenen",
    "Атауы;Коды;Саны;Салмағы;Құны;Ескертпе;Қорытынды;Төленді",
    "품명;세번;수량;중량;금액;비고;합계;선금",
)
# The text above the table, and the cells of the invoice number, the consignor and the consignee.
HEADERS = {
    "Invoice No: {}\nSeller:;Ili Trade\nBuyer:;{}": "A1 B2 B3",
    "Invoice No: {}\nExporter;;Reference\nIli Trade;;none\nConsignee;;Forwarder\n{};;Dala Cargo": "A1 A3 A5",
    "Invoice No: {}\nShipper;Carrier\nIli Trade;Dala Cargo\nBuyer: {}": "A1 A3 A4",
    "Получатель;Ili Trade\nСчет № 4471\nСчет на оплату № {}\nПродавец:;Ili Trade\nПокупатель:;{}": "A3 B4 B5",
    "Rechnung Nr. {}\nVerkäufer: Ili Trade\nKäufer;{}": "A1 A2 B3",
    "Ili Trade\nШот;{}\nАлушы\n{}": "B2 A1 A4",
}
NAMES = ("Lamp", "Carpet", "Шәйнек", "电水壶", "Towel", "Drill", "Kettle", "Heater")


def invoice(supplier, number, change=""):
    """Return one of a supplier's files, the keys that point at its parts, and what it truly says."""
    form, rng = random.Random(supplier), random.Random(f"{supplier} {number}")
    *headings, total, paid = form.choice(LANGUAGES).split(";")
    header, columns = form.choice(list(HEADERS)), form.sample(COLUMNS, len(COLUMNS))
    buyer, number = rng.choice(["Sham", "Nur Market"]), f"IT-{number}"
    goods = [
        (name, f"85167{at}", rng.randint(10, 900), rng.randint(100, 900), rng.randint(500, 9000))
        for at, name in enumerate(rng.sample(NAMES, rng.randint(1, 8)))
    ]
    body = [headings, *goods, (total, None, *(sum(each[at] for each in goods) for at in (2, 3, 4)))]
    if change == "no total":
        body.pop()
    if change == "remark":
        body[1] = (*body[1], "iptal")
    if change == "wrong sum":
        body[1] = (*body[1][:4], 7)
    body += form.choice([[], [(paid, None, None, None, rng.randint(1, 400))]])
    body += [("Navlun", None, None, None, 77)] * (change == "other figures")
    above = rows_of(header.format(number, buyer))
    rows = above + [[dict(zip(COLUMNS, row, strict=False)).get(name) for name in columns] for row in body]
    first = len(above) + 2
    keys = {f"columns.{name}": chr(65 + at) for at, name in enumerate(columns) if name != "remark"}
    keys |= dict(
        zip(("cells.invoice_number", "cells.consignor", "cells.consignee"), HEADERS[header].split(), strict=True)
    )
    keys |= {"items": f"{first}-{first + len(goods) - 1}", "unit": "pcs", "mass_unit": "kg", "currency": "USD"}

    def strike(book):
        book["Goods"][f"{keys['columns.description']}{first}"].font = Font(strike=True)

    data = as_xlsx(rows, edit=strike) if change == "struck" else as_csv(rows)
    return data, keys, (number, "Ili Trade", buyer, goods)


def declared(result):
    assert result.problems == ()
    content = result.payload["content"]
    goods = [
        (
            each["description"],
            each["hs"],
            int(each["quantities"][0]["amount"]),
            each["gross_mass_g"] / 1000,
            each["value"]["amount"] / 100,
        )
        for each in content["goods"]
    ]
    return content["documents"][0]["number"], content["consignor"], content["consignee"], goods


def kept(result, folder):
    for name, text in files_to_save(result.mappings_to_save, []).items():
        (folder / name).write_text(text, encoding="utf-8")
    return load_saved(folder)


@pytest.mark.parametrize("supplier", range(40))
def test_pointing_reaches_the_truth_and_holds_until_the_suppliers_files_change(supplier, tmp_path):
    data, keys, truth = invoice(supplier, 1)
    proposed = imported(data, parties=COUNTRIES)
    assert not proposed.ready or declared(proposed) == truth
    pointed = imported(data, keys | CONFIRM, parties=COUNTRIES)
    assert declared(pointed) == truth
    assert declared(imported(data, pointed.sheets[0]["layout"] | CONFIRM, parties=COUNTRIES)) == truth
    saved = kept(pointed, tmp_path)
    sent = {f"saved.{key}": text for key, text in pointed.as_dict()["layouts"][0]["answers"].items()}
    for number, memory in enumerate(({"saved": saved}, {"answers": sent}), 2):
        data, _, truth = invoice(supplier, number)
        assert declared(imported(data, parties=COUNTRIES, **memory)) == truth
    for change in ("struck", "remark", "other figures", "no total", "wrong sum"):
        changed = imported(invoice(supplier, 4, change)[0], saved=saved, parties=COUNTRIES)
        assert not changed.ready, change
        assert change == "wrong sum" or doubts_of(changed), change


TABLE = "Goods;Qty (pcs);G.W. (kg);Amount (USD)\nLamp;90;120;900\nFan;40;150;800\n"


def sheet(text):
    return as_csv(rows_of(text))


@pytest.mark.parametrize("text", ["name;age\nAsel;31", "HS code;Qty\n100199;5", "Goods;Qty", "1;2\n3;4", ""])
def test_every_file_that_opens_comes_back_as_a_grid(text):
    result = imported(as_xlsx(rows_of(text)))
    assert (result.ready, [row["cells"] for row in result.sheets[0]["rows"]]) == (False, rows_of(text))


def test_the_label_beside_an_empty_box_is_not_taken_for_a_party_unconfirmed():
    data = sheet(f"Seller: Ili\nConsignee;;Forwarder\n;;Dala Cargo\n{TABLE}")
    assert [each.path for each in doubts_of(imported(data, parties=COUNTRIES))] == ["C2"]
    assert imported(data).ready  # the parties are given


def test_many_remarks_need_one_confirmation():
    data = sheet("Goods;G.W. (kg);Remarks" + "".join(f"\nLamp;5;lot {at}" for at in range(99)))
    assert (len(imported(data).problems), imported(data, CONFIRM).ready) == (1, True)


def test_goods_are_left_out_only_of_the_file_for_which_that_is_confirmed(tmp_path):
    assert [each.path for each in doubts_of(imported(sheet(TABLE), {"items": "2"}))] == ["A3"]
    saved = kept(imported(sheet(TABLE), {"items": "2"} | CONFIRM), tmp_path)
    again = imported(sheet(TABLE), saved=saved)
    assert (again.ready, again.sheets[0]["items"]) == (False, 2)
    assert imported(sheet(TABLE), saved=kept(imported(sheet(TABLE), CONFIRM, saved=saved), tmp_path)).ready


@pytest.mark.parametrize("total", ["", "\nTotal;;275;1700"])
def test_no_confirmation_lets_an_item_lack_its_value(total):
    data = sheet(f"{TABLE}Paid before;70;5;{total}")
    assert "row 4 has no value" in imported(data, CONFIRM).problems[0].message
    assert imported(data, {"rows.#4": "item"}).ready


def test_a_saved_cell_follows_its_label_and_a_new_rival_or_line_of_text_is_in_doubt(tmp_path):
    text = f"Seller: Ili\nAlıcı;Sham\n{TABLE.replace(' (USD)', '')}"
    saved = kept(imported(sheet(text), {"cells.consignee": "B2", "currency": "USD"}, parties=COUNTRIES), tmp_path)
    moved = imported(sheet("\n" + text.replace("Sham", "Nur")), saved=saved, parties=COUNTRIES)
    assert (moved.problems, moved.payload["content"]["consignee"]) == ((), "Nur")
    for other in (text.replace("Alıcı", "Banka"), f"Consignee: Nur\n{text}", f"{text}\nTutarlar lira"):
        assert doubts_of(imported(sheet(other), saved=saved, parties=COUNTRIES))
    assert "expected the consignee in D1" in imported(sheet(text), {"cells.consignee": "D1"}).problems[0].message


def test_any_unit_or_currency_can_be_chosen_also_against_the_sheet(tmp_path):
    assert "130 FTK" in figures_of(imported(sheet(TABLE.replace(" (pcs)", "")), {"unit": "FTK"}))
    text = TABLE.replace(" (USD)", "").replace("00\n", "00 USD\n")
    result = imported(sheet(text), {"quantities": "YDK", "amounts": "mxn"})
    assert figures_of(result).endswith("value 1700 MXN, quantity 130 YDK")
    saved = kept(result, tmp_path)
    assert [imported(sheet(text.replace("USD", each)), saved=saved).ready for each in ("USD", "EUR")] == [True, False]


def test_a_column_of_units_decides_a_heading_that_names_both_quantity_and_mass():
    figures = figures_of(imported(sheet("Goods;Unit;Quantity (net weight);G.W. (kg)\nLamp;pcs;90;120")))
    assert ("net_mass none" in figures, "90 H87" in figures) == (True, True)


def test_one_of_several_like_sheets_is_proposed_and_a_chosen_one_is_read_among_any_number():
    result = imported(as_xlsx(rows_of(TABLE), **{name: rows_of(TABLE) for name in "XYZ"}))
    assert (len(result.questions), [each["name"] for each in result.sheets]) == (1, ["Goods"])
    assert imported(as_xlsx(rows_of(TABLE), **{f"S{at}": [] for at in range(60)}), sheet="Goods").ready


@pytest.mark.parametrize("scope", ["file", "sheet"])
def test_two_unknown_lists_have_layouts_of_their_own_and_one_confirmation(scope, tmp_path):
    def read(more, answers, saved=()):
        first, second = f"Satıcı: Ili\nAlıcı: Sham\nÜrün;Tutar\nHalı;900{more}", f"Ürün;Brüt\nHalı;120{more}"
        if scope == "file":
            return imported(sheet(first), answers, saved=saved, parties=COUNTRIES, goods=[InputFile(sheet(second))])
        return imported(as_xlsx(rows_of(first), Liste=rows_of(second)), answers, saved=saved, parties=COUNTRIES)

    keys = {f"{scope}1.columns.value": "B", f"{scope}2.columns.gross_mass": "B", "sheet": "Goods/Liste"}
    keys |= {"cells.consignor": "A1", "cells.consignee": "A2", "currency": "USD", "mass_unit": "kg"}
    assert doubts_of(read("", keys))
    result = read("\nHavlu;50", {}, kept(read("", keys | CONFIRM), tmp_path))
    assert result.problems == ()
    assert [each["gross_mass_g"] for each in result.payload["content"]["goods"]] == [120_000, 50_000]


LABELS = "Fatura no: TT-31\nSatıcı: Ege\nAlıcı: Sham\n"
POINTERS = {"cells.invoice_number": "A1", "cells.consignor": "A2", "cells.consignee": "A3"} | CONFIRM


@pytest.mark.parametrize("label", ["Tarih:", "Fatura Tarihi:"])
def test_the_next_label_in_a_saved_cell_is_cut_off_or_doubted(label, tmp_path):
    saved = kept(imported(sheet(LABELS + TABLE), POINTERS, parties=COUNTRIES), tmp_path)
    later = LABELS.replace("31", f"32 A {label} 04.03.2026").replace("Sham", "Sham Tel: 123") + TABLE
    assert declared(imported(sheet(later), saved=saved, parties=COUNTRIES))[:3] == ("TT-32 A", "Ege", "Sham")
    unknown = imported(sheet(later.replace("Tel", "Vergi Dairesi")), saved=saved, parties=COUNTRIES)
    assert [each.path for each in doubts_of(unknown)] == ["A3"]


@pytest.mark.parametrize("mark", ".,")
def test_another_cells_decimal_mark_does_not_divide_an_amount_unconfirmed(mark):
    data = sheet(TABLE.replace("120", f"120{mark}5").replace("800", f"2{mark}700"))
    assert [each.path for each in doubts_of(imported(data))] == ["D3"]
    assert imported(data, {"decimal": mark}).ready


@pytest.mark.parametrize(("total", "is_ready"), [(130, True), (131, True), (132, False)])
def test_a_total_may_count_the_quantity_of_a_charge(total, is_ready):
    data = sheet(f"{TABLE}Fracht;1;;100\nTotal;{total};270;1800")
    assert imported(data, {"rows.Fracht": "charge"} | CONFIRM).ready == is_ready


def test_an_outdated_currency_comes_with_the_one_that_the_sheet_names(tmp_path):
    text = LABELS + "Döviz;USD\n" + TABLE.replace(" (USD)", "")
    saved = kept(imported(sheet(text), POINTERS | {"currency": "USD"}, parties=COUNTRIES), tmp_path)
    (doubt,) = doubts_of(imported(sheet(text.replace("USD", "EUR")), saved=saved, parties=COUNTRIES))
    assert [each.answers for each in doubt.readings] == [{"currency": "EUR"}]


def workbook(*texts, **formats):
    """Return a sheet for each text, with number formats by cell in the first. `~` is a line break in a cell."""
    book, data = Workbook(), BytesIO()
    for at, text in enumerate(texts):
        page = book.create_sheet() if at else book.active
        for line in text.splitlines():
            page.append([int(each) if each.isdigit() else each.replace("~", "\n") for each in line.split(";")])
    for address, code in formats.items():
        book.active[address].number_format = code
    book.save(data)
    return data.getvalue()


LAMPS = "Goods;Qty;G.W.;Amount\nLamp;40;120;800"
UNITS = {"unit": "pcs", "mass_unit": "kg", "currency": "EUR"}


@pytest.mark.parametrize("number", ["FV 7/12/2026", "FV 64/12/2026", "AB - 62"])
@pytest.mark.parametrize("date", ["", " 15.12.2026"])
def test_an_invoice_number_is_read_whole(number, date):
    data = sheet(LABELS.replace("TT-31", number + date) + TABLE)
    assert declared(imported(data, POINTERS, parties=COUNTRIES))[0] == number


def test_an_invoice_number_is_read_as_its_format_shows_it():
    data = workbook(f"Invoice No:;77\n{LAMPS}", B1='"FV/"0000')
    assert declared(imported(data, UNITS | CONFIRM))[0] == "FV/0077"


def test_an_invoice_number_keeps_the_last_zero_that_its_format_shows():
    book, data = load_workbook(BytesIO(workbook(f"Invoice No:;1\n{LAMPS}", B1="0.00"))), BytesIO()
    book.active["B1"] = 2026.1
    book.save(data)

    assert declared(imported(data.getvalue(), UNITS | CONFIRM))[0] == "2026.10"


@pytest.mark.parametrize("cell", ["B5", "C5", "D5"])
def test_a_saved_unit_is_doubted_beside_another_unknown_sign(cell, tmp_path):
    first, later = (workbook(LABELS + LAMPS, **{cell: f'0 "{sign}"'}) for sign in ("Kč", "zł"))
    saved = kept(imported(first, POINTERS | UNITS, parties=COUNTRIES), tmp_path)
    assert imported(first, saved=saved, parties=COUNTRIES).ready
    (doubt,) = doubts_of(imported(later, saved=saved, parties=COUNTRIES))
    assert doubt.message.code == "sheet.answer_outdated"


@pytest.mark.parametrize("quantity", ["0", "1,200"])
def test_an_unlikely_quantity_is_doubted(quantity):
    result = imported(sheet(LAMPS.replace("40", quantity)), UNITS | {"decimal": ","})
    assert "B2" in [each.path for each in doubts_of(result)]


@pytest.mark.parametrize(
    ("name", "warns"), [("Smith, Ali & Sons", True), ("Ege~Bursa", True), ("~Ege Ltd, Bursa", False)]
)
def test_a_name_with_an_unclear_end_has_a_warning(name, warns):
    result = imported(workbook(LABELS.replace("Ege", name) + LAMPS), POINTERS | UNITS, parties=COUNTRIES)
    assert ("consignor.name" in str(result.warnings)) == warns


@pytest.mark.parametrize("number", ["TT-31", "TT-30"])
def test_a_list_with_another_unread_number_is_not_joined_without_a_question(number):
    data = workbook(f"{LABELS}Goods;Qty;Amount\nLamp;40;800", f"Fatura no: {number}\nGoods;Qty;G.W.\nLamp;40;120")
    assert ("does not name the invoice" in str(imported(data, POINTERS | UNITS).questions)) == (number == "TT-30")


def test_a_tariff_code_without_effect_has_a_warning(tmp_path):
    data = sheet(f"{LABELS}Goods;HS code;Qty;G.W.\nLamp;940521;40;120\nTowel;;90;150")
    saved = kept(imported(data, POINTERS | UNITS | {"codes.Towel": "630260"}, parties=COUNTRIES), tmp_path)
    for name, warns in (("Lamp", True), ("Towl", True), ("Towel", False)):
        result = imported(data, {f"codes.{name}": "630291"}, saved=saved, parties=COUNTRIES)
        assert ("are not used" in str(result.warnings)) == warns
