"""Amendments, reports, late statements and rulings just outside their rules."""

import pytest

from comity._contracts.escort.rules.payloads import MAX_REMOVALS
from comity._contracts.escort.timeline import MAX_DECISIONS_KEPT
from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.plain_record import load_plain
from comity._contracts.kernel.working_set import WorkingSet
from tests.contracts.escort.versions_support import before_version_7, only_version_5
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import PLANTS
from tests.support.contracts.freight import AGV, EMPTY, UNWEIGHED, under
from tests.support.harnesses.memory_post import (
    AGRO,
    CN,
    DAY,
    FAR,
    GATE,
    HOUR,
    KZ,
    KZ_REGISTRAR,
    MINUTE,
    STEPPE,
    T1,
    WHY,
    MemoryPost,
    T,
    bolt,
    box,
    grams,
)

pytestmark = pytest.mark.first_version(5)

BOXES = [box(1), box(2)]


@pytest.fixture
def p(escort):
    return MemoryPost(escort, phytosanitary="10")


def removal(ucr, tonnes, fate="destroyed", **more):
    return {"removed": [{"ucr": ucr, "mass_g": tonnes * T, "fate": fate, **more}], **WHY}


def shares(ucr, *parts):
    return [{"ucr": ucr, "mass_g": tonnes * T, **({"container": place} if place else {})} for place, tonnes in parts]


def kinds(p, mrn):
    return [each["kind"] for each in p.view(mrn)["finding_details"]]


def step(p, mrn, what):
    return [each for each in p.movement(mrn).timeline.steps if each.what == what][-1]


# The account.


def test_goods_can_be_removed_from_a_container_whose_contents_are_not_known(p):
    u = p.declare()
    m = p.trip(u, "started", containers=BOXES)
    p.do("amend", KZ, m, removal(u, 4, container=box(1)))
    assert p.account(m) == [("destroyed", box(1), 4), ("under_way", None, 26)]


def test_goods_can_be_removed_from_a_load_that_was_not_weighed(p):
    u = p.declare()
    m = p.trip(u, "started", load=UNWEIGHED)
    p.do("amend", KZ, m, removal(u, 4))
    assert p.account(m) == [("destroyed", None, 4), ("under_way", None, 26)]


def test_goods_cannot_be_removed_before_the_start(p):
    u = p.declare()
    assert p.say("amend", KZ, p.trip(u, "sealed"), removal(u, 4)) == "goods_not_aboard"


@only_version_5
def test_a_movement_keeps_a_limited_number_of_removals(p):
    u = p.declare(MAX_REMOVALS + 10)
    m, eight = p.trip(u, "started", mass=MAX_REMOVALS + 25), {"removed": removal(u, 1)["removed"] * 8, **WHY}
    for _ in range(MAX_REMOVALS // 8):
        p.do("amend", KZ, m, eight)
    assert p.say("amend", KZ, m, removal(u, 1)) == "movement_limit_reached"


def test_the_stowage_that_comes_with_other_containers_outlasts_the_next_amendment(p):
    u = p.declare()
    m = p.trip(u, "started", containers=[box(1)])
    p.do("amend", KZ, m, {"containers": BOXES, "shares": shares(u, (box(1), 20), (box(2), 10)), **WHY})
    p.do("amend", KZ, m, {"limit_s": DAY, **WHY})
    assert p.account(m) == [("under_way", box(1), 20), ("under_way", box(2), 10)]


def test_a_second_loading_without_shares_forgets_the_stowage(p):
    u = p.declare()
    m = p.trip(u, "loaded", containers=BOXES, load={"shares": shares(u, (box(1), 20), (box(2), 10))})
    p.do("load", GATE, m, {"containers": BOXES, "mass_g": 45 * T})
    assert p.account(m) == [("loaded", None, 30)]


def test_shares_that_name_only_some_containers_are_no_stowage(p):
    u = p.declare()
    m = p.trip(u, "started", containers=BOXES, load={"shares": shares(u, (box(1), 20), (None, 10))})
    assert (p.account(m), p.movement(m).timeline.supplement.stowage) == ([("under_way", None, 30)], ())


def test_goods_that_were_taken_off_are_returned_and_no_finding_reserves_them(p):
    kept, off = p.declare(20), p.declare(10)
    m = p.trip([kept, off], "started")
    p.do("amend", KZ, m, {"declarations": [kept], **WHY})
    assert p.account(m) == [("under_way", None, 20), ("returned", None, 10)]
    p.do("seen", FAR, m, {"here": True})
    p.do("turn_back", KZ, m, WHY)
    assert [p.declaration(each).movements_open for each in (kept, off)] == [1, 0]


def test_the_goods_of_an_aborted_movement_are_not_destroyed(p):
    m = p.trip(p.declare(), "started")
    p.do("incident", KZ, m, {"code": "customs_hold"})
    p.do("abort", KZ, m, WHY)
    assert p.account(m) == [("returned", None, 30)]


def test_a_finding_abroad_does_not_reserve_a_whole_lot_that_nobody_weighed(p):
    u = p.declare(500)
    p.do("seen", FAR, p.trip(u, "planned"), {"here": True})
    assert p.declaration(u).movements_open == 0


def test_an_overloaded_truck_that_was_seen_abroad_leaves_the_others_their_goods(p):
    u = p.declare(60)
    honest, overloaded = p.trip(u, "at_border"), p.trip(u, "started")
    p.do("read", GATE, overloaded, {"mass_g": 65 * T})
    p.do("seen", FAR, overloaded, {"here": True})
    p.do("answer", KZ, overloaded, {"findings": [1], "verdict": "confirmed", **WHY})
    assert p.offer_and_accept(honest)


# Equipment.


def test_an_amendment_that_keeps_the_vehicle_keeps_its_computer(p):
    m = p.trip(p.declare(), "started", **AGV)
    p.do("amend", KZ, m, {"limit_s": DAY, **WHY})
    assert p.movement(m).truck == T1


def test_a_seal_that_is_named_with_another_class_is_restated(p):
    m = p.trip(p.declare(), "started", seals=[bolt("S1")])
    p.do("amend", KZ, m, {"seals": [{"id": "S1", "class": "S"}], **WHY})
    assert [each.seal_class for each in p.movement(m).seals] == ["S"]


def test_a_declarant_cannot_be_made_the_carrier(p):
    assert "carrier" in p.say("amend", KZ, p.trip(p.declare(), "started"), {"carrier": AGRO, **WHY})


@pytest.mark.parametrize(("mass_g", "found"), [(47 * T, []), (None, ["tare"])])
def test_another_trailer_explains_another_tare_only_with_a_weighing(p, escort, mass_g, found):
    m = p.trip(p.declare(), "started", trailer="fleet/TR-1")
    p.do("amend", KZ, m, {"trailer": "fleet/TR-2", "tare_g": 17 * T, "mass_g": mass_g, **WHY})
    assert kinds(p, m) == (found if escort < 8 else ["tare"])  # version 8 wants a second source for every amended tare


def test_a_second_loading_keeps_the_types_of_full_containers(p):
    m = p.trip(p.declare(20), "loaded", mass=24, tare=0, containers=[box(1)], load={"container_types": ["22G1"]})
    first_g = p.view(m)["goods_g"]
    p.do("load", GATE, m, {"containers": [box(1)], "mass_g": 24 * T})
    assert p.view(m)["goods_g"] == first_g > 20 * T


def test_a_weighing_of_full_containers_does_not_tell_what_they_weigh_empty(p):
    assert p.movement(p.trip(p.declare(), "loaded", containers=BOXES)).extension.containers_g == 0


def empty_truck(p, containers, tonnes):
    m, plan = p.plan([], containers, tare_g=15 * T, **EMPTY)
    p.do("plan", KZ, m, plan)
    p.do("load", GATE, m, {"containers": containers, "mass_g": grams(tonnes)})
    p.do("start", KZ, m)
    return m


def test_an_empty_truck_without_containers_weighs_its_tare(p):
    assert p.movement(empty_truck(p, [], 15)).timeline.readings[-1].goods_g == 0


def test_empty_containers_that_were_exchanged_are_weighed_anew(p):
    m = empty_truck(p, [box(1)], 18.5)
    p.do("amend", KZ, m, {"containers": [box(2)], **WHY})
    p.do("read", GATE, m, {"mass_g": grams(17.2)})
    assert p.open(m) == []


def test_a_request_changes_only_when_its_plan_is_cancelled_and_then_says_why(p):
    def request():
        return load_plain(Trip, WorkingSet(p.state), "R-1")

    u = p.declare()
    p.do("trip.request", STEPPE, "R-1", {"departure": "kz-kgd", "vehicle": "KZ/111AAA02", "declarations": [u]})
    m = p.trip(u, "planned", request="R-1")
    planned = request()
    p.on(m, "started")
    assert request() == planned
    p.do("undo", KZ, m, {"statement": p.last_statement.id, **WHY})
    p.do("refuse_start", KZ, m, {"reason": "no driver", **WHY})
    assert (request().reason_code, request().reason) == ("checked", "no driver")


# Reports.


@pytest.mark.parametrize(
    ("state", "who", "payload", "found"),
    [
        ("started", FAR, {}, []),
        ("handed_over", KZ, {"vehicle_left": True}, ["left"]),
        ("arrived", KZ, {}, []),
        ("arrived", GATE, {"vehicle_left": True}, []),
    ],
)
def test_a_sighting_from_afar_that_may_be_true_is_not_out_of_place(p, state, who, payload, found):
    m = p.trip(p.declare(), state)
    p.do("seen", who, m, payload)
    assert p.open(m) == found


def test_a_vehicle_that_is_taking_goods_back_is_not_freed_by_an_earlier_sighting(p):
    m = p.trip(p.declare(), "handed_over")
    p.do("seen", GATE, m, {"vehicle_left": True})
    p.do("send_back", CN, m, WHY)
    p.answer(CN, m)
    assert (p.open(m), p.movement(m).timeline.vehicle_left) == ([], 0)


@pytest.mark.parametrize("who", [KZ, CN])
def test_giving_up_confirms_what_the_side_with_custody_has_weighed(p, who):
    m = p.trip(p.declare(), "started")
    p.do("read", GATE, m, {"mass_g": 40 * T})
    p.wait(200 * DAY)
    p.do("give_up", who, m, WHY)
    assert p.view(m)["goods_g"] == 25 * T


def test_a_scale_of_another_post_outvotes_none(p):
    m, far_away = p.trip(p.declare(), "started"), "kz/terminal/khorgos"
    p._keys[far_away] = c.key_of(far_away)
    enrolment = {"key": p._keys[far_away].cose_key, "roles": ["terminal"], "post": "KZ/KHORGOS@44210000,80380000"}
    p.do("registry.enrol", KZ_REGISTRAR, far_away, enrolment)
    p.do("read", GATE, m, {"mass_g": 40 * T})
    p.do("read", far_away, m, {"mass_g": 45 * T})
    assert p.open(m) == ["mass"]


@pytest.mark.parametrize("by_officer", [False, True])
def test_a_misread_weighing_does_not_close_an_excess_that_is_on_record(p, by_officer):
    m = p.trip(p.declare(), "at_border")
    p.do("read", GATE, m, {"mass_g": 55 * T})
    p.answer(KZ, m)
    p.do("offer", GATE, m, p.weighed(m, 55))
    p.do("accept", FAR, m, p.weighed(m, 40))
    assert p.open(m) == ["mass", "excess"]
    if by_officer:
        p.do("answer", CN, m, {"findings": [3], "verdict": "misread", **WHY})
    else:
        p.do("read", p.enrol("cn/terminal/second", "terminal"), m, {"mass_g": 55 * T})
    assert p.open(m) == ["excess"]


# Late statements.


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


# Rulings.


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
