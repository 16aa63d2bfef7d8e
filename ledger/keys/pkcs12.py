"""Takes the private key out of a PKCS #12 file (RFC 7292), as Kazakhstan's national CA issues them.

OpenSSL and `cryptography` refuse these files, because they do not know the key's OIDs. Does not: read certificates, or
decrypt a key by any other scheme than the CA's, SHA-1 with triple DES.
"""

import hashlib
import hmac
from typing import Any

from asn1crypto import pkcs12
from cryptography.hazmat.decrepit.ciphers.algorithms import TripleDES
from cryptography.hazmat.primitives.ciphers import Cipher, modes
from cryptography.hazmat.primitives.padding import PKCS7

from comity._ledger.algorithms.pkcs8 import pem_of_der
from comity._ledger.errors import Malformed

MAX_PKCS12_BYTES = 64 * 1024
MAX_KDF_ITERATIONS = 1_000_000
_SCHEME = "pkcs12_sha1_tripledes_3key"
_CODE = "bad_key"
# RFC 7292, appendix B.3.
_FOR_KEY, _FOR_IV, _FOR_MAC = 1, 2, 3


def private_key_pem(data: bytes, password: str) -> bytes:
    """Return the file's one private key as unencrypted PKCS #8. Raises Malformed for a wrong password or a damaged
    file.
    """
    if len(data) > MAX_PKCS12_BYTES:
        raise Malformed("too_large", f"PKCS #12 file: expected at most {MAX_PKCS12_BYTES} bytes, got {len(data)}")
    try:
        container = pkcs12.Pfx.load(data)
        _check_mac(container, password)
        safes = (
            each["content"].native for each in container.authenticated_safe if each["content_type"].native == "data"
        )
        bags = [bag for safe in safes for bag in pkcs12.SafeContents.load(safe)]
        keys = [bag["bag_value"] for bag in bags if bag["bag_id"].native == "pkcs8_shrouded_key_bag"]
        if len(keys) != 1:
            raise Malformed(_CODE, f"expected one encrypted private key in the PKCS #12 file, got {len(keys)}")
        return pem_of_der(_decrypt(keys[0], password))
    except Malformed:
        raise
    except (ValueError, TypeError, LookupError, AttributeError, RecursionError) as error:
        raise Malformed(_CODE, "expected a PKCS #12 file (.p12) that is protected by a password") from error


def _check_mac(container: Any, password: str) -> None:
    mac = container["mac_data"]
    digest = mac["mac"]["digest_algorithm"]["algorithm"].native
    size_bytes = hashlib.new(digest).digest_size
    key = _derive(digest, password, mac["mac_salt"].native, mac["iterations"].native, _FOR_MAC, size_bytes)
    expected = hmac.digest(key, bytes(container["auth_safe"]["content"]), digest)
    if not hmac.compare_digest(expected, mac["mac"]["digest"].native):
        raise Malformed(_CODE, "the password is wrong, or the file is damaged")


def _decrypt(encrypted: Any, password: str) -> bytes:
    algorithm = encrypted["encryption_algorithm"]
    if algorithm["algorithm"].native != _SCHEME:
        raise Malformed(_CODE, f"expected a key encrypted by {_SCHEME}, got {algorithm['algorithm'].native}")
    salt, iterations = algorithm["parameters"]["salt"].native, algorithm["parameters"]["iterations"].native
    key = _derive("sha1", password, salt, iterations, _FOR_KEY, 24)
    iv = _derive("sha1", password, salt, iterations, _FOR_IV, 8)
    decryptor, unpadder = Cipher(TripleDES(key), modes.CBC(iv)).decryptor(), PKCS7(64).unpadder()
    padded = decryptor.update(encrypted["encrypted_data"].native) + decryptor.finalize()
    return unpadder.update(padded) + unpadder.finalize()


def _derive(digest: str, password: str, salt: bytes, iterations: int, purpose: int, size_bytes: int) -> bytes:
    """The key derivation of RFC 7292, appendix B.2, which `cryptography` does not expose."""
    if not 0 < iterations <= MAX_KDF_ITERATIONS:
        raise Malformed(_CODE, f"expected at most {MAX_KDF_ITERATIONS} iterations, got {iterations}")
    width = hashlib.new(digest).block_size
    blocks = []
    for part in (salt, password.encode("utf-16-be") + b"\0\0"):
        blocks += [(part * width)[at : at + width] for at in range(0, len(part), width)]
    derived = b""
    while len(derived) < size_bytes:
        value = bytes((purpose,)) * width + b"".join(blocks)
        for _ in range(iterations):
            value = hashlib.new(digest, value).digest()
        derived += value
        step = int.from_bytes((value * width)[:width], "big") + 1
        blocks = [((int.from_bytes(each, "big") + step) % 256**width).to_bytes(width, "big") for each in blocks]
    return derived[:size_bytes]
