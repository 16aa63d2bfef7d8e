"""The notes that the contract itself adds to a declaration."""

from types import SimpleNamespace

import pytest

from comity._contracts.declaration.rules.notes import note_discarded_amendment
from comity._contracts.kernel.notes import MAX_NOTES_KEPT
from tests.support.contracts.notes import stored_note
from tests.support.harnesses.memory_post import AGRO, KZ, KZ_SYSTEM, MACHINES, MemoryPost, grams
from tests.support.lots.lot import Lot

REMARK = stored_note(bytes(32), authority="cn-gacc")


@pytest.fixture
def lot():
    return Lot(0, 30, MemoryPost())


def store(lot, **additions):
    lot.post.state.records[f"declaration/{lot.ucr}"] = (
        lot.post.declaration(lot.ucr).with_additions(**additions).encode()
    )


def last_note(lot):
    return lot.post.declaration(lot.ucr).notes[-1]


@pytest.mark.parametrize(
    ("notes", "is_noted"),
    [
        ([REMARK], True),
        ([REMARK._replace(kind="legal")], False),
        ([REMARK._replace(authority="kz-kgd")], False),
        ([REMARK] * MAX_NOTES_KEPT, False),
    ],
)
def test_amended_figures_are_noted_after_a_partners_remark_if_there_is_room(lot, notes, is_noted):
    lot.declare(1, tonnes=30)
    store(lot, notes=tuple(notes))
    lot.do("amend", 1, figures={"goods": [{"hs": MACHINES, "mass_g": grams(29)}]})
    assert last_note(lot).text.endswith("were amended") == is_noted


def test_a_discarded_request_of_version_2_is_noted_without_its_statement(lot):
    lot.post.do("declaration.request_amendment", AGRO, lot.ucr, {"content": lot.post.content(29), "reason": "weighed"})
    store(lot, amendment_statement=None)
    lot.post.correct(lot.ucr, 28)
    assert last_note(lot).text == "version 2 by customs has discarded the amendment"


def test_a_request_that_still_waits_is_not_called_discarded(lot):
    lot.post.do("declaration.request_amendment", AGRO, lot.ucr, {"content": lot.post.content(29), "reason": "weighed"})
    record = lot.post.declaration(lot.ucr)
    assert note_discarded_amendment(SimpleNamespace(record=record), record) is record


def test_a_system_settles_an_ordinary_pending_note(lot):
    lot.post.do("declaration.note", KZ, lot.ucr, {"kind": "laboratory", "pending": True})
    result = {"kind": "laboratory", "result": "satisfactory", "settles": last_note(lot).statement}
    assert lot.post.say("declaration.note", KZ_SYSTEM, lot.ucr, result) == "accepted"
