"""The leader's rules for changes, transfers, heartbeats and snapshots, each shown with a few messages."""

from unittest.mock import patch

import pytest

from comity._consensus import (
    ChangeAction,
    ChangeStep,
    Configuration,
    ConfigurationChange,
    DroppedRead,
    DropReason,
    Membership,
    MessageRefused,
    MessageType,
    Misuse,
    NotReadable,
    ProposalDropped,
    Role,
    leadership,
    reads,
)
from tests.consensus.member import FOUR, TIMEOUT_TICKS, Member, leader_of, learners, receivers, removal
from tests.consensus.thesis_support import lead


def reason_against_a_change(leader):
    with pytest.raises(ProposalDropped) as raised:
        leader.node.propose_change(learners("another"))
    return raised.value.reason


@pytest.mark.parametrize("limit", ["MAX_UNCOMMITTED_ENTRIES", "MAX_INDEX"])
def test_a_proposal_that_can_never_fit_is_a_misuse(monkeypatch, limit):
    leader = leader_of()
    monkeypatch.setattr(leadership, limit, 2)
    with pytest.raises(Misuse):
        leader.node.propose([b"data"] * 3)


# --- membership changes ----------------------------------------------------------------------------------------------


def test_time_alone_does_not_open_a_term():
    leader = Member()
    lead(leader.node, leader.storage, "c1")
    leader.tick(TIMEOUT_TICKS, answering=["c1"])
    assert reason_against_a_change(leader) is DropReason.TERM_NOT_OPEN


def test_a_joint_configuration_is_left_only_once_it_is_committed():
    leader = leader_of()
    leader.node.propose_change(learners("a", "b"))
    leader.tick(TIMEOUT_TICKS, answering=["c1"])
    assert leader.status.membership.outgoing is not None
    leader.acknowledge("c1")
    assert leader.status.membership.outgoing is None


def test_a_transfer_postpones_the_end_of_a_joint_configuration_and_a_failed_one_leaves_the_leader_in_place():
    leader = leader_of()
    index = leader.node.propose_change(learners("a", "b"))
    leader.node.transfer_leadership("k2")
    leader.acknowledge("c1")
    assert leader.status.last_index == index
    assert reason_against_a_change(leader) is DropReason.LEADERSHIP_TRANSFER
    leader.tick(TIMEOUT_TICKS, answering=["c1"])
    assert (leader.status.role, leader.status.membership.outgoing) == (Role.LEADER, None)


def test_a_passive_leader_leaves_a_joint_configuration_unfinished():
    leader = leader_of()
    index = leader.node.propose_change(learners("a", "b"))
    leader.propose()
    leader.node.set_passive()
    leader.hear(MessageType.APPEND_RESPONSE, "c1", index=index)
    assert leader.status.membership_index == leader.status.committed_index == index
    leader.node.set_passive(False)
    assert reason_against_a_change(leader) is DropReason.CHANGE_PENDING


def test_a_member_that_votes_already_need_not_catch_up_to_change_its_role():
    leader = leader_of()
    leader.node.report_unreachable("k2")
    leader.node.propose_change(ConfigurationChange((ChangeStep(ChangeAction.ADD_WITNESS, "k2"),)))
    assert leader.status.membership.incoming.witnesses == {"k2"}


def test_a_learner_with_the_whole_log_has_caught_up_only_while_it_answers():
    silent = leader_of()
    unreachable = leader_of()
    assert silent.status.followers["learner"].caught_up
    silent.tick(TIMEOUT_TICKS + 1, answering=["c1"])
    unreachable.node.report_unreachable("learner")
    assert not silent.status.followers["learner"].caught_up
    assert not unreachable.status.followers["learner"].caught_up


def test_only_a_learner_may_lag_by_less_than_a_time_out_and_have_caught_up():
    leader = leader_of()
    leader.tick()
    leader.propose()
    assert [name for name, each in leader.status.followers.items() if each.caught_up] == ["learner"]
    leader.tick(TIMEOUT_TICKS, answering=["c1", "learner"])
    assert not leader.status.followers["learner"].caught_up


def test_after_a_failed_read_a_removed_member_may_be_the_one_to_complete_its_removal():
    leader = leader_of(max_tail_bytes=1)
    leader.node.propose_change(removal("k2"))
    leader.work()
    with patch.object(leader.storage, "term", side_effect=NotReadable), pytest.raises(NotReadable):
        leader.acknowledge("c1")
    leader.acknowledge("k2")
    assert "k2" not in leader.status.followers


def test_a_refused_vote_does_not_count_towards_the_first_quorum_check():
    leader = Member("k1", Membership(Configuration({**FOUR.incoming.voters, "k3": "kz"})))
    leader.campaign()
    for voter in ("c1", "c2"):
        leader.hear(MessageType.PRE_VOTE_RESPONSE, voter, 2)
    for voter in ("k2", "c1", "c2"):
        leader.hear(MessageType.VOTE_RESPONSE, voter, reject=voter == "k2")
    leader.acknowledge("c1", "c2")
    leader.node.propose_change(removal("c2"))
    leader.tick(TIMEOUT_TICKS, answering=["c1"])
    assert leader.status.role is Role.FOLLOWER


# --- transfers -------------------------------------------------------------------------------------------------------


def test_a_transfer_to_the_leader_or_a_repeated_one_does_nothing():
    leader = leader_of()
    for name in ("k1", "k2", "k2"):
        leader.node.transfer_leadership(name)
    assert receivers(leader.work(), MessageType.TIMEOUT_NOW) == ["k2"]


def test_a_transfer_outlasts_the_commit_of_a_change():
    leader = leader_of()
    leader.node.propose_change(learners("a"))
    leader.node.transfer_leadership("k2")
    leader.acknowledge("c1")
    assert (leader.status.change_pending, leader.status.transferee) == (False, "k2")


def test_a_removed_leader_hands_over_only_once():
    leader = leader_of()
    leader.node.propose_change(removal("k1"))
    leader.node.transfer_leadership("k2")
    assert len(receivers(leader.acknowledge("c1", "k2"), MessageType.TIMEOUT_NOW)) == 1


def test_a_passive_leader_leads_until_a_voter_has_its_whole_log():
    leader = leader_of()
    leader.propose()
    leader.node.set_passive()
    leader.tick(TIMEOUT_TICKS, answering=["c1"])
    assert receivers(leader.acknowledge("learner", "c1"), MessageType.TIMEOUT_NOW) == ["c1"]


# --- heartbeats and reads --------------------------------------------------------------------------------------------


def test_an_append_replaces_a_heartbeat_unless_it_is_a_probe_or_waits_behind_another():
    leader = leader_of(heartbeat_ticks=2)
    leader.propose()
    leader.acknowledge("c1", "k2")
    leader.tick()
    leader.node.report_unreachable("k2")
    leader.propose()
    assert receivers(leader.tick(), MessageType.HEARTBEAT) == ["k2", "learner"]


def test_the_lost_heartbeats_of_a_read_are_repeated_although_appends_flow():
    leader = leader_of(heartbeat_ticks=2)
    leader.node.read_index(b"read")
    lost = leader.work()
    leader.tick()
    leader.propose()
    assert leader.tick() == lost != []


def test_a_read_is_dropped_at_once_while_expired_ones_fill_the_leaders_queue(monkeypatch):
    monkeypatch.setattr(reads, "MAX_WAITING_READS", 1)
    leader = leader_of(heartbeat_ticks=3)
    leader.node.read_index(b"first")
    leader.tick(reads.READ_TIMEOUT_ROUNDS * TIMEOUT_TICKS, answering=["c1"])
    leader.node.read_index(b"second")
    assert leader.node.ready().dropped_reads == (DroppedRead(b"second", DropReason.TOO_MANY_READS),)


def test_a_shortened_context_confirms_no_read():
    leader = leader_of()
    leader.node.read_index(b"read")
    context = leader.work()[0].context
    with pytest.raises(MessageRefused) as raised:
        leader.hear(MessageType.HEARTBEAT_RESPONSE, "c1", context=context[1:])
    assert raised.value.code == "answers_unasked"


def test_a_heartbeat_response_does_not_widen_a_full_window():
    leader = leader_of(max_inflight_messages=1)
    leader.propose()
    leader.propose()
    assert [each.entries for each in leader.hear(MessageType.HEARTBEAT_RESPONSE, "c1")] == [()]


def test_a_follower_that_returns_is_probed_although_it_lacks_nothing():
    leader = leader_of()
    leader.node.report_unreachable("c1")
    assert receivers(leader.hear(MessageType.HEARTBEAT_RESPONSE, "c1"), MessageType.APPEND) == ["c1"]


# --- snapshots -------------------------------------------------------------------------------------------------------


def test_entries_are_kept_for_a_follower_that_is_being_sent_them():
    leader = leader_of()
    leader.propose()
    leader.acknowledge("c1", "learner")
    assert leader.node.compact(2) == 1


@pytest.mark.parametrize(("is_delivered", "following"), [(True, MessageType.APPEND), (False, MessageType.SNAPSHOT)])
def test_a_snapshot_goes_only_to_a_follower_that_answers_and_is_repeated_if_it_is_lost(is_delivered, following):
    leader = leader_of()
    leader.propose()
    leader.acknowledge("c1", "learner")
    leader.tick(TIMEOUT_TICKS, answering=["c1"])
    leader.node.report_unreachable("k2")
    leader.storage.create_snapshot(leader.node.compact(2), b"state")
    assert receivers(leader.propose(), MessageType.SNAPSHOT) == []
    assert receivers(leader.hear(MessageType.HEARTBEAT_RESPONSE, "k2"), MessageType.SNAPSHOT) == ["k2"]
    leader.node.report_snapshot("k2", is_delivered)
    assert [each.type for each in leader.hear(MessageType.HEARTBEAT_RESPONSE, "k2")] == [following]


def test_reports_about_a_stranger_or_about_a_snapshot_that_is_not_in_flight_change_nothing():
    leader = leader_of()
    before = leader.status
    leader.node.report_unreachable("stranger")
    leader.node.report_snapshot("stranger", True)
    leader.node.report_snapshot("c1", False)
    assert leader.status == before


@pytest.mark.parametrize(("index", "is_resumed"), [(1, False), (2, True)])
def test_an_outdated_acknowledgement_does_not_end_the_probing_of_a_follower(index, is_resumed):
    leader = leader_of()
    leader.propose()
    leader.acknowledge("c1")
    leader.node.report_unreachable("c1")
    leader.propose()
    leader.hear(MessageType.APPEND_RESPONSE, "c1", index=index)
    assert ("c1" in receivers(leader.propose(), MessageType.APPEND)) is is_resumed
