"""A map updated from another state's records is byte for byte identical to that state's map."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._ledger.errors import Malformed, Untrue
from comity._ledger.state import statechange
from comity._ledger.state.statechange import StateUpdater
from comity._ledger.state.statemap import StateMap
from comity._ledger.state.statestream import state_chunks
from comity._ledger.store.interface import MemoryStore
from tests.ledger.state.statechange_support import states
from tests.ledger.state.statestream_support import PREFIX, contents, filled


def changed(store: MemoryStore, chunks: list[bytes]) -> tuple[bytes, int]:
    change = StateUpdater(store, PREFIX)
    for chunk in chunks:
        store.write(change.add(chunk))
    root, last = change.finish()
    store.write(last)
    return root, change.changed


@given(states, states, st.integers(1, 100))
def test_an_updated_map_equals_the_map_of_the_target_state(
    before: dict[str, bytes], after: dict[str, bytes], chunk_bytes: int
) -> None:
    store, expected = filled(before), filled(after)
    root, count = changed(store, list(state_chunks(expected, PREFIX, chunk_bytes)))
    assert root == StateMap(expected, PREFIX).root == StateMap(store, PREFIX).root
    assert contents(store) == contents(expected)
    assert count == sum(before.get(key) != after.get(key) for key in {*before, *after})


def test_records_that_the_map_already_has_cause_no_writes() -> None:
    store = filled({"r1": b"same", "r2": b"same"})
    (chunk,) = state_chunks(store, PREFIX)
    change = StateUpdater(store, PREFIX)
    assert change.add(chunk) == {}
    assert change.finish() == (StateMap(store, PREFIX).root, {})


def test_out_of_order_repeated_or_truncated_records_are_refused() -> None:
    other = filled({f"r{number}": b"new" for number in range(9)})
    chunks = list(state_chunks(other, PREFIX, 1))
    for wrong in (
        [chunks[1], chunks[0]],
        [chunks[0], chunks[0]],
        [chunks[0] + chunks[0]],
        [chunks[1] + chunks[0] + chunks[2]],
        [chunks[0][:-1]],
        [chunks[0][:3]],
        [chunks[0][:5] + b"\xff" + chunks[0][6:]],
    ):
        for own in ({}, {"r1": b"old", "r2": b"new"}, {f"r{number}": b"new" for number in range(9)}):
            with pytest.raises((Malformed, Untrue)):
                changed(filled(own), wrong)


def test_one_piece_changes_a_bounded_number_of_records(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(statechange, "MAX_CHANGES", 5)
    few, many = {f"r{number}": b"" for number in range(5)}, {f"r{number}": b"" for number in range(6)}
    for before, after, fits in (({}, few, True), ({}, many, False), (few, {}, True), (many, {}, False)):
        chunks = list(state_chunks(filled(after), PREFIX))
        if fits:
            changed(filled(before), chunks)
        else:
            with pytest.raises(Untrue, match="at most 5 records"):
                changed(filled(before), chunks)
