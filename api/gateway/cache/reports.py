"""Shares the results of costly queries between the consoles that poll them."""

import asyncio
from collections import OrderedDict
from collections.abc import Callable, Coroutine, Hashable
from typing import Any, NamedTuple, cast

from comity._api.gateway.upstream.set_aside import shared_result


class _Report(NamedTuple):
    task: asyncio.Task[Any]
    expires_s: float


class ReportCache:
    """Keeps each result for a stated time. Concurrent callers share one query, and a failed query is repeated."""

    def __init__(self, capacity: int = 2_048) -> None:
        self._capacity = capacity
        self._reports: OrderedDict[Hashable, _Report] = OrderedDict()

    async def get[T](self, key: Hashable, ttl_s: float, query: Callable[[], Coroutine[Any, Any, T]]) -> T:
        now_s = asyncio.get_running_loop().time()
        for stale in [each for each, report in self._reports.items() if _is_stale(report, now_s)]:
            del self._reports[stale]
        report = self._reports.get(key)
        if report is None:
            report = self._reports[key] = _Report(asyncio.create_task(shared_result(query)), now_s + ttl_s)
            if len(self._reports) > self._capacity:
                self._reports.popitem(last=False)
        # A cancelled caller must not cancel the query for the others.
        return cast(T, (await asyncio.shield(report.task)).take())


def _is_stale(report: _Report, now_s: float) -> bool:
    task = report.task
    return task.done() and (task.cancelled() or task.exception() is not None or now_s >= report.expires_s)
