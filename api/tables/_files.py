"""Writes tables as CSV, xlsx or Parquet files, in bounded memory. A file appears complete or not at all."""

from __future__ import annotations

import csv
import datetime
import io
import os
import tempfile
from collections.abc import Callable, Iterable, Iterator
from itertools import chain, islice
from pathlib import Path
from typing import Any, BinaryIO

from comity.api.tables._database import TablesDatabase
from comity.api.tables._schema import TABLES, Kind, Table
from comity.ledger.atomic_files import PRIVATE_FOLDER_MODE

Rows = Iterable[tuple[Any, ...]]

_SHEET_ROWS = 1_048_575  # Excel's limit, less the header
_ROW_GROUP_ROWS = 32_768
# A spreadsheet keeps fifteen digits of a number.
_EXACT_IN_SPREADSHEETS = 10**15
_FORMULA_STARTS = frozenset("=+-@\t\r\n＝＋－＠")


def _as_plain_text(text: str | None) -> str | None:
    """Put an apostrophe before a text that a spreadsheet would run as a formula."""
    return f"'{text}" if text and (text[0] in _FORMULA_STARTS or text.lstrip()[:1] in _FORMULA_STARTS) else text


def _write_csv(file: BinaryIO, table: Table, rows: Rows) -> None:
    texts = [number for number, column in enumerate(table.columns) if column.kind is Kind.TEXT]
    # Without the byte order mark, Excel misreads Cyrillic and Chinese.
    stream = io.TextIOWrapper(file, encoding="utf-8-sig", newline="")
    writer = csv.writer(stream)
    writer.writerow(table.names)
    for row in map(list, rows):
        for number in texts:
            row[number] = _as_plain_text(row[number])
        writer.writerow(row)
    stream.detach()


def _chunks(rows: Rows, size: int) -> Iterator[Iterator[tuple[Any, ...]]]:
    """Split rows lazily. Each chunk must be used up before the next is taken."""
    remaining = iter(rows)
    for first in remaining:
        yield chain([first], islice(remaining, size - 1))


def _write_xlsx(file: BinaryIO, table: Table, rows: Rows) -> None:
    from openpyxl import Workbook
    from openpyxl.cell import WriteOnlyCell
    from openpyxl.cell.cell import ILLEGAL_CHARACTERS_RE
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
        text = WriteOnlyCell(sheet, ILLEGAL_CHARACTERS_RE.sub("\ufffd", str(value)))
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
    schema = pa.schema([(column.name, types[column.kind]) for column in table.columns])
    with pq.ParquetWriter(file, schema, compression="zstd") as writer:
        for chunk in _chunks(rows, _ROW_GROUP_ROWS):
            columns = zip(zip(*chunk, strict=True), schema.types, strict=True)
            writer.write_batch(
                pa.record_batch([pa.array(values).cast(kind) for values, kind in columns], schema=schema)
            )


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
    written = {}
    with database.transaction(write=False):
        for number, table in enumerate(TABLES.values(), 1):
            rows, name = _CountedRows(database.rows(table, *period)), f"{table.name}.{file_format}"
            descriptor, partial = tempfile.mkstemp(prefix=".", suffix=".part", dir=folder)
            try:
                with os.fdopen(descriptor, "wb") as file:
                    WRITERS[file_format](file, table, rows)
                os.replace(partial, folder / name)
            finally:
                Path(partial).unlink(missing_ok=True)
            written[name] = rows.count
            if progress is not None:
                progress(number, len(TABLES))
    return written
