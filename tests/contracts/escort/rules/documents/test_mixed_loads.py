"""Each part of a mixed load uses the certificate of its own goods, and each loss is that of its own declaration."""

import pytest

from tests.support.contracts.documents import WHEAT
from tests.support.contracts.freight import shares
from tests.support.contracts.yard import (
    CLOTHES,
    SEED,
    balance,
    confirm_weighing,
    entry,
    gone,
    goods,
    of_item,
    remove,
    wheat_and_seed,
)
from tests.support.harnesses.memory_post import CN, GATE, KZ, WHY, T, grams

pytestmark = pytest.mark.first_version(6)

NOT_ABOARD, NOT_ALLOWED = "goods_not_aboard", "movement_transition_not_allowed"


def mixed_truck(p, state, wheat=20, seed=10):
    """Return a truck with wheat and seed, its declaration, and a function that says what each certificate has used."""
    *certificates, ucr = wheat_and_seed(p)
    named = [of_item(ucr, hs, tonnes) for hs, tonnes in ((WHEAT, wheat), (SEED, seed)) if tonnes]
    truck = p.trip(ucr, state, mass=15 + wheat + seed, load={"shares": named})
    return truck, ucr, lambda: [round(p.used(each), 3) for each in certificates]


@pytest.mark.parametrize("restates_shares", [False, True])
@pytest.mark.parametrize(("state", "officer"), [("at_border", KZ), ("handed_over", CN)])
def test_seized_seed_stays_on_the_certificate_for_seed(farm, state, officer, restates_shares):
    truck, ucr, used = mixed_truck(farm, state)
    rest = {"shares": [of_item(ucr, WHEAT, 20)]} if restates_shares else {}
    assert remove(farm, truck, gone(ucr, 10, "seized"), by=officer, **rest) == NOT_ABOARD
    assert "say in hs" in farm.detail
    assert remove(farm, truck, gone(ucr, 10, "seized", hs=SEED), by=officer, **rest) == state
    assert state == "handed_over" or farm.offer_and_accept(truck, 35)
    assert (farm.unload(truck, 35), used()) == ("discharged", [20, 10])


def test_seed_that_is_taken_off_at_home_can_be_shipped_again(farm):
    truck, ucr, used = mixed_truck(farm, "at_border")
    remove(farm, truck, gone(ucr, 4, "returned", hs=SEED))
    assert used() == [20, 6]
    farm.trip(ucr, "discharged", mass=39, load={"shares": [of_item(ucr, SEED, 24)]})
    assert used() == [20, 30]


def test_a_removal_names_only_goods_that_are_on_the_vehicle(farm):
    truck, ucr, used = mixed_truck(farm, "at_border", seed=0)
    for hs in (SEED, CLOTHES):
        assert remove(farm, truck, gone(ucr, 1, hs=hs)) == NOT_ABOARD
        assert farm.detail == f"removed: expected at most 0 g of {hs} in {ucr}"
    remove(farm, truck, gone(ucr, 5))
    farm.do("amend", KZ, truck, {"shares": [of_item(ucr, SEED, 15)], **WHY})
    assert used() == [5, 15]


def test_a_removal_can_name_its_goods_although_the_shares_name_none(farm):
    wheat, seed, ucr = wheat_and_seed(farm)
    truck = farm.trip(ucr, "at_border", mass=55)
    assert remove(farm, truck, gone(ucr, 8), shares=[of_item(ucr, WHEAT, 32)]) == NOT_ABOARD
    remove(farm, truck, gone(ucr, 8, "returned", hs=SEED))
    assert (farm.used(wheat), farm.used(seed)) == (20, 12)


@pytest.mark.parametrize("result", ["returned", "handed_over"])
def test_a_part_return_gives_back_the_certificate_of_the_goods_that_returned(farm, result):
    truck, ucr, used = mixed_truck(farm, "handed_over")
    for codes in (({}, {}), ({}, {"hs": SEED})):
        account = [entry(ucr, "crossed", 20, **codes[0]), entry(ucr, "returned", 10, **codes[1])]
        assert farm.try_to_rule(truck, result, account=account) == NOT_ABOARD
    farm.rule(truck, result, account=[entry(ucr, "crossed", 20, hs=WHEAT), entry(ucr, "returned", 10, hs=SEED)])
    assert (used(), farm.breaches(truck)) == ([20, 0], [])
    assert farm.goes_as_far_as("discharged", ucr, load={"shares": [of_item(ucr, SEED, 30)]})
    assert not farm.goes_as_far_as("started", ucr, mass=27, load={"shares": [of_item(ucr, WHEAT, 12)]})


def test_a_ruling_keeps_a_named_delivery_and_needs_the_codes_after_one(farm):
    truck, ucr, used = mixed_truck(farm, "handed_over")
    remove(farm, truck, gone(ucr, 15, "delivered", hs=WHEAT), by=CN)
    assert farm.try_to_rule(truck, "handed_over", account=[entry(ucr, "crossed", 30)]) == NOT_ABOARD
    account = [entry(ucr, "crossed", 18, hs=WHEAT), entry(ucr, "crossed", 11, hs=SEED), entry(ucr, "lost", 1)]
    farm.rule(truck, "handed_over", account=[*account[:2], account[2] | {"abroad": False}])
    assert (used(), farm.unload(truck, 29)) == ([18, 11], "discharged")


def test_one_side_alone_cannot_say_that_other_goods_crossed(farm):
    truck, ucr, used = mixed_truck(farm, "handed_over", seed=0)
    for restated in ([of_item(ucr, SEED, 20)], shares({ucr: 20})):
        assert farm.say("amend", CN, truck, {"shares": restated, **WHY}) == NOT_ALLOWED
        assert f"less of {WHEAT}" in farm.detail
    farm.rule(truck, "handed_over", account=[entry(ucr, "crossed", 20, hs=SEED)])
    assert used() == [0, 20]


def test_a_weighed_truck_whose_goods_have_all_left_it_is_not_unweighed(p):
    seized, corrected = p.declare(), p.declare()
    first, second = p.trip(seized, "offered"), p.trip(corrected, "discharged")
    p.rule(first, "handed_over", account=[entry(seized, "seized", 30)])
    p.rule(second, "returned", account=[entry(corrected, "crossed", 29.6), entry(corrected, "returned", 0.4)])
    p.rule(second, "delivered", account=[entry(corrected, "crossed", 29.6)], loaded_g=grams(29.6))
    assert (p.breaches(first), p.breaches(second), p.exported(corrected)) == ([], [], 29.6)


@pytest.mark.parametrize(("weighed", "lost"), [(43.4, 1.5), (43.5, 1.4), (43.47, 1.4), (43.43, 1.5)])
def test_a_weighing_tells_whether_a_small_removal_explains_a_loss(p, weighed, lost):
    ucr = p.declare()
    truck = p.trip(ucr, "at_border")
    confirm_weighing(p, truck, 43.5)
    remove(p, truck, gone(ucr, 0.1, "seized"), mass_g=grams(weighed))
    assert balance(p, truck) == {"loaded": 30, "on_board": round(29.9 - lost, 1), "lost": lost, "seized": 0.1}


@pytest.mark.parametrize("is_confirmed_first", [False, True])
@pytest.mark.parametrize(("short", "lost"), [(2, [2]), (5, [2]), (1, [0.689655, 1.310345])])
def test_a_loss_goes_to_the_declaration_that_is_reported_short(p, is_confirmed_first, short, lost):
    a, b = p.declare(20), p.declare(10)
    truck = p.trip([a, b], "arrived", load={"shares": shares({a: 20, b: 10})})
    p.do("unload", CN, truck, p.weighed(truck, 43, as_declared=False))
    if is_confirmed_first:
        p.answer(CN, truck)
    p.do("read", CN, truck, {"by_declaration": [{"ucr": b, "mass_g": short * T}]})
    assert p.view(truck)["finding_details"][-1]["seen"] == f"{b} differs by {short * T} g"
    p.answer(CN, truck)
    assert [tonnes for _, status, tonnes in goods(p, truck) if status == "lost"] == lost
    assert (b, "lost", lost[-1]) in goods(p, truck)


def test_other_goods_and_a_declaration_that_has_left_the_truck_take_no_loss(p):
    a, b, early = p.declare(15), p.declare(10), p.declare(5)
    truck = p.trip([a, b, early], "arrived", load={"shares": shares({a: 15, b: 10, early: 5})})
    p.do("unload", CN, truck, p.weighed(truck, 45, as_declared=True, declarations=[early], unsealed="open"))
    p.do("unload", CN, truck, {"mass_g": 38 * T, "as_declared": False})
    found = [{"ucr": early, "mass_g": T}, {"ucr": b, "hs": CLOTHES, "mass_g": T}, {"ucr": a}]
    p.do("read", CN, truck, {"by_declaration": found})
    assert p.open(truck) == ["mass", "reported", "undeclared"]
    p.rule(truck, "delivered")
    assert [(ucr, tonnes) for ucr, status, tonnes in goods(p, truck) if status == "lost"] == [(a, 1.2), (b, 0.8)]


def test_no_more_of_an_item_is_removed_than_the_truck_has_or_has_lost(farm):
    truck, ucr, used = mixed_truck(farm, "at_border")
    for removed in ([gone(ucr, 10.2, hs=SEED)], [gone(ucr, 6, hs=SEED), gone(ucr, 5, "seized", hs=SEED)]):
        assert remove(farm, truck, *removed) == NOT_ABOARD
    confirm_weighing(farm, truck, 35)
    remove(farm, truck, gone(ucr, 10, hs=SEED))
    assert (used(), balance(farm, truck)) == ([20, 10], {"loaded": 30, "on_board": 20, "destroyed": 10})


def test_goods_that_were_delivered_are_not_there_to_be_removed_again(farm):
    truck, ucr, _ = mixed_truck(farm, "handed_over")
    remove(farm, truck, gone(ucr, 6, "delivered", hs=SEED), by=CN)
    assert remove(farm, truck, gone(ucr, 5, hs=SEED), by=CN) == NOT_ABOARD
    assert farm.detail.startswith("removed: expected at most 4000000 g")


@pytest.mark.parametrize(("hs", "tonnes", "expected"), [(SEED, 10, [0, 10]), (WHEAT, 20, [20, 0]), (SEED, 6, [0, 6])])
def test_what_comes_home_is_given_back_to_its_own_certificate(farm, hs, tonnes, expected):
    truck, ucr, used = mixed_truck(farm, "handed_over")
    remove(farm, truck, gone(ucr, tonnes, hs=hs), by=CN)
    farm.do("send_back", CN, truck, WHY)
    farm.do("take_back", GATE, truck, farm.weighed(truck, 45 - tonnes))
    farm.do("discharge", KZ, truck, WHY)
    assert used() == expected


@pytest.mark.parametrize("other", [{"status": "crossed"}, {"status": "seized"}, {"status": "seized", "abroad": False}])
def test_undeclared_goods_beside_named_ones_take_nothing_from_those(farm, other):
    truck, ucr, used = mixed_truck(farm, "arrived", wheat=30)
    lawful = [entry(ucr, "crossed", 30, hs=WHEAT), entry(ucr, "crossed", 6, hs=SEED)]
    farm.rule(truck, "delivered", account=[*lawful, entry(ucr, "", 4, hs=CLOTHES) | other], lift_breaches=True)
    assert (used(), farm.breaches(truck)) == ([30, 6], [] if "abroad" in other else ["undeclared"])
    farm.say("discharge", CN, truck, WHY)
    assert farm.exported(ucr) == 36
    assert farm.goes_as_far_as("discharged", ucr, mass=35, load={"shares": [of_item(ucr, SEED, 20)]})


def test_a_later_ruling_without_codes_keeps_undeclared_goods_apart_or_drops_them(farm):
    truck, ucr, used = mixed_truck(farm, "arrived")
    other = entry(ucr, "crossed", 5, hs=CLOTHES)
    farm.rule(
        truck, "delivered", account=[entry(ucr, "crossed", 20, hs=WHEAT), entry(ucr, "crossed", 5, hs=SEED), other]
    )
    farm.rule(truck, "delivered", account=[entry(ucr, "crossed", 25), other])
    assert used() == [20, 5]
    farm.rule(truck, "delivered", account=[entry(ucr, "crossed", 30)], lift_breaches=True)
    assert used() == [24, 6]
