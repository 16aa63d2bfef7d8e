"""Figures that contradict the export change no verdict, but the importing side is asked about them."""

from functools import partial

import pytest

from comity._api.connect.config import ROUTINE_STEPS, Routine, RoutineRule
from comity._api.connect.errors import NotDueError
from comity._api.connect.routine.decision import RoutineJudge
from tests.support.harnesses.memory_post import CN, KZ, MACHINES, MemoryPost, grams
from tests.support.lots.lot import Lot, number

TASK = "amend_import or note"


@pytest.fixture(
    params=[{"tonnes": 300}, {"tonnes": 40}, {"tonnes": 30, "hs": "100390"}], ids=["mass", "total", "goods"]
)
def lot(request):
    lot = Lot(2)
    lot.declare(1, "release", tonnes=30)
    lot.declare(2, "release", **request.param)
    assert (lot.verdicts(), lot.partners_tasks()) == (["yes", "yes"], [TASK])
    return lot


def test_corrected_figures_end_the_task(lot):
    lot.do("amend", 2, figures={"goods": [{"hs": MACHINES, "mass_g": grams(30)}]})
    assert (lot.verdicts(), lot.partners_tasks()) == (["yes", "yes"], [])


def test_the_routine_clearance_waits_for_the_answer(lot):
    rules = Routine(dict.fromkeys(ROUTINE_STEPS, RoutineRule(needs_attested_tare=False)))
    judge = partial(RoutineJudge, rules, "kz-kgd", {"kz-kgd": "KZ", "cn-gacc": "CN"}, lot.post.state, lot.post.now_ms)
    key = f"declaration/{lot.ucr}"
    with pytest.raises(NotDueError, match="has yet to correct or confirm"):
        judge().next_step(key, lot.post.declaration(lot.ucr))
    lot.post.do("declaration.note", CN, lot.ucr, {"kind": "remark", "note": f"{number(2)} is right."})
    assert judge().next_step(key, lot.post.declaration(lot.ucr)).kind == "declaration.clear"


def test_an_officer_who_finds_fraud_refuses_the_goods(lot):
    lot.do("cancel", 2)
    lot.assign(2, 1)
    assert lot.verdicts() == ["yes", "no"]


def test_cancelling_the_import_as_a_mistake_ends_the_task(lot):
    lot.do("cancel", 2)
    lot.assign(2)
    assert (lot.verdicts(), lot.partners_tasks()) == (["yes", "yes"], [])


def test_only_the_importing_sides_note_confirms_a_true_difference(lot):
    for officer, tasks in ((KZ, [TASK]), (CN, [])):
        lot.post.do("declaration.note", officer, lot.ucr, {"kind": "remark", "note": f"{number(2)} is right."})
        assert (lot.verdicts(), lot.partners_tasks()) == (["yes", "yes"], tasks)


@pytest.mark.parametrize(
    "note",
    [
        {"kind": "laboratory", "result": "satisfactory", "note": number(2)},
        {"kind": "remark", "note": "Sampled."},
        {"kind": "remark", "note": f"{number(2)}9 is right."},
    ],
)
def test_a_note_on_another_matter_confirms_neither_these_figures_nor_later_ones(lot, note):
    lot.post.do("declaration.note", CN, lot.ucr, note)
    assert lot.partners_tasks() == [TASK]
    for tonnes, tasks in ((30, []), (300, [TASK])):
        lot.do("amend", 2, figures={"goods": [{"hs": MACHINES, "mass_g": grams(tonnes)}]})
        assert lot.partners_tasks() == tasks


def test_a_confirmation_does_not_cover_a_later_step_of_the_import(lot):
    lot.post.do("declaration.note", CN, lot.ucr, {"kind": "remark", "note": f"{number(2)} is right."})
    assert lot.partners_tasks() == []
    lot.do("cancel", 2)
    lot.declare(2, "release", tonnes=400)
    assert TASK in lot.partners_tasks()


def test_an_excess_in_total_is_attributed_to_the_released_imports_only():
    lot = Lot(2)
    lot.declare(1, "release", tonnes=30)
    lot.declare(2, "release", tonnes=40)
    lot.declare(3, tonnes=10)
    lot.post.do("declaration.note", CN, lot.ucr, {"kind": "remark", "note": f"{number(3)} is right."})
    assert TASK in lot.partners_tasks()


def test_amending_confirmed_figures_raises_the_task_again():
    lot = Lot(1, post=MemoryPost(10))
    confirmation = {"kind": "remark", "note": f"{number(1)} is right"}
    lot.declare(1, tonnes=30, hs="100390")
    lot.declare(2)
    lot.post.do("declaration.note", CN, lot.ucr, confirmation)
    lot.do("amend", 2, figures={"goods": [{"hs": "990000"}]})
    assert lot.partners_tasks() == []
    lot.do("amend", 1, figures={"goods": [{"hs": "240220"}]})
    assert lot.partners_tasks() == ["amend_import or note"]
    lot.post.do("declaration.note", CN, lot.ucr, confirmation)
    assert lot.partners_tasks() == []
