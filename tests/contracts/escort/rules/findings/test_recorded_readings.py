"""Readings and findings: what a scale or a gate sees is recorded, and only what crossed counts as exported."""

import pytest

from tests.contracts.escort.versions_support import before_version_6
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import (
    CN,
    CN_SYSTEM,
    FAR,
    GATE,
    KZ,
    WHY,
    MemoryPost,
    T,
    bolt,
    box,
    grams,
    intact,
)

pytestmark = pytest.mark.first_version(4)

WHEAT, COAL, DIESEL = "100199", "270112", "271019"


def test_a_loss_that_both_scales_find_is_not_cleared_as_exported(p):
    u = p.declare(30)
    m = p.trip(u, "at_border", seals=[])
    assert p.say("offer", GATE, m, p.weighed(m, 35, mass_reason="dried")) == "held"
    assert p.say("accept", FAR, m, p.weighed(m, 35)) == "disputed"
    assert p.movement(m).custody.authority == "kz-kgd"
    assert p.rule(m, "handed_over") == "handed_over"
    assert p.deliver(m, 35) == "discharged"
    assert p.exported(u) == 20
    assert p.clear(u) == "goods_still_to_come"
    assert [each["mass_g"] for each in p.view(m)["readings"]] == [45 * T, 35 * T, 35 * T, 35 * T]


@before_version_6
def test_rain_on_coal_is_within_the_tolerance_of_coal_but_not_of_machines(p):
    u = p.declare(29, hs=COAL)
    assert p.cross(p.trip(u, "at_border", mass=44, seals=[]), 44.8) == "discharged"
    assert (p.exported(u), p.clear(u)) == (29.8, "accepted")
    m = p.trip(p.declare(29), "at_border", mass=44)
    assert p.say("offer", GATE, m, p.weighed(m, 44.8)) == "held"


def test_the_tolerances_are_governed(escort):
    p = MemoryPost.founded_with(escort, goods_tolerances="27:30 2701:0")
    m = p.trip(p.declare(29, hs=COAL), "at_border", mass=44)
    assert p.say("offer", GATE, m, p.weighed(m, 43.4)) == "held"
    m = p.trip(p.declare(29, hs=DIESEL), "at_border", mass=44)
    assert p.say("offer", GATE, m, p.weighed(m, 43.4)) == "offered"


@before_version_6
def test_small_losses_do_not_add_up_unnoticed(p):
    m = p.trip(p.declare(), "started")
    assert p.say("read", GATE, m, {"mass_g": grams(44.8)}) == "started"
    assert p.say("read", GATE, m, {"mass_g": grams(44.6)}) == "held"


def test_an_overload_at_loading_is_recorded_and_cannot_start(p):
    m = p.trip(p.declare(33.5), "sealed", mass=75)
    assert (p.view(m)["goods_g"], p.open(m)) == (60 * T, ["excess"])
    assert p.say("start", KZ, m) == "declared_mass_exceeded"
    p.do("load", GATE, m, {"containers": [], "mass_g": 45 * T})
    assert p.answer(KZ, m) == "sealed"
    assert p.say("start", KZ, m) == "started"
    assert p.view(m)["lots"][0]["counted_g"] == 30 * T


def test_a_corrected_overload_is_counted_so_that_no_second_truck_takes_it(p):
    u = p.declare(30)
    m = p.trip(u, "offered")
    assert p.say("accept_with_differences", FAR, m, p.weighed(m, 55)) == "disputed"
    p.do("resolve", KZ, m, {"decision": "handed_over", **WHY})
    assert p.say("resolve", CN, m, {"decision": "handed_over", **WHY}) == "declared_mass_exceeded"
    p.correct(u, 40)
    assert p.say("resolve", CN, m, {"decision": "handed_over", **WHY}) == "handed_over"
    assert p.deliver(m, 55) == "discharged"
    assert p.exported(u) == 40
    assert p.say("start", KZ, p.trip(u, "sealed", mass=25)) == "declared_mass_exceeded"


def test_an_overloaded_truck_does_not_stop_another_one_of_its_declaration(p):
    u = p.declare(60)
    heavy, other = p.trip(u, "at_border"), p.trip(u, "offered")
    p.do("offer", GATE, heavy, p.weighed(heavy, 55))
    p.answer(KZ, heavy)
    p.on(other, "discharged")
    assert p.say("accept", FAR, heavy, p.weighed(heavy, 55)) == "disputed"
    assert p.open(heavy) == ["excess"]


def test_containers_of_a_known_type_do_not_count_as_goods(p):
    boxes = [box(n) for n in range(10)]
    u = p.declare(280, boxes)
    for each in boxes:
        p.trip(u, "discharged", mass=30.2, tare=0, containers=[each], load={"container_types": ["22G1"]})
    assert 278 <= p.exported(u) <= 280
    assert p.clear(u) == "accepted"


@pytest.mark.parametrize("mass", [34.8, 35.2])
def test_groupage_shares_a_small_difference_in_proportion(p, mass):
    tonnes = (8, 6, 4, 1.9, 0.1)
    ucrs = [p.declare(each, hs=WHEAT) for each in tonnes]
    p.trip(ucrs, "discharged", mass=mass)
    assert [p.exported(u) for u in ucrs] == pytest.approx([each * (mass - 15) / 20 for each in tonnes])
    assert {p.clear(u) for u in ucrs} == {"accepted"}


def test_in_a_part_load_small_consignments_travel_whole_unless_shares_are_stated(p):
    bulk, small = p.declare(300), p.declare(2)
    p.trip([bulk, small], "discharged")
    assert (p.exported(bulk), p.exported(small)) == (28, 2)
    one, other = p.declare(100), p.declare(100)
    shares = [{"ucr": one, "mass_g": 10 * T}, {"ucr": other, "mass_g": 20 * T}]
    p.trip([one, other], "discharged", load={"shares": shares})
    assert (p.exported(one), p.exported(other)) == (10, 20)


def test_groupage_goes_on_without_a_suspended_declaration_and_a_missing_one_does_not_count(p, escort):
    ucrs = [p.declare(each) for each in (8, 6, 4, 2)]
    m = p.trip(ucrs, "offered", mass=35)
    p.do("declaration.suspend_recognition", CN, ucrs[2], c.decision())
    assert (p.say("accept", FAR, m, p.weighed(m, 35)), p.open(m)) == ("disputed", ["unrecognised"])
    p.do("incident", KZ, m, {"code": "customs_opened", "seal": p.movement(m).seals[0].id})
    p.do("resume", KZ, m, {"taken_off": [ucrs[2]], "mass_g": 31 * T, "seals": [bolt("NEW1")]})
    assert p.answer(CN, m) == "at_border"
    p.do("offer", GATE, m, p.weighed(m, 31))
    p.do("accept", FAR, m, p.weighed(m, 31))
    assert p.say("unload", CN, m, p.weighed(m, 31, as_declared=False)) == "unloaded"
    missing = {"findings": ["missing"], "by_declaration": [{"ucr": ucrs[1], "missing": True}]}
    assert p.say("discrepancy", CN, m, missing) == "discrepancy"
    assert p.clear(ucrs[0]) == "declaration_in_movement"
    assert p.say("discharge", CN_SYSTEM, m, WHY) == "officer_needed"
    if escort > 4:  # one side alone cannot lower what has crossed
        p.rule(m, "delivered")
    assert p.say("discharge", CN, m, WHY) == "discharged"
    assert [p.exported(u) for u in ucrs] == [8, 0, 0, 2]


def test_goods_that_go_on_lighter_than_they_came_are_not_discharged(p):
    u = p.declare(30, destination="UZ")
    m = p.trip(u, "arrived")
    onward = {"onward": {"country": "UZ", "number": "26UZ17"}}
    assert p.say("forward", CN_SYSTEM, m, p.weighed(m, 25, **onward)) == "held"
    assert (p.open(m), p.movement(m).guarantee_free_ms) == (["mass"], None)
    assert p.answer(CN, m) == "arrived"
    assert p.say("forward", CN_SYSTEM, m, p.weighed(m, 25, **onward)) == "discharged"
    assert p.exported(u) == 30  # the goods did leave Kazakhstan
    assert p.movement(m).seals_in_force()


def empty_truck(p, **changes):
    home = {"empty": True, "partner": "cn-gacc", "receiver": None, "limit_to_destination_s": None, "tare_g": 15 * T}
    m, plan = p.plan([], **{**home, **changes})
    for event, who, payload in (("plan", KZ, plan), ("start", KZ, {}), ("reach_border", GATE, {})):
        p.do(event, who, m, payload)
    return m


def test_an_empty_truck_may_have_refuelled_but_not_carry_goods(p):
    m = empty_truck(p)
    assert p.say("offer", GATE, m, p.weighed(m, 15.2)) == "offered"
    assert p.say("accept", FAR, m, p.weighed(m, 15.2)) == "discharged"
    m = empty_truck(p)
    assert p.say("offer", GATE, m, p.weighed(m, 18)) == "held"
    assert p.answer(KZ, m) == "offered"
    assert (p.say("accept", FAR, m, p.weighed(m, 18)), p.open(m)) == ("disputed", ["excess"])
    m = empty_truck(p, tare_g=None)
    assert (p.say("offer", GATE, m, p.weighed(m, 18)), p.open(m)) == ("held", ["tare"])


def test_grain_may_dry_after_the_handover(p):
    m = p.trip(p.declare(hs=WHEAT), "arrived")
    assert p.say("unload", CN_SYSTEM, m, p.weighed(m, 44.7, as_declared=True)) == "discharged"


def test_a_dead_animal_is_counted(p):
    def head(count):
        return {"quantities": [{"unit": "HEA", "amount": str(count)}]}

    u = p.declare(20, hs="010229", item=head(40))
    m = p.trip(u, "started", mass=35, seals=[bolt("C1")], load=head(40))
    p.do("incident", KZ, m, {"code": "customs_opened", "seal": "C1"})
    assert p.say("resume", KZ, m, {"seals": [bolt("C2")], "mass_g": grams(34.5), **head(39)}) == "started"
    found = [(each["kind"], each["expected"], each["seen"]) for each in p.view(m)["finding_details"]]
    assert found == [("mass", 20 * T, grams(19.5)), ("quantity", "40", "39")]
    p.do("offer", GATE, m, p.weighed(m, 34.5, **head(39)))
    assert p.say("accept", FAR, m, p.weighed(m, 34.5, **head(39))) == "handed_over"
    p.deliver(m, 34.5)
    assert p.view(m)["quantities"] == head(39)["quantities"]
    assert (p.clear(u), p.clear(u, rest="one animal died")) == ("goods_still_to_come", "accepted")
    assert p.open(p.trip(p.declare(20, item=head(40)), "loaded", mass=35, load=head(39))) == ["quantity"]


def test_the_same_litres_may_be_denser(p):
    def litres(amount):
        return {"quantities": [{"unit": "LTR", "amount": str(amount)}]}

    m = p.trip(p.declare(25.2, hs=DIESEL, item=litres(30_000)), "at_border", mass=40.5, load=litres(30_000))
    assert p.say("offer", GATE, m, p.weighed(m, 40.5, **litres(29_900))) == "offered"
    assert (p.say("accept", FAR, m, p.weighed(m, 40.5, **litres(28_000))), p.open(m)) == ("disputed", ["quantity"])


@before_version_6
def test_a_seal_that_vanished_does_not_stay_intact(p):
    m = p.trip(p.declare(), "offered", seals=[bolt("OLD")])
    p.do("accept", FAR, m, {"seals": intact("OTHER"), "mass_g": 45 * T})
    assert p.open(m) == ["seal_unknown", "seal_missing"]
    p.do("resolve", KZ, m, {"decision": "handed_over", **WHY})
    assert p.say("resolve", CN, m, {"decision": "handed_over", **WHY}) == "handed_over"
    assert [(seal.id, seal.state) for seal in p.movement(m).seals] == [("OLD", "missing")]
    p.do("amend", CN, m, {"seals": [bolt("OTHER")], **WHY})
    assert p.deliver(m, 45) == "discharged"


def test_a_misread_seal_changes_nothing(p):
    m = p.trip(p.declare(), "offered", seals=[bolt("HS001")])
    assert p.say("accept", FAR, m, {"seals": intact("HSO01"), "mass_g": 45 * T}) == "disputed"
    assert p.answer(KZ, m, "misread") == "finding_of_other_side"
    assert p.answer(CN, m, "misread") == "offered"
    assert p.say("answer", CN, m, {"findings": [1], "verdict": "misread", **WHY}) == "finding_not_open"
    assert p.say("accept", FAR, m, p.weighed(m, 45)) == "handed_over"


def test_a_gate_records_the_container_and_the_plates_that_it_sees(p):
    m = p.trip(p.declare(30, [box(1)]), "at_border", containers=[box(1)], trailer="KZ/12ABC16")
    p.do("offer", GATE, m, p.weighed(m, 45, containers=[box(2)], vehicle="KZ/123ABC16", trailer="KZ/13ABC16"))
    assert sorted(p.open(m)) == ["container_missing", "container_unknown", "trailer", "vehicle"]


def test_parcels_cross_as_one_manifest_with_findings_by_line(p):
    u = p.declare(3, hs="610910")
    manifest = {"sha256": c.PHOTO, "lines": 3000, "mass_g": 3 * T}
    m = p.trip(u, "arrived", mass=6, tare=3, manifest=manifest)
    seized = {"by_line": [{"line": 2817, "found": "seized"}], "quantities": [{"unit": "XPK", "amount": "2999"}]}
    assert p.say("read", CN, m, {"by_line": [{"line": 3001, "found": "seized"}]}) == "manifest_line_unknown"
    assert p.say("unload", CN, m, p.weighed(m, 6, as_declared=False, **seized)) == "unloaded"
    assert p.view(m)["differences"] == ["quantity XPK expected 3000, seen 2999", "line 2817: seized"]
    assert p.say("discharge", CN, m, WHY) == "discharged"


def test_a_load_that_nobody_weighed_does_not_export_a_whole_lot(p):
    u, broken = p.declare(300), {"not_weighed": "out of order"}
    m = p.trip(u, "at_border", seals=[], load={"mass_g": None, **broken})
    p.do("offer", GATE, m, {"seals": [], **broken})
    assert (p.say("accept", FAR, m, {"seals": [], **broken}), p.open(m)) == ("disputed", ["unweighed"])
    assert p.say("rule", KZ, m, {"result": "delivered", "happened_ms": p.now_ms, **WHY}) == "weighing_missing"
    p.rule(m, "delivered", goods_g=28 * T)
    assert p.exported(u) == 28


def test_goods_that_come_back_may_leave_again_except_what_stayed_abroad(p):
    u = p.declare(30)
    m = p.trip(u, "arrived")
    p.do("send_back", CN, m, WHY)
    assert p.say("take_back", GATE, m, p.weighed(m, 35)) == "returned"
    assert p.clear(u) == "declaration_in_movement"
    p.do("discharge", KZ, m, WHY)
    assert p.exported(u) == 10
    assert p.say("start", KZ, p.trip(u, "sealed", mass=35)) == "started"


def test_repeated_readings_keep_the_record_bounded(p):
    m = p.trip(p.declare(), "started")
    for n in range(260):
        p.do("read", GATE, m, {"mass_g": 20 * T + n})
    view = p.view(m)
    assert (len(view["readings"]), len(view["finding_details"]), len(view["steps"])) == (64, 200, 128)
    assert view["readings"][0]["event"] == "load"
    assert p.answer(KZ, m, "misread") == "started"


def test_a_reading_keeps_the_containers_that_it_saw():
    post = MemoryPost()
    mrn = post.trip(post.declare(30, [box(1)]), "at_border", containers=[box(1)])
    post.do("read", GATE, mrn, {"containers": [box(1)]})
    assert post.movement(mrn).timeline.readings[-1].containers == (box(1),)
