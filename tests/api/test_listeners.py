"""The HTTP listeners of lanes and connectors must not buffer whatever a client without credentials sends."""

import asyncio
import socket
from contextlib import ExitStack, closing
from datetime import UTC, datetime

import httpx
import pytest
import standardwebhooks
from starlette.applications import Starlette

from comity._api.bridge.lane.devices.intake import ReadingServer
from comity._api.connect.config import Listener
from comity._api.connect.transports.webhook_listener import MAX_WEBHOOK_CONNECTIONS, WebhookListener
from tests.support.connectors.receiver import SECRET
from tests.support.ports import free_port
from tests.support.waiting import PATIENCE_S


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


def test_silent_connections_do_not_keep_a_webhook_from_a_connector():
    port = free_port()
    now = datetime.now(UTC)
    signature = standardwebhooks.Webhook(SECRET).sign("a", now, "{}")
    headers = {"webhook-id": "a", "webhook-timestamp": str(int(now.timestamp())), "webhook-signature": signature}
    listener = WebhookListener(Listener("127.0.0.1", port, (SECRET,)), lambda *_: None)
    with closing(listener), ExitStack() as silent:
        listener.start()
        for _ in range(2 * MAX_WEBHOOK_CONNECTIONS):
            silent.enter_context(socket.create_connection(("127.0.0.1", port)))
        with httpx.Client(trust_env=False, timeout=PATIENCE_S) as client:
            assert client.post(f"http://127.0.0.1:{port}", content="{}", headers=headers).status_code == 202


def test_a_lane_refuses_a_name_that_would_stand_for_all_addresses(monkeypatch):
    monkeypatch.setattr("comity._api.runtime.listeners.system_addresses", lambda host: ["127.0.1.1"])

    with pytest.raises(OSError, match="give the IP address"):
        ReadingServer(Starlette(), "gate-computer", 0)
