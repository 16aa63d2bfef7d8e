"""Which truck an answer or a hold concerns. Masses are in tonnes."""

import asyncio
from unittest import mock

import pytest

from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane.core.events import SideHolds
from comity._api.bridge.lane.core.state import Hold
from comity._api.bridge.lane.shell.status import StatusReporter, report_to_all
from comity._api.bridge.lane.shell.stops import Stops
from comity._api.client.exchange import Unreachable, error_of
from comity._api.protocol.lanes import READING
from tests.support.harnesses.lane_on_contracts import ENTRY, EXIT, LaneOnContracts, LanePost
from tests.support.harnesses.memory_post import KZ, grams
from tests.support.lanes.single_trucks import (
    BEHIND,
    NEAR,
    PLATE,
    TRAILER,
    after,
    close_alarm,
    drives_in,
    empty,
    opens,
    trip,
)
from tests.support.lanes.stopped_truck import Scene

MISREAD = "KZ/778A8C18"
NAMED = {"plate": PLATE}


@pytest.fixture
def lane(tmp_path):
    return LaneOnContracts(LanePost(), tmp_path, EXIT, required=("portal",))


@pytest.mark.parametrize("seen", [PLATE, MISREAD])
@pytest.mark.parametrize("named", [MISREAD, NEAR, TRAILER])
async def test_an_alarm_with_a_misread_plate_stops_the_truck(lane, seen, named):
    mrn = trip(lane.ledger, "started")
    lane.hear("portal", answer="alarm", plate=named)
    lane.hear("portal", answer="yes", plate=PLATE)
    assert (await drives_in(lane, mrn, plate=[seen]), lane.ledger.open(mrn)) == (False, ["reported"])


@pytest.mark.parametrize("named", [NAMED, {}])
async def test_only_a_later_stand_in_overrules_the_no_of_a_system_that_need_not_say_yes(tmp_path, named):
    lane = LaneOnContracts(LanePost(), tmp_path, EXIT)
    mrn = trip(lane.ledger, "started")
    stand_in = {"lane": lane.who, "stands_in_for": ["portal"]}
    lane.ledger.do("read", KZ, mrn, stand_in)
    lane.ledger.now_ms += 1000
    lane.enter(grams(45), plate=[PLATE], trailer=[TRAILER], seals=[*lane.ledger.movement(mrn).seals_in_force()])
    lane.hear("portal", answer="no", **named)
    assert not await opens(lane)
    assert lane.why() == "objection portal: no"

    lane.ledger.do("read", KZ, mrn, stand_in)
    lane.ledger.now_ms += 5000
    lane.hear("portal", answer="no", **named)
    assert not await opens(lane)

    lane.ledger.do("read", KZ, mrn, stand_in)

    assert await opens(lane)


@pytest.mark.parametrize("answer", ["alarm", "no"])
async def test_bad_news_of_a_truck_with_a_near_plate_stops_only_that_one(lane, answer):
    mrn = empty(lane.ledger, PLATE)
    other = empty(lane.ledger, NEAR)
    lane.hear("portal", answer="yes", plate=PLATE)
    lane.hear("portal", answer=answer, plate=NEAR)
    if answer == "alarm":
        await close_alarm(lane)
    assert await drives_in(lane, mrn, 15)
    assert not await drives_in(lane, other, 15)


@pytest.mark.parametrize("is_follower_read", [False, True])
@pytest.mark.parametrize(("answer", "found"), [("alarm", ["reported"]), ("yes", [])])
async def test_between_two_trucks_an_alarm_is_for_both_and_a_yes_for_neither(lane, is_follower_read, answer, found):
    first, second = (empty(lane.ledger, plate) for plate in (PLATE, BEHIND))
    lane.hear("portal", answer="yes", plate=PLATE)
    assert await drives_in(lane, first, 15)
    lane.see(plate=[BEHIND] * is_follower_read)
    lane.hear("portal", answer=answer)
    assert not await drives_in(lane, second, 15)
    assert lane.ledger.open(first) == lane.ledger.open(second) == found


@pytest.mark.parametrize("earlier", [{}, NAMED])
@pytest.mark.parametrize("later", [{}, NAMED])
@pytest.mark.parametrize("answers", [("no", "yes"), ("yes", "no")])
async def test_the_latest_answer_counts_however_long_the_truck_waits(lane, earlier, later, answers):
    empty(lane.ledger, PLATE)
    lane.enter(grams(15), plate=[PLATE])
    lane.hear("portal", answer=answers[0], **earlier)
    lane.hear("portal", answer=answers[1], **later)
    named_no_stands = earlier and not later
    assert await after(lane, 3600) == (answers[1] == "yes" and not named_no_stands)


@pytest.mark.parametrize("is_renewed", [False, True])
async def test_a_yes_lasts_30_minutes_from_its_renewal(lane, is_renewed):
    mrn = empty(lane.ledger, PLATE)
    lane.hear("portal", answer="yes", plate=PLATE)
    await after(lane, 29 * 60)
    lane.hear("portal", answer="yes", plate=PLATE if is_renewed else BEHIND)
    await after(lane, 120)
    assert await drives_in(lane, mrn, 15) == is_renewed


async def test_a_yes_that_comes_as_the_truck_pulls_aside_recalls_it(tmp_path):
    lane = Scene(tmp_path, required=("guard",))
    lane.arrive()
    assert await lane.after(30) == ["aside"]
    lane.hear("guard", answer="yes", plate=PLATE)
    lane.leave()
    assert await lane.after(5) == ["return"]


@pytest.mark.parametrize("alarm", [NAMED, {}, {"stored": True}])
async def test_an_alarm_of_no_movement_reaches_the_queue_also_after_a_restart(lane, alarm):
    lane.hear("portal", answer="alarm", **alarm)
    lane.start()
    await after(lane, 60)
    assert [*lane.alerts_beside.values()] == ["alarm"]


async def test_an_alarm_for_an_empty_truck_whose_movement_has_just_closed_is_not_lost(tmp_path):
    p = LanePost()
    mrn = empty(p, PLATE)
    for signs in (EXIT, ENTRY):
        lane = LaneOnContracts(p, tmp_path, signs)
        assert await drives_in(lane, mrn, 15)
    lane.hear("portal", answer="alarm", plate=PLATE)
    assert lane.lane.director.sign().action == "wait"
    lane.leave()
    await after(lane, 5)
    assert [*lane.alerts_beside.values()] == ["alarm"]


async def test_an_alarm_does_not_wait_for_an_upload(lane):
    mrn = empty(lane.ledger, PLATE)
    lane.lane._pictures.send = lambda _: asyncio.Event().wait()
    await after(lane, 1)
    lane.hear("portal", answer="alarm", plate=PLATE)
    await after(lane, 1)
    assert lane.ledger.open(mrn) == ["reported"]


async def test_the_hold_of_a_misread_truck_follows_it(tmp_path):
    lane = Scene(tmp_path, "planned")
    mrn = empty(lane.ledger, BEHIND)
    lane.enter(grams(15), plate=["KZ/123XY202"])
    await lane.after(12)
    assert [await lane.order("hold"), await lane.order("aside")] == ["done", "done"]
    assert not await drives_in(lane, mrn, 15)
    assert await lane.order("release") == "done"
    assert await opens(lane)


@pytest.mark.parametrize("by", ["gateway", "command"])
async def test_a_hold_outlasts_a_restart_and_a_gateway_that_has_forgotten_it(tmp_path, by):
    lane = Scene(tmp_path)
    lane.lane.apply(SideHolds({"h": Hold((lane.mrn,), KZ)}, ()))
    lane.start()
    lane.lane.apply(SideHolds({}, ()))
    assert not await drives_in(lane, lane.mrn)
    if by == "gateway":
        lane.lane.apply(SideHolds({}, ["h"]))
    else:
        Stops(lane.folder).lift_hold("h")
    assert await opens(lane)


async def test_releasing_a_truck_with_a_near_plate_keeps_the_hold_of_the_other(tmp_path):
    lane = Scene(tmp_path)
    lane.lane.apply(SideHolds({"h": Hold((READING + NEAR,), KZ)}, ()))
    assert (await drives_in(lane, lane.mrn), lane.trucks()[0].holds) == (False, [])
    assert (await lane.order("release"), await opens(lane)) == ("done", True)
    assert not await drives_in(lane, empty(lane.ledger, NEAR), 15)


async def test_neither_a_busy_gateway_nor_an_older_release_frees_a_held_truck(tmp_path):
    lane = Scene(tmp_path)
    lane.arrive()
    release = {"id": "1", "order": "release", "visit": lane.trucks()[0].visit, "movement": "", "by": KZ}
    answer = {"orders": [release], "wanted_photos": [], "holds": [{"id": "h", "names": [lane.mrn], "by": KZ}]}
    busy = error_of({"type": "urn:comity:problem:overloaded", "status": 429})
    lane.link._report_lane = mock.AsyncMock(side_effect=[busy, answer, answer])
    assert (await opens(lane), lane.alert.why) == (False, "stopped")


async def test_a_look_alike_does_not_take_a_trucks_place_during_a_restart(tmp_path):
    lane = Scene(tmp_path)
    lane.arrive()
    lane.start()
    lane.enter(grams(45), plate=[MISREAD])
    assert (await opens(lane), lane.link.said) == (False, [])
    lane.see(trailer=[TRAILER])
    assert await opens(lane)


async def test_an_alarm_with_a_partial_plate_is_shown_in_a_long_outage_and_signed_after_it(lane):
    mrn = empty(lane.ledger, "CN/新G12345")
    lane.cameras = "latin"
    lane.ledger.is_down = True
    lane.hear("portal", answer="alarm", plate="CN/新G12345")
    await after(lane, 4 * 86_400)
    assert [*lane.alerts_beside.values()] == ["alarm"]
    lane.ledger.is_down = False
    await after(lane, 1)
    assert "reported" in lane.ledger.open(mrn)


async def test_a_broken_seal_takes_back_the_go(tmp_path):
    lane = Scene(tmp_path)
    assert await drives_in(lane, lane.mrn)
    lane.see(seals=[{"id": seal, "state": "broken"} for seal in lane.ledger.movement(lane.mrn).seals_in_force()])
    assert (await lane.after(1), lane.alert.why) == (["wait"], "finding")


async def test_a_late_no_takes_back_a_yes(lane):
    lane.hear("portal", answer="yes", plate=PLATE)
    lane.hear("portal", answer="no", plate=PLATE, stored=True)
    assert not await drives_in(lane, empty(lane.ledger, PLATE), 15)


@pytest.mark.parametrize("named", ["CN/新G14??6", "?G14796", "新G14790", "新G147"])
async def test_an_alarm_that_nearly_names_a_truck_stops_it_at_every_lane(lane, tmp_path, named):
    mrn = empty(lane.ledger, "CN/新G14796")
    lane.hear("portal", answer="alarm", plate=named)
    await after(lane, 1)
    assert (
        await drives_in(LaneOnContracts(lane.ledger, tmp_path, EXIT, "second"), mrn, 15),
        lane.ledger.open(mrn),
    ) == (
        False,
        ["reported"],
    )


@pytest.mark.parametrize("is_under_way", [False, True])
async def test_an_alarm_that_fits_no_movement_stops_the_truck_in_the_lane(lane, is_under_way):
    for plate in (PLATE, BEHIND)[: 1 + is_under_way]:
        empty(lane.ledger, plate)
    lane.enter(grams(15), plate=[PLATE])
    lane.hear("portal", answer="alarm", plate=BEHIND)
    lane.hear("portal", answer="yes", plate=PLATE)
    assert not await opens(lane)
    await close_alarm(lane)
    assert await opens(lane) == is_under_way


async def test_a_new_movement_does_not_free_a_held_truck(tmp_path):
    lane = Scene(tmp_path, required=("portal",))
    lane.arrive()
    await lane.after(6)
    assert await lane.order("hold") == "done"
    lane.ledger.on(lane.mrn, "discharged")
    assert (await drives_in(lane, empty(lane.ledger, PLATE), 15), lane.alert.why) == (False, "stopped")


@pytest.mark.parametrize("first_is_down", [False, True])
async def test_a_lane_asks_every_gateway_for_holds_and_one_lifting_is_enough(tmp_path, first_is_down):
    lane = Scene(tmp_path)
    empty_answer = {"orders": [], "wanted_photos": []}
    first = mock.AsyncMock(return_value=empty_answer, side_effect=Unreachable("down") if first_is_down else None)
    second = mock.AsyncMock(return_value=empty_answer | {"holds": [{"id": "h", "names": [lane.mrn], "by": KZ}]})
    links = [mock.Mock(_report_lane=report) for report in (first, second)]
    report_to_all(lane.lane, [StatusReporter(lane.lane, link, DeviceHealth(), [], id) for link in links])
    assert (await drives_in(lane, lane.mrn), lane.alert.why) == (False, "stopped")
    first.configure_mock(side_effect=None, return_value=empty_answer | {"lifted": ["h"]})
    assert await opens(lane)
    lane.start()
    lane.lane.apply(SideHolds({"h": Hold((lane.mrn,), KZ)}, ()))
    assert lane.lane.core.state.holds == {}
