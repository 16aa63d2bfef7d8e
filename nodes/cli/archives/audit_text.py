"""Prints the report of `comity audit` on a terminal."""

from pathlib import Path
from typing import TYPE_CHECKING

import click

from comity._api.runtime.trust_files import stale_policy_hint
from comity._ledger.audit.report import AuditCheck
from comity._ledger.safe_text import escape_controls
from comity._ledger.time_format import signed_text
from comity._nodes.archives.attention import text_lines
from comity._nodes.archives.coverage import Coverage
from comity._nodes.archives.periods import scope_sentences

if TYPE_CHECKING:
    from comity._ledger.audit.run import AuditReport


def print_report(directory: Path, report: AuditReport, coverage: Coverage | None) -> None:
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
        first_new = report.before if report.size > report.before else 0
        click.echo("\n".join(text_lines(report.attention, first_new, report.movements)))
    if report.before:
        again = "only hashed again" if report.joined else "not read again"
        click.echo(f"  the first {report.before} entries were audited before, and {again}")
    if report.root is not None:
        click.echo(f"  root {report.root.hex()}")
    _print_signers(report)
    _print_checks(report)


def _print_signers(report: AuditReport) -> None:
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


def _print_checks(report: AuditReport) -> None:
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
