"""Reads and writes private key files: unencrypted PKCS #8 (RFC 5958) in PEM.

`cryptography` parses the keys of the algorithms that it supports; for other algorithms the DER bytes are returned. The
caller checks that the key has the algorithm that it needs.
"""

import binascii
from base64 import b64decode, b64encode

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.types import PrivateKeyTypes

from comity._ledger.errors import Malformed

MAX_PEM_BYTES = 16 * 1024


_LINE_CHARS = 64
_BEGIN, _END = b"-----BEGIN PRIVATE KEY-----", b"-----END PRIVATE KEY-----"


def parse_private_key(pem: bytes) -> PrivateKeyTypes:
    """Return the key as a `cryptography` object. Raises Malformed if the key is missing or encrypted."""
    if len(pem) > MAX_PEM_BYTES:
        raise Malformed("too_large", f"pem is too large: expected at most {MAX_PEM_BYTES} bytes, got {len(pem)}")
    try:
        return serialization.load_pem_private_key(pem, password=None)
    except (ValueError, TypeError, UnsupportedAlgorithm) as error:
        raise Malformed("bad_key", "pem contains no unencrypted private key, or is not saved as UTF-8") from error


def der_of(pem: bytes) -> bytes:
    """Return the unparsed DER bytes of the single key in a PEM file. Raises Malformed if there is none."""
    if len(pem) > MAX_PEM_BYTES:
        raise Malformed("too_large", f"pem is too large: expected at most {MAX_PEM_BYTES} bytes, got {len(pem)}")
    _, begun, rest = pem.partition(_BEGIN)
    body, ended, _ = rest.partition(_END)
    try:
        der = b64decode(b"".join(body.split()), validate=True)
    except binascii.Error:
        der = b""
    if not begun or not ended or not der:
        raise Malformed("bad_key", "pem contains no unencrypted private key")
    return der


def pem_of_der(der: bytes) -> bytes:
    """Return the PEM file for a DER-encoded key."""
    encoded = b64encode(der)
    lines = [encoded[start : start + _LINE_CHARS] for start in range(0, len(encoded), _LINE_CHARS)]
    return b"\n".join((_BEGIN, *lines, _END, b""))
