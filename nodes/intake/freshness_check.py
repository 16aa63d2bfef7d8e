"""Asks whether this validator has all that is committed, before it refuses something because of what it has.

A validator that is cut off from the others does not know how much it lacks: it may be *ready* by all that it can see,
and have no key of somebody who was enrolled long ago.

Promises: whoever asks is answered by a question that was put after that. One question is under way at a time, and
answers all who came before it; so strangers cannot make the leader busy.

Does not: say what to refuse (`nodes.intake.submissions`), or how it is confirmed (`nodes.ordering.read_index`).
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from comity.nodes.ordering.read_index import ReadNotConfirmed


class Confirming:
    """See the module. Belongs to the event loop."""

    def __init__(self, confirm: Callable[[], Awaitable[object]]) -> None:
        """`confirm`: as `ReadBarrier.confirm`."""
        self._confirm = confirm
        self._waiting: list[Callable[[str | None], None]] = []
        self._asking: asyncio.Task[None] | None = None

    def ask(self, then: Callable[[str | None], None]) -> None:
        """Call `then` with None once it is confirmed, or with the reason why it cannot be."""
        self._waiting.append(then)
        if self._asking is None:
            self._asking = asyncio.create_task(self._ask())

    async def _ask(self) -> None:
        try:
            while self._waiting:
                together, self._waiting = self._waiting, []
                why = None
                try:
                    await self._confirm()
                except ReadNotConfirmed as error:
                    why = str(error)
                for then in together:
                    then(why)
        finally:
            self._asking = None

    def close(self) -> None:
        """Nobody is answered any more."""
        self._waiting.clear()
        if self._asking is not None:
            self._asking.cancel()
