"""Reads CSV as spreadsheets save it. The separator and code page are those with which the headings are recognised."""

from __future__ import annotations

import csv
import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from io import StringIO
from itertools import islice

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.tabular.grid import Kind, Sheet
from comity._api.documents.formats.tabular.headings import MAX_ROWS_TO_HEADING, heading_score
from comity._api.documents.formats.tabular.mapping import ColumnMapping
from comity._api.messages import Message
from comity._ledger.parsing.table import SEPARATORS
from comity._ledger.parsing.text import CODE_PAGES, UnparsableInput, decode_text, detect_utf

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
    start = data[:_SAMPLE_CHARS].decode(detect_utf(data), "replace").lstrip()
    if start.startswith(("<", "{", "[", "%PDF-")) or len(_CONTROL.findall(start)) > 1 + len(start) // 100:
        return False
    return any(separator in start for separator in SEPARATORS)


def read_sheet(data: bytes, mapping: ColumnMapping, report: Report, count: HeadingCounter | None = None) -> Sheet:
    count = count or partial(heading_score, mapping=mapping)
    text = _decode(data, mapping, report, count)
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


def _decode(data: bytes, mapping: ColumnMapping, report: Report, count: HeadingCounter) -> str:
    try:
        return decode_text(data)
    except UnparsableInput as error:
        refusal = error
    readings = {}
    for page in (mapping.encoding,) if mapping.encoding else CODE_PAGES:
        with suppress(UnicodeError, UnparsableInput):
            readings[page] = decode_text(data.decode(page).encode())
    scores = {page: max(_score(text, each, count) for each in SEPARATORS) for page, text in readings.items()}
    if mapping.encoding in readings:
        return readings[mapping.encoding]
    # English headings read the same in every code page, and so decide nothing.
    as_ascii = max(_score(data[:_SAMPLE_CHARS].decode("ascii", "replace"), each, count) for each in SEPARATORS)
    best = [page for page, score in scores.items() if score > as_ascii and score == max(scores.values())]
    if len(best) != 1:
        raise FormatError("encoding", Message("sheet.encoding", detail=refusal)) from refusal
    report.note(f"the file is not UTF-8: it was read as {best[0]}, in which its headings are recognised")
    return readings[best[0]]
