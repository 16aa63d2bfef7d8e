"""Runs the parallel part of an audit on several processes of this machine.

Results come in order, each once. Only a few per process are in flight, so memory is bounded. If a worker is killed, the
main process does its work. `ledger.audit.dask` does the same on a cluster.
"""

import atexit
import gc
import multiprocessing
import os
from collections import deque
from collections.abc import Callable, Generator, Iterator, Sequence
from concurrent.futures import Future, ProcessPoolExecutor, wait
from concurrent.futures.process import BrokenProcessPool
from typing import Any

from comity._ledger.audit.chunks import BundleTask, CheckedBundle, KnownKeys, check_bundle, pack_chunk, unpack_chunk
from comity._ledger.audit.replay import Replay
from comity._ledger.audit.segments import Segment, SegmentOutcome, execute_segment

# Fewer bundles than this are processed locally, because starting workers would take longer.
MIN_PARALLEL_BUNDLES = 8
MAX_PENDING_BUNDLES_PER_JOB = 4

MAX_PENDING_SEGMENTS_PER_JOB = 2
# The garbage collection threshold of a worker. Its records are long-lived, and with Python's default of 700 it spends
# 4% of its time collecting.
WORKER_YOUNG_OBJECTS = 20_000
_WORKER_CHECK_INTERVAL_S = 1.0

_worker_keys: list[KnownKeys] = []


def _start_worker(keys: dict[bytes, bytes]) -> None:
    gc.set_threshold(WORKER_YOUNG_OBJECTS)
    # Exit without cleanup: the worker has no files and has delivered its results, and freeing its records is slow.
    atexit.register(os._exit, 0)
    _worker_keys[:] = [KnownKeys(keys)]


def _process_in_worker(task: BundleTask) -> bytes:
    return pack_chunk(check_bundle(task, _worker_keys[0]))


def _execute_in_worker(given: tuple[Segment, Replay]) -> SegmentOutcome:
    return execute_segment(given[0], _worker_keys[0], given[1])


class ProcessRunner:
    """Runs audit work on `jobs` local processes, or in this process if `jobs` is 1 or there is little work."""

    def __init__(self, jobs: int) -> None:
        self._jobs = jobs

    def __call__(self, tasks: Sequence[BundleTask], keys: dict[bytes, bytes]) -> Iterator[CheckedBundle]:
        """Yield the chunk of every task, in order."""
        done = 0
        if self._jobs > 1 and len(tasks) >= MIN_PARALLEL_BUNDLES:
            most = self._jobs * MAX_PENDING_BUNDLES_PER_JOB
            for packed in _in_pool(_process_in_worker, tasks, keys, self._jobs, most):
                yield unpack_chunk(packed)
                done += 1
        known = KnownKeys(keys)
        for task in tasks[done:]:
            yield check_bundle(task, known)

    def execute(
        self, segments: Sequence[Segment], keys: dict[bytes, bytes], replay: Replay
    ) -> Generator[SegmentOutcome]:
        """Yield the result of every segment, in order."""
        done = 0
        if self._jobs > 1 and len(segments) > 1:
            given = [(segment, replay) for segment in segments]
            most = self._jobs * MAX_PENDING_SEGMENTS_PER_JOB
            for outcome in _in_pool(_execute_in_worker, given, keys, self._jobs, most):
                yield outcome
                done += 1
        known = KnownKeys(keys)
        for segment in segments[done:]:
            yield execute_segment(segment, known, replay)


def _in_pool[WorkItem, Result](
    function: Callable[[WorkItem], Result], given: Sequence[WorkItem], keys: dict[bytes, bytes], jobs: int, most: int
) -> Iterator[Result]:
    """Yield results in order, with at most `most` in flight. Stops early if a worker is killed, as for lack of
    memory.
    """
    # Spawn instead of fork, because the caller may have threads.
    context = multiprocessing.get_context("spawn")
    if os.name == "nt":
        jobs = min(jobs, 61)  # the most that `ProcessPoolExecutor` allows on Windows
    with ProcessPoolExecutor(jobs, context, initializer=_start_worker, initargs=(keys,)) as pool:
        pending: deque[Future[Result]] = deque()
        try:
            for each in given:
                if len(pending) >= most:
                    yield _result(pending.popleft(), pool)
                pending.append(pool.submit(function, each))
            while pending:
                yield _result(pending.popleft(), pool)
        except BrokenProcessPool:
            return
        finally:
            pool.shutdown(wait=False, cancel_futures=True)


def _result[Result](future: Future[Result], pool: Any) -> Result:
    """Wait for a result. Raises BrokenProcessPool if a worker has died.

    A pool whose worker dies while it writes a result waits for the rest for ever, and has no public means to stop.
    """
    while not wait([future], _WORKER_CHECK_INTERVAL_S).done:
        workers = list((pool._processes or {}).values())
        if not all(each.is_alive() for each in workers):
            for each in workers:
                each.kill()
            pool._result_queue._writer.close()  # the last open end, so the pool's reader gets an end of file
            raise BrokenProcessPool("a worker has died")
    return future.result()
