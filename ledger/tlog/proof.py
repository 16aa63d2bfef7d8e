"""Inclusion proof files (C2SP tlog-proof), which verify offline with a policy and the statement that they prove.

Each proof has one canonical form. `verify_proof` first checks the checkpoint under the policy, then the path from the
leaf to its root. It trusts nothing else in the proof, and does not parse the entry. The extra data is not signed, and
no decision depends on it.
"""

from dataclasses import dataclass

from comity._ledger.errors import Malformed, Misuse
from comity._ledger.merkle import HASH_BYTES, MAX_TREE_SIZE, verify_inclusion
from comity._ledger.tlog.checkpoint import Checkpoint, parse_checkpoint
from comity._ledger.tlog.note import (
    MAX_NOTE_BYTES,
    check_unaltered,
    decode_base64,
    encode_base64,
    parse_decimal,
    parse_note,
)
from comity._ledger.tlog.policy import Policy, verify_checkpoint

MAX_PROOF_HASHES = 63  # a tree has fewer than 2^63 leaves
MAX_EXTRA_BYTES = 64 * 1024
MAX_PROOF_BYTES = MAX_NOTE_BYTES + MAX_EXTRA_BYTES * 4 // 3 + 4 * 1024

_HEADER = "c2sp.org/tlog-proof@v1"


@dataclass(frozen=True, slots=True)
class Proof:
    """A proof that a leaf is at an index in the Merkle tree of a signed checkpoint."""

    index: int
    hashes: tuple[bytes, ...]  # the leaf's sibling first
    checkpoint_note: bytes
    extra: bytes | None = None

    @property
    def checkpoint(self) -> Checkpoint:
        """The checkpoint as the proof states it, not verified."""
        return parse_checkpoint(parse_note(self.checkpoint_note).text)


def format_proof(proof: Proof) -> bytes:
    """Return the proof as a file. Raises Misuse if it breaks a rule of the format."""
    try:
        _check(proof)
    except Malformed as error:
        raise Misuse(f"cannot build a valid proof: {error}") from error
    return _format(proof)


def _check(proof: Proof) -> None:
    """Raise Malformed unless the parts of the proof follow the format."""
    if not 0 <= proof.index < MAX_TREE_SIZE:
        raise Malformed("bad_proof", f"index is out of range: expected 0 to 2^63-2, got {proof.index}")
    if len(proof.hashes) > MAX_PROOF_HASHES:
        raise Malformed("bad_proof", f"too many hashes: expected at most {MAX_PROOF_HASHES}, got {len(proof.hashes)}")
    for value in proof.hashes:
        if len(value) != HASH_BYTES:
            raise Malformed("bad_proof", f"hash has wrong length: expected {HASH_BYTES} bytes, got {len(value)}")
    if proof.extra is not None and not 1 <= len(proof.extra) <= MAX_EXTRA_BYTES:
        raise Malformed("bad_proof", f"extra data must be 1 to {MAX_EXTRA_BYTES} bytes: got {len(proof.extra)}")
    parse_checkpoint(parse_note(proof.checkpoint_note).text)


def _format(proof: Proof) -> bytes:
    lines = [_HEADER]
    if proof.extra is not None:
        lines.append(f"extra {encode_base64(proof.extra)}")
    lines.append(f"index {proof.index}")
    lines += map(encode_base64, proof.hashes)
    return ("\n".join(lines) + "\n\n").encode() + proof.checkpoint_note


def parse_proof(data: bytes) -> Proof:
    """Parse a proof file, without verifying it. Raises Malformed unless it is canonical."""
    if len(data) > MAX_PROOF_BYTES:
        raise Malformed("too_large", f"proof is too large: expected at most {MAX_PROOF_BYTES} bytes, got {len(data)}")
    check_unaltered("bad_proof", data)
    head, blank, checkpoint_note = data.partition(b"\n\n")
    if not blank:
        raise Malformed("bad_proof", "proof must have an empty line before its checkpoint")
    try:
        lines = head.decode("ascii").split("\n")
    except UnicodeDecodeError as error:
        raise Malformed("bad_proof", "proof is not ascii before its checkpoint") from error
    if lines[0] != _HEADER:
        raise Malformed("bad_proof", f"first line is wrong: expected {_HEADER}, got {lines[0][:40]!r}")
    lines = lines[1:]
    try:
        extra = None
        if lines and lines[0].startswith("extra "):
            extra = decode_base64(lines.pop(0).removeprefix("extra "), "extra data")
        if not lines or not lines[0].startswith("index "):
            raise Malformed("bad_proof", f"index line is missing: got {lines[:1]!r:.60}")
        index = parse_decimal(lines[0].removeprefix("index "), "index", MAX_TREE_SIZE - 1)
        hashes = tuple(decode_base64(line, "proof hash") for line in lines[1:])
    except Malformed as error:
        raise Malformed("bad_proof", error.args[0]) from error
    proof = Proof(index, hashes, checkpoint_note, extra)
    _check(proof)
    if _format(proof) != data:
        raise Malformed("bad_proof", "proof is not in its canonical form")
    return proof


def verify_proof(proof: Proof, leaf_hash: bytes, policy: Policy) -> Checkpoint:
    """Verify that a leaf is in the log, and return the proof's checkpoint. Raises Untrue if the policy or the path
    fails.
    """
    checkpoint = verify_checkpoint(proof.checkpoint_note, policy)
    verify_inclusion(proof.index, checkpoint.size, leaf_hash, proof.hashes, checkpoint.root)
    return checkpoint
