"""A circuit breaker, so that requests do not each wait for the timeout of a server that is down.

### Outages

If a gateway cannot reach the database or the bucket, it answers the requests that need it with 503
`storage_unavailable`. It logs the reason, and the alert `ComityError` fires. It still serves proofs and passes, and
takes statements that name no files, so `/readyz` stays at 200. After a failover, it finds the new primary by itself.

- A server that does not answer counts as down, as does a database that waits for its synchronous standby. Lanes'
  reports, orders and holds on trucks get 503 after four seconds, and other requests after a minute. Such a write may
  still take effect later. Reports and holds are safe to repeat, but look at the lane before you repeat an order.
- If the gateway cannot read the holds on trucks within four seconds, it issues passes according to the last list that
  it read. It never sends that old list to a lane, which keeps the holds that it has, as when its gateway is down. A
  gateway that has started during the outage knows no holds, so it gives passes only to this side's customs lanes.
- A read-only database counts as down, and so does one whose bucket belongs to another database.
- No sealed field is opened while the opening cannot be logged.
- While the bucket is down, a new legal hold takes effect, but its request gets 503. Repeat the request.
- After any restart or reload of PostgreSQL, gateways add to its index any files of the bucket that are missing there.
  Until they finish, `comity erase` may get 503.
"""

import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

import structlog

from comity._api.gateway.files.storage.interfaces import StorageUnavailable

OPEN_S = 1.0

log = structlog.get_logger("comity.api.gateway.files.storage")


class CircuitBreaker:
    def __init__(self, part: str) -> None:
        self._part = part
        self._reason = ""
        self._open_until_s: float | None = None
        self._probing = threading.Lock()

    @contextmanager
    def attempt(self) -> Iterator[None]:
        """Wrap a call to the server. After a failure, one call at a time may try; others raise StorageUnavailable."""
        until_s = self._open_until_s
        if until_s is None:
            yield
            return
        if time.monotonic() < until_s or not self._probing.acquire(blocking=False):
            raise StorageUnavailable(self._part, self._reason)
        try:
            yield
        finally:
            self._probing.release()

    def close(self) -> None:
        """Record that the server has answered, if only with an error."""
        self._open_until_s = None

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
        """Record a success."""
        self.close()
        if self._reason:
            self._reason = ""
            log.info("storage_available", part=self._part)
