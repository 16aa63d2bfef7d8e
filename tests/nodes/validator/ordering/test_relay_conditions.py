"""When entries are sent by their hash, and when a follower stops waiting for them."""

from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import Mock, call

import pytest

from comity._consensus import Entry, EntryType, Message, MessageType, ProgressState
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.ordering import entry_relay
from comity._nodes.validator.ordering.entry_relay import EntrySource, ReferenceResolver, ReferenceSender
from comity._nodes.validator.transport import codec as wire
from comity._nodes.validator.transport.link import LinkStatus

LINK = LinkStatus("cn", True, 0.2, 32_768)
ENTRY = Entry(1, 1, EntryType.NORMAL, bytes(300))
APPEND = Message(MessageType.APPEND, "c2", "k1", 1, entries=(ENTRY,))
GAVE_UP = call("k1", peer_pb2.Envelope(relay_failed={}))


def leader(links=(), **progress):
    """Return the leader's part. Both followers have the entry, unless the arguments say otherwise."""
    progress = Mock(**{"state": ProgressState.REPLICATE, "silent_ticks": 0, "match": 1} | progress)
    node = Mock(status=lambda: Mock(followers={"c2": progress, "c1": progress}))
    return ReferenceSender(node, lambda: {"c1": LINK, "c2": LINK, **dict(links)}, Mock(monotonic_s=float), 5)


def by_hash():
    return leader().encode(APPEND).raft


@pytest.fixture
def node():
    return Mock(monotonic_s=lambda: 100)


@pytest.fixture
def follower(node):
    """A follower that waits for one entry from its colleague."""
    resolver = ReferenceResolver(node.send, node.step, node)
    resolver.holds("k1", by_hash(), "k1")
    return resolver


def test_only_a_large_entry_is_replaced_by_the_name_of_a_colleague():
    assert by_hash().reference.source == "c1"
    assert leader().encode(replace(APPEND, entries=(Entry(1, 1),))).raft.entries


@pytest.mark.parametrize(
    "links",
    [
        {"c2": None},
        {"c2": replace(LINK, distant=False)},
        {"c1": None},
        {"c1": replace(LINK, party="kz")},
    ],
)
def test_entries_go_whole_unless_two_distant_colleagues_can_relay(links):
    assert leader(links).encode(APPEND).raft.entries


@pytest.mark.parametrize("progress", [{"state": ProgressState.PROBE}, {"silent_ticks": 6}])
def test_a_colleague_in_trouble_is_no_source(progress):
    assert leader(**progress).encode(APPEND).raft.entries


def test_entries_go_whole_after_a_failure():
    sender = leader()
    sender.failed("c2")
    assert sender.encode(APPEND).raft.entries


def test_a_change_of_leadership_forgets_all_sources():
    sender = leader()
    sender.encode(APPEND)
    sender.forget()
    assert sender.sources == {}


def test_only_appends_of_the_same_leader_wait_behind_a_reference(follower):
    whole = wire.to_envelope(APPEND).raft
    assert follower.holds("k1", whole, "k1")
    assert not follower.holds("k2", whole, "k1")
    assert not follower.holds("k1", peer_pb2.RaftMessage(type=MessageType.HEARTBEAT), "k1")
    follower.clear()
    assert not follower.holds("k1", whole, "k1")


@pytest.mark.parametrize("entry", [ENTRY, Entry(1, 1, EntryType.NORMAL, b"forged")])
def test_a_colleague_cannot_change_the_leaders_entries(follower, node, entry):
    follower.receive("c1", peer_pb2.RelayedEntries(sha256=by_hash().reference.sha256, entries=[wire.to_entry(entry)]))
    assert node.step.called == (entry is ENTRY)


def test_a_follower_gives_up_once_when_its_patience_ends(follower, node):
    follower.tick()
    assert GAVE_UP not in node.send.call_args_list
    node.monotonic_s = lambda: 101 + entry_relay.PATIENCE_S
    follower.tick()
    follower.tick()
    assert node.send.call_args_list.count(GAVE_UP) == 1


def test_a_follower_that_lost_its_source_refuses_the_next_reference_too(follower, node):
    follower.disconnected("c1")
    follower.holds("k1", by_hash(), "k1")
    assert node.send.call_args_list[1:] == [GAVE_UP, GAVE_UP]


def test_the_number_of_waiting_appends_is_limited(follower, node, monkeypatch):
    monkeypatch.setattr(entry_relay, "_HELD_MAX_APPENDS", 1)
    follower.holds("k1", by_hash(), "k1")
    assert node.send.call_args == GAVE_UP


@pytest.mark.parametrize(("arrival_s", "answers"), [(101, 1), (200, 0)])
def test_an_early_request_is_answered_once_unless_it_has_expired(node, arrival_s, answers):
    source = EntrySource(node, node.send, lambda: {"c2": LINK}, node)
    node.entries_up_to.side_effect = [None, [ENTRY]]
    source.request("c2", by_hash().reference)
    node.monotonic_s = lambda: arrival_s
    source.log_grew()
    assert node.send.call_count == answers
    assert source._waiting == {}


@pytest.mark.parametrize("links", [{}, {"c2": SimpleNamespace(backlog_bytes=2**30)}])
def test_nothing_is_read_for_a_peer_that_cannot_take_it(node, links):
    EntrySource(node, node.send, lambda: links, node).request("c2", by_hash().reference)
    node.entries_up_to.assert_not_called()
