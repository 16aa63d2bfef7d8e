"""The command `comity audit`: checks an archive, or one period of it, offline, and prints or writes the report.

The checks themselves are in `ledger.audit`. The light install is enough.
"""

from __future__ import annotations

import json
import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime
from functools import partial
from hashlib import sha256
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._ledger.safe_text import escape_controls
from comity._nodes.cli.archives.coverage import Coverage, partial_option
from comity._nodes.cli.archives.periods import PLACE, Span, prepare_join, prepare_period, scope_sentences
from comity._nodes.cli.offline import (
    genesis_option,
    progress_bar,
    read_policy,
    read_small_file,
    stale_policy_hint,
    stop,
)
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.documents.inbound.value_gaps import ValueComparison
    from comity._ledger.audit.run import AuditReport, BundleRunner
    from comity._ledger.audit.saved_audit import SavedAudit
    from comity._ledger.audit.saved_states import SavedStates

_file = click.Path(path_type=Path, dir_okay=False)
_folder = click.Path(path_type=Path, file_okay=False)


@click.command()
@click.argument("directory", metavar="ARCHIVE", type=_folder)
@click.option("--policy", "policy_path", required=True, type=_file, help="Policy file: the keys that you trust.")
@genesis_option
@click.option(
    "--jobs",
    type=click.IntRange(1, 64),
    default=lambda: os.cpu_count() or 1,
    show_default="one per core",
    help="Number of processes that check signatures and hashes; with --states they also execute blocks.",
)
@click.option("--dask", "dask", metavar="ADDRESS", help="Check signatures and hashes on this Dask cluster instead.")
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
    help="Execute parts of the log in parallel, starting from the states saved in this folder. The first audit "
    "saves them. With --from, --to or --join: the folder of whole states, by default ARCHIVE.states.",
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
    from comity._contracts.audit.replay import ContractReplay, ObservedReplay
    from comity._ledger.archive.export import is_archive
    from comity._ledger.audit.processes import ProcessRunner
    from comity._ledger.audit.run import AuditNotSaved, SaveTarget, audit_archive
    from comity._ledger.errors import Misuse
    from comity._ledger.store.interface import StoreUnavailable
    from comity._nodes.cli.archives.later_release import later_release_needed, stop_as_not_verified
    from comity._nodes.cli.archives.report.collector import ReportCollector
    from comity._nodes.cli.archives.report.summary import Goals

    for page in filter(None, (html_path, values_path)):
        _warn_unless_replaced(page)
    if html_path is None and (target_t or baseline):
        stop("--target and --baseline are for the page: add --html", EXIT_USAGE)
    policy = read_policy(policy_path)
    if not directory.is_dir():
        stop(f"{directory}: there is no such directory", EXIT_UNAVAILABLE)
    if not is_archive(directory):
        stop(f"{directory}: is not an archive: expected `checkpoint`, `policy` and `tile` in it", EXIT_UNAVAILABLE)
    program = program_id()
    policy, *earlier = _policies(policy, directory, genesis_path)
    since = None if since_path is None else _load_saved_audit(since_path, program, [policy, *earlier])
    if since_path is not None and states_path is not None:
        stop("--since resumes an earlier audit and --states re-executes everything: give only one", EXIT_USAGE)
    is_period = first is not None or last is not None
    if is_period + bool(join_paths) + (since_path is not None) > 1:
        stop("give only one of --from or --to, --join and --since", EXIT_USAGE)
    for path in (save_path, html_path, values_path):
        if path is not None and not path.parent.is_dir():  # fail now, not after hours of auditing
            stop(f"{path}: there is no folder {path.parent}", EXIT_UNAVAILABLE)
    if policy_path.resolve().is_relative_to(directory.resolve()):
        click.echo(f"warning: {policy_path} came with the archive: get a trust file from your authority", err=True)
    if since is not None and (html_path or tables_path or values_path) and not _has_its_entries(directory, policy):
        # The page and the tables are made from the old entries too, so the verdict must cover those.
        click.echo(f"{directory}: its entries do not match its checkpoint, so all of them are audited", err=True)
        since = None
    passed_on = (html_path, tables_path, directory, policy_path, save_path, since_path, *join_paths)
    values = _prepare_values(values_path, envelope_keys, attachments, passed_on)
    collector = ReportCollector(values) if html_path or values_path else None
    kept = coverage = None
    if is_period:
        run, coverage = prepare_period(directory, states_path, first, last, collector)
        if collector is not None and coverage.from_ms is not None:
            # For a number of entries, this is the time of the last block before the period.
            collector.figures.from_ms = coverage.from_ms + isinstance(first, int)
    elif join_paths:
        run = prepare_join(directory, states_path, join_paths)
    else:
        kept = None if states_path is None else _open_state_folder(states_path, directory)
        run = partial(audit_archive, jobs=jobs, since=since, kept=kept)
    unwritten: list[str] = []
    saved = True
    try:
        with _dask_cluster(dask) as spread, progress_bar("entries") as progress:
            report = run(
                directory,
                policy,
                ContractReplay() if collector is None else ObservedReplay(collector),
                progress=progress,
                save=None if save_path is None else SaveTarget(save_path, program),
                spread=spread or ProcessRunner(jobs),
                observe=None if collector is None else collector.statistics.observe,
            )
    except Misuse as error:
        stop(str(error), EXIT_USAGE)
    except StoreUnavailable as error:
        stop(str(error), EXIT_UNAVAILABLE)
    except AuditNotSaved as error:
        report, saved = error.report, False
        unwritten.append(f"{save_path}: {error.strerror}")
    if kept is not None and kept.unwritten is not None:
        unwritten.append(f"{kept.unwritten.filename or states_path}: {kept.unwritten.strerror}: no states were saved")
    if kept is not None and kept.written:
        # Printed on standard error, so that the report is the same with and without --states.
        click.echo(f"{states_path}: saved the states for the next audit", err=True)
    if reason := later_release_needed(directory, report):
        stop_as_not_verified(reason)
    coverage = (coverage or Coverage(None, None, report.last_time_ms)) if report.holds else None
    bundles = []
    if evidence_path is not None:
        bundles = _write_evidence(evidence_path, directory, policy, report, since, unwritten)
    tables = _write_tables(directory, report, coverage, tables_path, unwritten)
    if html_path is not None and collector is not None:
        from comity._nodes.cli.archives.audit_html import AuditPageHeader, audit_page

        collector.finish(directory, report)
        links = tuple((Path(os.path.relpath(path, html_path.parent)).as_posix(), rows) for path, rows in tables.items())
        digest = sha256(policy).hexdigest()
        goals = Goals(target_t, baseline)
        heading = AuditPageHeader(str(directory), str(policy_path), digest, program, language, links, coverage, goals)
        _write(html_path, audit_page(report, collector.statistics, heading, collector.figures), unwritten)
    if values_path is not None and values is not None and coverage is not None:
        _write_annex(values_path, values, report, coverage, language, unwritten)
    if as_json:
        shown = report.as_dict() | {"coverage": coverage and coverage.as_dict()}
        if evidence_path is not None:
            shown["evidence"] = bundles
        click.echo(json.dumps(shown, indent=2))
    else:
        _print(directory, report, coverage)
        for line in bundles:
            click.echo(f"evidence: {line}")
        if save_path is not None and saved:
            outcome = (
                "saved for the next audit" if report.holds else "nothing was saved, because the audit found faults"
            )
            click.echo(f"{save_path}: {outcome}")
    for line in unwritten:
        click.echo(f"error: {line}", err=True)
    if coverage is not None:
        coverage.require(allow_partial)
    held = EXIT_UNAVAILABLE if unwritten else EXIT_OK
    raise SystemExit(held if report.holds else EXIT_FAILED)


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


def _write_annex(
    path: Path, values: ValueComparison, report: AuditReport, coverage: Coverage, language: str, unwritten: list[str]
) -> None:
    from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file
    from comity._nodes.cli.archives.report.annex import annex_page

    try:
        replace_file(path, annex_page(values, report.origin or "", coverage, language), PRIVATE_FILE_MODE)
    except OSError as error:
        unwritten.append(f"{path}: {error.strerror or error}")
    if count := len(values.not_compared["sealed"]):
        advice = "check --envelope-key and --attachment"
        click.echo(f"warning: the values of {count} declarations could not be opened: {advice}", err=True)


def _warn_unless_replaced(page: Path) -> None:
    """When the command ends, point out a page that an earlier audit wrote. It is kept, because it may be evidence."""

    def written_at() -> int | None:
        return page.stat().st_mtime_ns if os.path.isfile(page) else None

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


def _write_tables(
    directory: Path, report: AuditReport, coverage: Coverage | None, folder: Path | None, unwritten: list[str]
) -> dict[Path, int]:
    """Write the tables of exactly the audited entries, and return the number of rows in each file."""
    from comity._ledger.errors import LedgerError
    from comity._ledger.tlog.checkpoint import Checkpoint
    from comity._nodes.cli.archives.tables import TableRequest, write_tables

    if folder is None or coverage is None or report.origin is None or report.root is None:
        return {}
    checkpoint = Checkpoint(report.origin, report.size, report.root)
    first = None if coverage.from_ms is None else datetime.fromtimestamp(coverage.from_ms // 1000, UTC).date()
    size = report.period.end if report.period else None
    try:
        result = write_tables(directory, checkpoint, TableRequest(folder, days=(first, None)), anew=True, size=size)
    except (LedgerError, OSError) as error:
        unwritten.append(f"{folder}: no tables were written: {error}")
        return {}
    return {folder / name: rows for name, rows in result.files.items()}


def _policies(policy: bytes, directory: Path, genesis_path: Path | None) -> list[bytes]:
    """Return the policy to audit under, followed by those that an earlier audit may have used.

    With a genesis record, the first policy names the validators that cosigned the archive, derived from the archive's
    membership changes. If those changes are invalid, the given policy is used and the audit reports the faults.
    """
    from comity._ledger.archive.export import CHECKPOINT, MEMBERSHIP
    from comity._ledger.errors import LedgerError
    from comity._ledger.tlog.entry import Genesis
    from comity._ledger.tlog.policy_succession import policy_for_checkpoint, succeeding_policies
    from comity._ledger.tlog.signed_changes import split_chain

    if genesis_path is None:
        return [policy]
    try:
        genesis = Genesis.decode(read_small_file(genesis_path))
    except LedgerError as error:
        stop(f"{genesis_path}: is not a genesis record: {error}", EXIT_USAGE)
    try:
        changes = split_chain(read_small_file(directory / MEMBERSHIP)) if (directory / MEMBERSHIP).exists() else []
        known = succeeding_policies(policy, genesis, changes)
        return [policy_for_checkpoint(read_small_file(directory / CHECKPOINT), policy, genesis, changes), *known]
    except LedgerError as error:
        click.echo(f"{directory}: the policy file could not be brought up to date: {error}", err=True)
        return [policy]


def program_id() -> str:
    """Identify this program by its release and a digest of the modules that parse, check and execute entries."""
    from importlib.metadata import version

    from comity import _contracts as contracts
    from comity import _ledger as ledger

    digest = sha256()
    for package in (ledger, contracts):
        for folder in sorted(package.__path__):
            for path in sorted(Path(folder).rglob("*.py")):
                digest.update(f"{path.relative_to(folder)}\n".encode() + sha256(path.read_bytes()).digest())
    return f"comity {version('comity')} {digest.hexdigest()[:32]}"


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


def _open_state_folder(folder: Path, archive: Path) -> SavedStates:
    from comity._ledger.audit.saved_states import SavedStates
    from comity._ledger.errors import Misuse

    if folder.resolve().is_relative_to(archive.resolve()):
        stop(
            f"{folder} is inside the archive, which must contain no other files: choose a folder outside it",
            EXIT_USAGE,
        )
    try:
        return SavedStates(folder, lambda message: click.echo(escape_controls(message), err=True))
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


def _write(path: Path, data: bytes, unwritten: list[str]) -> bool:
    """Write a file and return whether that succeeded. Errors go to `unwritten`, so the report is still printed."""
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data)
    except OSError as error:
        unwritten.append(f"{path}: {error.strerror or error}")
        return False
    return True


def _write_evidence(
    folder: Path, directory: Path, policy: bytes, report: AuditReport, since: SavedAudit | None, unwritten: list[str]
) -> list[str]:
    """Write an evidence bundle, named by its id, for each provable fault. Return one line of text for each file."""
    from comity._ledger.audit.archive_tree import ArchiveTree
    from comity._ledger.errors import LedgerError
    from comity._ledger.evidence.builder import conflicting_heads, evidence_in_archive
    from comity._ledger.evidence.bundle import SUFFIX, SignedHead
    from comity._ledger.evidence.check import check_evidence

    found = [] if report.holds else list(evidence_in_archive(directory, policy, report))
    if since is not None:
        # Compare the checkpoint of the earlier audit with that of this archive: both were final.
        try:
            tree = ArchiveTree(directory)
            conflict = conflicting_heads(SignedHead(since.header.note), SignedHead(tree.note), tree)
            if conflict is not None and check_evidence([policy], conflict.encode()).holds:
                found.append(conflict)
        except LedgerError:
            pass  # the archive cannot be read that far; the report gives the reason
    written = []
    for each in found:
        path = folder / f"{each.id}{SUFFIX}"
        raw = each.encode()
        if _write(path, raw, unwritten):
            written.append(f"{path}: {check_evidence([policy], raw).words}")
    return written


def _print(directory: Path, report: Any, coverage: Coverage | None) -> None:
    from comity._ledger.audit.report import AuditCheck
    from comity._ledger.time_format import signed_text
    from comity._nodes.cli.archives.attention import text_lines

    origin = report.origin or "no readable checkpoint"
    subject = "" if report.period is None else "the period "
    if coverage is not None and not coverage.is_complete:
        click.echo(coverage.sentence())
        subject = "the covered part "
    click.echo(f"{directory}: {subject}{'holds' if report.holds else 'DOES NOT HOLD'}")
    counts = "" if report.period else f", {report.statements} statements, {report.blocks} blocks"
    click.echo(f"  {origin}: {report.size} entries{counts}")
    if coverage is not None and coverage.is_complete:
        click.echo(f"  {coverage.sentence()}")
    for sentence in scope_sentences(report, "en"):
        click.echo(f"  {escape_controls(sentence)}")
    if report.attention is not None:
        click.echo("\n".join(text_lines(report.attention, report.before, report.movements)))
    if report.before:
        again = "only hashed again" if report.joined else "not read again"
        click.echo(f"  the first {report.before} entries were audited before, and {again}")
    if report.root is not None:
        click.echo(f"  root {report.root.hex()}")
    for name, at_s in report.signed.items():
        click.echo(f"  cosigned by {signed_text(name, at_s)}")
    enough = all(fault.check is not AuditCheck.QUORUM for fault in report.faults)
    for name in report.missing:
        click.echo(f"  not cosigned by {name}{': the policy is satisfied without it' if enough else ''}")
    for held in report.log_keys:
        click.echo(f"  log key of {held}")
    if report.further_cosigners is not None:
        click.echo(f"  agreed extra cosigners: {escape_controls(str(report.further_cosigners))}")
    for number in report.membership_undecided:
        steps = ", ".join(report.membership[number - 1])
        click.echo(
            f"  membership change {number} ({steps}): its signatures are valid, but no proposal on the log decided it"
        )
    for remark in report.remarks:
        click.echo(f"  remark: {escape_controls(remark)}")
    for check in AuditCheck:
        faults = report.fault_count(check)
        verdict = f"{faults} FAULTS" if faults else report.verdict(check).value
        click.echo(f"  {int(check):>2} {verdict:<10} {check.sentence}")
    for fault in report.faults:
        click.echo(f"fault: {escape_controls(str(fault))}")
    if any(fault.check is AuditCheck.QUORUM for fault in report.faults):
        click.echo(f"{stale_policy_hint('the policy file')}; or run the audit with --genesis")
    for check, count in report.uncounted.items():
        click.echo(f"fault: check {int(check)}: {count} more")
    if report.not_comparable_from is not None:
        click.echo(
            f"from entry {report.not_comparable_from} on, execution was not compared: {report.not_comparable_because}"
        )
