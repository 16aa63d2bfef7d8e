"""Reads tables as spreadsheets save them: CSV with any separator, a title above the heading, empty rows and columns.

It searches for the heading by the names of the columns, and the separator that finds it is the right one. If a table
has no heading, the order of the columns counts.
"""

from __future__ import annotations

import csv
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from io import StringIO
from itertools import islice

from comity.ledger.parsing.text import NotUnderstood, text_of

SEPARATORS = ",;\t|"
# A heading is not looked for further down.
MAX_ROWS_TO_HEADING = 50
# Excel writes the separator into a line of its own, and takes it from there.
_SEPARATOR_LINE = re.compile(r"sep=(.)\n", re.IGNORECASE)
_BESIDE_LETTERS = re.compile(r"[\W_]+")

Row = tuple[int, dict[str, str]]


def table_of(
    data: bytes,
    columns: Mapping[str, Collection[str]],
    needed: Collection[str],
    order: Sequence[str] = (),
) -> Iterator[Row]:
    """The filled rows below the heading: the line on which each ends, and its cells by the names of their columns.

    `columns` has the headings of each column, in small letters without blanks and signs; a table without those that
    are `needed` has its columns in this `order`, if there is one. Raises NotUnderstood.
    """
    text = text_of(data)
    said = _SEPARATOR_LINE.match(text)
    separators = SEPARATORS
    if said:
        separators, text = said[1], "\n" + text[said.end() :]  # the lines keep their numbers
    for separator in separators:
        heading = _heading(text, separator, columns, needed)
        if heading is not None:
            yield from _below(text, separator, *heading)
            return
    if order:
        yield from _in_order(text, separators, order)
        return
    wanted = " and ".join(f"{name} ({' or '.join(columns[name])})" for name in needed)
    line, row = next(_rows(text, separators[0]), (1, []))
    raise NotUnderstood(f"expected a heading with the columns {wanted}, got {' | '.join(row)[:120] or 'nothing'}", line)


def _heading(
    text: str, separator: str, columns: Mapping[str, Collection[str]], needed: Collection[str]
) -> tuple[int, int, dict[str, int]] | None:
    """The line of the heading, how many columns it has, and which column is where."""
    try:
        for line, row in islice(_rows(text, separator), MAX_ROWS_TO_HEADING):
            names = [_BESIDE_LETTERS.sub("", cell.casefold()) for cell in row]
            found = {
                column: next(names.index(heading) for heading in headings if heading in names)
                for column, headings in columns.items()
                if not set(headings).isdisjoint(names)
            }
            if found.keys() >= set(needed):
                return line, len(row), found
    except NotUnderstood:
        return None  # with this separator a cell has quotation marks that are none of CSV
    return None


def _below(text: str, separator: str, at: int, width: int, places: dict[str, int]) -> Iterator[Row]:
    for line, row in _rows(text, separator, following=at):
        if any(row[width:]) or len(row) <= max(places.values()):
            raise NotUnderstood(f"expected {width} columns as in the heading, got {len(row)}", line)
        yield line, {column: row[place] for column, place in places.items()}


def _in_order(text: str, separators: str, order: Sequence[str]) -> Iterator[Row]:
    def fits(row: list[str]) -> bool:
        return len(row) >= len(order) and not any(row[len(order) :])

    def is_begun_by(separator: str) -> bool:
        try:
            return any(fits(row) for _, row in islice(_rows(text, separator), MAX_ROWS_TO_HEADING))
        except NotUnderstood:
            return False

    separator = next(filter(is_begun_by, separators), separators[0])
    begun = False
    title: NotUnderstood | None = None
    for line, row in _rows(text, separator):
        if fits(row):
            begun = True
            yield line, dict(zip(order, row, strict=False))
            continue
        error = NotUnderstood(f"expected {len(order)} columns, got {len(row)}", line)
        if begun or sum(map(bool, row)) > 1:
            raise error
        title = title or error  # what has one cell alone, and stands above all others
    if title is not None and not begun:
        raise title


def _rows(text: str, separator: str, following: int = 0) -> Iterator[tuple[int, list[str]]]:
    """The rows that hold anything, below a line, each with the line on which it ends; cells without blanks around."""
    reader = csv.reader(StringIO(text), delimiter=separator, skipinitialspace=True, strict=True)
    try:
        for row in reader:
            cells = [cell.strip() for cell in row]
            if reader.line_num > following and any(cells):
                yield reader.line_num, cells
    except csv.Error as error:
        raise NotUnderstood(str(error), reader.line_num) from error
