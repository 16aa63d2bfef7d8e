"""Finds a mass that can only be a typing error, so that its sender learns of it at once.

A guard of version 6 decides by it, so it must never change. Under earlier versions only intake and dry runs apply it.
It looks only at the new content or figures, so a record's old mistake never keeps it from being corrected.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any

from comity._contracts.declaration.comparison import declared_totals
from comity._contracts.declaration.content_payloads import CONTENT_3, IMPORT_FIGURES
from comity._contracts.declaration.content_rules import Fault
from comity._contracts.declaration.quantities import KILOGRAM, item_quantities
from comity._contracts.kernel.identifiers import MAX_MASS_G
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import PayloadError

# Quantities may be rounded up item by item, so only a clear excess is refused.
MAX_TIMES_GROSS_MASS = 2
_ROUNDING_G = 1000
_MILLIGRAMS_PER_GRAM = 1000


def mistyped_mass(kind: str, payload: Mapping[Any, Any]) -> Fault | None:
    """Return the refusal of a declaration's content or an import's figures with an impossible mass, or None."""
    if not kind.startswith("declaration."):
        return None
    with suppress(PayloadError):  # the contract rejects such a payload, and says why
        if isinstance(payload.get("content"), dict):
            CONTENT_3.check("content", payload["content"])
            return content_mass_fault(payload["content"])
        if isinstance(payload.get("figures"), dict):
            IMPORT_FIGURES.check("figures", payload["figures"])
            return import_mass_fault(payload["figures"])
    return None


def content_mass_fault(content: Mapping[str, Any]) -> Fault | None:
    gross_g = content["gross_mass_g"]
    if "goods" in content:
        item_count = len(content["goods"])
        masses = list(_item_masses("content", content["goods"]))
    else:
        item_count = content["goods_list"]["items"]
        total_mg = sum(units.get(KILOGRAM, 0) for units in declared_totals(content).values())
        masses = [("content.goods_list.quantities", total_mg // _MILLIGRAMS_PER_GRAM)]
    limit_g = MAX_TIMES_GROSS_MASS * gross_g + item_count * _ROUNDING_G
    for field, mass_g in masses:
        if mass_g > limit_g:
            detail = f"{field}: expected a mass within the gross mass of {_kg(gross_g)}, got {_kg(mass_g)}"
            return Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS, detail
    return None


def import_mass_fault(figures: Mapping[str, Any]) -> Fault | None:
    total = ("figures.goods: the net masses together", sum(map(_mass_g, figures["goods"])))
    for field, mass_g in (*_item_masses("figures", figures["goods"]), total):
        if mass_g > MAX_MASS_G:
            detail = f"{field}: expected a mass of at most {_kg(MAX_MASS_G)}, got {_kg(mass_g)}"
            return Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS, detail
    return None


def _item_masses(part: str, items: list[Mapping[str, Any]]) -> Iterator[tuple[str, int]]:
    """Yield the field and the grams of each mass among the items' quantities, and then those of all items together."""
    total_g = 0
    for number, item in enumerate(items):
        quantities = item.get("quantities", ())
        for position, quantity in enumerate(quantities):
            yield f"{part}.goods[{number}].quantities[{position}]", _mass_g({"quantities": [quantity]})
        total_g += _mass_g({"quantities": quantities})
    yield f"{part}.goods: the quantities together", total_g


def _mass_g(item: Mapping[str, Any]) -> int:
    return item_quantities(item).get(KILOGRAM, 0) // _MILLIGRAMS_PER_GRAM


def _kg(mass_g: int) -> str:
    kilograms, grams = divmod(mass_g, 1000)
    return f"{kilograms:,}.{grams:03} kg" if grams else f"{kilograms:,} kg"
