"""The gateway's record of what it has decrypted, for whom and when. It contains no file names and no values."""

from pathlib import Path
from typing import NamedTuple

from comity._api.gateway.files.storage.interfaces import Database
from comity._api.gateway.files.storage.sqlite import SqliteDatabase

_SCHEMA = """
CREATE TABLE IF NOT EXISTS openings (
    number INTEGER PRIMARY KEY AUTOINCREMENT, time_ms INTEGER NOT NULL, reader TEXT NOT NULL, kid BLOB NOT NULL,
    subject TEXT NOT NULL, kind TEXT NOT NULL, sha256 BLOB, purpose TEXT NOT NULL
);
CREATE INDEX IF NOT EXISTS openings_subject ON openings (subject, number);
"""


class LoggedOpening(NamedTuple):
    """One opening. `kind` is `envelope`, `document`, or `names` for a listing, which has no `sha256`."""

    time_ms: int
    reader: str
    kid: bytes
    subject: str
    kind: str
    sha256: bytes | None
    purpose: str


class OpeningLog:
    """An append-only log. Calls block and raise OSError."""

    def __init__(self, place: Path | Database) -> None:
        self._database = SqliteDatabase(place, _SCHEMA) if isinstance(place, Path) else place

    def close(self) -> None:
        self._database.close()

    def append(self, opening: LoggedOpening) -> None:
        """Add an opening. It is durable when this returns."""
        with self._database.transaction("openings") as db:
            db.execute(f"INSERT INTO openings ({', '.join(opening._fields)}) VALUES (?, ?, ?, ?, ?, ?, ?)", opening)

    def page(self, subject: str, after: int, limit: int) -> list[tuple[int, LoggedOpening]]:
        """Return the numbered openings after `after`, oldest first; only those of `subject` unless it is empty."""
        where, values = ("subject = ? AND number > ?", [subject, after]) if subject else ("number > ?", [after])
        with self._database.transaction() as db:
            rows = db.execute(f"SELECT * FROM openings WHERE {where} ORDER BY number LIMIT ?", [*values, limit])
            return [(number, LoggedOpening(*rest)) for number, *rest in rows.fetchall()]
