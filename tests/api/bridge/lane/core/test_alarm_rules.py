"""Which alarms are repeats, and which trucks the closing of an alarm holds."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from comity._api.bridge.alerts import Halt, Reason
from comity._api.bridge.lane.core import alarm_closing, alarms, holds
from comity._api.bridge.lane.core.events import OfficersOrder
from comity._api.protocol.lanes import alarm_hold_id
from tests.support.contracts.corridor import make_mrn

FIRST, SECOND, THIRD = map(make_mrn, (1, 2, 3))


@pytest.fixture
def lane():
    lane = Mock(now_ms=0, state=SimpleNamespace(alarms=[], holds={}, lifted_holds={}))
    lane.has_lasted = lambda since_ms, seconds: lane.now_ms - since_ms >= seconds * 1000
    return lane


@pytest.mark.parametrize(("plate", "count"), [("KZ/123ABC02", 1), ("", 2)])
def test_an_alarm_after_a_minute_is_a_repeat_only_if_it_names_the_same_plate(lane, plate, count):
    alarms.note(lane, "portal", plate)
    lane.now_ms += 60_000
    alarms.note(lane, "portal", plate)
    assert len(lane.state.alarms) == count


def close(lane, movement):
    alarm = alarms.note(lane, "portal", "")
    alarm_closing.close(
        lane, Mock(id="order", visit=alarm.heard_ms, movement=movement, other_names=(), is_decided=False)
    )


def test_a_closing_that_names_no_truck_holds_none(lane):
    close(lane, "")
    assert lane.state.holds == {}


def test_a_closing_of_an_alarm_that_is_gone_leaves_the_open_one_and_holds_nobody(lane):
    alarm = alarms.note(lane, "portal", "")
    assert not alarm_closing.close(lane, OfficersOrder("order", "close_alarm", alarm.heard_ms - 1, FIRST, "officer"))
    assert lane.state.alarms == [alarm]
    assert lane.state.holds == {}


def test_a_replaced_lane_opens_one_alarm_however_often_it_is_told(lane):
    lane.state.created_ms = 7
    alarms.note_replacement(lane)
    alarms.note_replacement(lane)
    assert [(each.source, each.count) for each in lane.state.alarms] == [("replaced lane", 1)]


def test_a_trip_gets_the_finding_only_if_it_was_added_to_this_alarms_hold(lane, monkeypatch):
    named = []
    monkeypatch.setattr(alarm_closing.suspicions, "name", lambda _lane, _heard_ms, _source, mrn: named.append(mrn))
    close(lane, FIRST)
    added = {alarm_hold_id("order", SECOND): Mock(names=[SECOND]), alarm_hold_id("other", THIRD): Mock(names=[THIRD])}
    alarm_closing.report_further_trips(lane, Mock(holds=added))
    assert named == [FIRST, SECOND]


def test_a_truck_that_waits_for_an_alarm_is_not_shown_as_freed_from_a_hold(lane):
    visit = Mock(stop=Halt(Reason.OPEN_ALARM, "portal"))
    assert holds.present_stop(lane, visit) == (Reason.OPEN_ALARM, "portal")
