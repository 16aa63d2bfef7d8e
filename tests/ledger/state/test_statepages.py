"""Page hashes reveal the parts in which two states differ, and those parts' records turn one state into the other."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.state.statechange import StateUpdater
from comity._ledger.state.statemap import StateMap
from comity._ledger.state.statepages import PART_HASH_BYTES, StateParts, choose_part_depth, differing_parts, part_hashes
from comity._ledger.state.stateproof import state_path
from comity._ledger.state.statestream import state_chunks
from tests.ledger.state.statechange_support import states
from tests.ledger.state.statestream_support import PREFIX, contents, filled

LAST = b"\xff" * 32


@given(states, states, st.integers(1, 4), st.integers(1, 100))
def test_the_records_of_the_parts_that_differ_make_one_state_the_other(
    before: dict[str, bytes], after: dict[str, bytes], depth: int, chunk_bytes: int
) -> None:
    store, other = filled(before), filled(after)
    parts = differing_parts(other, PREFIX, part_hashes(store, PREFIX, depth))
    changed = {key for key in {*before, *after} if before.get(key) != after.get(key)}
    digits = {state_path(key).hex()[:depth] for key in changed}
    for key in {*before, *after}:
        assert (state_path(key) in parts) == (state_path(key).hex()[:depth] in digits)
    assert sum(byte.bit_count() for byte in parts.bits) == len(digits)
    change = StateUpdater(store, PREFIX)
    change.only(depth, parts.bits)
    for chunk in state_chunks(other, PREFIX, chunk_bytes, parts):
        store.write(change.add(chunk))
    root, last = change.finish()
    store.write(last)
    assert root == StateMap(other, PREFIX).root
    assert contents(store) == contents(other)
    assert change.changed == len(changed)


@given(states, st.sets(st.integers(0, 4095)), st.binary(min_size=32, max_size=32), st.binary(min_size=32, max_size=32))
def test_the_records_of_some_parts_are_read_in_order_and_no_others(
    records: dict[str, bytes], chosen: set[int], one: bytes, other: bytes
) -> None:
    bits = bytearray(512)
    for part in chosen:
        bits[part >> 3] |= 0x80 >> (part & 7)
    parts, store = StateParts(3, bytes(bits)), filled(records)
    after, last = sorted((one, other))
    paths = sorted(state_path(key) for key in records)
    for low, high in ((b"", LAST), (after, last)):
        expected = [path for path in paths if low < path <= high and int(path.hex()[:3], 16) in chosen]
        assert [path for path, _ in parts.records(store, PREFIX + b"v", low, high)] == expected


def test_a_resumed_reading_gives_each_record_of_distant_parts_once() -> None:
    records = {f"r{number}": b"" for number in range(60)}
    first, *rest = sorted(path for path in map(state_path, records) if path.hex()[0] in "0f")
    found = StateParts(1, b"\x80\x01").records(filled(records), PREFIX + b"v", first, LAST)
    assert [path for path, _ in found] == rest


def test_the_chosen_depth_leaves_a_few_records_in_each_part() -> None:
    for count, depth in ((0, 1), (100, 1), (200, 2), (3000, 3)):
        store = filled({f"r{number}": b"" for number in range(count)})
        assert choose_part_depth(store, PREFIX) == depth
        assert len(part_hashes(store, PREFIX, depth)) == 16**depth * PART_HASH_BYTES


def test_records_of_an_equal_part_and_malformed_part_lists_are_refused() -> None:
    store = filled({"a": b"1", "b": b"2"})
    other = filled({"a": b"1", "b": b"2", "c": b"3"})
    with pytest.raises(Malformed):
        differing_parts(other, PREFIX, b"123")
    with pytest.raises(Malformed):
        StateUpdater(store, PREFIX).only(2, bytes(31))
    change = StateUpdater(store, PREFIX)
    change.only(1, bytes(2))
    (chunk,) = state_chunks(other, PREFIX)
    with pytest.raises(Untrue):
        change.add(chunk)
    with pytest.raises(Misuse):
        change.only(1, bytes(2))
