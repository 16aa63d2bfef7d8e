"""docs/reference/client.md, followed from its first line to its last against real nodes: commands and Python.

As a carrier would: with the installed wheel, in an environment that has no more than the extra that the page names.
"""

from __future__ import annotations

import asyncio
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest

from comity.nodes.provisioning.rehearsal_network import Network
from tests import installed
from tests.contracts import corridor as c
from tests.docs.client_page_support import DOCUMENTED_GATEWAY, blocks, start_movement
from tests.nodes.network import gateway_of, running
from tests.waiting import PATIENCE_S

# Added to the page's Python: what it has come to, and whose code it was.
SEEN = """
import comity
print(outbox.waiting, sent.final, sent.refusals)
print(movement.mrn, movement.position_count)
print(comity.__file__)
"""


def run_commands(text: str, url: str, directory: Path, programs: Path) -> None:
    if "curl " in text:  # needs a shell for its variable
        if shutil.which("curl"):
            script = f'PATH={shlex.quote(str(programs))}:"$PATH"\n{text.replace(DOCUMENTED_GATEWAY, url)}'
            run(["sh", "-ec", script], directory)
        return
    for line in text.splitlines():
        program, *arguments = shlex.split(line.replace(DOCUMENTED_GATEWAY, url))
        if program == "pip":
            installed.pip(programs, *(each.replace("./", f"{directory}/dist/") for each in arguments))
        else:
            run([programs / program, *arguments], directory)


def run(command: list[str | Path], directory: Path) -> list[str]:
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert done.returncode == 0, (command, done.stdout, done.stderr)
    return done.stdout.splitlines()


def follow(url: str, network: Network, directory: Path) -> list[str]:
    """Runs the page; returns what its Python printed."""
    shutil.copy(network.authorities[0].policy.with_suffix(".trust"), directory / "kz-kgd.trust")
    installed.build("wheel", installed.ROOT, directory / "dist")
    programs = installed.empty_environment(directory / "env", "client")
    # One program, from the first block to the last; gRPC, which needs another extra, is tried in test_practice.
    programs_of_page = [text for language, text in blocks() if language == "python" and "DeviceClient" not in text]
    python = "\n".join(programs_of_page).replace(DOCUMENTED_GATEWAY, url)
    (directory / "programs.py").write_text(python + SEEN)
    seen: list[str] = []
    for language, text in blocks():
        if language == "sh":
            if "comity find" in text:
                start_movement(url, network)
            run_commands(text, url, directory, programs)
        elif language == "python" and not seen:
            seen = run([programs / "python", "programs.py"], directory)
    return seen


@pytest.mark.processes
async def test_the_client_page_can_be_followed_with_the_installed_wheel(tmp_path: Path) -> None:
    async with (
        running(tmp_path / "border", validators_per_authority=1) as processes,
        gateway_of(processes, "kz-kgd") as url,
    ):
        seen = await asyncio.to_thread(follow, url, processes.network, tmp_path)
    *_, sent, proven, home = seen
    assert sent == "0 1 []"
    assert proven == f"{c.MRN} 2"
    assert Path(home).is_relative_to(tmp_path / "env")
