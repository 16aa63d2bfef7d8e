"""The commands `comity bridge`: connect trucks and gates that use their manufacturers' protocols.

One file configures a bridge. The protocols and rules are in `api.bridge`.
"""

import asyncio
import json
import logging
import os
import resource
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._nodes.cli.bridges import alarms, outage
from comity._nodes.cli.bridges.metrics import metrics_option
from comity._nodes.cli.existing_path import ExistingPath
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import stop
from comity._nodes.cli.stores import check_store, claim_store
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from comity._api.bridge.config import FleetConfig, LaneDevices
    from comity._api.bridge.fleet.inbox import ProcessedMessage, SignedEntry, UnsignedEntry
    from comity._api.client.onboard import OnboardDevice
    from comity._nodes.cli.bridges.check import BridgeCheckResult

# File descriptors for each truck: those of its outbox, a connection and a batch.
FILES_PER_TRUCK = 6
OTHER_FILES = 256
REPORT_INTERVAL_S = 60.0
INBOX = "inbox.sqlite"

_file = click.argument("file", type=click.Path(path_type=Path, dir_okay=False))


@click.group(cls=OrderedGroup)
def bridge() -> None:
    """Connect trucks and gates that use their manufacturers' protocols.

    One TOML file configures each bridge. Test it with `check`, then with --dry-run.
    """
    # asyncua warns of routine events at every connection. The bridge reports real faults itself, once.
    logging.getLogger("asyncua").setLevel(logging.CRITICAL)


for _command in (outage.passes, outage.stop_truck, outage.lift, alarms.alarms, alarms.close_alarm):
    bridge.add_command(_command)


def _load_config[T](load: Callable[[Path], T], file: Path) -> T:
    from comity._nodes.config import ConfigError

    try:
        return load(file)
    except ConfigError as error:
        stop(str(error), EXIT_USAGE)


# ---- check


@bridge.command()
@_file
@click.option(
    "--listen",
    "listen_s",
    type=Duration(click.FloatRange(min=0.1)),
    help="Wait up to this many seconds for a reading from each of a lane's readers, and show it.",
)
@click.option("--open-barrier", is_flag=True, help="Really open a lane's barrier, once. Clear the lane first.")
@click.option("--json", "as_json", is_flag=True, help="Print the results as JSON.")
def check(file: Path, as_json: bool, listen_s: float | None = None, open_barrier: bool = False) -> None:
    """Check whether a bridge can run: its FILE, its keys, the gateway, the broker and a lane's devices.

    Sends no statement, consumes no message, and moves the barrier only with --open-barrier. What it has not tried is
    marked with --. Exit status: 0 it can run, 1 a check failed, 2 FILE or a key, certificate or password file is
    invalid, 3 a service or device cannot be reached.
    """
    from comity._api.bridge.lane.devices.needs import lacking, to_check_on_site
    from comity._nodes.cli.bridges.check import try_commands
    from comity._nodes.cli.bridges.observation import check_readers

    async def listen(readers: LaneDevices) -> list[BridgeCheckResult]:
        return await check_readers(readers, await _stop_event(listen_s), _BridgeOutput(as_json))

    found, devices = _check_file(file, needs_idle_lane=bool(listen_s or open_barrier))
    if devices is not None and listen_s:
        found += asyncio.run(listen(replace(devices, weighbridge=None)))
    if devices is not None and open_barrier:
        found += try_commands(devices)
    _print_checks(found, as_json)
    if devices is not None:
        for need in lacking(devices.rules, devices.readings, has_trigger=devices.trigger is not None):
            click.echo(f"warning: {need.value}", err=True)
        for need in to_check_on_site(devices.readings):
            click.echo(f"not checked: {need.value}", err=True)
        if devices.barrier is not None and not open_barrier:
            click.echo("not checked: that the barrier opens; --open-barrier tries that", err=True)
        if devices.readings and not listen_s:
            click.echo("not checked: what the readers send; --listen 60 shows that", err=True)
    if any(each.trouble for each in found):
        raise SystemExit(EXIT_UNAVAILABLE if any(each.unavailable for each in found) else EXIT_FAILED)


def _check_file(file: Path, *, needs_idle_lane: bool) -> tuple[list[BridgeCheckResult], LaneDevices | None]:
    from comity._api.bridge.config import LaneConfig, LaneDevices
    from comity._api.bridge.lane.devices.needs import unaccepted_risks
    from comity._nodes.cli.bridges.check import BridgeCheckResult, check_devices, check_fleet, check_lane, is_running
    from comity._nodes.config.lane import has_only_devices, load_bridge_config, load_lane_devices

    config = _load_config(
        lambda path: (load_lane_devices if has_only_devices(path) else load_bridge_config)(path), file
    )
    if isinstance(config, LaneDevices):
        ledger = BridgeCheckResult("gateway", reached=False, heard="the file names none, so this lane can only observe")
        return [ledger, *check_devices(config)], config
    check_store(file, config.data)
    if needs_idle_lane and (not isinstance(config, LaneConfig) or is_running(config)):
        stop("--listen and --open-barrier need a lane that is not running; a fleet has --dry-run", EXIT_USAGE)
    if not isinstance(config, LaneConfig):
        return check_fleet(config), None
    risks = unaccepted_risks(config.rules, config.readings)
    return [*check_lane(config), *([BridgeCheckResult("equipment", risks)] if risks else [])], config.devices


def _print_checks(found: list[BridgeCheckResult], as_json: bool) -> None:
    if as_json:
        rows = [
            {"what": each.what, "holds": not each.trouble, "trouble": each.trouble, "verdict": each.verdict.value}
            | ({"heard": each.heard} if each.heard else {})
            for each in found
        ]
        click.echo(json.dumps(rows))
        return
    for each in found:
        mark = "-- " if not each.reached else "NO " if each.trouble else "ok "
        click.echo(": ".join(filter(None, (f"{mark} {each.what}", each.heard, each.trouble))))


# ---- trying a lane beside an existing gate


@bridge.command()
@_file
@click.argument("recording", type=click.Path(path_type=Path, dir_okay=False))
@click.option(
    "--limit-mb", type=click.IntRange(min=1), default=1000, show_default=True, help="The most that RECORDING may hold."
)
@click.option("--for", "for_s", type=Duration(click.FloatRange(min=0.1)), help="Stop after this many seconds.")
@click.option("--json", "as_json", is_flag=True, help="Print lines of JSON.")
def observe(file: Path, recording: Path, limit_mb: int, for_s: float | None, as_json: bool) -> None:
    """Watch the devices of a lane's FILE, and write what they send to RECORDING. Signs nothing and moves nothing.

    Prints each vehicle as it leaves. When you stop it, it reports how often each device read, failed or disagreed.
    """
    from comity._nodes.cli.bridges.observation import observe_lane
    from comity._nodes.config.lane import load_lane_devices

    devices = _load_config(load_lane_devices, file)

    async def run() -> None:
        await observe_lane(devices, recording, limit_mb * 1_000_000, await _stop_event(for_s), _BridgeOutput(as_json))

    asyncio.run(run())


@bridge.command()
@_file
@click.argument("recording", type=ExistingPath(dir_okay=False))
@click.option("--json", "as_json", is_flag=True, help="Print lines of JSON.")
def replay(file: Path, recording: Path, as_json: bool) -> None:
    """Play a RECORDING of `observe` through the lane of FILE, without waiting, and print the same report."""
    from comity._nodes.cli.bridges.observation import replay_lane
    from comity._nodes.config.lane import load_lane_devices

    replay_lane(_load_config(load_lane_devices, file), recording, _BridgeOutput(as_json))


# ---- testing without a fleet


@bridge.command("made-up")
@_file
@click.argument("recording", type=click.Path(path_type=Path, dir_okay=False))
@click.option(
    "--movement",
    "movements",
    multiple=True,
    metavar="MRN",
    help="Movement of a truck, in the order of FILE; repeat for each.",
)
@click.option(
    "--minutes",
    type=Duration(click.FloatRange(min=0.1, max=1440), "min"),
    default=60,
    show_default=True,
    help="How long the drive takes.",
)
@click.option(
    "--every",
    "every_s",
    type=Duration(click.FloatRange(0.1, 3600)),
    default=5,
    show_default=True,
    help="Seconds between two positions.",
)
def made_up(file: Path, recording: Path, movements: tuple[str, ...], minutes: float, every_s: float) -> None:
    """Write a RECORDING of synthetic messages, in which the trucks of FILE follow its route across the border.

    The messages are VDA 5050. `comity bridge play` plays the recording.
    """
    from comity._contracts.kernel.identifiers import parse_mrn
    from comity._nodes.cli.bridges.recordings import write_synthetic_recording
    from comity._nodes.cli.offline import canonical_identifier
    from comity._nodes.config.bridge import load_fleet_config

    config = _load_config(load_fleet_config, file)
    orders = [canonical_identifier(parse_mrn, each, "--movement") for each in movements]
    number = write_synthetic_recording(config, recording, orders, minutes, every_s)
    click.echo(f"{recording}: {number} messages covering {minutes:g} minutes")


@bridge.command()
@_file
@click.argument("recording", type=click.Path(path_type=Path, dir_okay=False))
@click.option(
    "--speed",
    type=click.FloatRange(0.1, 10_000),
    default=10,
    show_default=True,
    help="How many times faster than recorded.",
)
def play(file: Path, recording: Path, speed: float) -> None:
    """Send the messages of a RECORDING to the broker configured in FILE.

    With --speed 10, ten minutes of the recording take one minute. The timestamps are shifted so that the last message
    has the current time.
    """
    from comity._nodes.cli.bridges.recordings import play_recording
    from comity._nodes.config.bridge import load_fleet_config

    config = _load_config(load_fleet_config, file)
    click.echo(f"{play_recording(config.broker, recording, speed)} messages played")


# ---- fleet


@bridge.command()
@_file
@click.option("--dry-run", is_flag=True, help="Sign and store nothing: print what would be signed, and why.")
@click.option("--for", "for_s", type=Duration(click.FloatRange(min=0.1)), help="Stop after this many seconds.")
@click.option("--json", "as_json", is_flag=True, help="Print lines of JSON.")
@metrics_option
def fleet(file: Path, dry_run: bool, for_s: float | None, as_json: bool) -> None:
    """Sign what the trucks of a fleet report, as configured in FILE. Runs until you stop it (SIGTERM, SIGINT, SIGHUP).

    Each message is written to disk before it is acknowledged to the broker, and each statement is resent until it is
    final. After a restart, the bridge resumes in order with the messages that the broker has queued.
    """
    from comity._nodes.config.bridge import load_fleet_config

    config = _load_config(load_fleet_config, file)
    output = _BridgeOutput(as_json)
    if dry_run:
        asyncio.run(_dry_run(config, output, for_s))
        return
    _raise_file_limit(FILES_PER_TRUCK * len(config.trucks) + OTHER_FILES)
    claim_store(file, config.data)
    with _devices(config) as devices:
        asyncio.run(_run(config, devices, output, for_s))


# ---- lane


@bridge.command()
@_file
@click.option("--dry-run", is_flag=True, help="Sign nothing and open nothing: print what would be signed.")
@click.option("--for", "for_s", type=Duration(click.FloatRange(min=0.1)), help="Stop after this many seconds.")
@click.option("--json", "as_json", is_flag=True, help="Print lines of JSON.")
@metrics_option
def lane(file: Path, dry_run: bool, for_s: float | None, as_json: bool) -> None:
    """Sign the readings of one gate lane, as configured in FILE, and open its barrier as soon as they are final.

    Without a network, the vehicle's crossing pass decides. If a reading is still missing at the time limit, the console
    alerts an officer. Runs until you stop it (SIGTERM, SIGINT, SIGHUP).
    """
    from comity._nodes.cli.bridges.lane import run_lane
    from comity._nodes.config.lane import load_lane_config, load_lane_to_run

    config = _load_config(load_lane_config if dry_run else load_lane_to_run, file)
    if not dry_run:
        claim_store(file, config.data)

    async def run() -> None:
        await run_lane(config, await _stop_event(for_s), _BridgeOutput(as_json), dry_run=dry_run)

    asyncio.run(run())


class _BridgeOutput:
    """Prints a bridge's output: problems to standard error, signed statements to standard output.

    Write errors, such as a full disk, are ignored, so that they stop neither the broker's thread nor a lane.
    """

    def __init__(self, as_json: bool) -> None:
        self._as_json = as_json

    def trouble(self, text: str) -> None:
        with suppress(OSError):
            click.echo(json.dumps({"message": text}) if self._as_json else text, err=True)

    def result(self, text: str, **fields: Any) -> None:
        try:
            click.echo(json.dumps(fields, default=str) if self._as_json else text)
        except BrokenPipeError:
            raise  # the reader has closed the pipe
        except OSError, SystemExit:  # `nodes.terminal` raises SystemExit when a write fails
            pass


def _raise_file_limit(number: int) -> None:
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if soft != resource.RLIM_INFINITY and soft < number:
        if hard != resource.RLIM_INFINITY and hard < number:
            stop(f"{number} open files are needed, but the limit is {hard}: raise `ulimit -Hn`", EXIT_UNAVAILABLE)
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
    from comity._api.client.onboard import OnboardDevice
    from comity._api.client.sender.database import OutboxDamaged, OutboxLocked
    from comity._nodes.cli.bridges.check import load_bridge_key
    from comity._nodes.cli.offline import read_policy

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
        stop(str(error), EXIT_UNAVAILABLE)
    finally:
        for device in devices.values():
            device.close()


async def _stop_event(for_s: float | None) -> asyncio.Event:
    from comity._api.runtime.stop_signals import stop_signals

    stopping = asyncio.Event()
    loop = asyncio.get_running_loop()
    for number in stop_signals():
        loop.add_signal_handler(number, stopping.set)
    if for_s is not None:
        loop.call_later(for_s, stopping.set)
    return stopping


async def _run(
    config: FleetConfig, devices: dict[str, OnboardDevice], output: _BridgeOutput, for_s: float | None
) -> None:
    import sqlite3

    from comity._api.bridge.counters import BridgeCounters
    from comity._api.bridge.drivers.mqtt import MqttListener
    from comity._api.bridge.fleet.fleet import Fleet, InboxSigner
    from comity._api.bridge.fleet.inbox import Inbox
    from comity._api.bridge.fleet.runner import Bridge, OutboxSender
    from comity._api.bridge.fleet.unknown_alarms import UnknownAlarms
    from comity._api.bridge.fleet.watch import BROKER_GRACE_S, FleetWatch
    from comity._api.bridge.health import DeviceHealth
    from comity._api.client.failover import client_of
    from comity._api.client.http import TokenSigner
    from comity._api.runtime.program_metrics import export_signer
    from comity._nodes.cli.bridges.check import learn_ledger

    for name, device in devices.items():
        export_signer(name, device.key.public.kid)
    stopping = await _stop_event(for_s)
    counts = BridgeCounters(output.trouble)
    ledger = config.ledger
    try:
        inbox = Inbox(config.data / INBOX, fix_every_ms=config.fix_every_ms)
    except sqlite3.Error as error:
        stop(f"{config.data / INBOX}: {error}", EXIT_UNAVAILABLE)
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

    def __init__(self, output: _BridgeOutput, numbers: Mapping[str, int], waiting: Callable[[], int]) -> None:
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


async def _dry_run(config: FleetConfig, output: _BridgeOutput, for_s: float | None) -> None:
    """Do a dry run: process messages without signing, in a temporary session that leaves a running bridge alone."""
    from comity._api.bridge.counters import BridgeCounters
    from comity._api.bridge.drivers.mqtt import MqttListener, without_share
    from comity._api.bridge.fleet.fleet import Fleet
    from comity._api.bridge.fleet.inbox import Inbox
    from comity._nodes.cli.bridges.check import beside_bridge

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

    stopping = await _stop_event(for_s)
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
