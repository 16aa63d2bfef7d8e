"""A cache of small records recently read from a store, and of keys that had no record.

Parameters, contract versions and movements in progress are read repeatedly, by several threads.

Guarantees: the cache always agrees with the store. A batch's keys are evicted before it is written, and a read that
overlaps a write is not cached, so no reader sees an old value after any reader has seen the new one. The store, not the
cache, must serialise writes.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from threading import Lock

from comity._ledger.store.interface import Batch

# Most cached keys have no record.
CACHE_MAX_KEYS = 8192
CACHE_MAX_VALUE_BYTES = 1024


class ReadCache:
    """A thread-safe read cache for a store. Any thread may call `get`, even while another is in `writing`."""

    def __init__(self) -> None:
        self._cache: dict[bytes, bytes | None] = {}
        self._lock = Lock()
        # Odd while a batch is being written.
        self._writes = 0

    def get(self, key: bytes, read: Callable[[bytes], bytes | None]) -> bytes | None:
        """Return a key's value from the cache, calling ``read`` on a miss."""
        with self._lock:
            if key in self._cache:
                return self._cache[key]
            before = self._writes
        value = read(key)
        with self._lock:
            if before == self._writes and not before & 1:
                self._put(key, value)
        return value

    @contextmanager
    def writing(self, batch: Batch) -> Iterator[None]:
        """Keep the cache consistent while a batch is written in this context. If the write fails, its keys stay
        evicted.
        """
        with self._lock:
            self._writes += 1
            cached = self._cache.keys() & batch.keys()
            for key in cached:
                del self._cache[key]
        try:
            yield
            with self._lock:
                for key in cached:
                    self._put(key, batch[key])
        finally:
            with self._lock:
                self._writes += 1

    def _put(self, key: bytes, value: bytes | None) -> None:
        if value is None or len(value) <= CACHE_MAX_VALUE_BYTES:
            if len(self._cache) >= CACHE_MAX_KEYS:
                self._cache.clear()
            self._cache[key] = value
