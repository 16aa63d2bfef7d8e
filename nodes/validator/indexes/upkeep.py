"""Builds the indexes and lists deferred records, in the executing thread and between blocks."""

import asyncio
import contextlib
from collections.abc import Callable
from functools import partial

from comity._ledger.store.interface import StoreUnavailable
from comity._nodes.validator.execution.apply_loop import ApplyLoop
from comity._nodes.validator.indexes.log_index import PAUSE_S, DerivedIndex, LogIndex, build_index
from comity._nodes.validator.indexes.state_lists import SLICE_RECORDS, WAITING_MAX_RECORDS, StateLists

# Without a reader, this many deferred keys are listed in each interval: several times what a busy post changes.
_UNREAD_RECORDS = 16
_UNREAD_INTERVAL_S = 1.0
# More new entries than that in an interval are a load. Nothing is listed unasked until it has been over for this long.
_LOAD_OVER_S = 5.0
# After listing, readers wait this many times as long as it took, up to that interval. Blocks keep the processor.
_REST_FACTOR = 4
# Listing a key for the work list alone costs a fraction, and its reader waits for a block between any two slices.
_WORK_SLICE_RECORDS = 2048
# For this long after a reader has waited for the work list, its backlog is checked at this interval.
_READER_EXPECTED_S = 10.0
_BACKLOG_POLL_S = 0.1
_SUMMARY_INTERVAL_S = 60.0


class _Readers:
    """The requests that wait for deferred keys to be listed."""

    def __init__(self) -> None:
        self.present = asyncio.Event()
        self._listed = asyncio.Event()

    async def wait(self) -> None:
        self.present.set()
        await self._listed.wait()

    def wake(self) -> None:
        self.present.clear()
        self._listed.set()
        self._listed = asyncio.Event()


class IndexUpkeep:
    """The validator's background tasks for its indexes, and the way to wait for them."""

    def __init__(self, applying: ApplyLoop, log_index: LogIndex) -> None:
        self._applying = applying
        self._log_index = log_index
        self._readers = _Readers()
        self._work_readers = _Readers()

    async def keep_index(self) -> None:
        """Build the log index between blocks until it covers the whole log."""
        await self._keep_up(self._log_index, "log index")

    async def keep_lists(self, lists: StateLists) -> None:
        """Build the state lists between blocks until they are complete."""
        await self._keep_up(lists, "state lists")

    async def list_deferred_records(self, lists: StateLists) -> None:
        """List deferred keys between blocks: all of them on request, and otherwise a few each second.

        Under load, the few would not keep up, and most of their records would change again.

        This is a task of its own: a request's task is cancelled when its client disconnects, which would leave the
        thread running without the lock.
        """
        loop = asyncio.get_running_loop()
        loaded_until_s = loop.time()
        while True:
            size = self._log_index.covered
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(_UNREAD_INTERVAL_S):
                    await self._readers.present.wait()
            if self._log_index.covered - size > _UNREAD_RECORDS:
                loaded_until_s = loop.time() + _LOAD_OVER_S
            if self._readers.present.is_set() or lists.waiting > WAITING_MAX_RECORDS:
                await self._list_slices(self._readers, lists.list_waiting, lambda: lists.waiting, SLICE_RECORDS)
            elif lists.waiting and loop.time() >= loaded_until_s:
                with contextlib.suppress(StoreUnavailable):  # the keys stay deferred
                    await self._list_slice(self._readers, lambda: lists.list_waiting(_UNREAD_RECORDS))

    async def list_deferred_work(self, lists: StateLists) -> None:
        """Bring the work list up to date on request, however far behind the other lists are.

        A console asks again within seconds, so for a while a large backlog is listed before the next request.
        """
        loop, readers = asyncio.get_running_loop(), self._work_readers
        expected_until_s = loop.time()
        while True:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(_BACKLOG_POLL_S if loop.time() < expected_until_s else None):
                    await readers.present.wait()
            if readers.present.is_set():
                expected_until_s = loop.time() + _READER_EXPECTED_S
                await self._list_slices(
                    readers, lists._list_work, lambda: len(lists._waiting_work), _WORK_SLICE_RECORDS
                )
            elif len(lists._waiting_work) >= SLICE_RECORDS and not self._applying.is_catching_up():
                with contextlib.suppress(StoreUnavailable):  # the keys stay deferred
                    await self._list_slice(readers, partial(lists._list_work, _WORK_SLICE_RECORDS))

    async def _list_slices(
        self, readers: _Readers, list_some: Callable[[int], bool], waiting: Callable[[], int], most: int
    ) -> None:
        """List slices while a reader waits or too many keys are deferred, and then rest."""

        def list_slice(before: int) -> bool:
            # Also twice what the blocks have deferred meanwhile, or busy blocks would outrun the listing.
            return list_some(most + 2 * max(0, waiting() - before))

        loop = asyncio.get_running_loop()
        began_s = loop.time()
        try:
            while readers.present.is_set() or waiting() > WAITING_MAX_RECORDS:
                await self._list_slice(readers, partial(list_slice, waiting()))
        except StoreUnavailable:  # the keys stay deferred
            readers.wake()
        await asyncio.sleep(min(_REST_FACTOR * (loop.time() - began_s), _UNREAD_INTERVAL_S))

    async def _list_slice(self, readers: _Readers, list_slice: Callable[[], bool]) -> None:
        async with self._applying.executing:
            if not await self._applying.in_thread(list_slice):
                # Before the lock is released, so that the readers run before the next block.
                readers.wake()

    async def summarise_dwell_times(self) -> None:
        """Summarise the dwell times of finished hours, between blocks."""
        await self._repeat(self._log_index.dwell_times.summarise)

    async def write_deferred_search_rows(self) -> None:
        """Write the search rows that blocks had no room for, between blocks."""
        await self._repeat(self._log_index.write_deferred)

    async def _repeat(self, work: Callable[[], bool]) -> None:
        """Do work that no reader waits for: slice after slice while there is some, and then at long intervals."""
        more = False
        while True:
            await asyncio.sleep(PAUSE_S if more else _SUMMARY_INTERVAL_S)
            more = False
            if self._log_index.complete and not self._applying.is_catching_up():
                with contextlib.suppress(StoreUnavailable):
                    async with self._applying.executing:
                        more = await self._applying.in_thread(work)

    async def list_waiting(self) -> None:
        """Ask `list_deferred_records` to list the deferred records, and wait until it has tried."""
        await self._readers.wait()

    async def list_work(self) -> None:
        """Ask `list_deferred_work` to bring the work list up to date, and wait until it has tried."""
        await self._work_readers.wait()

    async def _keep_up(self, index: DerivedIndex, part: str) -> None:
        applying = self._applying
        await build_index(index, applying.executing, applying.in_thread, part, blocks_wait=applying.is_catching_up)
