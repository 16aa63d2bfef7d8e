"""Pins the newest ledger state that a final checkpoint covers, to serve as a snapshot when finality has stalled.

A snapshot normally shows the current state, which becomes final a moment later. But if the only running validator of an
authority signs a different root, or nothing, then nothing more becomes final. Another validator of that authority that
returns then needs a snapshot it can trust, and the Raft log from there on, before it can sign and restore finality.

Guarantees: the Raft log is not compacted beyond the pinned state. A newer state replaces it every `REFRESH_ENTRIES`
entries, so that LevelDB need not retain old records for long.

The pin does not survive a restart. If every validator that has the ledger restarts while finality is stalled, the
authority must recover as if it had lost all its validators (docs/guides/repair.md).
"""

from comity._ledger.chain.chain import Chain
from comity._ledger.chain.snapshot import SnapshotSource
from comity._ledger.store.interface import Store

REFRESH_ENTRIES = 1000


class PinnedSnapshot:
    """A pinned view of the newest final ledger state. Use from the event loop only.

    The caller of `take` may read the snapshot in any thread, and must return it with `give_back`.
    """

    def __init__(self, store: Store, chain: Chain, *, refresh_entries: int = REFRESH_ENTRIES) -> None:
        self._store = store
        self._chain = chain
        self._refresh_entries = refresh_entries
        self._final: SnapshotSource | None = None
        # A view of a more recent state, which is not final yet.
        self._next: SnapshotSource | None = None
        self._pinned_index = 0
        self._closed = False

    def refresh(self) -> int:
        """Advance the pinned state if due, and return the Raft log index that it covers, up to which compaction is
        safe.
        """
        if self._next is not None and self._next.describe(self._chain) is not None:
            self._drop_final()
            self._final, self._next = self._next, None
            self._pinned_index = self._final.applied
        if (
            self._next is None
            and self._chain.initialised
            and (not self._pinned_index or self._chain.applied - self._pinned_index >= self._refresh_entries)
        ):
            self._next = SnapshotSource(self._store)
        return self._pinned_index

    @property
    def _has_final(self) -> bool:
        return self._final is not None

    def take(self) -> SnapshotSource | None:
        """Borrow the newest final snapshot. Return None if there is none or it is already borrowed."""
        taken, self._final = self._final, None
        return taken

    def give_back(self, source: SnapshotSource) -> None:
        if self._final is None and source.applied == self._pinned_index and not self._closed:
            self._final = source
        else:
            source.close()

    def close(self) -> None:
        self._closed = True
        self._drop_final()
        if self._next is not None:
            self._next.close()

    def _drop_final(self) -> None:
        if self._final is not None:
            self._final.close()
