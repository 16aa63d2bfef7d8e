"""Kazakhstan's two gateways and their lanes, as real processes."""

import asyncio
import json
from contextlib import aclosing, suppress
from types import SimpleNamespace

import httpx

from comity._contracts.catalogue import default_versions
from comity._nodes.demo.lanes.devices import running_lane
from comity._nodes.demo.lanes.trucks import EXIT, KZ, SIGNS, enrol
from comity._nodes.demo.participants import Participants, eventually
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import Signer, ValidatorProcesses, start_gateway, wait_ready
from tests.support.load.started_trucks import GROSS_KG
from tests.support.nodes.second_gateway import with_second_gateway
from tests.support.releases.networks import network_made_by
from tests.support.waiting import until

OFFICER = f"{KZ}/officer"


class GatewayProcess:
    def __init__(self, config, address, officers_key):
        self.config = config
        self.url = f"http://{address}"
        self.caller = ("--gateway", self.url, "--as", OFFICER, "--key", officers_key)
        self._process = None

    def launch(self):
        self._process = start_gateway(self.config)

    async def start(self):
        self.launch()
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

    async def start(self, prepare=lambda first_config: None):
        folder = self._folder
        founded_network = network_made_by(None, folder / "net", default_versions(), validators_per_authority=1)
        network = with_second_gateway(founded_network, KZ)
        prepare(next(each.config for each in network.gateways if each.authority == KZ))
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
        self.casts[1]._serials = self.casts[0]._serials  # both sign on one ledger, where a number is used once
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
