"""A lane stays shut while it has an open alarm, and an officer closes that with or without a gateway."""

import json
from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from comity._api.bridge import lane_alarms
from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane.shell.status import StatusReporter
from comity._nodes.cli.bridges import alarms
from tests.border_day.alarm_waits import queue_waits_s, standing_time_s
from tests.border_day.outage import PassGate
from tests.support.commands import run_command
from tests.support.harnesses.lane_on_contracts import ENTRY, EXIT, LaneOnContracts, LanePost, PassPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import CN, GATE, KZ
from tests.support.lanes.lane_status import status_of
from tests.support.lanes.single_trucks import BEHIND, NEAR, PLATE, after, close_alarm, drives_in, empty, opens, trip
from tests.support.lanes.stopped_truck import Scene
from tests.support.nodes.lane_config import written


@pytest.mark.parametrize(("signs", "until", "officer"), [(EXIT, "started", KZ), (ENTRY, "offered", CN)])
async def test_a_truck_whose_alarm_names_its_sister_does_not_pass(tmp_path, signs, until, officer):
    lane = LaneOnContracts(LanePost(), tmp_path, signs, required=("portal",))
    mrn = trip(lane.ledger, until)
    trip(lane.ledger, until, vehicle=NEAR, trailer="KZ/99ZZZ02")
    lane.hear("portal", answer="yes", plate=PLATE)
    lane.hear("portal", answer="alarm", plate=NEAR)
    lane.start()
    assert (await drives_in(lane, mrn), lane.why()) == (False, "open_alarm portal")
    lane.ledger.do("read", officer, mrn, {"lane": lane.who, "stands_in_for": ["portal"]})
    assert not await opens(lane)
    await close_alarm(lane, mrn)
    assert (await opens(lane), lane.ledger.open(mrn)) == (False, ["reported"])


async def test_a_truck_goes_aside_and_is_called_back_when_the_last_alarm_is_closed(tmp_path):
    lane = Scene(tmp_path)
    lane.other_trip()
    for system in ("portal", "scanner"):
        lane.hear(system, answer="alarm", plate=BEHIND)
    await lane.go_aside(PLATE)
    for instruction in ("aside", "return"):
        await close_alarm(lane)
        assert await lane.after(5) == [instruction]
    assert await drives_in(lane, lane.mrn)


async def test_another_lane_stops_only_the_truck_that_has_the_finding(tmp_path):
    lane = LaneOnContracts(LanePost(), tmp_path, EXIT)
    other = LaneOnContracts(lane.ledger, tmp_path, EXIT, "other")
    innocent, named = (empty(lane.ledger, plate) for plate in (PLATE, BEHIND))
    lane.hear("portal", answer="alarm", plate=BEHIND)
    assert not await drives_in(lane, innocent, 15)
    await after(lane, 10)
    assert [await drives_in(other, mrn, 15) for mrn in (innocent, named)] == [True, False]


async def test_an_alarm_takes_back_the_go_of_another_truck(tmp_path):
    lane = Scene(tmp_path)
    lane.other_trip()
    assert await drives_in(lane, lane.mrn)
    assert lane.lane.director.sign().action == "go"
    lane.hear("portal", answer="alarm", plate=BEHIND)
    assert lane.lane.director.sign().action == "wait"
    await lane.after(120)
    await close_alarm(lane)
    assert await lane.order("read_again") == "done"
    lane.see(plate=[PLATE])
    assert await lane.after(5) == ["go"]


@pytest.mark.parametrize("plate", [BEHIND, PLATE])
async def test_a_truck_that_is_held_after_an_alarm_took_back_its_go_is_not_left_as_offered(tmp_path, plate):
    lane = Scene(tmp_path)
    lane.other_trip()
    assert await drives_in(lane, lane.mrn)
    lane.hear("portal", answer="alarm", plate=plate)
    await lane.after(120)
    assert await lane.order("hold") == "done"
    await lane.after(120)
    assert lane.ledger.view(lane.mrn)["state"] == "held"


async def test_a_lane_that_has_lost_its_alarms_stays_shut_until_an_officer_has_looked(tmp_path):
    file = written(tmp_path)
    lane = LaneOnContracts(LanePost(), tmp_path, EXIT, "lane")
    mrn = trip(lane.ledger, "started")
    lane.hear("portal", answer="alarm", plate=BEHIND)
    (lane.folder / "state.json").write_text("{")
    assert "state is unknown" in run_command("bridge", "alarms", file, status=3).output
    for _ in range(2):  # the second start reads an intact file
        lane.start()
    assert (await drives_in(lane, mrn), lane.why()) == (False, "open_alarm damaged state.json")
    await close_alarm(lane)
    assert await opens(lane)


@pytest.mark.parametrize("presence", ["whole", "occupied"])
async def test_a_flicker_over_a_scale_that_is_frozen_at_zero_does_not_delay_the_call(tmp_path, presence):
    lane = LaneOnContracts(LanePost(), tmp_path, EXIT, patience_s=30)
    empty(lane.ledger, PLATE)
    lane.lane.weighed(0)
    lane.see(plate=[PLATE])
    for state, seconds in ((presence, 20), ("none", 1), (presence, 10)):
        lane.hear("curtain", presence=state)
        await after(lane, seconds)
    assert lane.alert is not None
    lane.hear("curtain", presence="none")
    lane.lane.weighed(0)
    await after(lane, 2)
    assert lane.lane.core.state.waiting is None


def listed(*arguments):
    lines = run_command("bridge", "alarms", *arguments, "--json", status=0).stdout.splitlines()
    return json.loads(lines[-1])["alarms"]  # a gateway in this process logs to the same stream


@pytest.mark.parametrize("named_by", ["plate", "mrn"])
async def test_an_alarm_is_closed_on_the_lanes_machine_during_an_outage(tmp_path, named_by):
    file = written(tmp_path)
    ledger = PassPost()
    lane = PassGate(ledger, tmp_path, EXIT, "lane")
    log = []
    lane.lane._log = log.append
    guilty = trip(ledger, "started")
    innocent = trip(ledger, "started", vehicle=BEHIND, trailer="KZ/99ZZZ02")
    empty(ledger, NEAR)
    await lane.renew()
    ledger.is_down = True
    lane.hear("portal", answer="alarm", plate=NEAR)
    assert not await drives_in(lane, innocent)
    (alarm,) = listed(file)
    assert (alarm["detail"], alarm["plate"]) == ("portal", NEAR)
    assert run_command("bridge", "alarms", file, status=0).stdout.startswith(f"{alarm['alarm']}  lane ")

    close = ("bridge", "close-alarm", str(alarm["alarm"]), file)
    truck = ("--truck", guilty if named_by == "mrn" else "kz/778 авс 18")
    reason = ("--reason", "Searched\nby shift 2")
    for wrong in (truck, reason, (*truck, *reason, "--no-truck"), ("--truck", "", *reason)):
        run_command(*close, *wrong, status=2)
    assert "stays open" in run_command(*close, "--truck", "KZ/787ABC18", *reason, status=1).output
    (lane.folder / "closed-alarms").mkdir()
    (lane.folder / "closed-alarms" / f"{alarm['alarm']}.json").write_text("{")
    assert not await opens(lane)
    run_command(*close, *truck, *reason, status=0)
    run_command(*close, *truck, *reason, status=1)
    assert await opens(lane)
    assert sum(r"('Searched\nby shift 2') orders close_alarm" in line for line in log) == 1
    assert not await drives_in(lane, guilty)

    lane.leave()
    ledger.is_down = False
    for _ in range(3):
        await after(lane, 30)
        await lane.finish_background_work()
    assert (ledger.open(guilty), ledger.open(innocent)) == (["reported"], [])
    lane.device.close()


@pytest.mark.parametrize("named", ["CN/新G12345", "26KZ000009000900J4", "the trip that has passed"])
async def test_an_unexpected_truck_needs_confirming_and_does_not_free_the_suspected_one(tmp_path, named):
    file = written(tmp_path)
    ledger = PassPost()
    lane = PassGate(ledger, tmp_path, EXIT, "lane")
    suspected = trip(ledger, "started")
    passed = trip(ledger, "started", vehicle=BEHIND, trailer="KZ/99ZZZ02")
    await lane.renew()
    assert await drives_in(lane, passed)
    lane.leave()
    await after(lane, 60)
    ledger.is_down = True
    lane.hear("portal", answer="alarm", plate="KZ/060WWW02")
    (alarm,) = listed(file)
    truck = passed if " " in named else named
    close = ("bridge", "close-alarm", str(alarm["alarm"]), file, "--reason", "Searched", "--truck")
    run_command(*close, truck, status=1)
    if "/" not in truck:
        assert "give the truck's plate" in run_command(*close, truck, "--unexpected", status=1).output
    run_command(*close, "CN/新G12345", "--unexpected", status=0)
    await after(lane, 1)
    assert listed(file) == []
    assert (await drives_in(lane, suspected), lane.alert.why) == (False, "objection")
    lane.device.close()


@pytest.mark.parametrize(("result", "exit_status"), [("done", 0), ("gone", 1), (None, 3)])
def test_an_officer_closes_an_alarm_by_plate_through_the_gateway(monkeypatch, result, exit_status):
    orders = []
    gateway = ("--gateway", "http://127.0.0.1")  # never dialled

    def let_lane_answer(_):
        orders.extend(post.report(status)["orders"])
        post.report(status | {"results": {order["id"]: result for order in orders if result}})

    with local_gateway() as post, post.client() as client:
        monkeypatch.setattr(
            alarms, "open_session", lambda *_, **__: nullcontext(SimpleNamespace(client=client, send=None))
        )
        monkeypatch.setattr(lane_alarms, "time", SimpleNamespace(sleep=let_lane_answer))
        monkeypatch.setattr(lane_alarms, "_CONFIRMATION_S", 1)
        earlier = post.border.trip(post.border.declare(), "discharged", vehicle=PLATE)
        mrn = post.border.trip(post.border.declare(), "at_border", vehicle=PLATE)
        status = status_of(mrn) | {"trucks": []}
        post.report(status)
        post.ask("gates/1: alarm 77", GATE, method="PUT", json={"since_ms": 77, "why": "alarm", "detail": "portal"})
        assert [(row["alarm"], row["lane"]) for row in listed(*gateway)] == [(77, "1")]
        assert "no open trip" in run_command("bridge", "close-alarm", "77", *gateway, "--truck", NEAR, status=1).output
        with_unknown_trip = ("bridge", "close-alarm", "77", *gateway, "--truck", "26KZ000009000900J4", "--unexpected")
        assert "stays open" in run_command(*with_unknown_trip, status=1).output
        with_earlier_trip = ("bridge", "close-alarm", "77", *gateway, "--truck", earlier)
        assert "--unexpected" in run_command(*with_earlier_trip, status=1).output
        run_command("bridge", "close-alarm", "77", *gateway, "--truck", PLATE, status=exit_status)
    assert {(order["visit"], order["movement"], order["by"]) for order in orders} == {(77, mrn, KZ)}


@pytest.mark.parametrize(("until", "plate", "earlier_trips"), [("sealed", "CN/新G52301", 8), ("at_border", PLATE, 0)])
@pytest.mark.parametrize("named", ["last", "present", "next"])
def test_the_gateway_gives_an_alarm_to_every_open_trip_whichever_of_a_shuttles_trips_is_named(
    named, until, plate, earlier_trips
):
    with local_gateway() as post, post.client() as client:
        border = post.border
        for _ in range(earlier_trips):
            border.trip(border.declare(), "discharged", vehicle=plate)
        stages = {"last": "discharged", "present": until, "next": "planned"}
        trips = {name: border.trip(border.declare(), stage, vehicle=plate) for name, stage in stages.items()}
        border.trip(border.declare(), until, vehicle=NEAR)
        status = status_of(trips["present"]) | {"trucks": []}
        post.report(status)
        client._order_lane(
            {"terminal": GATE, "lane": "1", "visit": 77, "movement": trips[named], "order": "close_alarm"}
        )
        (order,) = post.report(status)["orders"]
    assert {order["movement"], *order["other_movements"]} == {trips["present"], trips["next"]}


async def test_an_alarm_reaches_a_trip_that_has_not_started_although_the_next_is_planned(tmp_path):
    lane = LaneOnContracts(LanePost(), tmp_path, EXIT)
    present = trip(lane.ledger, "sealed")
    following = trip(lane.ledger, "planned")
    empty(lane.ledger, BEHIND)
    lane.hear("portal", answer="alarm", plate=BEHIND)
    (alarm,) = lane.lane.core.state.alarms
    order = {"id": "1", "order": "close_alarm", "visit": alarm.heard_ms, "by": KZ}
    order |= {"movement": following, "other_movements": [present]}
    lane.link._report_lane = AsyncMock(return_value={"orders": [order], "wanted_photos": []})
    await StatusReporter(lane.lane, lane.link, DeviceHealth(), [], id).report({})
    for _ in range(3):
        await after(lane, 30)
        await lane.finish_background_work()
    assert [lane.ledger.open(mrn) for mrn in (present, following)] == [["reported"]] * 2


async def test_the_published_waits_count_the_officers_time_for_the_trucks_behind(tmp_path):
    assert await standing_time_s(tmp_path) < 20 <= await standing_time_s(tmp_path, 20)
    assert queue_waits_s([100, 100, 500, 100], [300, 30, 30, 30]) == [0, 200, 130, 0]
