"""Snapshots and old entries pass between this release and the previous one, in both directions."""

from functools import partial
from pathlib import Path

import pytest

from tests.nodes.validator.membership.operators import Operators
from tests.nodes.validator.statesync.catch_up_processes_support import keep_a_short_order, said
from tests.support.harnesses.validator_processes import (
    Signer,
    ValidatorClient,
    ValidatorProcesses,
    accepted,
    all_final,
    until,
    wait_ready,
)
from tests.support.releases.networks import network_made_by, previous_program


@pytest.mark.processes
async def test_newcomers_of_either_release_get_all_entries_from_the_other(tmp_path: Path) -> None:
    earlier = previous_program(tmp_path / "earlier")
    processes = ValidatorProcesses(network_made_by(earlier, tmp_path / "net", validators_per_authority=2))
    signer = Signer(processes.network)
    keep_a_short_order(processes)
    processes.start("kz-kgd-1", "cn-gacc-1", "cn-gacc-2")
    processes.start("kz-kgd-2", program=earlier)
    try:
        await wait_ready(processes.network, processes.running)
        old = [signer.enrol() for _ in range(300)]
        async with ValidatorClient(processes.network, "cn-gacc-1") as client:
            await client.submit([each.raw for each in old])
            for each in (old[0], *(signer.enrol() for _ in range(40))):
                await accepted(client, each)
        for name in processes.running:
            await until(partial(said, processes, name, "order_compacted"), what=f"{name} keeps a short order")
        for name in ("cn-gacc-1", "cn-gacc-2"):
            await until(partial(said, processes, name, "summaries_cosigned"), what=f"the note of {name}")
        assert not await said(processes, "kz-kgd-2", "snapshot_begun")
        processes.kill("kz-kgd-1")
        operators = Operators(processes)

        async def join(name: str, like: str, program: Path | None) -> None:
            made = operators.make(name, like=like)
            processes.start(name, program=program)
            await operators.change("cn-gacc-1", made.step)
            await until(partial(said, processes, name, "snapshot_adopted"), what=f"the snapshot of {name}")
            await all_final(processes.network, name, [old[0].id])

        await join("kz-kgd-3", "kz-kgd-1", None)
        await until(partial(said, processes, "kz-kgd-3", "old_entries_complete"), what="the old entries")
        processes.kill("kz-kgd-3")
        await join("cn-gacc-3", "cn-gacc-1", earlier)
    finally:
        for name in list(processes.running):
            processes.kill(name)
