"""A copy-on-write store: writes go to an upper store, and the lower store stays unchanged.

Guarantees: reads return what the lower store would contain if all writes had been applied to it. `apply_overlay`
applies them, and is idempotent, so it can be repeated from the start after a crash.

Concurrent writes to the lower store are not detected. Pass a view of it, or make sure that nothing writes to it.
"""

from collections.abc import Iterator

from comity._ledger.errors import UnknownDurableState
from comity._ledger.store.interface import Batch, Store, flush

# The first byte of a record in the upper store: a value follows, or the key is deleted.
_PRESENT, _DELETED = b"\x01", b"\x00"
FOLD_BATCH_BYTES = 4 * 1024 * 1024


class OverlayStore:
    """A copy-on-write `Store` that reads through to `below` and writes to `above`, which nothing else may use."""

    def __init__(self, below: Store, above: Store) -> None:
        self._below = below
        self._above = above

    def get(self, key: bytes) -> bytes | None:
        record = self._above.get(key)
        return self._below.get(key) if record is None else _value(key, record)

    def own(self, key: bytes) -> bytes | None:
        """Return a key's value from the upper store only."""
        record = self._above.get(key)
        return None if record is None else _value(key, record)

    def iterate(self, start: bytes, stop: bytes, reverse: bool = False) -> Iterator[tuple[bytes, bytes]]:
        # Not a generator: both cursors see their stores as of this call.
        return _merged(self._below.iterate(start, stop, reverse), self._above.iterate(start, stop, reverse), reverse)

    def write(self, batch: Batch, sync: bool = True) -> None:
        self._above.write(
            {key: _DELETED if value is None else _PRESENT + value for key, value in batch.items()}, sync=sync
        )

    def view(self) -> Store:
        return OverlayStore(self._below.view(), self._above.view())

    def changes(self, start: bytes, stop: bytes) -> Iterator[tuple[bytes, bytes | None]]:
        """Yield the overlay's writes in key order; the value is None for a deleted key."""
        for key, record in self._above.iterate(start, stop):
            yield key, record[1:] if record[:1] == _PRESENT else _value(key, record)

    def flush(self) -> None:
        flush(self._above)

    def close(self) -> None:
        self._above.close()
        self._below.close()


def _value(key: bytes, record: bytes) -> bytes | None:
    if record[:1] == _PRESENT:
        return record[1:]
    if record == _DELETED:
        return None
    raise UnknownDurableState(f"record {key.hex()} in the store of pending changes is damaged")


def _merged(
    below: Iterator[tuple[bytes, bytes]], above: Iterator[tuple[bytes, bytes]], reverse: bool
) -> Iterator[tuple[bytes, bytes]]:
    low, high = next(below, None), next(above, None)
    while high is not None:
        key, record = high
        while low is not None and (low[0] > key if reverse else low[0] < key):
            yield low
            low = next(below, None)
        if low is not None and low[0] == key:
            low = next(below, None)
        value = _value(key, record)
        if value is not None:
            yield key, value
        high = next(above, None)
    if low is not None:
        yield low
        yield from below


def apply_overlay(over: OverlayStore, into: Store, start: bytes = b"", stop: bytes = b"\xff" * 64) -> None:
    """Apply the overlay's writes with ``start`` <= key < ``stop`` to the store ``into``, in bounded batches.

    Each batch is synced. Otherwise a power cut could tear the target's write-ahead log so that it cannot be opened, or
    lose an older LevelDB log while later writes survive.
    """
    batch: dict[bytes, bytes | None] = {}
    size = 0
    for key, value in over.changes(start, stop):
        batch[key] = value
        size += len(key) + (len(value) if value else 0)
        if size >= FOLD_BATCH_BYTES:
            into.write(batch, sync=True)
            batch, size = {}, 0
    if batch:
        into.write(batch, sync=True)
