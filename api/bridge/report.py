"""The content of one message from a device, in the same form for every protocol.

Promises: if a message cannot be used, the only error is `Unreadable`, with a reason that names the field.
"""

from __future__ import annotations

import datetime
import json
import math
from dataclasses import asdict, dataclass
from typing import Any

from comity.contracts.escort.v1_2.payloads import MAX_SPEED_MM_S, MAX_TIME_MS
from comity.contracts.kernel.identifiers import MAX_LATITUDE_UDEG, MAX_LONGITUDE_UDEG

MAX_MESSAGE_BYTES = 1024 * 1024
MAX_NAME_CHARS = 200


class Unreadable(Exception):
    """The message makes no sense: counted, told once, and left."""


@dataclass(frozen=True, slots=True)
class Place:
    latitude_udeg: int
    longitude_udeg: int


@dataclass(frozen=True, slots=True)
class Incident:
    """An incident by its code of the ledger. `seal`: the device's name for the seal that it is about."""

    code: str
    why: str
    seal: str = ""


@dataclass(frozen=True, slots=True)
class Report:
    """`device`: what the protocol calls who speaks. What a message does not say is None or empty."""

    device: str
    at_ms: int
    place: Place | None = None
    speed_mm_s: int | None = None
    # What the fleet calls the journey; the movement is found in it.
    order: str = ""
    # The last place by name that was reached.
    reached: str = ""
    incidents: tuple[Incident, ...] = ()
    # Those that are told again and again for as long as they last; None where a device does not tell them.
    lasting: tuple[Incident, ...] | None = None
    # The broker tells it, when it happens; the vehicle wrote the time when it connected.
    by_broker: bool = False
    # What of the message could not be used, though the rest can.
    remark: str = ""

    def encode(self) -> str:
        """As it is kept until more is known."""
        return json.dumps(asdict(self))

    @classmethod
    def decode(cls, text: str) -> Report:
        """What `encode` has written."""
        parts = json.loads(text)
        for name in ("incidents", "lasting"):
            parts[name] = None if parts[name] is None else tuple(Incident(**each) for each in parts[name])
        return cls(**{**parts, "place": None if parts["place"] is None else Place(**parts["place"])})


def object_of(payload: bytes) -> dict[str, Any]:
    """The JSON object of a message."""
    if len(payload) > MAX_MESSAGE_BYTES:
        raise Unreadable(f"is larger than {MAX_MESSAGE_BYTES} bytes")
    try:
        value = json.loads(payload)
    except (ValueError, RecursionError) as error:
        raise Unreadable(_why_no_json(payload)) from error
    if not isinstance(value, dict):
        raise Unreadable(f"expected a JSON object, got {type(value).__name__}")
    return value


def _why_no_json(payload: bytes) -> str:
    """Some devices write plates and names in their country's own encoding."""
    try:
        json.loads(payload.decode("latin-1"))
    except (ValueError, RecursionError):
        return "is no JSON"
    return "is JSON, but not in UTF-8: set the device to UTF-8"


def text_in(message: dict[str, Any], name: str) -> str:
    """A text, or "" where there is none."""
    value = message.get(name, "")
    if not isinstance(value, str) or len(value) > MAX_NAME_CHARS:
        raise Unreadable(f"{name}: expected a text of at most {MAX_NAME_CHARS} characters")
    return value


def number_in(message: dict[str, Any], name: str) -> float:
    """A finite number that has to be there."""
    value = message.get(name)
    try:
        number = float(value) if isinstance(value, int | float) and not isinstance(value, bool) else math.nan
    except OverflowError:  # a whole number may have any length
        number = math.inf
    if not math.isfinite(number):
        raise Unreadable(f"{name}: expected a number, got {str(value)[:40]!r}")
    return number


def moment_ms(text: object, zone: datetime.tzinfo = datetime.UTC) -> int:
    """A time of ISO 8601. `zone`: what holds where the text names none, as the protocol's document says."""
    if not isinstance(text, str) or len(text) > MAX_NAME_CHARS:
        raise Unreadable("timestamp: expected a time, as 2026-12-19T21:04:05.123Z")
    try:
        moment = datetime.datetime.fromisoformat(text.strip())
        if moment.tzinfo is None:
            moment = moment.replace(tzinfo=zone)
        at_ms = round(moment.timestamp() * 1000)
    except (ValueError, OverflowError) as error:
        raise Unreadable(f"timestamp: expected a time, as 2026-12-19T21:04:05.123Z, got {text[:40]!r}") from error
    if not 0 < at_ms <= MAX_TIME_MS:
        raise Unreadable(f"timestamp: expected a time after 1970, got {text[:40]!r}")
    return at_ms


def place_of(latitude: float, longitude: float) -> Place:
    """A place in degrees. What was calculated may be no number any more."""
    latitude_udeg, longitude_udeg = latitude * 1e6, longitude * 1e6
    if not (abs(latitude_udeg) <= MAX_LATITUDE_UDEG and abs(longitude_udeg) <= MAX_LONGITUDE_UDEG):
        raise Unreadable(f"expected a place on the earth, got {latitude},{longitude}")
    return Place(round(latitude_udeg), round(longitude_udeg))


def speed_of(metres_per_s: float) -> int | None:
    """None for a speed that no vehicle has: the place may be right all the same."""
    speed_mm_s = abs(metres_per_s) * 1000
    return round(speed_mm_s) if speed_mm_s <= MAX_SPEED_MM_S else None
