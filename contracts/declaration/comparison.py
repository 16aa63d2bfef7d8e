"""Compares the import declarations of some goods with their export declaration. Pure functions.

The contract's view passes what is open on the ledger. A holder of the envelope keys passes the revealed contents, and
gets the differences in sealed values too. Differences are computed on reading, so the comparison can improve without a
new contract version. Currencies are not converted, because no rate is agreed.

## The importing side

Once the home authority has accepted the export, the other side records each of its import declarations beside it, under
its own number. That changes neither the export, nor its recognition, nor a movement.

The record's `differences` compare the export with all its imports together. Everybody who may see the declaration sees
them, and neither side's figure replaces the other's.

| difference | meaning |
| --- | --- |
| `not_exported`, `not_imported` | only one side has this six-digit code |
| `excess`, `short` | the imports add up to more, or less, than the export, in one unit or one currency |

One export often becomes several imports, so `short` and `not_imported` are normal until the last is recorded. Values
also differ if only one side includes the freight. The comparison converts masses, but no other units or currencies, and
skips a figure that only one side states. Sealed values are compared only by somebody who has an envelope key.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from comity._contracts.declaration.quantities import (
    HS_DIGITS,
    KILOGRAM,
    Totals,
    add_up,
    from_millionths,
    item_quantities,
    item_totals,
    to_millionths,
)

_Declared = Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class Difference:
    """One figure on which the two sides differ.

    `field` is `code`, `quantity` or `value`. `kind` is `not_exported` or `not_imported` for a code, else `excess` or
    `short`, from the importing side's point of view. `hs` is empty for the whole declaration. `unit` is a unit code, or
    a currency; a value is in the currency's smallest unit. Figures are decimal text, and None for a code.
    """

    field: str
    kind: str
    hs: str
    unit: str | None = None
    exported: str | None = None
    imported: str | None = None


def compare(export: _Declared, imports: Iterable[_Declared]) -> list[Difference]:
    """Return the differences between a content and the `figures` of its import declarations, added together.

    Both have the form of payloads, and the content may have a goods list's summary in place of its items.
    """
    figures = list(imports)
    items = [item for each in figures for item in each["goods"]]
    if not items:
        return []
    exported_codes, imported_codes = six_digit_codes(export), {item["hs"][:HS_DIGITS] for item in items}
    found = [Difference("code", "not_exported", hs) for hs in sorted(imported_codes - exported_codes)]
    found += [Difference("code", "not_imported", hs) for hs in sorted(exported_codes - imported_codes)]
    exported = declared_totals(export)
    digits = min(map(len, exported), default=HS_DIGITS)
    imported = item_totals(items, digits)
    for hs, unit, ours, theirs in _unequal(exported, imported):
        found.append(_difference("quantity", hs, unit, from_millionths(ours), from_millionths(theirs), theirs > ours))
    if not all(KILOGRAM in exported.get(hs[:digits], ()) for hs in exported_codes):
        for hs, unit, ours, theirs in _unequal(_net_mass(export), item_totals(items, 0)):
            figure = (from_millionths(ours), from_millionths(theirs))
            found.append(_difference("quantity", hs, unit, *figure, theirs > ours))
    for hs, currency, ours, theirs in _unequal(_values([export]), _values(figures)):
        found.append(_difference("value", hs, currency, str(ours), str(theirs), theirs > ours))
    return found


def six_digit_codes(content: _Declared) -> set[str]:
    """Return the six-digit codes of a content's goods, whether it has the items or a goods list's summary."""
    summary = content.get("goods_list")
    if summary is None:
        return {item["hs"][:HS_DIGITS] for item in content["goods"]}
    national = (code for entry in summary.get("tariff_codes", ()) for code in entry["codes"])
    return {code[:HS_DIGITS] for code in (*summary.get("hs", ()), *national)}


def declared_totals(content: _Declared) -> Totals:
    """Return a content's quantities by code and unit. A large goods list has them by four or two digits."""
    summary = content.get("goods_list")
    if summary is None:
        return item_totals(content["goods"])
    totals: Totals = {}
    for entry in summary.get("quantities", ()):
        for total in entry["totals"]:
            hs, _, amount = total.partition(" ")
            totals.setdefault(hs, {})[entry["unit"]] = to_millionths(amount)
    return totals


def _net_mass(content: _Declared) -> Totals:
    """Return the net mass of the whole, if the content states it."""
    mass_g, summary = content.get("net_mass_g"), content.get("goods_list", {})
    # The summary of a version 2 list has no quantities, but its mass covers every item.
    if mass_g is None and "quantities" not in summary:
        mass_g = summary.get("mass_g")
    return {} if mass_g is None else {"": item_quantities({"mass_g": mass_g})}


def _values(declarations: Sequence[_Declared]) -> Totals:
    """Return the values by code and currency, and under the empty code those of the whole."""
    by_code = add_up((item["hs"], _money(item)) for each in declarations for item in each.get("goods", ()))
    return by_code | add_up(("", _whole_value(each)) for each in declarations)


def _whole_value(declared: _Declared) -> dict[str, int]:
    return _money(declared) or add_up(("", _money(item)) for item in declared.get("goods", ())).get("", {})


def _money(holder: _Declared) -> dict[str, int]:
    value = holder.get("value")
    return {} if value is None else {value["currency"]: value["amount"]}


def _unequal(exported: Totals, imported: Totals) -> Iterator[tuple[str, str, int, int]]:
    for hs in sorted(exported.keys() & imported.keys()):
        for unit in sorted(exported[hs].keys() & imported[hs].keys()):
            if exported[hs][unit] != imported[hs][unit]:
                yield hs, unit, exported[hs][unit], imported[hs][unit]


def _difference(field: str, hs: str, unit: str, exported: str, imported: str, excess: bool) -> Difference:
    return Difference(field, "excess" if excess else "short", hs, unit, exported, imported)
