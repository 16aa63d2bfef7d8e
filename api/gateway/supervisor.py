"""The parts of a gateway that run for as long as it does.

Promises: none of them ends alone. Without one, a gateway that answers `/healthz` would only seem to work: whatever a
part fails of is logged, and the part begins again.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from typing import Final

import structlog

PAUSE_S: Final = 1.0

log = structlog.get_logger("comity.api.gateway.supervisor")


def task_is_cancelled() -> bool:
    """Return whether the current task is being cancelled. gRPC also raises `CancelledError` for a cancelled call."""
    task = asyncio.current_task()
    return task is not None and task.cancelling() > 0


async def keep_running(run: Callable[[], Awaitable[None]], part: str) -> None:
    """Run a part until it has nothing more to do, or this task is cancelled."""
    while True:
        try:
            await run()
            return
        except asyncio.CancelledError:
            # gRPC raises this as well, for a call that was cancelled.
            if task_is_cancelled():
                raise
        except Exception:
            log.error("part_failed", part=part, exc_info=True)
        await asyncio.sleep(PAUSE_S)
