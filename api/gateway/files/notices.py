"""Stores notices for the people of the gateway's authority. Most expire soon, but holds on trucks last.

Notices are in the shared database, or else in the folder `shared` inside the attachments folder, which may be a link to
another gateway's. Gateways that see the same notices also use the same key for list cursors
(`api.gateway.routes.paging`). A gateway without attachments has no folder and keeps its notices in memory.

Guarantees: an accepted notice survives restarts until it expires or is removed. The limits per kind and per sender
apply across all gateways that share the folder. Gateways of different authorities never see each other's notices, even
if they share a folder by mistake.

`api.gateway.enrolments`, `api.gateway.holds` and `api.gateway.trucks` define the content of notices.
"""

import json
import math
import os
from collections.abc import Iterator
from contextlib import contextmanager
from errno import EIO
from pathlib import Path
from typing import Any, NamedTuple

import structlog
from nacl.exceptions import CryptoError
from nacl.secret import SecretBox

from comity._api.gateway.files.storage.interfaces import (
    DATABASE,
    Database,
    DeletionPaused,
    StorageUnavailable,
    Transaction,
)
from comity._api.gateway.files.storage.sqlite import SqliteDatabase
from comity._api.protocol.problems import Problem

SHARED = "shared"
DIRECTORY_MODE = 0o700
RETRY_AFTER_MS = 60_000
_OUTAGE_RETRY_MS = 2_000
LONGEST_TTL_S = 3_600.0
# Those of `api.gateway.holds.store`, which outlive that time.
LASTING_KINDS = ("truck_hold", "lifted_hold", "unrecorded_lift")
LIFT_KEPT_S = 366 * 86_400.0
KEY_BYTES = 32
# Gateways of several releases may use one file: tables and columns may be added, and none changed.
TABLES = """
PRAGMA secure_delete = ON;  -- notices contain personal names
CREATE TABLE IF NOT EXISTS notices (
    kind TEXT NOT NULL, name TEXT NOT NULL, sender TEXT NOT NULL, at_s REAL NOT NULL, content TEXT NOT NULL,
    PRIMARY KEY (kind, name)
) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS keys (name TEXT PRIMARY KEY, key BLOB NOT NULL) WITHOUT ROWID;
"""
# abs() handles a clock that was set back: a recent notice stays, and none stays for years.
_DELETE_EXPIRED = "DELETE FROM notices WHERE kind = ? AND abs(? - at_s) >= ?"
_COUNT_OTHERS = "SELECT COUNT(*), COUNT(*) FILTER (WHERE sender = ?) FROM notices WHERE kind = ? AND name != ?"

log = structlog.get_logger("comity.api.gateway.files.notices")


def disk_problem(error: OSError) -> Problem:
    """Convert a storage error into a retryable Problem, because an operator may free space."""
    if isinstance(error, StorageUnavailable):
        # The reason is in the log: it may name hosts and users.
        return Problem(
            "storage_unavailable", f"the gateway's {error.part} is unavailable", retry_after_ms=_OUTAGE_RETRY_MS
        )
    if isinstance(error, DeletionPaused):
        return Problem("storage_unavailable", str(error.strerror), retry_after_ms=RETRY_AFTER_MS)
    detail = f"disk error at the gateway: {error.strerror or error}"
    return Problem("overloaded", detail, retry_after_ms=RETRY_AFTER_MS)


class NoticeRules(NamedTuple):
    """The lifetime and limits for one kind of notice, and the error message for exceeding a limit."""

    kind: str
    kept_s: float
    max_notices: float
    max_of_sender: float
    too_many: str


class Notice(NamedTuple):
    """A stored notice. `at_s` is the time of receipt in seconds since the epoch."""

    name: str
    sender: str
    at_s: float
    content: dict[str, Any]


class _InterimBox(SecretBox):
    """Encrypts the cursors of a gateway that has not read the shared key yet. Another gateway's cursor must wait."""

    def decrypt(self, *args: Any, **kwargs: Any) -> bytes:
        try:
            return super().decrypt(*args, **kwargs)
        except CryptoError as error:
            raise disk_problem(StorageUnavailable(DATABASE, "it has not answered since the start")) from error


class NoticeStore:
    """A store of expiring notices, shared between gateways of one authority.

    Calls block and are thread-safe. They raise a Problem (`disk_problem`) if the database cannot be read or written.
    """

    def __init__(self, folder: Path | None = None, authority: str = "", shared: Database | None = None) -> None:
        """Open the notices in `shared`, or in the attachments `folder`, or else in memory. Raises OSError."""
        self._cursor_key: bytes | None = None
        self.cursor_box: SecretBox = _InterimBox(os.urandom(KEY_BYTES))
        if shared is not None:
            self._database = shared
            return
        place = None if folder is None else folder / SHARED
        try:
            place = None if place is None else ensure_folder(place) / f"{authority}.sqlite"
            self._database = SqliteDatabase(place, TABLES)
            self.load_cursor_key()
        except OSError as error:
            raise OSError(EIO, f"{place}: {error.strerror or error}") from error

    def close(self) -> None:
        self._database.close()

    def load_cursor_key(self) -> None:
        """Read the key, which the first gateway creates. Raises OSError."""
        with self._database.transaction() as db:
            sql = "INSERT INTO keys VALUES ('cursors', ?) ON CONFLICT (name) DO NOTHING"
            db.execute(sql, (os.urandom(KEY_BYTES),))
            key = db.execute("SELECT key FROM keys WHERE name = 'cursors'").fetchone()[0]
        self._cursor_key, self.cursor_box = key, SecretBox(key)

    @property
    def cursor_key(self) -> bytes:
        """Does not block. Raises a Problem if the shared database has not answered since the start."""
        if self._cursor_key is None:
            raise disk_problem(StorageUnavailable(DATABASE, "it has not answered since the start"))
        return self._cursor_key

    @contextmanager
    def _transaction(self, lock: str = "") -> Iterator[Transaction]:
        try:
            with self._database.transaction(lock) as db:
                yield db
        except OSError as error:
            if not isinstance(error, StorageUnavailable):  # which is logged once for the outage
                log.error("notices_failed", error=str(error))
            raise disk_problem(error) from error

    def put(self, rules: NoticeRules, notice: Notice) -> None:
        """Store a notice, replacing one of the same name. Raises Problem("overloaded") if there are too many."""
        kind, name, sender = rules.kind, notice.name, notice.sender
        with self._transaction("notices") as db:
            # Both read every notice of the kind, which a kind without limits is spared.
            if rules.kept_s < math.inf:
                db.execute(_DELETE_EXPIRED, (kind, notice.at_s, rules.kept_s))
            if min(rules.max_notices, rules.max_of_sender) < math.inf:
                number, of_sender = db.execute(_COUNT_OTHERS, (sender, kind, name)).fetchone()
                if number >= rules.max_notices or of_sender >= rules.max_of_sender:
                    raise Problem("overloaded", rules.too_many, retry_after_ms=RETRY_AFTER_MS)
            row = (kind, name, sender, notice.at_s, json.dumps(notice.content))
            db.execute("DELETE FROM notices WHERE kind = ? AND name = ?", (kind, name))
            db.execute("INSERT INTO notices (kind, name, sender, at_s, content) VALUES (?, ?, ?, ?, ?)", row)

    def all(self, rules: NoticeRules, now_s: float) -> list[Notice]:
        """Return the unexpired notices of one kind, oldest first."""
        sql = "SELECT name, sender, at_s, content FROM notices WHERE kind = ? AND abs(? - at_s) < ? ORDER BY at_s, name"
        with self._transaction() as db:
            rows = db.execute(sql, (rules.kind, now_s, rules.kept_s)).fetchall()
        return [Notice(name, sender, at_s, json.loads(content)) for name, sender, at_s, content in rows]

    def one(self, rules: NoticeRules, name: str, now_s: float) -> Notice | None:
        sql = "SELECT sender, at_s, content FROM notices WHERE kind = ? AND name = ? AND abs(? - at_s) < ?"
        with self._transaction() as db:
            row = db.execute(sql, (rules.kind, name, now_s, rules.kept_s)).fetchone()
        return None if row is None else Notice(name, row[0], row[1], json.loads(row[2]))

    def senders(self, rules: NoticeRules, now_s: float) -> dict[str, str]:
        """Return the sender of each unexpired notice by its name, without reading the contents."""
        sql = "SELECT name, sender FROM notices WHERE kind = ? AND abs(? - at_s) < ?"
        with self._transaction() as db:
            return dict(db.execute(sql, (rules.kind, now_s, rules.kept_s)).fetchall())

    def remove_notice(self, rules: NoticeRules, name: str) -> None:
        """Remove a notice that no longer needs attention."""
        with self._transaction("notices") as db:
            db.execute("DELETE FROM notices WHERE kind = ? AND name = ?", (rules.kind, name))

    def sweep(self, rules: NoticeRules, now_s: float) -> None:
        """Delete the expired notices of one kind."""
        with self._transaction("notices") as db:
            db.execute(_DELETE_EXPIRED, (rules.kind, now_s, rules.kept_s))

    def vacuum(self) -> None:
        """Free what is left of deleted notices in the shared database."""
        try:
            self._database.vacuum("notices")
        except OSError as error:
            raise disk_problem(error) from error


def ensure_folder(folder: Path) -> Path:
    """Create the folder if needed and return it. It may be a link to a folder that does not exist yet."""
    made = folder.resolve()
    made.mkdir(parents=True, exist_ok=True, mode=DIRECTORY_MODE)
    return made
