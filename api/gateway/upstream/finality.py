"""Tracks the newest final checkpoint and notifies callers that wait for an entry to become final.

The final size only grows: an older checkpoint that arrives late is ignored. This module uses no clock and no network.
"""

import asyncio
import heapq
from collections.abc import Callable
from itertools import count

import structlog

log = structlog.get_logger("comity.api.gateway.upstream.finality")


class FinalityWaiter:
    """A handle for a callback that waits for finality. `cancel` is idempotent and has no effect after the callback."""

    __slots__ = ("_cancelled", "callback")

    def __init__(self, callback: Callable[[], None], cancelled: Callable[[], None]) -> None:
        self.callback: Callable[[], None] | None = callback
        self._cancelled = cancelled

    def cancel(self) -> None:
        if self.callback is not None:
            self.callback = None
            self._cancelled()


class FinalityTracker:
    """Tracks the newest checkpoint that both authorities cosigned, and the callers that wait for a later one."""

    def __init__(self) -> None:
        self.size = 0
        self.checkpoint = b""
        self._heap: list[tuple[int, int, FinalityWaiter]] = []
        self._cancelled = 0
        self._order = count()
        self._beyond: set[asyncio.Future[None]] = set()

    @property
    def waiting(self) -> int:
        """The number of callbacks that wait for an entry to become final."""
        return len(self._heap) - self._cancelled

    def when_final(self, index: int, callback: Callable[[], None]) -> FinalityWaiter:
        """Call `callback` when entry `index` is final, immediately if it already is."""
        waiting = FinalityWaiter(callback, self._one_cancelled)
        if index < self.size:
            waiting.callback = None
            callback()
        else:
            heapq.heappush(self._heap, (index, next(self._order), waiting))
        return waiting

    def _one_cancelled(self) -> None:
        """Compact the heap when most waiters are cancelled. While finality stalls, nothing else removes them."""
        self._cancelled += 1
        if 2 * self._cancelled > len(self._heap):
            # In place, because `advance` may be iterating over the heap.
            self._heap[:] = [entry for entry in self._heap if entry[2].callback is not None]
            heapq.heapify(self._heap)
            self._cancelled = 0

    def advance(self, size: int, checkpoint: bytes) -> None:
        """Record a new final checkpoint and call the callbacks of the entries that it covers, in log order."""
        if size <= self.size:
            return
        self.size = size
        self.checkpoint = checkpoint
        heap = self._heap
        while heap and heap[0][0] < size:
            waiting = heapq.heappop(heap)[2]
            callback, waiting.callback = waiting.callback, None
            if callback is None:
                self._cancelled -= 1
                continue
            try:
                callback()
            except Exception:
                # One failing callback must not block the others.
                log.error("not_told", what="an entry is final", exc_info=True)
        self.wake()

    async def beyond(self, size: int) -> int:
        """Wait until the final size exceeds `size` or `wake` is called, and return the final size."""
        if self.size <= size:
            future: asyncio.Future[None] = asyncio.get_running_loop().create_future()
            self._beyond.add(future)
            try:
                await future
            finally:
                self._beyond.discard(future)
        return self.size

    def wake(self) -> None:
        """Wake every caller that waits in `beyond`, for a new checkpoint or for shutdown."""
        beyond, self._beyond = self._beyond, set()
        for future in beyond:
            if not future.done():
                future.set_result(None)
