"""Lets a connection run the blocking code that it shares with the command line, even under asyncio."""

import threading
from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager
from typing import Any

from comity._api.client.errors import NotFound
from comity._api.client.http import Client
from comity._api.client.sdk.delivery import Delivery
from comity._api.client.sender.runtime import TimedOut, resolved
from comity._api.client.sender.verdicts import is_from_gateway


class ClientAdapter:
    """Stands in for a `Client`. Each request fails over and is retried like any read, within one deadline."""

    def __init__(self, delivery: Delivery, deadline_s: float, run: Callable[[Coroutine[Any, Any, Any]], Any]) -> None:
        self._delivery = delivery
        self.deadline_s = deadline_s
        self._run = run

    def call(self, method: Callable[[], Any]) -> Any:
        """Return the result of a method of the connection. Under asyncio, it runs in the event loop."""

        async def called() -> Any:
            return await resolved(method())

        return self._run(called())

    def left_s(self) -> float:
        now_s: float = self.call(self._delivery.runtime.now_s)
        return max(self.deadline_s - now_s, 0.0)

    @contextmanager
    def exclusively(self, subject: str) -> Iterator[None]:
        """Keep the connection's other such calls about this subject waiting."""
        lock = self._delivery.subject_locks.setdefault(subject, threading.Lock())
        if not lock.acquire(timeout=self.left_s()):
            raise TimedOut(f"an earlier call about {subject} has not ended in time, so this one has sent nothing")
        try:
            yield
        finally:
            lock.release()

    def _ask(self, request: Callable[[Any], Any]) -> Any:
        return self._run(self._delivery.read(request, self.deadline_s))

    def __getattr__(self, name: str) -> Callable[..., Any]:
        """Return a method of the client that makes one request."""
        return lambda *given, **named: self._ask(lambda client: getattr(client, name)(*given, **named))

    def find(self, identifier: str, *, kind: str = "", page_items: int = 100) -> Iterator[dict[str, Any]]:
        cursor = None

        def page(client: Any) -> Any:
            return client._found_page(identifier, kind, page_items, cursor)

        while True:
            found, cursor = self._ask(page)
            yield from found
            if cursor is None:
                return


def record_if_any(client: Client, contract: str, subject: str) -> dict[str, Any] | None:
    try:
        return dict(client.record(contract, subject)["record"])
    except NotFound as error:
        if not is_from_gateway(error):  # a proxy's 404 says nothing about the ledger
            raise
        return None


class LongTaskAdapter(ClientAdapter):
    """For work of any length: each request has the connection's whole timeout."""

    def _ask(self, request: Callable[[Any], Any]) -> Any:
        return self._run(self._delivery.read(request, None))
