"""Checks of a node's TLS files: each certificate has its key, comes from the right CA, and is valid now."""

import ssl
import time
from collections.abc import Iterator
from pathlib import Path

from cryptography import x509

from comity._api.runtime.expiry import ExpiryTime
from comity._nodes.setup.doctor.findings import Finding, failed, ok, warning
from comity._nodes.validator.transport.certificates import PeerAuthenticationFailed, PeerDirectory

_CHECK = "certificate"
_RENEW = "Issue a new one with comity certificate node, and copy both the certificate and its key."


def check_node_certificate(name: str, authority: str, certificate: Path, key: Path, ca: Path) -> Finding:
    """Check the certificate with which a node identifies itself to validators."""
    finding = check_pair(name, certificate, key, _RENEW)
    if finding.verdict == "failed":
        return finding
    try:
        PeerDirectory({name: authority}, {authority: ca.read_bytes()}).identify_certificate(certificate.read_bytes())
    except OSError, ValueError:
        return failed(_CHECK, name, f"{ca} is not a readable PEM certificate", "Copy your authority's ca.pem there.")
    except PeerAuthenticationFailed as error:
        return failed(_CHECK, name, f"{certificate} is not for {name} of {authority}: {error}", _RENEW)
    return finding


def check_pair(subject: str, certificate: Path, key: Path, renew: str) -> Finding:
    """Check that a key belongs to the first certificate of a file, and that the certificates are valid now."""
    finding = check_validity(subject, certificate, renew)
    if finding.verdict == "failed":
        return finding
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(certificate, key, password="")
    except ssl.SSLError:
        detail = f"{key} is not the unencrypted PEM key of the first certificate in {certificate}"
        return failed(_CHECK, subject, detail, renew)
    except OSError as error:
        return failed(_CHECK, subject, f"{key}: {error.strerror}", "Run this as the node's user, or restore the file.")
    return finding


def check_validity(subject: str, path: Path, renew: str) -> Finding:
    try:
        certificates = x509.load_pem_x509_certificates(path.read_bytes())
    except OSError as error:
        return failed(_CHECK, subject, f"{path}: {error.strerror}", "Run this as the node's user, or restore the file.")
    except ValueError:
        return failed(_CHECK, subject, f"{path} is not a PEM certificate", "Convert it: openssl x509 -inform der.")
    now_ms = time.time_ns() // 1_000_000
    begins = max(each.not_valid_before_utc for each in certificates)
    if begins.timestamp() * 1000 > now_ms:
        return failed(_CHECK, subject, f"{path} is not valid before {begins:%Y-%m-%d %H:%M} UTC", "Set the clock.")
    ends = min(each.not_valid_after_utc for each in certificates)
    expiry = ExpiryTime(str(path), int(ends.timestamp()) * 1000)
    days = expiry.within_days(now_ms)
    if days is None:
        return ok(_CHECK, subject, f"valid until {ends:%Y-%m-%d}")
    return (warning if days else failed)(_CHECK, subject, expiry.in_words(now_ms), renew)


def check_cas(cas: dict[str, Path]) -> Iterator[Finding]:
    for authority, path in cas.items():
        yield check_validity(f"CA of {authority}", path, "Agree on a new CA: docs/reference/keys.md.")
