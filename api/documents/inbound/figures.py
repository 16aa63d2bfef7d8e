"""Makes the `figures` of an import declaration from the shared model: codes, quantities and values.

A statement has at most 32 KiB, so the items of a large declaration are added up by code. The comparison works on such
totals anyway.
"""

import secrets
from collections.abc import Iterator, Mapping
from decimal import ROUND_HALF_UP
from typing import Any

from comity._api.documents.attachments.envelope import Envelope, seal_envelope
from comity._api.documents.formats import model
from comity._api.documents.money import MINOR_UNIT_DIGITS, USUAL_MINOR_UNIT_DIGITS
from comity._contracts.declaration.commitments import Salts
from comity._contracts.declaration.newest import IMPORT_FIGURES, MAX_QUANTITIES
from comity._contracts.declaration.private_fields import COMMITMENTS, ENVELOPE, conceal, default_sealed_fields
from comity._contracts.declaration.procedure_marks import UNKNOWN, with_procedure
from comity._contracts.declaration.quantities import (
    HS_DIGITS,
    KILOGRAM,
    add_up,
    decimal_text,
    from_millionths,
    item_quantities,
)
from comity._contracts.kernel.identifiers import MAX_UCR_CHARS, IdentifierError
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.payloads import validate_size

Figures = dict[str, Any]

_LONGEST_REFERENCE = "0" * MAX_UCR_CHARS
_ALL_DIGITS = 14


class FiguresError(ValueError):
    """An import declaration lacks a figure that the ledger needs, or has a wrong one."""


def figures_of(declaration: model.Declaration) -> Figures:
    """Return the figures with their values still open, in as much detail as a statement has room for."""
    if not declaration.items:
        raise FiguresError("expected at least one goods item, got none")
    goods = []
    for position, item in enumerate(declaration.items, 1):
        try:
            goods.append(_item(item, declaration.country))
        except (IdentifierError, FiguresError) as error:
            raise FiguresError(f"item {position}: {error}") from error
    whole = {} if declaration.value is None else {"value": _money(declaration.value)}
    try:
        IMPORT_FIGURES.check("figures", {"goods": goods, **whole})
    except PayloadError as error:
        raise FiguresError(str(error)) from error
    for figures in _ever_shorter(goods, whole):
        if _fits_statement(figures):
            return figures
    codes = len({item["hs"][:HS_DIGITS] for item in goods})
    raise FiguresError(
        f"its {codes} different six-digit codes do not fit a statement: "
        "record its number without figures, with `comity inbound declare`"
    )


def _fits_statement(figures: Figures) -> bool:
    marked = with_procedure(figures, UNKNOWN)  # its procedure is added later, and needs room
    concealed, _ = conceal(marked, default_sealed_fields(marked), secrets.token_bytes)
    payload = {"number": _LONGEST_REFERENCE, "figures": {**concealed, ENVELOPE: bytes(32)}, "shared": True}
    try:
        validate_size("declaration.declare_import", _LONGEST_REFERENCE, payload)
    except PayloadError:
        return False
    return True


def has_values(figures: Mapping[str, Any]) -> bool:
    """Whether the figures have open values, which must be sealed before they are signed."""
    return bool(default_sealed_fields(figures))


def open_part(figures: Mapping[str, Any]) -> Figures:
    """Return what remains readable of the figures once their values are sealed."""
    goods = [{name: each for name, each in item.items() if name != "value"} for item in figures["goods"]]
    return {name: each for name, each in figures.items() if name not in ("value", COMMITMENTS, ENVELOPE)} | {
        "goods": goods
    }


def seal_figures(
    ucr: str, figures: Mapping[str, Any], keys: Mapping[str, bytes], salts: Salts = secrets.token_bytes
) -> tuple[Figures, Envelope]:
    """Replace the values with commitments, and encrypt them for each authority of `keys`."""
    concealed, openings = conceal(figures, default_sealed_fields(figures), salts)
    envelope = seal_envelope(ucr, openings, keys)
    return {**concealed, ENVELOPE: envelope.sha256}, envelope


def _money(money: model.Money) -> dict[str, Any]:
    digits = MINOR_UNIT_DIGITS.get(money.currency, USUAL_MINOR_UNIT_DIGITS)
    return {"amount": int(money.amount.scaleb(digits).to_integral_value(ROUND_HALF_UP)), "currency": money.currency}


def _item(item: model.Item, country: str) -> dict[str, Any]:
    code = item.tariff_codes.get(country) or item.hs or item.hs6
    if not code:
        raise FiguresError("expected a tariff code, got none")
    mass_g = int((item.net_mass_kg or 0) * 1000 * 2 + 1) // 2
    fields = {
        "hs": code,
        "extension": item.tariff_extensions.get(country),
        "mass_g": mass_g,
        "quantities": [
            {"amount": decimal_text(each.amount), "unit": each.unit} | ({"kind": each.kind} if each.kind else {})
            for each in item.quantities
        ],
        "value": item.value and _money(item.value),
    }
    return {name: each for name, each in fields.items() if each}


def _ever_shorter(goods: list[dict[str, Any]], whole: Figures) -> Iterator[Figures]:
    """Yield the figures item by item, then by national code, by six digits, and at last with one value for all."""
    yield {"goods": goods, **whole}
    yield {"goods": _merged(goods, _ALL_DIGITS), **whole}
    merged = _merged(goods, HS_DIGITS)
    yield {"goods": merged, **whole}
    if not whole:
        totals = add_up(("", _amounts(item)) for item in goods)[""]
        whole = next(({"value": {"amount": amount, "currency": name}} for name, amount in totals.items()), {})
    if whole or not any("value" in item for item in goods):  # values in several currencies have no total
        yield {**open_part({"goods": merged}), **whole}


def _amounts(item: Mapping[str, Any]) -> dict[str, int]:
    return {item["value"]["currency"]: item["value"]["amount"]} if "value" in item else {}


def _merged(goods: list[dict[str, Any]], digits: int) -> list[dict[str, Any]]:
    """Add up the items that have the same first digits and the same currency."""
    groups: dict[tuple[str, ...], list[dict[str, Any]]] = {}
    for item in goods:
        groups.setdefault((item["hs"][:digits], *_amounts(item)), []).append(item)
    merged = []
    for (code, *currencies), items in groups.items():
        line: dict[str, Any] = {"hs": code}
        totals = add_up(("", item_quantities(item)) for item in items)[""]
        if totals.get(KILOGRAM) and totals[KILOGRAM] % 1000 == 0:
            line["mass_g"] = totals.pop(KILOGRAM) // 1000
        if totals:
            quantities = [{"amount": from_millionths(amount), "unit": unit} for unit, amount in totals.items()]
            line["quantities"] = quantities[:MAX_QUANTITIES]
        for currency in currencies:
            line["value"] = {"amount": sum(item["value"]["amount"] for item in items), "currency": currency}
        merged.append(line)
    return merged
