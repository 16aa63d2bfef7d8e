"""Lane failures: dropped connections, stuck barriers and clocks that are set back."""

import json
import time
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from comity._api.bridge.lane.devices.parsing import ReaderConfig
from comity._api.bridge.lane.shell.pictures import PICTURES_MAX
from comity._api.client.exchange import Unreachable, error_of
from tests.support.contracts import corridor as c
from tests.support.harnesses.scripted_lane import (
    FAR_GATE,
    GATE,
    JPEG,
    PHOTO,
    PLATE,
    SEALS,
    VEHICLE,
    ScriptedLane,
    ScriptedLink,
    SubmitAnswer,
    ledger_at,
)
from tests.support.proofs.proving import Proven, signed

PASS = ReaderConfig("qr", "pass")


def pass_of(link: ScriptedLink, now_s: int) -> bytes:
    return signed(Proven(link.ledger.state.records).facts(at_s=now_s)).encode()


def refusals(folder: Path) -> list[str]:
    (path,) = folder.glob("*.refused")
    return [json.loads(line)["outcome"] for line in path.read_text().splitlines()]


def assign_steps(link: ScriptedLink, *steps: str) -> None:
    link.ledger.must("registry.assign_steps", "kz-kgd/registrar", GATE, {"steps": [*steps], "reason": "reassigned"})


def let_through(folder: Path) -> Path:
    return folder / "let-through.jsonl"


async def without_ledger(gate: ScriptedLane, link: ScriptedLink, crossing_pass: bytes = b"") -> None:
    """So long that the pass decides."""
    gate.now_ms = int(time.time()) * 1000 + 5_000
    gate.see((PASS, crossing_pass or pass_of(link, gate.now_ms // 1000 - 5)))
    link.away = True
    await gate.go(2)
    gate.now_ms += 6_000
    await gate.go(2)


async def test_a_stuck_barrier_is_retried_offline_for_the_same_vehicle(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    gate.barrier.stuck = True
    gate.see_all()
    await without_ledger(gate, link)
    rows = let_through(tmp_path).read_text()
    let_through(tmp_path).write_text(f"\ufeff{rows}\n")  # somebody has looked at it, and saved it
    gate.restart()
    await gate.go()
    gate.now_ms += 6_000
    gate.barrier.stuck = False
    await gate.go()
    assert (gate.barrier.opened, gate.device.waiting) == (1, 1)
    assert len(rows.splitlines()) == 1


async def test_an_offline_passage_that_the_ledger_later_refuses_raises_an_alert(tmp_path: Path) -> None:
    """A lane loses its right to offer while it has no connection: the truck is let through, and nobody would know."""
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    gate.see_all()
    await without_ledger(gate, link)
    assert gate.barrier.opened == 1
    assign_steps(link, "load")
    gate.now_ms += 20_000
    gate.lane.weighed(0)
    link.away = False
    await gate.go()
    rows = let_through(tmp_path)
    rows.write_text(f"\ufeff{rows.read_text()}\n")  # somebody has looked at it, and saved it
    gate.restart()
    await gate.go()
    assert gate.gone == [gate.gone[0]] * 2
    assert gate.gone[0] is not None
    assert (gate.gone[0].why, gate.gone[0].movement) == ("refused_later", c.MRN)
    assert f"vehicle {VEHICLE}" in gate.gone[0].there
    assign_steps(link, "offer")
    offer = {"seals": c.readings(), "mass_g": c.MASS, "photo_sha256": c.PHOTO}
    link.ledger.must("escort.offer", GATE, c.MRN, offer)
    gate.now_ms += 30_000
    await gate.go()
    assert gate.gone[2:] == [None]
    gate.now_ms += 30_000
    await gate.go()
    assert len(gate.gone) == 3


@pytest.mark.parametrize("pass_is", ["older", "newer"])
async def test_a_statement_signed_before_the_connection_dropped_is_not_signed_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, pass_is: str
) -> None:
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    submit = link.submit

    async def no_answer(raw: bytes, *, wait: str = "committed") -> SubmitAnswer:
        await submit(raw, wait=wait)
        raise Unreachable("the line broke")

    crossing_pass = pass_of(link, int(time.time()))
    with monkeypatch.context() as breaking:
        breaking.setattr(link, "submit", no_answer)
        gate.see_all()
        await gate.go(2)
    await without_ledger(gate, link, crossing_pass if pass_is == "older" else b"")
    assert (gate.barrier.opened, link.said, gate.device.waiting) == (1, ["offer"], 1)


async def test_a_repeated_plate_reading_causes_no_new_request(tmp_path: Path) -> None:
    """Cameras repeat the plate for as long as a vehicle stands there."""
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    assign_steps(link, "reach_border")
    gate.see_all()
    for _ in range(5):
        gate.see((PLATE, {"plate": VEHICLE}), (SEALS, {"tags": [c.SEAL]}))
        gate.now_ms += 5_000
        await gate.go(3)
    assert refusals(tmp_path) == ["side_not_allowed"]
    gate.now_ms += 60_000  # an officer may have put it right
    await gate.go(3)
    assert refusals(tmp_path) == ["side_not_allowed"] * 2


async def test_a_clock_that_is_set_back_delays_no_vehicle(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    gate.see((PLATE, {"plate": VEHICLE}), (SEALS, {"tags": [c.SEAL, c.ESEAL_ID]}), (PHOTO, JPEG))
    await gate.go()
    gate.now_ms -= 5 * 3_600_000  # a clock in local time is set right
    await gate.go()
    gate.now_ms += 91_000
    await gate.go()
    assert {row and row.why for row in gate.rows} == {"incomplete"}
    gate.lane.weighed(c.MASS)
    await gate.go()
    assert gate.barrier.opened == 1
    gate.lane.weighed(0)
    gate.now_ms -= 3_600_000
    await gate.go()
    gate.now_ms += 11_000
    gate.see((SEALS, {"tags": ["HS99999999"]}))
    assert gate.lane.core.state.waiting is not None
    assert gate.lane.core.state.waiting.seen.seals == {"HS99999999": "intact"}


async def test_a_difference_found_after_an_outage_becomes_a_dispute(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("offered"))
    gate = ScriptedLane(tmp_path, link, ("accept",), FAR_GATE)
    gate.see_all(c.MASS // 2)
    await without_ledger(gate, link)
    assert gate.barrier.opened == 1
    link.away = False
    await gate.go()
    assert (link.said, link.ledger.movement(c.MRN).state) == (["accept"], "disputed")


async def test_a_gate_without_a_seal_reader_lets_through_by_pass(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("started"))
    gate = ScriptedLane(tmp_path, link, ("reach_border",))
    gate.see((PLATE, {"plate": VEHICLE}))
    await without_ledger(gate, link)
    assert gate.barrier.opened == 1


async def test_a_movement_replanned_while_its_vehicle_waits_is_found(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    link = ScriptedLink(ledger_at("loaded"))
    gate = ScriptedLane(tmp_path, link, ("seal",))
    gate.see((PLATE, {"plate": VEHICLE}))
    gate.now_ms += 3_000
    await gate.go()
    passage: Any = gate.lane.core.state.waiting
    assert passage.movement == c.MRN
    anew = c.make_mrn(2)
    view = (await link.movement(c.MRN))["record"]
    link.ledger.must("escort.end", "kz-kgd/officer", c.MRN, {"result": "cancelled", "reason": "planned anew"})
    ended = (await link.movement(c.MRN))["record"]

    async def movement(mrn: str) -> dict[str, Any]:
        return {"record": {**view, "mrn": anew} if mrn == anew else ended}

    async def find(*_: str, **__: str) -> AsyncIterator[dict[str, Any]]:
        yield {"contract": "escort", "subject": anew, "state": "loaded"}

    monkeypatch.setattr(link, "movement", movement)
    monkeypatch.setattr(link, "find", find)
    await gate.go()
    assert passage.movement == anew


async def test_a_statement_that_the_gateway_defers_is_signed_once(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As for a gate whose key is suspended: it may ask, and nothing that it signs is taken."""

    async def not_yet(*_: object, **__: object) -> SubmitAnswer:
        raise error_of({"type": "urn:comity:problem:key-suspended", "status": 422, "detail": "the key is suspended"})

    gate = ScriptedLane(tmp_path, ScriptedLink(ledger_at("at_border")), ("offer",))
    monkeypatch.setattr(gate.link, "submit", not_yet)
    gate.see_all()
    await gate.go()
    gate.now_ms += 91_000
    await gate.go()
    assert gate.device.waits("escort.offer", c.MRN)
    assert gate.device.waiting == 2  # the other statement counts the call for an officer
    assert [row and (row.why, row.detail) for row in gate.rows] == [
        ("no_answer", "key_suspended: the key is suspended")
    ]


@pytest.mark.parametrize("stands_there", ["nobody", "its plate", "its mass", "another mass"])
async def test_after_a_power_cut_the_barrier_opens_only_once_the_vehicle_is_seen_again(
    tmp_path: Path, stands_there: str
) -> None:
    """What it had signed is final; people may have let vehicles through by hand meanwhile."""
    link = ScriptedLink(ledger_at("at_border"), final=False)
    gate = ScriptedLane(tmp_path, link, ("offer",))
    gate.see_all()
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["offer"], 0)
    link.final = True
    gate.now_ms += 300_000
    gate.restart(is_read_again=False)
    await gate.go()
    assert gate.barrier.opened == 0
    assert [row and row.missing for row in gate.rows] == [("vehicle",)]
    if stands_there == "its plate":
        gate.see((PLATE, {"plate": VEHICLE}))
    elif stands_there != "nobody":
        gate.lane.weighed(c.MASS if stands_there == "its mass" else c.MASS // 2)
    await gate.go()
    assert gate.barrier.opened == (stands_there == "its plate")


async def test_only_photos_referenced_by_a_statement_are_uploaded(tmp_path: Path) -> None:
    """Else a truck that waits fills the disk of its gate, and its room at the gateway."""
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    for number in range(60):
        gate.see((PLATE, {"plate": VEHICLE}), (PHOTO, JPEG + bytes([number])))
        await gate.go(1)
    assert (link.photos, len(list((tmp_path / "photos").iterdir()))) == ([], PICTURES_MAX)
    gate.restart()
    gate.see((SEALS, {"tags": [c.SEAL, c.ESEAL_ID]}))
    gate.lane.weighed(c.MASS)
    await gate.go()
    assert (link.said, link.photos) == (["offer"], [JPEG + bytes([59])])


async def test_a_photo_upload_failure_is_logged_once(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    async def not_kept(*_: object) -> bool:
        raise error_of({"type": "urn:comity:problem:attachments-not-kept", "status": 501, "detail": "it keeps none"})

    link = ScriptedLink(ledger_at("at_border"))
    monkeypatch.setattr(link, "put_attachment", not_kept)
    gate = ScriptedLane(tmp_path, link, ("offer",))
    gate.see_all()
    for _ in range(3):
        await gate.go()
        gate.now_ms += 11_000
    assert [each for each in gate.told if "photo" in each] == [
        "cannot upload photos yet: attachments_not_kept: it keeps none"
    ]


async def test_one_old_timeout_does_not_enable_offline_mode_hours_later(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("at_border"), away=True)
    gate = ScriptedLane(tmp_path, link, ("offer",))
    gate.see((PLATE, {"plate": "fleet/BKT-0009"}))
    await gate.go(1)
    gate.now_ms += 3_600_000  # it turned round, and nobody came since
    await gate.go(1)
    gate.see_all()
    gate.see((PASS, pass_of(link, gate.now_ms // 1000)))
    await gate.go(1)
    assert gate.barrier.opened == 0
    link.away = False
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["offer"], 1)


async def test_an_unexpected_response_raises_an_alert_and_does_not_stop_the_lane(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As from a gateway of another release, or a proxy that answers in its place."""

    async def movement(_: str) -> dict[str, Any]:
        return {"record": {"mrn": c.MRN}}

    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    with monkeypatch.context() as odd:
        odd.setattr(link, "movement", movement)
        gate.see_all()
        gate.now_ms += 91_000
        await gate.go()
    assert [row and (row.why, row.detail) for row in gate.rows] == [("no_answer", "KeyError: 'state'")]
    await gate.go()
    assert gate.barrier.opened == 1


async def test_a_trailer_plate_keeps_the_readings_in_a_lane_without_weighbridge(tmp_path: Path) -> None:
    """One camera reads the front, another the rear, again and again; seals and photo are told once."""
    link = ScriptedLink(ledger_at("loaded"))
    gate = ScriptedLane(tmp_path, link, ("seal",), seals_per_container=2)
    told_once = {1: (SEALS, {"tags": [c.SEAL, c.ESEAL_ID]}), 2: (PHOTO, JPEG)}
    for second in range(12):
        gate.see((PLATE, {"plate": "KZ/12ABC02" if second % 2 else VEHICLE}))
        gate.see(*([told_once[second]] if second in told_once else []))
        gate.now_ms += 1_000
        await gate.go(4)
    assert (link.steps, gate.barrier.opened) == (["seal"], 1)
