"""An SQLite index of attachment metadata: subject, sender, size, and which files were deleted.

Guarantees: a deleted hash is recorded permanently and survives a crash, so its bytes cannot be uploaded again. Senders,
sizes, and the subjects of envelopes and goods lists can be rebuilt from the files; the index saves opening every file
at startup.

Each file costs a few dozen bytes on disk and no memory. Calls may come from any thread, one at a time.
"""

from __future__ import annotations

import os
import sqlite3
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from errno import EIO
from pathlib import Path
from typing import NamedTuple

FILE_MODE = 0o600
_TABLES = """
CREATE TABLE IF NOT EXISTS deleted (sha256 BLOB PRIMARY KEY, at_s INTEGER NOT NULL) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS deletions (number INTEGER PRIMARY KEY, sha256 BLOB NOT NULL);
-- The order of deletions. The trigger also numbers those of a release that does not know this table.
BEGIN;
INSERT INTO deletions (sha256) SELECT sha256 FROM deleted WHERE NOT EXISTS (SELECT 1 FROM deletions) ORDER BY at_s;
CREATE TRIGGER IF NOT EXISTS number_deletion AFTER INSERT ON deleted
BEGIN INSERT INTO deletions (sha256) VALUES (NEW.sha256); END;
COMMIT;
CREATE TABLE IF NOT EXISTS about (subject TEXT, sha256 BLOB, PRIMARY KEY (subject, sha256)) WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS about_sha256 ON about (sha256);
CREATE TABLE IF NOT EXISTS files (
    sha256 BLOB PRIMARY KEY, kind TEXT NOT NULL, sender TEXT NOT NULL, stored_s INTEGER NOT NULL,
    size_bytes INTEGER NOT NULL
) WITHOUT ROWID;
"""


class IndexedFile(NamedTuple):
    """The index row of one attachment: the fields of its file header, and its size."""

    sha256: bytes
    kind: str
    sender: str
    stored_s: int
    size_bytes: int


class AttachmentIndex:
    """The on-disk index of attachment metadata. Raises OSError if it cannot be read or written."""

    def __init__(self, path: Path) -> None:
        self._path = path
        os.close(os.open(path, os.O_RDWR | os.O_CREAT, FILE_MODE))
        with self._as_os_errors():
            self._db = sqlite3.connect(path, check_same_thread=False)
            self._db.execute("PRAGMA synchronous = EXTRA")
            self._db.executescript(_TABLES)

    def close(self) -> None:
        self._db.close()

    @contextmanager
    def _as_os_errors(self) -> Iterator[None]:
        try:
            yield
        except sqlite3.Error as error:
            raise OSError(EIO, str(error), str(self._path)) from error

    def is_deleted(self, sha256: bytes) -> bool:
        with self._as_os_errors():
            return self._db.execute("SELECT 1 FROM deleted WHERE sha256 = ?", (sha256,)).fetchone() is not None

    def delete(self, sha256: bytes, at_s: int) -> None:
        """Record that a file was deleted. The record is on disk when this returns."""
        with self._as_os_errors(), self._db:
            self._db.execute("INSERT OR IGNORE INTO deleted VALUES (?, ?)", (sha256, at_s))
            self._db.execute("DELETE FROM about WHERE sha256 = ?", (sha256,))
            self._db.execute("DELETE FROM files WHERE sha256 = ?", (sha256,))

    def deletions(self, after: int, limit: int) -> list[tuple[int, bytes]]:
        """Return the numbered deletions after a number, oldest first."""
        with self._as_os_errors():
            query = "SELECT number, sha256 FROM deletions WHERE number > ? ORDER BY number LIMIT ?"
            return self._db.execute(query, (after, limit)).fetchall()

    def add(self, sha256: bytes, subject: str) -> None:
        with self._as_os_errors(), self._db:
            self._db.execute("INSERT OR IGNORE INTO about VALUES (?, ?)", (subject, sha256))

    def keep(self, files: Iterable[IndexedFile], subject: str | None = None) -> None:
        """Add files in one transaction, and link them to `subject` if it is given."""
        with self._as_os_errors(), self._db:
            for file in files:
                self._db.execute("INSERT OR REPLACE INTO files VALUES (?, ?, ?, ?, ?)", file)
                if subject is not None:
                    self._db.execute("INSERT OR IGNORE INTO about VALUES (?, ?)", (subject, file.sha256))

    def kept(self, first_byte: int) -> dict[bytes, IndexedFile]:
        """Return the indexed files whose hashes start with this byte."""
        bounds = bytes([first_byte]) + bytes(31), bytes([first_byte]) + b"\xff" * 31
        with self._as_os_errors():
            rows = self._db.execute("SELECT * FROM files WHERE sha256 BETWEEN ? AND ?", bounds)
            return {row[0]: IndexedFile(*row) for row in rows}

    def forget(self, hashes: Iterable[bytes]) -> None:
        """Remove files that no longer exist from the index. Their subjects are retained."""
        with self._as_os_errors(), self._db:
            self._db.executemany("DELETE FROM files WHERE sha256 = ?", ((sha256,) for sha256 in hashes))

    def subjects(self, sha256: bytes) -> frozenset[str]:
        """Return the known subjects of a file."""
        with self._as_os_errors():
            rows = self._db.execute("SELECT subject FROM about WHERE sha256 = ?", (sha256,))
            return frozenset(subject for (subject,) in rows)

    def about(self, subject: str) -> list[bytes]:
        """Return the hashes of the files about a subject."""
        with self._as_os_errors():
            rows = self._db.execute("SELECT sha256 FROM about WHERE subject = ? ORDER BY sha256", (subject,))
            return [bytes(sha256) for (sha256,) in rows]
