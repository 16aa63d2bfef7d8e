"""Decides whether a sheet is that of a saved party. Equal headings prove nothing, since suppliers share templates.

The evidence is the text above the table. The party's name stands in it as it did when it was saved: whole, and after
the same label. If the sheet did not have the name then, all of the text is unchanged, apart from numbers and dates.
"""

import re
import unicodedata
from collections.abc import Iterable, Mapping
from typing import Any

from comity._api.documents.formats.tabular.grid import Sheet
from comity._api.documents.formats.tabular.header import split_at_labels, without_dates
from comity._api.documents.formats.tabular.headings import MAX_ROWS_TO_HEADING
from comity._api.documents.formats.tabular.mapping import digest, lookup_key

LETTERHEAD = "letterhead"  # the key of its digest in a saved mapping's basis
_WORD = re.compile(r"[\u3400-\u9fff]|[^\W_\u3400-\u9fff]+")
_LONGEST_CELL = 400


def texts_above(sheets: Iterable[Sheet], match: Iterable[str]) -> list[str]:
    """Return the words of each value above these heading rows, after those of its label."""
    headings, texts = set(map(lookup_key, match)), list[str]()
    for sheet in (each for each in sheets if not each.hidden):
        rows = sorted(sheet.rows)[:MAX_ROWS_TO_HEADING]
        top = next((at for at, row in enumerate(rows) if lookup_key(sheet.row_text(row)) in headings), len(rows))
        for row in rows[:top]:
            before = ""
            for column, cell in sorted(sheet.rows[row].items()):
                above = sheet.rows.get(row - 1, {}).get(column)
                label = before or (above.text if above and above.text.endswith((":", "：")) else "")
                for part in split_at_labels(cell.text[:_LONGEST_CELL]):
                    texts.append(_words(without_dates(f"{label:.{_LONGEST_CELL}} {part}")))
                    label = ""
                before = "" if re.search(r"\d", cell.text) else cell.text
    return list(filter(None, texts))


def letterhead(texts: list[str]) -> str:
    """Return a digest of the words, in which any number stands for any other."""
    return digest("|".join(re.sub(r"(?:\b\w*\d\w* ?)+", "#", text) for text in texts))


def places_of(name: str, texts: list[str]) -> str:
    """Return the digests of the values that have this name, each whole and with its label."""
    return " ".join(sorted({digest(text) for text in texts if f" {_words(name)} " in f" {text} "}))


def shows(sheets: list[Sheet], saved: Mapping[str, Any], party: str, name: str) -> bool:
    """Return whether the sheets have evidence of the `supplier` or `buyer` that a saved mapping has under this name."""
    texts, basis = texts_above(sheets, saved.get("match", ())), saved.get("basis", {})
    if places := basis.get(party):
        return set(places.split()) <= set(places_of(name, texts).split())
    return bool(basis.get(LETTERHEAD) == letterhead(texts)) or (party == "supplier" and _words(name) in texts)


def _words(text: str) -> str:
    return " ".join(_WORD.findall(unicodedata.normalize("NFKC", text).casefold()))
