"""A frozen scale must weigh nobody, and a working one must not be taken for frozen.

A story is a row of messages: a truck's plate, a presence, kilograms (`~` if in motion), or `+` and seconds that pass.
"""

from functools import partial

import pytest

from comity._api.bridge.lane.core.readings import DeviceReading, LaneReadings, weighing
from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.core.state import LaneState
from comity._api.bridge.lane.core.tracker import VisitTracker
from tests.support.harnesses.lane_on_contracts import EXIT

PLATES = {"first": "CN/新G12345", "second": "KZ/118ABC18"}
WEIGHED = "0 first whole 45000"


@pytest.fixture(params=[False, True], ids=["any follower", "zero between trucks"])
def play(request):
    return partial(play_story, zero_between_trucks=request.param)


def play_story(story, **settings):
    rules = LaneRules("", EXIT, **settings)
    state = LaneState()
    tracker = VisitTracker(rules, "kz/lane/a", state, 100_000)
    for word in story.split():
        tracker.tick(tracker.now_ms + 200)
        if word in PLATES:
            tracker.take(DeviceReading(LaneReadings(vehicle=PLATES[word])))
        elif word in ("none", "partial", "several", "occupied", "whole"):
            tracker.take(DeviceReading(LaneReadings(), presence=word))
        elif word == "open":
            tracker.release("opened")
        elif word == "officer":
            tracker.vouch()
        elif word == "disconnect":
            tracker.lose_scale()
        elif word == "restart":
            tracker = VisitTracker(rules, "kz/lane/a", state, tracker.now_ms)
            tracker.restart()
        elif word.startswith("+"):
            tracker.tick(tracker.now_ms + int(word) * 1000)
        else:
            tracker.take(weighing(int(word.lstrip("~")) * 1000, is_stable=word.isdigit()))
    return tracker


@pytest.mark.parametrize(
    ("departure", "frozen_kg"),
    [
        pytest.param("45020 partial several partial", 45020, id="after wavering, with a close follower"),
        pytest.param("30000 partial none partial", 30000, id="half off the scale"),
        pytest.param("partial ~30000 none 30000 +2 partial", 30000, id="first stable in the gap"),
        pytest.param("~30000 none 30000 +2 occupied", 30000, id="first stable in the gap of a loop"),
        pytest.param("partial ~29980 none 30000 +2 partial", 30000, id="settling upwards in the gap"),
        pytest.param("partial ~30000 none disconnect 30000 +2 partial", 30000, id="reconnecting in the gap"),
        pytest.param("partial ~30000 restart none 30000 +2 partial", 30000, id="restarting in the gap"),
        pytest.param("partial none +20 occupied none occupied", 45000, id="with a flicker under the next truck"),
        pytest.param("partial none 45020 +2 occupied", 45020, id="wavering in the gap"),
        pytest.param("partial none +20 partial", 45000, id="with a long gap"),
    ],
)
@pytest.mark.parametrize("interruption", ["", "disconnect", "restart"])
def test_a_scale_that_froze_under_a_departing_truck_weighs_the_next_only_once_it_moves(
    play, departure, frozen_kg, interruption
):
    story = f"{WEIGHED} open {departure} {interruption} {frozen_kg} second whole officer +11"
    tracker = play(story)
    assert (tracker.front.vehicle, tracker.front.seen.mass_g) == (PLATES["second"], None)
    assert "may be frozen" in tracker.fault(tracker.now_ms)

    tracker = play_story(f"{story} ~20000 {frozen_kg} second +11")
    assert tracker.front.seen.mass_g == frozen_kg * 1000
    assert not tracker.fault(tracker.now_ms)


@pytest.mark.parametrize(
    "story",
    [
        pytest.param("0 first occupied 45000 +1 none occupied first", id="a loop flickers"),
        pytest.param("0 first partial 45000 whole none whole first", id="a curtain flickers"),
        pytest.param("none 0 first ~20000 45000 partial whole", id="a curtain reports late"),
        pytest.param(f"{WEIGHED} disconnect 45000 first", id="the scale reconnects"),
        pytest.param(f"{WEIGHED} restart whole 45000 first", id="the lane restarts"),
        pytest.param(f"{WEIGHED} open partial none 0 second whole", id="the next truck is as heavy"),
    ],
)
def test_an_honest_truck_is_weighed(play, story):
    tracker = play(f"{story} 45000 +11")
    assert tracker.front.seen.mass_g == 45_000_000
    assert not tracker.fault(tracker.now_ms)


@pytest.mark.parametrize(("load", "mass_g"), [("38000 +20 whole", None), ("partial whole 38000", 38_000_000)])
def test_the_mass_of_an_empty_deck_is_not_kept_for_the_truck_behind(play, load, mass_g):
    tracker = play(f"{WEIGHED} ~20000 0 none {load} +5 none 0 open +11 second +5", weighed_until_open=False)
    assert (tracker.front.vehicle, tracker.front.seen.mass_g) == (PLATES["second"], mass_g)


@pytest.mark.parametrize("gap", ["none +2", "partial none", "none +60 restart 45000", "none +60 disconnect 45000"])
def test_a_mass_that_froze_before_it_counted_does_not_count_for_the_next_truck(play, gap):
    tracker = play(f"0 first occupied 45000 +1 {gap} occupied second 45000 second +11")
    assert (tracker.front.vehicle, tracker.front.seen.mass_g) == (PLATES["second"], None)


@pytest.mark.parametrize("interruption", ["", "disconnect", "restart"])
def test_a_frozen_scale_that_wavers_weighs_the_next_truck_only_after_zero(interruption):
    story = f"{WEIGHED} open partial none +3 partial {interruption} 45020 second whole 45000 officer +11"
    assert play_story(story).front.seen.mass_g == 45_000_000
    tracker = play_story(story, zero_between_trucks=True)
    assert tracker.front.seen.mass_g is None
    assert "has not shown zero" in tracker.fault(tracker.now_ms)
    assert play_story(f"{story} 0 second 38000 +5", zero_between_trucks=True).front.seen.mass_g == 38_000_000


@pytest.mark.parametrize("wrong", ["none", "partial"])
@pytest.mark.parametrize(("seconds", "is_gap"), [(1, False), (2, True), (600, True)])
def test_a_sensor_ends_no_visit_on_a_loaded_deck_and_two_seconds_are_a_gap(play, wrong, seconds, is_gap):
    tracker = play(f"{WEIGHED} {wrong} +{seconds} whole")
    assert (tracker.ended, bool(tracker.front.gap_ms)) == ([], is_gap)
