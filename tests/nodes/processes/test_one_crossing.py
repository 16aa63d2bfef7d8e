"""The shortest way through the whole product, which `make test` takes on every run."""

import json

import pytest

from comity._api.client.http import AsyncClient, TokenSigner
from tests.support.commands import run_command
from tests.support.contracts import corridor
from tests.support.harnesses.validator_processes import gateway_of, running
from tests.support.nodes.cast import Cast

pytestmark = pytest.mark.processes
REGISTRAR = "cn-gacc/registrar"


async def test_a_truck_crosses_and_both_sides_audit_the_archive_offline(tmp_path):
    archive = str(tmp_path / "archive")
    async with running(tmp_path / "net", validators_per_authority=1) as processes:
        network = processes.network
        china = next(authority for authority in network.authorities if authority.name == "cn-gacc")
        async with gateway_of(processes, china.name) as url:
            cast = Cast(processes)
            statements = await cast.start_a_movement()
            signer = TokenSigner(
                cast.keys[REGISTRAR], participant=REGISTRAR, origin=network.origin, authority=china.name
            )
            async with AsyncClient(url, signer=signer) as client:
                for _, event, issuer, payload in corridor.ESCORT_STEPS[4:]:
                    if event != "position":  # their samples have fixed dates
                        statements.append(cast.sign(f"escort.{event}", issuer, corridor.MRN, payload))
                        await client.submit(statements[-1].raw, wait="final")
                movement = await client.record("escort", corridor.MRN)
                assert movement["record"]["state"] == "discharged"
            login = ("--gateway", url, "--as", REGISTRAR, "--key", str(china.key("registrar")))
            run_command("export", archive, *login, "--policy", str(china.policy), status=0)
        assert set(processes.stop().values()) == {0}

    for authority in network.authorities:
        audit = run_command("audit", archive, "--policy", str(authority.policy), "--json", status=0)
        assert json.loads(audit.stdout)["statements"] == len(statements)
