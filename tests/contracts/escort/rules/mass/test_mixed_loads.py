"""What happens to one declaration, finding or removal of a movement leaves the others as they are."""

import pytest

from tests.contracts.escort.versions_support import before_version_7
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import ROADS, WHEAT
from tests.support.contracts.freight import UNWEIGHED, on_paper, shares
from tests.support.contracts.yard import (
    CLOTHES,
    SEED,
    balance,
    cites,
    entry,
    gone,
    of_item,
    remove,
    wheat_and_seed,
)
from tests.support.harnesses.memory_post import (
    CN,
    FAR,
    GATE,
    KZ,
    STEPPE,
    WHY,
    MemoryPost,
    T,
    box,
)

pytestmark = pytest.mark.first_version(6)

SHOES = "640399"


def unloaded_with_two_declarations(p):
    a, b = p.declare(20), p.declare(10)
    truck = p.trip([a, b], "arrived", load={"shares": shares({a: 20, b: 10})})
    p.do("unload", CN, truck, p.weighed(truck, 45, as_declared=False))
    return a, b, truck


def undeclared(p, truck):
    return [
        (each["ucr"], each["undeclared"], each["mass_g"] / T) for each in p.view(truck)["account"] if each["undeclared"]
    ]


def test_undeclared_goods_of_several_codes_and_lots_each_keep_their_mass(p):
    a, b, truck = unloaded_with_two_declarations(p)
    found = [
        {"ucr": a, "hs": CLOTHES, "mass_g": 2 * T},
        {"ucr": a, "hs": SHOES, "mass_g": 3 * T},
        {"ucr": b, "hs": SHOES},
    ]
    p.do("read", CN, truck, {"by_declaration": [*found, {"ucr": b, "mass_g": T}]})
    assert p.view(truck)["finding_details"][-2]["expected"] == 10 * T
    p.rule(truck, "delivered")
    assert undeclared(p, truck) == [(a, CLOTHES, 2), (a, SHOES, 3), (b, SHOES, 10)]


def test_undeclared_goods_that_stayed_abroad_when_the_truck_came_back_are_a_breach(p):
    ucr = p.declare()
    truck = p.trip(ucr, "handed_over")
    p.rule(truck, "returned", account=[entry(ucr, "returned", 28), entry(ucr, "crossed", 2, hs=CLOTHES)])
    assert p.breaches(truck) == ["undeclared"]


def test_goods_that_were_taken_off_on_paper_only_are_judged_when_a_ruling_puts_them_abroad(p):
    a, b = p.declare(20), p.declare(10)
    truck = p.trip([a, b], "at_border", load={"shares": shares({a: 20, b: 10})})
    p.do("amend", KZ, truck, {"declarations": [a], **WHY})
    p.do("declaration.suspend_recognition", CN, b, c.decision())
    p.wait(60)
    assert p.offer_and_accept(truck, 35)
    p.rule(truck, "delivered", account=[entry(a, "crossed", 20), entry(b, "crossed", 10)])
    assert p.breaches(truck) == ["unrecognised"]


def test_a_removal_abroad_stays_in_the_account_when_the_rest_of_its_lot_is_missing(p):
    a, b = p.declare(20), p.declare(10)
    truck = p.trip([a, b], "arrived", load={"shares": shares({a: 20, b: 10})})
    remove(p, truck, gone(b, 4), by=CN)
    p.do("unload", CN, truck, p.weighed(truck, 41, as_declared=False))
    p.do("read", CN, truck, {"by_declaration": [{"ucr": b, "missing": True}]})
    p.rule(truck, "delivered")
    assert balance(p, truck)["destroyed"] == 4


def test_goods_that_were_removed_are_not_there_to_be_removed_again(p):
    ucr = p.declare()
    truck = p.trip(ucr, "at_border")
    remove(p, truck, gone(ucr, 20))
    assert remove(p, truck, gone(ucr, 15, "seized")) == "goods_not_aboard"
    assert p.detail.startswith("removed: expected at most 10000000 g")


def test_each_declaration_uses_its_certificate_for_its_own_goods_only(farm):
    first, second = farm.certificate(20, "A"), farm.certificate(10, "B")
    a, b = farm.declare(20, hs=WHEAT, **cites("A")), farm.declare(10, hs=WHEAT, **cites("B"))
    truck = farm.trip([a, b], "at_border", load={"shares": [of_item(a, WHEAT, 20), *shares({b: 10})]})
    remove(farm, truck, gone(a, 5))
    assert farm.offer_and_accept(truck, 40)
    remove(farm, truck, gone(b, 4), by=CN)
    farm.rule(truck, "delivered", lift_breaches=True)
    assert (farm.used(first), farm.used(second), farm.breaches(truck)) == (20, 10, [])


def test_a_misread_plate_leaves_a_doubted_tare_waiting(p):
    truck = p.trip(p.declare(), "at_border", vehicle="KZ/778ABC18")
    p.do("read", GATE, truck, {"mass_g": 43 * T, "tare_g": 13 * T, "vehicle": "KZ/111XYZ18"})
    plate = next(each["number"] for each in p.view(truck)["finding_details"] if each["kind"] == "vehicle")
    p.do("answer", KZ, truck, {"findings": [plate], "verdict": "misread", **WHY})
    assert p.open(truck) == ["tare"]


def test_a_ruling_that_calls_the_findings_misread_closes_one_about_the_plate(p):
    truck = p.trip(p.declare(), "offered", vehicle="KZ/778ABC18")
    p.do("accept", FAR, truck, p.weighed(truck, 45, vehicle="KZ/111XYZ18"))
    assert (p.rule(truck, "handed_over", verdict="misread"), p.open(truck)) == ("handed_over", [])


@before_version_7(6)
def test_a_light_load_may_differ_by_the_tolerance_in_grams(p):
    p.govern("mass_tolerance_g", 100_000)
    truck = p.trip(p.declare(1), "at_border", mass=16)
    for tonnes, is_found in ((16.1, False), (16.101, True)):
        p.do("read", GATE, truck, {"mass_g": round(tonnes * T)})
        assert ("mass" in p.open(truck)) == is_found


def test_the_balance_says_whether_it_rests_on_an_assumed_tare(p):
    assumed = p.trip(p.declare(), "loaded", mass=32, tare=0, containers=[box(1)])
    stated = p.trip(p.declare(), "loaded", mass=32, tare=0, containers=[box(2)])
    p.do("read", GATE, stated, {"tare_g": 2 * T})
    net = p.trip(p.declare(), "loaded", mass=30, tare=0)
    assert [p.view(each)["balance"]["basis"] for each in (stated, assumed, net)] == [
        "weighed",
        "assumed_tare",
        "weighed",
    ]


def test_a_certificate_can_name_a_truck_of_an_earlier_escort_version():
    p = MemoryPost(6).under("escort", 3)
    own, ucr = p.certificate(30, "A"), p.declare(30, hs=WHEAT, **cites("A"))
    assert p.say("document.present", KZ, own, {"mrn": p.trip(ucr, "planned")}) == "accepted"


def test_a_truck_whose_own_road_permit_is_withdrawn_uses_its_carriers():
    p = MemoryPost(6, road_permit="all")
    p.issue("road_permit", "R1", ROADS, holders=[STEPPE], trips=1)
    truck = p.trip(p.declare(), "sealed")
    own = p.issue("road_permit", "R2", ROADS, mrn=truck, trips=1)
    p.do("document.withdraw", ROADS, own, {"reason": "issued in error"})
    p.on(truck, "handed_over")


def test_undeclared_goods_that_are_counted_again_are_in_the_account_once(p):
    a, _, truck = unloaded_with_two_declarations(p)
    for tonnes in (2, 3):
        p.do("read", CN, truck, {"by_declaration": [{"ucr": a, "hs": CLOTHES, "mass_g": tonnes * T}]})
    p.rule(truck, "delivered")
    assert undeclared(p, truck) == [(a, CLOTHES, 3)]


def test_a_declaration_can_be_taken_off_a_load_that_nobody_has_weighed(p):
    a, b = p.declare(20), p.declare(10)
    truck = p.trip([a, b], "started", load=UNWEIGHED)
    p.do("amend", KZ, truck, {"declarations": [a], **WHY})
    assert balance(p, truck) == {"loaded": 30, "on_board": 20, "returned": 10}


def test_the_items_of_two_declarations_on_one_truck_stay_apart(farm):
    wheat, seed, first = wheat_and_seed(farm)
    items = [{"hs": hs, "description": "goods", "mass_g": 15 * T} for hs in (WHEAT, SEED)]
    second = farm.declare(30, goods=items, **cites("W", "S"))
    stated = {"shares": [of_item(first, WHEAT, 20), of_item(second, SEED, 10)]}
    farm.trip([first, second], "discharged", load=stated)
    assert (farm.used(wheat), farm.used(seed)) == (20, 10)
    assert farm.goes_as_far_as("started", second, mass=20, load={"shares": [of_item(second, SEED, 5)]})


def test_the_first_truck_cannot_name_more_of_an_item_than_was_declared():
    p = MemoryPost(6, phytosanitary="10")
    _, _, ucr = wheat_and_seed(p)
    truck = p.trip(ucr, "planned")
    p.do(
        "load", GATE, truck, {"containers": [], "mass_g": 55 * T, "tare_g": 15 * T, "shares": [of_item(ucr, SEED, 40)]}
    )
    assert p.open(truck) == ["excess"]


def test_an_excess_of_one_item_stops_no_truck_with_another():
    p = MemoryPost(6, phytosanitary="10")
    _, _, ucr = wheat_and_seed(p)
    p.rule(on_paper(p, ucr), "delivered", account=[entry(ucr, "crossed", 40, hs=SEED)])
    assert p.goes_as_far_as("started", ucr, mass=35, load={"shares": [of_item(ucr, WHEAT, 20)]})


def test_a_ruled_item_replaces_the_one_on_record(farm):
    _, _, ucr = wheat_and_seed(farm)
    truck = farm.trip(ucr, "handed_over", load={"shares": [of_item(ucr, WHEAT, 30)]})
    farm.rule(truck, "delivered", account=[entry(ucr, "crossed", 20, hs=SEED), entry(ucr, "crossed", 10, hs=CLOTHES)])
    view = farm.view(truck)
    assert (view["items"], [each["undeclared"] for each in view["account"]]) == (
        [of_item(ucr, SEED, 20), of_item(ucr, CLOTHES, 10)],
        [CLOTHES, None],
    )


def test_a_movement_keeps_a_limited_number_of_items(p):
    a, b = p.declare(40), p.declare(40)
    truck = p.trip([a, b], "handed_over", load={"shares": [of_item(a, "843351", 0.5)] * 40 + shares({b: 10})})
    account = [entry(a, "crossed", 20), *(entry(b, "crossed", 0.25, hs=f"843351{n:04}") for n in range(40))]
    assert p.try_to_rule(truck, "delivered", account=account) == "goods_not_aboard"
