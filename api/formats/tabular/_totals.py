"""Adds up a column, and checks its total rows against the items."""

from __future__ import annotations

from decimal import Decimal

from comity.api._messages import Message, located
from comity.api.formats.model import plain
from comity.api.formats.tabular._grid import Cell

_MAX_ROUNDING_SHARE = Decimal("0.001")


def _half_unit(number: Decimal) -> Decimal:
    """Return half a unit of the last digit that is written."""
    return Decimal(5).scaleb(int(number.as_tuple().exponent) - 1)


class ColumnSum:
    """Receives the figures of one column from top to bottom. `to` is the field that the sum goes into."""

    def __init__(self, to: str) -> None:
        self.to = to
        self.sum = Decimal(0)
        self.count = 0
        self.is_readable = True  # false once an item's figure could not be read
        self.is_confirmed = False  # a total below the last item equals the sum
        self.stated: Decimal | None = None  # a total of a column in which no item has a figure
        self._stated_in: Cell | None = None
        self._sum_at_last_total = Decimal(0)
        self._totals = self._charges = Decimal(0)
        self._half_unit = Decimal("0.5")

    def add_item(self, number: Decimal) -> None:
        self.sum += number
        self.count += 1
        self.is_confirmed = False
        self._half_unit = min(self._half_unit, _half_unit(number))

    def add_charge(self, number: Decimal) -> None:
        self._charges += number

    def check_total(self, cell: Cell, total: Decimal) -> None:
        """Accept a subtotal or a grand total. Record a problem if the figure is neither."""
        value = cell.value
        since_last_total, earlier_totals = self.sum - self._sum_at_last_total, self._totals
        self._sum_at_last_total, self._totals = self.sum, self._totals + total
        if not self.is_readable:
            value.skip("a total that cannot be checked, because an item's figure is unreadable")
        elif not self.count:
            self.stated, self._stated_in = total, cell
            value.take(self.to)
        elif any(self._equal(total, each) for each in (self.sum, since_last_total, self.sum + self._charges)):
            self.is_confirmed = self.is_confirmed or self._equal(total, self.sum)
            value.derive(self.to, "a total, which agrees with the items")
        elif self._equal(total, self.sum + earlier_totals):
            value.skip("a total that also adds up the totals above it")
            message = Message("sheet.total_of_totals", text=cell.text, sum=plain(self.sum))
            value.report.warn(located(value.path, message))
        else:
            advice = Message("sheet.correct_total", row=cell.row)
            value.fault("", Message("sheet.wrong_total", sum=plain(self.sum), got=plain(total), advice=advice))

    def check_total_above(self) -> None:
        """After the last row: check a total that came before the first figure of the column."""
        if self.count and self._stated_in is not None and self.stated is not None:
            self._totals = Decimal(0)
            self.check_total(self._stated_in, self.stated)

    def _equal(self, total: Decimal, expected: Decimal) -> bool:
        # CSV has the figures as displayed, so the items and the total were each rounded.
        of_items = self.count * self._half_unit if self._half_unit < Decimal("0.5") else 0
        return abs(total - expected) <= _half_unit(total) + min(of_items, total * _MAX_ROUNDING_SHARE)
