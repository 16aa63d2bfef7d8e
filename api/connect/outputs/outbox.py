"""The queue of one output. All events about a record wait together, which keeps them in order."""

import time
from dataclasses import dataclass
from enum import IntEnum

from comity._api.connect.followers.events import RecordEvent
from comity._api.connect.store import Store


class Fate(IntEnum):
    """What became of an event. All but `WAITING` are stored, in `delivered.is_dead`."""

    DELIVERED = 0
    DEAD = 1
    OBSOLETE = 2
    WAITING = 3


_COLUMNS = "seq, queued_s, attempts, refused_at, event"
_COUNTERS = {Fate.DELIVERED: "done", Fate.DEAD: "dead"}


@dataclass(frozen=True, slots=True)
class QueuedEvent:
    """`refused_at` is the number of messages that the receiver had taken when it first refused this one."""

    seq: int
    queued_s: float
    attempts: int
    refused_at: int | None
    event: RecordEvent


def _queued(seq: int, queued_s: float, attempts: int, refused_at: int | None, event: bytes) -> QueuedEvent:
    return QueuedEvent(seq, queued_s, attempts, refused_at, RecordEvent.decode(event))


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

    def put_new(self, event: RecordEvent) -> bool:
        """Queue an event that this store has not had, unless it was delivered before a loss of the data folder."""
        if event.index >= self.delivered_before:
            return self.put(event)
        self._store.run(
            "INSERT OR IGNORE INTO delivered VALUES (?, ?, ?)", self._output, event.id, Fate.DELIVERED.value
        )
        return False

    @property
    def delivered_before(self) -> int:
        return int(self._store.meta(f"delivered_before/{self._output}", 0))

    def skip_before(self, index: int) -> None:
        """Count the events before an entry as delivered: those in the queue, and those that have yet to be read."""
        with self._store.transaction():
            if index <= self.delivered_before:  # what is in the queue now was replayed
                return
            self._store.set_meta(f"delivered_before/{self._output}", index)
            rows = self._store.stream("SELECT seq, event FROM outbox WHERE output = ?", self._output)
            for seq in [seq for seq, raw in rows if RecordEvent.decode(raw).index < index]:
                self.settle(seq)

    def fate(self, event: RecordEvent) -> Fate | None:
        """Return None for an event that was never queued."""
        is_queued = self._store.value("SELECT 1 FROM outbox WHERE output = ? AND id = ?", self._output, event.id)
        return Fate.WAITING if is_queued else self.past_fate(event)

    def has_waiting(self, key: str) -> bool:
        """Return whether an event about this record is in the queue."""
        return bool(
            self._store.value("SELECT 1 FROM outbox WHERE output = ? AND record = ? LIMIT 1", self._output, key)
        )

    def past_fate(self, event: RecordEvent) -> Fate | None:
        """Return how the event last left the queue."""
        found = self._store.value("SELECT is_dead FROM delivered WHERE output = ? AND id = ?", self._output, event.id)
        return None if found is None else Fate(found)

    def oldest_index(self, default: int) -> int:
        """Return the entry of the event that has waited longest."""
        raw = self._store.value("SELECT event FROM outbox WHERE output = ? ORDER BY seq LIMIT 1", self._output)
        return default if raw is None else RecordEvent.decode(raw).index

    @property
    def delivered_count(self) -> int:
        return int(self._store.meta(f"done/{self._output}", 0))

    @property
    def last_refused_at(self) -> int | None:
        """The latest `refused_at` of any event."""
        found: int | None = self._store.meta(f"refused_at/{self._output}")
        return found

    def note_refusal(self, queued: QueuedEvent, delivered_count: int) -> None:
        with self._store.transaction():
            self._store.run("UPDATE outbox SET refused_at = ? WHERE seq = ?", delivered_count, queued.seq)
            self._store.set_meta(f"refused_at/{self._output}", delivered_count)

    def is_only_refusal(self, queued: QueuedEvent) -> bool:
        query = "SELECT 1 FROM outbox WHERE output = ? AND refused_at IS NOT NULL AND seq != ? LIMIT 1"
        return self._store.value(query, self._output, queued.seq) is None

    def pause(self, until_s: float) -> None:
        self._store.set_meta(f"paused_until_s/{self._output}", until_s)

    @property
    def is_paused(self) -> bool:
        return bool(time.time() < self._store.meta(f"paused_until_s/{self._output}", 0))

    def ready(self, limit: int) -> list[QueuedEvent]:
        rows = self._store.rows(
            f"SELECT {_COLUMNS} FROM outbox INDEXED BY outbox_order "
            "WHERE output = ? AND not_before_s <= ? ORDER BY seq LIMIT ?",
            *(self._output, time.time(), limit),
        )
        return [_queued(*row) for row in rows]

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

    def staged(self) -> list[tuple[QueuedEvent, str]]:
        query = f"SELECT staged, {_COLUMNS} FROM outbox WHERE output = ? AND staged != '' ORDER BY seq"
        return [(_queued(*row), name) for name, *row in self._store.rows(query, self._output)]

    def settle(self, seq: int, fate: Fate = Fate.DELIVERED) -> None:
        with self._store.transaction():
            self._store.run(
                "INSERT OR REPLACE INTO delivered SELECT output, id, ? FROM outbox WHERE seq = ?", fate.value, seq
            )
            self._store.run("DELETE FROM outbox WHERE seq = ?", seq)
            if fate in _COUNTERS:
                self._store.count(f"{_COUNTERS[fate]}/{self._output}")
