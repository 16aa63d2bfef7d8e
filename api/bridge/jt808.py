"""Parses JT/T 808 messages from the terminals of Chinese trucks, as converted to JSON by an MQTT broker's gateway.

Sources: JT/T 808-2013 and 2019, messages 0x0200 (position) and 0x0704 (positions buffered while offline), with the
tables of alarm and status bits. The JSON keys follow EMQX's "JT/T 808 Gateway Data Exchange Format".

Positions are in millionths of a degree, speeds in tenths of a kilometre per hour, times in GMT+8.
"""

from __future__ import annotations

import datetime
from dataclasses import replace
from typing import Any, Final

from comity.api.bridge.report import (
    Incident,
    Report,
    Unreadable,
    number_in,
    parse_json_object,
    parse_time_ms,
    place_of,
    speed_of,
)

POSITION: Final = 0x0200
POSITIONS: Final = 0x0704
ZONE: Final = datetime.timezone(datetime.timedelta(hours=8))
# Status bits.
_POSITIONED, _SOUTH, _WEST = 1, 2, 3
# Alarm bits that are incidents of an escort. The others are about the driver, or about the terminal itself.
_ALARMS: Final[dict[int, Incident]] = {
    23: Incident("03", "its terminal reports that it has left its route"),
    26: Incident("07", "its terminal reports that it was stolen"),
    28: Incident("07", "its terminal reports that it is moved without permission"),
}
_TIME_DIGITS: Final = 12
_TENTHS_OF_KMH_A_MS: Final = 36


def read(_: str, payload: bytes) -> tuple[Report, ...]:
    """Return the position reports in a message; other message types give none. Raises Unreadable."""
    message = parse_json_object(payload)
    header, body = message.get("header"), message.get("body")
    if not isinstance(header, dict) or not isinstance(body, dict):
        raise Unreadable("expected a JSON object with header and body")
    device = phone_of(header.get("phone"))
    if header.get("msg_id") == POSITION:
        return (_report(device, body),)
    if header.get("msg_id") == POSITIONS:
        locations = body.get("location")
        if not isinstance(locations, list) or not all(isinstance(each, dict) for each in locations):
            raise Unreadable("location: expected a list of positions")
        return _reports(device, locations)
    return ()


def _reports(device: str, locations: list[dict[str, Any]]) -> tuple[Report, ...]:
    """Parse a batch of buffered positions. Skip invalid ones, because the terminal sends the batch only once."""
    found, faults = [], []
    for each in locations:
        try:
            found.append(_report(device, each))
        except Unreadable as error:
            faults.append(error)
    if faults and not found:
        raise faults[0]
    if faults:
        remark = f"{len(faults)} of {len(locations)} positions cannot be read: {faults[0]}"
        found[0] = replace(found[0], remark=remark)
    return tuple(found)


def phone_of(value: Any) -> str:
    """Return the phone number that identifies a terminal, without leading zeros."""
    text = str(value) if isinstance(value, int | str) and not isinstance(value, bool) else ""
    if not (text.isascii() and text.isdigit()):
        raise Unreadable("phone: expected digits")
    return text.lstrip("0")


def _report(device: str, body: dict[str, Any]) -> Report:
    at_ms = parse_time_ms(_time(body.get("time")), ZONE)
    alarm, status = int(number_in(body, "alarm")), int(number_in(body, "status"))
    lasting = tuple(dict.fromkeys(incident for bit, incident in _ALARMS.items() if alarm >> bit & 1))
    if not status >> _POSITIONED & 1:
        return Report(device, at_ms, lasting=lasting)
    latitude, longitude = number_in(body, "latitude") / 1e6, number_in(body, "longitude") / 1e6
    if not latitude and not longitude:  # the terminal has no fix yet, whatever its status bit says
        return Report(device, at_ms, lasting=lasting)
    place = place_of(-latitude if status >> _SOUTH & 1 else latitude, -longitude if status >> _WEST & 1 else longitude)
    speed = speed_of(number_in(body, "speed") / _TENTHS_OF_KMH_A_MS) if "speed" in body else None
    return Report(device, at_ms, place, speed, lasting=lasting)


def _time(value: Any) -> str:
    """Convert YYMMDDhhmmss to ISO 8601."""
    text = value if isinstance(value, str) else ""
    if len(text) != _TIME_DIGITS or not (text.isascii() and text.isdigit()):
        raise Unreadable("time: expected 12 digits, such as 261220051500")
    year, month, day, hour, minute, second = (text[at : at + 2] for at in range(0, _TIME_DIGITS, 2))
    return f"20{year}-{month}-{day}T{hour}:{minute}:{second}"
