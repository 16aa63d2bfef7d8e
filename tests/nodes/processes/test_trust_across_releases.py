"""Members and keys change while a network is upgraded, and verifiers of both releases follow."""

import asyncio
import json
import subprocess
import sys
from collections.abc import AsyncIterator
from pathlib import Path

import httpx
import pytest

from comity._contracts.kernel.parameters import PARAMETERS
from comity._ledger.algorithms import PrivateKey
from tests.nodes.validator.membership.operators import Operators, demote, promote
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import (
    OperatedNetwork,
    ValidatorProcesses,
    gateway_of,
    sources_in,
    until,
    wait_ready,
)
from tests.support.releases.networks import network_made_by, previous_program
from tests.support.waiting import PATIENCE_S

pytestmark = pytest.mark.processes

KZ, CN = "kz-kgd", "cn-gacc"


class UpgradingBorder(OperatedNetwork):
    """The operators, the registrars and a verifier, with KZ's gateway of this release."""

    def __init__(self, operators: Operators, url: str, old: Path, folder: Path) -> None:
        super().__init__(operators.processes)
        self.operators, self.url, self.old, self.folder = operators, url, old, folder
        network = self.network
        self.keys = {side: self.registrar_key(side) for side in (KZ, CN)}
        self.genesis = ("--genesis", network.genesis, "--gateway", url)
        self.trust = network.authorities[0].policy.with_suffix(".trust")
        self.count = 0

    async def new(self, *arguments: object, status: int = 0) -> str:
        result = await asyncio.to_thread(run_command, *arguments, status=status)
        return result.output

    async def released(self, *arguments: object) -> str:
        command = [sys.executable, "-m", "comity._nodes.cli", *map(str, arguments)]
        done = await asyncio.to_thread(subprocess.run, command, capture_output=True, text=True, **sources_in(self.old))
        assert done.returncode == 0, (arguments, done.stdout, done.stderr)
        return done.stdout

    def through_gateway_as(self, side: str) -> tuple[object, ...]:
        return "--gateway", self.url, "--as", f"{side}/registrar", "--key", self.keys[side]

    async def enrol(self) -> str:
        self.count += 1
        key = self.folder / f"{self.count}.key"
        await self.new("keys", "new", key)
        truck = ("--participant", f"kz/truck/{self.count}", "--public-key", f"{key}.pub", "--role", "truck")
        return json.loads(await self.new("enrol", *self.through_gateway_as(KZ), *truck, "--json"))["id"]

    def history_file(self, name: str) -> Path:
        return self.home(name) / "data" / "key-history"

    async def upgrade(self, *names: str) -> None:
        """Restart validators on this release. Their key history files are lost."""
        for name in names:
            await asyncio.to_thread(self.processes.stop, name)
            self.history_file(name).unlink(missing_ok=True)
            self.processes.start(name)
            await wait_ready(self.processes.network, self.processes.running)

    async def update(self) -> list[dict]:
        """Update a copy of the verifier's file with this release, then the file with the previous. Return its ends."""
        self.count += 1
        copy, source = (
            self.folder / f"{self.count}.trust",
            ("--from", self.url, "--wait", f"{PATIENCE_S:.0f}", "--json"),
        )
        ours = json.loads(await self.new("trust", "update", self.trust, *source, "--out", copy, "--max-age", 3600))
        theirs = json.loads(await self.released("trust", "update", self.trust, *source))
        assert (ours["membership"], ours["pins"]) == (self.operators.register.number, theirs["pins"])
        return ours["pins"]

    async def signed(self, name: str, *steps: object) -> Path:
        change = self.folder / name
        await self.new("membership", "propose", *self.genesis, *steps, "--out", change)
        for key in self.keys.values():
            await self.new("membership", "sign", change, *self.genesis, "--key", key)
        return change

    async def is_pending(self) -> bool:
        return "pending: distrust kz-kgd kz-kgd/registrar" in await self.new(
            "membership", "status", "--gateway", self.url
        )


async def retire_a_registrar_key(border: UpgradingBorder) -> None:
    new, stolen = border.folder / "registrar-2.key", border.keys[KZ]
    for key in (new, border.folder / "cn.key"):
        await border.new("keys", "new", key)
    replaces = (
        "--registrar-key",
        f"{KZ}={new}.pub",
        "--replaces",
        PrivateKey.from_pem(stolen.read_bytes()).public.kid.hex(),
    )
    said = await border.new(
        "governance", "propose", f"{KZ}/1", *border.through_gateway_as(KZ), "--title", "stolen", *replaces
    )
    said += await border.new("governance", "approve", f"{KZ}/1", *border.through_gateway_as(CN))
    assert said.count("--retire-keys") == 2
    for _ in range(PARAMETERS["effect_lead_blocks"].default - 1):
        await border.enrol()
    await border.new(
        "enrol",
        *border.through_gateway_as(CN),
        "--participant",
        "cn/truck/1",
        "--public-key",
        f"{border.folder}/cn.key.pub",
        "--role",
        "truck",
    )
    await until(border.is_pending, what="the second step shown as pending")
    async with httpx.AsyncClient(timeout=PATIENCE_S) as http:
        validator = f"http://{border.processes.validator('kz-kgd-1').http_address}"
        assert "the membership still trusts it" in (await http.get(f"{validator}/readyz")).text
        metrics = (await http.get(f"{validator}/metrics")).text.splitlines()
        assert [line.split()[-1] for line in metrics if line.startswith("comity_retired_signers")] == ["1.0"]
    submit = ("--gateway", border.url, "--wait", f"{PATIENCE_S:.0f}")
    theft = await border.signed("theft.change", "--demote", "kz-kgd-1")
    assert "signer_retired" in await border.new("membership", "submit", theft, *submit, status=1)
    await border.new("membership", "submit", await border.signed("retire.change", "--retire-keys"), *submit)
    border.keys[KZ] = new
    await border.new("membership", "submit", await border.signed("next.change", "--promote", "cn-gacc-2"), *submit)

    async def is_done() -> bool:
        return not await border.is_pending()

    # A validator looks for retired keys at intervals.
    await until(is_done, what="the second step shown as done")


@pytest.fixture
async def border(tmp_path: Path) -> AsyncIterator[UpgradingBorder]:
    """A network that the previous release has made and runs."""
    old = previous_program(tmp_path / "program")
    processes = ValidatorProcesses(await asyncio.to_thread(network_made_by, old, tmp_path / "net"))
    processes.start(program=old)
    try:
        await wait_ready(processes.network, processes.running)
        async with gateway_of(processes, KZ) as url:
            yield UpgradingBorder(Operators(processes), url, old, tmp_path)
    finally:
        processes.kill(*processes.running)


async def test_ends_stay_and_keys_retire_during_an_upgrade(border: UpgradingBorder) -> None:
    proof = border.folder / "first.tlog-proof"
    await border.released("proof", await border.enrol(), *border.through_gateway_as(KZ), "--out", proof)
    await border.operators.change("kz-kgd-1", demote("kz-kgd-2"))
    first = await border.update()

    # One authority on each release, and no traffic.
    await border.upgrade("kz-kgd-1", "kz-kgd-2")
    await border.operators.change("kz-kgd-1", demote("cn-gacc-2"))
    second = await border.update()

    await border.upgrade("cn-gacc-1", "cn-gacc-2", "kz-kgd-1")
    await border.operators.change("kz-kgd-1", promote("kz-kgd-2"))
    third = await border.update()
    assert (third[:1], third[:2], len(third)) == (first, second, 3)
    await border.released("verify", proof, "--policy", border.trust)

    await retire_a_registrar_key(border)
    await border.upgrade("cn-gacc-1")
    last = json.loads(
        await border.new("trust", "update", border.trust, "--from", border.url, "--wait", f"{PATIENCE_S:.0f}", "--json")
    )
    assert (last["membership"], last["pins"][:3], len(last["pins"])) == (5, third, 4)
    await border.new("verify", proof, "--policy", border.trust, "--against", border.url)
