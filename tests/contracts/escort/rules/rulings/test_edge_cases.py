"""Cases just outside the rules on joint rulings."""

import pytest

from comity._contracts.escort.timeline import MAX_DECISIONS_KEPT
from tests.contracts.escort.rules.edge_cases_support import kinds, removal, step
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import (
    CN,
    FAR,
    GATE,
    HOUR,
    KZ,
    KZ_REGISTRAR,
    STEPPE,
    WHY,
    MemoryPost,
    T,
    bolt,
)

pytestmark = pytest.mark.first_version(5)


@pytest.fixture
def p(escort):
    return MemoryPost(escort, phytosanitary="10")


def test_a_ruling_confirms_a_report_from_afar_whoever_signs_last(p):
    m = p.trip(p.declare(), "started")
    p.do("read", FAR, m, {"mass_g": 35 * T})
    p.rule(m, "departing")
    assert p.view(m)["goods_g"] == 20 * T


def test_lifting_breaches_judges_the_crossing_again_and_is_a_step_only_if_there_were_any(p):
    u = p.declare()
    m = p.trip(u, "started")
    p.do("declaration.suspend_recognition", CN, u, c.decision())
    p.rule(m, "handed_over", lift_breaches=True)
    assert "breaches_lifted" not in p.story(m)
    p.rule(m, "delivered", lift_breaches=True)
    assert p.breaches(m) == ["unrecognised"]


def test_a_loss_that_a_ruling_denies_is_no_loss(p):
    m = p.trip(p.declare(), "started")
    p.rule(m, "lost")
    p.rule(m, "returned")
    assert p.account(m) == [("returned", None, 30)]


def test_a_ruling_denies_only_the_reports_that_it_names(p):
    m = p.trip(p.declare(), "at_border")
    p.do("read", FAR, m, {"seals": []})
    denied = p.last_statement.id
    p.do("read", FAR, m, {"mass_g": 40 * T})
    p.wait(HOUR)
    p.rule(m, "handed_over", denies=[denied])
    verdicts = [each["verdict"] for each in p.view(m)["finding_details"]]
    assert (verdicts, p.story(m).count("found")) == (["misread", "confirmed"], 2)


def test_a_ruling_that_goods_came_back_states_the_mass_that_came_back(p):
    u = p.declare()
    m = p.trip(u, "handed_over")
    p.do("amend", CN, m, {"removed": [{"ucr": u, "mass_g": 10 * T, "fate": "delivered"}], **WHY})
    p.wait(HOUR)
    p.rule(m, "returned", goods_g=20 * T)
    assert p.account(m) == [("crossed", None, 10), ("returned", None, 20)]


def test_a_ruling_may_restate_the_report_that_it_contradicts(p):
    m, then_ms = p.trip(p.declare(), "started"), p.now_ms
    p.wait(HOUR)
    p.on(m, "at_border")
    report = p.last_statement.id
    assert p.try_to_rule(m, "handed_over", happened_ms=then_ms) == "ruling_contradicts_record"
    assert report.hex() in p.detail
    assert p.try_to_rule(m, "handed_over", happened_ms=then_ms, gate_at_border_ms=then_ms) == "handed_over"


def test_a_report_is_denied_once_and_alone(p):
    m = p.trip(p.declare(), "at_border")
    then_ms = p.now_ms
    p.wait(HOUR)
    p.on(m, "offered")
    offer = p.last_statement.id
    p.rule(m, "handed_over", happened_ms=then_ms, denies=[offer])
    denied = step(p, m, "offered")
    assert p.rule(m, "handed_over", happened_ms=then_ms) == "handed_over"
    p.rule(m, "handed_over", happened_ms=then_ms, denies=[offer])
    assert (step(p, m, "offered"), step(p, m, "gate_at_border").void) == (denied, 0)


def test_a_truck_that_was_found_at_home_may_have_crossed_later(p):
    m = p.trip(p.declare(), "handed_over")
    p.do("seen", KZ, m)
    p.wait(HOUR)
    assert (p.open(m), p.try_to_rule(m, "handed_over")) == (["out_of_place"], "handed_over")


def test_a_carrier_that_was_revoked_makes_no_breach_of_a_ruled_crossing(p):
    m = p.trip(p.declare(), "started")
    p.do("registry.revoke_all", KZ_REGISTRAR, STEPPE, {"reason": "bankrupt"})
    assert (p.rule(m, "handed_over"), p.breaches(m)) == ("handed_over", [])


def test_goods_that_never_crossed_have_no_breach_to_judge_again(p):
    m = p.trip(p.declare(), "started")
    assert (p.rule(m, "returned", lift_breaches=True), p.breaches(m)) == ("returned", [])


def test_too_great_a_mass_is_no_breach_once_the_goods_are_back_at_home(p):
    m = p.trip(p.declare(), "handed_over")
    p.wait(HOUR)
    p.rule(m, "departing", goods_g=40 * T)
    assert (p.view(m)["lots"][0]["mass_g"], p.breaches(m)) == (40 * T, [])


def test_a_later_finding_does_not_excuse_a_seal_that_was_broken_at_the_crossing(escort):
    p = MemoryPost(escort, inspection="all")
    m = p.trip(p.declare(), "at_border", seals=[bolt("S1")])
    p.inspect(m, "A", "scan", "conforms")
    p.do("read", FAR, m, {"seals": [{"id": "S1", "state": "broken"}]})
    crossed_ms = p.now_ms
    p.wait(HOUR)
    p.do("control", KZ, m, {"control": "scan", "result": "findings", "note": "doubt"})
    p.rule(m, "handed_over", happened_ms=crossed_ms)
    assert p.breaches(m) == ["document"]


@pytest.mark.parametrize("goods_g", [None, 26 * T])
@pytest.mark.parametrize(("result", "status"), [("returned", "returned"), ("departing", "under_way")])
def test_nothing_was_delivered_abroad_if_the_handover_never_took_place(p, result, status, goods_g):
    u = p.declare()
    m = p.trip(u, "started")
    p.do("amend", KZ, m, removal(u, 4))
    p.do("reach_border", GATE, m)
    p.do("offer", GATE, m, p.weighed(m, 41))
    then_ms = p.now_ms - 1000
    p.do("accept", FAR, m, p.weighed(m, 41))
    p.do("amend", CN, m, removal(u, 10, "delivered"))
    p.rule(m, result, happened_ms=then_ms, goods_g=goods_g)
    assert (p.account(m), p.view(m)["goods_g"]) == ([("destroyed", None, 4), (status, None, 26)], 26 * T)
    assert kinds(p, m) == []


@pytest.mark.parametrize(("result", "tonnes", "rest"), [("delivered", 30, "crossed"), ("lost", 20, "lost")])
def test_a_ruling_after_a_return_counts_once_what_was_delivered_on_the_way(p, result, tonnes, rest):
    u = p.declare()
    m = p.trip(u, "handed_over")
    p.do("send_back", CN, m, removal(u, 10, "delivered"))
    p.do("take_back", GATE, m, p.weighed(m, 35))
    p.rule(m, result, goods_g=tonnes * T)
    assert (p.account(m), p.breaches(m)) == ([("crossed", None, 10), (rest, None, 20)], [])


def test_a_movement_forgets_the_signatures_of_list_rulings_that_it_no_longer_has(p):
    u, count = p.declare(60), MAX_DECISIONS_KEPT + 1
    m, other = p.trip(u, "started"), p.trip(u, "started")
    for _ in range(count + 1):
        p.rule(m, "departing", also=[{"mrn": other, "happened_ms": p.now_ms}])
    timeline = p.movement(m).timeline
    signatures = {each[2] for ruling in timeline.rulings for each in ruling.signatures}
    assert signatures <= {*timeline.supplement.list_rulings}
    assert len(timeline.supplement.list_rulings) < 2 * (count + 1)


def test_a_proposed_ruling_on_a_list_names_no_other_movement(p):
    ucr = p.declare(60)
    mrn = p.trip(ucr, "started")
    other = p.trip(ucr, "started")
    also = [{"mrn": other, "happened_ms": p.now_ms}]
    p.do("rule", KZ, mrn, {"result": "handed_over", "happened_ms": p.now_ms, "also": also, **WHY})
    assert other.encode() not in p.movement(mrn).encode()


@pytest.mark.parametrize("name", ["truck_at_border_ms", "gate_at_border_ms"])
def test_a_ruled_time_at_the_border_becomes_that_of_the_record(p, name):
    mrn = p.trip(p.declare(), "started")
    reached_ms = p.now_ms
    p.wait(60)
    p.rule(mrn, "departing", **{name: reached_ms})
    assert getattr(p.movement(mrn), name) == reached_ms
