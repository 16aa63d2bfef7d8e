"""A terminal keeps to its steps, and a yard never outvotes customs."""

import pytest

from tests.support.contracts.customs import lane, trip_through, with_customs_lanes
from tests.support.harnesses.memory_post import GATE, KZ, KZ_REGISTRAR, T

pytestmark = pytest.mark.first_version(8)

REFUSED = "terminal_not_enrolled_for_step"


@pytest.fixture
def p(p):
    return with_customs_lanes(p)


@pytest.fixture
def no_sender(escort):
    """The rejection of a yard's event at the border."""
    return "side_not_allowed" if escort >= 11 else REFUSED


def test_yards_can_neither_offer_nor_accept_nor_take_a_border_lanes_clearance(p, no_sender):
    mrn, yard, far = p.trip(p.declare(), "offered"), lane(p, "kz/yard", "load"), lane(p, "cn/yard", "arrive")
    assert p.say("offer", yard, mrn, p.weighed(mrn, 45)) == no_sender
    assert p.say("read", yard, mrn, {"passage": {"step": "offer", "ticket": 1}}) == REFUSED
    for event in ("accept", "accept_with_differences"):
        assert p.say(event, far, mrn, p.weighed(mrn, 45)) == no_sender
    assert p.participant(far).steps == ("arrive",)
    assert p.participant(far).document_kinds == ()


def test_a_terminal_without_steps_keeps_its_rights_until_its_own_side_forbids_that(p, no_sender):
    mrn, home, far = p.trip(p.declare(), "offered"), p.enrol("kz/old", "terminal"), p.enrol("cn/old", "terminal")
    for lift, result in ((False, no_sender), (True, "offered"), (False, no_sender)):
        p.do("registry.require_steps", KZ_REGISTRAR, KZ_REGISTRAR, {"lift": lift, "reason": "all are named"})
        assert p.say("offer", home, mrn, p.weighed(mrn, 45)) == result
    assert p.say("accept", far, mrn, p.weighed(mrn, 45)) == "handed_over"


@pytest.mark.parametrize(("step", "left"), [("load", ["mass", "seal_missing", "vehicle"]), ("control", [])])
def test_only_another_customs_lane_outvotes_one(p, step, left):
    other = lane(p, "kz/other", step)
    mrn = trip_through(p, other, "at_border", vehicle="KZ/778ABC18")
    p.do("read", GATE, mrn, {"mass_g": 35 * T, "vehicle": "KZ/555XYZ02", "seals": []})
    p.do("read", other, mrn, p.weighed(mrn, 45, vehicle="KZ/778ABC18"))
    assert p.open(mrn) == left


def test_a_yards_later_weighing_does_not_keep_a_confirmed_loss_off_the_account(p):
    yard = lane(p, "kz/yard", "load")
    mrn = trip_through(p, yard, "at_border", burns_fuel=False)
    p.do("read", GATE, mrn, {"mass_g": 35 * T})
    p.wait(900)
    p.do("read", yard, mrn, {"mass_g": 45 * T})
    p.answer(KZ, mrn)
    assert p.view(mrn)["balance"]["lost_g"] == 10 * T
