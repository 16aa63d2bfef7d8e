"""Participants' public and private keys, and their signature algorithms: one module for each COSE algorithm id.

Guarantees: a `PublicKey` is a validated COSE_Key (RFC 9052 section 7) with only the required members, in deterministic
encoding. Its `kid` is the SHA-256 thumbprint of RFC 9679, so a kid always identifies the same key. A newly submitted
key must be canonical, and so has one kid. A stored key may have `true` in place of 1, and so a second kid.

`ledger.keys` loads keys from files and hardware tokens.

To add an algorithm, add a module with the same functions and list it in `_MODULES`. Its keys can be enrolled only
under a new version of `registry`.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property, lru_cache
from hashlib import sha256
from typing import Protocol

from comity._ledger import cbor
from comity._ledger.algorithms import eddsa, es256, pkcs8
from comity._ledger.errors import Malformed, Misuse

EDDSA = eddsa.ALG
ES256 = es256.ALG
KID_BYTES = 32
MAX_COSE_KEY_BYTES = 4096

_MODULES = {module.ALG: module for module in (eddsa, es256)}
_MAX_PARSED_KEYS = 4096


def supported() -> tuple[int, ...]:
    """Return the COSE algorithm ids that a statement may carry."""
    return tuple(_MODULES)


def name_of(alg: int) -> str:
    """Return the registered name of an algorithm."""
    return _module(alg).NAME


def check_signature_spelling(alg: int, signature: bytes) -> None:
    """Raise Malformed unless the bytes are a canonically encoded signature of this algorithm."""
    _module(alg).check_signature_spelling(signature)


def _module(alg: int) -> _Algorithm:
    module: _Algorithm | None = _MODULES.get(alg)
    if module is None:
        raise Misuse(f"algorithm is not registered: expected one of {sorted(_MODULES)}, got {alg}")
    return module


class Signer(Protocol):
    """The signing interface of a private key, whether it is in memory or in hardware."""

    @property
    def material(self) -> bytes: ...
    def sign(self, message: bytes) -> bytes: ...
    def to_pem(self) -> bytes: ...


class _SignerClass(Protocol):
    def generate(self) -> Signer: ...
    def from_cryptography(self, key: object) -> Signer | None: ...


class _Algorithm(Protocol):
    """The interface that each algorithm's module implements."""

    @property
    def ALG(self) -> int: ...
    @property
    def NAME(self) -> str: ...
    @property
    def Signer(self) -> _SignerClass: ...
    def check_key(self, material: bytes, /) -> None: ...
    def cose_members(self, material: bytes, /) -> dict[int, int | bytes]: ...
    def parse_members(self, members: Mapping[str | int, cbor.Value], /) -> bytes | None: ...
    def check_signature_spelling(self, signature: bytes, /) -> None: ...
    def verify(self, key: bytes, message: bytes, signature: bytes, /) -> None: ...


@dataclass(frozen=True)
class PublicKey:
    """A participant's public key, Ed25519 or P-256. Get one from `PrivateKey.public` or `from_canonical_cose_key`.

    Attributes:
        alg: The COSE algorithm id: -8 for Ed25519, -7 for ES256.
        cose_key: The key encoded as a COSE_Key, as it is enrolled.
        material: The raw key: 32 bytes for Ed25519, x || y for P-256.
    """

    alg: int
    cose_key: bytes
    material: bytes

    @classmethod
    def from_cose_key(cls, cose_key: bytes) -> PublicKey:
        """Parse a stored COSE_Key. Raises Malformed unless it is a valid key.

        Accepts `true` in place of 1, as earlier releases did: the keys that they stored must stay readable.
        """
        return _parse_cose_key(bytes(cose_key))

    @classmethod
    def from_canonical_cose_key(cls, cose_key: bytes) -> PublicKey:
        """Parse a newly submitted COSE_Key. Raises Malformed unless it is a valid key in canonical encoding.

        With another encoding, a revoked key could be enrolled again under a second kid.
        """
        key = cls.from_cose_key(cose_key)
        if cls.from_material(key.alg, key.material).cose_key != key.cose_key:
            raise Malformed("bad_key", "cose key is not in its canonical form: expected 1 where it has true")
        return key

    @classmethod
    def from_material(cls, alg: int, material: bytes) -> PublicKey:
        """Build a key from a COSE algorithm id and raw key bytes. Raises Malformed if the key is invalid."""
        module = _module(alg)
        module.check_key(material)
        return cls(alg, cbor.encode(module.cose_members(material)), material)

    @cached_property
    def kid(self) -> bytes:
        """The key id: the RFC 9679 thumbprint, 32 bytes. It is the hash of `cose_key`, which has only required
        members.
        """
        return sha256(self.cose_key).digest()

    @property
    def kids(self) -> tuple[bytes, bytes]:
        """Both thumbprints that this key can have: of its canonical encoding, and of the one with `true` in place
        of 1.
        """
        members = _module(self.alg).cose_members(self.material)
        loose = {label: True if value == 1 else value for label, value in members.items()}
        return sha256(cbor.encode(members)).digest(), sha256(cbor.encode(loose)).digest()

    def verify(self, message: bytes, signature: bytes) -> None:
        """Verify a signature of a message. Raises Untrue with the code `bad_signature` if it is invalid."""
        _module(self.alg).verify(self.material, message, signature)


@lru_cache(_MAX_PARSED_KEYS)
def _parse_cose_key(cose_key: bytes) -> PublicKey:
    members = cbor.decode(cose_key, max_bytes=MAX_COSE_KEY_BYTES)
    if not isinstance(members, dict):
        raise Malformed("bad_key", f"cose key must be a map: got {type(members).__name__}")
    for alg in _MODULES:
        material = _module(alg).parse_members(members)
        if material is not None:
            return PublicKey(alg, cose_key, material)
    raise Malformed("unknown_algorithm", "cose key uses an unsupported algorithm")


class PrivateKey:
    """A participant's private key, Ed25519 or P-256, in memory or in a hardware token.

    Get one from `private_key`, `from_pem` or `generate`. Only `to_pem` exposes the secret, and never for a hardware
    key.

    Attributes:
        public: The matching public key.
    """

    __slots__ = ("public", "signer")

    def __init__(self, alg: int, signer: Signer) -> None:
        self.signer = signer
        self.public = PublicKey.from_material(alg, signer.material)

    @classmethod
    def generate(cls, alg: int = EDDSA) -> PrivateKey:
        """Generate a new key. `alg` is a COSE algorithm id: -8 for Ed25519 (the default) or -7 for ES256.

        Raises Misuse for any other algorithm.
        """
        return cls(alg, _module(alg).Signer.generate())

    @classmethod
    def from_pem(cls, pem: bytes) -> PrivateKey:
        """Read a key from unencrypted PKCS #8 in PEM. Raises Malformed unless it is an Ed25519 or P-256 key."""
        key = pkcs8.parse_private_key(pem)
        for alg in _MODULES:
            signer = _module(alg).Signer.from_cryptography(key)
            if signer is not None:
                return cls(alg, signer)
        raise Malformed("unknown_algorithm", "pem contains a key of an unsupported algorithm")

    def to_pem(self) -> bytes:
        """Return the key as unencrypted PKCS #8; the caller must protect it. Raises Misuse if it is in hardware."""
        return self.signer.to_pem()

    def sign(self, message: bytes) -> bytes:
        """Return the canonical signature of a message, 64 bytes. Raises KeyUnavailable if the key's token is
        unavailable.
        """
        return self.signer.sign(message)

    def __repr__(self) -> str:
        return f"PrivateKey(alg={self.public.alg}, kid={self.public.kid.hex()})"
