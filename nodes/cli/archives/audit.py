"""The command `comity audit`: checks an archive, or one period of it, offline, and prints or writes the report.

The checks themselves are in `ledger.audit`. The light install is enough.
"""

import json
import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from hashlib import sha256
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

import click

from comity._api.runtime.input_files import read_genesis, read_policy, read_small_file
from comity._ledger.paths import exists, is_dir, is_file
from comity._ledger.safe_text import escape_controls
from comity._nodes.cli.archives.audit_files import write_annex, write_audited_tables, write_evidence, write_file
from comity._nodes.cli.archives.coverage import Coverage, partial_option
from comity._nodes.cli.archives.periods import PLACE, Span, prepare_join, prepare_period, states_of
from comity._nodes.cli.offline import genesis_option, progress_bar, stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.documents.inbound.value_gaps import ValueComparison
    from comity._ledger.audit.run import AuditReport, BundleRunner
    from comity._ledger.audit.saved_audit import SavedAudit
    from comity._ledger.audit.saved_states import SavedStates
    from comity._nodes.cli.archives.report.collector import ReportCollector

_file = click.Path(path_type=Path, dir_okay=False)
_folder = click.Path(path_type=Path, file_okay=False)


class _Scope(NamedTuple):
    """The options that say which entries are audited, and from which state."""

    first: Span | int | None
    last: Span | int | None
    join: Sequence[Path]
    since: Path | None
    states: Path | None

    @property
    def is_period(self) -> bool:
        return self.first is not None or self.last is not None


class _Outputs(NamedTuple):
    """The options that say which files are written, and how."""

    save: Path | None
    html: Path | None
    values: Path | None
    tables: Path | None
    evidence: Path | None
    language: str
    target_t: int | None
    baseline: tuple[int, str] | None


class _Inputs(NamedTuple):
    directory: Path
    policy_path: Path
    policy: bytes
    program: str
    since: SavedAudit | None


@dataclass(slots=True)
class _Result:
    report: AuditReport
    coverage: Coverage | None = None  # None if the archive is invalid
    save_failed: bool = False
    evidence: list[str] = field(default_factory=list)  # a line for each bundle
    unwritten: list[str] = field(default_factory=list)  # an error for each file


@click.command()
@click.argument("directory", metavar="ARCHIVE", type=_folder)
@click.option(
    "--policy", "--trust", "policy_path", required=True, type=_file, help="Policy file: the keys that you trust."
)
@genesis_option
@click.option(
    "--jobs",
    type=click.IntRange(1, 64),
    default=lambda: min(os.cpu_count() or 1, 64),
    show_default="one per core",
    help="Number of processes that check signatures and hashes, and execute the blocks that have saved states.",
)
@click.option("--dask", "dask", metavar="ADDRESS", help="Use this Dask cluster instead of local processes.")
@click.option(
    "--from",
    "first",
    type=PLACE,
    help="Audit only the period from this month, day (UTC) or number of entries on, starting from the last state "
    "before it (see comity state).",
)
@click.option("--to", "last", type=PLACE, help="End the period with this month or day (UTC), or after so many entries.")
@partial_option
@click.option(
    "--join",
    "join_paths",
    multiple=True,
    type=click.Path(path_type=Path),
    help="A period that --save wrote, or a folder of them. Repeat for each. They must cover the log from its start "
    "without gap or overlap. The audit checks what lies across and after them, and gives the verdict of a full one.",
)
@click.option(
    "--since", "since_path", type=_file, help="Resume an earlier audit from the file that it wrote with --save."
)
@click.option(
    "--save",
    "save_path",
    type=_file,
    help="If no fault is found, write this file so that the next audit can resume from it, or join the period.",
)
@click.option(
    "--states",
    "states_path",
    metavar="FOLDER",
    type=_folder,
    help="The folder of saved states, from which parts of the log are executed in parallel. A full audit also saves "
    "the missing ones there. Default: ARCHIVE.states, which is only read.",
)
@click.option("--html", "html_path", type=_file, help="Write the report with its figures as a page, to read or print.")
@click.option(
    "--target",
    "target_t",
    metavar="TONNES",
    type=click.IntRange(1, 10**10),
    help="For the page: the corridor's target in tonnes a year. That of Bakhty - Baketu is 10000000 by default.",
)
@click.option(
    "--baseline",
    metavar="MINUTES SOURCE",
    type=(click.IntRange(1, 10**6), str),
    help="For the page: an earlier median time at the border, and who measured it when.",
)
@click.option(
    "--values",
    "values_path",
    type=_file,
    help="If no fault is found, write this confidential HTML annex, which compares export and import values.",
)
@click.option(
    "--envelope-key", "envelope_keys", multiple=True, type=_file, help="For --values: a private envelope key."
)
@click.option(
    "--attachment",
    "attachments",
    multiple=True,
    type=click.Path(path_type=Path),
    help="For --values: a folder of envelopes and goods lists, such as a backup of the attachments.",
)
@click.option(
    "--language",
    type=click.Choice(["en", "ru", "kk", "zh"], case_sensitive=False),
    default="en",
    show_default=True,
    help="The language of the HTML page, in a model-written translation. Descriptions of faults stay in English.",
)
@click.option(
    "--tables",
    "tables_path",
    metavar="FOLDER",
    type=_folder,
    help="If no fault is found, build the tables anew and write them there as CSV (see comity export). The HTML page "
    "links to them.",
)
@click.option(
    "--evidence",
    "evidence_path",
    type=_folder,
    help="Folder in which to write an evidence bundle for each fault that proves a signer's misbehaviour.",
)
@click.option("--json", "as_json", is_flag=True, help="Print the report as JSON.")
def audit(
    directory: Path,
    policy_path: Path,
    genesis_path: Path | None,
    jobs: int,
    dask: str | None,
    since_path: Path | None,
    save_path: Path | None,
    states_path: Path | None,
    html_path: Path | None,
    evidence_path: Path | None,
    as_json: bool,
    language: str = "en",
    tables_path: Path | None = None,
    first: Span | int | None = None,
    last: Span | int | None = None,
    join_paths: Sequence[Path] = (),
    allow_partial: bool = False,
    target_t: int | None = None,
    baseline: tuple[int, str] | None = None,
    values_path: Path | None = None,
    envelope_keys: Sequence[Path] = (),
    attachments: Sequence[Path] = (),
) -> None:
    """Audit an archive offline: check every hash, signature and block record, and re-execute every block.

    The report of a valid archive opens with the balance of goods and what needs attention: movements with adverse
    facts, breaches, rulings, corrections, withdrawals and replaced keys.
    That of an invalid one lists all faults, each with its entry or file. Protect the file that --save writes as you
    protect the policy file: an audit with --since or --join trusts it, and does not read the earlier entries again.

    The audit of a period assumes the state with which it begins, after comparing it with the root that both authorities
    cosigned. It leaves to --join the search for stray files, and for statements that repeat those of earlier periods.
    If it ends before the archive does, it also leaves checks 3, 5 and 9, which need the state at the checkpoint.

    Exit status: 0 the archive is valid, 1 it is invalid, 2 usage error or a wrong state, 3 a file cannot be read or
    written, the archive ends before a past period does, or it needs a later release.
    """
    from comity._nodes.cli.archives.report.collector import ReportCollector

    scope = _Scope(first, last, join_paths, since_path, states_path)
    outputs = _Outputs(save_path, html_path, values_path, tables_path, evidence_path, language, target_t, baseline)
    # 1. Whatever is wrong with the options fails now, and not after hours of auditing.
    _check_pages(outputs)
    inputs = _read_inputs(directory, policy_path, genesis_path, scope, outputs)
    passed_on = (html_path, tables_path, directory, policy_path, save_path, since_path, *join_paths)
    values = _prepare_values(values_path, envelope_keys, attachments, passed_on)
    collector = ReportCollector(values) if html_path or values_path else None

    # 2. Audit, write the files, and print the verdict.
    result = _run(inputs, scope, collector, save_path, jobs, dask)
    _write_outputs(inputs, outputs, result, collector, values)
    _print_result(directory, outputs, result, as_json=as_json)

    # 3. Choose the exit status.
    if result.coverage is not None:
        result.coverage.require(allow_partial)
    if not result.report.holds:
        raise SystemExit(EXIT_FAILED)
    raise SystemExit(EXIT_UNAVAILABLE if result.unwritten else EXIT_OK)


def _check_pages(outputs: _Outputs) -> None:
    for page in filter(None, (outputs.html, outputs.values)):
        _warn_unless_replaced(page)
    if outputs.html is None and (outputs.target_t or outputs.baseline):
        stop("--target and --baseline are for the page: add --html", EXIT_USAGE)


def _check_options(scope: _Scope, outputs: _Outputs) -> None:
    if scope.since is not None and scope.states is not None:
        stop("--since resumes an earlier audit and --states re-executes everything: give only one", EXIT_USAGE)
    if scope.is_period + bool(scope.join) + (scope.since is not None) > 1:
        stop("give only one of --from or --to, --join and --since", EXIT_USAGE)
    for path in (outputs.save, outputs.html, outputs.values):
        if path is not None and not is_dir(path.parent):
            stop(f"{path}: there is no folder {path.parent}", EXIT_UNAVAILABLE)


def _read_inputs(
    directory: Path, policy_path: Path, genesis_path: Path | None, scope: _Scope, outputs: _Outputs
) -> _Inputs:
    from comity._ledger.archive.export import is_archive

    policy = read_policy(policy_path)
    if not is_dir(directory):
        stop(f"{directory}: there is no such directory", EXIT_UNAVAILABLE)
    if not is_archive(directory):
        stop(f"{directory}: is not an archive: expected `checkpoint`, `policy` and `tile` in it", EXIT_UNAVAILABLE)
    program = program_id()
    policy, *earlier = _policies(policy, directory, genesis_path)
    since = None if scope.since is None else _load_saved_audit(scope.since, program, [policy, *earlier])
    _check_options(scope, outputs)
    if policy_path.resolve().is_relative_to(directory.resolve()):
        click.echo(f"warning: {policy_path} came with the archive: get a trust file from your authority", err=True)
    # The page and the tables are made from the old entries too, so the verdict must cover those.
    uses_old_entries = outputs.html or outputs.tables or outputs.values
    if since is not None and uses_old_entries and not _has_its_entries(directory, policy):
        click.echo(f"{directory}: its entries do not match its checkpoint, so all of them are audited", err=True)
        since = None
    return _Inputs(directory, policy_path, policy, program, since)


def _choose_audit(
    inputs: _Inputs, scope: _Scope, collector: ReportCollector | None, jobs: int
) -> tuple[Callable[..., AuditReport], Coverage | None, SavedStates | None]:
    """Return the function that audits this scope, what a period covers, and the saved states of a full audit."""
    from comity._ledger.audit.run import audit_archive

    if scope.is_period:
        run, coverage = prepare_period(inputs.directory, scope.states, scope.first, scope.last, collector)
        if collector is not None and coverage.from_ms is not None:
            # For a number of entries, this is the time of the last block before the period.
            collector.figures.from_ms = coverage.from_ms + isinstance(scope.first, int)
        return run, coverage, None
    if scope.join:
        return prepare_join(inputs.directory, scope.states, scope.join), None, None
    kept = _open_state_folder(scope.states, inputs.directory) if inputs.since is None else None
    return partial(audit_archive, jobs=jobs, since=inputs.since, kept=kept), None, kept


def _run(
    inputs: _Inputs,
    scope: _Scope,
    collector: ReportCollector | None,
    save_path: Path | None,
    jobs: int,
    dask: str | None,
) -> _Result:
    from comity._contracts.audit.replay import ContractReplay, ObservedReplay
    from comity._ledger.audit.processes import ProcessRunner
    from comity._ledger.audit.run import AuditNotSaved, SaveTarget
    from comity._ledger.errors import Misuse
    from comity._ledger.store.interface import StoreUnavailable
    from comity._nodes.cli.archives.later_release import later_release_needed, stop_as_not_verified

    run, coverage, kept = _choose_audit(inputs, scope, collector, jobs)
    try:
        with _dask_cluster(dask) as spread, progress_bar("entries") as progress:
            report = run(
                inputs.directory,
                inputs.policy,
                ContractReplay() if collector is None else ObservedReplay(collector),
                progress=progress,
                save=None if save_path is None else SaveTarget(save_path, inputs.program),
                spread=spread or ProcessRunner(jobs),
                observe=None if collector is None else collector.statistics.observe,
            )
        result = _Result(report)
    except Misuse as error:
        stop(str(error), EXIT_USAGE)
    except StoreUnavailable as error:
        stop(str(error), EXIT_UNAVAILABLE)
    except AuditNotSaved as error:
        result = _Result(error.report, save_failed=True, unwritten=[f"{save_path}: {error.strerror}"])
    if kept is not None and (failure := kept.unwritten) is not None:
        result.unwritten.append(f"{failure.filename or scope.states}: {failure.strerror}: no states were saved")
    if kept is not None and kept.written:
        # Printed on standard error, so that the report is the same with and without --states.
        click.echo(f"{scope.states}: saved the states for the next audit", err=True)
    if kept is not None and scope.states is None and result.report.holds:
        _suggest_states(kept, result.report.size - kept.end)
    if reason := later_release_needed(inputs.directory, result.report):
        stop_as_not_verified(reason)
    if result.report.holds:
        result.coverage = coverage or Coverage(None, None, result.report.last_time_ms)
    return result


def _suggest_states(kept: SavedStates, serial_entries: int) -> None:
    from comity._ledger.audit.saved_states import enough_for_segments

    if enough_for_segments(serial_entries):
        advice = f"With --states {kept.folder}, an audit saves them, and the next one uses all cores"
        click.echo(f"{serial_entries} entries had no saved states, so one process executed them. {advice}", err=True)


def _write_outputs(
    inputs: _Inputs,
    outputs: _Outputs,
    result: _Result,
    collector: ReportCollector | None,
    values: ValueComparison | None,
) -> None:
    report = result.report
    unwritten = result.unwritten
    if outputs.evidence is not None:
        result.evidence = write_evidence(
            outputs.evidence, inputs.directory, inputs.policy, report, inputs.since, unwritten
        )
    tables = write_audited_tables(inputs.directory, report, result.coverage, outputs.tables, unwritten)
    if outputs.html is not None and collector is not None:
        from comity._nodes.cli.archives.audit_html import AuditPageHeader, audit_page
        from comity._nodes.cli.archives.report.summary import Goals

        collector.finish(inputs.directory, report)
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
        write_annex(outputs.values, values, report, result.coverage, outputs.language, unwritten)


def _print_result(directory: Path, outputs: _Outputs, result: _Result, *, as_json: bool) -> None:
    from comity._nodes.cli.archives.audit_text import print_report

    report = result.report
    if as_json:
        shown = report.as_dict() | {"coverage": result.coverage and result.coverage.as_dict()}
        if outputs.evidence is not None:
            shown["evidence"] = result.evidence
        click.echo(json.dumps(shown, indent=2))
    else:
        print_report(directory, report, result.coverage)
        for line in result.evidence:
            click.echo(f"evidence: {line}")
        if outputs.save is not None and not result.save_failed:
            outcome = (
                "saved for the next audit" if report.holds else "nothing was saved, because the audit found faults"
            )
            click.echo(f"{outputs.save}: {outcome}")
        elif outputs.save is None and report.holds and not report.before and report.period is None:
            click.echo("To let the next audit trust this one, add --save FILE now, and --since FILE then.")
    for line in result.unwritten:
        click.echo(f"error: {line}", err=True)


def _prepare_values(
    path: Path | None, keys: Sequence[Path], attachments: Sequence[Path], passed_on: Sequence[Path | None]
) -> ValueComparison | None:
    if path is None:
        if keys or attachments:
            stop("--envelope-key and --attachment are for the annex: add --values", EXIT_USAGE)
        return None
    from comity._nodes.cli.archives.report.annex import prepare_comparison

    if keys and not attachments:
        stop("an archive has no envelopes to open: add --attachment", EXIT_USAGE)
    for other in filter(None, (*passed_on, *keys)):
        if path.resolve().is_relative_to(other.resolve()):
            stop(f"--values: the annex is confidential: name a file apart from {other}", EXIT_USAGE)
    return prepare_comparison(keys, attachments)


def _warn_unless_replaced(page: Path) -> None:
    """When the command ends, point out a page that an earlier audit wrote. It is kept, because it may be evidence."""

    def written_at() -> int | None:
        return page.stat().st_mtime_ns if is_file(page) else None

    def warn() -> None:
        if written_at() == before:
            click.echo(f"warning: {page} was not replaced, so it does not show the result of this audit", err=True)

    if (before := written_at()) is not None and (context := click.get_current_context(silent=True)) is not None:
        context.call_on_close(warn)


def _has_its_entries(directory: Path, policy: bytes) -> bool:
    """Say whether all entries of the archive hash to its checkpoint."""
    from comity._ledger.archive.entries import read_checkpoint, read_entries
    from comity._ledger.errors import LedgerError
    from comity._ledger.tlog.policy import parse_policy

    try:
        for _ in read_entries(directory, read_checkpoint(directory, parse_policy(policy))):
            pass
    except LedgerError:
        return False
    return True


def _policies(policy: bytes, directory: Path, genesis_path: Path | None) -> list[bytes]:
    """Return the policy to audit under, followed by those that an earlier audit may have used.

    With a genesis record, the first policy names the validators that cosigned the archive, derived from the archive's
    membership changes. If those changes are invalid, the given policy is used and the audit reports the faults.
    """
    from comity._ledger.archive.export import CHECKPOINT, MEMBERSHIP
    from comity._ledger.errors import LedgerError
    from comity._ledger.tlog.policy_succession import policy_for_checkpoint, succeeding_policies
    from comity._ledger.tlog.signed_changes import split_chain

    if genesis_path is None:
        return [policy]
    genesis = read_genesis(genesis_path)
    try:
        changes = split_chain(read_small_file(directory / MEMBERSHIP)) if exists(directory / MEMBERSHIP) else []
        known = succeeding_policies(policy, genesis, changes)
        return [policy_for_checkpoint(read_small_file(directory / CHECKPOINT), policy, genesis, changes), *known]
    except LedgerError as error:
        click.echo(f"{directory}: the policy file could not be brought up to date: {error}", err=True)
        return [policy]


def program_id() -> str:
    """Identify this program by its release and a digest of the modules that parse, check and execute entries."""
    from importlib.metadata import version

    from comity._ledger.audit.dask import source_digest

    return f"comity {version('comity')} {source_digest()[:32]}"


def _load_saved_audit(path: Path, program: str, policies: Sequence[bytes]) -> SavedAudit:
    """Load the saved result of an earlier audit, which must have used this program and one of these policies."""
    from comity._ledger.audit.saved_audit import SavedAudit
    from comity._ledger.errors import Malformed, Misuse
    from comity._ledger.tlog.policy import policy_digest

    try:
        since = SavedAudit(path)
        saved_under = (each for each in policies if policy_digest(each) == since.header.policy_sha256)
        since.check_goes_with(program, next(saved_under, policies[0]))
    except (Malformed, Misuse) as error:
        stop(str(error), EXIT_USAGE)
    except OSError as error:
        stop(f"{path}: {error.strerror or error}", EXIT_UNAVAILABLE)
    return since


def _open_state_folder(folder: Path | None, archive: Path) -> SavedStates:
    from comity._ledger.audit.saved_states import SavedStates
    from comity._ledger.errors import Misuse

    def tell(message: str) -> None:
        click.echo(escape_controls(message), err=True)

    # The default folder may be a running mirror's, or another user's, so an audit writes only where it is told to.
    kept = SavedStates(states_of(archive, folder).folder, tell, writable=folder is not None)
    try:
        if kept.writable:
            kept.require_own_folder()
        return kept
    except Misuse as error:
        stop(str(error), EXIT_USAGE)
    except OSError as error:
        stop(f"{folder}: {error.strerror or error}", EXIT_UNAVAILABLE)


@contextmanager
def _dask_cluster(address: str | None) -> Iterator[BundleRunner | None]:
    if address is None:
        yield None
        return
    from comity._ledger.audit.dask import ClusterUnavailable, on_cluster

    try:
        with on_cluster(address) as spread:
            yield spread
    except ClusterUnavailable as error:
        stop(f"--dask {address}: {error}", EXIT_UNAVAILABLE)
