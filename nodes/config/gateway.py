"""Reads `gateway.toml`. The gateway is imported late, because a validator is installed without its libraries."""

import ipaddress
import re
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

from comity._ledger.algorithms import PrivateKey
from comity._ledger.errors import Malformed
from comity._nodes.config.baselines import read_baselines
from comity._nodes.config.country_names import read_country_names
from comity._nodes.config.declared import Reader, read_table
from comity._nodes.config.map import read_map_settings
from comity._nodes.config.observability import read_tracing
from comity._nodes.config.table import MAX_CONFIG_BYTES, ConfigTable, read_config

if TYPE_CHECKING:
    from comity._api.gateway.config import CopySettings, GatewayConfig, ReferenceFiles, ValidatorEndpoint


def _code_tables(table: ConfigTable, key: str) -> Path:
    from comity._api.documents.formats.codes import CodeTables
    from comity._api.documents.formats.errors import FormatError

    folder = table.file(key)
    try:
        CodeTables(folder).check()
    except FormatError as error:
        raise table.fault(key, str(error)) from error
    return folder


def _attachment_settings(table: ConfigTable, owner: str) -> dict[str, Any]:
    """Read `[attachments]` into the members of `GatewayConfig` that it sets."""
    from comity._api.documents.attachments.envelope import EnvelopePrivateKey
    from comity._api.gateway.config import AttachmentLimits
    from comity._nodes.config.shared_storage import read_shared_storage

    #: `attachments.envelope_keys` (none): The key files with which the gateway
    #: [opens sealed fields](docs/reference/sealed-data.md#letting-the-gateway-open).
    paths = table.files("envelope_keys") if "envelope_keys" in table else ()
    keys = tuple(_key_in(table, "envelope_keys", path, EnvelopePrivateKey.from_pem) for path in paths)
    copying = _copy_settings(table.subtable("copy")) if "copy" in table else None
    limits = read_table(AttachmentLimits, table, shared=read_shared_storage(table, owner))
    return {"attachments": limits, "envelope_keys": keys, "copying": copying}


def _copy_settings(table: ConfigTable) -> CopySettings:
    from comity._api.gateway.config import CopySettings, CopySource

    # Without sources, the gateway only receives what others push to it.
    listed = "sources" in table
    sources = tuple(read_table(CopySource, item) for item in (table.tables("sources") if listed else ()))
    if listed and not sources:
        raise table.fault("sources", "expected at least one gateway to copy from")
    key_file = table.file("key")
    key = _key_in(table, "key", key_file, PrivateKey.from_pem)
    return read_table(CopySettings, table, key=key, key_file=key_file, sources=sources)


def _key_in[Key](table: ConfigTable, setting: str, path: Path, parse: Callable[[bytes], Key]) -> Key:
    try:
        with path.open("rb") as file:
            return parse(file.read(MAX_CONFIG_BYTES))
    except OSError as error:
        raise table.fault(setting, f"{path}: cannot be read: {error.strerror or error}") from error
    except Malformed as error:
        raise table.fault(setting, f"{path}: {error.args[0]}") from error


def _trust_files(table: ConfigTable, key: str) -> tuple[Path, ...]:
    from comity._ledger.tlog.policy import parse_policy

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


def _validators(table: ConfigTable, key: str) -> tuple[ValidatorEndpoint, ...]:
    from comity._api.gateway.config import ValidatorEndpoint

    validators = []
    for item in table.tables(key):
        #: `validators.address` (required): Its `listen.gateways`, as it is reached from here.
        address = item.address("address")
        validators.append(read_table(ValidatorEndpoint, item, host=address.host, port=address.port))
    if not validators:
        raise table.fault(key, "expected at least one")
    return tuple(validators)


def _reference(parent: ConfigTable, key: str) -> ReferenceFiles:
    from comity._api.gateway.config import ReferenceFiles

    table = parent.subtable(key)
    #: `reference.unlisted` (required): `refuse` unlisted codes with 422 `not_listed`, or accept and `report` them.
    return read_table(ReferenceFiles, table, refuse=table.choice("unlisted", ("refuse", "report")) == "refuse")


_READERS: dict[str, Reader] = {
    "validators": _validators,
    "reference": _reference,
    "code_tables": _code_tables,
    "other_ledgers": _trust_files,
    "trusted_proxies": _networks,
    "cors_origins": _origins,
    "tracing": read_tracing,
    "map": lambda table, key: read_map_settings(table.subtable(key)),
    "country_names": lambda table, key: read_country_names(table.subtable(key)),
    "baselines": lambda table, key: read_baselines(table.tables(key)),
}


def load_gateway_config(path: str | Path) -> GatewayConfig:
    """Read `gateway.toml` into the gateway's own configuration type. Raises ConfigError."""
    from comity._api.gateway.config import GatewayConfig, TlsPaths

    table = read_config(Path(path).resolve())
    #: `listen.http` (required): The address for the API, the console and the verify page.
    #: `listen.grpc` (required): The address for devices that use gRPC.
    #: `listen.metrics` (none): The address for [metrics](docs/reference/metrics.md), over plain HTTP.
    listen = table.subtable("listen")
    http, grpc = listen.address("http"), listen.address("grpc")
    metrics = listen.address("metrics") if "metrics" in listen else None
    listen.end()
    table.flag("certificate_evidence")  # it has no effect, but a stored file that has it must still open
    authority, origin = table.text("authority"), table.text("origin")
    attachments: dict[str, Any] = {"attachments": None, "envelope_keys": (), "copying": None}
    if "attachments" in table:
        attachments = _attachment_settings(table.subtable("attachments"), f"{authority} of {origin}")
    return read_table(
        GatewayConfig,
        table,
        _READERS,
        authority=authority,
        origin=origin,
        http_host=http.host,
        http_port=http.port,
        grpc_host=grpc.host,
        grpc_port=grpc.port,
        metrics_host=metrics.host if metrics else "",
        metrics_port=metrics.port if metrics else None,
        tls=read_table(TlsPaths, table.subtable("keys")),
        **attachments,
    )
