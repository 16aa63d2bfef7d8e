"""Makes every httpx client, so that all programs and their checks reach an address in the same way.

| use | the machine's proxy | a look-up may take |
| --- | --- | --- |
| `remote_client`: gateways and webhooks | applies, by the rules of `proxies` | 8 s; a blocking one, any time |
| `local_client`: a post's equipment, lanes and programs | never | 8 s |

Both trust the CAs that `verify` names, and otherwise those of `tls.tls_context`. Their errors name the cause, and
the proxy if there was one.
"""

import errno
import os
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

import httpcore
import httpx

from comity._api.runtime.name_lookup import connect_by_name, reason_of
from comity._api.runtime.proxies import Proxy, check_tunnel, proxy_for
from comity._api.runtime.tls import Ciphers, context_without_cas, tls_context


def remote_client[C: (httpx.Client, httpx.AsyncClient)](
    kind: type[C], url: str, *, ciphers: Ciphers = Ciphers.STRICT, **options: Any
) -> C:
    """Return a client for requests to `url`. Raises OSError, naming the variable, if its proxy cannot be used."""
    if options.get("transport") is not None:
        return kind(**options)
    proxy = proxy_for(url)
    check_tunnel(url, proxy)
    try:
        return _client(kind, url, proxy, ciphers, options)
    except ImportError, ValueError, httpx.InvalidURL:
        if proxy is None:
            raise
        advice = f"correct or unset it, or add {httpx.URL(url).host} to no_proxy"
        # Neither the value nor the cause is shown, because they may hold a password.
        message = f"{proxy.variable}: expected an http:// or https:// proxy; {advice}"
        raise OSError(errno.EPROTONOSUPPORT, message) from None


def local_client(url: str, **options: Any) -> httpx.AsyncClient:
    """Return a client that connects directly. A proxy would see a device's password, and could answer in its place."""
    return _client(httpx.AsyncClient, url, None, Ciphers.COMPATIBLE, options)


def _tls_verification(verify: Any, base_url: str, ciphers: Ciphers) -> Any:
    """Return httpx's `verify`. It takes any other object for a context, and then fails at each request."""
    if verify is True and httpx.URL(base_url).scheme == "http":
        return context_without_cas()
    if verify is True:
        return tls_context(None, ciphers)
    return tls_context(verify, ciphers) if verify and isinstance(verify, str | os.PathLike) else verify


def _client[C: (httpx.Client, httpx.AsyncClient)](
    kind: type[C], url: str, proxy: Proxy | None, ciphers: Ciphers, options: dict[str, Any]
) -> C:
    settings = {"verify": _tls_verification(options.pop("verify", True), url, ciphers)}
    if "limits" in options:
        settings["limits"] = options["limits"]
    if proxy is not None:
        context = tls_context(None, Ciphers.COMPATIBLE) if proxy.url.startswith("https:") else None
        settings["proxy"] = httpx.Proxy(proxy.url, ssl_context=context)
    transport = _AsyncTransport if issubclass(kind, httpx.AsyncClient) else _Transport
    # A client that is given its transport ignores the environment's proxies.
    options["transport"] = transport(proxy, settings)
    return kind(**options)


@contextmanager
def _naming_cause(proxy: Proxy | None) -> Iterator[None]:
    try:
        yield
    except httpx.TransportError as error:
        reason = reason_of(error)
        error.args = (reason if proxy is None else f"through {proxy}: {reason}",)
        raise


# httpx has no public way to reach its pool, which both transports need. httpcore 1.0.9 keeps a tunnel whose TLS
# handshake has failed as a busy connection, until the pool is full of them. So they close it.


class _Transport(httpx.HTTPTransport):
    def __init__(self, proxy: Proxy | None, settings: dict[str, Any]) -> None:
        super().__init__(**settings)
        self._proxy = proxy
        if proxy is not None:
            _guard_connections(self._pool, "handle_request", _close_on_failure)

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        with _naming_cause(self._proxy):
            return super().handle_request(request)


class _AsyncTransport(httpx.AsyncHTTPTransport):
    def __init__(self, proxy: Proxy | None, settings: dict[str, Any]) -> None:
        super().__init__(**settings)
        self._proxy = proxy
        self._pool._network_backend = _ResolvingBackend()
        if proxy is not None:
            _guard_connections(self._pool, "handle_async_request", _aclose_on_failure)

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        with _naming_cause(self._proxy):
            return await super().handle_async_request(request)


def _guard_connections(pool: Any, method: str, guard: Any) -> None:
    create = pool.create_connection

    def create_guarded(origin: httpcore.Origin) -> Any:
        connection = create(origin)
        setattr(connection, method, partial(guard, connection, getattr(connection, method)))
        return connection

    pool.create_connection = create_guarded


def _close_on_failure(connection: Any, handle: Any, request: httpcore.Request) -> Any:
    try:
        return handle(request)
    except httpcore.ConnectionNotAvailable:  # another request is using it
        raise
    except BaseException:
        connection.close()
        raise


async def _aclose_on_failure(connection: Any, handle: Any, request: httpcore.Request) -> Any:
    try:
        return await handle(request)
    except httpcore.ConnectionNotAvailable:
        raise
    except BaseException:  # a cancellation too
        await connection.aclose()
        raise


class _ResolvingBackend(httpcore.AnyIOBackend):
    """Keeps the look-up out of the time limit for connecting, as the blocking client does."""

    async def connect_tcp(self, host: str, port: int, timeout: float | None = None, *args: Any, **options: Any) -> Any:  # noqa: ASYNC109
        async def connect(address: str) -> httpcore.AsyncNetworkStream:
            try:
                return await httpcore.AnyIOBackend.connect_tcp(self, address, port, None, *args, **options)
            except httpcore.ConnectError as error:
                raise OSError(reason_of(error)) from error

        try:
            return await connect_by_name(host, connect, timeout)
        except OSError as error:
            kind = httpcore.ConnectTimeout if isinstance(error, TimeoutError) else httpcore.ConnectError
            raise kind(reason_of(error)) from error
