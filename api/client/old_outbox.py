"""The outbox format of releases up to 0.5.0. The present outbox is `api.client.sender.queue`.

Comity opens this format only to migrate it (`api.client.outbox_migration`). `Outbox` can still write it, because those
releases offered the class to other programs, as `comity.api.client.outbox.Outbox`.

There are two append-only files: `<name>.signed` contains the statements, each with a four-byte length prefix, and
`<name>.final` the ids of those that need no more sending. On opening, a tail that a power cut left partial or zeroed is
truncated: that statement was never sent. If `<name>.signed` exceeds `COMPACT_BYTES`, it is then rewritten with only the
pending statements.
"""

from __future__ import annotations

import os
from collections import OrderedDict
from collections.abc import Iterator
from contextlib import closing, suppress
from pathlib import Path
from typing import Final

from comity._api.client.sender.database import OutboxDamaged as OutboxDamaged
from comity._api.client.sender.database import OutboxLocked as OutboxLocked
from comity._api.client.sender.queue import SUFFIX, Queue
from comity._ledger.atomic_files import lock_exclusively, sync
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.statement import MAX_STATEMENT_BYTES, Statement, parse_statement

LENGTH_BYTES: Final = 4
COMPACT_BYTES: Final = 8 * 1024 * 1024
ID_BYTES: Final = 32
# The tail of a file that was extended just before a power cut. No signature or hash ends like this.
UNWRITTEN: Final = bytes(8)


class _AppendOnlyFile:
    """An append-only file whose appends either complete or are reverted."""

    def __init__(self, path: Path) -> None:
        # Unbuffered: bytes that a full disk refused would otherwise precede the next append.
        self._file = path.open("ab", buffering=0)
        self._size_bytes = os.fstat(self._file.fileno()).st_size

    def add(self, piece: bytes, *, sync: bool) -> None:
        """Append bytes. On OSError, revert the file to its previous size."""
        descriptor = self._file.fileno()
        try:
            if os.fstat(descriptor).st_size != self._size_bytes:  # an earlier revert failed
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
    """A durable queue of one device's pending statements, by subject, oldest first."""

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
            raise OutboxLocked(f"{signed_path}: another process signs and sends as {name}") from error
        try:
            self._load(signed_path, final_path)
            if signed_path.exists() and signed_path.stat().st_size > COMPACT_BYTES:
                self._compact(signed_path, final_path)
            self._signed_file = _AppendOnlyFile(signed_path)
            self._final_file = _AppendOnlyFile(final_path)
            sync(directory)  # otherwise a power cut could lose the directory entries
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
        _truncate(signed_path, start, len(data))
        ids = final_path.read_bytes() if final_path.exists() else b""
        valid_bytes = len(ids) - len(ids) % ID_BYTES
        signed = set(self._pending)
        for position in range(0, valid_bytes, ID_BYTES):
            statement_id = ids[position : position + ID_BYTES]
            if statement_id in self._pending:
                self._remove(statement_id)
            elif statement_id.endswith(UNWRITTEN):
                valid_bytes = position  # dropping the rest only causes a resend
                break
            elif statement_id not in signed:
                raise OutboxDamaged(
                    f"{final_path}: byte {position}: names a statement that was never signed in this outbox"
                )
        _truncate(final_path, valid_bytes, len(ids))

    def _compact(self, signed_path: Path, final_path: Path) -> None:
        """Rewrite the outbox with only the pending statements; keep the old files if the disk is full.

        The final ids are removed first, so a power cut between the steps only causes a resend.
        """
        replacement = signed_path.with_suffix(".anew")
        try:
            with replacement.open("wb") as file:
                for statement in self._pending.values():
                    file.write(len(statement.raw).to_bytes(LENGTH_BYTES, "big") + statement.raw)
                file.flush()
                os.fsync(file.fileno())
        except OSError:
            replacement.unlink(missing_ok=True)
            return
        final_path.unlink(missing_ok=True)
        sync(final_path.parent)
        replacement.replace(signed_path)

    def __len__(self) -> int:
        return len(self._pending)

    def __contains__(self, statement_id: bytes) -> bool:
        return statement_id in self._pending

    def waiting(self) -> list[Statement]:
        """Return the pending statements, oldest first."""
        return list(self._pending.values())

    def oldest(self, subject: str) -> Statement | None:
        """Return the next statement to send about a subject, or None."""
        queue = self._queues.get(subject)
        return next(iter(queue.values())) if queue else None

    def subjects(self) -> list[str]:
        """Return the subjects of the pending statements."""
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
        """Store a statement durably. On OSError it is not stored and will never be sent."""
        if statement.id in self._pending:
            raise Misuse(f"statement {statement.id_hex} is in the outbox already")
        self._signed_file.add(len(statement.raw).to_bytes(LENGTH_BYTES, "big") + statement.raw, sync=True)
        self._add(statement)

    def done(self, statement_id: bytes) -> None:
        """Remove a statement from the queue. If a power cut or a full disk loses this, it is only sent once more."""
        if statement_id not in self._pending:
            raise Misuse(f"statement {statement_id.hex()} is not in the outbox")
        with suppress(OSError):
            self._final_file.add(statement_id, sync=False)
        self._remove(statement_id)

    def _close_files(self) -> None:
        self._signed_file.close()
        self._final_file.close()

    def close(self) -> None:
        self._close_files()
        self._lock.close()


def read_signed_statements(path: Path) -> Iterator[Statement]:
    """Yield every statement in a `.signed` file, final or not, without locking it. Raises Malformed.

    If the present format has taken the file's place, yield the statements that this still has.
    """
    if not path.exists() and path.with_suffix(SUFFIX).exists():
        with closing(Queue(path.with_suffix(SUFFIX))) as queue:
            entries = queue.signed()
        yield from (parse_statement(each.raw) for each in entries)
        return
    data = path.read_bytes()
    start = 0
    while start + LENGTH_BYTES <= len(data):
        end = start + LENGTH_BYTES + int.from_bytes(data[start : start + LENGTH_BYTES], "big")
        yield parse_statement(data[start + LENGTH_BYTES : end])
        start = end


def _truncate(path: Path, whole_bytes: int, got_bytes: int) -> None:
    if whole_bytes < got_bytes:
        with path.open("r+b") as file:
            file.truncate(whole_bytes)
            os.fsync(file.fileno())
