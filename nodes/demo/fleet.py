"""Implements `--bridge`: driverless trucks report over VDA 5050, and `comity bridge fleet` signs for them."""

from collections import Counter
from collections.abc import AsyncIterator, Mapping
from contextlib import ExitStack, asynccontextmanager
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final

from comity._ledger.statement import Statement
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.delivery import Receipt
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.position_reporters import ReceiptOf, ReportingTruck
from comity._nodes.demo.steps import format_count, require
from comity.client import ClientError

if TYPE_CHECKING:
    from comity._nodes.demo.bridged_trucks import RunningBridge

BATCH_S: Final = 1  # short, so that the run need not wait minutes for a track


@dataclass(frozen=True, slots=True)
class BridgedFleet:
    """The trucks that a bridge signs for. Empty if the run has no bridge."""

    trucks: Mapping[str, ReportingTruck] = field(default_factory=dict)
    bridge: RunningBridge | None = None

    async def check(self, run: DemoRun) -> None:
        """Stop the bridge, and compare what it signed with what the trucks reported."""
        if self.bridge is None:
            return
        with run.steps.step("bridge", "The bridge has signed each position reported over MQTT exactly once") as step:
            self.bridge.end()
            kinds: Counter[str] = Counter()
            for truck in self.trucks.values():
                await truck.look()
                require(not truck.waiting, f"{truck.participant}: {truck.waiting} statements of the bridge wait")
                places = (truck.places, truck.signed_places)
                require(places[0] == places[1], f"{truck.participant}: reported {places[0]} places, signed {places[1]}")
                kinds.update(truck.kinds())
            places_in_all = sum(truck.places for truck in self.trucks.values())
            run.report["bridge"] = {
                "trucks": sorted(self.trucks),
                "places": places_in_all,
                "statements": dict(sorted(kinds.items())),
                "killed": self.bridge.killed,
            }
            killed = f"; it was killed {self.bridge.killed} times" if self.bridge.killed > 1 else "; it was killed once"
            step.detail = (
                f"{format_count(places_in_all, 'place')} of {format_count(len(self.trucks), 'truck')} in "
                f"{format_count(kinds.total(), 'statement')}, none by trucks{killed if self.bridge.killed else ''}"
            )


@asynccontextmanager
async def bridged_fleet(run: DemoRun, running: RunningNetwork) -> AsyncIterator[BridgedFleet]:
    """With `--bridge`, run a broker and a bridge for the driverless trucks, and stop both afterwards."""
    if not run.bridged:
        yield BridgedFleet()
        return
    from comity._nodes.demo.bridged_trucks import bridge

    home = run.scenario.authorities[0].name
    crossing = {each.truck for each in run.scenario.crossings}
    trucks = [each.id for each in run.scenario.trucks.values() if each.driverless and each.id in crossing]
    parts = bridge(
        run.places.work / "bridge",
        {truck: run.keys[truck] for truck in trucks},
        gateway=running.url(home),
        authority=home,
        log=run.scenario.origin,
        authorities=[each.name for each in run.scenario.authorities],
        batch_s=BATCH_S,
    )
    with ExitStack() as ending:
        with run.steps.step("fleet", "An MQTT broker and the fleet's bridge start") as step:
            started = ending.enter_context(parts)
            step.detail = f"{format_count(len(trucks), 'truck')} without a driver will speak VDA 5050"
        ask = _receipts(running, home)
        yield BridgedFleet({name: ReportingTruck(name, home, started, ask, run.records) for name in trucks}, started)


def _receipts(running: RunningNetwork, authority: str) -> ReceiptOf:
    async def receipt_of(statement: Statement) -> Receipt | None:
        try:
            found = await running.readers[authority].statement(statement.id_hex)
        except ClientError:  # not on the log yet, or the gateway is unreachable
            return None
        return Receipt(found.index, found.height, found.block_time_ms) if found.state == "final" else None

    return receipt_of
