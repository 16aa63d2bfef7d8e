"""How a lane counts, keeps and shows its open alarms."""

from types import SimpleNamespace

import pytest

from comity._api.bridge.alerts import Reason
from comity._api.bridge.lane.core import alarms
from comity._api.bridge.lane.core.context import LaneContext

PLATE = "123ABC02"


@pytest.fixture
def lane():
    return LaneContext(None, "kz/terminal/bakhty", SimpleNamespace(alarms=[]), SimpleNamespace(front=None), 1_000_000)


def test_a_lane_is_shut_exactly_while_it_has_an_alarm(lane):
    assert alarms.halt(lane) is None
    alarms.note(lane, "portal", PLATE)
    assert alarms.halt(lane).why == Reason.OPEN_ALARM


def test_only_a_prompt_repeat_with_the_same_source_plate_and_visit_counts_as_one_alarm(lane):
    for source, plate in (("portal", PLATE), ("portal", PLATE), ("portal", ""), ("scanner", PLATE)):
        alarms.note(lane, source, plate)
    lane.tracker.front = SimpleNamespace(name="next visit")
    alarms.note(lane, "portal", PLATE)
    lane.now_ms += 301_000
    alarms.note(lane, "portal", PLATE)
    assert [alarm.count for alarm in lane.state.alarms] == [2, 1, 1, 1, 1]
    assert all(alarms.find(lane, alarm.heard_ms) is alarm for alarm in lane.state.alarms)


def test_an_alarm_without_a_plate_is_a_repeat_only_for_a_few_seconds(lane):
    for pause_ms in (0, 4_999, 5_000, 240_000):
        lane.now_ms += pause_ms
        alarms.note(lane, "portal", "")
    assert [alarm.count for alarm in lane.state.alarms] == [2, 1, 1]


def test_beyond_the_limit_the_oldest_alarm_is_dropped_and_logged(lane, monkeypatch):
    monkeypatch.setattr(alarms, "_KEPT", 2)
    for source in "abc":
        alarms.note(lane, source, PLATE)
    assert ([alarm.source for alarm in lane.state.alarms], len(lane.effects)) == (["b", "c"], 1)


def test_an_alert_shows_the_plate_or_that_there_was_none_and_counts_repeats(lane):
    for plate in (PLATE, "", ""):
        alarms.note(lane, "portal", plate)
    assert [(alert.detail, alert.there, alert.missing) for alert in alarms.alerts(lane).values()] == [
        ("portal", (f"vehicle {PLATE}",), ()),
        ("portal (2)", (), ("vehicle",)),
    ]
