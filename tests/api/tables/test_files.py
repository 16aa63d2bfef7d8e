"""Other people's readers get the same values from each format, and text stays text."""

import csv
import datetime
import re
import zipfile
from contextlib import closing
from itertools import product
from xml.etree import ElementTree

import openpyxl
import pyarrow.parquet
import pytest

from comity._api.tables import files
from comity._api.tables.database import TablesDatabase
from comity._api.tables.files import write_files
from comity._api.tables.schema import TABLES
from tests.support.tables.formula_cases import INERT_CELLS

TEXTS = ["=1+1", "+7 701", "-", "@SUM(A1)", " =1", "#REF!", 'a,"b"\nc', "Пшеница 小麦", "1e5"]
TIMES = ["2027-01-31 23:59:59.999", "2027-02-01 00:00:00.000"]


@pytest.fixture
def database(tmp_path):
    with closing(TablesDatabase(tmp_path / "tables.sqlite")) as database:
        goods = [
            {"ucr": "U", "version": 1, "item": number, "hs": "020130", "description": text, "value_minor": 10**15 + 1}
            | {"entry": number, "recorded_at": TIMES[number > 0]}
            for number, text in enumerate(TEXTS)
        ]
        with database.transaction():
            database.write(TABLES["goods"], goods)
        yield database


def test_csv_has_no_formula_and_keeps_leading_zeros(database, tmp_path):
    write_files(database, tmp_path / "out", "csv")
    with (tmp_path / "out/goods.csv").open(encoding="utf-8-sig", newline="") as file:
        found = list(csv.DictReader(file))
    assert [row["description"] for row in found] == [f"'{text}" for text in TEXTS[:5]] + TEXTS[5:]
    assert (found[0]["hs"], found[0]["recorded_at"], found[0]["packages"]) == ("020130", TIMES[0], "")


def test_xlsx_has_text_cells_exact_numbers_and_continues_on_another_sheet(database, tmp_path, monkeypatch):
    monkeypatch.setattr(files, "_SHEET_ROWS", 4)
    write_files(database, tmp_path / "out", "xlsx")
    book = openpyxl.load_workbook(tmp_path / "out/goods.xlsx")
    assert book.sheetnames == ["goods", "goods 2", "goods 3"]
    found = [dict(zip(TABLES["goods"].names, row, strict=True)) for sheet in book for row in sheet.iter_rows(min_row=2)]
    assert [(row["description"].value, row["description"].data_type) for row in found] == [(t, "s") for t in TEXTS]
    last = {name: cell.value for name, cell in found[-1].items()}
    assert (last["hs"], last["item"], last["value_minor"]) == ("020130", 8, str(10**15 + 1))
    assert last["recorded_at"] == datetime.datetime(2027, 2, 1)


def test_parquet_has_the_values_unchanged_and_typed(database, tmp_path):
    write_files(database, tmp_path / "out", "parquet")
    found = pyarrow.parquet.read_table(tmp_path / "out/goods.parquet").to_pylist()
    assert [row["description"] for row in found] == TEXTS
    assert (found[0]["hs"], found[0]["value_minor"]) == ("020130", 10**15 + 1)
    assert found[0]["recorded_at"] == datetime.datetime.fromisoformat(f"{TIMES[0]}Z")
    assert pyarrow.parquet.read_table(tmp_path / "out/findings.parquet").column_names == list(TABLES["findings"].names)


def test_a_period_includes_both_of_its_days(database, tmp_path):
    january, february = datetime.date(2027, 1, 31), datetime.date(2027, 2, 1)
    periods = [(None, january), (january, january), (february, None), (january, february)]
    assert [write_files(database, tmp_path / "out", "csv", days)["goods.csv"] for days in periods] == [1, 1, 8, 9]


def describe_goods(database, texts):
    with database.transaction():
        database.delete(TABLES["goods"], ucr="U")
        row = {"ucr": "U", "version": 1, "recorded_at": TIMES[0]}
        database.write(TABLES["goods"], [row | {"item": at, "description": text} for at, text in enumerate(texts)])


@pytest.mark.parametrize("separator", ",;\t")
def test_no_cell_of_a_csv_is_a_formula_whatever_separates_cells(database, tmp_path, separator):
    texts = ["".join(each) for each in product('a;\t\n\r", =', repeat=4)]
    describe_goods(database, texts)
    write_files(database, tmp_path / "out", "csv")
    with (tmp_path / "out/goods.csv").open(encoding="utf-8-sig", newline="") as file:
        cells = [cell for row in csv.reader(file, delimiter=separator) for cell in row]
        assert [cell for cell in cells if cell.lstrip(" ").startswith("=")] == []
        file.seek(0)
        assert [row["description"].replace("'", "") for row in csv.DictReader(file)] == texts


def test_csv_guards_the_same_cells_as_the_console(database, tmp_path):
    describe_goods(database, INERT_CELLS)
    write_files(database, tmp_path / "out", "csv")
    with (tmp_path / "out/goods.csv").open(encoding="utf-8-sig", newline="") as file:
        assert [row["description"] for row in csv.DictReader(file)] == list(INERT_CELLS.values())


def test_xlsx_is_well_formed_with_any_character_and_escapes_what_looks_like_an_escape(database, tmp_path):
    describe_goods(database, ["Mill \uffff\ufffe\x01\x0b", "_x0041_x0042_ \U0010ffff"])
    write_files(database, tmp_path / "out", "xlsx")
    with zipfile.ZipFile(tmp_path / "out/goods.xlsx") as book:
        parts = [ElementTree.fromstring(book.read(name)) for name in book.namelist()]
    raw = [each.text for part in parts for each in part.iterfind(".//{*}t")]
    texts = {re.sub("_x([0-9A-F]{4})_", lambda match: chr(int(match[1], 16)), text) for text in raw}
    assert {"Mill " + "\ufffd" * 4, "_x0041_x0042_ \U0010ffff"} <= texts


def test_a_failed_write_leaves_all_the_earlier_files(database, tmp_path, monkeypatch):
    write_files(database, tmp_path / "out", "csv")
    before = {path: path.read_bytes() for path in (tmp_path / "out").iterdir()}

    def full(file, table, _):
        file.write(b"half")
        if table.name == "goods":
            raise OSError(28, "No space left on device")

    monkeypatch.setitem(files.WRITERS, "csv", full)
    with pytest.raises(OSError, match="No space"):
        write_files(database, tmp_path / "out", "csv")
    assert {path: path.read_bytes() for path in (tmp_path / "out").iterdir()} == before
