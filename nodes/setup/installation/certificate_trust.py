"""Copies the authority's CA to its nodes, and checks each certificate against those who must trust it."""

import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.hashes import SHA256

from comity._api.runtime.credentials import CredentialError, read_certificates
from comity._api.runtime.expiry import expiring_soon, file_expiries
from comity._ledger.paths import exists, is_file
from comity._ledger.tlog.entry import Genesis, parse_entry
from comity._nodes.config import ConfigError
from comity._nodes.config.installation import Installation, Program
from comity._nodes.setup.installation.changes import Changes


def ca_copy(site: Installation, node: Program, changes: Changes) -> dict[str, bytes]:
    """Return a node's copy of the authority's CA, by its name in the node's folder.

    Raises ConfigError if the post's nodes would then refuse this one, or would lose a CA that is being introduced.
    """
    name = {"gateways": "ca.pem", "validators": f"ca/{site.authority}.pem"}.get(node.kind)
    source = site.keys / "ca.pem"
    if name is None or not exists(source):
        return {}
    trusted = _read(source)
    home = site.folder / node.folder
    certificate = home / "certificate.pem"
    if exists(certificate) and not _is_trusted(_read(certificate), trusted):
        raise ConfigError(
            f"{certificate} is from no CA in {source}, so the post's programs would refuse it: "
            "renew it, or put its CA into that file, which must have no retired CA"
        )
    copy = home / name
    if exists(copy) and (present := set(_read(copy))) != set(trusted):
        # Up to release 0.8.0, operators appended a new CA to each copy, and not to the source.
        if max(ca.not_valid_before_utc for ca in present) > max(ca.not_valid_before_utc for ca in trusted):
            raise ConfigError(f"{copy} has a newer CA than {source}: append it there, or delete this copy")
        reminder = f"{source} has changed: send it to the other side, and to whoever else trusts your gateways by it"
        removals = sorted(_removal_warning(site, ca) for ca in present.difference(trusted))
        changes.warnings += [warning for warning in (reminder, *removals) if warning not in changes.warnings]
    return {name: source.read_bytes()}


def _removal_warning(site: Installation, ca: x509.Certificate) -> str:
    """An adopted node may have its certificate only on its machine, where a plan cannot check it."""
    warning = f"your nodes will no longer trust the CA with SHA-256 {ca.fingerprint(SHA256()).hex()}"
    nodes = (*site.of_kind("validators"), *site.of_kind("gateways"))
    unchecked = [node.name for node in nodes if not exists(site.folder / node.folder / "certificate.pem")]
    if not unchecked:
        return warning
    return (
        f"{warning}. The certificates of {', '.join(unchecked)} are not here, and were not checked: "
        f"if one is from that CA, put the CA back into {site.keys / 'ca.pem'} before you roll out"
    )


def check_named_cas(
    site: Installation, node: Program, settings: Mapping[str, Any], files: Mapping[str, bytes]
) -> Iterator[str]:
    """Warn of a validator that would not start, because it has neither the founding CA nor one that it names."""
    genesis = parse_entry((site.folder / "genesis.cbor").read_bytes())
    if node.kind != "validators" or not isinstance(genesis, Genesis):
        return
    founding = {authority.name: authority.ca_sha256.hex() for authority in genesis.authorities}
    for entry in settings.get("authorities", ()):
        # A file outside the folder, or a damaged one, is left to the check on the machine.
        with suppress(KeyError, ValueError):
            cas = x509.load_pem_x509_certificates(files[entry["ca_certificate"]])
            known = (founding[entry["name"]], entry.get("ca_sha256", "").lower())
            if all(ca.fingerprint(SHA256()).hex() not in known for ca in cas):
                yield (
                    f"{node.name} will not start without the former CA of {entry['name']}: set that authority's "
                    f"`ca_sha256` in {site.folder / node.folder / 'validator.toml'} to the approved CA's SHA-256"
                )


def check_certificates(site: Installation, node: Program, settings: Mapping[str, Any]) -> Iterator[str]:
    """Yield warnings about a node's certificates. Raise ConfigError if the post's programs would refuse its HTTPS."""
    home = site.folder / node.folder
    paths = {home / "certificate.pem"}
    tls = settings.get("public_tls")
    public = home / str(tls.get("certificate")) if isinstance(tls, dict) else None
    # A file outside the folder is on the gateway's machine, and not here.
    if public is not None and public.is_relative_to(home) and is_file(public):
        paths.add(public)
        if node.url == f"https://{node.address}":  # under another URL, a proxy may show its own certificate
            yield from _check_https(site, public)
    now_ms = time.time_ns() // 1_000_000
    for expiry in expiring_soon(file_expiries((str(path), path) for path in paths), now_ms):
        yield f"{expiry.in_words(now_ms)}: renew it"


def _check_https(site: Installation, certificate: Path) -> Iterator[str]:
    chain = _read(certificate)
    own_ca = site.keys / "ca.pem"
    if site.gateway_ca is None:
        if exists(own_ca) and _is_trusted(chain, _read(own_ca)):
            yield f"{certificate} is from your CA, which lanes do not trust by default: set `gateway_ca` to {own_ca}"
    elif not _is_trusted(chain, _read(site.gateway_ca)):
        raise ConfigError(
            f"{certificate} is from no CA in {site.gateway_ca}, so lanes, connectors and backups would refuse it: "
            "set `gateway_ca` to a file with the CAs of all your gateways"
        )


def _is_trusted(chain: Sequence[x509.Certificate], trusted: Sequence[x509.Certificate]) -> bool:
    """Return whether the first certificate leads to a trusted one, directly or through those that follow it."""
    certificate, *rest = chain
    if certificate in trusted or any(_is_issued_by(certificate, ca) for ca in trusted):
        return True
    rest.sort(key=lambda issuer: not _is_issued_by(certificate, issuer))
    return bool(rest) and _is_issued_by(certificate, rest[0]) and _is_trusted(rest, trusted)


def _is_issued_by(certificate: x509.Certificate, issuer: x509.Certificate) -> bool:
    with suppress(ValueError, TypeError, InvalidSignature):
        certificate.verify_directly_issued_by(issuer)
        return True
    return False


def _read(path: Path) -> list[x509.Certificate]:
    try:
        return read_certificates(path)
    except CredentialError as error:
        raise ConfigError(str(error)) from error
