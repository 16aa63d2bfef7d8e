"""The Merkle tree of the log: RFC 6962 section 2 (the same as RFC 9162 section 2), with SHA-256.

Guarantees: the first byte separates leaf hashes from node hashes. A proof verifies only if it has the right length for
its sizes and leads from its start to the root. Proofs and roots are computed from stored tiles alone (C2SP tlog-tiles:
256 hashes, eight levels of the tree each). A `Frontier` appends entries with at most 64 hashes in memory.

Nothing is stored here. The caller supplies the function that reads a tile.
"""

from collections.abc import Callable, Iterable, Sequence
from functools import lru_cache
from hashlib import sha256

from comity._ledger.errors import Malformed, Misuse, Untrue

# The error code that `verify_consistency` raises.
INCONSISTENT = "bad_consistency_proof"
HASH_BYTES = 32
TILE_HEIGHT = 8
TILE_WIDTH = 1 << TILE_HEIGHT
MAX_TREE_SIZE = (1 << 63) - 1
EMPTY_ROOT = sha256(b"").digest()

# (level, index, width) -> at least width hashes, concatenated: the tile of that width or any wider one.
type TileReader = Callable[[int, int, int], bytes]


def leaf_hash(entry: bytes) -> bytes:
    """Return the hash of a leaf."""
    return sha256(b"\x00" + entry).digest()


def node_hash(left: bytes, right: bytes) -> bytes:
    """Return the hash of a node with two children."""
    return sha256(b"\x01" + left + right).digest()


def perfect_root(leaves: bytes) -> bytes:
    """Return the root of concatenated leaf hashes, whose number is a power of two."""
    row = leaves
    while len(row) > HASH_BYTES:
        row = b"".join(
            [sha256(b"\x01" + row[at : at + 2 * HASH_BYTES]).digest() for at in range(0, len(row), 2 * HASH_BYTES)]
        )
    return row


# A proof for one leaf needs nearly every inner node of its tile, and most tiles are requested repeatedly. So inner
# nodes are cached (at most 16 KB a tile). The key is the tile's content, so the cache cannot become stale.
TILE_CACHE_SIZE = 512


@lru_cache(TILE_CACHE_SIZE)
def _inner_nodes(tile: bytes) -> tuple[bytes, ...]:
    """Return the rows of a tile's subtree: the tile's own hashes, then each level of inner nodes above them."""
    rows = [tile]
    while len(rows[-1]) >= 2 * HASH_BYTES:
        row = rows[-1]
        pairs = range(0, len(row) - HASH_BYTES, 2 * HASH_BYTES)
        rows.append(b"".join([sha256(b"\x01" + row[at : at + 2 * HASH_BYTES]).digest() for at in pairs]))
    return tuple(rows)


class Frontier:
    """The right edge of a growing tree: the roots of its perfect subtrees, largest first."""

    __slots__ = ("_hashes", "_size")

    def __init__(self, size: int = 0, hashes: Iterable[bytes] = ()) -> None:
        self._hashes = list(hashes)
        self._size = size
        if not 0 <= size <= MAX_TREE_SIZE or len(self._hashes) != size.bit_count():
            raise Misuse(f"frontier of {size} leaves has {size.bit_count()} subtrees: got {len(self._hashes)}")

    @classmethod
    def from_tiles(cls, size: int, read_tile: TileReader) -> Frontier:
        """Return the frontier of the first `size` leaves, computed from stored tiles."""
        reader = _NodeReader(size, read_tile)
        return cls(size, [reader.node(height, index) for height, index in _cover(0, size)])

    @property
    def size(self) -> int:
        """The number of leaves."""
        return self._size

    @property
    def hashes(self) -> tuple[bytes, ...]:
        """The roots of the perfect subtrees, largest first."""
        return tuple(self._hashes)

    def append(self, leaf: bytes) -> tuple[bytes, ...]:
        """Add a leaf hash. Return the hashes that this completes at tile levels 1, 2, …: one for each tile now full."""
        hashes = self._hashes
        size = self._size
        completed: tuple[bytes, ...] = ()
        height = 0
        while size >> height & 1:
            leaf = sha256(b"\x01" + hashes.pop() + leaf).digest()
            height += 1
            if not height % TILE_HEIGHT:
                completed += (leaf,)
        hashes.append(leaf)
        self._size = size + 1
        return completed

    def root(self) -> bytes:
        """Return the root hash of the Merkle tree."""
        return _fold(self._hashes)

    def copy(self) -> Frontier:
        """Return an independent copy of the frontier."""
        return Frontier(self._size, self._hashes)


def _fold(hashes: Sequence[bytes]) -> bytes:
    """Return the root over perfect subtrees, largest first."""
    if not hashes:
        return EMPTY_ROOT
    root = hashes[-1]
    for left in reversed(hashes[:-1]):
        root = node_hash(left, root)
    return root


def _cover(start: int, stop: int) -> list[tuple[int, int]]:
    """Split [start, stop) into its perfect subtrees from left to right, as (height, index at that height)."""
    parts = []
    while start < stop:
        height = (stop - start).bit_length() - 1
        if start:
            height = min(height, (start & -start).bit_length() - 1)
        parts.append((height, start >> height))
        start += 1 << height
    return parts


class _NodeReader:
    """Computes any node of a Merkle tree from tiles, reading each tile and hashing each inner node only once."""

    def __init__(self, size: int, read_tile: TileReader) -> None:
        if not 0 <= size <= MAX_TREE_SIZE:
            raise Misuse(f"tree size is out of range: expected 0 to 2^63-1, got {size}")
        self._size = size
        self._read_tile = read_tile
        self._tiles: dict[tuple[int, int], bytes] = {}

    def node(self, height: int, index: int) -> bytes:
        """Return the root of the perfect subtree over leaves [index << height, index + 1 << height)."""
        level, inner = divmod(height, TILE_HEIGHT)
        in_a_row = TILE_WIDTH >> inner
        row = _inner_nodes(self._tile(level, index // in_a_row))[inner]
        offset = index % in_a_row * HASH_BYTES
        return row[offset : offset + HASH_BYTES]

    def range_root(self, start: int, stop: int) -> bytes:
        """Return the RFC 6962 hash of the leaves [start, stop)."""
        return _fold([self.node(height, index) for height, index in _cover(start, stop)])

    def _tile(self, level: int, index: int) -> bytes:
        tile = self._tiles.get((level, index))
        if tile is None:
            width = min(TILE_WIDTH, (self._size >> level * TILE_HEIGHT) - index * TILE_WIDTH)
            tile = self._read_tile(level, index, width)
            if len(tile) < width * HASH_BYTES or len(tile) % HASH_BYTES:
                expected = f"expected {width * HASH_BYTES} bytes, got {len(tile)}"
                raise Malformed("bad_tile", f"tile {index} of level {level} has wrong length: {expected}")
            self._tiles[level, index] = tile
        return tile


def range_roots(ranges: Iterable[tuple[int, int]], size: int, read_tile: TileReader) -> list[bytes]:
    """Return the RFC 6962 hash of the leaves [start, stop) of each range, in a tree of `size` leaves."""
    reader = _NodeReader(size, read_tile)
    return [reader.range_root(start, stop) for start, stop in ranges]


def root_from_tiles(size: int, read_tile: TileReader) -> bytes:
    """Return the root of the first `size` leaves."""
    return _NodeReader(size, read_tile).range_root(0, size)


def inclusion_proof(index: int, size: int, read_tile: TileReader) -> list[bytes]:
    """Return the audit path of a leaf in a Merkle tree of `size` leaves (RFC 6962 section 2.1.1), its sibling first."""
    if not 0 <= index < size:
        raise Misuse(f"leaf is not in the tree: expected an index below {size}, got {index}")
    reader = _NodeReader(size, read_tile)
    path = []
    start, stop = 0, size
    while stop - start > 1:
        middle = start + split(stop - start)
        if index < middle:
            path.append(reader.range_root(middle, stop))
            stop = middle
        else:
            path.append(reader.range_root(start, middle))
            start = middle
    path.reverse()
    return path


def consistency_proof(old_size: int, new_size: int, read_tile: TileReader) -> list[bytes]:
    """Return the proof that the Merkle tree of `old_size` leaves is a prefix of that of `new_size` (RFC 6962 section
    2.1.2).
    """
    if not 0 <= old_size <= new_size:
        raise Misuse(f"sizes are not in order: expected at most {new_size}, got {old_size}")
    if old_size in (0, new_size):
        return []
    reader = _NodeReader(new_size, read_tile)
    path = []
    start, stop = 0, new_size
    is_prefix = True  # [start, stop) still begins at 0, so the verifier already has its hash
    while old_size != stop:
        middle = start + split(stop - start)
        if old_size <= middle:
            path.append(reader.range_root(middle, stop))
            stop = middle
        else:
            path.append(reader.range_root(start, middle))
            start = middle
            is_prefix = False
    if not is_prefix:
        path.append(reader.range_root(start, stop))
    path.reverse()
    return path


def split(count: int) -> int:
    """Return the largest power of two below count."""
    return 1 << (count - 1).bit_length() - 1


def inclusion_root(index: int, size: int, leaf: bytes, proof: Sequence[bytes]) -> bytes:
    """Compute the Merkle root of a log of `size` leaves from the leaf hash at `index` and its inclusion proof.

    Raises Untrue if the proof has the wrong length for that position. The caller must check that the root is trusted.
    """
    code = "bad_inclusion_proof"
    if not 0 <= index < size <= MAX_TREE_SIZE:
        raise Untrue(code, f"leaf is not in the tree: expected an index below {size}, got {index}")
    _check_hashes(code, [leaf, *proof])
    # Up to the height where the paths of this leaf and the last one meet, siblings lie on either side; above, left.
    inner = (index ^ (size - 1)).bit_length()
    expected = inner + (index >> inner).bit_count()
    if len(proof) != expected:
        raise Untrue(code, f"inclusion proof has wrong length: expected {expected}, got {len(proof)}")
    computed = leaf
    for height in range(inner):
        sibling = proof[height]
        computed = node_hash(sibling, computed) if index >> height & 1 else node_hash(computed, sibling)
    for sibling in proof[inner:]:
        computed = node_hash(sibling, computed)
    return computed


def verify_inclusion(index: int, size: int, leaf: bytes, proof: Sequence[bytes], root: bytes) -> None:
    """Raise Untrue unless the proof leads from the leaf hash at `index` to the Merkle root of `size` leaves."""
    code = "bad_inclusion_proof"
    _check_hashes(code, [root])
    computed = inclusion_root(index, size, leaf, proof)
    if computed != root:
        raise Untrue(code, f"inclusion proof leads to another root: expected {root.hex()}, got {computed.hex()}")


def verify_consistency(old_size: int, old_root: bytes, new_size: int, new_root: bytes, proof: Sequence[bytes]) -> None:
    """Raise Untrue unless the proof shows that the old tree is a prefix of the new one."""
    code = INCONSISTENT
    if not 0 <= old_size <= new_size <= MAX_TREE_SIZE:
        raise Untrue(code, f"sizes are not in order: expected at most {new_size}, got {old_size}")
    _check_hashes(code, [old_root, new_root, *proof])
    if old_size in (0, new_size):
        expected_root = EMPTY_ROOT if old_size == 0 else new_root
        if proof:
            raise Untrue(code, f"consistency proof has wrong length: expected 0, got {len(proof)}")
        if old_root != expected_root:
            raise Untrue(code, f"old root differs: expected {expected_root.hex()}, got {old_root.hex()}")
        return
    # The walk starts at the largest perfect subtree that ends where the old tree ends.
    shift = (old_size & -old_size).bit_length() - 1
    inner = ((old_size - 1) ^ (new_size - 1)).bit_length() - shift
    border = (old_size - 1 >> shift + inner).bit_count()
    given = 0 if old_size == 1 << shift else 1  # the proof leaves out a start that is the old root itself
    expected = given + inner + border
    if len(proof) != expected:
        raise Untrue(code, f"consistency proof has wrong length: expected {expected}, got {len(proof)}")
    old = new = proof[0] if given else old_root
    position = old_size - 1 >> shift
    for height, sibling in enumerate(proof[given:]):
        if height >= inner or position >> height & 1:
            old = node_hash(sibling, old)
            new = node_hash(sibling, new)
        else:
            new = node_hash(new, sibling)
    if old != old_root:
        raise Untrue(code, f"consistency proof leads to another old root: expected {old_root.hex()}, got {old.hex()}")
    if new != new_root:
        raise Untrue(code, f"consistency proof leads to another new root: expected {new_root.hex()}, got {new.hex()}")


def _check_hashes(code: str, hashes: Iterable[bytes]) -> None:
    for value in hashes:
        if len(value) != HASH_BYTES:
            raise Untrue(code, f"hash has wrong length: expected {HASH_BYTES} bytes, got {len(value)}")
