"""Alerts an officer when a gate lane cannot continue automatically.

The console of the gate's authority shows an alert for as long as the lane keeps repeating it.
"""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from enum import StrEnum, auto
from typing import Any, Final

from comity._api.client.exchange import Unreachable
from comity._api.runtime.redaction import redact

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
        return {
            "since_ms": self.since_ms,
            "why": self.why,
            "detail": redact(self.detail)[:_DETAIL_CHARS],
            "movement": self.movement,
            "there": [each[:_WORD_CHARS] for each in self.there[:_WORDS]],
            "missing": [each[:_WORD_CHARS] for each in self.missing[:_WORDS]],
            "device": self.device[:_WORD_CHARS],
        }


class Reason(StrEnum):
    """Why a lane is blocked. The values are stored and sent, and the console has a translation of each."""

    UNKNOWN_VEHICLE = auto()
    NO_MOVEMENT = auto()
    AMBIGUOUS = auto()
    POSITION = auto()
    NO_APPROVAL = auto()
    OBJECTION = auto()
    ALREADY_PASSED = auto()
    INCOMPLETE = auto()
    OTHER_STATE = auto()
    REFUSED = auto()
    REFUSED_LATER = auto()
    NO_ANSWER = auto()
    NO_PASS = auto()
    BAD_PASS = auto()
    USED_PASS = auto()
    NO_OFFER = auto()
    STOPPED = auto()
    OUTDATED_LEDGER = auto()
    NO_KEY = auto()
    BARRIER = auto()
    NOT_PASSED = auto()
    ALARM = auto()
    OPEN_ALARM = auto()
    UNRECORDED = auto()
    UNREAD_EQUIPMENT = auto()
    SENT_OUT = auto()
    HOLD_LIFTED = auto()
    NOT_LEFT = auto()
    NOT_RETURNED = auto()
    FINDING = auto()


HALT_REASONS: Final[Mapping[str, str]] = {
    Reason.UNKNOWN_VEHICLE: "the vehicle is not known",
    Reason.NO_MOVEMENT: "no movement of the vehicle is expected at this gate",
    Reason.AMBIGUOUS: "what was read belongs to several movements",
    Reason.POSITION: "the vehicle does not stand on the scale whole and alone",
    Reason.NO_APPROVAL: "a system whose yes is required has not approved",
    Reason.OBJECTION: "another system objects",
    Reason.ALREADY_PASSED: "a vehicle with this movement has passed already",
    Reason.INCOMPLETE: "not everything could be read",
    Reason.OTHER_STATE: "the movement waits for something else",
    Reason.REFUSED: "the ledger has refused what was read",
    Reason.REFUSED_LATER: "the vehicle has passed without a connection, and the ledger has refused it since",
    Reason.NO_ANSWER: "the gateway gives no answer that helps",
    Reason.NO_PASS: "the ledger cannot be asked, and no crossing pass was read",
    Reason.BAD_PASS: "the ledger cannot be asked, and the crossing pass is invalid",
    Reason.USED_PASS: "the ledger cannot be asked, and a vehicle has passed with this crossing pass",
    Reason.NO_OFFER: "the ledger cannot be asked, and no offer of the exit lane has come",
    Reason.STOPPED: "an officer has stopped the vehicle at this lane",
    Reason.OUTDATED_LEDGER: "the ledger is outdated",
    Reason.NO_KEY: "the token with the key of this lane cannot be reached",
    Reason.BARRIER: "the barrier does not open",
    Reason.NOT_PASSED: "the barrier was told to open, and the vehicle is still in the lane",
    Reason.ALARM: "another system has raised an alarm, and no officer has said whose it is",
    Reason.OPEN_ALARM: "the lane stays shut until an officer closes its alarm",
    Reason.UNRECORDED: "an alarm or a broken seal is on no movement's record",
    Reason.UNREAD_EQUIPMENT: "neither side's customs has read the vehicle's trailer or container",
    Reason.SENT_OUT: "an officer has sent the vehicle out of the lane",
    Reason.HOLD_LIFTED: "the vehicle is no longer held, and waits to be called back",
    Reason.NOT_LEFT: "the vehicle was sent out of the lane, and still blocks it",
    Reason.NOT_RETURNED: "the vehicle was sent out of the lane, and has not come back",
    Reason.FINDING: "a finding blocks the vehicle until an officer decides",
}


@dataclass(frozen=True, slots=True)
class Halt:
    """Why a lane is blocked. `detail` is a state, an outcome or the text of an error."""

    why: Reason
    detail: str = ""
    missing: tuple[str, ...] = ()


# Publishes an alert for the named lane, or clears it when given None. It may raise.
AlertPublisher = Callable[[str, LaneAlert | None], Awaitable[None]]


async def with_timeout[T](asking: Awaitable[T]) -> T:
    """Await a gateway request, and raise Unreachable if it times out."""
    try:
        async with asyncio.timeout(RESPONSE_TIMEOUT_S):
            return await asking
    except TimeoutError as error:
        raise Unreachable(f"no response within {RESPONSE_TIMEOUT_S:g} s") from error
