"""A stored ledger that contradicts itself is never read as a sound one, and no call can make it so."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from comity._ledger import cbor
from comity._ledger.chain import store_keys as keys
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.snapshot import SnapshotSource
from comity._ledger.errors import Misuse, UnknownDurableState
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.entry import MAX_BLOCK_STATEMENTS
from comity._ledger.tlog.tiles import tile_path
from tests.support.harnesses.toy_chain import ToyChain


@pytest.fixture(scope="module")
def toy():
    toy = ToyChain()
    toy.grow(27, statements=9)
    return toy


@pytest.fixture
def store(toy):
    copy = MemoryStore()
    copy.write(dict(toy.store.iterate(b"", b"\xff")))
    return copy


def entry_key(index):
    return keys.numbered_key(keys.ENTRY, index)


def assert_not_opened(store, damage, reason):
    store.write(damage)
    with pytest.raises(UnknownDurableState, match=reason):
        Chain.open(store)


@pytest.mark.parametrize("damage", [{"size": "1"}, {"size": 0}, {"applied": "1"}, {"root": 1}, {"state_root": 1}])
def test_each_field_of_the_head_has_its_type(store, damage):
    assert_not_opened(store, {keys.HEAD: cbor.encode(cbor.decode(store.get(keys.HEAD)) | damage)}, "ends has no")


def test_the_head_is_a_map(store):
    assert_not_opened(store, {keys.HEAD: cbor.encode([])}, "is not a map")


def test_an_interrupted_merge_is_told_from_damage(store):
    assert_not_opened(store, {keys.HEAD: None, keys.MERGE_MARKER: b"base"}, "only partly merged")


@pytest.mark.parametrize(
    ("damage", "reason"),
    [
        ({"state_root": bytes(32)}, "does not match"),
        ({"count": 1}, "does not match"),
        ({"time_ms": 5}, "hash to its leaf"),
    ],
)
def test_the_last_block_record_must_be_the_one_of_the_head(toy, store, damage, reason):
    assert_not_opened(store, {entry_key(toy.chain.size - 1): replace(toy.chain.last_block, **damage).encode()}, reason)


def test_a_partial_tile_has_no_gap_and_its_whole_width(store):
    key = keys.chunk_key(1, 0, 0)
    hashes = store.get(key)
    assert_not_opened(store, {key: None}, "has 0 bytes")
    assert_not_opened(store, {keys.chunk_key(1, 0, 1): hashes}, "has a gap")


@pytest.mark.parametrize("damage", [{"root": bytes(32)}, {"tails": ()}])
def test_a_thorough_check_compares_the_entries_with_the_head(store, damage):
    chain = Chain.open(store)
    chain._head = replace(chain.head, **damage)
    with pytest.raises(UnknownDurableState, match="the entries hash to root"):
        chain.verify_all()


def test_a_later_entry_never_stands_in_for_a_missing_one(store):
    store.write({entry_key(5): None})
    with pytest.raises(UnknownDurableState, match="entry 5 is missing"):
        next(Chain.open(store).entries(5, 9))


@pytest.mark.parametrize(("index", "reason"), [(None, "block 2 is missing"), (bytes(8), "should be a block record")])
def test_a_height_must_lead_to_a_block_record(store, index, reason):
    store.write({keys.numbered_key(keys.BLOCK_BY_HEIGHT, 2): index})
    with pytest.raises(UnknownDurableState, match=reason):
        Chain.open(store).block(2)


def test_a_truncated_tile_is_not_served(store):
    store.write({keys.tile_key(0, 0): bytes(32)})
    with pytest.raises(UnknownDurableState, match="truncated"):
        Chain.open(store).tile(tile_path(0, 0, 256))


@pytest.mark.parametrize(
    ("ids", "reason"),
    [("aa", "a statement occurs twice"), ("ab", "cti occurs twice"), ("a" * (MAX_BLOCK_STATEMENTS + 1), "too large")],
    ids=["id", "cti", "size"],
)
def test_a_block_has_a_limited_number_of_distinct_statements(toy, store, ids, reason):
    statements = [SimpleNamespace(id=each, iss="kz/truck/1", cti=b"cti") for each in ids]
    with pytest.raises(Misuse, match=reason):
        Chain.open(store).append_block(999, toy.time_ms, "kz-kgd-1", statements, {})


def test_an_empty_ledger_has_neither_a_root_nor_a_snapshot():
    with pytest.raises(Misuse, match="no genesis"):
        Chain.open(MemoryStore()).root_at(1)
    with pytest.raises(Misuse, match="no snapshot"):
        SnapshotSource(MemoryStore())


def test_a_page_and_a_tile_offset_have_their_range(toy):
    with pytest.raises(Misuse, match="limit is out of range"):
        toy.chain.subject_entries("a", limit=0)
    with pytest.raises(Misuse, match="offset is out of range"):
        keys.chunk_key(0, 0, 256)
