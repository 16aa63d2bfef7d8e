"""A lane or a system cannot get rid of a note that is an officer's to end."""

import pytest

from comity._contracts.kernel.notes import MAX_NOTES_KEPT
from tests.contracts.escort.v4.post_support import GATE, KZ, KZ_SYSTEM, Post
from tests.contracts.escort.v8.customs_support import colleague, dismissed_shortage, in_order, second_answers
from tests.contracts.notes_support import FINDINGS, NotedTruck

CITING = {"sha256": bytes(32)}


def settle(post, author, pending, sender):
    mrn = post.trip(post.declare(), "discharged")
    post.do("note", author, mrn, {"pending": True, **pending})
    (note,) = post.movement(mrn).timeline.notes
    result = {"kind": "laboratory", "result": "satisfactory", "settles": note.statement}
    return post.say("escort.note", sender, mrn, result)


@pytest.mark.parametrize(
    ("author", "pending", "sender", "outcome"),
    [
        (KZ, {"kind": "reference", **CITING}, GATE, "officer_needed"),
        (KZ, {"kind": "inspection", **CITING}, KZ_SYSTEM, "officer_needed"),
        (KZ, {"kind": "legal", "note": "an inquiry", **CITING}, KZ_SYSTEM, "officer_needed"),
        (KZ, {"kind": "laboratory", **CITING}, GATE, "officer_needed"),
        (KZ, {"kind": "laboratory", **CITING}, KZ_SYSTEM, "accepted"),
        (KZ, {"kind": "inspection"}, GATE, "accepted"),
        (GATE, {"kind": "inspection", **CITING}, KZ_SYSTEM, "accepted"),
        (KZ_SYSTEM, {"kind": "legal", **CITING}, KZ_SYSTEM, "accepted"),
    ],
)
def test_who_settles_a_pending_note(author, pending, sender, outcome):
    assert settle(Post(10), author, pending, sender) == outcome


def test_a_colleague_settles_an_officers_note():
    post = Post(10)
    assert settle(post, KZ, {"kind": "legal", **CITING}, colleague(post)) == "accepted"


def test_version_9_lets_a_lane_settle_any_note_of_its_side():
    assert settle(Post(9), KZ, {"kind": "legal", **CITING}, GATE) == "accepted"


def test_a_lane_does_not_decline_a_retraction():
    post = Post(10)
    truck = NotedTruck(post, "escort")
    truck.sign(KZ)
    declining = {"kind": "remark", "settles": truck.notes()[-1].statement}
    assert post.say("escort.note", GATE, truck.mrn, declining) == "officer_needed"


@pytest.mark.parametrize(("count", "verdict"), [(MAX_NOTES_KEPT - 1, "no"), (MAX_NOTES_KEPT, "not_shown")])
def test_no_note_is_pushed_out_unnoticed_while_a_second_source_is_awaited(count, verdict):
    post = Post(10)
    mrn = dismissed_shortage(post)
    post.do("note", KZ, mrn, FINDINGS)
    for _ in range(count):
        post.do("note", GATE, mrn, {"kind": "remark"})
    assert [each.status for each in post.movement(mrn).timeline.notes].count("pending") == 1
    second_answers(post, mrn)
    assert in_order(post, mrn) == verdict
