"""What a stopped truck is told, and what an officer's order does. Masses are in tonnes."""

import asyncio
import itertools
import json
from dataclasses import replace

import pytest

from comity._api.bridge.alerts import HALT_REASONS
from comity._api.bridge.drivers.command_errors import BarrierFailed
from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane.core.instruction import BACK_OUT, Instruction, Situation, instruction_for
from comity._api.bridge.lane.shell.dispatch import publish_instructions
from comity._api.bridge.lane.shell.stops import Stops
from comity._contracts.queries.figures.crossings import traffic_of, traffic_report
from tests.border_day.round_trips import play
from tests.border_day.side_exits import SideExits
from tests.support.harnesses.lane_on_contracts import EXIT, LaneOnContracts
from tests.support.harnesses.memory_post import KZ, KZ_SYSTEM, grams
from tests.support.lanes.single_trucks import PLATE, TRAILER, drives_in
from tests.support.lanes.stopped_truck import BAY, MISREAD, Scene
from tests.support.waiting import wait_until


async def stuck():
    raise BarrierFailed("it is stuck")


def test_only_an_open_barrier_means_go_and_only_a_side_exit_means_aside():
    flags = (False, True)
    for values in itertools.product(flags, ("", *HALT_REASONS), (0, 999), flags, flags, (None, BAY), (0, 10)):
        now = Situation(*values)
        action = instruction_for(now).action
        assert (action == "go") == now.is_barrier_open
        assert action != ("back_out" if now.side_exit else "aside")
        if not now.is_ordered_out and (now.is_held or now.trucks_aside or not now.stopped_s or not now.side_exit):
            assert action in ("go", "wait")
        for sent in (BACK_OUT, Instruction("aside", "A")):
            later = instruction_for(replace(now, sent=sent, has_left=True, is_recalled=True))
            assert (later.action == "return") != now.is_held


async def test_a_truck_goes_aside_lets_the_next_pass_and_returns_once_answered_even_after_a_restart(tmp_path):
    lane = Scene(tmp_path)
    await lane.go_aside()
    assert (lane.side_exit.opened, lane.barrier.opened, lane.lane.leaving) == (1, 0, "")
    assert lane.lane.director.sign().action == "wait"
    assert await drives_in(lane, lane.other_trip())
    lane.leave()
    lane.start()
    assert await lane.after(300) == ["aside"]
    assert (lane.trucks()[0].vehicle, lane.trucks()[0].place) == (PLATE, "Bay A")
    lane.ledger.answer(KZ, lane.mrn, "misread")
    assert await lane.after(3) == ["return"]
    lane.arrive()
    assert await lane.after(6) == ["go"]
    lane.leave()
    assert await lane.after(1000) == []
    assert lane.ledger.open(lane.mrn) == []
    report = traffic_report(traffic_of([lane.ledger.movement(lane.mrn)]), 0, 10**6)
    assert (report["trucks"], report["blocked"]) == (0, [{"lane": lane.who, "stops": 1, "median_s": 38, "worst_s": 38}])


async def test_a_cleared_truck_that_is_sent_aside_keeps_its_clearance_and_a_copy_of_it_gets_none(tmp_path):
    lane = Scene(tmp_path)
    working, lane.barrier.open = lane.barrier.open, stuck
    lane.arrive()
    assert await lane.after(60) == ["wait"]  # the next truck would fare no better
    assert await lane.order("aside") == "done"
    lane.barrier.open = working
    assert await drives_in(lane, lane.other_trip())
    await lane.after(300)
    assert await drives_in(lane, lane.mrn)
    assert lane.ledger.view(lane.mrn)["finding_details"] == []
    assert not await drives_in(lane, lane.mrn)
    assert [(each.why, each.movement, each.vehicle) for each in lane.trucks()] == [("already_passed", "", "")]


async def test_a_truck_that_does_not_come_back_reaches_the_queue_until_it_passes_another_lane(tmp_path):
    lane = Scene(tmp_path)
    await lane.go_aside()
    lane.ledger.answer(KZ, lane.mrn, "misread")
    await lane.after(800)
    assert lane.alerts_beside == {}
    await lane.after(100)
    assert [*lane.alerts_beside.values()] == ["not_returned"]
    assert await drives_in(LaneOnContracts(lane.ledger, tmp_path, EXIT, "second"), lane.mrn)
    assert (await lane.after(3), [*lane.alerts_beside.values()]) == ([], [None])


@pytest.mark.parametrize("has_moved", [False, True])
async def test_a_truck_that_ignores_the_sign_passes_where_it_stands_only_if_it_has_not_moved(tmp_path, has_moved):
    lane = Scene(tmp_path)
    lane.arrive(MISREAD)
    for seconds in (6, 24, 90):
        await lane.after(seconds)
    assert [*lane.alerts_beside.values()] == ["not_left"]
    lane.lane.weighed(grams(20 if has_moved else 45))
    lane.ledger.answer(KZ, lane.mrn, "misread")
    await lane.after(3)
    assert await lane.after(1) == ["aside" if has_moved else "wait"]
    lane.see(plate=[PLATE])
    assert await lane.after(6) == ["aside" if has_moved else "go"]


async def test_a_stray_plate_costs_one_truck_a_detour_and_not_each_that_follows(tmp_path):
    lane = Scene(tmp_path)
    other = lane.other_trip()
    lane.see(plate=["KZ/123XYZ02"])
    lane.arrive()
    assert await lane.after(30) == ["aside"]
    lane.see(plate=[PLATE])  # the camera repeats it as it drives off
    lane.leave()
    await lane.after(1)
    lane.start()
    assert [(each.in_lane, each.vehicle, each.read.other_plates) for each in lane.trucks()] == [(False, "", [PLATE])]
    assert await drives_in(lane, other)
    assert await lane.order("recall", lane.trucks()[1]) == "done"
    assert len(await lane.after(0)) == 2
    assert await drives_in(lane, lane.mrn)
    assert lane.lane.core.state.aside == []


@pytest.mark.parametrize("plate", [PLATE, "KZ/070XYZ17", ""])
async def test_a_load_that_falls_and_rises_without_its_plate_is_signed_for_nobody(tmp_path, plate):
    lane = Scene(tmp_path, settle_s=4)
    lane.arrive()
    for tonnes in (6, 45):
        lane.lane.weighed(grams(tonnes))
        lane.see(plate=plate and [plate])
    await lane.after(6)
    assert bool(lane.link.said) == bool(lane.barrier.opened) == (plate == PLATE)


@pytest.mark.parametrize("gap", ["restart", "empty scale"])
async def test_after_a_gap_the_barrier_opens_only_when_the_truck_is_read_again(tmp_path, gap):
    lane = Scene(tmp_path, side_exit=None)
    if gap == "restart":
        lane.arrive(MISREAD)
        await lane.after(6)
        lane.ledger.answer(KZ, lane.mrn, "misread")
        lane.start()
    else:
        lane.leave()
        lane.enter(0, plate=[PLATE], trailer=[TRAILER], seals=[*lane.ledger.movement(lane.mrn).seals_in_force()])
        await lane.after(35)
    lane.lane.weighed(grams(45))
    assert await lane.after(6) == ["wait"]
    lane.see(plate=[PLATE])
    assert await lane.after(1) == ["go"]


async def test_an_order_is_for_the_visit_that_was_shown(tmp_path):
    lane = Scene(tmp_path)
    lane.arrive(MISREAD)
    await lane.after(6)
    (shown,) = lane.trucks()
    lane.leave()
    lane.mrn = lane.other_trip()
    lane.enter(grams(45), plate=["KZ/555QQQ05"])
    assert [await lane.order(each, shown) for each in ("hold", "aside", "read_again")] == ["gone"] * 3
    assert (lane.side_exit.opened, lane.trucks()[0].held) == (0, False)


async def test_a_hold_outlasts_the_visit_and_the_console_lifts_only_its_own(tmp_path):
    lane = Scene(tmp_path)
    lane.arrive(MISREAD)
    await lane.after(6)
    assert await lane.order("hold") == "done"
    lane.ledger.answer(KZ, lane.mrn, "misread")
    lane.start()
    assert not await drives_in(lane, lane.mrn)
    Stops(lane.folder).add(PLATE, "by telephone")
    assert (await lane.order("release"), await lane.after(60)) == ("not_now", ["wait"])
    Stops(lane.folder).lift(PLATE)
    assert await lane.after(1) == ["go"]
    assert (await lane.order("aside"), await lane.order("hold"), await lane.after(0)) == ("gone", "done", ["wait"])


async def test_reading_again_forgets_no_broken_seal(tmp_path):
    lane = Scene(tmp_path)
    lane.arrive()
    lane.hear(
        "seals", seals=[{"id": each, "state": "broken"} for each in lane.ledger.movement(lane.mrn).seals_in_force()]
    )
    await lane.after(25)
    assert await lane.order("read_again") == "done"
    assert lane.lane.reread.is_set()
    lane.arrive()
    assert (await lane.after(25), lane.ledger.open(lane.mrn)) == (["wait"], ["seal_broken"])


@pytest.mark.parametrize("side_exit", [None, BAY], ids=["missing", "broken"])
async def test_without_a_side_exit_a_truck_waits_until_an_officer_has_it_back_out(tmp_path, side_exit):
    lane = Scene(tmp_path, side_exit=side_exit)
    if side_exit:
        lane.side_exit.open = stuck
    lane.arrive(MISREAD)
    assert await lane.after(600) == ["wait"]
    assert (await lane.order("aside"), await lane.after(1)) == ("done", ["back_out"])
    lane.leave()
    assert (await lane.after(20), lane.barrier.opened) == (["wait"], 0)


async def test_a_truck_that_an_officer_has_yet_to_start_returns_when_it_is_started(tmp_path):
    lane = Scene(tmp_path, "sealed")
    await lane.go_aside(PLATE)
    assert (await lane.after(200), lane.trucks()[0].vehicle) == (["aside"], PLATE)
    lane.ledger.do("start", KZ_SYSTEM, lane.mrn)
    assert await lane.after(3) == ["return"]


async def test_instructions_reach_the_dispatch_system_in_an_outage_and_give_no_reason(tmp_path):
    lane, heard = Scene(tmp_path), []
    lane.ledger.is_down = True
    lane.arrive()
    assert [await lane.after(each) for each in (0, 6, 30)][-1] == ["aside"]
    publishing = asyncio.create_task(
        publish_instructions(lane.lane, "post", lambda *each: heard.append(each), DeviceHealth())
    )
    await asyncio.to_thread(wait_until, lambda: heard, "an instruction")
    publishing.cancel()
    told = {
        "lane": "1",
        "visit": lane.trucks()[0].visit,
        "vehicle": PLATE,
        "movement": "",
        "action": "aside",
        "place": "Bay A",
    }
    assert (heard[0][0], json.loads(heard[0][1])) == (f"post/{PLATE}", told | {"expires_ms": lane.ledger.now_ms + 5000})
    lane.leave()
    lane.ledger.is_down = False
    assert await lane.after(20) == ["return"]


@pytest.mark.parametrize(("honest", "more"), [(6, {"noise": 8, "share": 40}), (898, {})])
def test_no_exception_blocks_a_lane_with_a_side_exit_for_more_than_a_minute(honest, more):
    day = play(honest, 2, day=SideExits, **more)
    assert day.wrongs == []
    assert 30 < max(each["worst_s"] for each in day.on_record()) <= max(day.blockages)[0] <= 60
