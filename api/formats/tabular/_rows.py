"""Decides what each row below the headings is: an item, a total, a charge, tare or text.

A label only proposes. A row with figures is left out of the items if the user says so, if its label is unmistakable, or
if it adds up the items above it. Totals are checked again when they are read. A row that fits two readings becomes a
question, unless the table's last total decides between them.
"""

from __future__ import annotations

import enum
import re
from bisect import bisect
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from itertools import pairwise

from comity.api._messages import Message
from comity.api.formats._questions import Question, Reading
from comity.api.formats.errors import FormatError
from comity.api.formats.tabular import _vocabulary as words
from comity.api.formats.tabular._grid import Cell
from comity.api.formats.tabular._header import labelled_columns
from comity.api.formats.tabular._headings import Table, heading_score
from comity.api.formats.tabular._mapping import MASSES, NOT_READ, POSITION, SUMMED, ColumnMapping, lookup_key
from comity.api.formats.tabular._numbers import is_placeholder
from comity.api.formats.tabular._totals import RunningSum

_STARTS_AS_NUMBER = re.compile(r"\W*(?:[A-Za-z]{2,3}\W*)?\d")
_ZERO = re.compile(r"0([.,]0+)?")
_MAX_PARTS = 20  # rows that are tried as the breakdown of one item
_COLONS = (":", "：")
_COLUMN_NUMBER = re.compile(r"(\d\d?)[a-zа-я]?")
_UNFINISHED = re.compile(r"(?i)(\b(of|for|with|and|in|для|из|с|и|в)|[,，、(-])$")
_MARKS = ("line_number", "unit_price", "tariff_code", "origin")
_NAMING = ("description", "article", "specification")
# What a row without a name takes over from the item above it, once it is known to be an item.
_REPEATED = (*_NAMING, "tariff_code", "origin", "unit", "currency")


class Role(enum.StrEnum):
    """The values are those of `[rows]` in a mapping, but for the last three."""

    ITEM = "item"
    TOTAL = "total"
    CHARGE = "charge"  # an amount beside the goods, such as freight, tax or a discount
    TARE = "tare"  # the mass of pallets, which belongs to the whole
    TOTAL_WITH_TARE = "total_with_tare"
    SKIP = "skip"
    CONTINUATION = "continuation"  # the rest of the name above
    SAME_GOODS = "same_goods"  # an item with the name of the one above
    SECOND_QUANTITY = "second_quantity"  # of the item above, in another unit
    TEXT = "text"
    DOUBT = "doubt"


ROLE_NAMES = {
    Role.ITEM: Message("sheet.row_item"),
    Role.TOTAL: Message("sheet.row_total"),
    Role.CHARGE: Message("sheet.row_charge"),
    Role.TARE: Message("sheet.row_tare"),
    Role.TOTAL_WITH_TARE: Message("sheet.row_total_with_tare"),
    Role.SKIP: Message("sheet.is_not_read"),
    Role.CONTINUATION: Message("sheet.row_continuation"),
    Role.SAME_GOODS: Message("sheet.row_same_goods"),
    Role.SECOND_QUANTITY: Message("sheet.row_second_quantity"),
    Role.DOUBT: Message("sheet.row_doubt"),
}


@dataclass(slots=True)
class Row:
    """A row's cells by what they hold. A merged cell is in every row that it covers, but is `own` only in the first."""

    number: int
    cells: dict[str, list[Cell]]
    own: dict[str, Cell]
    texts: list[str]
    figures: dict[str, Decimal | None]  # by summed column; None if unreadable
    marks: frozenset[str]  # what it has of that which items have and totals lack
    role: Role = Role.TEXT
    alternative: Role = Role.TOTAL  # what a doubtful row is, if it is no item
    exclusion: Message | None = None  # why an item may not belong to the consignment
    second_quantities: list[Row] = field(default_factory=list)
    continued: list[Row] = field(default_factory=list)  # the rows in which its name goes on

    def cell(self, name: str) -> Cell | None:
        return self.cells[name][0] if name in self.cells else None

    @property
    def name(self) -> str:
        return self.cells["description"][0].text if "description" in self.cells else ""

    @property
    def label(self) -> str:
        """The name, or else the first words in the row. Units and currencies say nothing about it."""
        units = [cell.text for name, cell in self.own.items() if name.endswith(("unit", "currency"))]
        worded = (text for text in self.texts if text not in units and not _STARTS_AS_NUMBER.match(text))
        return self.name or next((text for text in worded if any(map(str.isalpha, text))), "")


def sort_rows(table: Table, mapping: ColumnMapping) -> list[Row]:
    """Return the rows that have a role. Record in the report why each other row is not read."""
    rows = list(_rows(table, mapping))
    decided = {row.number: role for row in rows if (role := _stated_role(table, row, mapping))}
    decided = _of_other_consignments(table, rows, mapping) | decided
    same_goods = {number for number, role in decided.items() if role is Role.SAME_GOODS}
    decided |= dict.fromkeys(same_goods, Role.ITEM)
    stated = set(decided)
    _Sorter(table, decided).sort(rows)
    if struck := _struck_out(table, rows, stated):
        _Sorter(table, decided := decided | struck).sort(rows)
    if confirmed := _confirmed_by_last_total(rows):
        _Sorter(table, decided | confirmed).sort(rows)
    if table.completes_another and "value" not in table.columns:
        _take_lone_total(table, rows)
    _doubt_total_above(rows, stated)
    unsure = _continue_names(rows)
    _doubt_unconfirmed_items(table, rows, stated, mapping)
    for row, following in unsure:
        if following.role in (Role.ITEM, Role.TOTAL):
            row.role = _doubt(row, Role.CONTINUATION)
    for row in rows if "value" in table.columns or not table.completes_another else ():
        if row.role is Role.ITEM and row.number not in stated and row.name and not words.names_goods(row.name):
            row.role = _doubt(row, Role.SAME_GOODS)
    _recall_answers(table, rows, stated, mapping)
    kept: list[Row] = []
    item: Row | None = None
    for row in rows:
        if row.role is Role.SKIP:
            table.sheet.skip_row(row.number, "struck out" if row.number in struck else "the mapping skips this row")
        elif row.role is Role.TEXT:
            table.sheet.skip_row(row.number, "text outside the goods items")
        elif row.role is Role.CONTINUATION:
            (item or row).continued.append(row)
        elif row.role is Role.SECOND_QUANTITY and item is not None:
            item.second_quantities.append(row)
        else:
            if row.role is Role.ITEM:
                if item and row.number in same_goods:
                    row.cells.pop("description", None)
                    _repeat_name(table, row, item)
                    if not item.figures:  # it only named the goods of the rows below
                        kept = [each for each in kept if each is not item]
                elif item and not row.label and (row.number in stated or row.figures == item.figures):
                    _repeat_name(table, row, item)
                item = row
            kept.append(row)
    table.roles = {row.number: row.role.value for row in rows}
    table.questions += _questions(table, rows)
    return kept


def row_answer(table: Table, row: Row, role: Role) -> dict[str, str]:
    """Name a row by its label, which stays right in the next file. One without a label has only its position."""
    by_label = row.label and not row.label.startswith(POSITION)
    return {f"rows.{row.label if by_label else table.row_position(row.number)}": role.value}


def _stated_role(table: Table, row: Row, mapping: ColumnMapping) -> Role | None:
    role = table.stated_role(row.number, mapping, row.label if row.figures else "") if mapping.rows else ""
    return Role(role) if role else None


def _recall_answers(table: Table, rows: list[Row], stated: set[int], mapping: ColumnMapping) -> None:
    """Record what each answered row has, and doubt a row that was read differently in an earlier file."""
    for row in rows if mapping.rows or mapping.saved else ():
        key = f"rows.{lookup_key(row.label)}"
        if row.figures and (key in mapping.saved or lookup_key(row.label) in mapping.rows):
            filled = {*table.evidence.get(key, "").split(), *row.figures, *row.marks}
            table.evidence[key] = " ".join(sorted(filled))
            earlier = Role(mapping.saved.get(key, row.role))
            is_open = row.number not in stated and "tariff_code" not in row.marks and row.role is not Role.DOUBT
            if is_open and (earlier is Role.ITEM) != (row.role is Role.ITEM):
                row.role = _doubt(row, row.role if earlier is Role.ITEM else earlier)


def _rows(table: Table, mapping: ColumnMapping) -> Iterator[Row]:
    sheet = table.sheet
    headings = [{column: cell.text for column, cell in sheet.rows[row].items()} for row in table.heading_rows]
    merged: dict[int, Cell] = {}
    for number in table.body:
        cells = _cells(table, number, merged)
        texts = {column: cell.text for column, cell in sheet.rows[number].items()}
        if number in mapping.skip_rows:
            sheet.skip_row(number, "the mapping skips this row")
        elif texts in headings or _numbers_the_columns(texts):
            sheet.skip_row(number, "heading")
        elif _starts_another_table(list(texts.values()), mapping):
            raise FormatError("malformed", Message("sheet.second_table"), where=sheet.place(number, min(texts)))
        else:
            own = {name: found[0] for name, found in cells.items() if found[0].row == number}
            numeric = {name for name, cell in own.items() if cell.is_broken or _STARTS_AS_NUMBER.match(cell.text)}
            figures = {name: table.numbers(own[name].column).get(number) for name in SUMMED if name in numeric}
            marks = {name for name in numeric & {"line_number", "unit_price", "tariff_code"} if not own[name].is_broken}
            marks |= own.keys() & {"origin"}
            yield Row(number, cells, own, list(texts.values()), figures, frozenset(marks))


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
            if name in _REPEATED and column in merged and words.is_ditto(cell.text):
                cell.value.skip("repeats the cell above")
                cell = merged[column]
            merged[column] = cell
            if is_placeholder(cell.text):
                cell.value.skip("stands for no value")
            else:
                found.setdefault(name, []).append(cell)
    return found


def _numbers_the_columns(texts: dict[int, str]) -> bool:
    """Official forms have a row such as `1 1a 2 3` below their headings."""
    numbers = [int(found[1]) for text in texts.values() if (found := _COLUMN_NUMBER.fullmatch(text))]
    is_rising = numbers == sorted(numbers) and len(set(texts.values())) == len(texts)
    return len(numbers) == len(texts) > 2 and numbers[0] == 1 and is_rising


def _starts_another_table(texts: list[str], mapping: ColumnMapping) -> bool:
    if any(_STARTS_AS_NUMBER.match(text) or text.endswith(_COLONS) for text in texts):
        return False
    describes = any((words.column_of((text,)) or ("",))[0] == "description" for text in texts)
    return describes and heading_score(texts, mapping) >= 2


class _Sorter:
    """Gives each row its role, from the top, and keeps the sums that a total would have to equal."""

    def __init__(self, table: Table, decided: Mapping[int, Role]) -> None:
        self._has_other_list = table.completes_another
        self._decided = decided
        self._sums = {name: RunningSum() for name in SUMMED}
        self._items: list[Row] = []
        self._names: set[str] = set()
        self._since_total = 0  # items
        self._filled: Counter[str] = Counter()  # how many items have each figure and each mark
        self._previous: Row | None = None

    def sort(self, rows: list[Row]) -> None:
        for row in rows:
            row.role = self._decided.get(row.number) or self._role(row)
            if row.role not in (Role.TEXT, Role.SKIP, Role.CONTINUATION):
                self._previous = row
            if row.role is Role.ITEM:
                self._items.append(row)
                self._names.add(row.name)
                self._since_total += 1
                self._filled.update((*row.figures, *row.marks))
            elif row.role is Role.TOTAL:
                self._since_total = 0
            for name, figure in row.figures.items():
                if figure is not None:
                    self._add(row, self._sums[name], figure)

    def _add(self, row: Row, running: RunningSum, figure: Decimal) -> None:
        if row.role is Role.ITEM:
            running.add_item(figure)
        elif row.role is Role.TOTAL:
            running.add_total(figure)
        elif row.role in (Role.CHARGE, Role.TARE) or (row.role is Role.DOUBT and row.alternative is not Role.TOTAL):
            running.add_extra(signed_charge(row, figure))

    def _role(self, row: Row) -> Role:
        says_total = any(map(words.is_total_label, [row.name] if "tariff_code" in row.marks else row.texts))
        if says_total or (self._previous and not row.marks and words.mentions_total(row.label)):
            if not row.figures:
                return Role.TEXT
            if any(map(words.includes_tare, row.texts)):
                return Role.TOTAL_WITH_TARE
            # The word may also be part of a name, as in `Total station`.
            is_sure = says_total or words.is_total_phrase(row.label) or self._items_added_up(row) > 1
            return Role.TOTAL if is_sure or not row.name else _doubt(row, Role.TOTAL)
        if "tariff_code" in row.marks:
            is_subtotal = words.mentions_total(row.name) and self._items_added_up(row)
            if is_subtotal and words.is_total_phrase(row.name):
                return Role.TOTAL
            return _doubt(row, Role.TOTAL) if is_subtotal else Role.ITEM
        if not row.figures:
            return Role.ITEM if self._is_item_without_figures(row) else Role.TEXT
        is_named = any(name in row.cells for name in _NAMING)
        if not is_named and all(_ZERO.fullmatch(row.own[name].text) for name in row.figures):
            return Role.TEXT  # an unused row of a template
        if self._is_second_quantity(row):
            return Role.SECOND_QUANTITY
        if role := self._beside_the_goods(row):
            return role
        # A total row may add up the prices too, but it has no number and name of its own besides.
        if "unit_price" in row.marks and (self._items_added_up(row) < 2 or ("line_number" in row.marks and row.name)):
            return Role.ITEM
        return self._named_role(row) if is_named else self._unnamed_role(row)

    def _is_item_without_figures(self, row: Row) -> bool:
        if not any(name in row.cells for name in _NAMING):
            return False
        if row.marks:
            return True
        # Text where figures belong. Directly below an item, it is a mistyped item rather than a signature line.
        previous = self._previous
        adjacent = previous is None or (previous.number == row.number - 1 and previous.role is Role.ITEM)
        is_name = "description" in row.own and not row.name.endswith(_COLONS)
        return adjacent and is_name and bool(row.own.keys() & {"tariff_code", *SUMMED})

    def _is_second_quantity(self, row: Row) -> bool:
        if self._previous is None or self._previous.role not in (Role.ITEM, Role.SECOND_QUANTITY) or not self._items:
            return False
        units = [each.text for each in (row.own.get("unit"), self._items[-1].cell("unit")) if each]
        return row.own.keys() == {"quantity", "unit"} and len(set(map(lookup_key, units))) == 2

    def _beside_the_goods(self, row: Row) -> Role | None:
        """Recognise charges and tare: rows that lack the figures which goods have."""
        label, figures = row.label, row.figures.keys()
        if "value" in figures and not figures & {*MASSES, "packages"} and words.mentions_charge(label):
            if words.is_charge_label(label):
                return Role.CHARGE
            # A `Freight lift` that is no item is missing from the packing list, which is a question of its own.
            if not (self._has_other_list and (row.figures.get("quantity") or 0) > 1):
                return _doubt(row, Role.CHARGE)
        if "gross_mass" in figures and not figures & {"net_mass", "value"} and words.is_tare_label(label):
            is_sure = bool(self._filled["net_mass"] or self._filled["value"])  # otherwise pallets may be the goods
            return Role.TARE if is_sure else _doubt(row, Role.TARE)
        if len(figures) > 1 or not label or self._items_added_up(row):
            return None
        if label.endswith(_COLONS) and not row.marks:
            return Role.CHARGE if "value" in figures else Role.TEXT  # such as `Gross weight:` below the table
        lacks_others = any(self._filled[name] and name not in row.cells for name in SUMMED)
        if "value" in figures and lacks_others and label not in self._names:
            below_total = not self._since_total and not row.marks
            return Role.CHARGE if below_total else _doubt(row, Role.CHARGE)
        if "gross_mass" in figures and lacks_others and label not in self._names:
            return _doubt(row, Role.TARE)
        others_have_codes = bool(self._items) and self._filled["tariff_code"] == len(self._items)
        if lacks_others and not row.marks and (others_have_codes or words.mentions_charge(label)):
            return _doubt(row, Role.SKIP) if label not in self._names else None
        return None

    def _named_role(self, row: Row) -> Role:
        if row.name and row.name in self._names:
            return Role.ITEM
        added_up, is_plain = self._items_added_up(row), len(row.figures) == 1
        stands_out = not row.marks and any(self._filled[mark] == len(self._items) for mark in _MARKS)
        if row.marks:
            is_suspect = not is_plain and (added_up > 1 or (added_up and words.mentions_total(row.label)))
            is_suspect = is_suspect or (added_up and self._filled["unit_price"] == len(self._items))
            return _doubt(row, Role.TOTAL) if is_suspect else Role.ITEM
        return _doubt(row, Role.TOTAL) if added_up or self._nearly_adds_up(row, stands_out) else Role.ITEM

    def _unnamed_role(self, row: Row) -> Role:
        added_up = self._items_added_up(row)
        # One item's figures again are its subtotal, or a second pallet of the same goods.
        if added_up == 1 or (not added_up and row.marks):
            return _doubt(row, Role.TOTAL)
        return Role.TOTAL

    def _compared(self, row: Row) -> list[tuple[RunningSum, Decimal]]:
        return [(self._sums[name], each) for name, each in row.figures.items() if each and self._sums[name].count]

    def _items_added_up(self, row: Row) -> int:
        """Return how many items this row adds up in every column, or 0 if it is no sum of the items above it."""
        compared = self._compared(row)
        if compared and all(running.is_grand_total(figure) for running, figure in compared):
            return len(self._items)
        if compared and all(running.is_subtotal(figure) for running, figure in compared):
            return self._since_total
        return 0

    def _nearly_adds_up(self, row: Row, stands_out: bool) -> bool:
        """Whether it may be a total that includes something else, such as freight or pallets, in some columns."""
        compared = self._compared(row)
        larger = [figure > running.sum for running, figure in compared if not running.is_grand_total(figure)]
        equal = len(compared) - len(larger)
        return all(larger) and equal >= max(len(larger), 1 if stands_out else 2)


def _doubt(row: Row, alternative: Role) -> Role:
    row.alternative = alternative
    return Role.DOUBT


def signed_charge(row: Row, figure: Decimal) -> Decimal:
    """A discount is subtracted, whether or not it is written with a minus."""
    return -abs(figure) if words.mentions_discount(row.label) else figure


def _sums(rows: list[Row]) -> dict[str, RunningSum]:
    sums = {name: RunningSum() for name in SUMMED}
    for row in rows:
        for name, figure in row.figures.items():
            if figure is not None and row.role in (Role.CHARGE, Role.TARE):
                sums[name].add_extra(signed_charge(row, figure))
            elif figure is not None:
                sums[name].add_item(figure)
    return sums


def _adds_up(total: Row, rows: list[Row]) -> bool:
    sums = _sums(rows)
    equal = [sums[name].is_grand_total(each) for name, each in total.figures.items() if each and sums[name].count]
    return bool(equal) and all(equal)


def _confirmed_by_last_total(rows: list[Row]) -> dict[int, Role]:
    """Decide the rows that may be items or subtotals, if the last total is right under just one of the two readings."""
    doubts = [row for row in rows if row.role is Role.DOUBT and row.alternative is Role.TOTAL]
    total = next((row for row in reversed(rows) if row.role is Role.TOTAL), None)
    if not doubts or total is None or total.number < doubts[-1].number:
        return {}
    certain = [row for row in rows if row.role in (Role.ITEM, Role.CHARGE, Role.TARE) and row.number < total.number]
    if any(row.role is Role.ITEM and row.number > total.number for row in rows) or not total.label:
        return {}
    as_totals, as_items = _adds_up(total, certain), _adds_up(total, certain + doubts)
    # A careless sum counts the subtotals too, so a row needs a name or a number of its own to be confirmed as an item.
    if as_items and not as_totals and all(row.name or row.marks for row in doubts):
        return {row.number: Role.ITEM for row in doubts}
    return {row.number: Role.TOTAL for row in doubts} if as_totals and not as_items else {}


def _take_lone_total(table: Table, rows: list[Row]) -> None:
    """A packing list may give only its total, which is then that of the goods named above it."""
    with_figures = [row for row in rows if row.role not in (Role.TEXT, Role.SKIP)]
    if len(with_figures) == 1 and (total := with_figures[0]).role is Role.TOTAL:
        named = [row for row in rows if row.number < total.number and row.name]
        total.role, table.is_nameless = Role.ITEM, table.is_nameless or len(named) != 1
        total.cells |= {"description": named[0].cells["description"]} if len(named) == 1 else {}


def _doubt_total_above(rows: list[Row], stated: set[int]) -> None:
    """Some lists begin with their total."""
    items = [row for row in rows if row.role is Role.ITEM]
    if len(items) < 3 or items[0].marks or items[0].number in stated:
        return
    if (len(items[0].figures) > 1 or words.mentions_total(items[0].label)) and _adds_up(items[0], items[1:]):
        items[0].role = _doubt(items[0], Role.TOTAL)


def _doubt_unconfirmed_items(table: Table, rows: list[Row], stated: set[int], mapping: ColumnMapping) -> None:
    """Doubt the items that may repeat another or may not be shipped, unless a total of the whole includes them."""
    counted = [row for row in rows if row.role in (Role.ITEM, Role.CHARGE, Role.TARE)]
    totals = [row for row in rows if row.role is Role.TOTAL][-3:]
    ends = (end.number for end in totals if _adds_up(end, [row for row in counted if row.number < end.number]))
    confirmed = max(ends, default=0)
    items = [row for row in counted if row.role is Role.ITEM]
    if not items or items[-1].number < confirmed:
        return
    for row, why in [*_parts(items), *_in_sections(rows, items), *_with_remarks(table, items, mapping)]:
        if row.role is Role.ITEM and row.number > confirmed and row.number not in stated:
            row.role, row.exclusion = _doubt(row, Role.SKIP), why


def _parts(items: list[Row]) -> Iterator[tuple[Row, Message]]:
    """Yield the rows that say "of which", and those that add up to the item above them."""
    for index, whole in enumerate(items):
        if index and words.names_part(whole.label):
            above = (each for each in reversed(items[:index][-_MAX_PARTS:]) if not words.names_part(each.label))
            yield whole, Message("sheet.part_of_row", row=next(above, items[0]).number)
        rest = {name: figure for name, figure in whole.figures.items() if figure}
        following = items[index + 1 : index + 1 + _MAX_PARTS]
        for count, part in enumerate(following, 1):
            rest = {name: left - figure for name, left in rest.items() if (figure := part.figures.get(name))}
            # One column adds up by chance too often.
            if len(rest) < (1 if words.names_part(following[0].label) else 2) or min(rest.values()) < 0:
                break
            if count > 1 and not any(rest.values()):
                yield from ((each, Message("sheet.part_of_row", row=whole.number)) for each in following[:count])
                break


def _in_sections(rows: list[Row], items: list[Row]) -> Iterator[tuple[Row, Message]]:
    """Yield the items below a row of text, if such rows divide the list."""
    texts = {row.number: " ".join(row.texts) for row in rows if row.role is Role.TEXT and row.label}
    if not any(items[0].number < number < items[-1].number for number in texts):
        return
    heading = ""
    for row in rows:
        if row.number in texts and not words.names_load(texts[row.number]):
            heading = texts[row.number]
        elif heading and row.role is Role.ITEM:
            yield row, Message("sheet.below_text", text=f"{heading!r:.60}")


def _with_remarks(table: Table, items: list[Row], mapping: ColumnMapping) -> Iterator[tuple[Row, Message]]:
    """Yield the items that words in an unread column single out."""
    read = {column for columns in table.columns.values() for column in columns} | {*labelled_columns(table).values()}
    for column in sorted(table.cells.keys() - read) if table.heading_rows else ():
        heading, cells = table.heading(column), table.column(column)
        texts = [(row, cells[row.number].text) for row in items if row.number in cells]
        worded = [(row, text) for row, text in texts if re.search(r"[^\W\d_]{2}", text) and not is_placeholder(text)]
        if words.is_remarks_heading(heading):
            singles_out = len(worded) < len(items) or len({text for _, text in worded}) > 1
        else:
            singles_out = 2 * len(worded) <= len(items) and words.propose((heading,)) == words.Proposal()
        if singles_out and table.look_up("headings", mapping.headings, table.position(column), heading) != NOT_READ:
            yield from ((row, Message("sheet.has_remark", text=f"{text!r:.60}")) for row, text in worded)


def _repeat_name(table: Table, row: Row, above: Row) -> None:
    row.cells = {name: above.cells[name] for name in _REPEATED if name in above.cells} | row.cells
    table.repeated_rows.append(row.number)


def _continue_names(rows: list[Row]) -> list[tuple[Row, Row]]:
    """Find the rows of text in which an item's name goes on. Return the unsure ones, each with the row that follows.

    Text directly below a name continues it if every item has such text, or if the wording runs on. Otherwise it may
    also head a section. It does so in a list that begins with one, and below the table it is a footer.
    """
    items = [row for row in rows if row.role is Role.ITEM]
    below: list[tuple[Row, Row]] = []
    for above, row in pairwise(rows):
        is_name = "description" in row.own and len(row.texts) == len(row.own.keys() & set(_NAMING))
        follows = above.number + 1 == row.number and (above.role is Role.ITEM or (below and below[-1][1] is above))
        is_text = row.role is Role.TEXT and is_name and not row.name.endswith(_COLONS)
        if follows and is_text and not words.names_load(row.name) and not words.mentions_total(row.name):
            below.append((above, row))
    if not below:
        return []
    with_figures = [row for row in rows if row.figures]
    has_sections = rows[0].role is Role.TEXT and not words.names_load(" ".join(rows[0].texts))
    all_have = sum(above.role is Role.ITEM for above, _ in below) == len(items) and not has_sections
    unsure = []
    for above, row in below:
        at = bisect(with_figures, row.number, key=lambda each: each.number)
        following = with_figures[at] if at < len(with_figures) else None
        runs_on = above.role is not Role.TEXT and (row.name[0].islower() or bool(_UNFINISHED.search(above.name)))
        if runs_on or (all_have and (following or (len(items) > 1 and above.role is Role.ITEM))):
            row.role = Role.CONTINUATION
        elif following and not has_sections:
            unsure.append((row, following))
    return unsure


def _struck_out(table: Table, rows: list[Row], stated: set[int]) -> dict[int, Role]:
    """Leave out the struck-out items if the last total does. Otherwise doubt them: a formula adds them up too."""
    items = [row for row in rows if row.role is Role.ITEM and row.number not in stated] if table.sheet.struck else []
    cells = {row.number: (row.own[name] for name in row.own.keys() & {"description", *SUMMED}) for row in items}
    struck = [
        row for row in items if any((row.number, each.column) in table.sheet.struck for each in cells[row.number])
    ]
    numbers = {row.number for row in struck}
    total = next((row for row in reversed(rows) if row.role is Role.TOTAL), None)
    rest = [row for row in rows if row.role in (Role.ITEM, Role.CHARGE, Role.TARE) and row.number not in numbers]
    if struck and total and _adds_up(total, rest):
        table.sheet.report.warn(Message("sheet.struck_left_out", rows=tuple(sorted(numbers)[:20])))
        return dict.fromkeys(numbers, Role.SKIP)
    for row in struck:
        row.alternative, row.exclusion = Role.SKIP, Message("sheet.is_struck")
    return dict.fromkeys(numbers, Role.DOUBT)


def _of_other_consignments(table: Table, rows: list[Row], mapping: ColumnMapping) -> dict[int, Role]:
    """If a column names several invoices or consignees, ask for one, and leave out the others and the totals."""
    labelled = labelled_columns(table)
    for column in (labelled[name] for name in ("number", "consignee", "buyer") if name in labelled):
        cells, owners, owner = table.column(column), {}, ""
        for row in (row for row in rows if row.figures and not any(map(words.is_total_label, row.texts))):
            owner = owners[row.number] = cells[row.number].text if row.number in cells else owner
        names = list(dict.fromkeys(filter(None, owners.values())))
        if len(names) < 2 or mapping.consignment == "all":
            continue
        if (chosen := lookup_key(mapping.consignment)) in map(lookup_key, names):
            others = (row for row in rows if row.figures and lookup_key(owners.get(row.number, "")) != chosen)
            return {row.number: Role.SKIP for row in others}
        readings = [Reading(Message("sheet.only_rows_of", name=each), {"consignment": each}) for each in names[:20]]
        readings.append(Reading(Message("sheet.one_consignment"), {"consignment": "all"}))
        table.ask(Message("sheet.ask_consignment", column=table.label(column), count=len(names)), column, readings)
        break
    return {}


def _questions(table: Table, rows: list[Row]) -> Iterator[Question]:
    """Ask once about all the doubtful rows that have the same label, or the same reason to be left out."""
    groups: dict[tuple[str, Role], list[Row]] = {}
    for row in rows:
        if row.role is Role.DOUBT:
            label = "" if row.alternative is Role.SAME_GOODS else row.exclusion or row.label
            groups.setdefault((label, row.alternative), []).append(row)
    gross = sum(row.figures.get("gross_mass") or 0 for row in rows if row.role is Role.ITEM)
    for (label, alternative), group in groups.items():
        numbers = ", ".join(str(row.number) for row in group[:20]) + ("…" if len(group) > 20 else "")
        place = table.sheet.place(group[0].number, min(table.sheet.rows[group[0].number]))
        if why := group[0].exclusion:
            # By position: the same goods may also be in a row that is shipped.
            keys = [f"rows.{table.row_position(row.number)}" for row in group]
            choices = [Reading(ROLE_NAMES[role], dict.fromkeys(keys, role.value)) for role in (Role.ITEM, Role.SKIP)]
            yield Question(Message("sheet.ask_included", rows=numbers, why=why), place, choices)
            continue
        if alternative in (Role.CONTINUATION, Role.SAME_GOODS):
            keys = [f"rows.{table.row_position(row.number)}" for row in group]
            roles = [alternative, *([Role.ITEM] if alternative is Role.SAME_GOODS else []), Role.SKIP]
            code = "sheet.ask_name" if alternative is Role.SAME_GOODS else "sheet.ask_continuation"
            choices = [Reading(ROLE_NAMES[role], dict.fromkeys(keys, role.value)) for role in roles]
            yield Question(Message(code, rows=numbers, text=f"{group[0].name!r:.60}"), place, choices)
            continue
        shown = f"{numbers} ({label:.40})" if label else numbers
        roles = [Role.ITEM, alternative]
        mass = group[0].figures.get("gross_mass")
        if mass and mass > gross > 0 and "value" not in group[0].figures:
            roles.append(Role.TOTAL_WITH_TARE)
        readings = [
            Reading(ROLE_NAMES[role], {k: v for row in group for k, v in row_answer(table, row, role).items()})
            for role in dict.fromkeys((*roles, Role.SKIP))
        ]
        yield Question(Message("sheet.ask_row", rows=shown, other=ROLE_NAMES[alternative]), place, readings)
