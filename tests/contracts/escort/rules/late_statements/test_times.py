"""Late statements and rulings are judged as of when the goods crossed."""

import pytest

from tests.contracts.escort.versions_support import before_version_7
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import PLANTS
from tests.support.contracts.freight import AGV
from tests.support.harnesses.memory_post import CN, FAR, GATE, HOUR, KZ, MINUTE, WHY, MemoryPost, T

pytestmark = pytest.mark.first_version(5)


@pytest.fixture
def p(escort):
    return MemoryPost(escort, phytosanitary="10")


@pytest.mark.parametrize(("read_since", "state"), [(False, "handed_over"), (True, "disputed")])
def test_a_late_acceptance_predates_a_withdrawal_unless_the_other_gate_has_read_the_truck_since(p, read_since, state):
    certificate = p.certificate(30)
    m = p.trip(p.wheat(30), "offered")
    p.wait(20 * MINUTE)
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    if read_since:
        p.do("read", GATE, m, p.weighed(m, 45))
    assert p.say("accept", FAR, m, p.weighed(m, 45), age_s=15 * MINUTE) == state


@before_version_7(5)
def test_an_acceptance_that_was_signed_after_the_offer_lapsed_waits_for_a_ruling_at_its_time(p):
    u = p.declare()
    m = p.trip(u, "offered")
    p.wait(2 * HOUR)
    signed_ms = p.now_ms - HOUR * 1000
    assert (p.say("accept", FAR, m, p.weighed(m, 45), age_s=HOUR), p.open(m)) == ("held", ["out_of_place"])
    assert p.try_to_rule(m, "handed_over") == "ruling_contradicts_record"
    assert p.try_to_rule(m, "handed_over", happened_ms=signed_ms) == "handed_over"


@before_version_7(5)
def test_an_acceptance_is_not_completed_by_an_offer_of_another_time_or_with_another_mass(p):
    for offer_age_s, tonnes in ((0, 45), (3 * HOUR, 45), (HOUR + 30, 40)):
        m = p.trip(p.declare(), "at_border")
        p.wait(4 * HOUR)
        p.do("accept", FAR, m, p.weighed(m, 45), age_s=HOUR)
        assert p.say("offer", GATE, m, p.weighed(m, tonnes), age_s=offer_age_s) == "held"


def test_an_acceptance_that_a_decision_overtook_by_seconds_is_recorded(p):
    u = p.declare()
    m = p.trip(u, "offered")
    p.wait(MINUTE)
    p.do("turn_back", KZ, m, WHY)
    assert p.say("accept", FAR, m, p.weighed(m, 45)) == "movement_transition_not_allowed"
    assert (p.say("accept", FAR, m, p.weighed(m, 45), age_s=30), p.open(m)) == ("returned", ["out_of_place"])
    assert p.account(m) == [("under_way", None, 30)]
    assert (p.answer(CN, m, "misread"), p.account(m)) == ("returned", [("returned", None, 30)])


def test_an_acceptance_after_a_ruled_handover_is_only_recorded(p):
    m = p.trip(p.declare(), "at_border")
    p.rule(m, "handed_over")
    p.wait(HOUR // 2)
    assert p.say("accept", FAR, m, p.weighed(m, 40), age_s=HOUR // 2) == "handed_over"
    assert (p.view(m)["readings"][-1]["mass_g"], p.view(m)["goods_g"]) == (40 * T, 30 * T)


def test_a_ruling_must_deny_the_reports_that_it_contradicts(p):
    m, then_ms = p.trip(p.declare(), "started"), p.now_ms
    p.wait(HOUR // 2)
    p.on(m, "at_border")
    report = p.last_statement.id
    assert p.try_to_rule(m, "handed_over", happened_ms=then_ms) == "ruling_contradicts_record"
    assert p.try_to_rule(m, "handed_over", happened_ms=then_ms, denies=[report]) == "handed_over"
    assert "gate_at_border" not in p.story(m)


def test_a_requirement_that_has_ended_still_applies_to_an_earlier_crossing(p):
    certificate = p.certificate(30)
    m = p.trip(p.wheat(30), "started")
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    then_ms = p.now_ms
    p.wait(HOUR)
    p.end_requirement("phytosanitary", "10")
    p.try_to_rule(m, "delivered", happened_ms=then_ms)
    assert p.breaches(m) == ["document"]


def test_a_truck_that_was_on_another_movement_at_the_time_is_a_breach(p):
    u = p.declare(60)
    p.trip(u, "started", **AGV)
    m, plan = p.plan(u, on_paper=True, **AGV)
    p.do("plan", KZ, m, plan)
    p.try_to_rule(m, "handed_over", goods_g=30 * T)
    assert set(p.breaches(m)) == {"in_use"}


def test_a_ruling_lifts_only_the_breaches_that_no_longer_hold(p):
    u = p.declare()
    m = p.trip(u, "at_border")
    p.rule(m, "delivered", goods_g=40 * T, breach="uncontrolled")
    p.rule(m, "delivered", lift_breaches=True)
    assert (p.breaches(m), p.exported(u)) == (["excess"], 0)
    p.correct(u, 40)
    p.rule(m, "delivered", lift_breaches=True)
    assert (p.breaches(m), p.exported(u), p.view(m)["flags"]) == ([], 40, [])


def test_a_suspension_and_a_new_version_do_not_reach_back_to_an_earlier_crossing(p):
    u = p.declare()
    m, then_ms = p.trip(u, "started"), p.now_ms
    p.wait(MINUTE)
    p.do("declaration.suspend_recognition", CN, u, c.decision())
    p.correct(u, 30)
    assert (p.rule(m, "delivered", happened_ms=then_ms), p.exported(u)) == ("discharged", 30)


def test_an_offer_that_was_renewed_offline_is_not_moved_to_the_lapse_of_the_first(p):
    certificate = p.certificate(30)
    m = p.trip(p.wheat(30), "offered")
    p.wait(20 * MINUTE)
    crossed_s = p.now_ms // 1000 - 10 * MINUTE
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    p.wait(HOUR)
    for event, gate in (("offer", GATE), ("accept", FAR)):
        p.do(event, gate, m, p.weighed(m, 45), age_s=p.now_ms // 1000 - crossed_s)
    view = p.view(m)
    assert (view["state"], view["findings"], "offer_lapsed" in p.story(m)) == ("handed_over", [], False)
    assert view["custody_periods"][-1]["happened_ms"] == pytest.approx(crossed_s * 1000, abs=2000, rel=0)


@pytest.mark.parametrize(("tonnes", "status"), [(45, "under_way"), (40, "returned")])
def test_a_gate_that_saw_nothing_wrong_has_let_the_truck_through_whatever_held_it_here(p, tonnes, status):
    m = p.trip(p.declare(), "offered")
    p.do("control", KZ, m, {"control": "scan", "result": "findings", "note": "doubt"})
    p.wait(20 * MINUTE)
    for _ in range(2):
        p.do("accept", FAR, m, p.weighed(m, tonnes), age_s=10 * MINUTE)
    p.do("turn_back", KZ, m, WHY)
    p.say("discharge", KZ, m, WHY)
    assert [each[0] for each in p.not_lost(m)] == [status]


def test_a_ruling_must_deny_a_later_weighing_by_the_departure_side(p):
    m, then_ms = p.trip(p.declare(), "at_border"), p.now_ms
    p.wait(HOUR)
    p.do("read", GATE, m, {"mass_g": 45 * T})
    weighing = p.last_statement.id
    p.do("read", GATE, m, {"seals": p.weighed(m, 45)["seals"]})
    p.do("read", FAR, m, {"mass_g": 45 * T})
    assert p.try_to_rule(m, "handed_over", happened_ms=then_ms) == "ruling_contradicts_record"
    assert p.try_to_rule(m, "handed_over", happened_ms=then_ms, denies=[weighing]) == "handed_over"
    assert p.try_to_rule(m, "handed_over", happened_ms=then_ms + 1) == "handed_over"
