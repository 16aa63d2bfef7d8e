"""One authority alone, or a signature that arrives late, cannot make the record say that other goods crossed."""

import pytest

from tests.contracts.escort.versions_support import before_version_6, only_version_4
from tests.support.harnesses.memory_post import CN, FAR, GATE, HOUR, KZ, SILK, T1, WHY, T, bolt

pytestmark = pytest.mark.first_version(4)


@before_version_6
def test_a_lower_tare_does_not_hide_a_loss(p):
    m = p.trip(p.declare(), "at_border")
    assert (p.say("offer", GATE, m, p.weighed(m, 35, tare_g=5 * T)), p.open(m)) == ("held", ["tare", "mass"])
    p.answer(KZ, m, "misread")
    assert p.view(m)["tare_g"] == 15 * T
    assert p.say("amend", KZ, m, {"tare_g": 5 * T, **WHY}) == "at_border"
    assert p.view(m)["findings"] == ["tare tare_g expected 15000000, seen 5000000"]


@pytest.mark.parametrize("tonnes", [45, 25])
@only_version_4
def test_the_departure_side_cannot_change_what_was_accepted(p, tonnes):
    u = p.declare(30)
    m = p.trip(u, "handed_over", mass=35)
    p.do("read", GATE, m, {"mass_g": tonnes * T})
    p.answer(KZ, m)
    assert (p.deliver(m, 35), p.exported(u)) == ("discharged", 20)


def test_a_reading_of_the_departure_side_does_not_replace_the_finding_of_the_receiving_side(p):
    u = p.declare(30)
    m = p.trip(u, "offered")
    p.do("accept", FAR, m, p.weighed(m, 35))
    p.do("resolve", CN, m, {"decision": "handed_over", **WHY})
    p.do("read", GATE, m, {"mass_g": 45 * T})
    p.do("resolve", KZ, m, {"decision": "handed_over", **WHY})
    assert (p.deliver(m, 35), p.exported(u)) == ("discharged", 20)


def test_an_amendment_ends_a_proposed_ruling(p):
    other = p.declare(40)
    m = p.trip(p.declare(10), "at_border", mass=25)
    terms = {"result": "delivered", "happened_ms": p.now_ms, **WHY}
    p.do("rule", CN, m, terms)
    p.do("amend", KZ, m, {"declarations": [other], "mass_g": 55 * T, **WHY})
    assert (p.say("rule", KZ, m, terms), p.exported(other)) == ("at_border", 0)


def test_a_ruling_or_a_consent_that_was_signed_before_the_last_decision_is_rejected(p):
    m = p.trip(p.declare(), "started")
    terms = {"result": "returned", "happened_ms": p.now_ms, **WHY}
    p.wait(HOUR // 2)
    p.do("amend", KZ, m, {"carrier": SILK, **WHY})
    assert p.say("consent", SILK, m, age_s=HOUR // 2) == "decision_before_stop"
    p.on(m, "discharged")
    p.wait(HOUR)
    assert p.say("rule", CN, m, terms, age_s=HOUR + 60) == "decision_before_stop"


def test_an_acceptance_that_was_signed_before_an_amendment_passes_no_custody(p):
    m = p.trip(p.declare(), "offered")
    p.wait(HOUR // 3)
    p.do("amend", KZ, m, {"declarations": [p.declare()], **WHY})
    p.do("offer", GATE, m, p.weighed(m, 45))
    assert p.say("accept", FAR, m, p.weighed(m, 45), age_s=HOUR // 3) == "disputed"


def test_a_party_that_the_departure_side_named_cannot_take_over_after_the_handover(p):
    m, shell = p.trip(p.declare(), "at_border"), p.enrol("kz/carrier/shell", "carrier")
    p.do("amend", KZ, m, {"receiver": shell, **WHY})
    p.on(m, "handed_over")
    assert p.say("consent", shell, m) == "side_not_allowed"


def test_goods_do_not_go_on_to_a_second_place_with_a_truck_or_seal_of_another_movement(p):
    first, second = p.declare(15), p.declare(15)
    m = p.trip([first, second], "arrived", truck=T1)
    p.trip(p.declare(), "started", truck=T1, seals=[bolt("S9")])
    part = p.weighed(m, 45, as_declared=True, declarations=[first], new_seals=[bolt("S9")])
    assert (p.say("unload", CN, m, part), p.open(m)) == ("held", ["in_use", "in_use"])


@pytest.mark.parametrize(("verdict", "state"), [("confirmed", "disputed"), ("misread", "handed_over")])
def test_a_mass_that_was_restated_against_the_receiving_sides_weighing_must_be_weighed_again(p, verdict, state):
    m = p.trip(p.declare(30), "offered")
    p.do("accept", FAR, m, p.weighed(m, 35))
    p.answer(CN, m, verdict)
    p.do("amend", KZ, m, {"mass_g": 45 * T, **WHY})
    p.do("offer", GATE, m, p.weighed(m, 45))
    assert p.say("accept", FAR, m, p.weighed(m, 45, not_weighed="weighed before") | {"mass_g": None}) == state
    if state == "disputed":
        assert p.open(m) == ["unweighed"]
        p.answer(CN, m)
        assert p.say("accept", FAR, m, p.weighed(m, 45)) == "handed_over"
