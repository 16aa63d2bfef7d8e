"""Remembers the small records that were read from a store lately, and the keys that had none.

Parameters, contract versions and the passages under way are asked for again and again, by several threads.

Promises: what is remembered is what the store has. The keys of a batch are forgotten before it is written, and nothing
is remembered of a read that a write overlapped. So nobody sees an old value after anybody has seen the new one.

Does not: keep two writes apart; the store does.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from threading import Lock

from comity.ledger.store.interface import Batch

# Most are keys without a record.
REMEMBERED_MAX_KEYS = 8192
REMEMBERED_MAX_VALUE_BYTES = 1024


class RecentReads:
    """Any thread may `get`, also while another is `writing`."""

    def __init__(self) -> None:
        self._known: dict[bytes, bytes | None] = {}
        self._lock = Lock()
        # Odd while a batch is being written.
        self._writes = 0

    def get(self, key: bytes, read: Callable[[bytes], bytes | None]) -> bytes | None:
        """The value of a key; ``read`` asks the store."""
        with self._lock:
            if key in self._known:
                return self._known[key]
            before = self._writes
        value = read(key)
        with self._lock:
            if before == self._writes and not before & 1:
                self._remember(key, value)
        return value

    @contextmanager
    def writing(self, batch: Batch) -> Iterator[None]:
        """Around the write of a batch. If that raises, its keys stay forgotten."""
        with self._lock:
            self._writes += 1
            wanted = self._known.keys() & batch.keys()
            for key in wanted:
                del self._known[key]
        try:
            yield
            with self._lock:
                for key in wanted:
                    self._remember(key, batch[key])
        finally:
            with self._lock:
                self._writes += 1

    def _remember(self, key: bytes, value: bytes | None) -> None:
        if value is None or len(value) <= REMEMBERED_MAX_VALUE_BYTES:
            if len(self._known) >= REMEMBERED_MAX_KEYS:
                self._known.clear()
            self._known[key] = value
