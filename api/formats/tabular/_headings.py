"""Finds the heading rows of a sheet, and which column holds what."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, field

from comity.api._messages import Message
from comity.api.formats.errors import FormatError
from comity.api.formats.tabular import _vocabulary as words
from comity.api.formats.tabular._grid import Cell, Sheet, column_letters, column_number
from comity.api.formats.tabular._mapping import ColumnMapping, lookup_key

MAX_ROWS_TO_HEADING = 60
MAX_COLUMNS = 256
_NUMERIC = re.compile(r"[\d\s.,]*\d[\d\s.,]*")
_LETTERS = re.compile(r"[A-Z]{1,2}")


@dataclass(slots=True)
class Table:
    """The goods table of a sheet. Only `description` may have several columns, whose texts are joined."""

    sheet: Sheet
    heading_rows: list[int]
    headings: dict[int, list[Cell]]  # by column, from the top
    columns: dict[str, list[int]] = field(default_factory=dict)
    ambiguous: dict[str, list[int]] = field(default_factory=dict)  # columns that match equally well

    @property
    def body(self) -> list[int]:
        """The numbers of the rows below the headings that are not empty."""
        last = max(self.heading_rows, default=0)
        return sorted(row for row in self.sheet.rows if row > last)

    def heading(self, column: int) -> str:
        return " ".join(cell.text for cell in self.headings.get(column, ()))

    def label(self, column: int) -> str:
        """Name a column for a message: `C (Net weight)`."""
        heading = self.heading(column)
        return f"{column_letters(column)} ({heading:.40})" if heading else column_letters(column)


def heading_score(texts: Iterable[str], mapping: ColumnMapping) -> int:
    """Count the kinds of column that these texts name. Two are needed for a heading row."""
    stated = {lookup_key(heading): name for name, heading in mapping.columns.items() if heading}
    found = set()
    for text in [text for text in texts if text and len(text) <= words.MAX_HEADING_CHARS][:MAX_COLUMNS]:
        if lookup_key(text) in stated:
            found.add(stated[lookup_key(text)])
        elif not _NUMERIC.fullmatch(text) and (known := words.column_of((text,))):
            found.add(known[0])
    return len(found)


def find_table(sheet: Sheet, mapping: ColumnMapping) -> Table | None:
    """Return the goods table, or None if no row of the sheet looks like its headings."""
    rows = _heading_rows(sheet, mapping)
    if rows is None:
        return None
    table = Table(sheet, rows, _headings(sheet, rows))
    _assign(table, mapping)
    return table


def _score(sheet: Sheet, row: int, mapping: ColumnMapping) -> int:
    return heading_score((cell.text for cell in sheet.rows.get(row, {}).values()), mapping)


def _heading_rows(sheet: Sheet, mapping: ColumnMapping) -> list[int] | None:
    if mapping.heading_row == 0:
        return []
    candidates = [row for row in sorted(sheet.rows)[:MAX_ROWS_TO_HEADING] if not _has_number(sheet, row)]
    main = mapping.heading_row or max(candidates, key=lambda row: _score(sheet, row, mapping), default=0)
    if main not in sheet.rows or (not mapping.heading_row and _score(sheet, main, mapping) < 2):
        return None
    rows = [main]
    if _continues_headings(sheet, main - 1, mapping, above=True):
        rows.insert(0, main - 1)
    while len(rows) < 3 and _continues_headings(sheet, rows[-1] + 1, mapping, above=False):
        rows.append(rows[-1] + 1)
    return rows


def _has_number(sheet: Sheet, row: int) -> bool:
    """Whether the row looks like data. One number may be a heading, such as a year or a size."""
    cells = sheet.rows[row].values()
    return 4 * sum(_NUMERIC.fullmatch(cell.text) is not None for cell in cells) > len(cells)


def _continues_headings(sheet: Sheet, row: int, mapping: ColumnMapping, *, above: bool) -> bool:
    """Whether a neighbour of the heading row has a translation, groups, subdivisions or units."""
    texts = [cell.text for cell in sheet.rows.get(row, {}).values()]
    if not texts or any(_NUMERIC.fullmatch(text) or text.endswith((":", "：")) for text in texts):
        return False
    score = _score(sheet, row, mapping)
    if above:
        return any(map(words.is_group_heading, texts)) or (score >= 2 and not any(":" in text for text in texts))
    units = [text.strip("()（） ") for text in texts]
    if any(re.search(r"\d\d|^\W*\d", text) for text in texts):
        return False
    return score >= 2 or any(words.as_mass_unit(unit) or words.as_currency(unit) for unit in units)


def _headings(sheet: Sheet, rows: list[int]) -> dict[int, list[Cell]]:
    headings: dict[int, list[Cell]] = {}
    for row in rows:
        cells = sheet.rows[row]
        below = sheet.rows[row + 1] if row + 1 in rows else {}
        for column, cell in sorted(cells.items())[:MAX_COLUMNS]:
            headings.setdefault(column, []).append(cell)
            # A group heading also stands above the next columns. CSV keeps no merges, only the empty cells.
            last = cell.last_column or (column + 1 if words.is_group_heading(cell.text) else column)
            for other in range(column + 1, min(last, column + MAX_COLUMNS) + 1):
                if other in below and other not in cells:
                    headings.setdefault(other, []).append(cell)
    return headings


def _assign(table: Table, mapping: ColumnMapping) -> None:
    for name, stated in mapping.columns.items():
        if stated and (column := _stated_column(table, name, stated)):
            table.columns[name] = [column]
    taken = {columns[0] for columns in table.columns.values()}
    ranked: dict[str, dict[int, list[int]]] = {}
    for column, cells in sorted(table.headings.items()):
        known = words.column_of(tuple(cell.text for cell in cells))
        if known and known[0] not in mapping.columns and column not in taken:
            ranked.setdefault(known[0], {}).setdefault(known[1], []).append(column)
    for name, ranks in ranked.items():
        best = ranks[min(ranks)]
        columns = _distinct(table, best) if len(best) > 1 else best
        if len(columns) == 1 or name == "description":
            table.columns[name] = columns
        elif name in ("line_number", "article", "specification"):
            table.columns[name] = columns[:1]  # nothing is computed from these
        else:
            table.ambiguous[name] = columns


def _distinct(table: Table, columns: list[int]) -> list[int]:
    """Leave out columns that are empty or repeat another, as the amounts with and without a tax of 0% do."""
    rows = [table.sheet.rows[row] for row in table.body]
    seen: dict[tuple[str, ...], int] = {}
    for column in columns:
        texts = tuple(row[column].text if column in row else "" for row in rows)
        if any(texts):
            seen.setdefault(texts, column)
    return list(seen.values()) or columns[:1]


def _stated_column(table: Table, name: str, stated: str) -> int:
    """Find a column by its heading or its letter. Return 0 if this sheet has no such heading."""
    key = lookup_key(stated)
    found = [
        column
        for column, cells in sorted(table.headings.items())
        if key == lookup_key(table.heading(column)) or any(key == lookup_key(cell.text) for cell in cells)
    ]
    if len(found) > 1:
        letters = " or ".join(f'"{column_letters(column)}"' for column in found)
        message = Message("sheet.same_heading", heading=f"{stated!r:.60}", letters=letters)
        raise FormatError("bad_table", message, found="mapping", where=f"columns.{name}")
    return found[0] if found else column_number(stated) if _LETTERS.fullmatch(stated) else 0
