"""Two declarations on one truck, each of wheat and seed, against a plain count of each item."""

import random
from collections import Counter

import pytest

from tests.support.contracts.documents import WHEAT
from tests.support.contracts.freight import UNWEIGHED, shares
from tests.support.contracts.yard import (
    CLOTHES,
    SEED,
    cites,
    confirm_weighing,
    entry,
    gone,
    of_item,
    remove,
)
from tests.support.harnesses.memory_post import CN, FAR, GATE, KZ, WHY, MemoryPost, T

pytestmark = pytest.mark.first_version(6)

NOT_ABOARD = "goods_not_aboard"


def two_declarations(p):
    """Return the declarations, and the certificate of each of their items."""
    ucrs, certificates = [], {}
    for name in "AB":
        own = {hs: p.certificate(30, name + hs, goods=[{"hs": hs[:4]}]) for hs in (WHEAT, SEED)}
        goods = [{"hs": hs, "description": "goods", "mass_g": 30 * T} for hs in own]
        ucrs.append(p.declare(60, goods=goods, **cites(*(name + hs for hs in own))))
        certificates |= {(ucrs[-1], hs): each for hs, each in own.items()}
    return ucrs, certificates


def loaded(p, masses, state="at_border"):
    named = [of_item(*item, tonnes) for item, tonnes in masses.items()]
    return p.trip(list(dict(masses.keys())), state, mass=15 + sum(masses.values()), load={"shares": named})


def used(p, certificates):
    return +Counter({item: round(p.used(name), 3) for item, name in certificates.items()})


@pytest.mark.parametrize("seed", range(8))
def test_each_item_is_written_off_as_counted(seed):
    dice, p = random.Random(seed), MemoryPost(6, phytosanitary="all")
    _, certificates = two_declarations(p)
    aboard = Counter({item: dice.randint(8, 14) for item in certificates})
    truck, written_off = loaded(p, aboard), aboard.copy()
    for officer, scale, fates in ((KZ, GATE, ("seized", "returned")), (CN, FAR, ("destroyed", "delivered"))):
        for _ in range(3):
            item, tonnes, fate = dice.choice([*aboard]), dice.randint(1, 3), dice.choice(fates)
            if tonnes >= aboard[item]:
                continue
            if dice.random() < 0.5:
                confirm_weighing(p, truck, 15 + aboard.total() - tonnes, scale)
            else:
                assert remove(p, truck, gone(item[0], aboard[item] + 1, fate, hs=item[1]), by=officer) == NOT_ABOARD
                assert p.detail.startswith("removed: expected at most")
            count = {"removals_before": p.view(truck)["removals"]}
            p.do("amend", officer, truck, {"removed": [gone(item[0], tonnes, fate, hs=item[1])], **count, **WHY})
            aboard[item] -= tonnes
            written_off[item] -= tonnes if fate == "returned" else 0
            assert used(p, certificates) == written_off
        assert officer == CN or p.offer_and_accept(truck, 15 + aboard.total())
    p.do("send_back", CN, truck, WHY)
    p.do("take_back", GATE, truck, p.weighed(truck, 15 + aboard.total()))
    assert used(p, certificates) == written_off - aboard


def test_a_lot_of_one_kind_of_goods_needs_no_code_beside_a_mixed_one(farm):
    (a, b), certificates = two_declarations(farm)
    truck = loaded(farm, {(a, WHEAT): 10, (a, SEED): 4, (b, SEED): 10}, "handed_over")
    remove(farm, truck, gone(a, 4, hs=SEED), by=CN)
    farm.do("amend", CN, truck, {"removed": [gone(a, 2), gone(b, 3)], **WHY})
    account = [entry(a, "crossed", 10, hs=WHEAT), entry(a, "seized", 4, hs=SEED), entry(b, "crossed", 10)]
    farm.rule(truck, "delivered", account=account)
    assert used(farm, certificates) == {(a, WHEAT): 10, (a, SEED): 4, (b, SEED): 10}


def test_a_lot_that_names_nothing_keeps_the_proportions_of_its_declaration(farm):
    (a, b), certificates = two_declarations(farm)
    named = [of_item(a, WHEAT, 10), of_item(a, SEED, 4), *shares({b: 10})]
    truck = farm.trip([a, b], "handed_over", mass=39, load={"shares": named})
    remove(farm, truck, gone(b, 2, "delivered"), gone(a, 4, "delivered", hs=SEED), by=CN)
    assert farm.view(truck)["items"] == [of_item(a, WHEAT, 10), of_item(a, SEED, 0)]
    account = [entry(a, "crossed", 10, hs=WHEAT), entry(a, "crossed", 4, hs=SEED), entry(b, "crossed", 6)]
    farm.rule(truck, "handed_over", account=[*account, entry(b, "seized", 4)])
    assert used(farm, certificates) == {(a, WHEAT): 10, (a, SEED): 4, (b, WHEAT): 5, (b, SEED): 5}
    assert farm.unload(truck, 15 + 10 + 4) == "discharged"


def test_new_shares_beside_a_removal_are_of_what_remains(farm):
    (a, _), certificates = two_declarations(farm)
    truck = loaded(farm, {(a, WHEAT): 20, (a, SEED): 10})
    remove(farm, truck, gone(a, 4, "returned", hs=SEED), shares=[of_item(a, WHEAT, 20), of_item(a, SEED, 6)])
    assert used(farm, certificates) == {(a, WHEAT): 20, (a, SEED): 6}
    remove(farm, truck, gone(a, 6, "returned", hs=SEED))
    assert remove(farm, truck, gone(a, 0.001, hs=SEED)) == NOT_ABOARD
    assert remove(farm, truck, gone(a, 1, "returned"), shares=[of_item(a, WHEAT, 19)]) == "at_border"


def test_undeclared_goods_are_no_item_to_remove_and_need_no_code_of_the_rest(farm):
    (a, _), certificates = two_declarations(farm)
    truck = loaded(farm, {(a, WHEAT): 30}, "handed_over")
    account = [entry(a, "crossed", 24, hs=WHEAT), entry(a, "crossed", 5, hs=CLOTHES), entry(a, "lost", 1)]
    farm.rule(truck, "handed_over", account=account)
    assert remove(farm, truck, gone(a, 1, hs=CLOTHES), by=CN) == NOT_ABOARD
    assert remove(farm, truck, gone(a, 2, "seized"), by=CN) == "handed_over"
    assert used(farm, certificates).keys() == {(a, WHEAT)}


def test_the_same_shares_can_be_stated_again_after_the_handover(farm):
    (a, _), _ = two_declarations(farm)
    truck = loaded(farm, {(a, WHEAT): 20, (a, SEED): 10}, "handed_over")
    rounded = [of_item(a, WHEAT, 20.0005), of_item(a, SEED, 9.9995)]
    assert farm.say("amend", CN, truck, {"shares": rounded, "limit_s": 3600, **WHY}) == "handed_over"


def test_a_loss_abroad_can_be_all_of_an_item_and_no_more(farm):
    (a, b), _ = two_declarations(farm)
    truck = loaded(farm, {(a, WHEAT): 10, (a, SEED): 4, (b, SEED): 10}, "handed_over")
    remove(farm, truck, gone(b, 5), by=CN)
    confirm_weighing(farm, truck, 15 + 15, FAR)
    assert [remove(farm, truck, gone(a, tonnes, hs=SEED), by=CN) for tonnes in (4.5, 4)] == [NOT_ABOARD, "handed_over"]


def test_undeclared_goods_use_the_documents_of_a_lot_that_names_nothing(farm):
    (a, b), certificates = two_declarations(farm)
    truck = farm.trip([a, b], "handed_over", mass=39, load={"shares": shares({a: 14, b: 10})})
    named = [entry(a, "crossed", 10, hs=WHEAT), entry(a, "seized", 4, hs=SEED)]
    farm.rule(truck, "delivered", account=[*named, entry(b, "crossed", 6), entry(b, "seized", 4, hs=CLOTHES)])
    assert used(farm, certificates) == {(a, WHEAT): 10, (a, SEED): 4, (b, WHEAT): 5, (b, SEED): 5}


def test_a_ruling_keeps_a_delivery_only_if_that_much_of_its_goods_has_crossed(farm):
    (a, b), certificates = two_declarations(farm)
    truck = loaded(farm, {(a, WHEAT): 10, (a, SEED): 4, (b, SEED): 10}, "handed_over")
    remove(farm, truck, gone(a, 8, "delivered", hs=WHEAT), gone(b, 3, "delivered"), by=CN)
    confirm_weighing(farm, truck, 15 + 12, FAR)
    account = [entry(a, "crossed", 6, hs=WHEAT), entry(a, "crossed", 8, hs=SEED), entry(b, "crossed", 10)]
    farm.rule(truck, "handed_over", account=account)
    assert used(farm, certificates) == {(a, WHEAT): 6, (a, SEED): 8, (b, SEED): 10}
    assert farm.unload(truck, 15 + 14 + 7) == "discharged"


def test_a_movement_with_as_many_items_as_it_can_keep_gets_no_more(farm):
    (a, b), certificates = two_declarations(farm)
    truck = farm.trip([a, b], "at_border", mass=31.3, load={"shares": [of_item(a, SEED, 0.1)] * 63 + shares({b: 10})})
    assert remove(farm, truck, gone(b, 1, hs=SEED)) == "at_border"
    assert len(farm.view(truck)["items"]) == 63
    assert farm.offer_and_accept(truck, 30.3)
    farm.do("send_back", CN, truck, WHY)
    farm.do("take_back", GATE, truck, farm.weighed(truck, 30.3))
    assert used(farm, certificates) == {(b, SEED): 1}


def test_an_amendment_frees_nothing_that_stayed_abroad(farm):
    (a, b), certificates = two_declarations(farm)
    named = [of_item(a, WHEAT, 10), of_item(a, SEED, 4), *shares({b: 10})]
    truck = farm.trip([a, b], "handed_over", mass=39, load={"shares": named})
    remove(farm, truck, gone(a, 4, hs=SEED), gone(b, 2), by=CN)
    before = used(farm, certificates)
    for ucr in (a, b):
        farm.certificate(60, f"other-{ucr}", goods=[{"hs": "8433"}])
        farm.correct(ucr, 60, **cites(f"other-{ucr}"))
    assert used(farm, certificates) == before
    farm.do("send_back", CN, truck, WHY)
    farm.do("take_back", GATE, truck, farm.weighed(truck, 33))
    assert [farm.used(certificates[item]) for item in ((a, WHEAT), (a, SEED), (b, WHEAT), (b, SEED))] == [0, 4, 1, 1]


def test_a_truck_that_weighs_no_more_than_its_tare_does_not_cross_with_goods(p):
    ucr = p.declare()
    truck = p.trip(ucr, "at_border")
    p.do("amend", KZ, truck, {"mass_g": 15 * T, "reason_code": "data_error"})
    assert (p.offer_and_accept(truck, 15), p.open(truck)) == (False, ["unweighed"])


def test_a_removal_does_not_stand_for_a_weighing(p):
    ucr = p.declare(500)
    truck = p.trip(ucr, "at_border", load=UNWEIGHED)
    remove(p, truck, gone(ucr, 1))
    for event, gate in (("offer", GATE), ("accept", FAR)):
        p.do(event, gate, truck, p.weighed(truck, 1) | UNWEIGHED)
    assert p.open(truck) == ["unweighed"]


def test_goods_that_are_first_named_when_the_rest_is_sent_back_keep_only_their_own_cover(farm):
    (a, _), certificates = two_declarations(farm)
    truck = farm.trip(a, "handed_over")
    farm.do("send_back", CN, truck, {"removed": [gone(a, 4, hs=SEED)], **WHY})
    farm.do("take_back", GATE, truck, farm.weighed(truck, 41))
    assert used(farm, certificates) == {(a, SEED): 4}
