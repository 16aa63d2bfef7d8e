"""Alerts an officer when a gate lane cannot continue automatically.

The console of the gate's authority shows an alert for as long as the lane keeps repeating it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Final, TypeVar

from comity.api.client.exchange import ClientError, Unreachable
from comity.api.runtime._redaction import redact
from comity.ledger.keys.token import KeyUnavailable

if TYPE_CHECKING:
    from comity.api.bridge.presence import Passage

T = TypeVar("T")
# A gateway that does not respond in this time counts as unreachable. This also detects a silently dropped connection.
RESPONSE_TIMEOUT_S: Final = 10.0
ALERT_INTERVAL_S: Final = 30.0
# The limits of `api.gateway.routes.gates.Need`.
_DETAIL_CHARS, _WORD_CHARS, _WORDS = 500, 200, 50


@dataclass(frozen=True, slots=True)
class LaneAlert:
    """An alert for an officer: why a lane cannot continue automatically."""

    since_ms: int
    why: str
    detail: str
    movement: str
    there: tuple[str, ...]
    missing: tuple[str, ...] = ()
    # The faulty device, if the alert is not about a vehicle.
    device: str = ""

    def document(self) -> dict[str, Any]:
        """Return the body for `PUT /v1/gates/{lane}`, without secrets, and cut to what a gateway accepts."""
        document = {
            "since_ms": self.since_ms,
            "why": self.why,
            "detail": redact(self.detail)[:_DETAIL_CHARS],
            "movement": self.movement,
            "there": [each[:_WORD_CHARS] for each in self.there[:_WORDS]],
            "missing": [each[:_WORD_CHARS] for each in self.missing[:_WORDS]],
        }
        # Gateways of earlier releases refuse the key.
        return document | {"device": self.device[:_WORD_CHARS]} if self.device else document


# The reasons why a lane is blocked. The console has translations for the same keys.
HALT_REASONS: Final[Mapping[str, str]] = {
    "unknown_vehicle": "the vehicle is not known",
    "no_movement": "no movement of the vehicle is expected at this gate",
    "incomplete": "not everything could be read",
    "truck_silent": "the truck has not reported the border",
    "other_state": "the movement waits for something else",
    "refused": "the ledger has refused what was read",
    "refused_later": "the vehicle has passed without a connection, and the ledger has refused it since",
    "no_answer": "the gateway gives no answer that helps",
    "no_pass": "the ledger cannot be asked, and no crossing pass was read",
    "bad_pass": "the ledger cannot be asked, and the crossing pass does not hold",
    "used_pass": "the ledger cannot be asked, and a vehicle has passed with this crossing pass",
    "no_key": "the token with the key of this lane cannot be reached",
    "barrier": "the barrier does not open",
    "finding": "a finding blocks the vehicle until an officer decides",
}
# The reasons of an alert about a device.
DEVICE_REASONS: Final[Mapping[str, str]] = {
    "device_silent": "the device has stopped reporting",
    "device_fault": "the device cannot be reached or understood",
    "session_lost": "the broker has lost the bridge's session, so messages may be missing",
}


@dataclass(frozen=True, slots=True)
class Halt:
    """The reason why a lane is blocked. `why` is a key of `HALT_REASONS`; `detail` is a state, outcome or error
    text.
    """

    why: str
    detail: str = ""
    missing: tuple[str, ...] = ()


# Publishes an alert for the named lane, or clears it when given None. It may raise.
AlertPublisher = Callable[[str, LaneAlert | None], Awaitable[None]]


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
        self._alerted_why = ""

    async def halted(self, passage: Passage, halt: Halt, now_ms: int) -> None:
        # If the clock was set back, the waiting time is unknown: alert too early rather than never.
        if 0 <= now_ms - passage.began_ms < self._patience_ms:
            return
        is_new = not self._alerted_ms or halt.why != self._alerted_why
        if not is_new and 0 <= now_ms - self._alerted_ms < ALERT_INTERVAL_S * 1000:
            return
        if is_new:
            parts = [HALT_REASONS[halt.why], *filter(None, (halt.detail, "; ".join(halt.missing)))]
            self._log(f"a person is needed: {': '.join(parts)}")
        self._alerted_passage, self._alerted_ms, self._alerted_why = passage, now_ms, halt.why
        since_ms = min(passage.began_ms, now_ms)
        there = tuple(passage.seen.there())
        await self.tell("", LaneAlert(since_ms, halt.why, halt.detail, passage.movement, there, halt.missing))

    async def only_for(self, passage: Passage | None) -> None:
        """Clear the alert unless it is about `passage`: any other vehicle has left or was let through."""
        if self._alerted_passage is not None and self._alerted_passage is not passage:
            self._alerted_passage, self._alerted_ms = None, 0
            await self.tell("", None)

    async def tell(self, beside: str, row: LaneAlert | None) -> None:
        """Publish an alert, or clear it if `row` is None.

        `beside` is empty for the lane's own alert, or the MRN of a departed vehicle that gets a separate alert.
        """
        with suppress(ClientError, KeyUnavailable):  # alerts are repeated later
            await with_timeout(self._publish(f"{self._lane}: {beside}" if beside else self._lane, row))


async def with_timeout(asking: Awaitable[T]) -> T:
    """Await a gateway request, and raise Unreachable if it times out."""
    try:
        async with asyncio.timeout(RESPONSE_TIMEOUT_S):
            return await asking
    except TimeoutError as error:
        raise Unreachable(f"no response within {RESPONSE_TIMEOUT_S:g} s") from error
