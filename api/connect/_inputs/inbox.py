"""The queue of received messages. Equal bytes are one message, however often and by whichever input they come."""

from __future__ import annotations

import time
from collections.abc import Iterable
from dataclasses import dataclass
from hashlib import sha256

from comity.api.connect._store import Store
from comity.ledger.statement import CTI_BYTES

WAITING, DONE, DEAD = "waiting", "done", "dead"
_NAME_CHARS = 200


@dataclass(frozen=True, slots=True)
class InboxMessage:
    seq: int
    input: str
    name: str
    digest: bytes
    received_s: float
    attempts: int


def split_ctis(packed: bytes) -> list[bytes]:
    return [packed[at : at + CTI_BYTES] for at in range(0, len(packed), CTI_BYTES)]


class Inbox:
    def __init__(self, store: Store) -> None:
        self._store = store

    def accept(self, source: str, name: str, body: bytes) -> bool:
        """Store a message. Return False for one that is known, unless it was a dead letter: that is tried again."""
        name = name.encode(errors="replace").decode()[-_NAME_CHARS:]
        digest = sha256(body).digest()
        with self._store.transaction():
            self._store.run("DELETE FROM inbox WHERE digest = ? AND status = ?", digest, DEAD)
            return bool(
                self._store.run(
                    "INSERT OR IGNORE INTO inbox (input, name, digest, status, received_s, body) "
                    "VALUES (?, ?, ?, ?, ?, ?)",
                    *(source, name, digest, WAITING, time.time(), body),
                )
            )

    def ready(self, limit: int) -> list[InboxMessage]:
        rows = self._store.rows(
            "SELECT seq, input, name, digest, received_s, attempts FROM inbox INDEXED BY inbox_open "
            "WHERE status = ? AND not_before_s <= ? ORDER BY seq LIMIT ?",
            *(WAITING, time.time(), limit),
        )
        return [InboxMessage(*row) for row in rows]

    def body(self, message: InboxMessage) -> bytes:
        body: bytes = self._store.value("SELECT body FROM inbox WHERE seq = ?", message.seq)
        return body

    def park(self, message: InboxMessage, seconds: float, reason: str, record: str) -> None:
        """Try it again after some time, or as soon as `record` changes."""
        self._store.run(
            "UPDATE inbox SET not_before_s = ?, attempts = attempts + 1, reason = ?, record = ? WHERE seq = ?",
            *(time.time() + seconds, reason.encode(errors="replace").decode(), record, message.seq),
        )

    def wake(self, record: str | None = None) -> None:
        """Make the messages that wait for a record ready; without one, all."""
        which = ("", ()) if record is None else (" AND record = ?", (record,))
        self._store.run(
            f"UPDATE inbox SET not_before_s = 0, attempts = 0 WHERE status = ?{which[0]}", WAITING, *which[1]
        )

    def add_ctis(self, message: InboxMessage, ctis: Iterable[bytes]) -> None:
        """Note statements that were signed for a message, for the reconciliation."""
        known = split_ctis(self._store.value("SELECT ctis FROM inbox WHERE seq = ?", message.seq))
        self._store.run(
            "UPDATE inbox SET ctis = ? WHERE seq = ?", b"".join(dict.fromkeys((*known, *ctis))), message.seq
        )

    def settle(self, message: InboxMessage, status: str) -> None:
        """Delete the body, and the reason that may quote it. Of its statements, keep those that reached the log."""
        store = self._store
        with store.transaction():
            ctis = split_ctis(store.value("SELECT ctis FROM inbox WHERE seq = ?", message.seq))
            final = b"".join(cti for cti in ctis if store.value("SELECT 1 FROM signed WHERE cti = ?", cti))
            store.run(
                "UPDATE inbox SET status = ?, reason = '', ctis = ?, body = NULL WHERE seq = ?",
                *(status, final, message.seq),
            )
            store.count(f"{status}/{message.input}")
