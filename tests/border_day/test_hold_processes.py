"""Holds on real lanes, with two gateways that share no storage, and after the loss of their machine."""

import asyncio
import json
import shutil
from contextlib import AsyncExitStack, aclosing, suppress
from itertools import product
from types import SimpleNamespace

import httpx
import pytest

from comity._contracts.catalogue import default_versions
from comity._ledger.algorithms import PrivateKey
from comity._nodes.config import load_gateway_config
from comity._nodes.demo.lanes.devices import running_lane
from comity._nodes.demo.lanes.run import lanes_scenario
from comity._nodes.demo.lanes.trucks import EXIT, KZ, SIGNS, YARD, Truck, enrol
from comity._nodes.demo.participants import Participants, eventually
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import Signer, ValidatorProcesses, start_gateway, wait_ready
from tests.support.load.started_trucks import GROSS_KG, plan_truck, started_truck
from tests.support.nodes.second_gateway import with_second_gateway
from tests.support.releases.networks import network_made_by
from tests.support.waiting import PATIENCE_S, until

OFFICER = f"{KZ}/officer"
SECOND_EXIT = "kz/bakhty/second-exit"


class GatewayProcess:
    def __init__(self, config, address, officers_key):
        self.config = config
        self.url = f"http://{address}"
        self.caller = ("--gateway", self.url, "--as", OFFICER, "--key", officers_key)
        self._process = None

    async def start(self):
        self._process = start_gateway(self.config)
        await until(self.readiness, "a ready gateway")

    def kill(self):
        if self._process is not None:
            self._process.kill()
            self._process.wait()

    async def readiness(self):
        with suppress(httpx.HTTPError):
            async with httpx.AsyncClient(trust_env=False) as http:
                return (await http.get(f"{self.url}/readyz")).raise_for_status().text
        return ""

    async def command(self, *words):
        result = await asyncio.to_thread(run_command, "movement", *words, *self.caller, "--json")
        assert result.exit_code == 0, result.output
        return json.loads(result.stdout)


class Site:
    """Kazakhstan's two gateways, with a yard and an exit lane that use both."""

    def __init__(self, stack, folder):
        self._stack = stack
        self._folder = folder

    async def start(self):
        folder = self._folder
        founded_network = network_made_by(None, folder / "net", default_versions(), validators_per_authority=1)
        network = with_second_gateway(founded_network, KZ)
        processes = ValidatorProcesses(network)
        self._stack.callback(lambda: processes.kill(*processes.running))
        processes.start()
        await wait_ready(network, processes.running)
        key = folder / "officer.key"
        *founded, second = (GatewayProcess(each.config, each.http_address, key) for each in network.gateways)
        firsts = dict(zip((each.name for each in network.authorities), founded, strict=True))
        self.gateways = [firsts[KZ], second]
        for gateway in (*firsts.values(), self.gateways[1]):
            self._stack.callback(gateway.kill)
        await asyncio.gather(*(gateway.start() for gateway in (*firsts.values(), self.gateways[1])))
        keys = {f"{side}/registrar": Signer(network, side).key for side in firsts}
        self.casts = []
        for gateway in self.gateways:
            urls = {side: each.url for side, each in firsts.items()} | {KZ: gateway.url}
            cast = Participants(SimpleNamespace(network=network, url=urls.get), keys, folder)
            self.casts.append(await self._stack.enter_async_context(aclosing(cast)))
        await enrol(self.casts[0])
        key.touch(0o600)
        key.write_bytes(keys[OFFICER].to_pem())

    def lane(self, who, name, gateways=None, **more):
        urls = [gateway.url for gateway in gateways or self.gateways]
        return running_lane(self.casts[0], who, SIGNS.get(who, SIGNS[EXIT]), self._folder / name, gateway=urls, **more)

    async def until_lanes(self, at, truck, *states):
        async def shown():
            view = await self.casts[at].client(OFFICER)._view("escort", truck.mrn, 0)
            return tuple(lane["state"] for lane in view.get("hold", {}).get("lanes", ()))

        await eventually(f"lanes that are {states}", shown, lambda found: found == states)

    async def drive_until_stopped(self, lane, name, truck):
        async def is_stopped():
            visit = json.loads((self._folder / name / "data/state.json").read_bytes())["state"]["waiting"]
            return visit and (visit["identity"]["movement"], visit["stop"]["why"]) == (truck.mrn, "stopped")

        await lane.read(**truck.marks)
        lane.weigh(GROSS_KG)
        await eventually("the lane to stop the truck", is_stopped)
        assert not lane.opened.is_set()


async def hold_and_lift(site, yard, truck, placed, lifted):
    """Each command is given at one gateway while the other is dead. `placed` and `lifted` say at which."""
    gateways = site.gateways
    gateways[1 - placed].kill()
    assert (await gateways[placed].command("hold", truck.mrn, "--note", "a tip"))["held"]
    await site.until_lanes(placed, truck, "confirmed", "confirmed")
    await site.drive_until_stopped(yard, "yard", truck)
    if lifted != placed:
        gateways[placed].kill()
        await gateways[lifted].start()
        await site.until_lanes(lifted, truck, "confirmed", "confirmed")
    assert not yard.opened.is_set()
    await gateways[lifted].command("resume", truck.mrn)
    await asyncio.wait_for(yard.opened.wait(), PATIENCE_S)
    yard.weigh(0)
    await gateways[1 - lifted].start()
    if lifted != placed:
        await site.until_lanes(placed, truck, "lifted", "lifted")
        await eventually("a condition", gateways[placed].readiness, lambda text: "hold_lifted_elsewhere" in text)
        await gateways[placed].command("resume", truck.mrn)
    await site.until_lanes(placed, truck)


@pytest.mark.processes
async def test_a_hold_and_its_lifting_reach_the_lanes_whichever_gateway_dies_and_a_hold_is_restored(tmp_path):
    async with AsyncExitStack() as stack:
        site = Site(stack, tmp_path)
        await site.start()
        first = site.gateways[0]
        last, *trucks = [await plan_truck(site.casts[0], lanes_scenario(), number, "") for number in range(1, 6)]
        async with site.lane(YARD, "yard") as yard, site.lane(EXIT, "exit"):
            for truck, (placed, lifted) in zip(trucks, product((0, 1), repeat=2), strict=True):
                await hold_and_lift(site, yard, truck, placed, lifted)
            await first.command("hold", last.mrn, "--note", "a tip")

        where = (tmp_path / "backup", "--config", first.config)
        assert run_command("backup", "attachments", *where).exit_code == 0
        for gateway in site.gateways:
            gateway.kill()
        shutil.rmtree(load_gateway_config(first.config).attachments.directory)
        assert last.mrn in run_command("backup", "restore", *where, "--yes").stderr
        await first.start()
        async with site.lane(YARD, "new") as yard:
            await site.drive_until_stopped(yard, "new", last)
            await first.command("resume", last.mrn)
            await asyncio.wait_for(yard.opened.wait(), PATIENCE_S)


async def open_alarm(*place):
    async def listed():
        return json.loads((await asyncio.to_thread(run_command, "bridge", "alarms", *place, "--json")).stdout)["alarms"]

    (row,) = await eventually("an open alarm", listed)
    return row["alarm"]


async def close_alarm_on_machine(file, plate):
    alarm = await open_alarm(file)
    words = ("close-alarm", alarm, file, "--truck", plate, "--unexpected", "--reason", "A source was found")
    await asyncio.to_thread(run_command, "bridge", *words, status=0)


@pytest.mark.processes
async def test_the_trailer_of_an_alarm_that_was_closed_in_an_outage_is_stopped_elsewhere_behind_another_tractor(
    tmp_path,
):
    async with AsyncExitStack() as stack:
        site = Site(stack, tmp_path)
        await site.start()
        cast = site.casts[0]
        key = cast.keys[SECOND_EXIT] = PrivateKey.generate()
        enrolment = {"roles": ["terminal"], "key": key.public.cose_key, "steps": [*SIGNS[EXIT]]}
        await cast.say(f"{KZ}/registrar", "registry.enrol", SECOND_EXIT, enrolment)
        loaded = await started_truck(cast, 1)
        # The other lane uses only the second gateway. The alarm's lane keeps no passes, so it knows of no trailer.
        other = await stack.enter_async_context(site.lane(SECOND_EXIT, "other", site.gateways[1:], portal="optional"))
        async with site.lane(EXIT, "exit", portal="optional", opens_offline=False) as lane:
            for gateway in site.gateways:
                gateway.kill()
            await lane.raise_alarm("KZ/060WWW02")
            await close_alarm_on_machine(tmp_path / "exit/lane.toml", loaded.marks["plate"])
            await asyncio.gather(*(gateway.start() for gateway in site.gateways))

            async def findings():
                return (await cast.client(OFFICER).movement(loaded.mrn))["record"]["finding_details"]

            (finding,) = await eventually("the alarm's finding", findings)
            for at in (0, 1):
                await site.until_lanes(at, loaded, *["confirmed"] * (at + 1))

        # Nothing but the trailer's hold is left to stop it: its finding is answered, and it moves to a new trip.
        answer = {"findings": [finding["number"]], "verdict": "confirmed", "reason_code": "inspection"}
        await cast.say(OFFICER, "escort.answer", loaded.mrn, answer)
        await cast.say(OFFICER, "escort.amend", loaded.mrn, {"trailer": "KZ/77NEW02", "reason_code": "data_error"})
        site.gateways[0].kill()
        moved = await start_with_trailer(site.casts[1], 2, loaded.marks["trailer"])
        assert moved.marks["plate"] != loaded.marks["plate"]
        await site.drive_until_stopped(other, "other", moved)
        await site.gateways[1].command("resume", moved.mrn)
        await asyncio.wait_for(other.opened.wait(), PATIENCE_S)
        other.weigh(0)
        await release_harmless_truck(site.gateways[1], other, await started_truck(site.casts[1], 3))


async def release_harmless_truck(gateway, lane, truck):
    plate = truck.marks["plate"]
    await lane.raise_alarm(plate)
    alarm = await open_alarm(*gateway.caller)
    words = ("close-alarm", alarm, *gateway.caller, "--truck", plate, "--harmless", "--reason", "Tiles")

    async def is_released():
        # The officers' queue has an alarm slightly before the lane's status does.
        result = await asyncio.to_thread(run_command, "bridge", *words)
        assert result.exit_code == 0 or "has not yet reported" in result.output, result.output
        return result.exit_code == 0

    await eventually("the truck's release", is_released)
    await lane.read(**truck.marks)
    lane.weigh(GROSS_KG)
    await asyncio.wait_for(lane.opened.wait(), PATIENCE_S)


async def start_with_trailer(cast, number, trailer):
    truck = await started_truck(cast, number)
    await cast.say(OFFICER, "escort.amend", truck.mrn, {"trailer": trailer, "reason_code": "data_error"})
    return Truck(truck.mrn, truck.marks | {"trailer": trailer})
