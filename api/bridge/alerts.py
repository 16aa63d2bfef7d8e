"""Asks for a person where a lane does not go on by itself.

The console of the gate's authority shows what it is told here, for as long as it is repeated.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Final, TypeVar

from comity.api.bridge.presence import Passage
from comity.api.client.exchange import ClientError, Unreachable
from comity.ledger.keys.token import KeyUnavailable

T = TypeVar("T")
# Who does not answer within so long is away, also where the line was cut and nobody says so.
ANSWER_S: Final = 10.0
PERSON_TOLD_EVERY_S: Final = 30.0


@dataclass(frozen=True, slots=True)
class Row:
    """What a person is told: why the lane does not go on by itself."""

    since_ms: int
    why: str
    detail: str
    movement: str
    there: tuple[str, ...]
    missing: tuple[str, ...] = ()


# Why a lane does not go on by itself. The console has these in its four languages.
WHY: Final[Mapping[str, str]] = {
    "unknown_vehicle": "the vehicle is not known",
    "no_movement": "no movement of the vehicle is expected here",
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
}


@dataclass(frozen=True, slots=True)
class Halt:
    """`why`: a key of WHY; `detail`: what it is about, as the ledger calls it."""

    why: str
    detail: str = ""
    missing: tuple[str, ...] = ()


# Is given the name of a lane, and a row for a person, or None once nobody is needed there any more; it may fail.
Tell = Callable[[str, Row | None], Awaitable[None]]


class Calling:
    """Of one vehicle at a time: the one in the lane, once it has stood there for `patience_s`."""

    def __init__(self, lane: str, patience_s: float, say: Callable[[str], None], tell: Tell) -> None:
        self._lane = lane
        self._patience_ms = patience_s * 1000
        self._say = say
        self._tell = tell
        # The vehicle that a person was told about, and when.
        self._told_of: Passage | None = None
        self._told_ms = 0

    async def halted(self, passage: Passage, halt: Halt, now_ms: int) -> None:
        # A clock that was set back says nothing of how long: better a person too early than never.
        if 0 <= now_ms - passage.began_ms < self._patience_ms:
            return
        if 0 <= now_ms - self._told_ms < PERSON_TOLD_EVERY_S * 1000:
            return
        if not self._told_ms:
            said = [WHY[halt.why], *filter(None, (halt.detail, "; ".join(halt.missing)))]
            self._say(f"a person is needed: {': '.join(said)}")
        self._told_of, self._told_ms = passage, now_ms
        since_ms = min(passage.began_ms, now_ms)
        there = tuple(passage.seen.there())
        await self.tell("", Row(since_ms, halt.why, halt.detail, passage.movement, there, halt.missing))

    async def only_for(self, passage: Passage | None) -> None:
        """Nobody is needed for another vehicle than this one: it has left, or was let through."""
        if self._told_of is not None and self._told_of is not passage:
            self._told_of, self._told_ms = None, 0
            await self.tell("", None)

    async def tell(self, beside: str, row: Row | None) -> None:
        """`beside`: the movement of a vehicle that has gone, whose row stands beside that of the lane."""
        with suppress(ClientError, KeyUnavailable):  # told again later
            await answered(self._tell(f"{self._lane}: {beside}" if beside else self._lane, row))


async def answered(asking: Awaitable[T]) -> T:
    """What the gateway answers. Raises Unreachable where it does not in time."""
    try:
        async with asyncio.timeout(ANSWER_S):
            return await asking
    except TimeoutError as error:
        raise Unreachable(f"no answer within {ANSWER_S:g} s") from error
