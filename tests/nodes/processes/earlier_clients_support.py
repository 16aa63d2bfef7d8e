"""An SDK and an entry lane of the previous release, which keep running while new contract versions are activated."""

import asyncio
from contextlib import AsyncExitStack, asynccontextmanager
from types import SimpleNamespace

from comity._nodes.demo.lanes.devices import running_lane
from comity._nodes.demo.participants import Participants
from tests.nodes.processes.half_shipped_lot_support import fields_of
from tests.nodes.processes.open_alarm_support import lanes_of
from tests.support.contracts.notes import FINDINGS, MISTAKE
from tests.support.harnesses.memory_post import CN, FAR, KZ, TripScript, bolt
from tests.support.releases.readers import READER, released_reader
from tests.support.waiting import PATIENCE_S

PLATE = "KZ/811OLD02"
SEAL = "HS8110001"
COLLEAGUE = "kz-kgd/colleague"


class EarlierClients(TripScript):
    """Sends with the earlier SDK. `current` is the same post with today's, for the events that are new."""

    def __init__(self, current, submit, lane):
        super().__init__(current.numbers)
        self._current = current
        self._submit = submit
        self._lane = lane

    def say(self, event, who, subject, payload=None):
        key = self._current.key_file(who)
        kind = event if "." in event else f"escort.{event}"
        fields = fields_of(kind, payload)
        return self._submit(self._current._url, self._current._trust, who, key, kind, subject, fields)

    do = say

    def begin_trip(self):
        """Bring a truck to the border, with a mistaken note on its movement and another on its declaration."""
        self._ucr = self.declare()
        self._mrn = self.trip(self._ucr, "at_border", vehicle=PLATE, seals=[bolt(SEAL)])
        self.do("note", KZ, self._mrn, FINDINGS)
        self.do("declaration.note", KZ, self._ucr, FINDINGS)

    def _retract_notes(self):
        current = self._current
        assert current.verdict(self._mrn) == "no"
        current._enrol(COLLEAGUE, roles=["customs.officer"])
        for officer in (KZ, COLLEAGUE):
            with current._connect(officer) as connection:
                for handle in (connection.movement(self._mrn), connection.declaration(self._ucr)):
                    handle.retract_note(retracts=bytes.fromhex(handle.get().notes[0].statement), **MISTAKE)

    def _deliver(self):
        assert self.do("arrive", CN, self._mrn) == "arrived"
        assert self.do("unload", CN, self._mrn, self._steps[self._mrn][-1][-1]) == "discharged"
        assert self._current.verdict(self._mrn) == "yes"
        assert self._current.verdict(self.trip(self.declare(), "discharged")) == "yes"

    async def finish_trip(self):
        """Retract both notes, take the truck through the lane, and send a whole trip under the new versions."""
        await asyncio.to_thread(self._retract_notes)
        await asyncio.to_thread(self.on, self._mrn, "offered")
        await self._lane.read(plate=PLATE, seals=[SEAL])
        await self._lane.sense("whole")
        self._lane.weigh(45_000)
        await asyncio.wait_for(self._lane.opened.wait(), PATIENCE_S)
        await asyncio.to_thread(self._deliver)


@asynccontextmanager
async def earlier_clients(program, network, entry_url, current, folder):
    cast = Participants(SimpleNamespace(network=network, url=lambda _: entry_url), current.keys, folder)
    async with AsyncExitStack() as stack:
        with lanes_of(program):
            lane = await stack.enter_async_context(running_lane(cast, FAR, ["accept"], folder / "entry"))
        submit = stack.enter_context(released_reader(program, READER.with_name("sdk.py")))
        yield EarlierClients(current, submit, lane)
