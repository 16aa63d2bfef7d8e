"""Reads the outbox format of releases up to 0.5.0, which `api.client.outbox_migration` moves to the present one.

There are two append-only files: `<name>.signed` contains the statements, each with a four-byte length prefix, and
`<name>.final` the ids of those that need no more sending. A tail that a power cut left partial or zeroed is ignored:
that statement was never sent.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from comity._api.client.sender.database import OutboxDamaged, OutboxLocked
from comity._api.client.sender.queue import path_of
from comity._ledger.atomic_files import lock_exclusively
from comity._ledger.errors import Malformed
from comity._ledger.paths import read_if_present
from comity._ledger.statement import MAX_STATEMENT_BYTES, Statement, parse_statement

LENGTH_BYTES: Final = 4
_ID_BYTES: Final = 32
# The tail of a file that was extended just before a power cut. No signature or hash ends like this.
_UNWRITTEN: Final = bytes(8)


@contextmanager
def locked_outbox(folder: Path, participant: str) -> Iterator[None]:
    """Take the lock that a program holds while it uses these files. Raises OutboxLocked."""
    with path_of(folder, participant, ".lock").open("ab") as lock:
        try:
            lock_exclusively(lock)
        except OSError as error:
            signed_path = path_of(folder, participant, ".signed")
            raise OutboxLocked(f"{signed_path}: another process signs and sends as {participant}") from error
        yield


def pending_statements(folder: Path, participant: str) -> list[Statement]:
    """Return the statements that have yet to be sent, oldest first. Raises OutboxDamaged."""
    signed = {each.id: each for each in _signed_statements(path_of(folder, participant, ".signed"))}
    final_path, pending = path_of(folder, participant, ".final"), dict(signed)
    ids = read_if_present(final_path) or b""
    for position in range(0, len(ids) - len(ids) % _ID_BYTES, _ID_BYTES):
        statement_id = ids[position : position + _ID_BYTES]
        if statement_id in signed:
            pending.pop(statement_id, None)
        elif statement_id.endswith(_UNWRITTEN):
            break  # ignoring the rest only causes a resend
        else:
            raise OutboxDamaged(
                f"{final_path}: byte {position}: names a statement that was never signed in this outbox"
            )
    return list(pending.values())


def _signed_statements(path: Path) -> Iterator[Statement]:
    data, start = path.read_bytes(), 0
    while start + LENGTH_BYTES <= len(data):
        length = int.from_bytes(data[start : start + LENGTH_BYTES], "big")
        end = start + LENGTH_BYTES + length
        if not any(data[start:end]) and not any(data[end:]):
            return
        if not 0 < length <= MAX_STATEMENT_BYTES:
            raise OutboxDamaged(f"{path}: byte {start}: expected 1 to {MAX_STATEMENT_BYTES}, got {length}")
        if end > len(data) or (end == len(data) and data.endswith(_UNWRITTEN)):
            return
        try:
            yield parse_statement(data[start + LENGTH_BYTES : end])
        except Malformed as error:
            raise OutboxDamaged(f"{path}: byte {start}: {error}") from error
        start = end
