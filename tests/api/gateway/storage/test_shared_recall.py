"""A recall's list and its holds are in shared storage, so an officer continues it at another gateway."""

import asyncio
from contextlib import ExitStack

import pytest

from comity.client import connect
from tests.api.gateway.storage.seaweed_support import configure_sharing
from tests.support.harnesses.memory_post import CN, GATE, KZ
from tests.support.harnesses.validator_processes import gateway_of, running
from tests.support.nodes.live_border import LiveBorder
from tests.support.waiting import wait_until

pytestmark = pytest.mark.processes


def recall_at_two_gateways(processes, urls, second_url):
    with ExitStack() as stack:
        border = LiveBorder(processes, urls, stack)
        first = border.of(KZ)
        second = stack.enter_context(connect(second_url, participant=KZ, key=border.keys[KZ], trust=border.trust["kz"]))
        mrns = [border.trip(border.declare(), "started") for _ in range(2)]
        recall = first.start_recall(first.reliance(GATE), reason="It read low", mrns=mrns[:1], hold=True)["id"]

        resumed = second.resume_recall(recall, add=mrns[1:])
        assert resumed["list"]["chosen"] == mrns[:1]
        assert [truck["movement"] for truck in first.client._truck_holds({})["trucks"]] == mrns
        wait_until(lambda: border.of(CN).recall(recall)["list"] == resumed["list"])

        assert not second.settle_recall(recall, mrns)["open"]
        second.client._set_truck_hold(mrns[0], held=False, reason="Weighed again")
        (lift,) = first.client._truck_holds({"lifted_days": 1})["lifted"]
        assert lift["reason"] == "Weighed again"
        assert lift["holds"][0]["recall"] == recall


async def test_a_recall_is_started_at_one_gateway_and_settled_at_another(tmp_path, shared):
    sizes = {"validators_per_authority": 1, "second_gateway_of": "kz-kgd"}
    async with running(tmp_path / "net", documents=True, **sizes) as processes:
        for gateway in processes.network.gateways:
            if gateway.authority == "kz-kgd":
                configure_sharing(gateway.config, shared)
        async with (
            gateway_of(processes, "kz-kgd") as first,
            gateway_of(processes, "kz-kgd", position=1) as second,
            gateway_of(processes, "cn-gacc") as chinese,
        ):
            await asyncio.to_thread(recall_at_two_gateways, processes, {"kz": first, "cn": chinese}, second)
