"""Checksummed files in which an audit saves results for later.

Each file ends with the SHA-256 of everything before it, so damage can be distinguished from other errors. State records
are in the order of the map: key length in two bytes, key, value length in four bytes, value.

Files are written atomically. The checksum does not protect against tampering: an attacker can recompute it.
"""

import os
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from hashlib import sha256
from pathlib import Path
from typing import BinaryIO

from comity._ledger.atomic_files import PRIVATE_FILE_MODE
from comity._ledger.errors import Malformed
from comity._ledger.merkle import HASH_BYTES
from comity._ledger.state.statemap import MAX_STATE_KEY_BYTES, MAX_STATE_VALUE_BYTES


class HashedFile:
    """Wraps a file and hashes everything that is written to it or read from it."""

    def __init__(self, file: BinaryIO, path: Path) -> None:
        """``path`` is the name to use in error messages."""
        self._file = file
        self._path = path
        self._hash = sha256()

    def write(self, data: bytes) -> None:
        self._hash.update(data)
        self._file.write(data)

    def read(self, count: int) -> bytes:
        data = self._file.read(count)
        if len(data) != count:
            raise Malformed("bad_audit_state", f"{self._path} is truncated")
        self._hash.update(data)
        return data

    def write_records(self, records: Iterable[tuple[bytes, bytes]]) -> None:
        for key, value in records:
            self.write(len(key).to_bytes(2, "big") + key + len(value).to_bytes(4, "big") + value)

    def read_records(self, count: int, at_once: int) -> Iterator[dict[str, bytes]]:
        """Read `count` records, and yield them in batches of `at_once`."""
        batch: dict[str, bytes] = {}
        for _ in range(count):
            key, value = self._read_record()
            batch[key] = value
            if len(batch) == at_once:
                yield batch
                batch = {}
        yield batch

    def _read_record(self) -> tuple[str, bytes]:
        key_bytes = int.from_bytes(self.read(2), "big")
        if key_bytes > MAX_STATE_KEY_BYTES:
            raise Malformed("bad_audit_state", f"key of a saved record is too long: got {key_bytes} bytes")
        key = self.read(key_bytes)
        value_bytes = int.from_bytes(self.read(4), "big")
        if value_bytes > MAX_STATE_VALUE_BYTES:
            raise Malformed("bad_audit_state", f"value of a saved record is too long: got {value_bytes} bytes")
        try:
            return key.decode(), self.read(value_bytes)
        except UnicodeDecodeError as error:
            raise Malformed("bad_audit_state", "key of a saved record is not utf-8") from error

    def check_end(self) -> None:
        """Raise Malformed unless the file ends here, with the hash of everything read so far."""
        if self._file.read(HASH_BYTES + 1) != self._hash.digest():
            raise Malformed("bad_audit_state", f"{self._path} was damaged: its checksum does not match")


@contextmanager
def new_file(path: Path) -> Iterator[HashedFile]:
    """Yield a checksummed `private_file`."""
    with private_file(path) as file:
        out = HashedFile(file, path)
        yield out
        file.write(out._hash.digest())


@contextmanager
def private_file(path: Path) -> Iterator[BinaryIO]:
    """Yield a file that only its owner may read, and that replaces `path` if the block succeeds. Raises OSError."""
    part = path.with_name(f".{path.name}.part")
    try:
        with open(part, "wb", opener=lambda name, flags: os.open(name, flags, PRIVATE_FILE_MODE)) as file:
            yield file
            file.flush()
            os.fsync(file.fileno())
        part.replace(path)
    finally:
        part.unlink(missing_ok=True)
