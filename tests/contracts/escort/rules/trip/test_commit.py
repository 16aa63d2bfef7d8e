"""What follows from any change of a movement: flags, time limits, the guarantee and the number of the load."""

import pytest

from comity._contracts.escort.rules import commit
from comity._contracts.escort.timeline import MAX_STEPS_KEPT, Measure
from tests.contracts.escort.rules.drafts_support import SIGNED_MS, after_rule, draft_of, unanswered
from tests.contracts.verdict.records_support import amendment, movement, step
from tests.support.harnesses.memory_post import CN, HOUR, T


def moved(record, milestone):
    draft = draft_of(record)
    draft.move(milestone)
    return commit.commit(draft)


def test_an_open_finding_holds_the_truck_whatever_an_event_did_to_the_flags():
    assert commit.commit(draft_of(movement("started", findings=(unanswered(),)))).state == "held"


def test_the_end_of_the_journey_cancels_a_paused_limit():
    assert moved(movement("started", deadline_s=None, remaining_s=HOUR), "aborted").remaining_s is None


def test_a_reading_does_not_move_the_time_limit():
    record = movement("started")
    assert commit.commit(draft_of(record)).deadline_s == record.deadline_s


@pytest.mark.parametrize("version", [10, 11])
def test_a_flood_of_steps_does_not_push_out_a_standing_stop(version):
    stop = step("held", "held", by=CN)
    half = [step("amended")] * (MAX_STEPS_KEPT // 2)
    draft = draft_of(movement("at_border", steps=(*half, stop, *half[1:]), flags=("held",)), version=version)
    draft.step("amended")
    assert stop in commit.commit(draft).timeline.steps


def test_a_hold_shows_the_dispute_that_it_hides():
    record = movement("at_border", phase="offered", milestone="offered", flags=("disputed", "held"))
    assert commit.commit(draft_of(record)).came_from == "disputed"


@pytest.mark.parametrize(
    ("guarantee", "milestone", "free_ms"),
    [(("G", 1, "KZT"), "refused", SIGNED_MS), (("G", 1, "KZT"), "loaded", None), (None, "refused", None)],
)
def test_a_cancelled_plan_frees_its_guarantee(guarantee, milestone, free_ms):
    assert moved(movement("planned", extension={"guarantee": guarantee}), milestone).guarantee_free_ms == free_ms


def test_a_withdrawn_offer_is_no_longer_shown():
    assert (
        moved(movement("at_border", phase="offered", milestone="offered", offer=movement().offer), "at_border").offer
        is None
    )


def test_loading_the_same_mass_again_is_a_new_load():
    now = movement("loaded", measures=(Measure("g", 30 * T, 30 * T, 0),))
    assert after_rule(commit.number_the_load, movement("loaded"), "load", now=now).timeline.supplement.load_number == 2


def test_a_load_stays_the_same_until_a_weighing_differs():
    for now in (movement("loaded"), movement("loaded", measures=())):
        draft = draft_of(movement("loaded"), now=now)
        commit.number_the_load(draft, mass_g=20 * T)
        assert draft.timeline.supplement.load_number == 1


@pytest.mark.parametrize(("at", "load_number"), [("at_border", 2), ("handed_over", 1)])
def test_the_load_that_has_crossed_keeps_its_number(at, load_number):
    draft = draft_of(movement(at), "amend", now=movement(at, amendments=(amendment("vehicle"),)))
    assert commit.commit(draft).timeline.supplement.load_number == load_number
