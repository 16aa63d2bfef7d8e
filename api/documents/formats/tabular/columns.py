"""Proposes what each column holds, from its heading and from the products and sums of the sheet."""

import re
from collections.abc import Callable, Sequence
from dataclasses import replace
from decimal import Decimal
from itertools import accumulate, islice

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.questions import Interpretation
from comity._api.documents.formats.tabular import vocabulary as words
from comity._api.documents.formats.tabular.grid import Kind, column_letters, column_number
from comity._api.documents.formats.tabular.headings import MAX_COLUMNS, Table
from comity._api.documents.formats.tabular.layout import Role
from comity._api.documents.formats.tabular.mapping import MASSES, NOT_READ, SUMMED, lookup_key
from comity._api.documents.formats.tabular.numbers import decimal_mark, is_placeholder, split_number
from comity._api.documents.formats.tabular.units import Names
from comity._api.messages import Message

_LETTERS = re.compile(r"[A-Z]{1,2}|[a-z]")
_IDENTIFIER = re.compile(r"0\d+|\d{10,}")
# Products are tried on this many rows and columns, which bounds the work on a very wide sheet.
_SAMPLE_ROWS, _SAMPLE_COLUMNS = 60, 12
# What a figure for one package or piece is multiplied by. The order is that of deciding: factors come first.
_FACTORS = {
    "packages": (),
    "quantity": ("packages",),
    "value": ("quantity", "packages"),
    "net_mass": ("packages", "quantity"),
    "gross_mass": ("packages", "quantity"),
}
_UNIT_COLUMNS = {"quantity": "unit", "value": "currency", "net_mass": "net_mass_unit", "gross_mass": "gross_mass_unit"}
# A carton seldom has more.
_MOST_PIECES = 200
_RANGE = re.compile(r"\D{0,6}(\d{1,6})(?: ?(?:[-–—~～至]|to)+ ?\D{0,6}(\d{1,6}))?\D{0,2}")


def propose_by_content(table: Table) -> None:
    """Without known headings, the column with the most letters names the goods, and one of long numbers has codes."""
    taken = {at for columns in table.columns.values() for at in columns}
    free = {at: [cell.text for cell in cells.values()] for at, cells in table.cells.items() if at not in taken}
    for name, pattern in (("description", r"[^\W\d]"), ("tariff_code", r"(?m)^\d{4}([ .]?\d){2,6}$(?<!^.{7})")):
        counts = {at: len(re.findall(pattern, "\n".join(texts))) for at, texts in free.items()}
        best = max(counts, key=counts.__getitem__, default=0)
        is_stated = name in table.mapping.columns or table.stated_meaning(best)
        if best and 2 * counts[best] >= len(free[best]) and name not in table.columns and not is_stated:
            table.columns[name], table.to_keep[f"columns.{name}"] = [best], column_letters(best)
            del free[best]
    table.doubts = [replace(each, only_if_new=True) for each in table.doubts]  # this one says it all
    table.doubt(Message("sheet.unknown_headings"), table.place())


def _is_stated_item(table: Table, row: int, label: str) -> bool:
    """Return whether the user has said that a row has goods, now or for an earlier file of this supplier."""
    role = table.stated_role(row, label) or table.mapping.saved.get(f"rows.{lookup_key(label)}")
    return role in (Role.ITEM, Role.SAME_GOODS)


class ColumnProposer:
    def __init__(self, table: Table, names: Names) -> None:
        self._table = table
        self._mapping = table.mapping
        self._names = names
        self._hidden = table.sheet.hidden_columns
        # The first row adds up nothing, so there the word may be part of a name, as in `Total station`.
        self._total_rows = {
            row
            for row in table.body
            for cell in table.sheet.rows[row].values()
            if words.mentions_total(cell.text) and (row != table.body[0] or words.is_total_phrase(cell.text))
            if not _is_stated_item(table, row, cell.text)
        }
        self._proposals: dict[int, words.Proposal] = {}  # of the columns that are still undecided
        self._stated: set[str] = set(table.mapping.columns)
        self._counts_per_package = False  # some column of this table is known to be about one package

    def run(self, has_other_files: bool) -> None:
        table = self._table
        self._move_headings_to_figures()
        decided = self._take_stated()
        if has_other_files:  # one mapping serves an invoice and its packing list, which have other columns
            self._stated -= {name for name, at in self._mapping.columns.items() if at and name not in table.columns}
        for column in sorted(table.cells.keys() | table.headings.keys())[:MAX_COLUMNS]:
            if column not in decided:
                self._proposals[column] = words.propose(tuple(cell.text for cell in table.headings.get(column, ())))
        figures = [column for column, each in self._proposals.items() if each.figures]
        figures += [table.columns[name][0] for name in (*SUMMED, "unit_price") if name in table.columns]
        table.mark = self._mapping.decimal or decimal_mark(cell for at in figures for cell in table.column(at).values())
        if not table.mark and (mark := self._mapping.saved.get("decimal")):
            table.mark = mark
            table.settings_used.add("decimal")
        self._take_texts()
        self._take_size()
        table.tare = next((at for at in self._proposals if words.is_tare_heading(table.heading(at))), 0)
        self._proposals.pop(table.tare, None)
        prices = [column for column, each in self._proposals.items() if each.meaning == "unit_price"]
        self._confirm_quantity(prices)
        for name in _FACTORS:
            if name not in self._stated:
                self._take_figure(name)
        self._take_price(prices)
        self._take_units_beside()
        table.packages = _package_counts(table)
        self._doubt_figures()
        self._doubt_unread()
        has_price = any(each.is_rate and "value" in each.figures for each in self._proposals.values())
        table.has_price_only = has_price and "value" not in table.columns

    def _move_headings_to_figures(self) -> None:
        """One heading may stand above a currency and its amount, in this order."""
        table = self._table
        for column in sorted(table.headings):
            texts = self._texts(column)
            if column + 1 not in table.headings and texts and self._has_figures(column + 1):
                is_unit = all(words.as_currency(text) or self._names.unit(text) for text in texts)
                if is_unit and words.propose(tuple(cell.text for cell in table.headings[column])).figures:
                    table.headings[column + 1] = table.headings.pop(column)

    def _take_stated(self) -> set[int]:
        table, decided = self._table, set()
        for column in sorted(table.cells.keys() | table.headings.keys())[:MAX_COLUMNS]:
            if name := table.stated_meaning(column):
                decided.add(column)
                if name != NOT_READ:
                    table.columns.setdefault(name, []).append(column)
        for name, columns in table.columns.items():
            if len(columns) > 1 and name != "description":
                message = Message("sheet.ambiguous_columns", columns=list(map(table.label, columns)), name=name)
                raise FormatError("bad_table", message, found="mapping", where="headings")
        for name, stated in self._mapping.columns.items():
            if stated and name not in table.columns and (column := _stated_column(table, name, stated)):
                table.columns[name] = [column] if column not in decided else []
        table.layout.columns = {name: columns for name, columns in table.columns.items() if columns}
        self._stated |= table.columns.keys()
        return decided | {columns[0] for columns in table.columns.values()}

    def _take_texts(self) -> None:
        """Assign the columns from which nothing is added up."""
        ranked: dict[str, dict[tuple[bool, int], list[int]]] = {}
        for column, proposal in list(self._proposals.items()):
            if proposal.meaning and not proposal.figures:
                del self._proposals[column]
                rank = (column in self._hidden, proposal.rank)
                ranked.setdefault(proposal.meaning, {}).setdefault(rank, []).append(column)
        for name, ranks in ranked.items():
            columns = self._distinct(ranks[min(ranks)])
            if name in self._stated:
                continue
            if name == "description":
                self._table.columns[name] = columns
            else:
                self._take_first(name, columns[:1] if name in ("line_number", "article", "specification") else columns)

    def _take_size(self) -> None:
        """A size is the goods' own, and not a carton's, if it tells items of one name apart."""
        table = self._table
        column = next((at for at in self._proposals if words.is_size_heading(table.heading(at))), 0)
        if column and "description" in table.columns and "specification" not in {*table.columns, *self._stated}:
            names, sizes = table.column(table.columns["description"][0]), table.column(column)
            pairs = {(names[row].text, cell.text) for row, cell in sizes.items() if row in names}
            if len(pairs) > len(dict(pairs)):
                table.columns["specification"] = [column]
                del self._proposals[column]

    def _confirm_quantity(self, prices: list[int]) -> None:
        """Whatever its heading, a column is the quantity if the price times it is the value, or else is its rival."""
        for at in self._named("net_mass") if "unit" in self._table.columns and not self._named("quantity") else ():
            # A column of units needs a quantity, so it decides a heading that names both.
            if words.names_quantity(self._table.heading(at)) and "quantity" not in self._stated:
                self._proposals[at] = words.Proposal("quantity", frozenset({"quantity"}))
        values, named = self._table.columns.get("value") or self._named("value"), self._named("quantity")
        if "quantity" in self._stated or len(values) != 1:
            return

        def gives_value(column: int) -> bool:
            return any(self._is_product(values[0], price, column) for price in prices[:_SAMPLE_COLUMNS])

        if any(map(gives_value, named[:_SAMPLE_COLUMNS])):
            return
        # Goods may also be priced by their mass or by the package.
        unread = (at for at, each in self._proposals.items() if not each.meaning and at not in self._hidden)
        others = (at for at in unread if not self._proposals[at].figures & {*MASSES} and self._has_figures(at))
        if column := next(filter(gives_value, islice(others, _SAMPLE_COLUMNS)), 0):
            self._proposals[column] = words.Proposal("quantity", frozenset({"quantity"}))

    def _take_figure(self, name: str) -> None:
        named = self._named(name)
        rates = [at for at, each in self._proposals.items() if each.is_rate and name in each.figures]
        candidates = self._distinct(named) if named else []
        for product in [*candidates[:_SAMPLE_COLUMNS], *self._unnamed(name)]:
            for rate in (*candidates, *rates)[:_SAMPLE_COLUMNS]:
                factor = self._factor(name, product, rate)
                if not factor or (rate in rates and candidates and product not in candidates):
                    continue
                if rate in candidates and not self._proposals[product].figures:
                    # No word supports the product, and the column that has the words may be right after all.
                    self._proposals[product] = words.Proposal("", frozenset({name}))
                    continue
                self._counts_per_package |= factor == "packages"
                self._table.rates[product] = rate
                candidates = [each for each in candidates if each not in (rate, product)] + [product]
        for column in {*named, *candidates}:
            del self._proposals[column]
        if candidates:
            self._take_first(name, sorted(candidates))

    def _factor(self, name: str, product: int, rate: int) -> str:
        """Return the figure by which the column `rate` is multiplied to give the column `product`, if there is one."""
        columns = self._table.columns
        factors = (each for each in _FACTORS[name] if each in columns and rate != product)
        return next((each for each in factors if self._is_product(product, rate, columns[each][0])), "")

    def _take_price(self, prices: list[int]) -> None:
        """A price only checks the value, so several prices are no doubt: the one that fits is used."""
        table = self._table
        read = {columns[0] for columns in table.columns.values()}
        prices = [each for each in prices if each not in read and each not in self._hidden]
        if "value" in table.columns:
            value = table.columns["value"][0]
            fitting = (each for each in prices[:_SAMPLE_COLUMNS] if self._factor("value", value, each) == "quantity")
            prices = list(islice(fitting, 1)) or prices
        elif len(prices) == 1 and not {"value", "unit_price"} & self._stated and self._is_summed(prices[0]):
            table.doubt_column(prices[0])  # some suppliers write `Price` above the amounts
        if len(prices) == 1 and "unit_price" not in self._stated:
            table.columns["unit_price"] = prices

    def _take_units_beside(self) -> None:
        table = self._table
        for name, unit_name in _UNIT_COLUMNS.items():
            if name not in table.columns or unit_name in table.columns or unit_name in self._stated:
                continue
            at = table.columns[name][0]
            known = {"unit": self._names.unit, "currency": words.as_currency}.get(unit_name, words.as_mass_unit)
            if name in MASSES and words.mass_units_in(table.heading(at)):
                continue
            for column in (at + 1, at - 1):
                if column in self._proposals and any(map(known, self._texts(column))):
                    table.columns[unit_name] = [column]
                    del self._proposals[column]
                    break

    def _doubt_figures(self) -> None:
        """A figure may be that of one package, unless arithmetic or a plain heading and its size say otherwise."""
        table = self._table
        rates = [each for at, each in self._proposals.items() if each.is_per_package and self._has_figures(at)]
        has_others = bool(rates) or self._counts_per_package
        priced = [table.columns[name][0] for name in ("value", "unit_price", "quantity") if name in table.columns]
        for name in (each for each in (*MASSES, "quantity", "value") if each in table.columns):
            column, is_small = table.columns[name][0], False
            if column in table.rates or name in self._mapping.multiply:
                continue
            if name in MASSES:
                is_small = self._is_mass_in_doubt(name)
            elif name == "quantity" and all(each.figures & {*MASSES, "value"} for each in rates):
                is_small = self._is_quantity_in_doubt(has_others=has_others)
            why, at = Message("sheet.may_be_rate", column=table.label(column)), table.place(0, column)
            rest = words.unexplained(table.heading(column), name).split()
            is_unit: Callable[[str], object] = self._names.unit if name == "quantity" else lambda word: "元" in word
            is_plain = name in self._stated or all(map(is_unit, rest))
            if is_small:
                has_others, table.to_keep[f"multiply.{name}"] = True, NOT_READ
                table.doubt(why, at, readings_per_unit(table, [name]))
            elif not is_plain and self._has_figures(column):
                is_priced = column in priced and len(priced) == 3 and self._is_product(*priced)
                table.doubt(why, at, readings_per_unit(table, [name]), why, is_priced or self._is_summed(column))

    def _lines_of_several(self, column: int) -> list[tuple[Decimal, Decimal]]:
        """Return the figure and the number of packages of each line that has several, unless a total decides."""
        table = self._table
        if words.says_total(table.heading(column)):
            return []
        decided = self._total_rows | self._summed_rows(column)
        numbers = ((row, each) for row, each in table.numbers(column).items() if row not in decided)
        return [(each, table.packages[row]) for row, each in numbers if each > 0 and table.packages.get(row, 0) > 1]

    def _is_mass_in_doubt(self, name: str) -> bool:
        """Its size decides nothing, because one drum may weigh as much as a line of cartons."""
        table = self._table
        column = table.columns[name][0]
        if not self._lines_of_several(column):
            return False
        is_rate = words.propose((table.heading(column),)).is_per_package
        if name != "net_mass" or is_rate or "gross_mass" not in table.columns or "gross_mass" in self._mapping.multiply:
            return True
        gross_column = table.columns["gross_mass"][0]
        if gross_column not in table.rates and self._lines_of_several(gross_column):
            return True
        units = self._mass_units(name)
        if len(units) > 1 or units != self._mass_units("gross_mass"):
            return True
        # The gross mass is for the whole line. The net mass of one package among several would be under half of it.
        net, gross = table.numbers(column), table.numbers(gross_column)
        several = (row for row in net if row not in self._total_rows and table.packages.get(row, 0) > 1)
        return not all(gross.get(row, 0) / 2 < net[row] <= gross.get(row, 0) for row in several)

    def _mass_units(self, name: str) -> set[str]:
        """Return the units that a mass has in its heading, in its cells, or in a column of their own."""
        table = self._table
        columns = [*table.columns[name], *table.columns.get(f"{name}_unit", ())]
        texts = [table.heading(columns[0]), *(text for column in columns for text in self._texts(column))]
        return set(words.mass_units_in(" ; ".join(texts)))

    def _is_quantity_in_doubt(self, *, has_others: bool) -> bool:
        table = self._table
        column = table.columns["quantity"][0]
        if {"unit_price", "value"} <= table.columns.keys():
            prices, values = (table.numbers(table.columns[name][0]) for name in ("unit_price", "value"))
            rows = [
                (values[row], prices[row], quantity, table.packages[row])
                for row, quantity in table.numbers(column).items()
                if values.get(row) and row in prices and table.packages.get(row, 0) > 1
            ]
            if any(_is_close(value, price, quantity * count) for value, price, quantity, count in rows):
                return True
            if any(_is_close(value, price, quantity) for value, price, quantity, _ in rows):
                return False
        # Twenty tonnes in 400 bags are no quantity for one bag.
        units = [table.heading(column), *(text for at in table.columns.get("unit", ()) for text in self._texts(at)[:1])]
        lines = [] if "t" in words.mass_units_in(" ; ".join(units)) else self._lines_of_several(column)
        if all(quantity <= _MOST_PIECES for quantity, _ in lines):
            return any(has_others or quantity % count for quantity, count in lines)
        return any(quantity < count for quantity, count in lines)

    def _doubt_unread(self) -> None:
        """Figures that are left out need a confirmation, unless their heading or an equal column accounts for them."""
        table = self._table
        lacking = set(SUMMED) - table.columns.keys()
        read = {self._content(columns[0]): name for name, columns in table.columns.items()}
        for column, each in self._proposals.items() if table.layout.heading_rows else ():
            could_be = each.figures or (lacking if lacking - {"packages"} else set())
            if each.is_rate:
                wanted = {*MASSES, "quantity"} if "value" in table.columns else set(MASSES)
                wanted = wanted if each.is_per_package and table.packages else {"gross_mass"}
                could_be = each.figures & lacking & wanted if len(each.figures) == 1 else set()
            elif column in self._hidden or each.is_other:
                could_be = each.figures & lacking
            is_copy = read.get(self._content(column)) in (each.figures or table.columns)
            if could_be - self._stated and not is_copy and self._has_figures(column):
                table.doubt_column(column)

    def _take_first(self, name: str, columns: list[int]) -> None:
        table = self._table
        table.columns[name] = columns[:1]
        if columns[1:]:
            table.to_keep[f"columns.{name}"] = column_letters(columns[0])
            why = Message("sheet.ambiguous_columns", columns=list(map(table.label, columns)), name=words.MEANINGS[name])
            table.doubt(why, table.place(0, columns[0]))

    def _named(self, name: str) -> list[int]:
        return [at for at, each in self._proposals.items() if each.meaning == name and at not in self._hidden]

    def _unnamed(self, name: str) -> list[int]:
        """Return the visible columns of figures that could hold this one, though no heading says so."""
        found = (
            column
            for column, each in self._proposals.items()
            if not (each.meaning or each.is_rate or each.is_other or column in self._hidden)
            and (name in each.figures or not each.figures)
            and self._has_figures(column)
        )
        return list(islice(found, _SAMPLE_COLUMNS))

    def _texts(self, column: int) -> list[str]:
        cells = self._table.column(column).items()
        return [cell.text for row, cell in cells if row not in self._total_rows and not is_placeholder(cell.text)]

    def _has_figures(self, column: int) -> bool:
        """Whether a column has amounts. Without a heading that suggests so, codes and row numbers do not count."""
        cells = [cell for cell in self._table.column(column).values() if cell.kind is not Kind.DATE]
        if column in self._proposals and self._proposals[column].figures:
            return any(re.search("[1-9]", cell.text) for cell in cells)
        texts = self._texts(column)
        if len(texts) > 1 and texts == [str(number) for number in range(1, len(texts) + 1)]:
            return False
        parts = (split_number(cell.text) for cell in cells if not _IDENTIFIER.fullmatch(cell.text))
        amounts = [digits for digits, unit in filter(None, parts) if not unit or self._is_unit(unit)]
        return 2 * len(amounts) >= len(texts) and any(re.search("[1-9]", digits) for digits in amounts)

    def _is_unit(self, text: str) -> bool:
        return bool(words.as_currency(text) or self._names.unit(text))

    def _is_product(self, product: int, first: int, second: int) -> bool:
        """Whether one column is the product of two others, as far as their rounding allows."""
        products, firsts, seconds = map(self._table.numbers, (product, first, second))
        filled = (row for row in firsts if products.get(row) and row in seconds and row not in self._total_rows)
        rows = list(islice(filled, _SAMPLE_ROWS))
        fitting = [row for row in rows if _is_close(products[row], firsts[row], seconds[row])]
        # Total rows without a label do not fit. A factor of one shows nothing.
        return 3 * len(fitting) >= 2 * len(rows) and any(seconds[row] != 1 for row in fitting)

    def _is_summed(self, column: int) -> bool:
        """Whether a total row adds this column up, which nobody does with the masses of single cartons."""
        numbers = self._table.numbers(column)
        items = [number for row, number in numbers.items() if row not in self._total_rows]
        totals = {number for row, number in numbers.items() if row in self._total_rows}
        return sum(items) in totals or (len(items) > 2 and list(accumulate(items))[-2] == items[-1])

    def _summed_rows(self, column: int) -> set[int]:
        """Return the rows that a labelled total adds up. One without a label may be goods that happen to fit."""
        numbers = self._table.numbers(column)
        items = {row: number for row, number in numbers.items() if row not in self._total_rows}
        if sum(items.values()) in {numbers[row] for row in numbers.keys() - items.keys()}:
            return set(numbers)
        # Goods may have a name such as "Total station", so these sums include every row above.
        rows, sums = [*numbers], [*accumulate(numbers.values())]
        ends = (at for at in range(2, len(rows)) if rows[at] not in items and numbers[rows[at]] == sums[at - 1])
        return set(rows[: max(ends, default=0)])

    def _content(self, column: int) -> tuple[tuple[int, str], ...]:
        return tuple(
            (row, cell.text) for row, cell in self._table.column(column).items() if row not in self._total_rows
        )

    def _distinct(self, columns: list[int]) -> list[int]:
        """Leave out columns that are empty or repeat another, as the amounts with and without a tax of 0% do."""
        seen: dict[object, int] = {}
        for column in sorted(columns, key=lambda at: -len(self._table.column(at))) if len(columns) > 1 else ():
            if self._table.column(column):
                seen.setdefault(self._content(column), column)
        return sorted(seen.values()) or columns[:1]


def _is_close(product: Decimal, rate: Decimal, factor: Decimal) -> bool:
    return abs(product - rate * factor) <= min(factor * Decimal("0.005") + Decimal("0.5"), product / 50)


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
    return found[0] if found else column_number(stated.upper()) if _LETTERS.fullmatch(stated) else 0


def _package_counts(table: Table) -> dict[int, Decimal]:
    """Return each row's number of packages: from its column, or else from carton numbers such as `1-50`."""
    if "packages" in table.columns:
        return table.numbers(table.columns["packages"][0])
    for column in sorted(table.headings):
        if words.numbers_packages(table.heading(column)):
            ranges = {row: _RANGE.fullmatch(cell.text) for row, cell in table.column(column).items()}
            counts = {row: int(found[2] or found[1]) - int(found[1]) + 1 for row, found in ranges.items() if found}
            return {row: Decimal(count) for row, count in counts.items() if count > 0}
    return {}


def readings_per_unit(table: Table, names: Sequence[str]) -> list[Interpretation]:
    """Return the readings that these figures are for the line, or for one of the packages or pieces that it counts."""
    factors = {NOT_READ: Message("sheet.per_line")}
    factors |= {"packages": Message("sheet.per_package")} if table.packages else {}
    if "quantity" in table.columns and "quantity" not in names:
        factors["quantity"] = Message("sheet.per_piece")
    return [Interpretation(label, {f"multiply.{name}": factor for name in names}) for factor, label in factors.items()]
