"""The cells of a sheet, whether it came from a workbook or from CSV, and the limits on their number."""

import enum
import re
from dataclasses import dataclass, field

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.report import Report, Value
from comity._api.messages import Message

MAX_CELLS = 100_000  # that are not empty, in all sheets together
MAX_TOTAL_CHARS = 8_000_000  # of these cells: a workbook can repeat one long text in each of them
_MAX_BREAKS = 8


class Kind(enum.Enum):
    """What the file says that a cell is. CSV says nothing, so its cells are UNTYPED."""

    UNTYPED = enum.auto()
    TEXT = enum.auto()
    NUMBER = enum.auto()
    DATE = enum.auto()
    ERROR = enum.auto()
    FORMULA = enum.auto()  # whose result was not saved


@dataclass(slots=True, eq=False)
class Cell:
    """A cell that is not empty. Rows and columns count from 1. A merged cell extends to `last_row`, `last_column`."""

    row: int
    column: int
    kind: Kind
    value: Value
    number_format: str = ""
    last_row: int = 0
    last_column: int = 0
    lines: tuple[str, ...] = ()  # if it has several, which `text` joins

    @property
    def text(self) -> str:
        return self.value.text

    @property
    def address(self) -> str:
        return f"{column_letters(self.column)}{self.row}"

    @property
    def is_broken(self) -> bool:
        return self.kind in (Kind.ERROR, Kind.FORMULA)


@dataclass(slots=True, eq=False)
class Sheet:
    """Cells by row and column. Each is registered in the report when it is added. CSV has one sheet without a name."""

    name: str
    report: Report
    hidden: bool = False
    rows: dict[int, dict[int, Cell]] = field(default_factory=dict)
    hidden_rows: set[int] = field(default_factory=set)
    hidden_columns: set[int] = field(default_factory=set)
    struck: set[tuple[int, int]] = field(default_factory=set)  # the row and column of each struck-out cell
    widths: dict[int, int] = field(default_factory=dict)  # CSV only: how many fields each row has
    characters: int = 0  # in this sheet and the ones before it

    def add(
        self, row: int, column: int, text: str, kind: Kind, number_format: str = "", is_struck: bool = False
    ) -> None:
        self.characters += len(text)
        if self.characters > MAX_TOTAL_CHARS:
            raise FormatError("too_large", Message("sheet.too_much_text", limit=MAX_TOTAL_CHARS))
        if not text.strip():
            return
        if len(self.report.values) >= MAX_CELLS:
            raise FormatError("too_many", Message("sheet.too_many_cells", limit=MAX_CELLS))
        value = self.report.add(self.place(row, column), row, text)
        lines = tuple(" ".join(line.split()) for line in text.split("\n", _MAX_BREAKS)) if "\n" in text else ()
        self.rows.setdefault(row, {})[column] = Cell(row, column, kind, value, number_format, lines=lines)
        if is_struck:
            self.struck.add((row, column))

    def place(self, row: int, column: int) -> str:
        """Name a cell as a spreadsheet does: `Invoice!C7`."""
        return f"{self.name}{'!' if self.name else ''}{column_letters(column)}{row}"

    def cell(self, address: str) -> Cell | None:
        found = re.fullmatch("([A-Z]{1,3})([0-9]{1,7})", address.upper())
        return self.rows.get(int(found[2]), {}).get(column_number(found[1])) if found else None

    def row_text(self, row: int) -> str:
        return " | ".join(f"{column_letters(at)}: {cell.text:.200}" for at, cell in sorted(self.rows[row].items()))

    def move_to(self, report: Report) -> None:
        """Give the sheet a report of its own, as if it were another file."""
        for cells in self.rows.values():
            for cell in cells.values():
                cell.value.report = report
        report.values += (each for each in self.report.values if each.report is report)
        self.report.values = [each for each in self.report.values if each.report is not report]
        self.report = report

    def merge(self, top: int, left: int, bottom: int, right: int) -> None:
        if first := self.rows.get(top, {}).get(left):
            first.last_row, first.last_column = bottom, right

    def skip_row(self, row: int, why: str) -> None:
        for cell in self.rows[row].values():
            cell.value.skip(why)


def column_letters(column: int) -> str:
    letters = ""
    while column:
        column, rest = divmod(column - 1, 26)
        letters = chr(ord("A") + rest) + letters
    return letters


def column_number(letters: str) -> int:
    number = 0
    for letter in letters:
        number = number * 26 + ord(letter) - ord("A") + 1
    return number
