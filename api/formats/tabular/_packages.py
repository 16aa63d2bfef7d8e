"""Counts the packages of each line, and judges whether a figure could be that of one package."""

from __future__ import annotations

import re
from collections.abc import Sequence
from decimal import Decimal

from comity.api._messages import Message
from comity.api.formats._questions import Reading
from comity.api.formats.tabular import _vocabulary as words
from comity.api.formats.tabular._headings import Table
from comity.api.formats.tabular._mapping import NOT_READ

# What one person lifts, and what a carton seldom exceeds or falls below.
_HEAVIEST_KG, _LIGHTEST_KG, _MOST_PIECES = 60, 1, 200
_RANGE = re.compile(r"\D{0,6}(\d{1,6})(?: ?(?:[-–—~～至]|to)+ ?\D{0,6}(\d{1,6}))?\D{0,2}")


def package_counts(table: Table) -> dict[int, Decimal]:
    """Return each row's number of packages: from its column, or else from carton numbers such as `1-50`."""
    if "packages" in table.columns:
        return table.numbers(table.columns["packages"][0])
    for column in sorted(table.headings):
        if words.numbers_packages(table.heading(column)):
            ranges = {row: _RANGE.fullmatch(cell.text) for row, cell in table.column(column).items()}
            counts = {row: int(found[2] or found[1]) - int(found[1]) + 1 for row, found in ranges.items() if found}
            return {row: Decimal(count) for row, count in counts.items() if count > 0}
    return {}


def readings_per_unit(table: Table, names: Sequence[str]) -> list[Reading]:
    """Return the readings that these figures are for one package or one piece, as far as the table counts those."""
    factors = {"packages": Message("sheet.per_package")} if table.packages else {}
    if "quantity" in table.columns and "quantity" not in names:
        factors["quantity"] = Message("sheet.per_piece")
    return [Reading(label, {f"multiply.{name}": factor for name in names}) for factor, label in factors.items()]


def reading_per_line(names: Sequence[str]) -> Reading:
    return Reading(Message("sheet.per_line"), {f"multiply.{name}": NOT_READ for name in names})


def could_be_mass_of_one(lines: list[tuple[Decimal, Decimal]]) -> bool:
    """`lines` has the mass in kilograms and the number of packages of each line that has several."""
    is_light = all(mass <= _HEAVIEST_KG for mass, _ in lines)
    return is_light or all(mass < count * _LIGHTEST_KG for mass, count in lines)


def could_be_quantity_of_one(lines: list[tuple[Decimal, Decimal]], *, has_others: bool) -> bool:
    """`has_others`: other figures of the table are, or may be, those of one package."""
    if all(quantity <= _MOST_PIECES for quantity, _ in lines):
        return has_others or any(quantity % count for quantity, count in lines)
    return any(quantity < count for quantity, count in lines)
