"""The ledger records every reading, so the lane itself must respect the findings."""

from pathlib import Path

from comity._api.bridge.lane.devices.parsing import ReaderConfig
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import CN, KZ, WHY
from tests.support.harnesses.scripted_lane import (
    FAR_GATE,
    JPEG,
    PHOTO,
    PLATE,
    VEHICLE,
    ScriptedLane,
    ScriptedLink,
    ledger_at,
)
from tests.support.proofs.proving import Proven, signed

REAR = ReaderConfig("rear", "vehicle", "plate", "KZ", of_trailer=True)
LIGHT_G = c.MASS - 5_000_000
TARE_G = 15_000_000


def answer(link: ScriptedLink, officer: str, verdict: str) -> None:
    numbers = [each.number for each in link.ledger.movement(c.MRN).timeline.open_findings()]
    assert (
        link.ledger.send("escort.answer", officer, c.MRN, {"findings": numbers, "verdict": verdict, **WHY}).fact
        == "accepted"
    )


async def test_a_finding_keeps_the_barrier_shut_until_an_officer_answers(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    gate.see_all(LIGHT_G)
    await gate.go()
    gate.now_ms += 91_000
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["offer"], 0)
    assert (gate.rows[-1].why, gate.rows[-1].detail) == ("finding", "mass")
    answer(link, KZ, "confirmed")
    await gate.go()
    assert (link.said, gate.barrier.opened, gate.rows[-1]) == (["offer", "read"], 1, None)


async def test_an_older_pass_does_not_open_for_a_blocked_truck_during_an_outage(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    now_s = link.ledger.now_ms // 1000
    gate.now_ms = now_s * 1000
    crossing_pass = signed(Proven(link.ledger.state.records).facts(at_s=now_s)).encode()
    gate.see_all(LIGHT_G)
    await gate.go()
    gate.lane.weighed(0)  # it drives round, and the lane loses power and its line
    link.away = True
    gate.restart()
    gate.see_all(LIGHT_G)
    gate.see((ReaderConfig("qr", "pass"), crossing_pass))
    for _ in range(2):
        await gate.go()
        gate.now_ms += 91_000
    assert (gate.barrier.opened, gate.rows[-1].why) == (0, "finding")


async def test_an_overloaded_truck_does_not_leave_the_loading_lane(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("planned"))
    gate = ScriptedLane(tmp_path, link, ("load",))
    containers = list(link.ledger.movement(c.MRN).plan.containers)
    gate.see((PLATE, {"plate": VEHICLE}), (ReaderConfig("ocr", "containers", "boxes"), {"boxes": containers}))
    gate.lane.weighed(c.MASS * 2, TARE_G)
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["load"], 0)
    assert [each.kind for each in link.ledger.movement(c.MRN).timeline.open_findings()] == ["excess"]


async def test_a_border_lane_stays_shut_for_a_truck_held_after_its_report(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("started"), final=False)
    gate = ScriptedLane(tmp_path, link, ("reach_border",))
    gate.see((PLATE, {"plate": VEHICLE}), (PHOTO, JPEG))
    await gate.go()
    link.ledger.send("escort.read", KZ, c.MRN, {"found": ["a cut tarpaulin"]})
    link.final = True
    await gate.go()
    assert (link.said, gate.barrier.opened) == (["read", "reach_border"], 0)


async def test_a_reading_that_an_officer_has_dismissed_opens_no_second_finding(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("offered"))
    gate = ScriptedLane(tmp_path, link, ("accept",), FAR_GATE)
    gate.see_all(LIGHT_G)
    await gate.go()

    answer(link, CN, "misread")
    await gate.go()

    view = (await link.movement(c.MRN))["record"]
    assert [each["verdict"] for each in view["finding_details"]] == ["misread"]
    assert view["goods_g"] == c.MASS
    assert gate.barrier.opened == 1


async def test_tare_and_trailer_are_signed_after_a_restart(tmp_path: Path) -> None:
    link = ScriptedLink(ledger_at("at_border"))
    gate = ScriptedLane(tmp_path, link, ("offer",))
    gate.see_all()
    gate.see((REAR, {"plate": "12ABC02"}))
    gate.lane.weighed(c.MASS, 1000)

    gate.restart()
    await gate.go_on_reading()

    assert link.said == ["offer"]
    last = link.ledger.movement(c.MRN).timeline.readings[-1]
    assert (last.mass_g, last.tare_g, last.trailer) == (c.MASS, 1000, "KZ/12ABC02")
