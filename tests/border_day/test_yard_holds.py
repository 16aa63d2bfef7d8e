"""A real lane of a yard, which reports to a real gateway, stops a held truck."""

import asyncio
import json
from types import SimpleNamespace

import pytest

from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane.shell.status import StatusReporter
from tests.support.access.yards import enrol
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.lane_on_contracts import LaneOnContracts, LanePost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.lanes.single_trucks import PLATE, TRAILER, trip


@pytest.mark.parametrize("is_wanted", [True, False])
async def test_a_wanted_truck_is_stopped_although_its_trip_is_planned_after_the_lanes_last_report(tmp_path, is_wanted):
    # The lane's harness and the gateway's have a ledger each, with the same trip.
    lane = LaneOnContracts(LanePost(), tmp_path, ("weigh_in",))
    border = IndexedPost()
    enrol(border, lane.who, "terminal", steps=["weigh_in"])
    with local_gateway("kz-kgd", border) as gateway:

        async def report(status):
            return await asyncio.to_thread(gateway.ask, "lanes/status", lane.who, "PUT", content=json.dumps(status))

        if is_wanted:
            gateway.ask("lanes/orders", method="POST", json={"order": "hold", "truck": PLATE})
        reporter = StatusReporter(lane.lane, SimpleNamespace(_report_lane=report), DeviceHealth(), [], id)
        await reporter.refresh_holds()
        assert not lane.lane.core.state.holds
        for ledger in (border, lane.ledger):
            trip(ledger, "planned")

        lane.enter(15_000_000, plate=[PLATE], trailer=[TRAILER])

        assert await lane.work() is not is_wanted
