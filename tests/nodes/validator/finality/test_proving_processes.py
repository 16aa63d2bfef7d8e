"""Receipts, status proofs and passes of a network of real processes, verified with nothing but each policy file."""

import asyncio
import time
from pathlib import Path
from typing import Any

import pytest

from comity._api.client.http import AsyncClient, ProblemError, Retry, TokenSigner
from comity._contracts.proofs.crossing_pass import parse_pass
from comity._contracts.proofs.file_verifier import Context, Verification, verify_file
from comity._ledger.statement import Statement
from comity._ledger.tlog.proof_check import Verdict
from comity._ledger.tlog.receipt import parse_receipt
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.validator_processes import gateway_of, running
from tests.support.nodes.cast import Cast


def checked(network: Any, data: bytes, name: str = "") -> Verification:
    """What each authority's own people find, which has to be the same."""
    found = [
        verify_file(data, name, Context(authority.policy.read_bytes(), int(time.time())))
        for authority in network.authorities
    ]
    assert [each.holds for each in found] == [found[0].holds] * len(found)
    return found[0]


def failing(found: Verification) -> str:
    return "; ".join(check.detail for check in found.checks if check.verdict is Verdict.FAILS)


@pytest.mark.processes
async def test_proofs_from_a_real_network_verify_offline(tmp_path: Path) -> None:
    async with running(tmp_path, validators_per_authority=1) as processes, gateway_of(processes, "kz-kgd") as url:
        cast = Cast(processes)
        statements = await cast.start_a_movement()
        network = processes.network
        signer = TokenSigner(
            cast.keys["kz-kgd/officer"], participant="kz-kgd/officer", origin=network.origin, authority="kz-kgd"
        )
        async with AsyncClient(url, signer=signer, retry=Retry(attempts=1)) as client:
            await _receipts(client, network, statements[-1])
            await _status_proofs(client, network)
            await _passes(client, network)
            await asyncio.to_thread(_fetch_and_verify_by_command, tmp_path, cast, url, statements)
            suspend = cast.sign("declaration.suspend_recognition", "cn-gacc/officer", c.UCR, c.decision())
            await cast.play(suspend)
            await _after_a_suspension(client, network)
            await asyncio.to_thread(_no_longer_current, tmp_path, url)
            processes.kill("cn-gacc-1")
            await _without_the_other_authority(client, network, statements)


async def _receipts(client: AsyncClient, network: Any, statement: Statement) -> None:
    transparent = await client.receipt(statement.id_hex)
    found = checked(network, transparent)
    assert found.holds, failing(found)
    assert {each["signer"].rpartition("-")[0] for each in found.facts["receipts"]} == {"kz-kgd", "cn-gacc"}
    assert found.facts["statement"]["id"] == statement.id_hex
    for authority in ("kz-kgd", "cn-gacc"):
        alone = parse_receipt(await client.receipt(statement.id_hex, authority=authority))
        assert alone.signer.startswith(authority)
    with pytest.raises(ProblemError, match="no authority in this network"):
        await client.receipt(statement.id_hex, authority="xx-none")


async def _status_proofs(client: AsyncClient, network: Any) -> None:
    for collection, name, says in (
        ("declarations", c.UCR, "is released in version 1; its recognition is recognised"),
        ("movements", c.MRN, "is started, in the custody of kz-kgd"),
        ("participants", "kz/truck/t-001", "has the roles truck"),
        ("declarations", "NO-SUCH", "there is no declaration NO-SUCH"),
    ):
        found = checked(network, await client.status_proof(collection, name))
        assert found.holds, failing(found)
        assert says in found.summary


async def _passes(client: AsyncClient, network: Any) -> None:
    data = await client.crossing_pass(c.MRN)
    found = checked(network, data)
    assert found.holds, failing(found)
    facts = parse_pass(data).facts
    assert (facts.vehicle, facts.until_s - facts.as_of_s) == ("fleet/BKT-0001", 1_800)
    assert len(data) < 1_000
    many = await asyncio.gather(*(client.crossing_pass(c.MRN) for _ in range(20)))
    assert all(checked(network, each).holds for each in many)


def _fetch_and_verify_by_command(directory: Path, cast: Cast, url: str, statements: list[Statement]) -> None:
    released = next(each for each in statements if each.kind == "declaration.release")
    (directory / "release.cose").write_bytes(released.raw)
    (directory / "officer.key").write_bytes(cast.keys["kz-kgd/officer"].to_pem())
    (directory / "kz-kgd.policy").write_bytes(cast.network.authorities[0].policy.read_bytes())
    officer, policy = "--gateway URL --as kz-kgd/officer --key officer.key", "--policy kz-kgd.policy"
    seen = f"--vehicle fleet/BKT-0001 --container {c.BOX} --seal HS00000001 --seal KZE0000001"
    for command in (
        f"proof release.cose {officer} --out release.tlog-proof",
        f"proof release.cose --format scitt {officer} --out transparent.cose",
        f"status-proof declaration {c.UCR} {officer} --out declaration.status-proof",
        f"pass fetch {c.MRN} {officer} --out truck.pass --qr truck.svg",
        f"verify release.tlog-proof transparent.cose declaration.status-proof {policy}",
        f"verify declaration.status-proof {policy} --against URL --require current",
        "pass show truck.pass",
        f"pass verify truck.pass {policy} {seen}",
    ):
        words = (str(directory / word) if "." in word else word for word in command.split())
        arguments = [url if word == "URL" else word for word in words]
        result = run_command(*arguments)
        assert result.exit_code == 0, (arguments, result.output)
    assert (directory / "truck.svg").read_bytes().startswith(b"<?xml")


def _no_longer_current(directory: Path, url: str) -> None:
    options = ("--policy", directory / "kz-kgd.policy", "--against", url, "--require", "current")
    result = run_command("verify", directory / "declaration.status-proof", *options, status=1)
    assert f"Changed since: declaration {c.UCR}" in result.output


async def _after_a_suspension(client: AsyncClient, network: Any) -> None:
    with pytest.raises(ProblemError, match="is suspended: expected recognised") as refused:
        await client.crossing_pass(c.MRN)
    assert refused.value.code == "may_not_pass"
    found = checked(network, await client.status_proof("declarations", c.UCR))
    assert found.summary.endswith("its recognition is suspended")


async def _without_the_other_authority(client: AsyncClient, network: Any, statements: list[Statement]) -> None:
    await client.receipt(statements[-1].id_hex)  # remembered from before
    alone = parse_receipt(await client.receipt(statements[0].id_hex, authority="kz-kgd"))
    assert alone.signer.startswith("kz-kgd")
    assert checked(network, await client.status_proof("movements", c.MRN)).holds
