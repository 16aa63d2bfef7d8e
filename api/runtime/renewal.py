"""Lets a running node take up a TLS certificate that was renewed in its folder."""

import datetime
from collections.abc import Callable
from contextlib import suppress
from copy import copy
from pathlib import Path
from typing import Any

import grpc
import structlog
from cryptography import x509
from cryptography.exceptions import InvalidSignature

from comity._api.runtime.credentials import CredentialError, read_key_pair

RENEWAL_CHECK_S = 2.0
_log = structlog.get_logger()


class RenewableCertificate:
    """`pair` is the key and the certificate in use, as PEM. With `ca`, a renewal must keep the name and that CA.

    Two files cannot be replaced at once, so whatever does not fit leaves the pair in use as it is.
    """

    def __init__(self, certificate: Path, key: Path, ca: Path | None = None) -> None:
        self._certificate, self._key = certificate, key
        self.ca = None if ca is None else ca.read_bytes()
        self.pair = self._read()
        self._reported = ""

    def _read(self) -> tuple[bytes, bytes]:
        return self._key.read_bytes(), self._certificate.read_bytes()

    @property
    def ends_ms(self) -> int:
        return int(x509.load_pem_x509_certificate(self.pair[1]).not_valid_after_utc.timestamp()) * 1000

    def fault(self) -> str:
        """Return why others would refuse the certificate in use, or an empty text."""
        return self._fault_of(x509.load_pem_x509_certificate(self.pair[1]))

    def _fault_of(self, certificate: x509.Certificate) -> str:
        now = datetime.datetime.now(datetime.UTC)
        if now > certificate.not_valid_after_utc:
            return "has expired"
        if now < certificate.not_valid_before_utc:
            return "is not valid yet"
        if self.ca is None:
            return ""
        if certificate.subject != x509.load_pem_x509_certificate(self.pair[1]).subject:
            return "is for another node"
        for ca in x509.load_pem_x509_certificates(self.ca):
            with suppress(ValueError, TypeError, InvalidSignature):
                certificate.verify_directly_issued_by(ca)
                return ""
        return "is not from the CA that the node started with"

    def reload(self) -> bool:
        """Read the files again, and return whether `pair` has changed."""
        try:
            if (found := self._read()) == self.pair:
                return False
            chain, _ = read_key_pair(self._certificate, self._key)
            if fault := self._fault_of(chain[0]):
                raise CredentialError(self._certificate, fault)
            if found != self._read():
                return False
        except (OSError, CredentialError) as error:
            if str(error) != self._reported:
                self._reported = str(error)
                _log.warning("certificate_not_renewed", reason=self._reported)
            return False
        self.pair, self._reported = found, ""
        _log.info("certificate_renewed", file=str(self._certificate))
        return True


def server_credentials(own: RenewableCertificate, client_cas: Callable[[], bytes] | None = None) -> Any:
    """Return credentials that look for a renewal and for other CAs at each connection."""
    own = copy(own)  # gRPC's threads reload it, which must not hide a renewal from the caller
    in_use: object = None

    def changed() -> Any:
        # Returning None matters: gRPC frees the old credentials whenever it gets new ones, and a handshake still using
        # them on another thread crashes the process.
        nonlocal in_use
        own.reload()
        pair, cas = own.pair, client_cas() if client_cas else None
        if (pair, cas) == in_use:
            return None
        in_use = pair, cas
        return grpc.ssl_server_certificate_configuration([pair], root_certificates=cas)

    return grpc.dynamic_ssl_server_credentials(changed(), changed, require_client_authentication=client_cas is not None)
