"""Reads keys that are asked for in ascending order by stepping from one to the next, where they lie close together.

A step of a cursor reads on in one block; finding a key anew verifies a block of every level.

Does not: see what was written after its cursor was opened. Ask only for keys that nobody has written since.
"""

from __future__ import annotations

from collections.abc import Iterator

from comity.ledger.store.interface import Store

# After so many steps in vain, the keys lie far apart: as many are then found one by one.
MAX_STEPS = 16


class InOrder:
    """For keys below ``stop``; one that is out of order is found too. For one thread."""

    def __init__(self, store: Store, stop: bytes) -> None:
        self._store = store
        self._stop = stop
        self._pairs: Iterator[tuple[bytes, bytes]] | None = None
        # No key lies from `_asked` up to that of `_ahead`.
        self._asked = b""
        self._ahead: tuple[bytes, bytes] | None = None
        self._one_by_one = 0

    def get(self, key: bytes) -> bytes | None:
        if self._one_by_one or key < self._asked:
            self._one_by_one = max(0, self._one_by_one - 1)
            return self._store.get(key)
        # Taken out meanwhile: a cursor that has raised would seem to be at its end.
        pairs, self._pairs, ahead = self._pairs, None, self._ahead
        if pairs is None:
            pairs = self._store.iterate(key, self._stop)
            ahead = next(pairs, None)
        for _ in range(MAX_STEPS):
            if ahead is None or ahead[0] >= key:
                self._pairs, self._asked, self._ahead = pairs, key, ahead
                return ahead[1] if ahead is not None and ahead[0] == key else None
            ahead = next(pairs, None)
        self._one_by_one = MAX_STEPS
        return self._store.get(key)
