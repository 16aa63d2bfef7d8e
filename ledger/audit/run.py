"""Audits a whole archive, offline. The auditor trusts only a policy file received over a safe channel.

Guarantees: all faults are reported, not only the first. Each fault names its entry or file and the numbered check of
`ledger.audit.report`. A changed byte anywhere in the archive is a fault. The audit always terminates, whatever the
archive contains. Its memory does not grow with the log or the state, because large data is in temporary SQLite files.
So it needs no LevelDB.

It uses no network, clock or server, and the caller supplies the contracts as a `Replay`.

Batch signature verification is not used, because it accepts signatures that single checks refuse.

### Special cases

- Check 2 also verifies that the archive's trust file is valid, and belongs to this ledger.
- Check 3 fails for a log key's signature outside its [period](docs/reference/keys.md#a-new-log-key-a-new-ca), even if
  your policy names the key.
- Check 4 also compares the last checkpoint of each retired period. After validators change, use an updated trust file.
- Check 5 fails if a validator's cosignature is dated more than 5 s before the last block that it covers. Other odd
  times may be innocent, and are only listed under `remarks`: a cosignature that is over a day late, one dated before
  the previously audited checkpoint, and an early one by an outside witness or an ML-DSA key.
- Check 11 verifies a statement's signature with a key from anywhere in the log. Check 14 then verifies that the key
  belonged to the issuer at that time.
- After the first untrustworthy entry or wrong state root, later state roots are not compared (`not_comparable_from`).
  The other checks go on.
- When an archive grows, its last file of hashes (a *partial tile*) is replaced by a longer one, and the old file may
  remain. That is harmless if the new file begins with the same bytes, so check 16 then only mentions it.
- A cosigned archive that needs a later release gives exit status 3, unless another check fails.
- A membership change without a proposal is valid, and is listed as `membership_undecided`.

An audit cannot tell whether a newer checkpoint exists, or which statements never reached the ledger.

You can update the archive during an audit. An audit's memory use is constant, because it writes old records, and 24
bytes for each statement, to `TMPDIR`.
"""

import os
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Protocol, runtime_checkable

from comity._ledger.algorithms import eddsa
from comity._ledger.archive.export import CHECKPOINT
from comity._ledger.archive.files import read_file
from comity._ledger.audit.archive_tree import ArchiveTree
from comity._ledger.audit.attention import Attention
from comity._ledger.audit.chunks import BundleTask, CheckedBundle, collect_keys
from comity._ledger.audit.files import FileCheck
from comity._ledger.audit.merge import SegmentMerger, SegmentMismatch
from comity._ledger.audit.partial_state import RecordingState
from comity._ledger.audit.processes import ProcessRunner
from comity._ledger.audit.replay import BlockReplay, DuplicateCheck, Replay, ReplayCheck, StateReader
from comity._ledger.audit.report import AuditCheck, AuditReport, Fault, FaultCode, FaultList
from comity._ledger.audit.review import Review
from comity._ledger.audit.saved_audit import (
    SavedAudit,
    SavedAuditHeader,
    check_continues,
    resumed_frontier,
    write_saved,
)
from comity._ledger.audit.saved_states import FinalStateLoader, SavedStates, SegmentStateWriter, enough_for_segments
from comity._ledger.audit.scope import JoinedPeriod, Period
from comity._ledger.audit.segments import Segment, SegmentOutcome, truncate
from comity._ledger.audit.signers import SignerCheck
from comity._ledger.audit.state import AuditState
from comity._ledger.audit.tree import TreeCheck
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.merkle import TILE_WIDTH, leaf_hash
from comity._ledger.paths import is_dir
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.agreed_cosigners import AgreedCosigners
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import BlockRecord, Genesis
from comity._ledger.tlog.key_periods import KeyPeriods
from comity._ledger.tlog.note import MAX_NOTE_BYTES
from comity._ledger.tlog.policy import policy_digest
from comity._ledger.tlog.tiles import tile_width

__all__ = [
    "AuditCheck",
    "AuditNotSaved",
    "AuditReport",
    "BlockReplay",
    "Fault",
    "Progress",
    "Replay",
    "StateReader",
    "audit_archive",
]

MAX_JOBS = 64
# How often an audit retries if the checkpoint changes while it lists the archive's files.
MAX_LISTING_ATTEMPTS = 10

# Called with the number of entries audited and of all entries.
Progress = Callable[[int, int], None]
# Called with each chunk, and the number of its leading entries that were already seen.
Observer = Callable[[CheckedBundle, int], None]
# Yields the chunk of every task, in order. The keys are all those that the archive enrols, by thumbprint.
BundleRunner = Callable[[Sequence[BundleTask], dict[bytes, bytes]], Iterator[CheckedBundle]]


@runtime_checkable
class SegmentRunner(Protocol):
    """A `BundleRunner` that can also execute segments of the log in parallel."""

    def execute(
        self, segments: Sequence[Segment], keys: dict[bytes, bytes], replay: Replay
    ) -> Generator[SegmentOutcome]:
        """Yield the result of every segment, in order."""


class AuditNotSaved(OSError):
    """The audit finished, but its progress could not be saved for the next audit. `report` is complete."""

    def __init__(self, report: AuditReport, why: OSError) -> None:
        super().__init__(why.errno, why.strerror or str(why))
        self.report = report


@dataclass(frozen=True, slots=True)
class SaveTarget:
    """Where to save an audit's state for the next audit, and the version of the program that saves it."""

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
    save: SaveTarget | None = None,
    spread: BundleRunner | None = None,
    observe: Observer | None = None,
    kept: SavedStates | None = None,
) -> AuditReport:
    """Verify every file of an archive, execute its log again, and report all faults. Works offline.

    Args:
        directory: The archive's folder. It is only read.
        policy: The bytes of the auditor's trust file or policy file, from a trusted source.
        replay: The contracts with which blocks are executed.
        jobs: The number of processes that parse, hash and verify signatures, 1 to 64.
        progress: Called with the number of entries audited so far and the total.
        since: A saved audit to resume. The caller must first check it with `check_goes_with`.
        save: Where to save this audit for a later `since`. Written only if the audit passes.
        spread: Runs the parallel work in place of the `jobs` local processes, such as on a Dask cluster.
        observe: Called with every chunk of parsed entries, in order.
        kept: A folder of saved states, with which segments of the log are also executed in parallel. The report is
            the same. If it is writable, missing or invalid states are written. Cannot be combined with `since`.

    Returns:
        The report. An invalid archive or policy gives faults in the report, not an exception.

    Raises:
        Misuse: The directory does not exist, `jobs` is out of range, both `since` and `kept` are given, or the saved
            audit is damaged or covers more entries than the archive has.
        AuditNotSaved: `save` could not be written. The exception has the complete `report`.
        StoreUnavailable: The archive is not readable, keeps changing, or there is no room for temporary files.
        IncompatibleLibsodium: The installed libsodium fails its self-test.
    """
    eddsa.check_libsodium()
    if not 1 <= jobs <= MAX_JOBS:
        raise Misuse(f"number of jobs is out of range: expected 1 to {MAX_JOBS}, got {jobs}")
    if not is_dir(directory):
        raise Misuse(f"there is no directory {directory}")
    if since is not None and kept is not None:
        raise Misuse(
            "an audit either continues an earlier one, or executes everything again from saved states, not both"
        )
    observer = None if observe is None else _DeduplicatingObserver(observe)
    executor = spread or ProcessRunner(jobs)
    return Audit(os.fspath(directory), policy, replay, executor, progress, observer, since, save, kept).run()


@dataclass(frozen=True, slots=True)
class ArchiveView:
    """A consistent view of the archive at the start of an audit.

    `keys` are those in the partial bundle. `listed` are the faults found from the file names alone.
    """

    genesis: Genesis | None
    signers: SignerCheck
    size: int
    bundles: Sequence[int]
    keys: Mapping[bytes, bytes]
    listed: frozenset[Fault]


class _DeduplicatingObserver:
    """Wraps an observer so that it sees each entry once, even if the log is read twice."""

    def __init__(self, observe: Observer) -> None:
        self._observe = observe
        self._end = 0

    def __call__(self, chunk: CheckedBundle, skip: int) -> None:
        skip = max(skip, self._end - chunk.first)
        if skip < chunk.width:
            self._observe(chunk, skip)
            self._end = chunk.first + chunk.width


class Checks:
    """The checks that consume entries in order. Rebuilt if a parallel attempt has to be discarded."""

    def __init__(self, audit: Audit, size: int, joined: tuple[str, ...], covered: int = 0) -> None:
        """`covered` is the number of entries in segments whose states are already saved."""
        self._joined = joined
        self.state = AuditState()
        self.keeper = None
        if audit.kept is not None and audit.kept.writable and enough_for_segments(size - covered):
            self.state = state = RecordingState()
            self.keeper = SegmentStateWriter(audit.kept, state, covered, size)
        block_done = None if self.keeper is None else self.keeper.block_done
        self.tree = TreeCheck(audit.directory, size, audit.faults)
        self.blocks = ReplayCheck(audit.replay, audit.faults, joined, self.state, block_done)
        self.unique = DuplicateCheck(audit.directory, size, audit.faults)

    def start_with(self, state: AuditState, blocks: Callable[[tuple[str, ...]], ReplayCheck]) -> None:
        """Execute on a state that is already loaded. `blocks` gets the names of the validators that joined."""
        self.state, self.blocks = state, blocks(self._joined)

    def resume(self, genesis: Genesis, together: SegmentMerger, last: FinalStateLoader) -> None:
        """Resume after the segments that ran in parallel, from the full state saved at their end."""
        record = BlockRecord.decode(together.record)
        last.finish(record.state_root)
        self.blocks.resume(genesis, together.end, record, together.statements, together.blocks)
        self.blocks.attention.extend(together.attention)

    def close(self) -> None:
        self.unique.close()
        self.state.close()


@dataclass(slots=True)
class Audit:
    directory: str
    policy: bytes
    replay: Replay
    spread: BundleRunner
    progress: Progress | None
    observe: Observer | None
    since: SavedAudit | None
    save: SaveTarget | None
    kept: SavedStates | None
    faults: FaultList = field(default_factory=FaultList)
    joined: tuple[JoinedPeriod, ...] = ()
    # What the state says at the checkpoint, once it has been executed that far.
    log_keys: KeyPeriods | None = None
    agreed: AgreedCosigners | None = None
    undecided: tuple[int, ...] = ()

    def run(self) -> AuditReport:
        view = self._begin()
        genesis, signers, size = view.genesis, view.signers, view.size
        checkpoint = signers.checkpoint
        if not size:
            self.faults.add(AuditCheck.GENESIS, "the log has no entry: expected at least the genesis record")
        joined = tuple(member.name for member in signers.joined)
        checks = Checks(self, size, joined)
        before, keys = self._start(view, checks)
        keys = {**view.keys, **keys, **self._collect_keys(self._tasks(view, before))}
        begin = before
        if self.kept is not None and genesis is not None:
            checks.close()
            checks, begin = self._run_segments(self.kept, genesis, size, joined, keys)
        entries = begin - before + self._check_entries(checks, self._tasks(view, begin), keys, begin, size)
        root = checks.tree.finish(None if checkpoint is None else checkpoint.root)
        checks.blocks.finish()
        checks.unique.finish()
        self._check_signers(view, checks, root)
        self._complete(checkpoint, root, 0 < size == before + entries, checks.blocks)
        report = self._report(view, checks, root, before, entries)
        try:
            if self.save is not None and report.holds:
                self._write_saved(self.save, report, signers.note, keys, checks)
            if checks.keeper is not None and genesis is not None:
                checks.keeper.finish(genesis, report.holds)
        except OSError as error:
            raise AuditNotSaved(report, error) from error
        finally:
            checks.close()
        return self._unless_modified(view, report)

    def _check_entries(
        self, checks: Checks, tasks: Sequence[BundleTask], keys: dict[bytes, bytes], first: int, end: int
    ) -> int:
        """Hash these bundles, and check their entries from `first` to `end`. Return how many of those were readable."""
        entries = 0
        lacks_bundles = self.faults._lacks_entries()
        for whole in self.spread(tasks, keys):
            for fault in whole.faults:
                if lacks_bundles and fault.code == FaultCode.KEY_UNKNOWN:
                    continue  # the key may be enrolled in a missing bundle
                if fault.entry is None or fault.check is AuditCheck.FILES or first <= fault.entry < end:
                    self.faults.append(fault)
            altered = checks.tree.add(whole)
            chunk = replace(truncate(whole, end - whole.first), unreadable=whole.unreadable)
            skip = max(0, first - chunk.first)
            checks.blocks.add(chunk, altered, skip)
            checks.unique.add(chunk, skip)
            if self.observe is not None:
                self.observe(chunk, skip)
            entries += chunk.width - skip - sum(first <= index < end for index in chunk.unreadable)
            if self.progress is not None:
                self.progress(chunk.first + chunk.width, end)
        return entries

    def _check_signers(self, view: ArchiveView, checks: Checks, root: bytes | None) -> None:
        """Compare the checkpoint's signatures with the state at its size."""
        signers, blocks, checkpoint = view.signers, checks.blocks, view.signers.checkpoint
        self.log_keys = blocks.log_keys()
        signers.finish(blocks.genesis, self.log_keys, blocks.place)
        self.agreed = blocks.further_cosigners()
        signers.check_agreed(self.agreed)
        if checkpoint is not None and root == checkpoint.root:  # otherwise these are not the cosigned blocks
            signers.check_times(blocks.genesis, blocks.place[1], None if self.since is None else self.since.header.note)
        self.undecided = signers.undecided(blocks.decided_changes())

    def _report(
        self,
        view: ArchiveView,
        checks: Checks,
        root: bytes | None,
        before: int,
        entries: int,
        period: Period | None = None,
    ) -> AuditReport:
        signers, blocks = view.signers, checks.blocks
        if blocks.attention.lacks_manual_masses:
            signers.remarks.append(
                "periods that were saved before release 0.14.0 list no masses that officers typed, omitted or "
                "dismissed: audit them again to see those"
            )
        if blocks.attention.lacks_yards:
            signers.remarks.append(
                "periods that were saved before release 0.13.0 list no statements of yards and no lifted refusals: "
                "audit them again to see those"
            )
        if blocks.attention.lacks_appointments:
            signers.remarks.append(
                "periods that were saved before release 0.8.0 list no unwitnessed trucks, appointments or "
                "attestations: audit them again to see those"
            )
        if blocks.attention.lacks_corrections:
            signers.remarks.append(
                "periods that release 0.5.0 saved list no corrections: audit them again to see those"
            )
        report = AuditReport(
            origin=None if signers.checkpoint is None else signers.checkpoint.origin,
            size=view.size,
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
            log_keys=tuple(each for held in (self.log_keys or {}).values() for each in held),
            further_cosigners=self.agreed,
            membership=signers.changes,
            membership_undecided=self.undecided,
            remarks=tuple(signers.remarks),
            completed=frozenset(self.faults.completed),
            period=period,
            joined=self.joined,
            last_time_ms=blocks.place[1],
        )
        if not report.holds:
            return report
        return replace(report, attention=blocks.attention, movements=self._review(checks.state))

    def _review(self, state: AuditState) -> Review | None:
        """Judge all movements. The audit of a period judges only its own."""
        header = None if self.since is None else self.since.header
        saved = header.review if header is not None and header.state_root == state.root else b""
        try:
            return self.replay.review_all(state, saved)
        except Malformed as error:
            raise Misuse(f"{error}: audit from the beginning") from error

    def _unless_modified(self, view: ArchiveView, report: AuditReport) -> AuditReport:
        if report.faults and view.listed.issuperset(report.faults) and not self._listing_still_faulty(report):
            raise StoreUnavailable(f"{self.directory} was modified during the audit: audit it again")
        return report

    def _complete(self, checkpoint: Checkpoint | None, root: bytes | None, all_read: bool, blocks: ReplayCheck) -> None:
        """Record which checks of the log ran to their end. `all_read`: no entry was missing or unreadable."""
        faults = self.faults
        if checkpoint is not None:  # without it the size of the tree is unknown
            faults.complete(AuditCheck.FILES, AuditCheck.NOTHING_ELSE)
        if not all_read:
            return
        faults.complete(AuditCheck.ENTRIES, AuditCheck.UNIQUE)
        if not faults.found(AuditCheck.FILES):
            faults.complete(AuditCheck.TILES)
        if faults.found(AuditCheck.TILES):  # altered entries were skipped
            return
        faults.complete(AuditCheck.BLOCKS)
        is_executed = blocks.genesis is not None and blocks.not_comparable_from is None and not blocks.pending
        if is_executed:
            faults.complete(AuditCheck.SIGNATURES, AuditCheck.OUTCOMES, AuditCheck.STATE_ROOTS)
        if checkpoint is not None and root is not None:
            faults.complete(AuditCheck.ROOT)
        # These two compare the signatures with the last block of the tree that was signed.
        if checkpoint is not None and root == checkpoint.root and AuditCheck.QUORUM in faults.completed:
            faults.complete(AuditCheck.SIGNATURE_LINES)
            if is_executed:
                faults.complete(AuditCheck.LOG_SIGNATURE)

    # --- an archive that grows during the audit ---

    def _begin(self) -> ArchiveView:
        """List the archive's files, and retry until the list belongs to one checkpoint, because a mirror may write."""
        for _ in range(MAX_LISTING_ATTEMPTS):
            mark = self.faults.mark()
            note = read_file(self.directory, CHECKPOINT, MAX_NOTE_BYTES)
            files = self._files()
            genesis = files.peek_genesis()
            signers = SignerCheck(self.directory, self.policy, genesis, self.faults)
            size = files.size(signers.checkpoint, signers.attested)
            earlier_faults = len(self.faults.faults)
            files.check(size)
            signers.remarks += files._remarks()
            listed = frozenset(self.faults.faults[earlier_faults:])
            last = BundleTask(self.directory, size // TILE_WIDTH, size % TILE_WIDTH)
            keys = collect_keys(last) if last.width else {}
            if read_file(self.directory, CHECKPOINT, MAX_NOTE_BYTES) == note == signers.note:
                return ArchiveView(genesis, signers, size, files.bundles(), keys, listed)
            self.faults.back_to(mark)
        raise StoreUnavailable(f"{self.directory} keeps changing: audit it while nothing writes to it")

    def _files(self) -> FileCheck:
        return FileCheck(self.directory, self.faults)

    def _tasks(self, view: ArchiveView, first: int) -> list[BundleTask]:
        """Return the tasks for the bundles from an entry on."""
        widths = ((index, tile_width(0, index, view.size)) for index in view.bundles if index >= first // TILE_WIDTH)
        return [BundleTask(self.directory, index, width) for index, width in widths if width]

    def _listing_still_faulty(self, report: AuditReport) -> bool:
        """Return whether any of the reported files is still missing or unexpected in the archive."""
        now = FaultList()
        files = FileCheck(self.directory, now)
        signers = SignerCheck(self.directory, self.policy, files.peek_genesis(), FaultList())
        files.check(files.size(signers.checkpoint, signers.attested))
        return not {fault.file for fault in report.faults}.isdisjoint(fault.file for fault in now.faults)

    # --- parallel execution ---

    def _run_segments(
        self, kept: SavedStates, genesis: Genesis, size: int, joined: tuple[str, ...], keys: dict[bytes, bytes]
    ) -> tuple[Checks, int]:
        """Execute the segments with saved states in parallel. Return the checks, and the number of entries covered."""
        kept.open(genesis, size)
        if kept.header is not None and isinstance(self.spread, SegmentRunner):
            mark = self.faults.mark()
            checks = Checks(self, size, joined, kept.header.end)
            together = SegmentMerger(genesis.encode())
            segments = list(kept.segments(self.directory, size, genesis, joined, self.observe is not None))
            last = FinalStateLoader(kept, kept.header, checks.state)

            def segment_done(entries: int) -> None:
                if self.progress is not None:
                    self.progress(entries, size)
                last.keep_pace(entries)

            try:
                with closing(self.spread.execute(segments, keys, self.replay)) as outcomes:
                    together.take(outcomes, checks.tree, checks.unique, segment_done, self.observe)
                if self.faults != mark:
                    raise SegmentMismatch("a tile does not match the entries below it", of_states=False)
                checks.resume(genesis, together, last)
                return checks, together.end
            except SegmentMismatch as error:
                self.faults.back_to(mark)
                checks.close()
                kept.distrust(error)
            finally:
                last.close()
        if kept.writable and not enough_for_segments(size):
            kept.tell(f"no states are saved: the log has only {size} entries, which one process executes as fast")
        return Checks(self, size, joined), 0

    # --- from one audit to the next ----------------------------------------------------------------------------------

    def _start(self, view: ArchiveView, checks: Checks) -> tuple[int, dict[bytes, bytes]]:
        """Resume after earlier audits, if any. Return the number of entries that they cover, and the keys in those."""
        if self._continues(view.genesis, view.signers.checkpoint, view.size) and self.since and view.genesis:
            return self.since.header.size, self._resume(self.since, view.genesis, checks)
        return 0, {}

    def _continues(self, genesis: Genesis | None, checkpoint: Checkpoint | None, size: int) -> bool:
        """Return whether a saved audit can be resumed. Report a fault if the archive does not extend it."""
        if self.since is None:
            return False
        header = self.since.header
        if size < header.size:
            raise Misuse(f"the archive has {size} entries, {header.size} were audited before: expected no fewer")
        try:
            if checkpoint is None or genesis is None:
                raise Untrue("not_continued", "it has no checkpoint or no genesis record to compare")
            check_continues(header, ArchiveTree(self.directory), size, checkpoint.root)
        except (Malformed, Untrue) as error:
            message = f"the archive does not continue the saved audit, so it is audited from the beginning: {error}"
            self.faults.add(AuditCheck.ROOT, message, entry=header.size - 1)
            return False
        return True

    def _resume(self, since: SavedAudit, genesis: Genesis, checks: Checks) -> dict[bytes, bytes]:
        """Restore a saved audit and return its keys. Raises Misuse if the file is damaged or inconsistent."""
        header, state = since.header, checks.state
        try:
            record = BlockRecord.decode(header.record)
            # The record's height and the tree's size were both checked against the archive, and determine the counts.
            if header.blocks != record.height or header.statements + header.blocks + 1 != header.size:
                raise Misuse("the numbers in the saved audit contradict each other: audit from the beginning")
            keys = header.known_keys()
            if header.attention:
                checks.blocks.attention = Attention.decode(header.attention)
            since.restore(checks.unique.remember, state.apply)
        except Malformed as error:
            raise Misuse(f"{error}: audit from the beginning") from error
        if not state.root == header.state_root == record.state_root:
            raise Misuse("the saved records do not hash to the state root of the last block: audit from the beginning")
        checks.blocks.resume(genesis, header.size, record, header.statements, header.blocks)
        checks.tree.resume(resumed_frontier(header))
        return keys

    def _write_saved(
        self, save: SaveTarget, report: AuditReport, note: bytes | str, keys: Mapping[bytes, bytes], checks: Checks
    ) -> None:
        blocks, state = checks.blocks, checks.state
        if isinstance(note, str) or report.root is None or blocks.record is None or blocks.genesis is None:
            return  # the log has only its genesis record
        header = SavedAuditHeader(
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
            attention=blocks.attention.encode(),
            review=b"" if report.movements is None else self.replay.encode_review(report.movements),
        )
        write_saved(save.path, header, checks.unique.numbers(), state.records())

    def _collect_keys(self, tasks: list[BundleTask]) -> dict[bytes, bytes]:
        keys: dict[bytes, bytes] = {}
        for task in tasks:
            keys.update(collect_keys(task))
        return keys
