"""Submits a statement through a validator pool."""

import asyncio

from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.gateway.upstream.submit_results import Answer
from comity._ledger.merkle import leaf_hash


async def submit(pool: ValidatorPool, raw: bytes) -> Answer:
    future: asyncio.Future[Answer] = asyncio.get_running_loop().create_future()
    pool.streams.submit(leaf_hash(raw), raw, future.set_result)
    return await future
