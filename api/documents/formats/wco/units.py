"""Converts masses and amounts of WCO documents to the ledger's units: whole grams and exact decimals, no floats."""

import re

from comity._api.documents.money import MINOR_UNIT_DIGITS, USUAL_MINOR_UNIT_DIGITS
from comity._api.messages import Message

# UN/ECE Recommendation 20 codes of mass, in grams. The profile's default unit is `KGM`.
GRAMS = {"GRM": 1, "KGM": 1_000, "TNE": 1_000_000}
DEFAULT_UNIT = "KGM"
MAX_INTEGER_DIGITS = 16
MAX_FRACTION_DIGITS = 6

_match_decimal = re.compile(r"([0-9]{1,16})(?:\.([0-9]{1,6}))?", re.ASCII).fullmatch
_match_integer = re.compile(r"[0-9]{1,9}", re.ASCII).fullmatch
_match_currency = re.compile(r"[A-Z]{3}", re.ASCII).fullmatch


class MeasureError(ValueError):
    """A mass, count or amount is invalid. The message gives the expected and the actual value."""


def mass_g(text: str, unit: str | None) -> int:
    """Convert a mass to grams exactly. Raises MeasureError if it is invalid or not a whole number of grams."""
    factor = GRAMS.get(unit or DEFAULT_UNIT)
    if factor is None:
        raise MeasureError(Message("wco.mass_unit", choices=", ".join(GRAMS), got=f"{unit!r:.40}"))
    whole, fraction = _decimal(text, "mass")
    grams, rest = divmod(int(whole + fraction) * factor, int("1" + "0" * len(fraction)))
    if rest:
        raise MeasureError(Message("wco.whole_grams", got=text, unit=unit or DEFAULT_UNIT))
    return grams


def count(text: str) -> int:
    """Parse a count, which may have a fraction of zeros, such as "12.00"."""
    whole, _, fraction = text.partition(".")
    if not _match_integer(whole) or fraction.strip("0") or (fraction and not _match_decimal(text)):
        raise MeasureError(Message("wco.count", got=f"{text!r:.40}"))
    return int(whole)


def amount(text: str, currency: str | None) -> dict[str, int | str]:
    """Convert an amount of money exactly to the smallest unit of its currency."""
    if currency is None or not _match_currency(currency):
        raise MeasureError(Message("wco.currency", got=f"{currency!r:.40}"))
    whole, fraction = _decimal(text, "amount")
    digits = MINOR_UNIT_DIGITS.get(currency, USUAL_MINOR_UNIT_DIGITS)
    if fraction[digits:].strip("0"):
        raise MeasureError(Message("wco.amount_digits", limit=digits, currency=currency, got=text))
    return {"amount": int(whole + fraction[:digits].ljust(digits, "0")), "currency": currency}


def _decimal(text: str, what: str) -> tuple[str, str]:
    match = _match_decimal(text)
    if match is None:
        raise MeasureError(
            Message(
                "wco.decimal", what=what, whole=MAX_INTEGER_DIGITS, fraction=MAX_FRACTION_DIGITS, got=f"{text!r:.40}"
            )
        )
    return match[1], match[2] or ""
