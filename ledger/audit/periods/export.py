"""Makes the states of an archive, and those of its segments, by executing the blocks since the state before."""

from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

from comity._ledger.archive.entries import read_checkpoint
from comity._ledger.archive.export import TileSource
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.archive.reader import VerifiedLog
from comity._ledger.archive.verified_blocks import Block, LogPosition, verified_blocks
from comity._ledger.audit.archive_tree import ServedTree
from comity._ledger.audit.partial_state import RecordingState
from comity._ledger.audit.periods.states import KeptStates, with_paths
from comity._ledger.audit.replay import Replay, execute_block
from comity._ledger.audit.saved_states import SavedStates, SegmentStateWriter
from comity._ledger.merkle import Frontier
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import BlockRecord
from comity._ledger.tlog.policy import Policy

_BUNDLES_PER_BATCH = 16


def month_ends(log: VerifiedLog, after: int) -> Iterator[int]:
    """Yield the number of entries at the end of each finished month (UTC) that has a block after `after` entries."""
    while (end := log.month_end_after(after)) is not None:
        yield (after := end)


def proven_record(source: TileSource, checkpoint: Checkpoint, size: int) -> BlockRecord:
    """Return the block record that ends `size` entries of a verified checkpoint. Raises Malformed, Misuse, Untrue."""
    return VerifiedLog(source, checkpoint).record_before(size)


def export_states(
    directory: Path,
    policy: Policy,
    replay: Replay,
    kept: KeptStates,
    sizes: Iterable[int],
    progress: Callable[[int, int], None] | None = None,
) -> Iterator[int]:
    """Store the state after each of these ascending numbers of entries, and the segments up to it. Yield each number
    whose state was not there before.

    Raises Malformed or Untrue if the archive is invalid, Misuse if no block ends there, and what `KeptStates` raises.
    """
    source, state, reached = ArchiveFolder(directory), RecordingState(), 0
    try:
        for size in sizes:
            log = VerifiedLog(source, read_checkpoint(directory, policy))  # each time: a mirror may be extending it
            segments = open_segments(kept, log)
            begin = min(size, segments.end) if segments.writable else size
            base = kept.latest(begin)
            if base == size:
                continue
            record = log.record_before(size)
            if base != reached:
                state.close()
                state = RecordingState()
                kept.load(state, base, log.record_before(base))
            writer = SegmentStateWriter(segments, state, begin, size) if begin < size else None
            reached = base
            for block in _blocks(source, log.checkpoint, base, size):
                execute_block(replay, state, block.statements(), block.record)
                reached += len(block.entries) + 1
                if writer is not None and reached > begin:
                    writer.block_done(reached)
                else:
                    state.begin()
                if progress is not None:
                    progress(reached, size)
            if kept.latest(size) != size:
                kept.add(size, record, with_paths(state.records()))
                yield size
            if writer is not None:
                writer.finish(log.genesis, holds=True)
            if segments.unwritten is not None:
                raise segments.unwritten
    finally:
        state.close()


def open_segments(kept: KeptStates, log: VerifiedLog) -> SavedStates:
    segments = SavedStates(kept.folder)
    segments.open(log.genesis, log.size)
    return segments


def due_month_end(kept: KeptStates, log: VerifiedLog) -> int | None:
    """Return the end of the first finished month that lacks its state or its segments."""
    segments, latest = open_segments(kept, log), kept.latest(log.size)
    return log.month_end_after(min(latest, segments.end) if segments.writable else latest)


def _blocks(source: TileSource, checkpoint: Checkpoint, first: int, end: int) -> Iterator[Block]:
    """Yield the verified blocks between two boundaries."""
    start = LogPosition(first, b"".join(Frontier.from_tiles(first, ServedTree(source, checkpoint.size)._tile).hashes))
    for blocks, _ in verified_blocks(source, checkpoint, start, until=end, bundles=_BUNDLES_PER_BATCH):
        yield from blocks
