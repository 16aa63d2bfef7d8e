"""Audits an archive, or one period of it, and writes the report's files. The checks are in `ledger.audit`."""

import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from hashlib import sha256
from importlib.metadata import version
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from comity._api.runtime.failures import UnavailableError, UsageError
from comity._api.runtime.input_files import read_genesis, read_policy, read_small_file
from comity._api.runtime.progress import Feedback
from comity._contracts.audit import replay
from comity._ledger.archive.entries import read_checkpoint, read_entries
from comity._ledger.archive.export import CHECKPOINT, MEMBERSHIP, is_archive
from comity._ledger.audit.dask import ClusterUnavailable, on_cluster, source_digest
from comity._ledger.audit.processes import ProcessRunner
from comity._ledger.audit.run import AuditNotSaved, AuditReport, BundleRunner, SaveTarget, audit_archive
from comity._ledger.audit.saved_audit import SavedAudit
from comity._ledger.audit.saved_states import SavedStates, enough_for_segments
from comity._ledger.errors import LedgerError, Malformed, Misuse
from comity._ledger.paths import exists, is_dir
from comity._ledger.safe_text import escape_controls
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.policy import parse_policy, policy_digest
from comity._ledger.tlog.policy_succession import policy_for_checkpoint, succeeding_policies
from comity._ledger.tlog.signed_changes import split_chain
from comity._nodes.archives.audit_files import write_annex, write_audited_tables, write_evidence, write_file
from comity._nodes.archives.coverage import Coverage, Span
from comity._nodes.archives.later_release import LaterFormatError, later_release_needed
from comity._nodes.archives.periods import prepare_join, prepare_period
from comity._nodes.archives.reading import require_folder, states_of
from comity._nodes.archives.report.collector import ReportCollector

if TYPE_CHECKING:
    from comity._api.documents.inbound.value_gaps import ValueComparison


class AuditScope(NamedTuple):
    """The options that say which entries are audited, and from which state."""

    first: Span | int | None
    last: Span | int | None
    join: Sequence[Path]
    since: Path | None
    states: Path | None

    @property
    def is_period(self) -> bool:
        return self.first is not None or self.last is not None


class AuditOutputs(NamedTuple):
    """The options that say which files are written, and how."""

    save: Path | None
    html: Path | None
    values: Path | None
    tables: Path | None
    evidence: Path | None
    language: str
    target_t: int | None
    baseline: tuple[int, str] | None
    envelope_keys: Sequence[Path]
    attachments: Sequence[Path]


class _Inputs(NamedTuple):
    directory: Path
    policy_path: Path
    policy: bytes
    program: str
    since: SavedAudit | None
    feedback: Feedback


@dataclass(slots=True)
class AuditResult:
    report: AuditReport
    coverage: Coverage | None = None  # None if the archive is invalid
    save_failed: bool = False
    evidence: list[str] = field(default_factory=list)  # a line for each bundle
    unwritten: list[str] = field(default_factory=list)  # an error for each file


def run_audit(
    directory: Path,
    policy_path: Path,
    genesis_path: Path | None,
    scope: AuditScope,
    outputs: AuditOutputs,
    feedback: Feedback,
    *,
    jobs: int,
    dask: str | None,
) -> AuditResult:
    """Audit an archive and write the outputs. An invalid archive is a result; other failures raise ProcedureError."""
    # Whatever is wrong with the options fails now, and not after hours of auditing.
    if outputs.html is None and (outputs.target_t or outputs.baseline):
        raise UsageError("--target and --baseline are for the page: add --html")
    inputs = _read_inputs(directory, policy_path, genesis_path, scope, outputs, feedback)
    passed_on = (outputs.html, outputs.tables, directory, policy_path, outputs.save, scope.since, *scope.join)
    values = _prepare_values(outputs.values, outputs.envelope_keys, outputs.attachments, passed_on)
    collector = ReportCollector(values) if outputs.html or outputs.values else None
    result = _run(inputs, scope, collector, outputs.save, jobs, dask)
    _write_outputs(inputs, outputs, result, collector, values)
    return result


def _check_options(scope: AuditScope, outputs: AuditOutputs) -> None:
    if scope.since is not None and scope.states is not None:
        raise UsageError("--since resumes an earlier audit and --states re-executes everything: give only one")
    if scope.is_period + bool(scope.join) + (scope.since is not None) > 1:
        raise UsageError("give only one of --from or --to, --join and --since")
    for path in (outputs.save, outputs.html, outputs.values):
        if path is not None and not is_dir(path.parent):
            raise UnavailableError(f"{path}: there is no folder {path.parent}")


def _read_inputs(
    directory: Path,
    policy_path: Path,
    genesis_path: Path | None,
    scope: AuditScope,
    outputs: AuditOutputs,
    feedback: Feedback,
) -> _Inputs:
    policy = read_policy(policy_path)
    require_folder(directory)
    if not is_archive(directory):
        raise UnavailableError(f"{directory}: is not an archive: expected `checkpoint`, `policy` and `tile` in it")
    program = program_id()
    policy, *earlier = _policies(policy, directory, genesis_path, feedback)
    since = None if scope.since is None else _load_saved_audit(scope.since, program, [policy, *earlier])
    _check_options(scope, outputs)
    if policy_path.resolve().is_relative_to(directory.resolve()):
        feedback.tell(f"warning: {policy_path} came with the archive: get a trust file from your authority")
    # The page and the tables are made from the old entries too, so the verdict must cover those.
    uses_old_entries = outputs.html or outputs.tables or outputs.values
    if since is not None and uses_old_entries and not _has_its_entries(directory, policy):
        feedback.tell(f"{directory}: its entries do not match its checkpoint, so all of them are audited")
        since = None
    return _Inputs(directory, policy_path, policy, program, since, feedback)


def _choose_audit(
    inputs: _Inputs, scope: AuditScope, collector: ReportCollector | None, jobs: int
) -> tuple[Callable[..., AuditReport], Coverage | None, SavedStates | None]:
    """Return the function that audits this scope, what a period covers, and the saved states of a full audit."""
    if scope.is_period:
        run, coverage = prepare_period(
            inputs.directory, scope.states, scope.first, scope.last, collector, inputs.feedback
        )
        if collector is not None and coverage.from_ms is not None:
            # For a number of entries, this is the time of the last block before the period.
            collector.figures.from_ms = coverage.from_ms + isinstance(scope.first, int)
        return run, coverage, None
    if scope.join:
        return prepare_join(inputs.directory, scope.states, scope.join, inputs.feedback), None, None
    kept = _open_state_folder(scope.states, inputs.directory, inputs.feedback) if inputs.since is None else None
    return partial(audit_archive, jobs=jobs, since=inputs.since, kept=kept), None, kept


def _run(
    inputs: _Inputs,
    scope: AuditScope,
    collector: ReportCollector | None,
    save_path: Path | None,
    jobs: int,
    dask: str | None,
) -> AuditResult:
    feedback = inputs.feedback
    run, coverage, kept = _choose_audit(inputs, scope, collector, jobs)
    try:
        with _dask_cluster(dask) as spread, feedback.progress("entries") as progress:
            report = run(
                inputs.directory,
                inputs.policy,
                replay.ContractReplay() if collector is None else replay.ObservedReplay(collector),
                progress=progress,
                save=None if save_path is None else SaveTarget(save_path, inputs.program),
                spread=spread or ProcessRunner(jobs),
                observe=None if collector is None else collector.statistics.observe,
            )
        result = AuditResult(report)
    except Misuse as error:
        raise UsageError(str(error)) from error
    except StoreUnavailable as error:
        raise UnavailableError(str(error)) from error
    except AuditNotSaved as error:
        result = AuditResult(error.report, save_failed=True, unwritten=[f"{save_path}: {error.strerror}"])
    if kept is not None and (failure := kept.unwritten) is not None:
        result.unwritten.append(f"{failure.filename or scope.states}: {failure.strerror}: no states were saved")
    if kept is not None and kept.written:
        # Printed on standard error, so that the report is the same with and without --states.
        feedback.tell(f"{scope.states}: saved the states for the next audit")
    if kept is not None and scope.states is None and result.report.holds:
        _suggest_states(kept, result.report.size - kept.end, feedback)
    if reason := later_release_needed(inputs.directory, result.report):
        raise LaterFormatError(reason)
    if result.report.holds:
        result.coverage = coverage or Coverage(None, None, result.report.last_time_ms)
    return result


def _suggest_states(kept: SavedStates, serial_entries: int, feedback: Feedback) -> None:
    if enough_for_segments(serial_entries):
        advice = f"With --states {kept.folder}, an audit saves them, and the next one uses all cores"
        feedback.tell(f"{serial_entries} entries had no saved states, so one process executed them. {advice}")


def _write_outputs(
    inputs: _Inputs,
    outputs: AuditOutputs,
    result: AuditResult,
    collector: ReportCollector | None,
    values: ValueComparison | None,
) -> None:
    report = result.report
    unwritten = result.unwritten
    if outputs.evidence is not None:
        result.evidence = write_evidence(
            outputs.evidence, inputs.directory, inputs.policy, report, inputs.since, unwritten
        )
    tables = write_audited_tables(inputs.directory, report, result.coverage, outputs.tables, unwritten, inputs.feedback)
    if outputs.html is not None and collector is not None:
        from comity._nodes.archives.report.page import AuditPageHeader, audit_page
        from comity._nodes.archives.report.summary import Goals

        collector.finish(inputs.directory, report, inputs.feedback)
        folder = outputs.html.parent
        heading = AuditPageHeader(
            archive=str(inputs.directory),
            policy=str(inputs.policy_path),
            policy_sha256=sha256(inputs.policy).hexdigest(),
            program=inputs.program,
            language=outputs.language,
            tables=tuple((Path(os.path.relpath(path, folder)).as_posix(), rows) for path, rows in tables.items()),
            coverage=result.coverage,
            goals=Goals(outputs.target_t, outputs.baseline),
        )
        write_file(outputs.html, audit_page(report, collector.statistics, heading, collector.figures), unwritten)
    if outputs.values is not None and values is not None and result.coverage is not None:
        write_annex(outputs.values, values, report, result.coverage, outputs.language, unwritten, inputs.feedback)


def _prepare_values(
    path: Path | None, keys: Sequence[Path], attachments: Sequence[Path], passed_on: Sequence[Path | None]
) -> ValueComparison | None:
    if path is None:
        if keys or attachments:
            raise UsageError("--envelope-key and --attachment are for the annex: add --values")
        return None
    from comity._nodes.archives.report.annex import prepare_comparison  # it loads the readers of documents

    if keys and not attachments:
        raise UsageError("an archive has no envelopes to open: add --attachment")
    for other in filter(None, (*passed_on, *keys)):
        if path.resolve().is_relative_to(other.resolve()):
            raise UsageError(f"--values: the annex is confidential: name a file apart from {other}")
    return prepare_comparison(keys, attachments)


def _has_its_entries(directory: Path, policy: bytes) -> bool:
    """Say whether all entries of the archive hash to its checkpoint."""
    try:
        for _ in read_entries(directory, read_checkpoint(directory, parse_policy(policy))):
            pass
    except LedgerError:
        return False
    return True


def _policies(policy: bytes, directory: Path, genesis_path: Path | None, feedback: Feedback) -> list[bytes]:
    """Return the policy to audit under, followed by those that an earlier audit may have used.

    With a genesis record, the first policy names the validators that cosigned the archive, derived from the archive's
    membership changes. If those changes are invalid, the given policy is used and the audit reports the faults.
    """
    if genesis_path is None:
        return [policy]
    genesis = read_genesis(genesis_path)
    try:
        changes = split_chain(read_small_file(directory / MEMBERSHIP)) if exists(directory / MEMBERSHIP) else []
        known = succeeding_policies(policy, genesis, changes)
        return [policy_for_checkpoint(read_small_file(directory / CHECKPOINT), policy, genesis, changes), *known]
    except LedgerError as error:
        feedback.tell(f"{directory}: the policy file could not be brought up to date: {error}")
        return [policy]


def program_id() -> str:
    """Identify this program by its release and a digest of the modules that parse, check and execute entries."""

    return f"comity {version('comity')} {source_digest()[:32]}"


def _load_saved_audit(path: Path, program: str, policies: Sequence[bytes]) -> SavedAudit:
    """Load the saved result of an earlier audit, which must have used this program and one of these policies."""
    try:
        since = SavedAudit(path)
        saved_under = (each for each in policies if policy_digest(each) == since.header.policy_sha256)
        since.check_goes_with(program, next(saved_under, policies[0]))
    except (Malformed, Misuse) as error:
        raise UsageError(str(error)) from error
    except OSError as error:
        raise UnavailableError(f"{path}: {error.strerror or error}") from error
    return since


def _open_state_folder(folder: Path | None, archive: Path, feedback: Feedback) -> SavedStates:
    def tell(message: str) -> None:
        feedback.tell(escape_controls(message))

    # The default folder may be a running mirror's, or another user's, so an audit writes only where it is told to.
    kept = SavedStates(states_of(archive, folder).folder, tell, writable=folder is not None)
    try:
        if kept.writable:
            kept.require_own_folder()
        return kept
    except Misuse as error:
        raise UsageError(str(error)) from error
    except OSError as error:
        raise UnavailableError(f"{folder}: {error.strerror or error}") from error


@contextmanager
def _dask_cluster(address: str | None) -> Iterator[BundleRunner | None]:
    if address is None:
        yield None
        return
    try:
        with on_cluster(address) as spread:
            yield spread
    except ClusterUnavailable as error:
        raise UnavailableError(f"--dask {address}: {error}") from error
