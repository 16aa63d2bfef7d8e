"""Parses what a lane's cameras, readers and scanners send, into the one message of `message`.

An identifier may have any usual spelling (`contracts.kernel.identify`); anything else raises `Unreadable`. Invalid
entries in a list are skipped, because a seal reader also picks up the tags on pallets.
"""

import base64
import hashlib
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Annotated, Any, Final

from comity._api.bridge.drivers.cameras import CAMERAS
from comity._api.bridge.drivers.cameras.capture import MAX_POST_BYTES, Capture
from comity._api.bridge.lane.core.readings import (
    INTACT,
    NO,
    YES,
    DeviceReading,
    LaneReadings,
    merge_readings,
    weighing,
    worst_states,
)
from comity._api.bridge.lane.devices import message
from comity._api.bridge.lane.devices.mapping import ReaderMap
from comity._api.bridge.lane.devices.message import SEAL_STATES
from comity._api.bridge.lane.devices.plate_text import (
    MISDECODED_PROVINCES,
    bare_plate,
    with_country,
    without_placeholders,
)
from comity._api.bridge.report import (
    MAX_MESSAGE_BYTES,
    MAX_NAME_CHARS,
    Salvage,
    Unreadable,
    number_in,
    parse_json_object,
    parse_time_ms,
    value_at,
)
from comity._api.documents.attachments.kinds import MAX_PHOTO_BYTES, check_photo
from comity._api.protocol.plates import has_province
from comity._api.runtime.settings import Key, OneOf, Range
from comity._contracts.kernel.identifiers import IdentifierError, parse_container, parse_seal
from comity._contracts.kernel.identify import normalise_identifier
from comity._contracts.kernel.plates import parse_any_vehicle
from comity._contracts.proofs.crossing_pass import parse_pass
from comity._contracts.proofs.pass_code import decode_base45, decode_pass_code, encode_pass_code
from comity._ledger.errors import Malformed
from comity._ledger.parsing.codes import LOOK_ALIKES
from comity._ledger.statement import STATEMENT_START, parse_statement

KINDS: Final = ("vehicle", "containers", "seals", "photo", "pass", *CAMERAS, "message")
# What cameras send when they could not read a plate. Every plate has a digit, but fleet vehicle names need not.
_NOTHING_READ: Final = ("", "UNKNOWN", "NOPLATE", "NONE", "NULL", "NA")
# A container number has 11 characters. Cameras also read size codes and brands, which have fewer digits.
_resembles_container = re.compile(r"(?=(?:\D*\d){4})[A-Z0-9?*_]{9,13}").fullmatch
_OFFER_START: Final = encode_pass_code(STATEMENT_START)
# The keys of a seal's entry that say nothing of its state. Any other might say that it is broken.
_NEUTRAL_KEYS: Final = frozenset(("id", "epc", "tid", "rssi", "antenna", "count", "time", "timestamp"))
_is_tag = re.compile("[0-9A-Z]{1,64}").fullmatch
_KIND_OF_FIELD: Final = {"plate": "vehicle", "mass": "weighbridge"}
_BAD_SEAL: Final = f"expected a seal's number, and one of {', '.join(SEAL_STATES)}"
_FAULTS_SHOWN: Final = 3


@dataclass(frozen=True, slots=True)
class ReaderConfig:
    """The configuration of one device in a lane, and the kind of value that it reads.

    `field` is the path of the value in its JSON, such as "result.0.plate", or "" for the whole message. `country` is
    the default for plates without one, and `more_countries` are chosen by a plate's shape. A device that sends nothing
    for `silent_s` is reported to the officers, unless that is 0.
    """

    name: str
    kind: Annotated[str, OneOf(KINDS)]
    field: str = ""
    country: str = ""
    more_countries: tuple[str, ...] = ()
    silent_s: Annotated[float, Range(1, 86_400, whole=True)] = 0.0
    # Whether the plates that it reads are those of trailers.
    of_trailer: Annotated[bool, Key("trailer")] = False
    # The direction that it reports for a vehicle on its way to the barrier. By default `forward`, or `any` at the rear.
    direction: Annotated[str, OneOf((message.FORWARD, message.REVERSE, "any"))] = ""
    # For the kind `message`: the fields that it sends, and, if it answers, whether the lane needs its yes.
    reads: tuple[str, ...] = ()
    required: bool = True
    mapping: ReaderMap | None = None
    yes_needs_plate: bool = True

    @property
    def provides(self) -> tuple[str, ...]:
        """What it reads of the vehicle in the lane, as `LaneRules.devices` names it."""
        if self.kind == "message":
            return () if "answer" in self.reads else tuple(_KIND_OF_FIELD.get(each, each) for each in self.reads)
        return ("trailer" if self.of_trailer else "vehicle" if self.kind in CAMERAS else self.kind,)

    def is_departing(self, direction: str) -> bool:
        expected = self.direction or ("any" if self.of_trailer else message.FORWARD)
        return direction in (message.FORWARD, message.REVERSE) and expected not in ("any", direction)


class PartlyUnreadable(Unreadable):
    """The device must learn that its message was faulty, and the lane must still hear the `usable` part."""

    def __init__(self, reason: str, usable: DeviceReading) -> None:
        super().__init__(reason)
        self.usable = usable


def read(reading: ReaderConfig, payload: bytes) -> DeviceReading:
    """Parse a message from the given device. Raises Unreadable."""
    try:
        found = replace(_parse(reading, payload), device=reading.name)
    except (IdentifierError, Malformed) as error:
        raise Unreadable(f"{reading.name}: {error}") from error
    if found.unclear_seals and not found.seen.seals:
        raise PartlyUnreadable(found.remark, found)
    return found


def read_all(reading: ReaderConfig, payload: bytes) -> tuple[list[DeviceReading], Unreadable | None]:
    """Return all that is usable in a message, which may be a list of events, and the first fault in it."""
    parsers = [partial(read, reading, payload)]
    if reading.mapping is not None:
        try:
            messages = reading.mapping.messages(payload)
        except Unreadable as error:
            return [], error
        parsers = [partial(read_message, reading, {"device": reading.name, **each}) for each in messages]
    found, faults = [], []
    for parse in parsers:
        try:
            found.append(parse())
        except Unreadable as error:
            faults.append(error)
            if isinstance(error, PartlyUnreadable) and not error.usable.is_empty:
                found.append(error.usable)
    return found, next(iter(faults), None)


def _parse(reading: ReaderConfig, payload: bytes) -> DeviceReading:
    match reading.kind:
        case camera if camera in CAMERAS:
            return _of_capture(reading, CAMERAS[camera](payload))
        case "message":
            return read_message(reading, _document(payload))
        case "photo":
            return _photo(payload)
        case "pass":
            return _pass(payload)
        case "vehicle":
            return _plate(value_at(parse_json_object(payload), reading.field), reading)
        case "containers":
            return _containers(_texts(value_at(parse_json_object(payload), reading.field)))
    return _seals(value_at(parse_json_object(payload), reading.field))


def _document(payload: bytes) -> dict[str, Any]:
    return parse_json_object(payload, MAX_POST_BYTES if b'"photo"' in payload else MAX_MESSAGE_BYTES)


def read_message(reading: ReaderConfig, document: dict[str, Any]) -> DeviceReading:
    """Parse the lane's own message. Raises Unreadable."""
    if document.get("device") != reading.name:
        raise Unreadable(f"device: expected {reading.name!r}, got {str(document.get('device'))[:40]!r}")
    found, faults = DeviceReading(LaneReadings(), device=reading.name), {}
    if len(document) > message.MAX_LIST_ENTRIES:
        raise Unreadable(f"expected at most {message.MAX_LIST_ENTRIES} entries")
    for name, value in document.items():
        try:
            found = _with_field(found, reading, name, value)
        except (Unreadable, IdentifierError, Malformed, ValueError) as error:
            faults[name] = f"{name[:40]!r}: {error}"
    if found.unclear_seals or _BAD_SEAL in found.remark:
        faults["seals"] = found.remark
    if "answer" in reading.reads and "answer" in faults:  # it may be an alarm, so no earlier yes may stand
        found = replace(found, answer=NO)
    if "answer" in reading.reads and not found.answer:  # its plate does not show a vehicle in this lane
        found = replace(found, seen=LaneReadings())
    if not faults:
        return found
    may_be_old = not faults.keys() <= message.READING_FIELDS.keys()  # a faulty header may have meant to say so
    if may_be_old and not found.answer:  # bad news must count in doubt, and a yes is dropped below
        found = replace(found, is_stored=True)
    if found.answer == YES:  # without its plate, it would count for whoever is there
        found = DeviceReading(LaneReadings())
    raise PartlyUnreadable("; ".join([*faults.values()][:_FAULTS_SHOWN]), found)


def _with_field(found: DeviceReading, reading: ReaderConfig, name: str, value: Any) -> DeviceReading:
    if name not in (*message.HEADER_FIELDS, *reading.reads):
        raise Unreadable(f"expected only the fields in this reader's `reads`: {', '.join(reading.reads)}")
    if isinstance(value, Unreadable):  # a reader's map could not fill this field
        raise value
    changes: dict[str, Any] = {}
    match name:
        case "time":
            changes = {"time_ms": parse_time_ms(value)}
        case "stored":
            changes = {"is_stored": _flag(value)}
        case "direction":
            changes = {"is_departing": reading.is_departing(_choice(value, message.DIRECTIONS))}
        case "presence" | "answer":
            changes = {name: _choice(value, message.READING_FIELDS[name]["enum"])}
        case _ if name != "device":
            part = _part(reading, name, value)
            others = ("photo", "crossing_pass", "offer", "remark", "moving_g", "unclear_seals", "is_weighed_once")
            changes = {each: getattr(part, each) for each in others if getattr(part, each)}
            changes["seen"] = merge_readings(found.seen, part.seen)
            changes["reported"] = {**found.reported, **part.reported}
            changes["residual_g"] = (part if name == "mass" else found).residual_g
    return replace(found, **changes)


def _part(reading: ReaderConfig, name: str, value: Any) -> DeviceReading:
    match name, value:
        case "plate" | "trailer", str():
            return _plate(value, replace(reading, of_trailer=name == "trailer"))
        case "tags", list():
            return DeviceReading(LaneReadings(tags=tuple(map(_tag, _texts(value)))))
        case "containers", list():
            return _containers(_texts(value))
        case "seals", list():
            return _seals(value, needs_state=True)
        case "mass", dict():
            return _mass(value)
        case "photo", str():
            return _photo(base64.b64decode(value))
        case "pass", str():
            return _pass(value.encode())
    raise Unreadable(f"expected a JSON {message.READING_FIELDS[name]['type']}")


def _flag(value: Any) -> bool:
    if not isinstance(value, bool):
        raise Unreadable("expected true or false")
    return value


def _choice(value: Any, choices: Sequence[str]) -> str:
    if not isinstance(value, str) or value.strip().lower() not in choices:
        raise Unreadable(f"expected one of {', '.join(choices)}, got {str(value)[:40]!r}")
    return value.strip().lower()


def _tag(text: str) -> str:
    tag = re.sub(r"[\s:-]", "", text).upper()
    if not _is_tag(tag):
        raise Unreadable(f"expected up to 64 letters and digits, got {text[:40]!r}")
    return tag


def _mass(value: dict[str, Any]) -> DeviceReading:
    if value.keys() - {"tare_kg", "once"} != {"kg", "stable"}:
        raise Unreadable("expected kg, stable, and optionally tare_kg and once")
    kg, tare_kg = number_in(value, "kg"), number_in({"tare_kg": 0, **value}, "tare_kg")
    if max(abs(kg), abs(tare_kg)) > message.MAX_MASS_KG:
        raise Unreadable(f"expected at most {message.MAX_MASS_KG} kg")
    weighed = weighing(round(kg * 1000), round(tare_kg * 1000) or None, is_stable=_flag(value["stable"]))
    return replace(weighed, is_weighed_once=_flag(value.get("once", False)))


def _photo(photo: bytes) -> DeviceReading:
    return DeviceReading(LaneReadings(photo_sha256=_photo_sha256(photo)), photo)


def _pass(scanned: bytes) -> DeviceReading:
    if (code := _code(scanned)).startswith(_OFFER_START):
        return DeviceReading(LaneReadings(), offer=parse_statement(decode_base45(code)).raw)
    crossing_pass = decode_pass_code(scanned)
    parse_pass(crossing_pass)
    return DeviceReading(LaneReadings(), crossing_pass=crossing_pass)


def _code(scanned: bytes) -> str:
    """Return a scanner's text without line breaks and Caps Lock. A space is a letter of the code."""
    return re.sub(r"[\r\n\t]", "", scanned.decode("utf-8-sig", "replace")).upper()


def _photo_sha256(photo: bytes) -> bytes:
    if len(photo) > MAX_PHOTO_BYTES:
        raise Unreadable(f"photo: expected at most {MAX_PHOTO_BYTES} bytes")
    try:
        check_photo(photo)
    except Malformed as error:
        raise Unreadable(f"photo: {error}") from error
    return hashlib.sha256(photo).digest()


def _of_capture(reading: ReaderConfig, capture: Capture | None) -> DeviceReading:
    """Use the plate and the first valid photo of a camera's post, each even if the other is unusable."""
    if capture is None:
        return DeviceReading(LaneReadings())
    parts = Salvage()
    time_ms = parts.read(parse_time_ms, capture.time) if capture.time else None
    if capture.is_heartbeat:
        return DeviceReading(LaneReadings(), time_ms=time_ms)
    plate = parts.read(_plate, capture.plate, reading) or DeviceReading(LaneReadings())
    found = next(filter(None, (parts.read(_photo, each) for each in capture.photos)), plate)
    return replace(
        found,
        seen=merge_readings(plate.seen, found.seen),
        reported=plate.reported,
        remark=parts.remark,
        time_ms=time_ms,
        is_departing=reading.is_departing(capture.direction),
    )


def _plate(value: Any, reading: ReaderConfig) -> DeviceReading:
    if not isinstance(value, str):
        raise Unreadable(f"expected a plate, got {type(value).__name__}")
    text = value.strip().translate(MISDECODED_PROVINCES).translate(LOOK_ALIKES)
    characters = bare_plate(text.rpartition("/")[2])
    text = without_placeholders(text)
    is_guess = "/" not in text
    if is_guess:
        # The country that is guessed for an answer is never shown or signed, so such a reader needs none.
        country = reading.country or ("CN" if "answer" in reading.reads else "")
        text = with_country(text, (country, *reading.more_countries) if country else ())
    if not text.lower().startswith("fleet/"):
        text = text.replace("-", "").replace(".", "")  # as some countries print them
    try:
        vehicle = normalise_identifier(parse_any_vehicle, text)
    except IdentifierError as error:
        hint = "" if "/" in text else "; set `country` for plates that have none"
        raise Unreadable(f"{reading.name}: {error}{hint}") from error
    of, _, plate = vehicle.partition("/")
    if plate.replace("-", "") in _NOTHING_READ or (of != "fleet" and not any(map(str.isdigit, plate))):
        raise Unreadable(f"no plate was read: {value[:40]!r}")
    seen = LaneReadings(trailer=vehicle) if reading.of_trailer else LaneReadings(vehicle=vehicle)
    prefix = f"{of}/" if not is_guess or of == "fleet" or has_province(vehicle) else ""
    return DeviceReading(
        seen, reported={vehicle: prefix + (characters if characters.replace("?", "") == plate else plate)}
    )


def _entries(value: Any) -> list[Any]:
    values = value if isinstance(value, list) else [value]
    if message.MAX_LIST_ENTRIES < len(values) <= message.MAX_REPEATED_ENTRIES:
        values = [*{_seal(entry, needs_state=False): entry for entry in values}.values()]
    if len(values) > message.MAX_LIST_ENTRIES:
        raise Unreadable(f"expected at most {message.MAX_LIST_ENTRIES} entries")
    return values


def _texts(value: Any) -> list[str]:
    values = _entries(value)
    texts = [each[:MAX_NAME_CHARS] for each in values if isinstance(each, str)]
    if values and not texts:
        raise Unreadable("expected a string or a list of strings")
    return texts


def _containers(texts: Sequence[str]) -> DeviceReading:
    """Read container numbers. One that is nearly valid is kept too, because it may be all that shows a swap."""
    compact = {text: re.sub(r"[\s.-]", "", text.translate(LOOK_ALIKES)).upper() for text in texts}
    nearly = [text for text in texts if _resembles_container(compact[text])]
    try:
        found, remark = _identified(parse_container, texts)
    except IdentifierError as error:
        if not nearly:
            raise
        found, remark = {}, str(error)
    garbled = tuple(compact[text] for text in nearly if text not in found)
    return DeviceReading(LaneReadings(containers=tuple(found.values()), garbled=garbled), remark=remark)


def _seals(value: Any, *, needs_state: bool = False) -> DeviceReading:
    """Read a list of seals. An unusable entry is skipped, so that it cannot hide a broken seal beside it."""
    entries = [_seal(each, needs_state=needs_state) for each in _entries(value)]
    fault = "" if all(map(all, entries)) else _BAD_SEAL
    found, remark = _identified(parse_seal, [text for text, _ in entries if text])
    if fault and not found:
        raise Unreadable(fault)
    return DeviceReading(
        LaneReadings(seals=worst_states((found[text], state) for text, state in entries if state and text in found)),
        remark="; ".join(filter(None, (fault, remark))),
        unclear_seals=tuple(found[text] for text, state in entries if not state and text in found),
    )


def _seal(entry: Any, *, needs_state: bool) -> tuple[str, str]:
    """Return a seal's number and state, each empty unless understood. A passive seal answers only while intact."""
    fields = entry if isinstance(entry, dict) else {"id": entry}
    is_bare = fields.keys() <= _NEUTRAL_KEYS and not needs_state
    number, state = fields.get("id"), str(fields.get("state", fields.get("status", INTACT if is_bare else ""))).lower()
    if state == INTACT and (status := str(fields.get("status")).lower()) in SEAL_STATES:
        state = status  # if the two keys contradict each other, the worse one counts
    return number[:MAX_NAME_CHARS] if isinstance(number, str) else "", state if state in SEAL_STATES else ""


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
    return found, "; ".join(f"skipped {text[:40]!r}: {error}" for text, error in faults[:_FAULTS_SHOWN])
