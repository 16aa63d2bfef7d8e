"""Repairs the end of LevelDB's write-ahead logs after a power cut.

After a process crash the log is merely truncated, which LevelDB accepts. After a power cut the file may have its new
length but not its new contents: zeros inside the last record, and a wrong checksum. That write was never acknowledged
as durable, because no sync of this log had returned since.

While LevelDB writes a full log into a table, there are two logs. The older one may be torn too: starting a new log does
not sync the previous one, and later syncs cover only the new one.

Guarantees: only such a torn last record is removed, so nothing acknowledged is lost.

Other damage is left alone. It may affect acknowledged data, so the caller must refuse the store. `has_hole` finds zeros
in the middle of a log, after which LevelDB would silently skip data.

Format: blocks of 32 KiB; a record is masked CRC-32C (4 bytes), length (2), type (1), all little-endian, then the data;
a trailer of fewer than 7 bytes at the end of a block is padding (LevelDB `doc/log_format.md`).
"""

import os
from pathlib import Path

from comity._ledger.paths import matching

BLOCK_BYTES = 32 * 1024
HEADER_BYTES = 7
SECTOR_BYTES = 512
# Fewer zeros than this at the end of a record are as likely to be its contents as a sector that was not written.
MIN_UNWRITTEN_BYTES = 16

_CRC_MASK_DELTA = 0xA282EAD8
_CRC_POLYNOMIAL = 0x82F63B78


def drop_torn_tail(directory: Path) -> bool:
    """Cut a torn last record off each log in ``directory``; False if there is none, and nothing was changed."""
    found = False
    for path in matching(directory, "*.log"):
        torn = find_torn_tail(path.read_bytes())
        if torn is not None:
            found = True
            with path.open("r+b") as log:
                log.truncate(torn)
                os.fsync(log.fileno())
    return found


def has_hole(directory: Path) -> bool:
    """Return whether a log has zeros where a record should begin, followed by more data.

    LevelDB treats such zeros as preallocated space and silently skips the rest of that block.
    """
    return any(_begins_with_zeros_somewhere(path.read_bytes()) for path in matching(directory, "*.log"))


def _begins_with_zeros_somewhere(log: bytes) -> bool:
    offset = 0
    while offset + HEADER_BYTES <= len(log):
        room = BLOCK_BYTES - offset % BLOCK_BYTES
        if room < HEADER_BYTES:
            offset += room
        elif not any(log[offset : offset + HEADER_BYTES]):
            return bool(log[offset:].strip(b"\x00"))
        else:
            offset += HEADER_BYTES + int.from_bytes(log[offset + 4 : offset + 6], "little")
    return False


def find_torn_tail(log: bytes) -> int | None:
    """Return the offset at which the torn last batch of ``log`` begins, or None if it is not torn."""
    offset = 0
    batch_start = 0  # a batch may span several records; it is dropped as one
    unfinished = False
    while offset < len(log):
        room = BLOCK_BYTES - offset % BLOCK_BYTES
        if room < HEADER_BYTES:
            offset += room
            continue
        kind = log[offset + 6] if offset + 6 < len(log) else 0
        if kind in (1, 2):  # full, first
            batch_start = offset
        elif kind not in (3, 4):  # the header is missing: assume it continues an unfinished batch, if any
            kind = 3 if unfinished else 0
        end = _record_end(log, offset)
        if end is None:
            start = batch_start if kind in (3, 4) else offset
            return start if _has_unwritten_sector(log, offset) and not _batch_follows(log, offset) else None
        unfinished = kind in (2, 3)
        offset = end
    return None


def _has_unwritten_sector(log: bytes, start: int) -> bool:
    """Return whether any disk sector from ``start`` on (or its part in this record) contains only zeros."""
    position = start
    while position < len(log):
        boundary = min(len(log), position - position % SECTOR_BYTES + SECTOR_BYTES)
        if boundary - position >= MIN_UNWRITTEN_BYTES and not any(log[position:boundary]):
            return True
        position = boundary
    return False


def _record_end(log: bytes, offset: int) -> int | None:
    """Return where the record at ``offset`` ends, or None if it is incomplete or invalid."""
    header = log[offset : offset + HEADER_BYTES]
    if len(header) < HEADER_BYTES or not 1 <= header[6] <= 4:
        return None
    end = offset + HEADER_BYTES + int.from_bytes(header[4:6], "little")
    if end > len(log) or end > offset - offset % BLOCK_BYTES + BLOCK_BYTES:
        return None
    return end if masked_crc(log[offset + 6 : end]) == int.from_bytes(header[:4], "little") else None


def _batch_follows(log: bytes, torn: int) -> bool:
    """Return whether another batch (a record of type full or first) begins after ``torn``, so that it is not the last.

    Later fragments of the torn batch itself may have reached the disk; they do not count.
    """
    block_end = torn - torn % BLOCK_BYTES + BLOCK_BYTES
    for offset in range(torn + HEADER_BYTES, min(block_end, len(log)) - HEADER_BYTES + 1):
        if log[offset + 6] in (1, 2) and _record_end(log, offset) is not None:
            return True
    for block in range(block_end, len(log), BLOCK_BYTES):
        offset = block
        while offset < len(log):
            end = _record_end(log, offset)
            if end is not None and log[offset + 6] in (1, 2):
                return True
            if end is None or end // BLOCK_BYTES != block // BLOCK_BYTES:
                break
            offset = end
    return False


def _crc_table() -> tuple[int, ...]:
    table = []
    for byte in range(256):
        value = byte
        for _ in range(8):
            value = value >> 1 ^ (_CRC_POLYNOMIAL if value & 1 else 0)
        table.append(value)
    return tuple(table)


_TABLE = _crc_table()


def masked_crc(data: bytes) -> int:
    """Compute LevelDB's masked CRC-32C. Slow in Python, so it is used only on indexes and on a damaged log."""
    value = 0xFFFFFFFF
    for byte in data:
        value = value >> 8 ^ _TABLE[(value ^ byte) & 0xFF]
    value ^= 0xFFFFFFFF
    return ((value >> 15 | value << 17) + _CRC_MASK_DELTA) & 0xFFFFFFFF
