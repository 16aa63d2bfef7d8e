"""Control totals: what a declarant is about to sign, beside the sum of its items and what the file itself states.

They are computed from the payload, so they are the same for every format and include the user's corrections.
"""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from comity._api.documents.formats.model import Declaration, Money, plain
from comity._api.documents.money import MINOR_UNIT_DIGITS, USUAL_MINOR_UNIT_DIGITS

# A total's field in the content, and in an item.
_FIELDS = {
    "packages": ("packages", "packages"),
    "net_mass": ("net_mass_g", "mass_g"),
    "gross_mass": ("gross_mass_g", "gross_mass_g"),
    "value": ("value", "value"),
}


@dataclass(frozen=True, slots=True)
class ControlTotal:
    """Each figure is a text with its unit, such as `610 kg`, or is empty if there is none.

    A sum says how many items it covers if some lack the figure: `610 kg (2/3)`.
    """

    name: str
    declared: str
    sum_of_items: str = ""
    stated: str = ""


def figure_text(figure: Money | Decimal | int, unit: str = "") -> str:
    amount, unit = (figure.amount, figure.currency) if isinstance(figure, Money) else (Decimal(figure), unit)
    return f"{plain(round(amount, 6) if amount.adjusted() < 20 else amount)} {unit}".strip()


def stated_totals(declaration: Declaration) -> dict[str, str]:
    """Return the totals in the head of a declaration."""
    figures = {
        "packages": (declaration.packages, ""),
        "net_mass": (declaration.net_mass_kg, "kg"),
        "gross_mass": (declaration.gross_mass_kg, "kg"),
        "value": (declaration.value, ""),
    }
    return {name: figure_text(figure, unit) for name, (figure, unit) in figures.items() if figure is not None}


def control_totals(content: object, stated: Mapping[str, str] | None) -> tuple[ControlTotal, ...]:
    """Return the totals of a content. It may be incomplete or wrong, because it is shown with its problems.

    `stated` is None if the content's own totals are those of the file.
    """
    if not isinstance(content, dict) or not isinstance(content.get("goods"), list):
        return ()
    goods = [item for item in content["goods"] if isinstance(item, dict)]
    totals = [
        ControlTotal(
            "items",
            str(len(goods)),
        )
    ]
    for name, (field, item_field) in _FIELDS.items():
        figures = [item[item_field] for item in goods if item.get(item_field) is not None]
        of_items = _sum(name, figures)
        if of_items and len(figures) < len(goods):
            of_items += f" ({len(figures)}/{len(goods)})"
        declared = _sum(name, [content.get(field)])
        totals.append(ControlTotal(name, declared, of_items, declared if stated is None else stated.get(name, "")))
    return (*totals, ControlTotal("quantity", "", _quantities(goods), (stated or {}).get("quantity", "")))


def _quantities(goods: list[dict[str, Any]]) -> str:
    """Add up the first quantity of each item, by unit."""
    sums: dict[str, Decimal] = {}
    count = 0
    for item in goods:
        with suppress(LookupError, TypeError, ArithmeticError, ValueError):
            amount, unit = Decimal(item["quantities"][0]["amount"]), str(item["quantities"][0]["unit"])
            if amount.is_finite():
                sums[unit], count = sums.get(unit, Decimal(0)) + amount, count + 1
    text = " + ".join(figure_text(amount, unit) for unit, amount in sorted(sums.items()))
    return f"{text} ({count}/{len(goods)})" if 0 < count < len(goods) else text


def item_lines(content: object) -> list[tuple[str, ...]]:
    """Return the tariff code, quantity, gross mass, value and name of each item, to show."""
    goods = content.get("goods") if isinstance(content, dict) else None
    return [
        (
            str(item.get("hs", "")),
            _quantities([item]),
            _sum("gross_mass", [item.get("gross_mass_g")]),
            _sum("value", [item.get("value")]),
            " | ".join(str(item[name]) for name in ("description", "specification") if name in item),
        )
        for item in (goods if isinstance(goods, list) else ())
        if isinstance(item, dict)
    ]


def _sum(name: str, figures: list[Any]) -> str:
    sums: dict[str, Decimal] = {}
    for figure in figures:
        amount, unit, digits = figure, *(("kg", 3) if name.endswith("mass") else ("", 0))
        if isinstance(figure, dict):
            amount, unit = figure.get("amount"), str(figure.get("currency", ""))
            digits = MINOR_UNIT_DIGITS.get(unit, USUAL_MINOR_UNIT_DIGITS)
        if isinstance(amount, int):
            sums[unit] = sums.get(unit, Decimal(0)) + Decimal(amount).scaleb(-digits)
    return " + ".join(figure_text(amount, unit) for unit, amount in sorted(sums.items()))
