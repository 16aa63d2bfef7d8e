"""The statements that a device has signed, on its own disk, until they are final.

Promises: a statement is on the disk before it is sent. So a device that loses power sends the same bytes again; if it
signed anew, that would be a second statement. If the disk is full, nothing is kept and the signer gets an error. Only
one process at a time can open an outbox.

Does not: sign or send. It needs only the light install.

Two files grow: `<name>.signed` has the statements, each after its length in four bytes, and `<name>.final` the ids of
those that need not be sent any more. When the outbox is opened, an end that a power cut left half written, or as zeros,
is cut off: that statement was never sent. If the file of signed statements is larger than `COMPACT_BYTES`, it is then
written anew, with the statements that still wait.
"""

from __future__ import annotations

import os
from collections import OrderedDict
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from comity.ledger.atomic_files import lock_exclusively, sync
from comity.ledger.errors import Malformed, Misuse
from comity.ledger.statement import MAX_STATEMENT_BYTES, Statement, parse_statement

LENGTH_BYTES: Final = 4
COMPACT_BYTES: Final = 8 * 1024 * 1024
ID_BYTES: Final = 32
# What a file ends with that grew before a power cut and whose bytes never came. No signature or hash ends so.
UNWRITTEN: Final = bytes(8)


class OutboxDamaged(Exception):
    """The files are not what an outbox writes; nothing may be sent from them."""


class OutboxTaken(Exception):
    """Another process has the outbox."""


class _Growing:
    """A file to which whole pieces are added, or nothing."""

    def __init__(self, path: Path) -> None:
        # Without a buffer: what a full disk did not take would be in front of the next piece.
        self._file = path.open("ab", buffering=0)
        self._size_bytes = os.fstat(self._file.fileno()).st_size

    def add(self, piece: bytes, *, sync: bool) -> None:
        """Raises OSError, and then the file is as it was."""
        descriptor = self._file.fileno()
        try:
            if os.fstat(descriptor).st_size != self._size_bytes:  # what could not be taken back before
                os.ftruncate(descriptor, self._size_bytes)
            left = memoryview(piece)
            while left:
                left = left[self._file.write(left) :]
            if sync:
                os.fsync(descriptor)
        except OSError:
            with suppress(OSError):
                os.ftruncate(descriptor, self._size_bytes)
            raise
        self._size_bytes += len(piece)

    def close(self) -> None:
        self._file.close()


class Outbox:
    """The statements of one device that are not final yet, by what they are about, oldest first."""

    def __init__(self, directory: Path, name: str) -> None:
        stem = name.replace("/", "~")  # no participant id has this character, so no two share a file
        directory.mkdir(parents=True, exist_ok=True)
        self._pending: dict[bytes, Statement] = {}
        self._queues: dict[str, OrderedDict[bytes, Statement]] = {}
        self.signed = 0
        signed_path, final_path = directory / f"{stem}.signed", directory / f"{stem}.final"
        self._lock = (directory / f"{stem}.lock").open("ab")
        try:
            lock_exclusively(self._lock)
        except OSError as error:
            self._lock.close()
            raise OutboxTaken(f"{signed_path}: another process signs and sends as {name}") from error
        try:
            self._load(signed_path, final_path)
            if signed_path.exists() and signed_path.stat().st_size > COMPACT_BYTES:
                self._compact(signed_path, final_path)
            self._signed_file = _Growing(signed_path)
            self._final_file = _Growing(final_path)
            sync(directory)  # or a power cut takes the name of a file whose bytes are safe
        except BaseException:
            self._lock.close()
            raise

    def _load(self, signed_path: Path, final_path: Path) -> None:
        data = signed_path.read_bytes() if signed_path.exists() else b""
        start = 0
        while start + LENGTH_BYTES <= len(data):
            length = int.from_bytes(data[start : start + LENGTH_BYTES], "big")
            end = start + LENGTH_BYTES + length
            if not any(data[start:end]) and not any(data[end:]):
                break
            if not 0 < length <= MAX_STATEMENT_BYTES:
                raise OutboxDamaged(f"{signed_path}: byte {start}: expected 1 to {MAX_STATEMENT_BYTES}, got {length}")
            if end > len(data) or (end == len(data) and data.endswith(UNWRITTEN)):
                break
            try:
                statement = parse_statement(data[start + LENGTH_BYTES : end])
            except Malformed as error:
                raise OutboxDamaged(f"{signed_path}: byte {start}: {error}") from error
            self._add(statement)
            start = end
        _cut(signed_path, start, len(data))
        ids = final_path.read_bytes() if final_path.exists() else b""
        whole = len(ids) - len(ids) % ID_BYTES
        signed = set(self._pending)
        for position in range(0, whole, ID_BYTES):
            statement_id = ids[position : position + ID_BYTES]
            if statement_id in self._pending:
                self._remove(statement_id)
            elif statement_id.endswith(UNWRITTEN):
                whole = position  # what follows only means sending once more
                break
            elif statement_id not in signed:
                raise OutboxDamaged(f"{final_path}: byte {position}: names a statement that was never signed here")
        _cut(final_path, whole, len(ids))

    def _compact(self, signed_path: Path, final_path: Path) -> None:
        """First forget what is final, then what was sent: in between, a power cut only means sending once more.

        Where there is no room for the new file, the old ones go on.
        """
        anew = signed_path.with_suffix(".anew")
        try:
            with anew.open("wb") as file:
                for statement in self._pending.values():
                    file.write(len(statement.raw).to_bytes(LENGTH_BYTES, "big") + statement.raw)
                file.flush()
                os.fsync(file.fileno())
        except OSError:
            anew.unlink(missing_ok=True)
            return
        final_path.unlink(missing_ok=True)
        sync(final_path.parent)
        anew.replace(signed_path)

    def __len__(self) -> int:
        return len(self._pending)

    def __contains__(self, statement_id: bytes) -> bool:
        return statement_id in self._pending

    def waiting(self) -> list[Statement]:
        """Every statement that is not final yet, oldest first."""
        return list(self._pending.values())

    def oldest(self, subject: str) -> Statement | None:
        """The statement about a subject that is to be sent next."""
        queue = self._queues.get(subject)
        return next(iter(queue.values())) if queue else None

    def subjects(self) -> list[str]:
        """What the waiting statements are about."""
        return list(self._queues)

    def _add(self, statement: Statement) -> None:
        self._pending[statement.id] = statement
        self._queues.setdefault(statement.sub, OrderedDict())[statement.id] = statement
        self.signed += 1

    def _remove(self, statement_id: bytes) -> None:
        statement = self._pending.pop(statement_id)
        queue = self._queues[statement.sub]
        del queue[statement_id]
        if not queue:
            del self._queues[statement.sub]

    def put(self, statement: Statement) -> None:
        """Keep a statement. It is on disk when this returns; if it raises OSError, it is not kept and never sent."""
        if statement.id in self._pending:
            raise Misuse(f"statement {statement.id_hex} is in the outbox already")
        self._signed_file.add(len(statement.raw).to_bytes(LENGTH_BYTES, "big") + statement.raw, sync=True)
        self._add(statement)

    def done(self, statement_id: bytes) -> None:
        """It is final: never send it again. Losing this note to a power cut, or to a disk that is full, only means
        sending once more.
        """
        if statement_id not in self._pending:
            raise Misuse(f"statement {statement_id.hex()} is not in the outbox")
        with suppress(OSError):
            self._final_file.add(statement_id, sync=False)
        self._remove(statement_id)

    def close(self) -> None:
        self._signed_file.close()
        self._final_file.close()
        self._lock.close()


def signed_in(path: Path) -> Iterator[Statement]:
    """What stands in a file of signed statements, final or not, for who looks from outside. Raises Malformed."""
    data = path.read_bytes()
    start = 0
    while start + LENGTH_BYTES <= len(data):
        end = start + LENGTH_BYTES + int.from_bytes(data[start : start + LENGTH_BYTES], "big")
        yield parse_statement(data[start + LENGTH_BYTES : end])
        start = end


def _cut(path: Path, whole_bytes: int, got_bytes: int) -> None:
    if whole_bytes < got_bytes:
        with path.open("r+b") as file:
            file.truncate(whole_bytes)
            os.fsync(file.fileno())
