"""Harmless notes make room for newer ones, and never push out a note that decides a verdict."""

import pytest

from comity._contracts.kernel.notes import MAX_NOTES_KEPT
from tests.support.harnesses.memory_post import AGRO, CN, KZ, MemoryPost
from tests.support.lots.lot import Lot


def add_notes(lot, count, who=CN, **fields):
    for _ in range(count):
        lot.post.do("declaration.note", who, lot.ucr, {"kind": "laboratory", **fields})


@pytest.mark.parametrize(
    ("first", "verdict"), [({"result": "findings"}, "no"), ({"pending": True}, "not_yet"), ({"who": KZ}, "yes")]
)
def test_an_adverse_note_and_the_other_sides_outlast_many_harmless_ones(first, verdict):
    lot = Lot(1, post=MemoryPost(10))
    add_notes(lot, 1, **first)
    (oldest,) = lot.view()["notes"]
    add_notes(lot, MAX_NOTES_KEPT, result="satisfactory")
    assert lot.view()["notes"][0] == oldest
    assert lot.verdicts() == [verdict]


def test_a_list_that_may_have_lost_a_finding_stays_full():
    lot = Lot(1, post=MemoryPost(9))
    add_notes(lot, 1, result="findings")
    add_notes(lot, MAX_NOTES_KEPT)
    lot.post.under("declaration", 6)
    add_notes(lot, 1)
    assert lot.verdicts() == ["not_shown"]


@pytest.mark.parametrize("earlier_notes", [0, MAX_NOTES_KEPT - 1])
def test_a_correction_notes_the_amendment_that_it_discards_without_filling_the_list(earlier_notes):
    lot = Lot(1, post=MemoryPost(10))
    add_notes(lot, earlier_notes)
    lot.post.do("declaration.request_amendment", AGRO, lot.ucr, {"content": lot.post.content(31), "reason": "weighed"})
    request = lot.view()["amendment"]["statement"]
    lot.post.correct(lot.ucr, 32)
    notes = lot.view()["notes"]
    assert [each["note"] for each in notes[-1:]] == [f"version 2 by customs has discarded the amendment {request}"]
    assert len(notes) < MAX_NOTES_KEPT
    lot.post.correct(lot.ucr, 33)
    assert lot.view()["notes"] == notes
