"""Only notes of the exact form open a recall or recall a crossing, and the suspect can end neither."""

import pytest

from comity._contracts.kernel import recall_notes
from tests.support.contracts.notes import stored_note

SUSPECT = "kz-kgd/suspect"
OPENING = {"kind": "legal", "record": f"registry/{SUSPECT}", "sha256": b"list"}
RECALLING = {"kind": "reference", "record": "escort/MRN", "sha256": b"recall"}
DEVIATIONS = [{"kind": "remark"}, {"record": "escort/OTHER"}, {"sha256": None}, {"ledger": "other"}, {"pending": False}]
RECALL = stored_note(b"recall", status="pending", **OPENING)


@pytest.mark.parametrize("deviation", DEVIATIONS)
def test_a_note_that_differs_in_one_field_is_an_ordinary_one(deviation):
    assert not recall_notes.opens_recall("registry.note", SUSPECT, {**OPENING, "pending": True, **deviation})
    assert recall_notes.recalling_id("escort.note", "MRN", {**RECALLING, "pending": True, **deviation}) is None


def test_each_form_counts_only_on_its_own_kind_of_record():
    assert recall_notes.opens_recall("registry.note", SUSPECT, {**OPENING, "pending": True})
    assert not recall_notes.opens_recall("escort.note", SUSPECT, {**OPENING, "pending": True})
    assert recall_notes.recalling_id("escort.note", "MRN", {**RECALLING, "pending": True}) == b"recall".hex()
    assert recall_notes.recalling_id("registry.note", "MRN", {**RECALLING, "pending": True}) is None


def test_a_crossing_is_recalled_until_its_note_is_settled():
    assert recall_notes.is_recalled([stored_note(status="pending", **RECALLING)], "MRN")
    assert not recall_notes.is_recalled([stored_note(status="settled", **RECALLING)], "MRN")
    assert not recall_notes.is_recalled([stored_note(status="pending")], "MRN")
    assert not recall_notes.is_recalling(stored_note(**RECALLING), "MRN")


def test_a_recalling_note_has_its_own_task_only_after_its_result_is_retracted():
    recalling = stored_note(status="pending", **RECALLING)
    result = stored_note(b"result", settles=recalling.statement)
    assert recall_notes.notes_with_own_task([recalling, result], "MRN") == [result]
    assert recalling in recall_notes.notes_with_own_task([recalling, result._replace(status="retracted")], "MRN")


def test_a_recall_was_signed_as_pending_in_its_form():
    assert recall_notes.open_recalls([stored_note(**OPENING), stored_note(status="pending"), RECALL], SUSPECT) == [
        RECALL
    ]
    assert recall_notes.recalls_in([stored_note(**OPENING)], SUSPECT) == []


@pytest.mark.parametrize(
    ("change", "is_open"),
    [({}, False), ({"by": SUSPECT}, True), ({"authority": "cn-gacc"}, True), ({"sha256": None}, True)],
)
def test_a_recall_that_the_suspect_has_settled_stays_open_until_a_colleague_cites_it(change, is_open):
    citing = stored_note(sha256=b"recall")._replace(**change)
    notes = [RECALL._replace(status="settled"), stored_note(by=SUSPECT, settles=b"recall"), citing]
    assert bool(recall_notes.open_recalls(notes, SUSPECT)) == is_open


@pytest.mark.parametrize(
    ("change", "sides"),
    [({}, ["kz-kgd"]), ({"by": SUSPECT}, ["kz-kgd", "cn-gacc"]), ({"sha256": None}, ["kz-kgd", "cn-gacc"])],
)
def test_the_other_side_has_a_task_until_somebody_but_the_suspect_cites_the_recall(change, sides):
    citing = stored_note(sha256=b"recall", authority="cn-gacc")._replace(**change)
    assert [task.by for task in recall_notes.recall_tasks([RECALL, citing], SUSPECT, ["kz-kgd", "cn-gacc"])] == sides
