"""One import declaration can cover several exports."""

import pytest

from comity._contracts.declaration.record import number_key
from comity._contracts.kernel.working_set import WorkingSet
from tests.support.contracts import corridor as c
from tests.support.harnesses.indexed_post import IndexedPost, gateway_of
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


def differing(lot):
    tasks = lot.post.tasks("declaration", lot.post.declaration(lot.ucr))
    return [(task.by, task.about) for task in tasks if task.code == "shared_import_differs"]


ASKED = [("cn-gacc", number(1))]


@pytest.mark.parametrize(("event", "fields"), [("cancel", {"refused": True}), ("cancel", {}), ("control", {})])
def test_bad_news_on_one_export_is_a_task_until_all_have_it(event, fields):
    first, *others = lots = sharing(3)
    first.do(event, 1, **fields)
    for other in others:
        assert differing(first) == ASKED
        other.do(event, 1, **fields)
    assert list(map(differing, lots)) == [[], [], []]


def test_an_approved_destruction_on_one_export_is_a_task_until_all_have_it():
    post = MemoryPost(10)
    first, second = (Lot(0, 30, post) for _ in range(2))
    for lot in (first, second):
        lot.do("declare", 1, shared=True, procedure="refusal", figures={"goods": [{"hs": "100199", "mass_g": 1}]})
    first.do("release", 1)
    assert differing(first) == ASKED
    second.do("release", 1)
    assert differing(first) == differing(second) == []


def test_only_the_importing_sides_remark_with_the_number_confirms_a_difference():
    first, second = sharing(2)
    first.do("cancel", 1, refused=True)
    for who, text in ((KZ, number(1)), (CN, "Only these goods had pests.")):
        first.post.do("declaration.note", who, first.ucr, {"kind": "remark", "note": text})
    assert differing(first) == ASKED
    first.post.do("declaration.note", CN, first.ucr, {"kind": "remark", "note": f"{number(1)}: only these goods"})
    second.do("release", 1)
    assert differing(first) == []


def test_a_remark_on_an_examination_does_not_confirm_the_later_refusal():
    first, _ = sharing(2)
    first.do("control", 1)
    first.post.do("declaration.note", CN, first.ucr, {"kind": "remark", "note": number(1)})
    first.do("cancel", 1, refused=True)
    assert differing(first) == ASKED


def test_a_number_that_moves_to_its_right_export_raises_no_task():
    (wrong,) = sharing(1)
    wrong.do("cancel", 1, refused=False)
    Lot(0, 30, wrong.post).do("declare", 1)
    assert differing(wrong) == []


def test_a_refusal_stays_a_task_when_its_number_is_declared_again():
    first, _ = sharing(2)
    first.do("cancel", 1, refused=True)
    first.do("declare", 1, shared=True)
    assert differing(first) == ASKED


def test_a_corrected_typing_error_on_the_other_export_is_not_the_same_decision():
    first, second = sharing(2)
    second.do("cancel", 1, refused=False)
    second.do("declare", 1, shared=True)
    first.do("cancel", 1, refused=True)
    assert differing(first) == ASKED


async def test_the_queue_drops_the_task_when_the_other_export_is_decided():
    post = IndexedPost()
    first, second = (Lot(0, 30, post) for _ in range(2))
    for lot in (first, second):
        lot.do("declare", 1, shared=True)
    for lot, expected in ((first, [first.ucr]), (second, [])):
        lot.do("cancel", 1, refused=True)
        async with gateway_of(post) as ask:
            rows = (await ask("work", who=CN, contract="declaration"))["work"]
        assert [row["subject"] for row in rows] == expected
