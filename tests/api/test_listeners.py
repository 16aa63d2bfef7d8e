"""The HTTP listeners of lanes and connectors must not buffer whatever a client without credentials sends."""

import asyncio
import socket
from contextlib import closing

from starlette.applications import Starlette

from comity._api.bridge.lane.devices.intake import ReadingServer
from comity._api.connect.config import Listener
from comity._api.connect.transports.webhook_listener import WebhookListener
from tests.api.connect.receiver_support import SECRET
from tests.ports import free_port
from tests.waiting import PATIENCE_S


def refuses_a_huge_head(port):
    headers = (b"x-a: " + b"a" * 1000 + b"\r\n") * 2000
    with socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_S) as sock:
        try:
            sock.sendall(b"GET / HTTP/1.1\r\nhost: a\r\n" + headers + b"\r\n")
            return sock.recv(100).startswith(b"HTTP/1.1 400")
        except ConnectionError:
            return True


async def test_a_lane_refuses_a_huge_request_head():
    server, stop = ReadingServer(Starlette(), "127.0.0.1", 0), asyncio.Event()
    serving = asyncio.create_task(server.run_until(stop))
    try:
        assert await asyncio.to_thread(refuses_a_huge_head, server.port)
    finally:
        stop.set()
        await serving


def test_a_connector_refuses_a_huge_request_head():
    port = free_port()
    with closing(WebhookListener(Listener("127.0.0.1", port, (SECRET,)), lambda *_: None)) as listener:
        listener.start()
        assert refuses_a_huge_head(port)
