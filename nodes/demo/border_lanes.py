"""The border lanes of `comity up`: the bridge's own controller, in this process, with simulated devices."""

import asyncio
import base64
import time
from collections.abc import AsyncIterator, Mapping
from contextlib import AsyncExitStack, asynccontextmanager, closing
from pathlib import Path
from typing import Any, Final

from comity._api.bridge.alerts import LaneAlert
from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane.core.rules import LaneRules, SideExit
from comity._api.bridge.lane.devices.parsing import ReaderConfig, read_message
from comity._api.bridge.lane.shell.lane import Lane
from comity._api.bridge.lane.shell.status import StatusReporter
from comity._ledger.algorithms import PrivateKey
from comity._ledger.binding import genesis_sha256_of
from comity._ledger.keys.loader import private_key
from comity._ledger.paths import exists
from comity._nodes.demo.authoring.scenario import Post
from comity._nodes.demo.contexts import key_file
from comity._nodes.demo.lane_photos import lane_photo
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.traffic import DIFFERS, DISPUTED_MASS_SHARE, MISREAD_AT, POLL_S, TrafficGenerator, Trip
from comity._nodes.setup.provisioning.node_folders import write_new
from comity.client import AsyncClient, OnboardDevice, RejectedStatement, Retry, TokenSigner

_SIGNS: Final = {"Exit": ("reach_border", "offer"), "Entry": ("accept",)}
_DEVICES: Final = ("front", "second", "rear", "seals", "curtain", "weighbridge", "barrier", "side_exit", "trigger")
_LANES_EACH_WAY: Final = 2
_LOOK_S: Final = 0.25
_MISREAD_CHARS: Final = 2  # one wrong character would stop nobody


class _Barrier:
    async def open(self) -> None:
        """A simulated truck follows its instruction, so there is nothing to move."""


class SimulatedLane:
    def __init__(self, terminal: str, lane: Lane) -> None:
        self.terminal, self.lane, self.occupied = terminal, lane, asyncio.Lock()
        self.used_s = 0.0

    def _hear(self, device: str, **fields: Any) -> None:
        """Like real cameras, these report no country. A fleet number has none to leave out."""
        for part in fields.keys() & {"plate", "trailer"}:
            fields[part] = fields[part] if fields[part].startswith("fleet/") else fields[part].partition("/")[2]
        reader = ReaderConfig(device, "message", country=self.terminal[:2].upper(), reads=tuple(fields))
        self.lane.take(read_message(reader, {"device": device, **fields}))

    def read(self, record: Mapping[str, Any], *, is_dirty: bool = False) -> None:
        """Report what the readers see of a movement's truck. Under dirt, the camera takes some digits for eights."""
        country, _, plate = record["vehicle"].partition("/")
        dirty = [at for at, each in enumerate(plate) if is_dirty and each.isdigit() and each != "8"][:_MISREAD_CHARS]
        read = "".join("8" if at in dirty else each for at, each in enumerate(plate))
        photo = base64.b64encode(lane_photo(plate, dirty=dirty)).decode()
        self._hear("front", plate=f"{country}/{read}", photo=photo)
        self._hear("second", plate=f"{country}/{read}")
        if record["trailer"]:
            self._hear("rear", trailer=record["trailer"])
        for container in record["containers"]:
            self._hear(
                "rear",
                containers=[container],
                photo=base64.b64encode(lane_photo(container, is_container=True)).decode(),
            )
        self._hear(
            "seals",
            seals=[{"id": each["id"], "state": "intact"} for each in record["seals"] if each["state"] == "intact"],
        )
        self._hear("front", plate=f"{country}/{read}", photo=photo)  # the lane signs the last photo

    async def drive_through(self, trip: Trip, mass_g: int, *, is_dirty: bool) -> int:
        """Stand in the lane until told to move. Return the visit if the truck was sent aside, and 0 if it passed."""
        director, step_s = self.lane.director, trip.traffic.pace.step_s
        async with self.occupied:
            self.lane.weighed(mass_g)
            self._hear("curtain", presence="whole")
            while True:
                front = next((each for each in director.trucks() if each.is_in_lane), None)
                if front is not None and front.visit.outcome:
                    break
                if front is None or not front.visit.plates or self.lane.reread.is_set():
                    self.lane.reread.clear()
                    self.read(await trip._record(), is_dirty=is_dirty)
                await asyncio.sleep(_LOOK_S)
            await asyncio.sleep(2 * step_s)
            self.lane.weighed(0)
            self._hear("curtain", presence="none")
        return front.visit.began_ms if front.visit.outcome == "diverted" else 0

    def keeps_aside(self, visit: int) -> bool:
        instructions = (each.instruction for each in self.lane.director.trucks() if each.visit.began_ms == visit)
        return any(each is not None and each.action != "return" for each in instructions)


class BorderLanes:
    """`lanes` has those of each post, by the post's name and the step at the border."""

    def __init__(self) -> None:
        self.lanes: dict[tuple[str, str], list[SimulatedLane]] = {}

    async def take_through(self, trip: Trip, step: str) -> None:
        """Drive a truck through the exit or the entry, by way of the side if it is sent there."""
        lanes = self.lanes[(trip.leaves if step == "offer" else trip.enters).name, step]
        lane = min(lanes, key=lambda each: (each.occupied.locked(), each.used_s))
        lane.used_s, is_dirty = time.monotonic(), trip.turn == MISREAD_AT[step]
        while visit := await lane.drive_through(trip, await _mass_g(trip, step), is_dirty=is_dirty):
            until_s = time.monotonic() + trip.traffic.pace.patience_s
            while lane.keeps_aside(visit) and time.monotonic() < until_s:
                record = await trip._record()
                if record["state"] not in ("started", "at_border", "offered", "handed_over", "held", "disputed"):
                    return
                await trip.settle_at_lane(record)
                await asyncio.sleep(POLL_S)


async def _mass_g(trip: Trip, step: str) -> int:
    """Goods that are short stay so, unless an officer has found the weighing wrong."""
    record = await trip._record()
    trip.mass_g = record["goods_g"] or trip.mass_g
    is_short = trip.turn == DIFFERS and step == "accept" and all(each["open"] for each in record["finding_details"])
    return int(round(trip.mass_g * (DISPUTED_MASS_SHARE if is_short else 1), -4) + (record["tare_g"] or 0))


@asynccontextmanager
async def running_lane(
    root: Path,
    running: RunningNetwork,
    traffic: TrafficGenerator,
    post: Post,
    way: str,
    number: int,
    after_s: float = 30,
) -> AsyncIterator[SimulatedLane]:
    """Enrol and run one lane. `way` is `Exit` or `Entry`."""
    side = next(each for each in running.network.authorities if each.name == post.authority)
    terminal = f"{side.country.lower()}/{post.name}/{way.lower()}-{number}"
    file, folder = key_file(root, terminal), root / "lanes" / terminal.replace("/", "-")
    if not exists(file):
        write_new(file, PrivateKey.generate().to_pem())
    key = private_key(file)
    enrolment = {"key": key.public.cose_key, "roles": ["terminal"], "steps": [*_SIGNS[way]]}
    try:
        await traffic.submit(f"{side.name}/registrar", side.name, "registry.enrol", terminal, enrolment)
    except RejectedStatement as error:
        if error.outcome != "participant_already_enrolled":
            raise
    rules = LaneRules(
        f"{way} {number}",
        _SIGNS[way],
        devices=("vehicle", "vehicle", "trailer", "containers", "seals", "presence", "weighbridge"),
        reads_trailers=True,
        zero_between_trucks=True,
        settle_s=traffic.pace.step_s,
        reread_s=traffic.pace.step_s,
        opens_offline=False,
        side_exit=SideExit("Bay A" if way == "Exit" else "Bay B", after_s),
    )
    folder.mkdir(parents=True, exist_ok=True)
    async with AsyncExitStack() as stack:
        ledger = genesis_sha256_of(running.network.genesis.read_bytes())
        signer = TokenSigner(
            key, participant=terminal, origin=running.network.origin, authority=side.name, genesis_sha256=ledger
        )
        client = await stack.enter_async_context(
            AsyncClient(running.url(side.name), signer=signer, retry=Retry(attempts=1))
        )
        device = stack.enter_context(
            closing(OnboardDevice(terminal, key, folder, clock_s=time.time, genesis_sha256=ledger))
        )
        log = stack.enter_context((folder / "lane.log").open("a", buffering=1, encoding="utf-8"))

        def warn(text: str) -> None:
            log.write(f"{text}\n")

        async def alert(name: str, row: LaneAlert | None) -> None:
            await client.ask_for_person(name, None if row is None else row.document())

        trust, stopping = side.policy.with_suffix(".trust").read_bytes(), asyncio.Event()
        lane = Lane(rules, device, client, _Barrier(), folder, trust, warn, alert, side_exit=_Barrier())
        lane.weighed(0)
        reporting = asyncio.create_task(StatusReporter(lane, client, DeviceHealth(), _DEVICES, warn).run())
        controlling = asyncio.create_task(lane.run(stopping))
        try:
            yield SimulatedLane(terminal, lane)
        finally:
            stopping.set()
            reporting.cancel()
            await asyncio.gather(reporting, controlling, return_exceptions=True)


async def run_through_lanes(root: Path, running: RunningNetwork, traffic: TrafficGenerator) -> None:
    """Run the traffic through two exit lanes and two entry lanes at each post, until cancelled."""
    border = BorderLanes()
    async with AsyncExitStack() as stack:
        for post in traffic.scenario.posts.values():
            for way, signs in _SIGNS.items():
                starting = (running_lane(root, running, traffic, post, way, at + 1) for at in range(_LANES_EACH_WAY))
                border.lanes[post.name, signs[-1]] = [await stack.enter_async_context(each) for each in starting]
        traffic.through_lane = border.take_through
        await traffic.run()
