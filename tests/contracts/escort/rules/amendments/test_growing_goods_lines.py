"""A correction or an amendment cannot take a truck beyond the limit of goods lines, here lowered to two."""

from types import SimpleNamespace

import pytest

from comity._contracts.escort.rules import goods_lines
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from tests.support.harnesses.memory_post import KZ, MemoryPost, grams


@pytest.fixture
def post(monkeypatch):
    monkeypatch.setattr(goods_lines, "MAX_TRUCK_LINES", 2)
    return MemoryPost(10, phytosanitary="1001")


def correct(post, ucr, lines):
    goods = [
        {"hs": f"84335{number + 1}", "description": "goods", "mass_g": grams(30 / lines)} for number in range(lines)
    ]
    return post.say("declaration.correct", KZ, ucr, {"content": post.content(30, goods=goods), "reason": "counted"})


def context_of(post, mrn, **payload):
    return SimpleNamespace(working=WorkingSet(post.state), record=post.movement(mrn), payload=payload)


@pytest.mark.parametrize(
    ("state", "lines", "is_accepted"), [("started", 2, True), ("started", 3, False), ("handed_over", 3, True)]
)
def test_a_correction_is_limited_until_the_truck_has_crossed(post, state, lines, is_accepted):
    ucr = post.declare()
    post.trip(ucr, state)
    assert (correct(post, ucr, lines) == "accepted") == is_accepted


def test_a_truck_that_no_longer_carries_the_goods_does_not_limit_them(post, monkeypatch):
    ucr = post.declare()
    post.trip(ucr, "started")
    monkeypatch.setattr("comity._contracts.escort.rules.queries.can_follow", lambda *_: True)
    monkeypatch.setattr(MovementDraft, "aboard", lambda _: [])
    assert correct(post, ucr, 5) == "accepted"


def test_a_truck_that_was_planned_beyond_the_limit_may_keep_its_lines(post, monkeypatch):
    ucr = post.declare()
    context = context_of(post, post.trip(ucr, "planned"), declarations=[ucr])
    monkeypatch.setattr(goods_lines, "MAX_TRUCK_LINES", 0)
    assert goods_lines.goods_lines_are_few_enough(context) is None
    assert goods_lines.amended_lines_are_few_enough(context) is None


@pytest.mark.parametrize(("limit", "outcome"), [(2, None), (1, Outcome.TOO_MANY_GOODS_LINES)])
def test_lines_that_were_added_after_the_plan_are_counted_again(post, monkeypatch, limit, outcome):
    ucr = post.declare()
    context = context_of(post, post.trip(ucr, "planned"))
    assert correct(post, ucr, 2) == "accepted"
    monkeypatch.setattr(goods_lines, "MAX_TRUCK_LINES", limit)
    assert goods_lines.amended_lines_are_few_enough(context) is outcome
