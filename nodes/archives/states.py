"""Makes, downloads and verifies the states beside an archive, from which an audit can begin."""

import secrets
from collections.abc import Callable
from pathlib import Path
from typing import Any

import click

from comity._api.client.errors import ClientError
from comity._api.client.following import checkpoint_for, followed
from comity._api.client.http import Client
from comity._api.client.state_export import StatesDownload, download_state
from comity._ledger.audit.periods.export import due_month_end, export_states, month_ends
from comity._ledger.audit.periods.states import KeptStates
from comity._ledger.errors import LedgerError
from comity._ledger.paths import is_dir
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import BlockRecord
from comity._ledger.tlog.policy import parse_policy, verify_checkpoint
from comity._nodes.archives.reading import archive_errors, states_of, verified_log
from comity._nodes.cli.offline import progress_bar
from comity._nodes.exit_status import EXIT_FAILED


def fetch_states(client: Client, directory: Path, policy: bytes, progress: Callable[[int, int], None]) -> None:
    """Add the states of the gateway's backup to ARCHIVE.states. A failure is only a warning."""
    try:
        StatesDownload(
            client, states_of(directory, None), verified_log(directory, parse_policy(policy))[0], progress
        ).run()
    except (ClientError, LedgerError, OSError) as error:
        click.echo(f"warning: {directory} is up to date, but its states were not fetched: {error}", err=True)


def add_due_state(
    directory: Path,
    policy: bytes,
    progress: Callable[[int, int], None] | None = None,
    *,
    create: bool = False,
    all_months: bool = False,
) -> None:
    """Add the next finished month, or all of them, to ARCHIVE.states, if that folder exists or `create` is set.

    A program that runs again soon takes one month at a time, so that it returns to fetching. A failure is only a
    warning: the archive is complete without its states. Each run also checks one older state's file, chosen at random.
    """
    kept = states_of(directory, None)
    if not create and not is_dir(kept.folder):
        return
    try:
        parsed = parse_policy(policy)
        log, _ = verified_log(directory, parsed)
        if due := due_month_end(kept, log):
            from comity._contracts.audit.replay import ContractReplay

            sizes = [due, *month_ends(log, due)] if all_months else [due]
            for size in export_states(directory, parsed, ContractReplay(), kept, sizes, progress):
                click.echo(f"{kept.path(size)}: saved the state at the end of a month", err=True)
    except (LedgerError, OSError) as error:
        click.echo(f"warning: {directory} is up to date, but its monthly state was not saved: {error}", err=True)
        return
    try:
        if sizes := kept.sizes():
            kept.check_file(secrets.choice(sizes))
    except (LedgerError, OSError) as error:
        advice = "delete it and the later states, and they are made again"
        click.echo(f"warning: {directory} is up to date, but {error}: {advice}", err=True)


def warn_of_repairs(directory: Path, files: int) -> None:
    if files:
        click.echo(f"warning: {directory}: {files} old files were damaged or missing, and were fetched again", err=True)


def download_present_state(client: Client, gateway: str, policy: bytes, kept: KeptStates) -> dict[str, Any]:
    def checkpoint() -> Checkpoint:
        return verify_checkpoint(checkpoint_for(client, policy), parse_policy(policy))

    with archive_errors(gateway, EXIT_FAILED), progress_bar("parts") as progress:
        policy = followed(client, policy)
        return _row(kept, *download_state(client, checkpoint, kept, progress))


def _row(kept: KeptStates, size: int, record: BlockRecord) -> dict[str, Any]:
    block = {"height": record.height, "time_ms": record.time_ms, "state_root": record.state_root.hex()}
    return {"file": str(kept.path(size)), "bytes": kept.path(size).stat().st_size, "entries": size, **block}
