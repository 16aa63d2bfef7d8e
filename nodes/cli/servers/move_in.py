"""The command `comity gateway move-in`, and the report that it shares with a restore of shared storage."""

import json
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING

import click

from comity._ledger.errors import Misuse
from comity._nodes.cli.existing_path import ExistingPath
from comity._nodes.cli.offline import progress_bar, stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.gateway.files.transfer.move_in import MoveReport


@contextmanager
def exit_on_error() -> Iterator[None]:
    from comity._nodes.config import ConfigError

    try:
        yield
    except (ConfigError, Misuse) as error:
        stop(str(error), EXIT_USAGE)
    except OSError as error:
        place = f"{error.filename}: " if error.filename else ""
        stop(f"{place}{error.strerror or error}", EXIT_UNAVAILABLE)


@click.command("move-in")
@click.argument("folders", nargs=-1, required=True, type=ExistingPath(file_okay=False))
@click.option(
    "--config",
    "config_path",
    required=True,
    type=click.Path(path_type=Path, dir_okay=False),
    help="A gateway.toml with [attachments.database] and [attachments.bucket].",
)
@click.option(
    "--skip-erased",
    is_flag=True,
    help="Go on although a folder's holds may cover files that the shared storage has deleted. These stay in the "
    "folder only.",
)
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def gateway_move_in(folders: tuple[Path, ...], config_path: Path, skip_erased: bool, as_json: bool) -> None:
    """Merge the attachments FOLDERS of stopped gateways into shared storage.

    It copies files, legal holds, erasures, openings, holds on trucks, waiting vehicles and enrolment requests, verifies
    every hash, and deletes nothing in the folders. Name all of the authority's folders in one run, the main gateway's
    first: its key for cursors and derived UCRs is kept. After an interruption, run the same command again.

    Exit status: 0 success, 1 files are damaged or missing, 2 usage error, 3 a folder or a server is unavailable.
    """
    from comity._api.gateway.files.transfer.move_in import move_in
    from comity._api.gateway.files.transfer.shared_state import SharedState
    from comity._api.gateway.files.transfer.source_folder import locked_folder
    from comity._nodes.config import load_gateway_config

    with exit_on_error(), ExitStack() as stack:
        config = load_gateway_config(config_path)
        limits = config.attachments
        if limits is None or limits.shared is None:
            raise Misuse(
                f"{config_path}: add [attachments.database] and [attachments.bucket] (docs/guides/gateways.md)"
            )
        roots = dict.fromkeys(each.resolve() for each in folders)
        sources = [stack.enter_context(locked_folder(root, config.authority)) for root in roots]
        shared = stack.enter_context(closing(SharedState(limits.shared)))
        with progress_bar("folders") as progress:
            report = move_in(sources, shared, config.authority, progress, skip_erased=skip_erased)
        used_bytes = sum(each.taken_bytes for each in shared.index.usage().values())
    if used_bytes >= limits.quota_bytes:
        _warn(f"the files take {used_bytes} bytes, so uploads will be refused: raise quota_bytes at every gateway")
    print_move_report(report, as_json)


def print_move_report(report: MoveReport, as_json: bool) -> None:
    """Print what was added and what is left to do. Exit if files are damaged or missing."""
    if as_json:
        click.echo(json.dumps(asdict(report), indent=2))
    else:
        click.echo(
            f"added {report.copied} files ({report.copied_bytes} bytes), {report.deletions} deletions, "
            f"{report.holds} holds and lifts, {report.erasures} erasure requests and responses, "
            f"{report.openings} openings, {report.notices} holds on trucks, waiting vehicles and other notices"
        )
        if report.skipped_erased:
            click.echo(f"skipped {report.skipped_erased} erased or expired files, which stay deleted")
    if report.cursor_key_replaced:
        _warn("the key for cursors has changed: restart every gateway that is running")
    if report.pending_deletions:
        _warn(
            f"{len(report.pending_deletions)} files are stored with a pending deletion (--json lists them). The "
            "gateways delete them at their start or within seconds, except while a legal hold covers them or a "
            "restore is not confirmed"
        )
    for subject in report.incomplete_erasures:
        _warn(f"{subject} was erased, but older files about it remain: run comity erase for it again")
    if faulty := report.damaged + report.missing:
        stop(
            f"{len(report.damaged)} files are damaged and {len(report.missing)} are missing, such as {faulty[0]} "
            "(--json lists them). Everything else is stored. Fetch them from the other authority with comity "
            "attachment mirror",
            EXIT_FAILED,
        )


def _warn(text: str) -> None:
    click.echo(f"warning: {text}", err=True)
