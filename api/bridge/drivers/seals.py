"""Parses messages from electronic navigation seals of the Eurasian Economic Union into ledger incidents.

Source: the table of codes 01 to 07 in the Eurasian Economic Commission's rules on information exchange about journeys
with navigation seals (consultant.ru/document/cons_doc_LAW_457051). Seal operators have no common JSON format, so the
bridge's configuration gives the paths of the device, code and time.
"""

import datetime
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Final

from comity._api.bridge.drivers.trackers import IGNORE
from comity._api.bridge.report import (
    MAX_NAME_CHARS,
    UNDATED,
    Incident,
    Report,
    Salvage,
    Unreadable,
    parse_lenient_json,
    parse_time_ms,
    value_at,
)

CODES: Final = ("01", "02", "03", "04", "05", "06", "07")


@dataclass(frozen=True, slots=True)
class SealFieldPaths:
    """The JSON paths of a seal message's values, such as "event.code". `zone` is the default time zone."""

    device: str
    code: str
    time: str
    zone: datetime.tzinfo = datetime.UTC
    # The incident code of each of the operator's own words, in lower case.
    alarms: Mapping[str, str] = field(default_factory=dict, hash=False)


def read(_: str, payload: bytes, fields: SealFieldPaths) -> Report:
    """Parse a seal's message. An unknown code is reported, and is no incident. Raises Unreadable without a code."""
    message = parse_lenient_json(payload)
    word = _text(value_at(message, fields.code), fields.code).strip()[:MAX_NAME_CHARS]
    code = fields.alarms.get(word.lower(), word.zfill(2))
    parts = Salvage()
    device = parts.read(lambda: _text(value_at(message, fields.device), fields.device)) or ""
    at_ms = parts.read(lambda: parse_time_ms(value_at(message, fields.time), fields.zone)) or UNDATED
    why = f"seal {device} reports event {code}" if device else f"a seal reports event {code}"
    incidents = (Incident(code, why, device),) if code in CODES else ()
    unknown = () if incidents or code == IGNORE else (word,)
    return Report(device, at_ms, incidents=incidents, remark=parts.remark, unknown_alarms=unknown)


def _text(value: Any, name: str) -> str:
    if isinstance(value, float) and value.is_integer():
        value = int(value)
    if isinstance(value, bool) or not isinstance(value, int | str) or not str(value):
        raise Unreadable(f"{name}: expected a text or a number")
    return str(value)
