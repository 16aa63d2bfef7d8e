"""A truck takes at most 2,000 goods lines, and one that already has more can finish."""

import pytest

from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import KZ, WHY, MemoryPost, T


@pytest.fixture
def post():
    return MemoryPost(NEWEST_ESCORT, phytosanitary="10")


def listed(count):
    codes = [str(840_100 + each) for each in range(count)]
    return {"goods": None, "goods_list": {"sha256": bytes(32), "items": count, "mass_g": 10 * T, "hs": codes}}


def declarations(post, *counts):
    return [post.declare(10, **listed(count)) for count in counts]


@pytest.mark.parametrize(("last", "result"), [(2, "planned"), (3, "too_many_goods_lines")])
def test_a_plan_has_at_most_2000_lines(post, last, result):
    assert post.say("plan", KZ, *post.plan(declarations(post, 999, 999, last))) == result


def test_an_amendment_cannot_add_more(post):
    ucrs = declarations(post, 999, 999, 3)
    mrn = post.trip(ucrs[:2], "planned")
    assert post.say("amend", KZ, mrn, {"declarations": ucrs, **WHY}) == "too_many_goods_lines"


@pytest.mark.parametrize(
    ("state", "count", "result"),
    [
        ("started", 2, "accepted"),
        ("started", 3, "too_many_movements_affected"),
        ("handed_over", 3, "accepted"),
    ],
)
def test_a_declaration_cannot_outgrow_its_truck_before_the_handover(post, state, count, result):
    ucrs = declarations(post, 999, 999, 1)
    post.trip(ucrs, state)
    correction = {"content": post.content(10, **listed(count)), "reason": "counted", "version": 1}
    assert post.say("declaration.correct", KZ, ucrs[-1], correction) == result


def test_a_trip_from_before_the_limit_can_shrink_and_finish(post):
    ucrs = declarations(post, 999, 999, 999, 1)
    mrn = post.under("escort", 9).trip(ucrs, "planned")
    post.under("escort", NEWEST_ESCORT).do("amend", KZ, mrn, {"declarations": ucrs[:3], **WHY})
    assert post.movement(post.on(mrn, "discharged")).state == "discharged"


@pytest.mark.parametrize(("count", "result"), [(2, "started"), (3, "too_many_goods_lines")])
def test_a_truck_whose_declaration_has_outgrown_its_plan_cannot_start(post, count, result):
    ucrs = declarations(post, 999, 999, 1)
    mrn = post.trip(ucrs, "planned")
    post.correct(ucrs[-1], 10, **listed(count))
    assert post.say("start", KZ, post.on(mrn, "sealed")) == result


def test_lines_that_have_outgrown_a_plan_cannot_be_exchanged_for_others(post):
    planned = declarations(post, 1, 1, 1)
    mrn = post.trip(planned, "planned")
    for ucr in planned:
        post.correct(ucr, 10, **listed(999))
    others = declarations(post, 999, 999, 999)
    assert post.say("amend", KZ, mrn, {"declarations": others, **WHY}) == "too_many_goods_lines"
