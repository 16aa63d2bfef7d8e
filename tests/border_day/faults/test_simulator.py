"""The lanes keep the simulator's invariants, and the simulator notices when they do not."""

from dataclasses import replace

import pytest

from tests.border_day.faults.alarm_simulation import ESCAPE, play_alarm
from tests.border_day.faults.alarm_story import AlarmStory, around_an_alarm
from tests.border_day.faults.hold_simulation import FAULTS, HoldStory, around_a_hold, play_hold
from tests.border_day.faults.planted import ALARM_BUGS, BUGS, HOLD_BUGS, planted
from tests.border_day.faults.simulation import play
from tests.border_day.faults.story import poorly_equipped, shrink, well_equipped, with_ideal_devices
from tests.border_day.faults.warned import warnings_for

# `python -m tests.border_day.faults --lanes ideal --bugs` finds such seeds.
FINDING_SEEDS = dict(zip(BUGS, (41, 7593, 195, 1634, 20, 139, 11, 8, 4, 3, 0), strict=True))
# Each of these needs a rule of the lane that few other seeds reach.
RARE_SEEDS = (32, 54, 95, 169, 198, 395, 513, 751, 930, 1055, 1070, 1338, 1543, 2229, 2246, 2409, 2545, 4797, 60289)
RARE_SEEDS += (282, 71163, 71225)
RARE_EQUIPPED_SEEDS = (812, 1040, 1080, 4608, 7041)
ALARM_STORIES = {
    "a gateway holds no named truck": {"stage": "unplanned", "portal_reads": "sister"},
    "a lane keeps its hold to itself": {"stage": "sealed", "portal_reads": "sister", "is_cut_off": True},
    "a replaced lane starts open": {"portal_reads": "sister", "is_replaced": True},
}
HOLD_STORIES = {
    "resuming lifts a recall's hold": {"placings": ("recall",), "moves": ("reseal",)},
    "a hold does not spread": {"placings": ("plate",), "moves": ("new tractor",)},
    "a gateway reads nothing back": {"placings": ("alarm elsewhere",), "fault": "empty storage"},
    "a lane takes any list for current": {"placings": ("alarm elsewhere",), "fault": "lag"},
    "what cannot be listed is empty": {"lane_disk_fails": True},
}


def failures(seeds, draw=with_ideal_devices):
    return {seed: violation for seed in seeds if (violation := play(draw(seed)).violation)}


def test_a_few_seeds_hold():
    # Seed 8 is the first in which only an officer's hold keeps the barrier shut.
    assert failures(range(9)) == {}
    assert failures(range(5), well_equipped) == {}


def test_a_no_stops_the_truck_although_the_lane_needs_no_yes():
    # In each of these seeds the portal refuses a truck. In 47 it misses a plate, and in 50 it misreads one.
    assert failures((39, 47, 50, 82), lambda seed: replace(well_equipped(seed), portal_is_required=False)) == {}


def test_a_refused_truck_that_passes_a_poorly_equipped_lane_was_warned_of():
    assert warnings_for(play(poorly_equipped(322))) == ["NAMED_YES", "PORTAL_AT_DECK"]


def test_the_seeds_that_find_the_planted_bugs_hold_without_them():
    assert failures((*FINDING_SEEDS.values(), *RARE_SEEDS)) == {}
    assert failures(RARE_EQUIPPED_SEEDS, well_equipped) == {}


@pytest.mark.parametrize("bug", BUGS)
def test_a_planted_bug_is_found(bug):
    with planted(bug):
        violation = play(with_ideal_devices(FINDING_SEEDS[bug])).violation
    assert violation.args[0] != "an exception"


def test_a_failure_is_shrunk_to_its_cause():
    with planted(bug := "a lost answer counts as an opening"):
        story = shrink(with_ideal_devices(FINDING_SEEDS[bug]), lambda story: play(story).violation)
    assert [incident.what for incident in story.incidents] == ["lost answer"]


def test_a_misplaced_alarm_a_followers_yes_and_a_flickering_loop_do_no_harm():
    # Each of these fails on the lane of 0.8.0.
    assert failures((123, 1601, 12), poorly_equipped) == {}


def test_an_alarm_stops_a_lane_whose_portal_is_up_the_queue_and_not_required():
    assert failures((83,), poorly_equipped) == {}


def alarm_failures(seeds):
    played = (play_alarm(around_an_alarm(seed)) for seed in seeds)
    return {each.story.seed: each.violation for each in played if each.violation and not each.limit}


def test_no_load_of_an_alarm_crosses_and_every_truck_can_be_freed():
    assert alarm_failures(range(12)) == {}


def test_a_lanes_own_stop_is_no_disagreement_with_the_holds():
    assert alarm_failures([920012]) == {}


@pytest.mark.parametrize("bug", ALARM_BUGS)
def test_a_planted_bug_lets_the_load_of_an_alarm_cross(bug):
    story = AlarmStory(0, **ALARM_STORIES[bug])
    assert play_alarm(story).violation is None
    with planted(bug):
        played = play_alarm(story)
    assert (played.violation.args[0], played.limit) == (ESCAPE, "")


def test_no_held_load_crosses_and_no_other_truck_is_stopped():
    for played in (play_hold(around_a_hold(seed)) for seed in range(8)):
        assert played.violation is None, played.story
        assert not any(played.stopped_needlessly), played.story


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("placing", ["signed elsewhere", "alarm elsewhere"])
def test_a_signed_hold_outlasts_each_fault_of_the_gateways(placing, fault):
    played = play_hold(HoldStory(0, placings=(placing,), moves=("new trip",), fault=fault))

    assert played.violation is None
    assert not any(played.stopped_needlessly)


def test_resealing_the_next_trip_does_not_shake_off_the_hold_of_the_last():
    story = HoldStory(0, placings=("signed elsewhere",), moves=("new trip", "reseal", "new trailer"))

    assert play_hold(story).violation is None


@pytest.mark.parametrize("bug", HOLD_BUGS)
def test_a_planted_bug_lets_a_held_load_cross(bug):
    story = HoldStory(0, **HOLD_STORIES[bug])
    assert play_hold(story).violation is None
    with planted(bug):
        assert play_hold(story).violation.args[0] == ESCAPE
