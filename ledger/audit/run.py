"""The audit of a whole archive, offline. The auditor trusts one thing: a policy file received over a safe channel.

Promises: it reports all faults, not only the first. Each fault names its entry or file and the numbered check of
`ledger.audit.report`. A changed byte anywhere in the archive is a fault. The audit always ends, whatever the archive
contains. Its memory does not grow with the log or the state, because large data is in temporary files.

Does not: use a network, a clock or a server. Know the contracts; the caller gives it a `Replay`. Say whether the
checkpoint is the latest, or what was never written to the log.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Protocol, runtime_checkable

from comity.ledger.algorithms import eddsa
from comity.ledger.archive.export import CHECKPOINT
from comity.ledger.archive.files import read_file
from comity.ledger.audit.archive_tree import ArchiveTree
from comity.ledger.audit.chunks import Chunk, Task, harvest_keys
from comity.ledger.audit.files import Edge, FileCheck, read_edge
from comity.ledger.audit.merge import NotTogether, Together
from comity.ledger.audit.partial_state import RecordingState
from comity.ledger.audit.processes import Processes
from comity.ledger.audit.replay import BlockReplay, Replay, ReplayCheck, StateReader, UniqueCheck
from comity.ledger.audit.report import AuditReport, Check, Fault, FaultList
from comity.ledger.audit.saved_audit import Header, SavedAudit, check_continues, resumed_frontier, write_saved
from comity.ledger.audit.saved_states import KeptStates, LastState, StateKeeper, enough_for_segments
from comity.ledger.audit.segments import Outcome, Segment
from comity.ledger.audit.signers import SignerCheck
from comity.ledger.audit.state import AuditState
from comity.ledger.audit.tree import TreeCheck
from comity.ledger.errors import Malformed, Misuse, Untrue
from comity.ledger.merkle import TILE_WIDTH, leaf_hash
from comity.ledger.store.interface import StoreUnavailable
from comity.ledger.tlog.checkpoint import Checkpoint
from comity.ledger.tlog.entry import BlockRecord, Genesis
from comity.ledger.tlog.note import MAX_NOTE_BYTES
from comity.ledger.tlog.policy import policy_digest
from comity.ledger.tlog.tiles import ENTRIES, tile_path, tile_width

__all__ = [
    "AuditReport",
    "BlockReplay",
    "Check",
    "Fault",
    "NotSaved",
    "Progress",
    "Replay",
    "StateReader",
    "audit_archive",
]

MAX_JOBS = 64
# So often an audit begins anew where another checkpoint came while it looked at which files there are.
MAX_LOOKS = 10

# Called with the number of entries audited and of all entries.
Progress = Callable[[int, int], None]
# Called with each chunk, and how many of its entries an earlier audit has seen.
Observer = Callable[[Chunk, int], None]
# Yields the chunk of every task, in order; a statement's key is among those given, or nobody enrolled it.
Spread = Callable[[Sequence[Task], dict[bytes, bytes]], Iterator[Chunk]]


@runtime_checkable
class SideBySide(Protocol):
    """A `Spread` that can execute as well."""

    def execute(
        self, segments: Sequence[Segment], keys: dict[bytes, bytes], replay: Replay
    ) -> Generator[Outcome, None, None]:
        """Yield what becomes of every segment, in order."""


class NotSaved(OSError):
    """What the next audit needs could not be written. The report is whole."""

    def __init__(self, report: AuditReport, why: OSError) -> None:
        super().__init__(why.errno, why.strerror or str(why))
        self.report = report


@dataclass(frozen=True, slots=True)
class Save:
    """Where to leave what the next audit needs, and which program does."""

    path: Path
    program: str


def audit_archive(
    directory: Path | str,
    policy: bytes,
    replay: Replay,
    jobs: int = 1,
    progress: Progress | None = None,
    *,
    since: SavedAudit | None = None,
    save: Save | None = None,
    spread: Spread | None = None,
    observe: Observer | None = None,
    kept: KeptStates | None = None,
) -> AuditReport:
    """Audit the archive in ``directory`` under ``policy``, executing every block with ``replay``.

    ``jobs`` processes parse, hash and check signatures, or whatever ``spread`` has instead; execution is in this one.
    With ``kept`` states they execute segments of the log as well, side by side, and the report is the same. Where there
    are none yet, or no good ones, they are kept for the next audit.
    ``since`` goes on where an earlier audit ended; whether it goes with this program is for the caller to have asked.
    ``save`` writes what a later one needs, if there is no fault. ``observe`` is shown every chunk, in order.

    `Misuse` only if there is no such directory, no such number of jobs, or the archive is shorter than what ``since``
    has audited; `NotSaved`, which has the report, only if ``save`` cannot be written.
    """
    eddsa.require_fit()
    if not 1 <= jobs <= MAX_JOBS:
        raise Misuse(f"number of jobs is out of range: expected 1 to {MAX_JOBS}, got {jobs}")
    if not Path(directory).is_dir():
        raise Misuse(f"there is no directory {directory}")
    if since is not None and kept is not None:
        raise Misuse(
            "an audit either continues an earlier one, or executes everything again from kept states, not both"
        )
    shown = None if observe is None else _Once(observe)
    how = spread or Processes(jobs)
    return _Audit(os.fspath(directory), policy, replay, how, progress, shown, since, save, kept).run()


@dataclass(frozen=True, slots=True)
class _Begun:
    """What an audit goes by. `keys`: those in the partial bundle. `listed`: what the names of the files told."""

    genesis: Genesis | None
    signers: SignerCheck
    size: int
    bundles: Sequence[int]
    keys: Mapping[bytes, bytes]
    listed: frozenset[Fault]


class _Once:
    """Shows every entry once, though the log be gone through twice."""

    def __init__(self, observe: Observer) -> None:
        self._observe = observe
        self._end = 0

    def __call__(self, chunk: Chunk, skip: int) -> None:
        skip = max(skip, self._end - chunk.first)
        if skip < chunk.width:
            self._observe(chunk, skip)
            self._end = chunk.first + chunk.width


class _Checks:
    """What takes the entries, in order. Made anew where what they have taken does not count."""

    def __init__(self, audit: _Audit, size: int, joined: tuple[str, ...], covered: int = 0) -> None:
        """`covered`: so many entries are those of segments whose states are kept."""
        self.state = AuditState()
        self.keeper = None
        if audit.kept is not None and audit.kept.writable and enough_for_segments(size - covered):
            self.state = state = RecordingState()
            self.keeper = StateKeeper(audit.kept, state, covered, size)
        block_done = None if self.keeper is None else self.keeper.block_done
        self.tree = TreeCheck(audit.directory, size, audit.faults, audit.edge)
        self.blocks = ReplayCheck(audit.replay, audit.faults, joined, self.state, block_done)
        self.unique = UniqueCheck(audit.directory, size, audit.faults)

    def resume(self, genesis: Genesis, together: Together, last: LastState) -> None:
        """Go on after what was executed side by side, from the whole state that is kept of there."""
        record = BlockRecord.decode(together.record)
        last.finish(record.state_root)
        self.blocks.resume(genesis, together.end, record, together.statements, together.blocks)

    def close(self) -> None:
        self.unique.close()
        self.state.close()


@dataclass(slots=True)
class _Audit:
    directory: str
    policy: bytes
    replay: Replay
    spread: Spread
    progress: Progress | None
    observe: Observer | None
    since: SavedAudit | None
    save: Save | None
    kept: KeptStates | None
    faults: FaultList = field(default_factory=FaultList)
    edge: Edge = field(default_factory=dict)

    def run(self) -> AuditReport:
        begun = self._begin()
        genesis, signers, size = begun.genesis, begun.signers, begun.size
        checkpoint = signers.checkpoint
        if not size:
            self.faults.add(Check.GENESIS, "the log has no entry: expected at least the genesis record")
        tasks = [self._task(index, tile_width(0, index, size)) for index in begun.bundles]
        joined = tuple(member.name for member in signers.joined)
        checks = _Checks(self, size, joined)
        before, keys = 0, dict(begun.keys)
        if self._continues(genesis, checkpoint, size) and self.since is not None and genesis is not None:
            before = self.since.header.size
            keys |= self._resume(self.since, genesis, checks)
        tasks = [task for task in tasks if task.width and task.index >= before // TILE_WIDTH]
        keys |= self._harvest(tasks)
        begin = before
        if self.kept is not None and genesis is not None:
            checks.close()
            checks, begin = self._side_by_side(self.kept, genesis, size, joined, keys)
            tasks = [task for task in tasks if task.index >= begin // TILE_WIDTH]
        entries = begin - before
        tree, blocks, unique = checks.tree, checks.blocks, checks.unique
        for chunk in self.spread(tasks, keys):
            for fault in chunk.faults:
                self.faults.add(fault.check, fault.message, entry=fault.entry, file=fault.file)
            skip = max(0, begin - chunk.first)
            altered = tree.add(chunk)
            blocks.add(chunk, altered, skip)
            unique.add(chunk, skip)
            if self.observe is not None:
                self.observe(chunk, skip)
            entries += chunk.width - len(chunk.unreadable) - skip
            if self.progress is not None:
                self.progress(min(chunk.first + chunk.width, size), size)
        root = tree.finish(None if checkpoint is None else checkpoint.root)
        blocks.finish()
        unique.finish()
        tenures = blocks.log_keys()
        signers.finish(blocks.genesis, tenures, blocks.place)
        agreed = blocks.further_cosigners()
        signers.check_agreed(agreed)
        if checkpoint is not None and root == checkpoint.root:  # else these are not the blocks that were cosigned
            signers.check_times(blocks.genesis, blocks.place[1], None if self.since is None else self.since.header.note)
        self._complete(checkpoint, root, 0 < size == before + entries, blocks)
        report = AuditReport(
            origin=None if checkpoint is None else checkpoint.origin,
            size=size,
            root=root,
            before=before,
            entries=entries,
            statements=blocks.statements,
            blocks=blocks.blocks,
            faults=self.faults.sorted(),
            uncounted=self.faults.uncounted,
            signed=signers.signed,
            missing=signers.missing,
            height_compared=blocks.height_compared,
            not_comparable_from=blocks.not_comparable_from,
            not_comparable_because=blocks.not_comparable_because,
            log_keys=tuple(each for held in (tenures or {}).values() for each in held),
            further_cosigners=agreed,
            membership=signers.changes,
            membership_undecided=signers.undecided(blocks.decided_changes()),
            remarks=tuple(signers.remarks),
            completed=frozenset(self.faults.completed),
        )
        try:
            if self.save is not None and report.holds:
                self._write_saved(self.save, report, signers.note, keys, checks)
            if checks.keeper is not None and genesis is not None:
                checks.keeper.finish(genesis, report.holds)
        except OSError as error:
            raise NotSaved(report, error) from error
        finally:
            checks.close()
        if report.faults and begun.listed.issuperset(report.faults) and not self._is_listed_still(report):
            raise StoreUnavailable(f"{self.directory} was written to while it was audited: audit it again")
        return report

    def _complete(self, checkpoint: Checkpoint | None, root: bytes | None, all_read: bool, blocks: ReplayCheck) -> None:
        """Record which checks of the log ran to their end. `all_read`: no entry was missing or unreadable."""
        faults = self.faults
        if checkpoint is not None:  # without it nobody knows how large the tree should be
            faults.complete(Check.FILES, Check.NOTHING_ELSE)
        if not all_read:
            return
        faults.complete(Check.ENTRIES, Check.UNIQUE)
        if not faults.found(Check.FILES):
            faults.complete(Check.TILES)
        if faults.found(Check.TILES):  # altered entries are passed over
            return
        faults.complete(Check.BLOCKS)
        is_executed = blocks.genesis is not None and blocks.not_comparable_from is None and not blocks.pending
        if is_executed:
            faults.complete(Check.SIGNATURES, Check.OUTCOMES, Check.STATE_ROOTS)
        if checkpoint is not None and root is not None:
            faults.complete(Check.ROOT)
        # These two compare the signatures with the last block of the tree that was signed.
        if checkpoint is not None and root == checkpoint.root and Check.QUORUM in faults.completed:
            faults.complete(Check.SIGNATURE_LINES)
            if is_executed:
                faults.complete(Check.LOG_SIGNATURE)

    # --- an archive that grows meanwhile -----------------------------------------------------------------------------

    def _begin(self) -> _Begun:
        """Read what a mirror replaces when it lets the archive grow, all of one checkpoint."""
        for _ in range(MAX_LOOKS):
            mark = self.faults.mark()
            note = read_file(self.directory, CHECKPOINT, MAX_NOTE_BYTES)
            files = FileCheck(self.directory, self.faults)
            genesis = files.peek_genesis()
            signers = SignerCheck(self.directory, self.policy, genesis, self.faults)
            size = files.size(signers.checkpoint, signers.vouched)
            told = len(self.faults.faults)
            files.check(size)
            listed = frozenset(self.faults.faults[told:])
            self.edge = read_edge(self.directory, size)
            last = Task(self.directory, size // TILE_WIDTH, size % TILE_WIDTH)
            keys = harvest_keys(last) if last.width else {}
            if read_file(self.directory, CHECKPOINT, MAX_NOTE_BYTES) == note == signers.note:
                return _Begun(genesis, signers, size, files.bundles(), keys, listed)
            self.faults.back_to(mark)
        raise StoreUnavailable(f"{self.directory} is written to all the time: audit it when it is at rest")

    def _task(self, index: int, width: int) -> Task:
        """A bundle, with its contents where they were read already."""
        paths = tile_path(0, index, width or TILE_WIDTH), tile_path(ENTRIES, index, width or TILE_WIDTH)
        if not self.edge.keys() >= set(paths):
            return Task(self.directory, index, width)
        return Task(self.directory, index, width, (self.edge[paths[0]], self.edge[paths[1]]))

    def _is_listed_still(self, report: AuditReport) -> bool:
        """Whether any of these files is missing, or one too many, in the archive as it is now."""
        now = FaultList()
        files = FileCheck(self.directory, now)
        signers = SignerCheck(self.directory, self.policy, files.peek_genesis(), FaultList())
        files.check(files.size(signers.checkpoint, signers.vouched))
        return not {fault.file for fault in report.faults}.isdisjoint(fault.file for fault in now.faults)

    # --- side by side ------------------------------------------------------------------------------------------------

    def _side_by_side(
        self, kept: KeptStates, genesis: Genesis, size: int, joined: tuple[str, ...], keys: dict[bytes, bytes]
    ) -> tuple[_Checks, int]:
        """Execute the segments whose states are kept; return what has taken their entries, and how many those are."""
        kept.open(genesis, size)
        if kept.header is not None and isinstance(self.spread, SideBySide):
            mark = self.faults.mark()
            checks = _Checks(self, size, joined, kept.header.end)
            together = Together(genesis.encode())
            segments = [
                replace(each, tasks=tuple(self._task(task.index, task.width) for task in each.tasks))
                for each in kept.segments(self.directory, size, genesis, joined, self.observe is not None)
            ]
            last = LastState(kept, kept.header, checks.state)

            def segment_done(entries: int) -> None:
                if self.progress is not None:
                    self.progress(entries, size)
                last.keep_pace(entries)

            try:
                with closing(self.spread.execute(segments, keys, self.replay)) as outcomes:
                    together.take(outcomes, checks.tree, checks.unique, segment_done, self.observe)
                if self.faults != mark:
                    raise NotTogether("a tile is not that of the entries below it", of_states=False)
                checks.resume(genesis, together, last)
                return checks, together.end
            except NotTogether as error:
                self.faults.back_to(mark)
                checks.close()
                kept.distrust(error)
            finally:
                last.close()
        if kept.writable and not enough_for_segments(size):
            kept.tell(f"no states are kept: the log has {size} entries, which one process executes as fast")
        return _Checks(self, size, joined), 0

    # --- from one audit to the next ----------------------------------------------------------------------------------

    def _continues(self, genesis: Genesis | None, checkpoint: Checkpoint | None, size: int) -> bool:
        """Whether there is an earlier audit to go on from, and this archive goes on from it: else that is a fault."""
        if self.since is None:
            return False
        header = self.since.header
        if size < header.size:
            raise Misuse(f"the archive has {size} entries, {header.size} were audited before: expected no fewer")
        try:
            if checkpoint is None or genesis is None:
                raise Untrue("not_continued", "it has no checkpoint or no genesis record to hold against it")
            check_continues(header, ArchiveTree(self.directory), size, checkpoint.root)
        except (Malformed, Untrue) as error:
            message = f"the archive does not continue the saved audit, so it is audited from the beginning: {error}"
            self.faults.add(Check.ROOT, message, entry=header.size - 1)
            return False
        return True

    def _resume(self, since: SavedAudit, genesis: Genesis, checks: _Checks) -> dict[bytes, bytes]:
        """Take up what an earlier audit has left; returns the keys. Misuse if the file was damaged or does not fit."""
        header, state = since.header, checks.state
        try:
            record = BlockRecord.decode(header.record)
            # The record's height and the tree's size, both held against the archive, say how many there were of each.
            if header.blocks != record.height or header.statements + header.blocks + 1 != header.size:
                raise Misuse("the numbers in the saved audit contradict each other: audit from the beginning")
            keys = header.known_keys()
            since.restore(checks.unique.remember, state.apply)
        except Malformed as error:
            raise Misuse(f"{error}: audit from the beginning") from error
        if not state.root == header.state_root == record.state_root:
            raise Misuse("the saved records do not come to the state root of the last block: audit from the beginning")
        checks.blocks.resume(genesis, header.size, record, header.statements, header.blocks)
        checks.tree.resume(resumed_frontier(header))
        return keys

    def _write_saved(
        self, save: Save, report: AuditReport, note: bytes | str, keys: Mapping[bytes, bytes], checks: _Checks
    ) -> None:
        blocks, state = checks.blocks, checks.state
        if isinstance(note, str) or report.root is None or blocks.record is None or blocks.genesis is None:
            return  # a log of nothing but its genesis: there is nothing to save
        header = Header(
            program=save.program,
            policy_sha256=policy_digest(self.policy),
            note=note,
            origin=report.origin or "",
            size=report.size,
            root=report.root,
            genesis=leaf_hash(blocks.genesis.encode()),
            record=blocks.record.encode(),
            upper=checks.tree.upper,
            keys=tuple(keys[kid] for kid in sorted(keys)),
            statements=blocks.statements,
            blocks=blocks.blocks,
            records=sum(1 for _ in state.records()),
            state_root=state.root,
        )
        write_saved(save.path, header, checks.unique.numbers(), state.records())

    def _harvest(self, tasks: list[Task]) -> dict[bytes, bytes]:
        keys: dict[bytes, bytes] = {}
        for task in tasks:
            keys.update(harvest_keys(task))
        return keys
