"""A lane of the previous release that has an open alarm while the network around it is upgraded."""

import sys
from contextlib import asynccontextmanager
from types import SimpleNamespace
from unittest import mock

from comity._nodes.demo.lanes import devices
from comity._nodes.demo.lanes.trucks import EXIT, SIGNS
from comity._nodes.demo.participants import Participants, eventually
from tests.support.harnesses.memory_post import GATE, KZ

MISREAD_PLATE = "KZ/060WWW02"


def lanes_of(program):
    """Return a context in which new lanes run the sources in `program`."""
    start = ["env", "-C", str(program), f"PYTHONPATH={program}", sys.executable, "-m", "comity._nodes.cli"]
    return mock.patch.object(devices, "comity_command", lambda *words: [*start, *words])


class AlarmLane:
    def __init__(self, network, url, keys, folder):
        self._cast = Participants(SimpleNamespace(network=network, url=lambda _: url), keys, folder)
        self._folder = folder

    def _running(self, release):
        (self._folder / release).mkdir()
        settings = {"portal": "optional", "data": str(self._folder / "lane-data")}
        return devices.running_lane(self._cast, GATE, SIGNS[EXIT], self._folder / release / "exit", **settings)

    async def _open_alarms(self):
        listed = await self._cast.command(KZ, "bridge", "alarms", "--json")
        return [row["alarm"] for row in listed.report()["alarms"]]

    @asynccontextmanager
    async def alarming_under(self, program):
        """Run the lane with the sources in `program`, and have its portal misread a truck with a source."""
        with lanes_of(program):
            async with self._running("before") as lane:
                await lane.raise_alarm(MISREAD_PLATE)
                (self._alarm,) = await eventually("an open alarm", self._open_alarms)
                yield
                assert await eventually("the alarm at the new gateway", self._open_alarms) == [self._alarm]

    async def upgrade_and_close(self, mrn):
        """Return the trip as an officer sees it once the lane has signed the alarm's finding."""

        async def with_finding():
            view = await self._cast.client(KZ)._view("escort", mrn, 0)
            return view["record"]["finding_details"] and view

        async with self._running("after"):
            await self._cast.command(
                KZ, "bridge", "close-alarm", str(self._alarm), "--truck", mrn, "--reason", "Source"
            )
            view = await eventually("the alarm's finding", with_finding)
            assert await self._open_alarms() == []
        await self._cast.aclose()
        return view
