"""Runs `comity bridge lane`, with simulated readers, weighbridge and barrier on the loopback address."""

import asyncio
import json
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from pathlib import Path
from typing import Final

import httpx

from comity._api.runtime.http_clients import local_client
from comity._nodes.demo.participants import Participants, eventually
from comity._nodes.demo.pictures import picture
from comity._nodes.demo.ports import free_port
from comity._nodes.demo.processes import NodeProcess, NodeProcesses, comity_command

_HOST: Final = "127.0.0.1"
_READERS: Final = """readings = [
  { name = "plate", kind = "vehicle", field = "value" },
  { name = "second", kind = "vehicle", field = "value" },
  { name = "curtain", kind = "message", reads = ["presence"] },
  { name = "trailer", kind = "vehicle", field = "value", trailer = true },
  { name = "containers", kind = "containers", field = "value" },
  { name = "seals", kind = "seals", field = "value" },
  { name = "photo", kind = "photo" },
]
"""
_PORTALS: Final = {
    "optional": '{ name = "portal", kind = "message", reads = ["answer", "plate"], required = false }',
    "required": '{ name = "portal", kind = "message", reads = ["answer", "plate"] }',
}
_SCALE_INTERVAL_S: Final = 0.5


class LaneDevices:
    """The devices of one lane. `opened` is set when the barrier gets its command."""

    def __init__(self, http: httpx.AsyncClient) -> None:
        self.url = ""
        self.opened = asyncio.Event()
        self._http = http
        self._mass_kg = 0
        self._in_view: dict[str, str | Sequence[str]] = {}
        self._scales: set[asyncio.StreamWriter] = set()

    async def read(self, **values: str | Sequence[str]) -> None:
        """Post what each named reader sees of the next truck, and a photo."""
        self.opened.clear()
        self._in_view = {**values, "second": values["plate"]}
        await self._post_readings()
        (await self._http.post(f"{self.url}/photo", content=picture("gate", str(values["plate"])))).raise_for_status()

    async def _post_readings(self) -> None:
        for name, value in self._in_view.items():
            (await self._http.post(f"{self.url}/{name}", json={"value": value})).raise_for_status()

    async def sense(self, presence: str) -> None:
        message = {"device": "curtain", "presence": presence}
        (await self._http.post(f"{self.url}/curtain", json=message)).raise_for_status()

    async def raise_alarm(self, plate: str) -> None:
        message = {"device": "portal", "answer": "alarm", "plate": plate}
        (await self._http.post(f"{self.url}/portal", json=message)).raise_for_status()

    def weigh(self, mass_kg: int) -> None:
        if self._mass_kg and not mass_kg:
            self._in_view = {}
        self._mass_kg = mass_kg
        for writer in self._scales:
            writer.write(b"ST,GS,+%07dkg\r\n" % mass_kg)

    async def serve_scale(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._scales.add(writer)
        with suppress(ConnectionError, asyncio.CancelledError):
            while not reader.at_eof() and not writer.is_closing():
                self.weigh(self._mass_kg)
                await asyncio.sleep(_SCALE_INTERVAL_S)
        self._scales.discard(writer)
        writer.close()

    async def serve_barrier(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(ConnectionError, asyncio.IncompleteReadError, httpx.HTTPError):
            request = await reader.readuntil(b"\r\n\r\n")
            if request.startswith(b"POST /trigger "):
                await self._post_readings()
            else:
                self.opened.set()
            writer.write(b"HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n")
            await reader.read()
        writer.close()


@asynccontextmanager
async def running_lane(
    cast: Participants, who: str, signs: Sequence[str], folder: Path, *, portal: str = "", **more: object
) -> AsyncIterator[LaneDevices]:
    """Start the bridge of an enrolled terminal, with its files in a new folder and `more` settings.

    `portal` adds a radiation portal, which is `required` or `optional`.
    """
    side = next(each for each in cast.running.network.authorities if each.name == cast.side_of(who))
    await asyncio.to_thread(folder.mkdir)
    (folder / "lane.key").touch(0o600)
    (folder / "lane.key").write_bytes(cast.keys[who].to_pem())
    async with AsyncExitStack() as stack:
        devices = LaneDevices(await stack.enter_async_context(local_client(f"http://{_HOST}", timeout=30)))
        servers = [await asyncio.start_server(each, _HOST, 0) for each in (devices.serve_scale, devices.serve_barrier)]
        for server in servers:
            stack.callback(server.close)
        scale, barrier = (f"{_HOST}:{each.sockets[0].getsockname()[1]}" for each in servers)
        settings = {
            "gateway": cast.running.url(side.name),
            "authority": side.name,
            "log": cast.running.network.origin,
            "policy": str(side.policy.with_suffix(".trust")),
            "data": "data",
            "participant": who,
            "key": "lane.key",
            "lane": folder.name,
            "signs": signs,
            "listen": f"{_HOST}:{free_port()}",
            "reread_s": 1,
            "settle_s": 0,  # a simulated truck is on the scale all at once
            "weighbridge.lines": scale,
            "barrier.url": f"http://{barrier}/open",
            "trigger.url": f"http://{barrier}/trigger",
            "zero_between_trucks": True,
            **more,
        }
        lines = (f"{name} = {json.dumps(value, ensure_ascii=False)}\n" for name, value in settings.items())
        readers = _READERS.replace("[\n", f"[\n  {_PORTALS[portal]},\n", 1) if portal else _READERS
        (folder / "lane.toml").write_text("".join(lines) + readers, encoding="utf-8")
        process = NodeProcess(who, comity_command("bridge", "lane", str(folder / "lane.toml")), folder / "lane.log")
        processes = stack.enter_context(NodeProcesses([process]))
        processes.start()

        async def log() -> str:
            processes.check_running()
            return process.log_tail()

        await eventually(f"{who} to reach its scale", log, lambda text: "connected" in text)
        devices.url = f"http://{settings['listen']}"
        yield devices
