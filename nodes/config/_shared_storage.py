"""Reads and writes `[attachments.database]` and `[attachments.bucket]` of `gateway.toml`."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, quote, unquote, urlsplit

from comity.api.gateway._shared_storage import BucketSettings, SharedStorage
from comity.api.runtime.proxies import is_loopback
from comity.nodes.config._table import ConfigTable
from comity.nodes.config._url import read_url

_TLS_MODES = ("require", "verify-ca", "verify-full")


def read_shared_storage(attachments: ConfigTable, owner: str) -> SharedStorage | None:
    """Return None if the gateway stores everything in its folder."""
    given = [name for name in ("database", "bucket") if name in attachments]
    if not given:
        return None
    if len(given) == 1:
        raise attachments.fault(given[0], "gateways share both or neither: expected [attachments.database] and .bucket")
    table = attachments.subtable("database")
    schema = table.text("schema", "comity_gateway")
    if not re.fullmatch(r"[a-z][a-z0-9_]{0,62}", schema):
        raise table.fault("schema", f"expected a name of a-z, 0-9 and _, got {schema!r}")
    address = _database_address(table)
    table.end()
    return SharedStorage(address, _bucket(attachments.subtable("bucket")), owner, schema)


def _require_tls(table: ConfigTable, key: str, url: str, has_tls: bool, how: str) -> None:
    if not (table.flag("plaintext") or has_tls or is_loopback(url)):
        raise table.fault(key, f"use TLS ({how}), or set plaintext = true on a protected network")


def _database_has_tls(url: str) -> bool:
    return parse_qs(urlsplit(url).query).get("sslmode", [""])[-1] in _TLS_MODES


def _bucket_has_tls(endpoint: str) -> bool:
    return endpoint.lower().startswith("https:")


def _database_address(table: ConfigTable) -> str:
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


def _bucket(table: ConfigTable) -> BucketSettings:
    endpoint = read_url(table, "endpoint", "https://", "http://")
    parts = urlsplit(endpoint)
    if not re.fullmatch(r"[A-Za-z0-9.:\[\]-]+", parts.netloc) or parts.query or parts.fragment:
        # The URL is not repeated: it may have a secret.
        raise table.fault("endpoint", "expected https://HOST:PORT, with only letters, digits, . and - in the host")
    _require_tls(table, "endpoint", endpoint, _bucket_has_tls(endpoint), "https://")
    name, prefix = table.text("name"), table.text("prefix") if "prefix" in table else ""
    if not re.fullmatch(r"[a-z0-9][a-z0-9.-]{1,62}", name):
        raise table.fault("name", f"expected a bucket's name of a-z, 0-9, dots and hyphens, got {name!r}")
    if not re.fullmatch(r"([A-Za-z0-9_-]+(/|$))*", prefix):
        raise table.fault("prefix", f"expected folder names of letters, digits, - and _, got {prefix!r}")
    region, secret = table.text("region", "us-east-1"), table.secret("secret_key_file")
    if not re.fullmatch(r"[A-Za-z][A-Za-z0-9-]{0,61}[A-Za-z0-9]", region):
        raise table.fault("region", f"expected a name such as us-east-1, got {region!r}")
    if not secret:
        raise table.fault("secret_key_file", "the file is empty")
    settings = BucketSettings(
        endpoint,
        name,
        table.text("access_key"),
        secret,
        region,
        prefix and f"{prefix.removesuffix('/')}/",
        table.file("ca_certificate") if "ca_certificate" in table else None,
    )
    table.end()
    return settings


def shared_storage_tables(storage: SharedStorage) -> tuple[dict[str, dict[str, Any]], dict[str, str | Path]]:
    """Return the tables that `read_shared_storage` reads as `storage`, and the text or source of each file in them."""
    files: dict[str, str | Path] = {}

    def beside(name: str, content: str | Path) -> str:
        files[name] = content
        return name

    url, _, query = storage.database.partition("?")
    database: dict[str, Any] = {"address": url, "schema": storage.schema}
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
    bucket: dict[str, Any] = {"endpoint": given.endpoint, "name": given.name, "region": given.region}
    bucket |= {"access_key": given.access_key, "secret_key_file": beside("bucket-secret.key", given.secret_key)}
    if given.prefix:
        bucket["prefix"] = given.prefix
    if given.ca_certificate is not None:
        bucket["ca_certificate"] = beside("bucket-ca.pem", given.ca_certificate)
    if not (_database_has_tls(storage.database) or is_loopback(url)):
        database["plaintext"] = True
    if not (_bucket_has_tls(given.endpoint) or is_loopback(given.endpoint)):
        bucket["plaintext"] = True
    return {"attachments.database": database, "attachments.bucket": bucket}, files
