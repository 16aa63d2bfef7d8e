"""How many movements and declarations stand where now, counted once for everybody who asks at about the same time.

Promises: figures as of at most `KEPT_S` ago. Every open console asks for them all day, and each state is a question of
its own to a validator.
"""

from __future__ import annotations

import asyncio
from typing import Any

from comity.api.gateway.upstream.pool import ValidatorPool
from comity.contracts.declaration.record import ACCEPTED, LODGED, REGISTERED, UNDER_CONTROL
from comity.contracts.escort.v3.contract import ESCORT_3
from comity.contracts.queries.lists import ALL, DECLARATIONS, MOVEMENTS, OPEN, phase_of

COUNTED_TO = 1_000
KEPT_S = 2.0
UNDER_WAY = tuple(state for state in ESCORT_3.machines[0].states if phase_of(state) == OPEN)
_WAITING = (LODGED, REGISTERED, ACCEPTED, UNDER_CONTROL)


class Counts:
    """See the module."""

    def __init__(self, pool: ValidatorPool) -> None:
        self._pool = pool
        self._counting: asyncio.Task[dict[str, Any]] | None = None
        self._since_s = 0.0

    async def now(self) -> dict[str, Any]:
        """Raises Problem, as the pool does."""
        clock_s = asyncio.get_running_loop().time()
        counting = self._counting
        is_over = counting is None or (
            counting.done() and (clock_s - self._since_s > KEPT_S or counting.cancelled() or bool(counting.exception()))
        )
        if counting is None or is_over:
            self._since_s = clock_s
            counting = self._counting = asyncio.create_task(self._count())
        return await asyncio.shield(counting)  # whoever asked first may be gone before the answer

    async def _count(self) -> dict[str, Any]:
        movements = [self._of(MOVEMENTS, ((ALL,), (state,))) for state in UNDER_WAY]
        declarations = [self._of(DECLARATIONS, ((ALL,), (), (), (status,), ())) for status in _WAITING]
        found = await asyncio.gather(*movements, *declarations)
        return {
            "movements": dict(zip(UNDER_WAY, found, strict=False)),
            "declarations": dict(zip(_WAITING, found[len(UNDER_WAY) :], strict=True)),
            "counted_to": COUNTED_TO,
        }

    async def _of(self, name: str, facets: tuple[tuple[str, ...], ...]) -> int:
        return (await self._pool.listed(name, facets, count_to=COUNTED_TO)).count
