"""Keeps the officers' queue equal to a lane's alerts."""

from collections.abc import Mapping
from contextlib import suppress
from typing import Final

from comity._api.bridge.alerts import ALERT_INTERVAL_S, AlertPublisher, LaneAlert, with_timeout
from comity._api.bridge.lane.core.visit import has_lasted
from comity._api.client.errors import ClientError
from comity._ledger.keys.token import KeyUnavailable

# The least time between two alerts that differ only in their details, which may change at every step.
_UPDATE_INTERVAL_S: Final = 5.0


class AlertSender:
    def __init__(self, lane: str, publish: AlertPublisher) -> None:
        self._lane = lane
        self._publish = publish
        self._sent: dict[str, tuple[LaneAlert, int]] = {}

    def due(self, alerts: Mapping[str, LaneAlert], now_ms: int) -> dict[str, LaneAlert | None]:
        """Return the alerts to send, and None for each that is to be cleared."""
        due: dict[str, LaneAlert | None] = {name: None for name in self._sent if name not in alerts}
        for name, alert in alerts.items():
            sent, sent_ms = self._sent.get(name, (None, 0))
            is_new = sent is None or (sent.why, sent.movement) != (alert.why, alert.movement)
            if is_new or has_lasted(sent_ms, now_ms, ALERT_INTERVAL_S if alert == sent else _UPDATE_INTERVAL_S):
                due[name] = alert
        return due

    async def send(self, due: Mapping[str, LaneAlert | None], now_ms: int) -> None:
        for name, alert in due.items():
            if alert is None:
                del self._sent[name]
            else:
                self._sent[name] = (alert, now_ms)
            with suppress(ClientError, KeyUnavailable):  # an alert is repeated later, and expires unless it is
                await with_timeout(self._publish(f"{self._lane}: {name}" if name else self._lane, alert))
