"""Corrects what keyboards, handwriting and spreadsheets do to a code: other alphabets, spaces, lost zeros.

Both tables are for `str.translate`. `LOOK_ALIKES` helps a person who reads a Latin letter and types the Cyrillic one
that looks the same. `RUSSIAN_KEYS` helps a person, or a scanner, whose keys are right while the keyboard is set to
Russian.
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Collection

from comity.ledger.parsing.text import NotUnderstood

LOOK_ALIKES = str.maketrans("АВЕЗІЈКМНОРСТУХЅҺавеіјкмнорстухѕһ", "ABE3IJKMHOPCTYXSHabeijkmhopctyxsh")
_LATIN = "~QWERTYUIOP{}ASDFGHJKL:\"ZXCVBNM<>`qwertyuiop[]asdfghjkl;'zxcvbnm,./?@#$^&"
_RUSSIAN = 'ЁЙЦУКЕНГШЩЗХЪФЫВАПРОЛДЖЭЯЧСМИТЬБЮёйцукенгшщзхъфывапролджэячсмитьбю.,"№;:?'
RUSSIAN_KEYS = str.maketrans(_RUSSIAN, _LATIN)

_DASHES = str.maketrans(dict.fromkeys("‐‑‒–—―−", "-"))
_MADE_A_NUMBER = re.compile(r"\d+(?:[.,]\d*)?[eE][+-]\d+|\d{5,}[.,]0+", re.ASCII)
# Codes have two or four digits before the first point: of 0402.10 a spreadsheet makes 402.1, which has four in all.
_ODD_BEGINNING = re.compile(r"\d(?:\d\d)*[.,-].*", re.ASCII)
# 10.06.30 becomes 10.06.2030. Codes of eight digits have four, two and two between their points.
_MADE_A_DATE = re.compile(r"(0[1-9]|[12]\d|3[01])[.-](0[1-9]|1[0-2])[.-](19|20)\d\d", re.ASCII)
_HASH = re.compile(r"[0-9a-f]{64}", re.ASCII)
_FORMULA = re.compile(r'="([^"]*)"')


def made_a_number(text: str) -> bool:
    """Whether a spreadsheet has counted what was a code: 4.02212E+08, 402211800.0."""
    return _MADE_A_NUMBER.fullmatch(plainly(text)) is not None


def plainly(text: str) -> str:
    """The text without blanks and what cannot be seen, full-width letters and dashes as usual ones."""
    usual = unicodedata.normalize("NFKC", text).translate(_DASHES)
    return "".join(each for each in usual if not each.isspace() and unicodedata.category(each) not in ("Cf", "Cc"))


def hash_digits(text: str) -> str:
    """The 64 small hexadecimal digits of a SHA-256, as PowerShell, certutil or a mail has it; empty if it is none."""
    digits = plainly(text).replace(":", "").lower()
    return digits if _HASH.fullmatch(digits) else ""


def code_digits(text: str, widths: Collection[int]) -> str:
    """The digits of a code that has as many as one of `widths`, with blanks, points or hyphens between or without.

    Raises NotUnderstood where a spreadsheet has made a number of it: its first digit or its last ones may be lost.
    """
    written = plainly(text).removeprefix("'")
    if formula := _FORMULA.fullmatch(written):
        written = formula[1]
    advice = "format the column as text before the codes go in"
    if made_a_number(written):
        raise NotUnderstood(
            f"a spreadsheet has made a number of the code, and digits may be lost: got {text[:40]!r}; {advice}"
        )
    if _MADE_A_DATE.fullmatch(written):
        raise NotUnderstood(f"a spreadsheet has made a date of the code: got {text[:40]!r}; {advice}")
    lost = "a spreadsheet may have taken away a zero"
    if _ODD_BEGINNING.fullmatch(written):
        raise NotUnderstood(f"expected two or four digits before the first point, got {text[:40]!r}; {lost}; {advice}")
    digits = re.sub(r"[.-]", "", written)
    if not digits.isascii() or not digits.isdigit():
        raise NotUnderstood(f"expected a code of digits, got {text[:40]!r}")
    if len(digits) in widths:
        return digits
    *others, last = map(str, sorted(widths))
    message = f"expected a code of {', '.join(others)} or {last} digits, got {text[:40]!r}"
    if len(digits) + 1 in widths:
        meant = f": 0{digits}" if digits == written else ""
        message += f"; {lost}{meant}; {advice}"
    raise NotUnderstood(message)
