"""The queue of received messages. Equal bytes under equal ids are stored once; `identity` finds other repeats."""

import json
import re
import time
from collections.abc import Iterable, Mapping
from contextlib import AbstractContextManager
from dataclasses import dataclass
from hashlib import sha256
from typing import Any, NamedTuple
from urllib.parse import unquote

from comity._api.connect.store import Store
from comity._ledger.statement import CTI_BYTES

WAITING, DONE, DEAD = "waiting", "done", "dead"
_NAME_CHARS = 200
_PATIENCE_START = "patience_start_s"
# The prefixes of CloudEvents' bindings for HTTP, RabbitMQ and AMQP.
_EVENT_HEADER = re.compile(r"(?:ce[-_]|cloudevents[_:])(id|source)", re.IGNORECASE)


def _text(value: object) -> str:
    text = value.decode(errors="backslashreplace") if isinstance(value, bytes) else str(value)
    return "" if value is None else text.encode(errors="backslashreplace").decode()


class SenderIds(NamedTuple):
    """The `webhook-id` or AMQP `message_id`, and a CloudEvent's source and id. Either may be empty."""

    transport: str = ""
    event: str = ""

    @classmethod
    def of(cls, transport_id: object, headers: Mapping[Any, Any]) -> SenderIds:
        matches = ((_EVENT_HEADER.fullmatch(_text(name)), value) for name, value in headers.items())
        event = {match[1].lower(): unquote(_text(value)) for match, value in matches if match}
        return cls(_text(transport_id), f"{event.get('source')} {event['id']}" if event.get("id") else "")


NO_IDS = SenderIds()


@dataclass(frozen=True, slots=True)
class InboxMessage:
    seq: int
    input: str
    name: str
    digest: bytes = b""
    waiting_since_s: float = 0.0
    attempts: int = 0
    ids: SenderIds = NO_IDS
    is_from_format_1: bool = False


class Claim(NamedTuple):
    """The content that a key first came with, and the name and status of that message."""

    content: bytes
    name: str
    status: str


class LeftFile(NamedTuple):
    """What an input folder has not given up, and why. `since_s` is None for what never will be a message."""

    name: str
    reason: str
    since_s: float | None


def split_ctis(packed: bytes) -> list[bytes]:
    return [packed[at : at + CTI_BYTES] for at in range(0, len(packed), CTI_BYTES)]


class Inbox:
    def __init__(self, store: Store) -> None:
        self._store = store

    def accept(self, source: str, name: str, body: bytes, ids: SenderIds = NO_IDS) -> bool:
        """Store a message. Return False for one that is known, unless it was a dead letter: that is tried again."""
        name = name.encode(errors="replace").decode()[-_NAME_CHARS:]
        digest = sha256(body).digest()
        if any(ids):
            digest = sha256(digest + json.dumps(ids).encode()).digest()
        with self._store.transaction():
            self._store.run("DELETE FROM inbox WHERE digest = ? AND status = ?", digest, DEAD)
            return bool(
                self._store.run(
                    "INSERT OR IGNORE INTO inbox (input, name, digest, status, received_s, body, transport_id, "
                    "event_id, format) VALUES (?, ?, ?, ?, ?, ?, ?, ?, 2)",
                    *(source, name, digest, WAITING, time.time(), body, *ids),
                )
            )

    def check_writable(self) -> None:
        """Raise sqlite3.Error unless a write reaches the disk."""
        self._store.count("write_checks")

    def note_left_files(self, source: str, files: Iterable[LeftFile]) -> None:
        self._store.set_meta(f"left/{source}", json.dumps(list(files)))

    def left_files(self, source: str) -> list[LeftFile]:
        return [LeftFile(*each) for each in json.loads(self._store.meta(f"left/{source}", "[]"))]

    def ready(self, limit: int) -> list[InboxMessage]:
        rows = self._store.rows(
            "SELECT seq, input, name, digest, max(received_s, ?), attempts, transport_id, event_id, format "
            "FROM inbox INDEXED BY inbox_open WHERE status = ? AND not_before_s <= ? ORDER BY seq LIMIT ?",
            *(self._store.meta(_PATIENCE_START, 0), WAITING, time.time(), limit),
        )
        return [
            InboxMessage(seq, source, name, digest, since_s, attempts, SenderIds(*ids), stored_as == 1)
            for seq, source, name, digest, since_s, attempts, *ids, stored_as in rows
        ]

    def restart_patience(self) -> None:
        """Do not count the time until now against any message: nobody could sign what it may be waiting for."""
        self._store.set_meta(_PATIENCE_START, int(time.time()))

    def claim(self, message: InboxMessage, contents: Mapping[bytes, bytes]) -> dict[bytes, Claim]:
        """Give the message those keys that no other has, and return the claim on each."""
        found = {}
        with self._store.transaction():
            for key, content in contents.items():
                self._store.run("INSERT OR IGNORE INTO claims VALUES (?, ?, ?)", key, content, message.seq)
                (row,) = self._store.rows(
                    "SELECT content, coalesce(name, 'an earlier message'), coalesce(status, '') "
                    "FROM claims LEFT JOIN inbox USING (seq) WHERE key = ?",
                    key,
                )
                found[key] = Claim(*row)
        return found

    def digests_named(self, source: str, name: str) -> list[bytes]:
        """Return the hashes of the last messages that format 1 stored under this name."""
        sql = "SELECT digest FROM inbox WHERE format = 1 AND input = ? AND name = ? ORDER BY seq DESC LIMIT 8"
        return [digest for (digest,) in self._store.rows(sql, source, name[-_NAME_CHARS:])]

    def had_other_id(self, source: str, digest: bytes, transport_id: str) -> bool:
        """Return whether format 1 stored these bytes under another id. It called those without one `message`."""
        sql = "SELECT 1 FROM inbox WHERE digest = ? AND format = 1 AND input = ? AND name NOT IN (?, 'message')"
        return self._store.value(sql, digest, source, transport_id[-_NAME_CHARS:]) is not None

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
        """Note statements that a message calls for. `settle` keeps those on the log, for the reconciliation."""
        known = split_ctis(self._store.value("SELECT ctis FROM inbox WHERE seq = ?", message.seq))
        self._store.run(
            "UPDATE inbox SET ctis = ? WHERE seq = ?", b"".join(dict.fromkeys((*known, *ctis))), message.seq
        )

    def has_waiting_before(self, message: InboxMessage, ctis: Iterable[bytes]) -> bool:
        """Return whether an earlier message that calls for one of these statements still waits."""
        sql = "SELECT 1 FROM inbox INDEXED BY inbox_open WHERE status = ? AND seq < ? AND instr(ctis, ?) LIMIT 1"
        return any(self._store.value(sql, WAITING, message.seq, cti) for cti in ctis)

    def transaction(self) -> AbstractContextManager[None]:
        return self._store.transaction()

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
            if status == DEAD and not final:  # it had no effect, so it may be corrected under the same id
                store.run("DELETE FROM claims WHERE seq = ?", message.seq)
            store.count(f"{status}/{message.input}")
