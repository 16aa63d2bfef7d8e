"""`python -m tests.benchmarks.passing`: how long a vehicle takes to pass a gate's lane.

Real processes on loopback: two authorities with two validators and a gateway each, and `comity bridge lane` for every
lane. Camera, seal reader, weighbridge and barrier are simulated. It measures from the first reading until the command
to open the barrier; meanwhile the lane signs the border arrival and the offer, and verifies a proof. It then measures
the offline path with a crossing pass: once with a gateway that refuses connections, and once with one that never
responds.
"""

import argparse
import asyncio
import contextlib
import json
import os
import signal
import sys
import tempfile
import time
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import httpx

from comity._ledger.algorithms import PrivateKey
from comity._nodes.demo.processes import comity_command
from comity._nodes.demo.traffic import TrafficTiming, Trip
from comity._nodes.demo.up import DemoNetwork, demonstration
from tests.benchmarks.machine import describe_commit, describe_machine, percentiles
from tests.support.contracts import corridor as c
from tests.support.harnesses.demo_network import ScriptedTrip
from tests.support.ports import free_port

AT_ONCE = 8
TARE_G = 15_000_000
PATIENCE_S = 180
JPEG = b"\xff\xd8\xff" + bytes(200_000)


@dataclass
class Vehicle:
    trip: Trip
    seals: list[str]
    crossing_pass: bytes = b""


@dataclass
class Lane:
    """One lane with its devices. `opened` is set whenever the barrier is told to open."""

    name: str
    listen: int
    mass_kg: int = 0
    opened: asyncio.Event = field(default_factory=asyncio.Event)
    http: httpx.AsyncClient = field(default_factory=lambda: httpx.AsyncClient(timeout=30))

    async def weighbridge(self, _: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(ConnectionError):
            while True:
                writer.write(b"ST,GS,+%07dkg\r\n" % self.mass_kg)
                await writer.drain()
                await asyncio.sleep(0.1)

    async def barrier(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        self.opened.set()
        writer.write(b"HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n")
        await writer.drain()
        writer.close()

    async def read(self, name: str, content: bytes) -> None:
        answer = await self.http.post(f"http://127.0.0.1:{self.listen}/{name}", content=content)
        answer.raise_for_status()

    async def passes(self, vehicle: Vehicle) -> float:
        """How many seconds it stood there."""
        self.opened.clear()
        began_s = time.monotonic()
        await self.read("plates", json.dumps({"plate": vehicle.trip.truck.vehicle}).encode())
        self.mass_kg = (vehicle.trip.mass_g + TARE_G) // 1000
        await self.read("seals", json.dumps({"tags": vehicle.seals}).encode())
        await self.read("photo", JPEG)
        if vehicle.crossing_pass:
            await self.read("pass", vehicle.crossing_pass)
        await asyncio.wait_for(self.opened.wait(), PATIENCE_S)
        took_s = time.monotonic() - began_s
        self.mass_kg = 0
        await asyncio.sleep(0.3)  # until the weighbridge has said so
        return took_s


async def set_out(started: DemoNetwork, count: int) -> list[Vehicle]:
    """Trucks that stand before the gate, as customs has signed it."""
    truck = next(iter(started.scenario.trucks.values()))
    first = int(time.time()) % 1_000_000 * 100
    room = asyncio.Semaphore(AT_ONCE)

    async def one(number: int) -> Vehicle:
        trip = ScriptedTrip(started.traffic, replace(truck, vehicle=f"fleet/LANE-{number:04}"), first + number, 0)
        async with room:
            await trip.declare()
            # A truck's computer is on one movement at a time, so these vehicles have none.
            plan = {name: value for name, value in trip.plan_payload().items() if name != "truck"}
            await trip.customs(trip.home, "escort.plan", trip.mrn, plan | {"manned": True, "tare_g": TARE_G})
            load = {"containers": [trip.container], "mass_g": trip.mass_g + TARE_G}
            await trip.terminal(trip.leaves, "weighbridge", "load", load)
            await trip.seal()
            await trip.start()
            client = started.clients[trip.home.name]
            record = (await client.movement(trip.mrn))["record"]
            return Vehicle(trip, [each["id"] for each in record["seals"]], await client.crossing_pass(trip.mrn))

    return await asyncio.gather(*(one(number) for number in range(count)))


def new_key(folder: Path) -> PrivateKey:
    folder.mkdir()
    key = PrivateKey.generate()
    (folder / "gate.key").write_bytes(key.to_pem())
    return key


@contextlib.asynccontextmanager
async def lane(started: DemoNetwork, folder: Path, name: str) -> AsyncIterator[Lane]:
    """`comity bridge lane`, enrolled for the post from which the trucks leave."""
    home, key = started.scenario.authorities[0], new_key(folder)
    who = f"{home.name}/{name}"
    enrolled = c.with_steps({"key": key.public.cose_key, "roles": ["terminal"]})
    await started.traffic.submit(home.registrar, home.name, "registry.enrol", who, enrolled)
    found = Lane(name, free_port())
    servers = [await asyncio.start_server(each, "127.0.0.1", 0) for each in (found.weighbridge, found.barrier)]
    weighbridge, barrier = (server.sockets[0].getsockname()[1] for server in servers)
    policy = next(each.policy for each in started.running.network.authorities if each.name == home.name)
    lines: dict[str, Any] = {
        "gateway": started.running.url(home.name),
        "authority": home.name,
        "log": started.running.network.origin,
        "policy": str(policy.resolve()),
        "data": "lane",
        "participant": who,
        "key": "gate.key",
        "lane": name,
        "signs": ["reach_border", "offer"],
        "listen": f"127.0.0.1:{found.listen}",
        "runs_without": ["presence", "entry_signal", "rear_camera", "second_identifier"],
    }
    text = "".join(f"{key} = {json.dumps(value)}\n" for key, value in lines.items())
    for device, kind, value in (
        ("plates", "vehicle", "plate"),
        ("seals", "seals", "tags"),
        ("photo", "photo", ""),
        ("pass", "pass", ""),
    ):
        text += f'[[readings]]\nname = "{device}"\nkind = "{kind}"\n' + (f'field = "{value}"\n' if value else "")
    text = f"settle_s = 0\n{text}"
    text += f'[weighbridge]\nlines = "127.0.0.1:{weighbridge}"\n[barrier]\nurl = "http://127.0.0.1:{barrier}/"\n'
    (folder / "lane.toml").write_text(text)
    said = (folder / "said").open("wb")
    process = await asyncio.create_subprocess_exec(
        *comity_command("bridge", "lane", str(folder / "lane.toml")), stdout=said, stderr=said
    )
    try:
        await until(lambda: b"weighbridge" in (folder / "said").read_bytes())
        yield found
    finally:
        process.terminate()
        await process.wait()
        await found.http.aclose()
        for server in servers:
            server.close()


async def until(condition: Callable[[], bool]) -> None:
    async with asyncio.timeout(PATIENCE_S):
        while not condition():  # noqa: ASYNC110
            await asyncio.sleep(0.1)


async def measure(vehicles: int, offline: int, folder: Path) -> dict[str, Any]:
    def say(text: str) -> None:
        sys.stderr.write(f"{text}\n")

    async def series(place: Lane, queue: list[Vehicle]) -> list[float]:
        return [await place.passes(vehicle) for vehicle in queue]

    def figures(times_s: list[float]) -> dict[str, Any]:
        return {"vehicles": len(times_s), **{name: round(each, 2) for name, each in percentiles(times_s).items()}}

    found: dict[str, Any] = {}
    async with demonstration(folder / "network", TrafficTiming(step_s=0), validators=1) as started:
        say(f"{2 * vehicles + 2 * offline} trucks set out")
        ready = await set_out(started, 2 * vehicles + 2 * offline)
        async with lane(started, folder / "one", "one") as one, lane(started, folder / "two", "two") as two:
            say("one lane")
            found["one_lane_s"] = figures(await series(one, ready[:vehicles]))
            say("two lanes beside each other")
            half = vehicles + vehicles // 2
            both = await asyncio.gather(series(one, ready[vehicles:half]), series(two, ready[half : 2 * vehicles]))
            found["two_lanes_s"] = figures([*both[0], *both[1]])
            rest = ready[2 * vehicles :]
            name = next(each.name for each in started.running.network.gateways if each.authority == "kz-kgd")
            gateway = started.running.processes[name]
            say("a gateway that says nothing")
            os.kill(gateway.pid or 0, signal.SIGSTOP)
            silent = await series(one, rest[:offline])
            found["silent_network_s"] = {"first": round(silent[0], 2), **figures(silent)}
            say("a gateway that is not there")
            gateway.kill()
            refused = await series(two, rest[offline:])
            found["no_network_s"] = {"first": round(refused[0], 2), **figures(refused)}
        found["let_through_by_pass"] = sum(
            len((folder / each / "lane" / "let-through.jsonl").read_text().splitlines()) for each in ("one", "two")
        )
    return found


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.passing", description=__doc__)
    parser.add_argument("--vehicles", type=int, default=40, help="through one lane, and again through two")
    parser.add_argument("--offline", type=int, default=5, help="without a network, in each of its two ways")
    arguments = parser.parse_args()
    machine = describe_machine()
    with tempfile.TemporaryDirectory() as folder:
        found = asyncio.run(measure(arguments.vehicles, arguments.offline, Path(folder)))
    report = {"machine": machine, **describe_commit(), "load_average_after": os.getloadavg()[0], **found}
    sys.stdout.write(json.dumps(report, indent=2) + "\n")


if __name__ == "__main__":
    main()
