"""A connection of an HTTP listener that silent clients cannot fill up.

A connection is closed unless a request is answered in time. One connection too many closes the oldest of the address
that has the most. Each listener sets both limits in a subclass.
"""

import asyncio
from collections import Counter
from typing import ClassVar, cast

from uvicorn.protocols.http.h11_impl import H11Protocol


class LimitedConnection(H11Protocol):
    """With httptools, which uvicorn prefers if it is installed, request heads and pipelines would have no limit."""

    max_connections: ClassVar[int]
    max_request_s: ClassVar[float]
    _deadline: asyncio.TimerHandle

    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        super().connection_made(transport)
        # uvicorn logs each malformed request, with which a stranger could fill the disk.
        self.logger = self.logger.getChild("listener")
        self.logger.setLevel("ERROR")
        self._deadline = self.loop.call_later(self.max_request_s, transport.abort)
        if len(self.connections) > self.max_connections:
            others = cast(set[LimitedConnection], self.connections)
            counts = Counter(each._address for each in others)
            oldest = min(others, key=lambda each: (-counts[each._address], each._deadline.when()))
            others.discard(oldest)
            oldest.transport.abort()

    @property
    def _address(self) -> str:
        return self.client[0] if self.client else ""

    def on_response_complete(self) -> None:
        self._deadline.cancel()
        self._deadline = self.loop.call_later(self.max_request_s, self.transport.abort)
        super().on_response_complete()

    def connection_lost(self, exc: Exception | None) -> None:
        self._deadline.cancel()
        super().connection_lost(exc)
