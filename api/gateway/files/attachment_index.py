"""The index of attachment metadata: subject, sender, size, totals, and which files were deleted.

Guarantees: a deleted hash is recorded permanently and survives a crash, so its bytes cannot be uploaded again. Senders,
sizes, and the subjects of envelopes and goods lists can be rebuilt from the files.

A file costs no memory. Calls may come from any thread.
"""

import os
from collections.abc import Iterable, Iterator, Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any, NamedTuple

from comity._api.gateway.files.storage import settings
from comity._api.gateway.files.storage.interfaces import Database
from comity._api.gateway.files.storage.losses import loss_setting
from comity._api.gateway.files.storage.sqlite import SqliteDatabase
from comity._api.gateway.files.storage.usage import ALL_SENDERS, recount_usage_sql, usage_change_sql

_PAGE_FILES = 1000
TABLES = f"""
BEGIN;
CREATE TABLE IF NOT EXISTS deleted (sha256 BLOB PRIMARY KEY, at_s INTEGER NOT NULL) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS pending_deletions (sha256 BLOB PRIMARY KEY, at_s INTEGER NOT NULL) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS deletions (number INTEGER PRIMARY KEY, sha256 BLOB NOT NULL);
-- The order of deletions.
INSERT INTO deletions (sha256) SELECT sha256 FROM deleted ORDER BY at_s
    LIMIT (SELECT CASE WHEN EXISTS (SELECT 1 FROM deletions) THEN 0 ELSE -1 END);
CREATE TRIGGER IF NOT EXISTS number_deletion AFTER INSERT ON deleted
BEGIN INSERT INTO deletions (sha256) VALUES (NEW.sha256); END;
CREATE TABLE IF NOT EXISTS about (subject TEXT, sha256 BLOB, PRIMARY KEY (subject, sha256)) WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS about_sha256 ON about (sha256);
CREATE TABLE IF NOT EXISTS files (
    sha256 BLOB PRIMARY KEY, kind TEXT NOT NULL, sender TEXT NOT NULL, stored_s INTEGER NOT NULL,
    size_bytes INTEGER NOT NULL
) WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS files_age ON files (kind, stored_s);
CREATE INDEX IF NOT EXISTS files_sender ON files (sender);
CREATE TABLE IF NOT EXISTS lost_files (sha256 BLOB PRIMARY KEY, sender TEXT NOT NULL) WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS lost_files_sender ON lost_files (sender);
CREATE TABLE IF NOT EXISTS unsettled (
    token BLOB PRIMARY KEY, sha256 BLOB NOT NULL, since_s INTEGER NOT NULL, sender TEXT NOT NULL,
    reserved_bytes INTEGER NOT NULL
) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS usage (
    sender TEXT, kind TEXT, files INTEGER NOT NULL, size_bytes INTEGER NOT NULL, taken_bytes INTEGER NOT NULL,
    PRIMARY KEY (sender, kind)
) WITHOUT ROWID;
CREATE TRIGGER IF NOT EXISTS count_added AFTER INSERT ON files BEGIN {usage_change_sql("NEW", 1)} END;
CREATE TRIGGER IF NOT EXISTS count_removed AFTER DELETE ON files BEGIN {usage_change_sql("OLD", -1)} END;
{settings.TABLE}
COMMIT;
"""
_RECORD_LOSS = """
INSERT INTO lost_files SELECT sha256, sender FROM files WHERE sha256 = ?
ON CONFLICT (sha256) DO UPDATE SET sender = excluded.sender
"""
# A file that has been stored again has the sender of its new copy.
_SENDERS = """(
    SELECT sha256, sender FROM files UNION ALL
    SELECT sha256, sender FROM lost_files l WHERE NOT EXISTS (SELECT 1 FROM files WHERE sha256 = l.sha256)
) AS senders"""


class IndexedFile(NamedTuple):
    """The index row of one attachment: the fields of its file header, and its size."""

    sha256: bytes
    kind: str
    sender: str
    stored_s: int
    size_bytes: int


class _Usage(NamedTuple):
    files: int
    size_bytes: int
    taken_bytes: int


class AttachmentIndex:
    """The index, in an SQLite file or in the shared database. Raises OSError if it cannot be read or written."""

    def __init__(self, path: Path | Database) -> None:
        self._database = SqliteDatabase(path, TABLES) if isinstance(path, Path) else path

    def close(self) -> None:
        self._database.close()

    def _rows(self, sql: str, *parameters: object) -> list[Any]:
        with self._database.transaction() as db:
            return db.execute(sql, parameters).fetchall()

    def _select(self, table: str, columns: str, rest: str = "", parameters: Sequence[object] = ()) -> list[Any]:
        return self._rows(f"SELECT {columns} FROM {table} {rest}", *parameters)

    def locked(self, sha256: bytes) -> AbstractContextManager[object]:
        """Make the calls inside one transaction, during which no gateway changes this file."""
        return self._database.transaction(f"file {sha256.hex()}")

    def find(self, sha256: bytes) -> IndexedFile | None:
        return next((IndexedFile(*row) for row in self._rows("SELECT * FROM files WHERE sha256 = ?", sha256)), None)

    def is_deleted(self, sha256: bytes) -> bool:
        return bool(self._rows("SELECT 1 FROM deleted WHERE sha256 = ?", sha256))

    def delete(self, sha256: bytes, at_s: int) -> None:
        """Record that a file was deleted."""
        with self._database.transaction("deletions") as db:
            db.execute("INSERT INTO deleted VALUES (?, ?) ON CONFLICT (sha256) DO NOTHING", (sha256, at_s))
            for table in ("about", "files", "lost_files", "pending_deletions"):
                db.execute(f"DELETE FROM {table} WHERE sha256 = ?", (sha256,))
            settings.remove_setting(db, loss_setting(sha256))
            settings.remove_setting(db, _stored_setting(sha256))

    def being_erased(self, subject: str) -> list[bytes]:
        """Return the files of a subject's unfinished erasure."""
        rows = self._rows("SELECT value FROM settings WHERE name = ?", f"{settings.ERASING} {subject}")
        return [bytes.fromhex(each) for (value,) in rows for each in value.split()]

    def mark_erasing(self, subject: str, hashes: Iterable[bytes]) -> None:
        """Record the files of an erasure before it deletes them. Without files, the erasure is finished."""
        name, value = f"{settings.ERASING} {subject}", " ".join(sorted(each.hex() for each in hashes))
        with self._database.transaction() as db:
            if value:
                settings.set_setting(db, name, value)
            else:
                settings.remove_setting(db, name)

    def defer_deletion(self, sha256: bytes, at_s: int) -> None:
        """Record that a file is to be deleted as soon as no hold covers it."""
        with self._database.transaction() as db:
            db.execute("INSERT INTO pending_deletions VALUES (?, ?) ON CONFLICT (sha256) DO NOTHING", (sha256, at_s))

    def _suspend_deletion(self, sha256: bytes) -> None:
        """Turn a recorded deletion into a pending one, because it may have overlooked a hold."""
        with self._database.transaction() as db:
            for (at_s,) in db.execute("SELECT at_s FROM deleted WHERE sha256 = ?", (sha256,)).fetchall():
                self.defer_deletion(sha256, at_s)
            db.execute("DELETE FROM deleted WHERE sha256 = ?", (sha256,))

    def pending_deletions(self) -> Iterator[bytes]:
        sql, after = "SELECT sha256 FROM pending_deletions WHERE sha256 > ? ORDER BY sha256 LIMIT ?", b""
        while page := self._rows(sql, after, _PAGE_FILES):
            yield from (row[0] for row in page)
            after = page[-1][0]

    def may_lack_holds(self) -> bool:
        """Return whether the database was restored, and the operator has not confirmed that later holds are back."""
        with self._database.transaction() as db:
            return settings.get_setting(db, settings.RESTORED_S) is not None

    def deletions(self, after: int, limit: int) -> list[tuple[int, bytes]]:
        """Return the numbered deletions after a number, oldest first."""
        return self._rows("SELECT number, sha256 FROM deletions WHERE number > ? ORDER BY number LIMIT ?", after, limit)

    def add(self, sha256: bytes, subject: str) -> None:
        with self._database.transaction() as db:
            db.execute("INSERT INTO about VALUES (?, ?) ON CONFLICT (subject, sha256) DO NOTHING", (subject, sha256))

    def keep(self, files: Iterable[IndexedFile], subject: str | None = None) -> None:
        """Add files in one transaction, and link them to `subject` if it is given."""
        with self._database.transaction() as db:
            for file in files:
                db.execute("DELETE FROM files WHERE sha256 = ?", (file.sha256,))
                db.execute("INSERT INTO files VALUES (?, ?, ?, ?, ?)", file)
                settings.remove_setting(db, loss_setting(file.sha256))
                if subject is not None:
                    self.add(file.sha256, subject)

    def hashes(self, first_byte: int) -> set[bytes]:
        return {
            row[0] for row in self._rows("SELECT sha256 FROM files WHERE sha256 BETWEEN ? AND ?", *_bounds(first_byte))
        }

    def stored_until(self, kind: str, until_s: int) -> Iterator[bytes]:
        """Yield the files of a kind that were stored at or before a time, oldest first."""
        sql = "SELECT stored_s, sha256 FROM files WHERE kind = ? AND stored_s <= ? AND (stored_s, sha256) > (?, ?)"
        after = (-1, b"")
        while page := self._rows(f"{sql} ORDER BY stored_s, sha256 LIMIT ?", kind, until_s, *after, _PAGE_FILES):
            yield from (sha256 for _, sha256 in page)
            after = page[-1]

    def forget(self, hashes: Iterable[bytes]) -> None:
        """Remove lost or damaged files from the index. Their subjects and senders stay, for holds and erasures."""
        rows = [(sha256,) for sha256 in hashes]
        with self._database.transaction() as db:
            for file in filter(None, (self.find(sha256) for (sha256,) in rows)):
                settings.set_setting(db, _stored_setting(file.sha256), f"{file.kind} {file.stored_s}")
            db.executemany(_RECORD_LOSS, rows)
            db.executemany("DELETE FROM files WHERE sha256 = ?", rows)

    def forgotten(self, now_s: int) -> Iterator[tuple[bytes, str, int]]:
        """Yield the hash, the kind and the time of storing of each lost or damaged file that has not returned.

        If those were not recorded, the kind is empty, and the time is the `now_s` of the first call.
        """
        sql = """
            SELECT sha256 FROM lost_files l WHERE sha256 > ?
                AND NOT EXISTS (SELECT 1 FROM files WHERE sha256 = l.sha256)
            ORDER BY sha256 LIMIT ?
        """
        after = b""
        while page := self._rows(sql, after, _PAGE_FILES):
            found = []
            with self._database.transaction() as db:
                for (sha256,) in page:
                    settings.set_default(db, _stored_setting(sha256), f" {now_s}")
                    kind, _, stored_s = str(settings.get_setting(db, _stored_setting(sha256))).rpartition(" ")
                    found.append((sha256, kind, int(stored_s)))
            yield from found
            after = page[-1][0]

    def _record_loss(self, sha256: bytes) -> None:
        """Forget a file that has vanished, and keep its loss reported."""
        with self._database.transaction() as db:
            settings.set_setting(db, loss_setting(sha256), "")
            self.forget([sha256])

    def subjects(self, sha256: bytes) -> frozenset[str]:
        """Return the known subjects of a file."""
        return frozenset(row[0] for row in self._rows("SELECT subject FROM about WHERE sha256 = ?", sha256))

    def about(self, subject: str) -> list[bytes]:
        """Return the hashes of the files about a subject."""
        return [row[0] for row in self._rows("SELECT sha256 FROM about WHERE subject = ? ORDER BY sha256", subject)]

    def sent_by(self, sender: str) -> list[bytes]:
        """Return the hashes of a sender's files, including lost and damaged ones."""
        return [row[0] for row in self._rows(f"SELECT sha256 FROM {_SENDERS} WHERE sender = ? ORDER BY sha256", sender)]

    def sender_of(self, sha256: bytes) -> str | None:
        return next((row[0] for row in self._rows(f"SELECT sender FROM {_SENDERS} WHERE sha256 = ?", sha256)), None)

    def usage(self, sender: str = ALL_SENDERS) -> dict[str, _Usage]:
        """Return the totals of each kind that a sender has stored."""
        rows = self._rows("SELECT kind, files, size_bytes, taken_bytes FROM usage WHERE sender = ?", sender)
        return {kind: _Usage(*totals) for kind, *totals in rows}

    def _senders_above(self, taken_bytes: int) -> list[str]:
        sql = "SELECT sender FROM usage WHERE sender != ? GROUP BY sender HAVING sum(taken_bytes) >= ?"
        return [sender for (sender,) in self._rows(sql, ALL_SENDERS, taken_bytes)]

    def quota_locked(self) -> AbstractContextManager[object]:
        """Make the calls inside one transaction, during which no gateway reserves space. Lock the file first."""
        return self._database.transaction("quota")

    def claimed_bytes(self, besides: bytes, sender: str = ALL_SENDERS) -> int:
        """Return the space of a sender's stored files and unfinished uploads, other than uploads of one hash."""
        # One statement, so that an upload which finishes meanwhile is counted exactly once.
        sql = """
            SELECT (SELECT coalesce(sum(taken_bytes), 0) FROM usage WHERE sender = ?) + coalesce(sum(reserved), 0)
            FROM (
                SELECT max(reserved_bytes) AS reserved FROM unsettled u WHERE ? IN (sender, ?) AND sha256 != ?
                    AND NOT EXISTS (SELECT 1 FROM files WHERE sha256 = u.sha256)
                    AND NOT EXISTS (SELECT 1 FROM deleted WHERE sha256 = u.sha256)
                GROUP BY sha256
            ) AS uploads
        """
        return int(self._rows(sql, sender, sender, ALL_SENDERS, besides)[0][0])

    def recount_usage(self) -> None:
        """Count the totals anew. Nothing else may write meanwhile."""
        with self._database.transaction() as db:
            for sql in recount_usage_sql():
                db.execute(sql)

    # ---- changes of which the stored file may lag behind its row

    def mark_unsettled(self, sha256: bytes, at_s: int, sender: str = "", reserved_bytes: int = 0) -> bytes:
        """Record that a file is about to be written or removed, and return the token of that record.

        Until it is settled, `reserved_bytes` count towards the quotas.
        """
        token = os.urandom(16)
        with self._database.transaction() as db:
            db.execute("INSERT INTO unsettled VALUES (?, ?, ?, ?, ?)", (token, sha256, at_s, sender, reserved_bytes))
        return token

    def mark_settled(self, token: bytes) -> None:
        with self._database.transaction() as db:
            db.execute("DELETE FROM unsettled WHERE token = ?", (token,))

    def unsettled(self, sha256: bytes | None = None) -> list[tuple[bytes, bytes, int]]:
        """Return the token, hash and time of each unfinished change, of one file or of all."""
        if sha256 is None:
            return self._rows("SELECT token, sha256, since_s FROM unsettled")
        return self._rows("SELECT token, sha256, since_s FROM unsettled WHERE sha256 = ?", sha256)

    def reconciled_s(self) -> int | None:
        with self._database.transaction() as db:
            found = settings.get_setting(db, settings.RECONCILED_S)
        return None if found is None else int(found)

    def reconciled_database(self) -> str:
        with self._database.transaction() as db:
            return settings.get_setting(db, settings.RECONCILED_DATABASE) or ""

    def mark_reconciled(self, at_s: int, database: str = "") -> None:
        with self._database.transaction() as db:
            settings.set_setting(db, settings.RECONCILED_S, str(at_s))
            settings.set_setting(db, settings.RECONCILED_DATABASE, database)


def _stored_setting(sha256: bytes) -> str:
    return f"{settings.STORED} {sha256.hex()}"


def _bounds(first_byte: int) -> tuple[bytes, bytes]:
    return bytes([first_byte]) + bytes(31), bytes([first_byte]) + b"\xff" * 31
