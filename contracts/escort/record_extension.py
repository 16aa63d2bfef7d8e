"""The part of a movement's record that only version 3 of `escort` has, and only for some movements.

Promises: each record has exactly one form. The part is at the end of the record, and only if there is something in it.
It is an array of numbers and values in the order of the fields; empty fields are left out. Later versions add fields at
the end, and these keep their places.
"""

from __future__ import annotations

from dataclasses import dataclass, fields
from functools import lru_cache
from operator import attrgetter
from typing import Any

from comity.contracts.kernel.fast_replace import amender
from comity.ledger.cbor import encode

MAX_KEPT = 16  # of controls, sightings, corrections and gates: the latest
MAX_REMEMBERED = 4096  # encodings: positions leave them as they are


@dataclass(frozen=True, slots=True)
class Particulars:
    empty: bool = False  # a vehicle or containers without goods
    manned: bool = False  # somebody is on board
    priority: str = ""
    guarantee: tuple[str, int, str] | None = None  # reference, amount, currency
    unsealed: str = ""  # why there are no seals
    not_weighed: int = 0  # statements that said why there is no mass
    tare_g: int | None = None  # the vehicle without its goods
    # What counts with each declaration, where that is not simply the mass that was loaded.
    shares: tuple[tuple[str, int], ...] = ()
    mass_reason: str = ""  # why the mass at the border is another than at the loading
    late_s: int = 0  # by how much it was late, where a gate saw it before anybody decided about that
    stood_in: tuple[tuple[str, str, str], ...] = ()  # truck or gate, who spoke in its place, why
    odd_fixes: int = 0  # fixes that no truck of this journey can have
    controls: tuple[tuple[str, str, str, int, bytes], ...] = ()  # which, result, by, time, statement
    control_count: int = 0
    sightings: tuple[tuple[str, int, bytes], ...] = ()  # by, time, statement
    sighting_count: int = 0
    containers_left: tuple[str, ...] = ()  # seen on their way elsewhere before anybody recorded the unloading
    onward: tuple[str, str] | None = None  # country and number of the transit that goes on
    handed_over: tuple[Any, ...] | None = None  # the destination side's custody, of goods that went back
    former_posts: tuple[tuple[str, str], ...] = ()  # exit and entry, before it was sent another way
    # Declarations that are no longer on it: UCR, version, `unloaded` or `taken off`, time, and the mass that counts.
    parted: tuple[tuple[str, int, str, int, int], ...] = ()
    found: tuple[tuple[str, str, int, bool], ...] = ()  # UCR, HS code, mass, whether it was not there at all
    counted_ms: int | None = None  # since when its declarations count it as over
    corrections: tuple[tuple[bytes, str, str, int], ...] = ()  # the decision taken back, by, why, time
    correction_count: int = 0
    containers_g: int = 0  # what they weigh themselves, by their types
    gates: tuple[str, ...] = ()  # terminals that reported the border or the arrival
    # What was read when the goods were taken back: seals, mass, by, time, statement.
    taken_back: tuple[Any, ...] | None = None
    not_back: bool = False  # some of the goods were missing then: `shares` has how much

    def amended(self, **changes: Any) -> Particulars:
        return _amend(self, changes)

    @property
    def encoded(self) -> bytes:
        return _encode_values(_values_of(self))


# Told beside the decisions, by whoever saw it.
REPORTED = (
    "odd_fixes",
    "controls",
    "control_count",
    "sightings",
    "sighting_count",
    "containers_left",
    "corrections",
    "correction_count",
    "gates",
)
_NAMES = tuple(each.name for each in fields(Particulars))
_DEFAULTS = tuple(each.default for each in fields(Particulars))
_amend = amender(Particulars)
_values_of = attrgetter(*_NAMES)
NOTHING = Particulars()


@lru_cache(MAX_REMEMBERED)
def _encode_values(values: tuple[Any, ...]) -> bytes:
    """Equal values have equal encodings only because no field is now a boolean and now an integer."""
    said: list[Any] = []
    for number, (value, nothing) in enumerate(zip(values, _DEFAULTS, strict=True)):
        if value != nothing:
            said += (number, value)
    return encode(said)


def particulars_of(said: list[Any]) -> Particulars:
    """The inverse of the encoding."""
    values = {_NAMES[number]: _as_tuples(value) for number, value in zip(said[::2], said[1::2], strict=True)}
    return Particulars(**values)


def _as_tuples(value: Any) -> Any:
    return tuple(_as_tuples(entry) for entry in value) if isinstance(value, list) else value


def latest(entries: tuple[Any, ...], entry: Any) -> tuple[Any, ...]:
    return (*entries, entry)[-MAX_KEPT:]
