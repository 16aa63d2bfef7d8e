"""Finds figures of one declaration that contradict each other. Nothing is corrected: either may be wrong.

Figures agree if rounding explains their difference.
"""

from collections.abc import Iterator, Sequence
from decimal import Decimal

from comity._api.documents.formats.model import Declaration, Item, Money, plain
from comity._api.documents.formats.units import KILOGRAMS
from comity._api.messages import Message

_SHOWN_ITEMS = 10
# Prices and masses lose their trailing zeros, so 5 stands for 5.00 and not for anything from 4.5 to 5.5.
_COARSEST_PART = -2
# Tonnes for kilograms make a factor of a thousand, and hardly any packing weighs a hundred times its goods.
_PLAUSIBLE_GROSS_PER_NET = 100


def contradictions(declaration: Declaration) -> list[Message]:
    """Return a warning for each total that is not the sum of the items, and for items that contradict themselves."""
    of_items = [each for number, item in enumerate(declaration.items, 1) for each in _in_item(item, number)]
    if len(of_items) > _SHOWN_ITEMS:
        of_items[_SHOWN_ITEMS:] = [Message("import.more_contradictions", n=len(of_items) - _SHOWN_ITEMS)]
    return [*_in_totals(declaration), *_in_units(declaration), *of_items]


def _in_totals(declaration: Declaration) -> Iterator[Message]:
    items = declaration.items
    yield from _sum(Message("import.total_net"), declaration.net_mass_kg, [item.net_mass_kg for item in items])
    yield from _sum(Message("import.total_gross"), declaration.gross_mass_kg, [item.gross_mass_kg for item in items])
    yield from _sum(Message("import.total_packages"), declaration.packages, [item.packages for item in items])
    yield from _money_sum(Message("import.total_value"), declaration.value, [item.value for item in items])
    customs_values = [item.valuation.customs_value for item in items]
    yield from _money_sum(Message("import.total_customs_value"), declaration.valuation.customs_value, customs_values)


def _in_units(declaration: Declaration) -> Iterator[Message]:
    """Warn of a net mass that is far too small, because certificates and quotas are written off by it."""
    masses = [_net_mass_kg(item) for item in declaration.items]
    net_kg = sum(masses, Decimal(0))
    gross_kg = declaration.gross_mass_kg
    if net_kg and all(masses) and gross_kg is not None and gross_kg > _PLAUSIBLE_GROSS_PER_NET * net_kg:
        yield Message("import.gross_far_above_net", gross=plain(gross_kg), net=plain(net_kg))


def _net_mass_kg(item: Item) -> Decimal:
    """Return an item's net mass, or else its largest quantity that is a mass, or zero."""
    quantities = (each.amount * KILOGRAMS[each.unit] for each in item.quantities if each.unit in KILOGRAMS)
    return item.net_mass_kg or max(quantities, default=Decimal(0))


def _money_sum(what: Message, total: Money | None, parts: Sequence[Money | None]) -> Iterator[Message]:
    if total is None:
        return
    currencies = {each.currency for each in parts if each is not None}
    if currencies - {total.currency}:
        yield Message("import.total_currency", what=what, stated=total.currency, items=tuple(sorted(currencies)))
    amounts = [each.amount if each is not None and each.currency == total.currency else None for each in parts]
    yield from _sum(what, total.amount, amounts, f" {total.currency}")


def _sum(
    what: Message, total: Decimal | int | None, parts: Sequence[Decimal | int | None], unit: str = ""
) -> Iterator[Message]:
    """If some items lack the figure, only a sum above the total is a contradiction."""
    known = [each for each in parts if each is not None]
    if total is None or not known:
        return
    stated, added = Decimal(total), Decimal(sum(known))
    tolerance = Decimal(0) if isinstance(total, int) else _rounding(total, 0) + sum(map(_rounding, map(Decimal, known)))
    if added - stated > tolerance or (len(known) == len(parts) and stated - added > tolerance):
        yield Message("import.total_differs", what=what, stated=plain(stated) + unit, sum=plain(added) + unit)


def _in_item(item: Item, number: int) -> Iterator[Message]:
    price, value = item.valuation.unit_price, item.value
    sold = next((each.amount for each in item.quantities if each.kind == "commercial"), None)
    if price and price.per_unit is not None and value and sold is not None:
        product = sold * price.per_unit
        if abs(product - value.amount) > sold * _rounding(price.per_unit) + _rounding(value.amount, 0):
            yield Message(
                "import.price_differs",
                item=number,
                product=f"{plain(sold)} × {plain(price.per_unit)} = {plain(product)}",
                stated=f"{plain(value.amount)} {value.currency}",
            )
    # A quantity of no kind is an additional one, which may count something else than the whole goods.
    for quantity in (each for each in item.quantities if each.kind and each.unit in KILOGRAMS):
        factor, net = KILOGRAMS[quantity.unit], item.net_mass_kg
        if net and abs(quantity.amount * factor - net) > _rounding(quantity.amount) * factor + _rounding(net, 0):
            stated = f"{plain(quantity.amount)} {quantity.unit}"
            yield Message("import.mass_differs", item=number, stated=stated, net=plain(net))


def _rounding(number: Decimal, coarsest: int = _COARSEST_PART) -> Decimal:
    """Return half a unit of the last decimal place. A content has no trailing zeros, so they say nothing."""
    return Decimal("0.5").scaleb(min(int(number.normalize().as_tuple().exponent), coarsest))
