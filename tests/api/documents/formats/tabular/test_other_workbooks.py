"""`.xls` and `.ods` give what `.xlsx` gives. `invoice.xls` is model-written, and was saved with xlwt."""

import io
import zipfile
from pathlib import Path

import pytest

from comity._api.documents.formats.errors import FormatError
from tests.support.formats.sheets import imported, read, totals_of

XLS = Path(__file__).with_name("invoice.xls").read_bytes()
NAMESPACES = " ".join(
    f'xmlns:{name}="urn:oasis:names:tc:opendocument:xmlns:{name}:1.0"' for name in ("office", "table", "text", "style")
)


def cell(value, more=""):
    if isinstance(value, str):
        return f'<table:table-cell office:value-type="string" {more}><text:p>{value}</text:p></table:table-cell>'
    return f'<table:table-cell office:value-type="float" office:value="{value}" {more}/>'


def row(*cells, repeated=1):
    rest = '<table:table-cell table:number-columns-repeated="1000"/>'
    written = "".join(each if str(each).startswith("<") else cell(each) for each in cells)
    return f'<table:table-row table:number-rows-repeated="{repeated}">{written}{rest}</table:table-row>'


def as_ods(*rows, prolog=""):
    columns = '<table:table-column table:number-columns-repeated="5"/><table:table-column table:visibility="collapse"/>'
    table = f'<table:table table:name="Инвойс">{columns}{"".join(rows)}{row(repeated=1_048_000)}</table:table>'
    saved = io.BytesIO()
    with zipfile.ZipFile(saved, "w") as archive:
        archive.writestr("mimetype", "application/vnd.oasis.opendocument.spreadsheet")
        archive.writestr(
            "content.xml", f"{prolog}<office:document-content {NAMESPACES}>{table}</office:document-content>"
        )
    return saved.getvalue()


USD = 'office:currency="USD"'
HEADINGS = row("Наименование", "Код<text:s/>ТН ВЭД", "Кол-во, шт", "Брутто, кг", "Сумма", "采购总价(元)")
ODS = as_ods(
    HEADINGS,
    row("Чайник", cell("8516790000", 'table:number-rows-spanned="2"'), 600, 610.5, cell(3000, USD), 15000),
    row("Тостер", "<table:covered-table-cell/>", 200, 300, cell(1600, USD), 8000),
    row("Итого", "<table:table-cell/>", 800, 910.5, 4600, 23000),
)


@pytest.mark.parametrize("data", [XLS, ODS], ids=["xls", "ods"])
def test_merged_cells_hidden_columns_and_currencies_are_read(data):
    result = imported(data)
    assert result.problems == ()
    assert [item["hs"] for item in result.payload["content"]["goods"]] == ["8516790000"] * 2
    assert totals_of(result).items() >= {"gross_mass": "910.5 kg", "value": "4600 USD"}.items()


def test_errors_and_dates_of_an_xls_file_are_not_read_as_figures():
    error, date = read(XLS, sheet="Faults")[1].problems
    assert ("the error #REF!" in error.message, "the date 2027-05-01" in date.message) == (True, True)


@pytest.mark.parametrize(
    ("data", "message"),
    [
        (XLS[:3000], "damaged"),
        (ODS[:-100], "damaged"),
        (as_ods(HEADINGS, prolog='<!DOCTYPE x [<!ENTITY a "b">]>'), "DOCTYPE"),
        (as_ods(row(cell(1, 'table:number-columns-repeated="999999999"'))), "cells in a row"),
        (as_ods(row("x" * 100_000, repeated=999_999_999)), "characters in all cells"),
    ],
    ids=["cut xls", "cut ods", "entity", "repeated cell", "repeated row"],
)
def test_a_damaged_or_oversized_file_is_refused(data, message):
    with pytest.raises(FormatError, match="old or encrypted|damaged" if message == "damaged" else message):
        read(data)


def test_a_struck_out_row_of_an_ods_file_is_a_question():
    style = '<style:style style:name="s"><style:text-properties style:text-line-through-style="solid"/></style:style>'
    data = as_ods(style, row("Goods", "G.W. (kg)"), row("Lamp", 5), row(cell("Fan", 'table:style-name="s"'), 7))
    assert ["A3: the row is struck out" in each.message for each in imported(data).questions] == [True]
