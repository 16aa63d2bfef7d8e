"""A `Database` in one SQLite file."""

import os
import sqlite3
from collections.abc import Iterator
from contextlib import contextmanager
from errno import EIO
from pathlib import Path
from threading import RLock

from comity._api.gateway.files.storage.interfaces import Transaction
from comity._ledger.atomic_files import PRIVATE_FILE_MODE


class SqliteDatabase:
    """Runs one transaction at a time. Without a `path`, the database is in memory."""

    def __init__(self, path: Path | None, schema: str) -> None:
        self._place = ":memory:" if path is None else str(path)
        self._lock = RLock()
        if path is not None:
            os.close(os.open(path, os.O_RDWR | os.O_CREAT, PRIVATE_FILE_MODE))
        with self._as_os_errors():
            self._db = sqlite3.connect(self._place, check_same_thread=False, isolation_level=None)
            self._db.execute("PRAGMA synchronous = EXTRA")
            self._db.executescript(schema)

    def close(self) -> None:
        with self._lock:
            self._db.close()

    def vacuum(self, table: str) -> None:
        """SQLite frees a row when it is deleted."""

    @contextmanager
    def _as_os_errors(self) -> Iterator[None]:
        try:
            yield
        except sqlite3.Error as error:
            raise OSError(EIO, str(error), self._place) from error

    @contextmanager
    def transaction(self, lock: str = "") -> Iterator[Transaction]:
        with self._lock, self._as_os_errors():
            if self._db.in_transaction:
                yield self._db
                return
            self._db.execute("BEGIN IMMEDIATE" if lock else "BEGIN")
            try:
                yield self._db
                self._db.execute("COMMIT")
            except BaseException:
                self._db.rollback()
                raise
