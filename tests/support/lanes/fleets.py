"""A test fleet with synthetic trucks, an in-memory gateway, and a real broker if mosquitto is installed."""

import contextlib
import os
import socket
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

import pytest

from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.drivers import vda5050
from comity._api.bridge.drivers.local_map import LocalMap, ReferencePoint
from comity._api.bridge.drivers.mqtt import Broker
from comity._api.bridge.fleet.fleet import Fleet, InboxSigner, MessageSource, TruckConfig
from comity._api.bridge.fleet.inbox import Inbox
from comity._api.bridge.fleet.synthetic import SyntheticVehicle
from comity._api.bridge.fleet.truck import FleetRules
from comity._api.client.exchange import Unreachable
from comity._api.client.onboard import OnboardDevice
from comity._contracts.escort.telemetry import Fix, check_batch, parse_telemetry
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import Statement, parse_statement
from comity._nodes.demo.broker import mosquitto_program
from tests.support.contracts.corridor import make_mrn
from tests.support.waiting import PATIENCE_S, wait_until

MRN = make_mrn(1)
START_MS = 1_797_000_000_000
MAPS = {"road": LocalMap(ReferencePoint(0, 0, 46.66, 82.75), ReferencePoint(1000, 0, 46.66, 82.763101))}
SOURCE = MessageSource("VDA 5050", vda5050.topics("uagv"), partial(vda5050.read, maps=MAPS))
RULES = FleetRules(frozenset(("GATE",)), ((46_660_000, 82_750_000), (46_660_000, 82_800_000)), 200)
KEY = PrivateKey.generate()


@dataclass(frozen=True)
class FleetAnswer:
    final: bool = True


@dataclass
class FakeFleetGateway:
    """A fake gateway that deduplicates statements by id and reports them final. `away` makes it unavailable."""

    log: dict[bytes, Statement] = field(default_factory=dict)
    attachments: list[bytes] = field(default_factory=list)
    sent: int = 0
    away: bool = False

    def submit(self, raw: bytes, *, wait: str = "committed") -> FleetAnswer:
        if self.away:
            raise Unreachable("no answer")
        statement = parse_statement(raw)
        self.sent += 1
        self.log.setdefault(statement.id, statement)
        return FleetAnswer()

    def put_attachment(self, media_type: str, data: bytes) -> bool:
        if self.away:
            raise Unreachable("no answer")
        self.attachments.append(data)
        return True

    def of_kind(self, kind: str) -> list[Statement]:
        return [each for each in self.log.values() if each.kind == kind]

    def fixes(self, truck: str) -> list[Fix]:
        """Return all fixes in a truck's batches, checking each batch against its statement."""
        found = []
        by_hash = {}
        for data in self.attachments:
            by_hash[_sha256(data)] = data
        for statement in self.of_kind("escort.position"):
            if statement.iss == truck:
                batch = statement.payload["batch"]
                check_batch(by_hash[batch["sha256"]], batch)
                found += parse_telemetry(by_hash[batch["sha256"]])
        return sorted(found)


def _sha256(data: bytes) -> bytes:
    from hashlib import sha256

    return sha256(data).digest()


def truck(number: int) -> TruckConfig:
    return TruckConfig(f"kz/truck/t-{number:03}", {"VDA 5050": f"ACME/T-{number:03}"})


def vehicle(number: int) -> SyntheticVehicle:
    return SyntheticVehicle("ACME", f"T-{number:03}", "road")


class FleetParts:
    """The inbox, fleet and devices of one bridge process, sharing one folder."""

    def __init__(self, folder: Path, trucks: int = 1) -> None:
        self.told: list[str] = []
        self.counts = BridgeCounters(self.told.append)
        folder.mkdir(exist_ok=True)
        self.inbox = Inbox(folder / "inbox.sqlite")
        named = [truck(number) for number in range(trucks)]
        self.fleet = Fleet(named, [SOURCE], RULES, self.inbox, self.counts)
        self.devices = {
            each.participant: OnboardDevice(each.participant, KEY, folder, clock_s=time.time) for each in named
        }
        self.signing = InboxSigner(self.inbox, self.devices, self.counts)

    def send(self, gateway: FakeFleetGateway) -> None:
        for device in self.devices.values():
            device.send(gateway)

    def close(self) -> None:
        self.inbox.close()
        for device in self.devices.values():
            device.close()


def held_port() -> socket.socket:
    """Reserve a port while the socket is open. It refuses connections until a test server listens on it."""
    held = socket.socket()
    held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    held.bind(("127.0.0.1", 0))
    return held


class Mosquitto:
    """A mosquitto broker with its own session store."""

    def __init__(self, folder: Path, settings: str = "") -> None:
        program = mosquitto_program()
        if program is None:
            pytest.skip("mosquitto is not installed: apt-get install mosquitto")
        self._held = held_port()  # also while the broker is stopped
        self.port = int(self._held.getsockname()[1])
        self.broker = Broker("127.0.0.1", self.port, "comity-test")
        self._config = folder / "mosquitto.conf"
        self._config.write_text(
            f"listener {self.port} 127.0.0.1\nallow_anonymous true\npersistence true\npersistence_location {folder}/\n"
            "max_queued_messages 0\nmax_inflight_messages 1000\nqueue_qos0_messages true\n"
            + ("user root\n" if os.geteuid() == 0 else "")
            + settings
        )
        self._command = [program, "-c", str(self._config)]
        self.start()

    def start(self) -> None:
        self._process = subprocess.Popen(self._command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        address = ("127.0.0.1", self.port)
        with wait_until(lambda: socket.create_connection(address, PATIENCE_S), "the broker", retry_on=OSError) as probe:
            # The broker listens before its main loop runs, and can miss a SIGTERM until then. Only that loop hangs up.
            probe.shutdown(socket.SHUT_WR)
            probe.recv(1)

    def stop(self) -> None:
        """Stop gracefully, so that the broker saves its sessions."""
        self._process.terminate()
        self._process.wait(PATIENCE_S)

    def close(self) -> None:
        self.stop()
        self._held.close()


@contextlib.contextmanager
def mosquitto(folder: Path, settings: str = "") -> Iterator[Mosquitto]:
    broker = Mosquitto(folder, settings)
    try:
        yield broker
    finally:
        broker.close()
