"""Reads a log block by block from any position, for programs that follow it and resume after a restart.

Unlike `ledger.archive.entries`, it yields no entry before a consistency proof has shown it to be part of the
checkpoint, so the caller may act on each batch at once.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple, cast

from comity.ledger.archive.export import TileSource
from comity.ledger.archive.trust import is_prefix
from comity.ledger.errors import Untrue
from comity.ledger.merkle import HASH_BYTES, TILE_WIDTH, Frontier, leaf_hash
from comity.ledger.statement import STATEMENT_START, Statement, parse_statement
from comity.ledger.tlog.checkpoint import Checkpoint
from comity.ledger.tlog.entry import BlockRecord, Genesis, parse_entry
from comity.ledger.tlog.tiles import ENTRIES, decode_entry_bundle, entries_path, tile_width

_TILE_CACHE_SIZE = 16
_BATCH_BYTES = 8 * 1024 * 1024


class LogPosition(NamedTuple):
    """How far a reader has come: a number of entries that ends with a block, and the hashes to continue from."""

    size: int = 0
    frontier: bytes = b""


class Block(NamedTuple):
    """A block's statements, and the record that ends it. The genesis record is a block without statements."""

    entries: list[bytes]
    record: BlockRecord | Genesis

    def statements(self) -> list[Statement]:
        """Parse the statements. They then take many times the memory, so a batch is parsed block by block."""
        return [parse_statement(raw) for raw in self.entries]


class _CachedTiles:
    """The upper tiles of one consistency proof are also those of the next."""

    def __init__(self, source: TileSource) -> None:
        self._tile = lru_cache(_TILE_CACHE_SIZE)(source.tile)

    def tile(self, path: str) -> bytes:
        return self._tile(path)


def verified_blocks(
    source: TileSource, checkpoint: Checkpoint, start: LogPosition, *, until: int | None = None, bundles: int = 1
) -> Iterator[tuple[list[Block], LogPosition]]:
    """Yield the blocks after `start` in batches of about `bundles` entry bundles, each with the position after it.

    `checkpoint` must have been verified. `until` stops earlier. Nothing is yielded if the checkpoint is older than
    `start`. Raises Malformed for a bad file, and Untrue if the entries are not those of the checkpoint.
    """
    tiles = _CachedTiles(source)
    hashes = (start.frontier[at : at + HASH_BYTES] for at in range(0, len(start.frontier), HASH_BYTES))
    tree = Frontier(start.size, hashes)
    if tree.size == checkpoint.size:
        _require_prefix(tiles, tree, checkpoint)
    end = checkpoint.size if until is None else min(until, checkpoint.size)
    statements: list[bytes] = []
    while tree.size < end:
        before = tree.copy()
        entries = _read(source, tree.size, min(end, (tree.size // TILE_WIDTH + bundles) * TILE_WIDTH), checkpoint.size)
        leaves = [leaf_hash(raw) for raw in entries]
        for leaf in leaves:
            tree.append(leaf)
        _require_prefix(tiles, tree, checkpoint)
        blocks = []
        for raw in entries:
            if raw.startswith(STATEMENT_START):
                statements.append(raw)
            else:
                blocks.append(Block(statements, cast(BlockRecord | Genesis, parse_entry(raw))))
                statements = []
        if blocks:
            for leaf in leaves[: len(leaves) - len(statements)]:
                before.append(leaf)
            yield blocks, LogPosition(before.size, b"".join(before.hashes))


def _read(source: TileSource, first: int, end: int, size: int) -> list[bytes]:
    """Return the entries from `first` to `end`, or fewer if they are large."""
    entries: list[bytes] = []
    read_bytes = 0
    for number in range(first // TILE_WIDTH, -(-end // TILE_WIDTH)):
        width = tile_width(ENTRIES, number, size)
        bundle = source.tile(entries_path(number, width))
        entries += decode_entry_bundle(bundle, width)
        read_bytes += len(bundle)
        if read_bytes > _BATCH_BYTES:
            break
    skipped = first % TILE_WIDTH
    return entries[skipped : skipped + end - first]


def _require_prefix(tiles: TileSource, tree: Frontier, checkpoint: Checkpoint) -> None:
    if not is_prefix(tiles, checkpoint.size, Checkpoint(checkpoint.origin, tree.size, tree.root()), checkpoint):
        raise Untrue("log_differs", f"the first {tree.size} entries are not those of the cosigned checkpoint")
