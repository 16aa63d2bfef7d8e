"""Amendments, and the rule that a truck, container or seal is on one movement at a time."""

import pytest

from tests.contracts.escort.versions_support import before_version_7, only_version_4
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import (
    CN,
    DAY,
    FAR,
    GATE,
    HOUR,
    KZ,
    KZ_REGISTRAR,
    KZ_SYSTEM,
    MILL,
    MINUTE,
    SILK,
    STEPPE,
    T1,
    T2,
    WHY,
    MemoryPost,
    T,
    bolt,
    box,
    grams,
    intact,
)

pytestmark = pytest.mark.first_version(4)


def test_a_navigation_seal_is_locked_again_after_a_control(p):
    navigation = {"id": "KZE0000001", "class": "S", "container": box(1), "device": "kz/eseal/e-1"}
    m = p.trip(p.declare(30, [box(1)]), "at_border", containers=[box(1)], seals=[bolt("B1", box(1)), navigation])
    for seal in ("B1", navigation["id"]):
        assert p.say("incident", CN, m, {"code": "customs_opened", "seal": seal}) == "held"
    assert p.say("resume", CN, m, {"seals": [bolt("B2", box(1)), navigation]}) == "at_border"
    assert p.say("offer", GATE, m, {"seals": intact("B2", navigation["id"]), "mass_g": 45 * T}) == "offered"
    assert p.say("incident", "kz/eseal/e-1", m, {"code": "07"}) == "held"


def test_a_seal_number_that_was_entered_wrongly_is_restated_without_an_invented_opening(p):
    m = p.trip(p.declare(), "at_border", seals=[bolt("HSO02")])
    assert p.say("offer", GATE, m, {"seals": intact("HS002"), "mass_g": 45 * T}) == "held"
    p.do("amend", KZ, m, {"seals": [bolt("HS002")], "reason_code": "data_error"})
    assert p.answer(KZ, m) == "at_border"
    assert p.view(m)["amendments"][0]["changes"] == [{"field": "seals", "old": ["HSO02"], "new": ["HS002"]}]
    assert (p.cross(m, 45), p.movement(m).incidents) == ("discharged", ())


def test_an_amendment_needs_custody_a_reason_and_a_change(p):
    m = p.trip(p.declare(), "started", trailer="KZ/12ABC16")
    assert p.say("amend", CN, m, {"trailer": "KZ/13ABC16", **WHY}) == "side_not_allowed"
    assert p.say("amend", KZ, m, {"trailer": "KZ/13ABC16"}) == "reason_missing"
    assert p.say("amend", KZ, m, {"trailer": "KZ/13ABC16", "reason_code": "other"}) == "reason_missing"
    assert p.say("amend", KZ, m, {"trailer": "KZ/12ABC16", **WHY}) == "amendment_changes_nothing"
    unrecognised = p.declare(recognised=False)
    assert p.say("amend", KZ, m, {"declarations": [unrecognised], **WHY}) == "declaration_not_recognised"


def test_a_kazakh_carrier_stays_liable_into_china(p):
    m = p.trip(p.declare(), "handed_over", receiver=STEPPE)
    assert (p.movement(m).custody.authority, p.movement(m).custody.liable) == ("cn-gacc", STEPPE)


@only_version_4
def test_two_trucks_swap_their_containers(p):
    one = p.trip(p.declare(30, [box(1)]), "at_border", containers=[box(1)], truck=T1, vehicle="fleet/A")
    two = p.trip(p.declare(30, [box(2)]), "at_border", containers=[box(2)], truck=T2, vehicle="fleet/B")
    assert p.say("amend", KZ, one, {"truck": T2, "vehicle": "fleet/B", **WHY}) == "vehicle_in_other_movement"
    p.do("incident", KZ, two, {"code": "vehicle_changed", "vehicle": "fleet/A"})
    p.do("amend", KZ, one, {"truck": T2, "vehicle": "fleet/B", **WHY})
    assert p.say("resume", KZ, two) == "vehicle_in_other_movement"  # its computer is still the old one
    assert p.say("resume", KZ, two, {"truck": T1}) == "at_border"
    assert (p.cross(one, 45), p.cross(two, 45)) == ("discharged", "discharged")


def test_goods_are_restowed_at_the_line_and_a_loss_on_the_way_is_a_finding(p):
    m = p.trip(p.declare(30, [box(1)]), "offered", containers=[box(1)])
    restowed = {"containers": [box(2)], "seals": [bolt("N1", box(2))], "mass_g": grams(43.2), "tare_g": grams(15.2)}
    assert p.say("amend", KZ, m, {**restowed, **WHY}) == "at_border"
    assert [(each["expected"], each["seen"]) for each in p.view(m)["finding_details"] if each["kind"] == "mass"] == [
        (30 * T, 28 * T)
    ]
    assert p.trip(p.declare(30, [box(1)]), "planned", containers=[box(1)])
    assert p.cross(m, 43.2) == "discharged"


def test_a_sealed_trailer_goes_on_behind_another_tractor(p):
    m = p.trip(p.declare(), "at_border", seals=[bolt("TR3")], vehicle="KZ/123ABC16", trailer="KZ/12ABC16")
    p.do("amend", KZ, m, {"vehicle": "CN/新G12345", "tare_g": 16 * T, **WHY})
    assert p.movement(m).seals_in_force() == ("TR3",)
    assert p.cross(m, 46) == "discharged"


def test_a_bankrupt_carrier_gets_no_movement_and_its_heir_becomes_liable_by_consent(p):
    u, heir = p.declare(60), p.enrol("kz/carrier/heir", "carrier")
    m = p.trip(u, "offered")
    p.do("registry.revoke_all", KZ_REGISTRAR, STEPPE, {"reason": "bankrupt"})
    assert p.say("plan", KZ, *p.plan(u)) == "liable_party_revoked"
    assert (p.say("accept", FAR, m, p.weighed(m, 45)), p.open(m)) == ("disputed", ["liable"])
    assert p.say("consent", heir, m) == "side_not_allowed"
    p.do("amend", KZ, m, {"carrier": heir, **WHY})
    assert p.movement(m).custody.liable == STEPPE
    assert {"event": "consent", "by": heir, "role": "carrier"} in p.view(m)["pending"]
    p.do("consent", heir, m)
    p.answer(CN, m)
    p.do("accept", FAR, m, p.weighed(m, 45))
    assert [each["liable"] for each in p.view(m)["custody_periods"]] == [STEPPE, heir, SILK]


def test_goods_sold_under_supervision_pass_to_the_buyer_and_go_to_its_yard(p):
    buyer = p.enrol("cn/declarant/buyer", "declarant")
    m = p.trip(p.declare(), "handed_over", receiver=MILL)
    p.do("amend", CN, m, {"receiver": buyer, "route": ["CNURC"], "limit_s": DAY, "reason": "sold"})
    p.do("consent", buyer, m)
    p.wait(20 * HOUR)
    assert (p.movement(m).state, p.movement(m).custody.liable) == ("handed_over", buyer)
    assert p.say("amend", CN, m, {"exit_post": "KZ/BAKHTY@1,1", **WHY}) == "post_not_allowed"


def test_a_truck_a_trailer_and_a_seal_are_on_one_movement_at_a_time(p):
    u = p.declare(300)
    first = p.trip(u, "started", truck=T1, vehicle="fleet/A", trailer="KZ/12ABC16", seals=[bolt("SAME")])
    assert (
        p.say("seal", GATE, p.trip(u, "loaded"), {"seals": [bolt("SAME")], "photo_sha256": c.PHOTO})
        == "seal_already_used"
    )
    waiting = [
        p.trip(u, "sealed", **same) for same in ({"truck": T1}, {"vehicle": "fleet/A"}, {"trailer": "KZ/12ABC16"})
    ]
    assert {p.say("start", KZ, m) for m in waiting} == {"vehicle_in_other_movement"}
    p.on(first, "arrived")
    assert [p.say("start", KZ, m) for m in waiting] == ["started", "started", "vehicle_in_other_movement"]
    p.on(first, "discharged")
    assert p.say("start", KZ, waiting[2]) == "started"


@only_version_4
def test_what_was_seen_leaving_after_the_handover_is_free(p):
    u = p.declare(60, [box(1)])
    m = p.trip(u, "handed_over", containers=[box(1)], truck=T1)
    p.do("seen", GATE, m, {"containers": [box(1)], "vehicle_left": True})
    p.trip(u, "started", containers=[box(1)], truck=T1)
    p.on(m, "discharged")
    assert p.say("plan", KZ, *p.plan(u, [box(1)])) == "container_in_other_movement"


@before_version_7(4)
def test_a_convoy_of_forty_crosses_and_leaves_nothing_reserved(p):
    u = p.declare(1200)
    convoy = [p.trip(u, "offered") for _ in range(40)]
    p.wait(40 * MINUTE)
    assert {p.movement(m).state for m in convoy} == {"at_border"}
    assert {p.cross(m, 45) for m in convoy} == {"discharged"}
    assert (p.exported(u), p.clear(u)) == (1200, "accepted")
    assert not [key for key in p.state.records if key.startswith(("vehicle/", "truck/", "container/", "due"))]


def test_a_rerouted_truck_reaches_the_border_again(escort):
    p = MemoryPost.founded_with(escort, posts="CNBKT KZ/BAKHTY KZDOS CNALS")
    m = p.trip(p.declare(), "at_border")
    assert (
        p.say("reroute", KZ_SYSTEM, m, {"exit_post": "KZDOS", "entry_post": "CNALS", "limit_s": DAY, **WHY})
        == "started"
    )
    assert p.say("reach_border", GATE, m) == "at_border"


def test_goods_for_two_places_are_unloaded_in_turn(p):
    one, two = p.declare(10), p.declare(20)
    m = p.trip([one, two], "arrived")
    part = p.weighed(m, 45, as_declared=True, declarations=[one], new_seals=[bolt("N2")])
    assert p.say("unload", CN, m, part) == "handed_over"
    assert (p.clear(one), p.exported(two)) == ("accepted", 0)
    assert (p.deliver(m, 35), p.exported(two)) == ("discharged", 20)
