"""An overlay reads as if its writes had been applied to the lower store, and `apply_overlay` applies them."""

from hypothesis import given
from hypothesis import strategies as st

from comity._ledger.store.interface import MemoryStore
from comity._ledger.store.overlay import OverlayStore, apply_overlay

keys = st.binary(min_size=1, max_size=2)
batches = st.lists(st.dictionaries(keys, st.none() | st.binary(max_size=3), max_size=8), max_size=5)


@given(st.dictionaries(keys, st.binary(max_size=3), max_size=12), batches, keys, keys)
def test_reads_match_a_store_to_which_the_writes_were_applied(
    records: dict[bytes, bytes], written: list[dict[bytes, bytes | None]], one: bytes, other: bytes
) -> None:
    below, expected = MemoryStore(), MemoryStore()
    for store in (below, expected):
        store.write(records)
    above = MemoryStore()
    over = OverlayStore(below, above)
    for batch in written:
        over.write(batch)
        expected.write(batch)
    start, stop = sorted((one, other))
    for reverse in (False, True):
        assert list(over.iterate(start, stop, reverse)) == list(expected.iterate(start, stop, reverse))
        assert list(over.view().iterate(b"", b"\xff" * 3, reverse)) == list(expected.iterate(b"", b"\xff" * 3, reverse))
    assert [over.get(key) for key in (one, other)] == [expected.get(key) for key in (one, other)]
    assert dict(below.iterate(b"", b"\xff" * 3)) == records
    for _ in range(2):  # as often as it is begun again
        apply_overlay(over, below)
        assert dict(below.iterate(b"", b"\xff" * 3)) == dict(expected.iterate(b"", b"\xff" * 3))
