"""A `BlobStore` in a folder that one process owns. Files are written under another name, synced, and then renamed."""

import fcntl
import os
import shutil
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from comity._api.gateway.files.storage.interfaces import BlobPart, hash_in
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE, sync
from comity._ledger.paths import exists

PARTIAL = "partial"
DAMAGED = "damaged"
JOURNAL = "journal"
# Entries that share this many of their twelve digits share a folder, so that a listing of the newest stays short.
_FOLDER_DIGITS = 9


class DirectoryLocked(Exception):
    """Another process has locked the attachments folder."""


class FolderBlobStore:
    def __init__(self, root: Path) -> None:
        self._root = root
        root.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
        self._lock = (root / "lock").open("ab")
        try:
            fcntl.flock(self._lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError as error:
            self._lock.close()
            raise DirectoryLocked(f"{root}: another gateway keeps its attachments in this directory") from error
        for name in (PARTIAL, DAMAGED):
            (root / name).mkdir(exist_ok=True, mode=PRIVATE_FOLDER_MODE)
        for left in (root / PARTIAL).iterdir():
            left.unlink()  # this upload was never acknowledged

    def close(self) -> None:
        self._lock.close()

    def _path(self, sha256: bytes) -> Path:
        name = sha256.hex()
        return self._root / name[:2] / name

    def write(self, sha256: bytes, raw: bytes) -> None:
        self._write(self._path(sha256), raw)

    def _write(self, path: Path, raw: bytes) -> None:
        partial = self._root / PARTIAL / path.name
        _make_folder(path.parent)
        descriptor = os.open(partial, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, PRIVATE_FILE_MODE)
        try:
            with os.fdopen(descriptor, "wb") as file:
                file.write(raw)
                file.flush()
                os.fsync(file.fileno())
            partial.replace(path)
        except BaseException:
            partial.unlink(missing_ok=True)
            raise
        sync(path.parent)

    def read(self, sha256: bytes, offset: int, length: int) -> BlobPart | None:
        try:
            with self._path(sha256).open("rb") as file:
                total_bytes = os.fstat(file.fileno()).st_size
                file.seek(offset)
                return BlobPart(file.read(min(length, total_bytes)), total_bytes)
        except FileNotFoundError:
            return None

    def purge(self, sha256: bytes) -> None:
        self.remove_quarantined(sha256.hex())
        _remove(self._path(sha256))

    def hashes(self, first_byte: int) -> Iterator[bytes]:
        prefix = f"{first_byte:02x}"
        return filter(None, (hash_in(name) for name in _names(self._root / prefix) if name[:2] == prefix))

    def quarantine(self, sha256: bytes) -> None:
        self._path(sha256).replace(self._root / DAMAGED / sha256.hex())

    def is_quarantined(self, sha256: bytes) -> bool:
        return exists(self._root / DAMAGED / sha256.hex())

    def quarantined(self) -> dict[str, float]:
        found = {}
        for path in (self._root / DAMAGED).iterdir():
            with suppress(FileNotFoundError):
                found[path.name] = path.stat().st_mtime
        return found

    def remove_quarantined(self, name: str) -> None:
        _remove(self._root / DAMAGED / name)

    def write_entry(self, journal: str, name: str, content: bytes) -> None:
        self._write(self._root / JOURNAL / journal / name[:_FOLDER_DIGITS] / name, content)

    def read_entry(self, journal: str, name: str) -> bytes:
        return (self._root / JOURNAL / journal / name[:_FOLDER_DIGITS] / name).read_bytes()

    def entries(self, journal: str, after: str) -> list[str]:
        root = self._root / JOURNAL / journal
        folders = (each for each in _names(root) if each.isdigit() and each >= after[:_FOLDER_DIGITS])
        return [name for each in folders for name in _names(root / each) if name > after]

    def check(self) -> None:
        (self._root / DAMAGED).stat()

    def free_bytes(self) -> int | None:
        return shutil.disk_usage(self._root).free


def _names(folder: Path) -> list[str]:
    try:
        return os.listdir(folder)
    except FileNotFoundError:
        return []


def _make_folder(folder: Path) -> None:
    if not exists(folder):
        _make_folder(folder.parent)
        folder.mkdir(mode=PRIVATE_FOLDER_MODE, exist_ok=True)
        sync(folder.parent)


def _remove(path: Path) -> None:
    with suppress(FileNotFoundError):
        path.unlink()
        sync(path.parent)
