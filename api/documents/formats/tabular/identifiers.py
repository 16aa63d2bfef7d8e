"""Reads an identifier from a cell, unless a spreadsheet has taken it for a number or a date.

## Identifiers

Excel keeps only 15 digits of a number, so a Chinese invoice number of 20 digits loses its end as soon as it is typed
into an ordinary cell. Format the cell as text, and then enter the identifier again.

An invoice number, a vehicle, a radio tag or a participant's id, post or description is refused in these forms, which
suggest such damage:

- Scientific notation, such as `2.6652E+19` or `2,6652E+19`, and a whole number with decimals, such as `26001.0`.
- A workbook's date cell, or a number cell with more than 15 digits.
- In CSV, 18 or more digits of which all after the fifteenth are zeros. If the identifier really ends so, send a
  workbook with a text cell.

An item's name or specification is refused in the same forms, unless it is a date. An article number in such a form is
only left out, with a warning, because it is never declared.
"""

import re

from comity._api.documents.formats.tabular.grid import Cell, Kind
from comity._api.messages import Message
from comity._ledger.parsing.codes import normalise_code
from comity._ledger.parsing.text import UnparsableInput

EXCEL_DIGITS = 15
_PADDED = re.compile(rf"[1-9]\d{{{EXCEL_DIGITS - 1}}}0{{3,}}", re.ASCII)
# A spreadsheet writes one digit or a fraction before its exponent, so `2026E-15` is somebody's own number.
_WRITTEN_AS_NUMBER = re.compile(r"[1-9](\d{0,2}[.,]\d+)?E[+-]\d{2,3}|\d{5,}[.,]0+", re.ASCII | re.IGNORECASE)
_SERIAL_FORMAT = re.compile(r'(?:"([^"]*)")?(0+)(?:"([^"]*)")?')  # `"FV/"0000` shows 77 as FV/0077
_DECIMALS_FORMAT = re.compile(r"0\.(0+)")  # `0.00` shows 2026.1 as 2026.10
_SCIENTIFIC_FORMAT = re.compile(r"[#0.]+E\+0+")  # which Excel chooses when `12E3` is typed


def shown_text(cell: Cell) -> str:
    """Return a cell's text, with the zeros and letters that its number format adds."""
    if cell.text.isdigit() and (shown := _SERIAL_FORMAT.fullmatch(cell.number_format)):
        return f"{shown[1] or ''}{cell.text.zfill(len(shown[2]))}{shown[3] or ''}"
    whole, _, fraction = cell.text.partition(".")
    if cell.kind is Kind.NUMBER and fraction.isdigit() and (shown := _DECIMALS_FORMAT.fullmatch(cell.number_format)):
        return f"{whole}.{fraction.ljust(len(shown[1]), '0')}"
    return cell.text


def read_identifier(cell: Cell, part: str = "") -> str:
    """Return the identifier that fills a cell, or that is the given `part` of it. Raises UnparsableInput."""
    text = part or shown_text(cell)
    if cell.kind is Kind.DATE:
        raise UnparsableInput(Message("sheet.identifier_is_date", got=cell.text))
    if cell.kind is Kind.NUMBER:
        is_long = len(cell.text.partition(".")[0].lstrip("-")) > EXCEL_DIGITS
        is_rounded = is_long or bool(_SCIENTIFIC_FORMAT.fullmatch(cell.number_format))
    else:
        is_rounded = cell.kind is Kind.UNTYPED and bool(_PADDED.fullmatch(text))
    if is_rounded or _WRITTEN_AS_NUMBER.fullmatch(normalise_code(text)):
        raise UnparsableInput(Message("sheet.identifier_is_number", got=f"{text!r:.40}"))
    return text
