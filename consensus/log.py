"""The core's view of the Raft log: the persisted entries, plus an in-memory tail.

The tail holds every entry that is not yet persisted, and the newest persisted ones up to a byte limit, so recent
entries are read without disk access. Older entries are read from storage, so a leader that never commits cannot exhaust
memory.

Guarantees: `applied <= committed <= last_index`, and `stable_index <= last_index`. An entry is released for execution
only when it is committed *and* persisted on this member's own disk.

This module does not write to storage; the caller does, through `Ready`. See thesis sections 3.5 and 3.6.
"""

from collections.abc import Sequence
from itertools import accumulate
from typing import Protocol

from comity._consensus.errors import Compacted, IndexBeyondLog, UnknownDurableState
from comity._consensus.messages import MAX_UNCOMMITTED_ENTRIES, Entry, HardState, Snapshot
from comity._consensus.quorum import Membership

# How many entries one rejection may scan backwards. Raft allows more, but a peer must not control how long we work.
MAX_BACKTRACK_ENTRIES = 4096


class Storage(Protocol):
    """The interface through which the Raft core reads the persisted log.

    The core only reads what an advanced `Ready` has written. `term` and `entries` may raise NotReadable: the core then
    sends nothing to the follower, or drops the incoming message.
    """

    def initial_state(self) -> tuple[HardState, Membership]:
        """Return the persisted hard state and membership; on a new disk, an empty HardState and the genesis membership.

        The membership is as of `first_index() - 1`: changes that are still in the log are applied on top of it.
        """

    def configuration_indexes(self) -> Sequence[int]:
        """Return the indexes of all persisted CONFIGURATION entries in ascending order. Called once, at startup."""

    def first_index(self) -> int:
        """Return the first index that `entries` can return: 1 on a new disk, snapshot index + 1 after a snapshot."""

    def last_index(self) -> int:
        """Return the last persisted index, or `first_index() - 1` if there are no entries."""

    def term(self, index: int) -> int:
        """Return the term at an index in `first_index() - 1 .. last_index()`.

        Raises Compacted below that range and IndexBeyondLog above it.
        """

    def entries(self, low: int, high: int, max_bytes: int) -> Sequence[Entry]:
        """Return the entries in `low <= index < high` whose data fits in `max_bytes`, but always at least one."""

    def snapshot(self) -> Snapshot:
        """Return the newest snapshot, for a follower that needs compacted entries. Raises SnapshotUnavailable."""

    def compact(self, index: int) -> None:
        """Delete the entries up to and including `index`. Must keep the term and the membership as of `index`."""


class Log:
    """The Raft log with its commit, applied and persisted indexes. Only the core calls it, so arguments are trusted."""

    __slots__ = (
        "_handed_index",
        "_max_tail_bytes",
        "_startup_index",
        "_storage",
        "_tail",
        "_tail_bytes",
        "_tail_first",
        "_total_bytes",
        "_total_first",
        "applied",
        "committed",
        "first_index",
        "last_index",
        "pending_snapshot",
        "stable_index",
    )

    def __init__(
        self, storage: Storage, *, commit: int, applied: int, max_tail_bytes: int, max_uncommitted_bytes: int
    ) -> None:
        self._storage = storage
        self.first_index = storage.first_index()
        self.last_index = storage.last_index()
        if self.last_index < self.first_index - 1:
            raise UnknownDurableState(
                f"log ends before it begins: first index {self.first_index}, last index {self.last_index}"
            )
        least = max(commit, applied)
        if self.last_index < least:
            raise UnknownDurableState(
                f"log is shorter than the commit index: expected at least {least}, got {self.last_index}"
            )
        if applied < self.first_index - 1:
            raise UnknownDurableState(
                f"log begins after the applied index: expected first index at most {applied + 1}, got "
                f"{self.first_index}"
            )
        self.stable_index = self.last_index
        # Applied entries are committed even if the stored commit index was lost: `commit` need not be synced.
        self.committed = max(commit, applied)
        self.applied = applied
        self.pending_snapshot: Snapshot | None = None
        self._tail: list[Entry] = []
        self._tail_first = self.last_index + 1
        self._tail_bytes = 0
        self._max_tail_bytes = max_tail_bytes
        # The newest entry whose current version has been handed to the caller to persist.
        self._handed_index = self.last_index
        # The end of the log at startup. Entries up to here do not count towards the limit on uncommitted entries.
        self._startup_index = self.last_index
        # Prefix sums: the data bytes in `_total_first < index <= _total_first + n`, for every n up to the end of the
        # log.
        self._total_first, self._total_bytes = self._measure(max_uncommitted_bytes)

    def _measure(self, enough_bytes: int) -> tuple[int, list[int]]:
        """Compute the prefix sums of uncommitted entry sizes, reading back from the end until `enough_bytes`."""
        sizes: list[int] = []
        total, index = 0, self.last_index
        while index > self.committed and total < enough_bytes and len(sizes) < MAX_UNCOMMITTED_ENTRIES:
            size = len(self._storage.entries(index, index + 1, enough_bytes)[0].data)
            sizes.append(size)
            total += size
            index -= 1
        return index, list(accumulate(reversed(sizes), initial=0))

    @property
    def uncommitted_bytes(self) -> int:
        """The total data size of uncommitted entries. Of those from before startup, only the newest may be counted."""
        totals = self._total_bytes
        return totals[-1] - totals[max(self.committed - self._total_first, 0)]

    def uncommitted_since_start(self, high: int) -> tuple[int, int]:
        """Return the count and total size of the uncommitted entries up to `high` that were stored since startup."""
        first, totals = self._total_first, self._total_bytes
        low = max(self.committed, self._startup_index)
        return (high - low, totals[high - first] - totals[low - first]) if high > low else (0, 0)

    def term(self, index: int) -> int:
        if index >= self._tail_first:
            if index > self.last_index:
                raise IndexBeyondLog(f"index {index} is beyond the log, which ends at {self.last_index}")
            return self._tail[index - self._tail_first].term
        if self.pending_snapshot is not None:
            metadata = self.pending_snapshot.metadata
            if index == metadata.index:
                return metadata.term
            raise Compacted(f"index {index} is older than the snapshot at {metadata.index}")
        if index < self.first_index - 1:
            raise Compacted(f"index {index} is older than the log, which begins at {self.first_index}")
        return self._storage.term(index)

    @property
    def last_term(self) -> int:
        return self.term(self.last_index)

    def matches(self, index: int, term: int) -> bool:
        """Return whether the log has an entry of this term at this index (the consistency check of section 3.5)."""
        try:
            return index <= self.last_index and self.term(index) == term
        except Compacted:
            return False

    def is_up_to_date(self, last_index: int, last_term: int) -> bool:
        """Return whether a candidate's log is at least as up to date as ours (section 3.6.1)."""
        own = self.last_term
        return last_term > own or (last_term == own and last_index >= self.last_index)

    def slice(self, low: int, high: int, max_bytes: int) -> tuple[Entry, ...]:
        """Return the entries in `low <= index < high` that fit in `max_bytes`; at least one unless the range is
        empty.
        """
        if low < self.first_index:
            raise Compacted(f"index {low} is older than the log, which begins at {self.first_index}")
        if low >= high:
            return ()
        taken: list[Entry] = []
        size = 0
        if low < self._tail_first:
            stop = min(high, self._tail_first)
            taken.extend(self._storage.entries(low, stop, max_bytes))
            size = sum(len(entry.data) for entry in taken)
            if len(taken) < stop - low or size >= max_bytes:
                return tuple(taken)
            low = stop
        start = low - self._tail_first
        for entry in self._tail[start : start + high - low]:
            size += len(entry.data)
            if size > max_bytes and taken:
                break
            taken.append(entry)
        return tuple(taken)

    def append(self, entries: Sequence[Entry]) -> None:
        """Append entries that directly follow the end of the log."""
        totals = self._total_bytes
        before = total = totals[-1]
        for entry in entries:
            total += len(entry.data)
            totals.append(total)
        self._tail.extend(entries)
        self.last_index += len(entries)
        self._tail_bytes += total - before
        committed = self.committed - self._total_first
        if committed > MAX_BACKTRACK_ENTRIES:
            del totals[:committed]
            self._total_first = self.committed

    def first_conflict(self, entries: Sequence[Entry]) -> int:
        """Return the position of the first entry that is missing or has another term here, or `len(entries)` if
        none.
        """
        last = self.last_index
        for position, entry in enumerate(entries):
            if entry.index > last or self.term(entry.index) != entry.term:
                return position
        return len(entries)

    def replace(self, entries: Sequence[Entry]) -> None:
        """Truncate the log at the first of these entries and append them. No committed entry may be affected."""
        keep = entries[0].index - 1
        if keep < self.last_index:
            if keep < self._tail_first:
                self._tail, self._tail_first, self._tail_bytes = [], keep + 1, 0
            else:
                cut = keep + 1 - self._tail_first
                self._tail_bytes -= sum(len(entry.data) for entry in self._tail[cut:])
                del self._tail[cut:]
            if keep < self._total_first:
                self._total_first, self._total_bytes = keep, [0]
            else:
                del self._total_bytes[keep + 1 - self._total_first :]
            self.last_index = keep
            self.stable_index = min(self.stable_index, keep)
            self._handed_index = min(self._handed_index, keep)
            self._startup_index = min(self._startup_index, keep)
        self.append(entries)

    def backtrack(self, index: int, term: int) -> tuple[int, int]:
        """Return the newest (index, term) at or before `index` whose term is at most `term`; term 0 if it is compacted.

        This lets one rejection skip all entries of the terms that cannot match, instead of a single entry (section
        3.5).
        """
        floor = max(index - MAX_BACKTRACK_ENTRIES, 0)
        try:
            while True:
                own = self.term(index)
                if own <= term or index <= floor:
                    return index, own
                index -= 1
        except Compacted, IndexBeyondLog:
            return index, 0

    def restore(self, snapshot: Snapshot) -> None:
        """Discard the whole log and replace it with a snapshot."""
        index = snapshot.metadata.index
        self.pending_snapshot = snapshot
        self._tail, self._tail_first, self._tail_bytes = [], index + 1, 0
        self.first_index = index + 1
        self.last_index = self.stable_index = self._handed_index = self._startup_index = self.committed = index
        self._total_first, self._total_bytes = index, [0]

    # Handing entries to `Ready`, and recording its completion.

    @property
    def has_unwritten(self) -> bool:
        return self._handed_index < self.last_index

    def take_unwritten(self) -> tuple[Entry, ...]:
        """Return the entries not yet handed out for writing. If the first replaces a stored entry, all later ones go
        too.
        """
        if self._handed_index == self.last_index:
            return ()
        taken = tuple(self._tail[self._handed_index + 1 - self._tail_first :])
        self._handed_index = self.last_index
        return taken

    def written(self, index: int) -> None:
        """Mark the handed-out entries up to `index` as persisted, except those that have since been replaced."""
        self.stable_index = max(self.stable_index, min(index, self._handed_index))
        self._trim()

    def snapshot_written(self, snapshot: Snapshot) -> None:
        self.applied = max(self.applied, snapshot.metadata.index)
        if self.pending_snapshot is snapshot:
            self.pending_snapshot = None

    @property
    def has_appliable(self) -> bool:
        return self.pending_snapshot is None and min(self.committed, self.stable_index) > self.applied

    def appliable(self, max_bytes: int) -> tuple[Entry, ...]:
        """Return the committed, locally persisted entries that have not yet been handed out for applying."""
        if not self.has_appliable:
            return ()
        return self.slice(self.applied + 1, min(self.committed, self.stable_index) + 1, max_bytes)

    def applied_to(self, index: int) -> None:
        self.applied = max(self.applied, index)

    def compact(self, index: int) -> None:
        self._storage.compact(index)
        self.first_index = max(self.first_index, index + 1)

    def snapshot(self) -> Snapshot:
        return self.pending_snapshot if self.pending_snapshot is not None else self._storage.snapshot()

    def _trim(self) -> None:
        """Evict the oldest persisted entries from the in-memory tail, down to half the limit."""
        if self._tail_bytes <= self._max_tail_bytes and len(self._tail) <= MAX_BACKTRACK_ENTRIES:
            return
        droppable = self.stable_index + 1 - self._tail_first
        keep_entries = len(self._tail) - MAX_BACKTRACK_ENTRIES // 2
        count = 0
        while count < droppable and (self._tail_bytes > self._max_tail_bytes // 2 or count < keep_entries):
            self._tail_bytes -= len(self._tail[count].data)
            count += 1
        if count:
            del self._tail[:count]
            self._tail_first += count
