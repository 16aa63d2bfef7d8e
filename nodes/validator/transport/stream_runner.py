"""Sends and receives on streams that have been greeted, whichever end dialled them."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from typing import Any

import structlog

from comity._nodes.proto import peer_pb2
from comity._nodes.validator.machine.clock import Clock
from comity._nodes.validator.transport.fetch_tunnel import FetchTunnel
from comity._nodes.validator.transport.link import LinkBroken
from comity._nodes.validator.transport.streams import Peer, Stream

# How long one peer's batch is processed before yielding to the event loop.
TIME_SLICE_S = 0.01

# Writes a frame to a stream, and returns its size.
Write = Callable[[peer_pb2.Frame], Awaitable[int]]


class StreamRunner:
    """Runs one validator's streams, and reports when it starts or ceases to have one to a peer."""

    def __init__(
        self,
        deliver: Callable[[str, peer_pb2.Envelope], None],
        tunnel: FetchTunnel,
        clock: Clock,
        *,
        on_connected: Callable[[str], None],
        on_unreachable: Callable[[str], None],
    ) -> None:
        self._deliver = deliver
        self._tunnel = tunnel
        self._clock = clock
        self._on_connected = on_connected
        self._on_unreachable = on_unreachable
        self._log = structlog.get_logger().bind(part="peers")
        # Set at shutdown, so that a stream that ends is not replaced by another.
        self.stopping = False
        self.last_received_s: dict[str, float] = {}

    async def run(self, peer: Peer, stream: Stream, write: Write, read: Callable[[], Awaitable[None]]) -> None:
        """Send and receive on a greeted stream until either fails or the stream is closed, and raise the reason."""
        tasks = [asyncio.ensure_future(read()), asyncio.ensure_future(self._pump(peer, stream, write))]
        try:
            self._choose_stream(peer)
            endings: list[asyncio.Future[Any]] = [*tasks, stream.closed]
            await asyncio.wait(endings, return_when=asyncio.FIRST_COMPLETED)
            if stream.closed.done():
                raise LinkBroken(stream.closed.result())
            next(task for task in tasks if task.done()).result()
        finally:
            for task in tasks:
                task.cancel()
                task.add_done_callback(_ignore_outcome)
            self._remove_stream(peer, stream)

    def _choose_stream(self, peer: Peer) -> None:
        if peer.active is None and peer.streams() and not self.stopping:
            peer.active = peer.streams()[0]
            self._log.info("peer_connected", peer=peer.entry.name)
            self._on_connected(peer.entry.name)

    def _remove_stream(self, peer: Peer, stream: Stream) -> None:
        if peer.dialled is stream:
            peer.dialled = None
        if peer.accepted is stream:
            peer.accepted = None
        self._tunnel.disconnected(peer.entry.name)
        if peer.active is stream:
            peer.active = None
            self._log.info("peer_disconnected", peer=peer.entry.name)
            try:
                self._on_unreachable(peer.entry.name)
            finally:
                self._choose_stream(peer)

    async def _pump(self, peer: Peer, stream: Stream, write: Write) -> None:
        while True:
            stream.wake.clear()
            frame = stream.queue.next_frame(self._clock.monotonic_s())
            if frame is None:
                await stream.wake.wait()
                continue
            stream.checks_since_sent = 0
            size = await write(frame)
            peer.sent_bytes += size

    async def take_frame(self, peer: Peer, stream: Stream, frame: peer_pb2.Frame) -> None:
        link = stream.queue
        stream.checks_since_received = 0
        link.receive(frame, self._clock.monotonic_s())
        await self.deliver_all(peer.entry.name, map(link.assemble, frame.chunks))
        stream.wake.set()

    async def deliver_all(self, name: str, envelopes: Iterable[peer_pb2.Envelope | None]) -> None:
        self.last_received_s[name] = began_s = self._clock.monotonic_s()
        for envelope in envelopes:
            if envelope is not None and not self._tunnel.take(name, envelope):
                self._deliver(name, envelope)
            if self._clock.monotonic_s() - began_s > TIME_SLICE_S:
                # A dishonest peer can fit millions of tiny envelopes into one batch.
                await asyncio.sleep(0)
                began_s = self._clock.monotonic_s()


def _ignore_outcome(task: asyncio.Future[None]) -> None:
    """Retrieve the error of a task whose stream has already ended for another reason."""
    if not task.cancelled():
        task.exception()
