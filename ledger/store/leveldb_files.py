"""Lists the tables of a LevelDB store, and reads its files without LevelDB.

LevelDB maps its tables into memory. If the disk cannot deliver a mapped page, the kernel ends the process with SIGBUS,
and nothing names the file. An ordinary read of the same page returns an error instead.
"""

import errno
import os
import re
from collections.abc import Iterable, Iterator
from itertools import pairwise
from pathlib import Path
from typing import NamedTuple

from comity._ledger.errors import UnknownDurableState
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.store.leveldb_log import masked_crc

_READ_BYTES = 256 * 1024
# A table ends with the extents of its two indexes, padding, and this number (LevelDB's doc/table_format.md).
_FOOTER_BYTES = 48
_MAGIC = (0xDB4775248B80FB57).to_bytes(8, "little")
_TRAILER_BYTES = 5  # after each block: its compression, and a checksum of both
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


def read_file(path: Path, expected_bytes: int = 0, *, is_table: bool = False) -> Iterator[int]:
    """Read a file to its end, and yield the size of each piece.

    Raises UnknownDurableState if the disk fails, the file is too short, or a table's index is damaged. Raises
    FileNotFoundError for a missing file, and StoreUnavailable for any other error.
    """
    read_bytes = 0
    try:
        with path.open("rb", buffering=0) as file:
            while piece := file.read(_READ_BYTES):
                read_bytes += len(piece)
                yield len(piece)
            if is_table and read_bytes >= expected_bytes and not _has_valid_index(file.fileno(), expected_bytes):
                raise UnknownDurableState(f"the file {path} is damaged: its index does not match its checksum")
    except FileNotFoundError:
        raise
    except OSError as error:
        failure = StoreUnavailable if error.errno in _NOT_DAMAGE else UnknownDurableState
        raise failure(f"the file {path} cannot be read: {error.strerror}") from error
    if read_bytes < expected_bytes:
        raise UnknownDurableState(f"the file {path} is truncated: expected {expected_bytes} bytes, got {read_bytes}")


def _has_valid_index(descriptor: int, size_bytes: int) -> bool:
    """LevelDB verifies an index only when it opens the table. Later damage makes stored keys read as absent."""
    footer = os.pread(descriptor, _FOOTER_BYTES, max(0, size_bytes - _FOOTER_BYTES))
    if not footer.endswith(_MAGIC):
        return False
    numbers = list(_varints(footer.removesuffix(_MAGIC)))
    offset, index_bytes = numbers[2:4] if len(numbers) >= 4 else (size_bytes, 0)
    if offset + index_bytes + _TRAILER_BYTES + _FOOTER_BYTES != size_bytes:
        return False
    block = os.pread(descriptor, index_bytes + _TRAILER_BYTES, offset)
    return masked_crc(block[:-4]) == int.from_bytes(block[-4:], "little")


def _varints(data: bytes) -> Iterator[int]:
    value = shift = 0
    for byte in data:
        value, shift = value | (byte & 0x7F) << shift, shift + 7
        if byte < 0x80:
            yield value
            value = shift = 0
