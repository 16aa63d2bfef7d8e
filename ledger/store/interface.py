"""The interface of all stores: an ordered map of bytes to bytes, written in atomic batches.

Guarantees: keys are ordered as unsigned bytes. A batch is written completely or not at all. With ``sync``, it is on
disk when ``write`` returns. Reading is safe while another thread writes, and an iteration sees the store as it was when
the iteration began. Two calls of ``get`` may see different states; use `Store.view` for a consistent snapshot.

There are three errors. `StoreUnavailable`: the call had no effect and may be retried. `UnknownDurableState`: it is not
known whether the batch is on disk, or the stored data is inconsistent; close the store, reopen it and recompute all
derived state. `Misuse`: the store is closed, or a key is too long.

A batch may have any size, because a block must be written whole, however many deadlines fall due in it.
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Mapping
from threading import Lock
from typing import Protocol

from comity._ledger.errors import LedgerError, Misuse

# A key is an index prefix, a subject of at most a few hundred bytes, and a position.
MAX_KEY_BYTES = 1024
# The most that an index may derive from one statement or record.
MAX_BATCH_BYTES = 256 * 1024 * 1024


class StoreUnavailable(LedgerError):
    """The store is temporarily unavailable, for example because the disk is full. Nothing was written; retry later."""


Batch = Mapping[bytes, bytes | None]


class Store(Protocol):
    """An ordered key-value store: `MemoryStore` in memory, or `ledger.store.leveldb.LevelDBStore` on disk."""

    def get(self, key: bytes) -> bytes | None:
        """Return the value of ``key``, or None."""

    def iterate(self, start: bytes, stop: bytes, reverse: bool = False) -> Iterator[tuple[bytes, bytes]]:
        """Yield the pairs with ``start <= key < stop`` in order of key, or in the opposite order."""

    def write(self, batch: Batch, sync: bool = True) -> None:
        """Apply every put (bytes) and delete (None) of ``batch``, or none of them."""

    def view(self) -> Store:
        """Return a read-only snapshot of the store. Close it promptly, because it retains overwritten data.

        Writing to a view raises `Misuse`.
        """

    def close(self) -> None:
        """Release the store's resources. Closing twice is harmless."""


def batch_bytes(batch: Batch) -> int:
    """Return the size of ``batch`` in bytes; raise `Misuse` if a key is too long."""
    longest_bytes = max(map(len, batch), default=0)
    if longest_bytes > MAX_KEY_BYTES:
        raise Misuse(f"key is too long: expected at most {MAX_KEY_BYTES} bytes, got {longest_bytes}")
    return sum(map(len, batch)) + sum(map(len, filter(None, batch.values())))


def check_batch(batch: Batch) -> int:
    """Return the size of ``batch`` in bytes; raise `Misuse` if it exceeds `MAX_BATCH_BYTES`, or a key is too long."""
    total_bytes = batch_bytes(batch)
    if total_bytes > MAX_BATCH_BYTES:
        raise Misuse(f"batch is too large: expected at most {MAX_BATCH_BYTES} bytes, got {total_bytes}")
    return total_bytes


def flush(store: Store) -> None:
    """Flush an on-disk store's write-ahead log to its tables and sync them. Does nothing for other stores.

    A later synced write is no substitute: it makes earlier unsynced writes durable only if they are in the same log
    file.
    """
    method = getattr(store, "flush", None)
    if method is not None:
        method()


def compact(store: Store, start: bytes, stop: bytes) -> Iterator[None]:
    """Compact a range of an on-disk store, a few tables in each step. Does nothing for other stores.

    Until then, every look-up of a missing key passes all the deleted keys that follow it.
    """
    method = getattr(store, "compact", None)
    if method is not None:
        yield from method(start, stop)


def read_tables(store: Store) -> Iterator[int]:
    """Read the files of an on-disk store's tables, and yield the size of each piece. Other stores have none."""
    method = getattr(store, "read_tables", None)
    if method is not None:
        yield from method()


def get_many(store: Store, keys: Iterable[bytes]) -> dict[bytes, bytes]:
    """Return the values of those keys that have one. On disk, this is much faster than a `get` for each."""
    method = getattr(store, "get_many", None)
    if method is not None:
        found: dict[bytes, bytes] = method(keys)
        return found
    return {key: value for key in keys if (value := store.get(key)) is not None}


class MemoryStore:
    """An in-memory `Store`, for tests and for the state that an auditor recomputes."""

    def __init__(self) -> None:
        self._values: dict[bytes, bytes] = {}
        # Sorted lazily, because most callers never iterate.
        self._ordered: list[bytes] | None = None
        self._lock = Lock()
        self._closed = False

    def get(self, key: bytes) -> bytes | None:
        self._check_open()
        return self._values.get(key)

    def iterate(self, start: bytes, stop: bytes, reverse: bool = False) -> Iterator[tuple[bytes, bytes]]:
        self._check_open()
        with self._lock:
            if self._ordered is None:
                self._ordered = sorted(self._values)
            low, high = bisect_left(self._ordered, start), bisect_left(self._ordered, stop)
            pairs = [(key, self._values[key]) for key in self._ordered[low:high]]
        return iter(pairs[::-1] if reverse else pairs)

    def write(self, batch: Batch, sync: bool = True) -> None:
        self._check_open()
        batch_bytes(batch)
        with self._lock:
            for key, value in batch.items():
                if value is None:
                    if self._values.pop(key, None) is not None:
                        self._ordered = None
                else:
                    if self._ordered is not None and key not in self._values:
                        self._ordered = None
                    self._values[key] = value

    def view(self) -> Store:
        self._check_open()
        with self._lock:
            return _MemoryView(dict(self._values))

    def close(self) -> None:
        self._closed = True

    def reopen(self) -> MemoryStore:
        """Return a new store with the same contents, as a restarted process would see them."""
        survivor = MemoryStore()
        survivor._values = dict(self._values)
        return survivor

    def __len__(self) -> int:
        return len(self._values)

    def _check_open(self) -> None:
        if self._closed:
            raise Misuse("the store is closed")


class _MemoryView(MemoryStore):
    """A read-only snapshot of a `MemoryStore`."""

    def __init__(self, values: dict[bytes, bytes]) -> None:
        super().__init__()
        self._values = values

    def write(self, batch: Batch, sync: bool = True) -> None:
        raise Misuse("a view of a store cannot be written")
