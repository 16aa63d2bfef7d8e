"""The exporting side cannot weaken a refusal by giving up a trip."""

import pytest

from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import CN, CN_SYSTEM, GATE, KZ, KZ_SYSTEM, WHY, MemoryPost
from tests.support.lots.lot import Lot

RECEIPT = {"code": "D", "time_ms": 7}


def lot_with(*states, tonnes=30, post=None):
    lot = Lot(0, tonnes, post or MemoryPost(10))
    lot.trucks = [lot.post.trip(lot.ucr, state, mass=30) for state in states]
    lot.declare(1)
    return lot


def give_up(lot, mrn):
    has_started = lot.post.movement(mrn).state == "started"
    event, sender = ("turn_back", KZ) if has_started else ("refuse_start", KZ_SYSTEM)
    lot.post.do(event, sender, mrn, {"reason": "the truck broke down"})
    lot.trucks.remove(mrn)


def cross_and_release(lot):
    lot.trucks = [lot.post.trip(lot.ucr, "discharged")]
    lot.declare(2, "release", tonnes=30)


def first_import(lot):
    return lot.view()["imports"][0]


@pytest.mark.parametrize(
    ("states", "is_named"),
    [
        (["sealed"], False),
        (["sealed"], True),
        (["sealed", "sealed"], True),
        (["started", "sealed"], True),
        (["started", "started"], False),
    ],
)
def test_no_release_ends_a_refusal_whose_goods_come_on_another_truck(states, is_named):
    lot = lot_with(*states)
    lot.do("cancel", 1, refused=True, receipt=RECEIPT)
    if is_named:
        lot.do("assign", 1, movements=lot.trucks)
    for mrn in reversed(lot.trucks[:]):
        give_up(lot, mrn)

    cross_and_release(lot)

    assert lot.verdicts() == ["not_yet"]
    assert "assign_import" in lot.partners_tasks()
    lot.assign(1, 0)
    assert lot.verdicts() == ["no"]
    assert first_import(lot)["receipt"] == RECEIPT


def test_no_release_ends_the_refusal_of_a_lot_whose_trucks_were_sent_back():
    lot = Lot(0, 30, MemoryPost(10))
    trucks = [lot.post.trip(lot.ucr, "handed_over", mass=30) for _ in range(2)]
    lot.declare(1, "cancel")
    for mrn in trucks:
        lot.post.do("send_back", CN, mrn, WHY)
        lot.post.do("take_back", KZ, mrn, lot.post.weighed(mrn, 30))

    cross_and_release(lot)

    assert lot.verdicts() == ["not_yet"]


def test_a_refusal_is_marked_once_a_mistaken_start_is_undone():
    lot = lot_with("started")
    mistaken = lot.post.trip(lot.ucr, "started", mass=30)
    start = lot.post.last_statement.id
    lot.do("cancel", 1, receipt=RECEIPT)
    lot.post.do("undo", KZ, mistaken, {"statement": start, **WHY})
    assert first_import(lot)["receipt"] == RECEIPT | {"code": "return"}


def test_a_list_from_before_the_cancellation_makes_it_a_refusal():
    lot = lot_with("sealed")
    lot.assign(1, 0)
    lot.do("cancel", 1, reason_code="checked")
    give_up(lot, lot.trucks[0])
    cross_and_release(lot)
    assert lot.verdicts() == ["not_yet"]


@pytest.mark.parametrize(("is_named", "fields"), [(False, {}), (True, {"refused": False})])
def test_a_typing_error_still_needs_no_officer(is_named, fields):
    lot = lot_with("sealed")
    if is_named:
        lot.assign(1, 0)
    lot.do("cancel", 1, reason_code="data_error", **fields)
    give_up(lot, lot.trucks[0])
    cross_and_release(lot)
    assert lot.verdicts() == ["yes"]


@pytest.mark.parametrize(("before", "after"), [("cancel", None), ("release", None), ("release", "cancel")])
def test_only_an_officer_replaces_the_list_that_a_refusal_has_lost(before, after):
    lot = lot_with("discharged", "discharged", "sealed", tonnes=90)
    refused, other, planned = lot.trucks
    lot.do("amend", 1, figures={"goods": [{"hs": "843351"}]}, procedure="refusal")
    lot.do(before, 1)
    lot.do("assign", 1, movements=[refused, planned])
    give_up(lot, planned)
    if after:
        lot.do(after, 1)

    assert lot.say("assign", 1, CN_SYSTEM, movements=[other]) == "declaration_officer_needed"
    assert lot.say("assign", 1, movements=[other], frees=[]) == "accepted"
    assert lot.say("assign", 1, CN_SYSTEM, movements=[other, refused]) == "accepted"
    lot.declare(2)
    assert lot.say("assign", 2, CN_SYSTEM, movements=[other]) == "accepted"


def test_an_import_that_has_lost_its_list_and_refused_nothing_needs_no_officer_later():
    lot = lot_with("discharged", "discharged", "sealed", tonnes=90)
    lot.assign(1, 0, 2)
    give_up(lot, lot.trucks[2])
    lot.do("cancel", 1)
    assert lot.say("assign", 1, CN_SYSTEM, movements=lot.trucks) == "accepted"


def test_an_import_that_refuses_nothing_takes_any_list_after_it_has_lost_one():
    lot = lot_with("discharged", "discharged", "sealed", tonnes=90)
    lot.assign(1, 0, 2)
    give_up(lot, lot.trucks[2])
    assert lot.say("assign", 1, CN_SYSTEM, movements=[lot.trucks[1]]) == "accepted"


def test_a_refusal_keeps_its_list_when_another_trip_is_given_up():
    lot = lot_with("discharged", "sealed", tonnes=60)
    lot.do("cancel", 1, receipt=RECEIPT)
    lot.assign(1, 0)
    give_up(lot, lot.trucks[1])
    assert first_import(lot)["movements"] == lot.trucks
    assert first_import(lot)["receipt"] == RECEIPT


def test_a_refusal_is_not_called_a_return_while_the_lot_has_several_trucks():
    lot = lot_with("discharged", "discharged", "started", tonnes=90)
    lot.do("cancel", 1, receipt=RECEIPT)
    give_up(lot, lot.trucks[2])
    assert first_import(lot)["receipt"] == RECEIPT


def test_an_approved_refusal_keeps_its_receipt():
    lot = lot_with("sealed")
    lot.do("amend", 1, figures={"goods": [{"hs": "843351"}]}, procedure="refusal")
    lot.do("release", 1, receipt=RECEIPT)
    lot.assign(1, 0)
    give_up(lot, lot.trucks[0])
    assert first_import(lot)["receipt"] == RECEIPT


@pytest.mark.parametrize(("contract", "version"), [("escort", 9), ("declaration", 5)])
def test_no_refusal_gets_a_mark_until_both_new_versions_are_active(contract, version):
    lot = lot_with("sealed", post=MemoryPost(10).under(contract, version))
    lot.do("cancel", 1, receipt=RECEIPT)
    lot.assign(1, 0)
    give_up(lot, lot.trucks[0])
    assert first_import(lot)["receipt"] == RECEIPT


def refusal_that_is_down_to_one_truck_under_escort_9():
    lot = lot_with("started", "started", post=MemoryPost(10).under("escort", 9))
    lot.do("cancel", 1, receipt=RECEIPT)
    give_up(lot, lot.trucks[1])
    return lot


def test_escort_9_marks_no_refusal_when_its_export_is_down_to_one_truck():
    assert first_import(refusal_that_is_down_to_one_truck_under_escort_9())["receipt"] == RECEIPT


def test_a_statement_that_leaves_the_load_alone_marks_no_refusal():
    lot = refusal_that_is_down_to_one_truck_under_escort_9()
    lot.post.under("escort", 10)
    lot.post.do("reach_border", GATE, lot.trucks[0])
    assert first_import(lot)["receipt"] == RECEIPT


def test_a_system_frees_a_listed_truck_whose_plan_was_cancelled_under_escort_8():
    lot = lot_with("sealed", post=MemoryPost(10).under("escort", 8))
    (truck,) = lot.trucks
    lot.do("amend", 1, figures={"goods": [{"hs": "843351"}]}, procedure="refusal")
    lot.do("release", 1)
    lot.assign(1, 0)
    lot.do("cancel", 1)
    give_up(lot, truck)
    assert lot.say("assign", 1, CN_SYSTEM, movements=[], frees=[truck]) == "accepted"


def test_a_system_ends_no_refusal_by_freeing_the_truck_of_another_export():
    lot = lot_with("discharged", "discharged", tonnes=60)
    strangers = [lot.post.trip(lot.post.declare(), "discharged"), c.make_mrn(77_777)]
    lot.do("cancel", 1, refused=True)
    assert lot.say("assign", 1, CN_SYSTEM, movements=[], frees=strangers) == "freed_trucks_differ"
    assert lot.say("assign", 1, CN_SYSTEM, movements=[], frees=[*strangers, lot.trucks[0]]) == "accepted"


def test_goods_can_be_refused_before_any_truck_has_loaded_them():
    lot = lot_with(tonnes=0.4)
    lot.do("cancel", 1, refused=True)
    assert "movements" not in first_import(lot)
