"""Generates synthetic VDA 5050 messages, to test a bridge before a fleet is connected.

The messages are valid under the published schemas of their version (see `api.bridge.drivers.vda5050`).
"""

import datetime
import json
from collections import Counter
from dataclasses import dataclass, field
from typing import Any, Final

VERSION_2: Final = "2.1.0"


@dataclass(slots=True, eq=False)
class SyntheticVehicle:
    """A simulated VDA 5050 vehicle. Each method returns a message as (topic, payload)."""

    manufacturer: str
    serial: str
    map_id: str
    interface: str = "uagv"
    version: str = VERSION_2
    _sent: Counter[str] = field(default_factory=Counter)

    @property
    def _is_3(self) -> bool:
        return self.version.startswith("3")

    def _message(self, topic: str, at_ms: int, body: dict[str, Any]) -> tuple[str, bytes]:
        moment = datetime.datetime.fromtimestamp(at_ms / 1000, datetime.UTC)
        header = {
            "headerId": self._sent[topic],
            "timestamp": moment.isoformat(timespec="milliseconds").replace("+00:00", "Z"),
            "version": self.version,
            "manufacturer": self.manufacturer,
            "serialNumber": self.serial,
        }
        self._sent[topic] += 1
        levels = (self.interface, f"v{self.version[0]}", self.manufacturer, self.serial, topic)
        return "/".join(levels), json.dumps(header | body, separators=(",", ":")).encode()

    def _where(self, x: float, y: float, speed: float) -> dict[str, Any]:
        name, known = ("mobileRobotPosition", "localized") if self._is_3 else ("agvPosition", "positionInitialized")
        position = {"x": round(x, 3), "y": round(y, 3), "theta": 0.0, "mapId": self.map_id, known: True}
        return {name: position, "velocity": {"vx": speed, "vy": 0.0, "omega": 0.0}}

    def state(
        self, at_ms: int, x: float, y: float, *, speed: float = 8.0, order: str = "", reached: str = ""
    ) -> tuple[str, bytes]:
        """Return a `state` message with all required fields and no errors."""
        if self._is_3:
            parts: dict[str, Any] = {
                "instantActionStates": [],
                "powerSupply": {"stateOfCharge": 80.0, "charging": False},
                "safetyState": {"activeEmergencyStop": "NONE", "fieldViolation": False},
            }
        else:
            parts = {
                "batteryState": {"batteryCharge": 80.0, "charging": False},
                "safetyState": {"eStop": "NONE", "fieldViolation": False},
            }
        body = {
            "orderId": order,
            "orderUpdateId": 0,
            "lastNodeId": reached,
            "lastNodeSequenceId": 2 if reached else 0,
            "nodeStates": [],
            "edgeStates": [],
            "driving": speed > 0,
            "actionStates": [],
            "operatingMode": "AUTOMATIC",
            "errors": [],
        }
        return self._message("state", at_ms, body | parts | self._where(x, y, speed))

    def visualization(self, at_ms: int, x: float, y: float, *, speed: float = 8.0) -> tuple[str, bytes]:
        """Return a `visualization` message, which has only position and velocity."""
        reference = {"referenceStateHeaderId": max(0, self._sent["state"] - 1)} if self._is_3 else {}
        return self._message("visualization", at_ms, reference | self._where(x, y, speed))

    def connection(self, at_ms: int, *, broken: bool = False) -> tuple[str, bytes]:
        """Return a `connection` message: online, or with `broken` the last will that the broker sends on
        disconnection.
        """
        lost = "CONNECTION_BROKEN" if self._is_3 else "CONNECTIONBROKEN"
        return self._message("connection", at_ms, {"connectionState": lost if broken else "ONLINE"})
