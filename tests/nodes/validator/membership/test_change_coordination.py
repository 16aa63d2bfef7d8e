"""How a membership change reaches the leader and takes effect. The roster is real, and the peers are scripted."""

import asyncio
from dataclasses import replace
from hashlib import sha256
from types import SimpleNamespace
from unittest.mock import ANY, AsyncMock, Mock

import pytest

from comity._consensus import Membership
from comity._ledger.store.interface import MemoryStore, StoreUnavailable
from comity._ledger.tlog.membership import Step, StepAction, add_step, appoint_step, ca_credential
from comity._nodes.proto.peer_pb2 import Envelope
from comity._nodes.validator.membership import changes as coordination
from comity._nodes.validator.membership.changes import ChangeState, MembershipCoordinator
from comity._nodes.validator.membership.roster import Roster, configuration_of
from tests.nodes.validator.membership.roster_support import Log, after, append_change, make_joint
from tests.support.waiting import PATIENCE_S

LOG = Log()
LEADER = "cn-gacc-1"
DEMOTE = Step(StepAction.DEMOTE, "cn-gacc-2")
NOTE = LOG.change(DEMOTE).authorisation
RECOVERY = [Step(StepAction.LOST, "kz-kgd-1"), Step(StepAction.LOST, "kz-kgd-2"), appoint_step(LOG.add())]


@pytest.fixture
def node():
    """What the coordinator of the follower cn-gacc-2 depends on."""
    node = Mock(reachable=set, missing_authorities=tuple, lacks_entries=bool, ledger_size=lambda: 7)
    node.name = "cn-gacc-2"
    node.ordering = Mock(leading=False, leader=LEADER)
    node.view = Mock(of_authorities=dict, peers=list, removed=lambda: None, in_words=str)
    return node


@pytest.fixture
def roster():
    return Roster(LOG.genesis, MemoryStore())


@pytest.fixture
def changes(node, roster, monkeypatch):
    monkeypatch.setattr(coordination, "COMMIT_TIMEOUT_S", 0)
    monkeypatch.setattr(coordination, "ANSWER_TIMEOUT_S", 0)
    signers = Mock(pending=[DEMOTE])
    return MembershipCoordinator(
        node, roster, node.view, on_removed=node.removed, signers=signers, lacks_history=AsyncMock(return_value=False)
    )


@pytest.fixture
def timers(monkeypatch):
    loop = Mock()
    monkeypatch.setattr(coordination, "asyncio", Mock(get_running_loop=lambda: loop))
    return loop.call_later


def test_a_removed_validator_is_stopped_once(changes, node, timers):
    changes.take_effect()
    node.view.removed = lambda: "removed"
    changes.take_effect()
    changes.take_effect()
    timers.assert_called_once_with(ANY, node.removed, "removed")


def test_a_peer_that_leaves_returns_and_leaves_has_one_connection_and_one_timer(changes, node, timers):
    peer = SimpleNamespace(name=LEADER)
    for wanted, timer_count in [([peer], 0), ([peer], 0), ([], 1), ([peer], 1), ([], 1)]:
        node.view.peers = wanted.copy
        changes.take_effect()
        node.transport.set_peers.assert_called_with([peer], ANY, ANY)
        assert timers.call_count == timer_count


def test_a_forwarded_recovery_reaches_raft(changes, node):
    recovery = LOG.change(*RECOVERY)
    changes.take(LEADER, Envelope(membership_change={"note": recovery.authorisation}))
    node.ordering.recover.assert_called_once_with(recovery, None)


async def test_a_follower_does_not_forward_a_change_that_it_knows_to_be_invalid(changes, node):
    impossible = LOG.note(replace(LOG.register.change([DEMOTE]), steps=(Step(StepAction.REMOVE, "nobody-1"),)))
    assert (await changes.submit(impossible)).state is ChangeState.REFUSED
    node.transport.send.assert_not_called()


async def test_a_recovery_of_an_unknown_membership_is_refused_before_anything_else(changes, node):
    recovery = LOG.change(*RECOVERY, on=after(LOG, LOG.change(DEMOTE)))
    assert (await changes.submit(recovery.authorisation)).state is ChangeState.REFUSED
    node.transport.send.assert_not_called()
    node.apply_membership.assert_not_called()


async def test_a_recovery_waits_only_for_the_voters_that_remain(changes, node, roster):
    append_change(LOG, roster, 5, DEMOTE)
    roster.record(5)
    node.transport.reachable = lambda name: name == "kz-kgd-3"
    result = await changes.submit(LOG.change(*RECOVERY, on=roster.register).authorisation)
    assert "yet: cn-gacc-1 cannot be reached" in result.detail


async def test_a_validator_that_lacks_entries_itself_may_leave(changes, node):
    node.reachable = lambda: {"kz-kgd-1"}
    for name in ("kz-kgd-1", "kz-kgd-2"):
        changes.received(name, 1, lacks_entries=True)
    result = await changes.submit(LOG.change(Step(StepAction.REMOVE, "kz-kgd-1")).authorisation)
    assert result.state is ChangeState.PROPOSED


async def test_the_only_member_of_a_neutral_party_may_leave(changes, node, roster, monkeypatch):
    monkeypatch.setattr("comity._nodes.validator.membership.roster.certificate_pem", bytes)
    append_change(LOG, roster, 5, add_step("un-1", "un", "h:2", ca_credential(bytes(200))))
    node.reachable = lambda: {"un-1"}
    result = await changes.submit(LOG.change(Step(StepAction.REMOVE, "un-1"), on=roster.register).authorisation)
    assert result.state is ChangeState.PROPOSED


async def test_an_observer_with_the_key_history_may_be_promoted(changes, roster):
    append_change(LOG, roster, 5, LOG.add())
    result = await changes.submit(LOG.change(Step(StepAction.PROMOTE, "kz-kgd-3"), on=roster.register).authorisation)
    assert result.state is ChangeState.PROPOSED


async def test_a_change_that_cannot_be_sent_is_refused(changes, node):
    node.transport.send.return_value = False
    assert (await changes.submit(NOTE)).code == "no_leader"


async def test_a_change_is_not_forwarded_while_it_waits_for_its_answer(changes):
    _, second = await asyncio.gather(changes.submit(NOTE), changes.submit(NOTE))
    assert second.code == "overloaded"


async def test_only_the_leaders_first_answer_to_a_waiting_change_counts(changes, monkeypatch):
    def answer(peer, code):
        changes.take(peer, Envelope(membership_answer={"change": sha256(NOTE).digest(), "refused": code}))

    monkeypatch.setattr(coordination, "ANSWER_TIMEOUT_S", PATIENCE_S)
    answer(LEADER, "unasked")
    submitted = asyncio.create_task(changes.submit(NOTE))
    await asyncio.sleep(0)
    answer("kz-kgd-1", "not_the_leader")
    answer(LEADER, "first")
    answer(LEADER, "second")
    assert (await submitted).code == "first"


async def test_a_change_whose_number_went_to_another_is_not_reported_as_committed(changes, roster):
    append_change(LOG, roster, 5, LOG.add())
    roster.record(5)
    assert (await changes.submit(NOTE)).code == "out_of_turn"


async def test_a_joint_change_counts_as_committed_only_after_the_old_members_agree(changes, roster, monkeypatch):
    append_change(LOG, roster, 5, DEMOTE)
    roster.record(5)
    make_joint(roster)
    assert (await changes.submit(NOTE)).state is ChangeState.PROPOSED
    monkeypatch.setattr(coordination, "COMMIT_TIMEOUT_S", PATIENCE_S)
    submitted = asyncio.create_task(changes.submit(NOTE))
    await asyncio.sleep(0)
    roster.in_force(Membership(configuration_of(roster.register)))
    changes.take_effect()
    assert (await submitted).state is ChangeState.COMMITTED


def test_only_a_leader_answers_and_only_to_a_change(changes, node):
    changes.take("kz-kgd-1", Envelope(membership_change={"note": NOTE}))
    node.ordering.leading = True
    changes.take("kz-kgd-1", Envelope(membership_answer={}))
    node.transport.send.assert_not_called()


def test_the_leader_neither_repeats_nor_refuses_a_change_that_it_has(changes, node, roster):
    append_change(LOG, roster, 5, DEMOTE)
    assert not changes._propose(NOTE).refused
    node.ordering.propose_change.assert_not_called()


def test_changes_from_a_peer_take_effect(changes, node):
    changes.take(LEADER, Envelope(membership_notes={"notes": [NOTE]}))
    node.apply_membership.assert_called_once()


def test_a_peer_is_told_the_committed_changes_that_it_lacks(changes, node, roster):
    append_change(LOG, roster, 5, DEMOTE)
    roster.record(5)
    changes.tell(LEADER, 0)
    node.transport.send.assert_called_once_with(LEADER, Envelope(membership_notes={"notes": [NOTE]}))


def test_a_member_is_blamed_for_neither_a_strangers_notes_nor_our_disk(changes, node, roster):
    changes.learn(LEADER, [b"junk"], stranger_of="kz-kgd")
    roster.learn = Mock(side_effect=StoreUnavailable("full"))
    changes.learn(LEADER, [NOTE])
    node.offences.add.assert_not_called()


def test_the_report_has_our_own_size_and_the_steps_that_are_due(changes, node):
    report = changes.report()
    assert [each.name for each in report.members if each.size == 7] == [node.name]
    assert report.pending_steps == ["demote cn-gacc-2"]
