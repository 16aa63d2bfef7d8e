"""Receives the readings of a lane's devices, over HTTP or MQTT.

A device gets its response only after the reading is on disk. If a reading is unusable, the response gives the reason.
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
from comity.api.bridge.counters import BridgeCounters
from comity.api.bridge.mqtt import Message
from comity.api.bridge.readings import DeviceReading, ReaderConfig, read
from comity.api.bridge.report import Unreadable

NO_CONTENT, BAD_REQUEST, NOT_FOUND, TOO_LARGE, SERVICE_UNAVAILABLE = 204, 400, 404, 413, 503


class ReadingReceiver:
    """Parses device readings and passes them to `take`, which runs in the event loop and may raise OSError."""

    def __init__(
        self, readings: Sequence[ReaderConfig], take: Callable[[DeviceReading], None], counts: BridgeCounters
    ) -> None:
        self._by_name = {reading.name: reading for reading in readings}
        self._take = take
        self._counts = counts

    def _try_read(self, reading: ReaderConfig, payload: bytes) -> DeviceReading | None:
        try:
            return self._read(reading, payload)
        except Unreadable as error:
            self._counts.unusable("not understood", f"{reading.name}: {error}")
            return None

    def _read(self, reading: ReaderConfig, payload: bytes) -> DeviceReading:
        found = read(reading, payload)
        if found.remark:
            self._counts.unusable("in part", f"{reading.name}: {found.remark}")
        return found

    # ---- HTTP

    def app(self) -> Starlette:
        """Return the ASGI application, which accepts the readings of device NAME at POST /NAME."""
        return Starlette(routes=[Route("/{name}", self._handle_post, methods=["POST"])])

    async def _handle_post(self, request: Request) -> Response:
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
            return PlainTextResponse(f"reading not stored: {error.strerror}\n", SERVICE_UNAVAILABLE)
        return Response(status_code=NO_CONTENT)

    # ---- MQTT

    def listener(self, topics: Mapping[str, str], loop: asyncio.AbstractEventLoop) -> Callable[[list[Message]], None]:
        """Return the message callback for an MQTT listener. `topics` maps each topic to a device name."""

        def take(messages: list[Message]) -> None:
            for message in messages:
                if message.retained:
                    continue  # it may be about a vehicle that left long ago
                reading = self._by_name[topics[message.topic]]
                self._counts.add("readings")
                found = self._try_read(reading, message.payload)
                if found is not None:
                    asyncio.run_coroutine_threadsafe(self._take_in_loop(found), loop).result()

        return take

    async def _take_in_loop(self, found: DeviceReading) -> None:
        self._take(found)


class ReadingServer(uvicorn.Server):
    """The HTTP server for device readings. It leaves signal handling to the command."""

    def __init__(self, app: Starlette, host: str, port: int) -> None:
        """Bind the listening socket. Raises OSError if the address is unavailable."""
        super().__init__(
            uvicorn.Config(app, log_config=None, access_log=False, lifespan="off", timeout_graceful_shutdown=2)
        )
        self._socket = socket.create_server((host, port), family=socket.AF_INET6 if ":" in host else socket.AF_INET)
        self.port = int(self._socket.getsockname()[1])

    @contextmanager
    def capture_signals(self) -> Iterator[None]:
        yield

    async def run_until(self, stop: asyncio.Event) -> None:
        """Serve until `stop` is set, then finish the requests in progress."""
        serving = asyncio.create_task(self.serve([self._socket]))
        await stop.wait()
        self.should_exit = True
        await serving
