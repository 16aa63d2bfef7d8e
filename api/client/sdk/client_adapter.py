"""Lets a connection run the blocking code that it shares with the command line, even under asyncio."""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Iterator
from typing import Any

from comity._api.client.errors import NotFound
from comity._api.client.http import Client
from comity._api.client.sdk.delivery import Delivery
from comity._api.client.sender.verdicts import is_from_gateway


class ClientAdapter:
    """Stands in for a `Client`. Each request fails over and is retried like any read, within one deadline."""

    def __init__(self, delivery: Delivery, deadline_s: float, run: Callable[[Coroutine[Any, Any, Any]], Any]) -> None:
        self._delivery = delivery
        self._deadline_s = deadline_s
        self._run = run

    def _ask(self, request: Callable[[Any], Any]) -> Any:
        return self._run(self._delivery.read(request, self._deadline_s))

    def __getattr__(self, name: str) -> Callable[..., Any]:
        """Return a method of the client that makes one request."""
        return lambda *given, **named: self._ask(lambda client: getattr(client, name)(*given, **named))

    def find(self, identifier: str, *, kind: str = "", page_items: int = 100) -> Iterator[dict[str, Any]]:
        cursor = None

        def page(client: Any) -> Any:
            return client._run(client._driver.found_page(identifier, kind, cursor, page_items))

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
