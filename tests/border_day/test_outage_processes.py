"""Real lanes, gateways and validators, with the link between the two authorities cut."""

import asyncio
import json
from contextlib import AsyncExitStack, aclosing
from types import SimpleNamespace

import httpx
import pytest

from comity._api.client.errors import NotFound
from comity._contracts.catalogue import default_versions
from comity._nodes.demo.checks.archive import run_comity
from comity._nodes.demo.lanes.devices import running_lane
from comity._nodes.demo.lanes.trucks import CARRIER, CN_SYSTEM, ENTRY, EXIT, SIGNS, YARD, enrol
from comity._nodes.demo.participants import Participants
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import Signer
from tests.support.load import linked_network
from tests.support.load.started_trucks import GROSS_KG, started_truck
from tests.support.nodes.slow_link import SlowLink
from tests.support.ports import free_port
from tests.support.waiting import PATIENCE_S


def command(*words):
    return run_command("bridge", *words)


async def until_passes(file, *states):
    async with asyncio.timeout(PATIENCE_S):
        while tuple(each["state"] for each in json.loads(command("passes", file, "--json").stdout)["passes"]) != states:  # noqa: ASYNC110
            await asyncio.sleep(0.2)


async def drive_in(lane, truck, mass_kg=GROSS_KG):
    await lane.read(**truck.marks)
    lane.weigh(mass_kg)


async def drive_off(lane):
    await asyncio.wait_for(lane.opened.wait(), PATIENCE_S)
    lane.weigh(0)


async def check_access(cast, mrn):
    assert [each async for each in cast.client(ENTRY)._for_lanes("trucks", "offer")] == []
    for who, ask in (
        (ENTRY, lambda client: client.movement(mrn)),
        (CARRIER, lambda client: client._lane_proof(ENTRY)),
        (ENTRY, lambda client: client._lane_proof(CARRIER)),
        (YARD, lambda client: client._lane_proof(EXIT)),
    ):
        with pytest.raises(NotFound):
            await ask(cast.client(who))


@pytest.mark.processes
async def test_a_truck_crosses_a_cut_link_and_a_light_one_does_not(tmp_path):
    async with AsyncExitStack() as stack:
        link, enter = stack.enter_context(SlowLink()), stack.enter_async_context
        ledger = await enter(linked_network.running(None, tmp_path / "net", link.connect, default_versions()))
        running = SimpleNamespace(network=ledger.network, url=lambda side: f"http://{ledger.gateways[side]}")
        keys = {f"{side}/registrar": Signer(ledger.network, side).key for side in ledger.gateways}
        cast = await enter(aclosing(Participants(running, keys, tmp_path)))
        await enrol(cast)
        honest, light = await asyncio.gather(started_truck(cast, 1), started_truck(cast, 2))
        await check_access(cast, honest.mrn)
        direct, files = f"127.0.0.1:{free_port()}", [tmp_path / each / "lane.toml" for each in ("exit", "entry")]
        out = await enter(running_lane(cast, EXIT, SIGNS[EXIT], files[0].parent, offers_to=f"http://{direct}"))
        into = await enter(
            running_lane(cast, ENTRY, SIGNS[ENTRY], files[1].parent, exit_lanes=[EXIT], offers_listen=direct)
        )
        for file in files:
            await until_passes(file, "valid", "valid")
            assert command("passes", file).exit_code == 0

        link.down = True
        assert "no pass" in command("stop", "KZ/000XYZ18", files[1], "--reason", "mistyped").stderr
        assert not command("stop", honest.marks["plate"].lower(), files[1], "--reason", "a tip").stderr
        await until_passes(files[1], "stopped", "valid")
        await drive_in(out, honest)
        await drive_off(out)
        http = await enter(httpx.AsyncClient(trust_env=False))
        assert (await http.post(f"http://{direct}/plate", json={"value": "KZ/1"})).status_code == 404
        await drive_in(into, honest)
        await until_passes(files[1], "kept back", "valid")
        assert (await http.get(f"{out.url}/offer")).text
        assert not into.opened.is_set()
        await drive_in(out, light)
        command("lift", honest.marks["plate"], files[1])
        await asyncio.gather(drive_off(into), drive_off(out))
        await until_passes(files[1], "used", "valid")
        await drive_in(into, light, GROSS_KG - 10_000)
        await until_passes(files[1], "used", "kept back")

        link.down = False
        link.reset()
        await until_passes(files[1], "refused")
        client = cast.client(CN_SYSTEM)
        crossed, held = [(await client.movement(each.mrn))["record"] for each in (honest, light)]
        assert (crossed["state"], crossed["finding_details"]) == ("handed_over", [])
        assert (held["milestone"], held["finding_details"][0]["kind"], into.opened.is_set()) == (
            "offered",
            "mass",
            False,
        )
        seals = [{"id": each, "state": "intact"} for each in honest.marks["seals"]]
        unloaded = {"as_declared": True, "seals": seals, "mass_g": GROSS_KG * 1000}
        await cast.submit(CN_SYSTEM, "escort.unload", honest.mrn, unloaded)
        (tmp_path / "a.crossing").write_bytes(await client.certificate(honest.mrn))
    assert "not running" in command("passes", files[0]).stderr
    policy = str(ledger.network.authorities[0].policy)
    (proof,) = run_comity("verify", str(tmp_path / "a.crossing"), "--policy", policy, "--json").report()["proofs"]
    assert (proof["holds"], proof["assessment"]["in_order"]) == (True, "yes")
