"""Tells the officers of a fleet bridge's faults: a lost broker, and driving trucks that have stopped reporting."""

import asyncio
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Final

from comity._api.bridge.alerts import LaneAlert, with_timeout
from comity._api.bridge.fleet.unknown_alarms import ALERT_PREFIX
from comity._api.bridge.health import CHECK_INTERVAL_S, DEVICE_SILENT, DeviceHealth
from comity._api.client.exchange import ClientError
from comity._api.client.http import AsyncClient
from comity._api.client.sender.rounds import ROUND_ENDING_ERRORS
from comity._contracts.escort.record import HANDED_OVER, OVERDUE, STARTED
from comity._ledger.keys.token import KeyUnavailable

# A truck that waits at the border or is held may be switched off.
_DRIVING: Final = (STARTED, HANDED_OVER, OVERDUE)
# How often to ask the gateway about a truck that stays silent.
RECHECK_S: Final = 300.0
# A fault that ends within this time, such as a broker's restart, is only logged.
BROKER_GRACE_S: Final = 30.0
# How many trucks' keys are tried for an alert about the bridge itself. One may be suspended.
_SPEAKERS: Final = 3


class FleetWatch:
    """Reports a driving truck to `health` after `silent_s` without a message. `last_message_ms` is by truck."""

    def __init__(
        self,
        last_message_ms: Mapping[str, int],
        links: Mapping[str, AsyncClient],
        health: DeviceHealth,
        silent_s: float,
        clock_s: Callable[[], float] = time.time,
    ) -> None:
        self._last_message_ms = last_message_ms
        self._links = links
        self._health = health
        self._silent_s = silent_s
        self._clock_s = clock_s
        # Silence counts only while the bridge is listening.
        self._listening_since_s = clock_s()
        self._asked_s: dict[str, float] = {}

    async def run(self) -> None:
        """Check and publish until cancelled."""
        while True:
            await self.check()
            await self._health.publish(self.publish)
            await asyncio.sleep(CHECK_INTERVAL_S)

    async def publish(self, device: str, alert: LaneAlert | None) -> None:
        """Publish or clear an alert. The bridge has no key of its own, so a truck speaks. Raises ClientError."""
        document = None if alert is None else alert.document()
        if (truck := device.removeprefix(ALERT_PREFIX)) in self._links:
            name = "fleet" if truck == device else "fleet: alarm"
            await self._links[truck].trying_once().ask_for_person(name, document)
            return
        *others, last = list(self._links.values())[:_SPEAKERS]
        for link in others:
            with suppress(ClientError, KeyUnavailable):
                await link.trying_once().ask_for_person(f"fleet: {device}", document)
                return
        await last.trying_once().ask_for_person(f"fleet: {device}", document)

    async def check(self) -> None:
        """Update the fault of every truck. Only silent trucks cost a request to the gateway."""
        now_s = self._clock_s()
        if self._health.is_faulty("broker"):
            self._listening_since_s = now_s
        for truck in self._links:
            if now_s - max(self._last_message_ms.get(truck, 0) / 1000, self._listening_since_s) < self._silent_s:
                if self._asked_s.pop(truck, None) is not None:
                    self._health.recovered(truck)
            elif not 0 <= now_s - self._asked_s.get(truck, 0.0) < RECHECK_S:
                try:
                    movement = await with_timeout(self._driving_on(truck))
                except ROUND_ENDING_ERRORS:
                    return
                except ClientError, KeyUnavailable:
                    movement = ""
                self._asked_s[truck] = now_s
                if movement:
                    detail = f"no message for more than {self._silent_s:g} s"
                    self._health.fault(truck, DEVICE_SILENT, detail, movement=movement)
                else:
                    self._health.recovered(truck)

    async def _driving_on(self, truck: str) -> str:
        async for movement in self._links[truck].trying_once().movements():
            if movement["truck"] == truck and movement["state"] in _DRIVING:
                return str(movement["mrn"])
        return ""
