"""Reads an attachments folder of any release, or a backup, without changing it. Only `open_index` writes.

Release 0.1.0 has only files. Release 0.2.0 adds the index, holds, erasures and notices, and 0.3.0 the log of openings.
"""

import fcntl
import os
import sqlite3
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager, suppress
from errno import EIO
from pathlib import Path
from typing import Any

from comity._api.gateway.files.attachment_index import AttachmentIndex
from comity._api.gateway.files.notices import SHARED
from comity._api.gateway.files.signed_rows import ERASURES, HOLDS
from comity._api.gateway.files.storage.file_format import MAX_STORED_BYTES
from comity._api.gateway.files.storage.interfaces import hash_in
from comity._api.gateway.files.store import DAMAGED, INDEX
from comity._api.gateway.files.transfer.backup_folder import (
    BACKUP_LOCK,
    BUSY_TIMEOUT_S,
    COMPLETE,
    GATEWAY_LOCK,
    read_stored,
)
from comity._api.gateway.files.transfer.tables import OPENINGS, StateTables
from comity._ledger.errors import Misuse
from comity._ledger.paths import exists, is_symlink, matching


def database_file(root: Path, table: str, authority: str) -> Path:
    """Return the SQLite file in which a folder has a table."""
    if table in ("notices", "keys"):
        return root / SHARED / f"{authority}.sqlite"
    return root / {HOLDS: HOLDS, ERASURES: ERASURES, OPENINGS: "openings.sqlite"}.get(table, INDEX)


def name_in_folder(table: str) -> str:
    return ERASURES if table == HOLDS else table  # see `SignedRecords`


class SourceFolder(StateTables):
    """Only `read` may be called from other threads. Calls raise OSError."""

    def __init__(self, root: Path, authority: str) -> None:
        self.root = root
        self._authority = authority
        self._connections: dict[Path, sqlite3.Connection] = {}

    def close(self) -> None:
        while self._connections:
            self._connections.popitem()[1].close()

    def select(self, table: str, columns: str, rest: str = "", parameters: Sequence[object] = ()) -> list[Any]:
        """A table that the folder's release did not have is empty."""
        path, name = database_file(self.root, table, self._authority), name_in_folder(table)
        try:
            path.stat()
        except FileNotFoundError:
            return []
        try:
            if path not in self._connections:
                # Not read-only: SQLite must be able to roll back what a killed gateway was writing.
                address = f"{path.resolve().as_uri()}?mode=rw"
                self._connections[path] = sqlite3.connect(address, timeout=BUSY_TIMEOUT_S, uri=True)
            db = self._connections[path]
            if not db.execute("SELECT 1 FROM sqlite_master WHERE name = ?", (name,)).fetchall():
                return []
            return db.execute(f"SELECT {columns} FROM {name} {rest}", parameters).fetchall()
        except sqlite3.Error as error:
            raise OSError(EIO, str(error), str(path)) from error

    def hashes(self, first_byte: int) -> Iterator[bytes]:
        return (each for each in self._listed(f"{first_byte:02x}") if each[0] == first_byte)

    def quarantined(self) -> set[bytes]:
        return set(self._listed(DAMAGED))

    def _listed(self, folder: str) -> Iterator[bytes]:
        with suppress(FileNotFoundError):
            yield from filter(None, map(hash_in, os.listdir(self.root / folder)))

    def is_quarantined(self, sha256: bytes) -> bool:
        return exists(self.root / DAMAGED / sha256.hex())

    def read(self, sha256: bytes) -> bytes:
        return read_stored(self.root, sha256.hex())

    def read_stored(self, sha256: bytes, length: int = MAX_STORED_BYTES + 1) -> bytes | None:
        try:
            return read_stored(self.root, sha256.hex(), length)
        except FileNotFoundError:
            return None

    def open_index(self) -> AbstractContextManager[AttachmentIndex]:
        return closing(AttachmentIndex(self.root / INDEX))


@contextmanager
def locked_folder(root: Path, authority: str) -> Iterator[SourceFolder]:
    """Open a folder, and keep its gateway from starting. Raises Misuse if it is the wrong one, or OSError."""
    locks = [root / name for name in (GATEWAY_LOCK, BACKUP_LOCK) if exists(root / name)]
    if not locks and not exists(root / INDEX):
        raise Misuse(f"{root}: expected the attachments folder of a gateway that has run, or a backup of one")
    if exists(root / BACKUP_LOCK) and not exists(root / COMPLETE):
        raise Misuse(f"{root}: is not a complete backup of attachments")
    if not exists(root / INDEX) and any(exists(root / name) for name in (HOLDS, ERASURES)):
        raise Misuse(f"{root}: has lost {INDEX}, which says what was erased: run comity backup restore there first")
    if is_symlink(root / SHARED) and not exists(root / SHARED):
        raise Misuse(f"{root / SHARED}: links to a folder that is not here: bring that one too, or remove the link")
    owners = sorted(path.stem for path in matching(root / SHARED, "*.sqlite"))
    if owners and authority not in owners:
        raise Misuse(f"{root}: expected a folder of {authority}, got one of {owners[0]}")
    with ExitStack() as stack:
        for path in locks:
            try:
                fcntl.flock(stack.enter_context(path.open("rb")), fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError as error:
                advice = "stop its gateway first" if path.name == GATEWAY_LOCK else "a backup is running"
                raise OSError(error.errno, f"is in use: {advice}", str(root)) from error
        folder = SourceFolder(root, authority)
        stack.callback(folder.close)
        yield folder
