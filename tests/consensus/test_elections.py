"""Who campaigns, who gets a vote, and which votes count, also during a recovery."""

import pytest

from comity._consensus import (
    ChangeAction,
    ChangeRefused,
    ChangeStep,
    Configuration,
    ConfigurationChange,
    Entry,
    Membership,
    MessageType,
    Role,
    Snapshot,
    SnapshotMetadata,
    VoteResult,
    begin_change,
)
from comity._consensus.messages import MAX_TERM
from tests.consensus.member import FOUR, THREE, TIMEOUT_TICKS, Member, change_entry, leader_of, learners, removal
from tests.support.nodes.recovery import recovery

RECOVERY = recovery(("k1", "k2"), ("k3",))


# --- campaigning -----------------------------------------------------------------------------------------------------


def test_a_leader_and_a_member_in_the_last_term_do_not_campaign():
    assert leader_of().campaign() == []
    assert Member(term=MAX_TERM).campaign() == []


def test_a_member_campaigns_only_once_its_snapshot_is_written():
    member = Member()
    member.step(MessageType.SNAPSHOT, "c1", snapshot=Snapshot(SnapshotMetadata(5, 1, THREE)))
    member.campaign()
    assert member.status.role is Role.FOLLOWER
    assert member.campaign()


@pytest.mark.parametrize(
    ("name", "change", "campaigns"),
    [("k1", removal("k1"), True), ("learner", removal("k1"), False), ("k1", RECOVERY, False)],
    ids=["a removed voter", "a learner", "a lost voter"],
)
def test_during_a_change_a_former_voter_may_campaign_unless_it_is_lost(name, change, campaigns):
    assert bool(Member(name, FOUR, [change_entry(change)]).campaign()) == campaigns


def passive_and_needed():
    """Return a passive member that has refused a candidate with a shorter log."""
    member = Member(entries=[Entry(1, 1)])
    member.node.set_passive()
    member.hear(MessageType.PRE_VOTE, "c1", 2)
    return member


def test_a_passive_member_stays_out_of_elections_again_once_it_has_had_a_leader():
    member = passive_and_needed()
    member.hear(MessageType.HEARTBEAT, "k2")
    assert member.tick(2 * TIMEOUT_TICKS) == []


@pytest.mark.parametrize("passive", [True, False])
def test_the_campaign_of_a_passive_member_goes_on_whether_or_not_it_stays_passive(passive):
    member = passive_and_needed()
    member.tick(2 * TIMEOUT_TICKS)
    member.node.set_passive(passive)
    assert member.status.role is Role.PRE_CANDIDATE


# --- voting and counting ---------------------------------------------------------------------------------------------


@pytest.mark.parametrize("term", [1, 2], ids=["an earlier term", "a term with a leader"])
@pytest.mark.parametrize("kind", ["VOTE", "PRE_VOTE"])
def test_a_request_for_a_term_that_is_decided_is_refused_with_our_term(kind, term):
    member = Member(term=2)
    member.hear(MessageType.HEARTBEAT, "k2")
    (answer,) = member.hear(MessageType[kind], "c1", term)
    assert (answer.type, answer.term, answer.reject) == (MessageType[f"{kind}_RESPONSE"], 2, True)


def test_a_pre_vote_is_not_counted_as_a_vote():
    member = Member()
    member.campaign()
    member.hear(MessageType.PRE_VOTE_RESPONSE, "c1", 2)
    member.hear(MessageType.PRE_VOTE_RESPONSE, "c1", 3)
    assert member.status.role is Role.CANDIDATE


def test_our_stored_vote_of_an_earlier_term_does_not_count():
    member = Member()
    member.campaign()
    member.step(MessageType.PRE_VOTE_RESPONSE, "c1", 2)
    slow_write = member.node.ready()
    member.node.campaign()
    member.step(MessageType.PRE_VOTE_RESPONSE, "c1", 3)
    member.step(MessageType.VOTE_RESPONSE, "c1", 3)
    assert not member.node.has_ready()
    member.node.advance(slow_write)
    assert member.status.role is Role.CANDIDATE
    member.work()
    assert member.status.role is Role.LEADER


def test_either_half_of_a_joint_configuration_can_lose_an_election_or_lack_an_authority():
    old = Configuration({"k1": "kz", "c1": "cn"})
    new = Configuration({"k1": "kz", "c2": "cn"})
    for joint in (Membership(new, old), Membership(old, new)):
        assert joint.vote_result({"c1": False}) is VoteResult.LOST
        assert joint.missing_authorities({"k1", "c1"}) == ("cn",)


# --- recoveries ------------------------------------------------------------------------------------------------------


def test_a_recovery_needs_every_survivor_and_not_just_most():
    recovering = begin_change(Membership(Configuration({**FOUR.incoming.voters, "c3": "cn"})), RECOVERY)
    most = ("k3", "c1", "c2")
    assert recovering.vote_result(dict.fromkeys(most, True)) is VoteResult.PENDING
    assert recovering.committed_index(dict.fromkeys(most, 5)) == 0
    assert recovering.committed_index(dict.fromkeys((*most, "c3"), 5)) == 5


def test_a_recovery_does_not_interrupt_another():
    with pytest.raises(ChangeRefused) as raised:
        begin_change(begin_change(FOUR, RECOVERY), recovery(("c1", "c2"), ("c3",), "cn"))
    assert raised.value.code == "already_joint"


def test_a_recovery_that_keeps_all_members_is_malformed():
    with pytest.raises(ChangeRefused) as raised:
        begin_change(FOUR, ConfigurationChange((ChangeStep(ChangeAction.KEEP, "members"),), recovery=True))
    assert raised.value.code == "malformed"


@pytest.mark.parametrize(
    ("name", "entries", "before", "campaigns"),
    [
        ("c1", [], None, True),
        ("learner", [], None, False),
        ("c1", [], begin_change(FOUR, learners("new")), False),
        ("c1", [change_entry(removal("c2"))], None, False),
    ],
    ids=["a survivor", "a learner", "it lacks a change", "the removal of a survivor is uncommitted"],
)
def test_only_a_voter_that_knows_every_survivor_campaigns_for_a_recovery(name, entries, before, campaigns):
    member = Member(name, FOUR, entries)
    member.node.recover(RECOVERY, before)
    assert bool(member.campaign()) == campaigns


def test_the_refusal_of_one_survivor_ends_the_campaign_for_a_recovery():
    member = Member("c1", FOUR)
    member.node.recover(RECOVERY)
    member.campaign()
    member.hear(MessageType.PRE_VOTE_RESPONSE, "c2", reject=True)
    assert member.status.role is Role.FOLLOWER


@pytest.mark.parametrize(
    ("first", "terms_later"), [(Entry(1, 1), 1), (change_entry(RECOVERY), 0)], ids=["pending", "appended"]
)
def test_clearing_a_recovery_starts_the_next_term_unless_it_is_in_the_log(first, terms_later):
    member = Member("c1", FOUR)
    member.node.recover(RECOVERY)
    term = member.status.term
    member.hear(MessageType.APPEND, "c2", entries=(first, Entry(term, 2)))
    member.node.recover(None)
    assert member.status.term == term + terms_later
