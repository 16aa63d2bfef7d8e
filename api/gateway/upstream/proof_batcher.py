"""Questions for proofs, asked together: those that arrive while one is on its way travel in the next.

A question costs both ends several times what making a proof does, and at a busy post many are asked at once. The first
one waits for nobody.

Promises: only a proof is an answer here. Whatever else a validator says, or if it says nothing for a moment, is None:
then the statement is asked for by itself (`api.gateway.upstream.pool`), with all that belongs to that. Does not: choose
the validator, or remember proofs.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Sequence

from comity.api.gateway.upstream.submit_results import MAX_PROOFS
from comity.api.proto import validator_pb2 as wire

# Given ids of statements: what a validator says of each, in their order, or of none.
Ask = Callable[[Sequence[bytes]], Awaitable[Sequence[wire.ProofReply]]]


class ProofQuestions:
    """`run` has to run for `proof` to answer."""

    def __init__(self, ask: Ask) -> None:
        self._ask = ask
        self._waiting: deque[tuple[bytes, asyncio.Future[wire.ProofReply | None]]] = deque()
        self._arrived = asyncio.Event()
        self._running = False

    async def proof(self, statement_id: bytes) -> wire.ProofReply | None:
        """The proof of a final statement with the statement, or None."""
        if not self._running:
            return None
        future: asyncio.Future[wire.ProofReply | None] = asyncio.get_running_loop().create_future()
        self._waiting.append((statement_id, future))
        self._arrived.set()
        return await future

    async def run(self) -> None:
        """Ask until cancelled; then nobody is left waiting."""
        self._running = True
        asked: list[tuple[bytes, asyncio.Future[wire.ProofReply | None]]] = []
        try:
            while True:
                await self._arrived.wait()
                asked = [self._waiting.popleft() for _ in range(min(MAX_PROOFS, len(self._waiting)))]
                if not self._waiting:
                    self._arrived.clear()
                replies = await self._ask([statement_id for statement_id, _ in asked])
                given = list(replies) if len(replies) == len(asked) else [None] * len(asked)
                for (_, future), reply in zip(asked, given, strict=True):
                    _settle(future, reply if reply is not None and reply.proof else None)
        finally:
            self._running = False
            for _, future in (*asked, *self._waiting):
                _settle(future, None)
            self._waiting.clear()


def _settle(future: asyncio.Future[wire.ProofReply | None], reply: wire.ProofReply | None) -> None:
    """Whoever asked may have gone meanwhile."""
    if not future.done():
        future.set_result(reply)
