"""The audit is not misled by a note that imitates that of a lifted hold or of a recall."""

import pytest

from comity._contracts.audit.notices import NoticingWorkingSet
from comity._contracts.kernel.note_roles import lifting_note
from comity._contracts.kernel.recall_notes import citing_note, recalling_note
from tests.support.harnesses.memory_post import CN, GATE, KZ, MemoryPost

RECALL = "ab" * 32


def notices_of_note(post, signer, mrn, payload):
    post.do("note", signer, mrn, payload)
    return [each.what for each in NoticingWorkingSet(post.state).take_notices(post.last_statement, post.now_ms)]


@pytest.mark.parametrize(("signer", "notices"), [(KZ, ["hold_lifted"]), (GATE, []), (CN, [])])
def test_a_lift_is_listed_only_on_the_word_of_an_officer_of_that_side(signer, notices):
    post = MemoryPost(9)
    mrn = post.trip(post.declare(), "discharged")
    assert notices_of_note(post, signer, mrn, lifting_note(KZ)) == notices


@pytest.mark.parametrize("imitator", [GATE, CN])
def test_settling_a_copy_of_a_recalls_note_does_not_show_the_crossing_as_cleared(imitator):
    post = MemoryPost(10)
    mrn = post.trip(post.declare(), "discharged")
    for signer in (KZ, imitator):
        post.do("note", signer, mrn, recalling_note(RECALL, mrn))
    original, copy = post.movement(mrn).timeline.notes
    clearance = citing_note(RECALL, result="satisfactory")
    assert notices_of_note(post, imitator, mrn, clearance | {"settles": copy.statement}) == []
    assert notices_of_note(post, KZ, mrn, clearance | {"settles": original.statement}) == ["crossing_cleared"]
