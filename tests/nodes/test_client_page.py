"""docs/client.md, followed from its first line to its last against real nodes: commands, Python, JavaScript.

As a carrier would: with the installed wheel, in an environment that has no more than the extra that the page names.
"""

from __future__ import annotations

import asyncio
import re
import secrets
import shlex
import shutil
import subprocess
import time
from pathlib import Path
from typing import Any

import pytest

from comity.api.client.http import Client
from comity.ledger.algorithms import PrivateKey
from comity.ledger.statement import sign_statement
from comity.nodes.provisioning.rehearsal_network import Network
from tests import installed
from tests.contracts import corridor as c
from tests.nodes.network import gateway_of, running

PAGE = Path(__file__).resolve().parents[2] / "docs" / "client.md"
PRACTICE = "Practise without an authority"  # followed in tests/browser/test_practice.py
DOCUMENTED_GATEWAY = "http://127.0.0.1:7006"
TRUCK, CARRIER = "kz/truck/t-001", "kz/carrier/steppe"
# Added to the page's Python: what it has come to, and whose code it was.
SEEN = """
import comity
print(truck.waiting, sent.final, sent.refusals)
print(found.holds, found.facts["key"])
print(comity.__file__)
"""


def blocks(text: str = "") -> list[tuple[str, str]]:
    """Language and text of each block that can be run, in the order of the page: of its way with an authority."""
    text = text or re.sub(rf"(?ms)^## {PRACTICE}$.*?(?=^## )", "", PAGE.read_text())
    return re.findall(r"```(sh|python|js)\n(.*?)```", text, re.DOTALL)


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
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0, (command, done.stdout, done.stderr)
    return done.stdout.splitlines()


def start_movement(url: str, network: Network, enrolled: tuple[str, ...] = (TRUCK, CARRIER)) -> None:
    """What the others do until the truck is on its way. `enrolled`: whom the page has enrolled itself."""
    keys = {name: PrivateKey.generate() for name in c.CAST if name not in enrolled}
    for authority in network.authorities:
        keys[f"{authority.name}/registrar"] = PrivateKey.from_pem(authority.key("registrar").read_bytes())
    steps: list[tuple[str, str, str, dict[str, Any]]] = [
        ("registry.enrol", c.CAST[name][0], name, {"key": key.public.cose_key, "roles": list(c.CAST[name][1])})
        for name, key in keys.items()
        if name in c.CAST
    ]
    steps += [(f"declaration.{event}", iss, c.UCR, payload) for event, iss, payload in c.DECLARATION_STEPS]
    steps += [(f"escort.{event}", iss, c.MRN, payload) for _, event, iss, payload in c.ESCORT_STEPS[:4]]
    with Client(url) as client:
        for kind, iss, sub, payload in steps:
            now_s, cti = int(time.time()), secrets.token_bytes(16)
            client.submit(
                sign_statement(keys[iss], kind=kind, iss=iss, sub=sub, iat_s=now_s, cti=cti, payload=payload).raw
            )


def follow(url: str, network: Network, directory: Path) -> tuple[list[str], list[str]]:
    """Runs the page; returns what its Python and its JavaScript printed."""
    shutil.copy(network.authorities[0].policy, directory / "kz-kgd.policy")
    installed.build("wheel", installed.ROOT, directory / "dist")
    programs = installed.empty_environment(directory / "env", "client")
    # One program, from the first block to the last; gRPC, which needs another extra, is tried in test_practice.
    programs_of_page = [text for language, text in blocks() if language == "python" and "client.grpc" not in text]
    python = "\n".join(programs_of_page).replace(DOCUMENTED_GATEWAY, url)
    (directory / "programs.py").write_text(python + SEEN)
    printed: list[str] = []
    seen: list[str] = []
    for language, text in blocks():
        if language == "sh":
            if "comity find" in text:
                start_movement(url, network)
            run_commands(text, url, directory, programs)
        elif language == "python" and not seen:
            seen = run([programs / "python", "programs.py"], directory)
        elif language == "js" and (node := shutil.which("node")):
            (directory / "truck.mjs").write_text(text.replace(DOCUMENTED_GATEWAY, url))
            printed = run([node, "truck.mjs"], directory)
    return seen, printed


@pytest.mark.processes
async def test_the_page_for_those_who_write_programs_can_be_followed_with_the_installed_wheel(tmp_path: Path) -> None:
    async with (
        running(tmp_path / "border", validators_per_authority=1) as processes,
        gateway_of(processes, "kz-kgd") as url,
    ):
        seen, printed = await asyncio.to_thread(follow, url, processes.network, tmp_path)
    *_, sent, proven, home = seen
    assert sent == "0 1 []"
    assert proven == f"True escort/{c.MRN}"
    assert Path(home).is_relative_to(tmp_path / "env")
    if printed:
        assert printed[0].startswith("final ")
        assert printed[1] == "c2sp.org/tlog-proof@v1"
