"""One Raft member whose peers are played by the test, a message at a time."""

from comity._consensus import (
    ChangeAction,
    ChangeStep,
    Config,
    Configuration,
    ConfigurationChange,
    Entry,
    EntryType,
    HardState,
    Membership,
    Message,
    MessageType,
    RawNode,
    encode_change,
)
from comity._consensus.storage import MemoryStorage
from tests.consensus.thesis_support import lead
from tests.support.harnesses.raft_group import allow, work

TIMEOUT_TICKS = 10
THREE = Membership(Configuration({"k1": "kz", "k2": "kz", "c1": "cn"}, learners=frozenset({"learner"})))
FOUR = Membership(Configuration({"k1": "kz", "k2": "kz", "c1": "cn", "c2": "cn"}, learners=frozenset({"learner"})))


def learners(*names):
    return ConfigurationChange(tuple(ChangeStep(ChangeAction.ADD_LEARNER, name) for name in names))


def removal(name):
    return ConfigurationChange((ChangeStep(ChangeAction.REMOVE, name),))


def change_entry(change, index=1):
    return Entry(1, index, EntryType.CONFIGURATION, encode_change(change))


def receivers(messages, kind):
    return [message.to for message in messages if message.type is kind]


class Member:
    """Each method does all the work that follows, and returns the messages that were sent."""

    def __init__(self, name="k1", membership=THREE, entries=(), *, term=1, **options):
        self.name = name
        self.storage = MemoryStorage(membership)
        self.storage.append(entries)
        self.storage.set_hard_state(HardState(term))
        self.node = RawNode(Config(name, 1, TIMEOUT_TICKS, authorise=allow, **options), self.storage)

    @property
    def status(self):
        return self.node.status()

    def work(self):
        return work(self.node, self.storage)

    def step(self, kind, sender, term=None, **fields):
        """Receive a message, by default of the current term, and leave the work undone."""
        self.node.step(Message(kind, self.name, sender, term or self.status.term, **fields))

    def hear(self, kind, sender, term=None, **fields):
        self.step(kind, sender, term, **fields)
        return self.work()

    def acknowledge(self, *senders):
        """Let these followers acknowledge the log as it is now."""
        index = self.status.last_index
        sent = self.work()
        for sender in senders:
            sent += self.hear(MessageType.APPEND_RESPONSE, sender, index=index)
        return sent

    def propose(self):
        self.node.propose(b"data")
        return self.work()

    def campaign(self):
        self.node.campaign()
        return self.work()

    def tick(self, count=1, answering=()):
        sent = []
        for _ in range(count):
            self.node.tick()
            sent += self.work()
            for sender in answering:
                sent += self.hear(MessageType.HEARTBEAT_RESPONSE, sender)
        return sent


def leader_of(membership=THREE, **options):
    """Return the leader k1, whose first entry every member has acknowledged."""
    leader = Member("k1", membership, **options)
    others = sorted(membership.members - {"k1"})
    lead(leader.node, leader.storage, *others)
    leader.acknowledge(*others)
    return leader
