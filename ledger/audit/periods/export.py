"""Makes the states of an archive, each by executing the blocks since the one before."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

from comity._ledger.archive.entries import read_checkpoint
from comity._ledger.archive.export import TileSource
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.archive.reader import VerifiedLog
from comity._ledger.archive.verified_blocks import Block, LogPosition, verified_blocks
from comity._ledger.audit.archive_tree import ServedTree
from comity._ledger.audit.periods.states import KeptStates, with_paths
from comity._ledger.audit.replay import Replay
from comity._ledger.audit.state import AuditState
from comity._ledger.errors import Untrue
from comity._ledger.machine_errors import raise_machine_error
from comity._ledger.merkle import Frontier
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import BlockRecord, Genesis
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
    """Store the state after each of these ascending numbers of entries, and yield each that was not there before.

    Raises Malformed or Untrue if the archive is invalid, Misuse if no block ends there, and what `KeptStates` raises.
    """
    source, state, reached = ArchiveFolder(directory), AuditState(), 0
    try:
        for size in sizes:
            base = kept.latest(size)
            if base == size:
                continue
            checkpoint = read_checkpoint(directory, policy)  # each time, since a mirror may be extending the archive
            record = proven_record(source, checkpoint, size)
            if base != reached:
                state.close()
                state, _ = kept.load(base, proven_record(source, checkpoint, base))
            for block, end in _blocks(directory, policy, base, size):
                _execute(replay, state, block)
                if progress is not None:
                    progress(end, size)
            kept.add(size, record, with_paths(state.records()))
            yield (reached := size)
    finally:
        state.close()


def _blocks(directory: Path, policy: Policy, first: int, end: int) -> Iterator[tuple[Block, int]]:
    """Yield the verified blocks between two boundaries, each with the number of entries that have been read."""
    source, checkpoint = ArchiveFolder(directory), read_checkpoint(directory, policy)
    start = LogPosition(first, b"".join(Frontier.from_tiles(first, ServedTree(source, checkpoint.size)._tile).hashes))
    for blocks, position in verified_blocks(source, checkpoint, start, until=end, bundles=_BUNDLES_PER_BATCH):
        yield from ((block, position.size) for block in blocks)


def _execute(replay: Replay, state: AuditState, block: Block) -> None:
    record = block.record
    if isinstance(record, Genesis):
        state.apply(replay.genesis_state(record))
        return
    try:
        execution = replay.begin_block(state, record.time_ms, record.height)
        for statement in block.statements():
            execution.execute(statement, lambda *_: None)  # signatures are the audit's business
        state.apply(execution.changes)
    except Exception as error:
        raise_machine_error(error)
        raise Untrue("not_executed", f"block {record.height}: {type(error).__name__}: {error}") from error
    if state.root != record.state_root:
        raise Untrue("not_executed", f"block {record.height}: re-execution gives another state root than its record")
