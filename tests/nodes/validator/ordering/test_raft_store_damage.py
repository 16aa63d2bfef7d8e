"""Records of the Raft log that contradict each other are found, and the limits of its calls hold."""

from unittest.mock import Mock

import pytest

from comity._consensus import Compacted, Configuration, Entry, EntryType, HardState, Membership
from comity._consensus.errors import IndexBeyondLog
from comity._consensus.messages import SnapshotMetadata
from comity._ledger import cbor
from comity._ledger.errors import Malformed, UnknownDurableState
from comity._ledger.store.interface import MemoryStore, StoreUnavailable
from comity._nodes.validator.ordering import raft_store
from comity._nodes.validator.ordering.raft_store import RaftStore

VOTERS = Membership(Configuration({"a-1": "a", "b-1": "b"}))


def reopened(disk):
    return RaftStore(disk, node="a-1", network=bytes(32), membership=VOTERS)


@pytest.fixture
def log():
    """Four entries of term 2, of which three are committed."""
    log = reopened(MemoryStore())
    log.write(HardState(2, None, 3), [Entry(2, index) for index in range(1, 5)], sync=True)
    return log


def state(**changes):
    return {b"s": cbor.encode({"term": 2, "vote": None, "commit": 3} | changes)}


@pytest.mark.parametrize(
    ("damage", "reason"),
    [
        ({raft_store._key(2): None}, "entry 2 is missing"),
        ({raft_store._key(2): raft_store._HEAD.pack(1, EntryType.NORMAL)}, "lower than the preceding term"),
        ({raft_store._change_key(2): b""}, "markers disagree"),
        ({raft_store._change_key(9): b""}, "before the change marked"),
        (state(term=1), "the stored term is 1"),
        (state(commit=5), "commit index is 5"),
        (state(term="2"), "unexpected structure"),
        (state(commit="3"), "unexpected structure"),
    ],
)
def test_the_scrub_finds_records_that_contradict_each_other(log, damage, reason):
    log.store.write(damage)
    with pytest.raises(UnknownDurableState, match=reason):
        list(raft_store.verify_log(log.store, 2))


def test_the_scrub_pauses_between_its_steps(log):
    assert [index for index, _ in raft_store.verify_log(log.store, 3)] == [3, 4]


@pytest.mark.parametrize(
    ("damage", "reason"), [({"term": "2"}, "must be integers"), ({"term": 3}, "before its compaction point")]
)
def test_a_damaged_compaction_point_prevents_the_start(log, damage, reason):
    log.compact(2)
    log.store.write({b"b": cbor.encode(cbor.decode(log.store.get(b"b")) | damage)})
    with pytest.raises(UnknownDurableState, match=reason):
        reopened(log.store)


def test_a_log_that_ends_in_a_deleted_entry_prevents_the_start(log):
    log.compact(4)
    log.store.write({raft_store._key(1): raft_store._HEAD.pack(2, EntryType.NORMAL)})
    with pytest.raises(UnknownDurableState, match="before its compaction point"):
        reopened(log.store)


@pytest.mark.parametrize("value", [[], {"changes": True}, {"changes": -1}])
def test_the_count_of_membership_changes_is_a_natural_number(value):
    assert raft_store.membership_change_count(cbor.encode({"changes": 2})) == 2
    with pytest.raises(Malformed):
        raft_store.membership_change_count(cbor.encode(value))


def test_a_store_is_new_only_before_it_is_opened(log):
    assert RaftStore.is_new(MemoryStore())
    assert not RaftStore.is_new(log.store)


def test_nothing_is_read_outside_the_log(log):
    log.compact(2)
    with pytest.raises(IndexBeyondLog):
        log.entries(3, 6, 100)
    with pytest.raises(Compacted):
        log.membership_at(1)


def test_compacted_entries_count_as_committed(log):
    log.compact(4)
    assert reopened(log.store).initial_state()[0].commit == 4


def test_a_snapshot_that_fits_does_not_lower_the_commit_index(log):
    log.install(SnapshotMetadata(2, 2, VOTERS))
    assert log.initial_state()[0].commit == 3


def test_entries_in_the_place_of_discarded_ones_survive_a_restart(log):
    log.write(None, [Entry(2, 5)], sync=True)
    log.install(SnapshotMetadata(4, 3, VOTERS))
    log.write(None, [Entry(3, 5)], sync=True)
    assert [index for index, _ in raft_store.verify_log(log.store, 100)] == [5]
    assert reopened(log.store).last_index() == 5


def test_a_failure_to_discard_conflicting_entries_is_not_hidden(log):
    log._finish_deleting = Mock(side_effect=StoreUnavailable("full"))
    with pytest.raises(StoreUnavailable):
        log.install(SnapshotMetadata(4, 3, VOTERS))


def test_the_signing_watermark_counts_only_once_it_is_synced_with_entries(log):
    log.write(None, [Entry(2, 5)], sync=True, watermark=b"synced")
    log.write(None, [Entry(2, 6)], sync=True)
    log.write(None, [], sync=True, watermark=b"alone")
    assert reopened(log.store).watermark == b"synced"
    log.write(None, [Entry(2, 7)], sync=False, watermark=b"unsynced")
    assert log.watermark == b"synced"


def test_a_compacted_change_is_forgotten_even_if_the_rest_cannot_be_read(log):
    log._changes = [1, 4]
    log._load_bounds = Mock(side_effect=StoreUnavailable("no file descriptor is left"))
    with pytest.raises(StoreUnavailable):
        log.install(SnapshotMetadata(2, 2, VOTERS))
    assert list(log.configuration_indexes()) == [4]
