"""A note has a role only in its exact form, and on the record that the form is for."""

import pytest

from comity._contracts.catalogue import read_record
from comity._contracts.kernel.note_roles import lifter_in, lifting_note, note_role
from comity._contracts.kernel.recall_notes import citing_note, opening_note, recalling_note
from tests.support.harnesses.memory_post import CN, KZ, STEPPE, T1, MemoryPost

FORMS = {
    "recall": (opening_note(T1, "stolen", bytes(32)), f"registry/{T1}"),
    "recalled_crossing": (recalling_note("00" * 32, "MRN"), "escort/MRN"),
    "lift": (lifting_note(KZ), "escort/MRN"),
}


@pytest.mark.parametrize("role", FORMS)
@pytest.mark.parametrize("deviation", [{"kind": "remark"}, {"record": "trip/1"}, {"sha256": None}, {"ledger": "other"}])
def test_a_note_that_differs_in_one_field_is_an_ordinary_one(role, deviation):
    note, record_key = FORMS[role]
    assert note_role(note, record_key) == role
    assert note_role(note | deviation, record_key) == "ordinary"


@pytest.mark.parametrize("role", FORMS)
def test_no_form_counts_on_another_contracts_record(role):
    note, _ = FORMS[role]
    assert note_role(note, "declaration/1") == "ordinary"
    assert note_role(note | {"record": "declaration/1"}, "declaration/1") == "ordinary"


def test_a_participant_of_another_ledger_lifts_no_hold():
    assert lifter_in(lifting_note(KZ)) == KZ
    assert lifter_in(lifting_note(KZ) | {"ledger": "other"}) == ""


def truck_of(post):
    return read_record("registry", post.state.get(f"registry/{T1}"))


def test_a_legal_note_that_refers_to_a_trucks_carrier_is_no_recall():
    post = MemoryPost()
    post.do("registry.note", KZ, T1, opening_note(STEPPE, "court order on its owner", bytes(32)))
    record_type, truck = truck_of(post)
    assert record_type.view(truck)["notes"][0]["role"] == "ordinary"
    assert list(post.tasks("registry", truck)) == []


def test_the_view_tells_a_recall_and_its_replies_from_other_notes():
    post = MemoryPost()
    post.do("registry.note", KZ, T1, opening_note(T1, "stolen", bytes(32)))
    recall = post.last_statement.id
    post.do("registry.note", CN, T1, citing_note(recall.hex()))
    post.do("registry.note", CN, T1, citing_note(recall.hex(), note="We saw it too"))
    post.do("registry.note", KZ, T1, citing_note(recall.hex(), settles=recall))
    record_type, truck = truck_of(post)
    roles = [note["role"] for note in record_type.view(truck)["notes"]]
    assert roles == ["recall", "recall_reply", "ordinary", "recall_reply"]
