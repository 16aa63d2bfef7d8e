"""What gates and people have told a gateway, and what waits there for somebody of its authority.

A notice is on the disk, in the folder `shared` beside the attachments. If that folder is a link to another gateway's,
both have the same notices: whoever asks one of them sees what the other was told. They also have the same key for the
cursors of lists (`api.gateway.routes.paging`). Gateways without attachments have no folder, and keep all in memory.

Promises: a notice that was taken is there after a restart, until its time is over or it is taken down. There are limits
for all notices of a kind and for those of one sender, whichever gateway takes them. Gateways of two authorities never
see each other's, even if their folders are one by mistake.

Does not: know what a notice says; `api.gateway.enrolments` and `api.gateway.gate_alerts` do.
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
# Also where the clock was set back since: what was told a moment ago stays, and nothing stays for years.
_DELETE_OVER = "DELETE FROM notices WHERE kind = ? AND abs(? - at_s) >= ?"

log = structlog.get_logger("comity.api.gateway.files.notices")


def of_disk(error: OSError) -> Problem:
    """What a caller is told where the disk takes nothing: it may, once somebody has made room."""
    detail = f"the gateway's disk says: {error.strerror or error}"
    return Problem("overloaded", detail, retry_after_ms=RETRY_AFTER_MS)


class Rules(NamedTuple):
    """How long notices of a kind are kept, how many, and what is said where there are more."""

    kind: str
    kept_s: float
    max_notices: int
    max_of_sender: int
    too_many: str


class Notice(NamedTuple):
    """One of them; `at_s`: when it was taken, in seconds since the epoch."""

    name: str
    sender: str
    at_s: float
    content: dict[str, Any]


class Notices:
    """See the module. Calls block on the disk, and may come from threads. They raise Problem("overloaded") if the disk
    cannot be read or written.
    """

    def __init__(self, folder: Path | None = None, authority: str = "") -> None:
        """`folder`: that of the attachments. Raises OSError if the notices in it cannot be opened."""
        self._using = Lock()
        place = ":memory:" if folder is None else str(folder / SHARED)
        try:
            if folder is not None:
                place = str(_made(folder / SHARED) / f"{authority}.sqlite")
                os.close(os.open(place, os.O_RDWR | os.O_CREAT, FILE_MODE))
            # Each statement for itself, but where `_changing` says otherwise.
            self._db = sqlite3.connect(place, check_same_thread=False, isolation_level=None)
            self._db.execute("PRAGMA synchronous = EXTRA")
            self._db.execute("PRAGMA secure_delete = ON")  # people's names are in it
            self._db.executescript(_TABLES)
            # The first gateway makes it.
            self._db.execute("INSERT OR IGNORE INTO keys VALUES ('cursors', ?)", (os.urandom(KEY_BYTES),))
            self.cursor_key: bytes = self._db.execute("SELECT key FROM keys WHERE name = 'cursors'").fetchone()[0]
        except (OSError, sqlite3.Error) as error:
            raise OSError(EIO, f"{place}: {getattr(error, 'strerror', None) or error}") from error

    def close(self) -> None:
        with self._using:
            self._db.close()

    @contextmanager
    def _changing(self) -> Iterator[sqlite3.Connection]:
        """All of it or nothing, while no other gateway writes."""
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
        with self._using:
            try:
                yield
            except sqlite3.Error as error:
                log.error("notices_failed", error=str(error))
                detail = f"the gateway's disk says: {error}"
                raise Problem("overloaded", detail, retry_after_ms=RETRY_AFTER_MS) from error

    def put(self, rules: Rules, notice: Notice) -> None:
        """Keep a notice, in the place of the one of the same name. Problem("overloaded") if there are too many."""
        kind, name, sender = rules.kind, notice.name, notice.sender
        with self._changing() as db:
            db.execute(_DELETE_OVER, (kind, notice.at_s, rules.kept_s))
            others = "SELECT COUNT(*), COUNT(*) FILTER (WHERE sender = ?) FROM notices WHERE kind = ? AND name != ?"
            number, of_sender = db.execute(others, (sender, kind, name)).fetchone()
            if number >= rules.max_notices or of_sender >= rules.max_of_sender:
                raise Problem("overloaded", rules.too_many, retry_after_ms=RETRY_AFTER_MS)
            row = (kind, name, sender, notice.at_s, json.dumps(notice.content))
            db.execute("INSERT OR REPLACE INTO notices (kind, name, sender, at_s, content) VALUES (?, ?, ?, ?, ?)", row)

    def all(self, rules: Rules, now_s: float) -> list[Notice]:
        """Those whose time is not over, the oldest first."""
        sql = "SELECT name, sender, at_s, content FROM notices WHERE kind = ? AND abs(? - at_s) < ? ORDER BY at_s, name"
        with self._as_problems():
            rows = self._db.execute(sql, (rules.kind, now_s, rules.kept_s)).fetchall()
        return [Notice(name, sender, at_s, json.loads(content)) for name, sender, at_s, content in rows]

    def take_down(self, rules: Rules, name: str) -> None:
        """Nobody has to do anything about it any more."""
        with self._changing() as db:
            db.execute("DELETE FROM notices WHERE kind = ? AND name = ?", (rules.kind, name))

    def sweep(self, rules: Rules, now_s: float) -> None:
        """Delete those whose time is over."""
        with self._changing() as db:
            db.execute(_DELETE_OVER, (rules.kind, now_s, rules.kept_s))


def _made(folder: Path) -> Path:
    """The folder, made if it is not there. A link may lead to one that the other gateway has not made yet."""
    made = folder.resolve()
    made.mkdir(parents=True, exist_ok=True, mode=DIRECTORY_MODE)
    return made
