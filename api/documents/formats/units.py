"""Converts quantities between the units of UN/ECE Recommendation 20 that differ only by a fixed factor."""

from decimal import Decimal

from comity._api.documents.formats.codes import CodeTable
from comity._api.documents.formats.model import Item

KILOGRAMS = {"KGM": Decimal(1), "TNE": Decimal(1000), "DTN": Decimal(100), "GRM": Decimal("0.001")}


def amount_in(code: str, units: CodeTable, item: Item) -> Decimal | None:
    """Return how much of an item there is in a national unit, if its net mass or its quantities say so."""
    unit = units.to_standard(code)
    if unit in KILOGRAMS and item.net_mass_kg is not None:
        return item.net_mass_kg / KILOGRAMS[unit]
    amounts = {
        each.amount for each in item.quantities if unit and units.to_standard(units.to_national(each.unit)) == unit
    }
    return amounts.pop() if len(amounts) == 1 else None
