"""Adds up a column, and checks its total rows against the items."""

from decimal import Decimal

from comity._api.documents.formats.model import plain
from comity._api.documents.formats.tabular.grid import Cell
from comity._api.messages import Message, located

_MAX_ROUNDING_SHARE = Decimal("0.001")


def _half_unit(number: Decimal) -> Decimal:
    """Return half a unit of the last digit that is written."""
    return Decimal(5).scaleb(int(number.as_tuple().exponent) - 1)


class RunningSum:
    """Receives the figures of one column from top to bottom, and knows what a total may equal at each point."""

    def __init__(self) -> None:
        self.sum = Decimal(0)
        self.count = 0
        self.extras = Decimal(0)  # charges or tare
        self._sum_at_last_total = self._totals = Decimal(0)
        self._half_unit = Decimal("0.5")

    def add_item(self, number: Decimal) -> None:
        self.sum += number
        self.count += 1
        self._half_unit = min(self._half_unit, _half_unit(number))

    def add_total(self, number: Decimal) -> None:
        self._sum_at_last_total = self.sum
        self._totals += number

    def is_grand_total(self, total: Decimal) -> bool:
        return self._equal(total, self.sum) or (bool(self.extras) and self._equal(total, self.sum + self.extras))

    def is_subtotal(self, total: Decimal) -> bool:
        return self._equal(total, self.sum - self._sum_at_last_total)

    def _equal(self, total: Decimal, expected: Decimal) -> bool:
        # CSV has the figures as displayed, so the items and the total were each rounded.
        of_items = self.count * self._half_unit if self._half_unit < Decimal("0.5") else 0
        return abs(total - expected) <= _half_unit(total) + min(of_items, total * _MAX_ROUNDING_SHARE)


class ColumnSum(RunningSum):
    """A sum that also records in the report what became of each total. `to` is the field that the sum goes into."""

    def __init__(self, to: str) -> None:
        super().__init__()
        self.to = to
        self.is_readable = True  # false once an item's figure could not be read
        self.is_confirmed = False  # a total below the last item equals the sum
        self.stated: Decimal | None = None  # the file's own total for the whole
        self._covers_all = True
        self._total_above: tuple[Cell, Decimal] | None = None

    def add_item(self, number: Decimal) -> None:
        super().add_item(number)
        self.is_confirmed = False
        if self._total_above is None:
            self.stated = None  # it was a subtotal

    def check_total(self, cell: Cell, total: Decimal, *, with_tare: bool = False) -> bool:
        """Accept a subtotal or a grand total. Record a problem and return False if the figure is neither."""
        value, is_right = cell.value, True
        if not self.is_readable:
            self.stated = total
            value.skip("a total that cannot be checked, because an item is unreadable or in doubt")
        elif not self.count:
            # With no figures of items to check it by, a later total is the whole only if it includes the earlier ones.
            self._covers_all = (
                self.stated is None or with_tare or total == self.stated or self._equal(total, self._totals)
            )
            self.stated, self._total_above = total, (cell, total)
            value.take(self.to)
        elif self.is_grand_total(total):
            self.stated, self.is_confirmed = total, True
            value.derive(self.to, "a total, which agrees with the items")
        elif self.is_subtotal(total):
            value.derive(self.to, "a total, which agrees with the items")
        elif with_tare and total > self.sum:
            self.stated, self.extras = total, total - self.sum
            value.take(self.to)
        elif self._equal(total, self.sum + self._totals):
            value.skip("a total that also adds up the totals above it")
            message = Message("sheet.total_of_totals", text=cell.text, sum=plain(self.sum))
            value.report.warn(located(value.path, message))
        else:
            self.stated, is_right = total, False
            advice = Message("sheet.correct_total", row=cell.row)
            value.fault("", Message("sheet.wrong_total", sum=plain(self.sum), got=plain(total), advice=advice))
        self.add_total(total)
        return is_right

    def finish(self) -> None:
        """After the last row: check a total that came before the column's first figure, or in a column without any."""
        if self._total_above is None:
            return
        cell, total = self._total_above
        if self.count:
            self._totals = Decimal(0)
            self.check_total(cell, total)
        elif not self._covers_all:
            self.is_readable = False
            cell.value.fault(self.to, Message("sheet.only_subtotals", sum=plain(self._totals)))
