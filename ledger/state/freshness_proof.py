"""Freshness proofs: whether records that somebody already holds are still the same under a later checkpoint.

    ["comity.freshness.v1", checkpoint note, consistency proof, block record, path, states]      deterministic CBOR
    states = [[key, SHA-256 of the value or null, state proof], ...]      sorted by key

The consistency proof (RFC 6962, concatenated hashes) leads from the tree that the holder knows to the checkpoint. The
rest is a status proof (`ledger.state.status_proof`) of several records, with hashes in place of their values.

Guarantees: the block record must be the last entry of the checkpoint, and the states must be exactly those that the
holder asked about. So a proof can neither leave out a changed record, nor show an old state under a new checkpoint.

Does not: check the checkpoint's signatures, or show whether a newer checkpoint exists.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from hashlib import sha256

from comity._ledger import cbor
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.merkle import (
    HASH_BYTES,
    TileReader,
    consistency_proof,
    inclusion_proof,
    leaf_hash,
    verify_consistency,
    verify_inclusion,
)
from comity._ledger.state.stateproof import verify_value_hash
from comity._ledger.tlog.checkpoint import Checkpoint, parse_checkpoint
from comity._ledger.tlog.entry import BlockRecord
from comity._ledger.tlog.note import parse_note

TAG = "comity.freshness.v1"
MEDIA_TYPE = "application/vnd.comity.freshness-proof+cbor"
# A certificate has at most 257 records, and a state proof has about 1 KiB in a state of a million.
MAX_FRESHNESS_PROOF_BYTES = 1024 * 1024
_CODE = "bad_freshness_proof"

Records = Mapping[str, bytes | None]


@dataclass(frozen=True, slots=True)
class FreshnessProof:
    """A parsed, unverified freshness proof. Each state is a key, its value's hash or None, and the state proof."""

    checkpoint_note: bytes
    consistency: tuple[bytes, ...]
    block: BlockRecord
    path: tuple[bytes, ...]
    states: tuple[tuple[str, bytes | None, bytes], ...]

    def encode(self) -> bytes:
        consistency, path = b"".join(self.consistency), b"".join(self.path)
        return cbor.encode((TAG, self.checkpoint_note, consistency, self.block.encode(), path, self.states))


def make_freshness_proof(
    old_size: int,
    note: bytes,
    block: BlockRecord,
    states: Iterable[tuple[str, bytes | None, bytes]],
    read_tile: TileReader,
) -> bytes:
    """Encode the proof for the holder of a tree of `old_size` entries. `states` have values, which are left out."""
    size = parse_checkpoint(parse_note(note).text).size
    hashed = tuple(sorted((key, _hash(value), proof) for key, value, proof in states))
    consistency, path = consistency_proof(old_size, size, read_tile), inclusion_proof(size - 1, size, read_tile)
    return FreshnessProof(note, tuple(consistency), block, tuple(path), hashed).encode()


def parse_freshness_proof(data: bytes) -> FreshnessProof:
    """Decode a freshness proof without verifying it. Raises Malformed."""
    match cbor.decode(data, max_bytes=MAX_FRESHNESS_PROOF_BYTES):
        case [tag, bytes(note), bytes(consistency), bytes(block), bytes(path), list(rows)] if tag == TAG:
            states = tuple(map(_state, rows))
            return FreshnessProof(note, _hashes(consistency), BlockRecord.decode(block), _hashes(path), states)
    raise Malformed(_CODE, f"expected [{TAG}, checkpoint, consistency proof, block record, path, states]")


def changed_keys(proof: FreshnessProof, checkpoint: Checkpoint, old: Checkpoint, held: Records) -> tuple[str, ...]:
    """Return the keys of those `held` records of the tree `old` that differ now. Raises Malformed or Untrue.

    `checkpoint` is that of the proof's note, whose signatures the caller has verified.
    """
    verify_consistency(old.size, old.root, checkpoint.size, checkpoint.root, proof.consistency)
    verify_inclusion(checkpoint.size - 1, checkpoint.size, leaf_hash(proof.block.encode()), proof.path, checkpoint.root)
    if [key for key, _, _ in proof.states] != sorted(held):
        raise Untrue(_CODE, "the answer is not about exactly the records of the file")
    for key, value_hash, state_proof in proof.states:
        verify_value_hash(proof.block.state_root, key, value_hash, state_proof)
    return tuple(key for key, value_hash, _ in proof.states if value_hash != _hash(held[key]))


def _hash(value: bytes | None) -> bytes | None:
    return None if value is None else sha256(value).digest()


def _state(row: object) -> tuple[str, bytes | None, bytes]:
    match row:
        case [str(key), bytes() | None as value_hash, bytes(proof)] if value_hash is None or (
            len(value_hash) == HASH_BYTES
        ):
            return key, value_hash, proof
    raise Malformed(_CODE, "expected each state as [key, hash or null, state proof]")


def _hashes(data: bytes) -> tuple[bytes, ...]:
    if len(data) % HASH_BYTES:
        raise Malformed(_CODE, f"expected hashes of {HASH_BYTES} bytes each, got {len(data)} bytes")
    return tuple(data[at : at + HASH_BYTES] for at in range(0, len(data), HASH_BYTES))
