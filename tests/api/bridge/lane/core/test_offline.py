"""What a lane decides by crossing passes."""

from dataclasses import replace

import pytest

from comity._api.bridge.alerts import Halt, Reason
from comity._api.bridge.lane.core import notices, offline
from comity._api.bridge.lane.core.events import (
    Action,
    KnownPass,
    Local,
    LogPassage,
    Passes,
    Sign,
)
from comity._api.bridge.lane.core.state import Hold, Notice
from tests.api.bridge.lane.core.support import (
    OTHER_MRN,
    OTHER_SEAL,
    SEAL,
    TICKET,
    arrive,
    empty_lane,
    facts,
    outcome,
    own_mrn,
    see,
    wait,
)
from tests.support.harnesses.lane_on_contracts import ENTRY, EXIT
from tests.support.lanes.single_trucks import BEHIND, NEAR
from tests.support.proofs.proving import POLICY, signed


def known(at="at_border", fault="", offer=b""):
    return KnownPass(facts(at), fault, offer, ())


def judge(lane, *passes, shown_fault=""):
    return offline.decide(lane, lane.state.waiting, passes, shown_fault)


def statements(lane):
    return [effect for effect in lane.effects if isinstance(effect, Sign)]


def events(lane):
    return [statement.event for statement in statements(lane)]


@pytest.fixture
def lane():
    lane = empty_lane()
    arrive(lane)
    return lane


def test_a_truck_needs_a_valid_pass(lane):
    assert outcome(judge(lane)) == Reason.NO_PASS
    assert judge(lane, shown_fault="forged") == Halt(Reason.BAD_PASS, "forged")
    assert judge(lane, known(fault="expired")) == Halt(Reason.BAD_PASS, "expired")
    assert outcome(judge(lane, known())) == "offer"


def test_another_trucks_pass_does_not_count(lane):
    other = known()._replace(facts=replace(facts(), mrn=OTHER_MRN, vehicle=BEHIND))
    assert outcome(judge(lane, other, known(fault="expired"))) == Reason.BAD_PASS


def test_no_pass_counts_that_is_older_than_a_loss_of_the_lanes_memory(lane):
    lane.state.lost_s = facts().as_of_s
    assert outcome(judge(lane, known())) == Reason.BAD_PASS


def test_nothing_opens_in_a_gap(lane):
    lane.tracker.require_reading()
    assert outcome(judge(lane, known())) == Reason.INCOMPLETE
    assert show(lane) == Reason.UNKNOWN_VEHICLE


@pytest.mark.parametrize(
    ("memory", "expected"),
    [
        ({"findings": "mass"}, Reason.FINDING),
        ({"opened_ticket": TICKET - 1}, Reason.USED_PASS),
        ({"opened_ticket": TICKET}, Action.OPEN_BARRIER),
    ],
)
def test_what_the_lane_remembers_goes_before_the_pass(lane, memory, expected):
    lane.state.remember(own_mrn(), **memory)
    assert outcome(judge(lane, known())) == expected


@pytest.mark.parametrize(
    ("read", "waited_s", "expected", "signed_events"),
    [
        ({"tonnes": 50}, 0, Reason.FINDING, ["read"]),
        ({"tonnes": 0}, 0, Reason.INCOMPLETE, []),
        ({"tonnes": 0}, 90, Reason.INCOMPLETE, ["read"]),
        ({"seals": {}}, 0, None, []),
        ({"vehicle": "", "trailer": "", "containers": (), "tonnes": 0}, 0, Reason.UNKNOWN_VEHICLE, []),
    ],
)
def test_a_difference_stops_the_truck_and_is_signed_when_reading_is_over(read, waited_s, expected, signed_events):
    lane = empty_lane()
    arrive(lane, **read)
    wait(lane, waited_s)
    assert (outcome(judge(lane, known())), events(lane)) == (expected, signed_events)


def test_the_entry_waits_for_the_offer_and_names_it():
    lane = empty_lane(ENTRY)
    arrive(lane)
    assert (outcome(judge(lane, known())), events(lane)) == (Reason.NO_OFFER, [])
    assert judge(lane, known("offered", offer=bytes(32))).passage["offer"] == bytes(32)


@pytest.mark.parametrize(("reasons", "count"), [(["finding"] * 2, 1), ([str(number) for number in range(20)], 12)])
def test_a_stopped_truck_does_not_fill_its_record(lane, reasons, count):
    visit = lane.state.waiting
    for why in reasons:
        offline.report_shut(lane, visit, why)
        visit.signing.marks = tuple(mark for statement in statements(lane) for mark in statement.marks)
    assert len(statements(lane)) == count


def show_pass(lane, at, logged_for="nobody"):
    visit = lane.state.waiting
    visit.crossing_pass = signed(facts(at)).encode() if at else b""
    return offline.decide_on_shown_pass(lane, visit, Passes(None, "", POLICY, logged_for), "no answer")


def show(lane, at="at_border", logged_for="nobody"):
    return outcome(show_pass(lane, at, logged_for))


@pytest.mark.parametrize(
    ("signs", "read", "at", "expected"),
    [
        (EXIT, {}, "at_border", Action.OPEN_BARRIER),
        (EXIT, {"vehicle": "CN/778ABC18", "reported": "778ABC18"}, "at_border", Action.OPEN_BARRIER),
        (EXIT, {"vehicle": ""}, "at_border", Reason.UNKNOWN_VEHICLE),
        (EXIT, {"vehicle": NEAR}, "at_border", Reason.BAD_PASS),
        (EXIT, {"seals": {}}, "at_border", Reason.BAD_PASS),
        (("reach_border",), {"seals": {SEAL: "broken"}}, "started", Reason.BAD_PASS),
        (EXIT, {}, "", Reason.NO_PASS),
        (("arrive", "weigh_out"), {}, "handed_over", Reason.NO_PASS),
    ],
)
def test_a_shown_pass_opens_only_for_its_plate_and_seals(signs, read, at, expected):
    lane = empty_lane(signs)
    arrive(lane, **read)
    assert show(lane, at) == expected


def test_the_officer_is_told_only_what_is_wrong_with_a_shown_pass():
    lane = empty_lane()
    arrive(lane, vehicle=NEAR)
    detail = show_pass(lane, "at_border").detail
    assert NEAR in detail
    assert SEAL not in detail


def test_a_shown_pass_does_not_decide_between_two_plates(lane):
    see(lane, vehicle=BEHIND)
    assert show(lane) == Reason.AMBIGUOUS


def test_a_shown_pass_does_not_count_for_a_truck_in_anothers_place(lane):
    lane.state.waiting.arrival = "in another's place"
    assert show(lane) == Reason.AMBIGUOUS


def test_a_shown_pass_does_not_lift_a_hold(lane):
    lane.state.holds["1"] = Hold((own_mrn(),), "officer")
    assert show(lane) == Reason.STOPPED


@pytest.mark.parametrize(("seal", "expected"), [(SEAL, Reason.FINDING), (OTHER_SEAL, Action.OPEN_BARRIER)])
def test_a_seal_that_was_heard_broken_stops_its_truck(lane, seal, expected):
    notices.add(lane, Notice("seal", seal, "broken"))
    assert show(lane) == expected


def test_a_notice_about_a_movement_is_not_taken_for_one_about_a_seal_of_that_name(lane):
    notices.add(lane, Notice("mrn", SEAL, notices.CALLED))
    assert show(lane) == Action.OPEN_BARRIER


def test_a_pass_from_after_the_step_opens_only_for_the_visit_that_signed_it(lane):
    assert show(lane, "offered") == Reason.OTHER_STATE
    lane.state.waiting.signing.movement = own_mrn()
    assert show(lane, "offered") == Action.OPEN_BARRIER


def test_a_pass_from_too_early_does_not_open_even_for_the_visit_that_signed():
    lane = empty_lane(ENTRY)
    arrive(lane).signing.movement = own_mrn()
    assert show(lane, "started") == Reason.OTHER_STATE


@pytest.mark.parametrize(("who", "expected"), [("another", Reason.USED_PASS), ("this visit", Action.OPEN_BARRIER)])
def test_a_shown_pass_is_used_once(lane, who, expected):
    assert (show(lane, logged_for=who), lane.effects) == (expected, [])


def test_a_step_in_the_outbox_is_not_signed_again(lane):
    lane.local = Local({}, (), [(own_mrn(), "reach_border")])
    show(lane, "started")
    assert events(lane) == ["offer"]
    assert LogPassage(lane.state.waiting) in lane.effects


@pytest.mark.parametrize(
    ("signs", "expected"), [(("reach_border",), ["read", "reach_border"]), (EXIT, ["reach_border", "offer"])]
)
def test_an_unweighed_truck_gets_the_steps_that_the_contract_can_take(signs, expected):
    lane = empty_lane(signs)
    arrive(lane, tonnes=0)
    show(lane, "started")
    assert events(lane) == expected


@pytest.mark.parametrize(
    ("devices", "seals", "is_signed"), [(("seals",), {}, True), ((), {SEAL: "intact"}, True), ((), {}, False)]
)
def test_seals_are_signed_if_they_were_read_or_should_have_been(devices, seals, is_signed):
    lane = empty_lane(("reach_border",), devices=devices)
    arrive(lane, seals=seals)
    show(lane, "started")
    assert ("seals" in statements(lane)[0].payload) == is_signed


@pytest.mark.parametrize(("signs", "expected"), [(EXIT, Reason.USED_PASS), (ENTRY, "accept")])
def test_a_pass_that_another_exit_has_cleared_opens_only_the_entry(signs, expected):
    lane = empty_lane(signs)
    arrive(lane)
    baseline = facts("offered").baseline._replace(clearances=(("offer", "kz/lane/2", 1),))
    used = KnownPass(replace(facts("offered"), baseline=baseline), "", bytes(32), ())
    assert outcome(judge(lane, used)) == expected
