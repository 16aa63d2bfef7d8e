"""Runs a background job at one of the gateways that share a database. Another takes over when its lease expires.

A lease only saves work: a gateway that stalls may overlap with its successor, so every job must tolerate that.
"""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Awaitable, Callable
from contextlib import suppress

import structlog

from comity.api.gateway.files._storage.interfaces import Database
from comity.api.gateway.files._storage.threads import in_storage_thread

LEASE_S = 10.0
RENEW_S = 2.0
# The database's clock decides, so the gateways' clocks need not agree.
_ACQUIRE = """
INSERT INTO leases VALUES (?, ?, now() + make_interval(secs => ?)) ON CONFLICT (name) DO UPDATE
SET holder = excluded.holder, expires_at = excluded.expires_at
WHERE leases.holder = excluded.holder OR leases.expires_at < now()
"""

log = structlog.get_logger("comity.api.gateway.files.storage")


async def run_with_lease(shared: Database | None, name: str, job: Callable[[], Awaitable[None]]) -> None:
    """Run `job` whenever this gateway has the lease, until it ends. Without a shared database, just run it."""
    if shared is None:
        return await job()
    holder = secrets.token_hex(8)

    def acquire() -> bool:
        with suppress(OSError), shared.transaction() as db:
            return db.execute(_ACQUIRE, (name, holder, LEASE_S)).rowcount == 1
        return False

    async def is_held() -> bool:
        with suppress(TimeoutError):
            async with asyncio.timeout(LEASE_S - RENEW_S):
                return await in_storage_thread(acquire)
        return False

    while True:
        if await is_held():
            log.info("lease_acquired", job=name)
            running = asyncio.ensure_future(job())
            try:
                while not (await asyncio.wait([running], timeout=RENEW_S))[0] and await is_held():
                    pass
                if running.done():
                    return running.result()
            finally:
                running.cancel()
                await asyncio.wait([running])
            log.warning("lease_lost", job=name)
        await asyncio.sleep(RENEW_S)
