"""The sequential reader returns the same values as the store."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._ledger.store.interface import MemoryStore, StoreUnavailable
from comity._ledger.store.sequential_reader import MAX_STEPS, SequentialReader

STOP = b"\xff\xff"


class Counting(MemoryStore):
    finds = steps = 0
    fails_at = None

    def get(self, key):
        self.finds += 1
        return super().get(key)

    def iterate(self, start, stop, reverse=False):
        self.finds += 1
        for pair in super().iterate(start, stop, reverse):
            self.steps += 1
            if self.steps == self.fails_at:
                raise StoreUnavailable("no file descriptor is left")
            yield pair


def key(number):
    return number.to_bytes(2, "big")


def store_of(numbers):
    store = Counting()
    store.write({key(number): b"%d" % number for number in numbers})
    return store


@given(st.binary(min_size=200, max_size=200), st.lists(st.integers(0, 220)), st.booleans())
def test_any_keys_in_any_order_are_found_as_the_store_has_them(chances, asked, ascending):
    store = store_of(number for number, chance in enumerate(chances) if chance % 4 < 3)
    reader = SequentialReader(store, STOP)
    keys = [key(number) for number in (sorted(asked) if ascending else asked)]
    assert [reader.get(each) for each in keys] == [store.get(each) for each in keys]


def test_a_key_beyond_the_last_is_absent():
    assert SequentialReader(store_of(range(3)), STOP).get(key(3)) is None


def test_keys_that_lie_close_together_take_one_cursor():
    store = store_of(range(1000))
    reader = SequentialReader(store, STOP)
    assert all(reader.get(key(number)) == b"%d" % number for number in range(0, 1000, 3))
    assert store.finds == 1


def test_sparse_keys_waste_few_cursor_steps():
    store = store_of(range(20_000))
    reader = SequentialReader(store, STOP)
    asked = range(0, 20_000, 4 * MAX_STEPS)
    assert all(reader.get(key(number)) == b"%d" % number for number in asked)
    assert store.steps < 2 * len(asked)


def test_a_cursor_that_failed_is_not_taken_for_the_end_of_the_store():
    store = store_of(range(10))
    store.fails_at = 3
    reader = SequentialReader(store, STOP)
    assert reader.get(key(0)) == b"0"
    with pytest.raises(StoreUnavailable):
        reader.get(key(5))
    assert reader.get(key(5)) == b"5"
