"""Opens a validator's stores: LevelDB with a checksum on every record, and errors that describe the damaged record.

A store from an earlier release, without checksums, is migrated automatically when it is opened, and progress is logged.
"""

import contextlib
import os
import secrets
import time
import zlib
from collections.abc import Callable
from pathlib import Path

import structlog

from comity._ledger.store.checksummed import ChecksummedStore
from comity._ledger.store.leveldb import DISK_RESERVE_BYTES, WRITE_BUFFER_BYTES, LevelDBStore
from comity._nodes.validator.storage.record_names import describe

# The interval between progress messages during a migration.
PROGRESS_S = 2.0


# Kept in the store's folder, so that it is moved and copied with it. LevelDB ignores files that it does not know.
ACKNOWLEDGED = "acknowledged"
_NUMBER_BYTES = 8
_FILE_BYTES = _NUMBER_BYTES + 4


class WriteSequenceFile:
    """A file with the sequence number of a store's last acknowledged write: eight bytes and a CRC-32, overwritten in
    place.

    It is never synced, so an update costs one system call. After a power loss it may be stale or unreadable, which is
    harmless.
    """

    def __init__(self, path: Path) -> None:
        self._path = path
        self._file: int | None = None

    def read(self) -> int | None:
        try:
            data = self._path.read_bytes()
        except OSError:
            return None
        number, check = data[:_NUMBER_BYTES], data[_NUMBER_BYTES:]
        if len(data) != _FILE_BYTES or zlib.crc32(number) != int.from_bytes(check, "big") or not any(number):
            return None
        return int.from_bytes(number, "big")

    def note(self, number: int) -> None:
        data = number.to_bytes(_NUMBER_BYTES, "big")
        # Overwriting in place works even on a full disk. A failure only weakens the detection of lost writes.
        with contextlib.suppress(OSError):
            if self._file is None:
                self._file = os.open(self._path, os.O_WRONLY | os.O_CREAT, 0o644)
            os.pwrite(self._file, data + zlib.crc32(data).to_bytes(4, "big"), 0)

    def close(self) -> None:
        if self._file is not None:
            os.close(self._file)
            self._file = None


class _NumberedStore(ChecksummedStore):
    """A checksummed store that owns its `WriteSequenceFile` and closes it with the store."""

    def __init__(self, below: LevelDBStore, path: Path, name: Path, on_rewritten: Callable[[int], None]) -> None:
        self._file = WriteSequenceFile(path / ACKNOWLEDGED)
        super().__init__(
            below,
            name=f"store {name}",
            describe=describe(name),
            on_rewritten=on_rewritten,
            acknowledged=self._file,
        )

    def close(self) -> None:
        super().close()
        self._file.close()


def open_checksummed(
    path: Path,
    *,
    name: Path | None = None,
    disk_reserve_bytes: int = DISK_RESERVE_BYTES,
    buffer_bytes: int | None = None,
) -> ChecksummedStore:
    """Open a checksummed LevelDB store, migrating it if needed. Raises StoreUnavailable or UnknownDurableState.

    `name` is the path to show in errors, if it differs from `path`.
    """
    log = structlog.get_logger().bind(part="store", store=str(path))
    reported_s = time.monotonic()

    def rewritten(records: int) -> None:
        nonlocal reported_s
        if time.monotonic() - reported_s >= PROGRESS_S:
            reported_s = time.monotonic()
            log.info("store_is_rewritten_with_checksums", records=records)

    # All validators write the same data: with equal buffer sizes they would all compact in the same second.
    buffer_bytes = buffer_bytes or WRITE_BUFFER_BYTES + secrets.randbelow(WRITE_BUFFER_BYTES // 2)
    below = LevelDBStore(path, disk_reserve_bytes=disk_reserve_bytes, buffer_bytes=buffer_bytes)
    try:
        return _NumberedStore(below, path, name or path, rewritten)
    except BaseException:
        below.close()
        raise
