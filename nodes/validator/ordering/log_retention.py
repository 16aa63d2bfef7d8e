"""Decides how much of the executed Raft log a validator retains, limited by number of blocks and by bytes.

Guarantees: `compactable_index` returns the index up to which old blocks may be deleted. After it, at most `max_entries`
blocks and little more than `max_bytes` remain. The index never decreases and never passes the applied index. Memory and
the work per call are bounded, however long the log is.

Sizes are summed in buckets of `BUCKET` blocks, and a bucket is dropped as a unit, so the newest bucket stays even if it
is too large. After a restart the sizes are counted again, `COUNT_BYTES` per call; until then more may be retained,
never less.

Deleting entries, and checking whether a follower still needs them, is done by `nodes.validator.ordering.raft_ordering`.
"""

from collections import deque
from collections.abc import Sequence
from typing import Protocol

from comity._consensus.messages import Entry

BUCKET = 16
COUNT_BYTES = 1024 * 1024


class RaftLogReader(Protocol):
    def first_index(self) -> int: ...

    def last_index(self) -> int: ...

    def entries(self, low: int, high: int, max_bytes: int) -> Sequence[Entry]: ...


class LogRetention:
    def __init__(self, order: RaftLogReader, *, max_entries: int, max_bytes: int) -> None:
        self._order = order
        self._max_entries, self._max_bytes = max_entries, max_bytes
        self._counted = order.first_index() - 1
        # The last index and total size of each bucket, oldest first.
        self._buckets: deque[tuple[int, int]] = deque()
        self.bytes = 0
        self._forgettable = 0

    def compactable_index(self, applied: int) -> int:
        """Return the index up to which the Raft log may be compacted, given that ``applied`` is persisted in the
        ledger.
        """
        self._drop_compacted()
        self._count(min(applied, self._order.last_index()))
        while len(self._buckets) > 1 and self.bytes > self._max_bytes:
            last, size = self._buckets.popleft()
            self.bytes -= size
            self._forgettable = last
        self._forgettable = max(self._forgettable, applied - self._max_entries)
        return self._forgettable

    def _drop_compacted(self) -> None:
        """Drop the buckets that have been compacted since the last call."""
        base = self._order.first_index() - 1
        while self._buckets and self._buckets[0][0] <= base:
            self.bytes -= self._buckets.popleft()[1]
        self._counted = max(self._counted, base)

    def _count(self, until: int) -> None:
        if until <= self._counted:
            return
        for entry in self._order.entries(self._counted + 1, until + 1, COUNT_BYTES):
            self._counted = entry.index
            self.bytes += len(entry.data)
            if self._buckets and self._buckets[-1][0] % BUCKET:
                self._buckets[-1] = entry.index, self._buckets[-1][1] + len(entry.data)
            else:
                self._buckets.append((entry.index, len(entry.data)))
