"""Writes tables as CSV, xlsx or Parquet files, in bounded memory. No file is replaced until all are written.

## Files

`comity export --format csv`, `xlsx` or `parquet` writes the tables of an archive. The last two need the extra `tables`.

- **Use `xlsx` for Excel**, which drops the leading zeros of tariff codes when it opens CSV. A sheet continues on
  another after 1,048,575 rows. Characters that XML forbids are replaced with `�`.
- For a long log, prefer `parquet` or `csv`. `xlsx` is slower, and builds each sheet in the system's temporary folder,
  where a killed export leaves it.
- In CSV, texts are quoted. So that no spreadsheet runs a text as a formula, an apostrophe comes before `=`, `+`, `-` or
  `@` at its start, and after a semicolon, tab or line end in it. Parquet has every text unchanged.

Use `comity audit --tables` if the tables must serve as evidence. It verifies everything, and always rebuilds them,
without sealed values. `comity export` checks no signatures. It also continues from an SQLite file beside the output
folder, so an edit to that file would reach the next export.
"""

import datetime
import os
import re
import tempfile
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack
from itertools import chain, islice
from pathlib import Path
from typing import Any, BinaryIO

from comity._api.tables.database import TablesDatabase
from comity._api.tables.schema import TABLES, Kind, Table
from comity._ledger.atomic_files import PRIVATE_FOLDER_MODE

Rows = Iterable[tuple[Any, ...]]

_SHEET_ROWS = 1_048_575  # Excel's limit, less the header
_ROW_GROUP_ROWS = 32_768
# A spreadsheet keeps fifteen digits of a number.
_EXACT_IN_SPREADSHEETS = 10**15
# Where a spreadsheet may begin a cell that it runs. If it separates by semicolons or tabs, as in Russian and Kazakh
# settings, it ignores our quotes, and so also begins one inside a text.
FORMULA_START = re.compile(r"""^(?=[\t\r\n])|(?:^|(?<=[;\t\r\n]))(?=(?:[^\S\t\r\n]|")*[-=+@＝＋－＠])""")
_NOT_IN_XML = re.compile("[^\t\n\r\x20-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")
# In xlsx, `_x0041_` stands for `A` (ST_Xstring in ECMA-376).
_XLSX_ESCAPE = re.compile("_(?=x[0-9A-Fa-f]{4}_)")


def _csv_cell(kind: Kind, value: Any) -> str:
    """Quote every text, and leave an absent value empty."""
    if value is None:
        return ""
    if kind is not Kind.TEXT:
        return str(value)
    return '"' + FORMULA_START.sub("'", value).replace('"', '""') + '"'


def _write_csv(file: BinaryIO, table: Table, rows: Rows) -> None:
    kinds = [column.kind for column in table.columns]
    # Without the byte order mark, Excel misreads Cyrillic and Chinese.
    file.write(f"{','.join(table.names)}\r\n".encode("utf-8-sig"))
    for row in rows:
        file.write(f"{','.join(map(_csv_cell, kinds, row, strict=True))}\r\n".encode())


def _chunks(rows: Rows, size: int) -> Iterator[Iterator[tuple[Any, ...]]]:
    """Split rows lazily. Each chunk must be used up before the next is taken."""
    remaining = iter(rows)
    for first in remaining:
        yield chain([first], islice(remaining, size - 1))


def _write_xlsx(file: BinaryIO, table: Table, rows: Rows) -> None:
    from openpyxl import Workbook
    from openpyxl.cell import WriteOnlyCell
    from openpyxl.utils import get_column_letter

    workbook = Workbook(write_only=True)

    def new_sheet(number: int) -> Any:
        sheet = workbook.create_sheet(table.name if number == 1 else f"{table.name} {number}")
        sheet.freeze_panes = "A2"
        for position, column in enumerate(table.columns, 1):
            sheet.column_dimensions[get_column_letter(position)].width = 14 if column.kind is Kind.INTEGER else 22
        sheet.append(table.names)
        return sheet

    def cell(sheet: Any, kind: Kind, value: Any) -> Any:
        if value is None or (kind is Kind.INTEGER and abs(value) < _EXACT_IN_SPREADSHEETS):
            return value
        if kind is Kind.TIME:
            return datetime.datetime.fromisoformat(value)
        text = WriteOnlyCell(sheet, _XLSX_ESCAPE.sub("_x005F_", _NOT_IN_XML.sub("\ufffd", str(value))))
        text.data_type = "s"  # never a formula or an error value
        return text

    for number, chunk in enumerate(_chunks(rows, _SHEET_ROWS), 1):
        sheet = new_sheet(number)
        for row in chunk:
            sheet.append([cell(sheet, column.kind, value) for column, value in zip(table.columns, row, strict=True)])
    if not workbook.sheetnames:
        new_sheet(1)
    workbook.save(file)


def _write_parquet(file: BinaryIO, table: Table, rows: Rows) -> None:
    import pyarrow as pa
    import pyarrow.parquet as pq

    types = {Kind.TEXT: pa.string(), Kind.INTEGER: pa.int64(), Kind.TIME: pa.timestamp("ms")}
    # The stored times name no zone, so they are parsed first and marked as UTC afterwards.
    parsed = pa.schema([(column.name, types[column.kind]) for column in table.columns])
    types[Kind.TIME] = pa.timestamp("ms", "UTC")
    schema = pa.schema([(column.name, types[column.kind]) for column in table.columns])
    with pq.ParquetWriter(file, schema, compression="zstd") as writer:
        for chunk in _chunks(rows, _ROW_GROUP_ROWS):
            columns = zip(zip(*chunk, strict=True), parsed.types, strict=True)
            batch = pa.record_batch([pa.array(values).cast(kind) for values, kind in columns], schema=parsed)
            writer.write_batch(batch.cast(schema))


WRITERS: dict[str, Callable[[BinaryIO, Table, Rows], None]] = {
    "csv": _write_csv,
    "xlsx": _write_xlsx,
    "parquet": _write_parquet,
}


class _CountedRows:
    def __init__(self, rows: Rows) -> None:
        self._rows = rows
        self.count = 0

    def __iter__(self) -> Iterator[tuple[Any, ...]]:
        for row in self._rows:
            self.count += 1
            yield row


def write_files(
    database: TablesDatabase,
    folder: Path,
    file_format: str,
    days: tuple[datetime.date | None, datetime.date | None] = (None, None),
    progress: Callable[[int, int], None] | None = None,
) -> dict[str, int]:
    """Write one file for each table, and return the number of rows by file name. `days` are inclusive, in UTC."""
    first, last = days
    # Times are stored as "YYYY-MM-DD HH:MM:SS.mmm", and "~" sorts after all of them.
    period = first.isoformat() if first else "", f"{last.isoformat() if last else ''}~"
    folder.mkdir(mode=PRIVATE_FOLDER_MODE, parents=True, exist_ok=True)
    written, partials = {}, {}
    with database.transaction(write=False), ExitStack() as cleanup:
        for number, table in enumerate(TABLES.values(), 1):
            rows, name = _CountedRows(database.rows(table, *period)), f"{table.name}.{file_format}"
            descriptor, partial = tempfile.mkstemp(prefix=".", suffix=".part", dir=folder)
            cleanup.callback(Path(partial).unlink, missing_ok=True)
            with os.fdopen(descriptor, "wb") as file:
                WRITERS[file_format](file, table, rows)
            written[name], partials[name] = rows.count, partial
            if progress is not None:
                progress(number, len(TABLES))
        for name, partial in partials.items():
            os.replace(partial, folder / name)
    return written
