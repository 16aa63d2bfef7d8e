"""Compares an export with its import declarations, and says what could not be compared.

`contracts.declaration.comparison` finds the differences. It is silent where a figure is sealed, missing, or in
another unit or currency, and silence must not look like agreement. Currencies are shown side by side, never converted.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass
from decimal import Decimal
from typing import Any

from comity._api.documents.money import MINOR_UNIT_DIGITS, USUAL_MINOR_UNIT_DIGITS
from comity._contracts.declaration.additions import CANCELLED
from comity._contracts.declaration.comparison import Difference, compare, declared_totals, six_digit_codes
from comity._contracts.declaration.import_procedures import counted_procedures
from comity._contracts.declaration.private_fields import COMMITMENTS
from comity._contracts.declaration.procedure_marks import FROM_STORAGE, RELEASE, STORAGE, procedure_in
from comity._contracts.declaration.quantities import HS_DIGITS, add_up, from_millionths, item_totals

_Declared = Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class ImportSide:
    """One import declaration. `figures` are opened where possible; otherwise `sealed_because` says why not."""

    number: str
    state: str
    figures: _Declared | None
    sealed_because: str = ""
    may_have_refused_goods: bool = False


@dataclass(frozen=True, slots=True)
class UncomparedItem:
    """Something that could not be compared. `exported` and `imported` show what each side has, if that helps.

    `reason` is `no_import`, `no_figures`, `other_procedure`, `sealed`, `not_stated`, `other_unit` or `other_currency`.
    """

    field: str
    reason: str
    detail: str
    hs: str = ""
    exported: str | None = None
    imported: str | None = None


def comparison_report(
    ucr: str, version: int, export: _Declared, imports: Sequence[ImportSide], export_sealed_because: str = ""
) -> dict[str, Any]:
    """Return the comparison as JSON data. `result` is `different`, `incomplete` or `equal`.

    `export` is the content in the form of a payload, opened where possible. Values are in whole units of a currency.
    """
    in_force = [each for each in imports if each.state != CANCELLED]
    counted = counted_procedures(each.figures for each in in_force if not each.may_have_refused_goods)
    current = [each for each in in_force if procedure_in(each.figures) in counted and not each.may_have_refused_goods]
    figures = [each.figures for each in current if each.figures is not None]
    gaps = [
        UncomparedItem(
            "all", "no_figures", f"{each.number} is recorded without figures, so the imported totals leave it out"
        )
        for each in current
        if each.figures is None
    ]
    gaps += [
        UncomparedItem("all", "other_procedure", f"{each.number} imports no further goods, so the totals leave it out")
        for each in in_force
        if each not in current and procedure_in(each.figures) not in (STORAGE, FROM_STORAGE)
    ]
    compared_codes = {code for each in figures for code in _six_digit_codes(each)}
    gaps += [
        UncomparedItem("all", "other_procedure", f"{each.number} is left out as stored goods, but has other codes")
        for each in in_force
        if procedure_in(each.figures) in (STORAGE, FROM_STORAGE) and _six_digit_codes(each.figures) - compared_codes
    ]
    if not in_force:
        gaps.append(UncomparedItem("all", "no_import", "no import declaration is recorded"))
    if figures:
        gaps += _quantity_gaps(export, figures)
        sealed = [("the export", export_sealed_because)] if has_sealed_values(export) else []
        sealed += [(each.number, each.sealed_because) for each in current if has_sealed_values(each.figures or {})]
        gaps += [
            UncomparedItem("value", "sealed", f"the values of {whose} are sealed" + (f": {why}" if why else ""))
            for whose, why in sealed
        ]
        if not sealed:
            gaps += _value_gaps(export, figures)
    differences = [_difference_view(each) for each in compare(export, figures)]
    return {
        "subject": ucr,
        "version": version,
        "result": "different" if differences else "incomplete" if gaps else "equal",
        "imports": [_import_view(each) for each in imports],
        "differences": differences,
        "not_compared": [asdict(each) for each in gaps],
    }


def _six_digit_codes(figures: _Declared | None) -> set[str]:
    return {item["hs"][:6] for item in (figures or {}).get("goods", ())}


def _import_view(side: ImportSide) -> dict[str, str]:
    procedure = procedure_in(side.figures)
    return {"number": side.number, "state": side.state} | ({} if procedure == RELEASE else {"procedure": procedure})


def has_sealed_values(declared: _Declared) -> bool:
    """Whether a content, or the figures of an import, has a value only as a commitment."""
    names = (
        *(each["name"] for each in declared.get(COMMITMENTS, ())),
        *declared.get("goods_list", {}).get("sealed", ()),
    )
    return any(name.rpartition("/")[2] == "value" for name in names)


def _amount(minor_units: int | str, currency: str) -> str:
    return f"{Decimal(minor_units).scaleb(-MINOR_UNIT_DIGITS.get(currency, USUAL_MINOR_UNIT_DIGITS)):f}"


def _difference_view(difference: Difference) -> dict[str, Any]:
    view = asdict(difference)
    if difference.field == "value":
        view |= {side: _amount(view[side], view["unit"]) for side in ("exported", "imported")}
    return view


def _quantity_gaps(export: _Declared, figures: Sequence[_Declared]) -> Iterator[UncomparedItem]:
    items = [item for each in figures for item in each["goods"]]
    exported = declared_totals(export)
    digits = min(map(len, exported), default=HS_DIGITS)
    imported = item_totals(items, digits)
    for hs in sorted({code[:digits] for code in six_digit_codes(export)} & imported.keys()):
        ours, theirs = exported.get(hs, {}), imported[hs]
        if ours.keys() & theirs.keys():
            continue
        shown = [" and ".join(f"{from_millionths(n)} {unit}" for unit, n in side.items()) for side in (ours, theirs)]
        if ours and theirs:
            yield UncomparedItem("quantity", "other_unit", "the two sides have no unit in common", hs, *shown)
        else:
            detail = f"the {'import' if ours else 'export'} states no quantity for all items of this code"
            yield UncomparedItem("quantity", "not_stated", detail, hs, shown[0] or None, shown[1] or None)


def _value_gaps(export: _Declared, figures: Sequence[_Declared]) -> Iterator[UncomparedItem]:
    ours, theirs = value_totals([export]), value_totals(figures)
    if ours is not None and theirs is not None and len(ours) == 1 and ours.keys() == theirs.keys():
        return
    by_code = [
        add_up((item["hs"], _currencies(item)) for each in side for item in each.get("goods", ()))
        for side in ([export], figures)
    ]
    shared = by_code[0].keys() & by_code[1].keys()
    if shared and all(by_code[0][hs].keys() & by_code[1][hs].keys() for hs in shared):
        return
    shown = [
        " and ".join(f"{_amount(amount, currency)} {currency}" for currency, amount in sorted(side.items()))
        if side
        else None
        for side in (ours, theirs)
    ]
    if ours is None or theirs is None:
        detail = f"the {'export' if ours is None else 'import'} states no value for some or all of its goods"
        yield UncomparedItem("value", "not_stated", detail, "", *shown)
    else:
        yield UncomparedItem("value", "other_currency", "the currencies differ, and are not converted", "", *shown)


def _currencies(holder: _Declared) -> dict[str, int]:
    return {holder["value"]["currency"]: holder["value"]["amount"]} if "value" in holder else {}


def value_totals(declarations: Sequence[_Declared]) -> Counter[str] | None:
    """Return the total value by currency, or None if a part of the goods has no value."""
    totals: Counter[str] = Counter()
    for declared in declarations:
        holders = [declared] if "value" in declared else declared.get("goods", [declared])
        if not all("value" in each for each in holders):
            return None
        for each in holders:
            totals.update(_currencies(each))
    return totals
