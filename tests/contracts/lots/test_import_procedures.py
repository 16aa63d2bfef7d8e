"""What customs approve instead of a release decides a verdict. A buyer's declaration alone does not."""

import pytest

from comity._contracts.declaration.freed_trucks import freed_by_assignment
from comity._contracts.declaration.import_procedures import import_state_text
from comity._contracts.queries.figures.trade import trade_share
from tests.support.harnesses.memory_post import MACHINES, grams
from tests.support.lots.lot import Lot, number
from tests.support.proofs.standings import import_status


def status(lot):
    return import_status(lot.post.declaration(lot.ucr), lot.trucks[0])


def imported_g(lot):
    return trade_share(lot.post.declaration(lot.ucr), "imported_g")


@pytest.mark.parametrize("mark", ["RFSL", "LRFS", "UNKN", "WHSE", "BWHS", "OTHR"])
def test_a_procedure_that_is_only_declared_changes_nothing(mark):
    lot = Lot(1)
    lot.declare(1, tonnes=30, mark=mark)
    assert (lot.verdicts(), lot.partners_tasks(), status(lot).state) == (["yes"], [], "declared")


@pytest.mark.parametrize(
    ("mark", "tonnes", "verdict"),
    [("RFSL", 30, "no"), ("RFSL", 27, "no"), ("RFSL", 26, "not_yet"), ("LRFS", 30, "not_yet"), ("UNKN", 30, "not_yet")],
)
def test_an_approval_that_may_refuse_goods_is_no_release_and_asks_an_officer(mark, tonnes, verdict):
    lot = Lot(1)
    lot.declare(1, "release", tonnes=tonnes, mark=mark)
    assert (lot.verdicts(), lot.partners_tasks()) == ([verdict], ["cancel_import"])
    assert (status(lot).released_g, status(lot).is_refused, imported_g(lot)) == (0, verdict == "no", 0)


@pytest.mark.parametrize(("named", "verdicts"), [((1,), ["yes", "no"]), ((), ["yes", "yes"])])
def test_in_a_lot_the_officer_says_whose_goods_were_destroyed(named, verdicts):
    lot = Lot(2)
    lot.declare(1, "release", tonnes=60, mark="RFSL")
    assert lot.verdicts() == ["not_yet", "not_yet"]
    lot.do("cancel", 1)
    lot.assign(1, *named)
    assert (lot.verdicts(), lot.partners_tasks()) == (verdicts, [])


def test_the_destruction_of_released_goods_names_no_truck():
    lot = Lot(1)
    lot.declare(1, "release", tonnes=30)
    lot.declare(2, "release", tonnes=30, mark="RFSL")
    assert (lot.verdicts(), lot.partners_tasks()) == (["not_yet"], ["cancel_import"])
    assert lot.view()["imports"][1]["procedure"]["refused_truck"] is None


@pytest.mark.parametrize("mark", ["RFSL", "WHSE", "UNKN", "OTHR"])
def test_another_procedure_for_the_same_mass_does_not_explain_a_cancellation(mark):
    lot = Lot(1)
    lot.declare(1, "cancel")
    lot.declare(2, "release", tonnes=30, mark=mark)
    assert lot.verdicts() != ["yes"]
    assert "assign_import" in lot.partners_tasks()


def test_goods_that_pass_through_a_warehouse_count_once():
    lot = Lot(1)
    lot.declare(1, "release", tonnes=30, mark="WHSE")
    assert (status(lot).state, imported_g(lot)) == ("declared", grams(30))
    for serial, released_t in ((2, 10), (3, 20), (4, 30)):
        lot.declare(serial, "release", tonnes=10, mark="XWHS")
        assert (status(lot).released_g, imported_g(lot)) == (grams(released_t), grams(30))
    assert (lot.verdicts(), lot.partners_tasks(), lot.view()["differences"]) == (["yes"], [], [])


def test_a_release_from_a_warehouse_counts_if_the_entry_is_not_recorded():
    lot = Lot(1)
    lot.declare(1, "release", tonnes=10, mark="XWHS")
    assert imported_g(lot) == grams(10)
    lot.declare(2, "release", tonnes=5, mark="WHSE")
    assert imported_g(lot) == grams(10)


@pytest.mark.parametrize(
    ("code", "differences"), [(f"{MACHINES[:2]}7130", ()), ("980400", ()), ("990000", ()), ("100390", ("goods",))]
)
def test_only_another_chapter_gives_a_notice_and_a_task(code, differences):
    lot = Lot(1)
    lot.declare(1, "release", tonnes=30, hs=code)
    assert (lot.verdicts(), status(lot).differences, bool(lot.partners_tasks())) == (
        ["yes"],
        differences,
        bool(differences),
    )
    assert lot.view()["differences"]


def test_a_reader_is_not_told_that_destroyed_goods_are_released():
    assert import_state_text("released", "refusal") == "approved (destruction, abandonment or return)"
    assert import_state_text("released", "from_storage").startswith("released")


def test_a_list_frees_exactly_the_trucks_that_it_is_said_to():
    lot = Lot(3)
    for serial, trucks in ((1, (0, 1)), (2, (1,))):
        lot.declare(serial, "cancel")
        lot.assign(serial, *trucks)
    payload = {"number": number(1), "movements": [lot.trucks[2]]}
    assert freed_by_assignment(lot.post.declaration(lot.ucr), payload) == [lot.trucks[0]]
    lot.assign(1, 2)
    assert lot.verdicts() == ["yes", "no", "no"]


@pytest.mark.parametrize("marks", [("WHSE", "XWHS", "BWHS", "XWHS"), (None, "BWHS", "XWHS"), ("BWHS", "XWHS")], ids=str)
def test_a_certificate_counts_goods_that_went_back_into_a_warehouse_as_the_statistics_do(marks):
    lot = Lot(1)
    for serial, mark in enumerate(marks):
        lot.declare(serial, "release", tonnes=30, mark=mark)
    assert status(lot).released_g == imported_g(lot) == grams(30)
    assert lot.partners_tasks() == []
