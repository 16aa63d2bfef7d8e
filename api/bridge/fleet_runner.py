"""Assembles the components of a fleet's bridge, and runs them until a stop is requested."""

import asyncio
import os
import resource
import sqlite3
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, contextmanager, suppress

from comity._api.bridge.config import FleetConfig
from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.drivers.mqtt import MqttListener, without_share
from comity._api.bridge.fleet.fleet import Fleet, InboxSigner
from comity._api.bridge.fleet.inbox import Inbox, ProcessedMessage, SignedEntry, UnsignedEntry
from comity._api.bridge.fleet.runner import Bridge, OutboxSender
from comity._api.bridge.fleet.unknown_alarms import UnknownAlarms
from comity._api.bridge.fleet.watch import BROKER_GRACE_S, FleetWatch
from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.output import BridgeOutput
from comity._api.bridge.startup import beside_bridge, learn_ledger, load_bridge_key
from comity._api.client.failover import client_of
from comity._api.client.http import TokenSigner
from comity._api.client.onboard import OnboardDevice
from comity._api.client.sender.database import OutboxDamaged, OutboxLocked
from comity._api.runtime.failures import UnavailableError
from comity._api.runtime.input_files import read_policy
from comity._api.runtime.program_metrics import export_signer

# File descriptors for each truck: those of its outbox, a connection and a batch.
FILES_PER_TRUCK = 6
OTHER_FILES = 256
REPORT_INTERVAL_S = 60.0
INBOX = "inbox.sqlite"


async def run_fleet(config: FleetConfig, stopping: asyncio.Event, output: BridgeOutput) -> None:
    """Sign what the fleet's trucks report, until the event `stopping` is set."""
    _raise_file_limit(FILES_PER_TRUCK * len(config.trucks) + OTHER_FILES)
    with _devices(config) as devices:
        await _run(config, devices, stopping, output)


def _raise_file_limit(number: int) -> None:
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if soft != resource.RLIM_INFINITY and soft < number:
        if hard != resource.RLIM_INFINITY and hard < number:
            raise UnavailableError(f"{number} open files are needed, but the limit is {hard}: raise `ulimit -Hn`")
        resource.setrlimit(resource.RLIMIT_NOFILE, (number, hard))


@contextmanager
def reserve_low_descriptors() -> Iterator[None]:
    """Reserve the low file descriptors, so that files opened inside the block get high ones.

    The MQTT library uses select(), which cannot wait on descriptors above 1023, and each truck keeps five files open.
    """
    held = [os.open(os.devnull, os.O_RDONLY) for _ in range(OTHER_FILES)]
    try:
        yield
    finally:
        for descriptor in held:
            os.close(descriptor)


@contextmanager
def _devices(config: FleetConfig) -> Iterator[dict[str, OnboardDevice]]:
    policy = None if config.ledger.policy is None else read_policy(config.ledger.policy)
    devices: dict[str, OnboardDevice] = {}
    try:
        with reserve_low_descriptors():
            for name, place in config.keys.items():
                devices[name] = OnboardDevice(
                    name, load_bridge_key(place), config.data, clock_s=time.time, policy=policy
                )
        yield devices
    except (OutboxLocked, OutboxDamaged) as error:
        raise UnavailableError(str(error)) from error
    finally:
        for device in devices.values():
            device.close()


async def _run(
    config: FleetConfig, devices: dict[str, OnboardDevice], stopping: asyncio.Event, output: BridgeOutput
) -> None:

    for name, device in devices.items():
        export_signer(name, device.key.public.kid)
    counts = BridgeCounters(output.trouble)
    ledger = config.ledger
    try:
        inbox = Inbox(config.data / INBOX, fix_every_ms=config.fix_every_ms)
    except sqlite3.Error as error:
        raise UnavailableError(f"{config.data / INBOX}: {error}") from error
    with closing(inbox):
        async with client_of(ledger._gateways, ca=ledger._gateway_ca) as client:
            for device in list(devices.values())[:1]:  # the devices share a folder, so one request serves all
                await learn_ledger(device, client)
            links = {
                name: client.speaking_for(
                    TokenSigner(
                        device.key,
                        participant=name,
                        origin=ledger.log,
                        authority=ledger.authority,
                        genesis_sha256=device.genesis_sha256,
                    )
                )
                for name, device in devices.items()
            }
            health = DeviceHealth(BROKER_GRACE_S)
            alarms = UnknownAlarms(config.data / "unknown-alarms.json", health)
            trucks = Fleet(config.trucks, config.sources, config.rules, inbox, counts, on_unknown_alarm=alarms.add)
            topics = [topic for source in config.sources for topic in source.topics]
            listener = MqttListener(
                config.broker,
                topics,
                trucks.take,
                output.trouble,
                retry_on=(OSError, sqlite3.Error),
                health=health,
                had_session=inbox.has_messages(),
            )
            sending = OutboxSender(devices, links, counts, trucks.is_over)
            running = Bridge(trucks, InboxSigner(inbox, devices, counts), sending, links, batch_s=config.batch_s)
            report = _CounterReporter(output, counts.numbers, lambda: sending.waiting)
            listener.start()
            watching = asyncio.create_task(FleetWatch(trucks.last_message_ms, links, health, config.silent_s).run())
            try:
                await running.run(stopping, report.print_if_due)
            finally:
                watching.cancel()
                await asyncio.to_thread(listener.stop)
                report.print()


class _CounterReporter:
    """Prints the bridge's counters: at the first final statement, then once a minute, and on exit."""

    def __init__(self, output: BridgeOutput, numbers: Mapping[str, int], waiting: Callable[[], int]) -> None:
        self._output = output
        self._numbers = numbers
        self._waiting = waiting
        self._next_s = time.monotonic() + REPORT_INTERVAL_S
        self._any_final = False

    def print_if_due(self) -> None:
        first = not self._any_final and self._numbers.get("final", 0) > 0
        self._any_final |= first
        if first or time.monotonic() >= self._next_s:
            self._next_s = time.monotonic() + REPORT_INTERVAL_S
            self.print()

    def print(self) -> None:
        numbers = {name: number for name, number in self._numbers.items() if number} | {"waiting": self._waiting()}
        self._output.result(", ".join(f"{number} {name}" for name, number in numbers.items()), **numbers)


async def dry_run_fleet(config: FleetConfig, stopping: asyncio.Event, output: BridgeOutput) -> None:
    """Do a dry run: process messages without signing, in a temporary session that leaves a running bridge alone."""

    def new_facts(truck: str, taken: ProcessedMessage) -> None:
        for fact in taken.new:
            text = f"{truck}: {fact.kind} of {fact.movement}, because {fact.why}"
            output.result(text, truck=truck, kind=fact.kind, movement=fact.movement, payload=fact.payload, why=fact.why)

    def track(unsigned: UnsignedEntry) -> SignedEntry | None:
        if unsigned.fixes:
            first, last = unsigned.fixes[0], unsigned.fixes[-1]
            text = (
                f"{unsigned.truck}: {unsigned.kind} of {unsigned.movement}, because it reported {len(unsigned.fixes)} "
                f"places; the last {last.latitude_udeg / 1e6:.5f},{last.longitude_udeg / 1e6:.5f}"
            )
            fixes = {"fixes": len(unsigned.fixes), "from_ms": first.at_ms, "until_ms": last.at_ms}
            output.result(text, truck=unsigned.truck, kind=unsigned.kind, movement=unsigned.movement, payload=fixes)
        return None

    names = {truck.participant for truck in config.trucks}
    with closing(Inbox(None, fix_every_ms=config.fix_every_ms)) as inbox:
        trucks = Fleet(config.trucks, config.sources, config.rules, inbox, BridgeCounters(output.trouble), new_facts)
        # Joining a shared subscription would take messages away from the running bridge.
        topics = [without_share(topic) for source in config.sources for topic in source.topics]
        broker = beside_bridge(config.broker, "dry-run")
        listener = MqttListener(broker, topics, trucks.take, output.trouble, keep_session=False)
        listener.start()
        while not stopping.is_set():
            with suppress(TimeoutError):
                await asyncio.wait_for(stopping.wait(), config.batch_s)
            inbox.sign(names, names, track)
        await asyncio.to_thread(listener.stop)
