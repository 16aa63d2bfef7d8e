"""Reads a log's entries by place or by time, and hands out none that it has not proven against the checkpoint."""

import datetime
from bisect import bisect_left
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import lru_cache

from comity._ledger.archive.export import TileSource
from comity._ledger.archive.trust import is_prefix
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH, Frontier, leaf_hash, root_from_tiles
from comity._ledger.statement import STATEMENT_START
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import BlockRecord, Genesis, parse_entry
from comity._ledger.tlog.tiles import (
    ENTRIES,
    decode_entry_bundle,
    encode_entry_bundle,
    entries_path,
    parse_tile_path,
    tile_path,
    tile_width,
)

_CACHED_BUNDLES = 2
_CACHED_TILES = 16
_LATEST_MS = 253_370_764_800_000  # the start of the year 9999


def next_month_ms(time_ms: int) -> int:
    """Return the start of the UTC month after a time."""
    day = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC) + datetime.timedelta(milliseconds=min(time_ms, _LATEST_MS))
    following = (day.replace(day=1) + datetime.timedelta(days=31)).replace(day=1, hour=0, minute=0, second=0)
    return int(following.timestamp()) * 1000


def read_bundle(source: TileSource, index: int, size: int) -> list[bytes]:
    """Return the unproven entries of a bundle in a log of `size` entries. An error names the file."""
    width = tile_width(ENTRIES, index, size)
    data = source.tile(path := entries_path(index, width))
    try:
        return decode_entry_bundle(data, width)
    except Malformed as error:
        raise Malformed(error.code, f"{path}: {error.args[0]}") from error


class VerifiedLog:
    """A log as of a checkpoint whose signatures the caller verifies.

    Methods raise Malformed for an unreadable file, and Untrue for one that is not the checkpoint's.
    """

    def __init__(self, source: TileSource, checkpoint: Checkpoint) -> None:
        self._source = source
        self.checkpoint = checkpoint
        self.size = checkpoint.size
        self._bundle = lru_cache(_CACHED_BUNDLES)(self._proven_bundle)
        self._hash_tile = lru_cache(_CACHED_TILES)(source.tile)  # one proof shares its upper tiles with the next

    @property
    def reach_ms(self) -> int:
        """The time of the last block. Block times never decrease, so the log has everything before it."""
        return self.block_of(self.size - 1)[1].time_ms

    @property
    def genesis(self) -> Genesis:
        return Genesis.decode(self._bundle(0)[0])

    def tile(self, path: str) -> bytes:
        """Return a file of this tree or of an earlier one. Hashes are not proven: they only serve in proofs."""
        level, index, width = parse_tile_path(path)
        if level == ENTRIES:
            return encode_entry_bundle(self._bundle(index)[:width])
        return self._hashes(level, index)[: width * HASH_BYTES]

    def checkpoint_at(self, size: int) -> Checkpoint:
        """Return the proven tree of the first `size` entries."""
        return self._proven_tree(size, root_from_tiles(size, self._hashes))

    def entries(self, progress: Callable[[int, int], object] | None = None) -> Iterator[bytes]:
        """Yield every entry. This needs no tile of hashes, so it also reads a backup that has lost them."""
        full, rest = divmod(self.size, TILE_WIDTH)
        last = self._read_bundle(full) if rest else []
        for index, root in enumerate(self._bundle_roots(last)):
            entries = self._read_bundle(index)
            if _extended(Frontier(), entries).root() != root:
                raise self._differs(index)
            yield from entries
            if progress is not None:
                progress((index + 1) * TILE_WIDTH, self.size)
        yield from last
        if last and progress is not None:
            progress(self.size, self.size)

    def entries_after(self, tree: Frontier, end: int, max_bytes: int) -> tuple[list[bytes], list[bytes]]:
        """Extend a tree up to `end`, or by about `max_bytes`. Return the new entries and their leaf hashes."""
        entries: list[bytes] = []
        while (first := tree.size + len(entries)) < end and max_bytes >= 0:
            added = self._read_bundle(first // TILE_WIDTH)[first % TILE_WIDTH :][: end - first]
            max_bytes -= len(added) + sum(map(len, added))
            entries += added
        leaves = [leaf_hash(raw) for raw in entries]
        for leaf in leaves:
            tree.append(leaf)
        self._proven_tree(tree.size, tree.root())
        return entries, leaves

    def record_before(self, size: int) -> BlockRecord:
        """Return the block record with which the first `size` entries end. Raises Misuse if there is none."""
        if not 1 < size <= self.size:
            raise Misuse(f"expected a block that ends within the log's {self.size} entries, got {size}")
        end, record = self.block_of(size - 1)
        if end != size or isinstance(record, Genesis):
            raise Misuse(f"no block ends after {size} entries: the next one ends after {end}")
        return record

    def block_of(self, entry: int) -> tuple[int, BlockRecord | Genesis]:
        """Return the number of entries up to the end of an entry's block, and the record that ends it."""
        for index in range(entry, self.size):
            raw = self._bundle(index // TILE_WIDTH)[index % TILE_WIDTH]
            if not raw.startswith(STATEMENT_START) and isinstance(record := parse_entry(raw), BlockRecord | Genesis):
                return index + 1, record
        raise Malformed("bad_archive", f"no block record follows entry {entry}")

    def size_before(self, time_ms: int) -> int:
        """Return the number of entries up to the last block before a time, or 0 if there is no such block."""
        size = bisect_left(range(self.size), time_ms, key=lambda entry: self.block_of(entry)[1].time_ms)
        return size if size > 1 else 0

    def month_end_after(self, size: int) -> int | None:
        """Return where the month of the block after `size` entries ends, or None if no later month has a block."""
        first = max(size, 1)
        if first >= self.size:
            return None
        end_ms = next_month_ms(self.block_of(first)[1].time_ms)
        if self.reach_ms < end_ms:
            return None
        end = self.size_before(end_ms)
        if end <= first:
            raise Malformed("bad_archive", f"the block times after entry {first} are out of order")
        return end

    def _proven_tree(self, size: int, root: bytes) -> Checkpoint:
        tree = Checkpoint(self.checkpoint.origin, size, root)
        if not is_prefix(self, self.size, tree, self.checkpoint):
            raise Untrue("log_differs", f"the first {size} entries are not those of the cosigned checkpoint")
        return tree

    def _proven_bundle(self, index: int) -> list[bytes]:
        try:
            return self.entries_after(Frontier.from_tiles(index * TILE_WIDTH, self._hashes), self.size, 0)[0]
        except Untrue as error:
            raise self._differs(index) from error

    def _bundle_roots(self, last: list[bytes]) -> list[bytes]:
        """Return the proven root of each full bundle, from the tiles or else from the entries."""
        full = range(self.size // TILE_WIDTH)
        with suppress(Malformed):
            stored = b"".join(self._hashes(1, index // TILE_WIDTH) for index in full[::TILE_WIDTH])
            roots = [stored[index * HASH_BYTES : (index + 1) * HASH_BYTES] for index in full]
            if _root_of(roots, last) == self.checkpoint.root:
                return roots
        roots = [_extended(Frontier(), self._read_bundle(index)).root() for index in full]
        if (root := _root_of(roots, last)) != self.checkpoint.root:
            expected = f"expected {self.checkpoint.root.hex()} as the checkpoint says"
            raise Untrue("archive_differs", f"the entries hash to {root.hex()}, {expected}")
        return roots

    def _differs(self, index: int) -> Untrue:
        path = entries_path(index, tile_width(ENTRIES, index, self.size))
        advice = "an audit of the whole archive names each fault"
        return Untrue("archive_differs", f"{path}, or a tile above it, does not match the checkpoint: {advice}")

    def _hashes(self, level: int, index: int, _width: int = 0) -> bytes:
        width = tile_width(level, index, self.size)
        data = self._hash_tile(path := tile_path(level, index, width))
        if len(data) != width * HASH_BYTES:
            raise Malformed("bad_archive", f"{path}: expected {width * HASH_BYTES} bytes, got {len(data)}")
        return data

    def _read_bundle(self, index: int) -> list[bytes]:
        return read_bundle(self._source, index, self.size)


def _extended(tree: Frontier, entries: list[bytes]) -> Frontier:
    for raw in entries:
        tree.append(leaf_hash(raw))
    return tree


def _root_of(bundle_roots: list[bytes], last: list[bytes]) -> bytes:
    upper = Frontier()
    for root in bundle_roots:
        upper.append(root)
    return _extended(Frontier(upper.size * TILE_WIDTH, upper.hashes), last).root()
