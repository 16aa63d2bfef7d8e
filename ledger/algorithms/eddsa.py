"""EdDSA over Ed25519 (RFC 8032, COSE algorithm -8, RFC 9053 section 2.2), using libsodium through PyNaCl.

Guarantees: `verify` releases the interpreter lock while libsodium works, so a thread pool uses every core. A public key
is refused unless it is the canonical encoding of a point of the prime-order subgroup: a point of small order would make
one signature valid for many messages. libsodium itself refuses a signature whose S is not reduced, so no third party
can turn a signature into another one for the same message.

Versions of libsodium disagree about keys and signatures with a small-order component, and two validators that disagree
would fork the ledger. So the library must pass a self-test (`check_libsodium`) before anything is verified.

The pre-hashed and context variants and Ed448 are not supported.
"""

from collections.abc import Mapping
from functools import cache, lru_cache

import nacl
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from nacl.bindings import (
    crypto_core_ed25519_is_valid_point,
    crypto_sign,
    crypto_sign_open,
    crypto_sign_seed_keypair,
)
from nacl.exceptions import BadSignatureError
from nacl.utils import random

from comity._ledger import cbor
from comity._ledger.algorithms import pkcs8
from comity._ledger.errors import Malformed, Misuse, Untrue

ALG = -8
NAME = "EdDSA"
KEY_BYTES = 32
SIGNATURE_BYTES = 64
_KEY_CACHE_SIZE = 1024

_KTY, _CRV, _X = 1, -1, -2
_OKP, _ED25519 = 1, 6


# Self-test vectors: a key a*B, the point a*B + (0, -1) of twice its order, and two signatures of `comity` by a. One is
# valid; the other has (0, -1) added to its R, which only the cofactored equation accepts.
_GOOD_KEY = bytes.fromhex("4dab2d25b19860c777fd21d0ed90bdb297c6d8783d93382c5c4f5d8042debf3b")
_MIXED_KEY = bytes.fromhex("a054d2da4e679f388802de2f126f424d68392787c26cc7d3a3b0a27fbd2140c4")
_GOOD_SIGNATURE = bytes.fromhex(
    "ea63861738ac84292c4e120d0556ff496b0414c82fe704b6c9b169f33b623375"
    "a6bf1f2b15f6deb0f78bafe9c54c9f84c413946fc2768e9e122f3f314bfa5307"
)
_MIXED_SIGNATURE = bytes.fromhex(
    "039c79e8c7537bd6d3b1edf2faa900b694fbeb37d018fb49364e960cc49dcc8a"
    "dfbf25f1a87b45d1fbdd0d64e0f4b567f758704498ab14bde724845a221d0108"
)


class IncompatibleLibsodium(RuntimeError):
    """The installed libsodium accepts different keys or signatures than other validators do, so it must not be used."""


@cache
def check_libsodium() -> None:
    """Raise IncompatibleLibsodium unless libsodium passes the self-test. Runs once per process and costs about three
    signatures.
    """
    answers = {
        "a key of the prime-order subgroup": crypto_core_ed25519_is_valid_point(_GOOD_KEY),
        "a key of twice that order": not crypto_core_ed25519_is_valid_point(_MIXED_KEY),
        "a valid signature": _accepts_test_signature(_GOOD_SIGNATURE),
        "a signature with a small-order component": not _accepts_test_signature(_MIXED_SIGNATURE),
    }
    wrong = [what for what, right in answers.items() if not right]
    if wrong:
        raise IncompatibleLibsodium(
            f"PyNaCl {nacl.__version__} with its libsodium is wrong about {' and '.join(wrong)}, so it would "
            "disagree with other validators. Install the version of PyNaCl in requirements/, with its "
            "bundled libsodium"
        )


def _accepts_test_signature(signature: bytes) -> bool:
    try:
        crypto_sign_open(signature + b"comity", _GOOD_KEY)
    except BadSignatureError:
        return False
    return True


@lru_cache(_KEY_CACHE_SIZE)
def _is_valid_point(x: bytes) -> bool:
    """Return whether x is a valid point. Cached: the check costs nearly as much as a signature, and keys repeat."""
    return bool(crypto_core_ed25519_is_valid_point(x))


def check_key(x: bytes) -> None:
    """Raise Malformed unless x is a canonical point of the prime-order subgroup."""
    if len(x) != KEY_BYTES:
        raise Malformed("bad_key", f"ed25519 key has wrong length: expected {KEY_BYTES} bytes, got {len(x)}")
    if not _is_valid_point(x):
        raise Malformed("bad_key", "ed25519 key is not a canonical point of the prime-order subgroup")


def cose_members(x: bytes) -> dict[int, int | bytes]:
    """Return the required members of the COSE_Key (RFC 9679 section 4.1)."""
    return {_KTY: _OKP, _CRV: _ED25519, _X: x}


def parse_members(members: Mapping[str | int, cbor.Value]) -> bytes | None:
    """Return the key material of a COSE_Key, or None if it is for another algorithm. Raises Malformed if it is
    invalid.
    """
    if members.get(_KTY) != _OKP or members.get(_CRV) != _ED25519:
        return None
    x = members.get(_X)
    if members.keys() != {_KTY, _CRV, _X} or type(x) is not bytes:
        raise Malformed("bad_key", "okp key must have exactly the members 1, -1 and -2")
    check_key(x)
    return x


def check_signature_spelling(signature: bytes) -> None:
    """Raise Malformed unless the signature has the right length; libsodium checks that S is reduced."""
    if len(signature) != SIGNATURE_BYTES:
        raise Malformed(
            "bad_signature_spelling",
            f"signature has wrong length: expected {SIGNATURE_BYTES} bytes, got {len(signature)}",
        )


def verify(key: bytes, message: bytes, signature: bytes) -> None:
    """Raise Untrue unless the signature is valid for this key and message."""
    if len(signature) != SIGNATURE_BYTES:
        raise Untrue("bad_signature", f"ed25519 signature has wrong length: expected 64 bytes, got {len(signature)}")
    check_libsodium()
    try:
        crypto_sign_open(signature + message, key)
    except BadSignatureError as error:
        raise Untrue("bad_signature", "ed25519 signature does not verify") from error


class Signer:
    """An Ed25519 private key."""

    __slots__ = ("_secret", "material")

    def __init__(self, seed: bytes) -> None:
        if len(seed) != KEY_BYTES:
            raise Misuse(f"ed25519 seed has wrong length: expected {KEY_BYTES} bytes, got {len(seed)}")
        self.material, self._secret = crypto_sign_seed_keypair(seed)

    @classmethod
    def generate(cls) -> Signer:
        return cls(random(KEY_BYTES))

    @classmethod
    def from_pem(cls, pem: bytes) -> Signer:
        """Read a key from unencrypted PKCS #8. Raises Malformed unless it is an Ed25519 key."""
        signer = cls.from_cryptography(pkcs8.parse_private_key(pem))
        if signer is None:
            raise Malformed("unknown_algorithm", "pem contains no ed25519 key")
        return signer

    @classmethod
    def from_cryptography(cls, key: object) -> Signer | None:
        """Return the signer for a loaded private key, None if it is of another algorithm."""
        return cls(key.private_bytes_raw()) if isinstance(key, Ed25519PrivateKey) else None

    def to_pem(self) -> bytes:
        return Ed25519PrivateKey.from_private_bytes(self._secret[:KEY_BYTES]).private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
        )

    def sign(self, message: bytes) -> bytes:
        return crypto_sign(message, self._secret)[:SIGNATURE_BYTES]
