"""Finds the rows of a list in a workbook or CSV, by the headings of its columns."""

import re
import unicodedata
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import InputFile
from comity._api.documents.formats.report import Report
from comity._api.messages import Message

if TYPE_CHECKING:
    from comity._api.documents.formats.tabular.grid import Cell, Sheet

MAX_LIST_ROWS = 2_000
MAX_LIST_BYTES = 2 * 1024 * 1024


def bare_text(text: str) -> str:
    """Return a text in lower case, and without spaces or punctuation."""
    return re.sub(r"[\W_]+", "", unicodedata.normalize("NFKC", text).casefold())


@dataclass(frozen=True, slots=True)
class ListRow:
    sheet: Sheet
    number: int
    columns: Mapping[str, int]  # the position of each known column
    headings: Mapping[int, Cell]  # by position

    @property
    def cells(self) -> dict[str, Cell]:
        row = self.sheet.rows[self.number]
        return {name: row[position] for name, position in self.columns.items() if position in row}

    @property
    def unread(self) -> list[Cell]:
        return [
            cell for position, cell in self.sheet.rows[self.number].items() if position not in self.columns.values()
        ]


@dataclass(frozen=True, slots=True)
class ListReader:
    """`headings` has those of each column, as `normalise` returns them. `no_table` is the code of a message."""

    headings: Mapping[str, Collection[str]]
    required: Collection[str]
    no_table: str
    normalise: Callable[[str], str] = bare_text

    def read(self, data: bytes, encoding: str) -> list[ListRow]:
        """Raises FormatError if the file has no such table, or is too large."""
        if len(data) > MAX_LIST_BYTES:
            raise FormatError("too_large", Message("enrol_list.too_large", limit=MAX_LIST_BYTES, got=len(data)))
        from comity._api.documents.formats.tabular.mapping import parse_mapping
        from comity._api.documents.formats.tabular.reader import read_sheets

        # By the headings, the CSV reader recognises the separator.
        sheets = read_sheets(InputFile(data), parse_mapping({"encoding": encoding}), Report(), self._count_headings)
        rows = [row for sheet in sheets if not sheet.hidden for row in self._rows(sheet)]
        if not rows:
            raise FormatError("malformed", Message(self.no_table))
        if len(rows) > MAX_LIST_ROWS:
            raise FormatError("too_many", Message("enrol_list.too_many_rows", limit=MAX_LIST_ROWS, got=len(rows)))
        return rows

    def column_of(self, heading: str) -> str | None:
        key = self.normalise(heading)
        return next((column for column, names in self.headings.items() if key in names), None)

    def _count_headings(self, fields: list[str]) -> int:
        return len(set(filter(None, map(self.column_of, fields))))

    def _rows(self, sheet: Sheet) -> Iterator[ListRow]:
        columns: dict[str, int] = {}
        headings: Mapping[int, Cell] = {}
        for number, cells in sorted(sheet.rows.items()):
            named: dict[str, int] = {}
            for position, cell in cells.items():
                if column := self.column_of(cell.text):
                    named.setdefault(column, position)
            if named.keys() >= set(self.required):
                columns = named
                headings = cells
            elif not cells.keys().isdisjoint(columns.values()):
                yield ListRow(sheet, number, columns, headings)
