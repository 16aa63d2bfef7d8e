"""Each check of a snapshot's pieces refuses by itself, before a later one would."""

from dataclasses import replace
from unittest.mock import Mock

import cbor2
import pytest

from comity._ledger import cbor
from comity._ledger.chain import increment_builder, snapshot, snapshot_builder
from comity._ledger.chain import store_keys as keys
from comity._ledger.chain.increment_builder import IncrementBuilder, base_of, merge_increment, open_increment
from comity._ledger.chain.snapshot import SnapshotDescriptor, SnapshotSource
from comity._ledger.chain.snapshot_builder import BuildProgress, SnapshotBuilder
from comity._ledger.errors import Malformed, Misuse, UnknownDurableState, Untrue
from comity._ledger.store.interface import MemoryStore
from comity._ledger.store.overlay import OverlayStore
from comity._ledger.tlog.policy import parse_policy
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.snapshots import genesis_state_root, make_builder, pieces_of, take


@pytest.fixture(scope="module")
def toy():
    toy = ToyChain()
    toy.grow(27, statements=9)
    return toy


@pytest.fixture(scope="module")
def pieces(toy):
    return pieces_of(toy)


@pytest.fixture
def descriptor(pieces):
    return SnapshotDescriptor.decode(pieces[0].data)


@pytest.fixture
def builder(toy):
    return make_builder(toy, MemoryStore())


@pytest.mark.parametrize(
    "damage",
    [
        {"more": 1},
        {"applied": True},
        {"applied": -1},
        {"state_root": "x" * 32},
        {"note": "x"},
        {"consistency": ""},
        {"consistency": b"x"},
        {"consistency": bytes(32 * (snapshot.MAX_CONSISTENCY_HASHES + 1))},
        {"size": 256, "tail": ""},
    ],
)
def test_each_field_of_a_descriptor_has_its_type_and_length(pieces, damage):
    with pytest.raises(Malformed):
        SnapshotDescriptor.decode(cbor.encode(cbor.decode(pieces[0].data) | damage))


def test_a_descriptor_is_a_map():
    with pytest.raises(Malformed):
        SnapshotDescriptor.decode(cbor.encode([]))


@pytest.mark.parametrize(
    ("covering", "beyond", "note"),
    [((1, b"covering"), True, b"covering"), (None, True, b"latest"), (None, False, None), ((2, b"ahead"), False, None)],
)
def test_a_snapshot_is_described_by_the_checkpoint_that_covers_it(covering, beyond, note):
    present = Mock(
        size=1, latest_final=(1, b"latest"), cosigned_at_or_after=lambda _: covering, consistency_proof=lambda *_: ()
    )
    descriptor = SnapshotSource(ToyChain().store).describe(present, beyond=beyond)
    assert getattr(descriptor, "note", None) == note


def test_the_hashes_of_a_long_log_are_sent_in_chunks(toy):
    source = SnapshotSource(toy.store)
    source._chain = Mock(size=2 * 256 * snapshot.HASHES_IN_CHUNK, tile=lambda _: bytes(256 * 32))
    assert len(list(source.hashes())) == 2


@pytest.mark.parametrize("field", ["bundles", "height", "first", "previous"])
def test_a_damaged_record_of_progress_is_refused(field):
    fields = cbor.decode(BuildProgress(0, 0, 1, b"").encode())
    with pytest.raises(Malformed):
        BuildProgress.decode(cbor.encode(fields | {field: "text"}))


def test_progress_without_its_bundles_is_refused(toy):
    store = MemoryStore()
    store.write({snapshot_builder.PROGRESS: BuildProgress(1, 0, 1, b"").encode()})
    with pytest.raises(Malformed, match="are missing"):
        make_builder(toy, store)


def test_a_bundle_is_known_only_after_all_hashes_are_verified(builder, pieces):
    assert not builder.beyond_final
    take(builder, pieces[:1])
    assert not builder.beyond_final
    with pytest.raises(Misuse, match="no such bundle"):
        builder.bundle_hash(0)
    with pytest.raises(Misuse, match="no bundle is expected"):
        take(builder, pieces[2:3])
    take(builder, pieces[1:2])
    with pytest.raises(Misuse, match="no such bundle"):
        builder.bundle_hash(1)


@pytest.mark.parametrize("length", [0, 33, 64])
def test_hashes_come_whole_and_no_more_than_are_missing(builder, descriptor, length):
    builder.begin(descriptor)
    with pytest.raises(Malformed):
        builder.add_hashes(bytes(length))


def test_the_log_key_is_required_at_once_unless_the_state_will_judge_it(toy, builder, descriptor):
    with pytest.raises(Untrue):
        builder.begin(replace(descriptor, note=toy.note(without=["kz-kgd", "cn-gacc"])))


def test_the_quorum_is_required_even_if_the_state_will_judge_the_log_key(toy, descriptor):
    builder = SnapshotBuilder(MemoryStore(), [parse_policy(toy.policy())], toy.genesis, b"", judge_note=Mock())
    with pytest.raises(Untrue):
        builder.begin(replace(descriptor, note=toy.note(without=["cn-gacc-1", "cn-gacc-2"])))


def test_a_newer_policy_replaces_the_one_of_the_start(builder, descriptor):
    with pytest.raises(Untrue):
        builder.begin(descriptor, [parse_policy(ToyChain(seed="other").policy())])


@pytest.mark.parametrize(
    ("change", "reason"),
    [({"origin": "other.example"}, "expected other.example"), ({"time_ms": 1}, "another genesis record")],
)
def test_a_snapshot_of_another_log_is_refused_although_our_validators_signed_it(toy, pieces, change, reason):
    builder = SnapshotBuilder(MemoryStore(), [parse_policy(toy.policy())], replace(toy.genesis, **change), b"")
    with pytest.raises(Untrue, match=reason):
        take(builder, pieces)


def test_the_state_root_of_a_descriptor_must_be_the_one_that_the_log_records(builder, descriptor, pieces):
    builder.begin(replace(descriptor, state_root=bytes(32)))
    with pytest.raises(Untrue, match="the last block has state root"):
        take(builder, pieces[1:])


def test_an_oversized_chunk_of_the_state_is_refused(builder, pieces, monkeypatch):
    monkeypatch.setattr(snapshot_builder, "MAX_CHUNK_BYTES", 10)
    with pytest.raises(Malformed, match="at most 10 bytes"):
        take(builder, pieces)


@pytest.mark.parametrize(
    ("indexes", "reason"), [((1, 2), "another genesis record"), ((0, 0), "a second genesis record")]
)
def test_the_genesis_record_is_the_first_entry_and_no_other(toy, indexes, reason):
    entries = [toy.chain.entry(index) for index in indexes]
    with pytest.raises(Untrue, match=reason):
        snapshot_builder.index_entries(BuildProgress(0, 0, 1, b""), entries, [b"", b""], toy.genesis.encode())


@pytest.mark.parametrize(
    ("prefix", "method"), [(keys.STATE, "_clear_state"), (snapshot_builder.BUNDLE, "_clear_progress")]
)
def test_leftovers_are_deleted_in_limited_batches(toy, monkeypatch, prefix, method):
    monkeypatch.setattr(snapshot_builder, "CLEAR_KEYS", 3)
    store = Mock(wraps=MemoryStore())
    builder = make_builder(toy, store)
    for number in range(9):
        store.write({prefix + bytes([number]): b""})
    getattr(builder, method)()
    assert max(len(each.args[0]) for each in store.write.call_args_list) == 3


def test_the_roots_of_256_bundles_make_a_full_tile_and_begin_the_next_level(builder, descriptor):
    builder.begin(descriptor)
    builder._hashes = bytearray(256 * 32)
    writes = {}
    builder._upper_tiles(writes)
    assert writes[keys.tile_key(1, 0)] == bytes(256 * 32)
    assert keys.chunk_key(2, 0, 0) in writes


@pytest.mark.parametrize("size", [1, 256])
def test_an_increment_begins_after_the_last_full_bundle_and_is_resumed(size):
    toy = ToyChain()
    if size > 1:
        toy.append(*(toy.enrol(f"kz/truck/{number}") for number in range(size - 2)))
    above = MemoryStore()
    open_increment(toy.store, above)
    progress = BuildProgress.decode(open_increment(toy.store, above).get(snapshot_builder.PROGRESS))
    assert progress.first == size
    assert progress.height == toy.chain.height


@pytest.mark.parametrize("kept", [keys.HEAD, snapshot_builder.PROGRESS, b"other"])
def test_a_store_is_an_increment_only_if_it_has_progress_or_a_head(toy, kept):
    above = MemoryStore()
    OverlayStore(toy.store, above).write({kept: b"", increment_builder.BASE: base_of(toy.chain)})
    assert (open_increment(toy.store, above) is None) == (kept == b"other")


@pytest.mark.parametrize(("base", "reason"), [(None, "is incomplete"), (b"second", "another increment")])
def test_an_interrupted_merge_is_finished_only_with_its_own_increment(base, reason):
    ledger = MemoryStore()
    above = MemoryStore()
    ledger.write({keys.MERGE_MARKER: b"first"})
    OverlayStore(ledger, above).write({keys.HEAD: b"head", increment_builder.BASE: base})
    with pytest.raises(UnknownDurableState, match=reason):
        merge_increment(ledger, above)


def test_the_parts_of_the_state_come_after_the_entries(toy):
    builder = IncrementBuilder(open_increment(toy.store, MemoryStore()), [], toy.genesis, genesis_state_root(toy))
    with pytest.raises(Misuse, match="all entries must arrive"):
        builder.expect_parts(b"", b"")


def test_an_increment_takes_a_bundle_without_statements():
    toy = ToyChain()
    below = toy.store.view()
    for _ in range(256):
        toy.append()
    builder = IncrementBuilder(open_increment(below, MemoryStore()), [parse_policy(toy.policy())], toy.genesis, b"")
    take(builder, pieces_of(toy))
    assert builder.finish().root == toy.chain.root


def test_an_increment_is_unpacked_in_limited_batches(monkeypatch):
    monkeypatch.setattr(increment_builder, "UNPACK_BATCH_BYTES", 1)
    ledger = Mock()
    increment_builder._unpack([(key, cbor2.dumps({key: b""})) for key in (b"a", b"b")], ledger)
    assert ledger.write.call_count == 2
