"""Reads numbers and tariff codes as people and spreadsheets spell them. Raises UnparsableInput instead of guessing."""

import re
import unicodedata
from collections.abc import Iterable
from dataclasses import replace
from decimal import Decimal

from comity._api.documents.formats.report import Value
from comity._api.documents.formats.tabular.grid import Cell, Kind
from comity._api.messages import Message
from comity._ledger.parsing.codes import code_digits, normalise_code
from comity._ledger.parsing.text import UnparsableInput

MAX_WHOLE_DIGITS = 15
# Thirteen digits are China's ten and its CIQ code.
CODE_LENGTHS = (6, 8, 10, 13)
# The last heading of each chapter of the Harmonized System 2022 that begins with a zero.
_LAST_HEADINGS = dict(zip("123456789", (6, 10, 9, 10, 11, 4, 14, 14, 10), strict=True))

_AFFIXED = re.compile(r"'?([^\d.,(+−-]*)\+?([.,]?\d(?:[\d.,'’ ]*\d)?)(|\D.*)", re.ASCII)
_SPELLINGS = {
    mark: re.compile(rf"(\d*|[1-9]\d{{0,2}}([{other} '’])\d{{3}}(?:\2\d{{3}})*)(?:[{mark}](\d+))?", re.ASCII)
    for mark, other in (".,", ",.")
}
# Three decimals could be a group of thousands.
_PLAIN = re.compile(r"\d{1,15}(\.(\d\d?|\d{4,20}))?", re.ASCII)
_SCIENTIFIC = re.compile(r"\d(?:[.,]\d{1,14})?[Ee][+-]?\d\d?", re.ASCII)
_NEGATIVE = re.compile(r"([^\d(−–-]{0,4})[−–-] ?(.+)|\((.+)\)")
FREE_OF_CHARGE = ("foc", "f.o.c.", "free of charge")
_PLACEHOLDERS = frozenset(("-", "--", "–", "—", "/", "\\", "n/a", "нет", "无", *FREE_OF_CHARGE))
_NO_MARKS = frozenset(("n/m", "no marks", "б/м", "无唛头"))


def is_placeholder(text: str) -> bool:
    """Whether the text only says that there is no value."""
    return text.casefold() in _PLACEHOLDERS or text.casefold() in _NO_MARKS


def split_number(text: str) -> tuple[str, str] | None:
    """Split `$1,200.50` or `25 kg` into the digits and the unit. Return None if the text has another shape."""
    found = _AFFIXED.fullmatch(unicodedata.normalize("NFKC", text[:80]))
    return (found[2], f"{found[1]} {found[3]}".strip()) if found and len(text) <= 80 else None


def _readings(digits: str) -> dict[str, Decimal]:
    """Return the value under each decimal mark with which the spelling is valid."""
    return {
        mark: Decimal(re.sub(r"\D", "", found[1]) + (f".{found[3]}" if found[3] else ""))
        for mark, pattern in _SPELLINGS.items()
        if (found := pattern.fullmatch(digits))
    }


def possible_numbers(text: str) -> set[Decimal]:
    """Return what a figure may mean, whatever the decimal mark. The set is empty if the text is no figure."""
    parts = split_number(text)
    return set(_readings(parts[0]).values()) if parts and len(parts[1]) <= 4 and len(parts[0]) <= 20 else set()


def decimal_mark(cells: Iterable[Cell]) -> str:
    """Return the decimal mark if the unambiguous numbers among these cells all use the same one."""
    marks: set[str] = set()
    for cell in cells:
        if cell.kind in (Kind.TEXT, Kind.UNTYPED) and not cell.text.isdigit() and (parts := split_number(cell.text)):
            readings = _readings(parts[0])
            if len(readings) == 1:
                marks.update(readings)
    return marks.pop() if len(marks) == 1 else ""


def require_value(cell: Cell) -> None:
    """Refuse a cell that has an error or a formula in the place of its value."""
    if cell.kind is Kind.ERROR:
        raise UnparsableInput(Message("sheet.cell_error", got=f"{cell.text:.20}"))
    if cell.kind is Kind.FORMULA:
        advice = Message("sheet.save_results")
        raise UnparsableInput(Message("sheet.formula", got=f"{cell.text!r:.40}", advice=advice))


def read_number(cell: Cell, mark: str) -> tuple[Decimal, str]:
    """Return a number that is not negative, and the unit written beside it. `mark` decides what `1,234` means."""
    require_value(cell)
    if cell.kind is Kind.DATE:
        raise UnparsableInput(Message("sheet.date_for_number", got=cell.text))
    if _PLAIN.fullmatch(cell.text) and (mark != "," or cell.text.isdigit()):
        return Decimal(cell.text), ""  # most figures, and each is read twice
    # `3.31E+01` is exact. In `1.2E+07`, a narrow column may have hidden digits.
    if (
        _SCIENTIFIC.fullmatch(cell.text)
        and int((exact := Decimal(cell.text.replace(",", "."))).as_tuple().exponent) <= 0
    ):
        return exact, ""
    parts = split_number(cell.text)
    readings = _readings(parts[0]) if parts else {}
    if parts is None or not readings:
        raise UnparsableInput(Message("sheet.number", got=f"{cell.text!r:.40}"))
    if cell.kind is Kind.NUMBER:
        mark = "."
    if len(set(readings.values())) > 1 and not mark:
        low, high = sorted(readings.values())
        advice = Message("sheet.set_decimal")
        raise UnparsableInput(
            Message(
                "sheet.ambiguous_number",
                text=f"{cell.text!r:.40}",
                high=high,
                low=f"{low.normalize():f}",
                advice=advice,
            )
        )
    if mark and mark not in readings:
        raise UnparsableInput(Message("sheet.decimal_mark", mark=repr(mark), got=f"{cell.text!r:.40}"))
    number = readings[mark] if mark else next(iter(readings.values()))
    if number.adjusted() >= MAX_WHOLE_DIGITS:
        raise UnparsableInput(Message("sheet.long_number", limit=MAX_WHOLE_DIGITS, got=f"{cell.text!r:.40}"))
    return number, parts[1]


def read_signed(cell: Cell, mark: str) -> tuple[Decimal, str]:
    """As `read_number`, but also read `-200` and `(200)`, as a discount is written."""
    negative = _NEGATIVE.fullmatch(cell.text)
    if negative is None:
        return read_number(cell, mark)
    digits = Value(cell.value.report, cell.value.path, cell.row, "".join(filter(None, negative.groups())))
    number, unit = read_number(replace(cell, value=digits), mark)
    return -number, unit


def read_code(cell: Cell) -> tuple[str, bool]:
    """Return the digits of a tariff code, and whether a leading zero had to be restored."""
    require_value(cell)
    if cell.kind is Kind.DATE:
        raise UnparsableInput(Message("sheet.date_for_code", got=cell.text))
    text = re.sub(r"(?<=\d{5})[.,]0+$", "", normalise_code(cell.text))  # data tools write whole numbers as 1001990000.0
    typed_as_text = cell.kind is Kind.TEXT or " " in cell.text
    if not typed_as_text and len(text) + 1 in CODE_LENGTHS and text.isascii() and text.isdigit():
        # A number cannot keep its leading zero. Without such a heading, a digit is missing somewhere else.
        if not 1 <= int(text[1:3]) <= _LAST_HEADINGS.get(text[0], 0):
            raise UnparsableInput(Message("sheet.code_length", count=len(text), got=text))
        return f"0{text}", True
    return code_digits(text, CODE_LENGTHS), False
