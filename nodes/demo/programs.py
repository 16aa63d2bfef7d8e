"""What the scenarios that are programs, and not files, have in common."""

from collections.abc import Awaitable, Callable
from dataclasses import replace

from comity._nodes.demo.authoring.scenario import Scenario, shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.checks.online import export_archive, make_network, start_nodes, stop_nodes
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.setup.provisioning.rehearsal_network import Network


def program_scenario(name: str, title: str, parameters: dict[str, int | str]) -> Scenario:
    """Return the default corridor without its participants and goods, because a program brings its own."""
    return replace(
        load_scenario(shipped_scenario()),
        name=name,
        title=title,
        origin=f"comity.example/{name}",
        participants={},
        declarations={},
        crossings=(),
        parameters=parameters,
    )


async def play_program(run: DemoRun, play: Callable[[DemoRun, RunningNetwork], Awaitable[None]]) -> Network:
    """Start the network, play the scenario, export the archive and stop all processes."""
    network = make_network(run)
    run.places.logs.mkdir()
    async with RunningNetwork(network, run.places.logs, run.board, run.display.refresh) as running:
        await start_nodes(run, running)
        await play(run, running)
        await export_archive(run, network, running)
        stop_nodes(run, running)
    return network
