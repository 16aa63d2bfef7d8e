"""Decides whether a sheet is that of a saved party. Equal headings prove nothing, since suppliers share templates.

The evidence is the text above the table. It has the party's name, or it is what it was when the party was saved, apart
from numbers and dates.
"""

from __future__ import annotations

import hashlib
import re
import unicodedata
from collections.abc import Iterable, Mapping
from typing import Any

from comity.api.formats.tabular._grid import Sheet, column_letters
from comity.api.formats.tabular._header import without_dates
from comity.api.formats.tabular._headings import MAX_ROWS_TO_HEADING
from comity.api.formats.tabular._mapping import lookup_key

LETTERHEAD = "letterhead"  # the key of its digest in a saved mapping's basis
_WORD = re.compile(r"[\u3400-\u9fff]|[^\W_\u3400-\u9fff]+")
_LONGEST_CELL = 400


def row_text(sheet: Sheet, row: int) -> str:
    return " | ".join(f"{column_letters(at)}: {cell.text:.200}" for at, cell in sorted(sheet.rows[row].items()))


def letterhead(sheets: Iterable[Sheet], match: Iterable[str]) -> str:
    """Return a digest of the words above these heading rows."""
    words = (word for text in _texts_above(sheets, match) for word in _words(without_dates(text)))
    return hashlib.sha256(" ".join(filter(str.isalpha, words)).encode()).hexdigest()[:16]


def shows(sheets: list[Sheet], saved: Mapping[str, Any], name: str) -> bool:
    """Return whether the sheets have evidence of the party that a saved mapping has under this name."""
    match, wanted = saved.get("match", ()), " ".join(_words(name))
    if wanted and any(f" {wanted} " in f" {' '.join(_words(text))} " for text in _texts_above(sheets, match)):
        return True
    return bool(saved.get("basis", {}).get(LETTERHEAD) == letterhead(sheets, match))


def _texts_above(sheets: Iterable[Sheet], match: Iterable[str]) -> list[str]:
    headings, texts = set(map(lookup_key, match)), list[str]()
    for sheet in (each for each in sheets if not each.hidden):
        rows = sorted(sheet.rows)[:MAX_ROWS_TO_HEADING]
        top = next((at for at, row in enumerate(rows) if lookup_key(row_text(sheet, row)) in headings), len(rows))
        texts += (cell.text[:_LONGEST_CELL] for row in rows[:top] for _, cell in sorted(sheet.rows[row].items()))
    return texts


def _words(text: str) -> list[str]:
    return _WORD.findall(unicodedata.normalize("NFKC", text).casefold())
