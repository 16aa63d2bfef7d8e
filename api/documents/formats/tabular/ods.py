"""Reads the cells of an OpenDocument spreadsheet (OpenDocument 1.3, part 3, section 9.1), within the workbook limits.

The format repeats rows and cells by a count, usually to the sheet's very end. Only cells with a value are expanded.
"""

from collections.abc import Iterator
from io import BytesIO
from typing import Any
from zipfile import ZipFile

from openpyxl.xml.functions import iterparse

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.tabular.grid import Kind, Sheet
from comity._api.documents.formats.tabular.workbook import (
    MAX_ROW_CELLS,
    LimitedArchive,
    cell_text,
    check_part_count,
    check_sheet_count,
    damage_refused,
)
from comity._api.messages import Message

_OFFICE, _TABLE, _TEXT, _STYLE = (
    f"{{urn:oasis:names:tc:opendocument:xmlns:{name}:1.0}}" for name in ("office", "table", "text", "style")
)
_CALC_TYPE = "{urn:org:documentfoundation:names:experimental:calc:xmlns:calcext:1.0}value-type"
_SPACES = {f"{_TEXT}{name}" for name in ("s", "tab", "line-break")}


def read_sheets(data: bytes, report: Report) -> list[Sheet]:
    """Return every sheet. Raise FormatError if the file is damaged, encrypted or exceeds a limit."""
    check_part_count(data)
    with damage_refused():
        archive = LimitedArchive(ZipFile(BytesIO(data)))
        if archive.has("META-INF/manifest.xml") and b"encryption-data" in archive.read("META-INF/manifest.xml"):
            raise FormatError("unsupported_format", Message("sheet.encrypted"))
        return _sheets(archive, report)


def _sheets(archive: LimitedArchive, report: Report) -> list[Sheet]:
    sheets: list[Sheet] = []
    hidden_styles, struck_styles = set(), set()
    sheet, row, column = Sheet("", report), 1, 1
    for event, element in iterparse(archive.open("content.xml"), events=("start", "end")):
        is_hidden = element.get(f"{_TABLE}visibility", "visible") != "visible"
        if event == "start":
            if element.tag == f"{_TABLE}table":
                name, style = element.get(f"{_TABLE}name", ""), element.get(f"{_TABLE}style-name")
                sheet = Sheet(" ".join(name.split()), report, style in hidden_styles, characters=sheet.characters)
                sheets.append(sheet)
                check_sheet_count(len(sheets))
                row = column = 1
        elif element.tag == f"{_STYLE}style":
            if any(each.get(f"{_TABLE}display") == "false" for each in element):
                hidden_styles.add(element.get(f"{_STYLE}name"))
            if any(each.get(f"{_STYLE}text-line-through-style", "none") != "none" for each in element):
                struck_styles.add(element.get(f"{_STYLE}name"))
        elif element.tag == f"{_TABLE}table-column":
            end = column + _count(element, "columns-repeated")
            sheet.hidden_columns.update(range(column, min(end, MAX_ROW_CELLS)) if is_hidden else ())
            column = end
        elif element.tag == f"{_TABLE}table-row":
            end = row + _count(element, "rows-repeated")
            cells = list(_cells(element, sheet))
            for each in range(row, end) if cells else ():
                _add_row(sheet, each, cells, is_hidden=is_hidden)
                sheet.struck |= {
                    (each, at) for at, cell, _ in cells if cell.get(f"{_TABLE}style-name") in struck_styles
                }
            row = end
            element.clear()
    return sheets


def _count(element: Any, name: str) -> int:
    return max(1, int(element.get(f"{_TABLE}number-{name}", 1)))


def _cells(row: Any, sheet: Sheet) -> Iterator[tuple[int, Any, tuple[Kind, str, str]]]:
    column = 1
    for cell in row:
        end = column + _count(cell, "columns-repeated")
        content = _content(cell)
        if content[1].strip():
            if end > MAX_ROW_CELLS + 1:
                raise FormatError("too_many", Message("sheet.long_row", limit=MAX_ROW_CELLS), where=sheet.name)
            yield from ((each, cell, content) for each in range(column, end))
        column = end


def _add_row(sheet: Sheet, row: int, cells: list[tuple[int, Any, tuple[Kind, str, str]]], *, is_hidden: bool) -> None:
    for column, cell, (kind, text, number_format) in cells:
        sheet.add(row, column, text, kind, number_format)
        height, width = _count(cell, "rows-spanned"), _count(cell, "columns-spanned")
        if height > 1 or width > 1:
            sheet.merge(row, column, row + height - 1, column + width - 1)
    if is_hidden:
        sheet.hidden_rows.add(row)


def _content(cell: Any) -> tuple[Kind, str, str]:
    """Return a cell's kind, its text, and a number format that names the unit with which it is shown."""
    shown = " ".join(map(_paragraph, cell.iterfind(f"{_TEXT}p")))
    kind, formula = cell.get(f"{_OFFICE}value-type"), cell.get(f"{_TABLE}formula")
    if cell.get(_CALC_TYPE) == "error" or (formula and shown.startswith(("#", "Err:"))):
        return Kind.ERROR, shown, ""
    if kind in ("float", "currency", "percentage"):
        unit = cell.get(f"{_OFFICE}currency") or shown.strip("0123456789.,- \u00a0")
        return *cell_text("n", float(cell.get(f"{_OFFICE}value"))), f'"{unit:.40}"'
    if kind in ("date", "time"):
        return Kind.DATE, cell.get(f"{_OFFICE}date-value", shown).removesuffix("T00:00:00"), ""
    if formula and kind is None and cell.find(f"{_TEXT}p") is None:
        return Kind.FORMULA, "=" + formula.partition("=")[2], ""
    return Kind.TEXT, shown, ""


def _paragraph(paragraph: Any) -> str:
    for element in paragraph.iter():
        if element.tag in _SPACES:
            element.text = " "
    return "".join(paragraph.itertext())
