"""Limits of the state's records and caches, and damage to its stored form."""

from unittest.mock import Mock

import pytest

from comity._ledger.errors import Malformed, Misuse, UnknownDurableState
from comity._ledger.state import statemap, statepages, statestream
from comity._ledger.state.statechange import StateUpdater
from comity._ledger.state.statemap import StateMap
from comity._ledger.state.stateproof import state_path
from comity._ledger.state.statestream import StateBuilder, state_chunks
from comity._ledger.state.value_cache import StateCache
from comity._ledger.store.interface import MemoryStore


def filled(count, **options):
    store = MemoryStore()
    state = StateMap(store, **options)
    for changes in ({f"key/{number}": b"value" for number in range(count)}, {"key/0": b"newer"}):
        update = state.update(changes)
        store.write(update.writes)
        state.adopt(update)
    return store, state


def record(name, value=b"value"):
    return (2 + len(name) + len(value)).to_bytes(4, "big") + len(name).to_bytes(2, "big") + name + value


LONG_KEY = b"k" * (statemap.MAX_STATE_KEY_BYTES + 1)
LONG_VALUE = bytes(statemap.MAX_STATE_VALUE_BYTES + 1)
each_receiver = pytest.mark.parametrize(
    "make", [StateBuilder, lambda: StateUpdater(MemoryStore())], ids=["whole", "update"]
)


@each_receiver
def test_a_receiver_names_its_records_and_ends_at_full_progress(make):
    receiver = make()
    names = []
    assert receiver.add(b"") == {}
    receiver.add(record(b"a"), names)
    receiver.finish()
    assert names == [b"a"]
    assert receiver.fraction == 1


@each_receiver
def test_a_receiver_refuses_an_oversized_key(make):
    with pytest.raises(Malformed):
        make().add(record(LONG_KEY))


@pytest.mark.parametrize(
    "chunk", [b"x", record(b"a")[:-1], record(LONG_KEY), record(b"a", LONG_VALUE)], ids=["head", "cut", "key", "value"]
)
def test_a_chunk_is_read_only_if_its_records_are_whole_and_within_limits(chunk):
    assert list(statestream.records_in(record(b"a"))) == [(b"a", b"value")]
    with pytest.raises(Malformed):
        list(statestream.records_in(chunk))


@pytest.mark.parametrize(("key", "value"), [(LONG_KEY, b""), (b"a", LONG_VALUE)], ids=["key", "value"])
def test_an_oversized_record_is_not_written(key, value):
    with pytest.raises(Misuse):
        statemap.check_sizes(key, value)


def test_the_differing_parts_cannot_be_named_after_a_record():
    updater = StateUpdater(MemoryStore())
    updater.add(record(b"a"))
    with pytest.raises(Misuse):
        updater.only(1, bytes(2))


def test_a_stream_resumes_after_a_path():
    store, _ = filled(1)
    assert list(state_chunks(store, b"", after=state_path("key/0"))) == []


def test_a_streamed_state_has_the_pages_of_the_original():
    store, _ = filled(500)
    builder = StateBuilder()
    writes = builder.add(b"".join(state_chunks(store, b"")))
    assert writes | builder.finish()[1] == dict(store.iterate(b"", b"\xff"))


@pytest.mark.parametrize("page", [b"\x00\x01\x00\x00" + bytes(32), b"\x00\x00\x00\x01"], ids=["unused leaf", "cut"])
def test_a_malformed_page_is_refused_by_both_readers(page):
    with pytest.raises(UnknownDurableState):
        statemap.Page.decode(page)
    with pytest.raises(UnknownDurableState):
        list(statemap.slots_of(page))


@pytest.mark.parametrize(("stored", "reason"), [(b"\x00\x01xvalue", "is stored"), (b"\x00\x09key/0", "truncated")])
def test_no_reader_returns_a_misplaced_or_truncated_value(stored, reason):
    store, state = filled(1)
    store.write({b"v" + state_path("key/0"): stored})
    with pytest.raises(UnknownDurableState, match=reason):
        list(state.items())
    with pytest.raises(UnknownDurableState, match=reason):
        state.prove_record("key/0")


def test_a_truncated_root_is_refused():
    store, _ = filled(1)
    store.write({b"r": bytes(31)})
    with pytest.raises(UnknownDurableState, match="expected 32 or 64"):
        StateMap(store)


def test_a_state_whose_only_record_is_removed_is_stored_as_an_empty_one():
    store, state = filled(1)
    store.write(state.update({"key/0": None}).writes)
    assert statemap.top_of(store, b"") == statemap.EMPTY_SLOT


def test_leaves_must_be_in_order():
    with pytest.raises(Misuse):
        statemap.root_of_sorted_leaves([(b"b" * 32, b"x" * 32), (b"a" * 32, b"x" * 32)])


def test_the_cache_of_pages_drops_what_recent_updates_did_not_use():
    _, state = filled(200, cache_pages=2)
    assert len(state._young) + len(state._old) < 10


def test_each_part_with_records_has_a_hash():
    store, _ = filled(200)
    hashes = statepages.part_hashes(store, b"", 1)
    assert bytes(statepages.PART_HASH_BYTES) not in hashes
    assert statepages.are_part_hashes(hashes)
    assert not statepages.are_part_hashes(hashes[1:])


@pytest.mark.parametrize(("count", "depth"), [(1, 1), (600, statepages.MAX_PART_DEPTH)])
def test_crowded_paths_cannot_make_the_parts_arbitrarily_many(count, depth):
    store = MemoryStore()
    store.write({b"v" + number.to_bytes(32, "big"): b"" for number in range(count)})
    assert statepages.choose_part_depth(store, b"") == depth


def test_only_the_selected_parts_after_a_path_are_read():
    store = Mock(wraps=MemoryStore())
    paths = [bytes([part << 4]) + bytes(31) for part in range(16)]
    store.write(dict.fromkeys(paths, b""))
    for bits, after, expected in [
        (b"\x80\x01", b"", [0, 15]),
        (b"\x00\x80", paths[4], [8]),
        (b"\x80\x01", paths[9], [15]),
    ]:
        store.reset_mock()
        found = statepages.StateParts(1, bits).records(store, b"", after, b"\xff" * 32)
        assert [paths.index(path) for path, _ in found] == expected
        assert store.iterate.call_count == len(expected)


def test_a_value_of_the_older_generation_is_not_read_again():
    state = Mock()
    cache = StateCache(state, max_values=4)
    for key in "abca":
        cache.get(key)
    assert state.get.call_count == 3
