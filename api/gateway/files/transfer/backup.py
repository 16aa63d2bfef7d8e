"""Backs up shared storage to a folder while the gateways run, and restores it.

The backup has the layout of a gateway's folder. Each run is counted in the database and in the backup, so both
directions can tell whether the database still has everything since the last run.

Guarantees: those of `api.gateway.files.transfer.backup_folder`, which copies the files. A database that was lost or
rolled back changes nothing in the backup. A restore follows the rule in `api.gateway.files.journals`. A database that
is found behind the backup is paused, and stays so after the restore, until the operator confirms that no hold is
missing.
"""

import json
import secrets
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import NamedTuple, NoReturn

from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.files import truck_hold_backup
from comity._api.gateway.files.attachment_index import AttachmentIndex
from comity._api.gateway.files.journals import DELETIONS, end_disagreement, end_pause, pause, signed_row
from comity._api.gateway.files.notices import LASTING_KINDS, NoticeStore
from comity._api.gateway.files.opening_log import OpeningLog
from comity._api.gateway.files.restore_plan import RestorePlan
from comity._api.gateway.files.signed_records import SignedRecords
from comity._api.gateway.files.signed_rows import (
    ERASURES,
    HOLDS,
    SignedRow,
    append_signed,
    held_subjects,
    legal_holds_in_force,
)
from comity._api.gateway.files.storage.missing_files import (
    keep_missing,
    missing_files,
    record_missing,
    subjects_of_missing,
)
from comity._api.gateway.files.storage.retention import read_announcements, restore_announcements
from comity._api.gateway.files.storage.settings import (
    BUCKET_PAIRED,
    DISAGREED_S,
    IDENTITY,
    RECONCILED_DATABASE,
    RESTORED_S,
)
from comity._api.gateway.files.storage.sqlite import SqliteDatabase
from comity._api.gateway.files.store import INDEX, AttachmentStore
from comity._api.gateway.files.transfer import backup_folder, records
from comity._api.gateway.files.transfer.backup_folder import CopyReport, Progress
from comity._api.gateway.files.transfer.move_in import MoveReport, merge_files, merge_records
from comity._api.gateway.files.transfer.shared_state import SharedState
from comity._api.gateway.files.transfer.source_folder import SourceFolder, database_file, locked_folder, name_in_folder
from comity._api.gateway.files.transfer.tables import FIRST_BYTES, OPENINGS, StateTables
from comity._api.gateway.shared_storage import SharedStorage
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file
from comity._ledger.errors import Misuse

_MANIFEST = "backup-of-shared-storage.json"
# Set while a restore fills an empty bucket, or a database that is behind the backup.
_RESTORING = "restoring"
_NAMED_SUBJECTS = 20


class _Manifest(NamedTuple):
    """`runs` have finished. The last has everything before `began_s`, and read the bucket with this `identity`."""

    name: str
    owner: str
    identity: str
    runs: int
    began_s: int
    # Whether that bucket had every file of the backup.
    was_bucket_complete: bool = True
    retentions: dict[str, list[int]] | None = None

    @property
    def setting(self) -> str:
        return f"backup_runs {self.name}"

    def is_continued_by(self, shared: SharedState) -> bool:
        return int(shared.setting(self.setting) or 0) >= self.runs


def _read_manifest(backup: Path) -> _Manifest | None:
    try:
        return _Manifest(**json.loads((backup / _MANIFEST).read_bytes()))
    except FileNotFoundError:
        return None
    except (ValueError, TypeError) as error:
        raise Misuse(f"{backup / _MANIFEST}: is damaged: {error}") from error


def _write_manifest(backup: Path, manifest: _Manifest) -> None:
    replace_file(backup / _MANIFEST, json.dumps(manifest._asdict()).encode(), PRIVATE_FILE_MODE)


def back_up(shared: SharedState, backup: Path, authority: str, progress: Progress) -> CopyReport:
    """Bring `backup` up to date. Raises Misuse or OSError."""
    began_s, report = int(time.time()), CopyReport()
    if _read_manifest(backup) is None and backup_folder.has_content(backup):
        raise Misuse(f"{backup}: is neither empty nor a backup of shared storage: move it away, or name a new folder")
    with (
        backup_folder.locked(backup, backup_folder.BACKUP_LOCK, "another backup or restore is using it"),
        closing(SourceFolder(backup, authority)) as saved,
    ):
        manifest = _read_manifest(backup) or _start(shared, backup)
        if shared.setting(_RESTORING):
            raise Misuse("a restore has not finished: run comity backup restore again")
        if manifest.owner != shared.storage.owner:
            raise Misuse(f"{backup}: expected a backup of {shared.storage.owner}, got one of {manifest.owner}")
        if not manifest.is_continued_by(shared):
            _refuse_and_pause(
                shared, f"the database lacks what {backup} has: it is another one, was started anew or was rolled back"
            )
        shared.blobs.check()
        shared.journals.sync()
        # First, so that a lost file never keeps a hold out of the backup.
        _save_records(shared, saved, authority)
        AttachmentIndex(backup / INDEX).close()
        held = held_subjects(saved.signed(HOLDS))
        with closing(SqliteDatabase(backup / INDEX, "")) as index:
            for first_byte in FIRST_BYTES:
                _save_files(shared, saved, index, first_byte, held, report)
                progress(first_byte + 1, len(FIRST_BYTES))
        report.databases = 1  # the shared one
        manifest = manifest._replace(
            identity=str(shared.setting(IDENTITY)),
            runs=manifest.runs + 1,
            # Until a restore is confirmed, the holds and erasures since its backup are still missing.
            began_s=int(shared.setting(RESTORED_S) or began_s),
            was_bucket_complete=not report.lost,
            retentions=read_announcements(shared.database),
        )
        shared.set_setting(manifest.setting, str(manifest.runs))
        _write_manifest(backup, manifest)
        backup_folder.mark_complete(backup)
    return report


def _refuse_and_pause(shared: SharedState, reason: str) -> NoReturn:
    pause(shared.database)
    raise Misuse(
        f"{reason}. Nothing is deleted until you run comity backup restore. If this is another storage's backup, run "
        "comity backup confirm, and back up to a new folder"
    )


def _start(shared: SharedState, backup: Path) -> _Manifest:
    manifest = _Manifest(secrets.token_hex(16), shared.storage.owner, "", 0, 0)
    _write_manifest(backup, manifest)
    # Keeps a gateway with a folder of its own from backing up over this one.
    replace_file(backup / backup_folder.IDENTITY, manifest.name.encode(), PRIVATE_FILE_MODE)
    return manifest


def _truck_holds(tables: StateTables) -> list[truck_hold_backup.Row]:
    return tables.select("notices", truck_hold_backup.COLUMNS, truck_hold_backup.LASTING, LASTING_KINDS)


def _save_records(shared: SharedState, saved: SourceFolder, authority: str) -> None:
    """Save the holds, erasures, openings and the cursor key. Other notices have names, and expire within the hour."""
    truck_hold_backup.add(_truck_holds(shared), database_file(saved.root, "notices", authority))
    for table in (HOLDS, ERASURES):
        path, rows = database_file(saved.root, table, authority), shared.signed(table)
        if {row.id for row in saved.signed(table)} - {row.id for row in rows}:
            _refuse_and_pause(shared, f"the database has lost {table} that {saved.root} has")
        SignedRecords(path).close()
        with closing(SqliteDatabase(path, "")) as database, database.transaction(table) as db:
            db.execute(f"DELETE FROM {name_in_folder(table)}")
            append_signed(db, name_in_folder(table), rows)
    path = database_file(saved.root, OPENINGS, authority)
    OpeningLog(path).close()
    with closing(SqliteDatabase(path, "")) as database:
        records.merge_openings([shared], saved, database)
    if (key := shared.cursor_key()) is not None:
        NoticeStore(saved.root, authority).close()
        path = database_file(saved.root, "keys", authority)
        with closing(SqliteDatabase(path, "")) as database, database.transaction() as db:
            db.execute("UPDATE keys SET key = ? WHERE name = 'cursors'", (key,))


def _save_files(
    shared: SharedState,
    saved: SourceFolder,
    index: SqliteDatabase,
    first_byte: int,
    held: dict[str, int],
    report: CopyReport,
) -> None:
    indexed, present, deleted, deferred = backup_folder.save_files(shared, saved.root, first_byte, held, report)
    if any(_is_unknown(shared, each) for each in present - indexed - deleted.keys()):
        shared.set_setting(RECONCILED_DATABASE, None)  # no erasure relies on the index until it is reconciled

    deletions = sorted(deleted.items() - saved.deleted(first_byte).items())
    pending = deferred.items() - saved.pending_deletions(first_byte).items()
    links = shared.links(first_byte) - saved.links(first_byte)
    gone = {each for _, each in saved.links(first_byte) if each in deleted} - set(saved.hashes(first_byte))
    with index.transaction() as db:
        db.executemany("INSERT INTO about VALUES (?, ?)", links)
        db.executemany("INSERT INTO pending_deletions VALUES (?, ?) ON CONFLICT (sha256) DO NOTHING", pending)
        db.executemany("INSERT INTO deleted VALUES (?, ?) ON CONFLICT (sha256) DO NOTHING", deletions)
        db.executemany("DELETE FROM pending_deletions WHERE sha256 = ?", [row[:1] for row in deletions])
        db.executemany("DELETE FROM about WHERE sha256 = ?", [(each,) for each in gone])


def _is_unknown(shared: SharedState, sha256: bytes) -> bool:
    index = shared.index
    return not (index.unsettled(sha256) or index.find(sha256) or index.is_deleted(sha256))


def _checked_manifest(backup: Path, storage: SharedStorage) -> _Manifest:
    manifest = _read_manifest(backup)
    if manifest is None:
        raise Misuse(f"{backup}: is not a backup of shared storage; for that of a folder, run comity gateway move-in")
    if manifest.owner != storage.owner:
        raise Misuse(f"{backup}: expected a backup of {storage.owner}, got one of {manifest.owner}")
    return manifest


def plan_restore(backup: Path, storage: SharedStorage, authority: str) -> RestorePlan:
    """Return what `restore` would do. Raises Misuse or OSError, and changes nothing."""
    manifest = _checked_manifest(backup, storage)
    with closing(SharedState(storage, read_only=True)) as shared, locked_folder(backup, authority) as saved:
        records.check_signed(saved, authority)
        in_bucket, journals = _bucket_identity(shared, manifest), shared.journals
        holds = shared.signed(HOLDS) + [signed_row(row) for row in journals.lacking(HOLDS)]
        erased = {bytes.fromhex(name): at_s for name, at_s in journals.lacking(DELETIONS)}
        plan = RestorePlan(
            f"the bucket {shared.blobs.place}",
            holds=len({row.id for row in holds + saved.signed(HOLDS)}) - len(shared.signed(HOLDS)),
            deletions=len(erased),
            lost_since_s=None if manifest.is_continued_by(shared) else manifest.began_s,
            has_journals=_has_survived(in_bucket, manifest) and journals.exist(),
            has_disagreed=shared.setting(DISAGREED_S) is not None,
            changes_bucket=in_bucket is None and shared.setting(BUCKET_PAIRED) is not None,
            truck_holds=truck_hold_backup.describe_returning(_truck_holds(saved), _truck_holds(shared)),
        )
        # A bucket that lacks a hold or a deletion of the backup was rolled back.
        plan.has_journals &= {row.id for row in saved.signed(HOLDS)} <= {row.id for row in holds}
        may_be_held, losses = _may_have_been_held(saved, holds), set(map(bytes.fromhex, shared.losses()))
        for first_byte in FIRST_BYTES:
            have, present = set(saved.hashes(first_byte)), set(shared.hashes(first_byte))
            deleted = shared.deleted(first_byte) | {each: erased[each] for each in erased if each[0] == first_byte}
            returned = {each for each in have & deleted.keys() if may_be_held(each, deleted[each])}
            indexed, pending = shared.indexed(first_byte), shared.pending_deletions(first_byte)
            plan.has_journals &= saved.deleted(first_byte).keys() <= deleted.keys() | pending.keys()
            plan.files += len(have - (present & indexed) - (deleted.keys() - returned))
            # The backup has kept these for a hold, and only it knows of their deletion.
            returned |= (have & saved.deleted(first_byte).keys()) - deleted.keys() - present
            plan.returned += sorted(each.hex() for each in returned)
            lacking = saved.deleted(first_byte).keys() | saved.pending_deletions(first_byte).keys()
            lacking -= deleted.keys() | pending.keys()
            plan.deletions += len(lacking)
            to_delete = (present & (lacking | deleted.keys() | pending.keys())) - returned
            plan.pending_deletions += sorted(each.hex() for each in to_delete if shared.blobs.read(each, 0, 1))
            expected = indexed | {each for each in losses if each[0] == first_byte}
            plan.lost += sorted(each.hex() for each in expected - present - have - deleted.keys())
    return plan


def _bucket_identity(shared: SharedState, manifest: _Manifest) -> str | None:
    """Return None for a new bucket. Raises Misuse for a foreign one."""
    in_bucket = shared.blobs.identity()
    # A database that has survived takes only its own bucket, and never one that another restore has filled.
    is_refilled = not manifest.is_continued_by(shared) and _lineage(in_bucket or "") == _lineage(manifest.identity)
    if in_bucket not in (None, manifest.identity, shared.setting(IDENTITY)) and not is_refilled:
        raise Misuse("the bucket belongs neither to this backup nor to this database: name that one, or a new one")
    return in_bucket


def _has_survived(in_bucket: str | None, manifest: _Manifest) -> bool:
    return in_bucket == manifest.identity and manifest.was_bucket_complete


def _may_have_been_held(saved: SourceFolder, known: list[SignedRow]) -> Callable[[bytes, int], bool]:
    """Return a test of whether the deletion of a file in the backup, at a time, may have overlooked a hold.

    Only a gateway can tell all that a hold covers. So a hold that only the backup has puts every deletion in doubt.
    """
    rows = known + saved.signed(HOLDS)
    has_late_holds, held = bool(legal_holds_in_force(rows) - {row.id for row in known}), held_subjects(rows)

    def test(sha256: bytes, deleted_s: int) -> bool:
        since_s = backup_folder.held_since_s(saved.root, sha256.hex(), held)
        return has_late_holds or (since_s is not None and since_s < deleted_s)

    return test


def restore(backup: Path, shared: SharedState, authority: str, progress: Progress) -> MoveReport:
    """Give `shared` what it lacks of `backup`. The operator has agreed to the plan. Raises Misuse or OSError."""
    manifest = _checked_manifest(backup, shared.storage)
    with locked_folder(backup, authority) as saved:
        records.check_signed(saved, authority)
        in_bucket, is_behind = _bucket_identity(shared, manifest), not manifest.is_continued_by(shared)
        # A refilled bucket gets a new identity: the files that it lacks, and another backup has, were not erased.
        identity = in_bucket or f"{_lineage(manifest.identity)}.{secrets.token_hex(12)}"
        with shared.database.transaction():
            if is_behind:
                shared.set_setting(RESTORED_S, str(manifest.began_s))
            if is_behind or in_bucket is None:
                shared.set_setting(_RESTORING, "yes")
            restore_announcements(shared.database, manifest.retentions or {})
            shared.set_setting(IDENTITY, identity)
            shared.set_setting(BUCKET_PAIRED, shared.blobs.place)
        if in_bucket is None:
            shared.blobs.set_identity(identity)
        shared.journals.sync()
        # Before the holds are merged: afterwards, a repeated run could not tell which of them came late.
        may_be_held = _may_have_been_held(saved, shared.signed(HOLDS))
        for first_byte in FIRST_BYTES:
            deleted = shared.deleted(first_byte)
            for sha256 in deleted.keys() & set(saved.hashes(first_byte)):
                if may_be_held(sha256, deleted[sha256]):
                    with shared.index.locked(sha256):
                        shared.index._suspend_deletion(sha256)
        report = merge_records([saved], shared)
        if is_behind and _has_survived(in_bucket, manifest):
            _record_missing_files(saved, shared)
        merge_files([saved], shared, report, progress)
        _resume(shared)
        # After the index has been completed, so that these include the files that only the bucket had.
        report.missing, report.incomplete_erasures = shared.losses(), shared.incomplete_erasures()
        with shared.database.transaction():
            shared.set_setting(_RESTORING, None)
            if is_behind:
                shared.set_setting(manifest.setting, str(manifest.runs))
    return report


def _lineage(identity: str) -> str:
    """Return the part of an identity that a bucket shares with those that were refilled from its backups."""
    return identity.partition(".")[0]


def _record_missing_files(saved: SourceFolder, shared: SharedState) -> None:
    for first_byte in FIRST_BYTES:
        known = set(saved.hashes(first_byte)) | shared.indexed(first_byte)
        absent = known - set(shared.hashes(first_byte)) - shared.deleted(first_byte).keys()
        record_missing(shared.database, (each for each in absent if not shared.blobs.is_quarantined(each)))


def confirm(shared: SharedState, *, erase_missing: bool) -> int:
    """End the pause of deletions, and return how many files a restore found missing and nobody has erased since."""
    if shared.setting(_RESTORING):
        raise Misuse("a restore has not finished: run comity backup restore again")
    if shared.journals.is_paused():
        _resume(shared)
    with shared.database.transaction():
        missing = missing_files(shared.database) if shared.setting(RESTORED_S) else []
        if not erase_missing:
            keep_missing(shared.database, missing)
        end_pause(shared.database)
    return len(missing)


def describe_missing(shared: SharedState) -> str:
    """Return a report on the files that a restore found missing, or an empty text if there are none."""
    if not (count := len(missing_files(shared.database))):
        return ""
    subjects = subjects_of_missing(shared.database)
    named = ", ".join(subjects[:_NAMED_SUBJECTS]) or "unknown subjects"
    more = f" and {len(subjects) - _NAMED_SUBJECTS} more" if len(subjects) > _NAMED_SUBJECTS else ""
    return (
        f"{count} files had left the bucket since the backup (of {named}{more}), and are served again. No deletion of "
        "them is recorded: they were lost, or deleted by release 0.4.0. Repeat any such erasure after confirming"
    )


def _resume(shared: SharedState) -> None:
    """Index the files that the database lacks, so that erasures find them, and then end the disagreement."""
    with closing(AttachmentStore(AttachmentLimits(Path(), shared=shared.storage), time.time)) as store:
        for _ in store.reconcile():
            pass
    end_disagreement(shared.database)
