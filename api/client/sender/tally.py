"""A small file beside an outbox. It is the outbox's lock, and it remembers how much the outbox held.

SQLite's own locks are POSIX record locks, which a process loses as soon as it closes any descriptor of the file, as a
backup in another thread does ("How To Corrupt An SQLite Database File", section 2.2). `flock` has no such fault.
The tally is written after a commit and not synced. It may therefore be behind the outbox, but never ahead of it.
"""

import os
import struct
import zlib
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO, NamedTuple

from comity._ledger.atomic_files import PRIVATE_FILE_MODE, lock_exclusively

_FORM = struct.Struct(">IQq")
_CHECKSUM_BYTES = 4


class Tally(NamedTuple):
    format: int
    last_seq: int
    kept: int  # the statements and files that are not finished


def try_lock(outbox: Path) -> BinaryIO | None:
    """Return the tally's file, which is locked until it is closed, or None if somebody else has the lock."""
    flags = os.O_RDWR | os.O_CREAT | getattr(os, "O_BINARY", 0)
    file = os.fdopen(os.open(f"{outbox}-tally", flags, PRIVATE_FILE_MODE), "r+b", buffering=0)
    try:
        lock_exclusively(file)
    except BlockingIOError, PermissionError:  # the second is how Windows says it
        file.close()
        return None
    except BaseException:
        file.close()
        raise
    return file


def _encoded(tally: Tally) -> bytes:
    data = _FORM.pack(*tally)
    return data + zlib.crc32(data).to_bytes(_CHECKSUM_BYTES)


def read_tally(file: BinaryIO) -> Tally | None:
    """Return the tally, or None if there is none yet or it is damaged itself."""
    with suppress(OSError, struct.error):
        file.seek(0)
        data = file.read(_FORM.size + _CHECKSUM_BYTES)
        if _encoded(tally := Tally(*_FORM.unpack_from(data))) == data:
            return tally
    return None


def start_tally(file: BinaryIO, tally: Tally) -> None:
    """Write the first tally durably, before the outbox exists. An empty outbox without a tally is then never new."""
    file.seek(0)
    file.write(_encoded(tally))
    os.fsync(file.fileno())


def write_tally(file: BinaryIO, tally: Tally) -> None:
    with suppress(OSError, struct.error):  # the transaction is committed, whatever becomes of its tally
        file.seek(0)
        file.write(_encoded(tally))
