"""Clients that occupy a connection without using it: endless request heads, silence and unread responses."""

import asyncio
import socket
from collections.abc import Awaitable, Callable
from contextlib import closing, suppress

import pytest
import uvloop

from comity._api.gateway.config import GatewayConfig
from comity._api.gateway.server import connections, http
from comity._api.gateway.server.serve import ListenAddresses, serve_gateway
from tests.support.clock import Clock
from tests.support.gateway.fake_validator import ORIGIN, FakeLedger, FakeValidator, signed_statement
from tests.support.harnesses.served_gateway import PATIENT, ServedGateway
from tests.support.waiting import PATIENCE_S, until

ALIVE = b"GET /healthz HTTP/1.1\r\nhost: a\r\n\r\n"
LONG = b"GET /openapi.json HTTP/1.1\r\nhost: a\r\n\r\n"
STATUS = b"GET /v1/status HTTP/1.1\r\nhost: a\r\n\r\n"


@pytest.fixture(params=[asyncio.new_event_loop, uvloop.new_event_loop], ids=["asyncio", "uvloop"])
def run(request: pytest.FixtureRequest, patient_gateway: None) -> Callable[..., None]:
    """Runs a test against the port of a gateway, on either event loop."""

    async def against_gateway(test: Callable[[int], Awaitable[None]]) -> None:
        validator = FakeValidator("kz-kgd-1", FakeLedger())
        endpoint = await validator.start()
        stop = asyncio.Event()
        listening: asyncio.Future[ListenAddresses] = asyncio.get_running_loop().create_future()
        config = GatewayConfig("g", "kz-kgd", ORIGIN, (endpoint,), limits=PATIENT)
        serving = asyncio.create_task(serve_gateway(config, stop=stop, on_listening=listening.set_result))
        try:
            async with asyncio.timeout(PATIENCE_S):
                await test((await listening).http_port)
        finally:
            stop.set()
            await serving
            await validator.stop()

    def runner(test: Callable[[int], Awaitable[None]]) -> None:
        with asyncio.Runner(loop_factory=request.param) as loop:
            loop.run(against_gateway(test))

    return runner


Run = Callable[..., None]


async def _status(reader: asyncio.StreamReader) -> bytes:
    """Read one response completely and return its status."""
    head = await reader.readuntil(b"\r\n\r\n")
    length = next(line for line in head.lower().split(b"\r\n") if line.startswith(b"content-length:"))
    await reader.readexactly(int(length.partition(b":")[2]))
    return head.split(b" ")[1]


@pytest.mark.parametrize("part_bytes", [7, 10_000])
@pytest.mark.parametrize("is_chunked", [False, True])
def test_a_request_that_offers_another_protocol_keeps_its_body(run: Run, is_chunked: bool, part_bytes: int) -> None:
    body = signed_statement().raw
    framing = b"transfer-encoding: chunked" if is_chunked else b"content-length: %d" % len(body)
    offer = b"connection: Upgrade, HTTP2-Settings\r\nupgrade: h2c\r\nhttp2-settings: AAEAAEAA"
    head = b"POST /v1/statements HTTP/1.1\r\nhost: a\r\ncontent-type: application/cose\r\n%s\r\n%s\r\n\r\n"
    request = head % (offer, framing) + (b"%x\r\n%s\r\n0\r\n\r\n" % (len(body), body) if is_chunked else body)

    async def test(port: int) -> None:
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        sent = request + request + ALIVE
        for first in range(0, len(sent), part_bytes):
            writer.write(sent[first : first + part_bytes])
            await asyncio.sleep(0)
        assert [await _status(reader) for _ in range(3)] == [b"200"] * 3
        writer.write(b"CONNECT a:1 HTTP/1.1\r\nhost: a\r\n\r\n")
        assert await _status(reader) == b"400"
        writer.close()

    run(test)


@pytest.mark.parametrize("before", [b"", ALIVE])
def test_an_endless_request_head_is_refused_before_it_fills_memory(run: Run, before: bytes) -> None:
    async def test(port: int) -> None:
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        if before:
            writer.write(before)
            assert await _status(reader) == b"200"
        writer.write(b"GET /healthz HTTP/1.1\r\n")
        sent_bytes = 0
        while not reader.at_eof() and sent_bytes < 64 * connections.HEAD_MAX_BYTES:
            try:
                writer.write(b"x-a: " + bytes(1000).replace(b"\0", b"a") + b"\r\n")
                await writer.drain()
            except ConnectionError:
                break
            sent_bytes += 1000
            await asyncio.sleep(0)
        assert sent_bytes < 64 * connections.HEAD_MAX_BYTES
        writer.close()

    run(test)


@pytest.mark.parametrize(
    "said", [b"", b"GET /a", ALIVE + b"GET /a", b"PUT /v1/none HTTP/1.1\r\nhost: a\r\ncontent-length: 9999\r\n\r\n"]
)
def test_a_client_that_never_completes_a_request_is_disconnected(
    run: Run, said: bytes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(connections, "HEAD_TIMEOUT_S", 0.3)

    async def test(port: int) -> None:
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        for byte in said:
            writer.write(bytes((byte,)))
            await asyncio.sleep(0)
        while not reader.at_eof():
            try:
                writer.write(b"a" if said else b"")  # slowly, so that it never is idle
                await asyncio.wait_for(reader.read(1000), 0.05)
            except TimeoutError:
                continue
            except ConnectionError:
                break
        writer.close()

    run(test)


async def _poll_until(port: int, status: bytes) -> None:
    reader, writer = await asyncio.open_connection("127.0.0.1", port)

    async def has_status() -> bool:
        writer.write(STATUS)
        return await _status(reader) == status

    with closing(writer):
        await until(has_status)


async def _send_without_reading(port: int, requests: bytes) -> socket.socket:
    loop, sock = asyncio.get_running_loop(), socket.socket()
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    sock.setblocking(False)
    await loop.sock_connect(sock, ("127.0.0.1", port))
    await loop.sock_sendall(sock, requests)
    return sock


def test_a_client_that_never_reads_does_not_block_others(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(connections, "STALLED_TIMEOUT_S", 0.2)
    monkeypatch.setattr(http, "REQUESTS_MAX", 1)
    check_stalled = connections.BoundedConnection._check_stalled

    async def test(port: int) -> None:
        stalled = asyncio.Event()

        def postpone(connection, before_bytes):
            if connection.transport.get_write_buffer_size() >= before_bytes:
                stalled.set()
            connection._schedule_stall_check()

        # The client stays connected until its slot has been seen taken, however slow the machine is.
        monkeypatch.setattr(connections.BoundedConnection, "_check_stalled", postpone)
        with await _send_without_reading(port, LONG * 100):
            await stalled.wait()
            await _poll_until(port, b"429")
            monkeypatch.setattr(connections.BoundedConnection, "_check_stalled", check_stalled)
            await _poll_until(port, b"200")

    run(test)


def test_a_running_request_keeps_its_connection_and_learns_of_its_loss_with_another_pipelined(
    run: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def test(port: int) -> None:
        started, ended, opened = asyncio.Event(), asyncio.Event(), []

        async def stream(self, scope, receive, send):
            started.set()
            while (await receive())["type"] != "http.disconnect":
                pass
            ended.set()

        monkeypatch.setattr(http.FastPathMiddleware, "__call__", stream)
        monkeypatch.setattr(connections.ConnectionTable, "touch", lambda _, connection: opened.append(connection))
        with await _send_without_reading(port, STATUS + ALIVE):
            await started.wait()
            assert opened[0].is_admitted
        await ended.wait()

    run(test)


@pytest.mark.parametrize(("extra", "is_served"), [(0, True), (1, False)])
def test_pipelined_requests_are_limited(run: Run, extra: int, is_served: bool) -> None:
    async def test(port: int) -> None:
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        count, answered = connections._PIPELINED_MAX + extra, 0
        with closing(writer), suppress(ConnectionError, asyncio.IncompleteReadError):
            for _ in range(2):  # answered requests do not count
                writer.write(ALIVE * count)
                for _ in range(count):
                    answered += await _status(reader) == b"200"
        assert answered == (2 * count if is_served else 0)

    run(test)


async def test_a_slow_reader_gets_the_complete_response(
    running: ServedGateway, clock: Clock, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It reads a little in each period of the time-out, so the response takes many periods."""
    opened, made = [], connections.BoundedConnection.connection_made

    def with_a_small_buffer(connection, transport):
        transport.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 4096)
        opened.append(transport)
        made(connection, transport)

    monkeypatch.setattr(connections.BoundedConnection, "connection_made", with_a_small_buffer)
    loop, received = asyncio.get_running_loop(), b""
    with await _send_without_reading(running.http.base_url.port, LONG + ALIVE) as sock:
        (transport,) = await until(lambda: opened)
        await until(transport.get_write_buffer_size)
        for _ in range(3):
            unread_bytes = transport.get_write_buffer_size()
            assert unread_bytes > transport.get_write_buffer_limits()[1], "the gateway is waiting for the reader"
            while transport.get_write_buffer_size() == unread_bytes:
                received += await loop.sock_recv(sock, 1024)
                await clock.rest()
            clock.advance(connections.STALLED_TIMEOUT_S)
            await clock.rest()
            assert not transport.is_closing()
        while b'"alive"' not in received[-200:]:
            piece = await loop.sock_recv(sock, 65536)
            assert piece
            received += piece
