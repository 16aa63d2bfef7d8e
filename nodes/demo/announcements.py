"""What `comity up` tells a programmer: where the interfaces and keys are, and which server has ended."""

import asyncio
import shlex
import shutil
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Final

from comity._ledger.paths import exists
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.processes import NodeProcess

_WATCH_EVERY_S: Final = 0.5


def interfaces(running: RunningNetwork, authority: str) -> list[tuple[str, str]]:
    """Return the title and the address of each interface that an authority offers to programs."""
    return [("HTTP API", f"{running.url(authority)}/docs"), ("gRPC", running.grpc_address(authority))]


def advice_on_commands(contexts: Path, country: str) -> Iterator[str]:
    """Yield the lines that prepare a second terminal, and that lead to a truck's and a carrier's first calls."""
    yield "For commands and programs, take a role in another terminal:"
    programs = Path(sys.executable).parent
    is_installed_here = exists(programs / "comity")
    if is_installed_here and shutil.which("comity") is None:
        yield f'  export PATH={shlex.quote(str(programs))}:"$PATH"'
    yield f"  export COMITY_CONTEXTS={shlex.quote(str(contexts))}"
    yield "  comity context list"
    yield f"  comity context show {country.lower()}-truck"
    yield "The page of the HTTP API begins with the commands by which a truck appends an event, and a carrier"
    yield "fetches its proof."


async def report_ended_servers(
    running: RunningNetwork, others: Iterable[NodeProcess], print_line: Callable[[str], None]
) -> None:
    """Name each server that ends, once, until cancelled. `others` are the servers beside validators and gateways."""
    watched = [*running.processes.processes.values(), *others]
    while True:
        for process in [each for each in watched if not each.running]:
            watched.remove(process)
            print_line(f"{time.strftime('%H:%M:%S')}  {process.name} {process.ending}. Its log: {process.log}")
            if cause := _why_stopped(running, process.name, {each.name for each in watched}):
                print_line(f"{time.strftime('%H:%M:%S')}  {cause}: nothing becomes final.")
        await asyncio.sleep(_WATCH_EVERY_S)


def _why_stopped(running: RunningNetwork, ended: str, alive: set[str]) -> str | None:
    """Return why the end of this server has stopped the ledger, if it has."""
    sides = {each.name: running.validators_of(each.name) for each in running.network.authorities}
    for authority, validators in sides.items():
        if ended in validators and alive.isdisjoint(validators):
            return f"{authority} has no validator left"
    everyone = {name for validators in sides.values() for name in validators}
    has_majority = 2 * len(everyone & alive) > len(everyone)
    return "no majority of the validators is left" if ended in everyone and not has_majority else None
