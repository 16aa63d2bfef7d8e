"""Writes files that people keep: completely under their name, or not at all.

Promises: this holds even if the disk is full or the power fails. A failed write leaves nothing behind, and the error
names the file that the user asked for.
"""

from __future__ import annotations

import importlib
import os
import secrets
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import BinaryIO

PUBLIC_FILE_MODE = 0o644
# What holds other people's data, or a secret: for whoever made it alone.
PRIVATE_FILE_MODE = 0o600
PRIVATE_FOLDER_MODE = 0o700
_WINDOWS = os.name == "nt"


def replace_file(path: Path, data: bytes, mode: int = PUBLIC_FILE_MODE) -> None:
    """Write a file, in place of what may be there. Raises OSError."""
    with _beside(path, data, mode, durable=True) as part:
        part.replace(path)


def write_new_file(path: Path, data: bytes, mode: int = PUBLIC_FILE_MODE, *, durable: bool = True) -> None:
    """Write a file that is not there yet. Raises FileExistsError, OSError."""
    with _beside(path, data, mode, durable=durable) as part:
        try:
            os.link(part, path)
        except FileExistsError:
            raise
        except OSError:
            # A file system without links.
            if os.path.lexists(path):
                raise FileExistsError(path) from None
            part.rename(path)


def sync(path: Path) -> None:
    """Flush a file, or the entries of a directory, to disk. Raises OSError."""
    if _WINDOWS and os.path.isdir(path):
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


@contextmanager
def _beside(path: Path, data: bytes, mode: int, *, durable: bool) -> Iterator[Path]:
    """The data in a file of another name, to be given the right one."""
    part = path.with_name(f".{secrets.token_hex(8)}.part")
    try:
        descriptor = os.open(part, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode)
        with os.fdopen(descriptor, "wb") as file:
            file.write(data)
            file.flush()
            if durable:
                os.fsync(descriptor)
        yield part
        if durable:
            with suppress(OSError):  # the file is whole; some file systems sync no folders
                sync(path.parent)
    except FileExistsError:
        raise
    except OSError as error:
        raise OSError(error.errno, error.strerror or str(error), str(path)) from error
    finally:
        part.unlink(missing_ok=True)
