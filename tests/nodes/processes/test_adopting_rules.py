"""A network that release 0.13.0 founded by default gets the rules of a new one, by the plan's own commands."""

import asyncio
import json
import os
import subprocess
import sys
from pathlib import Path

import httpx
import pytest

from comity._api.client.http import Client
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.proof_check import check_proof
from comity._ledger.tlog.trust import TrustFile
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import Signer, ValidatorProcesses, gateway_of, wait_ready
from tests.support.releases.networks import network_made_by, recent_program
from tests.support.waiting import PATIENCE_S, wait_until

KZ, CN = "kz-kgd", "cn-gacc"
LAST_WITH_LAX_DEFAULTS = "0.13.0"


class Operators:
    def __init__(self, processes, urls):
        self.processes, self.network, self.urls = processes, processes.network, urls

    def options(self, side):
        key = next(each.key("registrar") for each in self.network.authorities if each.name == side)
        return "--gateway", self.urls[side], "--key", key

    def plan(self, side):
        return json.loads(run_command("upgrade", "plan", *self.options(side), "--json", status=0).stdout)

    def shell(self, line, folder):
        environment = os.environ | {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
        subprocess.run(["sh", "-c", line], cwd=folder, env=environment, check=True, timeout=PATIENCE_S)

    def agree_on_parameters(self):
        def step(side):
            found = self.plan(side)
            if found["next"]["action"] in ("propose", "approve"):
                self.shell(found["next"]["command"], self.network.directory)
            return [each["action"] for each in found["missing_rules"]] == ["configure"]

        wait_until(lambda: {step(KZ), step(CN)} == {True}, "both proposals")

    def adopt_majority(self, side):
        line = self.plan(side)["next"]["command"]
        for validator in (each for each in self.network.validators if each.authority == side):
            self.shell(line, validator.config.parent)
            assert self.processes.stop(validator.name) == {validator.name: 0}
            self.processes.start(validator.name)
            asyncio.run(wait_ready(self.network, [validator.name]))
            self.enrol(side)
        wait_until(lambda: not self.plan(side)["missing_rules"], "the last missing rule")

    def enrol(self, side):
        """Make a statement final through a side's gateway, and return it."""
        signer = Signer(self.network, side)
        signer.genesis_sha256 = self.trust(side).network
        statement = signer.enrol()
        with Client(self.urls[side]) as client:
            client.submit(statement.raw, wait="final")
        return statement

    def trust(self, side):
        return TrustFile(Genesis.decode(self.network.genesis.read_bytes()), side, majority=True)


def adopt_and_check(operators):
    url = operators.urls[KZ]
    printed = run_command(
        "upgrade", "plan", *operators.options(KZ), operators.network.gateways[0].config, status=0
    ).stdout
    assert "--parameter bound_roles=all" in printed
    assert "--parameter named_decisions=1" in printed
    assert "unbound_tokens = false" in printed

    operators.agree_on_parameters()
    operators.adopt_majority(KZ)
    operators.adopt_majority(CN)

    values = {each["name"]: each["value"] for each in httpx.get(f"{url}/v1/parameters").json()["parameters"]}
    assert values["bound_roles"] == "all"
    assert values["named_decisions"] == 1
    assert [each["cosigners_needed"] for each in httpx.get(f"{url}/v1/status").json()["authorities"]] == [2, 2]
    statement, proof = operators.enrol(KZ), operators.network.directory / "last.tlog-proof"
    run_command("proof", statement.id_hex, *operators.options(KZ), "--as", f"{KZ}/registrar", "--out", proof, status=0)
    assert check_proof(operators.trust(KZ).encode(), proof.read_bytes(), statement.raw).holds


@pytest.mark.processes
async def test_an_older_network_adopts_binding_named_decisions_and_the_majority_policy(tmp_path):
    earlier = await asyncio.to_thread(recent_program, LAST_WITH_LAX_DEFAULTS, tmp_path / "earlier")
    options = {"validators_per_authority": 3, "parameters": {"effect_lead_blocks": 1}}
    processes = ValidatorProcesses(await asyncio.to_thread(network_made_by, earlier, tmp_path / "net", **options))
    processes.start()
    try:
        await wait_ready(processes.network, processes.running)
        async with gateway_of(processes, KZ) as kazakh, gateway_of(processes, CN) as chinese:
            await asyncio.to_thread(adopt_and_check, Operators(processes, {KZ: kazakh, CN: chinese}))
    finally:
        processes.kill(*processes.running)
