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
from comity.nodes.cli.connection import gateway_option, signer_options
from comity.nodes.cli.offline import progress_bar, stop
from comity.nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity.api.gateway.config import GatewayConfig
    from comity.api.gateway.files._backup import CopyReport

_FILE = click.Path(path_type=Path, dir_okay=False)
_directory_argument = click.argument("directory", type=click.Path(path_type=Path, file_okay=False))
_config_option = click.option("--config", "config_path", required=True, type=_FILE, help="The gateway's gateway.toml.")
_json_option = click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")


@click.group()
def backup() -> None:
    """Back up the ledger and the attachments, and restore the attachments.

    Run these on a gateway's machine, as its user. The gateway exports the time of each successful backup, for the alert
    ComityBackupStale. `comity restore` restores the ledger.

    Exit status: 0 success, 1 data is damaged or lost, 2 usage error, 3 a disk or the gateway is unavailable.
    """


@contextmanager
def _exit_on_error() -> Iterator[None]:
    from comity.nodes.config import ConfigError

    try:
        yield
    except (ConfigError, Misuse) as error:
        stop(str(error), EXIT_USAGE)
    except OSError as error:
        stop(f"{error.filename}: {error.strerror or error}", EXIT_UNAVAILABLE)


def _load(config_path: Path) -> tuple[GatewayConfig, Path]:
    from comity.nodes.config import load_gateway_config

    config = load_gateway_config(config_path)
    if config.attachments is None:
        raise Misuse(f"{config_path}: this gateway has no [attachments]; for an archive alone, use comity mirror")
    return config, config.attachments.directory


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
    from comity.api.gateway._backup_times import record_backup
    from comity.nodes._doctor.machine import local_address
    from comity.nodes.cli.archives.mirror import _Mirror, _StopRequest
    from comity.nodes.config import Address

    with _exit_on_error():
        config, folder = _load(config_path)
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
        record_backup(folder, "archive", began_s)


@backup.command("attachments")
@_directory_argument
@_config_option
@_json_option
def backup_attachments(directory: Path, config_path: Path, as_json: bool) -> None:
    """Copy new attachments, legal holds and erasures to DIRECTORY, while the gateway runs.

    Files that the gateway has erased or expired are removed from the backup. Files that it has lost stay there.
    """
    from comity.api.gateway._backup_times import record_backup
    from comity.api.gateway.files._backup import back_up

    with _exit_on_error():
        _, folder = _load(config_path)
        began_s = int(time.time())
        with progress_bar("folders") as progress:
            report = back_up(folder, directory, progress)
        _print(report, as_json)
        if report.lost:
            stop(
                f"{folder} has lost {len(report.lost)} files or erasures that the backup has, such as "
                f"{report.lost[0]}. Stop the gateway and run comity backup restore",
                EXIT_FAILED,
            )
        _exit_if_damaged(report, folder, "Check the disk; the gateway sets such a file aside when it is next read")
        record_backup(folder, "attachments", began_s)


@backup.command("restore")
@_directory_argument
@_config_option
@_json_option
def backup_restore(directory: Path, config_path: Path, as_json: bool) -> None:
    """Restore a stopped gateway's attachments from the backup in DIRECTORY.

    An empty folder gets everything. A folder in use gets only the files that it has lost, and none that it has erased.
    After a full restore, repeat the erasures and legal holds since the backup.
    """
    from comity.api.gateway.files._backup import restore

    with _exit_on_error():
        _, folder = _load(config_path)
        with progress_bar("folders") as progress:
            report = restore(directory, folder, progress)
    _print(report, as_json)
    _exit_if_damaged(report, directory, "Copy them from the other authority with comity attachment mirror")


def _print(report: CopyReport, as_json: bool) -> None:
    if as_json:
        click.echo(json.dumps(asdict(report), indent=2))
    else:
        click.echo(
            f"{report.copied} files copied ({report.copied_bytes} bytes), {report.removed} removed, "
            f"{report.databases} databases copied"
        )


def _exit_if_damaged(report: CopyReport, source: Path, advice: str) -> None:
    if report.damaged:
        count, example = len(report.damaged), report.damaged[0]
        stop(f"{source}: {count} files are damaged and were not copied, such as {example}. {advice}", EXIT_FAILED)
