"""The commands `comity bridge`: connect trucks and gates that use their manufacturers' protocols.

One file configures a bridge. The protocols and rules are in `api.bridge`.
"""

import asyncio
import json
import logging
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.store_record import check_store
from comity._nodes.cli.bridges import alarms, outage
from comity._nodes.cli.bridges.metrics import metrics_option
from comity._nodes.cli.existing_path import ExistingPath
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import progress_bar, stop
from comity._nodes.cli.stores import claim_store
from comity._nodes.cli.umask import restrict_umask
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from collections.abc import Callable

    from comity._api.bridge.check_result import BridgeCheckResult
    from comity._api.bridge.config import LaneDevices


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
    from comity._api.bridge.checks import try_commands
    from comity._api.bridge.lane.devices.needs import lacking, to_check_on_site
    from comity._api.bridge.observation.runner import check_readers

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
    from comity._api.bridge.check_result import BridgeCheckResult
    from comity._api.bridge.checks import check_devices, check_fleet, check_lane
    from comity._api.bridge.config import LaneConfig, LaneDevices
    from comity._api.bridge.lane.devices.needs import unaccepted_risks
    from comity._api.bridge.startup import is_running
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
        return check_fleet(config, progress_bar), None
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
    from comity._api.bridge.observation.runner import observe_lane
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
    from comity._api.bridge.observation.runner import replay_lane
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
    from comity._api.bridge.fleet_recordings import write_synthetic_recording
    from comity._contracts.kernel.identifiers import parse_mrn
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
    from comity._api.bridge.fleet_recordings import play_recording
    from comity._nodes.config.bridge import load_fleet_config

    config = _load_config(load_fleet_config, file)
    click.echo(f"{play_recording(config.broker, recording, speed, progress_bar)} messages played")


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
    from comity._api.bridge.fleet_runner import dry_run_fleet, run_fleet
    from comity._nodes.config.bridge import load_fleet_config

    restrict_umask()
    config = _load_config(load_fleet_config, file)
    if not dry_run:
        claim_store(file, config.data)

    async def run() -> None:
        await (dry_run_fleet if dry_run else run_fleet)(config, await _stop_event(for_s), _BridgeOutput(as_json))

    asyncio.run(run())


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
    from comity._api.bridge.lane_runner import run_lane
    from comity._nodes.config.lane import load_lane_config, load_lane_to_run

    restrict_umask()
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


async def _stop_event(for_s: float | None) -> asyncio.Event:
    from comity._api.runtime.stop_signals import stop_signals

    stopping = asyncio.Event()
    loop = asyncio.get_running_loop()
    for number in stop_signals():
        loop.add_signal_handler(number, stopping.set)
    if for_s is not None:
        loop.call_later(for_s, stopping.set)
    return stopping
