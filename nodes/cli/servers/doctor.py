"""The command `comity doctor`."""

import json
from collections import Counter
from collections.abc import Callable
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.input_files import read_small_file
from comity._api.runtime.output_files import write_new
from comity._ledger.atomic_files import PRIVATE_FILE_MODE
from comity._ledger.paths import exists
from comity._nodes.cli.offline import stop
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._nodes.setup.doctor.findings import Finding

_FILE = click.Path(path_type=Path, dir_okay=False)


@click.command()
@click.option("--config", "config_path", required=True, type=_FILE, help="A validator.toml or a gateway.toml.")
@click.option(
    "--wait",
    "wait_s",
    type=Duration(click.FloatRange(0, 3600)),
    default=5.0,
    show_default=True,
    help="Seconds for which a validator's peers are tried and awaited.",
)
@click.option("--bundle", "bundle_path", type=_FILE, help="Write a support archive (ZIP) to this new file.")
@click.option("--log", "log_path", type=_FILE, help="The node's log, for --bundle. Default: its systemd journal.")
@click.option("--json", "as_json", is_flag=True, help="Print the findings as JSON.")
def doctor(config_path: Path, wait_s: float, bundle_path: Path | None, log_path: Path | None, as_json: bool) -> None:
    """Check a validator or a gateway, before or after it starts. Run it on the node's machine, as its user.

    It checks configuration, keys, certificates, ports, open files, and the disk's sync time and space. For each peer of
    a validator it checks both directions of dialling, round trip, rate and clock. For a gateway with shared storage it
    checks the database, the bucket, and that no version of an erased file is left. Each failure says what to do.

    Of a running node it also shows the conditions, as comity status does. It fails for a node that has stopped.

    Before the first start, run it on all validators at about the same time, with --wait 300: the doctors answer each
    other. A support archive contains no keys and no personal data; it does name machines and addresses.

    Exit status: 0 no check failed, 1 a check failed, 2 usage error, 3 a file is unavailable.
    """
    if log_path is not None and bundle_path is None:
        stop("--log is used only with --bundle", EXIT_USAGE)
    if bundle_path is not None and exists(bundle_path):
        stop(f"{bundle_path}: exists already: name a new file", EXIT_USAGE)
    kind = "gateway" if b"[[validators]]" in read_small_file(config_path) else "validator"
    findings: list[Finding] = []

    def report(finding: Finding) -> None:
        findings.append(finding)
        if not as_json:
            _print(finding)

    pages = _run_checks(kind, config_path, wait_s, report)
    counts = Counter(finding.verdict for finding in findings)
    result = {"kind": kind, "healthy": not counts["failed"], "findings": [asdict(each) for each in findings]}
    summary = f"\nok: {counts['ok']}, warnings: {counts['warning']}, failed: {counts['failed']}"
    click.echo(json.dumps(result, indent=2, ensure_ascii=False) if as_json else summary)
    if bundle_path is not None:
        name = next(each.subject for each in findings if each.check == "configuration")
        _write_bundle(bundle_path, config_path, result, pages, log_path or f"comity-{kind}@{name}")
    raise SystemExit(EXIT_FAILED if counts["failed"] else EXIT_OK)


def _run_checks(kind: str, config_path: Path, wait_s: float, report: Callable[[Finding], None]) -> dict[str, str]:
    import asyncio

    from comity._api.runtime.logs import silence_grpc

    silence_grpc()
    from comity._nodes.config import ConfigError
    from comity._nodes.setup.doctor.findings import failed
    from comity._nodes.setup.doctor.machine import check_sqlite

    report(check_sqlite())
    try:
        if kind == "gateway":
            from comity._nodes.setup.doctor.gateway import check_gateway

            return asyncio.run(check_gateway(config_path, report))
        from comity._nodes.setup.doctor.validator import check_validator

        click.echo(f"peers are checked last, and awaited for up to {wait_s:g} s", err=True)
        return asyncio.run(check_validator(config_path, wait_s, report))
    except ConfigError as error:
        report(
            failed(
                "configuration", "", str(error), "Correct that line: docs/reference/configuration.md lists every key."
            )
        )
        return {}
    except OSError as error:
        report(failed("files", "", str(error), "Run this as the node's user, and give that user its folders."))
        return {}


def _print(finding: Finding) -> None:
    verdict = "FAILED" if finding.verdict == "failed" else finding.verdict
    click.echo(f"{verdict:<8}{f'{finding.check} {finding.subject}'.strip()}: {finding.detail}")
    if finding.advice:
        click.echo(f"{'':<8}{finding.advice}")


def _write_bundle(path: Path, config: Path, result: dict[str, Any], pages: dict[str, str], source: Path | str) -> None:
    """Write the support archive. `source` is a log file, or the name of a systemd unit."""
    from comity._nodes.setup.doctor.support_bundle import filtered_log, journal, support_archive

    if isinstance(source, str):
        log = filtered_log(journal(source))
    else:
        try:
            with source.open(encoding="utf-8-sig", errors="replace") as lines:
                log = filtered_log(lines)
        except OSError as error:
            stop(f"{source}: {error.strerror or error}", EXIT_UNAVAILABLE)
    write_new(path, support_archive(config, result, pages, log), PRIVATE_FILE_MODE)
    without_log = "" if log else f", without a log: {source} has no lines that can be read (see --log)"
    click.echo(f"{path}: written{without_log}", err=True)
