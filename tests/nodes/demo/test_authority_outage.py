"""The demo's outage: which devices can learn which authority is missing, and which ones the check waits for."""

from dataclasses import replace
from pathlib import Path

import pytest

from comity._nodes.demo.authoring.scaling import with_crossings
from comity._nodes.demo.authoring.scenario import Scenario, shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.authority_outage import OutageObservations, _can_be_reported, _unheard
from comity._nodes.demo.delivery import TemporaryFailure
from tests.support.nodes.memory_ledger import make_stage

AWAY = OutageObservations("cn-gacc")


@pytest.fixture(scope="module")
def scenario() -> Scenario:
    return with_crossings(load_scenario(shipped_scenario()), 4)


async def test_only_http_devices_on_the_running_side_learn_the_missing_authority(
    scenario: Scenario, tmp_path: Path
) -> None:
    stage, _, _ = make_stage(scenario, tmp_path)
    truck = next(truck for truck in scenario.trucks.values() if truck.link == "http")
    table = {("http", "kz-kgd"): True, ("http", "cn-gacc"): False, ("grpc", "kz-kgd"): False}
    for (link, ground), told in table.items():
        trucks = {**scenario.trucks, truck.id: replace(truck, link=link)}
        stage.scenario = replace(scenario, trucks=trucks)
        stage.devices[truck.id].authority = ground
        assert _can_be_reported(stage, truck.id, AWAY) is told, (link, ground)


async def test_the_check_does_not_wait_for_devices_that_cannot_learn_it(scenario: Scenario, tmp_path: Path) -> None:
    stage, ledger, _ = make_stage(scenario, tmp_path)
    truck = next(truck for truck in scenario.trucks.values() if truck.link == "http")
    device, mrn = stage.devices[truck.id], scenario.crossings[0].mrn
    ledger.missing = ("cn-gacc",)
    assert not _unheard(stage, AWAY)  # nobody waits
    device.authority = "cn-gacc"
    delivery = device.sign("escort.arrive", mrn, {})
    assert not _unheard(stage, AWAY)  # its gateway knows only that nobody answers
    device.authority = "kz-kgd"
    assert _unheard(stage, AWAY)
    delivery.put_off.append(TemporaryFailure("no answer", 1.0))
    assert _unheard(stage, AWAY)
    delivery.put_off.append(TemporaryFailure("waiting for cn-gacc", 1.0, ("cn-gacc",)))
    assert not _unheard(stage, AWAY)
    for each in stage.devices.values():
        each.close()
