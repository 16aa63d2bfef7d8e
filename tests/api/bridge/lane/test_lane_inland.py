"""Inland lanes: loading and sealing at departure, and arrival at the destination."""

from pathlib import Path

import pytest

from comity._api.bridge.lane.core.decisions import SEALS_SETTLE_S
from comity._api.bridge.lane.devices.parsing import ReaderConfig
from tests.support.contracts import corridor as c
from tests.support.harnesses.scripted_lane import (
    FAR_GATE,
    JPEG,
    PHOTO,
    PLATE,
    SEALS,
    VEHICLE,
    ScriptedLane,
    ScriptedLink,
    ledger_at,
)

INLAND_GATE = "cn/terminal/tacheng"
BOXES = ReaderConfig("containers", "containers", "numbers")
TARE_G = 15_000_000
GROSS_G = c.MASS + TARE_G


async def settle(gate: ScriptedLane) -> None:
    """Nothing new is read for a while."""
    await gate.go()
    gate.now_ms += int(SEALS_SETTLE_S * 1000)
    await gate.go()


async def test_a_vehicle_is_loaded_and_sealed_in_one_lane(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("planned"), final=False)
    gate = ScriptedLane(tmp_path, link, ("load", "seal"), seals_per_container=2)
    gate.see((PLATE, {"plate": VEHICLE}), (PHOTO, JPEG), (BOXES, {"numbers": [c.BOX]}))
    await settle(gate)
    assert link.said == []
    gate.lane.weighed(GROSS_G, TARE_G)
    await settle(gate)
    assert link.said == ["load"]
    # One reader tells each seal by itself.
    gate.see((SEALS, {"tags": [c.SEAL]}))
    await gate.go()
    gate.see((SEALS, {"tags": [c.ESEAL_ID]}))
    await settle(gate)
    movement = link.ledger.movement(c.MRN)
    assert (link.said, movement.state, movement.loaded_mass_g) == (["load", "seal"], "sealed", GROSS_G)
    assert movement.seals_in_force() == (c.SEAL, c.ESEAL_ID)
    assert gate.barrier.opened == 0
    link.final = True
    await gate.go()
    assert (gate.barrier.opened, link.photos, gate.rows) == (1, [JPEG], [])


async def test_an_open_seal_is_not_recorded_as_applied(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("loaded"))
    gate = ScriptedLane(tmp_path, link, ("seal",), seals_per_container=2)
    broken = {"id": c.ESEAL_ID, "state": "broken"}
    gate.see((PLATE, {"plate": VEHICLE}), (PHOTO, JPEG), (SEALS, {"tags": [c.SEAL, broken]}))
    gate.now_ms += 91_000
    await gate.go()
    assert (link.steps, gate.barrier.opened) == ([], 0)
    assert gate.rows[-1] is not None
    assert (gate.rows[-1].why, gate.rows[-1].detail) == ("finding", "seal_count")
    gate.see((SEALS, {"tags": [c.ESEAL_ID]}))  # closed again
    await settle(gate)
    assert (link.steps, gate.barrier.opened) == (["seal"], 1)


async def test_a_load_that_differs_from_the_plan_gets_a_finding(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("planned"))
    gate = ScriptedLane(tmp_path, link, ("load",))
    gate.see((PLATE, {"plate": VEHICLE}), (BOXES, {"numbers": [c.BOX, c.make_container(2)]}))
    gate.lane.weighed(GROSS_G, TARE_G)
    gate.now_ms += 91_000
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["load"], 0)
    assert gate.rows[-1] is not None
    assert (gate.rows[-1].why, gate.rows[-1].detail) == ("finding", "container_unknown")


@pytest.mark.parametrize("late", [False, True])
async def test_a_vehicle_arrives_however_late(tmp_path: Path, late: bool) -> None:
    link = ScriptedLink(ledger_at("handed_over"))
    if late:
        link.ledger.pass_time(c.plan()["limit_to_destination_s"] + 1)
        assert link.ledger.movement(c.MRN).state == "overdue"
    gate = ScriptedLane(tmp_path, link, ("arrive",), FAR_GATE)
    gate.see((PLATE, {"plate": VEHICLE}))
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["read", "arrive"], 1)
    assert link.ledger.movement(c.MRN).state == "arrived"


@pytest.mark.parametrize("late", [False, True])
async def test_a_new_gate_also_accepts_an_overdue_vehicle(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, late: bool
) -> None:
    monkeypatch.setitem(c.KEYS, INLAND_GATE, c.key_of(INLAND_GATE))
    link = ScriptedLink(ledger_at("handed_over"))
    enrolment = {"key": c.KEYS[INLAND_GATE].cose_key, "roles": ["terminal"]}
    link.ledger.must("registry.enrol", "cn-gacc/registrar", INLAND_GATE, enrolment)
    if late:
        link.ledger.pass_time(c.plan()["limit_to_destination_s"] + 1)
        assert link.ledger.movement(c.MRN).state == "overdue"
    gate = ScriptedLane(tmp_path, link, ("arrive",), INLAND_GATE)
    gate.see((PLATE, {"plate": VEHICLE}))
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["read", "arrive"], 1)


async def test_a_vehicle_overdue_before_the_border_cannot_arrive(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("started"))
    link.ledger.pass_time(c.plan()["limit_to_border_s"] + 1)
    gate = ScriptedLane(tmp_path, link, ("arrive",))
    gate.see((PLATE, {"plate": VEHICLE}))
    gate.now_ms += 91_000
    await gate.go()
    assert (link.said, gate.barrier.opened) == ([], 0)
    assert gate.rows[-1] is not None
    assert (gate.rows[-1].why, gate.rows[-1].detail) == ("no_movement", VEHICLE)


@pytest.mark.parametrize("kills", range(1, 5))
async def test_a_loading_lane_killed_at_any_step_signs_no_step_twice(tmp_path: Path, kills: int) -> None:
    link = ScriptedLink(ledger_at("planned"))
    gate = ScriptedLane(tmp_path, link, ("load", "seal"))
    gate.see((PLATE, {"plate": VEHICLE}), (BOXES, {"numbers": [c.BOX]}), (SEALS, {"tags": [c.SEAL]}), (PHOTO, JPEG))
    gate.lane.weighed(GROSS_G, TARE_G)
    for _ in range(kills):
        gate.restart()
        await gate.lane.step()
        gate.now_ms += int(SEALS_SETTLE_S * 1000)
        await gate.lane.step()
    await settle(gate)
    assert (link.steps, gate.barrier.opened) == (["load", "seal"], 1)
