"""Sorts the rows below the headings into items, totals, charges and text."""

from __future__ import annotations

import enum
import re
from collections.abc import Iterator
from dataclasses import dataclass

from comity.api._messages import Message
from comity.api.formats.errors import FormatError
from comity.api.formats.tabular import _vocabulary as words
from comity.api.formats.tabular._grid import Cell
from comity.api.formats.tabular._headings import Table, heading_score
from comity.api.formats.tabular._mapping import SUMMED, ColumnMapping
from comity.api.formats.tabular._numbers import is_placeholder

_STARTS_AS_NUMBER = re.compile(r"\W*(?:[A-Za-z]{2,3}\W*)?\d")
_ZERO = re.compile(r"0([.,]0+)?")
_COLONS = (":", "：")


class Role(enum.Enum):
    ITEM = enum.auto()
    TOTAL = enum.auto()
    CHARGE = enum.auto()  # a labelled amount below a total, such as freight or tax


@dataclass(frozen=True, slots=True)
class Row:
    """A row's cells by what they hold. A merged cell is in every row that it covers."""

    number: int
    role: Role
    cells: dict[str, list[Cell]]

    def cell(self, name: str) -> Cell | None:
        return self.cells[name][0] if name in self.cells else None


def sort_rows(table: Table, mapping: ColumnMapping) -> Iterator[Row]:
    """Yield the items, totals and charges. Record in the report why each other row is not read."""
    sheet = table.sheet
    headings = [{column: cell.text for column, cell in sheet.rows[row].items()} for row in table.heading_rows]
    merged: dict[int, Cell] = {}
    previous: Row | None = None
    for number in table.body:
        own = sheet.rows[number]
        cells = _cells(table, number, merged)
        texts = {column: cell.text for column, cell in own.items()}
        if number in mapping.skip_rows:
            sheet.skip_row(number, "the mapping skips this row")
        elif texts in headings or _numbers_the_columns(texts):
            sheet.skip_row(number, "heading")
        elif _starts_another_table(list(texts.values()), mapping):
            message = Message("sheet.second_table")
            raise FormatError("malformed", message, where=sheet.place(number, min(own)))
        elif role := _role(number, cells, list(texts.values()), previous):
            previous = Row(number, role, cells)
            yield previous
        else:
            sheet.skip_row(number, "text outside the goods items")
            follows_item = previous is not None and previous.role is Role.ITEM
            for cell in cells.get("description", ()) if follows_item else ():
                if cell.row == number and not cell.text.endswith(_COLONS):
                    sheet.report.warn(Message("sheet.no_figures", path=cell.value.path, text=f"{cell.text!r:.60}"))


def _cells(table: Table, number: int, merged: dict[int, Cell]) -> dict[str, list[Cell]]:
    own = table.sheet.rows[number]
    found: dict[str, list[Cell]] = {}
    for name, columns in table.columns.items():
        for column in columns:
            cell = own.get(column)
            if column in merged and merged[column].last_row >= number:
                if cell is not None:
                    cell.value.skip("hidden under a merged cell")
                cell = merged[column]
            if cell is None:
                continue
            merged[column] = cell
            if is_placeholder(cell.text):
                cell.value.skip("stands for no value")
            else:
                found.setdefault(name, []).append(cell)
    return found


def _numbers_the_columns(texts: dict[int, str]) -> bool:
    """Official forms have a row `1 2 3 ...` below their headings."""
    return len(texts) > 2 and list(texts.values()) == [str(number) for number in range(1, len(texts) + 1)]


def _starts_another_table(texts: list[str], mapping: ColumnMapping) -> bool:
    if any(_STARTS_AS_NUMBER.match(text) or text.endswith(_COLONS) for text in texts):
        return False
    describes = any((words.column_of((text,)) or ("",))[0] == "description" for text in texts)
    return describes and heading_score(texts, mapping) >= 2


def _role(number: int, cells: dict[str, list[Cell]], texts: list[str], previous: Row | None) -> Role | None:
    own = {name: found[0] for name, found in cells.items() if found[0].row == number}
    figures = {name for name, cell in own.items() if cell.is_broken or _STARTS_AS_NUMBER.match(cell.text)}
    summed = figures.intersection(SUMMED)
    if "tariff_code" in figures and not own["tariff_code"].is_broken:
        return Role.ITEM
    described = any(name in cells for name in ("description", "article", "specification"))
    has_item_fields = figures & {"line_number", "unit_price"} or "origin" in own
    labels = [own["description"].text] if "description" in own else texts  # not a supplier named `Total Oil`
    may_be_total = previous is not None and not has_item_fields
    if any(map(words.is_total_label, texts)) or (may_be_total and any(map(words.starts_with_total, labels))):
        return Role.TOTAL if summed else None
    if not has_item_fields and "description" in own and own["description"].text.endswith(_COLONS):
        return Role.CHARGE if summed == {"value"} else None  # a label, such as `Gross weight:`
    if not described:
        if all(_ZERO.fullmatch(own[name].text) for name in summed):
            return None  # an unused row of a template
        labelled = any(any(map(str.isalpha, text)) and not _STARTS_AS_NUMBER.match(text) for text in texts)
        if "unit_price" in figures and summed:
            return Role.ITEM  # whose description is missing
        if summed == {"value"} and labelled and "line_number" not in figures:
            return Role.CHARGE
        return Role.TOTAL
    after_total = previous is not None and previous.role is not Role.ITEM
    if after_total and not has_item_fields and summed <= {"value"}:
        return Role.CHARGE if summed else None
    if summed or has_item_fields:
        return Role.ITEM
    # Text where figures belong. Directly below an item, it is a mistyped item rather than a signature line.
    adjacent = previous is None or previous.number == number - 1
    return Role.ITEM if adjacent and "description" in own and own.keys() & {"tariff_code", *SUMMED} else None
