"""A trip can end with its released goods still on the truck."""

import pytest

from tests.support.contracts.customs import in_order
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import CN, CN_SYSTEM, DAY, FAR, WHY, MemoryPost, T


@pytest.fixture
def post():
    return MemoryPost(NEWEST_ESCORT)


def release(post, mrn, signer=CN_SYSTEM, **changes):
    return post.say("release_loaded", signer, mrn, post.weighed(mrn, 45) | changes)


@pytest.mark.parametrize("state", ["handed_over", "arrived"])
def test_the_trip_ends_in_order_without_an_unloading(post, state):
    ucr = post.declare()
    mrn = post.trip(ucr, state)
    assert release(post, mrn, mass_g=None) == "discharged"
    post.wait(30 * DAY)
    assert in_order(post, mrn) == "yes"
    assert post.story(mrn)[-2:] == ["released_loaded", "discharged"]
    assert post.exported(ucr) == 30
    assert post.clear(ucr) == "accepted"


@pytest.mark.parametrize("difference", [{"mass_g": 40_000_000}, {"seals": []}])
def test_a_difference_holds_the_truck_until_it_is_answered(post, difference):
    mrn = post.trip(post.declare(), "handed_over")
    assert release(post, mrn, **difference) == "held"
    post.answer(CN, mrn)
    assert release(post, mrn, **difference) == "discharged"
    assert in_order(post, mrn) == "no"


def test_it_lifts_no_hold(post):
    mrn = post.trip(post.declare(), "handed_over")
    post.do("incident", CN, mrn, {"code": "customs_hold"})
    assert release(post, mrn) == "held"


def test_after_a_breach_it_needs_an_officer(post):
    mrn = post.trip(post.declare(), "started")
    post.rule(mrn, "handed_over", breach="uncontrolled")
    assert release(post, mrn) == "officer_needed"
    assert release(post, mrn, CN) == "discharged"
    assert in_order(post, mrn) == "no"


def test_it_can_be_undone_or_overruled(post):
    mrn = post.trip(post.declare(), "handed_over")
    release(post, mrn)
    assert post.say("undo", CN, mrn, {"statement": post.movement(mrn).since_statement, **WHY}) == "handed_over"
    release(post, mrn)
    post.rule(mrn, "handed_over")
    assert "released_loaded" not in post.story(mrn)


def test_the_yards_exit_scale_does_not_take_the_load_for_a_shortage(post):
    mrn = post.trip(post.declare(), "arrived")
    release(post, mrn)
    reading = {"vehicle": post.movement(mrn).vehicle, "mass_g": 45 * T, "tare_g": 45 * T}
    post.do("read", FAR, mrn, reading | {"passage": {"step": "weigh_out", "ticket": 1}})
    assert post.open(mrn) == []
    assert in_order(post, mrn) == "yes"
    assert [each["step"] for each in post.view(mrn)["clearances"]] == ["weigh_out"]
