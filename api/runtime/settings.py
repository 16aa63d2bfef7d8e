"""Declares a setting of a configuration file where its value is kept: as a field of a dataclass or named tuple.

    interval_s: Annotated[int, Range(1, 86_400)] = 30
    certificate: Annotated[Path, Key("keys.certificate")]

The field's name is the key, and its type says how the value is read. A field is required unless it has a default or may
be None. `nodes.config.declared` reads and writes tables by these declarations. Limits apply only to files: a program
that constructs the class may pass any value.

A `#:` comment above a field gives its meaning in the reference (`tests/tools/reference_tables/configuration.py`).
"""

from dataclasses import dataclass
from fractions import Fraction
from typing import Annotated

LOG_LEVELS = ("debug", "info", "warning", "error")
# These two are not in the gateway's package, because a validator is installed without that package's libraries.
MAX_GATEWAY_LIMIT = 1 << 30
MAX_ATTACHMENT_LIMIT = 1 << 50  # for limits in bytes and in days


@dataclass(frozen=True, slots=True)
class Key:
    """The key, if it is not the field's name. `table.key` is in a required subtable."""

    name: str


@dataclass(frozen=True, slots=True)
class Range:
    """The inclusive limits of a number, as it is written in the file."""

    low: float
    high: float
    # Whether the file must have a whole number although the field is a float.
    whole: bool = False
    # The factor that converts the file's unit to the field's.
    unit: Fraction | int = 1


@dataclass(frozen=True, slots=True)
class OneOf:
    """The texts that are allowed."""

    choices: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Matches:
    """A regular expression for the whole text, and the words for it that follow "expected" in an error."""

    pattern: str
    expected: str


LogLevel = Annotated[str, OneOf(LOG_LEVELS)]
