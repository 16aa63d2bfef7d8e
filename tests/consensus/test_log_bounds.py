"""Both ends of the log and of its storage, the limits on its memory and work, and damage found at startup."""

from unittest.mock import patch

import pytest

from comity._consensus import (
    Compacted,
    Config,
    Entry,
    HardState,
    IndexBeyondLog,
    Misuse,
    RawNode,
    Snapshot,
    SnapshotMetadata,
    SnapshotUnavailable,
    UnknownDurableState,
    encode_change,
)
from comity._consensus import log as log_module
from comity._consensus.configuration import ConfigurationHistory
from comity._consensus.log import Log
from comity._consensus.storage import MemoryStorage
from tests.consensus.member import FOUR, THREE, change_entry, learners

ENTRIES = tuple(Entry(2, index, data=b"x") for index in range(1, 7))
PLENTY = 1000


def stored(entries=ENTRIES):
    storage = MemoryStorage(THREE)
    storage.append(entries)
    return storage


def log_of(storage, max_tail_bytes=PLENTY, max_uncommitted_bytes=PLENTY):
    return Log(storage, commit=0, applied=0, max_tail_bytes=max_tail_bytes, max_uncommitted_bytes=max_uncommitted_bytes)


@pytest.fixture
def short_backtrack(monkeypatch):
    monkeypatch.setattr(log_module, "MAX_BACKTRACK_ENTRIES", 2)


@pytest.mark.parametrize(("index", "error"), [(1, Compacted), (8, IndexBeyondLog)])
def test_nothing_is_read_or_written_outside_the_log(index, error):
    storage = stored()
    log = log_of(storage)
    log.compact(3)
    for read in (log.term, storage.term, lambda at: storage.entries(at, at + 1, PLENTY)):
        with pytest.raises(error):
            read(index)
    with pytest.raises(Misuse):
        storage.append([Entry(2, index)])


def test_compacting_what_is_gone_changes_nothing():
    storage = stored()
    storage.compact(3)
    storage.compact(1)
    assert storage.first_index() == 4


def test_compaction_forgets_the_memberships_before_it():
    history = ConfigurationHistory(0, THREE)
    history.append(3, FOUR)
    history.compact(2)
    assert history.previous == THREE
    history.compact(3)
    assert history.previous == FOUR


def test_a_snapshot_is_offered_only_if_it_covers_the_compacted_entries():
    storage = stored()
    with pytest.raises(SnapshotUnavailable):
        storage.snapshot()
    assert storage.create_snapshot(2, b"state") == storage.snapshot()
    storage.compact(3)
    with pytest.raises(SnapshotUnavailable):
        storage.snapshot()


def test_a_snapshot_replaces_the_log_before_it_is_written():
    log = log_of(stored())
    snapshot = Snapshot(SnapshotMetadata(5, 3, THREE))
    log.restore(snapshot)
    assert (log.last_term, log.snapshot()) == (3, snapshot)


def test_a_reversed_range_has_no_entries():
    log = log_of(stored(()))
    log.append(ENTRIES)
    assert log.slice(2, 0, PLENTY) == ()


def test_startup_measures_uncommitted_entries_only_up_to_the_limits(monkeypatch):
    assert log_of(stored(), max_uncommitted_bytes=2).uncommitted_bytes == 2
    monkeypatch.setattr(log_module, "MAX_UNCOMMITTED_ENTRIES", 3)
    assert log_of(stored()).uncommitted_bytes == 3


def test_entries_that_are_neither_in_memory_nor_measured_can_be_replaced():
    log = log_of(stored(), max_uncommitted_bytes=2)
    new = Entry(3, 2, data=b"new")
    log.replace([new])
    assert log.slice(1, 3, PLENTY) == (ENTRIES[0], new)
    assert log.uncommitted_since_start(2) == (1, len(new.data))


def test_one_rejection_scans_a_limited_number_of_entries(short_backtrack):
    assert log_of(stored()).backtrack(6, 1) == (4, 2)


def test_memory_does_not_grow_with_the_number_of_small_committed_entries(short_backtrack):
    log = log_of(stored(()))
    for index in range(1, 50):
        log.append([Entry(1, index)])
        log.written(log.take_unwritten()[-1].index)
        log.committed = index
    assert len(log._tail) + len(log._total_bytes) < 10


def test_unwritten_entries_stay_in_memory_whatever_the_limit():
    log = log_of(stored(()), max_tail_bytes=1)
    log.append(ENTRIES[:1])
    log.take_unwritten()
    log.append(ENTRIES[1:])
    log.written(1)
    assert log.take_unwritten() == ENTRIES[1:]


def test_a_commit_index_without_a_term_is_damage():
    storage = stored()
    storage.set_hard_state(HardState(commit=1))
    with pytest.raises(UnknownDurableState):
        RawNode(Config("k1", 1), storage)


@pytest.mark.parametrize("indexes", [[2, 1], [1, 2, 3]], ids=["out of order", "an ordinary entry"])
def test_a_wrong_list_of_membership_changes_is_damage(indexes):
    ordinary = Entry(1, 3, data=encode_change(learners("c")))
    storage = stored([change_entry(learners("a"), 1), change_entry(learners("b"), 2), ordinary])
    with patch.object(storage, "configuration_indexes", return_value=indexes), pytest.raises(UnknownDurableState):
        RawNode(Config("k1", 1), storage)
