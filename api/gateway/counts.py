"""Counts movements and declarations by state, and shares the result between concurrent callers.

Guarantees: the counts are at most `CACHE_TTL_S` old. They are cached because every open console polls them, and each
state needs its own query to a validator.
"""

import asyncio
from typing import Any

from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.gateway.upstream.set_aside import SharedResult, shared_result
from comity._contracts.declaration.record import ACCEPTED, LODGED, REGISTERED, UNDER_CONTROL
from comity._contracts.queries.lists import ALL, DECLARATIONS, MOVEMENTS, UNDER_WAY, ListQuery, list_query

COUNT_LIMIT = 1_000
CACHE_TTL_S = 2.0
_WAITING = (LODGED, REGISTERED, ACCEPTED, UNDER_CONTROL)


class StateCountCache:
    """A short-lived cache of the number of movements and declarations in each state."""

    def __init__(self, pool: ValidatorPool) -> None:
        self._pool = pool
        self._counting: asyncio.Task[SharedResult[dict[str, Any]]] | None = None
        self._since_s = 0.0

    async def now(self) -> dict[str, Any]:
        """Return the counts by state. Raises Problem if the validators cannot be queried."""
        clock_s = asyncio.get_running_loop().time()
        counting = self._counting
        is_stale = counting is None or (
            counting.done()
            and (clock_s - self._since_s > CACHE_TTL_S or counting.cancelled() or bool(counting.exception()))
        )
        if counting is None or is_stale:
            self._since_s = clock_s
            counting = self._counting = asyncio.create_task(shared_result(self._count))
        # The first caller may be cancelled while others still wait.
        return (await asyncio.shield(counting)).take()

    async def _count(self) -> dict[str, Any]:
        movements = [self._count_list(list_query(MOVEMENTS, viewer=ALL, state=state)) for state in UNDER_WAY]
        declarations = [self._count_list(list_query(DECLARATIONS, viewer=ALL, status=status)) for status in _WAITING]
        found = await asyncio.gather(*movements, *declarations)
        return {
            "movements": dict(zip(UNDER_WAY, found, strict=False)),
            "declarations": dict(zip(_WAITING, found[len(UNDER_WAY) :], strict=True)),
            "counted_to": COUNT_LIMIT,
        }

    async def _count_list(self, query: ListQuery) -> int:
        return (await self._pool.listed(*query, count_to=COUNT_LIMIT)).count
