"""A small SQLite file beside the attachments, shared by threads."""

from __future__ import annotations

import os
import sqlite3
from collections.abc import Iterator
from contextlib import contextmanager
from errno import EIO
from pathlib import Path
from threading import Lock

_FILE_MODE = 0o600


class Database:
    """A thread-safe SQLite connection. Transactions block, are durable once committed, and raise OSError on failure."""

    def __init__(self, path: Path, schema: str) -> None:
        self._path = path
        self._lock = Lock()
        os.close(os.open(path, os.O_RDWR | os.O_CREAT, _FILE_MODE))
        self._db = sqlite3.connect(path, check_same_thread=False)
        with self.transaction() as db:
            db.execute("PRAGMA synchronous = EXTRA")
            db.executescript(schema)

    def close(self) -> None:
        with self._lock:
            self._db.close()

    @contextmanager
    def transaction(self) -> Iterator[sqlite3.Connection]:
        try:
            with self._lock, self._db:
                yield self._db
        except sqlite3.Error as error:
            raise OSError(EIO, str(error), str(self._path)) from error
