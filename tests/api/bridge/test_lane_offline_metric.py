"""What a lane's metrics say when its report fails."""

import asyncio
from unittest import mock

import pytest

from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane.shell.status import StatusReporter
from comity._api.client.errors import Unreachable
from comity._api.runtime.program_metrics import LANE_OFFLINE
from tests.support.lanes.stopped_truck import Scene


@pytest.mark.parametrize(("error", "expected"), [(Unreachable("no route"), 1), (OSError("the disk is full"), 0)])
async def test_only_an_unreachable_gateway_counts_as_offline(tmp_path, error, expected):
    scene = Scene(tmp_path)
    logged = asyncio.Event()
    reporter = StatusReporter(scene.lane, scene.link, DeviceHealth(), [], lambda _: logged.set())
    reporter.report = mock.AsyncMock(side_effect=error)
    running = asyncio.create_task(reporter.run())
    await logged.wait()
    running.cancel()
    await asyncio.gather(running, return_exceptions=True)
    (metric,) = LANE_OFFLINE.collect()
    LANE_OFFLINE.clear()
    assert {sample.labels["lane"]: sample.value for sample in metric.samples}[scene.lane.rules.name] == expected
