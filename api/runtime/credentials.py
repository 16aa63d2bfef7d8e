"""Checks TLS certificates, their keys and password files before a library gets to use them.

TLS libraries report a wrong file late and without its name: gRPC as a port that cannot be bound, OpenSSL by asking for
a passphrase on the terminal. Validators, gateways and bridges therefore check their files here first. Every error names
the file, its fault and the remedy, and none quotes the file's content.

Expiry is not checked: a node warns of it while it runs.
"""

import codecs
from itertools import pairwise
from pathlib import Path
from typing import TYPE_CHECKING

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization

from comity._ledger.parsing.text import UnparsableInput, decode_text

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.asymmetric.types import PrivateKeyTypes

MAX_CREDENTIAL_BYTES = 1024 * 1024

_PEM_START = b"-----BEGIN "
_INVALID = (ValueError, UnsupportedAlgorithm, x509.InvalidVersion)


class CredentialError(Exception):
    """A certificate, key or password file cannot be used. The message begins with its path."""

    def __init__(self, path: Path, fault: str) -> None:
        super().__init__(f"{path}: {fault}")
        self.path = path


def read_password(path: Path) -> str:
    """Return the password in a one-line text file, as any editor saves it. Raises CredentialError."""
    try:
        password = decode_text(_read(path)).strip()
    except UnparsableInput:
        # Not chained: the parser's message may quote the text.
        raise CredentialError(path, "is not text: save the password as UTF-8") from None
    if not password or "\n" in password:
        raise CredentialError(path, "expected one line with the password and nothing else")
    return password


def read_certificates(path: Path, *, allow_der: bool = False) -> list[x509.Certificate]:
    """Return the certificates of a PEM file, at least one. Raises CredentialError."""
    data = _read(path)
    if _PEM_START not in data:
        try:
            certificate = x509.load_der_x509_certificate(data)
        except _INVALID:
            raise CredentialError(path, _why_not_pem(data, "certificate")) from None
        if allow_der:
            return [certificate]
        raise CredentialError(path, "is in DER, expected PEM: convert it with `openssl x509 -inform der`")
    if b"CERTIFICATE REQUEST-----" in data and b"BEGIN CERTIFICATE-----" not in data:
        raise CredentialError(path, "is a certificate request: expected the certificate that the CA issued for it")
    if b"PRIVATE KEY-----" in data and b"BEGIN CERTIFICATE-----" not in data:
        raise CredentialError(path, "is a private key, expected a certificate")
    try:
        return x509.load_pem_x509_certificates(data)
    except _INVALID:
        raise CredentialError(path, "is not a valid PEM certificate: is it complete?") from None


def read_key_pair(
    certificate: Path, key: Path, *, allow_der: bool = False
) -> tuple[list[x509.Certificate], PrivateKeyTypes]:
    """Return a certificate chain and the private key of its first certificate. Raises CredentialError."""
    chain = read_certificates(certificate, allow_der=allow_der)
    private = _read_private_key(key, allow_der=allow_der)
    try:
        matches = [each.public_key() == private.public_key() for each in chain]
    except _INVALID:
        raise CredentialError(certificate, "has a kind of key that TLS does not support") from None
    if not any(matches):
        raise CredentialError(key, f"is not the key of the certificate {certificate}: replace both files together")
    if not matches[0]:
        is_reversed = all(later.issuer == earlier.subject for earlier, later in pairwise(chain))
        order = "reverse" if is_reversed else "the wrong"
        raise CredentialError(
            certificate, f"has the chain in {order} order: put the certificate of {key.name} first, then its issuers"
        )
    return chain, private


def check_common_name(certificate: Path, name: str) -> None:
    """Raise CredentialError unless the certificate was issued for the node `name`."""
    subject = read_certificates(certificate)[0].subject
    names = [str(each.value) for each in subject.get_attributes_for_oid(x509.NameOID.COMMON_NAME)]
    if names != [name]:
        raise CredentialError(certificate, f"is the certificate of {', '.join(names) or 'nobody'}, expected {name}")


def _read_private_key(path: Path, *, allow_der: bool) -> PrivateKeyTypes:
    data = _read(path)
    is_pem = _PEM_START in data
    if is_pem and b"PRIVATE KEY-----" not in data:
        raise CredentialError(path, "is a certificate or a public key, expected a private key")
    load = serialization.load_pem_private_key if is_pem else serialization.load_der_private_key
    try:
        key = load(data, None)
    except TypeError:
        raise CredentialError(path, "is protected by a passphrase: remove it with `openssl pkey`") from None
    except _INVALID:
        fault = "is not a valid PEM private key: is it complete?" if is_pem else _why_not_pem(data, "private key")
        raise CredentialError(path, fault) from None
    if not is_pem and not allow_der:
        raise CredentialError(path, "is in DER, expected PEM: convert it with `openssl pkey -inform der`")
    return key


def _why_not_pem(data: bytes, what: str) -> str:
    if not data.strip():
        return f"is empty, expected a {what}"
    if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return "is in UTF-16, which TLS libraries cannot read: save it as ASCII"
    return f"expected a {what} in PEM; a .p12 or .pfx file must be unpacked with `openssl pkcs12`"


def _read(path: Path) -> bytes:
    try:
        with path.open("rb") as file:
            data = file.read(MAX_CREDENTIAL_BYTES + 1)
    except OSError as error:
        raise CredentialError(path, f"cannot be read: {error.strerror or error}") from error
    if len(data) > MAX_CREDENTIAL_BYTES:
        raise CredentialError(path, f"too large: limit {MAX_CREDENTIAL_BYTES} bytes")
    return data
