"""Parses JT/T 808 messages from the terminals of Chinese trucks, as converted to JSON by an MQTT broker's gateway.

Sources: JT/T 808-2013 and 2019, messages 0x0200 (position) and 0x0704 (positions buffered while offline), with the
tables of alarm and status bits. The JSON keys follow EMQX's "JT/T 808 Gateway Data Exchange Format".

Positions are in millionths of a degree, speeds in tenths of a kilometre per hour, times in GMT+8. An unusable field is
left out with a remark, so that it cannot cost an alarm.
"""

import datetime
import re
from dataclasses import replace
from typing import Any, Final

from comity._api.bridge.drivers.datum import GCJ_02, gcj02_to_wgs84
from comity._api.bridge.report import (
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
)

POSITION: Final = 0x0200
POSITIONS: Final = 0x0704
ZONE: Final = datetime.timezone(datetime.timedelta(hours=8))
# Status bits.
_POSITIONED, _SOUTH, _WEST, _OBFUSCATED = 1, 2, 3, 5
# The datum for terminals that send GCJ-02 exactly when they set status bit 5.
BY_STATUS: Final = "status"
# Alarm bits that are incidents of an escort. The others are about the driver, or about the terminal itself.
_ALARMS: Final[dict[int, Incident]] = {
    23: Incident("03", "its terminal reports that it has left its route"),
    26: Incident("07", "its terminal reports that it was stolen"),
    28: Incident("07", "its terminal reports that it is moved without permission"),
    31: Incident("07", "its terminal reports that a door was opened illegally"),
}
_TIME_DIGITS: Final = 12
# A terminal's id is 6 or 10 bytes of BCD. EMQX adds each half-byte to "0", so a binary id has the characters after "9".
_match_phone = re.compile(r"[0-9:;<=>?]{1,40}").fullmatch
_TENTHS_OF_KMH_A_MS: Final = 36


def read(_: str, payload: bytes, datum: str) -> tuple[Report, ...]:
    """Return the position reports in a message; other message types give none. Raises Unreadable.

    `datum` is that of the coordinates: WGS-84, GCJ-02 or `BY_STATUS`.
    """
    message = parse_lenient_json(payload)
    header, body = message.get("header"), message.get("body")
    if not isinstance(body, dict):
        raise Unreadable("expected a JSON object with header and body")
    header = header if isinstance(header, dict) else {}
    device = Salvage().read(phone_of, header.get("phone")) or ""
    kind = header.get("msg_id")
    if type(kind) is not int:  # the body shows the type too
        kind = POSITIONS if "location" in body else POSITION if "alarm" in body else None
    if kind == POSITION:
        return (_report(device, body, datum),)
    if kind == POSITIONS:
        return _buffered_reports(device, body.get("location"), datum)
    return ()


def _buffered_reports(device: str, locations: Any, datum: str) -> tuple[Report, ...]:
    """Parse a batch of buffered positions. Use as much as possible, because the terminal sends it only once."""
    if not isinstance(locations, list) or (locations and not any(isinstance(each, dict) for each in locations)):
        raise Unreadable("location: expected a list of positions")
    reports = [_report(device, each, datum) for each in locations if isinstance(each, dict)]
    # The arrival time says nothing about where the truck was hours ago, or that an alarm has ended.
    return tuple(
        replace(each, may_be_stored=True, lasting=(each.lasting or None) if each.at_ms == UNDATED else each.lasting)
        for each in reports
    )


def phone_of(value: Any) -> str:
    """Return the phone number that identifies a terminal, without leading zeros."""
    text = str(value) if isinstance(value, int | str) and not isinstance(value, bool) else ""
    if not _match_phone(text):
        raise Unreadable("phone: expected digits")
    return text.lstrip("0")


def _report(device: str, body: dict[str, Any], datum: str) -> Report:
    fields = Salvage()
    at_ms = fields.read(_time_ms, body.get("time")) or UNDATED
    lasting = fields.read(_alarms, body)
    place = fields.read(_place, body, datum)
    speed = None
    if place is not None and body.get("speed") is not None:
        speed = fields.read(lambda: speed_of(number_in(body, "speed") / _TENTHS_OF_KMH_A_MS))
    return Report(device, at_ms, place, speed, lasting=lasting, remark=fields.remark)


def _bits(body: dict[str, Any], name: str) -> int:
    value = body.get(name)
    if isinstance(value, str) and value.isascii() and value.isdigit() and len(value) <= _TIME_DIGITS:
        return int(value)
    bits = int(number_in(body, name))
    if not -(2**31) <= bits < 2**32:  # some converters write the 32 bits as a signed number
        raise Unreadable(f"{name}: expected 32 bits")
    return bits


def _alarms(body: dict[str, Any]) -> tuple[Incident, ...]:
    alarm = _bits(body, "alarm")
    return tuple(incident for bit, incident in _ALARMS.items() if alarm >> bit & 1)


def _place(body: dict[str, Any], datum: str) -> Place | None:
    """Return the position in WGS 84, or None if the terminal has no fix."""
    status = _bits(body, "status")
    if not status >> _POSITIONED & 1:
        return None
    latitude, longitude = number_in(body, "latitude") / 1e6, number_in(body, "longitude") / 1e6
    if not latitude and not longitude:  # the terminal has no fix yet, whatever its status bit says
        return None
    degrees = (-latitude if status >> _SOUTH & 1 else latitude, -longitude if status >> _WEST & 1 else longitude)
    place = place_of(*degrees)
    is_shifted = datum == GCJ_02 or (datum == BY_STATUS and status >> _OBFUSCATED & 1)
    return place_of(*gcj02_to_wgs84(*degrees)) if is_shifted else place


def _time_ms(value: Any) -> int:
    return parse_time_ms(_time(value), ZONE)


def _time(value: Any) -> str:
    """Convert YYMMDDhhmmss to ISO 8601."""
    text = value if isinstance(value, str) else ""
    if len(text) != _TIME_DIGITS or not (text.isascii() and text.isdigit()):
        raise Unreadable("time: expected 12 digits, such as 261220051500")
    year, month, day, hour, minute, second = (text[at : at + 2] for at in range(0, _TIME_DIGITS, 2))
    return f"20{year}-{month}-{day}T{hour}:{minute}:{second}"
