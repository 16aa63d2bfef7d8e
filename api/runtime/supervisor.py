"""Supervises a gateway's background tasks.

A task that fails is logged and restarted. Otherwise a gateway could pass `/healthz` without working.
"""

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


async def keep_running(run: Callable[[], Awaitable[None]], part: str, *quiet: type[Exception]) -> None:
    """Run a background task until it returns or is cancelled, and restart it after any error.

    Errors of the `quiet` types are not logged here: their source logs them, once for each outage.
    """
    while True:
        try:
            await run()
            return
        except asyncio.CancelledError:
            # gRPC raises this as well, for a call that was cancelled.
            if task_is_cancelled():
                raise
        except quiet:
            pass
        except Exception:
            log.error("part_failed", part=part, exc_info=True)
        await asyncio.sleep(PAUSE_S)
