"""The commands `comity backup`: back up the ledger and the attachments at a gateway, and restore the attachments.

## Backups

If a folder that has had a backup is empty, its disk is probably not mounted. The backup then exits with 3 and writes
nothing. To start a new backup there on purpose, pass `--new`. `comity doctor` fails if the backup is on the gateway's
own device, but cannot tell that two partitions are on one disk.

**The archive** is verified as it grows, and each run checks a slice of its old files again. The first run of a month
also saves [the state for auditors](docs/reference/audit.md#audit-one-period). The backup reads the log with the key in
the gateway's `[attachments.copy]`, or with `--as` and `--key`. The [timers](docs/guides/repair.md#scheduled-backups)
take their options from `/etc/comity/backup-NAME.conf`, which `comity install` writes.

**The attachments** are copied with their legal holds, erasures and log of openings, and with the holds on trucks. The
backup leaves out the queue of files to fetch from the other side, the list of waiting vehicles, and enrolment requests.

- The backup lists its files in `backup-files`. A drill or a restore names each one that is missing from the backup.
- Erased and expired files leave the backup at its next run, unless a legal hold stands on their subject or sender.
- A file that the gateway has merely lost stays in the backup, and the run fails.
- The run also fails if the gateway's folder or database was started anew, because its backup would replace the saved
  legal holds.
- The gateway notices that a stored file has vanished when somebody reads it, at a backup, or in its daily scan. It
  notices a damaged file only when that is read. `comity doctor` then fails until you restore the file, upload it again,
  or give it up as the doctor advises.
"""

import json
import sys
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, nullcontext
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING

import click

from comity._api.protocol.conditions import CONDITION_TYPES
from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError
from comity._api.runtime.stop_signals import StopRequest
from comity._api.runtime.store_record import StoreRecord, keeping_owner
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.cli.archives.mirror import open_mirror, recheck_option
from comity._nodes.cli.connection import gateway_option, signer_options
from comity._nodes.cli.contexts.defaults import first_ready
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import progress_bar
from comity._nodes.cli.servers.move_in import exit_on_error, print_move_report

if TYPE_CHECKING:
    from comity._api.gateway.config import GatewayConfig
    from comity._api.gateway.files.restore_plan import RestorePlan
    from comity._api.gateway.files.transfer.backup_folder import CopyReport
    from comity._api.gateway.managed_shared_storage import ManagedSharedStorage
    from comity._api.gateway.managed_store import ManagedFolder

type _Store = ManagedFolder | ManagedSharedStorage

_FILE = click.Path(path_type=Path, dir_okay=False)
_directory_argument = click.argument("directory", type=click.Path(path_type=Path, file_okay=False))
_config_option = click.option("--config", "config_path", required=True, type=_FILE, help="The gateway's gateway.toml.")
_new_option = click.option("--new", "is_new", is_flag=True, help="Begin again where an earlier backup has gone.")
_json_option = click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")


@click.group(cls=OrderedGroup)
def backup() -> None:
    """Back up the ledger and the attachments, and restore the attachments.

    Run these on a gateway's machine, as its user. The gateway exports the time of each successful backup, for the alert
    ComityBackupStale. `comity restore` restores the ledger.

    Exit status: 0 success, 1 data is damaged or lost, 2 usage error, 3 a disk or a server is unavailable.
    """


@contextmanager
def _opened(config_path: Path) -> Iterator[tuple[GatewayConfig, _Store]]:
    """Yield a gateway's configuration, and its shared storage or else its attachments folder."""
    from comity._api.gateway.managed_store import ManagedFolder
    from comity._nodes.config import load_gateway_config

    config = load_gateway_config(config_path)
    if config.attachments is None:
        raise UsageError(f"{config_path}: this gateway has no [attachments]; for an archive alone, use comity mirror")
    if config.attachments.shared is None:
        yield config, ManagedFolder(config.attachments.directory)
        return
    # First, because the missing extra is named by this module's library.
    from comity._api.gateway.files.transfer.shared_state import SharedState
    from comity._api.gateway.managed_shared_storage import ManagedSharedStorage

    with closing(SharedState(config.attachments.shared)) as shared:
        yield config, ManagedSharedStorage(shared, config.authority)


@backup.command("archive")
@_directory_argument
@_config_option
@click.option(
    "--policy", "--trust", "policy_path", type=_FILE, help="Your trust file. Default: `policy` in gateway.toml."
)
@gateway_option(required=False)
@click.option("--fallback-gateway", "fallbacks", multiple=True, metavar="URL", help="Read here if it is not ready.")
@signer_options
@recheck_option
@_new_option
@_json_option
def backup_archive(
    directory: Path,
    config_path: Path,
    policy_path: Path | None,
    gateway: str | None,
    participant_id: str | None,
    key: KeyLocation | None,
    as_json: bool,
    recheck: int,
    is_new: bool = False,
    fallbacks: tuple[str, ...] = (),
) -> None:
    """Add the ledger's new entries to the verified archive in DIRECTORY, as `comity mirror --once` does.

    By default it reads from the gateway's own address, as the participant in `[attachments.copy]`. The state at the end
    of each month is kept in DIRECTORY.states (see `comity state`), from where the gateway serves it to auditors.
    """
    from comity._nodes.config import Address
    from comity._nodes.setup.doctor.machine import local_address

    with exit_on_error(), _opened(config_path) as (config, store):
        if not is_new:
            store.require_earlier_backup("archive", directory)
        policy_path = policy_path or config.policy
        if policy_path is None:
            raise UsageError(f"{config_path} names no policy: pass your trust file with --policy")
        if participant_id is None:
            if config.copying is None:
                raise UsageError(f"{config_path} has no [attachments.copy]: name an auditor with --as and --key")
            participant_id, key = config.copying.participant, config.copying.key_file
        if gateway is None:
            address = local_address(Address(config.http_host, config.http_port))
            gateway = f"{'https' if config.public_tls else 'http'}://{address}"
        gateway = first_ready((gateway, *fallbacks))
        began_s = int(time.time())
        mirror = open_mirror(directory, gateway, policy_path, None, participant_id, key, as_json, recheck)
        with closing(StopRequest()) as stop_request:
            mirror.run(stop_request, every_s=0, once=True)
        if stop_request.stop:
            raise UnavailableError("interrupted: the archive is consistent, but not up to date")
        if mirror.is_behind:
            raise UnavailableError("no backup was made: let the gateway catch up, or name another with --gateway")
        store.record_success("archive", directory, began_s)


@backup.command("attachments")
@_directory_argument
@_config_option
@_new_option
@_json_option
def backup_attachments(directory: Path, config_path: Path, as_json: bool, is_new: bool = False) -> None:
    """Copy new attachments, holds and erasures to DIRECTORY, while the gateway runs.

    Files that the gateway has erased or expired are removed from the backup. Files that it has lost stay there, and so
    do those under a legal hold. While deletion is paused, nothing is removed.
    """
    with exit_on_error(), _opened(config_path) as (_, store):
        if not is_new:
            store.require_earlier_backup("attachments", directory)
        began_s = int(time.time())
        with progress_bar("folders") as progress:
            report = store.back_up(directory, progress)
        _print(report, as_json)
        if report.held:
            count, example = len(report.held), report.held[0]
            _warn(f"{count} deleted files stay in the backup while a legal hold stands, such as {example}")
        store.accept_backup(report, directory, began_s)


@backup.command("restore")
@_directory_argument
@_config_option
@click.option("--drill", is_flag=True, help="Verify the whole backup and show the plan. Change nothing.")
@click.option("--yes", is_flag=True, help="Carry out the plan without asking.")
@click.option("--accept-loss", is_flag=True, help="Like --yes, but never pair a current database with another bucket.")
@_json_option
def backup_restore(
    directory: Path, config_path: Path, as_json: bool, accept_loss: bool = False, drill: bool = False, yes: bool = False
) -> None:
    """Restore a stopped gateway's attachments, or shared storage, from the backup in DIRECTORY.

    It returns whatever is lacking, except erased files. It shows its plan first, and asks. Without a terminal, it needs
    --yes for any plan that does more to shared storage than put lost files back.

    If holds since the backup may be lost, nothing is deleted until you have placed them again. Then run this command
    again, answer its last question, and repeat the erasures since the backup.
    """
    from comity._api.gateway.managed_store import ManagedFolder, refuse_if_damaged

    with exit_on_error(), _opened(config_path) as (_, store):
        plan = store.plan_restore(directory)
        click.echo("\n  - ".join(("A restore would:" if drill else "The restore will:", *plan.steps())), err=True)
        if drill:
            _finish_drill(directory, plan, as_json)
            return
        is_attended = _has_terminal() and not (yes or accept_loss or as_json)
        has_consent = yes or (accept_loss and (plan.lost_since_s is not None or not plan.changes_bucket))
        must_ask = (is_attended or plan.needs_consent) and not has_consent
        if must_ask and (as_json or not _agrees("Restore?")):
            raise UsageError("nothing was changed; --yes restores without asking")
        if isinstance(store, ManagedFolder):
            with keeping_owner(config_path, store.folder):
                with progress_bar("folders") as progress:
                    report = store.restore(directory, StoreRecord.beside(config_path), progress)
                _print(report, as_json)
                _warn_of_undone_erasures(store)
                _offer_to_resume(store, is_attended)
            advice = "The other authority may have the attachments (comity attachment mirror), but no database of yours"
            refuse_if_damaged(report, directory, advice)
            _refuse_if_incomplete(directory, advice)
            return
        with progress_bar("folders") as progress:
            moved = store.restore(directory, plan.lost if has_consent or must_ask else [], progress)
        if missing := store.describe_missing():
            _warn(missing)
        _offer_to_resume(store, is_attended)
        print_move_report(moved, as_json)


def _warn(text: str) -> None:
    click.echo(f"warning: {text}", err=True)


def _warn_of_undone_erasures(store: ManagedFolder) -> None:
    for subject in store.incomplete_erasures():
        _warn(f"{subject} has files from before its erasure: run comity erase again")


def _has_terminal() -> bool:
    return sys.stdin.isatty()


def _agrees(question: str) -> bool:
    try:
        return click.confirm(question, default=False, err=True)
    except click.Abort:  # also the end of the input, as under a timer
        click.echo(err=True)
        return False


def _finish_drill(directory: Path, plan: RestorePlan, as_json: bool) -> None:
    from comity._api.gateway.files.backup import damaged_files

    with progress_bar("folders") as progress:
        plan.damaged = damaged_files(directory, progress)
    if as_json:
        click.echo(json.dumps(asdict(plan), indent=2))
    if plan.damaged:
        detail = f"{len(plan.damaged)} files are damaged or missing, such as {plan.damaged[0]}"
        raise RefusedError(f"{directory}: {detail}. Remove them there, and back up again")
    _refuse_if_incomplete(directory, "Back up again")
    if not as_json:
        click.echo("every file of the backup is intact; nothing was changed")


def _refuse_if_incomplete(directory: Path, advice: str) -> None:
    from comity._api.gateway.files.backup import missing_files

    count, names = missing_files(directory)
    for name in names:
        click.echo(f"missing: {name}", err=True)
    if count:
        raise RefusedError(f"{directory}: {count} files of the last complete backup are missing. {advice}")


def _offer_to_resume(store: _Store, is_attended: bool) -> None:
    if (advice := store.describe_pause()) is not None:
        _warn(advice)
        if is_attended and _agrees("Are all holds in place, so that files may be deleted again?"):
            _confirm(store, erase_missing=False)


@backup.command("confirm")
@_config_option
@click.option("--keep-missing", is_flag=True, help="Keep the files that a restore found missing. This is the default.")
@click.option("--erase-missing", is_flag=True, help="Delete those files for ever, except the ones under a legal hold.")
@click.option("--accept-loss", is_flag=True, help="Only give up the files that have vanished, so that checks pass.")
@click.option("--accept-store", is_flag=True, help="Only let the gateway start on an empty or another store.")
def backup_confirm(
    config_path: Path, keep_missing: bool, erase_missing: bool, accept_loss: bool = False, accept_store: bool = False
) -> None:
    """Let the gateways delete files again, after a restore or after their database and files have disagreed.

    This is the last question of `comity backup restore`, for scripts and for a gateway that keeps running.
    """
    with exit_on_error(), _opened(config_path) as (_, store):
        if keep_missing + erase_missing + accept_loss + accept_store > 1:
            raise UsageError("expected at most one of --keep-missing and --erase-missing, or an --accept option alone")
        if (why := store.describe_mismatch(StoreRecord.beside(config_path))) is not None:
            if not accept_store:
                raise UsageError(f"{why}. {CONDITION_TYPES['store_missing'].remedy}")
            _accept_store(store, config_path)
        elif accept_store:
            click.echo("no store is missing")
        elif accept_loss:
            if lost := store.losses():
                store.accept_losses(lost)
                for name in store.held_among(lost):
                    _warn(f"{name} is under a legal hold")
                _warn("if a backup has any of these files, it fails until comity backup restore returns them")
            click.echo("\n".join((*lost, f"gave up {len(lost)} lost files")))
        else:
            store.sync_journals()
            if store.describe_pause() is None:
                click.echo("no restore awaits confirmation")
            else:
                _confirm(store, erase_missing=erase_missing)


def _accept_store(store: _Store, config_path: Path) -> None:
    from comity._api.gateway.managed_store import ManagedFolder

    with keeping_owner(config_path, store.folder) if isinstance(store, ManagedFolder) else nullcontext():
        store.accept_as_store(StoreRecord.beside(config_path))
        if isinstance(store, ManagedFolder):
            _warn_of_undone_erasures(store)
    click.echo(
        "accepted. Start the gateway without [attachments.copy], or erased files come back. Place every legal hold "
        "again, run comity backup confirm, and repeat every erasure. Nothing is deleted until that confirmation."
    )


def _confirm(store: _Store, *, erase_missing: bool) -> None:
    count = store.confirm(erase_missing=erase_missing)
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
