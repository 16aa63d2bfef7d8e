"""All contracts change version at one height, and work in progress still completes.

Both authorities agree in one proposal. The in-memory test covers every possible state; the test with real processes
covers a few of each, with the manual's commands. Both audit the archive across the change.
"""

import asyncio
import json
import secrets
import time
from pathlib import Path
from typing import Any

import pytest

from comity._api.client.http import AsyncClient, TokenSigner
from comity._contracts.audit.replay import ContractReplay
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.declaration.goods_list import fold
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.audit.run import audit_archive
from comity._ledger.statement import sign_statement
from comity._nodes.setup.provisioning.rehearsal_network import Network
from tests.nodes import under_way
from tests.nodes.governed_execution_support import GovernedCorridor, _archive
from tests.nodes.under_way import AFTER, BEFORE, Line, UpgradeStory
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.contracts import large
from tests.support.harnesses.signed_chain import registrar_of
from tests.support.harnesses.validator_processes import ORIGIN, gateway_of, running
from tests.support.ledger.policies import policy_text


class LedgerOfOldVersions(GovernedCorridor):
    """The corridor's people on a ledger of the whole program, with every contract in its old version."""

    def __init__(self) -> None:
        super().__init__(BEFORE)

    def say(self, lines: tuple[Line, ...]) -> None:
        for kind, subject, who, payload in lines:
            self.must(who, kind, subject, dict(payload.items()))

    def state(self, story: UpgradeStory) -> str:
        contract = CONTRACTS[story.contract, AFTER[story.contract]]
        record = contract.record.load(WorkingSet(self.node.chain.state), story.subject)
        return str(contract.machines[0].state_of(record, {}))


def changes() -> list[dict[str, Any]]:
    return [
        {"contract": {"name": name, "from": BEFORE[name], "to": version, "release": "2.0.0"}}
        for name, version in AFTER.items()
    ]


def test_all_work_in_progress_completes_and_the_archive_passes_the_audit(tmp_path: Path) -> None:
    border = LedgerOfOldVersions()
    stories = [*under_way.movements(), *under_way.declarations(), under_way.certificate(31, border.world.time_ms)]
    for story in stories:
        border.say(story.before)
    border.agree("kz-kgd/versions", *changes())
    for story in stories:
        border.say(story.after)
        assert border.state(story) == story.ends, story.stands

    # Only now: a declaration of 999 items, whose list is beside the log.
    folded, _ = fold(large.UCR, large.content(chars=100), lambda size: bytes(size))
    (kind, _, who, lodged), *others = under_way.declared(41)
    border.say(((kind, large.UCR, who, {**lodged, "content": folded}),))
    border.say(tuple((kind, large.UCR, who, payload) for kind, _, who, payload in others))

    policy = policy_text(border.world.genesis, "kz-kgd").encode()
    report = audit_archive(_archive(border, tmp_path), policy, ContractReplay())
    assert report.holds, str(report)


class People:
    """Everybody of the corridor at one gateway, each with a key of their own."""

    def __init__(self, network: Network, url: str) -> None:
        self.keys = {
            f"{authority.name}/registrar": PrivateKey.from_pem(authority.key("registrar").read_bytes())
            for authority in network.authorities
        }
        self.keys |= {name: PrivateKey.generate(EDDSA) for name in c.CAST}
        registrar = "kz-kgd/registrar"
        self.client = AsyncClient(url, signer=TokenSigner(self.keys[registrar], participant=registrar, origin=ORIGIN))

    async def enrol(self) -> None:
        lines = [
            ("registry.enrol", name, registrar_of(name), {"key": self.keys[name].public.cose_key, "roles": list(roles)})
            for name, (_, roles) in c.CAST.items()
        ]
        await asyncio.gather(*(self.say((line,)) for line in lines))

    async def say(self, lines: tuple[Line, ...]) -> None:
        for kind, subject, who, payload in lines:
            statement = sign_statement(
                self.keys[who],
                kind=kind,
                iss=who,
                sub=subject,
                iat_s=int(time.time()),
                cti=secrets.token_bytes(16),
                payload=payload,
            )
            await self.client.submit(statement.raw, wait="final")


def command(*arguments: str) -> str:
    return run_command(*arguments, status=0).stdout


def agree(network: Network, url: str) -> None:
    """One side proposes all versions, the other approves: the commands of governance.md."""
    home, partner = network.authorities
    asked = [word for name, version in AFTER.items() for word in ("--contract", f"{name}={version}")]
    signer = ("--gateway", url, "--key", str(home.key("registrar")), "--as", f"{home.name}/registrar")
    named = ("--title", "all contracts", "--release", "0.1.0")
    command("governance", "propose", "kz-kgd/versions", *signer, *named, *asked)
    signer = ("--gateway", url, "--key", str(partner.key("registrar")), "--as", f"{partner.name}/registrar")
    command("governance", "approve", "kz-kgd/versions", *signer)


@pytest.mark.processes
async def test_both_authorities_change_all_versions_on_a_running_network_with_work_under_way(tmp_path: Path) -> None:
    options = {"contracts": BEFORE, "parameters": {"effect_lead_blocks": 1}}
    async with running(tmp_path / "net", older=True, validators_per_authority=1, **options) as processes:
        network = processes.network
        async with gateway_of(processes, "kz-kgd") as url:
            people = People(network, url)
            async with people.client:
                await people.enrol()
                now_ms = time.time_ns() // 1_000_000
                stories = [*under_way.movements(), *under_way.declarations(), under_way.certificate(31, now_ms)]
                await asyncio.gather(*(people.say(story.before) for story in stories))
                await asyncio.to_thread(agree, network, url)
                await asyncio.gather(*(people.say(story.after) for story in stories))
                for story in stories:
                    record = (await people.client.record(story.contract, story.subject))["record"]
                    assert record.get("state", record.get("status")) == story.ends, story.stands
            listed = json.loads(command("governance", "list", "--gateway", url, "--json"))
            versions = {each["name"]: (each["version"], each["since"]["height"]) for each in listed["contracts"]}
            assert {name: version for name, (version, _) in versions.items()} == AFTER
            assert len({height for _, height in versions.values()}) == 1
            home = network.authorities[0]
            policy, key, who = str(home.policy), str(home.key("registrar")), f"{home.name}/registrar"
            archive = str(tmp_path / "archive")
            command("export", archive, "--gateway", url, "--policy", policy, "--as", who, "--key", key)
        assert set(processes.stop().values()) == {0}
    assert "holds" in command("audit", archive, "--policy", policy)
