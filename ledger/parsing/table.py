"""Parses CSV as spreadsheets save it: with any separator, a title above the header row, and empty rows and columns.

The header row is found by its column names, and the separator that finds it is used. In a table without a header row,
columns are identified by their order.
"""

import csv
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from io import StringIO
from itertools import islice

from comity._ledger.parsing.text import UnparsableInput, decode_text

SEPARATORS = ",;\t|"
# The header row is searched for in this many rows.
MAX_ROWS_TO_HEADING = 50
# Excel can declare the separator in a line of its own.
_SEPARATOR_LINE = re.compile(r"sep=(.)\n", re.IGNORECASE)
_NOT_ALPHANUMERIC = re.compile(r"[\W_]+")

Row = tuple[int, dict[str, str]]


def parse_csv_table(
    data: bytes,
    columns: Mapping[str, Collection[str]],
    needed: Collection[str],
    order: Sequence[str] = (),
) -> Iterator[Row]:
    """Yield each non-empty data row: the line on which it ends, and its cells by column name.

    `columns` lists the accepted headings of each column, in lower case without spaces or punctuation. If no header row
    has all `needed` columns, the columns are read in `order`, if that is given. Raises UnparsableInput.
    """
    text = decode_text(data)
    declared = _SEPARATOR_LINE.match(text)
    separators = SEPARATORS
    if declared:
        separators, text = declared[1], "\n" + text[declared.end() :]  # the lines keep their numbers
    for separator in separators:
        heading = _heading(text, separator, columns, needed)
        if heading is not None:
            yield from _rows_below_header(text, separator, *heading)
            return
    if order:
        yield from _rows_by_position(text, separators, order)
        return
    wanted = " and ".join(f"{name} ({' or '.join(columns[name])})" for name in needed)
    line, row = next(_rows(text, separators[0]), (1, []))
    raise UnparsableInput(
        f"expected a heading with the columns {wanted}, got {' | '.join(row)[:120] or 'nothing'}", line
    )


def _heading(
    text: str, separator: str, columns: Mapping[str, Collection[str]], needed: Collection[str]
) -> tuple[int, int, dict[str, int]] | None:
    """Find the header row. Return its line, its width and the position of each column, or None."""
    try:
        for line, row in islice(_rows(text, separator), MAX_ROWS_TO_HEADING):
            names = [_NOT_ALPHANUMERIC.sub("", cell.casefold()) for cell in row]
            found = {
                column: next(names.index(heading) for heading in headings if heading in names)
                for column, headings in columns.items()
                if not set(headings).isdisjoint(names)
            }
            if found.keys() >= set(needed):
                return line, len(row), found
    except UnparsableInput:
        return None  # the quoting is invalid with this separator
    return None


def _rows_below_header(text: str, separator: str, at: int, width: int, places: dict[str, int]) -> Iterator[Row]:
    for line, row in _rows(text, separator, following=at):
        if any(row[width:]) or len(row) <= max(places.values()):
            raise UnparsableInput(f"expected {width} columns as in the heading, got {len(row)}", line)
        yield line, {column: row[place] for column, place in places.items()}


def _rows_by_position(text: str, separators: str, order: Sequence[str]) -> Iterator[Row]:
    def fits(row: list[str]) -> bool:
        return len(row) >= len(order) and not any(row[len(order) :])

    def is_begun_by(separator: str) -> bool:
        try:
            return any(fits(row) for _, row in islice(_rows(text, separator), MAX_ROWS_TO_HEADING))
        except UnparsableInput:
            return False

    separator = next(filter(is_begun_by, separators), separators[0])
    begun = False
    title: UnparsableInput | None = None
    for line, row in _rows(text, separator):
        if fits(row):
            begun = True
            yield line, dict(zip(order, row, strict=False))
            continue
        error = UnparsableInput(f"expected {len(order)} columns, got {len(row)}", line)
        if begun or sum(map(bool, row)) > 1:
            raise error
        title = title or error  # a row of one cell above the data is a title
    if title is not None and not begun:
        raise title


def _rows(text: str, separator: str, following: int = 0) -> Iterator[tuple[int, list[str]]]:
    """Yield the non-empty rows after line `following`, each with its last line number and its stripped cells."""
    reader = csv.reader(StringIO(text), delimiter=separator, skipinitialspace=True, strict=True)
    try:
        for row in reader:
            cells = [cell.strip() for cell in row]
            if reader.line_num > following and any(cells):
                yield reader.line_num, cells
    except csv.Error as error:
        raise UnparsableInput(str(error), reader.line_num) from error
