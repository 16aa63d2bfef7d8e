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
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager, nullcontext
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING

import click

from comity._api.protocol.conditions import CONDITION_TYPES
from comity._api.runtime.store_record import StoreRecord
from comity._ledger.errors import Misuse
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.paths import is_vacant
from comity._nodes.cli.archives.mirror import Mirror, StopRequest, recheck_option
from comity._nodes.cli.connection import gateway_option, signer_options
from comity._nodes.cli.contexts.defaults import first_ready
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import progress_bar, stop
from comity._nodes.cli.servers.move_in import exit_on_error, print_move_report
from comity._nodes.cli.stores import keeping_owner
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE

if TYPE_CHECKING:
    from comity._api.gateway.config import GatewayConfig
    from comity._api.gateway.files.restore_plan import RestorePlan
    from comity._api.gateway.files.storage.interfaces import Database
    from comity._api.gateway.files.transfer.backup_folder import CopyReport
    from comity._api.gateway.files.transfer.shared_state import SharedState
    from comity._api.gateway.files.transfer.tables import StateTables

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
def _opened(config_path: Path) -> Iterator[tuple[GatewayConfig, Path | SharedState]]:
    """Yield a gateway's configuration, and its shared storage or else its attachments folder."""
    from comity._nodes.config import load_gateway_config

    config = load_gateway_config(config_path)
    if config.attachments is None:
        raise Misuse(f"{config_path}: this gateway has no [attachments]; for an archive alone, use comity mirror")
    if config.attachments.shared is None:
        yield config, config.attachments.directory
        return
    from comity._api.gateway.files.transfer.shared_state import SharedState

    with closing(SharedState(config.attachments.shared)) as shared:
        yield config, shared


def _record_success(place: Path | SharedState, what: str, directory: Path, began_s: int) -> None:
    from comity._api.gateway.backup_times import backup_at, record_backup, record_device, record_states
    from comity._ledger.audit.periods.states import default_folder

    stamps = place if isinstance(place, Path) else place.database
    if what == "archive":
        record_states(stamps, default_folder(directory))
    if isinstance(place, Path):
        record_device(place, what, directory)
    for name in (backup_at(what, directory), what):
        record_backup(stamps, name, began_s)


def _exit_if_vanished(place: Path | SharedState, what: str, directory: Path) -> None:
    from comity._api.gateway.backup_times import backup_at, last_backup_s

    stamps = place if isinstance(place, Path) else place.database
    if is_vacant(directory) and last_backup_s(stamps, backup_at(what, directory)):
        advice = "Mount its disk. To begin a new backup there, run this command once with --new"
        stop(f"{directory} had a backup, and is now empty or absent. {advice}", EXIT_UNAVAILABLE)


def _tables(place: Path | SharedState) -> AbstractContextManager[StateTables]:
    from comity._api.gateway.files.transfer.source_folder import SourceFolder

    return closing(SourceFolder(place, "")) if isinstance(place, Path) else nullcontext(place)


def _index_database(place: Path | SharedState) -> AbstractContextManager[Database]:
    from comity._api.gateway.files.storage.sqlite import SqliteDatabase
    from comity._api.gateway.files.store import INDEX

    return closing(SqliteDatabase(place / INDEX, "")) if isinstance(place, Path) else nullcontext(place.database)


def _losses(place: Path | SharedState) -> list[str]:
    with _tables(place) as tables:
        return tables.losses()


def _accept_losses(place: Path | SharedState, names: list[str]) -> None:
    from comity._api.gateway.files.storage.losses import accept_losses

    with _index_database(place) as database:
        accept_losses(database, names)


def _warn_of_accepted(place: Path | SharedState, names: list[str]) -> None:
    from comity._api.gateway.files.attachment_index import AttachmentIndex
    from comity._api.gateway.files.signed_rows import HOLDS, held_subjects
    from comity._api.gateway.files.transfer.backup_folder import unheld

    hashes = set(map(bytes.fromhex, names))
    with _tables(place) as tables, _index_database(place) as database:
        held = hashes - unheld(AttachmentIndex(database), hashes, held_subjects(tables.signed(HOLDS)))
    for sha256 in sorted(held):
        click.echo(f"warning: {sha256.hex()} is under a legal hold", err=True)
    click.echo(
        "warning: if a backup has any of these files, it fails until comity backup restore returns them", err=True
    )


def _unconfirmed(place: Path | SharedState) -> str | None:
    """Return what the operator must still do before files are deleted again, if anything."""
    from comity._api.gateway.files.journals import describe_pause

    with _tables(place) as tables:
        return describe_pause(dict(tables.select("settings", "name, value")))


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

    with exit_on_error(), _opened(config_path) as (config, place):
        if not is_new:
            _exit_if_vanished(place, "archive", directory)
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
        gateway = first_ready((gateway, *fallbacks))
        began_s = int(time.time())
        mirror = Mirror(directory, gateway, policy_path, None, participant_id, key, as_json, recheck)
        with closing(StopRequest()) as stop_request:
            mirror.run(stop_request, every_s=0, once=True)
        if stop_request.stop:
            stop("interrupted: the archive is consistent, but not up to date", EXIT_UNAVAILABLE)
        if mirror.is_behind:
            stop("no backup was made: let the gateway catch up, or name another with --gateway", EXIT_UNAVAILABLE)
        _record_success(place, "archive", directory, began_s)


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
    from comity._api.gateway.files.backup import back_up
    from comity._api.gateway.files.storage import losses

    with exit_on_error(), _opened(config_path) as (config, place):
        if not is_new:
            _exit_if_vanished(place, "attachments", directory)
        began_s = int(time.time())
        with progress_bar("folders") as progress:
            if isinstance(place, Path):
                report = back_up(place, directory, progress)
            else:
                from comity._api.gateway.files.transfer import backup as shared_backup

                report = shared_backup.back_up(place, directory, config.authority, progress)
        report.unrecoverable = sorted(set(_losses(place)) - set(report.lost))
        _print(report, as_json)
        if report.held:
            detail = f"{len(report.held)} deleted files stay in the backup while a legal hold stands"
            click.echo(f"warning: {detail}, such as {report.held[0]}", err=True)
        source, action = (place, "Stop the gateway and run") if isinstance(place, Path) else ("the bucket", "Run")
        if report.lost:
            stop(
                f"{source} has lost {len(report.lost)} files or erasures that the backup has, such as "
                f"{report.lost[0]}. {action} comity backup restore",
                EXIT_FAILED,
            )
        if report.unrecoverable:
            detail = losses.describe_losses(report.unrecoverable)
            stop(f"{detail}, and the backup does not have them. {losses.ADVICE}", EXIT_FAILED)
        _exit_if_damaged(report, source, "Check the disk; the gateway sets such a file aside when it is next read")
        # Without a recorded success, the alert about stale backups reminds the operator.
        if (advice := _unconfirmed(place)) is not None:
            stop(f"the backup is up to date, but {advice}", EXIT_FAILED)
        _record_success(place, "attachments", directory, began_s)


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
    from comity._api.gateway.files import backup as _backup

    with exit_on_error(), _opened(config_path) as (config, place), ExitStack() as stack:
        if isinstance(place, Path):
            plan = _backup.plan_restore(directory, place)
        else:
            from comity._api.gateway.files.transfer import backup as shared_backup

            plan = shared_backup.plan_restore(directory, place.storage, config.authority)
        click.echo("\n  - ".join(("A restore would:" if drill else "The restore will:", *plan.steps())), err=True)
        if drill:
            _finish_drill(directory, plan, as_json)
            return
        is_attended = _has_terminal() and not (yes or accept_loss or as_json)
        has_consent = yes or (accept_loss and (plan.lost_since_s is not None or not plan.changes_bucket))
        if (is_attended or plan.needs_consent) and not has_consent and (as_json or not _agrees("Restore?")):
            raise Misuse("nothing was changed; --yes restores without asking")
        if isinstance(place, Path):
            stack.enter_context(keeping_owner(config_path, place))
            with progress_bar("folders") as progress:
                report = _backup.restore(directory, place, progress)
            _print(report, as_json)
            _index_restored_folder(place)
            StoreRecord.beside(config_path).adopt(place)
            _offer_to_resume(place, is_attended)
            advice = "The other authority may have the attachments (comity attachment mirror), but no database of yours"
            _exit_if_damaged(report, directory, advice)
            _exit_if_incomplete(directory, advice)
            return
        with progress_bar("folders") as progress:
            moved = shared_backup.restore(directory, place, config.authority, progress)
        if has_consent or is_attended or plan.needs_consent:  # the operator has agreed to give these up
            _accept_losses(place, plan.lost)
        if missing := shared_backup.describe_missing(place):
            click.echo(f"warning: {missing}", err=True)
        _offer_to_resume(place, is_attended)
        print_move_report(moved, as_json)


def _index_restored_folder(folder: Path) -> None:
    """Do what the gateway's next start would, and report the erasures that the restore has undone."""
    from comity._api.gateway.config import AttachmentLimits
    from comity._api.gateway.files.store import AttachmentStore

    AttachmentStore(AttachmentLimits(folder), time.time).close()
    with _tables(folder) as tables:
        for subject in tables.incomplete_erasures():
            click.echo(f"warning: {subject} has files from before its erasure: run comity erase again", err=True)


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
        stop(f"{directory}: {detail}. Remove them there, and back up again", EXIT_FAILED)
    _exit_if_incomplete(directory, "Back up again")
    if not as_json:
        click.echo("every file of the backup is intact; nothing was changed")


def _exit_if_incomplete(directory: Path, advice: str) -> None:
    from comity._api.gateway.files.backup import missing_files

    count, names = missing_files(directory)
    for name in names:
        click.echo(f"missing: {name}", err=True)
    if count:
        stop(f"{directory}: {count} files of the last complete backup are missing. {advice}", EXIT_FAILED)


def _offer_to_resume(place: Path | SharedState, is_attended: bool) -> None:
    if (advice := _unconfirmed(place)) is not None:
        click.echo(f"warning: {advice}", err=True)
        if is_attended and _agrees("Are all holds in place, so that files may be deleted again?"):
            _confirm(place, erase_missing=False)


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
    with exit_on_error(), _opened(config_path) as (_, place), ExitStack() as stack:
        if keep_missing + erase_missing + accept_loss + accept_store > 1:
            raise Misuse("expected at most one of --keep-missing and --erase-missing, or an --accept option alone")
        record = StoreRecord.beside(config_path)
        if (why := _missing_store(place, record)) is not None:
            if not accept_store:
                raise Misuse(f"{why}. {CONDITION_TYPES['store_missing'].remedy}")
            if isinstance(place, Path):
                stack.enter_context(keeping_owner(config_path, place))
            _accept_store(place, record)
            return
        if accept_store:
            click.echo("no store is missing")
            return
        if accept_loss:
            if lost := _losses(place):
                _accept_losses(place, lost)
                _warn_of_accepted(place, lost)
            click.echo("\n".join((*lost, f"gave up {len(lost)} lost files")))
            return
        if not isinstance(place, Path):
            place.journals.sync()
        if _unconfirmed(place) is None:
            click.echo("no restore awaits confirmation")
        else:
            _confirm(place, erase_missing=erase_missing)


def _missing_store(place: Path | SharedState, record: StoreRecord) -> str | None:
    if isinstance(place, Path):
        return record.mismatch(place)
    from comity._api.gateway.files.transfer.preconditions import describe_lost

    return describe_lost(place, record)


def _accept_store(place: Path | SharedState, record: StoreRecord) -> None:
    """Pause deletion first, because this store may lack any legal hold that was ever placed."""
    from comity._api.gateway.files.storage.settings import RESTORED_S, set_default

    if isinstance(place, Path):
        _index_restored_folder(place)
    with _index_database(place) as database, database.transaction() as db:
        set_default(db, RESTORED_S, "0")
    if isinstance(place, Path):
        record.adopt(place)
    else:
        place.blobs.check()
    click.echo(
        "accepted. Start the gateway without [attachments.copy], or erased files come back. Place every legal hold "
        "again, run comity backup confirm, and repeat every erasure. Nothing is deleted until that confirmation."
    )


def _confirm(place: Path | SharedState, *, erase_missing: bool) -> None:
    count = 0
    if isinstance(place, Path):
        from comity._api.gateway.files.journals import end_pause

        with _index_database(place) as index:
            end_pause(index)
    else:
        from comity._api.gateway.files.transfer.backup import confirm

        count = confirm(place, erase_missing=erase_missing)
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
