"""Reads the cells of an `.xlsx` workbook with openpyxl, within limits.

`openpyxl.load_workbook` creates a cell for every position of a merged range and of the gaps between cells, so a tiny
file could fill the memory. It also shows either a formula or its result, never that the result is missing. This module
therefore drives openpyxl's parsers itself. They yield only the cells that the file has.
"""

import re
import warnings
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from decimal import Decimal
from io import BytesIO
from typing import IO, Any
from xml.parsers import expat
from zipfile import ZIP_DEFLATED, ZIP_STORED, ZipFile

from openpyxl.reader.excel import ExcelReader
from openpyxl.styles.numbers import BUILTIN_FORMATS, is_date_format
from openpyxl.utils.cell import range_boundaries
from openpyxl.utils.escape import unescape
from openpyxl.worksheet._reader import COL_TAG, FORMULA_TAG, INLINE_STRING, ROW_TAG, VALUE_TAG, WorkSheetParser
from openpyxl.xml.constants import ARC_STYLE, SHEET_MAIN_NS
from openpyxl.xml.functions import fromstring, iterparse

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.model import plain
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.tabular.grid import Kind, Sheet
from comity._api.documents.formats.tabular.identifiers import EXCEL_DIGITS
from comity._api.documents.formats.tabular.mapping import lookup_key
from comity._api.messages import Message

MAX_PARTS = 2_000
MAX_SHEETS = 50
MAX_UNPACKED_BYTES = 32 * 1024 * 1024  # of the parts that are read; pictures are not
MAX_TAGS = 600_000
MAX_INDEX_TAGS = 20_000  # of a part that lists sheets, names or other parts
MAX_MERGED_RANGES = 50_000
MAX_ROW_CELLS = 16_384  # as in Excel
MAX_COMPRESSION_RATIO = 200
_RATIO_FROM_BYTES = 1024 * 1024
_TRIM = Message("sheet.trim")
# Date formats that Chinese versions of Excel have built in, and openpyxl does not know.
_CHINESE_DATE_FORMATS = frozenset((*range(27, 37), *range(50, 59)))
_MERGED_TAG = f"{{{SHEET_MAIN_NS}}}mergeCell"
_RUN_TAG, _TEXT_TAG = f"{{{SHEET_MAIN_NS}}}r", f"{{{SHEET_MAIN_NS}}}t"
_SURROGATE = re.compile("[\ud800-\udfff]")


def read_sheets(data: bytes, report: Report, chosen: str) -> list[Sheet]:
    """Return every worksheet. Raise FormatError if the workbook is damaged or exceeds a limit."""
    check_part_count(data)
    with damage_refused():
        return list(_sheets(data, report, chosen))


def check_part_count(data: bytes) -> None:
    # A central directory is parsed whole, so count its entries first.
    if data.count(b"PK\x01\x02") > MAX_PARTS:
        raise FormatError("too_many", Message("sheet.too_many_parts", limit=MAX_PARTS, advice=_TRIM))


def check_sheet_count(count: int) -> None:
    if count > MAX_SHEETS:
        raise FormatError("too_many", Message("sheet.too_many_sheets", limit=MAX_SHEETS, got=count, advice=_TRIM))


def sheets_to_open(names: list[str], chosen: str) -> list[int]:
    """Return the positions of all sheets or, if they are too many, of the chosen ones."""
    found = [at for at, name in enumerate(names) if lookup_key(name) in lookup_key(chosen).split("/")]
    found = found if found and len(names) > MAX_SHEETS else list(range(len(names)))
    check_sheet_count(len(found))
    return found


@contextmanager
def damage_refused() -> Iterator[None]:
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # about styles and extensions, which are not read
            yield
    except FormatError:
        raise
    except Exception as error:  # the libraries have no common error type for damaged input
        message = Message("sheet.damaged", detail=f"{str(error) or repr(error):.120}")
        raise FormatError("malformed", message) from error


class LimitedArchive:
    """Stands in for openpyxl's ZipFile, and checks each part before a parser sees it."""

    def __init__(self, archive: ZipFile) -> None:
        self._archive = archive
        # 1C writes `SharedStrings.xml` and refers to it as `sharedStrings.xml`. Excel ignores the case too.
        self._parts = {info.filename.lower(): info for info in archive.infolist()}
        self._bytes = self._tags = 0

    def has(self, name: str) -> bool:
        return name.lower() in self._parts

    def open(self, name: str) -> IO[bytes]:
        return BytesIO(self._checked(name))

    def read(self, name: str) -> bytes:
        """Return a part of which openpyxl makes an object for every element, which is slow."""
        data = self._checked(name)
        if data.count(b"<") > MAX_INDEX_TAGS:
            raise FormatError(
                "too_many", Message("sheet.too_many_index_tags", limit=MAX_INDEX_TAGS, advice=_TRIM), where=name
            )
        return data

    def _checked(self, name: str) -> bytes:
        info = self._parts[name.lower()]
        if info.flag_bits & 1 or info.compress_type not in (ZIP_STORED, ZIP_DEFLATED):
            raise FormatError("unsupported_format", Message("sheet.encrypted"))
        self._bytes += info.file_size
        if self._bytes > MAX_UNPACKED_BYTES:
            raise FormatError("too_large", Message("sheet.too_large_unpacked", limit=MAX_UNPACKED_BYTES, advice=_TRIM))
        if info.file_size > max(_RATIO_FROM_BYTES, info.compress_size * MAX_COMPRESSION_RATIO):
            message = Message("sheet.compression", limit=MAX_COMPRESSION_RATIO, advice=_TRIM)
            raise FormatError("too_large", message, where=name)
        with self._archive.open(info) as part:
            data = part.read(info.file_size)  # bounded, even if the stated size is false
        self._tags += data.count(b"<")
        if self._tags > MAX_TAGS:
            raise FormatError("too_many", Message("sheet.too_many_tags", limit=MAX_TAGS, advice=_TRIM))
        _refuse_doctype(name, data)
        return data


class _RootReached(Exception):
    """Ends the parsing of an XML prolog."""


def _refuse_doctype(name: str, data: bytes) -> None:
    def doctype(*_: object) -> None:
        raise FormatError("doctype", Message("sheet.doctype"), where=name)

    def root(*_: object) -> None:
        raise _RootReached

    parser = expat.ParserCreate()
    parser.StartDoctypeDeclHandler, parser.StartElementHandler = doctype, root
    with suppress(_RootReached):
        parser.Parse(data, True)


class _SheetParser(WorkSheetParser):
    """Also marks formulas whose result was not saved."""

    def parse_cell(self, element: Any) -> Any:
        # openpyxl builds rich-text objects for an inline string, which is slow.
        inline = element.find(INLINE_STRING) if element.get("t") == "inlineStr" else None
        if inline is not None:
            element.remove(inline)
        cell: Any = super().parse_cell(element)
        if inline is not None:
            cell.update(data_type="s", value=_plain_text(inline))
        if cell["value"] is None and (formula := element.find(FORMULA_TAG)) is not None:
            gave_empty_text = element.get("t") == "str" and element.find(VALUE_TAG) is not None
            if not gave_empty_text:
                cell.update(data_type="f", value=f"={formula.text or ''}")
        return cell


def _plain_text(string: Any) -> str:
    """Return the text of a string and its runs, without phonetic guides."""
    runs = (string, *string.findall(_RUN_TAG))
    return "".join(run.findtext(_TEXT_TAG, "") for run in runs)


def _sheets(data: bytes, report: Report, chosen: str) -> Iterator[Sheet]:
    reader: Any = ExcelReader(BytesIO(data), read_only=True, data_only=True, keep_links=False)
    archive = reader.archive = LimitedArchive(reader.archive)
    if archive.has("xl/workbook.bin"):
        raise FormatError("unsupported_format", Message("sheet.save_as"), found=Message("sheet.xlsb"))
    reader.read_manifest()
    reader.read_workbook()
    found = [(entry, link) for entry, link in reader.parser.find_sheets() if link.Type.endswith("/worksheet")]
    if not found:
        raise FormatError("unsupported_format", Message("sheet.strict"))
    found = [found[at] for at in sheets_to_open([entry.name for entry, _ in found], chosen)]
    sources = [archive.open(link.target) for _, link in found]  # every limit is checked before the slow part
    formats, struck = _styles(archive)
    dates = {style for style, code in formats.items() if is_date_format(code)}
    reader.read_strings()
    characters = 0
    for (entry, _), source in zip(found, sources, strict=True):
        sheet = Sheet(" ".join(entry.name.split()), report, hidden=entry.state != "visible", characters=characters)
        parser = _SheetParser(source, reader.shared_strings, True, reader.wb.epoch, dates)
        _fill(sheet, parser, formats, struck)
        characters = sheet.characters
        yield sheet


def _styles(archive: LimitedArchive) -> tuple[dict[int, str], set[int]]:
    """Return the number format of each cell style, and the styles that strike out. The rest is often invalid."""
    if not archive.has(ARC_STYLE):
        return {}, set()
    root = fromstring(archive.open(ARC_STYLE).read())
    codes = dict.fromkeys(_CHINESE_DATE_FORMATS, "yyyy-mm-dd") | BUILTIN_FORMATS
    for each in root.iterfind("{*}numFmts/{*}numFmt"):
        codes[int(each.get("numFmtId", 0))] = each.get("formatCode", "")[:255]
    styles = list(enumerate(root.iterfind("{*}cellXfs/{*}xf")))
    strikes = enumerate(font.find("{*}strike") for font in root.iterfind("{*}fonts/{*}font"))
    fonts = {str(number) for number, each in strikes if each is not None and each.get("val") not in ("0", "false")}
    formats = {number: codes.get(int(style.get("numFmtId", 0)), "") for number, style in styles}
    return formats, {number for number, style in styles if style.get("fontId") in fonts}


def _fill(sheet: Sheet, parser: Any, formats: dict[int, str], struck: set[int]) -> None:
    """Read rows and merged ranges only. `parser.parse` would also build links and print settings, slowly."""
    merged = last_hidden = 0
    for _, element in iterparse(parser.source):
        if element.tag == ROW_TAG:
            if len(element) > MAX_ROW_CELLS:
                raise FormatError("too_many", Message("sheet.long_row", limit=MAX_ROW_CELLS), where=sheet.name)
            for cell in parser.parse_row(element)[1]:
                if cell["value"] is not None:
                    kind, text = cell_text(cell["data_type"], cell["value"])
                    style = cell["style_id"]
                    sheet.add(cell["row"], cell["column"], text, kind, formats.get(style, ""), style in struck)
            element.clear()
        elif element.tag == _MERGED_TAG:
            if (merged := merged + 1) > MAX_MERGED_RANGES:
                raise FormatError(
                    "too_many", Message("sheet.too_many_merged", limit=MAX_MERGED_RANGES), where=sheet.name
                )
            left, top, right, bottom = range_boundaries(element.get("ref"))
            sheet.merge(top or 0, left or 0, bottom or 0, right or 0)
        elif element.tag == COL_TAG and (element.get("hidden") in ("1", "true") or element.get("width") == "0"):
            # Ranges cannot overlap, so starting after the last one bounds the work.
            first = max(int(element.get("min")), last_hidden + 1)
            last_hidden = max(last_hidden, min(int(element.get("max")), MAX_ROW_CELLS))
            sheet.hidden_columns.update(range(first, last_hidden + 1))
    sheet.hidden_rows = {int(row) for row, own in parser.row_dimensions.items() if own.get("hidden") in ("1", "true")}


def cell_text(data_type: str, value: Any) -> tuple[Kind, str]:
    if data_type == "n":
        # Excel shows 15 digits. The rest is the noise of binary fractions: 557.1030649999999.
        return Kind.NUMBER, plain(Decimal(f"{value:.{EXCEL_DIGITS}g}"))
    if data_type == "d":
        return Kind.DATE, str(value).removesuffix(" 00:00:00")
    text = _SURROGATE.sub("\ufffd", unescape(str(value)))
    return {"e": Kind.ERROR, "f": Kind.FORMULA}.get(data_type, Kind.TEXT), text
