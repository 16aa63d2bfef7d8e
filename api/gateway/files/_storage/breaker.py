"""A circuit breaker, so that requests do not each wait for the timeout of a server that is down."""

from __future__ import annotations

import time

import structlog

from comity.api.gateway.files._storage.interfaces import StorageUnavailable

OPEN_S = 1.0

log = structlog.get_logger("comity.api.gateway.files.storage")


class CircuitBreaker:
    def __init__(self, part: str) -> None:
        self._part = part
        self._reason = ""
        self._open_until_s = 0.0

    def check(self) -> None:
        """Raise StorageUnavailable if the server has failed a moment ago."""
        if time.monotonic() < self._open_until_s:
            raise StorageUnavailable(self._part, self._reason)

    def trip(self, reason: str) -> StorageUnavailable:
        """Record a failure of the whole server."""
        error = self.report(reason)
        self._open_until_s = time.monotonic() + OPEN_S
        return error

    def report(self, reason: str) -> StorageUnavailable:
        """Record a failure that may concern one request only."""
        if reason != self._reason:
            log.error("storage_unavailable", part=self._part, error=reason[:300])
        self._reason = reason
        return StorageUnavailable(self._part, reason)

    def reset(self) -> None:
        if self._reason:
            self._reason = ""
            log.info("storage_available", part=self._part)
