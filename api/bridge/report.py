"""The protocol-independent form of a device message, and helpers for parsing one.

The helpers raise only `Unreadable`, with a reason that names the field. Parsers call them through `Salvage`, so that an
unusable field costs only itself.
"""

import datetime
import json
import math
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from typing import Any

from comity._contracts.escort.payloads.fields import MAX_SPEED_MM_S, MAX_TIME_MS
from comity._contracts.kernel.identifiers import MAX_LATITUDE_UDEG, MAX_LONGITUDE_UDEG

MAX_MESSAGE_BYTES = 1024 * 1024
MAX_NAME_CHARS = 200
# The `at_ms` of a report without a usable time. `api.bridge.fleet.fleet` dates it by its arrival.
UNDATED = 0
# A Unix time below this is in seconds: as milliseconds it would be in 1973.
_SECONDS_BELOW = 1e11


class Unreadable(Exception):
    """A device message cannot be parsed. The bridge counts it, logs it once and skips it."""


@dataclass(frozen=True, slots=True)
class Place:
    latitude_udeg: int
    longitude_udeg: int


@dataclass(frozen=True, slots=True)
class Incident:
    """An incident with its ledger code. `seal` is the device id of the seal concerned."""

    code: str
    why: str
    seal: str = ""
    # The device repeats it, so it is signed once in each period of this length.
    period_ms: int = 1


@dataclass(frozen=True, slots=True)
class Report:
    """A parsed device message. `device` is the sender's id in its protocol.

    Absent values are None or empty. Without `device`, the message's topic must identify the sender.
    """

    device: str
    at_ms: int
    place: Place | None = None
    speed_mm_s: int | None = None
    # The fleet's order id for the journey, which may contain the MRN.
    order: str = ""
    # The last named node that the vehicle reached.
    reached: str = ""
    incidents: tuple[Incident, ...] = ()
    # Incidents that the device repeats while they last; None if the protocol has no such alarms.
    lasting: tuple[Incident, ...] | None = None
    # A last-will message: the broker sends it on disconnection, but its timestamp is from when the vehicle connected.
    by_broker: bool = False
    # Describes a part of the message that was unusable.
    remark: str = ""
    # The sequence number of `reached` in its order, which tells visits to one node apart.
    visit: int = field(default=0, compare=False)
    # True if `at_ms` is the time of arrival, because the device's own time was unusable.
    by_arrival: bool = False
    # Whether it says itself that the truck is at the border, on the movement in `order`.
    is_at_border: bool = False
    # The sequence number of a border node that is still ahead in its order, or 0.
    border_ahead: int = 0
    unknown_alarms: tuple[str, ...] = ()
    # True if it may have come from a buffer, so that its arrival does not date its place.
    may_be_stored: bool = False
    # True if the broker has retained it, so that it may be from before the truck's last order.
    is_retained: bool = False
    # If it has waited at the broker and has no time of its own: the earliest time at which it can have been sent.
    earliest_ms: int | None = None

    def encode(self) -> str:
        """Encode the report as JSON, for storage until its movement is known."""
        return json.dumps(asdict(self))

    @classmethod
    def decode(cls, text: str) -> Report:
        """Parse the output of `encode`."""
        parts = json.loads(text)
        parts.pop("doubt_m", None)  # release 0.13.0 has stored it
        for name in ("incidents", "lasting"):
            parts[name] = None if parts[name] is None else tuple(Incident(**each) for each in parts[name])
        parts["unknown_alarms"] = tuple(parts.get("unknown_alarms", ()))
        return cls(**{**parts, "place": None if parts["place"] is None else Place(**parts["place"])})


class Salvage:
    """Reads the fields of one message independently, and collects the reasons why some were unusable."""

    __slots__ = ("faults",)

    def __init__(self) -> None:
        self.faults: list[str] = []

    def read[T](self, parse: Callable[..., T | None], *arguments: Any) -> T | None:
        """Return the result of `parse`, or None if it raises Unreadable."""
        try:
            return parse(*arguments)
        except Unreadable as error:
            self.faults.append(str(error))
            return None

    @property
    def remark(self) -> str:
        return "; ".join(self.faults)


def decode_as(data: bytes, encodings: Sequence[str]) -> str:
    """Decode a device's text in the first of its encodings that fits, or in the form of Unicode that JSON allows."""
    unicode = json.detect_encoding(data)
    for encoding in encodings if encodings and unicode == "utf-8" else (unicode,):
        with suppress(UnicodeError):
            return data.decode(encoding).strip("\0 \t\r\n")
    raise Unreadable(f"is not in {' or '.join(encodings) or 'UTF-8'}: set `encoding` in the reader's map")


def parse_lenient_json(payload: bytes) -> dict[str, Any]:
    """Parse a message as a JSON object, even if a text in it is in a national encoding. That text is garbled."""
    try:
        return parse_json_object(payload)
    except Unreadable as error:
        if not isinstance(error.__cause__, UnicodeDecodeError):
            raise
    # In GBK the second byte of a character may be a backslash, so the text cannot be read byte by byte.
    for encoding in ("gb18030", "latin-1"):
        with suppress(UnicodeError, Unreadable):
            return parse_json_object(decode_as(payload, [encoding]).encode())
    raise Unreadable("is not valid JSON")


def parse_json_object(payload: bytes, limit: int = MAX_MESSAGE_BYTES) -> dict[str, Any]:
    """Parse a message as a JSON object."""
    if len(payload) > limit:
        raise Unreadable(f"is larger than {limit} bytes")
    try:
        value = json.loads(payload)
    except (ValueError, RecursionError) as error:
        raise Unreadable(_json_error_reason(payload)) from error
    if not isinstance(value, dict):
        raise Unreadable(f"expected a JSON object, got {type(value).__name__}")
    return value


def _json_error_reason(payload: bytes) -> str:
    """Explain a JSON parse failure. Some devices write plates and names in a national encoding."""
    try:
        json.loads(payload.decode("latin-1"))
    except ValueError, RecursionError:
        return "is not valid JSON"
    return "is JSON, but not in UTF-8: set the device to UTF-8"


def text_in(message: dict[str, Any], name: str) -> str:
    """Return a string field, or "" if it is absent or null."""
    value = message.get(name)
    if value is None:
        return ""
    if not isinstance(value, str) or len(value) > MAX_NAME_CHARS:
        raise Unreadable(f"{name}: expected a text of at most {MAX_NAME_CHARS} characters")
    return value


def number_in(message: dict[str, Any], name: str) -> float:
    """Return a required field as a finite number."""
    value = message.get(name)
    try:
        number = float(value) if isinstance(value, int | float) and not isinstance(value, bool) else math.nan
    except OverflowError:  # JSON integers may be too large for a float
        number = math.inf
    if not math.isfinite(number):
        raise Unreadable(f"{name}: expected a number, got {str(value)[:40]!r}")
    return number


def parse_time_ms(text: object, zone: datetime.tzinfo = datetime.UTC) -> int:
    """Parse an ISO 8601 time, or a Unix time in seconds or milliseconds. `zone` is the protocol's default zone."""
    if isinstance(text, str):
        if len(text) in (10, 13) and text.isascii() and text.isdigit():
            return _unix_time_ms(int(text))
    elif isinstance(text, int | float) and not isinstance(text, bool):
        return _unix_time_ms(text)
    if not isinstance(text, str) or len(text) > MAX_NAME_CHARS:
        raise Unreadable("timestamp: expected a time such as 2026-12-19T21:04:05.123Z")
    try:
        moment = datetime.datetime.fromisoformat(text.strip())
        if moment.tzinfo is None:
            moment = moment.replace(tzinfo=zone)
        at_ms = round(moment.timestamp() * 1000)
    except (ValueError, OverflowError) as error:
        raise Unreadable(f"timestamp: expected a time such as 2026-12-19T21:04:05.123Z, got {text[:40]!r}") from error
    if not 0 < at_ms <= MAX_TIME_MS:
        raise Unreadable(f"timestamp: expected a time after 1970, got {text[:40]!r}")
    return at_ms


def _unix_time_ms(number: float) -> int:
    at_ms = number * 1000 if number < _SECONDS_BELOW else number
    if not 1 <= at_ms <= MAX_TIME_MS:
        raise Unreadable("timestamp: expected a time after 1970, in seconds or milliseconds")
    return round(at_ms)


def place_of(latitude: float, longitude: float) -> Place:
    """Convert degrees to a position. Raises Unreadable for values that are out of range or NaN."""
    latitude_udeg, longitude_udeg = latitude * 1e6, longitude * 1e6
    if not (abs(latitude_udeg) <= MAX_LATITUDE_UDEG and abs(longitude_udeg) <= MAX_LONGITUDE_UDEG):
        raise Unreadable(f"expected a valid latitude and longitude, got {latitude},{longitude}")
    return Place(round(latitude_udeg), round(longitude_udeg))


def speed_of(metres_per_s: float) -> int | None:
    """Convert a speed to mm/s. Return None if it is implausible, since the position may still be valid."""
    speed_mm_s = abs(metres_per_s) * 1000
    return round(speed_mm_s) if speed_mm_s <= MAX_SPEED_MM_S else None


def value_at(value: Any, field: str) -> Any:
    """Return the JSON value at a dotted path such as "result.0.plate". Raises Unreadable."""
    for name in filter(None, field.split(".")):
        if isinstance(value, list) and name.isascii() and name.isdigit() and int(name) < len(value):
            value = value[int(name)]
        elif isinstance(value, dict) and name in value:
            value = value[name]
        else:
            raise Unreadable(f"{field}: field is missing")
    return value
