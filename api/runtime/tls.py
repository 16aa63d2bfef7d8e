"""Decides which CAs and ciphers a TLS client accepts, so that neither depends on the build of Python or on a library.

Two kinds of client decide for themselves: nodes trust only their authorities' CAs, and PostgreSQL follows its address.
This module needs only the standard library, so that an auditor's commands follow the same rules.
"""

import errno
import os
import re
import ssl
from contextlib import suppress
from enum import Enum
from pathlib import Path

from comity._ledger.paths import AnyPath, is_dir, is_file, matching

# Those of Debian and of Red Hat. A Python that brings its own OpenSSL, such as conda-forge's, does not look there.
_SYSTEM_CAS = ("/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt")
# OpenSSL finds the certificates in a folder by the hashes of their names.
_HASHED_NAME = f"{'[0-9a-f]' * 8}.[0-9]*"


class Ciphers(Enum):
    """The ciphers of TLS 1.2. Those of TLS 1.3 are always accepted, and earlier versions never."""

    # For gateways, archives and witnesses: forward secrecy, and no SHA-1.
    STRICT = "@SECLEVEL=2:ECDH+AESGCM:ECDH+CHACHA20:ECDH+AES:DHE+AES:!aNULL:!eNULL:!aDSS:!SHA1:!AESCCM"
    # For other makers' equipment and systems, some of which offer only RSA key exchange, or only CBC with SHA-1.
    COMPATIBLE = "DEFAULT:@SECLEVEL=2"


def tls_context(ca: AnyPath | None = None, ciphers: Ciphers = Ciphers.STRICT) -> ssl.SSLContext:
    """Trust a file or a folder of CAs. Without one, trust `SSL_CERT_FILE`, or else the system's CAs and Mozilla's.

    Raises OSError, naming the file, if the CAs cannot be read.
    """
    context = context_without_cas(ciphers)
    named = [ca] if ca else _cas_of_environment()
    if not named:
        context.load_default_certs()  # Windows has its CAs in no file
    for path in named or _usual_cas():
        try:
            if is_dir(path):
                context.load_verify_locations(capath=path)
            else:
                context.load_verify_locations(cafile=path)
        except OSError as error:
            error.filename = os.fspath(path)
            raise
    return context


def context_without_cas(ciphers: Ciphers = Ciphers.STRICT) -> ssl.SSLContext:
    """Return a context that trusts nobody. It saves loading the CAs, which takes longer than most requests."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.set_ciphers(ciphers.value)
    # Unlike Python's defaults, these accept an issuing CA without its root, and one without key usages.
    context.verify_flags = ssl.VERIFY_X509_TRUSTED_FIRST | ssl.VERIFY_X509_PARTIAL_CHAIN
    return context


def default_cas_pem() -> bytes:
    """Return the CAs that `tls_context` finds in files, for gRPC, which takes no context. Raises OSError."""
    named = _cas_of_environment()
    places = map(Path, named or _usual_cas())
    files = [file for place in places for file in (matching(place, _HASHED_NAME) if is_dir(place) else [place])]
    cas = b"\n".join(file.read_bytes() for file in files if named or is_file(file))
    if named and not cas:  # gRPC would trust its own list instead
        raise FileNotFoundError(errno.ENOENT, "it has no CA's certificate", os.fspath(named[0]))
    return cas


def _cas_of_environment() -> list[AnyPath]:
    """Return the places that the variables name. A mistyped one must not widen the trust to the usual CAs."""
    if file := os.environ.get("SSL_CERT_FILE"):
        return [file]
    folders: list[AnyPath] = [*filter(None, os.environ.get("SSL_CERT_DIR", "").split(os.pathsep))]
    return [*filter(is_dir, folders)] or folders


def _usual_cas() -> list[AnyPath]:
    found: list[AnyPath] = [*filter(is_file, _SYSTEM_CAS)]
    with suppress(ImportError):  # an auditor's install lacks it
        import certifi

        found.append(certifi.where())
    return found


def tls_reason(error: BaseException) -> str:
    """Return OpenSSL's reason behind a library's error, or an empty text if TLS is not the cause."""
    cause: BaseException | None = error
    while cause is not None:
        is_handshake_error = isinstance(cause, ssl.SSLError) and getattr(cause, "reason", None)
        if is_handshake_error:
            return re.sub(r" \(_ssl\.c:\d+\)", "", str(cause))
        cause = cause.__cause__ or cause.__context__
    return ""
