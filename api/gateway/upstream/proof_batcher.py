"""Batches proof requests: those that arrive while one batch is in flight are sent in the next.

A round trip costs several times as much as building a proof, and a busy post requests many proofs at once. The first
request is sent without delay.

Anything other than a proof, including a short time-out, gives None. `api.gateway.upstream.pool` then requests that
proof separately, with failover. This module does not choose the validator or cache proofs.
"""

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Sequence

from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.validator_service import MAX_PROOFS

# Takes statement ids. Returns one reply for each, in order, or no replies at all.
FetchProofs = Callable[[Sequence[bytes]], Awaitable[Sequence[wire.ProofReply]]]


class ProofBatcher:
    """Combines concurrent proof requests into batches. `proof` works only while `run` is running."""

    def __init__(self, ask: FetchProofs) -> None:
        self._ask = ask
        self._waiting: deque[tuple[bytes, asyncio.Future[wire.ProofReply | None]]] = deque()
        self._arrived = asyncio.Event()
        self._running = False

    async def proof(self, statement_id: bytes) -> wire.ProofReply | None:
        """Return the proof of a final statement together with the statement, or None."""
        if not self._running:
            return None
        future: asyncio.Future[wire.ProofReply | None] = asyncio.get_running_loop().create_future()
        self._waiting.append((statement_id, future))
        self._arrived.set()
        return await future

    async def run(self) -> None:
        """Send batches until cancelled, then resolve all pending requests with None."""
        self._running = True
        batch: list[tuple[bytes, asyncio.Future[wire.ProofReply | None]]] = []
        try:
            while True:
                await self._arrived.wait()
                batch = [self._waiting.popleft() for _ in range(min(MAX_PROOFS, len(self._waiting)))]
                if not self._waiting:
                    self._arrived.clear()
                replies = await self._ask([statement_id for statement_id, _ in batch])
                given = list(replies) if len(replies) == len(batch) else [None] * len(batch)
                for (_, future), reply in zip(batch, given, strict=True):
                    _settle(future, reply if reply is not None and reply.proof else None)
        finally:
            self._running = False
            for _, future in (*batch, *self._waiting):
                _settle(future, None)
            self._waiting.clear()


def _settle(future: asyncio.Future[wire.ProofReply | None], reply: wire.ProofReply | None) -> None:
    """Resolve a request, unless its caller has been cancelled."""
    if not future.done():
        future.set_result(reply)
