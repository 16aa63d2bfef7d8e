"""The positions that a device has recorded but not signed yet. One process at a time may record a track."""

import os
import struct
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

from comity._api.client.sender.database import OutboxLocked
from comity._api.client.sender.files import with_files
from comity._api.client.sender.queue import POSITION, Queue, path_of
from comity._contracts.escort.payloads.fields import MAX_BATCH_FIXES
from comity._contracts.escort.telemetry import Fix, batch_payload, encode_telemetry
from comity._contracts.payloads import validate_subject
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, lock_exclusively, sync
from comity._ledger.errors import Misuse
from comity._ledger.paths import read_if_present
from comity._ledger.statement import Statement

_ROW = struct.Struct(">QiiI")  # time, latitude, longitude, speed + 1 (0 if unknown)
SPEED_UNKNOWN = 0


def read_track(path: Path) -> tuple[str, list[Fix], int]:
    """Return the subject, the positions and their size in bytes. A truncated or zeroed row was never flushed."""
    data = read_if_present(path) or b""
    valid_bytes = start = 1 + data[0] if data else 0
    fixes: list[Fix] = []
    while 0 not in data[:start] and len(data) >= valid_bytes + _ROW.size:
        at_ms, latitude, longitude, speed = _ROW.unpack_from(data, valid_bytes)
        if not at_ms:
            break  # the file was extended, but its data was never written
        valid_bytes += _ROW.size
        fixes.append(Fix(at_ms, latitude, longitude, None if speed == SPEED_UNKNOWN else speed - 1))
    return (data[1:start].decode(errors="replace"), fixes, valid_bytes) if fixes else ("", [], 0)


class Track:
    def __init__(self, folder: Path, participant: str, queue: Queue) -> None:
        self._queue = queue
        self._lock = threading.RLock()
        self._lock_file = path_of(folder, participant, ".lock").open("ab")
        try:
            lock_exclusively(self._lock_file)
        except OSError as error:
            self._lock_file.close()
            raise OutboxLocked(f"{folder}: another process signs and sends as {participant}") from error
        path = path_of(folder, participant, ".track")
        self._subject, self.fixes, valid_bytes = read_track(path)
        path.touch(PRIVATE_FILE_MODE)
        self._file = path.open("ab")
        self._file.truncate(valid_bytes)
        sync(folder)
        if self.fixes and queue.has_signed_file(encode_telemetry(self.fixes)):
            self._clear()  # the power failed just after it was signed

    def record(self, subject: str, fix: Fix) -> None:
        validate_subject(POSITION, subject)
        with self._lock:
            if self.fixes and self._subject != subject:
                raise Misuse(f"the track is about {self._subject}: close its batch first, got a fix about {subject}")
            if self.fixes and fix.at_ms <= self.fixes[-1].at_ms:
                raise Misuse(f"fix: expected a time after {self.fixes[-1].at_ms} ms, got {fix.at_ms}")
            if len(self.fixes) >= MAX_BATCH_FIXES:
                raise Misuse(f"the track has {MAX_BATCH_FIXES} fixes: close its batch first")
            encode_telemetry((fix,))  # raises if the position cannot be encoded
            if not self.fixes:
                self._subject, name = subject, subject.encode()
                self._file.truncate(0)
                self._file.write(bytes((len(name),)) + name)
            speed = SPEED_UNKNOWN if fix.speed_mm_s is None else fix.speed_mm_s + 1
            self._file.write(_ROW.pack(fix.at_ms, fix.latitude_udeg, fix.longitude_udeg, speed))
            self.fixes.append(fix)

    def flush(self) -> None:
        self._file.flush()
        os.fsync(self._file.fileno())

    def close_batch(self, sign: Callable[[str, str, Any], Statement]) -> Statement | None:
        with self._lock:
            if not self.fixes:
                return None
            self.flush()  # otherwise a power cut could leave a batch with positions that the track has lost
            raw = encode_telemetry(self.fixes)
            statement = sign(POSITION, self._subject, {"batch": batch_payload(raw)})
            self._queue.add(with_files(statement, [raw]), is_own=True)
            self._clear()
            return statement

    def _clear(self) -> None:
        self.fixes = []
        self._file.truncate(0)
        self.flush()

    def close(self) -> None:
        self._file.close()
        self._lock_file.close()
