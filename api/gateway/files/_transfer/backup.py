"""Backs up shared storage to a folder while the gateways run, and restores it.

The backup has the layout of a gateway's folder. Each run is counted in the database and in the backup, so both
directions can tell whether the database still has everything since the last run.

Guarantees: a file leaves the backup only if the database has recorded its deletion, and a database that was lost or
rolled back changes nothing in the backup. A restore only adds to a database that has survived. Otherwise it needs the
operator's consent, and stops expiry until the operator confirms that the later holds have been placed again. It never
takes a file for erased because the bucket lacks it: the operator decides.
"""

from __future__ import annotations

import json
import secrets
import time
from contextlib import closing
from pathlib import Path
from typing import NamedTuple

from comity.api.gateway.config import AttachmentLimits
from comity.api.gateway.files import _backup
from comity.api.gateway.files._backup import CopyReport, Progress
from comity.api.gateway.files._opening_log import OpeningLog
from comity.api.gateway.files._storage.file_format import MAX_STORED_BYTES
from comity.api.gateway.files._storage.missing_files import (
    keep_missing,
    missing_files,
    record_missing,
    subjects_of_missing,
)
from comity.api.gateway.files._storage.retention import read_announcements, restore_announcements
from comity.api.gateway.files._storage.settings import BUCKET_PAIRED, IDENTITY, RESTORED_S
from comity.api.gateway.files._storage.sqlite import SqliteDatabase
from comity.api.gateway.files._transfer import records
from comity.api.gateway.files._transfer.move_in import MoveReport, merge_files, merge_records
from comity.api.gateway.files._transfer.shared_state import SharedState
from comity.api.gateway.files._transfer.source_folder import SourceFolder, database_file, locked_folder, name_in_folder
from comity.api.gateway.files._transfer.tables import ERASURES, FIRST_BYTES, HOLDS, OPENINGS
from comity.api.gateway.files.attachment_index import AttachmentIndex
from comity.api.gateway.files.notices import NoticeStore
from comity.api.gateway.files.signed_records import SignedRecords
from comity.api.gateway.files.store import INDEX, AttachmentStore
from comity.ledger.atomic_files import PRIVATE_FILE_MODE, replace_file, sync
from comity.ledger.errors import Misuse
from comity.ledger.time_format import time_text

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
    if _read_manifest(backup) is None and _backup.has_content(backup):
        raise Misuse(f"{backup}: is neither empty nor a backup of shared storage: move it away, or name a new folder")
    with (
        _backup.locked(backup, _backup.BACKUP_LOCK, "another backup or restore is using it"),
        closing(SourceFolder(backup, authority)) as saved,
    ):
        manifest = _read_manifest(backup) or _start(shared, backup)
        if shared.setting(_RESTORING):
            raise Misuse("a restore has not finished: run comity backup restore again")
        if not manifest.is_continued_by(shared):
            raise Misuse(
                f"the database lacks what {backup} has: it is another one, was started anew or was rolled back. "
                "Run comity backup restore, or back up to a new folder"
            )
        shared.blobs.check()
        # First, so that a lost file never keeps a hold out of the backup.
        _save_records(shared, saved, authority)
        AttachmentIndex(backup / INDEX).close()
        with closing(SqliteDatabase(backup / INDEX, "")) as index:
            for first_byte in FIRST_BYTES:
                _save_files(shared, saved, index, first_byte, report)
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
        replace_file(backup / _backup.COMPLETE, b"", PRIVATE_FILE_MODE)
    return report


def _start(shared: SharedState, backup: Path) -> _Manifest:
    manifest = _Manifest(secrets.token_hex(16), shared.storage.owner, "", 0, 0)
    _write_manifest(backup, manifest)
    # Keeps a gateway with a folder of its own from backing up over this one.
    replace_file(backup / _backup.IDENTITY, manifest.name.encode(), PRIVATE_FILE_MODE)
    return manifest


def _save_records(shared: SharedState, saved: SourceFolder, authority: str) -> None:
    """Save the holds, erasures, openings and the cursor key. Notices have names, and expire within the hour."""
    for table in (HOLDS, ERASURES):
        path, rows = database_file(saved.root, table, authority), shared.signed(table)
        if {row.id for row in saved.signed(table)} - {row.id for row in rows}:
            raise Misuse(f"the database has lost {table} that {saved.root} has: run comity backup restore")
        SignedRecords(path).close()
        with closing(SqliteDatabase(path, "")) as database, database.transaction(table) as db:
            db.execute(f"DELETE FROM {name_in_folder(table)}")
            records.append_signed(db, name_in_folder(table), rows)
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
    shared: SharedState, saved: SourceFolder, index: SqliteDatabase, first_byte: int, report: CopyReport
) -> None:
    prefix = f"{first_byte:02x}"
    _backup.remove_unfinished(saved.root, prefix)
    # In this order: a file is stored before it is indexed, and its deletion is recorded before it is removed.
    indexed, present = shared.indexed(first_byte), set(shared.hashes(first_byte))
    deleted, have = shared.deleted(first_byte), set(saved.hashes(first_byte))
    for sha256 in sorted(have & deleted.keys()):
        (saved.root / prefix / sha256.hex()).unlink()
        sync(saved.root / prefix)
        report.removed += 1
    for sha256 in sorted(present - have - deleted.keys()):
        if (stored := shared.blobs.read(sha256, 0, MAX_STORED_BYTES + 1)) is not None:
            _backup.save_verified(stored.data, saved.root, sha256.hex(), report)
    vanished = (have | indexed) - present - deleted.keys()
    report.lost += sorted(each.hex() for each in vanished if not shared.blobs.is_quarantined(each))

    deletions = sorted(deleted.items() - saved.deleted(first_byte).items())
    pending = shared.pending_deletions(first_byte).items() - saved.pending_deletions(first_byte).items()
    links = shared.links(first_byte) - saved.links(first_byte)
    with index.transaction() as db:
        db.executemany("INSERT INTO about VALUES (?, ?)", links)
        db.executemany("INSERT INTO pending_deletions VALUES (?, ?) ON CONFLICT DO NOTHING", pending)
        db.executemany("INSERT INTO deleted VALUES (?, ?) ON CONFLICT DO NOTHING", deletions)
        for table in ("about", "pending_deletions"):
            db.executemany(f"DELETE FROM {table} WHERE sha256 = ?", [row[:1] for row in deletions])


def restore(
    backup: Path, shared: SharedState, authority: str, progress: Progress, *, accept_loss: bool = False
) -> MoveReport:
    """Give `shared` what it lacks of `backup`. Raises Misuse before anything is changed, or OSError.

    `accept_loss` is needed if the database no longer has what happened since the backup.
    """
    manifest = _read_manifest(backup)
    if manifest is None:
        raise Misuse(f"{backup}: is not a backup of shared storage; for that of a folder, run comity gateway move-in")
    if manifest.owner != shared.storage.owner:
        raise Misuse(f"{backup}: expected a backup of {shared.storage.owner}, got one of {manifest.owner}")
    with locked_folder(backup, authority) as saved:
        records.check_signed(saved, authority)
        in_bucket = shared.blobs.identity()
        is_behind = not manifest.is_continued_by(shared)
        # A database that has survived takes only its own bucket, and never that of a restore drill.
        is_refilled = is_behind and _lineage(in_bucket or "") == _lineage(manifest.identity)
        if in_bucket not in (None, manifest.identity, shared.setting(IDENTITY)) and not is_refilled:
            raise Misuse("the bucket belongs neither to this backup nor to this database: name that one, or a new one")
        has_survived = in_bucket == manifest.identity and manifest.was_bucket_complete
        if is_behind and not accept_loss:
            raise Misuse(_describe_loss(manifest, has_bucket=has_survived))
        # A refilled bucket gets a new identity: the files that it lacks, and another backup has, were not erased.
        identity = in_bucket or f"{_lineage(manifest.identity)}.{secrets.token_hex(12)}"
        with shared.database.transaction():
            if is_behind:
                shared.set_setting(RESTORED_S, str(manifest.began_s))
            if is_behind or in_bucket is None:
                shared.set_setting(_RESTORING, "yes")
            restore_announcements(shared.database, manifest.retentions or {})
            shared.set_setting(IDENTITY, identity)
            shared.set_setting(BUCKET_PAIRED, "yes")
        report = merge_records([saved], shared)
        shared.blobs.set_identity(identity)
        if is_behind and has_survived:
            _record_missing_files(saved, shared)
        merge_files([saved], shared, report, progress)
        report.missing = _reconcile(shared)
        with shared.database.transaction():
            shared.set_setting(_RESTORING, None)
            if is_behind:
                shared.set_setting(manifest.setting, str(manifest.runs))
    return report


def _lineage(identity: str) -> str:
    """Return the part of an identity that a bucket shares with those that were refilled from its backups."""
    return identity.partition(".")[0]


def _describe_loss(manifest: _Manifest, *, has_bucket: bool) -> str:
    files = (
        "Files that the bucket no longer has will come back, and you decide whether to keep them"
        if has_bucket
        else "The bucket is new or has lost files, so files that were erased since then will come back"
    )
    return (
        f"the database lacks the holds, erasures and openings since the backup of {time_text(manifest.began_s)}. "
        f"{files}. If PostgreSQL cannot be recovered to a later time, add --accept-loss, and repeat those holds and "
        "erasures"
    )


def _record_missing_files(saved: SourceFolder, shared: SharedState) -> None:
    for first_byte in FIRST_BYTES:
        known = set(saved.hashes(first_byte)) | shared.indexed(first_byte)
        absent = known - set(shared.hashes(first_byte)) - shared.deleted(first_byte).keys()
        record_missing(shared.database, (each for each in absent if not shared.blobs.is_quarantined(each)))


def confirm_restore(shared: SharedState, *, erase_missing: bool | None) -> int:
    """End the pause of expiry, and return how many files the restore found missing and nobody has erased since.

    Raises Misuse if there are such files and `erase_missing` is None.
    """
    with shared.database.transaction():
        if shared.setting(_RESTORING):
            raise Misuse("a restore has not finished: run comity backup restore again")
        missing = missing_files(shared.database)
        if missing and erase_missing is None:
            raise Misuse(describe_missing(shared))
        if not erase_missing:
            keep_missing(shared.database, missing)
        shared.set_setting(RESTORED_S, None)
    return len(missing)


def describe_missing(shared: SharedState) -> str:
    """Return the question about the files that a restore found missing, or an empty text if there are none."""
    if not (count := len(missing_files(shared.database))):
        return ""
    subjects = subjects_of_missing(shared.database)
    named = ", ".join(subjects[:_NAMED_SUBJECTS]) or "unknown subjects"
    more = f" and {len(subjects) - _NAMED_SUBJECTS} more" if len(subjects) > _NAMED_SUBJECTS else ""
    return (
        f"{count} files had left the bucket since the backup (of {named}{more}). They were erased, expired or lost, "
        "and are served again. Repeat the erasures and confirm with --keep-missing, or confirm with --erase-missing to "
        "delete all that no hold covers"
    )


def _reconcile(shared: SharedState) -> list[str]:
    """Index the files that are newer than the backup, and return the indexed ones that the bucket has lost."""
    lost: list[str] = []
    for first_byte in FIRST_BYTES:
        absent = shared.indexed(first_byte) - set(shared.hashes(first_byte))
        lost += sorted(each.hex() for each in absent if not shared.index.is_deleted(each))
    with closing(AttachmentStore(AttachmentLimits(Path(), shared=shared.storage), time.time)) as store:
        for _ in store.reconcile():
            pass
    return lost
