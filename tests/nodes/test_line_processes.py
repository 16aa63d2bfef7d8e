"""Real validators and a gateway over a line of 200 ms and 2 Mbit/s, on which only Kazakhstan may dial.

Elections and round trips are counted in `tests/simulation/test_line.py`, where a busy machine cannot cause any.
"""

from __future__ import annotations

import asyncio
import re
import subprocess
import sys
from pathlib import Path

import httpx
import pytest

from comity.ledger.merkle import leaf_hash
from comity.nodes.config import load_validator_config
from tests.benchmarks.line import Ledger
from tests.nodes.line_support import Line
from tests.nodes.network import Client, Processes, Signer, accepted, all_final, gateway_of, make_network, until

KZ, CN = "kz-kgd", "cn-gacc"


async def final_from_both_sides(processes: Processes) -> None:
    for side in (KZ, CN):
        async with Client(processes.network, f"{side}-1") as client:
            id_ = await accepted(client, Signer(processes.network, side).enrol())
        await all_final(processes.network, f"{side}-1", [id_])


async def lodge_forty(processes: Processes) -> None:
    raws = left = await Ledger(processes.network).declarations(KZ, 40)
    async with Client(processes.network, f"{KZ}-1") as client:

        async def all_accepted() -> bool:
            nonlocal left
            results = await client.submit(left)
            left = [raw for raw, result in zip(left, results, strict=True) if not result.HasField("accepted")]
            return not left

        await until(all_accepted)
    await all_final(processes.network, f"{KZ}-1", [leaf_hash(raw) for raw in raws])


async def check_what_operators_see(processes: Processes) -> None:
    address = load_validator_config(processes.validator(f"{KZ}-1").config).http_address
    async with httpx.AsyncClient(base_url=f"http://{address}") as http:
        peers = {peer["validator"]: peer for peer in (await http.get("/peers")).json()}
        metrics = (await http.get("/metrics")).text
    assert (peers[f"{CN}-1"]["direction"], peers[f"{KZ}-2"]["direction"]) == ("outgoing", "both")
    assert peers[f"{CN}-1"]["round_trip_ms"] >= 190
    assert f'comity_peer_connection{{direction="incoming",peer="{CN}-1"}} 0.0' in metrics
    async with gateway_of(processes, CN) as url:
        command = [sys.executable, "-m", "comity.nodes.cli", "status", "--gateway", url]
        shown = (await asyncio.to_thread(subprocess.run, command, capture_output=True, text=True)).stdout
    assert re.search(rf"to {KZ}-1: round trip \d{{3,}} ms, it dials, [\d.]+ MB sent, [\d.]+ MB received", shown)
    assert "cannot be reached" not in shown


@pytest.mark.processes
async def test_a_network_works_over_a_slow_one_way_line_that_drops_its_connections(tmp_path: Path) -> None:
    processes = make_network(tmp_path / "net")
    with Line(200, 2_000_000) as line:
        line.connect(processes.network, dialling=[KZ])
        for validator in processes.network.validators:
            validator.config.write_text(validator.config.read_text() + f'\n[line]\nleader = "{CN}"\n')
        processes.start()
        try:
            await final_from_both_sides(processes)

            async def china_leads() -> bool:
                return await Ledger(processes.network).leaders_side() == CN

            await until(china_leads)
            await lodge_forty(processes)
            await check_what_operators_see(processes)
            for fault in (line.reset, line.drop_silently):
                fault()
                await final_from_both_sides(processes)
            assert set(processes.stop().values()) == {0}
        finally:
            processes.kill(*processes.running)
    for validator in processes.network.validators:
        assert [event for event in processes.events(validator.name) if event["level"] == "error"] == []
        assert "Traceback" not in processes.log(validator.name).read_text()
