"""Reads a log block by block from any position, for programs that follow it and resume after a restart.

Each batch is proven before it is yielded, so the caller may act on it at once.
"""

from collections.abc import Iterator
from typing import NamedTuple, cast

from comity._ledger.archive.export import TileSource
from comity._ledger.archive.reader import VerifiedLog
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH, Frontier
from comity._ledger.statement import STATEMENT_START, Statement, parse_statement
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import BlockRecord, Genesis, parse_entry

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


def verified_blocks(
    source: TileSource, checkpoint: Checkpoint, start: LogPosition, *, until: int | None = None, bundles: int = 1
) -> Iterator[tuple[list[Block], LogPosition]]:
    """Yield the blocks after `start` in batches of about `bundles` entry bundles, each with the position after it.

    `checkpoint` must have been verified. `until` stops earlier. Nothing is yielded if the checkpoint is older than
    `start`. Raises Malformed for a bad file, and Untrue if the entries are not those of the checkpoint.
    """
    log = VerifiedLog(source, checkpoint)
    hashes = (start.frontier[at : at + HASH_BYTES] for at in range(0, len(start.frontier), HASH_BYTES))
    tree = Frontier(start.size, hashes)
    if tree.size == checkpoint.size:
        log.entries_after(tree, tree.size, 0)  # nothing is new, but it may be another history
    end = checkpoint.size if until is None else min(until, checkpoint.size)
    statements: list[bytes] = []
    while tree.size < end:
        before = tree.copy()
        batch_end = min(end, (tree.size // TILE_WIDTH + bundles) * TILE_WIDTH)
        entries, leaves = log.entries_after(tree, batch_end, _BATCH_BYTES)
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
