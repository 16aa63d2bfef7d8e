"""What lanes, gateways and consoles call a truck's instruction and an officer's order."""

import hashlib
import json
from collections.abc import Mapping
from typing import Any, Final, Literal

from comity._contracts.escort.alarms import ALARM_PREFIX

Action = Literal["go", "wait", "aside", "back_out", "return"]
Order = Literal["read_again", "aside", "hold", "release", "recall", "dismiss", "close_alarm"]
# `gone`: that visit is over. `not_now`: the order does not fit where the truck is.
OrderResult = Literal["done", "gone", "not_now"]
# What a lane has said of a hold. `waiting` and `silent` lanes have not confirmed it. `lifted`: it was lifted there by
# way of another gateway, or on the lane's machine.
HoldDelivery = Literal["confirmed", "waiting", "silent", "lifted"]
HoldKind = Literal["officer", "alarm", "recall"]
# The incident by which an officer holds a truck, and the obstacle that a gateway shows for its own side's hold.
CUSTOMS_HOLD: Final = "customs_hold"
_ALARM_HOLD: Final = "alarm-"
# Marks a name as a camera's reading of a plate, which may be partial or wrong. All other names are compared exactly,
# except that a Chinese plate may be typed without its Chinese characters.
READING: Final = "read:"

MAX_TRUCKS_ASIDE: Final = 20
MAX_PHOTOS_PER_VISIT: Final = 6
MAX_LIVE_PHOTO_BYTES: Final = 2 * 1024 * 1024
MAX_ORDERS_PER_LANE: Final = 32
MAX_REASON_CHARS: Final = 300
MAX_HOLDS: Final = 1000
# A lane enforces any number. Of more than this, it confirms only some.
MAX_REPORTED_HOLDS: Final = 50_000
MAX_HOLD_NAMES: Final = 16
MAX_OTHER_HOLDS: Final = 200
MAX_LOCAL_LIFTS: Final = 50
MAX_LOCAL_STOPS: Final = 50
MAX_HOLDS_PER_ORDER: Final = 4
# A gateway takes 32 alerts of a terminal, and the trucks that stand aside need 20 of them.
MAX_ALARMS_SHOWN: Final = 8
# A lane that has not reported for this long is silent, and its instructions are withdrawn.
SILENT_AFTER_S: Final = 8.0


def alarm_hold_id(closure_id: str, name: str) -> str:
    """Return the id of the hold that an alarm's closure places on one plate, container or MRN."""
    # Lanes and gateways derive the same id, and no lane can pass one name off under the id of another.
    return _ALARM_HOLD + hashlib.sha256(json.dumps([closure_id, name]).encode()).hexdigest()[:32]


def is_alarm_hold(hold_id: str) -> bool:
    return hold_id.startswith(_ALARM_HOLD)


def alarm_finding(source: str) -> str:
    """Return how a lane words the finding for an alarm of this system."""
    return ALARM_PREFIX + source


def reason_in(payload: Mapping[Any, Any]) -> str:
    """Return a statement's reason as a hold or its lift keeps it: the code, and then the officer's words."""
    parts = (payload.get(name) for name in ("reason_code", "reason", "note"))
    return ": ".join(part.strip() for part in parts if isinstance(part, str) and part.strip())[:MAX_REASON_CHARS]
