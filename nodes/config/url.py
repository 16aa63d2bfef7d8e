"""Reads a URL from a configuration file."""

from pathlib import Path
from urllib.parse import urlsplit

from comity._api.runtime.tls import tls_context
from comity._nodes.config.table import ConfigTable


def read_url(table: ConfigTable, key: str, *begins: str) -> str:
    return checked_url(table, key, table.text(key), *begins)


def checked_url(table: ConfigTable, key: str, url: str, *begins: str) -> str:
    try:
        parts = urlsplit(url)
        is_valid = url.lower().startswith(begins) and bool(parts.hostname) and parts.port != 0
    except ValueError:  # the port is not a number
        is_valid = False
    if not is_valid:
        raise table.fault(key, f"expected a URL that begins with {' or '.join(begins)}, got {url!r}")
    return url


def read_gateways(table: ConfigTable) -> tuple[list[str], Path | None]:
    """Read `gateway`, which is one address or several, and `gateway_ca`."""
    urls = [checked_url(table, "gateway", url, "http://", "https://") for url in table.one_or_more_texts("gateway")]
    if "gateway_ca" not in table:
        return urls, None
    ca = table.file("gateway_ca")
    try:
        tls_context(ca)
    except OSError as error:
        raise table.fault("gateway_ca", f"{ca}: expected a CA's certificate as PEM: {error.strerror}") from error
    return urls, ca
