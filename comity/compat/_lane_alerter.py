"""The released alerter of a lane's vehicle. Lanes themselves use `api.bridge.lane.shell.alert_sender`."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from typing import Final

from comity._api.bridge.alerts import ALERT_INTERVAL_S, HALT_REASONS, AlertPublisher, Halt, LaneAlert, with_timeout
from comity._api.client.exchange import ClientError
from comity._ledger.keys.token import KeyUnavailable
from comity.compat._vehicle_tracker import Passage

# The least time between two alerts that differ only in their details, which may change at every step.
UPDATE_INTERVAL_S: Final = 5.0


class LaneAlerter:
    """Raises and clears the alert for the vehicle in a lane, once it has waited for `patience_s`."""

    def __init__(self, lane: str, patience_s: float, say: Callable[[str], None], tell: AlertPublisher) -> None:
        self._lane = lane
        self._patience_ms = patience_s * 1000
        self._log = say
        self._publish = tell
        # The vehicle that the current alert is about, and when the alert was last sent.
        self._alerted_passage: Passage | None = None
        self._alerted_ms = 0
        self._alerted_halt: Halt | None = None

    async def halted(self, passage: Passage, halt: Halt, now_ms: int) -> None:
        # If the clock was set back, the waiting time is unknown: alert too early rather than never.
        if 0 <= now_ms - passage.began_ms < self._patience_ms:
            return
        is_new = self._alerted_halt is None or halt.why != self._alerted_halt.why
        interval_s = ALERT_INTERVAL_S if halt == self._alerted_halt else UPDATE_INTERVAL_S
        if not is_new and 0 <= now_ms - self._alerted_ms < interval_s * 1000:
            return
        if is_new:
            parts = [HALT_REASONS[halt.why], *filter(None, (halt.detail, "; ".join(halt.missing)))]
            self._log(f"a person is needed: {': '.join(parts)}")
        self._alerted_passage, self._alerted_ms, self._alerted_halt = passage, now_ms, halt
        since_ms = min(passage.began_ms, now_ms)
        there = tuple(passage.seen.there())
        await self.tell("", LaneAlert(since_ms, halt.why, halt.detail, passage.movement, there, halt.missing))

    async def only_for(self, passage: Passage | None) -> None:
        """Clear the alert unless it is about `passage`: any other vehicle has left or was let through."""
        if self._alerted_passage is not None and self._alerted_passage is not passage:
            self._alerted_passage = self._alerted_halt = None
            await self.tell("", None)

    async def tell(self, beside: str, row: LaneAlert | None) -> None:
        """Publish an alert, or clear it if `row` is None.

        `beside` is empty for the lane's own alert, or the MRN of a departed vehicle that gets a separate alert.
        """
        with suppress(ClientError, KeyUnavailable):  # alerts are repeated later
            await with_timeout(self._publish(f"{self._lane}: {beside}" if beside else self._lane, row))
