"""A listener of the test's own, on the loopback address, with idle and half-sent requests."""

import asyncio
from contextlib import asynccontextmanager, suppress

import httpx
import pytest

from comity._api.bridge.lane.devices import listeners
from comity._api.bridge.lane.devices.intake import ReadingServer
from comity._api.bridge.lane.shell.offers import offer_app
from tests.support.waiting import PATIENCE_S, until

HALF_SENT = b"POST / HTTP/1.1\r\nHost: lane\r\nContent-Length: 900\r\n\r\n" + bytes(600)


@asynccontextmanager
async def listening():
    server, stop, writers = ReadingServer(offer_app(lambda _: None), "127.0.0.1", 0), asyncio.Event(), []
    serving = asyncio.create_task(server.run_until(stop))

    async def connect(data):
        reader, writer = await asyncio.open_connection("127.0.0.1", server.port)
        writer.write(data)
        writers.append(writer)
        return reader

    try:
        async with asyncio.timeout(PATIENCE_S):
            yield server, connect
    finally:
        for writer in writers:
            writer.close()
        stop.set()
        await serving


async def test_idle_connections_displace_each_other_and_an_offer_still_arrives(caplog):
    async with listening() as (server, connect), httpx.AsyncClient(trust_env=False) as client:
        for data in (b"", HALF_SENT, b"no request\r\n\r\n") * listeners.MAX_CONNECTIONS:
            await connect(data)
        assert (await client.post(f"http://127.0.0.1:{server.port}", content=b"offer")).status_code == 204
        assert len(server.server_state.connections) <= listeners.MAX_CONNECTIONS
    assert [each for each in caplog.records if each.name.startswith("uvicorn") and each.levelname != "INFO"] == []


@pytest.mark.parametrize("data", [b"", HALF_SENT[:20], HALF_SENT], ids=len)
async def test_a_request_that_stalls_is_closed(monkeypatch, data):
    monkeypatch.setattr(listeners.LaneConnection, "max_request_s", 0.05)
    async with listening() as (_, connect):
        with suppress(ConnectionError):
            assert await (await connect(data)).read() == b""


async def test_bodies_share_one_limit(monkeypatch):
    monkeypatch.setattr(listeners, "MAX_BUFFERED_BYTES", 1000)
    async with listening() as (server, connect):
        await connect(HALF_SENT)
        await until(lambda: server.server_state.tasks)
        assert b" 503 " in await (await connect(HALF_SENT)).readline()
