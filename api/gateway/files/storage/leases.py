"""Runs a background job at one of the gateways that share a database.

Another gateway takes over when the lease expires, or when it is able to do the job and the holder is not.
A lease only saves work: a gateway that stalls may overlap with its successor, so every job must tolerate that.
"""

import asyncio
import secrets
from collections.abc import Awaitable, Callable
from contextlib import suppress

import structlog

from comity._api.gateway.files.storage.interfaces import Database
from comity._api.gateway.files.storage.threads import in_storage_thread

LEASE_S = 10.0
RENEW_S = 2.0
# The database's clock decides, so the gateways' clocks need not agree.
_ACQUIRE = """
INSERT INTO leases VALUES (?, ?, now() + make_interval(secs => ?), ?) ON CONFLICT (name) DO UPDATE
SET holder = excluded.holder, expires_at = excluded.expires_at, is_able = excluded.is_able
WHERE leases.holder = excluded.holder OR leases.expires_at < now() OR leases.is_able < excluded.is_able
"""

log = structlog.get_logger("comity.api.gateway.files.storage")


async def run_with_lease(
    shared: Database | None, name: str, job: Callable[[], Awaitable[None]], is_able: Callable[[], bool]
) -> None:
    """Run `job` whenever this gateway has the lease, until it ends. Without a shared database, just run it."""
    if shared is None:
        return await job()
    holder = secrets.token_hex(8)

    def acquire(able: bool) -> bool:
        with shared.transaction() as db:
            return db.execute(_ACQUIRE, (name, holder, LEASE_S, able)).rowcount == 1

    async def is_held() -> bool:
        with suppress(OSError):  # which includes the timeout
            async with asyncio.timeout(LEASE_S - RENEW_S):
                return await in_storage_thread(acquire, is_able())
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
