"""A lane or a system cannot get rid of a note that is an officer's to end."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from comity._contracts.escort.rules.notes import change_notes
from comity._contracts.kernel.note_roles import lifting_note
from comity._contracts.kernel.notes import MAX_NOTES_KEPT, notes_of
from comity._contracts.kernel.recall_notes import citing_note, opening_note, recalling_note
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_participant
from tests.support.contracts.customs import colleague, dismissed_shortage, in_order, second_answers
from tests.support.contracts.notes import FINDINGS, MISTAKE, NotedTruck, stored_note
from tests.support.harnesses.memory_post import CN, GATE, KZ, KZ_REGISTRAR, KZ_SYSTEM, MemoryPost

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
    assert settle(MemoryPost(10), author, pending, sender) == outcome


def test_a_colleague_settles_an_officers_note():
    post = MemoryPost(10)
    assert settle(post, KZ, {"kind": "legal", **CITING}, colleague(post)) == "accepted"


def test_version_9_lets_a_lane_settle_any_note_of_its_side():
    assert settle(MemoryPost(9), KZ, {"kind": "legal", **CITING}, GATE) == "accepted"


def test_a_lane_does_not_decline_a_retraction():
    post = MemoryPost(10)
    truck = NotedTruck(post, "escort")
    truck.sign(KZ)
    declining = {"kind": "remark", "settles": truck.notes()[-1].statement}
    assert post.say("escort.note", GATE, truck.mrn, declining) == "officer_needed"


@pytest.mark.parametrize(("count", "verdict"), [(MAX_NOTES_KEPT - 1, "no"), (MAX_NOTES_KEPT, "not_shown")])
def test_no_note_is_pushed_out_unnoticed_while_a_second_source_is_awaited(count, verdict):
    post = MemoryPost(10)
    mrn = dismissed_shortage(post)
    post.do("note", KZ, mrn, FINDINGS)
    for _ in range(count):
        post.do("note", GATE, mrn, {"kind": "reference", **CITING})
    assert [each.status for each in post.movement(mrn).timeline.notes].count("pending") == 1
    second_answers(post, mrn)
    assert in_order(post, mrn) == verdict


@pytest.mark.parametrize(("version", "verdict"), [(9, "not_shown"), (10, "yes")])
def test_the_note_of_a_lifted_hold_takes_the_place_of_a_harmless_one(version, verdict):
    post = MemoryPost(version)
    mrn = post.trip(post.declare(), "discharged")
    for _ in range(MAX_NOTES_KEPT - 1):
        post.do("note", GATE, mrn, {"kind": "remark"})
    post.do("note", KZ, mrn, lifting_note(KZ))
    assert in_order(post, mrn) == verdict


@pytest.mark.parametrize(
    ("first", "verdict"), [(FINDINGS, "no"), ({"kind": "legal", "pending": True}, "not_yet"), (lifting_note(KZ), "yes")]
)
def test_a_lanes_harmless_notes_push_out_nothing_that_matters(first, verdict):
    post = MemoryPost(10)
    mrn = post.trip(post.declare(), "discharged")
    post.do("note", KZ, mrn, first)
    (note,) = post.movement(mrn).timeline.notes
    for _ in range(MAX_NOTES_KEPT):
        post.do("note", GATE, mrn, {"kind": "remark"})
    assert note in post.movement(mrn).timeline.notes
    assert in_order(post, mrn) == verdict


@pytest.mark.parametrize(
    ("sender", "lifter", "outcome"),
    [
        (KZ, GATE, "accepted"),
        (CN, CN, "accepted"),
        (GATE, KZ, "officer_needed"),
        (KZ_SYSTEM, KZ, "officer_needed"),
        (CN, KZ, "officer_needed"),
        (KZ, CN, "officer_needed"),
    ],
)
def test_only_an_officer_of_the_same_side_says_who_lifted_a_hold(sender, lifter, outcome):
    post = MemoryPost(10)
    mrn = post.trip(post.declare(), "discharged")
    assert post.say("escort.note", sender, mrn, lifting_note(lifter)) == outcome


@pytest.mark.parametrize("officer", [KZ, CN])
def test_the_suspect_of_a_recall_clears_none_of_its_crossings(officer):
    post = MemoryPost(10)
    suspect = colleague(post, officer)
    mrn = post.trip(post.declare(), "discharged")
    post.do("registry.note", officer, suspect, opening_note(suspect, "a bribe", bytes(32)))
    (recall,) = notes_of(load_participant(WorkingSet(post.state), suspect).notes)
    post.do("note", officer, mrn, recalling_note(recall.statement.hex(), mrn))
    (pending,) = post.movement(mrn).timeline.notes
    post.do("registry.note", suspect, suspect, {"kind": "remark", "settles": recall.statement})
    clearance = citing_note(recall.statement.hex(), result="satisfactory", settles=pending.statement)
    assert post.say("escort.note", suspect, mrn, clearance) == "note_concerns_sender"
    assert post.say("escort.note", officer, mrn, clearance) == "accepted"
    assert post.say("escort.note", suspect, mrn, {"kind": "remark", "note": "I was on leave"}) == "accepted"


@pytest.mark.parametrize("cites_recall", [True, False])
def test_the_suspect_of_a_recall_retracts_none_of_its_results(cites_recall):
    post = MemoryPost(10)
    suspect = colleague(post)
    mrn = post.trip(post.declare(), "discharged")
    post.do("registry.note", KZ, suspect, opening_note(suspect, "a bribe", bytes(32)))
    recall = post.last_statement.id.hex()
    post.do("note", KZ, mrn, recalling_note(recall, mrn))
    result = citing_note(recall, result="findings") if cites_recall else FINDINGS
    post.do("note", KZ, mrn, {**result, "settles": post.last_statement.id})
    retraction = {"retracts": post.last_statement.id, **MISTAKE}
    assert post.say("escort.retract_note", suspect, mrn, retraction) == "note_concerns_sender"
    assert post.say("escort.retract_note", KZ, mrn, retraction) == "accepted"


@pytest.mark.parametrize("roles", [["auditor"], ["customs.officer", "customs.system"]])
def test_a_note_stays_an_officers_whatever_roles_its_author_gets(roles):
    post = MemoryPost(10)
    mrn = post.trip(post.declare(), "planned")
    post.do("note", KZ, mrn, {"kind": "inspection", "pending": True, **CITING})
    result = {"kind": "inspection", "result": "satisfactory", "settles": post.last_statement.id}
    post.do("registry.change_roles", KZ_REGISTRAR, KZ, {"roles": roles, "reason": "moved"})
    assert post.say("escort.note", KZ_SYSTEM, mrn, result) == "officer_needed"


def test_a_suspect_may_write_a_note_that_settles_nothing_about_them():
    post = MemoryPost(10)
    mrn = post.trip(post.declare(), "planned")
    post.do("registry.note", CN, KZ, {"kind": "remark", "note": "an inquiry"})
    post.do("note", CN, mrn, {"kind": "reference", "pending": True, "sha256": post.last_statement.id})
    assert post.say("escort.note", KZ, mrn, {"kind": "remark", "note": "seen"}) == "accepted"


@pytest.mark.parametrize(
    ("fields", "is_kept"), [({"kind": "reference", **CITING}, True), ({"kind": "reference"}, False), (CITING, False)]
)
def test_only_a_reference_with_a_hash_is_safe_from_being_pushed_out(fields, is_kept):
    oldest = stored_note(b"oldest", **fields)
    draft = Mock(timeline=SimpleNamespace(notes=(oldest, *(stored_note() for _ in range(MAX_NOTES_KEPT - 2)))))
    change_notes(None, draft, lambda _, notes: (*notes, stored_note(b"newest")))
    assert (oldest in draft.timeline.notes) == is_kept


def test_only_a_note_on_the_record_can_be_retracted():
    post = MemoryPost(10)
    mrn = post.trip(post.declare(), "planned")
    outcome = post.say("escort.retract_note", KZ, mrn, {"retracts": bytes(32), **MISTAKE})
    assert outcome == "movement_note_not_retractable"
