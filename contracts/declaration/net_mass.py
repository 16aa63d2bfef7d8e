"""The net mass of a content by tariff code, for trade statistics. Items of version 3 need not state one."""

from collections.abc import Mapping
from typing import Any

from comity._contracts.declaration.comparison import declared_totals
from comity._contracts.declaration.quantities import KILOGRAM, item_quantities
from comity._contracts.declaration.record import Content

_MILLIGRAMS_PER_GRAM = 1000


def net_masses(content: Content, digits: int, several: str) -> dict[str, int]:
    """Return grams by the first `digits` of each code. What cannot be assigned to one code is under `several`.

    An item without a net mass counts with a mass among its quantities. Items without either share what is left of the
    whole's net mass, or count as 0: a gross mass is never reported as net.
    """
    return _net_masses(content, digits, several)[0]


def states_net_mass(content: Content) -> bool:
    """Return whether `net_masses` covers every item, so that its sum is the net mass of the whole."""
    return _net_masses(content, 0, "")[1]


def _net_masses(content: Content, digits: int, several: str) -> tuple[dict[str, int], bool]:
    payload = {} if content.extended is None else content.payload()
    if content.listed is not None:  # its items are beside the ledger: only their mass together is known here
        codes = {hs[:digits] for hs in content.listed.hs}
        mass_g = payload.get("net_mass_g") or max(content.listed.mass_g, _listed_quantities_g(payload))
        return {codes.pop() if len(codes) == 1 else several: mass_g}, mass_g > 0
    by_item = [goods.mass_g for goods in content.goods]
    if not all(by_item):
        derived = [item_quantities(item).get(KILOGRAM, 0) // _MILLIGRAMS_PER_GRAM for item in payload["goods"]]
        # The contract does not check quantities against the gross mass.
        by_item = derived if sum(derived) <= content.gross_mass_g else by_item
    masses: dict[str, int] = {}
    for goods, mass_g in zip(content.goods, by_item, strict=True):
        masses[goods.hs[:digits]] = masses.get(goods.hs[:digits], 0) + mass_g
    unknown = {goods.hs[:digits] for goods, mass_g in zip(content.goods, by_item, strict=True) if not mass_g}
    rest_g = payload.get("net_mass_g", 0) - sum(by_item)
    if unknown and rest_g > 0:
        code = unknown.pop() if len(unknown) == 1 else several
        masses[code] = masses.get(code, 0) + rest_g
    return masses, not unknown or rest_g > 0


def _listed_quantities_g(payload: Mapping[str, Any]) -> int:
    if not payload:
        return 0
    mass_g = sum(units.get(KILOGRAM, 0) for units in declared_totals(payload).values()) // _MILLIGRAMS_PER_GRAM
    return mass_g if mass_g <= payload["gross_mass_g"] else 0
