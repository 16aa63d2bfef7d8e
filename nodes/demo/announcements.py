"""What `comity up` tells a programmer: where the interfaces and keys are, and which server has ended."""

from __future__ import annotations

import asyncio
import shlex
import shutil
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Final

from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.processes import NodeProcess

_WATCH_EVERY_S: Final = 0.5


def interfaces(running: RunningNetwork, authority: str) -> list[tuple[str, str]]:
    """Return the title and the address of each interface that an authority offers to programs."""
    return [("HTTP API", f"{running.url(authority)}/docs"), ("gRPC", running.grpc_address(authority))]


def advice_on_commands(contexts: Path) -> Iterator[str]:
    """Yield the lines that prepare a second terminal, and that lead to a truck's and a carrier's first calls."""
    yield "For commands and programs, take a role in another terminal:"
    programs = Path(sys.executable).parent
    is_installed_here = (programs / "comity").exists()
    if is_installed_here and shutil.which("comity") is None:
        yield f'  export PATH={shlex.quote(str(programs))}:"$PATH"'
    yield f"  export COMITY_CONTEXTS={shlex.quote(str(contexts))}"
    yield "  comity context list"
    yield "  comity context show kz-truck"
    yield "The page of the HTTP API begins with the commands by which a truck appends an event, and a carrier"
    yield "fetches its proof."


async def report_ended_servers(
    running: RunningNetwork, others: Iterable[NodeProcess], say: Callable[[str], None]
) -> None:
    """Name each server that ends, once, until cancelled. `others` are the servers beside validators and gateways."""
    watched = [*running.processes.processes.values(), *others]
    while True:
        for process in [each for each in watched if not each.running]:
            watched.remove(process)
            say(f"{time.strftime('%H:%M:%S')}  {process.name} {process.ending}. Its log: {process.log}")
            for authority in running.network.authorities:
                validators = running.validators_of(authority.name)
                if process.name in validators and not any(each.name in validators for each in watched):
                    say(f"{time.strftime('%H:%M:%S')}  {authority.name} has no validator left: nothing becomes final.")
        await asyncio.sleep(_WATCH_EVERY_S)
