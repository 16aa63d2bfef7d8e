"""Receives the readings of a lane's devices, over HTTP or MQTT.

A device gets its response only after the reading is on disk. If a reading is unusable, the response gives the reason.
"""

import asyncio
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from functools import partial

import uvicorn
from starlette.applications import Starlette
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import JSONResponse, PlainTextResponse, Response
from starlette.routing import Route

from comity._api.bridge.counters import BridgeCounters
from comity._api.bridge.drivers.cameras import CAMERAS, dahua
from comity._api.bridge.drivers.cameras.capture import MAX_POST_BYTES
from comity._api.bridge.drivers.mqtt import Message, without_share
from comity._api.bridge.health import DEVICE_FAULT, DEVICE_SILENT, DeviceHealth
from comity._api.bridge.lane.core.device_clocks import LATE_MS
from comity._api.bridge.lane.core.readings import DeviceReading
from comity._api.bridge.lane.devices.listeners import MAX_CONNECTIONS, BodyReader, LaneConnection
from comity._api.bridge.lane.devices.parsing import ReaderConfig, read_all
from comity._api.bridge.report import Unreadable
from comity._api.documents.attachments.kinds import MAX_PHOTO_BYTES
from comity._api.runtime.listeners import bind_exactly

NO_CONTENT, BAD_REQUEST, NOT_FOUND, SERVICE_UNAVAILABLE = 204, 400, 404, 503
# A device counts as faulty after this many unusable messages in a row. A single one may be a dirty plate.
_FAULTY_AFTER = 5


class ReadingReceiver:
    """Parses device readings and passes them to `take`, which runs in the event loop and may raise OSError.

    `health` learns of devices that are silent or cannot be understood. `tap` gets each message unparsed, in any thread.
    """

    def __init__(
        self,
        readings: Sequence[ReaderConfig],
        take: Callable[[DeviceReading], None],
        counts: BridgeCounters,
        health: DeviceHealth | None = None,
        clock_s: Callable[[], float] = time.monotonic,
        tap: Callable[[str, bytes], None] = lambda name, payload: None,
    ) -> None:
        self._tap = tap
        self._by_name = {reading.name: reading for reading in readings}
        self._take = take
        self._bodies = BodyReader()
        self._counts = counts
        self._health = health or DeviceHealth()
        self._clock_s = clock_s
        self._last_message_s = dict.fromkeys(self._by_name, clock_s())
        self._unusable = dict.fromkeys(self._by_name, 0)

    def check_silence(self) -> None:
        """Report the devices that have sent nothing for their `silent_s`."""
        for name, reading in self._by_name.items():
            if reading.silent_s and self._clock_s() - self._last_message_s[name] >= reading.silent_s:
                self._health.fault(name, DEVICE_SILENT, f"no message for more than {reading.silent_s:g} s")

    def _receive(self, reading: ReaderConfig, payload: bytes, take: Callable[[DeviceReading], None]) -> None:
        """Parse and count a message, and pass on what is usable. Raises Unreadable, and what `take` raises."""
        name = reading.name
        self._counts.add("readings")
        self._last_message_s[name] = self._clock_s()
        self._tap(name, payload)
        found, fault = read_all(reading, payload)
        self._unusable[name] = 0 if fault is None else self._unusable[name] + 1
        if fault is None:
            self._health.recovered(name)
        else:
            self._counts.unusable("not understood", f"{name}: {fault}")
            if self._unusable[name] >= _FAULTY_AFTER:
                self._health.fault(name, DEVICE_FAULT, str(fault))
        for each in found:
            if each.remark and fault is None:
                self._counts.unusable("in part", f"{name}: {each.remark}")
            if not each.is_empty or each.time_ms is not None:  # a heartbeat shows the device's clock
                take(each)
        if fault is not None:
            raise fault

    # ---- HTTP

    def app(self, offer_code: Callable[[], str] = str) -> Starlette:
        """Return the ASGI application, which accepts the readings of device NAME at POST /NAME and below it.

        GET /offer returns `offer_code`, for a printer or a roadside unit that hands it to the truck.
        """

        async def get_offer(_: Request) -> Response:
            code = offer_code()
            return PlainTextResponse(code) if code else Response(status_code=NO_CONTENT)

        paths = ("/{name}", "/{name}/{rest:path}")
        posts = [Route(path, self._handle_post, methods=["POST"]) for path in paths]
        return Starlette(routes=[*posts, Route("/offer", get_offer)])

    def _device_at(self, name: str) -> ReaderConfig | None:
        """Return the device with this name. A lane's only Dahua camera may keep its default paths."""
        if name == dahua.PATH_PREFIX and name not in self._by_name:
            cameras = [reading for reading in self._by_name.values() if reading.kind == "dahua"]
            return cameras[0] if len(cameras) == 1 else None
        return self._by_name.get(name)

    async def _handle_post(self, request: Request) -> Response:
        reading = self._device_at(request.path_params["name"])
        if reading is None:
            expected = f"expected one of {', '.join(self._by_name)}"
            self._counts.unusable("not understood", f"a device posts to {request.url.path[:100]}: {expected}")
            return PlainTextResponse(f"{expected}\n", NOT_FOUND)
        is_camera = reading.kind in CAMERAS or reading.mapping is not None
        limit = MAX_POST_BYTES if is_camera or "photo" in reading.reads else MAX_PHOTO_BYTES
        try:
            self._receive(reading, await self._bodies.read(request, limit), self._take)
        except HTTPException as error:
            self._counts.unusable("not understood", f"{reading.name}: {error.detail.strip()}")
            raise
        except Unreadable as error:
            return PlainTextResponse(f"{error}\n", BAD_REQUEST)
        except OSError as error:
            return PlainTextResponse(f"reading not stored: {error.strerror}\n", SERVICE_UNAVAILABLE)
        # Cameras repeat a post until it gets 200.
        return JSONResponse({"Result": True}) if is_camera else Response(status_code=NO_CONTENT)

    # ---- MQTT

    def listener(self, topics: Mapping[str, str], loop: asyncio.AbstractEventLoop) -> Callable[[list[Message]], None]:
        """Return the message callback for an MQTT listener. `topics` maps each topic to a device name."""
        devices = {without_share(topic): self._by_name[name] for topic, name in topics.items()}

        def hand_over(message: Message, found: DeviceReading) -> None:
            # It may have waited here for the disk, or be the broker's second attempt.
            if not message.is_live or time.time_ns() // 1_000_000 - message.come_ms > LATE_MS:
                found = replace(found, is_stored=True)
            asyncio.run_coroutine_threadsafe(self._take_in_loop(found), loop).result()

        def take(messages: list[Message]) -> None:
            for message in messages:
                if message.retained or message.topic not in devices:
                    continue  # a retained message may be about a vehicle that left long ago
                with suppress(Unreadable):  # it is counted
                    self._receive(devices[message.topic], message.payload, partial(hand_over, message))

        return take

    async def _take_in_loop(self, found: DeviceReading) -> None:
        try:
            self._take(found)
        except Unreadable as error:
            self._counts.unusable("not understood", str(error))


class ReadingServer(uvicorn.Server):
    """The HTTP server for device readings. It leaves signal handling to the command."""

    def __init__(self, app: Starlette, host: str, port: int) -> None:
        """Bind the listening socket. Raises OSError if the address is unavailable."""
        config = uvicorn.Config(
            app,
            http=LaneConnection,
            ws="none",
            backlog=MAX_CONNECTIONS,  # also how many are accepted at once, before any can be closed
            log_config=None,
            access_log=False,
            lifespan="off",
            timeout_graceful_shutdown=2,
        )
        super().__init__(config)
        self._sockets = bind_exactly(host, port)
        self.port = int(self._sockets[0].getsockname()[1])

    @contextmanager
    def capture_signals(self) -> Iterator[None]:
        yield

    async def run_until(self, stop: asyncio.Event) -> None:
        """Serve until `stop` is set, then finish the requests in progress."""
        serving = asyncio.create_task(self.serve(self._sockets))
        await stop.wait()
        self.should_exit = True
        await serving
