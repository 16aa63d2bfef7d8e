"""Normalises codes that keyboards, handwriting and spreadsheets have altered: other alphabets, spaces, lost zeros.

Both tables are for `str.translate`. `LOOK_ALIKES` maps Cyrillic letters to the Latin letters that look the same.
`RUSSIAN_KEYS` recovers text that a person or scanner typed while the keyboard layout was Russian.
"""

import re
import unicodedata
from collections.abc import Collection

from comity._ledger.parsing.text import UnparsableInput

LOOK_ALIKES = str.maketrans("АВЕЗІЈКМНОРСТУХЅҺавеіјкмнорстухѕһ", "ABE3IJKMHOPCTYXSHabeijkmhopctyxsh")
_LATIN = "~QWERTYUIOP{}ASDFGHJKL:\"ZXCVBNM<>`qwertyuiop[]asdfghjkl;'zxcvbnm,./?@#$^&"
_RUSSIAN = 'ЁЙЦУКЕНГШЩЗХЪФЫВАПРОЛДЖЭЯЧСМИТЬБЮёйцукенгшщзхъфывапролджэячсмитьбю.,"№;:?'
RUSSIAN_KEYS = str.maketrans(_RUSSIAN, _LATIN)

_DASHES = str.maketrans(dict.fromkeys("‐‑‒–—―−", "-"))
_NUMBER_FORMAT = re.compile(r"\d+(?:[.,]\d*)?[eE][+-]\d+|\d{5,}[.,]0+", re.ASCII)
# Codes have two or four digits before the first point. A spreadsheet turns 0402.10 into 402.1, which still has four
# digits.
_ODD_BEGINNING = re.compile(r"\d(?:\d\d)*[.,-].*", re.ASCII)
# 10.06.30 becomes 10.06.2030. Codes of eight digits have four, two and two between their points.
_DATE_FORMAT = re.compile(r"(0[1-9]|[12]\d|3[01])[.-](0[1-9]|1[0-2])[.-](19|20)\d\d", re.ASCII)
_HASH = re.compile(r"[0-9a-f]{64}", re.ASCII)
_FORMULA = re.compile(r'="([^"]*)"')


def is_spreadsheet_number(text: str) -> bool:
    """Return whether a spreadsheet has converted a code to a number, such as 4.02212E+08 or 402211800.0."""
    return _NUMBER_FORMAT.fullmatch(normalise_code(text)) is not None


def normalise_code(text: str) -> str:
    """Remove spaces and invisible characters, and convert full-width letters and dashes to ASCII."""
    usual = unicodedata.normalize("NFKC", text).translate(_DASHES)
    return "".join(each for each in usual if not each.isspace() and unicodedata.category(each) not in ("Cf", "Cc"))


def hash_digits(text: str) -> str:
    """Normalise a SHA-256 from PowerShell, certutil or a mail to 64 lower-case hex digits. Return "" if it is
    invalid.
    """
    digits = normalise_code(text).replace(":", "").lower()
    return digits if _HASH.fullmatch(digits) else ""


def code_digits(text: str, widths: Collection[int]) -> str:
    """Return the digits of a code, without spaces, points or hyphens. Their number must be one of `widths`.

    Raises UnparsableInput if the code is invalid, or if a spreadsheet has converted it to a number and may have lost
    digits.
    """
    written = normalise_code(text).removeprefix("'")
    if formula := _FORMULA.fullmatch(written):
        written = formula[1]
    advice = "format the column as text before entering the codes"
    if is_spreadsheet_number(written):
        raise UnparsableInput(
            f"a spreadsheet has converted the code to a number, and digits may be lost: got {text[:40]!r}; {advice}"
        )
    if _DATE_FORMAT.fullmatch(written):
        raise UnparsableInput(f"a spreadsheet has converted the code to a date: got {text[:40]!r}; {advice}")
    lost = "a spreadsheet may have removed a zero"
    if _ODD_BEGINNING.fullmatch(written):
        raise UnparsableInput(
            f"expected two or four digits before the first point, got {text[:40]!r}; {lost}; {advice}"
        )
    digits = re.sub(r"[.-]", "", written)
    if not digits.isascii() or not digits.isdigit():
        raise UnparsableInput(f"expected a code of digits, got {text[:40]!r}")
    if len(digits) in widths:
        return digits
    *others, last = map(str, sorted(widths))
    message = f"expected a code of {', '.join(others)} or {last} digits, got {text[:40]!r}"
    if len(digits) + 1 in widths:
        meant = f": 0{digits}" if digits == written else ""
        message += f"; {lost}{meant}; {advice}"
    raise UnparsableInput(message)
