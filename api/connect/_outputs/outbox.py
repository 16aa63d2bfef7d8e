"""The queue of one output. All events about a record wait together, which keeps them in order."""

from __future__ import annotations

import time
from dataclasses import dataclass

from comity.api.connect._followers.events import RecordEvent
from comity.api.connect._store import Store


@dataclass(frozen=True, slots=True)
class QueuedEvent:
    seq: int
    queued_s: float
    attempts: int
    event: RecordEvent


class Outbox:
    def __init__(self, store: Store, output: str) -> None:
        self._store = store
        self._output = output

    def put(self, event: RecordEvent) -> bool:
        """Queue an event. Return False if it is in the queue already."""
        return bool(
            self._store.run(
                "INSERT OR IGNORE INTO outbox (output, id, record, queued_s, event, not_before_s) "
                "SELECT ?1, ?2, ?3, ?4, ?5, coalesce(max(not_before_s), 0) "
                "FROM outbox WHERE output = ?1 AND record = ?3",
                *(self._output, event.id, event.key, time.time(), event.encode()),
            )
        )

    def has_seen(self, event: RecordEvent) -> bool:
        """Return whether the event is queued, delivered or a dead letter."""
        return any(
            self._store.value(f"SELECT 1 FROM {table} WHERE output = ? AND id = ?", self._output, event.id)
            for table in ("outbox", "delivered")
        )

    def ready(self, limit: int) -> list[QueuedEvent]:
        rows = self._store.rows(
            "SELECT seq, queued_s, attempts, event FROM outbox INDEXED BY outbox_order "
            "WHERE output = ? AND not_before_s <= ? ORDER BY seq LIMIT ?",
            *(self._output, time.time(), limit),
        )
        return [QueuedEvent(seq, queued_s, attempts, RecordEvent.decode(raw)) for seq, queued_s, attempts, raw in rows]

    def postpone(self, queued: QueuedEvent, seconds: float, reason: str) -> None:
        with self._store.transaction():
            self._store.run("UPDATE outbox SET attempts = attempts + 1, reason = ? WHERE seq = ?", reason, queued.seq)
            self._store.run(
                "UPDATE outbox SET not_before_s = ? WHERE output = ? AND record = ?",
                *(time.time() + seconds, self._output, queued.event.key),
            )

    def retry_now(self) -> None:
        self._store.run("UPDATE outbox SET not_before_s = 0 WHERE output = ? AND not_before_s > 0", self._output)

    def stage(self, seq: int, name: str) -> None:
        """Record that a message is completely written, and has only to be given its name."""
        self._store.run("UPDATE outbox SET staged = ? WHERE seq = ?", name, seq)

    def staged(self) -> list[tuple[int, str]]:
        return self._store.rows(
            "SELECT seq, staged FROM outbox WHERE output = ? AND staged != '' ORDER BY seq", self._output
        )

    def settle(self, seq: int, *, is_dead: bool = False) -> None:
        with self._store.transaction():
            self._store.run(
                "INSERT OR REPLACE INTO delivered SELECT output, id, ? FROM outbox WHERE seq = ?", is_dead, seq
            )
            self._store.run("DELETE FROM outbox WHERE seq = ?", seq)
            self._store.count(f"{'dead' if is_dead else 'done'}/{self._output}")
