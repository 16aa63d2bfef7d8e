"""A ruling states the account itself, with undeclared goods and further declarations."""

import pytest

from tests.contracts.escort.rules.edge_cases_support import places, two_lots, weighed_between_the_signatures
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import BEEF
from tests.support.contracts.freight import UNWEIGHED, a_moment, on_paper, shares
from tests.support.contracts.yard import (
    CLOTHES,
    SEED,
    balance,
    confirm_weighing,
    entry,
    gone,
    goods,
    remove,
    wheat_and_seed,
)
from tests.support.harnesses.memory_post import (
    CN,
    FAR,
    KZ,
    MILL,
    WHY,
    T,
    bolt,
    box,
    grams,
    intact,
)

pytestmark = pytest.mark.first_version(6)


def clothes_among_machines(p, **found):
    truck = p.trip(ucr := p.declare(25), "arrived", mass=40)
    p.do("unload", CN, truck, p.weighed(truck, 40, as_declared=False))
    by_declaration = [{"ucr": ucr, "hs": CLOTHES, "mass_g": 10 * T, **found}]
    for _ in range(2):
        p.do("discrepancy", CN, truck, {"findings": ["10 t are clothing"], "by_declaration": by_declaration})
    return ucr, truck


def marked(p, mrn):
    return [(e["status"], e["mass_g"] / T, e["undeclared"], e["breach"]) for e in p.view(mrn)["account"]]


def test_undeclared_goods_block_the_clearance_until_both_sides_have_ruled(p):
    ucr, truck = clothes_among_machines(p)
    assert (p.say("discharge", CN, truck, WHY), p.clear(ucr)) == ("other_statement_needed", "declaration_in_movement")
    assert [each["event"] for each in p.view(truck)["pending"]].count("rule") == 2
    assert (p.rule(truck, "delivered"), p.breaches(truck)) == ("unloaded", ["undeclared"])
    assert marked(p, truck) == [("crossed", 10, CLOTHES, True), ("crossed", 15, None, False)]
    p.do("discharge", CN, truck, WHY)
    assert (p.exported(ucr), p.goes_as_far_as("started", ucr, mass=25)) == (15, False)
    p.rule(truck, "delivered", lift_breaches=True)
    assert (p.breaches(truck), p.exported(ucr)) == (["undeclared"], 15)


def test_a_ruling_cannot_drop_undeclared_goods_from_the_account(p):
    ucr, truck = clothes_among_machines(p)
    assert p.try_to_rule(truck, "delivered", goods_g=15 * T) == "goods_not_aboard"
    assert p.try_to_rule(truck, "delivered", account=[entry(ucr, "crossed", 15)]) == "account_unbalanced"
    p.rule(truck, "delivered", account=[entry(ucr, "crossed", 15), entry(ucr, "seized", 10, hs=CLOTHES)])
    assert marked(p, truck) == [("seized", 10, CLOTHES, True), ("crossed", 15, None, False)]
    assert (p.exported(ucr), p.declaration(ucr).consignment.breached) == (15, (1, 10 * T))
    assert p.try_to_rule(truck, "delivered", goods_g=15 * T) == "goods_not_aboard"
    p.rule(truck, "delivered", account=[entry(ucr, "crossed", 25)], lift_breaches=True)
    assert (p.exported(ucr), p.declaration(ucr).consignment.breached, p.breaches(truck)) == (25, (0, 0), [])


def test_undeclared_goods_that_stayed_abroad_are_a_breach_although_the_truck_came_back(p):
    ucr = p.declare(30)
    truck = p.trip(ucr, "handed_over")
    p.wait(60)
    p.rule(truck, "returned", account=[entry(ucr, "returned", 20), entry(ucr, "crossed", 10, hs=CLOTHES)])
    assert p.breaches(truck) == ["undeclared"]


def test_goods_of_the_declared_code_are_not_undeclared(p):
    _, truck = clothes_among_machines(p, hs="8433510001")
    assert p.say("discharge", CN, truck, WHY) == "discharged"


def test_other_goods_in_a_part_that_was_unloaded_earlier_block_its_clearance(p):
    first, second = p.declare(15), p.declare(15)
    truck = unloaded_one_by_one(p, first, second, as_declared=False)
    p.do("discrepancy", CN, truck, {"findings": ["clothing"], "by_declaration": [{"ucr": first, "hs": CLOTHES}]})
    assert p.clear(first) == "declaration_in_movement"
    p.rule(truck, "delivered")
    assert (p.exported(first), p.exported(second)) == (0, 15)


def test_undeclared_goods_on_a_truck_at_home_do_not_cross(p):
    truck = p.trip(ucr := p.declare(30), "at_border")
    p.rule(truck, "departing", account=[entry(ucr, "under_way", 20), entry(ucr, "under_way", 10, hs=CLOTHES)])
    assert (p.offer_and_accept(truck), p.open(truck)) == (False, ["undeclared"])
    seized = [entry(ucr, "under_way", 20), entry(ucr, "seized", 10, hs=CLOTHES)]
    p.rule(truck, "departing", account=seized)
    assert (p.cross(truck, 35), p.exported(ucr), p.breaches(truck)) == ("discharged", 20, [])


@pytest.mark.parametrize("field", ["shares", "account"])
@pytest.mark.parametrize(("recognised", "breaches", "exported"), [(True, [], 1), (False, ["unrecognised"], 0)])
def test_a_ruling_can_add_a_declaration(p, field, recognised, breaches, exported):
    main, pallet = p.declare(20), p.declare(1, recognised=recognised)
    truck = p.trip(main, "arrived", mass=35)
    stated = {
        "shares": shares({main: 19, pallet: 1}),
        "account": [entry(main, "crossed", 19), entry(pallet, "crossed", 1)],
    }
    p.rule(truck, "delivered", **{field: stated[field]})
    assert (p.exported(main), p.exported(pallet), p.breaches(truck)) == (19, exported, breaches)
    assert (balance(p, truck), p.movement(truck).came_with()) == ({"loaded": 20, "crossed": 20}, (main, pallet))


def test_a_ruling_cannot_account_for_twice_the_load(p):
    truck = p.trip(ucr := p.declare(20, hs=BEEF), "discharged", mass=35)
    stayed = [gone(ucr, 19.6, "delivered", abroad=True)]
    assert p.try_to_rule(truck, "returned", goods_g=20 * T, removed=stayed) == "account_unbalanced"
    twice = [entry(ucr, "crossed", 19.6), entry(ucr, "returned", 20)]
    assert p.try_to_rule(truck, "returned", account=twice) == "account_unbalanced"


@pytest.mark.parametrize("result", ["returned", "delivered", "older fields"])
def test_a_part_return_has_one_account_whatever_the_result(p, result):
    truck = p.trip(ucr := p.declare(20, hs=BEEF), "discharged", mass=35)
    if result == "older fields":
        p.rule(truck, "returned", goods_g=grams(0.4), removed=[gone(ucr, 19.6, "delivered", abroad=True)])
    else:
        p.rule(truck, result, account=[entry(ucr, "crossed", 19.6), entry(ucr, "returned", 0.4)])
    assert (balance(p, truck), p.exported(ucr)) == ({"loaded": 20, "crossed": 19.6, "returned": 0.4}, 19.6)


def unloaded_one_by_one(p, first, second, as_declared=True):
    truck = p.trip([first, second], "arrived")
    p.do("unload", CN, truck, p.weighed(truck, 45, as_declared=True, declarations=[first], new_seals=[bolt("CN7")]))
    p.do("unload", CN, truck, {"seals": intact("CN7"), "as_declared": as_declared})
    return truck


@pytest.mark.parametrize("field", ["shares", "account"])
def test_an_excess_is_a_breach_after_a_partial_unloading_too(p, field):
    first, second = p.declare(15), p.declare(15)
    truck = unloaded_one_by_one(p, first, second)
    stated = {
        "shares": shares({first: 25, second: 5}),
        "account": [entry(first, "crossed", 25), entry(second, "crossed", 5)],
    }
    p.rule(truck, "delivered", **{field: stated[field]})
    assert (p.breaches(truck), p.exported(first), p.exported(second)) == (["excess"], 0, 5)
    assert [lot["place"] for lot in p.view(truck)["lots"]] == ["delivered", "aboard"]


def test_a_ruled_mass_does_not_count_a_declaration_again_that_was_unloaded(p):
    truck = unloaded_one_by_one(p, p.declare(15), p.declare(15))
    assert [p.try_to_rule(truck, "delivered", goods_g=each * T) for each in (30, 15)] == [
        "account_unbalanced",
        "discharged",
    ]


@pytest.mark.parametrize("field", ["goods_g", "shares"])
@pytest.mark.parametrize("tonnes", [29.9, 30.1])
def test_a_ruled_mass_within_the_tolerance_is_no_gain_or_loss(p, field, tonnes):
    truck = p.trip(ucr := p.declare(30), "at_border")
    stated = grams(tonnes) if field == "goods_g" else [{"ucr": ucr, "mass_g": grams(tonnes)}]
    assert p.rule(truck, "delivered", **{field: stated}) == "discharged"
    assert balance(p, truck) == {"loaded": tonnes, "crossed": tonnes}


def test_a_ruling_that_states_another_load_says_so(p):
    truck = p.trip(ucr := p.declare(60), "handed_over")
    confirm_weighing(p, truck, 47, FAR)
    account = [entry(ucr, "crossed", 25)]
    assert p.try_to_rule(truck, "delivered", account=account, loaded_g=26 * T) == "account_unbalanced"
    p.rule(truck, "delivered", account=account, loaded_g=25 * T)
    assert (balance(p, truck), p.view(truck)["finding_details"][-1]["seen"]) == ({"loaded": 25, "crossed": 25}, 25 * T)


def test_an_account_replaces_the_estimate_of_a_crossing_on_paper(p):
    first, second = on_paper(p, ucr := p.declare(900)), on_paper(p, ucr)
    listed = [{"mrn": second, "happened_ms": p.now_ms, "account": [entry(ucr, "crossed", 22)]}]
    assert p.rule(first, "delivered", account=[entry(ucr, "crossed", 28)], also=listed) == "discharged"
    assert (p.exported(ucr), balance(p, second)) == (50, {"loaded": 22, "crossed": 22})


@pytest.mark.parametrize(("where", "exported"), [({}, 30), ({"abroad": False}, 25)])
def test_goods_that_were_destroyed_abroad_have_been_exported(p, where, exported):
    truck = p.trip(ucr := p.declare(30), "handed_over")
    p.rule(truck, "delivered", account=[entry(ucr, "crossed", 25), entry(ucr, "destroyed", 5, **where)])
    assert (p.exported(ucr), balance(p, truck)) == (exported, {"loaded": 30, "crossed": 25, "destroyed": 5})


def test_a_declaration_that_the_account_leaves_out_was_missing_and_one_that_returned_is_free(p):
    a, b, d = (p.declare(10) for _ in range(3))
    truck = p.trip([a, b, d], "handed_over")
    p.rule(truck, "delivered", account=[entry(a, "crossed", 10), entry(b, "returned", 10)], loaded_g=20 * T)
    assert goods(p, truck) == [(a, "crossed", 10), (b, "returned", 10), (d, "missing", 10)]
    assert [p.declaration(each).exits for each in (a, b, d)] == [1, 0, 0]


def test_goods_that_were_delivered_on_the_way_stay_off_the_truck(p):
    truck = p.trip(ucr := p.declare(30), "handed_over")
    remove(p, truck, gone(ucr, 10, "delivered"), by=CN)
    p.rule(truck, "handed_over", account=[entry(ucr, "crossed", 28), entry(ucr, "lost", 2)])
    assert p.deliver(truck, 33) == "discharged"


def test_an_account_can_say_which_goods_crossed(farm):
    wheat, seed, ucr = wheat_and_seed(farm)
    truck = farm.trip(ucr, "discharged")
    for named in ({"hs": SEED}, {}):
        farm.rule(truck, "delivered", account=[entry(ucr, "crossed", 30, **named)])
        assert (farm.used(wheat), farm.used(seed)) == (0, 30)


def test_an_account_that_cannot_be_is_rejected(p):
    truck, other = p.trip(ucr := p.declare(30), "at_border"), p.declare(5)
    for result, terms in (
        ("returned", {"account": [entry(ucr, "crossed", 30)]}),
        ("delivered", {"account": [entry(ucr, "under_way", 30)]}),
        ("delivered", {"account": [entry(ucr, "crossed", 30, abroad=False)]}),
        ("delivered", {"account": [entry(c.make_ucr(99), "crossed", 30)]}),
        ("delivered", {"account": [entry(ucr, "crossed", 25), entry(other, "returned", 5)]}),
        ("delivered", {"account": [entry(ucr, "crossed", 30)], "goods_g": 30 * T}),
        ("delivered", {"loaded_g": 30 * T}),
        ("delivered", {"removed": []}),
        ("delivered", {"shares": shares({ucr: 1}) * 2}),
        ("returned", {"shares": shares({ucr: 30})}),
        ("delivered", {"goods_g": T, "removed": [gone(ucr, 2, abroad=True)]}),
        ("delivered", {"goods_g": T, "removed": [gone(other, 1, abroad=True)]}),
        ("delivered", {"goods_g": T, "removed": [gone(ucr, 1, abroad=True, container=box(1))]}),
        ("delivered", {"goods_g": T, "removed": [gone(ucr, 1, "delivered", abroad=False)]}),
    ):
        assert p.try_to_rule(truck, result, **terms) == "goods_not_aboard", (result, terms)


def test_a_ruling_adds_no_more_declarations_than_a_plan_may_have(p):
    ucrs = [p.declare(1) for _ in range(21)]
    truck = p.trip(ucrs[0], "handed_over", mass=16)
    assert p.try_to_rule(truck, "delivered", shares=shares(dict.fromkeys(ucrs, 1))) == "goods_not_aboard"
    assert p.try_to_rule(truck, "delivered", shares=shares(dict.fromkeys(ucrs[:20], 1))) == "discharged"


@pytest.mark.parametrize(
    ("stated", "terms", "lost"),
    [
        ((20, 5), {"loaded": 30, "crossed": 25, "lost": 5}, [5]),
        ((20, 12), {"loaded": 30, "gained": 2, "crossed": 32}, []),
        ((20,), {"loaded": 20, "crossed": 20}, []),
        ((30,), {"loaded": 30, "crossed": 30}, []),
    ],
)
def test_the_difference_of_ruled_shares_is_a_gain_a_loss_or_missing(p, stated, terms, lost):
    ucrs = [p.declare(40), p.declare(40)]
    truck = p.trip(ucrs, "handed_over", load={"shares": shares(dict(zip(ucrs, (20, 10), strict=True)))})
    p.rule(truck, "delivered", shares=shares(dict(zip(ucrs, stated, strict=False))))
    assert balance(p, truck) == terms
    assert [each for each in goods(p, truck) if each[1] == "lost"] == [(ucrs[1], "lost", each) for each in lost]


@pytest.mark.parametrize("field", ["goods_g", "shares"])
def test_a_ruled_mass_takes_back_a_loss_or_lowers_what_crossed(p, field):
    truck, exported = p.trip(ucr := p.declare(60), "handed_over"), []
    confirm_weighing(p, truck, 44, FAR)
    for tonnes in (27, 25, 30):
        p.rule(truck, "delivered", **{field: tonnes * T if field == "goods_g" else shares({ucr: tonnes})})
        exported.append((p.exported(ucr), balance(p, truck).get("lost", 0), len(p.view(truck)["account"])))
    assert (exported, balance(p, truck)) == ([(27, 3, 2), (25, 5, 2), (30, 0, 1)], {"loaded": 30, "crossed": 30})


@pytest.mark.parametrize("field", ["goods_g", "shares"])
def test_a_ruled_mass_takes_back_a_gain_that_was_ruled_before(p, field):
    truck, found = p.trip(ucr := p.declare(60), "handed_over"), []
    for tonnes in (50, 40, 28):
        p.rule(truck, "delivered", **{field: tonnes * T if field == "goods_g" else shares({ucr: tonnes})})
        found.append((balance(p, truck)["loaded"], balance(p, truck).get("gained"), balance(p, truck).get("lost")))
    assert found == [(30, 20, None), (30, 10, None), (30, None, 2)]


def test_a_loss_stays_when_a_ruling_finds_that_the_truck_never_crossed(p):
    truck = p.trip(ucr := p.declare(30), "at_border")
    before_ms = a_moment(p)
    assert p.offer_and_accept(truck)
    confirm_weighing(p, truck, 42, FAR)
    p.rule(truck, "returned", happened_ms=before_ms)
    assert (balance(p, truck), p.exported(ucr)) == ({"loaded": 30, "returned": 27, "lost": 3}, 0)


def test_a_late_crossing_that_exceeds_its_declaration_bears_the_breach_itself(p):
    first, crossed_ms = on_paper(p, ucr := p.declare(30)), a_moment(p)
    second = p.trip(ucr, "discharged")
    p.rule(first, "delivered", handed_over_ms=crossed_ms, goods_g=30 * T)
    assert (p.breaches(first), p.breaches(second)) == (["excess"], [])
    p.correct(ucr, 60)
    p.rule(first, "delivered", lift_breaches=True)
    assert (p.breaches(first), p.exported(ucr)) == ([], 60)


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
