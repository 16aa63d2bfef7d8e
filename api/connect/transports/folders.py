"""Delivers to a folder. Hidden files are work in progress."""

import errno
import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from comity._api.connect.config import Folder
from comity._api.connect.errors import NotTakenError
from comity._ledger.atomic_files import sync

# Messages have opened prices: the owner and the folder's group may read them.
_FILE_MODE = 0o660
_OF_ALL_FILES = (errno.ENOENT, errno.ENOSPC, errno.EDQUOT, errno.EROFS, errno.EIO, errno.ESTALE)


@contextmanager
def _for_one_file(name: str) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        if error.errno in _OF_ALL_FILES:
            raise
        raise NotTakenError(f"{name} cannot be written: {error.strerror}") from error


class FolderWriter:
    """Writes a file under a hidden name, and renames it later. Raises NotTakenError for a fault of one file."""

    def __init__(self, folder: Folder) -> None:
        self._folder = folder.path

    def _hidden(self, name: str) -> Path:
        return self._folder / f".{name}.part"

    def stage(self, name: str, body: bytes) -> None:
        flags = os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW
        with _for_one_file(name), os.fdopen(os.open(self._hidden(name), flags, _FILE_MODE), "wb") as file:
            file.write(body)
            file.flush()
            os.fsync(file.fileno())

    def publish(self, name: str) -> None:
        with _for_one_file(name), suppress(FileNotFoundError):
            self._hidden(name).replace(self._folder / name)

    def discard(self, name: str) -> None:
        with suppress(OSError):
            self._hidden(name).unlink()

    def sync(self) -> None:
        """Raises OSError if the folder is gone, as a share that is not mounted is."""
        sync(self._folder)
