"""Cases just outside the rules on late offers and acceptances."""

import pytest

from tests.contracts.escort.rules.edge_cases_support import step
from tests.contracts.escort.versions_support import before_version_7, only_version_5
from tests.support.contracts.documents import PLANTS
from tests.support.contracts.freight import UNWEIGHED, under
from tests.support.harnesses.memory_post import (
    CN,
    DAY,
    FAR,
    GATE,
    HOUR,
    KZ,
    MINUTE,
    WHY,
    MemoryPost,
    T,
    bolt,
    box,
)

pytestmark = pytest.mark.first_version(5)


@pytest.fixture
def p(escort):
    return MemoryPost(escort, phytosanitary="10")


@before_version_7(5)
def test_a_late_statement_still_follows_the_milestones_since_a_lapse(p):
    m = p.trip(p.declare(), "offered")
    p.wait(2 * HOUR)
    p.do("offer", GATE, m, p.weighed(m, 45), age_s=HOUR // 4)
    p.do("accept", FAR, m, p.weighed(m, 45))
    p.do("arrive", FAR, m, age_s=HOUR)
    times = {each["what"]: each["happened_ms"] for each in p.view(m)["steps"] if not each["void"]}
    assert times["offer_lapsed"] < times["offered"] < times["handed_over"] == times["arrived"]


def test_a_late_offer_completes_no_handover_of_a_truck_that_is_held(p):
    m = p.trip(p.declare(), "at_border", seals=[bolt("S1")])
    p.wait(HOUR)
    p.do("incident", KZ, m, {"code": "seal_broken", "seal": "S1"})
    p.do("accept", FAR, m, p.weighed(m, 45), age_s=HOUR // 2)
    assert p.say("offer", GATE, m, p.weighed(m, 45), age_s=HOUR // 2) == "held"
    assert p.movement(m).custody.authority == "kz-kgd"


def test_an_officers_reading_abroad_is_no_acceptance(p):
    m = p.trip(p.declare(), "started")
    p.do("read", CN, m, p.weighed(m, 45))
    p.do("reach_border", GATE, m)
    assert (p.say("offer", GATE, m, p.weighed(m, 45)), p.open(m)) == ("held", ["out_of_place"])


def test_a_crossing_on_paper_is_not_contradicted_by_its_loading_or_by_a_plan_for_its_container(p):
    u = p.declare(60, [box(1)])
    p.trip(u, "planned", containers=[box(1)])
    then_ms = p.now_ms
    p.wait(HOUR)
    m = p.trip(u, "loaded", containers=[box(1)], on_paper=True)
    assert (p.try_to_rule(m, "handed_over", happened_ms=then_ms), p.breaches(m)) == ("handed_over", [])


@pytest.mark.parametrize("state", ["at_border", "handed_over"])
def test_a_timely_acceptance_is_recorded_only_if_a_decision_has_overtaken_its_offer(p, state):
    m = p.trip(p.declare(), state)
    assert p.say("accept", FAR, m, p.weighed(m, 45), age_s=30) == "movement_transition_not_allowed"


@before_version_7(5)
def test_an_acceptance_does_not_answer_an_offer_that_was_made_later(p):
    m = p.trip(p.declare(), "at_border")
    p.wait(HOUR)
    p.on(m, "offered")
    p.wait(HOUR)
    assert (p.say("accept", FAR, m, p.weighed(m, 45), age_s=HOUR * 3 // 2), p.open(m)) == ("held", ["out_of_place"])


@only_version_5
def test_two_weighings_that_differ_from_each_other_complete_no_handover(p):
    m = p.trip(p.declare(60), "at_border")
    p.wait(HOUR)
    p.do("accept", FAR, m, p.weighed(m, 44.85), age_s=HOUR // 2)
    assert (p.say("offer", GATE, m, p.weighed(m, 45.15), age_s=HOUR // 2), p.open(m)) == ("held", ["out_of_place"])


def test_a_late_acceptance_with_differences_has_opened_no_barrier(p):
    m = p.trip(p.declare(), "offered")
    p.wait(HOUR // 3)
    p.do("accept_with_differences", CN, m, p.weighed(m, 45, note="wet"), age_s=HOUR // 6)
    assert p.open(m) == ["reported"]


def test_a_timely_offer_after_a_lapse_happens_when_it_is_recorded(p):
    m = p.trip(p.declare(), "offered")
    p.wait(2 * HOUR)
    p.do("offer", GATE, m, p.weighed(m, 45), age_s=30)
    assert step(p, m, "offered").happened_ms == step(p, m, "offered").recorded_ms


@before_version_7(5)
def test_a_lapse_that_was_taken_back_lets_nothing_happen_before_the_handover(p):
    m = p.trip(p.declare(), "offered")
    p.wait(2 * HOUR)
    lapsed_s = step(p, m, "offer_lapsed").happened_ms // 1000
    for event, gate, signed_s in (("offer", GATE, lapsed_s - MINUTE), ("accept", FAR, lapsed_s)):
        p.do(event, gate, m, p.weighed(m, 45), age_s=p.now_ms // 1000 - signed_s)
    p.do("arrive", FAR, m, age_s=p.now_ms // 1000 - lapsed_s + 30)
    assert step(p, m, "arrived").happened_ms == step(p, m, "handed_over").happened_ms == lapsed_s * 1000


@pytest.mark.parametrize("is_renewed", [False, True])
def test_a_later_reading_by_the_receiving_side_does_not_delay_its_late_acceptance(p, is_renewed):
    m = p.trip(p.declare(), "offered")
    signed_s = p.now_ms // 1000 + MINUTE
    p.wait(2 * HOUR)
    p.do("read", FAR, m, {"mass_g": 45 * T})
    for event, gate in (("offer", GATE), ("accept", FAR))[not is_renewed :]:
        p.do(event, gate, m, p.weighed(m, 45), age_s=p.now_ms // 1000 - signed_s)
    assert (p.movement(m).state, p.movement(m).custody.since_ms) == ("handed_over", signed_s * 1000)


def test_a_late_acceptance_of_an_offer_from_version_3_is_recorded():
    p = MemoryPost(3)
    m = p.trip(p.declare(), "offered")
    under(p).wait(2 * HOUR)
    assert (p.say("accept", FAR, m, p.weighed(m, 45), age_s=2 * HOUR - MINUTE), p.open(m)) == ("held", ["out_of_place"])


def test_a_sighting_abroad_is_no_acceptance(p):
    m = p.trip(p.declare(), "at_border")
    p.do("seen", FAR, m, {"here": True})
    assert (p.say("offer", GATE, m, p.weighed(m, 45)), p.open(m)) == ("held", ["out_of_place"])


@pytest.mark.parametrize(
    ("event", "who", "payload"),
    [("load", GATE, {"containers": [], "mass_g": 45 * T}), ("amend", KZ, {"limit_s": DAY, **WHY})],
)
def test_a_late_offer_completes_no_handover_of_a_movement_that_has_changed(p, event, who, payload):
    m = p.trip(p.declare(), "at_border")
    p.wait(HOUR)
    p.do("accept", FAR, m, p.weighed(m, 45), age_s=HOUR // 2)
    p.do(event, who, m, payload)
    assert p.say("offer", GATE, m, p.weighed(m, 45), age_s=HOUR // 2) == "held"


def test_a_late_offer_completes_no_handover_on_a_weighing_that_nothing_confirms(p):
    m = p.trip(p.declare(), "at_border", load=UNWEIGHED)
    p.wait(HOUR)
    p.do("accept", FAR, m, p.weighed(m, 45), age_s=HOUR // 2)
    assert p.open(m) == ["out_of_place"]
    assert p.say("offer", GATE, m, p.weighed(m, 45, **UNWEIGHED), age_s=HOUR // 2) == "held"


def test_a_late_acceptance_of_goods_without_documents_needs_a_ruling_whatever_the_gate_saw(p):
    certificate = p.certificate(30)
    m = p.trip(p.wheat(30), "offered")
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    p.wait(20 * MINUTE)
    p.do("accept", FAR, m, p.weighed(m, 40), age_s=10 * MINUTE)
    assert p.open(m) == ["mass", "document", "out_of_place"]
