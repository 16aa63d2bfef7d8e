"""Reads pages of final log entries once and shares them between all listeners.

Final entries never change, so a cached page stays correct, although it may lack later entries. Listeners at the same
position share one request and one parse.
"""

import asyncio
from collections import OrderedDict
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple

from comity._api.gateway.upstream.pool import ValidatorPool
from comity._ledger.errors import Malformed
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import parse_entry

PAGE_MAX_ENTRIES = 256
CACHED_PAGES_MAX = 64


@dataclass(frozen=True, slots=True)
class FeedEntry:
    """One accepted statement on the log."""

    index: int
    height: int
    block_time_ms: int
    statement: Statement
    version: int | None = None
    states: tuple[tuple[str, str], ...] = ()  # pairs of a state machine and its state, the main machine first
    block: tuple[int, bytes] | None = None  # the index and the bytes of its block's record, if the validator sent it


class FeedPage(NamedTuple):
    """A page of statements and the position after them. Block records are skipped."""

    entries: tuple[FeedEntry, ...]
    next: int


class EntryFeed:
    """Reads and caches pages of final entries, of the whole log or of one subject."""

    def __init__(self, pool: ValidatorPool) -> None:
        self._pool = pool
        self._pages: OrderedDict[tuple[int, str], asyncio.Task[FeedPage]] = OrderedDict()
        self._genesis = b""

    async def genesis(self) -> bytes:
        """Return the first entry, or nothing if it is not final yet."""
        if not self._genesis:
            self._genesis = b"".join(entry.raw for entry in (await self._pool.entries(0, 1)).entries)
        return self._genesis

    async def page(self, first: int, subject: str) -> FeedPage:
        """Return the page that starts at `first`. If there are no entries yet, it is empty and `next` equals
        `first`.
        """
        key = (first, subject)
        task = self._pages.get(key)
        if task is None:
            task = asyncio.create_task(self._read(first, subject))
            self._pages[key] = task
            task.add_done_callback(partial(self._forget_unless_read, key))
            if len(self._pages) > CACHED_PAGES_MAX:
                self._pages.popitem(last=False)
        # A cancelled listener must not cancel the read for the others.
        return await asyncio.shield(task)

    def _forget_unless_read(self, key: tuple[int, str], task: asyncio.Task[FeedPage]) -> None:
        """Evict a page that failed or was empty, so that the next request reads it again."""
        is_read = not task.cancelled() and task.exception() is None and task.result().next > key[0]
        if not is_read and self._pages.get(key) is task:
            del self._pages[key]

    async def _read(self, first: int, subject: str) -> FeedPage:
        final_size = self._pool.finality.size
        reply = await self._pool.entries(first, PAGE_MAX_ENTRIES, subject, may_lag=True)
        entries = []
        after = first
        for entry in reply.entries:
            after = entry.index + 1
            try:
                parsed = parse_entry(entry.raw)
            except Malformed:
                continue  # the audit detects a validator that serves this; the stream skips it
            if isinstance(parsed, Statement):
                version = entry.result.version or None
                states = tuple(zip(entry.result.machines, entry.result.states, strict=False))
                block = (entry.block_record_index, entry.block_record) if entry.block_record else None
                entries.append(
                    FeedEntry(entry.index, entry.height, entry.block_time_ms, parsed, version, states, block)
                )
        if subject:
            # A subject's entries are not contiguous, so only the validator knows how far it has scanned. Do not advance
            # past what was final when the request was sent.
            after = max(after, min(reply.next, final_size))
        return FeedPage(tuple(entries), after)
