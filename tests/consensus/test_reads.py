"""Reads through `RawNode`: each is answered or dropped exactly once, even if messages are lost or duplicated."""

import pytest

from comity._consensus import (
    ChangeAction,
    ChangeStep,
    Config,
    Configuration,
    ConfigurationChange,
    DropReason,
    HardState,
    Membership,
    Message,
    MessageRefused,
    MessageType,
    Misuse,
    ProposalDropped,
    RawNode,
    ReadState,
)
from comity._consensus.messages import MAX_CONTEXT_BYTES
from comity._consensus.reads import MAX_WAITING_READS
from comity._consensus.storage import MemoryStorage
from tests.support.harnesses.raft_group import RaftGroup

FOUR = Membership(Configuration({"k1": "kz", "k2": "kz", "c1": "cn", "c2": "cn"}, learners=frozenset({"l1"})))


def rounds(group: RaftGroup) -> set[bytes]:
    return {message.context for message in group.sent if message.type is MessageType.HEARTBEAT and message.context}


def test_a_read_on_any_node_returns_the_commit_index() -> None:
    group = RaftGroup(FOUR).elect("k1")
    group.propose("k1", b"lodge")
    for name in group.nodes:
        group.nodes[name].read_index(b"read")
    group.settle()
    assert all(group.reads[name] == [ReadState(2, b"read")] for name in group.nodes)


def test_reads_that_arrive_together_share_a_round() -> None:
    group = RaftGroup(FOUR).elect("k1")
    for number in range(100):
        group.nodes["k1"].read_index(b"%d" % number)
    group.settle()
    assert len(group.reads["k1"]) == 100
    # The first has one of its own, for it does not wait; the others came while that was on its way.
    assert len(rounds(group)) == 2


def test_a_lone_voter_confirms_itself() -> None:
    group = RaftGroup(Membership(Configuration({"k1": "kz"}))).elect("k1")
    group.nodes["k1"].read_index(b"read")
    group.settle()
    assert group.reads["k1"] == [ReadState(1, b"read")]


def test_a_learner_confirms_nothing() -> None:
    group = RaftGroup(FOUR).elect("k1")
    group.cut("k1", "k2", "l1")
    group.nodes["k1"].read_index(b"read")
    group.settle()
    assert group.reads["k1"] == []


def test_both_halves_of_a_joint_configuration_must_confirm_a_read() -> None:
    group = RaftGroup(FOUR).elect("k1")
    group.tick("k1", 2)
    # Old: k1 k2 c1 c2, new: k1 c1 c2 l1.
    group.cut("k1", "k2", "c1")
    steps = (ChangeStep(ChangeAction.ADD_VOTER, "l1", "kz"), ChangeStep(ChangeAction.REMOVE, "k2"))
    group.nodes["k1"].propose_change(ConfigurationChange(steps))
    group.nodes["k1"].read_index(b"read")
    group.settle()
    assert group.reads["k1"] == []
    group.cut("k2")
    group.tick("k1", 1)
    assert [state.context for state in group.reads["k1"]] == [b"read"]


def test_the_new_half_of_a_joint_configuration_alone_confirms_no_read() -> None:
    group = RaftGroup(FOUR).elect("k1")
    group.tick("k1", 2)
    group.cut("k1", "l1", "c1")
    steps = (ChangeStep(ChangeAction.ADD_VOTER, "l1", "kz"), ChangeStep(ChangeAction.REMOVE, "k2"))
    group.nodes["k1"].propose_change(ConfigurationChange(steps))
    group.nodes["k1"].read_index(b"read")
    group.settle()
    assert group.reads["k1"] == []


def test_a_lost_heartbeat_is_resent() -> None:
    group = RaftGroup(FOUR).elect("k1")
    group.cut("k1")
    group.nodes["k1"].read_index(b"read")
    group.settle()
    group.heal()
    group.tick("k1", 1)
    assert group.reads["k1"] == [ReadState(1, b"read")]


def test_a_read_whose_request_or_response_is_lost_times_out() -> None:
    group = RaftGroup(FOUR).elect("k1")
    group.nodes["l1"].read_index(b"read")
    group.work("l1")
    for _ in range(20):
        group.nodes["l1"].tick()
    group.work("l1")
    assert [(dropped.context, dropped.reason) for dropped in group.dropped["l1"]] == [(b"read", DropReason.NO_ANSWER)]
    # The answer comes after all: nobody waits for it.
    group.deliver([Message(MessageType.READ_INDEX_RESPONSE, "l1", "k1", 1, index=1, context=b"read")])
    group.work("l1")
    assert group.reads["l1"] == []


def test_a_read_response_counts_once_and_only_from_the_leader() -> None:
    group = RaftGroup(FOUR).elect("k1")
    node = group.nodes["l1"]
    node.read_index(b"read")
    for sender in ("c1", "k1", "k1"):
        node.step(Message(MessageType.READ_INDEX_RESPONSE, "l1", sender, 1, index=1, context=b"read"))
        group.work("l1")
    assert group.reads["l1"] == [ReadState(1, b"read")]


def test_a_follower_rejects_a_forwarded_read() -> None:
    group = RaftGroup(FOUR).elect("k1")
    group.nodes["c1"].step(Message(MessageType.READ_INDEX, "c1", "l1", 1, context=b"read"))
    (answer,) = group.work("c1")
    assert (answer.type, answer.reject, answer.context) == (MessageType.READ_INDEX_RESPONSE, True, b"read")
    group.nodes["l1"].read_index(b"read")
    group.nodes["l1"].step(Message(MessageType.READ_INDEX_RESPONSE, "l1", "k1", 1, reject=True, context=b"read"))
    group.work("l1")
    assert [dropped.reason for dropped in group.dropped["l1"]] == [DropReason.LEADER_CHANGED]


def test_a_response_to_a_heartbeat_that_was_never_sent_is_refused() -> None:
    group = RaftGroup(FOUR).elect("k1")
    for context in ((1).to_bytes(8, "big"), b"short"):
        with pytest.raises(MessageRefused) as refused:
            group.nodes["k1"].step(Message(MessageType.HEARTBEAT_RESPONSE, "k1", "c1", 1, context=context))
        assert refused.value.code == "answers_unasked"


def test_a_read_without_a_context_is_refused() -> None:
    group = RaftGroup(FOUR).elect("k1")
    with pytest.raises(MessageRefused, match="bad_context"):
        group.nodes["k1"].step(Message(MessageType.READ_INDEX, "k1", "c1", 1))
    for context in (b"", b"x" * (MAX_CONTEXT_BYTES + 1)):
        with pytest.raises(Misuse, match="wrong length"):
            group.nodes["k1"].read_index(context)


def test_a_context_cannot_be_reused_while_its_read_is_pending() -> None:
    group = RaftGroup(FOUR).elect("k1")
    group.nodes["l1"].read_index(b"read")
    with pytest.raises(Misuse, match="in use"):
        group.nodes["l1"].read_index(b"read")
    group.settle()
    group.nodes["l1"].read_index(b"read")


def test_a_read_without_a_leader_is_dropped() -> None:
    node = RawNode(Config("k1", 1), MemoryStorage(FOUR))
    with pytest.raises(ProposalDropped) as dropped:
        node.read_index(b"read")
    assert dropped.value.reason is DropReason.NO_LEADER


def test_pending_reads_are_limited_locally_and_at_the_leader() -> None:
    group = RaftGroup(FOUR).elect("k1")
    group.cut("k1", "l1")
    for number in range(MAX_WAITING_READS):
        group.nodes["l1"].read_index(b"%d" % number)
    with pytest.raises(ProposalDropped) as dropped:
        group.nodes["l1"].read_index(b"one more")
    assert dropped.value.reason is DropReason.TOO_MANY_READS


def test_one_member_cannot_use_up_the_read_quota_of_others() -> None:
    group = RaftGroup(FOUR).elect("k1")
    leader = group.nodes["k1"]
    for number in range(MAX_WAITING_READS + 10):
        leader.step(Message(MessageType.READ_INDEX, "k1", "l1", 1, context=b"%d" % number))
    leader.read_index(b"own")
    group.nodes["c1"].read_index(b"of c1")
    group.settle()
    assert [answered.context for answered in group.reads["k1"]] == [b"own"]
    assert [answered.context for answered in group.reads["c1"]] == [b"of c1"]
    answers = [message for message in group.sent if message.type is MessageType.READ_INDEX_RESPONSE]
    assert sum(message.to == "l1" for message in answers) == MAX_WAITING_READS


def test_expired_reads_free_their_quota() -> None:
    group = RaftGroup(FOUR).elect("k1")
    group.cut("k1", "k2", "c1", "c2", "l1")
    for number in range(MAX_WAITING_READS):
        group.nodes["k1"].read_index(b"%d" % number)
    group.work("k1")
    # Those who asked have given up by then, and there is room again.
    group.heal()
    for _ in range(25):
        group.tick("k1", 1)
    group.nodes["k1"].read_index(b"again")
    group.settle()
    assert group.reads["k1"][-1].context == b"again"


def test_a_read_request_in_an_unpersisted_term_is_safe_across_a_crash() -> None:
    """Its disk is full: the question leaves, the term does not stay. After the crash it still votes once a term."""
    storage = MemoryStorage(FOUR)
    storage.set_hard_state(HardState(3, "k2"))
    node = RawNode(Config("k1", 1), storage)
    node.step(Message(MessageType.HEARTBEAT, "k1", "c1", 7))
    node.read_index(b"asked")
    node.step(Message(MessageType.VOTE, "k1", "k2", 8, log_term=0))
    ready = node.ready()
    assert ready.hard_state is not None
    assert ready.must_sync
    assert [message.type for message in ready.messages] == [MessageType.READ_INDEX]
    # Nothing of it is written, so what waits for the disk is never sent.
    votes: dict[int, set[str]] = {3: {"k2"}}
    for _ in range(2):
        node = RawNode(Config("k1", 1), storage)
        for term in range(3, 10):
            for candidate in ("k2", "c1", "k2"):
                node.step(Message(MessageType.VOTE, "k1", candidate, term))
                while node.has_ready():
                    ready = node.ready()
                    if ready.hard_state is not None:
                        storage.set_hard_state(ready.hard_state)
                    for message in ready.messages_after_persist:
                        if message.type is MessageType.VOTE_RESPONSE and not message.reject:
                            votes.setdefault(message.term, set()).add(message.to)
                    node.advance(ready)
    assert votes == {term: {"k2"} for term in range(3, 10)}
