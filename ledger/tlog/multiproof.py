"""Inclusion proofs for several leaves of a tree (RFC 6962 section 2), in which each needed hash appears once.

The proof lists the roots of the largest subtrees that contain none of the leaves, from left to right. The tree is split
as in RFC 6962. A part without any of the leaves contributes its hash. A part that is one of the leaves contributes
nothing. Any other part is split again. For one leaf, these are the hashes of its audit path, from left to right.

Guarantees: the indexes and the size alone determine the number of hashes, so a proof with one more or one less is
refused. A leaf at another index gives another root. The proof is built from stored tiles; the caller supplies the
function that reads them. It proves nothing about other leaves.
"""

from bisect import bisect_left
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.merkle import HASH_BYTES, MAX_TREE_SIZE, TileReader, node_hash, range_roots, split

# Leaves that one proof covers. A path has at most 63 hashes, which bounds what a verifier hashes.
MAX_PROVEN_LEAVES = 4096
_CODE = "bad_inclusion_proof"


def _parts(indexes: Sequence[int], start: int, stop: int) -> Iterator[tuple[int, int]]:
    """Yield the parts without any of the leaves, [start, stop) each, from left to right."""
    waiting = [(indexes, start, stop)]
    while waiting:
        indexes, start, stop = waiting.pop()
        if not indexes:
            yield start, stop
        elif stop - start > 1:
            middle = start + split(stop - start)
            left = bisect_left(indexes, middle)
            waiting += (indexes[left:], middle, stop), (indexes[:left], start, middle)


def _check_indexes(indexes: Sequence[int], size: int) -> str:
    """Return an error message if the indexes are invalid, or else an empty string."""
    if not 0 < size <= MAX_TREE_SIZE:
        return f"tree size is out of range: expected 1 to 2^63-1, got {size}"
    if not 0 < len(indexes) <= MAX_PROVEN_LEAVES:
        return f"expected 1 to {MAX_PROVEN_LEAVES} leaves, got {len(indexes)}"
    if any(later <= earlier for earlier, later in pairwise(indexes)):
        return "indexes of the leaves are not in ascending order"
    if not 0 <= indexes[0] <= indexes[-1] < size:
        return f"leaf is not in the tree: expected an index below {size}, got {indexes[-1]}"
    return ""


def multiproof(indexes: Sequence[int], size: int, read_tile: TileReader) -> list[bytes]:
    """Return the proof of the leaves at ascending `indexes` in a Merkle tree of `size` leaves."""
    wrong = _check_indexes(indexes, size)
    if wrong:
        raise Misuse(wrong)
    return range_roots(_parts(indexes, 0, size), size, read_tile)


def multiproof_tiles(indexes: Sequence[int], size: int) -> list[tuple[int, int, int]]:
    """Return (level, index, width) of every tile that `multiproof` reads, each once, so that they can be prefetched."""
    read: dict[tuple[int, int, int], None] = {}

    def note(level: int, index: int, width: int) -> bytes:
        read[level, index, width] = None
        return bytes(width * HASH_BYTES)

    multiproof(indexes, size, note)
    return list(read)


def verify_multiproof(leaves: Mapping[int, bytes], size: int, proof: Sequence[bytes], root: bytes) -> None:
    """Raise Untrue unless the leaf hashes, each at its index, and the proof lead to the root of `size` leaves."""
    indexes = sorted(leaves)
    wrong = _check_indexes(indexes, size)
    if wrong:
        raise Untrue(_CODE, wrong)
    for value in (*leaves.values(), *proof, root):
        if len(value) != HASH_BYTES:
            raise Malformed("bad_proof", f"hash has wrong length: expected {HASH_BYTES} bytes, got {len(value)}")
    expected = sum(1 for _ in _parts(indexes, 0, size))
    if len(proof) != expected:
        raise Untrue(_CODE, f"inclusion proof has wrong length: expected {expected}, got {len(proof)}")
    computed = _root(leaves, indexes, 0, size, iter(proof))
    if computed != root:
        raise Untrue(_CODE, f"inclusion proof leads to another root: expected {root.hex()}, got {computed.hex()}")


def _root(leaves: Mapping[int, bytes], indexes: Sequence[int], start: int, stop: int, proof: Iterator[bytes]) -> bytes:
    if not indexes:
        return next(proof)
    if stop - start == 1:
        return leaves[start]
    middle = start + split(stop - start)
    left = bisect_left(indexes, middle)
    first = _root(leaves, indexes[:left], start, middle, proof)
    return node_hash(first, _root(leaves, indexes[left:], middle, stop, proof))
