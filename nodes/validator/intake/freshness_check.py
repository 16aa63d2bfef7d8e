"""Confirms that this validator is up to date before it refuses a statement because of its own state.

A partitioned validator cannot tell how far behind it is: it may look *ready* and still lack the key of a participant
that was enrolled long ago.

Each caller is answered by a confirmation that started after its request. One confirmation runs at a time and serves all
callers waiting for it, so unauthenticated senders cannot overload the leader.

`nodes.validator.intake.submissions` decides what to refuse, and `nodes.validator.ordering.read_index` does the
confirming.
"""

import asyncio
from collections.abc import Awaitable, Callable

from comity._nodes.validator.ordering.read_index import ReadNotConfirmed


class FreshnessCheck:
    """Batches requests to confirm that this validator has executed everything committed. Use on the event loop."""

    def __init__(self, confirm: Callable[[], Awaitable[object]]) -> None:
        """`confirm`: as `ReadBarrier.confirm`."""
        self._confirm = confirm
        self._waiting: list[Callable[[str | None], None]] = []
        self._task: asyncio.Task[None] | None = None

    def ask(self, then: Callable[[str | None], None]) -> None:
        """Call `then` with None once the state is confirmed, or with the reason why it cannot be."""
        self._waiting.append(then)
        if self._task is None:
            self._task = asyncio.create_task(self._confirm_batches())

    async def _confirm_batches(self) -> None:
        try:
            while self._waiting:
                batch, self._waiting = self._waiting, []
                why = None
                try:
                    await self._confirm()
                except ReadNotConfirmed as error:
                    why = str(error)
                for then in batch:
                    then(why)
        finally:
            self._task = None

    def close(self) -> None:
        """Cancel the running confirmation and drop all waiting callbacks."""
        self._waiting.clear()
        if self._task is not None:
            self._task.cancel()
