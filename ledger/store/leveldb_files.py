"""Lists the tables of a LevelDB store, and reads its files without LevelDB.

LevelDB maps its tables into memory. If the disk cannot deliver a mapped page, the kernel ends the process with SIGBUS,
and nothing names the file. An ordinary read of the same page returns an error instead.
"""

from __future__ import annotations

import errno
import re
from collections.abc import Iterable, Iterator
from itertools import pairwise
from pathlib import Path
from typing import NamedTuple

from comity._ledger.errors import UnknownDurableState
from comity._ledger.store.interface import StoreUnavailable

_READ_BYTES = 256 * 1024
# These say nothing about the stored data. Calling them damage would make an operator replace a sound validator.
_NOT_DAMAGE = frozenset({errno.EACCES, errno.EPERM, errno.EMFILE, errno.ENFILE, errno.ENOMEM})
# A line of the property `leveldb.sstables`. Each key is followed by its sequence number and its type.
_TABLE_LINE = re.compile(rb"^ (\d+):(\d+)\['(.*?)' @ \d+ : \d \.\. '(.*)' @ \d+ : \d\]$", re.MULTILINE)
# LevelDB escapes only the bytes that are not printable ASCII.
_ESCAPED_BYTE = re.compile(rb"\\x([0189a-f][0-9a-f]|7f)")


class Table(NamedTuple):
    """A table as LevelDB's manifest describes it."""

    level: int
    file_name: str
    size_bytes: int
    first_key: bytes
    last_key: bytes


def parse_tables(listing: bytes) -> list[Table]:
    """Return the tables that the property `leveldb.sstables` lists: by level, and then by key."""
    return [
        Table(level, f"{int(number):06}.ldb", int(size_bytes), _unescaped(first_key), _unescaped(last_key))
        for level, lines in enumerate(listing.split(b"\n--- level "))
        for number, size_bytes, first_key, last_key in _TABLE_LINE.findall(lines)
    ]


def _unescaped(key: bytes) -> bytes:
    return _ESCAPED_BYTE.sub(lambda match: bytes.fromhex(match[1].decode()), key)


def split_keys(tables: Iterable[Table]) -> list[bytes]:
    """Return the keys whose versions end one table and begin the next of the same level."""
    return [
        table.last_key
        for table, following in pairwise(tables)
        if table.level == following.level and table.last_key == following.first_key
    ]


def read_file(path: Path, expected_bytes: int = 0) -> Iterator[int]:
    """Read a file to its end, and yield the size of each piece.

    Raises UnknownDurableState if the disk fails or the file is too short, and StoreUnavailable for any other error.
    """
    read_bytes = 0
    try:
        with path.open("rb", buffering=0) as file:
            while piece := file.read(_READ_BYTES):
                read_bytes += len(piece)
                yield len(piece)
    except FileNotFoundError:
        # Compaction deletes tables at any time. LevelDB itself reports a missing table that it still needs.
        return
    except OSError as error:
        failure = StoreUnavailable if error.errno in _NOT_DAMAGE else UnknownDurableState
        raise failure(f"the file {path} cannot be read: {error.strerror}") from error
    if read_bytes < expected_bytes:
        raise UnknownDurableState(f"the file {path} is truncated: expected {expected_bytes} bytes, got {read_bytes}")
