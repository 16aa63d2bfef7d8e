"""Reads the rows of a damaged SQLite file from its leaf pages, following https://sqlite.org/fileformat2.html.

SQLite finds a row through the header, the schema and the interior pages, so one bad page can hide all of them. This
needs only the row's own page. An outbox has no free pages (`auto_vacuum`), so no deleted row comes back.
"""

import struct
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from comity._api.client.sender.schema import PAGE_BYTES
from comity._ledger.paths import read_if_present

_TABLE_LEAF, _LEAF_HEADER_BYTES = 13, 8
_LOCAL_MAX_BYTES, _LOCAL_MIN_BYTES = PAGE_BYTES - 35, (PAGE_BYTES - 12) * 32 // 255 - 23
_INTEGER_BYTES = {1: 1, 2: 2, 3: 3, 4: 4, 5: 6, 6: 8}
_CONSTANTS = {0: None, 8: 0, 9: 1}
_FLOAT, _FIRST_BLOB = 7, 12
_WAL_HEADER_BYTES, _FRAME_HEADER_BYTES = 32, 24


def rows_of(path: Path) -> Iterator[tuple[int, list[Any]]]:
    """Yield the rowid and the values of each readable row of every table. The values may be damaged."""
    logged = _logged_pages(path.with_name(f"{path.name}-wal"))
    with path.open("rb", buffering=0) as file:
        count = path.stat().st_size // PAGE_BYTES + 1 + len(logged)

        def page(number: int) -> bytes:
            if number in logged:
                return logged[number]
            with suppress(OSError):  # a bad sector
                file.seek((number - 1) * PAGE_BYTES)
                return file.read(PAGE_BYTES)
            return b""

        for number in range(2, count + 1):
            data = page(number)
            if data[:1] != bytes([_TABLE_LEAF]):
                continue
            cells = min(int.from_bytes(data[3:5]), PAGE_BYTES // 2)
            for at in range(_LEAF_HEADER_BYTES, _LEAF_HEADER_BYTES + 2 * cells, 2):
                with suppress(IndexError, ValueError, struct.error):
                    yield _cell(data, int.from_bytes(data[at : at + 2]), page, count)


def _logged_pages(path: Path) -> dict[int, bytes]:
    """Return the committed pages in a write-ahead log of release 0.6.0. SQLite itself stops at the first bad one."""
    data = read_if_present(path) or b""
    committed: dict[int, bytes] = {}
    pending: dict[int, bytes] = {}
    frame_bytes = _FRAME_HEADER_BYTES + PAGE_BYTES
    for at in range(_WAL_HEADER_BYTES, len(data) - frame_bytes + 1, frame_bytes):
        number, ends_transaction, salt = struct.unpack_from(">II8s", data, at)
        if salt == data[16:24]:  # the other frames are from before the last checkpoint
            pending[number] = data[at + _FRAME_HEADER_BYTES : at + frame_bytes]
            if ends_transaction:
                committed, pending = committed | pending, {}
    return committed


def _varint(data: bytes, at: int) -> tuple[int, int]:
    value = 0
    for place in range(at, at + 8):
        value = value << 7 | data[place] & 0x7F
        if data[place] < 0x80:
            return value, place + 1
    raise ValueError("no number of an outbox is this large")


def _cell(data: bytes, at: int, page: Callable[[int], bytes], pages: int) -> tuple[int, list[Any]]:
    size, at = _varint(data, at)
    rowid, at = _varint(data, at)
    if size > pages * PAGE_BYTES:
        raise ValueError("the row is larger than the file")
    local = size if size <= _LOCAL_MAX_BYTES else _LOCAL_MIN_BYTES + (size - _LOCAL_MIN_BYTES) % (PAGE_BYTES - 4)
    local = local if local <= _LOCAL_MAX_BYTES else _LOCAL_MIN_BYTES
    payload, following = bytearray(data[at : at + local]), data[at + local : at + local + 4]
    while len(payload) < size:
        overflow = page(int.from_bytes(following))
        if len(overflow) < PAGE_BYTES:
            raise ValueError("the rest of the row is missing")
        payload += overflow[4:]
        following = overflow[:4]
    return rowid, _record(bytes(payload[:size]))


def _record(payload: bytes) -> list[Any]:
    header_bytes, at = _varint(payload, 0)
    values: list[Any] = []
    start = header_bytes
    while at < header_bytes:
        form, at = _varint(payload, at)
        size = (
            (form - _FIRST_BLOB) // 2 if form >= _FIRST_BLOB else 8 if form == _FLOAT else _INTEGER_BYTES.get(form, 0)
        )
        data, start = payload[start : start + size], start + size
        if form >= _FIRST_BLOB:
            values.append(data.decode(errors="replace") if form % 2 else data)
        elif form == _FLOAT:
            values.append(struct.unpack(">d", data)[0])
        else:
            values.append(int.from_bytes(data, signed=True) if size else _CONSTANTS.get(form))
    return values
