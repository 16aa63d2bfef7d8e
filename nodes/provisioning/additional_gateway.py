"""Creates the folder of an additional gateway for a running network, modelled on an existing one of the same authority.

No file is overwritten. The new gateway gets the same limits, reference tables and shared storage.
The operator must add its name to the validators' configuration.
"""

from __future__ import annotations

import ipaddress
import re
from dataclasses import fields
from pathlib import Path
from typing import Any

from comity.api.gateway.config import AttachmentLimits, GatewayConfig, RequestLimits
from comity.nodes.config import Address, ConfigError
from comity.nodes.config._shared_storage import shared_storage_tables
from comity.nodes.provisioning.document_exchange import copier_id, with_copying, with_envelope_keys
from comity.nodes.provisioning.node_folders import FileContents, gateway_keys, gateway_settings, write_files
from comity.nodes.provisioning.rehearsal_network import check_node_name
from comity.nodes.transport import certificates

_LABEL = r"[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?"
_match_name = re.compile(rf"(\*\.)?{_LABEL}(\.{_LABEL})*\.?", re.ASCII).fullmatch


def check_host(host: str) -> None:
    """Raise ConfigError unless `host` can be named in a TLS certificate, which clients compare it with."""
    try:
        ipaddress.ip_address(host)
    except ValueError:
        if not _match_name(host):
            other = "" if host.isascii() else "; a non-ASCII name must be given in its xn-- form"
            raise ConfigError(
                f"expected a host name or an IP address, without https:// and without a port, got {host!r}{other}"
            ) from None


def make_gateway(
    directory: Path, *, name: str, like: GatewayConfig, ca_directory: Path, http: Address, grpc: Address, listen: str
) -> Path:
    """Create a gateway's folder, and return the path of its configuration. Raises ConfigError.

    `http` and `grpc` are the addresses at which clients reach it.
    """
    check_node_name(name)
    check_host(http.host)
    if name == like.name:
        raise ConfigError(f"{name}: is the name of the existing gateway; choose another")
    try:
        ca = certificates.load_authority((ca_directory / "ca.pem").read_bytes(), (ca_directory / "ca.key").read_bytes())
        policy = None if like.policy is None else like.policy.read_bytes()
        trusted = b"" if like.tls is None else like.tls.authority_ca.read_bytes()
    except (OSError, ValueError) as error:
        raise ConfigError(f"{ca_directory}: expected ca.pem and ca.key of {like.authority}: {error}") from error
    if certificates.certificate_sha256(ca.certificate_pem) not in certificates.certificates_by_sha256(trusted):
        raise ConfigError(f"{ca_directory}: is not the CA of {like.authority} that {like.name} trusts")
    chosen, tables = _copied_settings(like, directory)
    files = (
        gateway_keys(directory, name, ca, http.host)
        | tables
        | gateway_settings(
            directory,
            name,
            like.authority,
            like.origin,
            http=Address(listen, http.port),
            grpc=Address(listen, grpc.port),
            validators=[(each.name, Address(each.host, each.port)) for each in like.validators],
            policy=policy,
            chosen=chosen,
        )
    )
    config = directory / "gateway.toml"
    write_files(_with_documents_like(like, files, config, name), durable=True)
    return config


def _with_documents_like(like: GatewayConfig, files: FileContents, config: Path, name: str) -> FileContents:
    """Give the new gateway the other one's envelope keys and sources, and a copier key of its own."""
    if like.envelope_keys:
        files = with_envelope_keys(files, config, like.envelope_keys)
    if like.copying is None:
        return files
    sources = []
    for number, source in enumerate(like.copying.sources, 1):
        sources.append({"authority": source.authority, "url": source.url})
        if source.ca_certificate is not None:
            place = sources[-1]["ca_certificate"] = f"source-{number}-ca.pem"
            files = files | {config.with_name(place): _table(source.ca_certificate)}
    return with_copying(files, config, copier_id(like.authority, name), sources, like.copying.rate_bytes_per_s)


def _copied_settings(like: GatewayConfig, directory: Path) -> tuple[dict[str, dict[str, Any]], FileContents]:
    """Return the existing gateway's settings other than addresses, and copies of the files that they name."""
    given: dict[str, Any] = {
        "unbound_tokens": like.unbound_tokens,
        "console": like.console,
        "log_level": like.log_level,
    }
    given |= {"trusted_proxies": like.trusted_proxies, "cors_origins": like.cors_origins}
    usual = {each.name: each.default for each in fields(GatewayConfig)}
    chosen: dict[str, dict[str, Any]] = {
        "": {name: value for name, value in given.items() if value != usual[name]},
        "limits": _non_default(like.limits, RequestLimits),
        "attachments": {} if like.attachments is None else _non_default(like.attachments, AttachmentLimits),
    }
    if like.tracing is not None:
        chosen["tracing"] = {"endpoint": like.tracing.endpoint, "one_in": like.tracing.one_in}
    tables: FileContents = {}
    if like.reference is not None:
        named: dict[str, Any] = {"unlisted": "refuse" if like.reference.refuse else "report"}
        copied: dict[Path, str] = {}
        for path in (*like.reference.unlocode, like.reference.hs):
            if path is not None and path not in copied:
                place = f"reference/{path.name}"
                copied[path] = place if place not in copied.values() else f"reference/{len(copied)}-{path.name}"
        if like.reference.unlocode:
            named["unlocode"] = [copied[path] for path in like.reference.unlocode]
        if like.reference.hs:
            named["hs"] = copied[like.reference.hs]
        chosen["reference"] = named
        tables = {directory / place: _table(path) for path, place in copied.items()}
    if like.code_tables is not None:
        chosen[""]["code_tables"] = "codes"
        tables |= {directory / "codes" / path.name: _table(path) for path in sorted(like.code_tables.glob("*.csv"))}
    if like.attachments is not None and like.attachments.shared is not None:
        storage, named_files = shared_storage_tables(like.attachments.shared)
        chosen |= storage
        for name, content in named_files.items():
            tables[directory / name] = _table(content) if isinstance(content, Path) else f"{content}\n"
    return chosen, tables


def _non_default(limits: RequestLimits | AttachmentLimits, kind: type) -> dict[str, int]:
    """Return the limits that differ from their defaults."""
    numbers = [each for each in fields(kind) if isinstance(each.default, int)]
    return {each.name: getattr(limits, each.name) for each in numbers if getattr(limits, each.name) != each.default}


def _table(path: Path) -> bytes:
    try:
        return path.read_bytes()
    except OSError as error:
        raise ConfigError(f"{path}: {error.strerror or error}") from error
