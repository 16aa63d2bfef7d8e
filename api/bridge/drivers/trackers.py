"""Parses the fleet's own message, and what Traccar forwards of trackers and locks.

## The fleet's message

To connect a tracker or an electronic lock that has no driver, write an adapter that publishes this message to one of
the MQTT topics in `messages.topics`. Only `device` is required. It identifies the sender, and must equal a truck's
`device` in the fleet's file, or a name in that truck's `seals`. [The JSON Schema](docs/schemas/fleet-message.json) has
the limits.

```json
{"device": "tracker-7", "time": "2026-12-19T21:04:05Z", "latitude": 46.672, "longitude": 82.735, "speed_kmh": 18,
 "movement": "26KZ000009000900J4", "at_border": true, "alarms": ["accident"]}
```

Positions are in WGS 84. `at_border` needs `movement`.

### Traccar

Traccar is a tracking server that decodes Wialon IPS, EGTS and many other protocols. The bridge reads the positions and
events that it forwards over MQTT. It leaves out a position that Traccar calls invalid, outdated or approximate, or that
has no usable `fixTime`, but still takes an alarm that comes with it.

An electronic lock that is listed in a truck's `seals` can raise two more alarms. `rope_cut` comes from Traccar's
`powerCut`, and `unlocked` from its `blocked` turning false. Both are signed as incident 01, a broken seal, unless
[`alarms`](#alarms) says otherwise. A lock that is already open at its first message is only reported to the officers,
because it may not be in use.

### Alarms

Each maker has its own words for alarms. The table `alarms`, under `messages`, `traccar` or `seals`, translates a word
to [an incident code](docs/reference/contracts.md#incidents), or to `ignore`. An example is
`alarms = { rope_cut = "01", overspeed = "ignore" }`. A device that sends the codes themselves needs no table. By
default, Traccar's `tampering` and `removing` are incident 07, and its `accident` is an accident.

- **Any other alarm is reported.** It is logged, and stays in the officers' queue for a day, also after a restart. It is
  not signed, because the bridge does not know what it means.
- If a device that is not in the truck's `seals` reports a broken seal, the bridge signs incident 07.
- Trackers repeat an alarm while it lasts. One that holds the truck is signed once a minute at most, and any other once
  an hour.
"""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Final, NamedTuple

from comity._api.bridge.report import (
    MAX_NAME_CHARS,
    UNDATED,
    Incident,
    Place,
    Report,
    Salvage,
    Unreadable,
    number_in,
    parse_lenient_json,
    parse_time_ms,
    place_of,
    speed_of,
    text_in,
)
from comity._contracts.escort.incidents import HELD, INCIDENTS
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn
from comity._contracts.kernel.machine import TRUCK

MAX_ALARMS: Final = 64
IGNORE: Final = "ignore"
CODES: Final = tuple(code for code, rule in INCIDENTS.items() if TRUCK in rule.reporters and not rule.changes_vehicle)
_UNAUTHORISED_ACT: Final = "07"
TRACCAR_ALARMS: Final = {
    "tampering": _UNAUTHORISED_ACT,
    "removing": _UNAUTHORISED_ACT,
    "rope_cut": "01",
    "unlocked": "01",
}
_KMH_M_S, _KNOT_M_S = 1000 / 3600, 1852 / 3600
_TEXT: Final = {"type": "string", "minLength": 1, "maxLength": MAX_NAME_CHARS}
_FIELDS: Final = {
    "device": _TEXT,
    "time": {"type": ["string", "number"]},
    "latitude": {"type": "number", "minimum": -90, "maximum": 90},
    "longitude": {"type": "number", "minimum": -180, "maximum": 180},
    "speed_kmh": {"type": "number", "minimum": 0},
    "movement": _TEXT,
    "at_border": {"type": "boolean"},
    "alarms": {"type": "array", "items": _TEXT, "maxItems": MAX_ALARMS},
}
SCHEMA: Final = {
    "$schema": "https://json-schema.org/draft/2020-12/schema",
    "title": "What a tracker or a lock tells a Comity fleet",
    "type": "object",
    "properties": _FIELDS,
    "required": ["device"],
    "dependentRequired": {"latitude": ["longitude"], "longitude": ["latitude"], "at_border": ["movement"]},
    "additionalProperties": False,
}


class _MotorState(NamedTuple):
    at_ms: int
    is_locked: bool
    alarm: str


@dataclass(frozen=True, slots=True)
class AlarmCodes:
    """The incident code of each word, in lower case, and the devices that are customs seals."""

    codes: Mapping[str, str] = field(default_factory=dict)
    locks: Collection[str] = ()
    _motors: dict[str, _MotorState] = field(default_factory=dict, init=False, compare=False)

    def _motor_alarm(self, lock: str, is_locked: bool, at_ms: int) -> str:
        """Return the alarm, if any. An open lock says so in every position, also on a trip that it does not seal."""
        last = self._motors.get(lock)
        if last is not None and (last.at_ms, last.is_locked) == (at_ms, is_locked):
            return last.alarm  # the message was delivered again
        is_late = last is not None and UNDATED != at_ms < last.at_ms
        alarm = ""
        if not is_locked and (last is None or last.is_locked):
            alarm = "found_open" if last is None or is_late else "unlocked"
        if not is_late:
            self._motors[lock] = _MotorState(at_ms, is_locked, alarm)
        return alarm

    def added_to(self, report: Report, alarms: Iterable[object]) -> Report:
        incidents, unknown = [], []
        for word in filter(None, dict.fromkeys(str(each).strip()[:MAX_NAME_CHARS] for each in alarms)):
            code = self.codes.get(word.lower(), word.lower())
            if code in CODES:
                seal = report.device if report.device in self.locks else ""
                code = _UNAUTHORISED_ACT if INCIDENTS[code].breaks_seal and not seal else code
                period_ms = 60_000 if INCIDENTS[code].consequence == HELD else 3_600_000
                incidents.append(Incident(code, f"{report.device} reports {word} (incident {code})", seal, period_ms))
            elif code != IGNORE:
                unknown.append(word)
        return replace(report, incidents=tuple(incidents), unknown_alarms=tuple(unknown[:MAX_ALARMS]))


def read_message(_: str, payload: bytes, alarms: AlarmCodes) -> Report:
    """Parse the fleet's own message. Raises Unreadable."""
    message = {name: value for name, value in parse_lenient_json(payload).items() if value is not None}
    parts = Salvage()
    if strange := sorted(message.keys() - _FIELDS.keys()):
        parts.faults.append(f"{strange[0][:40]!r}: expected only {', '.join(_FIELDS)}")
    at_ms = parts.read(parse_time_ms, message["time"]) if "time" in message else None
    place = parts.read(_place, message) if message.keys() & {"latitude", "longitude"} else None
    speed = parts.read(_speed, message, "speed_kmh", _KMH_M_S)
    movement = parts.read(_movement, message) or ""
    is_at_border = message.get("at_border") is True and bool(movement)
    if message.get("at_border", False) is not is_at_border:
        parts.faults.append("at_border: expected true or false, beside a movement")
    device = _device(message, "device")
    report = Report(device, at_ms or UNDATED, place, speed, movement, remark=parts.remark, is_at_border=is_at_border)
    words = message.get("alarms", message.get("alarm", []))
    return alarms.added_to(report, words if isinstance(words, list) else [words])


def read_traccar(_: str, payload: bytes, alarms: AlarmCodes) -> tuple[Report, ...]:
    """Parse a forwarded position or event. Raises Unreadable."""
    message, parts = parse_lenient_json(payload), Salvage()
    device = _device(_object(message, "device"), "uniqueId")
    position, event = _object(message, "position"), _object(message, "event")
    if not position and not event:
        raise Unreadable("expected a position or an event")
    reports = []
    # Traccar copies the last fix, with its `valid`, into each heartbeat. An approximate place is a mobile cell's.
    is_measured = not (position.get("outdated") or _object(position, "attributes").get("approximate"))
    if position.get("valid") is True and is_measured and not event:
        fixed_ms = parts.read(parse_time_ms, position.get("fixTime")) or UNDATED
        place, speed = parts.read(_place, position), parts.read(_speed, position, "speed", _KNOT_M_S)
        reports.append(Report(device, fixed_ms, place, speed, remark=parts.remark, may_be_stored=True))
    texts = (_object(each, "attributes").get("alarm") for each in (position, event))
    words = [word for text in texts if text is not None for word in str(text).split(",")]
    if not words and event.get("type") == "alarm":
        words = ["alarm"]
    # A position and its event have the same alarm and this same time, so the alarm is signed once.
    at_ms = parts.read(parse_time_ms, position.get("deviceTime") or event.get("eventTime")) or UNDATED
    if device in alarms.locks:
        words = ["rope_cut" if word == "powerCut" else word for word in words]
        if isinstance(is_locked := _object(position, "attributes").get("blocked"), bool):
            words.append(alarms._motor_alarm(device, is_locked, at_ms))
    if any(words):
        is_at_fix = reports and reports[0].at_ms == at_ms
        reports.append(alarms.added_to(reports.pop() if is_at_fix else Report(device, at_ms), words))
    return tuple(reports)


def _object(message: dict[str, Any], name: str) -> dict[str, Any]:
    return value if isinstance(value := message.get(name), dict) else {}


def _device(message: dict[str, Any], name: str) -> str:
    device = str(message[name]) if type(message.get(name)) is int else text_in(message, name)
    if not device:
        raise Unreadable(f"{name}: field is missing")
    return device


def _place(message: dict[str, Any]) -> Place:
    place = place_of(number_in(message, "latitude"), number_in(message, "longitude"))
    if place == Place(0, 0):
        raise Unreadable("the position 0,0 is left out, because trackers send it when they have none")
    return place


def _speed(message: dict[str, Any], name: str, factor: float) -> int | None:
    return None if message.get(name) is None else speed_of(number_in(message, name) * factor)


def _movement(message: dict[str, Any]) -> str:
    if mrn := text_in(message, "movement").strip().upper():
        try:
            parse_mrn(mrn)
        except IdentifierError as error:
            raise Unreadable(f"movement: {error}") from error
    return mrn
