"""What a lane asks the ledger, and what it makes of the answers."""

from dataclasses import replace

import pytest

from comity._api.bridge.alerts import Reason
from comity._api.bridge.lane.core import notices
from comity._api.bridge.lane.core.events import (
    Action,
    FetchProof,
    Found,
    Local,
    LookUp,
    Poll,
)
from comity._api.bridge.lane.core.online import OnlineJudge
from comity._api.bridge.lane.core.readings import weighing
from comity._api.bridge.lane.core.state import Hold, Notice
from comity._api.bridge.lane.core.visit import Signing
from comity._api.protocol.lanes import READING
from tests.api.bridge.lane.core.support import (
    NOTHING,
    OTHER_MRN,
    TERMINAL,
    arrive,
    blocked_by,
    cleared,
    empty_lane,
    outcome,
    own_mrn,
    record,
    see,
    wait,
)
from tests.support.harnesses.memory_post import grams
from tests.support.lanes.single_trucks import BEHIND, NEAR, PLATE


class Truck:
    """A truck in a lane that has just fetched the plates in use."""

    def __init__(self, **read):
        self.lane = empty_lane()
        self.visit = arrive(self.lane, **read)
        self.judge = OnlineJudge(self.lane)
        self.judge.plates_ms = self.lane.now_ms

    def look_up(self):
        return self.judge.look_up(self.visit)

    def find(self, *views, suspended=()):
        return outcome(self.judge.take_records(self.visit, Found(self.look_up(), views, suspended)))

    def prove(self, view):
        return outcome(self.judge.take_proof(self.visit, view))


def offered():
    return record("offered", **cleared("offer"))


@pytest.fixture
def truck():
    return Truck()


@pytest.fixture
def signed_for(truck):
    offer = truck.judge.take_records(truck.visit, Found(truck.look_up(), [record()]))
    truck.visit.signing.marks = offer.marks
    return truck


def test_a_seal_that_is_heard_in_an_empty_lane_is_not_looked_up():
    assert outcome(Truck(vehicle="", trailer="", containers=(), tonnes=0).look_up()) == Reason.UNKNOWN_VEHICLE


def test_a_partial_plate_needs_recent_plates_in_use_from_this_visit():
    truck = Truck(reported="778ABC18")
    assert isinstance(truck.look_up(), LookUp)
    truck.judge.plates_ms -= 1
    assert truck.look_up() is Action.FETCH_PLATES
    truck.judge.plates_ms += 1
    wait(truck.lane, 30)
    assert truck.look_up() is Action.FETCH_PLATES


def test_other_records_are_sought_only_if_something_foreign_is_read(signed_for):
    assert signed_for.look_up() == LookUp(own_mrn(), ())
    see(signed_for.lane, vehicle=BEHIND)
    assert ("vehicle", BEHIND) in signed_for.look_up().identifiers


def test_an_officers_word_is_sought_for_an_unread_or_stopped_truck(signed_for):
    signed_for.visit.stop.why = Reason.FINDING
    for truck in (signed_for, Truck(**NOTHING)):
        assert ("participant", TERMINAL) in truck.look_up().identifiers


def test_an_officers_word_and_the_plates_in_use_are_sought_in_a_gap(signed_for):
    signed_for.lane.tracker.require_reading()
    assert ("participant", TERMINAL) in signed_for.look_up().identifiers
    wait(signed_for.lane, 30)
    assert signed_for.look_up() is Action.FETCH_PLATES


def test_a_new_plan_is_sought_if_the_movement_is_no_longer_expected(signed_for):
    assert ("vehicle", PLATE) in signed_for.find(record("planned")).identifiers


@pytest.mark.parametrize(
    ("notice", "expected"),
    [
        (Notice("plate", READING + NEAR, "yes"), Action.FETCH_PLATES),
        (Notice("plate", READING + BEHIND, "no", heard_during="a visit"), Action.FETCH_PLATES),
        (Notice("plate", READING + BEHIND, "yes"), "offer"),
        (Notice("plate", READING + PLATE, "yes"), "offer"),
    ],
)
def test_the_plates_in_use_are_fetched_if_an_answer_may_be_misread(truck, notice, expected):
    notices.add(truck.lane, notice)
    wait(truck.lane, 30)
    assert truck.find(record()) == expected


def test_a_hold_by_an_exact_name_needs_neither_the_plates_in_use_nor_a_movement(truck):
    truck.lane.state.holds["1"] = Hold((PLATE,), "officer")
    assert truck.find() == Reason.STOPPED
    wait(truck.lane, 30)
    assert truck.find(record()) == Reason.STOPPED


def test_a_doubt_is_shown_rather_than_a_hold_that_may_be_another_trucks(truck):
    truck.lane.state.holds["1"] = Hold((PLATE,), "officer")
    truck.visit.signing.movement = OTHER_MRN
    assert truck.find(record()) == Reason.AMBIGUOUS


def test_an_answer_from_before_the_latest_reading_decides_nothing(signed_for):
    found = Found(signed_for.look_up(), [offered()])
    see(signed_for.lane, vehicle=BEHIND)
    assert signed_for.judge.take_records(signed_for.visit, found) is None
    assert signed_for.prove(offered()) is None


def test_the_readings_of_a_truck_are_not_signed_for_one_that_an_officer_names_in_its_place(signed_for):
    lane = signed_for.lane
    lane.tracker.require_reading()
    named = record(mrn=OTHER_MRN, vehicle=BEHIND, assistance=[{"lane": TERMINAL, "recorded_ms": lane.now_ms}])
    assert signed_for.find(named) is None


def test_only_a_proof_of_the_clearance_opens(signed_for):
    assert signed_for.find(offered()) == FetchProof(own_mrn())
    assert signed_for.prove(None) is None
    assert signed_for.prove(record("offered", clearances=[])) is None
    assert signed_for.prove(offered()) is Action.OPEN_BARRIER


def test_a_proof_does_not_open_after_a_gap(signed_for):
    signed_for.lane.tracker.require_reading()
    assert signed_for.prove(offered()) is None


def test_a_proof_does_not_open_after_a_hold(signed_for):
    signed_for.lane.state.holds["1"] = Hold((PLATE,), "officer")
    assert signed_for.prove(offered()) == Reason.STOPPED


def test_a_suspension_stops_the_offer_but_not_the_report_of_the_border(truck):
    assert truck.find(record("started"), suspended=[own_mrn()]) == "reach_border"
    assert truck.find(record(), suspended=[own_mrn()]) == Reason.OTHER_STATE


def test_a_suspension_stops_a_cleared_truck(signed_for):
    assert signed_for.find(offered(), suspended=[own_mrn()]) == Reason.OTHER_STATE


def test_a_stuck_outbox_opens_nothing_unless_a_statement_is_only_early(signed_for):
    signed_for.judge.poll = Poll("refused")
    assert signed_for.find(offered()) == Reason.NO_ANSWER
    signed_for.judge.poll = Poll("refused", is_too_early=True)
    assert signed_for.find(offered()) == FetchProof(own_mrn())


def test_a_finding_is_remembered_until_a_record_with_all_the_lanes_statements_lacks_it(truck):
    truck.lane.local = Local({}, (), [(own_mrn(), "read")])
    for view in (record(**blocked_by("mass")), record()):
        assert truck.find(view) is None
        assert truck.lane.state.memory_of(own_mrn()).findings == "mass"
    truck.lane.local = Local({}, (), ())
    assert truck.find(record()) == "offer"
    assert truck.lane.state.memory_of(own_mrn()).findings == ""


def test_a_silent_system_stops_the_truck_but_a_finding_is_shown_first(truck):
    truck.lane.rules = replace(truck.lane.rules, required=("portal",))
    assert truck.find(record()) == Reason.NO_APPROVAL
    assert truck.find(record(**blocked_by("mass"))) == Reason.FINDING


@pytest.fixture
def refused(signed_for):
    signed_for.visit.signing = Signing(refused="wrong_state", refused_event="offer", refused_ms=signed_for.lane.now_ms)
    return signed_for


def test_only_the_refused_step_waits_for_a_minute(refused):
    assert refused.find(record()) == Reason.REFUSED
    assert refused.find(record("started")) == "reach_border"
    wait(refused.lane, 60)
    assert refused.find(record()) == "offer"


def test_a_refused_step_is_tried_again_on_a_new_reading(refused):
    refused.lane.tracker.take(weighing(grams(46)))
    assert refused.find(record()) == "offer"


@pytest.mark.parametrize(("error", "expected"), [("", None), ("refused", Reason.NO_ANSWER)])
def test_a_step_in_the_outbox_is_not_signed_again(error, expected):
    truck = Truck()
    truck.lane.local = Local({}, (), [(own_mrn(), "offer")])
    truck.judge.poll = Poll(error)
    assert truck.find(record()) == expected
