"""Gives a bridge or a connector one HTTP client for all its gateways. Their requests are all safe to repeat."""

import asyncio
import time
from collections.abc import Callable, Sequence
from contextlib import aclosing, closing, suppress
from pathlib import Path
from typing import Any

import httpx

from comity._api.client import blocking_operations, operations
from comity._api.client.exchange import Reply, media_type_of, problem_of
from comity._api.client.http import AsyncClient, Client
from comity._api.client.sender.gateways import Gateways
from comity._api.client.sender.verdicts import Handling, classify, is_from_gateway
from comity._api.runtime.http_clients import remote_client

# A gateway that works gives these answers too.
_ORDINARY_CODES = ("not_found", "not_final", "token_expired")
_RETURN_INTERVAL_S = 15.0
_PROBE_TIMEOUT_S = 1.0
# A caller that cancels sooner has only lost interest, as a lane does when its truck leaves.
_SILENT_S = 5.0


def client_of(urls: Sequence[str], ca: Path | None = None, **options: Any) -> AsyncClient:
    """Return a client that uses the first gateway that works, and returns to an earlier one once that is ready."""
    if len(urls) == 1:
        return AsyncClient(urls[0], verify=ca or True, **options)
    clients = [remote_client(httpx.AsyncClient, url, base_url=url, verify=ca or True) for url in urls]
    return AsyncClient("http://gateway.invalid", transport=Failover(clients), **options)


def blocking_client_of(urls: Sequence[str], ca: Path | None = None, **options: Any) -> Client:
    if len(urls) == 1:
        return Client(urls[0], verify=ca or True, **options)
    clients = [remote_client(httpx.Client, url, base_url=url, verify=ca or True) for url in urls]
    return Client("http://gateway.invalid", transport=BlockingFailover(clients), **options)


class _Preference(Gateways):
    """Prefers the gateways in their order, as commands do, so that lanes and officers meet at the same one."""

    def __init__(self, links: Sequence[Any], clock_s: Callable[[], float]) -> None:
        super().__init__(links)
        self.clock_s = clock_s
        self._tried_s = clock_s()

    def leave(self, link: Any) -> None:
        super().leave(link)
        self._tried_s = self.clock_s()

    def due_for_probe(self) -> Sequence[Any]:
        """Return the gateways before the one in use, at most once in an interval."""
        if self.clock_s() - self._tried_s < _RETURN_INTERVAL_S:
            return ()
        self._tried_s = self.clock_s()
        return self.links[: self.position]


class Failover(httpx.AsyncBaseTransport):
    """Takes only the path from a request's address."""

    def __init__(self, clients: Sequence[httpx.AsyncClient], clock_s: Callable[[], float] = time.monotonic) -> None:
        self._gateways = _Preference(clients, clock_s)

    async def _return_if_ready(self) -> None:
        for position, client in enumerate(self._gateways.due_for_probe()):
            with suppress(httpx.HTTPError):
                async with client.stream("GET", "/readyz", timeout=_PROBE_TIMEOUT_S) as response:
                    if _is_success(response):
                        self._gateways.position = position
                        return

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        await self._return_if_ready()
        links, first = self._gateways.links, self._gateways.position
        failure: httpx.Response | httpx.HTTPError | None = None
        for client in (*links[first:], *links[:first]):
            began_s = self._gateways.clock_s()
            try:
                response: httpx.Response = await client.send(_redirected(client, request), stream=True)
                if _is_success(response):
                    return response
                async with aclosing(response):
                    refusal, works = _judge(response, await operations.read_reply(response))
                if works:
                    return refusal
                failure = refusal
            except httpx.HTTPError as error:
                failure = failure or error  # an answer tells more than its absence
            except asyncio.CancelledError:  # a lane gives up on a silent gateway before httpx does
                if self._gateways.clock_s() - began_s >= _SILENT_S:
                    self._gateways.leave(client)
                raise
            self._gateways.leave(client)
        if isinstance(failure, httpx.Response):
            return failure
        raise failure or httpx.ConnectError("there is no gateway")

    async def aclose(self) -> None:
        for client in self._gateways.links:
            await client.aclose()


class BlockingFailover(httpx.BaseTransport):
    def __init__(self, clients: Sequence[httpx.Client], clock_s: Callable[[], float] = time.monotonic) -> None:
        self._gateways = _Preference(clients, clock_s)

    def _return_if_ready(self) -> None:
        for position, client in enumerate(self._gateways.due_for_probe()):
            with suppress(httpx.HTTPError), client.stream("GET", "/readyz", timeout=_PROBE_TIMEOUT_S) as response:
                if _is_success(response):
                    self._gateways.position = position
                    return

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        self._return_if_ready()
        links = self._gateways.links
        first = self._gateways.position
        failure: httpx.Response | httpx.HTTPError | None = None
        for client in (*links[first:], *links[:first]):
            try:
                response: httpx.Response = client.send(_redirected(client, request), stream=True)
                if _is_success(response):
                    return response
                with closing(response):
                    refusal, works = _judge(response, blocking_operations.read_reply(response))
                if works:
                    return refusal
                failure = refusal
            except httpx.HTTPError as error:
                failure = failure or error
            self._gateways.leave(client)
        if isinstance(failure, httpx.Response):
            return failure
        raise failure or httpx.ConnectError("there is no gateway")

    def close(self) -> None:
        for client in self._gateways.links:
            client.close()


def _redirected(client: httpx.Client | httpx.AsyncClient, request: httpx.Request) -> httpx.Request:
    return client.build_request(
        request.method,
        request.url.raw_path.decode(),
        headers={name: value for name, value in request.headers.items() if name != "host"},
        content=request.content,
        extensions=request.extensions,
    )


def _is_success(response: httpx.Response) -> bool:
    return response.is_success and media_type_of(response.headers) != "text/html"


def _judge(response: httpx.Response, reply: Reply) -> tuple[httpx.Response, bool]:
    """Return a refusal that can be read again, and whether it is that of a gateway that works."""
    error = problem_of(reply)
    works = is_from_gateway(error) and (classify(error) is not Handling.TRY_AGAIN or error.code in _ORDINARY_CODES)
    response.headers.pop("content-encoding", None)  # reading has decoded it
    return httpx.Response(reply.status, headers=response.headers, content=reply.content), works
