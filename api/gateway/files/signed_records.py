"""An SQLite store of signed requests and the statements that close them. Erasures and legal holds each have one.

Guarantees: a record is on disk when `add` returns, is never removed, and is returned byte for byte. It contains no
personal data other than its subject: a UCR, an MRN or a participant id.

The file is in the attachments folder. Its table is called `erasures` for both uses. Calls are thread-safe.
"""

from __future__ import annotations

import os
import sqlite3
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from errno import EIO
from pathlib import Path
from threading import Lock

FILE_MODE = 0o600
_TABLES = """
CREATE TABLE IF NOT EXISTS erasures (
    number INTEGER PRIMARY KEY AUTOINCREMENT,
    id BLOB UNIQUE NOT NULL, subject TEXT NOT NULL, done INTEGER NOT NULL, at_s INTEGER NOT NULL, signed BLOB NOT NULL
);
CREATE INDEX IF NOT EXISTS erasures_subject ON erasures (subject, done, number);
"""
# A request is open if no later record has closed the requests about its subject.
_LATER = "SELECT 1 FROM erasures d WHERE d.subject = e.subject AND d.done = 1 AND d.number > e.number"
_OPEN = f"(done = 0 AND NOT EXISTS ({_LATER}))"


@dataclass(frozen=True, slots=True)
class StoredRequest:
    """A stored signed statement. `number` is its position, and `open` is true for a request that is not closed yet."""

    number: int
    at_s: int
    open: bool
    signed: bytes


class SignedRecords:
    """An append-only store of signed requests. Raises OSError if its file cannot be read or written."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._lock = Lock()
        os.close(os.open(path, os.O_RDWR | os.O_CREAT, FILE_MODE))
        with self._as_os_errors():
            self._db = sqlite3.connect(path, check_same_thread=False)
            self._db.execute("PRAGMA synchronous = EXTRA")
            self._db.executescript(_TABLES)

    def close(self) -> None:
        with self._lock:
            self._db.close()

    @contextmanager
    def _as_os_errors(self) -> Iterator[None]:
        with self._lock:
            try:
                yield
            except sqlite3.Error as error:
                raise OSError(EIO, str(error), str(self._path)) from error

    def add(self, statement_id: bytes, subject: str, done: bool, at_s: int, signed: bytes) -> bool:
        """Store a signed statement. Return False if it was already stored."""
        row = (statement_id, subject, done, at_s, signed)
        with self._as_os_errors(), self._db:
            sql = "INSERT OR IGNORE INTO erasures (id, subject, done, at_s, signed) VALUES (?, ?, ?, ?, ?)"
            return self._db.execute(sql, row).rowcount == 1

    def page(self, subject: str, after: int, limit: int, open_only: bool = False) -> list[StoredRequest]:
        """Return the records after position `after`, oldest first; only those of `subject` unless it is empty."""
        sql = f"SELECT number, at_s, {_OPEN}, signed FROM erasures e WHERE number > ?"
        sql += " AND subject = ?" if subject else ""
        sql += f" AND {_OPEN}" if open_only else ""
        values = (after, subject, limit) if subject else (after, limit)
        with self._as_os_errors():
            rows = self._db.execute(f"{sql} ORDER BY number LIMIT ?", values).fetchall()
        return [StoredRequest(number, at_s, bool(is_open), signed) for number, at_s, is_open, signed in rows]

    def has(self, statement_id: bytes) -> bool:
        """Return whether a statement with this id is stored."""
        with self._as_os_errors():
            return self._db.execute("SELECT 1 FROM erasures WHERE id = ?", (statement_id,)).fetchone() is not None

    def open(self, subject: str = "") -> list[StoredRequest]:
        """Return all open requests, oldest first; only those of `subject` unless it is empty."""
        sql = f"SELECT number, at_s, signed FROM erasures e WHERE {_OPEN} AND (? = '' OR subject = ?) ORDER BY number"
        with self._as_os_errors():
            rows = self._db.execute(sql, (subject, subject)).fetchall()
        return [StoredRequest(number, at_s, True, signed) for number, at_s, signed in rows]

    def open_requests(self) -> int:
        """Return the number of open requests."""
        with self._as_os_errors():
            return int(self._db.execute(f"SELECT COUNT(*) FROM erasures e WHERE {_OPEN}").fetchone()[0])
