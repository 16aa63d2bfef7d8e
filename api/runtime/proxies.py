"""Decides which connections may use the HTTP proxy of a machine (`http_proxy`, `https_proxy`).

Connections to the machine itself never do, and neither does gRPC between nodes. For all others, the user decides with
`no_proxy`, as usual.
"""

from __future__ import annotations

import ipaddress
import urllib.request
from typing import Any, Final
from urllib.parse import urlsplit

# A gRPC channel option. By default gRPC uses `http_proxy` even for 127.0.0.1.
WITHOUT_PROXY: Final = (("grpc.enable_http_proxy", 0),)
_DIRECT: Final = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def is_loopback(address: str) -> bool:
    """Return whether a URL, or a host and port, refers to this machine."""
    try:
        host = urlsplit(address if "://" in address else f"//{address}").hostname or ""
        return host == "localhost" or host.endswith(".localhost") or ipaddress.ip_address(host).is_loopback
    except ValueError:
        return False


def httpx_mounts(url: str) -> dict[str, None]:
    """Return the httpx `mounts` that bypass the environment's proxies if `url` is on this machine."""
    return {"http://": None, "https://": None, "all://": None} if is_loopback(url) else {}


def open_url(request: urllib.request.Request, timeout_s: float) -> Any:
    """Open a URL like `urllib.request.urlopen`, but without a proxy if it is on this machine."""
    if is_loopback(request.full_url):
        return _DIRECT.open(request, timeout=timeout_s)
    return urllib.request.urlopen(request, timeout=timeout_s)
