"""Shows the officers for a day those alarms that cannot be signed, because their meaning or their time is unknown."""

import json
import time
from collections.abc import Callable
from pathlib import Path
from typing import Final

from comity._api.bridge.health import DEVICE_FAULT, DeviceHealth
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file

_SHOWN_S: Final = 86_400
# A tracker repeats its alarm with every position, which must not cost a write each time.
_REFRESH_S: Final = 600
_KEPT_PER_TRUCK: Final = 16
ALERT_PREFIX: Final = "alarm of "


class UnknownAlarms:
    def __init__(self, file: Path, health: DeviceHealth, clock_s: Callable[[], float] = time.time) -> None:
        self._file, self._health, self._clock_s = file, health, clock_s
        try:
            self._received_s = {
                truck: {alarm: float(at_s) for alarm, at_s in alarms.items()}
                for truck, alarms in json.loads(file.read_bytes()).items()
            }
        except FileNotFoundError, ValueError, TypeError, AttributeError:
            self._received_s = {}
        for truck in self._received_s:
            self._publish(truck)

    def add(self, truck: str, alarm: str) -> None:
        """Store the alarm before its message is acknowledged. Raises OSError."""
        now_s, known = self._clock_s(), self._received_s.get(truck, {})
        if 0 <= now_s - known.get(alarm, 0) < _REFRESH_S:
            return
        newest_first = sorted((known | {alarm: now_s}).items(), key=lambda each: -each[1])
        received_s = self._received_s | {truck: dict(newest_first[:_KEPT_PER_TRUCK])}
        replace_file(self._file, json.dumps(received_s).encode(), PRIVATE_FILE_MODE)
        self._received_s = received_s
        self._publish(truck)

    def _publish(self, truck: str) -> None:
        left_s = {alarm: at_s + _SHOWN_S - self._clock_s() for alarm, at_s in self._received_s[truck].items()}
        if current := [alarm for alarm, seconds in left_s.items() if seconds > 0]:
            detail = f"unsigned alarm {', '.join(current)}"
            self._health.fault(ALERT_PREFIX + truck, DEVICE_FAULT, detail, lasts_s=max(left_s.values()))
