"""Reads the files of an untrusted archive safely: only regular files, and none above a given size."""

from __future__ import annotations

import os
import stat
from pathlib import Path

# What `read_file` returns for a file that does not exist.
FILE_MISSING = "is missing"


def read_file(root: str, path: str, max_bytes: int) -> bytes | str:
    """Return the bytes of a regular file, or an error message as text. Never follows a link or waits on a pipe."""
    full_path = os.path.join(root, path)
    try:
        found = os.lstat(full_path)
        if not stat.S_ISREG(found.st_mode):
            return "is not a plain file"
        if found.st_size > max_bytes:
            return f"is too large: expected at most {max_bytes} bytes, got {found.st_size}"
        return Path(full_path).read_bytes()
    except FileNotFoundError:
        return FILE_MISSING
    except OSError as error:
        return f"cannot be read: {error.strerror}"
