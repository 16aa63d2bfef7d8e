"""Each side lifts its own stop."""

import itertools

import pytest

from comity._contracts.escort.timeline import MAX_STEPS_KEPT
from tests.support.harnesses.memory_post import CN, GATE, KZ, WHY, MemoryPost, bolt
from tests.support.lots.checks import verdict

pytestmark = pytest.mark.first_version(9)

HOLD = {"code": "customs_hold"}


def held_by(escort, *officers, held_under=None, state="at_border"):
    post = MemoryPost(held_under or escort)
    mrn = post.trip(post.declare(), state)
    for officer in officers:
        post.do("incident", officer, mrn, HOLD)
    return post.under("escort", escort), mrn


def asked_to_resume(post, mrn):
    return {f"{task.by}/officer" for task in post.tasks("escort", post.movement(mrn)) if "resume" in task.event}


@pytest.mark.parametrize("held_under", [8, 9])
@pytest.mark.parametrize("first", [(KZ,), (CN,), (KZ, CN), (CN, KZ)])
def test_the_truck_is_held_exactly_while_a_side_holds_it(escort, first, held_under):
    for actions in itertools.product(itertools.product(("incident", "resume"), (KZ, CN)), repeat=3):
        post, mrn = held_by(escort, *first, held_under=held_under)
        holders = set(first)
        for event, officer in actions:
            post.say(event, officer, mrn, HOLD if event == "incident" else WHY)
            holders = holders | {officer} if event == "incident" else holders - {officer}
            assert (post.movement(mrn).state == "held", asked_to_resume(post, mrn)) == (bool(holders), holders), actions
        assert post.offer_and_accept(mrn) == (not holders), actions


@pytest.mark.parametrize("state", ["at_border", "offered"])
@pytest.mark.parametrize(("first", "second"), [(KZ, CN), (CN, KZ)])
def test_a_truck_that_both_sides_have_released_is_in_order(escort, first, second, state):
    post, mrn = held_by(escort, first, second, state=state)
    assert post.say("resume", first, mrn, WHY) == "held"
    assert post.say("resume", second, mrn, WHY) == state
    assert post.story(mrn)[-2:] == ["own_hold_lifted", "resumed"]
    assert verdict(post, post.on(mrn, "discharged")) == "yes"


def test_the_destination_lifts_its_hold_while_a_seal_awaits_replacement(escort):
    post, mrn = held_by(escort, CN)
    post.do("incident", GATE, mrn, {"code": "seal_broken", "seal": post.movement(mrn).seals_in_force()[0]})
    assert post.say("resume", CN, mrn, WHY) == "held"
    assert post.say("resume", KZ, mrn, {"seals": [bolt("NEW00001")]}) == "at_border"


def test_a_flood_of_steps_lifts_no_hold(escort):
    post, mrn = held_by(escort, *[KZ] * MAX_STEPS_KEPT, CN, *[KZ] * MAX_STEPS_KEPT)
    assert post.say("resume", KZ, mrn, WHY) == "held"
    assert post.say("resume", CN, mrn, WHY) == "at_border"


def test_a_joint_ruling_ends_both_holds(escort):
    post, mrn = held_by(escort, KZ, CN)
    assert post.rule(mrn, "departing") == "at_border"
    post.do("incident", KZ, mrn, HOLD)
    assert post.say("resume", KZ, mrn, WHY) == "at_border"
