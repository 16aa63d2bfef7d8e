"""The command `comity audit`: checks an archive, or one period of it, offline, and prints or writes the report.

The procedure is in `nodes.archives.audit`. The light install is enough.
"""

import json
import os
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import click

from comity._ledger.paths import is_file
from comity._nodes.archives.coverage import Span
from comity._nodes.cli.archives.options import PLACE, partial_option
from comity._nodes.cli.offline import TERMINAL, genesis_option
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE

if TYPE_CHECKING:
    from comity._nodes.archives.audit import AuditOutputs, AuditResult

_file = click.Path(path_type=Path, dir_okay=False)
_folder = click.Path(path_type=Path, file_okay=False)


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
    from comity._nodes.archives.audit import AuditOutputs, AuditScope, run_audit

    scope = AuditScope(first, last, join_paths, since_path, states_path)
    files = (save_path, html_path, values_path, tables_path, evidence_path)
    outputs = AuditOutputs(*files, language, target_t, baseline, envelope_keys, attachments)
    for page in filter(None, (html_path, values_path)):
        _warn_unless_replaced(page)
    result = run_audit(directory, policy_path, genesis_path, scope, outputs, TERMINAL, jobs=jobs, dask=dask)
    _print_result(directory, outputs, result, as_json=as_json)
    if result.coverage is not None:
        result.coverage.require(allow_partial)
    if not result.report.holds:
        raise SystemExit(EXIT_FAILED)
    raise SystemExit(EXIT_UNAVAILABLE if result.unwritten else EXIT_OK)


def _print_result(directory: Path, outputs: AuditOutputs, result: AuditResult, *, as_json: bool) -> None:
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


def _warn_unless_replaced(page: Path) -> None:
    """When the command ends, point out a page that an earlier audit wrote. It is kept, because it may be evidence."""

    def written_at() -> int | None:
        return page.stat().st_mtime_ns if is_file(page) else None

    def warn() -> None:
        if written_at() == before:
            click.echo(f"warning: {page} was not replaced, so it does not show the result of this audit", err=True)

    if (before := written_at()) is not None and (context := click.get_current_context(silent=True)) is not None:
        context.call_on_close(warn)
