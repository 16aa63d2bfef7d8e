"""Reads and writes the few files that a validator has besides its stores: markers, certificates and evidence.

Writes and removals survive a power cut, and a file is written atomically.
"""

import os
import shutil
from contextlib import suppress
from pathlib import Path

from comity._ledger.atomic_files import replace_own_file, sync
from comity._ledger.paths import descendants, exists, is_file


def give_to_owner(folder: Path, like: Path) -> None:
    """When running as root, give a folder and its contents to the owner of `like`, who will run the validator.

    Raises OSError.
    """
    if os.geteuid() == 0:
        owner = like.stat()
        for path in (folder, *descendants(folder)):
            os.chown(path, owner.st_uid, owner.st_gid, follow_symlinks=False)


class DataFiles:
    """Durable file operations on the real disk. The simulator substitutes an in-memory implementation."""

    def exists(self, path: Path) -> bool:
        return exists(path)

    def read(self, path: Path) -> bytes:
        """Return the contents of a file. Raises OSError."""
        return path.read_bytes()

    def names(self, folder: Path) -> list[str]:
        """Return the sorted names of the files in a folder, or an empty list if it does not exist. Raises OSError."""
        try:
            return sorted(each.name for each in folder.iterdir() if is_file(each))
        except FileNotFoundError:
            return []

    def remove(self, path: Path) -> None:
        """Remove a file durably. Raises OSError."""
        path.unlink()
        sync(path.parent)

    def rename(self, old: Path, new: Path) -> None:
        """Move a file or a folder within one file system; nothing may be at ``new``. Raises OSError."""
        old.rename(new)
        sync(new.parent)
        if old.parent != new.parent:
            sync(old.parent)

    def remove_folder(self, path: Path) -> None:
        """Remove a folder and its contents. A power cut may leave some of them behind. Raises OSError."""
        shutil.rmtree(path)
        sync(path.parent)

    def size_bytes(self, folder: Path) -> int:
        """Return the total size of the files in a folder, skipping any that are removed meanwhile. Raises OSError."""
        total = 0
        for each in folder.iterdir():
            with suppress(FileNotFoundError):
                total += each.stat().st_size
        return total

    def free_bytes(self, folder: Path) -> int:
        """Return the free space on the disk that contains a folder. Raises OSError."""
        return shutil.disk_usage(folder).free

    def keep(self, path: Path, data: bytes) -> None:
        """Write a file atomically, creating its folder if necessary. Raises OSError."""
        replace_own_file(path, data)
        sync(path.parent)
