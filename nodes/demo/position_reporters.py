"""Demo trucks that only report their positions, while their fleet's bridge signs for them.

The script player treats such a truck like any other device. Its statements are read from the bridge's outbox, and a
gateway reports whether they are final. `nodes.demo.bridged_trucks` handles MQTT.
"""

import asyncio
import time
from collections.abc import Awaitable, Callable, Iterable
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any, Final, Protocol

from comity._api.client.sender.queue import Queue
from comity._ledger.paths import exists
from comity._ledger.statement import Statement, parse_statement
from comity._nodes.demo.authoring.scenario import Position
from comity._nodes.demo.authoring.story import ScriptStep
from comity._nodes.demo.delivery import Receipt, StatementDelivery, TemporaryFailure
from comity._nodes.demo.devices import DeliveryLog

POLL_S: Final = 0.2
TRACK: Final = "escort.position"
BORDER: Final = "escort.reach_border"
# Fetches a final statement's receipt; None if it is not final yet or the gateway is unreachable.
ReceiptOf = Callable[[Statement], Awaitable[Receipt | None]]


class FleetBridge(Protocol):
    """The interface of a fleet's bridge, which receives the trucks' reports and stores what it signs for them."""

    def publish(
        self, truck: str, movement: str, latitude_udeg: int, longitude_udeg: int, *, at_border: bool = False
    ) -> None: ...
    def outbox_of(self, truck: str) -> Path: ...
    def put_off(self) -> Iterable[TemporaryFailure]: ...
    def lose_power(self) -> None: ...


class ReportingTruck:
    """A truck that reports positions to a bridge, which uses the gateway of `authority`."""

    # The wait before it reports again. The bridge signs tracks at intervals, not each position.
    still_here_s: Final = 3.0
    # Unsigned positions are at the broker or the bridge.
    fixes: Final = 0

    def __init__(
        self, participant: str, authority: str, bridge: FleetBridge, receipt_of: ReceiptOf, records: DeliveryLog
    ) -> None:
        self.participant = participant
        self.authority = authority
        self.places = 0  # the number of positions reported
        self._bridge = bridge
        self._receipt_of = receipt_of
        self._records = records
        self._at_border: set[str] = set()
        self._signed: dict[bytes, StatementDelivery] = {}
        self._taken = 0

    def report(self, movement: str, place: Position, *, at_border: bool) -> None:
        """Report the truck's position, and whether it is at the border."""
        self.places += 1
        if at_border:
            self._at_border.add(movement)
        self._bridge.publish(self.participant, movement, place.latitude_udeg, place.longitude_udeg, at_border=at_border)

    @property
    def waiting(self) -> int:
        """The number of statements that the bridge has signed for this truck and that are not final."""
        return sum(not each.final for each in self._signed.values())

    @property
    def signed_places(self) -> int:
        """The number of positions in final tracks."""
        return sum(_places_in(each.statement) for each in self._signed.values() if each.final)

    def kinds(self) -> list[str]:
        """Return the kind of each statement signed for this truck."""
        return [each.statement.kind for each in self._signed.values()]

    async def until_idle(self) -> None:
        """Wait until everything that the truck has reported is signed and final."""
        places, borders = self.places, frozenset(self._at_border)
        while True:
            await self.look()
            reached = {each.statement.sub for each in self._signed.values() if each.final and _is_border(each)}
            if self.signed_places >= places and reached >= borders:
                return
            await asyncio.sleep(POLL_S)

    async def look(self) -> None:
        """Read the bridge's new statements, and check which are final."""
        for statement in self._statements_in_outbox():
            if statement.id not in self._signed:
                delivery = StatementDelivery(statement, self.authority, time.monotonic())
                self._signed[statement.id] = self._records.deliveries[statement.id] = delivery
        waiting = [each for each in self._signed.values() if not each.final]
        if waiting:
            waiting[0].put_off += self._bridge.put_off()
        for delivery in waiting:
            receipt = await self._receipt_of(delivery.statement)
            if receipt is None:
                return  # they are checked in signing order
            delivery.receipt, delivery.final_at_s = receipt, time.monotonic()
            self._records.final += 1

    def since(self) -> list[StatementDelivery]:
        """Return the truck's final statements that earlier calls did not return."""
        final = [each for each in self._signed.values() if each.final]
        new, self._taken = final[self._taken :], len(final)
        return new

    def lose_power(self) -> int:
        """Kill and restart the bridge. Return how many pending statements are on its disk."""
        waiting = {each.statement.id for each in self._signed.values() if not each.final}
        self._bridge.lose_power()
        return len(waiting & {each.id for each in self._statements_in_outbox()})

    def _statements_in_outbox(self) -> list[Statement]:
        path = self._bridge.outbox_of(self.participant)
        if not exists(path):
            return []
        with closing(Queue(path)) as queue:
            return [parse_statement(each.raw) for each in queue.signed()]

    def close(self) -> None:
        """Do nothing: this truck has no open files."""


def signed_for(step: ScriptStep, delivery: StatementDelivery) -> ScriptStep:
    """Return the step as the bridge signed it, with many positions in one track."""
    statement = delivery.statement
    return replace(step, kind=statement.kind, driving=False, batch=statement.kind == TRACK)


def _places_in(statement: Statement) -> int:
    batch: Any = statement.payload.get("batch")
    return 0 if batch is None else int(batch["fixes"])


def _is_border(delivery: StatementDelivery) -> bool:
    return delivery.statement.kind == BORDER
