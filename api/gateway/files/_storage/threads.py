"""Runs storage calls in threads of their own, so that a stalled server delays no request that does not need it."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import ParamSpec, TypeVar

from comity.api.gateway.files._storage.interfaces import StorageUnavailable

# Each thread has its own connection to PostgreSQL.
MAX_THREADS = 8
CALL_TIMEOUT_S = 60.0
_P = ParamSpec("_P")
_T = TypeVar("_T")
_executor = ThreadPoolExecutor(MAX_THREADS, "storage")


async def in_storage_thread(call: Callable[_P, _T], /, *args: _P.args, **kwargs: _P.kwargs) -> _T:
    """Return the call's result. After a timeout, it raises StorageUnavailable, and the call may still finish."""
    limit = asyncio.timeout(CALL_TIMEOUT_S)
    try:
        async with limit:
            return await asyncio.get_running_loop().run_in_executor(_executor, partial(call, *args, **kwargs))
    except TimeoutError as error:
        if not limit.expired():
            raise
        raise StorageUnavailable("storage", f"no answer within {CALL_TIMEOUT_S:.0f} s") from error
