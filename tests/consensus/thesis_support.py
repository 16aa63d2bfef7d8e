"""Builds Raft nodes with given logs and elects them, for the scenarios of the Raft thesis."""

from comity._consensus import (
    Config,
    Configuration,
    Entry,
    HardState,
    Membership,
    Message,
    MessageType,
    RawNode,
    Role,
)
from comity._consensus.storage import MemoryStorage
from tests.support.harnesses.raft_group import allow, work

TRIO = Membership(Configuration({"k1": "kz", "k2": "kz", "c1": "cn"}))


def node_of(
    name: str, membership: Membership, terms: tuple[int, ...] = (), hard_state: HardState | None = None
) -> tuple[RawNode, MemoryStorage]:
    """A node that starts from a disk with entries of these terms."""
    storage = MemoryStorage(membership)
    storage.append([Entry(term, index, data=b"%d" % index) for index, term in enumerate(terms, 1)])
    storage.set_hard_state(hard_state or HardState(max(terms, default=0)))
    return RawNode(Config(name, 1, authorise=allow), storage), storage


def lead(node: RawNode, storage: MemoryStorage, *voters: str) -> int:
    """Elect `node` with the given voters' votes, and return its term."""
    node.campaign()
    term = node.status().term + 1
    for kind in (MessageType.PRE_VOTE_RESPONSE, MessageType.VOTE_RESPONSE):
        for voter in voters:
            node.step(Message(kind, node.status().id, voter, term))
        work(node, storage)
    assert node.status().role is Role.LEADER
    return term
