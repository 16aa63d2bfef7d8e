"""Stores signed requests and the statements that close them. Erasures and legal holds each have such a store.

Guarantees: a record is durable when `add` returns, is never removed, and is returned byte for byte. It contains no
personal data other than its subject: a UCR, an MRN or a participant id.

In an SQLite file, the table is called `erasures` for both uses. Calls are thread-safe.
"""

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from comity._api.gateway.files.storage import settings
from comity._api.gateway.files.storage.interfaces import ConcurrentChange, Database
from comity._api.gateway.files.storage.sqlite import SqliteDatabase

_TABLES = f"""
{settings.TABLE}
CREATE TABLE IF NOT EXISTS erasures (
    number INTEGER PRIMARY KEY AUTOINCREMENT,
    id BLOB UNIQUE NOT NULL, subject TEXT NOT NULL, done INTEGER NOT NULL, at_s INTEGER NOT NULL, signed BLOB NOT NULL
);
CREATE INDEX IF NOT EXISTS erasures_subject ON erasures (subject, done, number);
"""


@dataclass(frozen=True, slots=True)
class StoredRequest:
    """A stored signed statement. `number` is its position, and `open` is true for a request that is not closed yet."""

    number: int
    at_s: int
    open: bool
    signed: bytes


class SignedRecords:
    """An append-only store of signed requests, in a file or in a `table` of the shared database. Raises OSError."""

    def __init__(self, path: Path | Database, table: str = "erasures") -> None:
        self._database = SqliteDatabase(path, _TABLES) if isinstance(path, Path) else path
        self._table = "erasures" if isinstance(path, Path) else table
        # A request is open if no later record has closed the requests about its subject.
        later = f"SELECT 1 FROM {self._table} d WHERE d.subject = e.subject AND d.done = 1 AND d.number > e.number"
        self._is_open = f"(done = 0 AND NOT EXISTS ({later}))"

    def close(self) -> None:
        self._database.close()

    def _select(self, columns: str, condition: str, *parameters: object) -> list[Any]:
        with self._database.transaction() as db:
            return db.execute(f"SELECT {columns} FROM {self._table} e WHERE {condition}", parameters).fetchall()

    def version(self) -> int:
        """Return a number that changes with every record."""
        return int(self._select("coalesce(max(number), 0)", "number > 0")[0][0])

    def locked(self) -> AbstractContextManager[object]:
        """Make the calls inside one transaction, during which no other gateway adds a record."""
        return self._database.transaction(self._table)

    @contextmanager
    def unchanged(self, version: int) -> Iterator[None]:
        """Keep all gateways from adding records. Raises ConcurrentChange if one was added since `version`.

        In the shared database, the work inside is part of the same transaction, so it fails if the lock is lost.
        """
        with self.locked():
            if self.version() != version:
                raise ConcurrentChange
            yield

    def add(self, statement_id: bytes, subject: str, done: bool, at_s: int, signed: bytes) -> bool:
        """Store a signed statement. Return False if it was already stored."""
        sql = f"INSERT INTO {self._table} (id, subject, done, at_s, signed) VALUES (?, ?, ?, ?, ?)"
        sql += " ON CONFLICT (id) DO NOTHING"  # any other conflict must fail
        with self._database.transaction(self._table) as db:
            return db.execute(sql, (statement_id, subject, done, at_s, signed)).rowcount == 1

    def page(self, subject: str, after: int, limit: int, open_only: bool = False) -> list[StoredRequest]:
        """Return the records after position `after`, oldest first; only those of `subject` unless it is empty."""
        condition = "number > ?" + (" AND subject = ?" if subject else "")
        condition += f" AND {self._is_open}" if open_only else ""
        values = (after, subject, limit) if subject else (after, limit)
        rows = self._select(f"number, at_s, {self._is_open}, signed", f"{condition} ORDER BY number LIMIT ?", *values)
        return [StoredRequest(number, at_s, bool(is_open), signed) for number, at_s, is_open, signed in rows]

    def has(self, statement_id: bytes) -> bool:
        """Return whether a statement with this id is stored."""
        return bool(self._select("1", "id = ?", statement_id))

    def open(self, subject: str = "") -> list[StoredRequest]:
        """Return all open requests, oldest first; only those of `subject` unless it is empty."""
        condition = f"{self._is_open} AND (? = '' OR subject = ?) ORDER BY number"
        rows = self._select("number, at_s, signed", condition, subject, subject)
        return [StoredRequest(number, at_s, True, signed) for number, at_s, signed in rows]

    def open_requests(self) -> int:
        """Return the number of open requests."""
        return int(self._select("count(*)", self._is_open)[0][0])
