"""A portal that misreads, a loop that drops out, and a fleet with consecutive plates. Masses are in tonnes."""

import json

import pytest

from comity._api.bridge.lane.core.events import PlatesInUse, SideHolds
from comity._api.bridge.lane.core.readings import weighing
from comity._api.bridge.lane.core.state import Hold
from comity._api.bridge.lane.devices.parsing import ReaderConfig, read_all
from tests.support.harnesses.lane_on_contracts import EXIT, LaneOnContracts, LanePost
from tests.support.harnesses.memory_post import FAR, KZ, grams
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


@pytest.fixture
def lane(tmp_path):
    return LaneOnContracts(LanePost(), tmp_path, EXIT, required=("portal",))


async def test_an_alarm_misread_as_a_sister_is_one_task_until_an_officer_says_whose_it_is(lane):
    ledger = lane.ledger
    mrn, sister = (empty(ledger, plate) for plate in (PLATE, NEAR))
    for _ in range(3):
        lane.hear("portal", answer="alarm", plate=NEAR)
        await after(lane, 10)
    assert [(alert.detail, alert.movement) for alert in lane.lane.core.alerts().values()] == [("portal (3)", sister)]
    ledger.answer(KZ, sister, "misread")
    lane.start()
    await after(lane, 60)
    assert (len(lane.lane.core.alerts()), ledger.open(mrn)) == (1, [])
    await close_alarm(lane, mrn)
    assert (lane.open_alarms(), ledger.open(mrn), ledger.open(sister)) == (0, ["reported"], [])


async def test_no_alarm_expires_or_is_crowded_out(lane):
    for number in range(9):
        lane.hear("portal", answer="alarm", plate=f"KZ/10{number}XYZ02")
    await after(lane, 10)
    await after(lane, 30 * 86_400)
    for shown in (8, 8, 7):
        assert lane.open_alarms() == shown
        await close_alarm(lane)


async def test_closing_an_alarm_frees_no_truck(lane):
    lane.hear("portal", answer="alarm", plate=PLATE)
    await close_alarm(lane)
    lane.hear("portal", answer="yes", plate=PLATE)
    assert not await drives_in(lane, empty(lane.ledger, PLATE), 15)


async def test_a_named_no_in_an_earlier_state_file_yields_only_to_a_named_yes(lane):
    mrn = empty(lane.ledger, PLATE)
    lane.hear("portal", answer="no", plate=PLATE)
    document = json.loads((lane.folder / "state.json").read_text())
    (notice,) = document["state"]["notices"]
    del notice["had_plate"], document["state"]["alarms"], document["state"]["loaded_by"]
    notice["gaps_ended"] = None
    (lane.folder / "state.json").write_text(json.dumps(document))
    lane.start()
    assert not await drives_in(lane, mrn, 15)
    lane.hear("portal", answer="yes")
    lane.ledger.do("read", KZ, mrn, {"lane": lane.who, "stands_in_for": ["portal"]})
    assert (await opens(lane), lane.why()) == (False, "objection portal: no")
    lane.hear("portal", answer="yes", plate=PLATE)
    assert await opens(lane)


async def test_a_reader_of_plates_can_be_made_to_name_its_yes(tmp_path):
    lane = LaneOnContracts(LanePost(), tmp_path, EXIT, required=("portal",), yes_needs_plate=("portal",))
    await drives_in(lane, empty(lane.ledger, PLATE), 15)
    for named in ({}, {"plate": PLATE}):
        lane.hear("portal", answer="yes", **named)
        assert await opens(lane) == bool(named)


@pytest.mark.parametrize("dropout_s", [1, 3])
async def test_a_loop_that_drops_out_delays_neither_the_officer_nor_the_truck(lane, dropout_s):
    empty(lane.ledger, PLATE)
    lane.hear("loop", presence="occupied")
    lane.enter(grams(15), plate=[PLATE])
    for _ in range(4):
        await after(lane, 30)
        lane.hear("loop", presence="none")
        await after(lane, dropout_s)
        lane.hear("loop", presence="occupied")
        lane.see(plate=[PLATE])
    assert lane.alert is not None
    lane.hear("portal", answer="yes")
    assert await opens(lane)


@pytest.mark.parametrize("has_left", [True, False])
async def test_a_sisters_plate_ends_a_gap_and_its_trailer_decides(lane, has_left):
    first = trip(lane.ledger, "started", seals=[])
    sister = trip(lane.ledger, "started", vehicle=NEAR, trailer="KZ/42KLM16", seals=[])
    assert not await drives_in(lane, first)
    lane.ledger.do("incident", KZ, first, {"code": "customs_hold"})
    lane.hear("portal", answer="yes", plate=NEAR)
    lane.take(weighing(grams(20), is_stable=False))
    lane.lane.weighed(grams(45))
    lane.enter(0, plate=[NEAR])
    await after(lane, 1)
    lane.see(trailer=["KZ/42KLM16" if has_left else TRAILER])
    assert (await opens(lane), lane.lane.leaving) == (has_left, sister * has_left)


@pytest.mark.parametrize("is_held", [False, True])
async def test_a_followers_plate_is_signed_as_unread_but_its_hold_counts(tmp_path, is_held):
    lane = LaneOnContracts(LanePost(), tmp_path, EXIT)
    mrn = trip(lane.ledger, "started")
    empty(lane.ledger, BEHIND)
    lane.lane.apply(SideHolds({"h": Hold((BEHIND,), KZ)} if is_held else {}, ()))
    assert not await drives_in(lane, mrn, plate=[BEHIND])
    lane.ledger.do("read", KZ, mrn, {"lane": lane.who})
    assert (await opens(lane), lane.ledger.open(mrn)) == (not is_held, [])
    assert BEHIND not in [reading["vehicle"] for reading in lane.ledger.view(mrn)["readings"]]


async def test_two_trucks_alarms_with_one_plate_are_two_tasks(lane):
    for plate in (NEAR, PLATE):
        await drives_in(lane, empty(lane.ledger, plate), 15)
        lane.hear("portal", answer="alarm", plate=NEAR)
        await after(lane, 10)
    assert len(lane.lane.core.state.alarms) == 2


async def test_the_truck_after_an_unread_one_stays_suspected_whichever_an_officer_names(tmp_path):
    lane = LaneOnContracts(LanePost(), tmp_path, EXIT)
    unread, following = (empty(lane.ledger, plate) for plate in (PLATE, BEHIND))
    lane.lane.weighed(0)
    lane.lane.weighed(grams(15))
    lane.hear("portal", answer="alarm")
    await after(lane, 10)
    await close_alarm(lane, unread)
    await drives_in(lane, following, 15)
    assert (lane.ledger.open(unread), lane.ledger.open(following)) == (["reported"], ["reported"])


@pytest.mark.parametrize("stop", [("incident", {"code": "customs_hold"}), ("read", {"found": ["alarm of portal"]})])
@pytest.mark.parametrize("has_earlier_trip", [False, True])
async def test_a_stopped_tractor_does_not_pass_under_the_movement_of_its_new_trailer(tmp_path, has_earlier_trip, stop):
    lane = LaneOnContracts(LanePost(), tmp_path, EXIT)
    if has_earlier_trip:
        earlier = trip(lane.ledger, "started", vehicle=BEHIND, trailer="KZ/99QQQ16")
        assert await drives_in(lane, earlier)
        lane.ledger.do("accept", FAR, earlier, lane.ledger.weighed(earlier, 45))
        lane.ledger.deliver(earlier, 45)
        lane.leave()
        await after(lane, 20)
    mrn = trip(lane.ledger, "started")
    event, payload = stop
    lane.ledger.do(event, KZ if event == "incident" else lane.who, empty(lane.ledger, BEHIND), payload)
    await drives_in(lane, mrn, plate=[BEHIND])
    lane.ledger.do("read", KZ, mrn, {"lane": lane.who})
    assert not await opens(lane)


@pytest.mark.parametrize(("word", "answer"), [("radiation", "no"), ("ALARM ", "alarm")])
def test_an_unknown_answer_counts_against_its_truck(word, answer):
    portal = ReaderConfig("portal", "message", reads=("answer", "plate"))
    (reading,), _ = read_all(portal, json.dumps({"device": "portal", "plate": PLATE, "answer": word}).encode())
    assert (reading.answer, reading.seen.vehicle) == (answer, PLATE)


@pytest.mark.parametrize("way_out", ["a named yes", "an officer"])
@pytest.mark.parametrize("has_arrived", [True, False])
@pytest.mark.parametrize("garbled", ["KZ/713A8C10", "KZ/778AB"])
async def test_a_no_that_fits_no_movement_stops_the_truck_at_the_portal(lane, garbled, has_arrived, way_out):
    mrn = empty(lane.ledger, PLATE)
    if has_arrived:
        await drives_in(lane, mrn, 15)
    lane.hear("portal", answer="yes", plate=PLATE)
    lane.hear("portal", answer="no", plate=garbled)
    assert not (has_arrived and await opens(lane))
    lane.start()
    assert not await drives_in(lane, mrn, 15)
    lane.hear("portal", answer="yes")
    assert (await opens(lane), lane.why()) == (False, f"objection portal: no {garbled}")
    assert lane.alert is not None
    if way_out == "an officer":
        lane.ledger.do("read", KZ, mrn, {"lane": lane.who, "stands_in_for": ["portal"]})
    else:
        lane.hear("portal", answer="yes", plate=PLATE)
    assert await opens(lane)


@pytest.mark.parametrize(("refused", "is_planned"), [(NEAR, True), ("KZ/713A8C10", False)])
async def test_a_no_with_another_plate_does_not_stop_the_whole_queue(lane, refused, is_planned):
    first, second, _ = (empty(lane.ledger, plate) for plate in (PLATE, BEHIND, NEAR))
    for plate in (PLATE, BEHIND):
        lane.hear("portal", answer="yes", plate=plate)
    lane.hear("portal", answer="no", plate=refused)
    assert await drives_in(lane, first, 15) == is_planned
    assert await drives_in(lane, second, 15)


@pytest.mark.parametrize("comes_again", [False, True])
async def test_a_withdrawn_no_does_not_return_when_its_yes_ends(lane, comes_again):
    mrn = empty(lane.ledger, PLATE)
    lane.hear("loop", presence="occupied")
    lane.enter(grams(15), plate=[PLATE])
    await after(lane, 30)
    for answer in ("no", "yes"):
        lane.hear("portal", answer=answer)
    lane.hear("loop", presence="none")
    if comes_again:
        lane.leave()
    await after(lane, 3)
    lane.hear("loop", presence="occupied")
    if comes_again:
        lane.enter(grams(15))
    lane.see(plate=[PLATE])
    assert (await opens(lane), lane.why()) == (False, "no_approval portal")
    lane.ledger.do("read", KZ, mrn, {"lane": lane.who, "stands_in_for": ["portal"]})
    assert await opens(lane)


@pytest.mark.parametrize(("verdict", "is_open"), [("", [True]), ("confirmed", [False]), ("misread", [False, True])])
async def test_naming_an_alarms_truck_renews_only_a_finding_that_was_dismissed(lane, verdict, is_open):
    mrn = empty(lane.ledger, PLATE)
    lane.hear("portal", answer="alarm", plate=PLATE)
    for _ in range(3):
        await after(lane, 10)
    if verdict:
        lane.ledger.answer(KZ, mrn, verdict)
    await close_alarm(lane, mrn)
    await after(lane, 10)
    assert [finding["open"] for finding in lane.ledger.view(mrn)["finding_details"]] == is_open
    lane.hear("portal", answer="yes", plate=PLATE)
    assert not await drives_in(lane, mrn, 15)


@pytest.mark.parametrize("named", [{}, {"plate": PLATE}])
@pytest.mark.parametrize("curtain", ["none", "partial"])
async def test_an_alarm_that_fits_no_movement_stops_the_next_truck_and_no_other(lane, curtain, named):
    first, second = (empty(lane.ledger, plate) for plate in (PLATE, BEHIND))
    lane.hear("portal", answer="yes", plate=PLATE)
    lane.hear("curtain", presence=curtain)
    lane.hear("portal", answer="alarm", plate="KZ/713A8C10")
    lane.lane.weighed(0)
    lane.enter(grams(15), plate=[PLATE])
    lane.hear("curtain", presence="whole")
    lane.hear("portal", answer="yes", **named)
    assert (await opens(lane), lane.ledger.open(first)) == (False, ["reported"])
    await drives_in(lane, second, 15)
    assert lane.ledger.open(second) == []


@pytest.mark.parametrize("answer", ["no", "alarm"])
async def test_a_truck_that_backs_out_unread_does_not_shake_off_a_misread_answer(lane, answer):
    mrn = empty(lane.ledger, PLATE)
    lane.hear("portal", answer="yes", plate=PLATE)
    lane.enter(grams(15))
    lane.hear("portal", answer=answer, plate="KZ/713A8C10")
    assert not await drives_in(lane, mrn, 15)


async def test_a_misread_alarm_takes_back_the_go(lane):
    mrn = empty(lane.ledger, PLATE)
    lane.lane.apply(PlatesInUse(frozenset([PLATE]), {}))
    lane.hear("portal", answer="yes", plate=PLATE)
    assert await drives_in(lane, mrn, 15)
    lane.hear("portal", answer="alarm", plate="KZ/713A8C10")
    assert lane.lane.director.sign().action == "wait"


async def test_the_same_misread_alarm_for_the_next_truck_stops_that_one_too(lane):
    for plate in (PLATE, BEHIND):
        mrn = empty(lane.ledger, plate)
        lane.leave()
        await after(lane, 11)
        lane.hear("portal", answer="alarm", plate="KZ/713A8C10")
        await drives_in(lane, mrn, 15)
        assert lane.ledger.open(mrn) == ["reported"]


@pytest.mark.parametrize("fault", [{"dose": 3}, {"time": "x"}])
@pytest.mark.parametrize("answer", ["no", "alarm", "radiation"])
async def test_a_fault_in_its_message_disarms_no_bad_answer(lane, answer, fault):
    await drives_in(lane, empty(lane.ledger, PLATE), 15)
    lane.hear("portal", answer="yes", plate=PLATE)
    portal = ReaderConfig("portal", "message", reads=("answer", "plate"))
    (reading,), _ = read_all(portal, json.dumps({"device": "portal", "answer": answer, **fault}).encode())
    lane.take(reading)
    assert not await opens(lane)


async def test_an_officer_stands_in_only_for_a_garbled_no_that_came_before(lane):
    mrn = empty(lane.ledger, PLATE)
    await drives_in(lane, mrn, 15)
    for is_repeat in (False, True):
        lane.ledger.do("read", KZ, mrn, {"lane": lane.who, "stands_in_for": ["portal"]})
        lane.hear("portal", answer="no", plate="KZ/713A8C10")
        assert await opens(lane) is is_repeat


async def test_repeating_a_garbled_no_does_not_free_the_truck_that_it_stopped(lane):
    first, second = (empty(lane.ledger, plate) for plate in (PLATE, BEHIND))
    lane.hear("portal", answer="yes", plate=PLATE)
    for mrn in (first, second):
        lane.hear("portal", answer="no", plate="KZ/713A8C10")
        assert not await drives_in(lane, mrn, 15)
        lane.leave()
        await after(lane, 20)
    assert not await drives_in(lane, first, 15)


async def test_repeating_an_older_no_does_not_revive_the_stand_in_for_it(lane):
    mrn = empty(lane.ledger, PLATE)
    await drives_in(lane, mrn, 15)
    lane.hear("portal", answer="no", plate="KZ/713A8C10")
    lane.ledger.do("read", KZ, mrn, {"lane": lane.who, "stands_in_for": ["portal"]})
    for garbled in ("KZ/555XYZ55", "KZ/713A8C10"):
        lane.hear("portal", answer="no", plate=garbled)
        assert not await opens(lane)


async def test_a_garbled_alarm_stops_the_next_truck_although_an_officer_has_named_another(lane):
    named, following = (empty(lane.ledger, plate) for plate in (PLATE, BEHIND))
    lane.hear("portal", answer="alarm", plate="KZ/713A8C10")
    await after(lane, 10)
    await close_alarm(lane, named)
    lane.hear("portal", answer="yes", plate=BEHIND)
    assert not await drives_in(lane, following, 15)
