"""Exact decimal numbers and units of measure, and the totals of goods items by tariff code.

A decimal number is text in one canonical form (`24.5`, never `24.50` or `2.45e1`), so that equal numbers have equal
hashes. Arithmetic uses integers of millionths: no float, and no `decimal` context that a caller could change.

Whether a unit code exists is not checked here. UN/ECE Recommendation 20 lists the codes.
"""

import re
from collections.abc import Iterable, Mapping
from decimal import Decimal
from typing import Any

from comity._contracts.kernel.identifiers import IdentifierError

DECIMALS = 6
KILOGRAM = "KGM"
HS_DIGITS = 6
DECIMAL_PATTERN = r"(?:0|[1-9][0-9]{0,17})(?:[.][0-9]{0,5}[1-9])?"
# The sum of 999 quantities, each of which may have been converted from tonnes.
TOTAL_PATTERN = r"(?:[0-9]{2}){1,3} (?:0|[1-9][0-9]{0,23})(?:[.][0-9]{0,5}[1-9])?"
UNIT_PATTERN = "[A-Z0-9]{2,3}"
_SCALE: int = 10**DECIMALS
_MILLIGRAMS = {KILOGRAM: 10**6, "TNE": 10**9, "DTN": 10**8, "GRM": 10**3}
_match_decimal = re.compile(DECIMAL_PATTERN).fullmatch
_match_total = re.compile(TOTAL_PATTERN).fullmatch
_match_unit = re.compile(UNIT_PATTERN).fullmatch

# Millionths of each unit, by tariff code and then by unit.
Totals = dict[str, dict[str, int]]


def parse_decimal(text: str) -> str:
    """Check the canonical form of a decimal number that is not negative."""
    if not _match_decimal(text):
        expected = f"a number such as 24.5: up to 18 digits and {DECIMALS} decimals, no leading or trailing zero"
        raise IdentifierError("decimal number", 1, expected, repr(text[:40]))
    return text


def parse_unit(text: str) -> str:
    """Check the form of a UN/ECE Recommendation 20 code."""
    if not _match_unit(text):
        raise IdentifierError("unit", 1, "a UN/ECE Recommendation 20 code such as KGM", repr(text[:40]))
    return text


def parse_total(text: str) -> str:
    """Check the form `100199 24500`: 2, 4 or 6 digits of a tariff code, and a quantity."""
    if not _match_total(text):
        raise IdentifierError("total", 1, "2, 4 or 6 digits, a space and a decimal number", repr(text[:40]))
    return text


def decimal_text(value: Decimal | int) -> str:
    """Return the canonical text of a number. Raise IdentifierError if it is negative, too long or too precise."""
    number = Decimal(value)
    if number.is_zero():
        return "0"
    if not number.is_finite() or abs(number.adjusted()) > 40:
        return parse_decimal(str(number))
    text = f"{number:f}"
    return parse_decimal(text.rstrip("0").rstrip(".") if "." in text else text)


def to_millionths(text: str) -> int:
    """Convert canonical decimal text to an integer number of millionths."""
    whole, _, fraction = text.partition(".")
    return int(whole) * _SCALE + int(fraction.ljust(DECIMALS, "0"))


def from_millionths(millionths: int) -> str:
    """Convert a number of millionths, not negative, to canonical decimal text."""
    whole, fraction = divmod(millionths, _SCALE)
    return f"{whole}.{fraction:0{DECIMALS}}".rstrip("0") if fraction else str(whole)


def item_quantities(item: Mapping[str, Any]) -> dict[str, int]:
    """Return an item's quantities in millionths, by unit. The first of each unit counts, and masses become kilograms.

    `mass_g` has priority over a mass among the quantities.
    """
    found = {KILOGRAM: item["mass_g"] * _MILLIGRAMS["GRM"]} if "mass_g" in item else {}
    for quantity in item.get("quantities", ()):
        unit, amount = quantity["unit"], to_millionths(quantity["amount"])
        if unit in _MILLIGRAMS:
            unit, amount = KILOGRAM, amount * _MILLIGRAMS[unit] // _SCALE
        found.setdefault(unit, amount)
    return found


def add_up(lines: Iterable[tuple[str, Mapping[str, int]]], digits: int = HS_DIGITS) -> Totals:
    """Add up quantities by the first `digits` of their tariff codes.

    A code has a total in a unit only if all of its lines have that unit: a partial sum would look like a shortfall.
    """
    totals: Totals = {}
    for code, quantities in lines:
        known = totals.get(code[:digits])
        if known is None:
            totals[code[:digits]] = dict(quantities)
        else:
            totals[code[:digits]] = {unit: known[unit] + quantities[unit] for unit in known if unit in quantities}
    return totals


def item_totals(items: Iterable[Mapping[str, Any]], digits: int = HS_DIGITS) -> Totals:
    """Add up the quantities of goods items by tariff code."""
    return add_up(((item["hs"], item_quantities(item)) for item in items), digits)
