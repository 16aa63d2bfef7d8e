"""Other people's readers get the same values from each format, and text stays text."""

import csv
import datetime
from contextlib import closing

import openpyxl
import pyarrow.parquet
import pytest

from comity.api.tables import _files
from comity.api.tables._database import TablesDatabase
from comity.api.tables._files import write_files
from comity.api.tables._schema import TABLES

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
    monkeypatch.setattr(_files, "_SHEET_ROWS", 4)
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
    assert found[0]["recorded_at"] == datetime.datetime.fromisoformat(TIMES[0])
    assert pyarrow.parquet.read_table(tmp_path / "out/findings.parquet").column_names == list(TABLES["findings"].names)


def test_a_period_includes_both_of_its_days(database, tmp_path):
    january, february = datetime.date(2027, 1, 31), datetime.date(2027, 2, 1)
    periods = [(None, january), (january, january), (february, None), (january, february)]
    assert [write_files(database, tmp_path / "out", "csv", days)["goods.csv"] for days in periods] == [1, 1, 8, 9]


def test_a_failed_write_leaves_the_earlier_file(database, tmp_path, monkeypatch):
    write_files(database, tmp_path / "out", "csv")
    before = {path: path.read_bytes() for path in (tmp_path / "out").iterdir()}

    def full(file, *_):
        file.write(b"half")
        raise OSError(28, "No space left on device")

    monkeypatch.setitem(_files.WRITERS, "csv", full)
    with pytest.raises(OSError, match="No space"):
        write_files(database, tmp_path / "out", "csv")
    assert {path: path.read_bytes() for path in (tmp_path / "out").iterdir()} == before
