"""Trucks of a run that sign nothing: they report where they are, and the bridge of their fleet signs for them.

To the stage such a truck is a device like others. What was signed for it is read from the outbox that the bridge keeps,
as an operator would see it, and whether that is final says a gateway.

Does not know MQTT: `nodes.demo.bridged_trucks` does.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any, Final, Protocol

from comity.api.client.outbox import signed_in
from comity.ledger.errors import Malformed
from comity.ledger.statement import Statement
from comity.nodes.demo.authoring.scenario import Position
from comity.nodes.demo.authoring.story import Step
from comity.nodes.demo.delivery import Delivery, NotNow, Receipt
from comity.nodes.demo.devices import Records

LOOK_S: Final = 0.2
TRACK: Final = "escort.position"
BORDER: Final = "escort.reach_border"
# The receipt of a statement that is final, from a gateway; None as long as it is not, or nobody answers.
ReceiptOf = Callable[[Statement], Awaitable[Receipt | None]]


class FleetBridge(Protocol):
    """The bridge before a fleet: it hears what trucks say, and keeps what it signed for them."""

    def say(
        self, truck: str, movement: str, latitude_udeg: int, longitude_udeg: int, *, at_border: bool = False
    ) -> None: ...
    def outbox_of(self, truck: str) -> Path: ...
    def put_off(self) -> Iterable[NotNow]: ...
    def lose_power(self) -> None: ...


class ReportingTruck:
    """`authority`: whose gateway the bridge talks to."""

    # How long it waits for answers before it reports once more: the bridge signs a track now and then, not each place.
    still_here_s: Final = 3.0
    # What is not signed yet is with the broker and the bridge.
    fixes: Final = 0

    def __init__(
        self, participant: str, authority: str, bridge: FleetBridge, receipt_of: ReceiptOf, records: Records
    ) -> None:
        self.participant = participant
        self.authority = authority
        self.places = 0  # that it has reported
        self._bridge = bridge
        self._receipt_of = receipt_of
        self._records = records
        self._at_border: set[str] = set()
        self._signed: dict[bytes, Delivery] = {}
        self._taken = 0

    def report(self, movement: str, place: Position, *, at_border: bool) -> None:
        """Say where it is, and perhaps that this is the border."""
        self.places += 1
        if at_border:
            self._at_border.add(movement)
        self._bridge.say(self.participant, movement, place.latitude_udeg, place.longitude_udeg, at_border=at_border)

    @property
    def waiting(self) -> int:
        """Statements that the bridge has signed for it, and that are not final."""
        return sum(not each.final for each in self._signed.values())

    @property
    def signed_places(self) -> int:
        """How many places stand in tracks that are final."""
        return sum(_places_in(each.statement) for each in self._signed.values() if each.final)

    def kinds(self) -> list[str]:
        """The kind of each statement that was signed for it."""
        return [each.statement.kind for each in self._signed.values()]

    async def until_idle(self) -> None:
        """Wait until all that it has reported is signed and final."""
        places, borders = self.places, frozenset(self._at_border)
        while True:
            await self.look()
            reached = {each.statement.sub for each in self._signed.values() if each.final and _is_border(each)}
            if self.signed_places >= places and reached >= borders:
                return
            await asyncio.sleep(LOOK_S)

    async def look(self) -> None:
        """Note what the bridge has signed since the last time, and what of it is final."""
        with suppress(FileNotFoundError, Malformed):  # nothing yet, or one of which half is written
            for statement in signed_in(self._bridge.outbox_of(self.participant)):
                if statement.id not in self._signed:
                    delivery = Delivery(statement, self.authority, time.monotonic())
                    self._signed[statement.id] = self._records.deliveries[statement.id] = delivery
        waiting = [each for each in self._signed.values() if not each.final]
        if waiting:
            waiting[0].put_off += self._bridge.put_off()
        for delivery in waiting:
            receipt = await self._receipt_of(delivery.statement)
            if receipt is None:
                return  # they are asked for in the order of signing
            delivery.receipt, delivery.final_at_s = receipt, time.monotonic()
            self._records.final += 1

    def since(self) -> list[Delivery]:
        """What was signed for it and is final, without what this has given before."""
        final = [each for each in self._signed.values() if each.final]
        new, self._taken = final[self._taken :], len(final)
        return new

    def lose_power(self) -> int:
        """Kill the bridge and start it again; returns how much of what waited it has on its disk."""
        waiting = {each.statement.id for each in self._signed.values() if not each.final}
        self._bridge.lose_power()
        return len(waiting & {each.id for each in signed_in(self._bridge.outbox_of(self.participant))})

    def close(self) -> None:
        """It has nothing open."""


def signed_for(step: Step, delivery: Delivery) -> Step:
    """The step as it was signed: of many places, one track."""
    statement = delivery.statement
    return replace(step, kind=statement.kind, driving=False, batch=statement.kind == TRACK)


def _places_in(statement: Statement) -> int:
    batch: Any = statement.payload.get("batch")
    return 0 if batch is None else int(batch["fixes"])


def _is_border(delivery: Delivery) -> bool:
    return delivery.statement.kind == BORDER
