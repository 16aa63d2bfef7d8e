"""Copies a gateway's attachments folder to a backup while the gateway runs, and restores it.

A backup has the layout of the folder. Every file is verified when it is copied, and the databases (index, holds,
erasures, openings) are consistent snapshots. A run can be interrupted at any time.

Guarantees: those of `api.gateway.files.transfer.backup_folder`, which copies the files. If the gateway's folder has
lost files, holds or deletions, or it or one of its databases was started anew, the backup keeps its own databases. A
folder that is behind its backup, or whose holds were restored from it, is paused (`api.gateway.files.journals`).
"""

import json
import secrets
from contextlib import closing, suppress
from pathlib import Path

from comity._api.gateway.files import truck_hold_backup
from comity._api.gateway.files.attachment_index import AttachmentIndex
from comity._api.gateway.files.journals import DELETIONS, pause
from comity._api.gateway.files.restore_plan import RestorePlan
from comity._api.gateway.files.signed_rows import ERASURES, HOLDS, SignedRow, held_subjects
from comity._api.gateway.files.storage import settings
from comity._api.gateway.files.storage.file_format import decode_stored
from comity._api.gateway.files.storage.folder import JOURNAL
from comity._api.gateway.files.storage.journal import rows_of
from comity._api.gateway.files.store import INDEX
from comity._api.gateway.files.transfer.backup_folder import (
    BACKUP_LOCK,
    COMPLETE,
    GATEWAY_LOCK,
    IDENTITY,
    CopyReport,
    Progress,
    databases_in,
    has_content,
    is_database,
    locked,
    mark_complete,
    names_in,
    notice_databases,
    open_database,
    read_list,
    read_stored,
    remove_unfinished,
    save_files,
    save_verified,
    select_rows,
    subjects_of,
)
from comity._api.gateway.files.transfer.source_folder import SourceFolder
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file, sync
from comity._ledger.errors import LedgerError, Misuse
from comity._ledger.paths import exists, is_dir, is_file, matching, read_if_present

_PREFIXES = tuple(f"{number:02x}" for number in range(256))


def back_up(folder: Path, backup: Path, progress: Progress) -> CopyReport:
    """Bring `backup` up to date with a gateway's `folder`. Raises Misuse or OSError."""
    if not is_file(folder / INDEX):
        raise Misuse(f"{folder}: no gateway has used this folder yet, or its disk is not mounted")
    if backup.resolve().is_relative_to(folder.resolve()):
        raise Misuse(f"{backup}: expected a folder outside {folder}, on another disk")
    if not exists(backup / BACKUP_LOCK) and has_content(backup):
        raise Misuse(f"{backup}: is neither empty nor a backup of attachments")
    report = CopyReport()
    with locked(backup, BACKUP_LOCK, "another backup or restore is using it"):
        if _is_behind(folder, backup):
            with closing(AttachmentIndex(folder / INDEX)) as live:
                pause(live._database)
        held = held_subjects(_holds(folder) + _holds(backup))
        with closing(SourceFolder(folder, "")) as store:
            for number, prefix in enumerate(_PREFIXES):
                listing = save_files(store, backup, int(prefix, 16), held, report)
                recorded = map(bytes.hex, listing.deleted.keys() | listing.pending.keys())
                report.lost += sorted(_deleted(backup, prefix).difference(recorded, report.lost))
                progress(number + 1, len(_PREFIXES))
        if _identity(backup) in (b"", _identity(folder)):  # a lost file must not keep a hold out of the backup
            _copy_truck_holds(folder, backup)
        if not report.lost:
            _claim(folder, backup)
            _claim_databases(folder, backup)
            if _lacks_holds(folder, backup):
                raise Misuse(
                    f"{folder / HOLDS}: lacks holds that {backup} has: stop the gateway, move this file away and run "
                    "comity backup restore"
                )
            links = [(each, bytes.fromhex(name)) for name in report.held for each in subjects_of(backup, name)]
            report.databases = _copy_databases(databases_in(folder), backup)
            with (
                open_database(backup / INDEX) as index,
                index,
            ):  # the gateway has forgotten what deleted files are about
                index.executemany("INSERT INTO about VALUES (?, ?) ON CONFLICT (subject, sha256) DO NOTHING", links)
            mark_complete(backup)
    return report


def _copy_truck_holds(source: Path, target: Path) -> None:
    for name in notice_databases(source):
        truck_hold_backup.add(truck_hold_backup.read(source / name), target / name)


def _completed_s(backup: Path) -> int:
    """Return when the last complete run ended. Earlier releases left only file times, which copying may change."""
    with suppress(ValueError, TypeError, KeyError):
        return int(json.loads((backup / COMPLETE).read_bytes())["time_s"])
    return int(min(path.stat().st_mtime for path in (backup / COMPLETE, backup / HOLDS) if exists(path)))


def _count_files(root: Path) -> int:
    return sum(len(names_in(root, prefix)) for prefix in _PREFIXES)


def _inventory(backup: Path) -> tuple[list[str], int, bool]:
    """Return the databases and the number of files of the last complete run, and whether it listed them."""
    try:
        inventory = json.loads(read_if_present(backup / COMPLETE) or "{}")
        return (
            [str(name) for name in inventory.get("databases", ())],
            int(inventory.get("files", 0)),
            "listed" in inventory,
        )
    except (ValueError, TypeError, AttributeError) as error:
        raise Misuse(f"{backup / COMPLETE}: is damaged: back up again, or empty this file to restore") from error


def _ruined_databases(backup: Path) -> list[str]:
    """Return the names of the backup's databases that have vanished, or are no databases any more."""
    present = (name for name in (HOLDS, ERASURES, INDEX) if exists(backup / name))
    return sorted(name for name in {*_inventory(backup)[0], *present} if not is_database(backup / name))


def missing_files(backup: Path) -> tuple[int, list[str]]:
    """Return how many files the backup has lost since its last complete run, and their names if it listed them."""
    _, count, is_listed = _inventory(backup)
    names = [
        name for each in _PREFIXES if is_listed for name in sorted(read_list(backup, each) - names_in(backup, each))
    ]
    return max(len(names), count - _count_files(backup)), names  # a list may be lost with its files


def _lacks_holds(folder: Path, backup: Path) -> bool:
    return bool({row.id for row in _holds(backup)} - {row.id for row in _holds(folder)})


def _is_behind(folder: Path, backup: Path) -> bool:
    return bool(_identity(backup)) and (_lacks_holds(folder, backup) or not _continues(folder, backup))


def _holds(root: Path) -> list[SignedRow]:
    sql = f"SELECT {', '.join(SignedRow._fields)} FROM {{}}"
    return [SignedRow(*row) for row in select_rows(root / HOLDS, ERASURES, sql)]  # see `SignedRecords` for the name


def _identity(root: Path) -> bytes:
    try:
        return (root / IDENTITY).read_bytes()
    except FileNotFoundError:
        return b""


def _claim(folder: Path, backup: Path) -> None:
    """Bind a new backup to the folder. Raises Misuse if it is another folder's, whose holds would be replaced."""
    if not _identity(backup):
        identity = _identity(folder) or f"{secrets.token_hex(16)}\n".encode()
        for root in (folder, backup):
            replace_file(root / IDENTITY, identity, PRIVATE_FILE_MODE)
    elif _identity(folder) != _identity(backup):
        raise Misuse(
            f"{folder}: is not the folder whose holds and erasures are in {backup}: stop the gateway, move the folder "
            "away and run comity backup restore, or back up to a new folder"
        )


def _database_identity(path: Path) -> int:
    """Return the random number that a database shares with its copies, or 0 if it was never backed up."""
    with open_database(path) as database:
        return int(database.execute("PRAGMA application_id").fetchone()[0])


def _refuse_recreated(folder: Path, backup: Path) -> None:
    """Raise Misuse if the gateway has replaced a lost database with an empty one, which lacks the backup's rows."""
    for saved in databases_in(backup):
        live = folder / saved.name
        if is_database(live) and _database_identity(saved) not in (0, _database_identity(live)):
            raise Misuse(
                f"{live}: was started anew, and lacks what {saved} has: stop the gateway, move this file away and "
                "run comity backup restore, or back up to a new folder"
            )


def _claim_databases(folder: Path, backup: Path) -> None:
    """Give each database an identity before it is first copied. Raises Misuse if one was started anew."""
    _refuse_recreated(folder, backup)
    for path in databases_in(folder):
        if not _database_identity(path):
            with open_database(path) as database:
                database.execute(f"PRAGMA application_id = {secrets.randbelow(2**31 - 1) + 1}")


def plan_restore(backup: Path, folder: Path) -> RestorePlan:
    """Return what `restore` would do. Raises Misuse or OSError, and changes nothing."""
    _check_restore(backup, folder)
    lacking, erased = _lacking_databases(backup, folder), _journaled_deletions(folder)
    index = backup if backup / INDEX in lacking else folder
    files = (names_in(backup, each) - names_in(folder, each) - _deleted(index, each) - erased for each in _PREFIXES)
    plan = RestorePlan(str(folder), sum(map(len, files)), [path.name for path in lacking])
    for name in notice_databases(backup):
        saved = truck_hold_backup.read(backup / name)
        plan.truck_holds += truck_hold_backup.describe_returning(saved, truck_hold_backup.read(folder / name))
    return plan


def damaged_files(backup: Path, progress: Progress) -> list[str]:
    """Verify every file and database of a backup, and return the names of the damaged ones."""
    with locked(backup, BACKUP_LOCK, "another backup or restore is using it"):
        damaged = _ruined_databases(backup)
        for path in databases_in(backup):
            with open_database(path) as database:
                damaged += [path.name] if database.execute("PRAGMA quick_check").fetchall() != [("ok",)] else []
        for number, prefix in enumerate(_PREFIXES):
            for name in sorted(names_in(backup, prefix)):
                try:
                    decode_stored(bytes.fromhex(name), read_stored(backup, name))
                except LedgerError:
                    damaged.append(name)
            progress(number + 1, len(_PREFIXES))
    return damaged


def _check_restore(backup: Path, folder: Path) -> None:
    if not is_file(backup / COMPLETE):
        raise Misuse(
            f"{backup}: is not a complete backup of attachments. If it was one, and has lost only its file "
            f"{COMPLETE}, create that as an empty file"
        )
    if is_dir(folder) and databases_in(folder) and not _continues(folder, backup):
        if _identity(folder) and not _identity(backup):
            raise Misuse(f"{backup}: has no {IDENTITY}. If it is the backup of {folder}, copy that file from there")
        raise Misuse(f"{folder}: was started empty, and lacks the backup's holds and erasures: move it away first")
    _refuse_recreated(folder, backup)


def _lacking_databases(backup: Path, folder: Path) -> list[Path]:
    """A database that has survived is newer than the backup's."""
    return [path for path in databases_in(backup) if not is_database(folder / path.name)]


def _journaled_deletions(folder: Path) -> set[str]:
    """Return the deletions that a folder without its index still knows."""
    entries = () if is_database(folder / INDEX) else matching(folder / JOURNAL / DELETIONS, "*/*")
    return {row[0] for path in entries for row in rows_of(DELETIONS, path.name, path.read_bytes())}


def restore(backup: Path, folder: Path, progress: Progress) -> CopyReport:
    """Restore a stopped gateway's `folder`: all of it if it is empty, otherwise only the files and databases
    that it lacks.

    Files that the folder records as deleted are not restored. Raises Misuse or OSError.
    """
    _check_restore(backup, folder)
    report = CopyReport()
    with (
        locked(folder, GATEWAY_LOCK, "stop the gateway first"),
        locked(backup, BACKUP_LOCK, "another backup or restore is using it"),
        closing(SourceFolder(backup, "")) as saved,
    ):
        replace_file(folder / IDENTITY, _identity(backup), PRIVATE_FILE_MODE)
        erased = _journaled_deletions(folder)
        lacking = _lacking_databases(backup, folder)
        report.damaged = [name for name in _ruined_databases(backup) if not is_database(folder / name)]
        # The holds come last: a run that is interrupted before the pause is set still finds them lacking.
        report.databases = _copy_databases([path for path in lacking if path.name != HOLDS], folder)
        if INDEX in report.damaged:
            AttachmentIndex(folder / INDEX).close()  # the gateway fills it from the files
        if (backup / HOLDS in lacking or HOLDS in report.damaged) and not exists(folder / JOURNAL / HOLDS):
            # Without the backup's holds, every hold since the beginning must be placed again.
            _await_confirmation(folder, 0 if HOLDS in report.damaged else _completed_s(backup))
        elif exists(folder / COMPLETE) and not exists(folder / JOURNAL / HOLDS):
            _await_confirmation(folder, _completed_s(folder))  # somebody has copied a backup here
        if backup / HOLDS in lacking:
            report.databases += _copy_databases([backup / HOLDS], folder)
        _copy_truck_holds(backup, folder)
        _request_reconciliation(folder)
        _forget_lost_journals(folder)
        for number, prefix in enumerate(_PREFIXES):
            remove_unfinished(folder, prefix)
            for name in sorted(names_in(backup, prefix) - names_in(folder, prefix) - _deleted(folder, prefix) - erased):
                if (raw := saved.read_stored(bytes.fromhex(name))) is not None:
                    save_verified(raw, folder, name, report)
            progress(number + 1, len(_PREFIXES))
    return report


def pause_if_holds_are_lost(folder: Path) -> None:
    """Pause deletion in a used folder that has lost both records of its holds, so that no comparison would notice."""
    if not is_database(folder / HOLDS) and not any(matching(folder / JOURNAL / HOLDS, "*/*")):
        AttachmentIndex(folder / INDEX).close()  # it may be lost too
        _await_confirmation(folder, 0)


def _await_confirmation(folder: Path, backup_s: int) -> None:
    with open_database(folder / INDEX) as index, index:
        index.execute(settings.TABLE)
        settings.set_default(index, settings.RESTORED_S, str(backup_s))


def _forget_lost_journals(folder: Path) -> None:
    """A backup has no journals. The gateway writes them anew, and must not take their absence for a rollback."""
    for journal, name in ((HOLDS, HOLDS), (ERASURES, ERASURES), (DELETIONS, INDEX)):
        if is_database(folder / name) and not exists(folder / JOURNAL / journal):
            with open_database(folder / name) as database, database:
                database.execute(settings.TABLE)
                settings.remove_setting(database, f"{settings.JOURNAL} {journal}")


def _request_reconciliation(folder: Path) -> None:
    """Have the next start compare the index with the files."""
    with open_database(folder / INDEX) as index, index:
        index.execute(settings.TABLE)
        settings.remove_setting(index, settings.RECONCILED_S)


def _continues(folder: Path, backup: Path) -> bool:
    """Return whether the folder is the one that was backed up, and its index, if it has one, lacks no deletion."""
    if _identity(folder) != _identity(backup):
        return False
    has_index = exists(folder / INDEX)
    return not has_index or all(
        _deleted(backup, prefix) <= _deleted(folder, prefix) | _pending(folder, prefix) for prefix in _PREFIXES
    )


def _deleted(root: Path, prefix: str) -> set[str]:
    if not exists(root / INDEX):
        return set()
    bounds = bytes.fromhex(prefix), bytes.fromhex(prefix) + b"\xff" * 31
    with open_database(root / INDEX) as index:
        return {row[0].hex() for row in index.execute("SELECT * FROM deleted WHERE sha256 BETWEEN ? AND ?", bounds)}


def _pending(root: Path, prefix: str) -> set[str]:
    sql, start = "SELECT sha256 FROM {} WHERE sha256 BETWEEN ? AND ?", bytes.fromhex(prefix)
    return {row[0].hex() for row in select_rows(root / INDEX, "pending_deletions", sql, start, start + b"\xff" * 31)}


def _copy_databases(paths: list[Path], target: Path) -> int:
    """Snapshot databases into `target`, and return their number."""
    for path in paths:
        partial = target / f".{path.name}.part"
        partial.unlink(missing_ok=True)
        partial.touch(PRIVATE_FILE_MODE)
        with open_database(path) as original, open_database(partial) as copy:
            original.backup(copy)
        sync(partial)
        # SQLite would apply the journal of the database that was here before.
        for suffix in ("-wal", "-shm", "-journal"):
            (target / f"{path.name}{suffix}").unlink(missing_ok=True)
        partial.replace(target / path.name)
    sync(target)
    return len(paths)
