"""The order in which things happened decides, not the order in which the ledger learns of them."""

import pytest

from tests.contracts.escort.v4.post_support import GATE, KZ, MINUTE, T
from tests.contracts.escort.v5.border_support import Border

# Weighings.


def loss_found(p):
    """A truck is weighed with 30 t, and ten minutes later with 25 t. Return it and another scale of that side."""
    second, truck = p.enrol("kz/terminal/second", "terminal"), p.trip(p.declare(), "started")
    p.wait(10 * MINUTE)
    p.do("reach_border", GATE, truck)
    p.do("offer", GATE, truck, p.weighed(truck, 40))
    return truck, second


@pytest.mark.parametrize(("age_s", "still_open"), [(0, []), (1, []), (2, ["mass"]), (6 * MINUTE, ["mass"])])
def test_only_a_weighing_from_the_same_second_or_later_outvotes_another(age_s, still_open):
    p = Border()
    truck, second = loss_found(p)
    p.do("read", second, truck, {"mass_g": 45 * T}, age_s=age_s)
    assert p.open(truck) == still_open


def test_a_weighing_does_not_outvote_a_scale_that_has_found_the_loss_again_since():
    p = Border()
    truck, second = loss_found(p)
    p.wait(MINUTE)
    p.do("read", GATE, truck, {"mass_g": 40 * T})
    p.do("read", second, truck, {"mass_g": 45 * T}, age_s=30)
    assert p.open(truck) == ["mass"]


@pytest.mark.parametrize(("age_s", "tonnes"), [(0, 30), (30, 25), (6 * MINUTE, 25)])
def test_a_confirmed_loss_counts_unless_a_later_weighing_has_replaced_it(age_s, tonnes):
    p = Border()
    p.govern("second_scale", 0)
    truck, second = loss_found(p)
    p.do("read", second, truck, {"mass_g": 45 * T}, age_s=age_s)
    p.answer(KZ, truck)
    assert p.account(truck) == [("under_way", None, tonnes)]


def test_a_confirmed_count_is_not_replaced_by_an_older_one():
    p = Border()
    truck = p.trip(p.declare(), "started")
    for amount, age_s in (("100", 0), ("90", 0), ("100", 2)):
        p.do("read", GATE, truck, {"quantities": [{"unit": "H87", "amount": amount}]}, age_s=age_s)
    p.answer(KZ, truck)
    assert p.movement(truck).timeline.measure("H87").latest == 90_000_000
