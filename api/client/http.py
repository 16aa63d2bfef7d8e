"""The HTTP clients of a gateway: the blocking `Client` and the asyncio `AsyncClient`.

Guarantees: requests are retried as `Retry` allows, with `Retry-After` and random backoff. Tokens are signed with the
participant's key and renewed before they expire. The event iterator resumes where it stopped and yields each event
once. Each problem type has its own exception. A response that does not match the request, or contradicts the signed
bytes in it, raises `UntrueAnswer` (`api.client.responses`).

The clients do not verify proofs; `comity.verify` does, offline. Without a proof, you trust the gateway about finality,
the state of a record and the completeness of a list.

Needs httpx (the extra `client`), but neither grpc nor fastapi. The requests of both clients are in
`api.client.operations`.
"""

import random
import time
from collections.abc import Callable
from copy import copy
from types import TracebackType
from typing import Any, Self

import httpx

from comity._api.client.async_http import AsyncClient
from comity._api.client.blocking_operations import Operations
from comity._api.client.errors import NotCopied
from comity._api.client.exchange import (
    ClientError,
    MalformedStatement,
    NotAuthenticated,
    NotFinal,
    NotFound,
    Overloaded,
    ProblemError,
    Receipt,
    RejectedStatement,
    Retry,
    StatementRecord,
    Unavailable,
    UnexpectedAnswer,
    Unreachable,
    UntrueStatement,
)
from comity._api.client.httpx_transport import (
    request_timeout,
)
from comity._api.client.request_driver import RequestDriver, TokenSigner
from comity._api.runtime.http_clients import remote_client

__all__ = [
    "AsyncClient",
    "Client",
    "ClientError",
    "MalformedStatement",
    "NotAuthenticated",
    "NotCopied",
    "NotFinal",
    "NotFound",
    "Overloaded",
    "ProblemError",
    "Receipt",
    "RejectedStatement",
    "Retry",
    "StatementRecord",
    "TokenSigner",
    "Unavailable",
    "UnexpectedAnswer",
    "Unreachable",
    "UntrueStatement",
]


class Client(Operations):
    """Blocking HTTP client of one gateway. Use it in a `with` statement, or call `close`.

    Arguments:

    - `base_url`: the gateway's address, beginning with `https://` or `http://`.
    - `signer`: signs the access tokens. Not needed to submit, or to read public data such as the status.
    - `retry`: the limits on retries.
    - `verify`, `transport`: passed to httpx. To trust a private CA, give `verify` its file or an `ssl.SSLContext`.
    - `sleep`, `rng`: replace the waiting and the backoff's randomness, for tests.

    Any request can raise these subclasses of `ClientError`:

    - `Unreachable`, `Overloaded` or `Unavailable`, once the retries are used up.
    - `NotAuthenticated`, `NotFound` or another `ProblemError`, if the gateway refuses the request.
    - `UnexpectedAnswer` or `UntrueAnswer`, if the response is malformed or does not match the request.

    Results are not proven: fetch a proof and check it with `comity.verify`.
    """

    def __init__(
        self,
        base_url: str,
        *,
        signer: TokenSigner | None = None,
        retry: Retry | None = None,
        transport: httpx.BaseTransport | None = None,
        verify: Any = True,
        sleep: Callable[[float], None] = time.sleep,
        rng: random.Random | None = None,
    ) -> None:
        self._driver = RequestDriver(signer, retry or Retry(), rng)
        self._http = remote_client(
            httpx.Client,
            base_url,
            base_url=base_url,
            timeout=request_timeout(),
            transport=transport,
            verify=verify,
        )
        self._sleep = sleep

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def trying_once(self) -> Self:
        """Return a client that shares these connections and never retries."""
        once = copy(self)
        once._driver = self._driver.trying_once()
        return once

    def close(self) -> None:
        """Close the connections."""
        self._http.close()
