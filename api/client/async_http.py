"""`AsyncClient`: the asyncio HTTP client of a gateway. `api.client.http` states the guarantees of both clients."""

import random
from copy import copy
from types import TracebackType
from typing import Any, Self

import httpx

from comity._api.client.exchange import (
    Retry,
)
from comity._api.client.httpx_transport import request_timeout
from comity._api.client.operations import AsyncOperations
from comity._api.client.request_driver import RequestDriver, TokenSigner
from comity._api.runtime.http_clients import remote_client


class AsyncClient(AsyncOperations):
    """Asyncio HTTP client of one gateway. Use it with `async with`, or call `close`.

    Arguments and exceptions are as for `Client`; `connections_max` limits the connection pool.
    """

    def __init__(
        self,
        base_url: str,
        *,
        signer: TokenSigner | None = None,
        retry: Retry | None = None,
        transport: httpx.AsyncBaseTransport | None = None,
        verify: Any = True,
        connections_max: int = 100,
        rng: random.Random | None = None,
    ) -> None:
        self._driver = RequestDriver(signer, retry or Retry(), rng)
        self._sleep = _sleep
        limits = httpx.Limits(max_connections=connections_max, max_keepalive_connections=connections_max)
        self._http = remote_client(
            httpx.AsyncClient,
            base_url,
            base_url=base_url,
            timeout=request_timeout(),
            transport=transport,
            verify=verify,
            limits=limits,
        )

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await self.close()

    def trying_once(self) -> Self:
        """Return a client that shares these connections and never retries."""
        once = copy(self)
        once._driver = self._driver.trying_once()
        return once

    def speaking_for(self, signer: TokenSigner) -> Self:
        """Return a client that shares these connections and authenticates as another participant."""
        other = copy(self)
        other._driver = self._driver.speaking_for(signer)
        return other

    async def close(self) -> None:
        """Close the connections."""
        await self._http.aclose()


async def _sleep(seconds: float) -> None:
    import asyncio

    await asyncio.sleep(seconds)
