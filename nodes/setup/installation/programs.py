"""Works out each program's settings, and the keys that it still lacks."""

import base64
import secrets
from contextlib import suppress
from copy import deepcopy
from pathlib import Path
from typing import Any

from cryptography import x509

from comity._api.runtime.credentials import CredentialError, check_common_name, read_certificates, read_key_pair
from comity._api.runtime.renewal import RenewableCertificate
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.errors import LedgerError
from comity._ledger.paths import exists
from comity._nodes.config import ConfigError
from comity._nodes.config.installation import Installation, Program
from comity._nodes.setup.installation.gateways import copy_sources, names_envelope_keys, opens_sealed_data
from comity._nodes.setup.installation.settings import merge
from comity._nodes.setup.provisioning.document_exchange import COPIER_KEY, ENVELOPE_KEY, copier_id
from comity._nodes.setup.provisioning.node_folders import (
    NEW_GATEWAY_SETTINGS,
    FileContents,
    gateway_keys,
    gateway_settings,
)
from comity._nodes.validator.transport import certificates

TRUST_FILE = "network.trust"
GATEWAY_CA = "gateway-ca.pem"
_PARTICIPANT_KEY = "participant.key"
ROUTINE_SECRET = "routine-secret.key"


def settings_of(site: Installation, program: Program, origin: str) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return the settings with which a program begins, and those that the installation's file keeps deciding.

    An adopted program keeps its own values for the first kind, such as its key and its data folder.
    """
    initial: dict[str, Any] = {}
    managed: dict[str, Any]
    ports = [str(site.listening(program.port(each))) for each in range(3)]
    if program.kind == "validators":
        listen = dict(zip(("peers", "gateways", "http"), ports, strict=True))
        managed = {"gateways": [each.name for each in site.of_kind("gateways")], "listen": listen}
    elif program.kind == "gateways":
        initial = {"attachments": {"copy": {"participant": copier_id(site.authority, program.name), "key": COPIER_KEY}}}
        managed = _gateway_settings(site, program) | {
            "listen": dict(zip(("http", "grpc", "metrics"), ports, strict=True))
        }
    else:
        initial = {"policy": TRUST_FILE, "data": "data"}
        managed = {"gateway": site.urls, "authority": site.authority, "log": origin}
    if program.kind == "lanes":
        initial |= {"participant": f"{site.country.lower()}/lane/{program.name}", "key": _PARTICIPANT_KEY}
        initial["lane"] = program.name
    if program.kind == "connectors":
        initial |= {"participant": f"{site.authority}/{program.name}", "key": _PARTICIPANT_KEY}
        if "routine" in program.settings:
            initial["routine"] = {"secret_file": ROUTINE_SECRET, "cancels_unused_plans": True}
        managed = {"gateway": site.urls if len(site.urls) > 1 else site.urls[0], "metrics": ports[0]}
    if "gateway" in managed and site.gateway_ca:
        managed["gateway_ca"] = GATEWAY_CA
    merge(managed, program.settings, {})
    return initial, managed


def source_settings(site: Installation, own: dict[str, Any], managed: dict[str, Any]) -> dict[str, Any]:
    """Return the settings of a program's file in the authority's folder, with the installation's file over them."""
    addresses = site.peers | {validator.name: validator.address for validator in site.of_kind("validators")}
    settings = deepcopy(own)
    for peer in settings.get("peers", ()):
        if isinstance(peer, dict) and peer.get("name") in addresses:
            peer["address"] = str(addresses[peer["name"]])
    merge(settings, managed, {})
    return settings


def public_key(files: dict[str, bytes], name: str) -> bytes | None:
    """Prefer the private key's own word, because its .pub file may be that of the key before it."""
    with suppress(KeyError, LedgerError):
        return PrivateKey.from_pem(files[name]).public.cose_key
    return files.get(f"{name}.pub")


def check_identity(node: Program, home: Path, authority: str) -> list[str]:
    """Return warnings about a node's certificate. Raise ConfigError if it is another's, or does not fit its key."""
    certificate = home / "certificate.pem"
    key = home / "certificate.key"
    ca = home / ("ca.pem" if node.kind == "gateways" else f"ca/{authority}.pem")
    if node.kind not in ("validators", "gateways") or not exists(certificate):
        return []
    try:
        check_common_name(certificate, node.name)
        if not exists(key):
            return []
        read_key_pair(certificate, key)
        if not exists(ca):
            return []
        read_certificates(ca)
    except CredentialError as error:
        raise ConfigError(str(error)) from error
    fault = RenewableCertificate(certificate, key, ca).fault()
    return [f"{certificate} {fault}: check it and {ca} before you roll out"] if fault else []


def check_certificate(gateway: Program, files: dict[str, bytes]) -> None:
    """Raise ConfigError if a gateway would serve its own certificate at an address that it does not name."""
    if not gateway.serves_own_certificate or "certificate.pem" not in files:
        return
    try:
        extensions = x509.load_pem_x509_certificate(files["certificate.pem"]).extensions
        names = extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except (ValueError, x509.ExtensionNotFound) as error:
        raise ConfigError(f"{gateway.folder}/certificate.pem: is not a node's certificate") from error
    host = gateway.address.host
    if host.lower() not in [str(name.value).lower() for name in names]:
        raise ConfigError(
            f"{gateway.folder}/certificate.pem: is not valid for {host}: "
            f"renew it with comity certificate node --address {host}"
        )


def _gateway_settings(site: Installation, gateway: Program) -> dict[str, Any]:
    others = [each for each in site.programs if each is not gateway]
    settings: dict[str, Any] = {
        "validators": [{"name": each.name, "address": str(each.port(1))} for each in site.of_kind("validators")],
        "watched": [{"name": each.name, "metrics": str(each.metrics)} for each in others],
    }
    if sources := copy_sources(site, gateway):
        settings["attachments"] = {"copy": {"sources": sources}}
    if opens_sealed_data(site) and not names_envelope_keys(site, gateway):
        merge(settings, {"attachments": {"envelope_keys": [ENVELOPE_KEY]}}, {})
    return settings


def signer_of(program: Program, settings: dict[str, Any]) -> tuple[str, str, bool] | None:
    """Return a program's participant id, the usual name of its key's file, and whether it uses that file."""
    if program.kind in ("validators", "fleets"):
        return None
    try:
        table, name = (
            (settings["attachments"]["copy"], COPIER_KEY)
            if program.kind == "gateways"
            else (settings, _PARTICIPANT_KEY)
        )
        return str(table["participant"]), name, table["key"] == name
    except TypeError:
        raise ConfigError(f"gateways.{program.name}: attachments and attachments.copy must be tables") from None


def key_setting(program: Program) -> dict[str, Any]:
    """Return the setting by which a program signs with the key from its folder."""
    return {"attachments": {"copy": {"key": COPIER_KEY}}} if program.kind == "gateways" else {"key": _PARTICIPANT_KEY}


def new_key_files(name: str) -> dict[str, bytes]:
    key = PrivateKey.generate(EDDSA)
    return {name: key.to_pem(), f"{name}.pub": key.public.cose_key}


def new_secrets(program: Program) -> dict[str, bytes]:
    if program.kind != "connectors" or "routine" not in program.settings:
        return {}
    return {ROUTINE_SECRET: b"whsec_" + base64.b64encode(secrets.token_bytes(32)) + b"\n"}


def new_gateway_files(site: Installation, gateway: Program, origin: str) -> dict[str, bytes]:
    """Return the files of a new gateway."""
    try:
        ca = certificates.load_authority((site.keys / "ca.pem").read_bytes(), (site.keys / "ca.key").read_bytes())
    except ValueError as error:
        raise ConfigError(f"{site.keys}: {error}") from error
    files: FileContents = gateway_keys(site.folder, gateway.name, ca, gateway.address.host) | gateway_settings(
        site.folder,
        gateway.name,
        site.authority,
        origin,
        http=gateway.address,
        grpc=gateway.port(1),
        validators=(),
        policy=site.trust.read_bytes(),
        chosen={"": NEW_GATEWAY_SETTINGS},
    )
    return {path.name: each.encode() if isinstance(each, str) else each for path, each in files.items() if each}
