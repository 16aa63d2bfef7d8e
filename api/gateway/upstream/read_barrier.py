"""Lets a caller read at one gateway what another gateway of the same authority has just told it.

Whatever a gateway answers comes from one of the authority's validators. So before a read, the gateway asks them all how
far they are, prefers the one that is furthest, and waits for the newest checkpoint that any of them has. That takes one
round trip within the authority, which concurrent reads share. It needs neither the database nor the other authority.

A validator that does not answer is left out. What it alone had executed shows once another has caught up.
"""

import asyncio
from contextlib import suppress

import grpc.aio

from comity._api.gateway.upstream.channel import ValidatorChannel
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.proto import validator_pb2 as wire

# Limits what readers can cost the validators.
MIN_INTERVAL_S = 0.02
TIMEOUT_S = 2.0


class ReadBarrier:
    def __init__(self, pool: ValidatorPool) -> None:
        self._pool = pool
        self._rounds: set[asyncio.Task[None]] = set()
        self._next: asyncio.Task[None] | None = None
        self._turn = asyncio.Lock()
        self._not_before_s = 0.0

    async def wait(self) -> None:
        """Wait for a round that starts after this call: one in progress may have asked too early."""
        if self._next is None:
            self._next = asyncio.create_task(self._round())
            self._rounds.add(self._next)
            self._next.add_done_callback(self._rounds.discard)
        await asyncio.wait([self._next])  # a caller that is cancelled does not cancel it

    async def close(self) -> None:
        for each in self._rounds:
            each.cancel()
        await asyncio.gather(*self._rounds, return_exceptions=True)

    async def _round(self) -> None:
        pool, clock_s = self._pool, asyncio.get_running_loop().time
        async with self._turn:
            await asyncio.sleep(max(0.0, self._not_before_s - clock_s()))
            self._next, self._not_before_s = None, clock_s() + MIN_INTERVAL_S
            answers = await asyncio.gather(*map(_status_of, pool.lanes))
            statuses = {lane: status for lane, status in zip(pool.lanes, answers, strict=True) if status is not None}
            if not statuses:
                return
            size = max(status.size for status in statuses.values())
            for lane in pool.lanes:
                lane.lags = lane not in statuses or statuses[lane].size < size
            ahead = max(statuses, key=lambda lane: statuses[lane].final_size)
        await self._await_checkpoint(ahead, statuses[ahead].final_size)

    async def _await_checkpoint(self, lane: ValidatorChannel, final_size: int) -> None:
        finality = self._pool.finality
        if finality.size < final_size:
            self._pool.follow_ahead(lane, final_size)
            with suppress(TimeoutError):
                async with asyncio.timeout(TIMEOUT_S):
                    while finality.size < final_size:
                        await finality.beyond(finality.size)


async def _status_of(lane: ValidatorChannel) -> wire.ValidatorStatus | None:
    if lane.misses:  # until its next health check succeeds, so that a stalled validator does not slow every read
        return None
    try:
        status: wire.ValidatorStatus = await lane.stub.GetStatus(wire.StatusQuery(), timeout=TIMEOUT_S)
    except grpc.aio.AioRpcError:
        return None
    lane.status = status
    return None if status.halted else status
