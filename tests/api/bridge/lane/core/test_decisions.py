"""What a lane signs next for an identified truck, and when its record opens the barrier."""

from dataclasses import replace

import pytest

from comity._api.bridge.alerts import Halt, Reason
from comity._api.bridge.lane.core.decisions import NO_MASS, Case, not_ready
from comity._api.bridge.lane.core.events import (
    Action,
    Sign,
)
from comity._api.bridge.lane.core.readings import DeviceReading, LaneReadings, weighing
from tests.api.bridge.lane.core.support import (
    CONTAINER,
    OTHER_SEAL,
    SEAL,
    TERMINAL,
    TICKET,
    arrive,
    blocked_by,
    cleared,
    empty_lane,
    outcome,
    recognise,
    record,
    see,
    wait,
)
from tests.support.harnesses.lane_on_contracts import ENTRY, EXIT, YARD
from tests.support.harnesses.memory_post import grams
from tests.support.lanes.single_trucks import BEHIND, NEAR, TRAILER

DEPARTURE = ("weigh_in", "load")
DESTINATION = ("arrive", "weigh_out")


def case_of(signs, view, waited_s=0, rules=(), **read):
    lane = empty_lane(signs, **dict(rules))
    visit = recognise(lane, arrive(lane, **read))
    wait(lane, waited_s)
    return Case(lane, visit, view)


def decide(case):
    """Return the next outcome, and note a statement as signed."""
    decision = case.decide()
    if isinstance(decision, Sign):
        case.visit.signing.marks += decision.marks
    return outcome(decision)


def outcomes(signs, view, **details):
    """Return all that the lane does while the record stays as it is."""
    case = case_of(signs, view, **details)
    return list(dict.fromkeys(decide(case) for _ in range(3)))


def first(signs, view, **details):
    return decide(case_of(signs, view, **details))


def step_sought(signs, view, **read):
    return case_of(signs, view, waited_s=90, **read).decide().passage["step"]


def test_a_truck_that_is_not_on_the_scale_whole_and_alone_is_not_judged():
    lane = empty_lane()
    visit = arrive(lane)
    lane.tracker.take(DeviceReading(LaneReadings(), presence="several"))
    assert outcome(not_ready(lane, visit)) == Reason.POSITION


def test_a_follower_is_not_judged_while_the_truck_ahead_is_on_the_scale():
    lane = empty_lane()
    arrive(lane)
    lane.tracker.release("opened")
    see(lane, vehicle=BEHIND)
    assert outcome(not_ready(lane, lane.state.waiting)) == Reason.POSITION


def test_a_scale_that_never_settles_is_not_awaited_for_ever():
    lane = empty_lane()
    visit = arrive(lane, tonnes=0)
    lane.tracker.take(weighing(grams(45), is_stable=False))
    assert not_ready(lane, visit) == NO_MASS
    wait(lane, 90)
    assert not_ready(lane, visit) is None


@pytest.mark.parametrize(
    ("at", "changes", "may_open"),
    [
        ("offered", cleared("offer"), True),
        ("offered", {"clearances": []}, False),
        ("offered", cleared("offer", TICKET - 1), False),
        ("offered", cleared("offer") | {"flags": ["held"]}, False),
        ("at_border", cleared("offer"), False),
    ],
)
def test_the_barrier_opens_only_on_this_visits_clearance_and_reported_readings(at, changes, may_open):
    before = case_of(EXIT, record())
    after = replace(before, view=record(at, **changes))
    assert not after.may_open()
    assert decide(before) == "offer"
    assert after.may_open() == may_open


@pytest.mark.parametrize(
    ("more", "expected"), [({"seals": {SEAL: "broken"}}, "read"), ({"tags": ("unregistered",)}, Action.OPEN_BARRIER)]
)
def test_a_late_reading_is_signed_before_opening_if_it_matters(more, expected):
    case = case_of(EXIT, record("offered", **cleared("offer")))
    assert decide(case) == "read"
    see(case.lane, **more)
    assert decide(case) == expected


def test_a_movement_passes_once_unless_it_has_gone_back():
    assert first(EXIT, record("offered", **cleared("offer", TICKET - 1))) == Reason.ALREADY_PASSED
    assert first(EXIT, record("at_border", **cleared("offer", TICKET - 1))) == "offer"


@pytest.mark.parametrize(("at", "step"), [("started", "reach_border"), ("handed_over", "arrive")])
def test_a_step_without_readings_follows_a_read_and_is_signed_once(at, step):
    assert outcomes((step,), record(at)) == ["read", step, Reason.OTHER_STATE]


def test_the_border_is_reported_once_and_before_the_mass_if_all_else_agrees():
    assert first(EXIT, record("started"), tonnes=0) == "reach_border"
    assert first(EXIT, record("started"), vehicle=NEAR) is None
    assert first(EXIT, record("started", at_border=record()["at_border"])) == "offer"


def test_a_missing_mass_is_awaited_and_then_reported():
    assert outcomes(EXIT, record(), tonnes=0, waited_s=89) == [Reason.INCOMPLETE]
    assert outcomes(EXIT, record(), tonnes=0, waited_s=90) == ["read", Reason.INCOMPLETE]
    assert outcomes(EXIT, record("sealed"), tonnes=0, waited_s=90) == ["read", Reason.OTHER_STATE]
    assert first(EXIT, record(), tonnes=0, rules={"not_weighed": "no scale"}) == "offer"


@pytest.mark.parametrize(
    ("step", "named", "lacks_mass"),
    [("weigh_in", TERMINAL, False), ("weigh_in", "another", True), ("load", TERMINAL, True)],
)
def test_naming_the_lane_replaces_only_the_mass_of_an_empty_truck(step, named, lacks_mass):
    view = record("planned", assistance=[{"lane": named, "recorded_ms": empty_lane().now_ms}])
    assert (Reason.INCOMPLETE in outcomes((step,), view, tonnes=0, waited_s=90)) == lacks_mass


@pytest.mark.parametrize(
    "read", [{"vehicle": NEAR}, {"trailer": ""}, {"containers": ()}, {"seals": {}}, {"photo_sha256": None}]
)
def test_the_lane_reads_again_before_it_signs_a_difference(read):
    assert first(EXIT, record(), waited_s=4, **read) is None
    assert first(EXIT, record(), waited_s=5, **read) == "offer"


def test_a_garbled_container_number_is_read_again_unless_a_valid_one_was_read():
    assert first(EXIT, record(containers=[]), containers=(), garbled=("CSQU30",)) is None
    assert first(EXIT, record(), garbled=("CSQU30",)) == "offer"


def test_only_the_exit_waits_for_the_trucks_own_report():
    assert first(EXIT, record(truck="kz/truck")) is None
    assert first(EXIT, record(truck="kz/truck", at_border={"gate_ms": 1, "truck_ms": 1})) == "offer"
    assert first(ENTRY, record("offered", truck="kz/truck")) == "accept"


def test_a_container_is_awaited_only_if_it_is_aboard_and_can_be_read():
    bare = {"containers": (), "tonnes": 15}
    assert first(DEPARTURE, record("planned", by_crane=True), **bare) == "read"
    assert first(DEPARTURE, record("planned"), **bare) is None
    assert first(EXIT, record(by_crane=True), containers=()) is None
    assert first(EXIT, record(), containers=(), rules={"devices": ()}) == "offer"


def test_seals_that_were_read_are_signed_until_the_truck_is_unloaded():
    assert "seals" in case_of(("arrive",), record("handed_over"), rules={"devices": ()}).decide().payload
    assert "seals" not in case_of(("weigh_out",), record("arrived")).decide().payload


def test_a_blocked_truck_is_stopped_for_its_open_findings():
    case = case_of(EXIT, record(**blocked_by("mass")))
    assert decide(case) == "read"
    assert case.decide() == Halt(Reason.FINDING, "mass")


def test_a_flickering_camera_does_not_fill_the_record_of_a_blocked_truck():
    case = case_of(EXIT, record(**blocked_by("mass")))
    for number in range(20):
        see(case.lane, garbled=(f"CSQU{number}",))
        last = decide(case)
    assert last == Reason.FINDING


@pytest.mark.parametrize(
    ("details", "expected"),
    [
        ({}, ["read", "seal", Reason.OTHER_STATE]),
        ({"waited_s": 2}, [None]),
        ({"photo_sha256": None}, [Reason.INCOMPLETE]),
        ({"seals": {}}, [Reason.INCOMPLETE]),
        ({"seals": {}, "waited_s": 90}, ["read", Reason.FINDING]),
        ({"seals": {SEAL: "intact", OTHER_SEAL: "intact"}}, ["read", Reason.FINDING]),
    ],
)
def test_sealing_needs_a_photo_and_the_expected_seals_for_three_seconds(details, expected):
    assert outcomes(YARD, record("loaded"), **{"waited_s": 3, **details}) == expected


@pytest.mark.parametrize("kind", ["seal_count", "mass"])
def test_only_a_wrong_count_of_seals_does_not_prevent_sealing(kind):
    assert ("seal" in outcomes(YARD, record("loaded", **blocked_by(kind)), waited_s=3)) == (kind == "seal_count")


def test_the_seals_that_were_signed_are_not_signed_again_before_opening():
    case = case_of(YARD, record("loaded"), waited_s=3)
    assert [decide(case), decide(case)] == ["read", "seal"]
    assert replace(case, view=record("sealed", **cleared("seal"))).may_open()


@pytest.mark.parametrize(
    ("at", "changes", "tonnes", "step"),
    [
        ("planned", {}, 25, "weigh_in"),
        ("planned", {"by_crane": True}, 25, "load"),
        ("planned", cleared("weigh_in", TICKET - 1), 15, "load"),
        ("planned", cleared("weigh_in"), 45, "load"),
        ("loaded", {}, 15, "load"),
        ("started", {"empty": True}, 15, "load"),
        ("started", {"empty": True, **cleared("weigh_in")}, 15, "weigh_in"),
    ],
)
def test_a_truck_is_weighed_in_once_and_only_if_it_may_be_empty(at, changes, tonnes, step):
    assert step_sought(DEPARTURE, record(at, **changes), tonnes=tonnes) == step


def weighed(by, mass_g):
    return {"readings": [{"by": by, "mass_g": mass_g}]}


@pytest.mark.parametrize(
    ("changes", "tonnes", "step"),
    [
        (cleared("arrive", TICKET - 1), 45, "weigh_out"),
        ({"milestone": "unloaded"}, 15, "weigh_out"),
        ({"milestone": "handed_over"}, 15, "arrive"),
        ({"milestone": "unloaded", "empty": True}, 15, "arrive"),
        (weighed(TERMINAL, grams(45)), 15, "weigh_out"),
        (weighed(TERMINAL, grams(45)), 44, "arrive"),
        (weighed(TERMINAL, grams(45)), 0, "arrive"),
        (weighed(TERMINAL, None), 15, "arrive"),
        (weighed("another", grams(45)), 15, "arrive"),
    ],
)
def test_a_truck_is_weighed_out_only_after_it_has_driven_in_with_goods(changes, tonnes, step):
    assert step_sought(DESTINATION, record("arrived", **changes), tonnes=tonnes) == step


def test_a_lane_weighs_no_empty_truck_unless_that_is_its_step():
    assert step_sought(("load",), record("planned"), tonnes=15) == "load"
    assert step_sought(("arrive",), record("arrived", milestone="unloaded"), tonnes=15) == "arrive"


@pytest.mark.parametrize(
    ("subject", "witness", "rules", "is_stopped"),
    [
        (CONTAINER, "trade", {}, True),
        (CONTAINER, "departure", {}, False),
        (TRAILER, "trade", {}, True),
        (TRAILER, "trade", {"reads_trailers": False}, False),
    ],
)
def test_the_entry_stops_for_readable_equipment_that_no_customs_has_read(subject, witness, rules, is_stopped):
    view = record("offered", summary={"witnessed": [{"subject": subject, "witness": witness}]})
    found = outcomes(ENTRY, view, rules=rules, waited_s=5, trailer="", containers=())
    assert (Reason.UNREAD_EQUIPMENT in found) == is_stopped
