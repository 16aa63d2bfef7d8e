"""The real network of `comity up`, with scripted trucks and automatically enrolled users.

The tests in `tests/browser` get it as the fixture `corridor`, and real browsers as `computers`.

    from contextlib import closing

    def test_a_truck_waits_at_the_line(tmp_path):
        with closing(RunningDemo(tmp_path)) as corridor:
            trip = corridor.offered()

            assert corridor.record(trip)["state"] == "offered"
"""

import asyncio
import threading
from collections.abc import Coroutine, Mapping
from concurrent.futures import Future
from contextlib import suppress
from dataclasses import replace
from functools import partialmethod
from pathlib import Path
from typing import Any

from comity._api.client.errors import Overloaded, Unavailable, Unreachable
from comity._api.documents.attachments.kinds import PHOTO
from comity._ledger.algorithms import PrivateKey
from comity._nodes.demo.authoring.scenario import Post
from comity._nodes.demo.traffic import DIFFERS, TrafficTiming, Trip
from comity._nodes.demo.up import DemoNetwork, demonstration
from tests.support.waiting import PATIENCE_S

KZ, CN = "kz-kgd", "cn-gacc"


class ScriptedTrip(Trip):
    """A trip whose steps a test takes one by one."""

    load = partialmethod(Trip.take_step, "load")
    seal = partialmethod(Trip.take_step, "seal")
    start = partialmethod(Trip.take_step, "start")

    async def camera(self, post: Post, instrument: str, event: str, payload: dict[str, Any], name: str) -> None:
        await self.terminal(post, instrument, event, payload | {"photo": self.traffic.photo(name, self.mrn)})


class RunningDemo:
    """The network. It runs on its own event loop, so that tests can drive browsers and devices in turn.

    Each side has one validator: more cost processor time, and change nothing that a page does.
    """

    def __init__(self, folder: Path, history_days: int = 0, validators: int = 1) -> None:
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()
        folder.mkdir(exist_ok=True)
        self.folder = folder
        pace = TrafficTiming(step_s=0.05, patience_s=3600)
        self._context = demonstration(folder, pace, history_days=history_days, validators=validators)
        self.running: DemoNetwork = self.do(self._context.__aenter__())
        self.running.traffic.submit = self._submit
        self._waiting: list[Future[None]] = []
        self._number = self.running.traffic._number

    async def _submit(self, who: str, ground: str, kind: str, subject: str, payload: Mapping[str, Any]) -> str:
        """Send a statement as it is. The SDK would refuse some of the tests' statements, and read each result back."""
        connection = self.running.traffic.cast.connection(who, ground)
        statement = connection._identity.sign(kind, subject, payload)
        while True:
            with suppress(Unavailable, Overloaded, Unreachable):
                await self.running.clients[ground].submit(statement.raw)
                break
            await asyncio.sleep(0.2)
        if "photo" in payload:
            await self.running.clients[ground].put_attachment(
                PHOTO.media_type, payload["photo"], statement_id=statement.id_hex
            )
        return statement.id_hex

    def do[T](self, doing: Coroutine[Any, Any, T]) -> T:
        return asyncio.run_coroutine_threadsafe(doing, self._loop).result(PATIENCE_S * 3)

    def begin(self, doing: Coroutine[Any, Any, None]) -> Future[None]:
        """Let it go on beside the test; it ends with the corridor."""
        future = asyncio.run_coroutine_threadsafe(doing, self._loop)
        self._waiting.append(future)
        return future

    def serial(self) -> int:
        """A number of seven digits that no other test of this network has."""
        self._number = self.running.traffic.next_number()
        return self._number % 10_000_000

    def new_trip(self, incident: int = 0, country: str = "kz") -> Trip:
        """A trip of a new truck of one side, which is not enrolled yet. A truck can be on one trip only."""
        serial = self.serial()
        model = next(each for each in self.running.scenario.trucks.values() if each.id.startswith(f"{country}/"))
        trip = ScriptedTrip(self.running.traffic, model, self._number, incident)
        trip.truck = replace(model, id=f"{country}/truck/t-{serial}", vehicle=f"fleet/BKT-{serial}")
        return trip

    async def enrol_truck(self, trip: Trip) -> None:
        key = self.running.keys[trip.truck.id] = PrivateKey.generate()
        enrolment = {"key": key.public.cose_key, "roles": ["truck"]}
        await trip.traffic.submit(trip.home.registrar, trip.home.name, "registry.enrol", trip.truck.id, enrolment)

    def trip(self, incident: int = 0, country: str = "kz", truck: str = "") -> Trip:
        """A trip whose story the test tells: of a new truck, or of one that the scenario has."""
        trip = self.new_trip(incident, country)
        if truck:
            trip.truck = self.running.scenario.trucks[truck]
        else:
            self.do(self.enrol_truck(trip))
        return trip

    def sealed_and_broken(self) -> Trip:
        trip = self.trip()

        async def until_it_stands() -> None:
            await self._on_the_road(trip)
            await trip.break_seal()

        self.do(until_it_stands())
        return trip

    def disputed(self) -> Trip:
        trip = self.trip(DIFFERS)

        async def until_it_differs() -> None:
            await self._on_the_road(trip)
            await trip.reach_border()
            await trip.offer()
            await trip.answer()

        self.do(until_it_differs())
        return trip

    def offered(self) -> Trip:
        trip = self.trip()

        async def until_it_is_offered() -> None:
            await self._on_the_road(trip)
            await trip.reach_border()
            await trip.offer()

        self.do(until_it_is_offered())
        return trip

    def decided_by_the_other_side(self, trip: Trip) -> None:
        """China's officer wants the truck over."""
        decision = {"decision": "handed_over", "reason": "Weighed again"}
        self.do(self.running.traffic.submit(f"{CN}/officer", CN, "escort.resolve", trip.mrn, decision))

    def waits_for_recognition(self, trip: Trip) -> None:
        """Its declaration is released, and the partner's officer has the word."""
        self.begin(trip.declare())

    def crossed(self, trip: Trip) -> None:
        """From the declaration to the discharge."""
        self.do(trip.take())

    def on_the_road(self, trip: Trip) -> None:
        self.do(self._on_the_road(trip))

    async def _on_the_road(self, trip: Trip) -> None:
        for step in (trip.declare, trip.plan, trip.load, trip.seal, trip.start):
            await step()

    def record(self, trip: Trip) -> dict[str, Any]:
        return self.do(self.running.traffic.record(KZ, "movements", trip.mrn))

    def close(self) -> None:
        for story in self._waiting:
            story.cancel()
        self.do(self._context.__aexit__(None, None, None))
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join(PATIENCE_S)
        self._loop.close()
