"""Reads the values of one goods table as its layout says: a line for each item, and the sums of its columns."""

import re
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from itertools import pairwise
from typing import Any

from comity._api.documents.formats.control_totals import figure_text
from comity._api.documents.formats.model import Money, Quantity
from comity._api.documents.formats.questions import Interpretation, Question
from comity._api.documents.formats.tabular import vocabulary as words
from comity._api.documents.formats.tabular.grid import Cell, Kind
from comity._api.documents.formats.tabular.header import read_header
from comity._api.documents.formats.tabular.headings import Table
from comity._api.documents.formats.tabular.identifiers import read_identifier
from comity._api.documents.formats.tabular.layout import Role
from comity._api.documents.formats.tabular.mapping import MASSES, NOT_READ, SUMMED, lookup_key
from comity._api.documents.formats.tabular.notes import Notes
from comity._api.documents.formats.tabular.numbers import (
    FREE_OF_CHARGE,
    read_code,
    read_number,
    read_signed,
    require_value,
)
from comity._api.documents.formats.tabular.rows import REPEATED, Row, row_readings, signed_charge
from comity._api.documents.formats.tabular.totals import ColumnSum
from comity._api.documents.formats.tabular.units import Names
from comity._api.messages import Message, located, message_of
from comity._ledger.parsing.text import UnparsableInput

# The field of `model.Item` that each column goes into. `Declaration` has the same names for the sums.
FIELDS = {
    "description": "description",
    "specification": "specification",
    "tariff_code": "hs",
    "origin": "origin",
    "quantity": "quantities",
    "net_mass": "net_mass_kg",
    "gross_mass": "gross_mass_kg",
    "packages": "packages",
    "value": "value",
}
# The answers that are offered for each setting. A mapping may give any other.
_CHOICES = {
    "mass_unit": ("kg", "t"),
    "currency": ("USD", "CNY", "KZT", "EUR", "RUB"),
    "unit": ("pcs", "kg", "t", "sets", "pairs", "m", "l"),
    "decimal": (".", ","),
}
_OVERRULING = {"mass_unit": "masses", "currency": "amounts", "unit": "quantities"}
# Text in a number format: `0.00 "kg"`, `[$USD] 0.00`, `\$0.00`. `[$-409]` only names a locale.
_FORMAT_LITERAL = re.compile(r'"([^"]*)"|\[\$([^\]-]*)[^\]]*\]|([$¥￥€₸₽])')


class _MissingUnit(UnparsableInput):
    """A figure has no unit, or the file names several. This is reported once for its column."""

    def __init__(self, what: Message, setting: str, found: Sequence[str] = ()) -> None:
        missing = Message("sheet.no_unit", what=what, setting=setting)
        super().__init__(Message("sheet.several_units", what=what, got=list(found)) if found else missing)
        self.setting, self.found = setting, found


@dataclass(slots=True, eq=False)
class Line:
    """One item: its values by column, each ready for its field of the model."""

    row: Row
    table: Table
    values: dict[str, Any] = field(default_factory=dict)
    second_quantities: list[Quantity] = field(default_factory=list)

    def text(self, name: str) -> str:
        text = "; ".join(dict.fromkeys(cell.text for cell in self.row.cells.get(name, ())))
        return " ".join((text, *(row.own[name].text for row in self.row.continued if name in row.own))).strip()

    @property
    def article(self) -> str:
        """The article, unless a spreadsheet has destroyed it: different products would then seem to be one."""
        try:
            for cell in self.row.cells.get("article", ()):
                read_identifier(cell)
        except UnparsableInput:
            return ""
        return self.text("article")

    def place(self, name: str) -> str:
        """Name the cell of this column, or that of the description if the table has no such column."""
        columns = self.table.columns.get(name) or self.table.columns["description"]
        return self.table.sheet.place(self.row.number, columns[0])


@dataclass(slots=True)
class Listing:
    """The goods lines and totals that were read from a table."""

    lines: list[Line]
    totals: dict[str, Any]
    stated: dict[str, str]  # what the total rows say, to show
    figures: dict[str, Decimal] = field(default_factory=dict)  # the sums of the items alone
    notes: list[Notes] = field(default_factory=list)  # of each table


class TableReader:
    def __init__(self, table: Table, names: Names, given_fields: Collection[str]) -> None:
        self._table = table
        self._mapping = mapping = table.mapping
        self._names = names
        self._given_fields = given_fields
        self._report = table.sheet.report
        self._rows: list[Row] = []
        table.header = read_header(table)
        self._chosen = {key: names.chosen_unit(key, getattr(mapping, key)) for key in ("unit", "quantities")}
        self._chosen |= {key: getattr(mapping, key) for key in ("mass_unit", "currency", "amounts")}
        self._chosen["masses"] = mapping.masses if mapping.masses in words.KILOGRAMS else ""
        self._units = {name: {"kg"} if name in MASSES else set() for name in SUMMED}
        self._sums = {name: ColumnSum(FIELDS[name]) for name in SUMMED}
        self._stated_units: dict[tuple[int, str, object], set[str]] = {}
        self._without_unit: set[str] = set()
        self._notes = Notes(table)
        self._findings: dict[Message, list[str]] = {}  # a warning, and the cells that it is about

    def _follow_layout(self, rows: list[Row]) -> None:
        """Keep the rows that are added up, and give each item the rows that complete it."""
        item: Row | None = None
        for row in rows:
            row.role = self._table.layout.rows[row.number]
            if row.role in (Role.SKIP, Role.TEXT):
                self._table.sheet.skip_row(row.number, "in a row that is no item")
            elif row.role is Role.CONTINUATION:
                (item or row).continued.append(row)
            elif row.role is Role.SECOND_QUANTITY:
                (item or row).second_quantities.append(row)
            else:
                if item and row.role is Role.SAME_GOODS:
                    row.cells.pop("description", None)
                    row.cells = {name: item.cells[name] for name in REPEATED if name in item.cells} | row.cells
                    self._warn(Line(row, self._table).place("description"), Message("sheet.repeated_name"))
                    if not item.figures:  # it only named the goods of the rows below
                        self._rows.remove(item)
                if row.role in (Role.ITEM, Role.SAME_GOODS):
                    item, row.role = row, Role.ITEM
                self._rows.append(row)

    def read(self, rows: list[Row]) -> Listing:
        self._follow_layout(rows)
        self._notes.doubt_factors()
        lines: list[Line] = []
        for row in self._rows:
            if row.role is Role.ITEM:
                lines.append(self._item(row, f"items[{len(lines)}]"))
            else:
                self._total_or_extra(row)
        for column in self._sums.values():
            column.finish()
        if "currency" in self._table.settings_used:
            self._notes.doubt_new_labels()
        if tare := self._sums["gross_mass"].extras:
            self._report.warn(Message("sheet.tare_included", mass=figure_text(tare, "kg")))
        totals = {name: total for name in SUMMED[1:] if (total := self._total(name, lines)) is not None}
        for message, places in self._findings.items():
            shown, more = ", ".join(places[:3]), len(places[3:])
            self._report.warn(located(Message("import.and_more", first=shown, count=more) if more else shown, message))
        if len(self._units["value"]) > 1:
            self._report.warn(Message("sheet.mixed_currencies", got=sorted(self._units["value"])))
        if self._table.has_price_only and not self._table.completes_another:
            self._report.warn(Message("sheet.price_without_value"))
        stated = {name: self._shown(name, each.stated) for name, each in self._sums.items() if each.stated is not None}
        figures = {name: each.sum for name, each in self._sums.items() if each.count}
        return Listing(lines, totals, stated, figures, [self._notes])

    def _shown(self, name: str, figure: Decimal) -> str:
        units = self._units[name]
        return figure_text(figure, next(iter(units)) if len(units) == 1 and name not in self._without_unit else "")

    def _warn(self, place: str, message: Message) -> None:
        self._findings.setdefault(message, []).append(place)

    def _item(self, row: Row, item: str) -> Line:
        line = Line(row, self._table)
        self._check_width(row)
        if row.number in self._table.sheet.hidden_rows:
            self._warn(line.place("description"), Message("sheet.hidden_row"))
        if line.text("article") and not line.article:
            self._warn(line.place("article"), Message("sheet.article_left_out"))
        readers = {"tariff_code": self._code, "origin": self._country} | dict.fromkeys(SUMMED, self._figure)
        for name, target in FIELDS.items():
            cell, to = row.cell(name), f"{item}.{target}"
            if cell is None:
                if name in self._sums:
                    self._sums[name].is_confirmed = False  # a total above says nothing about this item
                continue
            try:
                if (value := readers.get(name, self._text)(line, name, to)) is not None:
                    line.values[name] = value
            except UnparsableInput as error:
                self._fault(cell, name, to, error)
        for second in row.second_quantities:
            try:
                line.second_quantities.append(Quantity(*self._number(second, "quantity", f"{item}.quantities")))
                second.own["quantity"].value.take(f"{item}.quantities")
            except UnparsableInput as error:
                second.own["quantity"].value.fault(f"{item}.quantities", message_of(error.message))
        self._check_price(line, f"{item}.value")
        return line

    def _fault(self, cell: Cell, name: str, to: str, error: UnparsableInput) -> None:
        if isinstance(error, _MissingUnit):
            # It concerns the whole column, so replacing one item's field does not resolve it.
            cell.value.skip(error.message)
            if name not in self._without_unit:
                cell.value.fault("", message_of(error.message))
            self._without_unit.add(name)
            self._offer(error.setting, cell, message_of(error.message), error.found)
        else:
            cell.value.fault(to, message_of(error.message))
        if message_of(error.message).code == "sheet.ambiguous_number":
            self._offer("decimal", cell, message_of(error.message))
        if name in self._sums:
            self._sums[name].is_readable = False

    def _offer(self, setting: str, cell: Cell, question: Message, choices: Sequence[str] = ()) -> None:
        """Offer the usual answers to a problem that one setting of the mapping solves."""
        readings = [
            Interpretation(Message("text.plain", text=each), {setting: each}) for each in choices or _CHOICES[setting]
        ]
        if all(each.readings != readings for each in self._report.questions):
            self._report.offer(Question(question, cell.value.path, readings))

    def _check_width(self, row: Row) -> None:
        """In CSV, a separator inside a value shifts every later value into the wrong column."""
        sheet = self._table.sheet
        expected = max((sheet.widths.get(each, 0) for each in self._table.layout.heading_rows), default=0)
        got = sheet.widths.get(row.number, 0)
        last_read = max(max(columns) for columns in self._table.columns.values())
        if expected and (max(sheet.rows[row.number]) > expected or got < last_read):
            advice = Message("sheet.quote_values")
            message = Message("sheet.field_count", expected=expected, got=got, advice=advice)
            self._report.problem(message, path=f"row {row.number}", line=row.number)

    def _text(self, line: Line, name: str, to: str) -> str:
        for cell in (*line.row.cells[name], *(row.own[name] for row in line.row.continued if name in row.own)):
            require_value(cell)
            if cell.kind is not Kind.DATE:  # which a specification may well be
                read_identifier(cell)
            cell.value.take(to)
        return line.text(name)

    def _code(self, line: Line, name: str, to: str) -> str:
        cell = line.row.cells[name][0]
        code, restored = read_code(cell)
        if restored and cell.number_format.count("0") != len(code):
            self._warn(cell.value.path, Message("sheet.leading_zero"))
        cell.value.take(to)
        return code

    def _country(self, line: Line, name: str, to: str) -> str:
        text = self._text(line, name, to)
        country = self._names.country(text)
        if not country:
            advice = Message("sheet.write_country_code")
            raise UnparsableInput(Message("sheet.country", got=f"{text!r:.40}", advice=advice))
        return country

    def _figure(self, line: Line, name: str, to: str) -> Any:
        """Read a quantity, mass, number of packages or value. One that several items share counts once, in the sum."""
        cell = line.row.cells[name][0]
        if cell.row != line.row.number:
            return None
        number, unit = self._number(line.row, name, to)
        if (factor := self._mapping.multiply.get(name, NOT_READ)) != NOT_READ:
            counts = line.row.figures | {"packages": self._table.packages.get(cell.row)}
            count = Decimal(factor) if factor.isdigit() else counts.get(factor)
            if not count or count < 0:
                raise UnparsableInput(Message("sheet.no_factor", name=words.MEANINGS[factor]))
            number *= count
        self._sums[name].add_item(number)
        self._units[name].add(unit)
        if cell.last_row > cell.row and any(cell.row < row <= cell.last_row for row in self._table.layout.items):
            cell.value.derive(FIELDS[name], "shared by several items")
            where = Message("sheet.not_carried") if name == "quantity" else Message("sheet.total_only")
            self._warn(cell.value.path, Message("sheet.merged_cell", effect=where))
            return None
        cell.value.take(to)
        return _converted(name, number, unit)

    def _number(self, row: Row, name: str, to: str) -> tuple[Decimal, str]:
        """Return a figure and its unit or currency. Masses are in kilograms."""
        cell = row.cells[name][0]
        number, written = (read_signed if row.role is Role.CHARGE else read_number)(cell, self._table.mark)
        if name in MASSES:
            if not written and (beside := row.cell(f"{name}_unit")):
                written = beside.value.derive(to, "the unit of the mass")
            if name == "gross_mass" and self._mapping.tare == "vehicle" and self._table.tare:
                number -= self._tare(row, to)
            return number * words.KILOGRAMS[self._mass_unit(cell, written)], "kg"
        if row.role not in (Role.ITEM, Role.SECOND_QUANTITY):
            return number, ""
        if name == "value":
            # Money rarely has three decimals, so the decimal mark of other cells does not settle `2,700`.
            is_known = self._mapping.decimal or self._mapping.saved.get("decimal") or row.cell("unit_price")
            if not (is_known or cell.kind is Kind.NUMBER) and 1 <= number < 1000 and number.as_tuple().exponent == -3:
                why = Message("sheet.check_amount", text=f"{cell.text!r:.40}", low=figure_text(number, ""))
                self._table.doubt(why, cell.value.path, fact="three decimals")
            return number, self._currency(row, cell, written, to)
        if name == "quantity":
            unit = self._unit(row, cell, written, to)
            is_whole_line = self._mapping.multiply.get(name, NOT_READ) == NOT_READ
            if not number or (unit == "H87" and is_whole_line and number != number.to_integral_value()):
                self._table.doubt(Message("sheet.check_quantity", got=figure_text(number, unit)), cell.value.path)
            return number, unit
        if number != number.to_integral_value() or re.search(r"\d", written):
            raise UnparsableInput(Message("sheet.packages", got=f"{cell.text!r:.40}"))
        return number, ""

    def _tare(self, row: Row, to: str) -> Decimal:
        cell = self._table.column(self._table.tare).get(row.number)
        if cell is None:
            raise UnparsableInput(Message("sheet.no_tare"))
        cell.value.derive(to, "the vehicle's mass, which is subtracted")
        return read_number(cell, self._table.mark)[0]

    def _stated(self, cell: Cell, find: Callable[[str], set[str]]) -> set[str]:
        """Return the units or currencies that a cell's number format and its heading name."""
        key = (cell.column, cell.number_format if cell.kind is Kind.NUMBER else "", find)
        if key not in self._stated_units:
            own = find(_format_text(cell)) | find(self._table.heading(cell.column))
            # A product has the unit of the figure for one package.
            self._stated_units[key] = own or find(self._table.heading(self._table.rates.get(cell.column, 0)))
        return self._stated_units[key]

    def _mass_unit(self, cell: Cell, written: str) -> str:
        if written and not words.as_mass_unit(written):
            raise UnparsableInput(Message("sheet.mass", got=f"{cell.text!r:.40}"))
        units = {words.as_mass_unit(written)} if written else self._stated(cell, words.mass_units_in)
        if not written and not units & self._notes.mass_units:
            units = units | self._notes.mass_units
        return self._only(units, Message("sheet.mass_unit"), "mass_unit", _format_text(cell))

    def _currency(self, row: Row, cell: Cell, written: str, to: str) -> str:
        # The chosen currency also stands for a sign that is not known, but not for a mistyped digit or `mln`.
        is_sign = re.fullmatch(r"[^\W\d]{2,4}\.?|[£₠-₿]", written) and not words.multiplier_in(written)
        if written and not words.as_currency(written) and not (self._mapping.amounts and is_sign):
            self._table.layout.units.setdefault("amounts", "")
            raise UnparsableInput(Message("sheet.amount", got=f"{cell.text!r:.40}"))
        found = words.currencies_in(written) | self._stated(cell, words.currencies_in)
        if own := row.cell("currency"):
            code = words.as_currency(own.text) or own.text.upper()
            if not re.fullmatch("[A-Z]{3}", code):
                raise UnparsableInput(Message("sheet.currency", path=own.value.path, got=f"{own.text!r:.40}"))
            own.value.take(to)
            found.add(code)
        if not found and (price := row.cell("unit_price")):
            found = self._stated(price, words.currencies_in)
        beside = (each.text for each in (own, row.cell("unit_price")) if each)
        spelling = " ".join((written, cell.number_format, self._table.heading(cell.column), *beside))
        found = self._notes.currency_candidates(found, spelling)
        return self._only(found, words.MEANINGS["currency"], "currency", written or _format_text(cell))

    def _unit(self, row: Row, cell: Cell, written: str, to: str) -> str:
        own = row.cell("unit")
        texts = [text for text in (written, own.text if own else "") if text]
        units = {self._names.unit(text) or self._names.eaeu_unit(text): text for text in texts}
        for code, text in units.items():
            if not code or lookup_key(text) in self._mapping.units:
                self._table.layout.units[f"units.{text:.40}"] = code
        if "" in units and not self._mapping.quantities:
            advice = Message("sheet.add_unit")
            raise UnparsableInput(Message("sheet.unknown_unit", got=f"{units['']!r:.40}", advice=advice))
        if own:
            own.value.take(to)
        sign = units.get("") or _format_text(cell)
        if not units:
            units = {self._names.unit(word): word for word in words.unit_words_in(self._table.heading(cell.column))}
        return self._only(units.keys() - {""}, Message("sheet.quantity_unit"), "unit", sign)

    def _only(self, found: set[str], what: Message, setting: str, sign: str) -> str:
        """Return the one unit that the file names. The chosen one applies where it names none or several."""
        table, key, unit = self._table, _OVERRULING[setting], self._chosen[setting]
        if self._chosen[key]:
            unit = self._chosen[key]
            if key != "masses":  # whose size shows a change
                table.evidence[key] = " ".join(sorted({*table.evidence.get(key, "").split(), *found}))
        elif len(found) == 1:
            (unit,) = found
        else:
            key, unit = setting, unit if unit in found or not found else ""
        if not found and (sign := "".join(sign.split()).strip("-")):
            # A unit that was saved for one unknown sign says nothing about another.
            table.evidence[key] = " ".join(sorted({*table.evidence.get(key, "").split(), f"sign:{sign:.20}"}))
        table.settings_used.add(key)
        table.layout.units[key] = unit if table.layout.units.get(key, unit) == unit else "*"
        if not unit:
            raise _MissingUnit(what, setting, sorted(found))
        return unit

    def _check_price(self, line: Line, to: str) -> None:
        cell, quantity, value = line.row.cell("unit_price"), line.values.get("quantity"), line.values.get("value")
        if cell is None or quantity is None or value is None:
            return
        try:
            price, _ = read_number(cell, self._table.mark)
        except UnparsableInput:
            cell.value.skip("an unreadable unit price; the item's value is taken from its own column")
            return
        cell.value.derive(to, "compared with quantity and value")
        # The price may have been rounded for display, and the value to the currency's smallest unit.
        if abs(price * quantity.amount - value.amount) > quantity.amount * Decimal("0.005") + 1:
            self._warn(line.place("value"), Message("sheet.value_differs"))

    def _total_or_extra(self, row: Row) -> None:
        is_total = row.role in (Role.TOTAL, Role.TOTAL_WITH_TARE)
        self._table.sheet.skip_row(row.number, "in a total row" if is_total else f"{row.role}, not an item")
        wrong = []
        for name in SUMMED:
            cell, column = row.own.get(name), self._sums[name]
            if cell is None or not (cell.is_broken or re.search(r"\d", cell.text)):
                continue
            try:
                number, _ = self._number(row, name, "")
            except UnparsableInput as error:
                if row.role is Role.TARE and name == "gross_mass":
                    self._fault(cell, name, FIELDS[name], error)
                elif column.is_readable:
                    self._warn(cell.value.path, Message("sheet.total_unchecked", why=error.message))
                continue
            if (scale := self._mapping.multiply.get(name, "")).isdigit():
                number *= int(scale)
            with_tare = row.role is Role.TOTAL_WITH_TARE
            if is_total and not (with_tare and name == "packages"):  # which may count the pallets
                if not column.check_total(cell, number, with_tare=with_tare and name == "gross_mass"):
                    wrong.append(name)
            elif row.role is Role.CHARGE and name == "value":
                column.extras += signed_charge(row, number)
                self._warn(cell.value.path, Message("sheet.amount_without_item"))
            elif row.role is Role.CHARGE and name == "quantity":  # which a total may count
                column.extras += number
            elif row.role is Role.TARE and name in ("gross_mass", "packages"):
                column.extras += number
                cell.value.derive(FIELDS[name], "pallets, which belong to no item")
        if wrong:
            roles = [Role.TOTAL_WITH_TARE] if wrong == ["gross_mass"] else []
            readings = row_readings(self._table, row.number, *roles, Role.ITEM, Role.SKIP)
            question = Message("sheet.ask_total", row=row.number)
            self._report.offer(Question(question, self._table.place(row.number), readings))

    def _total(self, name: str, lines: list[Line]) -> Any:
        """Return the sum of a column for the whole declaration, or None if it is not known."""
        column = self._sums[name]
        if not column.is_readable or (name == "value" and len(self._units["value"]) != 1):
            return None
        if not column.count:
            return None if column.stated is None else _converted(name, column.stated, "")
        empty = [line for line in lines if name not in line.row.cells]
        for line in empty:
            if name == "gross_mass" and not column.is_confirmed:
                message = Message("sheet.no_gross_mass")
                self._report.problem(message, FIELDS[name], line.place(name), line.row.number)
            elif name == "gross_mass":
                self._warn(line.place(name), Message("sheet.mass_above_shared"))
            elif name == "value" and not self._may_lack_value(line, lines):
                readings = row_readings(self._table, line.row.number, Role.SKIP, Role.ITEM)
                self._report.ask(Question(Message("sheet.no_value", row=line.row.number), line.place(name), readings))
            else:
                self._warn(line.place(name), Message("sheet.empty_cell"))
        # The total confirms that the other rows include this one's mass, as the first row of a mixed pallet does.
        for above, line in pairwise(lines) if name == "gross_mass" and column.is_confirmed else ():
            if name not in line.row.cells and above.values.pop(name, None) is not None:
                above.row.cells[name][0].value.derive(FIELDS[name], "shared by several items")
        if empty and not column.is_confirmed:
            return None
        tare = column.extras if name == "gross_mass" else 0  # charges, however, are not part of the value
        return _converted(name, column.sum + tare, next(iter(self._units["value"]), ""))

    def _may_lack_value(self, line: Line, lines: list[Line]) -> bool:
        """Whether the sheet or the user says that an item is free of charge, or the user gives its value."""
        row, fields = line.row, (f"items[{lines.index(line)}].value", "items[*].value")
        is_free = any(text.casefold() in FREE_OF_CHARGE for text in row.texts)
        is_given = any(each.startswith(fields) for each in self._given_fields)
        is_saved = self._mapping.saved.get(f"rows.{lookup_key(row.label)}") == Role.ITEM and not self._mapping.confirmed
        return is_free or is_given or is_saved or bool(self._table.stated_role(row.number, row.label))


def _format_text(cell: Cell) -> str:
    """Return the text that a cell's format shows beside its number."""
    literals = _FORMAT_LITERAL.findall(cell.number_format) if cell.kind is Kind.NUMBER else []
    return " ".join(map("".join, literals))


def _converted(name: str, number: Decimal, unit: str) -> Any:
    if name == "value":
        return Money(number, unit)
    if name == "quantity":
        return Quantity(number, unit, "commercial")
    return int(number) if name == "packages" else number
