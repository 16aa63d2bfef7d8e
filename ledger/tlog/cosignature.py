"""Creates and verifies cosignatures (C2SP tlog-cosignature) with Ed25519 (note type 0x04) and ML-DSA-44 (type 0x06).

The national algorithms SM2 and GOST R 34.10-2012 are used in the same way as ML-DSA-44 (note type 0xff).

A cosignature states that, at its signed timestamp, this tree was the largest consistent one that its signer had seen.
With algorithms other than Ed25519, the signer's name is signed too, and the time may be 0: the cosignature then states
only that the tree is consistent with everything that its signer has seen.

Subtrees that do not begin at the first leaf are not supported. The caller decides whether a timestamp is plausible.
"""

from typing import ClassVar, Self

from comity._ledger.algorithms import Signer, eddsa, gost3410, mldsa44, sm2
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body, parse_checkpoint
from comity._ledger.tlog.note import (
    COSIGNATURE_V1,
    GOST_V1,
    IDENTIFIED,
    SM2_V1,
    SUBTREE_V1,
    NoteSignature,
    NoteSigner,
    VerifierKey,
    is_key_name,
)

MAX_TIMESTAMP_S = (1 << 63) - 1
TIMESTAMP_BYTES = 8
# Key types that sign `subtree_message` instead of `cosigned_message`.
SUBTREE_KEYS = (SUBTREE_V1, IDENTIFIED)
# The length of a signature line after the key id, by key type; then all valid lengths, since type 0xff has several.
LINE_BYTES = {
    COSIGNATURE_V1: TIMESTAMP_BYTES + eddsa.SIGNATURE_BYTES,
    SUBTREE_V1: TIMESTAMP_BYTES + mldsa44.SIGNATURE_BYTES,
}
_LINES_BYTES = {*LINE_BYTES.values(), *(TIMESTAMP_BYTES + each.SIGNATURE_BYTES for each in (sm2, gost3410))}
_SUBTREE_LABEL = b"subtree/v1\n\0"


def cosigned_message(body: str, timestamp_s: int) -> bytes:
    """Return the message that an Ed25519 cosigner signs: two header lines, then the checkpoint text."""
    return f"cosignature/v1\ntime {timestamp_s}\n{body}".encode()


def subtree_message(name: str, timestamp_s: int, checkpoint: Checkpoint) -> bytes:
    """Return the message that cosigners of other algorithms sign: the whole tree, as a subtree starting at leaf 0."""
    cosigner, origin = name.encode(), checkpoint.origin.encode()
    start, end = (0).to_bytes(8, "big"), checkpoint.size.to_bytes(8, "big")
    return b"".join(
        (
            _SUBTREE_LABEL,
            bytes((len(cosigner),)),
            cosigner,
            timestamp_s.to_bytes(TIMESTAMP_BYTES, "big"),
            bytes((len(origin),)),
            origin,
            start,
            end,
            checkpoint.root,
        )
    )


def cosign(signing_key: NoteSigner, name: str, checkpoint: Checkpoint, timestamp_s: int) -> NoteSignature:
    """Return the Ed25519 cosignature line of a cosigner for a checkpoint, made at a time in Unix seconds."""
    _check_time(timestamp_s)
    key = signing_key.verifier(name, COSIGNATURE_V1)
    signature = signing_key.sign(cosigned_message(checkpoint_body(checkpoint), timestamp_s))
    return NoteSignature(name, key.key_id, timestamp_s.to_bytes(TIMESTAMP_BYTES, "big") + signature)


class SubtreeCosigner:
    """Base class of cosigner private keys other than Ed25519. The cosigner's name is passed with each signature."""

    __slots__ = ("_signer",)
    _scheme: ClassVar[type[mldsa44.Signer | sm2.Signer | gost3410.Signer]]
    _type: ClassVar[int] = IDENTIFIED
    _identifier: ClassVar[bytes] = b""
    name: ClassVar[str]  # of the algorithm

    def __init__(self, secret: bytes) -> None:
        self._signer: Signer = self._scheme(secret)

    @classmethod
    def generate(cls) -> Self:
        """Generate a new key."""
        cosigner = cls.__new__(cls)
        cosigner._signer = cls._scheme.generate()
        return cosigner

    @classmethod
    def from_pem(cls, pem: bytes) -> Self:
        """Read a key from unencrypted PKCS #8. Raises Malformed if it is of another algorithm."""
        cosigner = cls.__new__(cls)
        cosigner._signer = cls._scheme.from_pem(pem)
        return cosigner

    def to_pem(self) -> bytes:
        """Return the key as unencrypted PKCS #8; the caller must protect it."""
        return self._signer.to_pem()

    def verifier(self, name: str) -> VerifierKey:
        """Return the public key under the name of its cosigner."""
        if not is_key_name(name):
            raise Misuse(f"invalid key name: {name!r}")
        return VerifierKey(name, self._type, self._identifier + self._signer.material)

    def cosign(self, name: str, checkpoint: Checkpoint, timestamp_s: int) -> NoteSignature:
        """Return the cosignature line for a checkpoint, at a time in Unix seconds (0 for no time)."""
        _check_time(timestamp_s)
        checkpoint_body(checkpoint)  # raises Misuse if the checkpoint is invalid
        key = self.verifier(name)
        signature = self._signer.sign(subtree_message(name, timestamp_s, checkpoint))
        return NoteSignature(name, key.key_id, timestamp_s.to_bytes(TIMESTAMP_BYTES, "big") + signature)

    def __repr__(self) -> str:
        return f"{type(self).__name__}(public_key={self._signer.material[:8].hex()}...)"


class MlDsaCosigner(SubtreeCosigner):
    """An ML-DSA-44 (post-quantum) cosigner key."""

    __slots__ = ()
    _scheme = mldsa44.Signer
    name = mldsa44.NAME
    _type = SUBTREE_V1

    def __init__(self, seed: bytes) -> None:
        super().__init__(seed)


class Sm2Cosigner(SubtreeCosigner):
    """An SM2 cosigner key, for use where Chinese law requires it."""

    __slots__ = ()
    _scheme = sm2.Signer
    name = sm2.NAME
    _identifier = SM2_V1


class GostCosigner(SubtreeCosigner):
    """A GOST R 34.10-2012 cosigner key, for use where Kazakh law requires it."""

    __slots__ = ()
    _scheme = gost3410.Signer
    name = gost3410.NAME
    _identifier = GOST_V1


def _check_time(timestamp_s: int) -> None:
    if not 0 <= timestamp_s <= MAX_TIMESTAMP_S:
        raise Misuse(f"cosignature time is out of range: expected 0 to 2^63-1 s, got {timestamp_s}")


def cosignature_timestamp_s(signature: NoteSignature) -> int:
    """Return the unverified time of a cosignature line, in Unix seconds. Raises Malformed if the line is invalid."""
    return _parse(signature, *sorted(_LINES_BYTES))[0]


def _parse(signature: NoteSignature, *lengths: int) -> tuple[int, bytes]:
    if len(signature.signature) not in lengths:
        length, expected = len(signature.signature), " or ".join(map(str, lengths))
        raise Malformed(
            "bad_cosignature",
            f"cosignature of {signature.name} has wrong length: expected {expected} bytes, got {length}",
        )
    timestamp_s = int.from_bytes(signature.signature[:TIMESTAMP_BYTES], "big")
    if timestamp_s > MAX_TIMESTAMP_S:
        raise Malformed("bad_cosignature", f"time of the cosignature of {signature.name} exceeds 2^63-1 s")
    return timestamp_s, signature.signature[TIMESTAMP_BYTES:]


def cosigner_verifier(name: str, public_key: bytes) -> VerifierKey:
    """Return the verifier key for a cosigner's Ed25519 signature lines."""
    return VerifierKey(name, COSIGNATURE_V1, public_key)


def verify_cosignature(key: VerifierKey, body: str, signature: NoteSignature) -> int:
    """Verify a cosignature of a checkpoint text, and return its time in Unix seconds. Raises Untrue if it is
    invalid.
    """
    if key.algorithm not in (COSIGNATURE_V1, *SUBTREE_KEYS):
        raise Misuse(
            f"key of {key.name} is not a cosigner key: expected type 0x04, 0x06 or 0xff, got {key.algorithm:#04x}"
        )
    timestamp_s, bare = _parse(signature, TIMESTAMP_BYTES + key.signature_bytes)
    if key.algorithm in SUBTREE_KEYS:
        message = subtree_message(key.name, timestamp_s, parse_checkpoint(body))
    else:
        message = cosigned_message(body, timestamp_s)
    key.verify(message, bare)
    return timestamp_s
