"""Audits one period of an archive, and joins consecutive periods into a full audit.

The cost of a period, after its state is loaded, does not depend on the rest of the log. The state does not say which
`cti` were used, and reading all earlier ones would cost as much as the whole history. So each period saves 24 bytes for
each statement, and `join_periods` compares them. States lie beside the archive, which stays a plain tiled log.

## Audit one period

To audit one month without executing all earlier ones, give `--from` and `--to`. The audit then starts from a saved
*state*, which has all records as they were before the period. You need not trust whoever supplied it, because both
authorities cosigned its hash. But only audits of the earlier periods show that this state follows from the earlier
entries.

The states [come with the archive](docs/reference/audit.md#all-of-it-again-on-all-cores). A state's file is named after
the number of entries before it, and `--from` also takes that number.

**The audit of one period cannot notice that a statement repeats one from another period**, or that the archive has
stray files. So save each period's result with `--save`, and combine them with `--join`. `--join` looks for both faults,
hashes all files again, executes whatever follows the saved periods, and gives the verdict of a full audit. It needs the
state at the end of each period. Where that is missing, as for an unfinished month, it executes the period again to get
it.

`--join` audits nothing if the saved periods do not fit the archive. If a period ends after the archive does, it exits
with 2: update the archive. If the first period has other entries than the archive, it exits with 1: that period belongs
to another ledger, or history was rewritten.

You can keep HTML reports in the folder of periods, because `--join` skips them.

An audit that stops with `error:` before its verdict writes no report, so any HTML page that you find is from an earlier
run.

`--join` trusts the result in a saved period's file, so protect that file against changes, like the trust file. The file
stays valid for later releases of Comity, and the joined report names the release that checked each period.
"""

import os
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from comity._ledger.algorithms import PublicKey, eddsa
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.archive.reader import VerifiedLog
from comity._ledger.audit.archive_tree import ArchiveTree
from comity._ledger.audit.attention import Attention
from comity._ledger.audit.chunks import BundleTask, KnownKeys, check_bundle
from comity._ledger.audit.files import FileCheck, PeriodFiles
from comity._ledger.audit.periods.results import PeriodHeader, SavedPeriod, consecutive, write_period
from comity._ledger.audit.periods.states import KeptStates
from comity._ledger.audit.processes import ProcessRunner
from comity._ledger.audit.replay import Replay, ReplayCheck
from comity._ledger.audit.report import AuditCheck, AuditReport
from comity._ledger.audit.review import Review, ReviewedState, Reviewer
from comity._ledger.audit.run import (
    ArchiveView,
    Audit,
    AuditNotSaved,
    BundleRunner,
    Checks,
    Observer,
    Progress,
    SaveTarget,
)
from comity._ledger.audit.scope import AssumedState, JoinedPeriod, Period
from comity._ledger.audit.state import AuditState
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.machine_errors import raise_machine_error
from comity._ledger.merkle import TILE_WIDTH, Frontier, leaf_hash, verify_consistency, verify_inclusion
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import BlockRecord, Genesis

# Returns the COSE_Keys in a participant's record.
KeysOf = Callable[[bytes], Iterable[bytes]]
# These compare the checkpoint's signatures with the state at its own size.
_CHECKS_AT_THE_END = frozenset({AuditCheck.LOG_SIGNATURE, AuditCheck.SIGNATURE_LINES, AuditCheck.GENESIS})


@dataclass(slots=True)
class Start:
    """The state with which an audit begins: by default the empty one. The audit uses it up."""

    size: int = 0
    record: BlockRecord | None = None
    state: AuditState = field(default_factory=AuditState)
    keys: dict[bytes, bytes] = field(default_factory=dict)
    reviewer: Reviewer | None = None


def load_start(
    directory: Path, kept: KeptStates, size: int, keys_of: KeysOf, reviewer: Reviewer | None = None
) -> Start:
    """Load the state after `size` entries. Raises LedgerError and OSError."""
    if not size:
        return Start(reviewer=reviewer)
    log = VerifiedLog(ArchiveFolder(directory), ArchiveTree(directory).checkpoint)
    kept.require_within(size, log.size)
    record = log.record_before(size)
    state = AuditState()
    try:
        participants = kept.load(state, size, record, reviewer)
    except BaseException:
        state.close()
        raise
    try:
        if reviewer is not None:
            reviewer.verified()
        keys = {PublicKey.from_cose_key(key).kid: key for each in participants for key in keys_of(each)}
    except Exception as error:  # the record that vouches for this state is itself verified only by the audit
        state.close()
        raise_machine_error(error)
        raise Malformed("bad_archive", f"the state after {size} entries has an invalid record") from error
    return Start(size, record, state, keys, reviewer)


def audit_period(
    directory: Path,
    policy: bytes,
    replay: Replay,
    start: Start,
    end: int | None = None,
    *,
    spread: BundleRunner | None = None,
    progress: Progress | None = None,
    observe: Observer | None = None,
    save: SaveTarget | None = None,
    asked_from: int = 0,
) -> AuditReport:
    """Audit the entries from `start` up to `end`, by default the archive's end. Raises what `audit_archive` does.

    What needs attention is reported from the entry `asked_from` on, if the state is earlier than that.
    """
    eddsa.check_libsodium()
    arguments = os.fspath(directory), policy, replay, spread or ProcessRunner(1), progress, observe, None, save, None
    return _PeriodAudit(*arguments, start=start, end=end, asked_from=asked_from).run()


def joined_size(periods: Iterable[SavedPeriod], kept: KeptStates) -> int:
    """Return where a joined audit resumes: after the last period that ends with a kept state. Raises Misuse."""
    return max({each.header.end for each in consecutive(periods)}.intersection(kept.sizes()), default=0)


def require_matching_periods(directory: Path, periods: Sequence[SavedPeriod]) -> None:
    """Raise Untrue if the periods begin with another history, and Misuse if they end after the archive.

    A period does not name its ledger, so another ledger cannot be told from a rewritten one, and is no usage error.
    """
    try:
        tree = ArchiveTree(directory)
        size = tree.checkpoint.size
        roots = {each: tree.root_at(each.header.end) for each in periods if each.header.end <= size}
        for each, root in roots.items():
            _require_prefix(tree, each.header.end, root, tree.checkpoint)
    except Malformed, Untrue:
        return  # the archive is damaged, and the audit names its faults
    differing = [each for each, root in roots.items() if root != each.header.root]
    for each in differing:
        if each.header.first == 0:
            raise Untrue(
                "other_history",
                f"{each.path} was saved from another ledger or another history, so nothing was audited. If it is of "
                "this ledger, history was rewritten: give both archives to `comity evidence compare`",
            )
    for each in periods:
        if each.header.end > size and not differing:
            raise Misuse(
                f"{each.path} ends after {each.header.end} entries, but {directory} has only {size}: "
                "update the archive, and check that the period is of this ledger"
            )


def join_periods(
    directory: Path,
    policy: bytes,
    replay: Replay,
    start: Start,
    periods: Iterable[SavedPeriod],
    *,
    spread: BundleRunner | None = None,
    progress: Progress | None = None,
    observe: Observer | None = None,
    save: SaveTarget | None = None,
) -> AuditReport:
    """Audit the whole archive, taking the entries before `start`, which is at `joined_size`, from saved periods."""
    eddsa.check_libsodium()
    ordered = consecutive(periods)
    if start.size not in (0, *(each.header.end for each in ordered)):
        raise Misuse(f"no period ends after {start.size} entries")
    arguments = os.fspath(directory), policy, replay, spread or ProcessRunner(1), progress, observe, None, save, None
    return _JoinedAudit(*arguments, start=start, periods=ordered).run()


def _require_prefix(tree: ArchiveTree, size: int, root: bytes, checkpoint: Checkpoint) -> None:
    verify_consistency(size, root, checkpoint.size, checkpoint.root, tree.consistency_proof(size, checkpoint.size))


@dataclass(slots=True)
class _AuditFromState(Audit):
    start: Start = field(default_factory=Start)

    def _resume_from_state(self, genesis: Genesis, checkpoint: Checkpoint, checks: Checks) -> None:
        """Prove that the state's block record is in the checkpoint, and continue after it."""
        size, record, tree = self.start.size, self.start.record, ArchiveTree(self.directory)
        if record is None:
            checks.start_with(self.start.state, self._blocks)
            return
        for index, entry in ((0, genesis), (size - 1, record)):
            proof = tree.inclusion_proof(index, checkpoint.size)
            verify_inclusion(index, checkpoint.size, leaf_hash(entry.encode()), proof, checkpoint.root)
        self._resume_tree(tree, checks)
        checks.start_with(self.start.state, self._blocks)
        checks.blocks.resume(genesis, size, record, size - record.height - 1, record.height)

    def _blocks(self, joined: tuple[str, ...]) -> ReplayCheck:
        return ReplayCheck(self.replay, self.faults, joined, self.start.state)

    def _resume_tree(self, tree: ArchiveTree, checks: Checks) -> None:
        # These hashes need no proof of their own: the root that the audit computes at its end is built on them.
        bundles = self.start.size // TILE_WIDTH
        checks.tree.resume(Frontier(bundles, Frontier.from_tiles(bundles * TILE_WIDTH, tree._tile).hashes))


@dataclass(slots=True)
class _PeriodAudit(_AuditFromState):
    end: int | None = None
    asked_from: int = 0
    earlier: Attention = field(default_factory=Attention)  # of the entries before `asked_from`

    def _blocks(self, joined: tuple[str, ...]) -> ReplayCheck:
        def block_done(size: int) -> None:
            if size == self.asked_from:
                state.has_begun, self.earlier, blocks.attention = True, blocks.attention, Attention()

        state = ReviewedState(self.start.state, self.start.reviewer, self.asked_from <= self.start.size)
        blocks = ReplayCheck(self.replay, self.faults, joined, state, block_done)
        return blocks

    def _review(self, state: AuditState) -> Review | None:
        return None if self.start.reviewer is None else self.start.reviewer.of_period(state)

    def run(self) -> AuditReport:
        view = self._begin()
        checks = Checks(self, view.size, tuple(member.name for member in view.signers.joined))
        try:
            return self._run(view, checks)
        finally:
            checks.close()
            self.start.state.close()

    def _files(self) -> FileCheck:
        return PeriodFiles(self.directory, self.faults, self.start.size, self.end)

    def _run(self, view: ArchiveView, checks: Checks) -> AuditReport:
        checkpoint, first = view.signers.checkpoint, self.start.size
        end = view.size if self.end is None else self.end
        if checkpoint is not None and not first < end <= view.size:
            raise Misuse(f"the period has no entries in this archive of {view.size}: it is from {first} to {end}")
        # Bundles are hashed whole, so the tree is recomputed up to the end of the last one.
        hashed = min(view.size, -(-end // TILE_WIDTH) * TILE_WIDTH)
        try:
            if checkpoint is None or view.genesis is None:
                raise Untrue("not_continued", "the archive has no checkpoint or no genesis record")
            self._resume_from_state(view.genesis, checkpoint, checks)
            tree = ArchiveTree(self.directory)
            roots = {size: checkpoint.root if size == view.size else tree.root_at(size) for size in (end, hashed)}
            for size in roots:
                _require_prefix(tree, size, roots[size], checkpoint)
        except (Malformed, Misuse, Untrue) as error:
            self.faults.add(AuditCheck.ROOT, f"the period cannot be tied to the checkpoint: {error}", entry=first)
            return self._report(view, checks, None, 0, 0, Period(first, end, None))
        tasks = self._tasks(view, first)
        keys = self.start.keys | dict(view.keys) | self._collect_keys(tasks)
        before = checks.blocks.statements, checks.blocks.blocks
        entries = self._check_entries(checks, tasks, keys, first, end)
        is_tied = checks.tree.finish(roots[hashed], size=hashed) == roots[hashed]
        root = checkpoint.root if is_tied else None
        checks.blocks.finish()
        checks.unique.finish()
        if end == view.size:
            self._check_signers(view, checks, root)
        self._complete(checkpoint, root, entries == end - first, checks.blocks)
        left = frozenset({AuditCheck.NOTHING_ELSE}) | (_CHECKS_AT_THE_END if end < view.size else frozenset())
        self.faults.completed -= left
        record = self.start.record
        period = Period(
            first,
            end,
            None if record is None else AssumedState(record.height, record.time_ms, record.state_root),
            statements=checks.blocks.statements - before[0],
            blocks=checks.blocks.blocks - before[1],
            last_time_ms=checks.blocks.place[1],
            left_checks=tuple(sorted(map(int, left))),
        )
        report = self._report(view, checks, root, 0, entries, period)
        if self.save is not None and report.holds:
            self.earlier.extend(checks.blocks.attention)
            attention = self.earlier.encode()
            header = PeriodHeader(self.save.program, first, end, roots[end], period.statements, attention)
            try:
                write_period(self.save.path, header, checks.unique.numbers())
            except OSError as error:
                raise AuditNotSaved(report, error) from error
        return self._unless_modified(view, report)


@dataclass(slots=True)
class _JoinedAudit(_AuditFromState):
    periods: Sequence[SavedPeriod] = ()

    def _resume_tree(self, tree: ArchiveTree, checks: Checks) -> None:
        """Hash the periods' bundles again: a period vouches for its entries, and not for this copy of them."""
        bundles, no_keys = self.start.size // TILE_WIDTH, KnownKeys({})
        for index in range(bundles):
            chunk = check_bundle(BundleTask(self.directory, index, TILE_WIDTH), no_keys, 0, 0)
            for fault in chunk.faults:
                self.faults.append(fault)
            checks.tree.add(chunk)
            if self.progress is not None:
                self.progress(chunk.first + TILE_WIDTH, tree.checkpoint.size)

    def _start(self, view: ArchiveView, checks: Checks) -> tuple[int, dict[bytes, bytes]]:
        checkpoint = view.signers.checkpoint
        try:
            if checkpoint is None or view.genesis is None:
                raise Untrue("not_continued", "it has no checkpoint or no genesis record to compare")
            tree = ArchiveTree(self.directory)
            for each in self.periods:
                _require_prefix(tree, each.header.end, each.header.root, checkpoint)
            self._resume_from_state(view.genesis, checkpoint, checks)
        except (Malformed, Misuse, Untrue) as error:
            self.start.state.close()
            message = f"the archive does not continue the saved periods, so it is audited from the beginning: {error}"
            self.faults.add(AuditCheck.ROOT, message)
            return 0, {}
        earlier = [each for each in self.periods if each.header.end <= self.start.size]
        for each in earlier:
            try:
                for numbers in each.numbers():
                    checks.unique.remember(*numbers)
                checks.blocks.attention.extend(Attention.decode(each.header.attention))
            except Malformed as error:
                raise Misuse(f"{error}: audit that period again") from error
            except OSError as error:
                raise StoreUnavailable(f"{each.path}: {error.strerror or error}") from error
        self.joined = tuple(JoinedPeriod(each.header.first, each.header.end, each.header.program) for each in earlier)
        return self.start.size, self.start.keys
