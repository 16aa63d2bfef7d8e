"""Bounds the work that an index does between two blocks, which wait meanwhile."""

from collections.abc import Callable, Iterator
from itertools import islice

from comity._ledger.store.interface import Store
from comity._nodes.validator.indexes.set_aside import Writes
from comity._nodes.validator.machine.clock import Clock

SLICE_BYTES = 4 * 1024 * 1024
# Longer than a full block takes, or busy blocks would change records faster than they are listed.
SLICE_S = 0.5


class Slice:
    """The writes of one slice. Ask `is_full` only after a unit of work, so that every slice advances.

    Without a clock, only its size is limited.
    """

    def __init__(self, clock: Clock | None) -> None:
        self.writes: Writes = {}
        self._clock = clock
        self._began_s = 0.0 if clock is None else clock.monotonic_s()
        self._counted_rows = 0
        self._size_bytes = 0

    def is_full(self) -> bool:
        new_rows = islice(reversed(self.writes.items()), len(self.writes) - self._counted_rows)
        for key, value in new_rows:
            self._size_bytes += len(key) + len(value or b"")
        self._counted_rows = len(self.writes)
        is_overdue = self._clock is not None and self._clock.monotonic_s() - self._began_s >= SLICE_S
        return is_overdue or self._size_bytes >= SLICE_BYTES


class SlicedJob:
    """Runs a generator one slice at a time. After an error it starts again, so the job must be repeatable."""

    def __init__(self) -> None:
        self._slices: Iterator[None] | None = None

    def advance(self, start: Callable[[], Iterator[None]]) -> None:
        slices = self._slices or start()
        self._slices = None
        next(slices, None)
        self._slices = slices


def deletions(store: Store, prefix: bytes, keys_per_batch: int) -> Iterator[Writes]:
    """Yield the batches that delete all keys with a prefix. No deleted key is passed a second time."""
    start = prefix
    while keys := [key for key, _ in islice(store.iterate(start, prefix + b"\xff"), keys_per_batch)]:
        yield dict.fromkeys(keys)
        start = keys[-1] + b"\x00"
