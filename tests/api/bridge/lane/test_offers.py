"""The direct connection between the posts."""

import asyncio

import httpx

from comity._api.bridge.lane.devices.intake import ReadingServer
from comity._api.bridge.lane.shell import offers
from comity._api.bridge.report import Unreadable
from tests.support.waiting import until


async def test_offers_outlast_a_restart_a_full_disk_and_one_that_is_refused(tmp_path, monkeypatch):
    monkeypatch.setattr(offers, "_RETRY_S", 0.01)
    taken, said, faults = [], [], [Unreadable("unknown key"), OSError(28, "full")]

    def receive(data):
        if faults:
            raise faults.pop()
        taken.append(data)

    server, stop = ReadingServer(offers.offer_app(receive), "127.0.0.1", 0), asyncio.Event()
    url = f"http://127.0.0.1:{server.port}"
    offers.OfferRelay(tmp_path, [url], said.append).add("A", b"before the restart")
    relay = offers.OfferRelay(tmp_path, [url], said.append)
    relay.add("B", b"refused")
    serving, sending = asyncio.create_task(server.run_until(stop)), asyncio.create_task(relay.run())
    try:
        await until(lambda: taken, "an offer")
        async with httpx.AsyncClient(trust_env=False) as client:
            assert (await client.post(url, content=bytes(20_000))).status_code == 413
        assert await asyncio.to_thread(offers.try_entry_lane, url) == ""
        assert "offers_listen" in await asyncio.to_thread(offers.try_entry_lane, f"{url}/plates")
    finally:
        sending.cancel()
        stop.set()
        await asyncio.gather(serving, sending, return_exceptions=True)
    assert (taken, len(said), relay.code_of("C")) == ([b"before the restart"], 1, "")
    assert await asyncio.to_thread(offers.try_entry_lane, url)
