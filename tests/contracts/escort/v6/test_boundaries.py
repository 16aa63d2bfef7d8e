"""The limits of the rules of version 6, where one condition decides."""

import pytest

from tests.support.contracts import corridor as c
from tests.support.contracts.documents import WHEAT
from tests.support.contracts.freight import EMPTY, UNWEIGHED, on_paper, shares, under
from tests.support.contracts.yard import (
    CLOTHES,
    SEED,
    balance,
    cites,
    confirm_weighing,
    entry,
    gone,
    goods,
    of_item,
    remove,
    wheat_and_seed,
)
from tests.support.harnesses.memory_post import AGRO, CN, FAR, GATE, KZ, MILL, WHY, MemoryPost, T, bolt, grams

pytestmark = pytest.mark.first_version(6)

PLATE, OTHER = "KZ/778ABC18", "KZ/111XYZ18"


def two_lots(p, state):
    a, b = p.declare(40), p.declare(40)
    return a, b, p.trip([a, b], state, load={"shares": shares({a: 20, b: 10})})


def places(p, mrn):
    return [lot["place"] for lot in p.view(mrn)["lots"]]


def test_a_slight_difference_between_two_confirmed_weighings_does_not_correct_the_loading(p):
    truck = p.trip(p.declare(), "at_border")
    for tonnes in (42, 41.95):
        p.do("read", GATE, truck, {"mass_g": grams(tonnes)})
    p.answer(KZ, truck)
    assert balance(p, truck) == {"loaded": 30, "on_board": 26.95, "lost": 3.05}


def test_a_small_loss_abroad_stays_exported(p):
    truck = p.trip(ucr := p.declare(), "handed_over")
    confirm_weighing(p, truck, 44.7, FAR)
    assert (p.deliver(truck, 44.7), p.exported(ucr)) == ("discharged", 30)


def test_a_loss_that_is_found_again_leaves_no_removal(p):
    truck = p.trip(p.declare(), "at_border")
    for tonnes in (42, 45):
        confirm_weighing(p, truck, tonnes)
    assert p.movement(truck).timeline.supplement.removed == ()


def test_what_was_lost_at_home_is_free_for_another_truck(farm):
    farm.certificate(30)
    truck = farm.trip(ucr := farm.wheat(30), "at_border")
    confirm_weighing(farm, truck, 42)
    farm.trip(ucr, "discharged", mass=18)
    assert farm.cross(truck, 42) == "discharged"


def test_a_gain_takes_back_no_loss_of_a_lot_that_has_left(p):
    a, b, truck = two_lots(p, "at_border")
    confirm_weighing(p, truck, 42)
    p.do("amend", KZ, truck, {"declarations": [a], **WHY})
    confirm_weighing(p, truck, 36)
    assert goods(p, truck) == [(a, "under_way", 21), (b, "lost", 1), (b, "returned", 9)]


def test_a_missing_lot_has_no_loss(p):
    a, b, truck = two_lots(p, "arrived")
    p.do("unload", CN, truck, p.weighed(truck, 42, as_declared=False))
    p.do("discrepancy", CN, truck, {"findings": ["none"], "by_declaration": [{"ucr": b, "missing": True}]})
    p.rule(truck, "delivered")
    assert goods(p, truck) == [(a, "crossed", 18), (a, "lost", 2), (b, "missing", 10)]


def test_a_small_removal_on_a_truck_that_has_lost_nothing_is_at_home(p):
    truck = p.trip(ucr := p.declare(), "at_border")
    remove(p, truck, gone(ucr, 0.1))
    assert not any(each["crossed"] for each in p.view(truck)["account"])


def test_the_departure_sides_weighing_counts_on_the_way_back(p):
    truck = p.trip(ucr := p.declare(), "arrived")
    p.do("send_back", CN, truck, WHY)
    p.do("take_back", GATE, truck, p.weighed(truck, 45, quantities=[{"unit": "HEA", "amount": "4"}]))
    assert (p.movement(truck).timeline.weighed_by, p.exported(ucr)) == ("kz-kgd", 0)


@pytest.mark.parametrize("has_misread_tare", [False, True])
def test_a_loss_is_weighed_with_the_tare_of_its_own_weighing(p, has_misread_tare):
    truck = p.trip(p.declare(), "at_border")
    p.do("read", GATE, truck, {"mass_g": grams(41.6), "tare_g": grams(14.6)})
    if has_misread_tare:
        p.do("read", GATE, truck, {"tare_g": 10 * T})
        p.do("answer", KZ, truck, {"findings": [2], "verdict": "misread", **WHY})
    p.answer(KZ, truck)
    assert balance(p, truck)["lost"] == 3


def test_confirming_a_tare_answers_no_other_finding(p):
    truck = p.trip(p.declare(60), "at_border")
    p.do("amend", KZ, truck, {"trailer": OTHER, **WHY})
    p.do("read", GATE, truck, {"mass_g": 45 * T, "tare_g": 14 * T, "found": ["wet"]})
    p.do("answer", KZ, truck, {"findings": [1], "verdict": "confirmed", **WHY})
    assert (p.open(truck), balance(p, truck)["gained"]) == (["reported"], 1)


def test_a_tare_does_not_confirm_a_later_weighing(p):
    truck = p.trip(p.declare(60), "at_border")
    for reading in ({"tare_g": 14 * T}, {"mass_g": 40 * T}):
        p.do("read", GATE, truck, reading)
    p.do("answer", KZ, truck, {"findings": [1], "verdict": "confirmed", **WHY})
    assert (p.open(truck), balance(p, truck)["on_board"]) == (["mass"], 31)


@pytest.mark.parametrize("held", [{}, {"mass_g": 45 * T, "tare_g": 20 * T}])
def test_a_tare_changes_no_estimate(p, held):
    truck = p.trip(p.declare(), "at_border", load=UNWEIGHED)
    for reading in ({"tare_g": 14 * T}, held):
        p.do("read", GATE, truck, reading)
    p.do("answer", KZ, truck, {"findings": [1], "verdict": "confirmed", **WHY})
    assert (p.view(truck)["tare_g"], p.view(truck)["balance"]["basis"]) == (14 * T, "not_weighed")


def test_before_the_start_another_tare_is_no_finding(p):
    truck = p.trip(p.declare(60), "loaded")
    p.do("load", GATE, truck, {"containers": [], "mass_g": 45 * T, "tare_g": 10 * T})
    assert (p.open(truck), balance(p, truck)["loaded"]) == ([], 35)


def test_the_tare_of_an_empty_truck_has_no_allowance_of_its_own(p):
    truck = p.trip([], "started", mass=15, tare=0, tare_g=15 * T, **EMPTY)
    p.do("read", GATE, truck, {"tare_g": grams(14.6)})
    assert p.open(truck) == ["tare"]


def test_a_cancelled_plan_needs_no_amendment(p):
    truck = p.trip(p.declare(), "sealed", vehicle=PLATE)
    p.do("read", GATE, truck, {"vehicle": OTHER})
    p.do("refuse_start", KZ, truck, WHY)
    assert (p.answer(KZ, truck), p.open(truck)) == ("refused", [])


def test_an_unknown_seal_can_be_confirmed_once_the_load_is_sealed_with_it(p):
    truck = p.trip(p.declare(), "loaded")
    p.do("read", GATE, truck, {"seals": [{"id": "B2", "state": "intact"}]})
    p.do("seal", GATE, truck, {"seals": [bolt("B2")], "photo_sha256": bytes(32)})
    assert p.answer(KZ, truck) == "sealed"


def test_a_camera_outvotes_only_the_plate_and_counts_no_earlier_misreading(p):
    truck, second = p.trip(p.declare(), "at_border", vehicle=PLATE), p.enrol("cn/terminal/second", "terminal")
    p.do("read", second, truck, {"vehicle": OTHER})
    p.answer(CN, truck, "misread")
    p.do("read", FAR, truck, {"vehicle": OTHER, "found": ["wet"]})
    p.do("read", second, truck, {"vehicle": PLATE})
    assert p.open(truck) == ["reported"]


def test_a_camera_does_not_outvote_one_of_the_other_side(p):
    truck = p.trip(p.declare(), "handed_over", vehicle=PLATE)
    p.do("read", GATE, truck, {"vehicle": OTHER})
    p.do("read", FAR, truck, {"vehicle": PLATE})
    assert p.open(truck) == ["vehicle"]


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


def test_undeclared_goods_count_for_their_own_declaration_and_once(p):
    a, b, truck = two_lots(p, "handed_over")
    account = [entry(a, "crossed", 15), entry(a, "crossed", 5, hs=CLOTHES), entry(b, "crossed", 10)]
    found = []
    for breach in (None, "uncontrolled"):
        p.rule(truck, "delivered", account=account, breach=breach)
        found.append([p.declaration(each).consignment.breached[1] / T for each in (a, b)])
    assert (found, len(p.movement(truck).timeline.supplement.undeclared)) == ([[5, 0], [20, 10]], 1)
    p.rule(truck, "delivered", lift_breaches=True)
    assert [p.declaration(each).consignment.breached[1] / T for each in (a, b)] == [5, 0]


def test_undeclared_goods_that_were_seized_abroad_are_a_breach(p):
    truck = p.trip(ucr := p.declare(), "handed_over")
    p.rule(truck, "delivered", account=[entry(ucr, "crossed", 25), entry(ucr, "seized", 5, hs=CLOTHES)])
    assert (p.breaches(truck), p.view(truck)["rulings"][-1]["goods_g"]) == (["undeclared"], 30 * T)


@pytest.mark.parametrize(("fate", "crossed", "aboard"), [("delivered", 5, 5), ("destroyed", 30, 30)])
def test_only_a_delivery_that_fits_the_ruled_account_stays(p, fate, crossed, aboard):
    truck = p.trip(ucr := p.declare(), "handed_over")
    remove(p, truck, gone(ucr, 10, fate), by=CN)
    p.rule(truck, "handed_over", account=[entry(ucr, "crossed", crossed)], loaded_g=crossed * T)
    assert p.view(truck)["goods_g"] == aboard * T


def test_a_lot_that_came_back_stays_on_its_truck_and_one_that_was_taken_off_does_not(p):
    a, b, truck = two_lots(p, "at_border")
    p.do("amend", KZ, truck, {"declarations": [a], **WHY})
    p.rule(truck, "returned", account=[entry(a, "returned", 20), entry(b, "returned", 10)])
    assert (places(p, truck), p.movement(truck).timeline.count_is_final) == (["aboard", "taken_off"], 0)
    p.rule(truck, "departing", account=[entry(a, "under_way", 20), entry(b, "under_way", 10)])
    assert (places(p, truck), p.movement(truck).came_with()) == (["aboard", "aboard"], (a, b))


def test_a_ruling_can_say_that_goods_which_were_unloaded_were_seized(p):
    a, b, truck = two_lots(p, "arrived")
    p.do("unload", CN, truck, p.weighed(truck, 45, as_declared=True, declarations=[a], new_seals=[bolt("N")]))
    p.rule(truck, "delivered", account=[entry(a, "seized", 20), entry(b, "crossed", 10)])
    assert goods(p, truck) == [(a, "seized", 20), (b, "crossed", 10)]


def test_a_truck_that_is_put_back_at_the_line_loses_its_goods_at_home(p):
    truck = p.trip(ucr := p.declare(), "handed_over")
    p.rule(truck, "departing", goods_g=30 * T)
    confirm_weighing(p, truck, 40)
    assert (p.cross(truck, 40), p.exported(ucr)) == ("discharged", 25)


def test_a_ruling_says_why_goods_cannot_be_where_it_puts_them(p):
    a, _, truck = two_lots(p, "handed_over")
    p.try_to_rule(truck, "delivered", account=[entry(a, "crossed", 30, abroad=False)])
    assert p.detail.endswith("goods that are crossed are abroad")
    assert p.try_to_rule(truck, "delivered", goods_g=30 * T, removed=[gone(a, 25, abroad=True)]) == "account_unbalanced"


def test_ruled_shares_take_back_the_loss_of_the_lot_that_grows(p):
    a, b, truck = two_lots(p, "at_border")
    confirm_weighing(p, truck, 42)
    p.rule(truck, "delivered", shares=shares({a: 20, b: 9}))
    assert goods(p, truck) == [(a, "crossed", 20), (b, "crossed", 9), (b, "lost", 1)]


def test_a_missing_lot_bears_no_ruled_loss(p):
    a, b, truck = two_lots(p, "handed_over")
    p.rule(truck, "delivered", shares=shares({a: 15}))
    assert goods(p, truck) == [(a, "crossed", 15), (a, "lost", 5), (b, "missing", 10)]


def test_a_ruled_mass_may_be_a_gain_although_goods_were_removed_abroad(p):
    truck = p.trip(ucr := p.declare(60), "handed_over")
    remove(p, truck, gone(ucr, 10), by=CN)
    p.rule(truck, "delivered", goods_g=35 * T)
    assert balance(p, truck)["gained"] == 5


def test_a_removal_that_is_taken_back_at_home_is_on_the_truck_again(p):
    truck = p.trip(ucr := p.declare(), "at_border")
    remove(p, truck, gone(ucr, 5))
    p.rule(truck, "departing", goods_g=30 * T, removed=[])
    assert (balance(p, truck), p.view(truck)["finding_details"]) == ({"loaded": 30, "on_board": 30}, [])


def test_a_ruling_brings_a_closed_movement_of_version_5_into_the_account():
    p = MemoryPost(5)
    truck = p.trip(p.declare(), "handed_over")
    confirm_weighing(p, truck, 42, FAR)
    p.deliver(truck, 42)
    under(p, 6, document=3).rule(truck, "delivered")
    assert balance(p, truck) == {"loaded": 30, "crossed": 27, "lost": 3}


def test_a_slight_difference_abroad_under_version_5_is_no_loss():
    p = MemoryPost(5)
    truck = p.trip(p.declare(), "handed_over")
    confirm_weighing(p, truck, 42, FAR)
    confirm_weighing(p, truck, 44.9, FAR)
    under(p, 6, document=3).do("arrive", FAR, truck)
    assert balance(p, truck) == {"loaded": 30, "crossed": 30}


def test_a_certificate_is_still_presented_for_a_declaration_and_names_only_a_truck_of_that(farm):
    farm.certificate(90)
    own, other = farm.wheat(30), farm.wheat(30)
    assert farm.say("document.present", AGRO, farm.certificate(30, "2"), {"ucr": own}) == "accepted"
    of_own, truck = farm.certificate(30, "3", ucr=own), farm.trip(other, "planned")
    assert farm.say("document.present", KZ, of_own, {"mrn": truck}) == "document_not_for_this_consignment"


def test_a_withdrawn_document_of_another_kind_does_not_keep_a_holder_from_naming_the_truck(farm):
    certificate, truck = farm.certificate(30), farm.trip(farm.wheat(30), "planned")
    farm.do("document.withdraw", KZ, farm.inspect(truck, "A", "scan", "conforms"), {"reason": "wrong truck"})
    assert farm.say("document.present", AGRO, certificate, {"mrn": truck}) == "accepted"


def test_a_finding_about_the_rest_does_not_hold_up_goods_that_were_unloaded(p):
    a, _, truck = two_lots(p, "arrived")
    p.do("unload", CN, truck, p.weighed(truck, 45, as_declared=True, declarations=[a], new_seals=[bolt("N")]))
    p.do("read", FAR, truck, {"found": ["wet"]})
    assert p.exported(a) == 20


def weighed_between_the_signatures(p, truck, tonnes, **terms):
    """The departure side's finding is newer than the first signature, so it is still open after the crossing."""
    ruling = {"result": "handed_over", "happened_ms": p.now_ms, **terms, **WHY}
    p.do("rule", KZ, truck, ruling)
    p.do("read", GATE, truck, {"mass_g": tonnes * T})
    p.do("rule", CN, truck, ruling)


@pytest.mark.parametrize(("tonnes", "jointly", "crossed"), [(42, False, 30), (42, True, 27), (48, True, 30)])
def test_the_departure_sides_weighing_lowers_what_crossed_only_by_a_ruling(p, tonnes, jointly, crossed):
    truck = p.trip(p.declare(60), "at_border")
    weighed_between_the_signatures(p, truck, tonnes)
    p.rule(truck, "delivered") if jointly else p.answer(KZ, truck)
    assert (p.open(truck), balance(p, truck)["crossed"]) == ([], crossed)


def test_the_departure_sides_first_weighing_is_judged_after_the_crossing_too(p):
    truck = p.trip(p.declare(30), "at_border", load=UNWEIGHED)
    weighed_between_the_signatures(p, truck, 60)
    assert p.answer(KZ, truck) == "declared_mass_exceeded"


def test_a_ruled_mass_answers_no_finding_that_is_newer_than_the_first_signature(p):
    truck = p.trip(p.declare(60), "at_border")
    weighed_between_the_signatures(p, truck, 42, goods_g=25 * T)
    assert p.open(truck) == ["mass"]


def test_a_delivery_on_record_is_not_kept_for_other_goods_or_for_a_lot_that_returned(p):
    a, b, truck = two_lots(p, "handed_over")
    remove(p, truck, gone(a, 10, "delivered"), gone(b, 5, "delivered"), by=CN)
    p.rule(
        truck,
        "handed_over",
        account=[entry(a, "crossed", 5), entry(a, "crossed", 15, hs=CLOTHES), entry(b, "returned", 10)],
    )
    assert (p.view(truck)["removals"], p.view(truck)["goods_g"]) == (0, 20 * T)


def test_a_ruling_can_find_that_goods_which_stayed_abroad_were_the_declared_ones(p):
    truck = p.trip(ucr := p.declare(), "handed_over")
    p.rule(truck, "returned", account=[entry(ucr, "crossed", 10, hs=CLOTHES), entry(ucr, "returned", 20)])
    p.rule(truck, "delivered", account=[entry(ucr, "crossed", 30)])
    assert [each["undeclared"] for each in p.view(truck)["account"]] == [None]


def test_a_ruling_adds_no_declaration_of_the_other_direction(p):
    truck, other = p.trip(p.declare(), "handed_over"), c.make_ucr(77)
    content = p.content(30, origin="CN", destination="KZ")
    p.do("declaration.lodge", MILL, other, {"home": "cn-gacc", "partner": "kz-kgd", "content": content})
    assert p.try_to_rule(truck, "delivered", account=[entry(other, "crossed", 30)]) == "goods_not_aboard"


def test_goods_that_are_missing_from_a_truck_that_came_back_need_no_ruling(p):
    _, b, truck = two_lots(p, "arrived")
    p.do("unload", CN, truck, p.weighed(truck, 45, as_declared=False))
    p.do("discrepancy", CN, truck, {"findings": ["none"], "by_declaration": [{"ucr": b, "missing": True}]})
    p.do("send_back", CN, truck, WHY)
    p.do("take_back", GATE, truck, p.weighed(truck, 45))
    assert p.say("discharge", KZ, truck, WHY) == "discharged"
