"""How every command reads a mass (`45t`, `33066.5kg`), a duration (`90min`) and a time (`2026-11-22T14:05+05:00`).

A number without a unit is accepted only by options that have a default unit.
"""

import datetime
import re
from collections.abc import Callable, Mapping
from decimal import Decimal
from typing import Any

import click

_GRAMS = {"kg": 1_000, "t": 1_000_000}
_SECONDS = {"s": 1, "min": 60, "h": 3_600, "d": 86_400}
_match_quantity = re.compile(r"(-?[0-9]{1,15}(?:\.[0-9]{1,9})?) ?([a-z]*)").fullmatch


def _quantity(text: str, units: Mapping[str, int], implied: str = "") -> Decimal | None:
    found = _match_quantity(text.strip().lower())
    factor = units.get(found[2] or implied) if found else None
    return Decimal(found[1]) * factor if found and factor else None


def mass_g(text: str, implied: str = "") -> int:
    grams = _quantity(text, _GRAMS, implied)
    if grams is None or grams % 1:
        form = "a number of kilograms, or a mass" if implied else "a mass"
        example = "such as 75t or 24500.5kg, in whole grams and without separators"
        raise ValueError(f"expected {form} with its unit, {example}, got {text!r:.40}")
    return int(grams)


def duration_s(text: str) -> int:
    seconds = _quantity(text, _SECONDS)
    if seconds is None or seconds % 1:
        raise ValueError(f"expected a duration with s, min, h or d, such as 90min, got {text!r:.40}")
    return int(seconds)


def time_ms(text: str) -> int:
    try:
        moment = datetime.datetime.fromisoformat(text)
    except ValueError:
        moment = None
    if moment is None or moment.tzinfo is None:
        raise ValueError(f"expected a time with its zone, such as 2026-11-22T14:05+05:00, got {text!r:.40}")
    return round(moment.timestamp() * 1000)


class Quantity(click.ParamType[int]):
    """The type of an option that one of the functions above reads."""

    def __init__(self, name: str, read: Callable[[str], int]) -> None:
        self.name, self._read = name, read

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> int:
        try:
            return value if isinstance(value, int) else self._read(value)
        except ValueError as error:
            self.fail(str(error), param, ctx)


MASS_G = Quantity("mass", mass_g)
TIME_MS = Quantity("time", time_ms)


class Duration(click.ParamType[Any]):
    """A duration, converted to `unit` and checked by `number`. A plain number is in that unit already."""

    name = "duration"

    def __init__(self, number: click.ParamType[Any], unit: str = "s") -> None:
        self._number, self._unit = number, unit

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        seconds = _quantity(str(value), _SECONDS)
        amount = value if seconds is None else f"{(seconds / _SECONDS[self._unit]).normalize():f}"
        try:
            return self._number.convert(amount, param, ctx)
        except click.BadParameter as error:
            forms = f"Write a duration with s, min, h or d, such as 90min. This option counts in {self._unit}."
            self.fail(f"{error.message} {forms}", param, ctx)


def either_spelling(option: str, value: Any, former: Any) -> Any:
    """Return the value of an option, or of its earlier spelling, which has the unit in its name."""
    if value is not None and former is not None:
        raise click.UsageError(f"{option} is given in two spellings: expected it at most once")
    return former if value is None else value
