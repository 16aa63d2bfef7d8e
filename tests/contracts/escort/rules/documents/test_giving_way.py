"""Which trucks give way to a crossing that is ruled late, with how much, and which are left alone."""

import pytest

from tests.contracts.escort.versions_support import only_version_5
from tests.support.contracts.freight import EMPTY, a_moment, on_paper, shares, under
from tests.support.harnesses.memory_post import KZ, WHY, MemoryPost, T, grams

pytestmark = pytest.mark.first_version(5)


def crossed(p, truck, crossed_ms, tonnes=30):
    p.rule(truck, "handed_over", happened_ms=crossed_ms, goods_g=grams(tonnes))


def excesses(p, truck):
    return [each["subject"] for each in p.view(truck)["breaches"] if each["kind"] == "excess"]


@only_version_5
def test_a_later_truck_at_home_gets_no_breach(p):
    ucr = p.declare(45)
    first, crossed_ms = on_paper(p, ucr), a_moment(p)
    abroad, at_home = p.trip(ucr, "handed_over"), p.trip(ucr, "started", mass=30)
    crossed(p, first, crossed_ms)
    assert [p.breaches(each) for each in (first, abroad, at_home)] == [[], ["excess"], []]


@only_version_5
def test_a_truck_that_already_exceeds_the_declaration_is_left_as_it_is(p):
    ucr = p.declare(30)
    first, third, crossed_ms = on_paper(p, ucr), on_paper(p, ucr), a_moment(p)
    second = p.trip(ucr, "handed_over")
    crossed(p, third, a_moment(p))
    before = p.movement(third).encode()
    crossed(p, first, crossed_ms)
    assert [excesses(p, each) for each in (first, second, third)] == [[], [ucr], [ucr]]
    assert p.movement(third).encode() == before


@only_version_5
def test_an_excess_within_the_last_trucks_tolerance_goes_to_no_lighter_truck(p):
    ucr = p.declare(6)
    first, crossed_ms = on_paper(p, ucr), a_moment(p)
    light = p.trip(ucr, "handed_over", mass=5, tare=3)
    heavy = p.trip(ucr, "handed_over", mass=42, tare=40)
    crossed(p, first, crossed_ms, 2.15)
    assert [p.breaches(each) for each in (first, light, heavy)] == [[], [], []]


@only_version_5
def test_the_tolerance_of_a_truck_with_an_excess_shields_no_other_truck(p):
    ucr = p.declare(4)
    first, crossed_ms = on_paper(p, ucr), a_moment(p)
    heavy = p.trip(ucr, "sealed", mass=44, tare=40)
    light = p.trip(ucr, "handed_over", mass=5, tare=3)
    crossed(p, heavy, a_moment(p), 4)
    p.rule(heavy, "delivered", goods_g=grams(0.02))
    crossed(p, first, crossed_ms, 2.15)
    assert [excesses(p, each) for each in (first, light, heavy)] == [[], [ucr], [ucr]]


@only_version_5
def test_goods_that_did_not_cross_take_no_part_of_a_later_trucks_tolerance(p):
    ucr, other = p.declare(4), p.declare(18)
    first, crossed_ms = on_paper(p, ucr), a_moment(p)
    second = p.trip([ucr, other], "handed_over", mass=60, tare=40, load={"shares": shares({ucr: 2, other: 18})})
    p.rule(second, "delivered", shares=shares({ucr: 2}))
    crossed(p, first, crossed_ms, 2.15)
    assert [p.breaches(first), p.breaches(second)] == [[], []]


def test_a_later_truck_yields_only_its_part_of_the_contested_declaration(p):
    ucr, other = p.declare(20), p.declare(10)
    first, crossed_ms = on_paper(p, ucr), a_moment(p)
    p.trip([ucr, other], "handed_over", load={"shares": shares({ucr: 20, other: 10})})
    crossed(p, first, crossed_ms)
    assert excesses(p, first) == [ucr]


@only_version_5
def test_a_later_truck_exceeds_only_the_contested_declaration(p):
    ucr, other = p.declare(20), p.declare(10)
    first, on_other, first_ms = on_paper(p, ucr), on_paper(p, other), a_moment(p)
    mixed = p.trip([ucr, other], "at_border", load={"shares": shares({ucr: 20, other: 10})})
    other_ms = a_moment(p)
    p.cross(mixed, 45)
    crossed(p, on_other, other_ms, 10)
    crossed(p, first, first_ms, 20)
    assert [excesses(p, each) for each in (first, on_other, mixed)] == [[], [other], [ucr]]


def test_goods_that_came_back_displace_no_truck(p):
    ucr = p.declare(30)
    returned, surplus, returned_ms = on_paper(p, ucr), on_paper(p, ucr), a_moment(p)
    lawful, surplus_ms = p.trip(ucr, "at_border"), a_moment(p)
    p.cross(lawful, 45)
    crossed(p, surplus, surplus_ms)
    p.rule(returned, "returned", handed_over_ms=returned_ms, goods_g=30 * T)
    assert [p.breaches(surplus), p.breaches(lawful)] == [["excess"], []]


def test_goods_on_an_empty_truck_are_its_own_breach(p):
    truck = p.trip([], "at_border", mass=15, **EMPTY)
    crossed(p, truck, a_moment(p), 5)
    assert excesses(p, truck) == [None]


def test_an_overloaded_truck_does_not_give_way_to_itself(p):
    ucr = p.declare(20)
    truck, earlier_ms = on_paper(p, ucr), a_moment(p)
    crossed(p, truck, a_moment(p))
    p.rule(truck, "delivered", handed_over_ms=earlier_ms, lift_breaches=True)
    assert excesses(p, truck) == [ucr]


def test_an_overloaded_truck_leaves_nothing_to_one_that_crossed_after_it(p):
    ucr = p.declare(20)
    first, second = on_paper(p, ucr), on_paper(p, ucr)
    crossed(p, first, a_moment(p))
    crossed(p, second, a_moment(p), 10)
    assert [excesses(p, first), excesses(p, second)] == [[ucr], [ucr]]


def test_a_truck_that_had_started_under_version_3_keeps_its_part():
    p = MemoryPost(3)
    ucr = p.declare(45)
    started = p.trip(ucr, "at_border")
    first, crossed_ms = on_paper(under(p), ucr), a_moment(p)
    p.cross(started, 45)
    crossed(p, first, crossed_ms)
    assert [p.breaches(first), p.breaches(started)] == [["excess"], []]


@only_version_5
def test_a_start_that_was_undone_keeps_no_part(p):
    ucr = p.declare(30)
    first, second = on_paper(p, ucr), p.trip(ucr, "started")
    p.do("undo", KZ, second, {"statement": p.movement(second).timeline.undo.statement, **WHY})
    first_ms, second_ms = a_moment(p), a_moment(p)
    crossed(p, second, second_ms)
    crossed(p, first, first_ms)
    assert [p.breaches(first), p.breaches(second)] == [[], ["excess"]]
