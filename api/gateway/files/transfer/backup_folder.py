"""Copies the files of a gateway's folder or of a bucket to a backup, which has the same layout for both.

Guarantees: every file is verified when it is copied. A file leaves the backup only if the store has recorded its
deletion and removed it, deletion is not paused, and no hold stands on its subject or sender. So erasures reach the
backup and accidents do not.

The records differ: `api.gateway.files.backup` takes snapshots of a folder's databases, and
`api.gateway.files.transfer.backup` copies rows from the shared one.
"""

import json
import os
import re
import sqlite3
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass, field
from errno import EIO
from pathlib import Path
from typing import Any, NamedTuple

from comity._api.gateway.files import truck_hold_backup
from comity._api.gateway.files.attachment_index import AttachmentIndex
from comity._api.gateway.files.storage.file_format import MAX_STORED_BYTES, decode_stored
from comity._api.gateway.files.store import INDEX, subject_in
from comity._api.gateway.files.transfer.tables import StateTables
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE, lock_exclusively, replace_file, sync
from comity._ledger.errors import LedgerError
from comity._ledger.paths import LOST_AND_FOUND, exists, is_dir, is_file, matching, read_if_present

Progress = Callable[[int, int], None]

# Written last, so that an interrupted first backup is never restored as if it were whole. It lists what the backup
# had then, as JSON. Earlier releases left it empty.
COMPLETE = "backup-complete"
# The names of the files, in one list for each first byte. Releases before 0.6.0 only counted them.
FILE_LISTS = "backup-files"
# The same random text in a folder and in its backups. A folder that was started anew lacks it.
IDENTITY = "backup-identity"
BACKUP_LOCK = "backup-lock"
GATEWAY_LOCK = "lock"
_SQLITE_HEADER = b"SQLite format 3\0"
BUSY_TIMEOUT_S = 60.0
_PREFIXES = tuple(f"{number:02x}" for number in range(256))
_is_hash = re.compile(r"[0-9a-f]{64}").fullmatch


@dataclass(slots=True)
class CopyReport:
    """What a backup or a restore did. The lists contain hashes."""

    copied: int = 0
    copied_bytes: int = 0
    removed: int = 0
    databases: int = 0
    # Files that failed verification and were not copied.
    damaged: list[str] = field(default_factory=list)
    # Files and deletions that the backup knows, and the gateway's folder has lost.
    lost: list[str] = field(default_factory=list)
    # Files that have vanished, and that the backup lacks too.
    unrecoverable: list[str] = field(default_factory=list)
    # Deleted files that stay in the backup while a hold stands.
    held: list[str] = field(default_factory=list)


class Listing(NamedTuple):
    """What a store had of the files with one first byte. The times are those of the deletions."""

    indexed: set[bytes]
    present: set[bytes]
    deleted: dict[bytes, int]
    pending: dict[bytes, int]


def save_files(
    store: StateTables, backup: Path, first_byte: int, held: Mapping[str, int], report: CopyReport
) -> Listing:
    """Bring the backup's files with this first byte up to date, and record the store's losses in its index."""
    prefix = f"{first_byte:02x}"
    remove_unfinished(backup, prefix)
    saved = set(map(bytes.fromhex, names_in(backup, prefix)))
    # In this order: a file is stored before it is indexed, and its deletion is recorded before it is removed.
    indexed, present = store.indexed(first_byte), set(store.hashes(first_byte))
    deleted, pending = store.deleted(first_byte), store.pending_deletions(first_byte)

    if saved & deleted.keys() and not store.is_paused():
        for sha256 in sorted(saved & deleted.keys()):
            # Only a read tells: a bucket may go on listing a deleted key.
            if sha256 not in present or store.read_stored(sha256, 1) is None:
                _remove_unless_held(backup, sha256.hex(), held, report)

    new = present - saved - deleted.keys()
    if new & pending.keys():
        with store.open_index() as index:
            new -= unheld(index, new & pending.keys(), held)
    for sha256 in sorted(new):
        if (raw := store.read_stored(sha256)) is not None:
            save_verified(raw, backup, sha256.hex(), report)

    for sha256 in indexed - present:
        with store.open_index() as index, index.locked(sha256):
            if index.find(sha256) is not None and store.read_stored(sha256, 1) is None:
                index._record_loss(sha256)
    report.lost += sorted(each.hex() for each in saved - present - deleted.keys() if not store.is_quarantined(each))
    return Listing(indexed, present, deleted, pending)


def _remove_unless_held(backup: Path, name: str, held: Mapping[str, int], report: CopyReport) -> None:
    if held_since_s(backup, name, held) is not None:
        report.held.append(name)
        return
    (backup / name[:2] / name).unlink()
    sync(backup / name[:2])
    report.removed += 1


def has_content(folder: Path) -> bool:
    return is_dir(folder) and any(path.name not in (LOST_AND_FOUND, BACKUP_LOCK) for path in folder.iterdir())


@contextmanager
def locked(folder: Path, name: str, advice: str) -> Iterator[None]:
    folder.mkdir(mode=PRIVATE_FOLDER_MODE, parents=True, exist_ok=True)
    with (folder / name).open("ab") as lock:
        try:
            lock_exclusively(lock)
        except OSError as error:
            raise OSError(error.errno, f"is in use: {advice}", str(folder)) from error
        yield


def names_in(root: Path, prefix: str) -> set[str]:
    try:
        return set(filter(_is_hash, os.listdir(root / prefix)))
    except FileNotFoundError:
        return set()


def read_stored(root: Path, name: str, length: int = MAX_STORED_BYTES + 1) -> bytes:
    with (root / name[:2] / name).open("rb") as file:
        return file.read(length)


def save_verified(raw: bytes, target: Path, name: str, report: CopyReport) -> None:
    """Write a stored file into a folder, or report it as damaged."""
    try:
        _, content = decode_stored(bytes.fromhex(name), raw)
    except LedgerError:
        report.damaged.append(name)
        return
    if not exists(target / name[:2]):
        (target / name[:2]).mkdir(mode=PRIVATE_FOLDER_MODE)
        sync(target)
    replace_file(target / name[:2] / name, raw, PRIVATE_FILE_MODE)
    report.copied += 1
    report.copied_bytes += len(content)


def remove_unfinished(root: Path, prefix: str) -> None:
    """Remove what a killed run was writing. It has no name by which an erasure could find it."""
    for path in matching(root / prefix, ".*.part"):
        path.unlink()


def mark_complete(backup: Path) -> None:
    """Record what the backup contains, so that a later loss of a part of it is noticed."""
    (backup / FILE_LISTS).mkdir(mode=PRIVATE_FOLDER_MODE, exist_ok=True)
    count = 0
    for prefix in _PREFIXES:
        _write_list(backup, prefix, names := names_in(backup, prefix))
        count += len(names)
    databases = [*(path.name for path in databases_in(backup)), *notice_databases(backup)]
    inventory = {"databases": databases, "files": count, "listed": True}
    replace_file(backup / COMPLETE, json.dumps({**inventory, "time_s": int(time.time())}).encode(), PRIVATE_FILE_MODE)


def read_list(backup: Path, prefix: str) -> set[str]:
    listed = read_if_present(backup / FILE_LISTS / prefix) or b""
    return set(filter(_is_hash, listed.decode("ascii", "replace").split()))


def _write_list(backup: Path, prefix: str, names: set[str]) -> None:
    if names != read_list(backup, prefix):
        replace_file(
            backup / FILE_LISTS / prefix, "".join(f"{each}\n" for each in sorted(names)).encode(), PRIVATE_FILE_MODE
        )


def unheld(index: AttachmentIndex, hashes: Iterable[bytes], held: Mapping[str, int]) -> set[bytes]:
    """Return the files of which neither a subject nor the sender is held."""
    return {each for each in hashes if held.keys().isdisjoint({*index.subjects(each), index.sender_of(each)})}


def held_since_s(backup: Path, name: str, held: Mapping[str, int]) -> int | None:
    """Return since when the subject or the sender of a file in a backup has been held, or None."""
    if not held:
        return None
    whose = subjects_of(backup, name)
    with suppress(LedgerError):
        entry, content = decode_stored(bytes.fromhex(name), read_stored(backup, name))
        whose += filter(None, (entry.by, subject_in(entry.kind, content)))
    return min((held[each] for each in whose if each in held), default=None)


def subjects_of(root: Path, name: str) -> list[str]:
    sql = "SELECT subject FROM {} WHERE sha256 = ?"
    return [row[0] for row in select_rows(root / INDEX, "about", sql, bytes.fromhex(name))]


def select_rows(path: Path, table: str, sql: str, *parameters: object) -> list[Any]:
    """A database or table that the folder's release did not have is empty."""
    if not is_database(path):
        return []
    with open_database(path) as database:
        has_table = database.execute("SELECT 1 FROM sqlite_master WHERE name = ?", (table,)).fetchall()
        return database.execute(sql.format(table), parameters).fetchall() if has_table else []


@contextmanager
def open_database(path: Path) -> Iterator[sqlite3.Connection]:
    try:
        with closing(sqlite3.connect(path, timeout=BUSY_TIMEOUT_S)) as connection:
            yield connection
    except sqlite3.Error as error:
        raise OSError(EIO, str(error), str(path)) from error


def is_database(path: Path) -> bool:
    if not is_file(path) or path.name.startswith("."):
        return False
    with path.open("rb") as file:
        return file.read(len(_SQLITE_HEADER)) == _SQLITE_HEADER


def databases_in(root: Path) -> list[Path]:
    return sorted(filter(is_database, root.iterdir()), key=lambda path: (path.name == INDEX, path.name))


def notice_databases(root: Path) -> list[str]:
    return [name for name in truck_hold_backup.files_in(root) if is_database(root / name)]
