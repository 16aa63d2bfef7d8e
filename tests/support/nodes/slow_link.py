"""A slow, long link on loopback: TCP relays that delay, limit the rate, and fail as real links do.

All connections share one queue in each direction. Like any relay, it acknowledges TCP itself, so a connection that it
drops looks healthy to both ends. It runs in a thread of its own.

    with SlowLink(round_trip_ms=200, bits_per_s=2_000_000) as link:
        link.connect(network)  # before the validators start
"""

import asyncio
import contextlib
import socket
import threading
from collections.abc import Collection, Coroutine
from dataclasses import dataclass, field
from typing import Any

from comity._nodes.config import Address, load_validator_config
from comity._nodes.setup.provisioning.rehearsal_network import Network

HOST = "127.0.0.1"
READ_BYTES = 8192
# What one connection may have on the link, like the send buffer of a socket.
BUFFER_BYTES = 512 * 1024
PACKET_BYTES, PACKET_OVERHEAD_BYTES = 1448, 52


@dataclass(eq=False)
class _Connection:
    writers: list[asyncio.StreamWriter]
    dropped: bool = False


@dataclass
class _Pipe:
    """One direction of a connection: pieces with their arrival times. An empty piece ends it."""

    pieces: asyncio.Queue[tuple[float, bytes]] = field(default_factory=asyncio.Queue)
    buffered: int = 0
    drained: asyncio.Event = field(default_factory=asyncio.Event)


class SlowLink:
    """A link between sides 0 and 1. `round_trip_ms`, `bits_per_s` (None: no limit) and `down` may change any time."""

    def __init__(self, round_trip_ms: float = 0, bits_per_s: int | None = None) -> None:
        self.round_trip_ms = round_trip_ms
        self.bits_per_s = bits_per_s
        # While the link is down, nothing crosses it, and what was open stays silent afterwards.
        self.down = False
        # The bytes that each side has sent, with TCP and IP headers.
        self.carried = [0, 0]
        self._free_s = [0.0, 0.0]
        self._connections: set[_Connection] = set()
        self._servers: list[asyncio.Server] = []
        self._closed_ports: list[socket.socket] = []
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, name="link", daemon=True)

    def __enter__(self) -> SlowLink:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._call(self._close())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()
        for port in self._closed_ports:
            port.close()

    def _call[Result](self, work: Coroutine[Any, Any, Result]) -> Result:
        return asyncio.run_coroutine_threadsafe(work, self._loop).result()

    def relay(self, target: Address, side: int = 0) -> Address:
        """Return an address at which `side` reaches `target`, which is on the other side."""
        server = self._call(asyncio.start_server(lambda *ends: self._serve(*ends, target, side), HOST, 0))
        self._servers.append(server)
        return Address(HOST, server.sockets[0].getsockname()[1])

    def blocked(self) -> Address:
        """Return an address that refuses every connection, as a firewall does."""
        port = socket.socket()
        port.bind((HOST, 0))
        self._closed_ports.append(port)
        return Address(HOST, port.getsockname()[1])

    def connect(self, network: Network, dialling: Collection[str] | None = None) -> None:
        """Rewrite the validators' `[[peers]]` so that they reach the other authority over this link.

        The first authority is side 0. Only the authorities in `dialling` can open connections; by default, both.
        """
        for validator in network.validators:
            side = int(validator.authority != network.authorities[0].name)
            text = validator.config.read_text()
            for peer in load_validator_config(validator.config).peers:
                if peer.authority != validator.authority:
                    allowed = dialling is None or validator.authority in dialling
                    address = self.relay(peer.address, side) if allowed else self.blocked()
                    text = text.replace(f'"{peer.address}"', f'"{address}"')
            validator.config.write_text(text)

    def drop_silently(self) -> None:
        """Forget all open connections without telling either end. New ones work."""
        for connection in list(self._connections):
            connection.dropped = True

    def reset(self) -> None:
        """Close all open connections."""
        self._call(self._reset())

    async def _reset(self) -> None:
        for connection in self._connections:
            for writer in connection.writers:
                writer.transport.abort()

    async def _close(self) -> None:
        for server in self._servers:
            server.close()
        await self._reset()
        tasks = asyncio.all_tasks() - {asyncio.current_task()}
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    async def _serve(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, target: Address, side: int
    ) -> None:
        connection = _Connection([writer])
        self._connections.add(connection)
        try:
            with contextlib.suppress(OSError, asyncio.CancelledError):
                await asyncio.sleep(self.round_trip_ms / 1000)  # TCP's handshake
                far_reader, far_writer = await asyncio.open_connection(target.host, target.port)
                connection.writers.append(far_writer)
                there, back = _Pipe(), _Pipe()
                await asyncio.gather(
                    self._send(connection, reader, there, side),
                    self._deliver(connection, there, far_writer),
                    self._send(connection, far_reader, back, 1 - side),
                    self._deliver(connection, back, writer),
                )
        finally:
            self._connections.discard(connection)
            for each in connection.writers:
                each.transport.abort()

    async def _send(self, connection: _Connection, reader: asyncio.StreamReader, pipe: _Pipe, side: int) -> None:
        data = b"not empty"
        while data:
            while pipe.buffered > BUFFER_BYTES:
                pipe.drained.clear()
                await pipe.drained.wait()
            try:
                data = await reader.read(READ_BYTES)
            except OSError:
                data = b""
            connection.dropped |= self.down
            size = 0 if connection.dropped else len(data) + -(-len(data) // PACKET_BYTES) * PACKET_OVERHEAD_BYTES
            self.carried[side] += size
            sending_s = size * 8 / self.bits_per_s if self.bits_per_s else 0.0
            self._free_s[side] = max(self._free_s[side], self._loop.time()) + sending_s
            pipe.buffered += len(data)
            pipe.pieces.put_nowait((self._free_s[side] + self.round_trip_ms / 2000, data))

    async def _deliver(self, connection: _Connection, pipe: _Pipe, writer: asyncio.StreamWriter) -> None:
        data = b"not empty"
        while data:
            arrival_s, data = await pipe.pieces.get()
            if arrival_s > self._loop.time():
                await asyncio.sleep(arrival_s - self._loop.time())
            pipe.buffered -= len(data)
            pipe.drained.set()
            if connection.dropped or writer.is_closing():
                continue
            if not data:
                writer.close()
                continue
            writer.write(data)
            with contextlib.suppress(OSError):
                await writer.drain()
