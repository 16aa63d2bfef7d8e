"""After a recovery, trucks cross and get their certificates while the old entries are still missing."""

import asyncio
import re
import time
from functools import partial

import httpx
import pytest

from comity._api.bridge.lane.core.events import LookUp
from comity._api.bridge.lane.shell.lookup import find_views
from comity._api.client.http import AsyncClient, TokenSigner
from comity._api.documents.certificates.builder import require_valid_certificate
from comity._api.protocol.tokens import sign_token
from comity._ledger.statement import parse_statement
from comity._ledger.tlog.membership import Step, StepAction, appoint_step
from tests.nodes.validator.membership.operators import Operators
from tests.nodes.validator.statesync.catch_up_processes_support import keep_a_short_order, said
from tests.support.harnesses import validator_processes as nodes
from tests.support.harnesses.validator_processes import (
    Signer,
    ValidatorClient,
    accepted,
    all_final,
    gateway_of,
    make_network,
    required_binding,
    until,
    wait_ready,
)
from tests.support.load.workload import FIRST_POSITION, STEPS_PER_PASS, Workload, _container, _key_of
from tests.support.waiting import PATIENCE_S

# Stands for a ledger of years: the fetch begins, but does not end during the test.
ENDLESS_FETCH = """
import asyncio
from comity._nodes.validator.statesync.backfill import Backfill
async def first_bundle_only(self, peer):
    await self._take_range(peer, 0, 1)
    await asyncio.Event().wait()
Backfill._take_from = first_bundle_only
"""
UNTIL_PLANNED = 6
GATE = "kz/lane/g-0"


async def send(network, name, raws):
    async with ValidatorClient(network, name) as client:
        ids = [await accepted(client, parse_statement(raw)) for raw in raws]
    await all_final(network, name, ids[-1:])


async def recover(processes, monkeypatch):
    """Bury what is on the ledger under two bundles, and replace the only validator of Kazakhstan."""
    network, signer = processes.network, Signer(processes.network)
    async with ValidatorClient(network, "cn-gacc-1") as client:
        while (await client.status()).size < 512:
            await client.submit([signer.enrol().raw for _ in range(100)])
    await send(network, "cn-gacc-1", [signer.enrol().raw for _ in range(40)])
    await until(partial(said, processes, "cn-gacc-1", "order_compacted"))
    await until(
        lambda: any(
            each["event"] == "summaries_cosigned" and each["entries"] >= 512 for each in processes.events("cn-gacc-1")
        )
    )
    async with gateway_of(processes, "kz-kgd"):
        pass  # once it is ready, its storage has this side's holds, which it could not restore without old entries
    processes.kill("kz-kgd-1")
    operators = Operators(processes)
    made = operators.make("kz-kgd-2", like="kz-kgd-1")
    monkeypatch.setattr(nodes, "IMPORTS", ENDLESS_FETCH + nodes.IMPORTS)
    processes.start("kz-kgd-2")
    await operators.change("cn-gacc-1", Step(StepAction.LOST, "kz-kgd-1"), appoint_step(made.step))
    await wait_ready(processes.network, ["kz-kgd-2"])
    config = network.gateways[0].config
    listed = f'name = "kz-kgd-2"\naddress = "{made.service_address}"'
    config.write_text(re.sub(r'name = "kz-kgd-1"\naddress = .*', listed, config.read_text()))


@pytest.fixture
def processes(tmp_path):
    processes = make_network(tmp_path / "net", validators_per_authority=1)
    keep_a_short_order(processes)
    processes.start()
    yield processes
    processes.kill(*processes.running)


@pytest.mark.processes
async def test_todays_trucks_need_no_old_entries(processes, monkeypatch):
    await wait_ready(processes.network, processes.running)
    workload = Workload(processes.network, 4, seed=1)
    earlier, _, later, _ = workload.lanes(STEPS_PER_PASS)
    old, new = (parse_statement(each[-1]).sub for each in (earlier, later))
    await send(processes.network, "cn-gacc-1", workload.enrolments()[0] + earlier[:FIRST_POSITION])
    await recover(processes, monkeypatch)
    network = processes.network
    await send(network, "kz-kgd-2", later[:UNTIL_PLANNED])
    async with gateway_of(processes, "kz-kgd") as url, httpx.AsyncClient(base_url=url, timeout=PATIENCE_S) as http:

        async def get(path, who="kz-kgd/system", status=200, **query):
            scope = {"origin": network.origin, "authority": "kz-kgd", "genesis_sha256": required_binding(network)}
            token = sign_token(_key_of(workload._signers, who), issuer=who, now_s=int(time.time()), **scope)
            response = await http.get(path, params=query, headers={"authorization": f"Bearer {token}"})
            assert response.status_code == status, response.text
            return response

        for lane, who, found in ((0, GATE, [old]), (2, GATE, [new]), (9, GATE, []), (0, "cn/declarant/d-1", [])):
            page = (await get("/v1/lookup", who, vehicle=f"fleet/BKT-{lane:05}")).json()
            assert ([each["subject"] for each in page["found"]], page["partial"]) == (found, True)
            assert (page["next"] is None) == (who == GATE)
        signer = TokenSigner(
            _key_of(workload._signers, GATE), participant=GATE, origin=network.origin, authority="kz-kgd"
        )
        async with AsyncClient(url, signer=signer) as link:
            read = (("vehicle", "fleet/MISREAD"), ("container", _container(0)), ("seal", "S0000000000"))
            assert [view["mrn"] for view in await find_views(link, LookUp("", (*read, ("participant", GATE))))] == [old]
        await send(network, "kz-kgd-2", earlier[FIRST_POSITION:] + later[UNTIL_PLANNED:])
        await get(f"/v1/movements/{old}/status-proof")
        ucr = parse_statement(later[0]).sub
        pages = [(await get(f"/v1/view/{each}")).json() for each in (f"declaration/{ucr}", f"escort/{new}")]
        assert [each["id"] for page in pages for each in page["history"]] == [
            parse_statement(raw).id_hex for raw in later
        ]
        certificate = (await get(f"/v1/movements/{new}/certificate")).content
        require_valid_certificate((await get("/log/trust")).content, certificate)

        # A part of a history is never given as the whole.
        rest = (await get("/v1/lookup", q="fleet/BKT-00000")).json()["next"]
        await asyncio.gather(
            get("/v1/lookup", status=503, q="fleet/BKT-00000", cursor=rest), get(f"/v1/view/escort/{old}", status=503)
        )
