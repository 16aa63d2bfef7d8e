"""Stores short-lived notices from gates and people that wait for a person of the gateway's authority.

Notices are stored in the folder `shared` inside the attachments folder. If that folder is a link to another gateway's,
both gateways see the same notices and use the same key for list cursors (`api.gateway.routes.paging`). A gateway
without attachments has no folder and keeps its notices in memory.

Guarantees: an accepted notice survives restarts until it expires or is removed. The limits per kind and per sender
apply across all gateways that share the folder. Gateways of different authorities never see each other's notices, even
if they share a folder by mistake.

`api.gateway.enrolments` and `api.gateway.gate_alerts` define the content of notices.
"""

from __future__ import annotations

import json
import os
import sqlite3
from collections.abc import Iterator
from contextlib import contextmanager
from errno import EIO
from pathlib import Path
from threading import Lock
from typing import Any, NamedTuple

import structlog

from comity.api.problems import Problem

SHARED = "shared"
FILE_MODE = 0o600
DIRECTORY_MODE = 0o700
RETRY_AFTER_MS = 60_000
KEY_BYTES = 32
# Gateways of several releases may use one file: tables and columns may be added, and none changed.
_TABLES = """
CREATE TABLE IF NOT EXISTS notices (
    kind TEXT NOT NULL, name TEXT NOT NULL, sender TEXT NOT NULL, at_s REAL NOT NULL, content TEXT NOT NULL,
    PRIMARY KEY (kind, name)
) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS keys (name TEXT PRIMARY KEY, key BLOB NOT NULL) WITHOUT ROWID;
"""
# abs() handles a clock that was set back: a recent notice stays, and none stays for years.
_DELETE_EXPIRED = "DELETE FROM notices WHERE kind = ? AND abs(? - at_s) >= ?"

log = structlog.get_logger("comity.api.gateway.files.notices")


def disk_problem(error: OSError) -> Problem:
    """Convert a disk error into a retryable Problem, because an operator may free space."""
    detail = f"disk error at the gateway: {error.strerror or error}"
    return Problem("overloaded", detail, retry_after_ms=RETRY_AFTER_MS)


class NoticeRules(NamedTuple):
    """The lifetime and limits for one kind of notice, and the error message for exceeding a limit."""

    kind: str
    kept_s: float
    max_notices: int
    max_of_sender: int
    too_many: str


class Notice(NamedTuple):
    """A stored notice. `at_s` is the time of receipt in seconds since the epoch."""

    name: str
    sender: str
    at_s: float
    content: dict[str, Any]


class NoticeStore:
    """An SQLite store of expiring notices, shared between gateways of one authority.

    Calls block on the disk and are thread-safe. They raise Problem("overloaded") if the disk cannot be read or written.
    """

    def __init__(self, folder: Path | None = None, authority: str = "") -> None:
        """Open the notices in the attachments `folder`, or in memory if it is None. Raises OSError on failure."""
        self._lock = Lock()
        place = ":memory:" if folder is None else str(folder / SHARED)
        try:
            if folder is not None:
                place = str(_ensure_folder(folder / SHARED) / f"{authority}.sqlite")
                os.close(os.open(place, os.O_RDWR | os.O_CREAT, FILE_MODE))
            # Autocommit, except inside `_write_transaction`.
            self._db = sqlite3.connect(place, check_same_thread=False, isolation_level=None)
            self._db.execute("PRAGMA synchronous = EXTRA")
            self._db.execute("PRAGMA secure_delete = ON")  # notices contain personal names
            self._db.executescript(_TABLES)
            # The first gateway to start creates the key.
            self._db.execute("INSERT OR IGNORE INTO keys VALUES ('cursors', ?)", (os.urandom(KEY_BYTES),))
            self.cursor_key: bytes = self._db.execute("SELECT key FROM keys WHERE name = 'cursors'").fetchone()[0]
        except (OSError, sqlite3.Error) as error:
            raise OSError(EIO, f"{place}: {getattr(error, 'strerror', None) or error}") from error

    def close(self) -> None:
        with self._lock:
            self._db.close()

    @contextmanager
    def _write_transaction(self) -> Iterator[sqlite3.Connection]:
        """Run an atomic transaction that blocks writes by other gateways."""
        with self._as_problems():
            self._db.execute("BEGIN IMMEDIATE")
            try:
                yield self._db
                self._db.execute("COMMIT")
            except BaseException:
                if self._db.in_transaction:
                    self._db.execute("ROLLBACK")
                raise

    @contextmanager
    def _as_problems(self) -> Iterator[None]:
        with self._lock:
            try:
                yield
            except sqlite3.Error as error:
                log.error("notices_failed", error=str(error))
                detail = f"disk error at the gateway: {error}"
                raise Problem("overloaded", detail, retry_after_ms=RETRY_AFTER_MS) from error

    def put(self, rules: NoticeRules, notice: Notice) -> None:
        """Store a notice, replacing one of the same name. Raises Problem("overloaded") if there are too many."""
        kind, name, sender = rules.kind, notice.name, notice.sender
        with self._write_transaction() as db:
            db.execute(_DELETE_EXPIRED, (kind, notice.at_s, rules.kept_s))
            others = "SELECT COUNT(*), COUNT(*) FILTER (WHERE sender = ?) FROM notices WHERE kind = ? AND name != ?"
            number, of_sender = db.execute(others, (sender, kind, name)).fetchone()
            if number >= rules.max_notices or of_sender >= rules.max_of_sender:
                raise Problem("overloaded", rules.too_many, retry_after_ms=RETRY_AFTER_MS)
            row = (kind, name, sender, notice.at_s, json.dumps(notice.content))
            db.execute("INSERT OR REPLACE INTO notices (kind, name, sender, at_s, content) VALUES (?, ?, ?, ?, ?)", row)

    def all(self, rules: NoticeRules, now_s: float) -> list[Notice]:
        """Return the unexpired notices of one kind, oldest first."""
        sql = "SELECT name, sender, at_s, content FROM notices WHERE kind = ? AND abs(? - at_s) < ? ORDER BY at_s, name"
        with self._as_problems():
            rows = self._db.execute(sql, (rules.kind, now_s, rules.kept_s)).fetchall()
        return [Notice(name, sender, at_s, json.loads(content)) for name, sender, at_s, content in rows]

    def remove_notice(self, rules: NoticeRules, name: str) -> None:
        """Remove a notice that no longer needs attention."""
        with self._write_transaction() as db:
            db.execute("DELETE FROM notices WHERE kind = ? AND name = ?", (rules.kind, name))

    def sweep(self, rules: NoticeRules, now_s: float) -> None:
        """Delete the expired notices of one kind."""
        with self._write_transaction() as db:
            db.execute(_DELETE_EXPIRED, (rules.kind, now_s, rules.kept_s))


def _ensure_folder(folder: Path) -> Path:
    """Create the folder if needed and return it. It may be a link to a folder that does not exist yet."""
    made = folder.resolve()
    made.mkdir(parents=True, exist_ok=True, mode=DIRECTORY_MODE)
    return made
