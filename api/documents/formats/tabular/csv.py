"""Reads CSV as spreadsheets save it. The separator is the one with which the headings are recognised.

## Encodings

A CSV file is read as UTF-8, which Excel writes as *CSV UTF-8*. Excel's plain *CSV* and *Unicode Text* are refused
unless you state their encoding. Comity never guesses it, because a wrong guess would change names that are then signed.
A workbook needs none of this.

| encoding | for |
| --- | --- |
| `kz1048` | Kazakh, and Russian. Read as `windows-1251`, its `ұны` would become `ўны` |
| `windows-1251` | Russian |
| `gb18030` | Chinese, including GBK and GB 2312 |
| `windows-1252` | Western European languages |
| `utf-16` | *Unicode Text*, and the output of Windows PowerShell, with their byte order mark |

Commands take `--encoding`, and the console offers the encodings when it refuses a file. A connector's input, the HTTP
API, the `answers` of Python's `lodge` and a [mapping](#the-mapping) each take `encoding`. It is never saved for a
supplier, whose next file may have another.

Check the names in the result, because almost any file can be read in a wrong encoding. A file that Excel saved as *CSV
UTF-8* is marked as such, and is read so whatever you state. An unmarked file that is evidently UTF-8 is refused if you
state another encoding.

A few Chinese words in GBK, such as 毛毯, are also valid UTF-8, and `Café` in UTF-8 is also `Caf茅`. If a file has no
others, Comity shows both readings, and asks you to state `utf-8` or `gb18030`.
"""

import csv
import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from io import StringIO
from itertools import islice

from comity._api.documents.formats.errors import CsvEncodingError, FormatError
from comity._api.documents.formats.interface import CSV_ENCODINGS
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.tabular.grid import Kind, Sheet
from comity._api.documents.formats.tabular.headings import MAX_ROWS_TO_HEADING, heading_score
from comity._api.documents.formats.tabular.mapping import ColumnMapping
from comity._api.messages import Message
from comity._ledger.parsing.table import SEPARATORS
from comity._ledger.parsing.text import AmbiguousEncoding, UnparsableInput, WrongEncoding, decode_text, is_also_chinese
from comity._ledger.parsing.xml_encoding import markup_of

HeadingCounter = Callable[[list[str]], int]  # how many fields of a row are known headings

MAX_ROWS = 100_000
MAX_FIELDS = 1_000_000  # empty ones included
_SAMPLE_CHARS = 64 * 1024
_SEPARATOR_LINE = re.compile(r'"?sep=(.)"?\n', re.IGNORECASE)
# Error values as Excel writes them in English and in Russian, and the hashes of a column that is too narrow.
_ERROR = re.compile(r"#(REF!|N/A|VALUE!|DIV/0!|NAME\?|NUM!|NULL!|ССЫЛКА!|Н/Д|ЗНАЧ!|ДЕЛ/0!|ИМЯ\?|ЧИСЛО!|ПУСТО!|##+)")
_TEXT_FORMULA = re.compile(r'="([^"]*)"')
_CONTROL = re.compile(r"[\x00-\x08\x0e-\x19]")


def looks_like_csv(data: bytes) -> bool:
    """Whether a file is text with a separator, and is neither XML, JSON nor PDF."""
    start = markup_of(data[:_SAMPLE_CHARS]).lstrip()
    if start.startswith(("<", "{", "[", "%PDF-")) or len(_CONTROL.findall(start)) > 1 + len(start) // 100:
        return False
    return any(separator in start for separator in SEPARATORS)


def read_sheet(data: bytes, mapping: ColumnMapping, report: Report, count: HeadingCounter | None = None) -> Sheet:
    count = count or partial(heading_score, mapping=mapping)
    text = _decode(data, mapping.encoding)
    if stated := _SEPARATOR_LINE.match(text):
        separator, text = stated[1], text[stated.end() :]
    else:
        separator = max(SEPARATORS, key=lambda each: (_score(text, each, count), text.count(each, 0, _SAMPLE_CHARS)))
    if text.count("\n") > MAX_ROWS or text.count(separator) > MAX_FIELDS:
        raise FormatError("too_many", Message("sheet.too_many_lines", limit=MAX_ROWS, fields=MAX_FIELDS))
    sheet = Sheet("", report)
    row = 0
    try:
        for row, fields in enumerate(_records(text, separator), 1):
            sheet.widths[row] = len(fields)
            for column, field in enumerate(fields, 1):
                if field:
                    sheet.add(row, column, *_classify(field.strip()))
    except csv.Error as error:
        message = Message("sheet.bad_csv", detail=error)
        raise FormatError("malformed", message, where=Message("import.row", row=row + 1)) from error
    return sheet


def _classify(text: str) -> tuple[str, Kind]:
    if formula := _TEXT_FORMULA.fullmatch(text):  # how programs protect a code from Excel
        return formula[1], Kind.TEXT
    if text.startswith("="):
        return text, Kind.FORMULA
    return text, Kind.ERROR if _ERROR.fullmatch(text) else Kind.UNTYPED


def _records(text: str, separator: str) -> Iterator[list[str]]:
    return csv.reader(StringIO(text), delimiter=separator, skipinitialspace=True, strict=True)


def _score(text: str, separator: str, count: HeadingCounter) -> int:
    """Return the number of recognised headings in the best of the first rows."""
    best = 0
    with suppress(csv.Error):
        for fields in islice(_records(text[:_SAMPLE_CHARS], separator), MAX_ROWS_TO_HEADING):
            best = max(best, count(fields))
    return best


def _decode(data: bytes, stated: str) -> str:
    if not stated and is_also_chinese(data):
        word = next(each for each in re.split(rb"[\s,;]", data) if not each.isascii())
        utf8, gbk = (f"{word.decode(each):.40}" for each in ("utf-8", "gb18030"))
        raise CsvEncodingError(Message("sheet.encoding_either", utf8=utf8, gbk=gbk))
    encoding = stated or "utf-8"
    try:
        return decode_text(data, encoding)
    except AmbiguousEncoding as error:
        raise CsvEncodingError(Message("sheet.encoding_ambiguous", encoding=encoding.upper())) from error
    except WrongEncoding as error:
        message = Message("sheet.encoding", encoding=encoding.upper(), choices=CSV_ENCODINGS)
        raise CsvEncodingError(message, Message("import.line", line=error.line)) from error
    except UnparsableInput as error:
        raise FormatError("malformed", Message("import.unreadable_text", detail=error.message)) from error
