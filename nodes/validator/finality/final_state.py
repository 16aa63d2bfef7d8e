"""Retains the state of the newest final checkpoint, so that status proofs can be made while execution continues.

By the time a checkpoint is final, the state has often changed again. So this module keeps a view of the store for each
block that is not final yet, and for the newest final one. A view keeps the tables that compaction replaces
meanwhile. At most `MAX_VIEWS` are kept, and only for `WANTED_S` after the last request for a proof.

`latest` returns a checkpoint and the state of the same block. The checkpoint is final and stored here, and the state
matches the root in its block record. If no such checkpoint becomes final in time, it raises `FinalStateUnavailable`.
"""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from threading import Lock

from comity._ledger.chain.chain import Chain
from comity._ledger.chain.store_keys import STATE
from comity._ledger.errors import LedgerError, UnknownDurableState
from comity._ledger.state.statemap import StateMap
from comity._ledger.state.status_proof import StatusProof
from comity._ledger.store.interface import Store
from comity._ledger.tlog.entry import BlockRecord, parse_entry
from comity._nodes.validator.machine.clock import Clock

WANTED_S = 10.0
MAX_VIEWS = 64
WAIT_S = 2.0
POLL_S = 0.02
# The genesis record and one block record. Before that, no block commits to a state.
FIRST_BLOCK_SIZE = 2


class FinalStateUnavailable(Exception):
    """No final checkpoint with a retained state is available yet. The caller may retry."""


@dataclass(frozen=True, slots=True)
class FinalBlock:
    """A final checkpoint, its last block, and the state after it. Use it immediately: its view may be closed later."""

    size: int
    root: bytes
    note: bytes
    block: BlockRecord
    path: tuple[bytes, ...]  # from the block record to the root
    state: StateMap

    def prove(self, key: str) -> StatusProof:
        """Return a proof of the record under a key, or of its absence."""
        found = self.state.prove_record(key)
        if found.root != self.block.state_root:
            raise UnknownDurableState(f"the state after block {self.block.height} is not that of its record")
        return StatusProof(key, found.value, found.proof, self.block, self.path, self.note)


class FinalStateViews:
    """Retains the state of the newest final checkpoint. Call `grown` in the executing thread, the rest on the loop."""

    def __init__(
        self,
        store: Store,
        chain: Chain,
        clock: Clock,
        latest_final: Callable[[], tuple[int, bytes] | None],
        next_change: Callable[[], asyncio.Event],
    ) -> None:
        """Start without views. `next_change` returns an event that is set when the ledger or its final part grows."""
        self._store = store
        self._chain = chain
        self._clock = clock
        self._latest_final = latest_final
        self._next_change = next_change
        self._wanted_until_s = float("-inf")
        self._lock = Lock()
        # Views by the ledger size at which each was taken, oldest first, including that of the newest final size.
        self._views: dict[int, Store] = {}
        self._block: FinalBlock | None = None

    @property
    def views(self) -> int:
        """How many views of the store are kept."""
        return len(self._views)

    def grown(self, size: int) -> None:
        """Take a view of the store. Call straight after writing the block that ends at `size`."""
        if self._clock.monotonic_s() > self._wanted_until_s:
            return
        # The block is already on disk, so a failure to take a view must not look like a failed write.
        with suppress(LedgerError):
            self._add_view(size, self._store.view())

    def _add_view(self, size: int, view: Store) -> None:
        with self._lock:
            if size in self._views:
                # Keep the existing view of this block, which a proof may be using.
                closing = [view]
            else:
                self._views[size] = view
                closing = []
            # Never evict the final view: proofs use it until a newer checkpoint is final.
            held = self._block.size if self._block is not None else None
            others = [each for each in sorted(self._views) if each != held]
            closing += [self._views.pop(each) for each in others[: max(0, len(self._views) - MAX_VIEWS)]]
        for each in closing:
            each.close()

    def became_final(self) -> None:
        """Close the views older than the newest final checkpoint, or all views if no proof was requested recently."""
        final = self._latest_final()
        wanted = self._clock.monotonic_s() <= self._wanted_until_s
        if final is not None and self._views:
            self._close_views(final[0] if wanted else None)

    def _close_views(self, below: int | None) -> None:
        with self._lock:
            closing = [self._views.pop(size) for size in list(self._views) if below is None or size < below]
        if self._block is not None and (below is None or self._block.size < below):
            self._block = None
        for each in closing:
            each.close()

    async def latest(self, at_least: int = 0) -> FinalBlock:
        """Wait for a final checkpoint of at least a given size, and return the newest with the ledger state at that
        point. Raises FinalStateUnavailable.
        """
        self._wanted_until_s = self._clock.monotonic_s() + WANTED_S
        deadline_s = self._clock.monotonic_s() + WAIT_S
        while True:
            change = self._next_change()
            found = self._available()
            if found is not None and found.size >= at_least:
                return found
            if self._clock.monotonic_s() > deadline_s:
                raise FinalStateUnavailable("no checkpoint with an available state has become final in time")
            # Poll as well: a block that is being written is visible before the event is set.
            with suppress(TimeoutError):
                async with asyncio.timeout(POLL_S):
                    await change.wait()

    def _available(self) -> FinalBlock | None:
        final = self._latest_final()
        if final is None or final[0] < FIRST_BLOCK_SIZE:
            return None
        size, note = final
        if self._block is not None and self._block.size == size:
            return self._block
        before = self._chain.growths
        if size not in self._views and self._chain.size == size and not before & 1:
            view = self._store.view()
            if self._chain.growths == before:
                self._add_view(size, view)
            else:
                view.close()
        held = self._views.get(size)
        if held is not None:
            self._close_views(size)
            self._block = self._read(size, note, held)
            return self._block
        return None

    def _read(self, size: int, note: bytes, view: Store) -> FinalBlock:
        block = parse_entry(self._chain.entry(size - 1))
        state = StateMap(view, STATE)
        if not isinstance(block, BlockRecord) or state.root != block.state_root:
            raise UnknownDurableState(f"the state at size {size} is not that of the block record before it")
        path = tuple(self._chain.inclusion_proof(size - 1, size))
        return FinalBlock(size, self._chain.root_at(size), note, block, path, state)

    def close(self) -> None:
        """Close all views."""
        self._close_views(None)
