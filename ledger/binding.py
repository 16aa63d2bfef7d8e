"""Binds a statement to one ledger through its `cti`, so that it cannot be replayed on another one.

    cti = marker (4 bytes) || nonce (6 bytes) || tag (6 bytes)
    tag = the first 6 bytes of SHA-256("comity.binding.v1" || SHA-256(genesis record) || nonce || sub)

Any other `cti` is unbound. Parsers and verifiers see 16 opaque bytes either way. The subject is part of the tag, so two
statements of an issuer need different nonces only if they have the same subject. docs/reference/formats.md has the
bounds.

The tag commits to the genesis record, because a rehearsal may share the origin. A new claim would break existing
verifiers, and a fixed prefix would leave no room for a nonce.

Does not: decide who must bind; `contracts.governance.binding` does.
"""

from hashlib import sha256

from comity._ledger.errors import Misuse

# No text encodes to these bytes in UTF-8, and no counter or timestamp reaches them.
MARKER = bytes.fromhex("c0b17d01")
NONCE_BYTES = 6
TAG_BYTES = 6
GENESIS_SHA256_BYTES = 32

_DOMAIN = b"comity.binding.v1"
_TAG_START = len(MARKER) + NONCE_BYTES


def genesis_sha256_of(genesis: bytes) -> bytes:
    """Return the identity of a ledger: the SHA-256 of its encoded genesis record, the file `genesis.cbor`."""
    return sha256(genesis).digest()


def parse_genesis_sha256(text: object) -> bytes | None:
    """Return the hash that 64 hexadecimal digits encode, or None for any other value."""
    if not isinstance(text, str) or len(text) != 2 * GENESIS_SHA256_BYTES:
        return None
    try:
        digest = bytes.fromhex(text)
    except ValueError:
        return None
    return digest if len(digest) == GENESIS_SHA256_BYTES else None


def check_genesis_sha256(genesis_sha256: bytes) -> None:
    """Raise Misuse unless the value can be the hash of a genesis record."""
    if not isinstance(genesis_sha256, bytes) or len(genesis_sha256) != GENESIS_SHA256_BYTES:
        raise Misuse(f"genesis_sha256: expected {GENESIS_SHA256_BYTES} bytes, got {genesis_sha256!r:.80}")


def bound_cti(genesis_sha256: bytes, sub: str, seed: bytes) -> bytes:
    """Return a `cti` that is bound to a ledger. The same arguments give the same result.

    `seed` is what would have been the unbound `cti`. It is hashed, so a counter works as well as random bytes.
    """
    check_genesis_sha256(genesis_sha256)
    nonce = sha256(seed).digest()[:NONCE_BYTES]
    return MARKER + nonce + _tag(genesis_sha256, nonce, sub)


def is_bound(cti: bytes) -> bool:
    """Return whether a `cti` is bound to any ledger."""
    return cti.startswith(MARKER)


def is_bound_elsewhere(cti: bytes, sub: str, genesis_sha256: bytes) -> bool:
    """Return whether a `cti` is bound, but not to this ledger."""
    return cti.startswith(MARKER) and cti[_TAG_START:] != _tag(genesis_sha256, cti[len(MARKER) : _TAG_START], sub)


def _tag(genesis_sha256: bytes, nonce: bytes, sub: str) -> bytes:
    return sha256(_DOMAIN + genesis_sha256 + nonce + sub.encode()).digest()[:TAG_BYTES]
