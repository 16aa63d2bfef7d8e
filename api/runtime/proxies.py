"""Decides which connections use the HTTP proxy of a machine (`http_proxy`, `https_proxy`).

Connections to the machine itself never use it, and neither does gRPC between nodes. For all others, the user decides
with `no_proxy`. This module needs only the standard library, so that an auditor's commands follow the same rules.
"""

import errno
import ipaddress
import os
import ssl
import urllib.error
import urllib.request
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cache
from typing import Any, Final
from urllib.parse import urlsplit

from comity._api.runtime.name_lookup import reason_of
from comity._api.runtime.tls import tls_context

# A gRPC channel option. By default gRPC uses `http_proxy` even for 127.0.0.1.
WITHOUT_PROXY: Final = (("grpc.enable_http_proxy", 0),)


@dataclass(frozen=True, slots=True)
class Proxy:
    variable: str
    url: str = field(repr=False)

    def __str__(self) -> str:
        """Name it without its password."""
        return f"the proxy {self.url.rpartition('@')[2].split('://')[-1].rstrip('/')} ({self.variable})"


def is_loopback(address: str) -> bool:
    """Return whether a URL, or a host and port, refers to this machine."""
    try:
        host = urlsplit(address if "://" in address else f"//{address}").hostname or ""
        return host == "localhost" or host.endswith(".localhost") or ipaddress.ip_address(host).is_loopback
    except ValueError:
        return False


def proxy_for(url: str) -> Proxy | None:
    """Return the environment's proxy for a URL, or None if it is reached directly."""
    proxies = urllib.request.getproxies()
    scheme = url.partition(":")[0].lower()
    scheme = scheme if scheme in proxies else "all"
    if scheme not in proxies or is_loopback(url) or _is_exempt(url, proxies.get("no", "")):
        return None
    variable = f"{scheme}_proxy" if f"{scheme}_proxy" in os.environ else f"{scheme.upper()}_PROXY"
    return Proxy(variable, proxies[scheme] if "://" in proxies[scheme] else f"http://{proxies[scheme]}")


def check_tunnel(url: str, proxy: Proxy | None) -> None:
    """Raise OSError for an IPv6 address behind a proxy, because httpcore would send no valid target."""
    host = urlsplit(url).hostname or ""
    if proxy is not None and url.lower().startswith("https:") and ":" in host:
        advice = f"use a host name, or add {host} to no_proxy"
        raise OSError(errno.EAFNOSUPPORT, f"an IPv6 address cannot be reached through {proxy}: {advice}")


def _with_ascii_host(url: str) -> str:
    address = urlsplit(url)
    host = address.hostname or ""
    if host.isascii():
        return url
    port = "" if address.port is None else f":{address.port}"
    return address._replace(netloc=host.encode("idna").decode() + port).geturl()


def _is_exempt(url: str, no_proxy: str) -> bool:
    """Return whether `no_proxy` has the URL's host, a domain above it, a subnet with it, or `*`."""
    address = urlsplit(url)
    entries = [each.strip().split("://")[-1].removeprefix("*.") for each in no_proxy.split(",")]
    for entry in entries:
        with suppress(ValueError):
            if ipaddress.ip_address(address.hostname or "") in ipaddress.ip_network(entry.strip("[]"), strict=False):
                return True
    host_and_port = address.netloc.rpartition("@")[2]
    is_named = urllib.request.proxy_bypass_environment(host_and_port, {"no": ",".join(entries)})  # type: ignore[attr-defined]
    return "*" in entries or bool(is_named)


def open_url(request: urllib.request.Request, timeout_s: float) -> Any:
    """Open a URL like `urllib.request.urlopen`, by the rules of this module. A failure names the proxy."""
    proxy = proxy_for(request.full_url)
    request.full_url = _with_ascii_host(request.full_url)
    if proxy is not None and not proxy.url.startswith(("http://", "https://")):
        proxy = None  # urllib speaks no SOCKS
    check_tunnel(request.full_url, proxy)
    proxies = {} if proxy is None else urllib.request.getproxies() | {request.type: proxy.url}
    context = _shared_context(os.environ.get("SSL_CERT_FILE")) if request.type == "https" else None
    handlers = (urllib.request.ProxyHandler(proxies), urllib.request.HTTPSHandler(context=context))
    try:
        return urllib.request.build_opener(*handlers).open(request, timeout=timeout_s)
    except urllib.error.HTTPError:
        raise
    except urllib.error.URLError as error:
        reason = reason_of(error.reason) if isinstance(error.reason, OSError) else error.reason
        raise urllib.error.URLError(reason if proxy is None else f"through {proxy}: {reason}") from error


@cache
def _shared_context(ca: str | None) -> ssl.SSLContext:
    """An archive is downloaded in thousands of requests, and loading the CAs takes longer than one."""
    return tls_context(ca)
