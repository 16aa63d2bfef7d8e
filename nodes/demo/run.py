"""The command `comity demo`: from an empty directory to an audited archive.

The exit status is 0 only if every step passes.
"""

import asyncio
import json
import os
import platform
import random
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from importlib.metadata import version
from pathlib import Path
from typing import Any, Final, NamedTuple

from rich.console import Console

from comity._ledger.atomic_files import PRIVATE_FOLDER_MODE
from comity._ledger.paths import exists, is_file, is_vacant
from comity._nodes.demo.authoring.scaling import with_crossings
from comity._nodes.demo.authoring.scenario import SHIPPED, Scenario, ScenarioTiming, shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.authoring.script import write_script
from comity._nodes.demo.authoring.tares import with_second_officers
from comity._nodes.demo.authoring.toml_reader import ScenarioError
from comity._nodes.demo.broker import mosquitto_program
from comity._nodes.demo.checks.after_shutdown import run_offline
from comity._nodes.demo.checks.online import run_online
from comity._nodes.demo.context import DemoRun, RunDirectories
from comity._nodes.demo.dashboard import Dashboard
from comity._nodes.demo.delivery import StatementDelivery, latency
from comity._nodes.demo.display import choose_display
from comity._nodes.demo.endings import (
    PipeConsole,
    ending_signals,
    handle_ending_signals,
    interrupting_signals,
    on_closed_output,
)
from comity._nodes.demo.farm_goods.run import FARM_GOODS, check_farm_goods, farm_goods_scenario, run_farm_goods
from comity._nodes.demo.founding import pilot_scenario
from comity._nodes.demo.lanes.run import LANES, check_lanes, lanes_scenario, run_lanes
from comity._nodes.demo.middle_corridor.run import (
    MIDDLE_CORRIDOR,
    check_middle_corridor,
    middle_corridor_scenario,
    run_middle_corridor,
)
from comity._nodes.demo.steps import StepFailed, StepRecorder, format_count
from comity._nodes.demo.summary import next_steps, result_line
from comity._nodes.demo.timeline import timeline_table
from comity._nodes.setup.provisioning.rehearsal_network import Network
from comity._nodes.terminal import unfiltered

EXIT_PASSED: Final = 0
EXIT_FAILED: Final = 1
EXIT_MISUSE: Final = 2
EXIT_INTERRUPTED: Final = 130

SHORT_TRUCKS: Final = 4
SHORT_PACE: Final = ScenarioTiming(departure_interval_ms=300, position_interval_ms=250)
SHORT_OUTAGE_S: Final = 4
TRUCKS_MAX: Final = 2000
TIMELINES_SHOWN: Final = 12
PIPE_WIDTH_COLUMNS: Final = 160
VERSIONS_OF: Final = (
    "comity",
    "cbor2",
    "cryptography",
    "fastapi",
    "grpcio",
    "httpx",
    "plyvel",
    "pynacl",
    "uvicorn",
)


@dataclass(frozen=True, slots=True)
class DemoOptions:
    """Options of `comity demo`. `short` covers all cases with fewer trucks; `seed` affects only retry jitter."""

    scenario: Path | None = None
    out: Path | None = None
    trucks: int | None = None
    json: bool = False
    short: bool = False
    seed: int | None = None
    bridge: bool = False
    verbose: bool = False
    connect: bool = False


class _Program(NamedTuple):
    """A scenario that is a program and not a file."""

    scenario: Callable[[], Scenario]
    online: Callable[[DemoRun], Awaitable[Network]]
    offline: Callable[[DemoRun, Network], None]


_PROGRAMS: Final = {
    FARM_GOODS: _Program(farm_goods_scenario, run_farm_goods, check_farm_goods),
    LANES: _Program(lanes_scenario, run_lanes, check_lanes),
    MIDDLE_CORRIDOR: _Program(middle_corridor_scenario, run_middle_corridor, check_middle_corridor),
}


class _InvalidOptions(Exception):
    """The options are invalid."""


def run_demo(options: DemoOptions) -> int:
    """Run the demo. Return 0 if every step passed, 1 if one failed, 2 for a usage error, 130 if interrupted."""
    # With --json, only the report goes to standard output; messages go to standard error.
    complaints = PipeConsole(file=unfiltered(sys.stderr), soft_wrap=True, highlight=False, markup=False)
    try:
        scenario = with_second_officers(_scenario(options))
        root, temporary = _root(options)
    except (_InvalidOptions, ScenarioError) as error:
        complaints.print(f"error: {error}")
        return EXIT_MISUSE
    console = PipeConsole(file=unfiltered(sys.stdout), soft_wrap=True, highlight=False)
    if not console.is_terminal:
        console.width = PIPE_WIDTH_COLUMNS  # not a terminal: do not truncate timelines
    places = RunDirectories(root, Path(tempfile.mkdtemp(prefix="comity-demo-work-")))
    status = EXIT_FAILED
    try:
        status = _run_to_the_end(options, scenario, places, console, complaints)
    finally:
        shutil.rmtree(places.work, ignore_errors=True)
        if temporary and status == EXIT_PASSED:
            shutil.rmtree(root, ignore_errors=True)
        elif temporary:
            complaints.print(f"the files so far were kept in {root}")
    return status


def _scenario(options: DemoOptions) -> Scenario:
    if options.bridge and options.scenario is not None:
        raise _InvalidOptions("--bridge works only with the default scenario")
    if options.connect and options.scenario is not None:
        raise _InvalidOptions("--connect works only with the default scenario")
    if options.bridge and mosquitto_program() is None:
        raise _InvalidOptions("--bridge needs an MQTT broker: apt-get install mosquitto")
    if program := _program(options):
        if options.trucks is not None:
            raise _InvalidOptions(f"--trucks does not work with {options.scenario}")
        return program.scenario()
    scenario = pilot_scenario() if options.scenario is None else load_scenario(_scenario_file(options.scenario))
    if options.trucks is not None and not 1 <= options.trucks <= TRUCKS_MAX:
        raise _InvalidOptions(f"--trucks: expected 1 to {TRUCKS_MAX}, got {options.trucks}")
    trucks = options.trucks
    if options.short:
        trucks = trucks or min(SHORT_TRUCKS, len(scenario.crossings))
        outage = replace(scenario.outage, seconds=min(scenario.outage.seconds, SHORT_OUTAGE_S))
        scenario = replace(scenario, pace=SHORT_PACE, outage=outage)
    if trucks is None:
        return scenario
    try:
        return with_crossings(scenario, trucks)
    except ValueError as error:
        raise _InvalidOptions(f"--trucks: {error}") from error


def _program(options: DemoOptions) -> _Program | None:
    return None if options.scenario is None or is_file(options.scenario) else _PROGRAMS.get(str(options.scenario))


def _scenario_file(named: Path) -> Path:
    """Resolve a scenario argument: a file, or the name of an installed scenario."""
    name = "border-day" if str(named) == "everything" else str(named)
    return shipped_scenario(name) if name in SHIPPED and not exists(named) else named


def _root(options: DemoOptions) -> tuple[Path, bool]:
    """Create the output directory, and return it and whether it is temporary."""
    if options.out is None:
        return Path(tempfile.mkdtemp(prefix="comity-demo-")), True
    out = options.out.resolve()
    if not is_vacant(out):
        raise _InvalidOptions(f"--out: {out} is there already and is not an empty directory")
    try:
        out.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
    except OSError as error:
        raise _InvalidOptions(f"--out: {out} cannot be made: {error.strerror or error}") from error
    return out, False


def _run_to_the_end(
    options: DemoOptions, scenario: Scenario, places: RunDirectories, console: Console, complaints: Console
) -> int:
    """Run every step, then write the report, even after a failure."""
    begin_s = time.monotonic()
    count = (
        f"{format_count(len(scenario.declarations), 'declaration')}, {format_count(len(scenario.crossings), 'truck')}"
    )
    program = _program(options)
    board = Dashboard(title=scenario.title if program else f"{scenario.title}: {count}")
    display = choose_display(board, console, silent=options.json, verbose=options.verbose)
    seed = options.seed if options.seed is not None else random.SystemRandom().getrandbits(32)
    run = DemoRun(
        scenario, write_script(scenario), places, board, display, StepRecorder(display.step), random.Random(seed)
    )
    run.bridged, run.connected = options.bridge, options.connect
    online, offline = (program.online, program.offline) if program else (run_online, run_offline)
    status, why = EXIT_FAILED, ""
    try:
        with interrupting_signals(), display:
            network = asyncio.run(_online_until_signalled(online(run)))
            handle_ending_signals(signal.default_int_handler)  # closing the loop removed its handlers
            offline(run, network)
        status = EXIT_PASSED if run.steps.held else EXIT_FAILED
    except StepFailed as error:
        why = f"step {error.step.name} failed: {error.step.detail}"
    except KeyboardInterrupt, asyncio.CancelledError:
        status, why = EXIT_INTERRUPTED, "interrupted; every process that the demo started was stopped"
    document = _document(run, seed, status, why, time.monotonic() - begin_s)
    text = json.dumps(document, indent=2, ensure_ascii=False) + "\n"
    places.report.write_text(text, encoding="utf-8")
    if options.json:
        sys.stdout.write(text)
    else:
        if options.verbose:
            _print_details(console, run, document)
        console.print(f"\n{result_line(document)}", markup=False)
    if why:
        complaints.print(f"error: {why}")
        complaints.print(f"logs of all processes: {places.logs}")
    elif not options.json:
        for line in next_steps(document, options.out, verbose=options.verbose):
            console.print(line, markup=False)
    return status


async def _online_until_signalled(online: Awaitable[Network]) -> Network:
    task = asyncio.ensure_future(online)
    for number in ending_signals():
        asyncio.get_running_loop().add_signal_handler(number, task.cancel)
    with on_closed_output(task.cancel):
        return await task


def _document(run: DemoRun, seed: int, status: int, why: str, seconds: float) -> dict[str, Any]:
    """Build the JSON report. Each time's unit is the suffix of its key."""
    scenario = run.scenario
    return {
        "ok": status == EXIT_PASSED,
        "error": why or None,
        "seconds": round(seconds, 3),
        "scenario": {
            "name": scenario.name,
            "title": scenario.title,
            "trucks": len(scenario.crossings),
            "declarations": len(scenario.declarations),
            "seed": seed,
        },
        "steps": [step.as_report() for step in run.steps.taken],
        "latency": _latency(run),
        **run.report,
        "versions": {"python": platform.python_version(), **{name: version(name) for name in VERSIONS_OF}},
        "machine": {"system": platform.platform(), "processor": platform.machine(), "cores": os.cpu_count()},
    }


def _latency(run: DemoRun) -> dict[str, Any]:
    """Compute the latency to finality, also without the outage, whose length would dominate it."""
    final = [item for item in run.records.deliveries.values() if item.final]
    outage = run.outage
    undisturbed: list[StatementDelivery] = final
    if outage is not None:
        undisturbed = [item for item in final if not item.overlaps(outage.killed_at_s, outage.back_at_s)]
    return {
        "submit_to_final_ms": latency(undisturbed).as_report(),
        "submit_to_final_with_outage_ms": latency(final).as_report(),
    }


def _print_details(console: Console, run: DemoRun, document: dict[str, Any]) -> None:
    authorities = [authority.name for authority in run.scenario.authorities]
    if lines := document.get("shift"):
        console.print()
        for line in lines:
            console.print(line, markup=False, highlight=False, soft_wrap=True)
    for crossing in run.scenario.crossings[: 0 if lines else TIMELINES_SHOWN]:
        marks = run.timelines.get(crossing.mrn)
        if marks:
            console.print()
            title = f"{crossing.truck}, movement {crossing.mrn}, {crossing.route}"
            console.print(timeline_table(title, marks, authorities))
    if len(run.timelines) > TIMELINES_SHOWN and not lines:
        console.print(f"\nand {len(run.timelines) - TIMELINES_SHOWN} more timelines in the report")
    console.print()
    if not run.records.deliveries:
        return
    calm, whole = document["latency"].values()
    for what, figures in (("outside the outage", calm), ("the outage included", whole)):
        console.print(
            f"submit to final, {what}: p50 {figures['p50_ms']} ms, p99 {figures['p99_ms']} ms, "
            f"longest {figures['max_ms']} ms, of {figures['count']}"
        )
