"""Tracking the vehicle in a lane: one vehicle's readings are never signed for another."""

from pathlib import Path
from typing import Any

import pytest

from comity._api.protocol.plates import plates_are_similar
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

READ = ((SEALS, {"tags": [c.SEAL, c.ESEAL_ID]}), (PHOTO, JPEG))
MINUTE_MS = 60_000


def truck_reports(link: ScriptedLink) -> None:
    link.ledger.must("escort.reach_border", "kz/truck/t-001", c.MRN)


@pytest.mark.parametrize("next_g", [None, c.MASS + 60_000, c.MASS])
async def test_a_vehicle_that_left_the_weighbridge_is_neither_signed_for_nor_let_through(
    tmp_path: Path, next_g: int | None
) -> None:
    link = ScriptedLink(ledger_at("started"))
    gate = ScriptedLane(tmp_path, link, ("reach_border", "offer"))
    gate.see_all()
    await gate.go()
    gate.now_ms += MINUTE_MS
    gate.lane.weighed(0)
    gate.now_ms += 10 * MINUTE_MS
    if next_g is not None:
        gate.lane.weighed(next_g)  # its plate is not read yet
    truck_reports(link)
    await gate.go()
    assert (link.steps, gate.barrier.opened) == (["reach_border"], 0)
    assert gate.told[0] == f"{VEHICLE} has left the weighbridge; the barrier was not opened for it by this bridge"
    gate.restart()
    await gate.go()
    assert (link.steps, gate.barrier.opened) == (["reach_border"], 0)
    # It comes back, and everything is read anew.
    gate.lane.weighed(0)
    gate.see((PLATE, {"plate": VEHICLE}), *READ)
    gate.lane.weighed(c.MASS + 20_000)
    await gate.go()
    offer = link.ledger.movement(c.MRN).offer
    assert offer is not None
    assert (offer.mass_g, gate.barrier.opened) == (c.MASS + 20_000, 1)


@pytest.mark.parametrize("how", ["restart", "line"])
async def test_the_vehicle_may_have_changed_while_the_weighbridge_was_disconnected(tmp_path: Path, how: str) -> None:
    link = ScriptedLink(ledger_at("started"))
    gate = ScriptedLane(tmp_path, link, ("reach_border", "offer"))
    gate.see_all()
    await gate.go()
    if how == "restart":
        gate.restart(is_read_again=False)
    else:
        gate.lane.unwatched()
    gate.lane.weighed(c.MASS + 2_000_000)
    truck_reports(link)
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["reach_border"], 0)


async def test_a_vehicle_may_wait_on_the_weighbridge_for_as_long_as_it_takes(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("started"), final=False)
    gate = ScriptedLane(tmp_path, link, ("reach_border", "offer"))
    gate.see_all()
    for _ in range(30):
        gate.now_ms += MINUTE_MS
        await gate.go(1)
    assert gate.barrier.opened == 0
    gate.restart()
    gate.lane.weighed(c.MASS)
    link.final = True
    await gate.go()
    assert (link.steps, gate.barrier.opened) == (["reach_border", "offer"], 1)


@pytest.mark.parametrize(("read_again", "opened"), [(False, 0), (True, 1)])
async def test_without_a_weighbridge_a_vehicle_is_present_while_its_plate_is_read(
    tmp_path: Path, read_again: bool, opened: int
) -> None:
    link = ScriptedLink(ledger_at("offered"))
    gate = ScriptedLane(tmp_path, link, ("arrive",), FAR_GATE)
    gate.see((PLATE, {"plate": VEHICLE}))
    for _ in range(3):
        gate.now_ms += 4 * MINUTE_MS
        await gate.go(1)
        if read_again:
            gate.see((PLATE, {"plate": VEHICLE}))
    assert gate.rows[-1] is None or read_again
    reading = {"seals": [{"id": each, "state": "intact"} for each in sorted((c.SEAL, c.ESEAL_ID))], "mass_g": c.MASS}
    link.ledger.must("escort.accept", FAR_GATE, c.MRN, reading)
    await gate.go()
    assert (len(link.steps), gate.barrier.opened) == (opened, opened)


@pytest.mark.parametrize("first", ["fleet/BKT-000I", "KZ/45AB02"])
@pytest.mark.parametrize("looked_up", [False, True])
async def test_a_plate_that_is_corrected_keeps_the_mass(tmp_path: Path, first: str, looked_up: bool) -> None:
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    gate.see((PLATE, {"plate": first}))
    gate.lane.weighed(c.MASS)
    if looked_up:
        await gate.go()
    gate.see((PLATE, {"plate": VEHICLE}), *READ)
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["offer"], 1)


@pytest.mark.parametrize("other", ["fleet/BKT-000I", "KZ/45AB02"])
async def test_a_second_plate_on_the_weighbridge_loses_no_readings(tmp_path: Path, other: str) -> None:
    """A camera reads the trailer, or reads worse than before."""
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    gate.see((PLATE, {"plate": VEHICLE}), *READ)
    gate.lane.weighed(8_000_000)  # its first axles
    gate.see((PLATE, {"plate": other}))
    gate.lane.weighed(c.MASS)
    gate.see((PLATE, {"plate": VEHICLE}))
    await gate.go()
    offer = link.ledger.movement(c.MRN).offer
    assert offer is not None
    assert (offer.mass_g, gate.barrier.opened) == (c.MASS, 1)


async def test_a_plate_read_before_the_weighbridge_is_empty_does_not_get_the_previous_mass(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    gate.see((PLATE, {"plate": "KZ/45AB02"}))
    gate.lane.weighed(c.MASS - 10_000)
    gate.see((PLATE, {"plate": VEHICLE}))
    gate.lane.weighed(0)
    gate.see(*READ)
    gate.lane.weighed(c.MASS)
    await gate.go()
    assert (link.said, gate.barrier.opened) == ([], 0)


async def test_a_barrier_beyond_the_weighbridge_opens_for_the_vehicle_that_drove_on(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("started"))
    gate = ScriptedLane(tmp_path, link, ("reach_border", "offer"), weighed_until_open=False)
    gate.lane.weighed(c.MASS)
    gate.lane.weighed(0)
    gate.see((PLATE, {"plate": VEHICLE}), *READ)
    await gate.go()
    gate.restart()
    gate.lane.weighed(c.MASS + 60_000)  # the next one, behind it
    gate.lane.weighed(0)
    truck_reports(link)
    await gate.go()
    offer = link.ledger.movement(c.MRN).offer
    assert offer is not None
    assert (offer.mass_g, gate.barrier.opened) == (c.MASS, 1)
    gate.see((PLATE, {"plate": "fleet/BKT-0009"}))
    passage = gate.lane.core.state.waiting
    assert passage is not None
    assert (passage.seen.vehicle, passage.seen.mass_g) == ("fleet/BKT-0009", c.MASS + 60_000)


async def test_a_vehicle_that_leaves_during_a_request_is_not_signed_for(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    asked = link.movement

    async def slowly(mrn: str) -> dict[str, Any]:
        gate.lane.weighed(0)
        return await asked(mrn)

    monkeypatch.setattr(link, "movement", slowly)
    gate.see_all()
    await gate.go()
    assert (link.said, gate.barrier.opened) == ([], 0)


@pytest.mark.parametrize("stuck", [False, True])
async def test_a_vehicle_that_leaves_while_the_barrier_opens_counts_as_let_through(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, stuck: bool
) -> None:
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    opens = gate.barrier.open

    async def slowly() -> None:
        gate.lane.weighed(0)
        await opens()

    monkeypatch.setattr(gate.barrier, "open", slowly)
    gate.barrier.stuck = stuck
    gate.see_all()
    await gate.go()
    gate.barrier.stuck = False
    await gate.go()
    assert gate.barrier.opened == (0 if stuck else 1)
    assert any("has left the weighbridge" in text for text in gate.told) is stuck


async def test_a_photo_that_cannot_be_stored_is_not_signed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def full(*_: object) -> None:
        raise OSError("no space left on device")

    gate = ScriptedLane(tmp_path, ScriptedLink(ledger_at("at_border")), ("offer",))
    gate.see((PLATE, {"plate": VEHICLE}), READ[0])
    gate.lane.weighed(c.MASS)
    with monkeypatch.context() as patched:
        patched.setattr("comity._api.bridge.lane.shell.pictures.replace_file", full)
        with pytest.raises(OSError, match="no space"):
            gate.see((PHOTO, JPEG))
    await gate.go()
    assert gate.link.said == []


def test_plates_that_a_camera_confuses_are_similar() -> None:
    assert plates_are_similar("fleet/BKT-000I", "fleet/BKT-0001")
    assert plates_are_similar("KZ/123ABC02", "KZ/I23A8CO2")
    assert not plates_are_similar("fleet/BKT-0002", "fleet/BKT-0001")
