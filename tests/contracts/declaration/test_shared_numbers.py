"""One import declaration can cover several exports."""

import pytest

from comity._contracts.declaration.record import number_key
from comity._contracts.kernel.working_set import WorkingSet
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import CN, KZ, MemoryPost
from tests.support.lots.chinese_lot import ChineseLot
from tests.support.lots.lot import Lot, number

TAKEN = "declaration_number_taken"


def sharing(count):
    post = MemoryPost(10)
    lots = [Lot(0, 30, post) for _ in range(count)]
    for lot in lots:
        lot.do("declare", 1, shared=True)
    return lots


def holders(lot, serial=1):
    return WorkingSet(lot.post.state).row(number_key("CN", number(serial)))


def test_a_number_is_shared_only_on_request_and_by_at_most_twenty():
    post = sharing(19)[0].post
    assert Lot(0, 30, post).say("declare", 1) == TAKEN
    assert Lot(0, 30, post).say("declare", 1, shared=True) == "accepted"
    assert Lot(0, 30, post).say("declare", 1, shared=True) == TAKEN


def test_an_exports_own_number_is_never_shared():
    post = MemoryPost(10)
    payload = {"number": post.declaration(post.declare()).number, "shared": True}
    assert post.say("declaration.declare_import", KZ, ChineseLot(post=post).ucr, payload) == TAKEN


@pytest.mark.parametrize("place", [0, 1])
def test_a_cancellation_takes_only_its_own_export_off_the_number(place):
    lots = sharing(2)
    lots.pop(place).do("cancel", 1)
    (other,) = lots
    assert holders(other) == (other.ucr,)
    other.do("cancel", 1)
    assert holders(other) is None


def test_a_shared_number_is_corrected_for_each_export():
    first, second = sharing(2)
    correction = {"wrong": number(1), "number": number(2), "reason": "mistyped"}
    first.post.do("declaration.correct_number", CN, second.ucr, correction)
    assert holders(first) == (first.ucr,)
    assert first.post.say("declaration.correct_number", CN, first.ucr, correction) == TAKEN
    first.post.do("declaration.correct_number", CN, first.ucr, correction | {"shared": True})
    assert holders(first) is None
    assert holders(first, 2) == (second.ucr, first.ucr)


def test_only_an_export_of_the_import_is_recognised_under_its_number():
    (first,) = sharing(1)
    ucr = first.post.declare(recognised=False)
    decision = c.decision(number=number(1))
    assert first.post.say("declaration.recognise", CN, ucr, decision) == TAKEN
    first.post.do("declaration.declare_import", CN, ucr, {"number": number(1), "shared": True})
    first.post.do("declaration.recognise", CN, ucr, decision)
    assert holders(first) == (first.ucr, ucr)


def test_a_recognition_is_corrected_to_a_shared_number_only_by_an_export_of_that_import():
    (first,) = sharing(1)
    second = Lot(0, 30, first.post)
    wrong = first.post.declaration(second.ucr).recognition.number
    correction = {"wrong": wrong, "number": number(1), "shared": True, "reason": "mistyped"}
    assert first.post.say("declaration.correct_number", CN, second.ucr, correction) == TAKEN
    second.do("declare", 1, shared=True)
    assert first.post.say("declaration.correct_number", CN, second.ucr, correction) == "accepted"
