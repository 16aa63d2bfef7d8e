"""One truck at an exit lane that has a side exit."""

import json

from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane.core.events import OfficersOrder
from comity._api.bridge.lane.core.rules import SideExit
from comity._api.bridge.lane.shell.status import StatusReporter
from comity._api.gateway.models.lanes import LaneStatus
from tests.support.harnesses.lane_on_contracts import EXIT, LaneOnContracts, LanePost
from tests.support.harnesses.memory_post import KZ, grams
from tests.support.lanes.single_trucks import PLATE, TRAILER, trip

MISREAD, BAY = "KZ/118ABC18", SideExit("Bay A")


class Scene(LaneOnContracts):
    def __init__(self, folder, until="started", **rules):
        super().__init__(LanePost(), folder, EXIT, **{"side_exit": BAY, **rules})
        self.mrn = trip(self.ledger, until)

    def arrive(self, plate=PLATE):
        self.enter(
            grams(45),
            plate=[plate],
            trailer=[TRAILER],
            seals=[*self.ledger.movement(self.mrn).seals_in_force()],
            containers=self.ledger.view(self.mrn)["containers"],
        )

    def trucks(self):
        status = StatusReporter(self.lane, self.link, DeviceHealth(), [], id).status()
        return LaneStatus.model_validate_json(json.dumps(status)).trucks

    async def after(self, seconds):
        """Return each truck's instruction."""
        self.ledger.now_ms += seconds * 1000
        for _ in range(3):
            await self.work()
            await self.finish_background_work()
        return [each.action for each in self.trucks()]

    async def order(self, order, truck=None):
        truck, name = truck or self.trucks()[0], str(len(self.lane.core.state.results))
        self.lane.order(OfficersOrder(name, order, truck.visit, truck.movement, KZ))
        await self.after(0)
        return self.lane.core.state.results[name]

    async def go_aside(self, plate=MISREAD):
        self.arrive(plate)
        assert [await self.after(each) for each in (6, 23, 1)] == [["wait"], ["wait"], ["aside"]]
        await self.after(8)
        self.leave()
        await self.after(0)

    def other_trip(self):
        return trip(self.ledger, "started", vehicle="KZ/123XYZ02", trailer="KZ/99ZZZ02")
