"""Which truck the answer of another system counts for, and for how long."""

from dataclasses import replace

import pytest

from comity._api.bridge.alerts import Halt, Reason
from comity._api.bridge.lane.core import alarm_closing, notices, suspicions
from comity._api.bridge.lane.core.events import OfficersOrder
from comity._api.bridge.lane.core.readings import DeviceReading, LaneReadings, weighing
from comity._api.bridge.lane.core.state import Notice
from comity._api.bridge.lane.core.suspicion_table import ON_MOVEMENT, Stage, Suspicion
from comity._api.protocol.lanes import READING
from tests.api.bridge.lane.core.support import (
    NOTHING,
    ONLY_PLATE,
    OTHER_MRN,
    SEAL,
    arrive,
    empty_lane,
    outcome,
    own_mrn,
    recognise,
    under_way,
    wait,
)
from tests.support.lanes.single_trucks import BEHIND, NEAR, PLATE, TRAILER

GARBLED = "KZ/713A8C10"
HALF_HOUR_S = 1800


@pytest.fixture
def lane():
    lane = empty_lane(required=("portal",))
    under_way(lane, PLATE, TRAILER, BEHIND)
    return lane


def hear(lane, answer, plate="", system="portal", is_old=False):
    notices.take_answer(lane, DeviceReading(LaneReadings(plate), device=system, answer=answer), is_old=is_old)


def close(lane, heard_ms, truck=""):
    return alarm_closing.close(lane, OfficersOrder("1", "close_alarm", heard_ms, truck, "an officer"))


def close_alarms(lane):
    for alarm in [*lane.state.alarms]:
        close(lane, alarm.heard_ms)


def enter(lane, **read):
    return recognise(lane, arrive(lane, **read))


def leave(lane, visit):
    lane.tracker.take(weighing(0))
    notices.hand_over(lane, visit)
    wait(lane, 11)


def let_through(lane, visit):
    lane.tracker.release("opened")
    notices.spend_approvals(lane, visit)


def why(lane, visit, *stood_in_for):
    return outcome(notices.objection(lane, visit, stood_in_for))


def to_report(lane):
    return [suspicion.subject for suspicion in lane.state.suspicions if suspicion.stage in ON_MOVEMENT]


def test_a_repeat_renews_an_answer_but_not_the_time_at_which_a_seal_broke(lane):
    began_ms = lane.now_ms
    for _ in range(2):
        notices.add(lane, Notice("seal", SEAL, "broken"))
        hear(lane, "yes", PLATE)
        wait(lane, 1)
    assert [notice.heard_ms - began_ms for notice in lane.state.notices] == [0, 1000]


def test_a_flood_of_answers_is_bounded_and_pushes_out_no_broken_seal(lane):
    notices.add(lane, Notice("seal", SEAL, "broken"))
    lane.state.notices += [Notice("plate", f"{READING}{number}", "yes") for number in range(notices.MAX_NOTICES - 1)]
    hear(lane, "yes", BEHIND)
    assert (len(lane.state.notices), lane.state.notices[0].what) == (notices.MAX_NOTICES, "broken")


@pytest.mark.parametrize(
    ("notice", "life_s"),
    [
        (Notice("plate", READING + PLATE, "yes"), HALF_HOUR_S),
        (Notice("visit", "a visit", "called"), HALF_HOUR_S),
        (Notice("mrn", OTHER_MRN, "called"), 3 * 86_400),
        (Notice("seal", SEAL, "broken", looked_up_ms=1), 3 * 86_400),
    ],
)
def test_what_is_due_for_a_record_lasts_three_days_and_all_else_half_an_hour(lane, notice, life_s):
    notices.add(lane, replace(notice))
    for seconds, left in ((life_s, 1), (1, 0)):
        wait(lane, seconds)
        notices.expire(lane)
        assert len(lane.state.notices) == left


def test_a_truck_cannot_outwait_a_misread_no(lane):
    visit = enter(lane)
    hear(lane, "no", GARBLED)
    wait(lane, HALF_HOUR_S + 1)
    notices.expire(lane)
    assert why(lane, visit) == Reason.OBJECTION


def test_a_yes_opens_once_even_if_it_is_repeated(lane):
    visit = enter(lane)
    hear(lane, "no", PLATE)
    hear(lane, "yes", PLATE)
    let_through(lane, visit)
    hear(lane, "yes", PLATE)
    leave(lane, visit)
    assert why(lane, enter(lane)) == Reason.NO_APPROVAL


@pytest.mark.parametrize(("released", "plate"), [("diverted", PLATE), ("opened", BEHIND)])
def test_a_yes_during_a_departure_is_kept_for_a_truck_that_has_not_passed(lane, released, plate):
    under_way(lane)
    visit = enter(lane)
    lane.tracker.release(released)
    hear(lane, "yes", plate)
    leave(lane, visit)
    assert why(lane, arrive(lane, vehicle=plate)) is None


def test_an_unnamed_yes_counts_for_a_truck_that_was_sent_out_and_has_not_moved(lane):
    visit = enter(lane)
    lane.tracker.release("diverted")
    hear(lane, "yes")
    assert why(lane, visit) is None


def test_an_unnamed_yes_may_come_just_before_its_truck(lane):
    hear(lane, "yes")
    assert why(lane, enter(lane)) is None


def test_an_unnamed_yes_in_a_gap_withdraws_no_refusal(lane):
    visit = enter(lane)
    hear(lane, "no")
    lane.tracker.require_reading()
    hear(lane, "yes")
    assert why(lane, visit) == Reason.OBJECTION


def test_the_yes_for_a_near_plate_does_not_withdraw_an_unnamed_no(lane):
    under_way(lane)
    for plate, answer in ((PLATE, "no"), (NEAR, "yes")):
        visit = arrive(lane, vehicle=plate)
        hear(lane, answer)
        leave(lane, visit)
    assert why(lane, enter(lane)) == Reason.OBJECTION


@pytest.mark.parametrize("read", [NOTHING, {"vehicle": GARBLED}])
def test_an_unnamed_no_follows_the_movement_whatever_the_cameras_have_read(lane, read):
    visit = enter(lane, **read)
    hear(lane, "no")
    leave(lane, visit)
    assert why(lane, enter(lane)) == Reason.OBJECTION


def test_a_truck_cannot_wait_out_the_no_of_a_system_whose_yes_is_not_required(lane):
    hear(lane, "no", PLATE, system="not required")
    wait(lane, 4 * HALF_HOUR_S)
    notices.expire(lane)
    hear(lane, "yes", PLATE)
    assert why(lane, enter(lane)) == "objection"


@pytest.mark.parametrize("plate", [PLATE, GARBLED])
def test_the_no_of_a_system_whose_yes_is_not_required_stops_the_truck(lane, plate):
    hear(lane, "yes", PLATE)
    hear(lane, "no", plate, system="not required")
    assert why(lane, enter(lane)) == "objection"


@pytest.mark.parametrize(
    ("answer", "plate", "how"),
    [
        ("no", GARBLED, {"is_old": True}),
        ("alarm", GARBLED, {"is_old": True}),
        ("alarm", "", {"is_old": True}),
        ("alarm", BEHIND, {}),
    ],
)
def test_an_answer_that_is_not_about_the_next_truck_does_not_stop_it(lane, answer, plate, how):
    hear(lane, "yes", PLATE)
    hear(lane, answer, plate, **how)
    close_alarms(lane)
    assert why(lane, enter(lane)) is None


def test_another_plate_is_not_taken_for_a_misreading_while_the_plates_in_use_are_unknown(lane):
    under_way(lane)
    hear(lane, "yes", PLATE)
    hear(lane, "no", BEHIND)
    assert why(lane, enter(lane)) is None


def test_a_no_with_the_trucks_own_plate_is_not_shown_as_a_misreading(lane):
    hear(lane, "no", PLATE)
    assert notices.objection(lane, enter(lane)) == Halt(Reason.OBJECTION, "portal: no")


def test_a_misread_no_outlasts_backing_out_and_another_trucks_yes(lane):
    hear(lane, "yes", PLATE)
    hear(lane, "no", GARBLED)
    leave(lane, enter(lane))
    visit = enter(lane)
    hear(lane, "yes", BEHIND)
    assert why(lane, visit) == Reason.OBJECTION
    assert notices.systems_saying(lane, visit, "yes") == []


def test_an_alarm_does_not_withdraw_a_misread_no(lane):
    visit = enter(lane)
    hear(lane, "no", GARBLED)
    hear(lane, "alarm", PLATE)
    assert GARBLED in notices.objection(lane, visit).detail


@pytest.mark.parametrize("answer", ["no", "alarm"])
def test_an_answer_that_names_an_unplanned_truck_in_the_lane_spares_the_next(lane, answer):
    visit = arrive(lane, vehicle=GARBLED)
    hear(lane, answer, GARBLED)
    leave(lane, visit)
    leave(lane, arrive(lane, **NOTHING))
    close_alarms(lane)
    assert why(lane, enter(lane)) == Reason.NO_APPROVAL


@pytest.mark.parametrize("answer", ["no", "alarm"])
def test_a_misread_answer_still_stops_a_truck_that_backs_out_at_once(lane, answer):
    visit = enter(lane)
    hear(lane, "yes", PLATE)
    hear(lane, answer, GARBLED)
    leave(lane, visit)
    assert why(lane, enter(lane)) == Reason.OBJECTION


@pytest.mark.parametrize(
    ("yes_plate", "alarm_plate", "system", "is_kept"),
    [
        (PLATE, PLATE, "portal", False),
        (PLATE, "", "portal", False),
        (PLATE, PLATE, "scanner", True),
        ("", "", "portal", True),
    ],
)
def test_an_alarm_takes_back_its_systems_yes_with_that_trucks_plate(lane, yes_plate, alarm_plate, system, is_kept):
    visit = enter(lane)
    hear(lane, "yes", yes_plate)
    hear(lane, "alarm", alarm_plate, system)
    assert bool(notices.systems_saying(lane, visit, "yes")) == is_kept


@pytest.mark.parametrize("moment", ["standing", "gap", "opening", "leaving"])
def test_an_unnamed_alarm_counts_for_the_next_truck_too_unless_one_surely_stands_there(lane, moment):
    visit = enter(lane)
    lane.state.is_opening = moment == "opening"
    if moment == "gap":
        lane.tracker.require_reading()
    if moment == "leaving":
        let_through(lane, visit)
    hear(lane, "alarm")
    leave(lane, visit)
    following = arrive(lane, vehicle=BEHIND, **ONLY_PLATE)
    following.identity.movement = OTHER_MRN
    notices.claim_for(lane, following)
    assert to_report(lane) == ([own_mrn()] if moment == "standing" else [own_mrn(), OTHER_MRN])


def test_an_alarm_reaches_the_movement_of_a_departing_truck_at_once(lane):
    let_through(lane, enter(lane))
    hear(lane, "alarm")
    assert to_report(lane) == [own_mrn()]


def test_a_misread_alarm_during_a_departure_stops_that_truck_and_the_next(lane):
    visit = enter(lane)
    let_through(lane, visit)
    hear(lane, "alarm", GARBLED)
    assert notices.objection(lane, visit) == Halt(Reason.OBJECTION, "portal: alarm")
    leave(lane, visit)
    assert why(lane, arrive(lane, vehicle=BEHIND)) == Reason.OBJECTION


def test_a_misread_alarm_is_given_to_nobody_in_a_gap(lane):
    visit = enter(lane)
    lane.tracker.require_reading()
    hear(lane, "alarm", GARBLED)
    notices.claim_for(lane, visit)
    assert to_report(lane) == []


def test_an_alarm_that_has_found_its_movement_spares_the_next_truck_after_that_has_closed(lane):
    hear(lane, "alarm", BEHIND)
    suspicions.claim(lane, lane.state.suspicions[0], OTHER_MRN)
    under_way(lane, PLATE)
    enter(lane)
    assert to_report(lane) == [OTHER_MRN]


@pytest.mark.parametrize("named", ["", BEHIND, OTHER_MRN])
def test_closing_an_alarm_frees_no_suspect(lane, named):
    visit = arrive(lane, **NOTHING)
    hear(lane, "alarm")
    assert close(lane, lane.now_ms, named)
    assert why(lane, visit, "portal") == Reason.OBJECTION


@pytest.mark.parametrize("plate", [PLATE, GARBLED, ""])
def test_a_named_trip_gets_no_second_finding_when_it_comes_as_the_suspect(lane, plate):
    hear(lane, "alarm", plate)
    close(lane, lane.now_ms, own_mrn())
    (named,) = (suspicion for suspicion in lane.state.suspicions if suspicion.stage is Stage.NAMED)
    lane.state.suspicions.remove(named)  # the record has the finding
    assert (why(lane, enter(lane), "portal"), to_report(lane)) == (None, [])


@pytest.mark.parametrize(
    ("changes", "life_s"),
    [({"looked_up_ms": 1}, 3 * 86_400), ({"claimed_by": (OTHER_MRN,)}, HALF_HOUR_S), ({}, 30 * 86_400)],
)
def test_a_suspicion_waits_three_days_for_its_record_and_any_time_for_the_link(lane, changes, life_s):
    suspicions.add(lane, Suspicion(Stage.PLATE, READING + PLATE, "portal", **changes))
    for seconds, left in ((life_s, 1), (1, int(not changes))):
        wait(lane, seconds)
        suspicions.expire(lane)
        assert len(lane.state.suspicions) == left


def test_a_flood_of_alarms_first_pushes_out_the_suspicions_that_have_reached_a_record(lane, monkeypatch):
    monkeypatch.setattr(suspicions, "_KEPT", 2)
    for plate, claimed_by in ((PLATE, ()), (NEAR, (OTHER_MRN,)), (BEHIND, ())):
        suspicions.add(lane, Suspicion(Stage.PLATE, plate, "portal", claimed_by=claimed_by))
    assert [suspicion.subject for suspicion in lane.state.suspicions] == [PLATE, BEHIND]


def test_an_alarm_with_part_of_a_plate_reaches_that_movement_even_after_its_task_is_closed(lane):
    hear(lane, "alarm", "KZ/778AB", is_old=True)
    assert close(lane, lane.now_ms)
    assert not close(lane, lane.now_ms)
    enter(lane)
    assert to_report(lane) == [own_mrn()]


@pytest.mark.parametrize("read", [NOTHING, {"vehicle": GARBLED}])
def test_an_unnamed_alarm_waits_for_a_truck_that_has_left_unidentified(lane, read):
    visit = arrive(lane, **read)
    hear(lane, "alarm")
    leave(lane, visit)
    enter(lane)
    assert to_report(lane) == [own_mrn()]


def test_an_alarm_follows_the_plate_if_a_doubt_takes_back_its_movement(lane):
    visit = arrive(lane)
    hear(lane, "alarm")
    suspicions.claim(lane, lane.state.suspicions[0], OTHER_MRN)
    leave(lane, visit)
    enter(lane)
    assert to_report(lane) == [OTHER_MRN, own_mrn()]


def test_a_movement_gets_only_its_own_figures_and_each_alarm_once(lane):
    notices.add(lane, Notice("visit", "another visit", "called"))
    hear(lane, "alarm", PLATE)
    visit = enter(lane)
    notices.claim_for(lane, visit)
    notices.claim_for(lane, visit)
    assert (to_report(lane), [notice.kind for notice in lane.state.notices]) == ([own_mrn()], ["visit"])
    assert why(lane, visit) == Reason.OBJECTION


@pytest.mark.parametrize(
    ("changes", "system", "expected"),
    [
        ({}, "scanner", Reason.NO_APPROVAL),
        ({}, "portal", Reason.OBJECTION),
        ({"stage": Stage.DUE}, "scanner", Reason.OBJECTION),
        ({"unrecorded_ms": 0}, "scanner", Reason.OBJECTION),
    ],
)
def test_an_officer_overrules_only_an_alarm_that_the_ledger_has_not_taken(lane, changes, system, expected):
    visit = enter(lane)
    suspicions.add(lane, replace(Suspicion(Stage.SIGNED, own_mrn(), "scanner", unrecorded_ms=1), **changes))
    assert why(lane, visit, system) == expected


def test_a_broken_seal_and_an_alarm_that_is_on_record_are_left_to_the_contract(lane):
    notices.add(lane, Notice("seal", SEAL, "broken"))
    suspicions.add(lane, Suspicion(Stage.PLATE, READING + PLATE, "portal", claimed_by=(own_mrn(),)))
    assert why(lane, enter(lane), "portal") is None


def test_a_yes_is_spent_on_its_visit_and_still_counts_behind_a_stuck_arm(lane):
    hear(lane, "yes", PLATE)
    visit = enter(lane)
    let_through(lane, visit)
    assert why(lane, visit) is None


def test_a_misread_no_that_is_repeated_after_the_arrival_needs_no_second_stand_in(lane):
    first_ms = lane.now_ms
    hear(lane, "no", GARBLED)
    visit = enter(lane)
    wait(lane, 10)
    hear(lane, "no", GARBLED)
    assert notices.refused_since_ms(lane, visit) == {"portal": first_ms}


def test_an_alarm_on_its_way_to_the_record_still_stops_the_truck(lane):
    suspicions.add(lane, Suspicion(Stage.SIGNED, own_mrn(), "portal"))
    before = [replace(suspicion) for suspicion in lane.state.suspicions]
    assert why(lane, enter(lane)) == Reason.OBJECTION
    assert lane.state.suspicions == before


def test_another_movements_alarm_spares_a_truck_that_returns_after_that_has_closed(lane):
    visit = enter(lane)
    hear(lane, "alarm", BEHIND)
    suspicions.claim(lane, lane.state.suspicions[0], OTHER_MRN)
    leave(lane, visit)
    under_way(lane, PLATE)
    enter(lane)
    assert to_report(lane) == [OTHER_MRN]


def test_the_same_misread_no_for_a_second_truck_does_not_free_the_first(lane):
    first = enter(lane)
    hear(lane, "no", GARBLED)
    leave(lane, first)
    second = arrive(lane, vehicle=BEHIND, **ONLY_PLATE)
    hear(lane, "no", GARBLED)
    assert (why(lane, first), why(lane, second)) == (Reason.OBJECTION, Reason.OBJECTION)
