"""A stalled storage does not make every request wait for its time limit."""

import asyncio
import threading

import pytest

from comity._api.gateway.files.storage.interfaces import DATABASE, StorageUnavailable
from comity._api.gateway.files.storage.threads import _ThreadPool
from tests.support.waiting import PATIENCE_S, until


async def test_a_stalled_call_counts_although_its_caller_has_stopped_waiting():
    pool = _ThreadPool("test", 1, DATABASE)
    started = threading.Event()
    answer = threading.Event()
    calling = asyncio.create_task(pool.run(lambda: (started.set(), answer.wait(PATIENCE_S)), 0.2))
    await until(started.is_set)
    calling.cancel()
    try:
        with pytest.raises(StorageUnavailable):
            await pool.run(list, 0.25)

        with pytest.raises(StorageUnavailable, match="earlier calls"):
            await pool.run(list, 0.25)
    finally:
        answer.set()

    await until(lambda: pool.run(lambda: True, PATIENCE_S), retry_on=StorageUnavailable)
