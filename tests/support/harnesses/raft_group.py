"""Real Raft nodes in memory, for tests of normal behaviour.

Every message is delivered, unless a node is cut off.

    from comity._consensus import Configuration

    def test_an_entry_reaches_the_other_side():
        members = Membership(Configuration({"k1": "kz", "c1": "cn"}))
        group = RaftGroup(members).elect("k1")

        group.propose("k1", b"lodge")

        assert group.applied["c1"][-1].data == b"lodge"
"""

from collections.abc import Callable

from comity._consensus import (
    Config,
    ConfigurationChange,
    DroppedRead,
    Entry,
    Membership,
    Message,
    RawNode,
    ReadState,
    Ready,
)
from comity._consensus.storage import MemoryStorage

MAX_ROUNDS = 500


def allow(_change: ConfigurationChange, _before: Membership) -> None:
    """Every change is authorised."""


def work(node: RawNode, storage: MemoryStorage, taken: Callable[[Ready], None] = lambda _: None) -> list[Message]:
    """Do what the contract says until there is nothing to do; returns what would have been sent."""
    sent: list[Message] = []
    while node.has_ready():
        ready = node.ready()
        if ready.snapshot is not None:
            storage.apply_snapshot(ready.snapshot)
        storage.append(ready.entries)
        if ready.hard_state is not None:
            storage.set_hard_state(ready.hard_state)
        sent += [*ready.messages, *ready.messages_after_persist]
        taken(ready)
        node.advance(ready)
    return sent


class RaftGroup:
    """A Raft group with initially empty logs. `settle` runs the nodes until no messages remain."""

    def __init__(
        self,
        membership: Membership,
        authorise: Callable[[ConfigurationChange, Membership], None] = allow,
        **options: int,
    ) -> None:
        self.genesis = membership
        self.authorise = authorise
        self.options = options
        self.storages: dict[str, MemoryStorage] = {}
        self.nodes: dict[str, RawNode] = {}
        self.applied: dict[str, list[Entry]] = {}
        self.reads: dict[str, list[ReadState]] = {}
        self.dropped: dict[str, list[DroppedRead]] = {}
        self.away: frozenset[str] = frozenset()
        self.sent: list[Message] = []
        self.join(*sorted(membership.members))

    def join(self, *names: str) -> None:
        """New nodes: they know of the genesis only."""
        for name in names:
            self.storages[name] = MemoryStorage(self.genesis)
            self.nodes[name] = RawNode(Config(name, 1, authorise=self.authorise, **self.options), self.storages[name])
            self.applied[name], self.reads[name], self.dropped[name] = [], [], []

    def work(self, name: str) -> list[Message]:
        def taken(ready: Ready) -> None:
            self.applied[name] += ready.committed_entries
            self.reads[name] += ready.read_states
            self.dropped[name] += ready.dropped_reads

        return work(self.nodes[name], self.storages[name], taken)

    def deliver(self, messages: list[Message]) -> None:
        for message in messages:
            if message.to in self.nodes and (message.to in self.away) == (message.sender in self.away):
                self.nodes[message.to].step(message)

    def settle(self) -> None:
        for _ in range(MAX_ROUNDS):
            sent = [message for name in self.nodes for message in self.work(name)]
            if not sent:
                return
            self.sent += sent
            self.deliver(sent)
        raise AssertionError(f"still talking after {MAX_ROUNDS} rounds without a tick")

    def elect(self, name: str) -> RaftGroup:
        self.nodes[name].campaign()
        self.settle()
        return self

    def propose(self, name: str, data: bytes) -> None:
        self.nodes[name].propose(data)
        self.settle()

    def change(self, name: str, change: ConfigurationChange) -> None:
        self.nodes[name].propose_change(change)
        self.settle()

    def tick(self, name: str, count: int) -> None:
        for _ in range(count):
            self.nodes[name].tick()
            self.settle()

    def cut(self, *names: str) -> None:
        self.away = frozenset(names)

    def heal(self) -> None:
        self.away = frozenset()
