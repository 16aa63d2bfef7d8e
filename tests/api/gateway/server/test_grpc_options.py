"""gRPC silently ignores unknown options, so these tests look for each option name in the library itself."""

import asyncio
from collections.abc import AsyncIterator
from importlib.util import find_spec
from pathlib import Path
from typing import Any

import grpc
import grpc.aio
import pytest

from comity._api.client.sender.grpc_link import CHANNEL_OPTIONS
from comity._api.gateway.config import ValidatorEndpoint
from comity._api.gateway.server.serve import grpc_options
from comity._api.gateway.upstream import channel as upstream
from comity._nodes.config import Address
from comity._nodes.validator.transport.grpc_calls import SERVER_OPTIONS
from tests.support.nodes.slow_link import SlowLink
from tests.support.waiting import PATIENCE_S


def test_every_option_that_is_set_is_one_that_the_library_reads() -> None:
    found = find_spec("grpc._cython.cygrpc")
    assert found is not None
    library = Path(str(found.origin)).read_bytes()
    names = {name for name, _ in (*CHANNEL_OPTIONS, *grpc_options(1), *SERVER_OPTIONS, *upstream.CHANNEL_OPTIONS)}
    assert [name for name in sorted(names) if name.encode() + b"\0" not in library] == []


def test_a_gateway_permits_the_keep_alive_pings_of_its_devices() -> None:
    asked_ms = dict(CHANNEL_OPTIONS)["grpc.keepalive_time_ms"]
    borne_ms = dict(grpc_options(1))["grpc.http2.min_ping_interval_without_data_ms"]
    assert borne_ms < asked_ms


async def test_a_gateway_pings_a_device_that_has_no_call() -> None:
    settings_frame, ping_frame = 4, 6
    options = dict(grpc_options(1)) | {"grpc.keepalive_time_ms": 100}
    server = grpc.aio.server(options=list(options.items()))
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    try:
        writer.write(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        for flags in (0, 1):  # empty settings, and the acknowledgement of the server's
            writer.write(bytes([0, 0, 0, settings_frame, flags, 0, 0, 0, 0]))
        async with asyncio.timeout(PATIENCE_S):
            while (header := await reader.readexactly(9))[3] != ping_frame:
                await reader.readexactly(int.from_bytes(header[:3]))
    finally:
        writer.close()
        await server.stop(None)


def test_released_validators_permit_the_pings_of_a_gateway() -> None:
    permitted_by_0_9_ms = 1000
    assert dict(upstream.CHANNEL_OPTIONS)["grpc.keepalive_time_ms"] > permitted_by_0_9_ms


async def test_a_gateway_dials_again_when_a_relay_forgets_its_connection_to_a_validator() -> None:
    async def echo(request: bytes, context: Any) -> bytes:
        return request

    server = grpc.aio.server(options=SERVER_OPTIONS)
    handler: Any = grpc.unary_unary_rpc_method_handler(echo)
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("test", {"Echo": handler})])
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    with SlowLink() as link:
        relay = link.relay(Address("127.0.0.1", port))
        async with upstream.channel_to(ValidatorEndpoint("kz-kgd-1", relay.host, relay.port), None) as channel:
            call: Any = channel.unary_unary("/test/Echo")
            assert await call(b"before") == b"before"
            link.drop_silently()
            with pytest.raises(grpc.aio.AioRpcError) as lost:
                await call(b"lost", timeout=PATIENCE_S)
            assert lost.value.code() == grpc.StatusCode.UNAVAILABLE
            assert await call(b"after", timeout=PATIENCE_S, wait_for_ready=True) == b"after"
    await server.stop(None)


async def test_unread_data_does_not_accumulate_in_memory_on_a_fast_link() -> None:
    piece, read, unread = bytes(1024 * 1024), 60, 0

    async def take(request: AsyncIterator[bytes], context: Any) -> bytes:
        left = read
        async for _ in request:
            left -= 1
            if not left:
                await asyncio.Event().wait()
        return b""

    server = grpc.aio.server(options=grpc_options(2))
    handler: Any = grpc.stream_unary_rpc_method_handler(take)
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("test", {"Take": handler})])
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    async with grpc.aio.insecure_channel(f"127.0.0.1:{port}") as channel:
        call: Any = channel.stream_unary("/test/Take")()
        for _ in range(read):
            await call.write(piece)
        try:
            while unread < 100:
                async with asyncio.timeout(1):
                    await call.write(piece)
                unread += 1
        except TimeoutError:
            pass
        call.cancel()
    await server.stop(None)
    assert unread <= 3
