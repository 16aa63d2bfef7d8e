"""Creates the folder of an additional gateway for a running network, modelled on an existing one of the same authority.

No file is overwritten. The operator must add its name to the validators' configuration.
"""

import ipaddress
import itertools
import re
from pathlib import Path
from typing import Any

from comity._api.gateway.config import GatewayConfig
from comity._ledger.paths import matching
from comity._nodes.config import Address, ConfigError
from comity._nodes.config.baselines import baseline_tables
from comity._nodes.config.declared import as_table
from comity._nodes.config.gateway_rules import OWN_CERTIFICATE, check_shared_storage, default_tls
from comity._nodes.config.map import place_tables
from comity._nodes.config.shared_storage import shared_storage_tables
from comity._nodes.setup.provisioning.document_exchange import COPIER_KEY, copier_id, new_copier_key, with_envelope_keys
from comity._nodes.setup.provisioning.node_folders import FileContents, gateway_keys, gateway_settings, write_files
from comity._nodes.setup.provisioning.rehearsal_network import check_node_name
from comity._nodes.validator.transport import certificates

_LABEL = r"[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?"
_match_name = re.compile(rf"(\*\.)?{_LABEL}(\.{_LABEL})*\.?", re.ASCII).fullmatch
# The fields of `GatewayConfig` that `gateway_settings` writes, or that are not for another machine.
_NOT_COPIED = (
    *("name", "authority", "origin", "validators", "policy", "tls"),
    *("http_host", "http_port", "grpc_host", "grpc_port", "metrics_host", "metrics_port"),
)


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
    config, copies = directory / "gateway.toml", CopiedFiles(directory)
    tls = default_tls(Address(listen, http.port), plaintext=like.plaintext)
    chosen = {"": _copied_settings(like, copies) | tls, "attachments": _copied_attachment_settings(like, name, copies)}
    check_shared_storage({like.name: chosen, name: chosen})
    files = (
        gateway_keys(directory, name, ca, http.host)
        | copies.files
        | ({} if like.copying is None else new_copier_key(config))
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
    write_files(with_envelope_keys(files, config, like.envelope_keys) if like.envelope_keys else files, durable=True)
    return config


class CopiedFiles:
    """The files that the copied settings name. They are put into the new folder, so that it can be moved."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self.files: FileContents = {}

    def add(self, place: str, content: str | Path) -> None:
        """Add a line of text, or a copy of a file. Raises ConfigError."""
        try:
            self.files[self._directory / place] = content.read_bytes() if isinstance(content, Path) else f"{content}\n"
        except OSError as error:
            raise ConfigError(f"{content}: {error.strerror or error}") from error

    def copy(self, folder: str, path: Path) -> str:
        """Copy a file into a subfolder under an unused name, and return its path for the configuration."""
        place = f"{folder}/{path.name}"
        for number in itertools.count(1):
            if self._directory / place not in self.files:
                break
            place = f"{folder}/{number}-{path.name}"
        self.add(place, path)
        return place

    def copy_all(self, folder: str, paths: list[Path]) -> str:
        """Copy files into a subfolder, which is created even if there are none, and return its path."""
        for path in paths:
            self.copy(folder, path)
        if not paths:
            self.files[self._directory / folder] = None
        return folder


def _copied_settings(like: GatewayConfig, copies: CopiedFiles) -> dict[str, Any]:
    """Return the settings outside `[attachments]`. Only those that the file has in another form are named here."""
    converted: dict[str, Any] = {
        "map": as_table(like.map, copies.copy, places=place_tables(like.map) or None),
        "baselines": baseline_tables(like.baselines) or None,
    }
    if like.public_tls is not None:
        # The existing certificate names another host. The new gateway's own is valid for the new host, so it never
        # serves plain HTTP where the existing gateway does not.
        converted["public_tls"] = dict(OWN_CERTIFICATE)
    if like.reference is not None:
        unlisted = "refuse" if like.reference.refuse else "report"
        converted["reference"] = as_table(
            like.reference, lambda _, path: copies.copy("reference", path), refuse=None, unlisted=unlisted
        )
    if like.code_tables is not None:
        converted["code_tables"] = copies.copy_all("codes", matching(like.code_tables, "*.csv"))
    return as_table(like, copies.copy, without=(*_NOT_COPIED, "attachments", "envelope_keys", "copying"), **converted)


def _copied_attachment_settings(like: GatewayConfig, name: str, copies: CopiedFiles) -> dict[str, Any]:
    """Return the table `[attachments]`. The new gateway copies from the same sources, under its own name and key."""
    table = {}
    if like.attachments is not None:
        table = as_table(like.attachments, copies.copy, without=("directory", "shared"))
        if like.attachments.shared is not None:
            storage, files = shared_storage_tables(like.attachments.shared)
            table |= storage
            for place, content in files.items():
                copies.add(place, content)
    if like.copying is not None:
        own = {"participant": copier_id(like.authority, name), "key": COPIER_KEY}
        without = ("key_file",) if like.copying.sources else ("key_file", "sources")
        table["copy"] = as_table(like.copying, lambda _, path: copies.copy("sources", path), without=without, **own)
    return table
