"""The connector's only durable state: one SQLite file, with a connection for each thread.

    meta       the ledger, the participant, and how far the log was read
    state      records as the follower last verified them, and the follower's notes on them
    signed     this participant's statements on the log, by `cti`
    outbox     events that an output has still to deliver; they are opened and formatted only then
    delivered  ids of the events that an output has delivered, or given up as dead letters
    inbox      received messages; the body is deleted when the message is settled
    claims     hashes of the senders' ids, each with a hash of the content that it first came with
    links      which references of national systems belong to which declaration

A transaction is on disk when it returns. Commands such as `replay` use the file while the connector runs.
"""

import os
import sqlite3
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE
from comity._ledger.paths import exists

FILE_NAME = "connector.sqlite"
_FORMAT = 2
_BUSY_TIMEOUT_S = 120.0
_SCRUB_TIMEOUT_MS = 100
# As release 0.3.0 wrote it. A new store is upgraded like an old one, so that the two cannot differ.
_FORMAT_1 = """
BEGIN IMMEDIATE;
CREATE TABLE IF NOT EXISTS meta (name TEXT PRIMARY KEY, value) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS state (key TEXT PRIMARY KEY, value BLOB NOT NULL);
CREATE TABLE IF NOT EXISTS signed (cti BLOB PRIMARY KEY, entry INTEGER NOT NULL) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS outbox (
    seq INTEGER PRIMARY KEY AUTOINCREMENT, output TEXT NOT NULL, id TEXT NOT NULL, record TEXT NOT NULL,
    queued_s REAL NOT NULL, not_before_s REAL NOT NULL, attempts INTEGER NOT NULL DEFAULT 0,
    staged TEXT NOT NULL DEFAULT '', reason TEXT NOT NULL DEFAULT '', event BLOB NOT NULL, UNIQUE (output, id));
CREATE INDEX IF NOT EXISTS outbox_order ON outbox (output, seq, not_before_s, queued_s);
CREATE INDEX IF NOT EXISTS outbox_record ON outbox (output, record, not_before_s);
CREATE TABLE IF NOT EXISTS delivered (
    output TEXT, id TEXT, is_dead INTEGER NOT NULL, PRIMARY KEY (output, id)) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS inbox (
    seq INTEGER PRIMARY KEY AUTOINCREMENT, input TEXT NOT NULL, name TEXT NOT NULL, digest BLOB NOT NULL UNIQUE,
    status TEXT NOT NULL, received_s REAL NOT NULL, not_before_s REAL NOT NULL DEFAULT 0,
    attempts INTEGER NOT NULL DEFAULT 0, record TEXT NOT NULL DEFAULT '', reason TEXT NOT NULL DEFAULT '',
    ctis BLOB NOT NULL DEFAULT x'', body BLOB);
CREATE INDEX IF NOT EXISTS inbox_open ON inbox (status, record);
CREATE TABLE IF NOT EXISTS links (reference TEXT, other TEXT, PRIMARY KEY (reference, other)) WITHOUT ROWID;
COMMIT;
"""
_UPGRADE_TO_2: tuple[str, ...] = (
    "ALTER TABLE outbox ADD COLUMN refused_at INTEGER",
    "ALTER TABLE inbox ADD COLUMN transport_id TEXT NOT NULL DEFAULT ''",
    "ALTER TABLE inbox ADD COLUMN event_id TEXT NOT NULL DEFAULT ''",
    "ALTER TABLE inbox ADD COLUMN format INTEGER NOT NULL DEFAULT 1",
    "CREATE INDEX inbox_format_1 ON inbox (input, name) WHERE format = 1",
    "CREATE TABLE claims (key BLOB PRIMARY KEY, content BLOB NOT NULL, seq INTEGER NOT NULL) WITHOUT ROWID",
    "CREATE INDEX claims_message ON claims (seq)",
)


class DataMismatchError(Exception):
    """The data folder belongs to another ledger or participant, or to a later release."""


class Store:
    """Opens the file in `folder`, creating it if necessary. A store that is not `durable` is only scratch space.

    Without `upgrade`, a file of an earlier release stays usable by that release, and only `meta` may be used.
    """

    def __init__(self, folder: Path, *, durable: bool = True, upgrade: bool = True) -> None:
        folder.mkdir(mode=PRIVATE_FOLDER_MODE, parents=True, exist_ok=True)
        self.path = folder / FILE_NAME
        self._durable = durable
        self._local = threading.local()
        if not exists(self.path):
            os.close(os.open(self.path, os.O_CREAT | os.O_WRONLY, PRIVATE_FILE_MODE))
        found = self.value("PRAGMA user_version")
        if found > _FORMAT:
            raise DataMismatchError(f"{self.path}: expected format {_FORMAT}, got {found}: use the later release")
        if found < _FORMAT and (upgrade or not found):
            self._upgrade()

    def _upgrade(self) -> None:
        self._connection.executescript(_FORMAT_1)
        with self.transaction():
            if self.value("PRAGMA user_version") < _FORMAT:  # another process may have been first
                for statement in _UPGRADE_TO_2:
                    self.run(statement)
                self.run(f"PRAGMA user_version = {_FORMAT}")

    @property
    def _connection(self) -> sqlite3.Connection:
        connection: sqlite3.Connection | None = getattr(self._local, "connection", None)
        if connection is None:
            connection = sqlite3.connect(self.path, timeout=_BUSY_TIMEOUT_S, isolation_level=None)
            connection.execute("PRAGMA journal_mode = WAL")
            connection.execute(f"PRAGMA synchronous = {'FULL' if self._durable else 'OFF'}")
            # Received declarations have open prices, which must not linger in free pages.
            connection.execute("PRAGMA secure_delete = ON")
            self._local.connection = connection
        return connection

    def close(self) -> None:
        """Close this thread's connection."""
        if (connection := vars(self._local).pop("connection", None)) is not None:
            connection.close()

    @contextmanager
    def transaction(self) -> Iterator[None]:
        """Make the writes inside it atomic. A nested transaction is part of the outer one."""
        connection = self._connection
        if connection.in_transaction:
            yield
            return
        connection.execute("BEGIN IMMEDIATE")
        try:
            yield
            connection.execute("COMMIT")
        finally:
            if connection.in_transaction:
                connection.execute("ROLLBACK")

    @contextmanager
    def snapshot(self) -> Iterator[None]:
        """Make the reads inside it see one moment."""
        self._connection.execute("BEGIN")
        try:
            yield
        finally:
            self._connection.execute("ROLLBACK")

    def run(self, sql: str, *parameters: Any) -> int:
        """Execute a statement, and return the number of rows that it changed."""
        return self._connection.execute(sql, parameters).rowcount

    def rows(self, sql: str, *parameters: Any) -> list[Any]:
        return self._connection.execute(sql, parameters).fetchall()

    def stream(self, sql: str, *parameters: Any) -> Iterator[Any]:
        """Yield rows that may be too many for memory."""
        return self._connection.execute(sql, parameters)

    def value(self, sql: str, *parameters: Any) -> Any:
        """Return the first column of the first row, or None."""
        rows = self.rows(sql, *parameters)
        return rows[0][0] if rows else None

    def meta(self, name: str, default: Any = None) -> Any:
        found = self.value("SELECT value FROM meta WHERE name = ?", name)
        return default if found is None else found

    def set_meta(self, name: str, value: Any) -> None:
        self.run("INSERT OR REPLACE INTO meta VALUES (?, ?)", name, value)

    def count(self, name: str) -> None:
        """Add one to a counter in `meta`."""
        self.run("INSERT INTO meta VALUES (?, 1) ON CONFLICT (name) DO UPDATE SET value = value + 1", name)

    def get(self, key: str) -> bytes | None:
        """Return a value of the table `state`. This makes the store a `StateView` for the contracts."""
        found: bytes | None = self.value("SELECT value FROM state WHERE key = ?", key)
        return found

    def claim(self, ledger: bytes, participant: str) -> None:
        """Bind a new store to a ledger and a participant. Raises DataMismatchError if it is bound to others."""
        with self.transaction():
            self.verify_owner(ledger, participant)
            self.set_meta("ledger", ledger.hex())
            self.set_meta("participant", participant)

    def verify_owner(self, ledger: bytes, participant: str) -> None:
        for name, ours in (("ledger", ledger.hex()), ("participant", participant)):
            if (theirs := self.meta(name, ours)) != ours:
                raise DataMismatchError(f"{self.path} is for the {name} {theirs}, not {ours}: use a new folder")

    def scrub(self) -> None:
        """Empty the write-ahead log, which still has deleted messages. A long reader puts that off to the next call."""
        self.run(f"PRAGMA busy_timeout = {_SCRUB_TIMEOUT_MS}")  # writers wait meanwhile
        try:
            self.rows("PRAGMA wal_checkpoint(TRUNCATE)")
        finally:
            self.run(f"PRAGMA busy_timeout = {int(_BUSY_TIMEOUT_S * 1000)}")

    def copy_into(self, other: Store) -> None:
        """Replace the contents of another store with ours, as of one moment."""
        self._connection.backup(other._connection)
