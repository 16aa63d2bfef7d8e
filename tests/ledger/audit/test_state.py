"""The audit's state compared with a validator's state map, with so little memory that everything spills to disk."""

import sqlite3

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._ledger.audit.state import AuditState, ScratchStore, SpillingIntList
from comity._ledger.errors import Misuse
from comity._ledger.state.statemap import MAX_STATE_KEY_BYTES, StateMap
from comity._ledger.store.interface import MemoryStore, StoreUnavailable

# Few keys, so that they are overwritten and removed; many blocks, so that they spill in between.
KEYS = st.integers(0, 60).map(lambda number: f"escort/{number}")
VALUES = st.none() | st.binary(min_size=0, max_size=6)
BLOCKS = st.lists(st.dictionaries(KEYS, VALUES, max_size=12), max_size=25)


@given(BLOCKS, st.sampled_from([2, 8, 64]))
@settings(max_examples=60, deadline=None)
def test_the_root_and_every_value_are_those_of_the_map_of_a_validator(
    blocks: list[dict[str, bytes | None]], held: int
) -> None:
    store = MemoryStore()
    dumb = StateMap(store)
    audited = AuditState(held_values=held, held_pages=held)
    try:
        for changes in blocks:
            # A block reads more than it changes, and reading must not hide spilled values.
            for key in list(changes)[::2]:
                assert audited.get(key) == dumb.get(key)
            update = dumb.update(changes)
            store.write(update.writes)
            dumb.adopt(update)
            audited.apply(changes)
            assert audited.root == dumb.root
        for number in range(61):
            assert audited.get(f"escort/{number}") == dumb.get(f"escort/{number}")
    finally:
        audited.close()


def test_a_spilled_value_that_was_removed_does_not_come_back() -> None:
    state = AuditState(held_values=2, held_pages=2)
    state.apply({"a": b"1", "b": b"2", "c": b"3"})
    state.apply({"d": b"4"})
    state.apply({"a": None, "b": None})
    for number in range(20):
        state.apply({f"x{number}": b"x"})
    assert state.get("a") is None
    assert state.get("b") is None
    assert state.get("c") == b"3"
    state.close()


def test_an_invalid_key_is_refused_as_a_validator_refuses_it() -> None:
    with pytest.raises(Misuse, match="state key is too long"):
        AuditState().apply({"k" * (MAX_STATE_KEY_BYTES + 1): b""})


class _Full(ScratchStore):
    """A disk with no room."""

    def _open(self) -> sqlite3.Connection:
        database = super()._open()
        database.execute("PRAGMA max_page_count = 4")
        return database


def test_a_full_disk_is_reported_as_such() -> None:
    scratch = _Full()
    with pytest.raises(StoreUnavailable, match=r"scratch file: .* make room for temporary files"):
        scratch.put([(number.to_bytes(2, "big"), bytes(3000)) for number in range(100)])
    scratch.close()


@given(st.lists(st.integers(0, 2**64 - 1), max_size=40), st.integers(1, 9))
@settings(deadline=None)
def test_numbers_keep_their_order_however_few_stay_in_memory(numbers: list[int], held: int) -> None:
    kept = SpillingIntList(held)
    for number in numbers:
        kept.append(number)
    assert len(kept) == len(numbers)
    assert list(kept) == list(kept) == numbers
    kept.append(7)
    assert list(kept) == [*numbers, 7], "reading does not end the writing"
    kept.close()
