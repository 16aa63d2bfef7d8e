"""The Raft core on a disk that is temporarily unreadable or hangs, which the thesis does not cover."""

from comity._consensus import Entry, Message, MessageType, NotReadable, Role
from tests.consensus.thesis_support import TRIO, lead, node_of
from tests.support.harnesses.raft_group import work


def test_a_leader_with_an_unreadable_log_continues_and_sends_the_missing_entries_later() -> None:
    # After a start nothing of the log is in memory.
    leader, storage = node_of("k1", TRIO, (1, 1))
    term = lead(leader, storage, "k2", "c1")
    read = storage.entries

    def no_descriptor(low: int, high: int, max_bytes: int) -> list[Entry]:
        raise NotReadable("no file descriptor is left")

    storage.entries = no_descriptor  # type: ignore[method-assign, assignment]
    lacks_all = Message(MessageType.APPEND_RESPONSE, "k1", "c1", term, index=2, reject=True, reject_hint=0)
    leader.step(lacks_all)
    leader.propose(b"new")
    assert leader.status().role is Role.LEADER
    storage.entries = read  # type: ignore[method-assign]
    work(leader, storage)
    leader.step(Message(MessageType.HEARTBEAT_RESPONSE, "k1", "c1", term))
    sent = [m for m in work(leader, storage) if (m.type, m.to) == (MessageType.APPEND, "c1")]
    assert [entry.index for message in sent for entry in message.entries] == [1, 2, 3, 4]


def test_a_follower_whose_disk_hangs_queues_only_one_heartbeat_response() -> None:
    follower, storage = node_of("k2", TRIO)
    follower.step(Message(MessageType.APPEND, "k2", "k1", 1, entries=(Entry(1, 1, data=b"x"),)))
    written = follower.ready()
    for round_ in range(1, 1000):
        follower.step(Message(MessageType.HEARTBEAT, "k2", "k1", 1, context=round_.to_bytes(8, "big")))
    storage.append(written.entries)
    storage.set_hard_state(written.hard_state)
    follower.advance(written)
    answers = [m for m in work(follower, storage) if m.type is MessageType.HEARTBEAT_RESPONSE]
    assert [int.from_bytes(answer.context, "big") for answer in answers] == [999]
