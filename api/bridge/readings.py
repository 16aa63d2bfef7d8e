"""Parses the identifiers in the messages of a lane's cameras, readers and scanners.

An identifier may have any usual spelling (`contracts.identify`); anything else raises `Unreadable`. Invalid entries in
a list are skipped, because a seal reader also picks up the tags on pallets.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any, Final

from comity.api.attachments.kinds import MAX_PHOTO_BYTES, check_photo
from comity.api.bridge.passage import INTACT, LaneReadings
from comity.api.bridge.report import Unreadable, parse_json_object
from comity.contracts.documents.crossing_pass import parse_pass
from comity.contracts.documents.pass_code import decode_pass_code
from comity.contracts.identify import normalise_identifier
from comity.contracts.kernel.identifiers import IdentifierError, parse_container, parse_seal, parse_vehicle
from comity.ledger.errors import Malformed
from comity.ledger.parsing.codes import LOOK_ALIKES

KINDS: Final = ("vehicle", "containers", "seals", "photo", "pass")
# What cameras send when they could not read a plate. Every plate has a digit, but fleet vehicle names need not.
_NOTHING_READ: Final = ("", "UNKNOWN", "NOPLATE", "NONE", "NULL", "NA")
SEAL_STATES: Final = (INTACT, "broken", "missing")


@dataclass(frozen=True, slots=True)
class ReaderConfig:
    """The configuration of one device in a lane, and the kind of value that it reads.

    `field` is the path of the value in its JSON, such as "result.0.plate", or "" for the whole message. `country` is
    the default for plates without one.
    """

    name: str
    kind: str
    field: str = ""
    country: str = ""


@dataclass(frozen=True, slots=True)
class DeviceReading:
    """A parsed device message: its readings, and any photo or crossing pass. `remark` describes skipped entries."""

    seen: LaneReadings
    photo: bytes = b""
    crossing_pass: bytes = b""
    remark: str = ""


def read(reading: ReaderConfig, payload: bytes) -> DeviceReading:
    """Parse a message from the given device. Raises Unreadable."""
    try:
        match reading.kind:
            case "photo":
                if len(payload) > MAX_PHOTO_BYTES:
                    raise Unreadable(f"photo: expected at most {MAX_PHOTO_BYTES} bytes")
                check_photo(payload)
                return DeviceReading(LaneReadings(photo_sha256=hashlib.sha256(payload).digest()), photo=payload)
            case "pass":
                crossing_pass = decode_pass_code(payload)
                parse_pass(crossing_pass)
                return DeviceReading(LaneReadings(), crossing_pass=crossing_pass)
            case "vehicle":
                return DeviceReading(
                    LaneReadings(vehicle=_vehicle(value_at(parse_json_object(payload), reading.field), reading.country))
                )
            case "containers":
                texts = _texts(value_at(parse_json_object(payload), reading.field))
                found, remark = _identified(parse_container, texts)
                return DeviceReading(LaneReadings(containers=tuple(found.values())), remark=remark)
        states = dict(_seals(value_at(parse_json_object(payload), reading.field)))
        found, remark = _identified(parse_seal, tuple(states))
        return DeviceReading(
            LaneReadings(seals={number: states[text] for text, number in found.items()}), remark=remark
        )
    except (IdentifierError, Malformed) as error:
        raise Unreadable(f"{reading.name}: {error}") from error


def merge_readings(before: LaneReadings, more: LaneReadings) -> LaneReadings:
    """Merge new readings into earlier ones. The newer value of each item wins."""
    return replace(
        before,
        vehicle=more.vehicle or before.vehicle,
        containers=tuple(dict.fromkeys((*before.containers, *more.containers))),
        seals={**before.seals, **more.seals},
        mass_g=before.mass_g if more.mass_g is None else more.mass_g,
        photo_sha256=more.photo_sha256 or before.photo_sha256,
    )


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


def _vehicle(value: Any, country: str) -> str:
    if not isinstance(value, str):
        raise Unreadable(f"expected a plate, got {type(value).__name__}")
    text = (value if "/" in value or not country else f"{country}/{value}").strip().translate(LOOK_ALIKES)
    if not text.lower().startswith("fleet/"):
        text = text.replace("-", "").replace(".", "")  # as some countries print them
    vehicle = normalise_identifier(parse_vehicle, text)
    of, _, plate = vehicle.partition("/")
    if plate.replace("-", "") in _NOTHING_READ or (of != "fleet" and not any(map(str.isdigit, plate))):
        raise Unreadable(f"no plate was read: {value[:40]!r}")
    return vehicle


def _texts(value: Any) -> list[str]:
    values = value if isinstance(value, list) else [value]
    if not all(isinstance(each, str) for each in values):
        raise Unreadable("expected a string or a list of strings")
    return values


def _seals(value: Any) -> Iterator[tuple[str, str]]:
    """Yield number and state of each seal, given as {"id": …, "state": …} or as a bare number (intact)."""
    for each in value if isinstance(value, list) else [value]:
        number, state = (each.get("id"), each.get("state", INTACT)) if isinstance(each, dict) else (each, INTACT)
        if not isinstance(number, str) or state not in SEAL_STATES:
            raise Unreadable(f"expected a seal's number, and one of {', '.join(SEAL_STATES)}")
        yield number, state


def _identified(parse: Callable[[str], object], texts: Sequence[str]) -> tuple[dict[str, str], str]:
    """Return the canonical form of each valid text, and a remark on the rest. Raises IdentifierError if none is
    valid.
    """
    found, faults = {}, []
    for text in texts:
        try:
            found[text] = normalise_identifier(parse, text)
        except IdentifierError as error:
            faults.append((text, error))
    if faults and not found:
        raise faults[0][1]
    return found, "; ".join(f"skipped {text[:40]!r}: {error}" for text, error in faults)
