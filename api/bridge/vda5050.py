"""Parses VDA 5050 messages from unmanned vehicles: versions 2.0, 2.1 and 3.0.

Source: the JSON Schemas `state`, `visualization` and `connection`, and the chapters on topics and on the connection, of
github.com/VDA5050/VDA5050. What 3.0 calls `mobileRobotPosition` with `localized`, 2.x calls `agvPosition` with
`positionInitialized`; and CONNECTION_BROKEN was CONNECTIONBROKEN.

Times without a time zone are read as UTC. Fields that the bridge does not need are ignored.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

from comity.api.bridge.local_map import LocalMap
from comity.api.bridge.report import (
    Incident,
    Place,
    Report,
    Unreadable,
    number_in,
    parse_json_object,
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


def read(topic: str, payload: bytes, maps: Mapping[str, LocalMap]) -> Report:
    """Parse a VDA 5050 message. Raises Unreadable."""
    levels = topic.rsplit("/", _LEVELS - 1)
    if len(levels) != _LEVELS or levels[-1] not in TOPICS:
        raise Unreadable("expected a topic such as uagv/v2/MANUFACTURER/SERIAL/state")
    message = parse_json_object(payload)
    device = f"{levels[2]}/{levels[3]}"
    at_ms = parse_time_ms(message.get("timestamp"))
    if levels[-1] == "connection":
        lost = _lost(message)
        return Report(device, at_ms, incidents=lost, by_broker=bool(lost))
    place, remark = _place(message, maps)
    speed = _speed(message) if place is not None else None
    return Report(device, at_ms, place, speed, text_in(message, "orderId"), _reached(message), remark=remark)


def _reached(message: dict[str, Any]) -> str:
    """Return the last node reached on the current order, or "".

    A vehicle keeps naming the last node of its previous order. An order begins at node 0, where the vehicle already is,
    and the nodes still ahead are in `nodeStates`.
    """
    node = text_in(message, "lastNodeId")
    if not node or not number_in(message, "lastNodeSequenceId"):
        return ""
    ahead = message.get("nodeStates", [])
    if not isinstance(ahead, list):
        raise Unreadable("nodeStates: expected a list")
    return "" if any(isinstance(each, dict) and each.get("nodeId") == node for each in ahead) else node


def _lost(message: dict[str, Any]) -> tuple[Incident, ...]:
    state = message.get("connectionState")
    if state not in _CONNECTION_STATES:
        raise Unreadable(f"connectionState: expected one of {', '.join(_CONNECTION_STATES)}, got {str(state)[:40]!r}")
    return (Incident(MISSED, "the vehicle's connection broke"),) if state in _BROKEN else ()


def _place(message: dict[str, Any], maps: Mapping[str, LocalMap]) -> tuple[Place | None, str]:
    """Return the vehicle's position (None if absent or unknown), and a remark if its map is not configured."""
    for name, known in _POSITIONS:
        if name not in message:
            continue
        position = message[name]
        if not isinstance(position, dict):
            raise Unreadable(f"{name}: expected a JSON object")
        if not position.get(known, True):
            return None, ""
        map_id = text_in(position, "mapId")
        if map_id not in maps:
            return None, f"mapId: {map_id!r} has no reference points in the bridge's configuration"
        return maps[map_id].place(number_in(position, "x"), number_in(position, "y")), ""
    return None, ""


def _speed(message: dict[str, Any]) -> int | None:
    velocity = message.get("velocity")
    if not isinstance(velocity, dict) or "vx" not in velocity:
        return None
    return speed_of(math.hypot(number_in(velocity, "vx"), number_in(velocity, "vy") if "vy" in velocity else 0.0))
