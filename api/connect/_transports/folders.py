"""Delivers to a folder. Hidden files are work in progress."""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path

from comity.api.connect._config import Folder
from comity.ledger.atomic_files import sync

# Messages have opened prices: the owner and the folder's group may read them.
_FILE_MODE = 0o660


class FolderWriter:
    """Writes a file under a hidden name, and renames it in a second step."""

    def __init__(self, folder: Folder) -> None:
        self._folder = folder.path

    def _hidden(self, name: str) -> Path:
        return self._folder / f".{name}.part"

    def stage(self, name: str, body: bytes) -> None:
        descriptor = os.open(self._hidden(name), os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW, _FILE_MODE)
        with os.fdopen(descriptor, "wb") as file:
            file.write(body)
            file.flush()
            os.fsync(descriptor)

    def publish(self, name: str) -> None:
        with suppress(FileNotFoundError):
            self._hidden(name).replace(self._folder / name)

    def sync(self) -> None:
        """Raises OSError if the folder is gone, as a share that is not mounted is."""
        sync(self._folder)
