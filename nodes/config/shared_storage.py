"""Reads and writes `[attachments.database]` and `[attachments.bucket]` of `gateway.toml`."""

import re
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, quote, unquote, urlsplit

from comity._api.gateway.shared_storage import BucketSettings, SharedStorage
from comity._api.runtime.proxies import is_loopback
from comity._nodes.config.declared import as_table, read_table
from comity._nodes.config.table import ConfigTable
from comity._nodes.config.url import read_url

_TLS_MODES = ("require", "verify-ca", "verify-full")


def read_shared_storage(attachments: ConfigTable, owner: str) -> SharedStorage | None:
    """Return None if the gateway stores everything in its folder."""
    given = [name for name in ("database", "bucket") if name in attachments]
    if not given:
        return None
    if len(given) == 1:
        raise attachments.fault(given[0], "gateways share both or neither: expected [attachments.database] and .bucket")
    table = attachments.subtable("database")
    address, bucket = _database_address(table), _bucket(attachments.subtable("bucket"))
    return read_table(SharedStorage, table, database=address, bucket=bucket, owner=owner)


def _require_tls(table: ConfigTable, key: str, url: str, has_tls: bool, how: str) -> None:
    if not (table.flag("plaintext") or has_tls or is_loopback(url)):
        raise table.fault(key, f"use TLS ({how}), or set plaintext = true on a protected network")


def _database_has_tls(url: str) -> bool:
    return parse_qs(urlsplit(url).query).get("sslmode", [""])[-1] in _TLS_MODES


def _bucket_has_tls(endpoint: str) -> bool:
    return endpoint.lower().startswith("https:")


def _database_address(table: ConfigTable) -> str:
    #: `attachments.database.address` (required): `postgresql://USER@HOST:PORT/NAME?sslmode=verify-full`. Of several
    #: hosts, separated by commas, the one that takes writes is used.
    #: `attachments.database.password_file` (none): The file with the user's password.
    #: `attachments.database.ca_certificate` (none): The CA of the server's TLS certificate, in place of libpq's CAs.
    #: `attachments.database.plaintext` (`false`): Whether to allow a connection without TLS to another machine.
    url = table.text("address")
    try:
        parts = urlsplit(url)
        options = parse_qs(parts.query)
        is_valid = parts.scheme in ("postgresql", "postgres") and bool(parts.hostname) and parts.password is None
    except ValueError:
        is_valid = False
    if not is_valid or "password" in options or parts.fragment:
        # The URL is not repeated: it may have a password.
        raise table.fault("address", "expected postgresql://USER@HOST:PORT/NAME, with the password in password_file")
    _require_tls(table, "address", url, _database_has_tls(url), "?sslmode=verify-full")
    files = {"password": table.secret("password_file")} if "password_file" in table else {}
    files |= {"sslrootcert": str(table.file("ca_certificate"))} if "ca_certificate" in table else {}
    added = "&".join(f"{name}={quote(value, safe='')}" for name, value in files.items())
    return f"{url}{'&' if parts.query else '?'}{added}" if added else url


def _server(table: ConfigTable, key: str) -> str:
    url = read_url(table, key, "https://", "http://")
    parts = urlsplit(url)
    if not re.fullmatch(r"[A-Za-z0-9.:\[\]-]+", parts.netloc) or parts.query or parts.fragment:
        # The URL is not repeated: it may have a secret.
        raise table.fault(key, "expected https://HOST:PORT, with only letters, digits, . and - in the host")
    return url


def _bucket(table: ConfigTable) -> BucketSettings:
    #: `attachments.bucket.secret_key_file` (required): The file with the secret of the access key.
    #: `attachments.bucket.plaintext` (`false`): Whether to allow `http://` to another machine.
    endpoint = _server(table, "endpoint")
    proxy = _server(table, "proxy") if "proxy" in table else None
    # Without TLS to the store, the files are also in the clear on their way to the proxy.
    key, url = ("proxy", proxy) if proxy is not None and is_loopback(endpoint) else ("endpoint", endpoint)
    _require_tls(table, key, url, _bucket_has_tls(endpoint), "an https:// endpoint")
    secret = table.secret("secret_key_file")
    if not secret:
        raise table.fault("secret_key_file", "the file is empty")
    bucket = read_table(BucketSettings, table, endpoint=endpoint, secret_key=secret, proxy=proxy)
    # The client would silently put the name in the path.
    has_address = re.fullmatch(r"[0-9.]+|.*:.*", urlsplit(endpoint).hostname or "")
    if bucket.addressing == "virtual" and (has_address or "." in bucket.name):
        raise table.fault("addressing", "virtual needs a host name in endpoint, and a bucket's name without dots")
    return replace(bucket, prefix=bucket.prefix and f"{bucket.prefix.removesuffix('/')}/")


def shared_storage_tables(storage: SharedStorage) -> tuple[dict[str, dict[str, Any]], dict[str, str | Path]]:
    """Return the tables that `read_shared_storage` reads as `storage`, and the text or source of each file in them."""
    files: dict[str, str | Path] = {}

    def beside(name: str, content: str | Path) -> str:
        files[name] = content
        return name

    def file_of(part: str) -> Callable[[str, Path], str]:
        return lambda key, path: beside(f"{part}-{key.removesuffix('_certificate')}.pem", path)

    url, _, query = storage.database.partition("?")
    database = as_table(storage, file_of("database"), without=("database", "bucket", "owner"), address=url)
    kept = []
    for option in filter(None, query.split("&")):
        name, _, value = option.partition("=")
        if name == "password":
            database["password_file"] = beside("database-password.key", unquote(value))
        elif name == "sslrootcert" and Path(unquote(value)).is_absolute():
            database["ca_certificate"] = beside("database-ca.pem", Path(unquote(value)))
        else:
            kept.append(option)
    if kept:
        database["address"] = f"{url}?{'&'.join(kept)}"
    given = storage.bucket
    secret_key_file = beside("bucket-secret.key", given.secret_key)
    bucket = as_table(given, file_of("bucket"), secret_key=None, secret_key_file=secret_key_file)
    if not (_database_has_tls(storage.database) or is_loopback(url)):
        database["plaintext"] = True
    if not (_bucket_has_tls(given.endpoint) or all(map(is_loopback, filter(None, (given.endpoint, given.proxy))))):
        bucket["plaintext"] = True
    return {"database": database, "bucket": bucket}, files
