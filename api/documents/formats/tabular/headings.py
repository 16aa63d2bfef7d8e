"""Finds the heading rows of a sheet, and holds what is decided about its table."""

import re
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from decimal import Decimal
from itertools import pairwise

from comity._api.documents.formats.questions import Interpretation, Question
from comity._api.documents.formats.tabular import vocabulary as words
from comity._api.documents.formats.tabular.grid import Cell, Sheet, column_letters
from comity._api.documents.formats.tabular.layout import Layout
from comity._api.documents.formats.tabular.mapping import POSITION, ColumnMapping, digest, lookup_key, row_range
from comity._api.documents.formats.tabular.numbers import read_signed
from comity._api.messages import Message
from comity._ledger.parsing.text import UnparsableInput

MAX_ROWS_TO_HEADING = 60
MAX_COLUMNS = 256
_NUMERIC = re.compile(r"[\d\s.,]*\d[\d\s.,]*")


@dataclass(frozen=True, slots=True)
class HeaderValue:
    """What a sheet says about the whole consignment, such as the invoice's number."""

    field: str
    text: str
    cell: Cell


@dataclass(slots=True)
class Doubt:
    """A reason to confirm a layout. The first reading of its question is the proposed one."""

    question: Question
    fact: str  # the digest under which a confirmation keeps it; empty if it concerns this file only
    only_if_new: bool  # it matters only as a change from a confirmed layout
    is_open: bool = False


@dataclass(slots=True)
class Table:
    """The goods table of a sheet, with its layout and the doubts about it."""

    sheet: Sheet
    layout: Layout
    headings: dict[int, list[Cell]]  # by column, from the top
    mapping: ColumnMapping
    doubts: list[Doubt] = field(default_factory=list)
    facts: list[str] = field(default_factory=list)  # that a confirmation keeps, besides those of the doubts
    to_keep: dict[str, str] = field(default_factory=dict)  # the answers that repeat this layout in the next file
    settings_used: set[str] = field(default_factory=set)  # the keys of the mapping that decided a figure
    rates: dict[int, int] = field(default_factory=dict)  # for a column that is a product, the figure for one
    mark: str = ""  # the decimal mark, if it is known
    tare: int = 0  # the column, if there is one
    is_nameless: bool = False  # a packing list that only numbers its packages
    header: list[HeaderValue] = field(default_factory=list)
    has_price_only: bool = False  # and no amounts
    takes_bare_places: bool = True  # `#7` cannot be meant for another sheet
    completes_another: bool = False  # another sheet or file is read with it
    packages: dict[int, Decimal] = field(default_factory=dict)  # how many each row has
    evidence: dict[str, str] = field(default_factory=dict)  # by the key of an answer, what the sheet says about it
    keys: set[str] = field(default_factory=set)  # of the answers that name one of its rows or columns
    body: list[int] = field(init=False)  # the numbers of the rows below the headings that are not empty
    cells: dict[int, dict[int, Cell]] = field(init=False)  # of the body, by column and row
    _numbers: dict[int, dict[int, Decimal]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        last = max(self.layout.heading_rows, default=0)
        self.body = sorted(row for row in self.sheet.rows if row > last)
        self.cells = {}
        for row in self.body:
            for column, cell in self.sheet.rows[row].items():
                self.cells.setdefault(column, {})[row] = cell

    @property
    def columns(self) -> dict[str, list[int]]:
        return self.layout.columns

    def column(self, column: int) -> dict[int, Cell]:
        return self.cells.get(column, {})

    def numbers(self, column: int) -> dict[int, Decimal]:
        """Return the readable numbers of a column by row, without their units."""
        if column not in self._numbers:
            numbers = self._numbers[column] = {}
            for row, cell in self.column(column).items():
                with suppress(UnparsableInput):
                    numbers[row] = read_signed(cell, self.mark)[0]
        return self._numbers[column]

    def position(self, column: int) -> str:
        return POSITION + self.sheet.place(0, column).removesuffix("0")

    def row_position(self, row: int) -> str:
        return POSITION + self.sheet.place(row, 0)

    def look_up(self, name: str, answers: Mapping[str, str], position: str, label: str) -> str:
        """Return the answer for a row or column. A place needs the name of its sheet only if several are read."""
        bare = POSITION + position.rpartition("!")[2].removeprefix(POSITION) if self.takes_bare_places else ""
        keys = [key for key in map(lookup_key, (position, bare, label) if answers else ()) if key in answers]
        self.keys.update(f"{name}.{key}" for key in keys)
        return answers[keys[0]] if keys else ""

    def stated_role(self, row: int, label: str = "") -> str:
        if row in self.mapping.skip_rows:
            return "skip"
        answers = self.mapping.rows
        spans = (key for key in answers if "-" in key and key[0] == POSITION and row in row_range(key[1:]))
        return self.look_up("rows", answers, self.row_position(row), next(spans, label)) if answers else ""

    def answer_key(self, column: int) -> str:
        """Name a column by its heading, which stays right when columns move, if it has one of its own."""
        key = lookup_key(self.heading(column))
        is_unique = key and sum(lookup_key(self.heading(other)) == key for other in self.headings) == 1
        return f"headings.{self.heading(column) if is_unique else self.position(column)}"

    def stated_meaning(self, column: int) -> str:
        return self.look_up("headings", self.mapping.headings, self.position(column), self.heading(column))

    def place(self, row: int = 0, column: int = 0) -> str:
        """Name a cell, the first cell of a row, or the heading of a column."""
        row = row or min(self.layout.heading_rows or self.body or [1])
        return self.sheet.place(row, column or min(self.sheet.rows.get(row, [1])))

    def ask(self, message: Message, column: int, readings: list[Interpretation]) -> None:
        self.sheet.report.ask(Question(message, self.place(0, column), readings))

    def doubt(
        self,
        why: Message,
        at: str = "",
        readings: Sequence[Interpretation] = (),
        fact: str = "",
        only_if_new: bool = False,
    ) -> None:
        self.doubts.append(Doubt(Question(why, at, list(readings)), fact and digest(fact, 10), only_if_new))

    def doubt_column(self, column: int) -> None:
        self.doubt(why := Message("sheet.check_column", column=self.label(column)), self.place(0, column), fact=why)

    def heading(self, column: int) -> str:
        return " ".join(cell.text for cell in self.headings.get(column, ()))

    def label(self, column: int) -> str:
        """Name a column for a message: `C (Net weight)`."""
        heading = self.heading(column)
        return f"{column_letters(column)} ({heading:.40})" if heading else column_letters(column)


def heading_score(texts: Iterable[str], mapping: ColumnMapping) -> int:
    """Count the kinds of column that these texts name. Two are needed for a heading row."""
    stated = {lookup_key(heading): name for name, heading in mapping.columns.items() if heading}
    stated |= mapping.headings
    found = set()
    for text in [text for text in texts if text and len(text) <= words.MAX_HEADING_CHARS][:MAX_COLUMNS]:
        if lookup_key(text) in stated:
            found.add(stated[lookup_key(text)])
        elif not _NUMERIC.fullmatch(text) and (known := words.column_of((text,))):
            found.add(known[0])
    return len(found)


def find_table(sheet: Sheet, mapping: ColumnMapping) -> Table | None:
    """Return the goods table, or None if no row of the sheet is known as its headings."""
    rows = _heading_rows(sheet, mapping)
    return None if rows is None else Table(sheet, Layout(sheet.name, rows), _headings(sheet, rows), mapping)


def table_by_shape(sheet: Sheet, mapping: ColumnMapping) -> Table:
    """Whatever their language, the headings are likely to be the widest row of text directly above numbers."""
    top = _top_rows(sheet, mapping)
    above = [row for row, below in pairwise(sorted(sheet.rows)) if row in top and _has_number(sheet, below, share=20)]
    rows = sorted(above or top, key=lambda row: -len(sheet.rows[row]))[:1]
    return Table(sheet, Layout(sheet.name, rows), _headings(sheet, rows), mapping)


def _top_rows(sheet: Sheet, mapping: ColumnMapping) -> list[int]:
    rows, first = sorted(sheet.rows)[:MAX_ROWS_TO_HEADING], min(mapping.items, default=0)
    return [row for row in rows if not _has_number(sheet, row) and not 0 < first <= row]


def _score(sheet: Sheet, row: int, mapping: ColumnMapping) -> int:
    return heading_score((cell.text for cell in sheet.rows.get(row, {}).values()), mapping)


def _heading_rows(sheet: Sheet, mapping: ColumnMapping) -> list[int] | None:
    if mapping.heading_row == 0:
        return []
    top = _top_rows(sheet, mapping)
    kept = (row for row in sorted(sheet.rows) if digest(sheet.row_text(row)) in mapping.basis["headings"])
    if not mapping.heading_row and "headings" in mapping.basis and (found := list(kept)):
        return [row for at, row in enumerate(found) if row == found[0] + at]
    main = mapping.heading_row or max(top, key=lambda row: _score(sheet, row, mapping), default=0)
    if main not in sheet.rows or (not mapping.heading_row and _score(sheet, main, mapping) < 2):
        return None
    rows = [main]
    if _continues_headings(sheet, main - 1, mapping, above=True):
        rows.insert(0, main - 1)
    while len(rows) < 3 and _continues_headings(sheet, rows[-1] + 1, mapping, above=False):
        rows.append(rows[-1] + 1)
    return [row for row in rows if row not in mapping.items]


def _has_number(sheet: Sheet, row: int, share: int = 4) -> bool:
    """Whether the row looks like data. One number may be a heading, such as a year or a size."""
    cells = sheet.rows[row].values()
    return share * sum(_NUMERIC.fullmatch(cell.text) is not None for cell in cells) > len(cells)


def _continues_headings(sheet: Sheet, row: int, mapping: ColumnMapping, *, above: bool) -> bool:
    """Whether a neighbour of the heading row has a translation, groups, subdivisions or units."""
    texts = [cell.text for cell in sheet.rows.get(row, {}).values()]
    if not texts or any(_NUMERIC.fullmatch(text) or text.endswith((":", "：")) for text in texts):
        return False
    score = _score(sheet, row, mapping)
    if above:
        return any(map(words.is_group_heading, texts)) or (score >= 2 and not any(":" in text for text in texts))
    if len(texts) > 1 and all(map(words.is_subdivision, texts)):
        return True
    units = [text.strip("()（） ") for text in texts]
    if any(re.search(r"\d\d|^\W*\d", text) for text in texts):
        return False
    if score >= 2 or _divides_heading(sheet, row):
        return True
    return any(words.as_mass_unit(unit) or words.as_currency(unit) for unit in units)


def _divides_heading(sheet: Sheet, row: int) -> bool:
    """Whether the row only has cells below headings that span several columns. CSV keeps only the empty cells."""
    above, columns = sheet.rows[row - 1], sheet.rows[row]
    is_divided = (at + 1 in columns and at + 1 not in above if at in above else at - 1 in columns for at in columns)
    return min(columns) > min(above) and all(is_divided)


def _headings(sheet: Sheet, rows: list[int]) -> dict[int, list[Cell]]:
    headings: dict[int, list[Cell]] = {}
    for row in rows:
        cells = sheet.rows[row]
        below = sheet.rows[row + 1] if row + 1 in rows else {}
        for column, cell in sorted(cells.items())[:MAX_COLUMNS]:
            headings.setdefault(column, []).append(cell)
            # A group heading also stands above the next columns. CSV keeps no merges, only the empty cells.
            is_group = words.is_group_heading(cell.text) or (column in below and _divides_heading(sheet, row + 1))
            last = cell.last_column or (column + 1 if is_group else column)
            for other in range(column + 1, min(last, column + MAX_COLUMNS) + 1):
                if other in below and other not in cells:
                    headings.setdefault(other, []).append(cell)
    return headings
