"""Keeps the newest state of the ledger that a final checkpoint covers, for who can come back by nothing else.

A snapshot is of the present, which becomes final a moment later. But if the only running validator of an authority
signs another root, or nothing, then nothing more becomes final. Its colleague that comes back just then needs a
snapshot that it can believe, and the Raft log from there on. Only then can it sign, and things go on.

Promises: the Raft log is not shortened beyond what is kept here. `REFRESH_ENTRIES` positions later a newer state takes
its place, so that LevelDB need not keep old records for long.

Does not: survive the end of the process. If every validator that has the ledger starts again while nothing becomes
final, the authority recovers as one that has lost all its validators (docs/repair.md).
"""

from __future__ import annotations

from comity.ledger.chain.chain import Chain
from comity.ledger.chain.snapshot import SnapshotSource
from comity.ledger.store.interface import Store

REFRESH_ENTRIES = 1000


class HeldSnapshot:
    """Belongs to the event loop. Who takes the snapshot may read it in any thread, and gives it back."""

    def __init__(self, store: Store, chain: Chain, *, refresh_entries: int = REFRESH_ENTRIES) -> None:
        self._store = store
        self._chain = chain
        self._refresh_entries = refresh_entries
        self._final: SnapshotSource | None = None
        # Taken of the present, which is not final yet.
        self._next: SnapshotSource | None = None
        self._reached = 0
        self._closed = False

    def refresh(self) -> int:
        """Return up to which position the Raft log may go, because a snapshot of what came of it is here."""
        if self._next is not None and self._next.describe(self._chain) is not None:
            self._drop_final()
            self._final, self._next = self._next, None
            self._reached = self._final.applied
        if (
            self._next is None
            and self._chain.initialised
            and (not self._reached or self._chain.applied - self._reached >= self._refresh_entries)
        ):
            self._next = SnapshotSource(self._store)
        return self._reached

    def take(self) -> SnapshotSource | None:
        """The newest that is final; None if there is none, or somebody has it."""
        taken, self._final = self._final, None
        return taken

    def give_back(self, source: SnapshotSource) -> None:
        if self._final is None and source.applied == self._reached and not self._closed:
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
