"""Trucks that only report positions: the real bridge code signs for them, against the real contracts."""

import itertools
import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.drivers import vda5050
from comity._api.bridge.drivers.mqtt import Message
from comity._api.bridge.fleet.fleet import Fleet, InboxSigner, MessageSource, TruckConfig
from comity._api.bridge.fleet.inbox import Inbox
from comity._api.bridge.fleet.synthetic import SyntheticVehicle
from comity._api.bridge.fleet.truck import FleetRules
from comity._api.bridge.report import Place
from comity._api.client.exchange import Unreachable
from comity._api.client.onboard import OnboardDevice
from comity._contracts.escort.record import decode_movement
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import Statement
from comity._nodes.demo import position_reporters
from comity._nodes.demo.authoring.scaling import with_crossings
from comity._nodes.demo.authoring.scenario import Position, shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.delivery import Receipt, TemporaryFailure
from comity._nodes.demo.position_reporters import ReportingTruck
from comity._nodes.demo.script_player import ScriptPlayer
from comity._nodes.demo.steps import CheckFailed
from tests.nodes.demo.stage_support import AT_ONCE
from tests.support.lanes.fleets import MAPS
from tests.support.nodes.memory_ledger import ScenarioLedger, make_stage


class Bridge:
    """What `comity bridge fleet` is made of, without a broker. It signs and sends whenever its outbox is looked at."""

    def __init__(self, folder: Path, keys: dict[str, PrivateKey], ledger: ScenarioLedger) -> None:
        self.folder, self.keys, self.ledger = folder, keys, ledger
        self.vehicles = {name: SyntheticVehicle("ACME", name.replace("/", "-"), "road") for name in keys}
        self.now_ms = itertools.count(time.time_ns() // 1_000_000 - 3_600_000, 1000)
        self.start()

    def start(self) -> None:
        self.inbox = Inbox(self.folder / "inbox.sqlite", fix_every_ms=1)
        named = [TruckConfig(name, {"VDA 5050": f"ACME/{name.replace('/', '-')}"}) for name in self.keys]
        source = MessageSource("VDA 5050", vda5050.topics("uagv"), partial(vda5050.read, maps=MAPS))
        self.fleet = Fleet(named, [source], FleetRules(frozenset(("BORDER",))), self.inbox, BridgeCounters(pytest.fail))
        self.devices = {
            name: OnboardDevice(name, key, self.folder, clock_s=time.time) for name, key in self.keys.items()
        }
        self.signing = InboxSigner(self.inbox, self.devices, BridgeCounters(pytest.fail))

    def publish(
        self, truck: str, movement: str, latitude_udeg: int, longitude_udeg: int, *, at_border: bool = False
    ) -> None:
        x, y = MAPS["road"].metres(Place(latitude_udeg, longitude_udeg))
        at_ms = next(self.now_ms)
        said = self.vehicles[truck].state(at_ms, x, y, order=movement, reached="BORDER" if at_border else "")
        self.fleet.take([Message(*said, at_ms)] * 2)  # a broker may say it twice

    def outbox_of(self, truck: str) -> Path:
        self.signing.sign([truck])
        self.devices[truck].send(self)
        return self.folder / f"{truck.replace('/', '~')}.outbox"

    def submit(self, raw: bytes, *, wait: str = "committed") -> Receipt:
        try:
            return self.ledger.take(raw)
        except TemporaryFailure as error:
            raise Unreachable(str(error)) from error

    def put_attachment(self, media_type: str, data: bytes) -> bool:
        return self.ledger.attach(data)

    def put_off(self) -> Iterable[TemporaryFailure]:
        return ()

    def lose_power(self) -> None:
        self.close()
        self.start()

    def close(self) -> None:
        self.inbox.close()
        for device in self.devices.values():
            device.close()


@dataclass
class Played:
    stage: ScriptPlayer
    ledger: ScenarioLedger
    keys: dict[str, PrivateKey]
    trucks: dict[str, ReportingTruck]


@pytest.fixture
def played(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Played]:
    """The shipped scenario with two trucks, which report to a bridge."""
    monkeypatch.setattr(position_reporters, "POLL_S", 0.001)
    scenario = replace(with_crossings(load_scenario(shipped_scenario()), 2), pace=AT_ONCE)
    stage, ledger, keys = make_stage(scenario, tmp_path / "own")
    names = [each.truck for each in scenario.crossings]
    (tmp_path / "bridge").mkdir()
    bridge = Bridge(tmp_path / "bridge", {name: keys[name] for name in names}, ledger)

    async def receipt_of(statement: Statement) -> Receipt | None:
        ids = [each.id for each in ledger.accepted]
        return Receipt(ids.index(statement.id), 1, 1) if statement.id in ids else None

    trucks = {name: ReportingTruck(name, "kz-kgd", bridge, receipt_of, stage.records) for name in names}
    devices: dict[str, Any] = {**stage.devices, **trucks}
    stage.devices = devices
    yield Played(stage, ledger, keys, trucks)
    bridge.close()
    for device in stage.devices.values():
        device.close()


async def test_bridged_trucks_reach_the_same_final_states(played: Played) -> None:
    stage, ledger = played.stage, played.ledger
    await stage.enrol(played.keys)
    await stage.play_declarations()
    await stage.play_crossings()
    for story in stage.script.crossings:
        movement = decode_movement(ledger.state[f"escort/{story.subject}"])
        assert (movement.state, movement.custody.authority) == (story.final_state, story.custody)
    # All that the ledger has is in the run's records, and each place is in one track.
    assert {each.id for each in ledger.accepted} == {
        identity for identity, each in stage.records.deliveries.items() if each.final
    }
    for truck in played.trucks.values():
        assert truck.signed_places == truck.places >= 11
        assert truck.kinds().count("escort.reach_border") == 1
        assert set(truck.kinds()) == {"escort.reach_border", "escort.position"}
    with pytest.raises(CheckFailed, match="signs nothing"):
        stage.device(next(iter(played.trucks)))


async def test_a_killed_bridge_keeps_its_pending_statements_on_disk(played: Played) -> None:
    truck = next(iter(played.trucks.values()))
    played.ledger.missing = ("cn-gacc",)
    truck.report(played.stage.scenario.crossings[0].mrn, Position(46_680_000, 82_760_000), at_border=True)
    await truck.look()
    assert truck.waiting == 2  # the place, and that it is the border
    assert truck.lose_power() == 2
    await truck.look()
    assert (truck.waiting, truck.signed_places) == (2, 0)
