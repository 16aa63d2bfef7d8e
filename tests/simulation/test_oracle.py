"""The oracle in isolation: which behaviours it accepts and which it reports."""

from types import SimpleNamespace
from typing import Any

import pytest

from comity._consensus.messages import HardState, MessageType
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.lifecycle import EXIT_REMOVED
from tests.simulation.membership import REMOVE, MembershipStep, SignedChange
from tests.simulation.simulation import Simulation

KEPT = HardState(3, "kz-kgd-1")


def speak_and_come_back(kind: MessageType) -> str | None:
    """The invariant that fails where a validator speaks in term 7, has kept term 3, and starts again."""
    simulation = Simulation(1, shape="kz-kgd:2 cn-gacc:2")
    oracle, node = simulation.oracle, simulation.nodes["kz-kgd-1"]
    oracle.logs[node.name].hard = KEPT
    message = peer_pb2.RaftMessage(type=int(kind), term=7, context=b"asked")
    oracle.sent(node.name, "cn-gacc-1", peer_pb2.Envelope(raft=message))
    order: Any = SimpleNamespace(initial_state=lambda: (KEPT, None), last_index=lambda: 0)
    node.validator = SimpleNamespace(stores=SimpleNamespace(order=order))  # type: ignore[assignment]
    oracle.started(node)
    failure = simulation.world.failure
    return failure.invariant if failure is not None else None


@pytest.mark.parametrize(("term", "found"), [(3, "persist, then answer"), (2, None)])
def test_an_entry_is_accepted_once_it_is_on_the_disk_or_replaced_there_by_a_later_leader(
    term: int, found: str | None
) -> None:
    """Found by a fresh seed: entries of two leaders came together, and what the first is told leaves after both."""
    simulation = Simulation(1, shape="kz-kgd:2 cn-gacc:2")
    oracle = simulation.oracle
    oracle.logs["kz-kgd-1"].hard = KEPT
    message = peer_pb2.RaftMessage(type=int(MessageType.APPEND_RESPONSE), term=term, index=1)
    oracle.sent("kz-kgd-1", "cn-gacc-1", peer_pb2.Envelope(raft=message))
    failure = simulation.world.failure
    assert (failure.invariant if failure is not None else None) == found


@pytest.mark.parametrize(
    ("committed_in", "found"), [(2, None), (3, "commits by its own term"), (None, "commits by its own term")]
)
def test_a_leader_may_announce_an_earlier_terms_commit_late(committed_in: int | None, found: str | None) -> None:
    """Found by a fresh seed: who had committed an entry was cut off before it said so, and was elected once more."""
    simulation = Simulation(1, shape="kz-kgd:2 cn-gacc:2")
    oracle = simulation.oracle
    log = oracle.logs["kz-kgd-1"]
    log.hard, log.entries[4], log.last = KEPT, (2, b"digest"), 4
    if committed_in is not None:
        oracle.committed[4], oracle._committed_by[4] = log.entries[4], committed_in
    message = peer_pb2.RaftMessage(type=int(MessageType.HEARTBEAT), term=3, commit=4)
    oracle._leaders[3] = "kz-kgd-1"
    oracle.sent("kz-kgd-1", "cn-gacc-1", peer_pb2.Envelope(raft=message))
    failure = simulation.world.failure
    assert (failure.invariant if failure is not None else None) == found


QUESTIONS = (MessageType.PRE_VOTE, MessageType.PRE_VOTE_RESPONSE, MessageType.READ_INDEX)
# Of a leader that nobody elected more is wrong than that.
LEADS = (MessageType.APPEND, MessageType.HEARTBEAT)


@pytest.mark.parametrize("kind", QUESTIONS)
def test_a_read_may_be_requested_in_a_term_that_a_crash_reverts(kind: MessageType) -> None:
    """Found by a fresh seed: the disk was full, a read was asked for, and the power went."""
    assert speak_and_come_back(kind) is None


@pytest.mark.parametrize("kind", [each for each in MessageType if each not in (*QUESTIONS, *LEADS)])
def test_every_other_message_requires_its_term_to_be_persisted(kind: MessageType) -> None:
    assert speak_and_come_back(kind) == "persist, then answer"


@pytest.mark.parametrize(
    ("on_disk_of", "may_leave"), [({"kz-kgd-1", "kz-kgd-2", "cn-gacc-1"}, True), ({"kz-kgd-2"}, False)]
)
def test_a_removed_member_may_leave_once_enough_disks_have_the_change(on_disk_of: set[str], may_leave: bool) -> None:
    """Found by a fresh seed: the only leader that knew it committed stopped before it executed it, and came back."""
    simulation = Simulation(1, shape="kz-kgd:2 cn-gacc:2")
    oracle = simulation.oracle
    key = (5, 3, b"digest")
    oracle.ordered.seen[key] = SignedChange((MembershipStep(REMOVE, "kz-kgd-2", "kz-kgd"),), b"ledger\n\n\nnumber 1\n")
    oracle.holders[key] = on_disk_of
    log = oracle.logs["kz-kgd-2"]
    log.entries[5], log.last = key[1:], 5
    simulation.faults.ended(simulation.nodes["kz-kgd-2"], EXIT_REMOVED, "removed")
    assert (simulation.world.failure is None) == may_leave
