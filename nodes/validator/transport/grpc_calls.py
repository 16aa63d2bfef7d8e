"""The gRPC side of the transport: channel options, and snapshot requests on a connection of their own."""

import asyncio
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from functools import partial
from typing import Any
from urllib.parse import quote

import grpc

from comity._api.runtime.bounded_protobuf import decode_bounded
from comity._api.runtime.connection_errors import detail_of
from comity._api.runtime.keepalive import NODE_KEEPALIVE
from comity._api.runtime.name_lookup import resolve
from comity._api.runtime.proxies import WITHOUT_PROXY
from comity._nodes.config import Address, PeerEntry
from comity._nodes.proto import peer_pb2, peer_pb2_grpc
from comity._nodes.validator.transport.certificates import PeerAuthenticationFailed
from comity._nodes.validator.transport.fetch_tunnel import FETCH_IDLE_S
from comity._nodes.validator.transport.fetching import FetchRefused, PeerFailed
from comity._nodes.validator.transport.link import MAX_MESSAGE_BYTES
from comity._nodes.validator.transport.protocol_versions import IncompatibleVersions

PEER_SERVICE = peer_pb2.DESCRIPTOR.services_by_name["Peer"]
# TCP, TLS, HTTP/2 and our own greeting take up to five round trips.
WELCOME_TIMEOUT_S = 10.0
# For the look-up, which waits for a name server that ignores one family, and again for the connection. The limits of
# the resolver and of gRPC end sooner, and name the cause.
CONNECT_TIMEOUT_S = 45.0
# A relay acknowledges TCP for a peer that is gone, so only an unanswered ping reveals it. A snapshot's connection has
# no such limit, because its pings wait behind its data.
PING_TIMEOUT = ("grpc.http2.ping_timeout_ms", 5000)

_CHANNEL_OPTIONS: list[tuple[str, Any]] = [
    *WITHOUT_PROXY,
    ("grpc.max_send_message_length", MAX_MESSAGE_BYTES),
    ("grpc.max_receive_message_length", MAX_MESSAGE_BYTES),
    *NODE_KEEPALIVE,
    ("grpc.initial_reconnect_backoff_ms", 100),
    # Despite its name, this is the time limit for connecting.
    ("grpc.min_reconnect_backoff_ms", int(WELCOME_TIMEOUT_S * 1000)),
    ("grpc.max_reconnect_backoff_ms", 1000),
]
# Two processes on one port would share its connections silently.
SERVER_OPTIONS: list[tuple[str, Any]] = [*_CHANNEL_OPTIONS, ("grpc.so_reuseport", 0)]

# The exceptions with which a stream ends. If a write notices before the concurrent read, gRPC raises a state error.
STREAM_ENDS = (
    grpc.RpcError,
    grpc.aio.UsageError,
    asyncio.InvalidStateError,
    TimeoutError,
    PeerAuthenticationFailed,
    IncompatibleVersions,
    OSError,
)


@asynccontextmanager
async def open_channel(
    peer: PeerEntry, cas: bytes, key: bytes, certificate: bytes, more_options: Sequence[tuple[str, Any]] = ()
) -> AsyncIterator[grpc.aio.Channel]:
    """Open a channel on which only that peer, certified by one of `cas`, can answer."""
    if not cas:
        # With no certificate at all, gRPC would trust the system's CAs.
        raise PeerAuthenticationFailed(
            f"no CA certificate of {peer.authority} is trusted, so {peer.name} cannot be authenticated"
        )
    options = [
        *_CHANNEL_OPTIONS,
        *more_options,
        ("grpc.ssl_target_name_override", peer.name),
        ("grpc.use_local_subchannel_pool", 1),
    ]
    credentials = grpc.ssl_channel_credentials(cas, key, certificate)
    async with grpc.aio.secure_channel(await resolved_target(peer.address), credentials, options=options) as channel:
        yield channel


async def resolved_target(address: Address) -> str:
    """Look the name up for gRPC, which finds no IPv6 address if the name server ignores the query for IPv4 ones.

    Raises `socket.gaierror`.
    """
    hosts = await resolve(address.host, CONNECT_TIMEOUT_S)
    if not any(":" in host for host in hosts):
        return "ipv4:" + ",".join(f"{host}:{address.port}" for host in hosts)
    # A list has one family, so IPv4 addresses take their mapped form.
    hosts = [host if ":" in host else f"::ffff:{host}" for host in hosts]
    return "ipv6:" + ",".join(f"[{quote(host, safe=':')}]:{address.port}" for host in hosts)


def open_exchange(channel: grpc.aio.Channel) -> Any:
    """Start the call `Exchange`. Unlike the generated stub, this limits what a response may hold."""
    decode = partial(decode_bounded, peer_pb2.Welcome)
    return channel.stream_stream(f"/{PEER_SERVICE.full_name}/Exchange", peer_pb2.Batch.SerializeToString, decode)()


async def fetch_directly(
    connect: Callable[[], AbstractAsyncContextManager[grpc.aio.Channel]], request: peer_pb2.FetchRequest
) -> AsyncGenerator[peer_pb2.FetchPiece]:
    """Yield a peer's response to a snapshot request. Raises PeerFailed."""
    try:
        async with connect() as channel:
            call = peer_pb2_grpc.PeerStub(channel).Fetch(request)
            try:
                while True:
                    async with asyncio.timeout(FETCH_IDLE_S):
                        piece = await call.read()
                    if piece is grpc.aio.EOF:
                        break
                    yield piece
                if await call.code() is not grpc.StatusCode.OK:
                    raise PeerFailed(f"{await call.details()}")
            finally:
                call.cancel()
    except (
        grpc.RpcError,
        grpc.aio.AioRpcError,
        grpc.aio.UsageError,
        TimeoutError,
        PeerAuthenticationFailed,
        OSError,
    ) as error:
        raise PeerFailed(detail_of(error)) from error


async def serve_directly(pieces: AsyncGenerator[peer_pb2.FetchPiece], context: Any) -> None:
    """Write the response to a snapshot request."""
    try:
        async for piece in pieces:
            async with asyncio.timeout(FETCH_IDLE_S):
                await context.write(piece)
    except FetchRefused as error:
        await context.abort(grpc.StatusCode.FAILED_PRECONDITION, str(error))
    except TimeoutError:
        await context.abort(grpc.StatusCode.DEADLINE_EXCEEDED, f"the receiver accepted no data for {FETCH_IDLE_S} s")
    finally:
        await pieces.aclose()


async def status_of(call: Any) -> str:
    """Return a finished call's status code and details as text."""
    return f"{(await call.code()).name}: {await call.details()}"
