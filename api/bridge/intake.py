"""Receives the readings of a lane's devices, over HTTP or MQTT.

Promises: a device gets its answer when the reading is on the disk. If a reading cannot be used, the answer has the
reason.
"""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager

import uvicorn
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import PlainTextResponse, Response
from starlette.routing import Route

from comity.api.attachments.kinds import MAX_PHOTO_BYTES
from comity.api.bridge.counters import Counts
from comity.api.bridge.mqtt import Message
from comity.api.bridge.readings import Read, Reading, read
from comity.api.bridge.report import Unreadable

NO_CONTENT, BAD_REQUEST, NOT_FOUND, TOO_LARGE, NOT_NOW = 204, 400, 404, 413, 503


class Intake:
    """`take` keeps a reading, in the thread of the loop. Raises OSError if the disk does not take it."""

    def __init__(self, readings: Sequence[Reading], take: Callable[[Read], None], counts: Counts) -> None:
        self._by_name = {reading.name: reading for reading in readings}
        self._take = take
        self._counts = counts

    def _understood(self, reading: Reading, payload: bytes) -> Read | None:
        try:
            return self._read(reading, payload)
        except Unreadable as error:
            self._counts.unusable("not understood", f"{reading.name}: {error}")
            return None

    def _read(self, reading: Reading, payload: bytes) -> Read:
        found = read(reading, payload)
        if found.remark:
            self._counts.unusable("in part", f"{reading.name}: {found.remark}")
        return found

    # ---- HTTP

    def app(self) -> Starlette:
        """POST /NAME with what the device called NAME has read."""
        return Starlette(routes=[Route("/{name}", self._posted, methods=["POST"])])

    async def _posted(self, request: Request) -> Response:
        reading = self._by_name.get(request.path_params["name"])
        if reading is None:
            return PlainTextResponse(f"expected one of {', '.join(self._by_name)}\n", NOT_FOUND)
        body = bytearray()
        async for chunk in request.stream():
            body += chunk
            if len(body) > MAX_PHOTO_BYTES:
                return PlainTextResponse(f"expected at most {MAX_PHOTO_BYTES} bytes\n", TOO_LARGE)
        self._counts.add("readings")
        try:
            found = self._read(reading, bytes(body))
            self._take(found)
        except Unreadable as error:
            self._counts.unusable("not understood", f"{reading.name}: {error}")
            return PlainTextResponse(f"{error}\n", BAD_REQUEST)
        except OSError as error:
            return PlainTextResponse(f"not kept: {error.strerror}\n", NOT_NOW)
        return Response(status_code=NO_CONTENT)

    # ---- MQTT

    def listener(self, topics: Mapping[str, str], loop: asyncio.AbstractEventLoop) -> Callable[[list[Message]], None]:
        """What `api.bridge.mqtt.Listener` hands its messages to. `topics`: the name of the device, by topic."""

        def take(messages: list[Message]) -> None:
            for message in messages:
                if message.retained:
                    continue  # of a vehicle that may have left long ago
                reading = self._by_name[topics[message.topic]]
                self._counts.add("readings")
                found = self._understood(reading, message.payload)
                if found is not None:
                    asyncio.run_coroutine_threadsafe(self._taken(found), loop).result()

        return take

    async def _taken(self, found: Read) -> None:
        self._take(found)


class Server(uvicorn.Server):
    """The HTTP side. Signals are the command's."""

    def __init__(self, app: Starlette, host: str, port: int) -> None:
        """Raises OSError if the address cannot be had."""
        super().__init__(
            uvicorn.Config(app, log_config=None, access_log=False, lifespan="off", timeout_graceful_shutdown=2)
        )
        self._socket = socket.create_server((host, port), family=socket.AF_INET6 if ":" in host else socket.AF_INET)
        self.port = int(self._socket.getsockname()[1])

    @contextmanager
    def capture_signals(self) -> Iterator[None]:
        yield

    async def run_until(self, stop: asyncio.Event) -> None:
        """Serve until told to stop, and answer what has begun."""
        serving = asyncio.create_task(self.serve([self._socket]))
        await stop.wait()
        self.should_exit = True
        await serving
