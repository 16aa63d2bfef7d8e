"""Joint rulings, breaches, and the ways out of a movement that nobody finishes."""

import pytest

from tests.contracts.escort.versions_support import before_version_6, only_version_4
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import (
    CN,
    CN_SYSTEM,
    DAY,
    FAR,
    GATE,
    HOUR,
    KZ,
    KZ_SYSTEM,
    MINUTE,
    T1,
    WHY,
    T,
    bolt,
    box,
)

pytestmark = pytest.mark.first_version(4)


def minutes_after(began_ms, **minutes):
    return {f"{name}_ms": began_ms + each * MINUTE * 1000 for name, each in minutes.items()}


def test_a_crossing_on_paper_is_dated_when_it_happened(p):
    m = p.trip(p.declare(), "started")
    began_ms = p.now_ms
    p.wait(6 * HOUR)
    assert p.movement(m).state == "overdue"
    times = minutes_after(began_ms, truck_at_border=30, gate_at_border=50, offered=60, happened=70)
    assert p.rule(m, "handed_over", paper_sha256=c.PHOTO, **times) == "handed_over"
    view = p.view(m)
    period = view["custody_periods"][-1]
    assert view["custody"]["since_ms"] == period["happened_ms"] == times["happened_ms"]
    assert period["recorded_ms"] > began_ms + 6 * HOUR * 1000
    assert view["late_s"] == 0
    steps = {step["what"]: step["happened_ms"] for step in view["steps"]}
    assert steps["handed_over"] - steps["truck_at_border"] == 40 * MINUTE * 1000


def test_statements_that_were_signed_offline_keep_their_times(p):
    m = p.trip(p.declare(), "started", seals=[bolt("P1")])
    p.wait(6 * HOUR)
    p.do("reach_border", GATE, m, age_s=330 * MINUTE)
    p.do("incident", KZ, m, {"code": "customs_opened", "seal": "P1"}, age_s=5 * HOUR)
    assert p.say("resume", KZ, m, {"seals": [bolt("P2")]}, age_s=320 * MINUTE) == "decision_before_stop"
    p.do("resume", KZ, m, {"seals": [bolt("P2")]}, age_s=4 * HOUR)
    p.do("offer", KZ, m, p.weighed(m, 45), age_s=3 * HOUR)
    p.do("accept", CN, m, p.weighed(m, 45), age_s=200 * MINUTE)
    view = p.view(m)
    offered = next(step for step in view["steps"] if step["what"] == "offered")
    assert view["custody"]["since_ms"] == offered["happened_ms"]  # one side cannot date it earlier
    assert view["late_s"] == 0


@only_version_4
def test_a_truck_that_an_offline_gate_let_through_waits_for_a_ruling(p):
    u = p.declare()
    m = p.trip(u, "offered")
    crossed_ms = p.now_ms
    p.wait(2 * HOUR)  # the offer lapses
    assert p.say("accept", FAR, m, p.weighed(m, 44.9)) == "movement_transition_not_allowed"
    assert (p.say("accept", FAR, m, p.weighed(m, 44.9), age_s=2 * HOUR), p.open(m)) == ("held", ["out_of_place"])
    assert [each["event"] for each in p.view(m)["pending"]] == ["rule", "rule"]
    assert p.rule(m, "handed_over", happened_ms=crossed_ms) == "handed_over"
    assert (p.deliver(m, 44.9), p.exported(u)) == ("discharged", 29.9)


def test_one_ruling_settles_a_list_also_after_a_holiday_and_without_earlier_plans(p, escort):
    u = p.declare(90, [box(7)])
    started = p.trip(u, "started", containers=[box(7)])
    began_ms = p.now_ms
    p.wait(5 * DAY)
    later = []
    for _ in range(2):  # the same box has shuttled twice more
        m, plan = p.plan(u, [box(7)], on_paper=True)
        p.do("plan", KZ, m, plan)
        later.append(m)
    also = [{"mrn": m, "goods_g": 30 * T, **minutes_after(began_ms, happened=300 * n)} for n, m in enumerate(later, 1)]
    assert (
        p.rule(started, "delivered", also=also, **minutes_after(began_ms, handed_over=70, happened=99)) == "discharged"
    )
    assert [p.movement(m).state for m in later] == ["discharged"] * 2
    assert p.view(later[0])["rulings"][0]["signed_on"] == (started if escort == 4 else None)
    assert (p.exported(u), p.clear(u)) == (90, "accepted")


def test_a_ruling_needs_the_same_terms_from_both_sides(p):
    m = p.trip(p.declare(), "started")
    terms = {"result": "handed_over", "happened_ms": p.now_ms}
    second = p.enrol("kz-kgd/second", "customs.officer")
    assert [p.say("rule", who, m, {**terms, **WHY}) for who in (KZ, second)] == ["started"] * 2
    assert p.say("rule", CN, m, {**terms, "goods_g": T, **WHY}) == "started"
    assert p.say("rule", KZ_SYSTEM, m, {**terms, **WHY}) == "role_not_allowed"
    assert p.view(m)["proposed_rulings"][0]["terms"] == terms
    assert p.say("rule", CN, m, {**terms, "reason": "另一个理由"}) == "handed_over"
    assert p.view(m)["proposed_rulings"] == []


def test_an_old_signature_does_not_reverse_a_later_handover(p):
    m = p.trip(p.declare(), "at_border")
    terms = {"result": "returned", "happened_ms": p.now_ms, **WHY}
    p.do("rule", KZ, m, terms)
    p.on(m, "handed_over")
    assert p.say("rule", CN, m, terms) == "handed_over"


def test_a_finding_that_is_newer_than_the_first_signature_stays_open(p):
    m = p.trip(p.declare(), "at_border")
    terms = {"result": "handed_over", "happened_ms": p.now_ms, **WHY}
    p.do("rule", KZ, m, terms)
    p.do("read", FAR, m, {"mass_g": 30 * T})
    assert (p.say("rule", CN, m, terms), p.open(m)) == ("held", ["mass"])


@pytest.mark.parametrize(
    ("terms", "fact"),
    [
        ({"happened_ms": c.NUMBERS_MS + DAY * 1000}, "ruling_times_impossible"),
        ({"happened_ms": c.NUMBERS_MS // 1000}, "ruling_times_impossible"),
        ({"offered_ms": c.NUMBERS_MS + 1}, "ruling_times_impossible"),
        ({"also": [{"mrn": c.make_mrn(99), "happened_ms": c.NUMBERS_MS}]}, "ruling_movement_invalid"),
        ({"also": [{"mrn": c.make_mrn(2), "happened_ms": c.NUMBERS_MS}]}, "ruling_movement_invalid"),
    ],
)
def test_an_impossible_ruling_is_rejected(p, terms, fact):
    m = p.trip(p.declare(), "started")
    assert p.say("rule", KZ, m, {"result": "handed_over", "happened_ms": c.NUMBERS_MS, **terms, **WHY}) == fact


def test_recognition_is_judged_at_the_time_of_the_crossing(p):
    lawful, unlawful = p.declare(), p.declare()
    one, two = p.trip(lawful, "at_border"), p.trip(unlawful, "at_border")
    p.do("declaration.suspend_recognition", CN, unlawful, c.decision())
    crossed_ms = p.now_ms
    p.wait(HOUR)
    p.do("declaration.withdraw_recognition", CN, lawful, c.decision())
    p.do("declaration.resume_recognition", CN, unlawful, c.decision())
    assert p.rule(one, "delivered", happened_ms=crossed_ms) == "discharged"
    assert p.rule(two, "delivered", happened_ms=crossed_ms) == "unloaded"
    assert [(each["kind"], each["subject"]) for each in p.view(two)["breaches"]] == [("unrecognised", unlawful)]
    assert (p.exported(lawful), p.exported(unlawful)) == (30, 0)


def test_a_breach_uses_up_the_goods_and_is_never_cleared(p):
    u = p.declare(60)
    p.trip(u, "discharged")
    m = p.trip(u, "at_border")
    assert p.rule(m, "handed_over", goods_g=40 * T) == "handed_over"
    assert (p.deliver(m, 55), p.view(m)["flags"]) == ("unloaded", ["breach"])
    assert p.say("discharge", CN_SYSTEM, m, WHY) == "officer_needed"
    p.do("discharge", CN, m, WHY)
    assert p.say("start", KZ, p.trip(u, "sealed", mass=20)) == "declared_mass_exceeded"
    p.correct(u, 70)
    p.rule(m, "delivered", goods_g=40 * T)
    assert (
        p.clear(u)
        == p.clear(u, evidence={"kind": "letter", "number": "1", "sha256": c.PHOTO})
        == "declaration_has_breach"
    )
    assert (p.clear(u, rest="one truck crossed overloaded"), p.exported(u)) == ("accepted", 30)


def test_a_truck_that_is_found_across_the_border_cannot_be_written_off_at_home(p):
    u = p.declare()
    m = p.trip(u, "started")
    assert p.say("seen", CN, m, {"note": "stands in our yard"}) == "held"
    p.do("incident", CN, m, {"code": "customs_hold"})
    p.do("control", CN, m, {"control": "physical", "result": "findings"})
    assert p.say("abort", KZ, m, WHY) == "aborted"
    assert p.say("discharge", KZ, m, WHY) == p.answer(KZ, m, "misread") == "finding_of_other_side"
    assert p.say("start", KZ, p.trip(u, "sealed")) == "declared_mass_exceeded"
    assert p.rule(m, "delivered", breach="uncontrolled") == "unloaded"
    assert (p.movement(m).custody.authority, p.clear(u)) == ("cn-gacc", "declaration_has_breach")


@before_version_6
def test_a_handover_signed_with_a_lost_key_is_ruled_never_to_have_happened(p):
    u, relief = p.declare(), p.enrol("cn-gacc/relief", "customs.officer")
    m = p.trip(u, "offered")
    lost_ms = p.now_ms
    p.do("accept", relief, m, p.weighed(m, 45))
    kid = {"kid": c.key_of(relief).kid, "reason": "lost"}
    assert p.say("registry.suspend", KZ, relief, kid) == "side_not_allowed"
    assert p.say("registry.suspend", relief, relief, kid) == "accepted"
    assert p.say("arrive", relief, m) == "key_suspended"
    assert p.say("registry.resume", CN, relief, kid) == "role_not_allowed"
    assert p.rule(m, "departing", happened_ms=lost_ms) == "at_border"
    assert [each["authority"] for each in p.view(m)["custody_periods"]] == ["kz-kgd"]
    assert "handed_over" not in p.story(m)
    assert (p.cross(m, 44.9), p.exported(u)) == ("discharged", 29.9)


def test_a_ruling_reopens_a_declaration_that_was_cleared_on_a_wrong_count(p):
    u = p.declare()
    m = p.trip(u, "discharged")
    p.clear(u)
    assert p.rule(m, "returned") == "returned"
    assert (p.declaration(u).status, p.exported(u), p.declaration(u).exits) == ("released", 0, 0)
    assert [each["authority"] for each in p.view(m)["custody_periods"]] == ["kz-kgd", "cn-gacc", "kz-kgd"]


def test_a_truck_that_is_inspected_daily_is_not_given_up(p):
    m = p.trip(p.declare(), "handed_over", truck=T1)
    p.do("incident", T1, m, {"code": "accident"})
    for _ in range(15):
        p.wait(DAY)
        p.do("control", CN, m, {"control": "physical", "result": "satisfactory"})
    assert p.say("give_up", KZ, m, WHY) == "decision_still_awaited"
    p.wait(15 * DAY)
    assert p.say("give_up", KZ, m, WHY) == "aborted"
    assert p.rule(m, "handed_over", happened_ms=p.movement(m).custody.since_ms) == "handed_over"


def test_a_dispute_that_nobody_settles_leaves_the_goods_where_they_are(p):
    u = p.declare()
    m = p.trip(u, "offered")
    p.do("accept", FAR, m, p.weighed(m, 40))
    p.wait(6 * DAY)
    assert (p.view(m)["state"], p.view(m)["came_from"]) == ("held", "at_border")
    p.do("turn_back", KZ, m, WHY)
    assert p.say("discharge", KZ, m, WHY) == "discharged"
    assert (p.exported(u), p.declaration(u).movements_open) == (0, 0)


def test_a_wrong_click_is_undone_and_a_handover_is_not(p):
    u = p.declare()
    m = p.trip(u, "arrived")
    p.on(m, "discharged")
    undo = {"statement": bytes.fromhex(p.view(m)["can_be_undone"]), **WHY}
    assert p.say("undo", KZ, m, undo) == "side_not_allowed"
    assert p.say("undo", CN, m, undo) == "arrived"
    assert (p.exported(u), len(p.movement(m).seals_in_force()), p.movement(m).guarantee_free_ms) == (0, 1, None)
    m = p.trip(p.declare(), "handed_over")
    assert p.say("undo", CN, m, {"statement": p.last_statement.id, **WHY}) == "decision_stands"


def test_a_hold_pauses_the_time_limit(p):
    m = p.trip(p.declare(), "started")
    p.wait(50 * MINUTE)
    p.do("incident", KZ, m, {"code": "customs_hold"})
    p.wait(DAY)
    p.do("resume", KZ, m)
    p.wait(9 * MINUTE)
    assert p.movement(m).state == "started"
    p.wait(2 * MINUTE)
    assert p.movement(m).state == "overdue"
    assert p.say("resolve_overdue", KZ_SYSTEM, m, {"decision": "continue", "limit_s": HOUR, **WHY}) == "started"


def test_a_full_quota_makes_trucks_wait_and_their_limit_can_be_extended(p):
    u = p.declare(60)
    first, queued = p.trip(u, "offered"), p.trip(u, "started")
    assert p.say("refuse_handover", FAR, first, {"reason_code": "quota"}) == "at_border"
    p.do("amend", KZ, queued, {"limit_s": DAY, "reason_code": "quota"})
    p.wait(14 * HOUR)
    p.on(queued, "discharged")
    assert (p.cross(first, 45), p.view(queued)["late_s"]) == ("discharged", 0)
