"""A yard's lane stops the held trucks that it sees, learns of no other hold, and cannot misdirect an order."""

import pytest

from tests.support.access.yards import (
    ESCORT_VERSIONS,
    LOADING_YARD,
    REMOTE_YARD,
    UNLOADING_YARD,
    gateway_with_yards,
    send,
)
from tests.support.harnesses.memory_post import GATE, HOUR, KZ, T
from tests.support.lanes.lane_status import status_of

OWN_PLATE, RIVAL_PLATE, WANTED = "KZ/501ABC18", "KZ/502RIV18", "KZ/666WAN18"


@pytest.fixture(params=ESCORT_VERSIONS, ids=lambda version: f"escort {version}")
def gateway(request):
    with gateway_with_yards(request.param) as gateway:
        post = gateway.border
        gateway.own = post.trip(post.declare(30), until="planned", vehicle=OWN_PLATE)
        gateway.rival = post.trip(post.declare(30), until="started", vehicle=RIVAL_PLATE)
        yield gateway


def report(gateway, truck=None, terminal=LOADING_YARD, **fields):
    """Report a lane, with one truck if `truck` has the fields in which that differs from the yard's own."""
    status = status_of(gateway.own)
    trucks = [] if truck is None else [status["trucks"][0] | {"vehicle": OWN_PLATE} | truck]
    return gateway.ask("lanes/status", terminal, "PUT", json=status | {"step": "load", "trucks": trucks} | fields)


def order(gateway, what, **fields):
    at_lane = {} if "truck" in fields else {"terminal": LOADING_YARD, "lane": "1", "visit": 5}
    return gateway.ask("lanes/orders", method="POST", json={"order": what, "reason": "checked", **at_lane, **fields})


def listed(gateway):
    return [hold for truck in gateway.ask("lanes/holds")["trucks"] for hold in truck["holds"]]


def held_names(gateway):
    return {name for hold in listed(gateway) for name in hold["names"]}


def test_a_yard_gets_only_the_holds_on_its_trips_and_no_officers_name(gateway):
    for mrn in (gateway.own, gateway.rival):
        gateway.set_hold(mrn, True)
    order(gateway, "hold", truck=WANTED)

    (hold,) = report(gateway)["holds"]

    assert hold["names"] == [gateway.own, OWN_PLATE]
    assert hold["by"] == "kz-kgd"
    assert report(gateway, terminal=REMOTE_YARD)["holds"] == []
    assert len(report(gateway, terminal=GATE)["holds"]) == 3


def test_a_yard_cannot_ask_whether_a_truck_is_held_by_reporting_it(gateway):
    gateway.set_hold(gateway.rival, True)
    order(gateway, "hold", truck=WANTED)
    claim = {"movement": gateway.rival, "claimed_movement": gateway.rival, "vehicle": WANTED}
    assert report(gateway, claim)["holds"] == []


def test_a_wanted_plate_reaches_a_yard_once_its_trip_awaits_that_yard(gateway):
    order(gateway, "hold", truck=WANTED)
    mrn = gateway.border.trip(gateway.border.declare(30), until="planned", vehicle=WANTED)
    assert sorted(hold["names"] for hold in report(gateway)["holds"]) == [[mrn], [WANTED]]


def test_a_hold_on_a_cameras_reading_reaches_the_yard_of_a_similar_plate_without_its_other_names(gateway):
    gateway.gateway.lane_board.holds.place("similar", ["visit:gate:1", "read:5O1ABC18", "read:77TRL18"], KZ)
    gateway.gateway.lane_board.holds.place("other", ["read:666WAN18"], KZ)
    assert [hold["names"] for hold in report(gateway)["holds"]] == [["read:5O1ABC18"]]


def test_a_yard_is_told_when_its_hold_is_lifted(gateway):
    gateway.set_hold(gateway.own, True)
    (hold,) = report(gateway)["holds"]
    gateway.set_hold(gateway.own, False)
    assert report(gateway, holds=[hold["id"]])["lifted"] == [hold["id"]]


def test_a_yard_must_confirm_only_the_holds_that_it_was_sent(gateway):
    for mrn in (gateway.own, gateway.rival):
        gateway.set_hold(mrn, True)
    (hold,) = report(gateway)["holds"]
    gateway.border.now_ms += 60_000
    report(gateway, holds=[hold["id"]])

    lanes = {truck["movement"]: truck["lanes"] for truck in gateway.ask("lanes/holds")["trucks"]}

    assert lanes[gateway.own] == [{"terminal": LOADING_YARD, "lane": "1", "state": "confirmed"}]
    assert lanes[gateway.rival] == []
    assert gateway.gateway.lane_board.truck_hold_observations("gateway") == []


def test_an_order_to_hold_concerns_only_the_trip_that_is_shown(gateway):
    report(gateway, {"orders": ["hold"], "hold_names": [[gateway.rival, RIVAL_PLATE]], "vehicle": RIVAL_PLATE})
    order(gateway, "hold")
    assert held_names(gateway) == {gateway.own, OWN_PLATE}


def test_a_trip_that_the_yard_may_not_see_is_neither_shown_nor_held_as_its_truck(gateway):
    report(gateway, {"orders": ["hold"], "movement": gateway.rival, "claimed_movement": gateway.rival, "vehicle": ""})
    (truck,) = gateway.ask("lanes/status")["lanes"][0]["trucks"]
    order(gateway, "hold")
    assert truck["movement"] == ""
    assert truck["claimed_movement"] == ""
    assert held_names(gateway) == {truck["read"]["vehicle"]}


@pytest.mark.parametrize("is_identified", [True, False])
def test_an_order_to_release_lifts_the_shown_trucks_hold_and_no_other(gateway, is_identified):
    order(gateway, "hold", truck=WANTED)
    (wanted,) = listed(gateway)
    truck = {"orders": ["hold"]} | ({} if is_identified else {"movement": "", "vehicle": ""})
    report(gateway, truck)
    order(gateway, "hold")
    assert len(listed(gateway)) == 2
    read = status_of("")["trucks"][0]["read"] | {"trailer": WANTED}
    copy = {"id": wanted["id"], "names": [OWN_PLATE], "by": KZ}

    report(gateway, truck | {"orders": ["release"], "holds": [wanted["id"]], "read": read}, other_holds=[copy])
    order(gateway, "release")

    assert listed(gateway) == [wanted]


def test_a_hold_that_only_a_yard_reports_has_its_name_and_reaches_no_lane(gateway):
    closure = {"id": "alarm", "since_ms": 1}
    report(gateway, other_holds=[{"id": "invented", "names": [RIVAL_PLATE], "by": KZ, "closure": closure}])
    assert [hold["by"] for hold in listed(gateway)] == [LOADING_YARD]
    assert report(gateway, terminal=GATE)["holds"] == []


def test_an_officer_can_lift_a_hold_that_only_the_yards_lane_has(gateway):
    own = {"id": "alarm-1", "names": [OWN_PLATE], "by": LOADING_YARD}
    status = {"holds": ["alarm-1"], "other_holds": [own]}
    report(gateway, {"orders": ["release"], "holds": ["alarm-1"]}, **status)
    order(gateway, "release")
    assert report(gateway, **status)["lifted"] == ["alarm-1"]


def test_a_yard_cannot_invent_the_lift_of_a_hold(gateway):
    report(gateway, local_lifts=[{"id": "alarm-1", "names": [gateway.rival], "by": KZ, "reason": "harmless"}])
    holds = gateway.ask("lanes/holds?lifted_days=1")
    assert holds["lifted"] == []
    assert holds["unrecorded"] == []


def weighed_trip(gateway, until):
    """Return a trip of the wanted truck, which the yard keeps because it has weighed it."""
    post = gateway.border
    mrn = post.trip(post.declare(30), until="planned", vehicle=WANTED)
    assert send(gateway, LOADING_YARD, "read", mrn, tare_g=15 * T) == "accepted"
    if until != "planned":
        post.on(mrn, until)
    return mrn


@pytest.mark.parametrize("until", ["planned", "started", "discharged"])
@pytest.mark.parametrize("vehicle", ["", OWN_PLATE])
def test_an_order_holds_the_plate_that_the_screen_shows(gateway, until, vehicle):
    mrn = weighed_trip(gateway, until)
    read = status_of("")["trucks"][0]["read"] | {"vehicle": OWN_PLATE}
    report(gateway, {"orders": ["hold"], "movement": mrn, "vehicle": vehicle, "read": read})
    (truck,) = gateway.ask("lanes/status")["lanes"][0]["trucks"]
    order(gateway, "hold")
    assert held_names(gateway) == {truck["movement"], truck["vehicle"]}


def test_a_finished_trip_neither_reveals_nor_lifts_the_present_hold_of_its_plate(gateway):
    mrn = weighed_trip(gateway, "discharged")
    order(gateway, "hold", truck=WANTED)
    answer = report(gateway, {"orders": ["release"], "movement": mrn, "claimed_movement": mrn, "vehicle": ""})
    order(gateway, "release")
    assert answer["holds"] == []
    assert held_names(gateway) == {WANTED}


@pytest.mark.parametrize("escort", ESCORT_VERSIONS)
def test_a_yard_stops_a_wanted_truck_only_while_it_may_weigh_it_out(escort):
    with gateway_with_yards(escort, "cn-gacc") as gateway:
        post = gateway.border
        gateway.own = post.trip(post.declare(30), until="arrived", vehicle=WANTED)
        assert send(gateway, UNLOADING_YARD, "read", gateway.own, mass_g=45 * T) == "accepted"
        post.on(gateway.own, "discharged")
        order(gateway, "hold", truck=WANTED)
        assert [hold["names"] for hold in report(gateway, {}, UNLOADING_YARD)["holds"]] == [[WANTED]]
        post.wait(2 * HOUR)
        assert report(gateway, {}, UNLOADING_YARD)["holds"] == []


@pytest.mark.parametrize("trip", ["own", "rival"])
def test_a_hold_that_only_a_yard_reports_does_not_show_on_a_trip(gateway, trip):
    mrn = getattr(gateway, trip)
    report(gateway, other_holds=[{"id": "invented", "names": [mrn], "by": KZ}])
    assert not gateway.is_held(mrn)
    assert not any(each.get("trouble") for each in gateway.ask("fleet")["trips"])


def test_a_yard_cannot_raise_a_condition_about_customs_lanes(gateway):
    report(gateway, terminal=GATE)
    report(gateway, other_holds=[{"id": "invented", "names": [gateway.rival], "by": KZ}])
    assert gateway.gateway.lane_board.truck_hold_observations("gateway") == []
