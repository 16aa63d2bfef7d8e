"""A validator's small read-only HTTP server, meant for the operator's network.

Only `GET` and `HEAD` are allowed; a request line over 4 KiB, or a request slower than five seconds, is dropped.

## Health and readiness

A validator serves these paths at `listen.http`, without authentication:

| path | returns |
| --- | --- |
| `/healthz` | 200 while the process runs |
| `/readyz` | 200 when it takes part and its indexes are complete; otherwise 503. Its state, then its conditions |
| `/conditions` | its [conditions](docs/reference/conditions.md) as JSON |
| `/storage` | the disk's speed and faults, and the progress of the scrub |
| `/peers` | the round trip, bytes and direction of each connection to another validator |
| `/metrics` | [Prometheus metrics](docs/reference/metrics.md) |

A validator that only waits for others' cosignatures still answers 200 at `/readyz`, because it serves reads and orders
statements. `comity status` then exits with 3, because nothing becomes final.

A gateway serves `/healthz` and `/readyz` on its public port, and metrics only at `listen.metrics`.
"""

import asyncio
import contextlib
import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict
from typing import Any

from comity._api.protocol.conditions import Condition
from comity._api.runtime.listeners import bind_listeners
from comity._nodes.config import Address

MAX_REQUEST_LINE_BYTES = 4096
MAX_HEADER_LINES = 100
REQUEST_TIMEOUT_S = 5.0
MAX_CONNECTIONS = 64


class HealthServer:
    def __init__(
        self,
        address: Address,
        readiness: Callable[[], tuple[bool, str]],
        metrics: Callable[[], bytes],
        storage: Callable[[], Mapping[str, Any]],
        peers: Callable[[], Sequence[Mapping[str, Any]]] = list,
        conditions: Callable[[], Sequence[Condition]] = list,
    ) -> None:
        self._conditions = conditions
        self._peers = peers
        self._address = address
        self._readiness = readiness
        self._metrics = metrics
        self._storage = storage
        self._servers: list[asyncio.Server] = []
        self._open = 0

    async def start(self) -> None:
        """Start listening. Raises OSError if the port is in use."""
        for listener in bind_listeners(self._address.host, self._address.port):
            self._servers.append(await asyncio.start_server(self._serve, sock=listener, limit=MAX_REQUEST_LINE_BYTES))

    async def stop(self) -> None:
        for server in self._servers:
            server.close()

    def answer(self, target: str) -> tuple[str, str, bytes]:
        """Return the status line, content type and body for a path."""
        path = target.partition("?")[0]
        if path == "/healthz":
            return "200 OK", "text/plain; charset=utf-8", b"ok\n"
        if path == "/readyz":
            ready, state = self._readiness()
            return (
                ("200 OK" if ready else "503 Service Unavailable"),
                "text/plain; charset=utf-8",
                "".join(f"{each}\n" for each in (state, *self._conditions())).encode(),
            )
        if path == "/conditions":
            listed = [asdict(each) for each in self._conditions()]
            return "200 OK", "application/json", json.dumps(listed, indent=2).encode() + b"\n"
        if path == "/storage":
            return "200 OK", "application/json", json.dumps(self._storage(), indent=2).encode() + b"\n"
        if path == "/peers":
            return "200 OK", "application/json", json.dumps(self._peers(), indent=2).encode() + b"\n"
        if path == "/metrics":
            return "200 OK", "text/plain; version=0.0.4; charset=utf-8", self._metrics()
        return (
            "404 Not Found",
            "text/plain; charset=utf-8",
            b"there are /healthz, /readyz, /conditions, /storage, /peers and /metrics\n",
        )

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._open += 1
        try:
            if self._open > MAX_CONNECTIONS:
                return
            async with asyncio.timeout(REQUEST_TIMEOUT_S):
                status, kind, body, with_body = await self._read(reader)
                head = f"HTTP/1.1 {status}\r\nContent-Type: {kind}\r\nContent-Length: {len(body)}\r\n"
                head += "Connection: close\r\n\r\n"
                writer.write(head.encode() + (body if with_body else b""))
                await writer.drain()
        except TimeoutError, OSError, ValueError, asyncio.IncompleteReadError:
            pass  # the client has disconnected or does not speak HTTP
        finally:
            self._open -= 1
            with contextlib.suppress(OSError):
                writer.close()

    async def _read(self, reader: asyncio.StreamReader) -> tuple[str, str, bytes, bool]:
        """Read a request, and return the response and whether to send its body."""
        words = (await reader.readline()).decode("latin-1").split()
        for _ in range(MAX_HEADER_LINES):
            if await reader.readline() in (b"\r\n", b"\n", b""):
                break
        if len(words) != 3 or words[0] not in ("GET", "HEAD"):
            return "405 Method Not Allowed\r\nAllow: GET, HEAD", "text/plain; charset=utf-8", b"only GET\n", True
        return *self.answer(words[1]), words[0] == "GET"
