"""Runs storage calls in threads of their own, so that a stalled server delays no request that does not need it.

Every call has a time limit, after which it raises StorageUnavailable. A call that has begun may still finish later.
"""

import asyncio
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import structlog

from comity._api.gateway.files.storage.interfaces import DATABASE, StorageUnavailable

# For the database, and again for files. A busy thread of any kind may use one connection to PostgreSQL.
MAX_THREADS = 6
CALL_TIMEOUT_S = 60.0
# A lane waits ten seconds for an answer, and a request makes at most two calls with this limit.
LANE_TIMEOUT_S = 4.0

log = structlog.get_logger("comity.api.gateway.files.storage")


class _ThreadPool:
    """Refuses calls at once while every thread is occupied by a call that has timed out."""

    def __init__(self, name: str, size: int, part: str) -> None:
        self._name = name
        self._size = size
        self._part = part
        self._executor = ThreadPoolExecutor(size, name)
        # The deadline of each busy thread's call. It holds even if the caller has stopped waiting earlier.
        self._deadlines_s: dict[int, float] = {}

    async def run[T](self, call: Callable[[], T], timeout_s: float) -> T:
        now_s = time.monotonic()
        overdue_calls = sum(deadline_s <= now_s for deadline_s in self._deadlines_s.copy().values())
        if overdue_calls >= self._size:
            raise StorageUnavailable(self._part, "it has not answered earlier calls")
        limit = asyncio.timeout(timeout_s)
        try:
            async with limit:
                loop = asyncio.get_running_loop()
                return await loop.run_in_executor(self._executor, self._track, call, now_s + timeout_s)
        except TimeoutError as error:
            if not limit.expired():
                raise
            reason = f"no answer within {timeout_s:g} s"
            log.error("storage_unavailable", part=self._part, threads=self._name, error=reason)
            raise StorageUnavailable(self._part, reason) from error

    def _track[T](self, call: Callable[[], T], deadline_s: float) -> T:
        self._deadlines_s[threading.get_ident()] = deadline_s
        try:
            return call()
        finally:
            del self._deadlines_s[threading.get_ident()]


_database_threads = _ThreadPool("database", MAX_THREADS, "storage")
_file_threads = _ThreadPool("files", MAX_THREADS, "storage")
# A database that waits for its standby still answers reads, so these must not queue behind writes.
_lane_readers = _ThreadPool("lane-reads", 3, DATABASE)
_lane_writers = _ThreadPool("lane-writes", 3, DATABASE)


async def in_storage_thread[**P, T](call: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
    """Run a call that uses only the database."""
    return await _database_threads.run(partial(call, *args, **kwargs), CALL_TIMEOUT_S)


async def in_file_thread[**P, T](call: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
    """Run a call that touches stored files. A stalled bucket must not hold up legal holds or gate alerts."""
    return await _file_threads.run(partial(call, *args, **kwargs), CALL_TIMEOUT_S)


async def read_for_lanes[**P, T](call: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
    """Run a call that only reads the holds on trucks or the state of lanes."""
    return await _lane_readers.run(partial(call, *args, **kwargs), LANE_TIMEOUT_S)


async def write_for_lanes[**P, T](call: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
    """Run a call that changes the holds on trucks or the state of lanes. It must be safe to repeat."""
    return await _lane_writers.run(partial(call, *args, **kwargs), LANE_TIMEOUT_S)
