"""Alerts an officer when a gate lane cannot continue automatically.

The console of the gate's authority shows an alert for as long as the lane keeps repeating it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from typing import Any, Final, TypeVar

from comity._api.client.exchange import Unreachable
from comity._api.runtime.redaction import redact

T = TypeVar("T")
# A gateway that does not respond in this time counts as unreachable. This also detects a silently dropped connection.
RESPONSE_TIMEOUT_S: Final = 10.0
ALERT_INTERVAL_S: Final = 30.0
# The limits of `api.gateway.routes.records.gates.Need`.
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
    "ambiguous": "what was read belongs to several movements",
    "position": "the vehicle does not stand on the scale whole and alone",
    "no_approval": "a system whose yes is required has not answered",
    "objection": "another system objects",
    "already_passed": "a vehicle with this movement has passed already",
    "incomplete": "not everything could be read",
    "truck_silent": "the truck has not reported the border",
    "other_state": "the movement waits for something else",
    "refused": "the ledger has refused what was read",
    "refused_later": "the vehicle has passed without a connection, and the ledger has refused it since",
    "no_answer": "the gateway gives no answer that helps",
    "no_pass": "the ledger cannot be asked, and no crossing pass was read",
    "bad_pass": "the ledger cannot be asked, and the crossing pass does not hold",
    "used_pass": "the ledger cannot be asked, and a vehicle has passed with this crossing pass",
    "no_offer": "the ledger cannot be asked, and no offer of the exit lane has come",
    "stopped": "an officer has stopped the vehicle at this lane",
    "no_key": "the token with the key of this lane cannot be reached",
    "barrier": "the barrier does not open",
    "not_passed": "the barrier was told to open, and the vehicle is still in the lane",
    "unrecorded": "an alarm or a broken seal is on no movement's record",
    "unread_equipment": "neither side's customs has read the vehicle's trailer or container",
    "sent_out": "an officer has sent the vehicle out of the lane",
    "not_left": "the vehicle was sent out of the lane, and still blocks it",
    "not_returned": "the vehicle was sent out of the lane, and has not come back",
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


async def with_timeout(asking: Awaitable[T]) -> T:
    """Await a gateway request, and raise Unreachable if it times out."""
    try:
        async with asyncio.timeout(RESPONSE_TIMEOUT_S):
            return await asking
    except TimeoutError as error:
        raise Unreachable(f"no response within {RESPONSE_TIMEOUT_S:g} s") from error
