"""Entries by hash: what a peer can make us hold, and what the leader believes after a failure."""

import pytest

from comity._consensus import Configuration, Membership, MessageType
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.ordering.entry_relay import EntrySource, ReferenceResolver, ReferenceSender, _digest
from comity._nodes.validator.transport.link import LinkStatus
from tests.support.harnesses.memory_validators import HandClock
from tests.support.harnesses.raft_group import RaftGroup

VOTERS = Membership(Configuration({"k1": "kz", "c1": "cn", "c2": "cn"}))
MIB = 1024 * 1024


def links() -> dict[str, LinkStatus]:
    return {name: LinkStatus("cn", True, 0.2, 32_768) for name in ("c1", "c2")}


@pytest.mark.parametrize("padding", [{"source": "x" * MIB}, {"sha256": bytes(MIB)}], ids=["source", "hash"])
def test_a_waiting_request_keeps_nothing_of_a_size_that_the_peer_chooses(padding: dict) -> None:
    source = EntrySource(RaftGroup(VOTERS).elect("k1").nodes["c1"], lambda *_: True, links, HandClock(0))
    reference = peer_pb2.EntryReference(**{"first": 5, "last": 5, "last_term": 1, "sha256": bytes(32), **padding})
    source.request("c2", reference)
    assert sum(each.reference.ByteSize() for waiting in source._waiting.values() for each in waiting) < 100


def test_relayed_entries_that_wait_for_earlier_ones_count_towards_the_limit() -> None:
    sent, stepped = [], []
    resolver = ReferenceResolver(lambda *call: not sent.append(call), lambda *call: stepped.append(call), HandClock(0))
    entries = [peer_pb2.RaftEntry(term=1, index=1, data=bytes(8 * MIB))]
    digest = _digest(entries)
    for sha256 in (bytes(32), *[digest] * 5):
        append = peer_pb2.RaftMessage(type=MessageType.APPEND, reference={"sha256": sha256, "source": "c2"})
        assert resolver.holds("k1", append, "k1")
    for _ in range(5):
        resolver.receive("c2", peer_pb2.RelayedEntries(sha256=digest, entries=entries))
    assert sent[-1][0] == "k1"
    assert sent[-1][1].HasField("relay_failed")
    assert not stepped


def test_a_follower_whose_relay_failed_is_no_longer_treated_as_relayed() -> None:
    """Otherwise its window does not apply to the whole entries that it is sent next."""
    group = RaftGroup(VOTERS).elect("k1")
    sender = ReferenceSender(group.nodes["k1"], links, HandClock(0), 5)
    group.nodes["k1"].propose(bytes(1000))
    for message in group.work("k1"):
        sender.encode(message)
    (follower,) = sender.sources
    sender.failed(follower)
    assert not sender.sources
