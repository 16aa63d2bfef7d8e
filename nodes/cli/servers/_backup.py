"""The commands `comity backup`: back up the ledger and the attachments at a gateway, and restore the attachments."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING

import click

from comity.ledger.errors import Misuse
from comity.ledger.keys.loader import KeyLocation
from comity.ledger.time_format import time_text
from comity.nodes.cli.connection import gateway_option, signer_options
from comity.nodes.cli.offline import progress_bar, stop
from comity.nodes.cli.servers._move_in import exit_on_error, print_move_report
from comity.nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE

if TYPE_CHECKING:
    from comity.api.gateway.config import GatewayConfig
    from comity.api.gateway.files._backup import CopyReport
    from comity.api.gateway.files._transfer.shared_state import SharedState

_FILE = click.Path(path_type=Path, dir_okay=False)
_directory_argument = click.argument("directory", type=click.Path(path_type=Path, file_okay=False))
_config_option = click.option("--config", "config_path", required=True, type=_FILE, help="The gateway's gateway.toml.")
_json_option = click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")


@click.group()
def backup() -> None:
    """Back up the ledger and the attachments, and restore the attachments.

    Run these on a gateway's machine, as its user. The gateway exports the time of each successful backup, for the alert
    ComityBackupStale. `comity restore` restores the ledger.

    Exit status: 0 success, 1 data is damaged or lost, 2 usage error, 3 a disk or a server is unavailable.
    """


@contextmanager
def _opened(config_path: Path) -> Iterator[tuple[GatewayConfig, Path | SharedState]]:
    """Yield a gateway's configuration, and its shared storage or else its attachments folder."""
    from comity.nodes.config import load_gateway_config

    config = load_gateway_config(config_path)
    if config.attachments is None:
        raise Misuse(f"{config_path}: this gateway has no [attachments]; for an archive alone, use comity mirror")
    if config.attachments.shared is None:
        yield config, config.attachments.directory
        return
    from comity.api.gateway.files._transfer.shared_state import SharedState

    with closing(SharedState(config.attachments.shared)) as shared:
        yield config, shared


def _record_success(place: Path | SharedState, what: str, began_s: int) -> None:
    from comity.api.gateway._backup_times import record_backup

    record_backup(place if isinstance(place, Path) else place.database, what, began_s)


def _unconfirmed_restore(place: Path | SharedState) -> str | None:
    """Return what the operator must still do after a restore, if anything."""
    from comity.api.gateway.files._storage.settings import RESTORED_S

    restored_s = None if isinstance(place, Path) else place.setting(RESTORED_S)
    if restored_s is None:
        return None
    since = time_text(int(restored_s))
    return f"nothing expires until you repeat the holds and erasures since {since} and run comity backup confirm"


@backup.command("archive")
@_directory_argument
@_config_option
@click.option("--policy", "policy_path", type=_FILE, help="Your trust file. Default: `policy` in gateway.toml.")
@gateway_option(required=False)
@signer_options
@_json_option
def backup_archive(
    directory: Path,
    config_path: Path,
    policy_path: Path | None,
    gateway: str | None,
    participant_id: str | None,
    key: KeyLocation | None,
    as_json: bool,
) -> None:
    """Add the ledger's new entries to the verified archive in DIRECTORY, as `comity mirror --once` does.

    By default it reads from the gateway's own address, as the participant in `[attachments.copy]`.
    """
    from comity.nodes._doctor.machine import local_address
    from comity.nodes.cli.archives.mirror import _Mirror, _StopRequest
    from comity.nodes.config import Address

    with exit_on_error(), _opened(config_path) as (config, place):
        policy_path = policy_path or config.policy
        if policy_path is None:
            raise Misuse(f"{config_path} names no policy: pass your trust file with --policy")
        if participant_id is None:
            if config.copying is None:
                raise Misuse(f"{config_path} has no [attachments.copy]: name an auditor with --as and --key")
            participant_id, key = config.copying.participant, config.copying.key_file
        if gateway is None:
            address = local_address(Address(config.http_host, config.http_port))
            gateway = f"{'https' if config.public_tls else 'http'}://{address}"
        began_s = int(time.time())
        mirror = _Mirror(directory, gateway, policy_path, None, participant_id, key, as_json)
        with closing(_StopRequest()) as stop_request:
            mirror.run(stop_request, every_s=0, once=True)
        if stop_request.stop:
            stop("interrupted: the archive is consistent, but not up to date", EXIT_UNAVAILABLE)
        _record_success(place, "archive", began_s)


@backup.command("attachments")
@_directory_argument
@_config_option
@_json_option
def backup_attachments(directory: Path, config_path: Path, as_json: bool) -> None:
    """Copy new attachments, legal holds and erasures to DIRECTORY, while the gateway runs.

    Files that the gateway has erased or expired are removed from the backup. Files that it has lost stay there.
    """
    from comity.api.gateway.files._backup import back_up

    with exit_on_error(), _opened(config_path) as (config, place):
        began_s = int(time.time())
        with progress_bar("folders") as progress:
            if isinstance(place, Path):
                report = back_up(place, directory, progress)
            else:
                from comity.api.gateway.files._transfer import backup as shared_backup

                report = shared_backup.back_up(place, directory, config.authority, progress)
        _print(report, as_json)
        source, action = (place, "Stop the gateway and run") if isinstance(place, Path) else ("the bucket", "Run")
        if report.lost:
            stop(
                f"{source} has lost {len(report.lost)} files or erasures that the backup has, such as "
                f"{report.lost[0]}. {action} comity backup restore",
                EXIT_FAILED,
            )
        _exit_if_damaged(report, source, "Check the disk; the gateway sets such a file aside when it is next read")
        # Without a recorded success, the alert about stale backups reminds the operator.
        if (advice := _unconfirmed_restore(place)) is not None:
            stop(f"the backup is up to date, but {advice}", EXIT_FAILED)
        _record_success(place, "attachments", began_s)


@backup.command("restore")
@_directory_argument
@_config_option
@click.option(
    "--accept-loss",
    is_flag=True,
    help="Restore shared storage although its database has lost the holds and erasures since the backup.",
)
@_json_option
def backup_restore(directory: Path, config_path: Path, as_json: bool, accept_loss: bool = False) -> None:
    """Restore a stopped gateway's attachments, or shared storage, from the backup in DIRECTORY.

    An empty folder gets everything. A folder in use gets only the files that it has lost, and none that it has erased.
    After a full restore, repeat the erasures and legal holds since the backup. The same holds for shared storage.
    """
    from comity.api.gateway.files._backup import restore

    with exit_on_error(), _opened(config_path) as (config, place):
        if isinstance(place, Path):
            with progress_bar("folders") as progress:
                report = restore(directory, place, progress)
            _print(report, as_json)
            _exit_if_damaged(report, directory, "Copy them from the other authority with comity attachment mirror")
            return
        from comity.api.gateway.files._transfer import backup as shared_backup

        with progress_bar("folders") as progress:
            moved = shared_backup.restore(directory, place, config.authority, progress, accept_loss=accept_loss)
        if (advice := _unconfirmed_restore(place)) is not None:
            for warning in filter(None, (advice, shared_backup.describe_missing(place))):
                click.echo(f"warning: {warning}", err=True)
        print_move_report(moved, as_json)


@backup.command("confirm")
@_config_option
@click.option("--keep-missing", is_flag=True, help="Keep the files that the restore found missing from the bucket.")
@click.option("--erase-missing", is_flag=True, help="Delete those files for ever, except the ones under a legal hold.")
def backup_confirm(config_path: Path, keep_missing: bool, erase_missing: bool) -> None:
    """Let files expire again after `restore --accept-loss`, once the lost holds and erasures have been repeated."""
    with exit_on_error(), _opened(config_path) as (_, place):
        if keep_missing and erase_missing:
            raise Misuse("expected at most one of --keep-missing and --erase-missing")
        if isinstance(place, Path) or _unconfirmed_restore(place) is None:
            click.echo("no restore awaits confirmation")
            return
        from comity.api.gateway.files._transfer.backup import confirm_restore

        count = confirm_restore(place, erase_missing=erase_missing if keep_missing or erase_missing else None)
    click.echo("confirmed: files expire again")
    if count and erase_missing:
        click.echo(f"{count} files are still served: the gateways delete the unheld ones within the hour")
    elif count:
        click.echo(f"{count} files that had left the bucket are kept")


def _print(report: CopyReport, as_json: bool) -> None:
    if as_json:
        click.echo(json.dumps(asdict(report), indent=2))
    else:
        click.echo(
            f"{report.copied} files copied ({report.copied_bytes} bytes), {report.removed} removed, "
            f"{report.databases} databases copied"
        )


def _exit_if_damaged(report: CopyReport, source: Path | str, advice: str) -> None:
    if report.damaged:
        count, example = len(report.damaged), report.damaged[0]
        stop(f"{source}: {count} files are damaged and were not copied, such as {example}. {advice}", EXIT_FAILED)
