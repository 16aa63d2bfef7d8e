"""Builds httpx clients that follow the rules of `proxies`.

httpx sets up every proxy of the environment before it knows the address, and fails on one that it cannot use, such as
SOCKS. A client that is given its transport does not look at them.
"""

from __future__ import annotations

import errno
import os
import urllib.request
from typing import Any, TypeVar

import httpx

from comity._api.runtime.proxies import is_loopback

C = TypeVar("C", httpx.Client, httpx.AsyncClient)
_PROXY_ERRORS = (ImportError, ValueError, httpx.InvalidURL)


def http_client(kind: type[C], url: str, **options: Any) -> C:
    """Return a client for requests to `url`. Raises OSError, naming the variable, if its proxy cannot be used."""
    address = httpx.URL(url)
    if options.get("transport") is not None:
        return kind(**options)
    if is_loopback(url):
        return _client_through(kind, None, options)
    try:
        return kind(**options)
    except _PROXY_ERRORS:
        proxies = urllib.request.getproxies()
    # The unusable proxy may be meant for other addresses.
    scheme = address.scheme if address.scheme in proxies else "all"
    if scheme not in proxies or urllib.request.proxy_bypass(address.netloc.decode()):
        return _client_through(kind, None, options)
    proxy = proxies[scheme]
    try:
        return _client_through(kind, proxy if "://" in proxy else f"http://{proxy}", options)
    except _PROXY_ERRORS:
        variable = f"{scheme}_proxy" if f"{scheme}_proxy" in os.environ else f"{scheme.upper()}_PROXY"
        advice = f"correct or unset it, or add {address.host} to no_proxy"
        # Neither the value nor the cause is shown, because they may hold a password.
        raise OSError(errno.EPROTONOSUPPORT, f"{variable}: expected an http:// or https:// proxy; {advice}") from None


def _client_through(kind: type[C], proxy: str | None, options: dict[str, Any]) -> C:
    transport = httpx.AsyncHTTPTransport if issubclass(kind, httpx.AsyncClient) else httpx.HTTPTransport
    settings = {name: options[name] for name in ("verify", "limits") if name in options}
    options = options | {"transport": transport(proxy=proxy, **settings)}
    return kind(**options)
