"""The one message in which a lane hears its devices, and its JSON Schema. `readings` parses it.

## The lane's message

Every driver turns what its device sends into this message. Your own adapter can send it too: declare a reader with
`kind = "message"`, list its fields in `reads`, and post to `/NAME` or publish to its `topic`.

```json
{"device": "gantry", "time": "2026-12-19T21:04:05.120+05:00", "direction": "forward",
 "plate": "KZ/778ABC18", "seals": [{"id": "HS00000184", "state": "intact"}]}
```

| field | meaning |
| --- | --- |
| `device` | the reader's `name`. A message with nothing else is a heartbeat |
| `time` | when the device saw it, by its own clock: ISO 8601, or Unix seconds or milliseconds |
| `stored` | true for an event from the device's memory |
| `direction` | `forward` (towards the barrier), `reverse` or `unknown` |
| `plate`, `trailer` | the plates, [as far as they were read](docs/reference/lanes.md#partial-plates) |
| `tags` | the radio tags of tractor and trailer, as the register of vehicles has them |
| `containers` | container numbers |
| `seals` | customs seals, each with its `id` and its `state`: `intact`, `broken` or `missing` |
| `mass` | `kg`, `stable`, and optionally the `tare_kg` that it includes. Send every change, also to zero |
| `mass.once` | true if each vehicle gets only this weighing. The visit then ends as in a lane without a scale |
| `presence` | `none` or `occupied`; or how vehicles stand on the scale: `partial`, `whole` (exactly one) or `several` |
| `photo`, `pass` | a JPEG in base64; the text of a crossing pass or an offer |
| `answer` | [another system's](docs/reference/lanes.md#other-systems) `yes`, `no` or `alarm` |

[The JSON Schema](docs/schemas/lane-message.json) has the limits. The lane answers 204 once the message is on disk, and
400 with the reason if any of it was unusable. Even after a 400, it takes the usable fields, so that a bad plate cannot
hide a broken seal. A seal whose state is not understood counts as unread for the whole visit.
"""

from typing import Any, Final

from comity._api.bridge.lane.core.readings import ANSWERS, INTACT, PRESENCES, DeviceReading
from comity._api.bridge.report import MAX_NAME_CHARS

MAX_LIST_ENTRIES: Final = 256
MAX_REPEATED_ENTRIES: Final = 10_000  # a radio reader reports each tag many times
MAX_MASS_KG: Final = 1_000_000
SEAL_STATES: Final = (INTACT, "broken", "missing")
FORWARD, REVERSE, UNKNOWN = DIRECTIONS = ("forward", "reverse", "unknown")


def _object(properties: dict[str, Any], *required: str) -> dict[str, Any]:
    return {"type": "object", "properties": properties, "required": [*required], "additionalProperties": False}


def _list(items: dict[str, Any]) -> dict[str, Any]:
    return {"type": "array", "items": items, "maxItems": MAX_REPEATED_ENTRIES}


_TEXT: Final = {"type": "string", "minLength": 1, "maxLength": MAX_NAME_CHARS}
_KG: Final = {"type": "number", "minimum": -MAX_MASS_KG, "maximum": MAX_MASS_KG}
HEADER_FIELDS: Final[dict[str, Any]] = {
    "device": _TEXT,
    "time": {"type": ["string", "number"]},
    "stored": {"type": "boolean"},
    "direction": {"enum": [*DIRECTIONS]},
}
READING_FIELDS: Final[dict[str, Any]] = {
    "plate": _TEXT,
    "trailer": _TEXT,
    "tags": _list(_TEXT),
    "containers": _list(_TEXT),
    "seals": _list(_object({"id": _TEXT, "state": {"enum": [*SEAL_STATES]}}, "id", "state")),
    "mass": _object(
        {"kg": _KG, "stable": {"type": "boolean"}, "tare_kg": _KG, "once": {"type": "boolean"}}, "kg", "stable"
    ),
    "presence": {"enum": [*PRESENCES]},
    "photo": {"type": "string", "contentEncoding": "base64", "contentMediaType": "image/jpeg"},
    "pass": {"type": "string"},
    "answer": {"enum": [*ANSWERS]},
}
SCHEMA: Final = {
    "$schema": "https://json-schema.org/draft/2020-12/schema",
    "title": "What a device tells a Comity lane",
    **_object(HEADER_FIELDS | READING_FIELDS, "device"),
}


def fields_of(read: DeviceReading) -> set[str]:
    """Return the names of the fields that have a reading."""
    seen, has_mass = read.seen, read.seen.mass_g is not None or read.moving_g
    identifiers = seen.vehicle, seen.trailer, seen.tags, seen.containers, seen.seals
    values = *identifiers, has_mass, read.presence, seen.photo_sha256, read.crossing_pass or read.offer, read.answer
    return {name for name, value in zip(READING_FIELDS, values, strict=True) if value}
