"""Keeps track of a bridge's faulty devices, and shows them in the officers' queue for as long as they are faulty.

## When a device fails

A fault appears in the officers' queue and in Prometheus, and leaves when it ends.

| fault | reported after |
| --- | --- |
| the barrier does not open | `patience_s` |
| a weighbridge or a lane's broker is unreachable, or a weighbridge falls silent | `patience_s` |
| a device is not understood | `patience_s` |
| a reader is silent | its `silent_s`, plus `patience_s` |
| a driving truck is silent | `silent_s`, plus 30 seconds |
| a fleet's broker is unreachable | 30 seconds |
| the broker has lost the fleet's session | at once, for an hour |

`comity bridge check` logs in to an OPC UA barrier, and checks that its variable is a writable Boolean. It logs in to an
HTTP barrier that has a preset or a `check_url`. To test any other barrier, add `--open-barrier`.
"""

import asyncio
import threading
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from typing import Final

from comity._api.bridge.alerts import ALERT_INTERVAL_S, LaneAlert, with_timeout
from comity._api.client.exchange import ClientError
from comity._ledger.keys.token import KeyUnavailable

# The reasons of an alert about a device. The console has a translation of each.
DEVICE_SILENT, DEVICE_FAULT, SESSION_LOST = "device_silent", "device_fault", "session_lost"
CHECK_INTERVAL_S: Final = 1.0
# How long to wait after the gateway has refused an alert or could not be reached.
RETRY_DELAY_S: Final = 5.0

# Publishes the alert about the named device, or clears it when given None. It may raise.
DevicePublisher = Callable[[str, LaneAlert | None], Awaitable[None]]


@dataclass(frozen=True, slots=True)
class _Fault:
    alert: LaneAlert
    due_s: float
    until_s: float


class DeviceHealth:
    """The current faults of a bridge's devices. A fault is published once it has lasted `grace_s`. Thread-safe."""

    def __init__(self, grace_s: float = 0.0, clock_s: Callable[[], float] = time.monotonic) -> None:
        self._grace_s = grace_s
        self._clock_s = clock_s
        self._lock = threading.Lock()
        self._faults: dict[str, _Fault] = {}
        # The alert that the gateway has about each device, and when to repeat it.
        self._published: dict[str, tuple[LaneAlert, float]] = {}
        self._retry_s: dict[str, float] = {}

    def fault(self, device: str, why: str, detail: str, *, movement: str = "", lasts_s: float | None = None) -> None:
        """Record a fault. With `lasts_s` it is an event, which is published at once and for that long."""
        now_s = self._clock_s()
        alert = LaneAlert(time.time_ns() // 1_000_000, why, detail, movement, (), device=device)
        with self._lock:
            before = self._faults.get(device)
            if lasts_s is not None:
                self._faults[device] = _Fault(alert, now_s, now_s + lasts_s)
            elif before is None:
                self._faults[device] = _Fault(alert, now_s + self._grace_s, float("inf"))
            else:
                self._faults[device] = replace(before, alert=replace(alert, since_ms=before.alert.since_ms))

    def recovered(self, device: str) -> None:
        with self._lock:
            self._faults.pop(device, None)

    def faults(self) -> dict[str, str]:
        """Return the reason for each device that is faulty now, however briefly."""
        with self._lock:
            return {device: fault.alert.why for device, fault in self._faults.items()}

    def is_faulty(self, device: str) -> bool:
        return device in self._faults

    async def publish(self, publisher: DevicePublisher) -> None:
        """Publish new and changed alerts, repeat the others before they expire, and clear those that have ended."""
        now_s = self._clock_s()
        with self._lock:
            self._faults = {device: fault for device, fault in self._faults.items() if now_s < fault.until_s}
            due = {device: fault.alert for device, fault in self._faults.items() if now_s >= fault.due_s}
        for device in sorted(due.keys() | self._published.keys()):
            alert = due.get(device)
            published, repeat_s = self._published.get(device, (None, 0.0))
            if (alert == published and now_s < repeat_s) or now_s < self._retry_s.get(device, 0.0):
                continue
            try:
                await with_timeout(publisher(device, alert))
            except ClientError, KeyUnavailable:
                self._retry_s[device] = self._clock_s() + RETRY_DELAY_S
                continue
            if alert is None:
                del self._published[device]
            else:
                self._published[device] = (alert, now_s + ALERT_INTERVAL_S)

    async def run(self, publisher: DevicePublisher) -> None:
        """Publish until cancelled."""
        while True:
            await self.publish(publisher)
            await asyncio.sleep(CHECK_INTERVAL_S)
