"""What the roster says about positions in the Raft log, and which stored or reported changes it keeps."""

from unittest.mock import Mock

import pytest

from comity._consensus import ConfigurationChange, Entry, Membership, MessageRefused
from comity._ledger import cbor
from comity._ledger.errors import LedgerError, UnknownDurableState
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.membership import Step, StepAction, appoint_step
from comity._nodes.validator.membership import roster as tracking
from comity._nodes.validator.membership.roster import Roster, configuration_of
from tests.nodes.validator.membership.roster_support import Log, after, append_change, make_joint

LOG = Log()
FOUNDERS = Membership(configuration_of(LOG.register))
DEMOTIONS = [Step(StepAction.DEMOTE, name) for name in ("kz-kgd-2", "cn-gacc-2")]
FIRST = LOG.change(LOG.add())
SECOND = LOG.change(LOG.add("kz-kgd-4", 2), on=after(LOG, FIRST))
NOTES = [FIRST.authorisation, SECOND.authorisation]
END_OF_JOINT = ConfigurationChange(())


@pytest.fixture
def store():
    return MemoryStore()


@pytest.fixture
def roster(store):
    return Roster(LOG.genesis, store)


@pytest.fixture
def changed(roster):
    """A roster with two committed changes, at the indexes 5 and 9."""
    roster.appended([LOG.entry(5, FIRST), LOG.entry(9, SECOND)])
    roster.record(9)
    return roster


@pytest.mark.parametrize(("number", "damage"), [(2, {}), (1, {"index": "5"}), (1, {"note": "text"})])
def test_a_stored_change_must_have_its_number_and_shape(store, number, damage):
    store.write({Roster._key(number): cbor.encode({"index": 5, "note": NOTES[0]} | damage)})
    with pytest.raises(UnknownDurableState, match="missing or has a wrong shape"):
        Roster(LOG.genesis, store)


def test_a_newcomer_may_propose_only_after_the_entry_that_admits_it(changed):
    assert not changed.was_member("kz-kgd-3", 5)
    assert changed.was_member("kz-kgd-3", 6)


def test_the_founders_are_the_members_until_a_change_is_known(roster):
    make_joint(roster)
    assert roster.members() == LOG.register.members
    assert roster.voters() == LOG.register.members
    assert roster.at(-1) == LOG.register
    assert not roster.appended([])
    assert not roster.appended([Entry(1, 1)])


def test_the_notes_for_a_peer_are_limited_in_size(changed, monkeypatch):
    monkeypatch.setattr(tracking, "MAX_NOTES_BYTES", len(NOTES[0]))
    assert changed.notes(0) == NOTES[:1]


def test_a_change_is_settled_once_it_is_committed_executed_and_not_joint(roster):
    roster.appended([LOG.entry(5, FIRST)])
    assert not roster.is_settled(5)
    assert not roster.recovering
    roster.record(5)
    assert not roster.is_settled(4)
    assert roster.is_settled(5)
    make_joint(roster)
    assert not roster.is_settled(5)


def test_the_end_of_a_compacted_change_is_only_bounded_by_the_next(changed, store):
    assert changed.completed_at(1) == (5, True)
    assert Roster(LOG.genesis, store).completed_at(1) == (9, False)


def test_a_joint_change_is_complete_at_the_entry_that_ends_it(roster):
    append_change(LOG, roster, 5, *DEMOTIONS)
    assert roster.completed_at(1) == (None, False)
    roster.appended([LOG.entry(7, END_OF_JOINT)])
    assert roster.completed_at(1) == (7, True)


def test_a_snapshot_commits_only_the_changes_that_it_contains(roster):
    roster.learn(NOTES)
    roster.anchor(7, 1)
    roster.anchor(3, 0)
    assert roster.committed.number == 1
    assert roster.newest_number == 2


def test_the_stored_changes_must_include_each_of_the_raft_log(changed):
    changed.replay(1, FOUNDERS, [LOG.entry(5, FIRST), LOG.entry(7, END_OF_JOINT), LOG.entry(9, SECOND)])
    with pytest.raises(UnknownDurableState, match="the records have none"):
        changed.replay(1, FOUNDERS, [LOG.entry(4, FIRST)])


def test_committed_changes_are_neither_verified_again_nor_truncated(changed):
    changed.offered(4, [LOG.entry(5, SECOND)])
    changed.appended([LOG.entry(5, FIRST)])
    assert changed.register.number == 2


def test_a_change_is_authorised_only_for_the_membership_that_it_names(roster):
    with pytest.raises(MessageRefused, match="never in force"):
        roster.authorise(SECOND, FOUNDERS)
    with pytest.raises(MessageRefused, match="another membership"):
        roster.authorise(FIRST, Membership(configuration_of(after(LOG, FIRST))))


def recovery(on):
    gone = [Step(StepAction.LOST, name) for name in on.members if name.startswith("kz")]
    return LOG.change(*gone, appoint_step(LOG.add("kz-kgd-9", 9)), on=on)


def test_only_a_recovery_may_interrupt_a_joint_change(roster):
    joint = Membership(FOUNDERS.incoming, FOUNDERS.incoming)
    roster.authorise(recovery(LOG.register), joint)
    with pytest.raises(MessageRefused, match="another membership"):
        roster.authorise(FIRST, joint)


def test_a_recovery_after_an_unknown_change_is_refused(roster):
    with pytest.raises(LedgerError):
        roster.learn_recovery(recovery(after(LOG, FIRST)).authorisation)


@pytest.mark.parametrize(("committed", "newest"), [(FIRST, 2), (LOG.change(DEMOTIONS[0]), 1)])
def test_later_hints_outlive_a_commit_only_if_they_follow_it(roster, store, committed, newest):
    roster.learn(NOTES)
    roster.appended([LOG.entry(5, committed)])
    roster.record(5)
    assert roster.newest_number == newest
    assert Roster(LOG.genesis, store).newest_number == newest


def test_an_empty_message_does_not_withdraw_what_a_peer_has_reported(roster):
    removal = LOG.change(Step(StepAction.REMOVE, "kz-kgd-2")).authorisation
    roster.learn([removal], "kz-kgd-1")
    roster.learn([], "kz-kgd-1")
    roster.learn([removal], "cn-gacc-1")
    assert roster.removed("kz-kgd-2") == 1


def test_a_repeated_message_costs_no_verification(roster):
    roster.learn(NOTES, "kz-kgd-1")
    roster._verify = Mock(wraps=roster._verify)
    roster.learn(NOTES, "kz-kgd-1")
    roster._verify.assert_not_called()


def test_a_stranger_cannot_speak_as_a_member_of_another_party(roster):
    assert not roster.learn(NOTES, "kz-kgd-3", stranger_of="cn-gacc")
    assert roster.learn(NOTES, "kz-kgd-3", stranger_of="kz-kgd")
