"""A store that lies over another one: what differs is kept apart, and the one below stays as it is.

Promises: reading shows what the store below would hold if everything written here had been written there. `fold` then
does that, and may do it again from the beginning after a crash, since it puts and removes the same each time.

Does not: notice that the store below is written meanwhile. Hand in a view of it, or see to it that nobody does.
"""

from __future__ import annotations

from collections.abc import Iterator

from comity.ledger.errors import UnknownDurableState
from comity.ledger.store.interface import Batch, Store, flush

# What a record of the upper store begins with: a value follows, or the key is gone.
_PRESENT, _GONE = b"\x01", b"\x00"
FOLD_BATCH_BYTES = 4 * 1024 * 1024


class OverlayStore:
    """`above` belongs to this store alone; see the module."""

    def __init__(self, below: Store, above: Store) -> None:
        self._below = below
        self._above = above

    def get(self, key: bytes) -> bytes | None:
        record = self._above.get(key)
        return self._below.get(key) if record is None else _value(key, record)

    def own(self, key: bytes) -> bytes | None:
        """The value of a key if it was written here; what is below does not count."""
        record = self._above.get(key)
        return None if record is None else _value(key, record)

    def iterate(self, start: bytes, stop: bytes, reverse: bool = False) -> Iterator[tuple[bytes, bytes]]:
        # Not a generator: what both show is fixed now.
        return _merged(self._below.iterate(start, stop, reverse), self._above.iterate(start, stop, reverse), reverse)

    def write(self, batch: Batch, sync: bool = True) -> None:
        self._above.write(
            {key: _GONE if value is None else _PRESENT + value for key, value in batch.items()}, sync=sync
        )

    def view(self) -> Store:
        return OverlayStore(self._below.view(), self._above.view())

    def changes(self, start: bytes, stop: bytes) -> Iterator[tuple[bytes, bytes | None]]:
        """What was written here, in order of key; None where the key goes."""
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
    if record == _GONE:
        return None
    raise UnknownDurableState(f"record {key.hex()} is not one of a store that lies over another")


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


def fold(over: OverlayStore, into: Store, start: bytes = b"", stop: bytes = b"\xff" * 64) -> None:
    """Write to a store what was written here under the keys ``start`` <= key < ``stop``, a bounded batch at a time.

    Each is synced. Else a power cut could tear the log of a store that others rely on, which then cannot be opened; or
    lose an older log of LevelDB's, though what was written after it is there.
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
