"""The copier's durable state: how far it has read the log, and which files it still wants.

Losing any of it loses no file: the copier reads the log again, and verifies every download.
"""

from collections.abc import Collection, Iterable
from pathlib import Path
from typing import NamedTuple

from comity._api.gateway.files.storage.interfaces import Database
from comity._api.gateway.files.storage.sqlite import SqliteDatabase

_SCHEMA = """
CREATE TABLE IF NOT EXISTS position (id INTEGER PRIMARY KEY CHECK (id = 1), next_entry INTEGER NOT NULL);
CREATE TABLE IF NOT EXISTS wanted (
    sha256 BLOB PRIMARY KEY, kind TEXT NOT NULL, subject TEXT NOT NULL, issuer TEXT NOT NULL, since_ms INTEGER NOT NULL,
    priority INTEGER NOT NULL, due_ms INTEGER NOT NULL, tried_ms INTEGER NOT NULL DEFAULT 0,
    interrupted INTEGER NOT NULL DEFAULT 0
) WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS wanted_due ON wanted (priority, due_ms);
"""
_INSERT = "INSERT INTO wanted VALUES (?, ?, ?, ?, ?, ?, ?, 0, 0)"
# An officer needs the declaration before the truck's track. A file that a reader is waiting for comes before all.
_REQUESTED = 0
_PRIORITIES = {"envelope": 1, "goods": 1, "document": 2, "recall": 2, "photo": 3, "telemetry": 4}
# Readers who keep asking cause at most one attempt in this time.
_MIN_INTERVAL_MS = 2_000


def _due_by(time_ms: str) -> str:
    """Return the earlier of a time and the row's due time, in SQL."""
    return f"CASE WHEN wanted.due_ms < {time_ms} THEN wanted.due_ms ELSE {time_ms} END"


def priority_of(kind: str) -> int:
    """Return the rank of a kind of file: the lowest is copied first."""
    return _PRIORITIES[kind]


class WantedFile(NamedTuple):
    """A file that `issuer` named in a statement about `subject`, queued at `since_ms`."""

    sha256: bytes
    kind: str
    subject: str
    issuer: str
    since_ms: int


class CopyQueue:
    """A durable priority queue of files to copy. Calls block and raise OSError."""

    def __init__(self, place: Path | Database) -> None:
        self._database = SqliteDatabase(place, _SCHEMA) if isinstance(place, Path) else place

    def close(self) -> None:
        self._database.close()

    def position(self) -> int:
        """Return the first entry of the log that has not been read."""
        with self._database.transaction() as db:
            row = db.execute('SELECT next_entry FROM "position"').fetchone()
        return 0 if row is None else int(row[0])

    def advance(self, position: int, files: Iterable[WantedFile]) -> None:
        """Queue the files of the entries before `position`, and store that position, atomically."""
        rows = [(*each, _PRIORITIES[each.kind], each.since_ms) for each in files]
        with self._database.transaction() as db:
            db.executemany(f"{_INSERT} ON CONFLICT (sha256) DO NOTHING", rows)
            db.execute(
                'INSERT INTO "position" VALUES (1, ?) ON CONFLICT (id) DO UPDATE SET next_entry = ?', [position] * 2
            )

    def request(self, file: WantedFile) -> None:
        """Move a file to the front, adding it if it is not queued."""
        due_ms = _due_by(f"wanted.tried_ms + {_MIN_INTERVAL_MS}")
        with self._database.transaction() as db:
            db.execute(
                f"{_INSERT} ON CONFLICT (sha256) DO UPDATE SET priority = excluded.priority, "
                f"due_ms = {due_ms} WHERE wanted.priority != excluded.priority",
                (*file, _REQUESTED, file.since_ms),
            )

    def next_due(self, now_ms: int, excluded: Collection[bytes]) -> WantedFile | None:
        """Return the most urgent file whose time has come."""
        sql = "SELECT sha256, kind, subject, issuer, since_ms FROM wanted WHERE priority = ? AND due_ms <= ?"
        with self._database.transaction() as db:
            for priority in range(_REQUESTED, max(_PRIORITIES.values()) + 1):
                rows = db.execute(f"{sql} ORDER BY due_ms LIMIT ?", (priority, now_ms, len(excluded) + 1)).fetchall()
                for row in rows:
                    if row[0] not in excluded:
                        return WantedFile(*row)
        return None

    def find(self, sha256: bytes) -> WantedFile | None:
        with self._database.transaction() as db:
            sql = "SELECT sha256, kind, subject, issuer, since_ms FROM wanted WHERE sha256 = ?"
            row = db.execute(sql, (sha256,)).fetchone()
        return None if row is None else WantedFile(*row)

    def page(self, after: bytes, count: int, since_ms: int) -> list[bytes]:
        """Return the next hashes of the files that were queued after `since_ms`, or that a reader has asked for."""
        sql = "SELECT sha256 FROM wanted WHERE sha256 > ? AND (since_ms > ? OR priority = ?) ORDER BY sha256 LIMIT ?"
        with self._database.transaction() as db:
            return [row[0] for row in db.execute(sql, (after, since_ms, _REQUESTED, count)).fetchall()]

    def postpone(self, file: WantedFile, now_ms: int, delay_ms: int, *, interrupted: bool) -> None:
        """Schedule another attempt. `interrupted`: some source could not be asked."""
        with self._database.transaction() as db:
            db.execute(
                "UPDATE wanted SET priority = ?, tried_ms = ?, due_ms = ?, interrupted = ? WHERE sha256 = ?",
                (_PRIORITIES[file.kind], now_ms, now_ms + delay_ms, interrupted, file.sha256),
            )

    def resume_interrupted(self, now_ms: int) -> None:
        """Make the files due again for which a source could not be asked."""
        with self._database.transaction() as db:
            db.execute(
                f"UPDATE wanted SET due_ms = {_due_by('?')}, interrupted = 0 WHERE interrupted = 1", [now_ms] * 2
            )

    def remove(self, sha256: bytes) -> None:
        with self._database.transaction() as db:
            db.execute("DELETE FROM wanted WHERE sha256 = ?", (sha256,))

    def counts(self) -> dict[str, int]:
        """Return the number of queued files of each kind."""
        with self._database.transaction() as db:
            counts = db.execute("SELECT kind, count(*) FROM wanted GROUP BY kind").fetchall()
        return dict.fromkeys(_PRIORITIES, 0) | dict(counts)
