"""Reads `gateway.toml`. The gateway is imported late, because a validator is installed without its libraries."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Callable
from dataclasses import fields, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeVar

from comity.ledger.algorithms import PrivateKey
from comity.ledger.errors import Malformed
from comity.nodes.config._baselines import read_baselines
from comity.nodes.config._country_names import read_country_names
from comity.nodes.config._map import read_map_settings
from comity.nodes.config._observability import read_log_level, read_tracing
from comity.nodes.config._table import MAX_CONFIG_BYTES, ConfigError, ConfigTable, read_config

if TYPE_CHECKING:
    from comity.api.gateway.config import CopySettings, GatewayConfig

MAX_GATEWAY_LIMIT = 1 << 30
_Key = TypeVar("_Key")
MAX_ATTACHMENT_LIMIT = 1 << 50  # for limits in bytes and in days


def _code_tables(table: ConfigTable) -> Path:
    from comity.api.formats.codes import CodeTables
    from comity.api.formats.errors import FormatError

    folder = table.file("code_tables")
    try:
        CodeTables(folder).check()
    except FormatError as error:
        raise table.fault("code_tables", str(error)) from error
    return folder


def _attachment_settings(table: ConfigTable, owner: str) -> dict[str, Any]:
    """Read `[attachments]` into the members of `GatewayConfig` that it sets."""
    from comity.api.attachments.envelope import EnvelopePrivateKey
    from comity.api.gateway.config import AttachmentLimits
    from comity.nodes.config._shared_storage import read_shared_storage

    numbers = [item.name for item in fields(AttachmentLimits) if isinstance(item.default, int) and item.name in table]
    limits = AttachmentLimits(
        table.file("directory"),
        shared=read_shared_storage(table, owner),
        **{name: table.number(name, 1, MAX_ATTACHMENT_LIMIT) for name in numbers},
    )
    paths = table.files("envelope_keys") if "envelope_keys" in table else ()
    keys = tuple(_key_in(table, "envelope_keys", path, EnvelopePrivateKey.from_pem) for path in paths)
    copying = _copy_settings(table.subtable("copy")) if "copy" in table else None
    table.end()
    return {"attachments": limits, "envelope_keys": keys, "copying": copying}


def _copy_settings(table: ConfigTable) -> CopySettings:
    from comity.api.gateway.config import CopySettings, CopySource

    sources = []
    # Without sources, the gateway only receives what others push to it.
    listed = "sources" in table
    for item in table.tables("sources") if listed else ():
        url = item.text("url")
        if not re.fullmatch(r"https?://[^\s/?#@]+(/[^\s?#]*)?", url):
            raise item.fault("url", f"expected the address of a gateway, such as https://host:port, got {url!r}")
        ca_certificate = item.file("ca_certificate") if "ca_certificate" in item else None
        sources.append(CopySource(item.text("authority"), url, ca_certificate, item.flag("push")))
        item.end()
    if listed and not sources:
        raise table.fault("sources", "expected at least one gateway to copy from")
    key_file = table.file("key")
    key = _key_in(table, "key", key_file, PrivateKey.from_pem)
    settings = CopySettings(table.text("participant"), key, tuple(sources), key_file=key_file)
    if "rate_bytes_per_s" in table:
        settings = replace(settings, rate_bytes_per_s=table.number("rate_bytes_per_s", 1024, MAX_GATEWAY_LIMIT))
    table.end()
    return settings


def _key_in(table: ConfigTable, setting: str, path: Path, parse: Callable[[bytes], _Key]) -> _Key:
    try:
        with path.open("rb") as file:
            return parse(file.read(MAX_CONFIG_BYTES))
    except OSError as error:
        raise table.fault(setting, f"{path}: cannot be read: {error.strerror or error}") from error
    except Malformed as error:
        raise table.fault(setting, f"{path}: {error.args[0]}") from error


def _trust_files(table: ConfigTable, key: str) -> tuple[Path, ...]:
    from comity.ledger.tlog.policy import parse_policy

    paths = table.files(key)
    for path in paths:
        try:
            parse_policy(path.read_bytes())
        except (OSError, Malformed) as error:
            raise table.fault(key, f"{path}: {error}") from error
    return tuple(paths)


def _networks(table: ConfigTable, key: str) -> tuple[str, ...]:
    networks = table.texts(key)
    for each in networks:
        try:
            ipaddress.ip_network(each)
        except ValueError as error:
            raise table.fault(key, f"expected addresses or networks such as 10.0.0.0/24, got {each!r}") from error
    return networks


def _origins(table: ConfigTable, key: str) -> tuple[str, ...]:
    """Read web origins and normalise them as browsers do: lower case, with no path and no default port."""
    origins = []
    for each in table.texts(key):
        found = re.fullmatch(r"(https?://(?:[a-z0-9.-]+|\[[0-9a-f:]+\]))(:[0-9]{1,5})?/?", each.lower())
        if found is None:
            raise table.fault(key, f"expected origins such as https://portal.example, got {each!r}")
        default_port = ":443" if found[1].startswith("https") else ":80"
        origins.append(found[1] + ("" if found[2] in (None, default_port) else found[2]))
    return tuple(origins)


def load_gateway_config(path: str | Path) -> GatewayConfig:
    """Read `gateway.toml` into the gateway's own configuration type. Raises ConfigError."""
    from comity.api.gateway import config as gateway

    file = Path(path).resolve()
    table = read_config(file)
    listen, keys = table.subtable("listen"), table.subtable("keys")
    http, grpc = listen.address("http"), listen.address("grpc")
    metrics = listen.address("metrics") if "metrics" in listen else None
    validators = []
    for item in table.tables("validators"):
        address = item.address("address")
        validators.append(gateway.ValidatorEndpoint(item.text("name"), address.host, address.port))
        item.end()
    if not validators:
        raise ConfigError(f"{file}: validators: expected at least one")
    public_tls = None
    if "public_tls" in table:
        public = table.subtable("public_tls")
        public_tls = gateway.PublicTlsPaths(public.file("certificate"), public.file("certificate_key"))
        public.end()
    limits = gateway.RequestLimits()
    if "limits" in table:
        given = table.subtable("limits")
        names = [item.name for item in fields(gateway.RequestLimits) if item.name in given]
        limits = gateway.RequestLimits(**{name: given.number(name, 1, MAX_GATEWAY_LIMIT) for name in names})
        given.end()
    authority, origin = table.text("authority"), table.text("origin")
    owner = f"{authority} of {origin}"
    attachments = _attachment_settings(table.subtable("attachments"), owner) if "attachments" in table else {}
    reference = None
    if "reference" in table:
        given = table.subtable("reference")
        reference = gateway.ReferenceFiles(
            given.files("unlocode") if "unlocode" in given else (),
            given.file("hs") if "hs" in given else None,
            given.choice("unlisted", ("refuse", "report")) == "refuse",
        )
        given.end()
    config = gateway.GatewayConfig(
        name=table.text("name"),
        authority=authority,
        origin=origin,
        validators=tuple(validators),
        http_host=http.host,
        http_port=http.port,
        grpc_host=grpc.host,
        grpc_port=grpc.port,
        metrics_host=metrics.host if metrics else "",
        metrics_port=metrics.port if metrics else None,
        tls=gateway.TlsPaths(keys.file("certificate"), keys.file("certificate_key"), keys.file("ca_certificate")),
        public_tls=public_tls,
        limits=limits,
        **attachments,
        reference=reference,
        code_tables=_code_tables(table) if "code_tables" in table else None,
        policy=table.file("policy") if "policy" in table else None,
        other_ledgers=_trust_files(table, "other_ledgers") if "other_ledgers" in table else (),
        unbound_tokens=table.flag("unbound_tokens", True),
        console=table.flag("console", True),
        trusted_proxies=_networks(table, "trusted_proxies") if "trusted_proxies" in table else gateway.LOOPBACK,
        cors_origins=_origins(table, "cors_origins") if "cors_origins" in table else (),
        map=read_map_settings(table.subtable("map")) if "map" in table else gateway.MapSettings(),
        country_names=read_country_names(table.subtable("country_names")) if "country_names" in table else {},
        baselines=read_baselines(table.tables("baselines")) if "baselines" in table else {},
        tracing=read_tracing(table.subtable("tracing")) if "tracing" in table else None,
        log_level=read_log_level(table),
    )
    for part in (listen, keys, table):
        part.end()
    return config
