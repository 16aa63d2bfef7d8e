"""Runs the scenario `middle-corridor`: two networks with one validator and one gateway for each authority."""

import json
import shutil
from collections.abc import Sequence
from contextlib import AsyncExitStack, aclosing
from dataclasses import replace
from importlib.resources import files
from pathlib import Path
from typing import Final

from comity._contracts.corridors.file import parse_corridor_file
from comity._contracts.corridors.in_force import pilot_corridor
from comity._contracts.kernel.corridor import Corridor
from comity._nodes.demo.authoring.own_corridor import on_corridor
from comity._nodes.demo.authoring.scenario import Scenario
from comity._nodes.demo.checks.archive import run_comity
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.founding import found_network
from comity._nodes.demo.middle_corridor.border import Border
from comity._nodes.demo.middle_corridor.story import tell, trust_file
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.programs import program_scenario
from comity._nodes.demo.steps import require
from comity._nodes.setup.provisioning.rehearsal_network import Network

MIDDLE_CORRIDOR: Final = "middle-corridor"
_CHINA, _KAZAKHSTAN, _AZERBAIJAN = ("cn-gacc", "CN"), ("kz-kgd", "KZ"), ("az-dgk", "AZ")
_CASPIAN: Final = files("comity._nodes.demo") / "scenarios" / "corridors" / "aktau-alat.toml"


def middle_corridor_scenario() -> Scenario:
    """Return a scenario without a cast: this one is a program, and brings its own."""
    title = "Two consignments go from China through Kazakhstan to Azerbaijan"
    return program_scenario(MIDDLE_CORRIDOR, title, {})


async def run_middle_corridor(run: DemoRun) -> Network:
    """Start both networks, play the scenario and stop all processes."""
    run.places.policies.mkdir()
    async with AsyncExitStack() as stack:
        with run.steps.step("start", "Two ledgers are founded, and their nodes start") as step:
            # One after the other, so that the second cannot choose a port that the first has not bound yet.
            east = await _start(stack, run, "cn-kz", (_CHINA, _KAZAKHSTAN), pilot_corridor())
            caspian = parse_corridor_file(_CASPIAN.read_bytes())
            west = await _start(stack, run, "kz-az", (_KAZAKHSTAN, _AZERBAIJAN), caspian, trust_file(run, "cn-kz"))
            step.summary = step.detail = "Two ledgers run: China - Kazakhstan, and Kazakhstan - Azerbaijan"
        await tell(run, east, west)
        with run.steps.step("stop", "All processes stop") as step:
            for border in (east, west):
                statuses = border.running.processes.stop()
                require(not any(statuses.values()), f"did not exit cleanly: {statuses}")
                border.running.processes.check_gone()
            step.detail = "every process id is gone, and every port closed"
    return west.running.network


async def _start(
    stack: AsyncExitStack,
    run: DemoRun,
    name: str,
    authorities: Sequence[tuple[str, str]],
    corridor: Corridor,
    other_ledger: Path | None = None,
) -> Border:
    work, logs = run.places.work / name, run.places.logs / name
    scenario = replace(on_corridor(run.scenario, corridor, authorities), origin=f"comity.example/{name}")
    network = found_network(work, scenario, validators_per_authority=1)
    [kazakh] = (each for each in network.authorities if each.country == "KZ")
    shutil.copy(kazakh.policy.with_suffix(".trust"), trust_file(run, name))
    for gateway in network.gateways if other_ledger is not None else ():
        setting = f"other_ledgers = [{json.dumps(str(other_ledger), ensure_ascii=False)}]\n"
        gateway.config.write_bytes(setting.encode() + gateway.config.read_bytes())
    logs.mkdir(parents=True)
    running = await stack.enter_async_context(RunningNetwork(network, logs, run.board, run.display.refresh))
    running.processes.start()
    await running.until_ready(running.processes.processes)
    return await stack.enter_async_context(aclosing(Border(running, corridor, work)))


def check_middle_corridor(run: DemoRun, _network: Network) -> None:
    """Verify both journey files, with every server stopped."""
    with run.steps.step("verify", "The journey files are verified offline") as step:
        journeys = [run.places.papers / f"{name}.journey" for name in ("whole", "short")]
        policies = [part for name in ("cn-kz", "kz-az") for part in ("--policy", str(trust_file(run, name)))]
        ended = run_comity("verify", *map(str, journeys), *policies, "--json")
        whole, short = ended.report()["proofs"]
        is_in_order = whole["holds"] and whole["assessment"]["in_order"] == "yes"
        require(is_in_order, f"the unchanged consignment is not in order: {whole}")
        found = [each["kind"] for each in short["differences"]]
        require((ended.status, short["result"], found) == (1, "differs", ["mass"]), f"the loss was missed: {short}")
        run.report["journeys"] = [
            {"file": f"papers/{path.name}", **{name: each[name] for name in ("result", "legs", "differences")}}
            for path, each in zip(journeys, (whole, short), strict=True)
        ]
        step.detail = f"whole.journey is in order; short.journey is not: {short['differences'][0]['text']}"
        step.summary = f"Offline, {step.detail}"
