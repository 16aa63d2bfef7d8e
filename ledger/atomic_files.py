"""Writes files atomically: a file appears complete under its name, or not at all.

This is true even if the disk is full or the power fails. A failed write removes its temporary file, and the error names
the target file.
"""

import importlib
import os
import secrets
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import BinaryIO

from comity._ledger.paths import exists, is_dir

PUBLIC_FILE_MODE = 0o644
# Owner-only permissions, for secrets and other people's data.
PRIVATE_FILE_MODE = 0o600
PRIVATE_FOLDER_MODE = 0o700
_WINDOWS = os.name == "nt"


def replace_file(path: Path, data: bytes, mode: int = PUBLIC_FILE_MODE) -> None:
    """Write a file atomically, replacing any existing one. Raises OSError."""
    with _temporary_file(path, _random_name(), data, mode, durable=True) as part:
        part.replace(path)
    _try_to_sync(path.parent)


def replace_own_file(path: Path, data: bytes, mode: int = PUBLIC_FILE_MODE) -> None:
    """Write a file atomically in a folder that has no other writer, and that the caller syncs. Raises OSError.

    The folder is created if need be. The temporary name is fixed, so the next attempt removes what a crash has left.
    """
    path.parent.mkdir(parents=True, exist_ok=True)
    part_name = f".{path.name}.part"
    path.with_name(part_name).unlink(missing_ok=True)
    with _temporary_file(path, part_name, data, mode, durable=True) as part:
        part.replace(path)


def write_new_file(path: Path, data: bytes, mode: int = PUBLIC_FILE_MODE, *, durable: bool = True) -> None:
    """Create a file atomically. Raises FileExistsError if it exists, and OSError if the write fails."""
    with _temporary_file(path, _random_name(), data, mode, durable=durable) as part:
        try:
            os.link(part, path)
        except FileExistsError:
            raise
        except OSError:
            # The file system does not support hard links.
            if exists(path, follow_symlinks=False):
                raise FileExistsError(path) from None
            part.rename(path)
    if durable:
        _try_to_sync(path.parent)


def sync(path: Path) -> None:
    """Flush a file, or the entries of a directory, to disk. Raises OSError."""
    if _WINDOWS and is_dir(path):
        return  # Windows cannot open a directory; NTFS journals its entries
    descriptor = os.open(path, os.O_RDWR if _WINDOWS else os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def lock_exclusively(file: BinaryIO) -> None:
    """Lock an open file until it is closed or the process exits. Raises OSError if another process has the lock."""
    if _WINDOWS:
        msvcrt = importlib.import_module("msvcrt")
        file.seek(0)
        msvcrt.locking(file.fileno(), msvcrt.LK_NBLCK, 1)
    else:
        import fcntl

        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)


def _try_to_sync(folder: Path) -> None:
    with suppress(OSError):  # the file is complete; some file systems cannot sync directories
        sync(folder)


def _random_name() -> str:
    return f".{secrets.token_hex(8)}.part"


@contextmanager
def _temporary_file(path: Path, part_name: str, data: bytes, mode: int, *, durable: bool) -> Iterator[Path]:
    """Write the data to a temporary file next to `path`, and yield its path for the caller to rename."""
    part = path.with_name(part_name)
    try:
        descriptor = os.open(part, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode)
        with os.fdopen(descriptor, "wb") as file:
            file.write(data)
            file.flush()
            if durable:
                os.fsync(descriptor)
        yield part
    except FileExistsError:
        raise
    except OSError as error:
        raise OSError(error.errno, error.strerror or str(error), str(path)) from error
    finally:
        part.unlink(missing_ok=True)
