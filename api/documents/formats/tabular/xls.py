"""Reads the cells of an Excel 97-2003 workbook with xlrd, within limits.

xlrd would keep every position up to a sheet's last cell, so a small file could fill the memory. It is therefore given
a sheet that passes each cell on instead.
"""

from io import StringIO
from typing import Any

import xlrd
from openpyxl.styles.numbers import is_date_format

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.tabular.grid import Kind, Sheet
from comity._api.documents.formats.tabular.workbook import MAX_MERGED_RANGES, cell_text, damage_refused, sheets_to_open
from comity._api.messages import Message

_FIRST_UNICODE_VERSION = 80  # Excel 97


def read_sheets(data: bytes, report: Report, chosen: str) -> list[Sheet]:
    """Return every worksheet. Raise FormatError if the workbook is damaged, encrypted or exceeds a limit."""
    with damage_refused():
        try:
            book = xlrd.open_workbook(file_contents=data, logfile=StringIO(), formatting_info=True, on_demand=True)
        except xlrd.XLRDError as error:
            if "encrypted" in str(error):
                raise FormatError("unsupported_format", Message("sheet.encrypted")) from error
            raise
        if book.biff_version < _FIRST_UNICODE_VERSION and book.codepage is None:  # xlrd would assume Latin-1
            raise FormatError("encoding", Message("import.unsupported", advice=Message("import.save_as_xlsx")))
        sheets: list[Sheet] = []
        for number in sheets_to_open(book.sheet_names(), chosen):
            name = book.sheet_names()[number]
            sheets.append(Sheet(" ".join(name.split()), report, characters=sheets[-1].characters if sheets else 0))
            _fill(sheets[-1], book, number)
        return sheets


def _fill(sheet: Sheet, book: Any, number: int) -> None:
    def put_cell(row: int, column: int, kind: int | None, value: Any, style: int) -> None:
        if book.font_list[book.xf_list[style].font_index].struck_out and value != "":
            sheet.struck.add((row + 1, column + 1))
        if kind is None or kind == xlrd.XL_CELL_NUMBER:
            known = book.format_map.get(book.xf_list[style].format_key)
            code = (known.format_str if known else "") or ""
            if book._xf_index_to_xl_type_map.get(style) == xlrd.XL_CELL_DATE or is_date_format(code):
                found, text = cell_text("d", xlrd.xldate_as_datetime(value, book.datemode) if value < 2e6 else value)
            else:
                found, text = cell_text("n", value)
            sheet.add(row + 1, column + 1, text, found, code[:255])
        elif kind == xlrd.XL_CELL_ERROR:
            sheet.add(row + 1, column + 1, xlrd.error_text_from_code.get(value, "#N/A"), Kind.ERROR)
        elif kind in (xlrd.XL_CELL_TEXT, xlrd.XL_CELL_BOOLEAN):
            text = value if kind == xlrd.XL_CELL_TEXT else str(bool(value))
            sheet.add(row + 1, column + 1, cell_text("s", text)[1], Kind.TEXT)

    book._position = book._sh_abs_posn[number]
    book.getbof(xlrd.biffh.XL_WORKSHEET)
    source: Any = xlrd.sheet.Sheet(book, book._position, sheet.name, number)
    source.put_cell, source.tidy_dimensions = put_cell, lambda: None
    source.read(book)
    if len(source.merged_cells) > MAX_MERGED_RANGES:
        raise FormatError("too_many", Message("sheet.too_many_merged", limit=MAX_MERGED_RANGES), where=sheet.name)
    for top, bottom, left, right in source.merged_cells:
        sheet.merge(top + 1, left + 1, bottom, right)
    sheet.hidden = bool(source.visibility)
    sheet.hidden_rows = {row + 1 for row, info in source.rowinfo_map.items() if info.hidden}
    sheet.hidden_columns = {column + 1 for column, info in source.colinfo_map.items() if info.hidden}
