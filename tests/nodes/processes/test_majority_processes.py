"""Three validators per side under a majority policy: the effect of losing one, and of losing two."""

from pathlib import Path

import pytest

from comity._ledger.tlog.policy import parse_policy
from comity._nodes.validator.membership.member_policy import requires_several_cosigners
from tests.support.harnesses.validator_processes import (
    Signer,
    ValidatorClient,
    accepted,
    all_final,
    running,
    until,
    wait_ready,
)

pytestmark = pytest.mark.processes


async def test_one_of_three_offline_is_tolerated_and_two_stop_finality_and_are_named(
    tmp_path: Path,
) -> None:
    async with running(tmp_path / "net") as processes:
        network = processes.network
        assert requires_several_cosigners(parse_policy(network.authorities[0].policy.read_bytes()))
        signer = Signer(network)

        async with ValidatorClient(network, "kz-kgd-1") as ours, ValidatorClient(network, "cn-gacc-1") as theirs:
            processes.kill("kz-kgd-3")
            for client in (ours, theirs):
                await all_final(network, "kz-kgd-1", [await accepted(client, signer.enrol())])
            processes.kill("kz-kgd-2")

            async def warns_while_idle() -> bool:
                return (await theirs.status()).state_code == "waiting_for_cosignature"

            await until(warns_while_idle, what="the warning that nothing can become final")
            # Four of six are a majority with both authorities: it is ordered and executed, and final for nobody.
            before = (await theirs.status()).final_size
            waiting = await accepted(theirs, signer.enrol())
            for client in (ours, theirs):

                async def named(client: ValidatorClient = client) -> bool:
                    state = (await client.status()).state
                    assert "cn-gacc" not in state
                    return "for the cosignature of kz-kgd (kz-kgd-2, kz-kgd-3 missing)" in state

                await until(named, what="those who are missing, by their names")
                status = await client.status()
                assert status.size > status.final_size == before
                kz = next(each for each in status.authorities if each.name == "kz-kgd")
                assert list(kz.validators_missing) == ["kz-kgd-2", "kz-kgd-3"]
            processes.start("kz-kgd-2")
            await wait_ready(network, ["kz-kgd-2"])
            for name in ("kz-kgd-2", "cn-gacc-1"):
                await all_final(network, name, [waiting])
