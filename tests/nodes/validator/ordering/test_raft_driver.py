"""What the driver of Raft does with each output of the core. The core is scripted, and the store is real."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import Mock, call

import pytest

from comity._consensus import (
    Config,
    Configuration,
    Entry,
    EntryType,
    HardState,
    Membership,
    Message,
    MessageRefused,
    MessageType,
    ProgressState,
    ProposalDropped,
    Role,
)
from comity._consensus.errors import DropReason
from comity._ledger.store.interface import MemoryStore, StoreUnavailable
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.ordering import raft_ordering
from comity._nodes.validator.ordering.raft_store import RaftStore, membership_change_count
from comity._nodes.validator.transport import codec as wire
from tests.support.nodes.builders import make_ordering

VOTERS = Membership(Configuration({"a": "kz", "b": "cn"}))
ENTRIES = [Entry(1, index, EntryType.NORMAL, b"data") for index in range(1, 5)]


@pytest.fixture
def parts():
    parts = Mock(watermark=lambda: b"ceiling", clock=Mock(monotonic_s=float, now_ms=int))
    parts.roster.record.return_value = False
    return parts


@pytest.fixture
def store():
    store = RaftStore(MemoryStore(), node="a", network=bytes(32), membership=VOTERS)
    store.write(HardState(1, None, 0), ENTRIES, sync=True)
    return store


@pytest.fixture
def driver(parts, store, monkeypatch):
    parts.core.status.return_value = Mock(membership=VOTERS, term=1)
    monkeypatch.setattr(raft_ordering, "RawNode", lambda *_: parts.core)
    monkeypatch.setattr(raft_ordering, "EntrySource", lambda *_: parts.source)
    names = ["send", "metrics", "clock", "disk", "watermark", "roster"]
    names += ["on_appended", "on_leadership", "on_behind", "on_refused", "on_membership"]
    with ThreadPoolExecutor(1) as thread:
        parts.disk.submit.side_effect = thread.submit
        yield make_ordering(
            Config(id="a", seed=1), store, tick_ms=100, **{name: getattr(parts, name) for name in names}
        )


async def handle(driver, **ready):
    lists = ("messages", "messages_after_persist", "entries", "committed_entries", "read_states", "dropped_reads")
    empty = dict.fromkeys(lists, ()) | dict.fromkeys(("hard_state", "soft_state", "membership"))
    await driver._handle_ready(SimpleNamespace(**empty | {"must_sync": False} | ready))


def receive(driver, kind, sender="b", term=1, **fields):
    driver.step(sender, peer_pb2.RaftMessage(type=kind, term=term, **fields))


async def indexes_after(driver, index):
    return [each for each, _ in await driver.take(index)]


async def test_new_entries_are_stored_with_the_signing_ceiling_and_announced(driver, parts, store):
    entries = [Entry(1, 5), Entry(1, 6, EntryType.CONFIGURATION)]
    await handle(driver, entries=entries, must_sync=True)
    assert store.watermark == b"ceiling"
    parts.roster.appended.assert_called_once_with(entries)
    parts.on_appended.assert_called_once_with(entries[:1])


@pytest.mark.parametrize(("must_sync", "sync_s", "in_thread"), [(True, 1, True), (True, 0, False), (False, 1, False)])
async def test_only_a_slow_sync_leaves_the_event_loop(driver, parts, store, must_sync, sync_s, in_thread):
    driver.disk_health = Mock(smoothed_s=sync_s)
    await handle(driver, entries=[Entry(1, 5)], must_sync=must_sync)
    assert store.last_index() == 5
    assert parts.disk.submit.called == in_thread


async def test_a_membership_is_announced_when_it_takes_effect_and_when_it_is_committed(driver, parts):
    alone = Membership(Configuration({"a": "kz"}))
    await handle(driver, membership=alone)
    parts.roster.record.return_value = True
    await handle(driver, committed_entries=ENTRIES)
    assert parts.roster.in_force.call_args_list == [call(VOTERS), call(alone)]
    assert parts.on_membership.call_count == 2


async def test_each_new_term_or_role_is_announced_once(driver, parts):
    await handle(driver, hard_state=HardState(2, None, 0))
    await handle(driver, hard_state=HardState(2, None, 1))
    await handle(driver, soft_state=Mock(leader_id="a", role=Role.LEADER))
    assert parts.on_leadership.call_count == 2
    assert not driver.not_leading.is_set()


async def test_committed_blocks_come_from_memory_in_limited_portions(driver, parts, monkeypatch):
    monkeypatch.setattr(raft_ordering, "TAKE_MAX_BYTES", 8)
    await handle(driver, committed_entries=ENTRIES)
    assert await indexes_after(driver, 0) == [1, 2]
    parts.disk.submit.assert_not_called()


async def test_only_the_blocks_that_did_not_fit_in_memory_are_read_from_the_disk(driver, parts, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(raft_ordering, "WAITING_MAX_BYTES", 0)
        await handle(driver, committed_entries=ENTRIES[:2])
    await handle(driver, committed_entries=ENTRIES[2:])
    assert await indexes_after(driver, 0) == [1, 2]
    assert await indexes_after(driver, 2) == [3, 4]
    parts.disk.submit.assert_called_once()


async def test_no_block_is_kept_in_memory_behind_one_that_did_not_fit(driver, monkeypatch):
    monkeypatch.setattr(raft_ordering, "WAITING_MAX_BYTES", 4)
    await handle(driver, committed_entries=[*ENTRIES[:2], Entry(1, 3)])
    assert await indexes_after(driver, 0) == [1]
    assert await indexes_after(driver, 1) == [2, 3]


async def test_no_read_is_begun_while_a_write_hangs(driver, parts):
    driver.disk_health = Mock(waiting_s=lambda: 3600)
    parts.core.read_index.side_effect = AssertionError
    with pytest.raises(ProposalDropped):
        await driver.read_index()


@pytest.mark.parametrize("kind", ["read_states", "dropped_reads"])
async def test_a_read_ends_with_its_first_answer_and_others_are_ignored(driver, parts, kind):
    reading = asyncio.create_task(driver.read_index())
    await asyncio.sleep(0)
    (context,) = parts.core.read_index.call_args.args
    answers = [Mock(context=each, reason=DropReason.NO_ANSWER) for each in (b"unknown", context, context)]
    await handle(driver, **{kind: answers})
    await asyncio.sleep(0)
    assert isinstance(reading.exception(), ProposalDropped) == (kind == "dropped_reads")


def test_a_recovery_is_passed_to_the_core_once(driver, parts):
    driver.recover("recovery", None)
    driver.recover("recovery", None)
    parts.core.recover.assert_called_once()


def test_requests_and_answers_of_the_relay_are_not_taken_for_its_failure(driver, parts):
    driver.take_relayed("b", peer_pb2.Envelope(entry_request={}))
    driver.take_relayed("b", peer_pb2.Envelope(relayed_entries={}))
    parts.source.request.assert_called_once()
    parts.core.report_unreachable.assert_not_called()


@pytest.mark.parametrize(
    ("offer", "receiver"),
    [
        ({"index": 1}, "core"),
        ({"index": 4}, "core"),
        ({"index": 4, "log_term": 2}, "fetcher"),
        ({}, "fetcher"),
        ({"sender": "c"}, None),
        ({"term": 1}, None),
    ],
)
async def test_a_snapshot_is_fetched_only_if_we_lack_it_and_our_leader_offers_it(driver, parts, store, offer, receiver):
    following = Mock(leader_id="b", role=Role.FOLLOWER)
    await handle(driver, soft_state=following, hard_state=HardState(2, None, 2), committed_entries=ENTRIES[:2])
    store.compact(2)
    receive(driver, MessageType.SNAPSHOT, **{"term": 2, "log_term": 1, "index": 9} | offer)
    assert parts.core.step.called == (receiver == "core")
    assert parts.on_behind.called == (receiver == "fetcher")


def test_an_ignored_leader_is_reported_once_and_may_still_vote(driver, parts):
    driver._block_violation = lambda _: "a block from the future"
    driver._log = parts.log
    for kind in (MessageType.APPEND, MessageType.APPEND, MessageType.VOTE_RESPONSE):
        receive(driver, kind)
    parts.log.error.assert_called_once()
    parts.core.step.assert_called_once()
    parts.clock.monotonic_s = lambda: 3600
    assert driver.ignored_leader_reason() is None


def test_the_roster_sees_only_entries_that_follow_our_log(driver, parts):
    receive(driver, MessageType.APPEND)
    parts.core.can_append_after.return_value = False
    receive(driver, MessageType.APPEND, index=8, log_term=1, entries=[wire.to_entry(Entry(1, 9))])
    parts.roster.offered.assert_not_called()
    parts.source.log_grew.assert_called_once()


@pytest.mark.parametrize(("code", "is_offence"), [("bad_term", True), ("unknown_type", False)])
def test_a_refused_message_is_an_offence_unless_it_is_of_a_later_release(driver, parts, code, is_offence):
    parts.core.step.side_effect = MessageRefused(code, "refused")
    receive(driver, MessageType.HEARTBEAT)
    assert parts.on_refused.called == is_offence


async def test_only_a_follower_that_was_fetching_a_snapshot_is_probed_on_its_return(driver, parts):
    await handle(driver, soft_state=Mock(leader_id="a", role=Role.LEADER))
    parts.core.status().followers = {"b": Mock(state=ProgressState.SNAPSHOT), "c": Mock(state=ProgressState.REPLICATE)}
    for peer in "bcd":
        driver.returned(peer)
    parts.core.report_snapshot.assert_called_once_with("b", ok=True)


def test_a_position_states_the_number_of_membership_changes_before_it(driver, parts):
    parts.roster.at.return_value.number = 3
    assert membership_change_count(driver.record(2)[1]) == 3


@pytest.mark.parametrize(("compacted", "continues"), [(raft_ordering.COMPACT_STEP_ENTRIES, True), (5, False)])
def test_compaction_goes_on_in_steps_unless_a_follower_needs_the_entries(driver, parts, compacted, continues):
    parts.core.compact.return_value = compacted
    driver._compact_some()
    driver.compact(5 * raft_ordering.COMPACT_STEP_ENTRIES)
    driver._wake.clear()
    driver._compact_some()
    parts.core.compact.assert_called_once_with(raft_ordering.COMPACT_STEP_ENTRIES)
    assert driver._wake.is_set() == continues


async def test_a_lasting_disk_error_is_logged_once(driver, parts, monkeypatch):
    monkeypatch.setattr(raft_ordering, "DISK_RETRY_S", 0)
    driver._log = parts.log
    parts.roster.record.side_effect = [StoreUnavailable("full"), StoreUnavailable("full"), False]
    await handle(driver, committed_entries=ENTRIES)
    parts.log.error.assert_called_once()


@pytest.mark.parametrize(
    ("change", "later_s", "sent"), [({}, 0, 1), ({}, 1, 2), ({"index": 2}, 0, 2), ({"reject": True}, 0, 2)]
)
async def test_only_the_same_acknowledgement_within_a_tick_is_left_out(driver, parts, change, later_s, sent):
    first = Message(MessageType.APPEND_RESPONSE, "b", "a", 1, index=1)
    await handle(driver, messages=[first])
    parts.clock.monotonic_s = lambda: later_s
    await handle(driver, messages=[replace(first, **change)])
    assert parts.send.call_count == sent


async def test_the_core_learns_of_a_message_that_could_not_be_sent(driver, parts):
    parts.send.return_value = False
    await handle(driver, messages=[Message(MessageType.HEARTBEAT, "b", "a", 1)])
    parts.core.report_unreachable.assert_called_once_with("b")
