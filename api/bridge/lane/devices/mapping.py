"""Turns any reader's JSON or XML into the lane's message.

## Mapping a reader

If a device sends its own JSON or XML, give its reader a `map` in place of a `kind`. Each key of the map is a field of
[the lane's message](#the-lanes-message). Its value says where the device has that field: a path, a list of paths, or a
table with `path` and options.

A `preset` is a ready map for a known device. A map beside a preset replaces single fields, and `reads` can leave some
out.

A path consists of names separated by dots. In XML it begins with the root element, `@name` is an attribute, and
namespaces are left out. A path goes through every entry of a list, unless it picks one by number, as in
`results.0.plate`, or by a value, as in `results[label=owner].text`.

| option | meaning |
| --- | --- |
| `values` | the device's words and their meaning, such as `{ in = "forward" }`. Any other word is an error |
| `ignore` | the words that mean that nothing was read |
| `base64` | true if the text is in base64, as a `photo` always is |
| `attached` | for `photo`, instead of a path: true to take the largest JPEG of a multipart form |
| `join` | true if the paths give the parts of one value, such as a container's owner code and serial number |
| `optional` | true if `time`, `stored`, `direction` or the `plate` of an `answer` may be absent |
| `format` | for a `time` that is neither ISO 8601 nor Unix time: its pattern, such as `%d.%m.%Y %H:%M:%S` |
| `id`, `state` | for `seals`: paths inside each entry of `path`, or else of the event. `values` is for `state` |
| `passive` | for `seals` without a state: true if a broken seal cannot be read at all |
| `unit`, `stable` | for `mass`: `kg`, `t` or `g`, and the path of its stability flag. `values` translates that flag |
| `once` | for `mass`: true if each vehicle gets one message, with its final mass |

| further key of the map | meaning |
| --- | --- |
| `each` | the path of a list of events, inside which the other paths begin. A message that is a list needs none |
| `only` | the values of this lane's events, such as `{ "event.antenna" = ["1", "2"] }`. Others are ignored |
| `heartbeat` | texts, of which one stands in every message that has no reading |
| `encoding` | the encodings to try, such as `["utf-8", "gb18030"]`. By default UTF-8, or what the XML declares |

A message that has none of the map's paths is an error, unless it is a heartbeat. This keeps a wrong path from looking
like an empty lane.

A mapped reader's HTTP requests are answered with 200, instead of 204.
"""

import base64
import datetime
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Final

from comity._api.bridge.drivers.bodies import JPEG_START, multipart_parts, parse_tree
from comity._api.bridge.drivers.cameras.capture import MAX_POST_BYTES
from comity._api.bridge.drivers.indicators.driver import parse_mass_g
from comity._api.bridge.drivers.paths import FieldPath, entries
from comity._api.bridge.lane.core.readings import ALARM, INTACT, NO
from comity._api.bridge.lane.devices.message import (
    HEADER_FIELDS,
    MAX_LIST_ENTRIES,
    MAX_REPEATED_ENTRIES,
    READING_FIELDS,
)
from comity._api.bridge.report import MAX_NAME_CHARS, Unreadable, decode_as

HERE: Final = FieldPath("", ())
_FLAGS: Final = {"true": True, "1": True, "false": False, "0": False}


@dataclass(frozen=True, slots=True)
class FieldRule:
    paths: tuple[FieldPath, ...] = ()
    values: Mapping[str, str | bool] = field(default_factory=dict)
    ignore: tuple[str, ...] = ()
    base64: bool = False
    attached: bool = False
    join: bool = False
    optional: bool = False
    format: str = ""
    id: FieldPath = HERE
    is_whole_event: bool = False  # whether each event is one seal
    state: FieldPath | None = None
    passive: bool = False
    unit: str = ""
    stable: FieldPath | None = None
    once: bool = False

    def meaning(self, word: str, usual: Mapping[str, str | bool] | None = None) -> str | bool:
        """Translate a device's word. The keys of `values` are in lower case."""
        words = self.values or usual
        if words and word.lower() not in words:
            raise Unreadable(f"expected one of {', '.join(words)}, got {word[:40]!r}: add it to `values`")
        return words[word.lower()] if words else word


@dataclass(frozen=True, slots=True)
class ReaderMap:
    fields: Mapping[str, FieldRule] = field(default_factory=dict)
    each: FieldPath = HERE
    only: Mapping[FieldPath, tuple[str, ...]] = field(default_factory=dict)
    heartbeat: tuple[str, ...] = ()
    encoding: tuple[str, ...] = ()

    def heartbeat_in(self, payload: bytes) -> bytes:
        return next((mark for mark in map(str.encode, self.heartbeat) if mark in payload), b"")

    def messages(self, payload: bytes) -> list[dict[str, Any]]:
        """Return a message for each event. An unusable field has an Unreadable as its value. Raises Unreadable."""
        if len(payload) > MAX_POST_BYTES:
            raise Unreadable(f"is larger than {MAX_POST_BYTES} bytes")
        parts = [content for _, content in multipart_parts(payload)]
        photo = max((each for each in parts if each.startswith(JPEG_START)), key=len, default=b"")
        document = next((each for each in parts if each.lstrip().startswith((b"{", b"[", b"<"))), payload)
        try:
            lists = self.each.matches(parse_tree(document, self.encoding))
        except Unreadable:
            if self.heartbeat_in(payload):
                return []
            raise
        events = [event for each in lists for event in entries(each)]
        if len(events) > MAX_REPEATED_ENTRIES:
            raise Unreadable(f"expected at most {MAX_REPEATED_ENTRIES} events")
        paths = [path for name, rule in self.fields.items() if name in READING_FIELDS for path in rule.paths]
        readings = [event for event in events if not paths or any(path.matches(event) for path in paths)]
        if not readings and (events or not lists) and not self.heartbeat_in(payload):
            missing = " or ".join(each.text for each in (paths if lists else [self.each]))
            raise Unreadable(f"has nothing at {missing}: correct the path, or set `heartbeat` if this is one")
        own = [event for event in readings if self._is_of_this_lane(event)]
        messages: dict[object, dict[str, Any]] = {}
        for number, event in enumerate(own):
            message = self._message(event, b"" if number else photo)
            is_by_radio = message.keys() & READING_FIELDS.keys() <= {"tags", "seals"}
            messages[repr(message | {"time": None}) if is_by_radio else number] = message  # the last repeat stays
            if len(messages) > MAX_LIST_ENTRIES:
                raise Unreadable(f"expected at most {MAX_LIST_ENTRIES} events that differ")
        return [*messages.values()]

    def _is_of_this_lane(self, event: Any) -> bool:
        if missing := [path.text for path in self.only if not path.matches(event)]:
            raise Unreadable(f"has nothing at {missing[0]}, which `only` names")
        return all({*path.texts(event)} & {*wanted} for path, wanted in self.only.items())

    def _message(self, event: Any, photo: bytes) -> dict[str, Any]:
        message: dict[str, Any] = {}
        for name, rule in self.fields.items():
            try:
                value = (base64.b64encode(photo).decode() or None) if rule.attached else self._value(name, rule, event)
            except (Unreadable, ValueError) as error:
                value = Unreadable(str(error)[:MAX_NAME_CHARS])
            # Without these, an old event would pass for a new one, and a yes would count for any vehicle.
            is_needed = name in HEADER_FIELDS or (name == "plate" and "answer" in self.fields)
            if value is None and is_needed and not rule.optional:
                value = Unreadable(f"nothing is at {rule.paths[0].text}: correct the path, or set `optional`")
            if value is not None:
                message[name] = value
        return message

    def _value(self, name: str, rule: FieldRule, event: Any) -> Any:
        if name == "seals":
            nodes = [event] if rule.is_whole_event else [each for path in rule.paths for each in path.nodes(event)]
            seals = (self._seal(rule, each) for each in nodes)
            return [each for each in seals if each is not None] or None
        if name in ("plate", "trailer", "tags"):
            for path in rule.paths:
                _check_identifiers(path, event)
        columns = [self._texts(rule, path, event) for path in rule.paths]
        if rule.join and len({*map(len, columns)}) > 1:
            raise Unreadable("a part of it was not read")
        texts = [*map("".join, zip(*columns, strict=True))] if rule.join else [e for each in columns for e in each]
        if not texts or name in ("tags", "containers"):
            return texts or None
        if name == "photo":
            return texts[0].rpartition("base64,")[2]
        if name == "answer":
            return _worst_answer(rule, texts, event)
        text = _single(texts)
        if name == "mass":
            return _mass(rule, text, event)
        if rule.format:
            return datetime.datetime.strptime(text, rule.format).isoformat()
        if name == "time" and text.replace(".", "", 1).isdecimal() and "." in text:
            return float(text)
        return rule.meaning(text, _FLAGS if name == "stored" else None)

    def _texts(self, rule: FieldRule, path: FieldPath, node: Any) -> list[str]:
        texts = path.texts(node)
        if rule.base64:
            texts = [decode_as(base64.b64decode(each, validate=True), self.encoding) for each in texts]
        return [each for each in texts if each not in rule.ignore]

    def _seal(self, rule: FieldRule, entry: Any) -> dict[str, Any] | None:
        """Leave out what is unusable. The lane reports that, and still hears a broken seal beside this one."""
        seal: dict[str, Any] = {}
        try:
            _check_identifiers(rule.id, entry)
            numbers = self._texts(rule, rule.id, entry)
            if not numbers and rule.id.matches(entry):
                return None
            seal["id"] = _single(numbers)
            seal["state"] = INTACT if rule.state is None else rule.meaning(_single(rule.state.texts(entry)))
        except Unreadable, ValueError:
            seal["state"] = None
        return seal


def _check_identifiers(path: FieldPath, node: Any) -> None:
    if any(isinstance(each, bool | float) for each in path.nodes(node)):
        raise Unreadable(f"{path.text} is a flag or a fraction: expected the path of a text")


def _single(texts: list[str]) -> str:
    if len({*texts}) != 1:
        raise Unreadable(f"expected one value, got {len(texts)}: correct the path, or pick one, as in results.0.plate")
    return texts[0]


def _worst_answer(rule: FieldRule, texts: list[str], event: Any) -> str | bool:
    """A portal may report each of its detectors, and one alarm outweighs all else."""
    meanings = {rule.values.get(each.lower(), each.lower()) for each in texts}
    if against := [each for each in (ALARM, NO) if each in meanings]:
        return against[0]
    if any(not 0 < len(path.texts(event)) == len(path.nodes(event)) for path in rule.paths):
        raise Unreadable("a part of it is empty")
    return _single([str(rule.meaning(each)) for each in texts])


def _mass(rule: FieldRule, text: str, event: Any) -> dict[str, Any]:
    is_stable = rule.stable is None or rule.meaning(_single(rule.stable.texts(event)), _FLAGS)
    return {"kg": parse_mass_g(f"{text[:MAX_NAME_CHARS]} {rule.unit}") / 1000, "stable": is_stable, "once": rule.once}
