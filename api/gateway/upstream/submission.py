"""Submits statements and waits, up to a time-out, until each is answered or, if requested, final.

After a cancellation or time-out the statements may still be committed. Send the same bytes again to find out.
"""

import asyncio
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from comity._api.gateway.reference_tables import UnlistedCode
from comity._api.gateway.upstream.finality import FinalityWaiter
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.gateway.upstream.submit_results import DEFAULT_RETRY_AFTER_MS, Accepted, Answer, Unavailable

# Takes the id and bytes of a statement, and a callback for the response.
type Submit = Callable[[bytes, bytes, Callable[[Answer], None]], None]


class IncomingStatement(NamedTuple):
    """A submitted statement, with the hashes of the files that it requires and its codes that no reference table
    lists.
    """

    id: bytes
    raw: bytes
    envelope: bytes | None = None
    unlisted: tuple[UnlistedCode, ...] = ()
    goods: bytes | None = None
    is_for_other_ledger: bool = False
    documents: tuple[bytes, ...] = ()


class SubmissionResult(NamedTuple):
    """The result of submitting one statement: the response, whether it became final, and any unreachable
    authorities.
    """

    answer: Answer
    final: bool
    missing_authorities: tuple[str, ...] = ()


class SubmissionBatch:
    """Statements submitted together. `wait` returns one `SubmissionResult` for each, in order."""

    def __init__(
        self, pool: ValidatorPool, statements: Sequence[IncomingStatement], submit: Submit, *, until_final: bool
    ) -> None:
        self._pool = pool
        self._until_final = until_final
        self._answers: list[Answer | None] = [None] * len(statements)
        self._waiting: list[FinalityWaiter] = []
        self._left = len(statements)
        self._done: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        for position, statement in enumerate(statements):
            submit(statement.id, statement.raw, partial(self._answered, position))
        if not statements:
            self._done.set_result(None)

    def _answered(self, position: int, answer: Answer) -> None:
        self._answers[position] = answer
        if self._until_final and isinstance(answer, Accepted):
            self._waiting.append(self._pool.finality.when_final(answer.index, self._mark_done))
        else:
            self._mark_done()

    def _mark_done(self) -> None:
        self._left -= 1
        if self._left == 0 and not self._done.done():
            self._done.set_result(None)

    def give_up(self) -> None:
        """End the wait immediately, because the gateway is stopping."""
        if not self._done.done():
            self._done.set_result(None)

    async def wait(self, timeout_s: float) -> list[SubmissionResult]:
        """Wait at most `timeout_s`, and return the result of each statement in order."""
        self._pool.waits.add(self)
        try:
            with suppress(TimeoutError):
                async with asyncio.timeout(timeout_s):
                    await self._done
        finally:
            self._pool.waits.discard(self)
            for waiting in self._waiting:
                waiting.cancel()
        final_size = self._pool.finality.size
        submitted = []
        for answer in self._answers:
            if answer is None:
                answer = self._unanswered()
            final = isinstance(answer, Accepted) and answer.index < final_size
            missing = () if final or not self._until_final else self._pool.missing_authorities()
            submitted.append(SubmissionResult(answer, final, missing))
        return submitted

    def _unanswered(self) -> Unavailable:
        if self._pool.stopping:
            return Unavailable("shutting_down", "this gateway is stopping", DEFAULT_RETRY_AFTER_MS)
        missing = self._pool.missing_authorities()
        if missing:
            detail = f"waiting for {', '.join(missing)}: nothing is committed until it is back"
            return Unavailable("authority_unreachable", detail, DEFAULT_RETRY_AFTER_MS, missing)
        return Unavailable("not_ordered_in_time", "no answer in time", DEFAULT_RETRY_AFTER_MS)
