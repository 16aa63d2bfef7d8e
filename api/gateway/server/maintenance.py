"""A gateway's periodic work on its stored state. Each task runs until it is cancelled."""

import asyncio
from contextlib import suppress
from functools import partial

import structlog

from comity._api.gateway.core import Gateway
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.leases import run_with_lease
from comity._api.gateway.files.storage.threads import in_storage_thread
from comity._api.gateway.files.store import AttachmentStore
from comity._api.gateway.holds.listing import remember_freed_trips
from comity._api.protocol.problems import Problem

_RETRY_S = 1.0
_SETTLE_INTERVAL_S = 60.0
_COMPARE_INTERVAL_S = 10.0

log = structlog.get_logger("comity.api.gateway")


async def load_cursor_key(gateway: Gateway, *, retry: bool = True) -> None:
    """Read the shared key. A gateway that starts during an outage issues cursors of its own until it has it."""
    while gateway.attaching.kept is not None and gateway.attaching.kept.shared is not None:
        with suppress(StorageUnavailable):
            return await in_storage_thread(gateway.notices.load_cursor_key)
        if not retry:
            return None
        await asyncio.sleep(_RETRY_S)
    return None


async def announce_retention(gateway: Gateway, interval_s: float) -> None:
    """Keep this gateway's retention times current in the shared database, whichever gateway runs the expiry."""
    while (store := gateway.attaching.kept) is not None and store.shared is not None:
        try:
            await in_storage_thread(store.announce_retention, gateway.config.name)
        except StorageUnavailable:  # already logged
            await asyncio.sleep(_RETRY_S)
        else:
            await asyncio.sleep(interval_s)


async def maintain_attachments(gateway: Gateway, interval_s: float) -> None:
    """Delete expired attachments and repair the index, at one of the gateways that share them."""
    store = gateway.attaching.kept
    if store is not None:
        job = partial(_maintain, gateway, store, interval_s)
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(_compare_stores(store))
            await run_with_lease(store.shared, "maintenance", job, lambda: gateway.pool.best_status() is not None)


async def _compare_stores(store: AttachmentStore) -> None:
    """Notice an old database before anybody asks for a deletion, and copy what other writers have left uncopied."""
    while True:
        try:
            await asyncio.to_thread(store._journals.sync)  # without a time limit: the first copy may be large
        except OSError as error:
            log.warning("stores_not_compared", error=str(error))
        await asyncio.sleep(_COMPARE_INTERVAL_S)


async def _maintain(gateway: Gateway, store: AttachmentStore, interval_s: float) -> None:
    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(_expire(gateway, store, interval_s))
        tasks.create_task(_repair(store))


async def _expire(gateway: Gateway, store: AttachmentStore, interval_s: float) -> None:
    """Sweep at each interval, and as soon as there is a pending deletion that no sweep has decided."""
    step_s, wait_s = min(interval_s, _COMPARE_INTERVAL_S), 0.0
    held: set[bytes] = set()
    while True:
        await gateway.pool.finality.beyond(0)  # a final checkpoint provides the agreed time
        try:
            due = await in_storage_thread(store._due_deletions)
            held &= due
            if due != held or wait_s <= 0:
                wait_s = interval_s
                await gateway.attaching.sweep()
                held = due & await in_storage_thread(store._due_deletions)
        except (OSError, Problem) as error:
            log.error("attachments_not_swept", error=str(error))
        await asyncio.sleep(step_s)
        wait_s -= step_s


async def _repair(store: AttachmentStore) -> None:
    while True:
        await asyncio.sleep(_SETTLE_INTERVAL_S)
        try:
            await asyncio.to_thread(store.settle_interrupted)
            if await in_storage_thread(store.is_reconciliation_due):
                steps = store.reconcile()
                while await asyncio.to_thread(next, steps, None) is not None:  # in steps, so that it can be cancelled
                    pass
        except OSError as error:
            log.error("attachments_not_repaired", error=str(error))


async def sweep_notices(gateway: Gateway, interval_s: float) -> None:
    """Delete expired enrolment requests, gate alerts and states of lanes. Note the trips that lifts have freed."""
    while True:
        for notices in (gateway.asking, gateway.attended, gateway.lane_board):
            with suppress(Problem, StorageUnavailable):  # already logged
                await in_storage_thread(notices.sweep)
        await remember_freed_trips(gateway.holds)
        await asyncio.sleep(interval_s)
