"""Parses VDA 5050 messages from unmanned vehicles: versions 2.0, 2.1 and 3.0.

Source: the JSON Schemas `state`, `visualization` and `connection`, and the chapters on topics and on the connection, of
github.com/VDA5050/VDA5050. What 3.0 calls `mobileRobotPosition` with `localized`, 2.x calls `agvPosition` with
`positionInitialized`; and CONNECTION_BROKEN was CONNECTIONBROKEN.

Times without a time zone are read as UTC. Fields that the bridge does not need are ignored, null counts as absent, and
an unusable field is left out with a remark.
"""

import math
from collections.abc import Mapping
from typing import Any

from comity._api.bridge.drivers.local_map import LocalMap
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
    speed_of,
    text_in,
)

TOPICS = ("state", "visualization", "connection")
# Interface name, major version, manufacturer, serial number, topic: chapter "MQTT topic levels".
_LEVELS = 5
_POSITIONS = (("agvPosition", "positionInitialized"), ("mobileRobotPosition", "localized"))
_BROKEN = ("CONNECTIONBROKEN", "CONNECTION_BROKEN")
_CONNECTION_STATES = ("ONLINE", "OFFLINE", "HIBERNATING", *_BROKEN)
# The navigation seal code for "two reports missed".
MISSED = "06"


def topics(interface: str) -> tuple[str, ...]:
    """Return the topic filters for every version, manufacturer and vehicle under an interface name."""
    return tuple(f"{interface}/+/+/+/{topic}" for topic in TOPICS)


def read(topic: str, payload: bytes, maps: Mapping[str, LocalMap], border_nodes: tuple[str, ...] = ()) -> Report:
    """Parse a VDA 5050 message. Raises Unreadable."""
    levels = topic.rsplit("/", _LEVELS - 1)
    if len(levels) != _LEVELS or levels[-1] not in TOPICS:
        raise Unreadable("expected a topic such as uagv/v2/MANUFACTURER/SERIAL/state")
    message = parse_lenient_json(payload)
    device = f"{levels[2]}/{levels[3]}"
    fields = Salvage()
    timestamp = message.get("timestamp")  # optional in `visualization`
    at_ms = UNDATED if timestamp is None else fields.read(parse_time_ms, timestamp) or UNDATED
    if levels[-1] == "connection":
        lost = _lost(message)
        return Report(device, at_ms, incidents=lost, by_broker=bool(lost), remark=fields.remark)
    place = fields.read(_place, message, maps)
    speed = None if place is None else fields.read(_speed, message)
    order = fields.read(text_in, message, "orderId") or ""
    node, visit = fields.read(_reached, message) or ("", 0)
    ahead = _border_ahead(message.get("nodeStates"), border_nodes)
    return Report(device, at_ms, place, speed, order, node, remark=fields.remark, visit=visit, border_ahead=ahead)


def _border_ahead(nodes: Any, border_nodes: tuple[str, ...]) -> int:
    """Only a released node counts, because an update of the order may still replace any other."""
    for node in nodes if isinstance(nodes, list) else ():
        match node:
            case {"nodeId": name, "released": True, "sequenceId": int(number)} if name in border_nodes:
                return max(0, number)
    return 0


def _reached(message: dict[str, Any]) -> tuple[str, int] | None:
    """Return the last node reached on the current order, with its sequence number.

    A vehicle keeps naming the last node of its previous order until it reaches one of the new order. The numbers tell
    the two apart: a node of the current order has a lower one than all nodes still ahead, in `nodeStates`. Node 0 is
    where the order begins, so it does not count as reached.
    """
    node = text_in(message, "lastNodeId")
    if not node or not (visit := number_in(message, "lastNodeSequenceId")) > 0:
        return None
    if not isinstance(order := message.get("orderId"), str) or len(order) > MAX_NAME_CHARS:
        raise Unreadable("lastNodeId: ignored, because without orderId it may belong to an earlier order")
    ahead = message.get("nodeStates")
    if ahead is None:
        return node, int(visit)
    if not isinstance(ahead, list):
        raise Unreadable("nodeStates: expected a list")
    numbers = [each.get("sequenceId") for each in ahead if isinstance(each, dict)]
    usable = [number for number in numbers if isinstance(number, int | float) and not isinstance(number, bool)]
    # The nodes ahead are numbered consecutively, so the others decide if one number is unusable.
    if ahead and (not usable or len(usable) < len(ahead) - 1):
        raise Unreadable("nodeStates: expected a sequenceId in each node")
    return (node, int(visit)) if all(visit < number for number in usable) else None


def _lost(message: dict[str, Any]) -> tuple[Incident, ...]:
    state = message.get("connectionState")
    if state not in _CONNECTION_STATES:
        raise Unreadable(f"connectionState: expected one of {', '.join(_CONNECTION_STATES)}, got {str(state)[:40]!r}")
    return (Incident(MISSED, "the vehicle's connection broke"),) if state in _BROKEN else ()


def _place(message: dict[str, Any], maps: Mapping[str, LocalMap]) -> Place | None:
    """Return the vehicle's position, or None if the message has none or the vehicle does not know it."""
    for name, known in _POSITIONS:
        position = message.get(name)
        if position is None:
            continue
        if not isinstance(position, dict):
            raise Unreadable(f"{name}: expected a JSON object")
        if position.get(known) not in (True, None):
            return None
        map_id = text_in(position, "mapId")
        if map_id not in maps:
            raise Unreadable(f"mapId: {map_id!r} has no reference points in the bridge's configuration")
        return maps[map_id].place(number_in(position, "x"), number_in(position, "y"))
    return None


def _speed(message: dict[str, Any]) -> int | None:
    velocity = message.get("velocity")
    if not isinstance(velocity, dict) or velocity.get("vx") is None:
        return None
    sideways = 0.0 if velocity.get("vy") is None else number_in(velocity, "vy")
    return speed_of(math.hypot(number_in(velocity, "vx"), sideways))
