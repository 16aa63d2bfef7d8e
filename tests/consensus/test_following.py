"""What a follower accepts, stores and reports, and when it finds a commit by itself."""

from dataclasses import replace

import pytest

from comity._consensus import (
    Compacted,
    Entry,
    Message,
    MessageRefused,
    MessageType,
    ReadState,
    Snapshot,
    SnapshotMetadata,
    begin_change,
    messages,
)
from comity._consensus.messages import MAX_CONTEXT_BYTES, MAX_INDEX, MAX_TERM
from tests.consensus.member import FOUR, THREE, Member, change_entry, leader_of, learners, receivers
from tests.support.nodes.recovery import recovery

ENTRIES = (Entry(1, 1), Entry(1, 2), Entry(1, 3))
APPEND = Message(MessageType.APPEND, "k1", "c1", 1)


def snapshot_message(index=5, term=1, data=b""):
    return replace(APPEND, type=MessageType.SNAPSHOT, snapshot=Snapshot(SnapshotMetadata(index, term, THREE), data))


# The test lowers the limits on entries and snapshots to 2.
MALFORMED = {
    "for another member": (replace(APPEND, to="k2"), "not_for_us"),
    "a pre-vote beyond the last term": (
        replace(APPEND, type=MessageType.PRE_VOTE_RESPONSE, term=MAX_TERM + 1),
        "bad_term",
    ),
    "a huge index": (replace(APPEND, index=MAX_INDEX + 1), "bad_index"),
    "a huge commit index": (replace(APPEND, commit=MAX_INDEX + 1), "bad_index"),
    "a log of a later term": (replace(APPEND, log_term=2), "bad_log_term"),
    "a huge hint": (replace(APPEND, reject_hint=MAX_INDEX + 1), "bad_log_term"),
    "a long context": (replace(APPEND, context=bytes(MAX_CONTEXT_BYTES + 1)), "bad_context"),
    "a missing snapshot": (replace(APPEND, type=MessageType.SNAPSHOT), "bad_snapshot"),
    "a snapshot in an append": (replace(snapshot_message(), type=MessageType.APPEND), "bad_snapshot"),
    "a snapshot of nothing": (snapshot_message(index=0), "bad_snapshot"),
    "a snapshot of a later term": (snapshot_message(term=2), "bad_snapshot"),
    "a large snapshot": (snapshot_message(data=b"abc"), "bad_snapshot"),
    "entries in a heartbeat": (replace(APPEND, type=MessageType.HEARTBEAT, entries=ENTRIES[:1]), "unexpected_entries"),
    "too many entries": (replace(APPEND, entries=ENTRIES), "too_many_entries"),
    "an entry of no term": (replace(APPEND, entries=(Entry(0, 1),)), "bad_entry_term"),
    "a large entry": (replace(APPEND, entries=(Entry(1, 1, data=b"abc"),)), "entry_too_large"),
}


@pytest.mark.parametrize("case", MALFORMED)
def test_a_malformed_message_is_refused_and_changes_nothing(monkeypatch, case):
    for limit in ("MAX_ENTRIES_PER_MESSAGE", "MAX_ENTRY_BYTES", "MAX_SNAPSHOT_BYTES"):
        monkeypatch.setattr(messages, limit, 2)
    message, code = MALFORMED[case]
    node = Member().node
    with pytest.raises(MessageRefused) as raised:
        node.step(message)
    assert (raised.value.code, node.has_ready()) == (code, False)


def test_entries_that_are_stored_already_are_not_written_again():
    member = Member(entries=ENTRIES[:2])
    member.step(MessageType.APPEND, "c1", entries=ENTRIES)
    assert member.node.ready().entries == ENTRIES[2:]


def test_a_snapshot_taken_during_a_recovery_is_accepted():
    recovering = begin_change(FOUR, recovery(("k1", "k2"), ("k3",)))
    member = Member("k3", FOUR)
    member.hear(MessageType.SNAPSHOT, "c1", snapshot=Snapshot(SnapshotMetadata(5, 1, recovering)))
    assert member.status.membership == recovering


def test_only_the_leader_answers_a_read():
    member = Member()
    member.hear(MessageType.HEARTBEAT, "c1")
    member.node.read_index(b"read")
    member.step(MessageType.READ_INDEX_RESPONSE, "k2", index=1, context=b"read")
    member.step(MessageType.READ_INDEX_RESPONSE, "c1", index=7, context=b"read")
    assert member.node.ready().read_states == (ReadState(7, b"read"),)


def test_an_append_is_examined_only_after_a_matching_entry_from_the_commit_index_on():
    node = Member(entries=ENTRIES, applied=2).node
    assert [index for index in range(5) if node.can_append_after(index, 1)] == [2, 3]
    assert not node.can_append_after(3, 2)


def test_entries_that_are_still_to_come_are_distinguished_from_compacted_ones():
    node = Member(entries=ENTRIES, applied=2).node
    node.compact(2)
    assert node.entries_up_to(3, 3, 1) == ENTRIES[2:]
    assert node.entries_up_to(3, 4, 1) is None
    with pytest.raises(Compacted):
        node.entries_up_to(1, 1, 1)


# --- early commits ---------------------------------------------------------------------------------------------------


def reporting(name="c1", audience=FOUR.members):
    member = Member(name, FOUR, term=2)
    member.node.report_stored_to(audience)
    return member


@pytest.mark.parametrize(
    ("name", "term", "commit", "told"),
    [("c1", 2, 0, ["c2"]), ("c1", 2, 1, []), ("c1", 1, 0, []), ("learner", 2, 0, [])],
    ids=["a new entry", "a committed entry", "an earlier term", "a learner"],
)
def test_only_a_voter_reports_and_only_an_uncommitted_entry_of_the_term(name, term, commit, told):
    sent = reporting(name).hear(MessageType.APPEND, "k1", entries=(Entry(term, 1),), commit=commit)
    assert receivers(sent, MessageType.STORED) == told


def test_a_member_that_has_given_up_its_leader_reports_nothing():
    member = reporting()
    member.step(MessageType.APPEND, "k1", entries=(Entry(2, 1),))
    assert receivers(member.campaign(), MessageType.STORED) == []


def committed_after_reports(member, index):
    for sender in sorted(FOUR.electors - {member.name}):
        member.hear(MessageType.STORED, sender, index=index)
    return member.status.committed_index


def test_reports_commit_an_entry_of_an_earlier_term_only_with_one_of_this_term():
    member = reporting()
    member.hear(MessageType.APPEND, "k1", entries=(Entry(1, 1), Entry(2, 2)))
    assert committed_after_reports(member, 1) == 0
    assert committed_after_reports(member, 2) == 2


def test_reports_commit_nothing_in_a_joint_configuration():
    member = reporting()
    member.hear(MessageType.APPEND, "k1", entries=(change_entry(learners("a", "b")), Entry(2, 2)), commit=1)
    assert committed_after_reports(member, 2) == 1


def test_reports_commit_nothing_at_a_member_that_does_not_use_them():
    member = reporting(audience=())
    member.hear(MessageType.APPEND, "k1", entries=(Entry(2, 1),))
    assert committed_after_reports(member, 1) == 0


def test_a_leader_commits_only_by_acknowledgements():
    leader = leader_of(FOUR)
    leader.node.report_stored_to(FOUR.members)
    leader.propose()
    assert committed_after_reports(leader, 2) == 1
