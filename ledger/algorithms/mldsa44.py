"""ML-DSA-44 signatures (FIPS 204) for cosignatures of note type 0x06, using OpenSSL through pyca/cryptography.

The algorithm is designed to resist quantum computers. A private key is a 32-byte seed, stored as PKCS #8. Signing is
hedged, as FIPS 204 recommends, so signing one message twice gives two different valid signatures.

It is not used for statements: a signature is 38 times as long as an Ed25519 one, and every statement is kept for ever.
"""

import os

from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.mldsa import MLDSA44PrivateKey, MLDSA44PublicKey

from comity._ledger.algorithms import pkcs8
from comity._ledger.errors import Malformed, Misuse, Untrue

NAME = "ML-DSA-44"
SEED_BYTES = 32
PUBLIC_KEY_BYTES = 1312
SIGNATURE_BYTES = 2420
# The PyPI wheels bundle an OpenSSL with ML-DSA; a distribution's build may lack it.
_UNSUPPORTED = "this installation of cryptography has no ml-dsa: expected OpenSSL 3.5 or later, or the wheel from PyPI"


def check_key(public_key: bytes) -> None:
    """Raise Malformed unless the key has the right length. Any bytes of that length are a valid key."""
    if len(public_key) != PUBLIC_KEY_BYTES:
        raise Malformed(
            "bad_key", f"ml-dsa-44 key has wrong length: expected {PUBLIC_KEY_BYTES} bytes, got {len(public_key)}"
        )


def verify(public_key: bytes, message: bytes, signature: bytes) -> None:
    """Raise Untrue unless the signature is valid for this key and message, with the empty context."""
    if len(signature) != SIGNATURE_BYTES:
        raise Untrue(
            "bad_signature",
            f"ml-dsa-44 signature has wrong length: expected {SIGNATURE_BYTES} bytes, got {len(signature)}",
        )
    try:
        MLDSA44PublicKey.from_public_bytes(public_key).verify(signature, message)
    except InvalidSignature as error:
        raise Untrue("bad_signature", "ml-dsa-44 signature does not verify") from error
    except UnsupportedAlgorithm as error:
        raise Misuse(_UNSUPPORTED) from error


class Signer:
    """An ML-DSA-44 private key."""

    __slots__ = ("_key", "material")

    def __init__(self, seed: bytes) -> None:
        if len(seed) != SEED_BYTES:
            raise Misuse(f"ml-dsa-44 seed has wrong length: expected {SEED_BYTES} bytes, got {len(seed)}")
        try:
            self._key = MLDSA44PrivateKey.from_seed_bytes(seed)
        except UnsupportedAlgorithm as error:
            raise Misuse(_UNSUPPORTED) from error
        self.material: bytes = self._key.public_key().public_bytes_raw()

    @classmethod
    def generate(cls) -> Signer:
        return cls(os.urandom(SEED_BYTES))

    @classmethod
    def from_pem(cls, pem: bytes) -> Signer:
        """Read a key from unencrypted PKCS #8. Raises Malformed unless it is an ML-DSA-44 key."""
        key = pkcs8.parse_private_key(pem)
        if not isinstance(key, MLDSA44PrivateKey):
            raise Malformed("unknown_algorithm", "pem contains no ml-dsa-44 key")
        return cls(key.private_bytes_raw())

    def to_pem(self) -> bytes:
        return self._key.private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
        )

    def sign(self, message: bytes) -> bytes:
        return self._key.sign(message)
