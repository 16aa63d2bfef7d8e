"""Speeds up lookups of nearby keys in ascending order by advancing one cursor instead of seeking for each key.

A cursor step stays within one block, whereas a new seek verifies a block of every level.

The reader does not see writes made after its cursor was opened, so look up only keys that have not been written since.
"""

from collections.abc import Iterator

from comity._ledger.store.interface import Store

# After this many steps without reaching the key, the keys are too sparse: the same number are then looked up singly.
MAX_STEPS = 16


class SequentialReader:
    """A reader optimised for ascending keys below ``stop``. Out-of-order keys work too. Not thread-safe."""

    def __init__(self, store: Store, stop: bytes) -> None:
        self._store = store
        self._stop = stop
        self._pairs: Iterator[tuple[bytes, bytes]] | None = None
        # The store has no key from `_last_key` up to the key of `_ahead`.
        self._last_key = b""
        self._ahead: tuple[bytes, bytes] | None = None
        self._one_by_one = 0

    def get(self, key: bytes) -> bytes | None:
        if self._one_by_one or key < self._last_key:
            self._one_by_one = max(0, self._one_by_one - 1)
            return self._store.get(key)
        # Detach the cursor while using it: one that has raised would later appear to be at its end.
        pairs, self._pairs, ahead = self._pairs, None, self._ahead
        if pairs is None:
            pairs = self._store.iterate(key, self._stop)
            ahead = next(pairs, None)
        for _ in range(MAX_STEPS):
            if ahead is None or ahead[0] >= key:
                self._pairs, self._last_key, self._ahead = pairs, key, ahead
                return ahead[1] if ahead is not None and ahead[0] == key else None
            ahead = next(pairs, None)
        self._one_by_one = MAX_STEPS
        return self._store.get(key)
