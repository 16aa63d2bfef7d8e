"""Serves the whole state, a page at a time, to gateways whose callers export it.

The pages of one export come from one view of the store, as those of a snapshot do. A view keeps the store from
reclaiming space, so there are few, readers share them, and each ends when it is idle or old.
"""

import asyncio
from concurrent.futures import Executor
from dataclasses import dataclass

from comity._ledger.chain.chain import Chain
from comity._ledger.chain.store_keys import STATE
from comity._ledger.state.statestream import state_chunks
from comity._ledger.store.interface import Store

MAX_VIEWS = 2
MAX_IDLE_S = 120.0
MAX_AGE_S = 24 * 3600.0
PAGE_BYTES = 1024 * 1024


@dataclass(slots=True)
class _View:
    store: Store
    opened_s: float
    used_s: float
    readers: int = 0


class StatePages:
    def __init__(self, chain: Chain, reading: Executor) -> None:
        self._chain = chain
        self._reading = reading
        self._views: dict[int, _View] = {}

    async def page(self, size: int, after: bytes) -> tuple[int, bytes] | None:
        """Return the size of the log and the records after a path, or None if that state is not held.

        A size of 0 begins an export, with the newest state for which there is room.
        """
        loop = asyncio.get_running_loop()
        size = size or self._open(loop)
        view = self._views.get(size)
        if view is None or loop.time() > view.opened_s + MAX_AGE_S:
            return None
        view.readers += 1
        read = loop.run_in_executor(self._reading, _read_page, view.store, after)

        def done(_: object) -> None:
            view.readers, view.used_s = view.readers - 1, loop.time()

        read.add_done_callback(done)
        return size, await asyncio.shield(read)  # the view must stay open for the thread, even if the caller is gone

    def _open(self, loop: asyncio.AbstractEventLoop) -> int:
        if len(self._views) >= MAX_VIEWS:
            return max(self._views)
        store = self._chain._store.view()
        try:
            size = Chain.open(store).size
        except BaseException:
            store.close()
            raise
        if size in self._views:
            store.close()
        else:
            self._views[size] = _View(store, loop.time(), loop.time())
            loop.call_later(MAX_IDLE_S, self._close_if_idle, loop, size)
        return size

    def _close_if_idle(self, loop: asyncio.AbstractEventLoop, size: int) -> None:
        view = self._views[size]
        left_s = MAX_IDLE_S if view.readers else view.used_s + MAX_IDLE_S - loop.time()
        if left_s > 0:
            loop.call_later(left_s, self._close_if_idle, loop, size)
        else:
            self._views.pop(size).store.close()


def _read_page(store: Store, after: bytes) -> bytes:
    return next(state_chunks(store, STATE, PAGE_BYTES, after=after), b"")
