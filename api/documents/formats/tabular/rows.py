"""Proposes what each row below the headings is: an item, a total, a charge, tare or text.

A row that fits two readings gets the likelier one and a doubt, unless the table's last total decides between them.
"""

import re
from bisect import bisect
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from decimal import Decimal
from itertools import pairwise

from comity._api.documents.formats.questions import Interpretation
from comity._api.documents.formats.tabular import vocabulary as words
from comity._api.documents.formats.tabular.grid import Cell
from comity._api.documents.formats.tabular.header import labelled_columns
from comity._api.documents.formats.tabular.headings import Table, heading_score
from comity._api.documents.formats.tabular.layout import ROLE_NAMES, Role
from comity._api.documents.formats.tabular.mapping import MASSES, NOT_READ, SUMMED, ColumnMapping, digest, lookup_key
from comity._api.documents.formats.tabular.numbers import is_placeholder
from comity._api.documents.formats.tabular.totals import RunningSum
from comity._api.messages import Message

_STARTS_AS_NUMBER = re.compile(r"\W*(?:[A-Za-z]{2,3}\W*)?\d")
_ZERO = re.compile(r"0([.,]0+)?")
_MAX_PARTS = 20  # rows that are tried as the breakdown of one item
_MAX_KEPT = 30  # answers of one table, since the console sends them in a URL
_COLONS = (":", "：")
_COLUMN_NUMBER = re.compile(r"(\d\d?)[a-zа-я]?")
_UNFINISHED = re.compile(r"(?i)(\b(of|for|with|and|in|для|из|с|и|в)|[,，、(-])$")
_MARKS = ("line_number", "unit_price", "tariff_code", "origin")
_NAMING = ("description", "article", "specification")
# What a row without a name takes over from the item above it, once it is known to be an item.
REPEATED = (*_NAMING, "tariff_code", "origin", "unit", "currency")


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

    @property
    def shape(self) -> str:
        return " ".join(sorted({*self.figures, *self.marks}))


def propose_rows(table: Table) -> list[Row]:
    """Fill in the layout's rows, and return them."""
    rows, mapping = list(_rows(table)), table.mapping
    role_texts = {row.number: table.stated_role(row.number, row.label if row.figures else "") for row in rows}
    stated = _of_other_consignments(table, rows, mapping) | {at: Role(role) for at, role in role_texts.items() if role}
    decided = dict(_recalled(table, rows, stated)) | stated
    decided |= {number: Role.ITEM for number, role in decided.items() if role is Role.SAME_GOODS}
    _Sorter(table, decided).sort(rows)
    if struck := _struck_out(table, rows, stated):
        _Sorter(table, decided := decided | struck).sort(rows)
    if confirmed := _confirmed_by_last_total(rows):
        _Sorter(table, decided | confirmed).sort(rows)
    if table.completes_another and "value" not in table.columns:
        _take_lone_total(table, rows)
    _continue_names(table, rows)
    for row in (row for row in rows if row.number not in stated and row.number not in struck):
        _settle(table, row)
        _doubt_merged(table, row)
    items = [row for row in rows if row.role is Role.ITEM]
    table.layout.rows = {row.number: stated.get(row.number, row.role) for row in rows}
    for above, row in pairwise(items):
        if not row.label and (row.number in stated or mapping.items or row.figures == above.figures):
            table.layout.rows[row.number] = Role.SAME_GOODS
    if items:
        _doubt_items(table, rows, items, stated)
        _keep_roles(table, [row for row in rows if row.figures and row.number not in struck], items)
    return rows


def _settle(table: Table, row: Row) -> None:
    """Give a row its final role. What is no item is a fact of the layout, which the next file may have again."""
    proposed = row.role
    if proposed is Role.DOUBT:
        row.role = Role.ITEM if row.marks and row.alternative is Role.TOTAL else row.alternative
    if table.mapping.items and (row.figures or row.role is Role.ITEM) and proposed is not Role.SECOND_QUANTITY:
        if row.number in table.mapping.items:
            row.role = Role.ITEM if row.label or proposed is not Role.TEXT else proposed
        elif row.role is Role.ITEM:
            row.role = row.alternative if proposed is Role.DOUBT else Role.SKIP
    if row.role is not proposed:
        _doubt_row(table, row, row.alternative, _fact(row))
    elif row.role is not Role.ITEM and any(row.figures.values()):
        _doubt_row(table, row, Role.SKIP, _fact(row), only_if_new=True)


def _doubt_merged(table: Table, row: Row) -> None:
    """Doubt an item whose figures are all merged with a row above. Unless it names other goods, the two are one."""
    above = [cell.row for name in SUMMED if (cell := row.cell(name)) and cell.row < row.number]
    if row.role is not Role.ITEM or row.figures or not above:
        return
    if not row.own.keys() & {*_NAMING, "tariff_code"} and row.number not in table.mapping.items:
        row.role = Role.SKIP
    why = Message("sheet.merged_row", row=row.number, above=max(above), role=ROLE_NAMES[row.role])
    table.doubt(why, table.place(row.number), row_readings(table, row.number, row.role, Role.ITEM, Role.SKIP))


def _fact(row: Row) -> str:
    return f"{row.role} {''.join(filter(str.isalpha, row.label))} {row.shape}"


def _doubt_row(table: Table, row: Row, other: Role, fact: str = "", only_if_new: bool = False) -> None:
    why = Message("sheet.check_row", row=row.number, text=f"{row.label or row.texts[0]:.40}", role=ROLE_NAMES[row.role])
    own = Role.SKIP if row.role in (Role.TEXT, Role.SECOND_QUANTITY) else row.role
    readings = row_readings(table, row.number, own, other, Role.ITEM if row.figures else own, Role.SKIP)
    table.doubt(why, table.place(row.number), readings, fact, only_if_new)


def row_readings(table: Table, row: int, *roles: Role) -> list[Interpretation]:
    return [
        Interpretation(ROLE_NAMES[each], {f"rows.{table.row_position(row)}": each.value})
        for each in dict.fromkeys(roles)
    ]


def _recalled(table: Table, rows: list[Row], stated: Mapping[int, Role]) -> Iterator[tuple[int, Role]]:
    """A row has the role that is saved for its label, unless it fills a column that it did not fill then."""
    for row in (row for row in rows if table.mapping.saved and row.figures and row.number not in stated):
        role = table.mapping.saved.get(key := f"rows.{lookup_key(row.label)}")
        if role and {*row.shape.split()} <= {*table.mapping.basis.get(key, "").split()}:
            yield row.number, Role(role)
        elif role and role != Role.ITEM and "tariff_code" not in row.marks:
            table.doubt(Message("sheet.answer_outdated", answer=f"{row.label:.40} = {role}"), table.place(row.number))


def _keep_roles(table: Table, rows: list[Row], items: list[Row]) -> None:
    """Keep the roles by label. Goods that were left out of this consignment are never left out of the next unasked."""
    shapes = {row.shape for row in items}
    for row in rows:
        key = f"rows.{lookup_key(row.label)}"
        may_be_goods = row.role is Role.SKIP and (row.shape in shapes or "tariff_code" in row.marks)
        is_named = lookup_key(row.label) in table.mapping.rows or (row.role is Role.ITEM and key in table.mapping.saved)
        is_outside = not items[0].number < row.number < items[-1].number and not words.mentions_total(row.label)
        is_extra = row.role in (Role.TOTAL, Role.TOTAL_WITH_TARE, Role.CHARGE, Role.TARE)
        is_learnt = (is_extra or (row.role is Role.SKIP and is_outside)) and len(table.to_keep) < _MAX_KEPT
        if row.label and (is_named or is_learnt):
            table.to_keep[key] = row.role.value
            table.evidence[key] = "?" if may_be_goods and not is_named else row.shape
        if row.role is not Role.ITEM and not may_be_goods:
            table.facts.append(digest(_fact(row), 10))


def _rows(table: Table) -> Iterator[Row]:
    sheet, mapping, has_ended = table.sheet, table.mapping, False
    headings = [{column: cell.text for column, cell in sheet.rows[row].items()} for row in table.layout.heading_rows]
    merged: dict[int, Cell] = {}
    for number in table.body:
        cells = _cells(table, number, merged)
        texts = {column: cell.text for column, cell in sheet.rows[number].items()}
        is_open = not table.stated_role(number)
        if is_open and (texts in headings or _numbers_the_columns(texts)):
            sheet.skip_row(number, "heading")
        elif is_open and _starts_another_table(list(texts.values()), mapping):
            table.doubt(Message("sheet.second_table"), table.place(number), fact=sheet.row_text(number))
            has_ended = True
        elif is_open and has_ended and number not in mapping.items:
            sheet.skip_row(number, "in another table")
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
            if name in REPEATED and column in merged and words.is_ditto(cell.text):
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
            _add(self._sums, row, row.role)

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


def _add(sums: Mapping[str, RunningSum], row: Row, role: Role) -> None:
    for running, figure in ((sums[name], each) for name, each in row.figures.items() if each is not None):
        if role is Role.ITEM:
            running.add_item(figure)
        elif role is Role.TOTAL:
            running.add_total(figure)
        elif role in (Role.CHARGE, Role.TARE) or (role is Role.DOUBT and row.alternative is not Role.TOTAL):
            running.extras += signed_charge(row, figure)


def _adds_up(total: Row, rows: list[Row]) -> bool:
    sums = {name: RunningSum() for name in SUMMED}
    for row in rows:
        _add(sums, row, row.role if row.role in (Role.CHARGE, Role.TARE) else Role.ITEM)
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


def _doubt_items(table: Table, rows: list[Row], items: list[Row], stated: Mapping[int, Role]) -> None:
    """Unless a total vouches for the items, they must be a plain list: no text among them, and no row twice."""
    counted = [row for row in rows if row.role in (Role.ITEM, Role.CHARGE, Role.TARE)]
    totals = [row for row in rows if row.role is Role.TOTAL][-3:]
    ends = (end.number for end in totals if _adds_up(end, [row for row in counted if row.number < end.number]))
    end = max(ends, default=0)
    unsure = {row.number for row in items if row.number > end and row.number not in stated}
    last = max(unsure, default=0)
    for row in (row for row in rows if row.role is Role.TEXT and items[0].number < row.number < last):
        if row.label and not words.names_load(" ".join(row.texts)):
            _doubt_row(table, row, Role.CONTINUATION)
    for at, row in ((at, row) for at, row in enumerate(items) if row.number not in stated):
        below = items[at + 1 : at + 1 + _MAX_PARTS if at else None] if row.number in unsure else []
        if row.name and not words.names_goods(row.name) and ("value" in table.columns or not table.completes_another):
            _doubt_row(table, row, Role.SAME_GOODS, "codes for names")
        elif (at and row.number in unsure and words.names_part(row.label)) or _is_sum_of(row, below, stated):
            _doubt_row(table, row, Role.TOTAL)
    is_new = table.mapping.confirm or not table.mapping.confirmed
    read = {at for columns in table.columns.values() for at in columns} | {*labelled_columns(table).values()}
    for column in sorted(table.cells.keys() - read) if table.layout.heading_rows else ():
        cells, heading, kind = table.column(column), table.heading(column), digest(f"varied {column}", 10)
        own = (cell for row in items if (cell := cells.get(row.number)) and not is_placeholder(cell.text))
        texts = {cell.row: cell.text for cell in own if re.search(r"[^\W\d_]{2}", cell.text)}
        is_varied, is_full = len(set(texts.values())) > 1, len(texts) == len(items)
        stands_out = 2 * len(texts) <= len(items) and words.propose((heading,)) == words.Proposal()
        if words.is_remarks_heading(heading):
            stands_out = is_varied or not is_full
        elif kind in table.mapping.confirmed or (is_new and len(set(texts.values())) == len(items) > 1):
            # Words of its own for each item, such as a colour, are no remarks.
            table.facts.append(kind)
            continue
        for at, text in texts.items():
            why, fact = Message("sheet.has_remark", text=f"{text!r:.60}"), re.sub(r"\d+", "#", f"remark {text}")
            is_quiet = not stands_out or at not in unsure or table.stated_meaning(column) == NOT_READ
            table.doubt(why, table.place(at, column), row_readings(table, at, Role.ITEM, Role.SKIP), fact, is_quiet)


def _is_sum_of(row: Row, below: list[Row], stated: Mapping[int, Role]) -> bool:
    """Whether the rows that follow add up to this one. A single column does so by chance too often."""
    rest = {name: figure for name, figure in row.figures.items() if figure}
    for count, part in enumerate(below, 1):
        rest = {name: left - figure for name, left in rest.items() if (figure := part.figures.get(name))}
        if len(rest) < 2 - words.mentions_total(row.label) or min(rest.values()) < 0 or part.number in stated:
            break
        if count > 1 and not any(rest.values()):
            return True
    return False


def _continue_names(table: Table, rows: list[Row]) -> None:
    """Find the rows of text in which an item's name goes on.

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
        return
    with_figures = [row for row in rows if row.figures]
    has_sections = rows[0].role is Role.TEXT and not words.names_load(" ".join(rows[0].texts))
    all_have = sum(above.role is Role.ITEM for above, _ in below) == len(items) and not has_sections
    for above, row in below:
        at = bisect(with_figures, row.number, key=lambda each: each.number)
        following = with_figures[at] if at < len(with_figures) else None
        runs_on = above.role is not Role.TEXT and (row.name[0].islower() or bool(_UNFINISHED.search(above.name)))
        if runs_on or (all_have and (following or (len(items) > 1 and above.role is Role.ITEM))):
            row.role = Role.CONTINUATION
        elif following and not has_sections and not table.stated_role(following.number):
            _doubt_row(table, row, Role.CONTINUATION, _fact(row))


def _struck_out(table: Table, rows: list[Row], stated: Mapping[int, Role]) -> dict[int, Role]:
    """Leave out the struck-out items. That is certain only if the last total does so too."""
    columns = [at for name in ("description", *SUMMED) for at in table.columns.get(name, ())]
    items = (row.number for row in rows if row.role in (Role.ITEM, Role.DOUBT) and row.number not in stated)
    struck = {row: Role.SKIP for row in items if any((row, at) in table.sheet.struck for at in columns)}
    total = next((row for row in reversed(rows) if row.role is Role.TOTAL), None)
    rest = [row for row in rows if row.role in (Role.ITEM, Role.CHARGE, Role.TARE) and row.number not in struck]
    if is_sure := bool(struck and total and _adds_up(total, rest)):
        table.sheet.report.warn(Message("sheet.struck_left_out", rows=tuple(struck)[:20]))
    for row in struck:
        readings = row_readings(table, row, Role.SKIP, Role.ITEM)
        table.doubt(Message("sheet.is_struck"), table.place(row), readings, only_if_new=is_sure)
    return struck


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
        readings = [
            Interpretation(Message("sheet.only_rows_of", name=each), {"consignment": each}) for each in names[:20]
        ]
        readings.append(Interpretation(Message("sheet.one_consignment"), {"consignment": "all"}))
        table.ask(Message("sheet.ask_consignment", column=table.label(column), count=len(names)), column, readings)
        break
    return {}
