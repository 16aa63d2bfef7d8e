"""The durable inbox of a fleet bridge: one SQLite file with everything received and not yet moved to an outbox.

`Inbox.keep` is atomic, and its data survives a power cut. A message that the broker delivers again is recognised.
Pending statements with the same deduplication key are signed once.

A signed statement is stored here first, and then in the truck's outbox (`api.client.onboard`), which sends it. After a
power cut between the two steps, the same bytes go to the outbox again, and the ledger accepts them only once.
"""

import hashlib
import sqlite3
import threading
import time
from collections.abc import Callable, Collection, Container, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

from comity._api.bridge.fleet.truck import PendingStatement, TruckState
from comity._api.bridge.report import Report
from comity._contracts.escort.payloads.fields import MAX_BATCH_FIXES
from comity._contracts.escort.telemetry import Fix
from comity._ledger import cbor

# MQTT packet identifiers have 16 bits, so a broker redelivers at most 65,535 messages. Keep twice as many digests,
# since other messages arrive in between.
RETAINED_DIGESTS: Final = 2 * 65_535
PRUNE_EVERY_MESSAGES: Final = 4096
# How long to keep the deduplication keys of signed statements: longer than any movement.
FACT_RETENTION_S: Final = 60 * 86_400
# How long before the newest fix to keep signed fixes, because a restarted fleet may send them again.
FIX_RETENTION_MS: Final = 600_000
TRACK: Final = "escort.position"

_TABLES = """
CREATE TABLE IF NOT EXISTS message (number INTEGER PRIMARY KEY, digest BLOB NOT NULL UNIQUE);
CREATE TABLE IF NOT EXISTS remembered (truck TEXT PRIMARY KEY, state TEXT) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS held (number INTEGER PRIMARY KEY, truck TEXT, report TEXT, come_ms INTEGER);
CREATE INDEX IF NOT EXISTS held_of_truck ON held (truck, number);
CREATE TABLE IF NOT EXISTS fix (
    truck TEXT, movement TEXT, slot INTEGER, at_ms INTEGER, come_ms INTEGER, latitude_udeg INTEGER,
    longitude_udeg INTEGER, speed_mm_s INTEGER, open INTEGER DEFAULT 1
);
CREATE INDEX IF NOT EXISTS fix_slot ON fix (truck, slot);
CREATE TABLE IF NOT EXISTS fact (
    number INTEGER PRIMARY KEY, truck TEXT, kind TEXT, movement TEXT, payload BLOB, once TEXT UNIQUE, statement BLOB,
    batch BLOB, done_s INTEGER
);
CREATE INDEX IF NOT EXISTS open_facts ON fact (truck, number) WHERE done_s IS NULL;
"""
# Keep only the first unsigned fix in each time slot. After signing, skip only exact duplicates.
_ADD_FIX = """
INSERT INTO fix (truck, movement, slot, at_ms, come_ms, latitude_udeg, longitude_udeg, speed_mm_s)
SELECT :truck, :movement, :slot, :at_ms, :come_ms, :latitude_udeg, :longitude_udeg, :speed_mm_s
WHERE NOT EXISTS (
    SELECT 1 FROM fix WHERE truck = :truck AND slot = :slot AND movement = :movement AND (
        open OR (at_ms = :at_ms AND latitude_udeg = :latitude_udeg AND longitude_udeg = :longitude_udeg)
    )
)
"""


@dataclass(slots=True)
class ProcessedMessage:
    """The result of processing one message.

    `track` is the movement that the report's position belongs to. `held` means that the report waits until the gateway
    has identified the truck's movement. `digest` is empty when a held report is processed later.
    """

    digest: bytes
    truck: str = ""
    report: Report | None = None
    come_ms: int = 0
    track: str = ""
    facts: tuple[PendingStatement, ...] = ()
    held: bool = False
    # Set by `keep`: the facts that were not duplicates.
    new: list[PendingStatement] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class UnsignedEntry:
    """A statement to be signed. A track has `fixes` instead of a payload."""

    truck: str
    kind: str
    movement: str
    payload: Mapping[str, Any]
    fixes: tuple[Fix, ...] = ()


@dataclass(frozen=True, slots=True)
class SignedEntry:
    """An encoded signed statement, and the telemetry batch that it refers to."""

    statement: bytes
    batch: bytes = b""


class SigningDeferred(Exception):
    """A statement cannot be signed now. It stays in the inbox, and does not block others."""


def digest_of(topic: str, payload: bytes) -> bytes:
    """Return the digest by which a redelivered message is recognised."""
    return hashlib.sha256(len(topic).to_bytes(4, "big") + topic.encode(errors="replace") + payload).digest()[:16]


class Inbox:
    """Stores a fleet's received messages, truck states and pending statements in SQLite.

    Methods raise sqlite3.Error on storage errors, and then change nothing. With `path` None the inbox is in memory, for
    a dry run. At most one fix is kept per `fix_every_ms`.
    """

    def __init__(self, path: Path | None, *, fix_every_ms: int = 500) -> None:
        self._fix_every_ms = fix_every_ms
        self._lock = threading.RLock()
        self._db = sqlite3.connect(path or ":memory:", isolation_level=None, check_same_thread=False)
        self._db.execute("PRAGMA journal_mode = WAL")
        self._db.execute("PRAGMA synchronous = FULL")
        self._db.executescript(_TABLES)
        self._since_pruning = 0

    def close(self) -> None:
        with self._lock:
            self._db.close()

    @contextmanager
    def _transaction(self) -> Iterator[sqlite3.Connection]:
        """Run the block in one transaction."""
        with self._lock:
            self._db.execute("BEGIN IMMEDIATE")
            try:
                yield self._db
                self._db.execute("COMMIT")
            except BaseException:
                if self._db.in_transaction:
                    self._db.execute("ROLLBACK")
                raise

    # ---- receiving

    def known(self, digest: bytes) -> bool:
        """Return whether a message with this digest is already stored."""
        with self._lock:
            return self._db.execute("SELECT 1 FROM message WHERE digest = ?", (digest,)).fetchone() is not None

    def has_messages(self) -> bool:
        """Return whether any message was ever stored, which means that the broker had a session for the bridge."""
        with self._lock:
            return self._db.execute("SELECT 1 FROM message LIMIT 1").fetchone() is not None

    def remembered(self) -> dict[str, TruckState]:
        """Return the stored state of every truck."""
        with self._lock:
            rows = self._db.execute("SELECT truck, state FROM remembered")
            return {truck: TruckState.decode(state) for truck, state in rows}

    def held_of(self, truck: str, after: int, limit: int) -> list[tuple[int, Report, int]]:
        """Return a truck's reports that wait for the gateway, in arrival order: number, report and arrival time."""
        with self._lock:
            rows = self._db.execute(
                "SELECT number, report, come_ms FROM held WHERE truck = ? AND number > ? ORDER BY number LIMIT ?",
                (truck, after, limit),
            )
            return [(number, Report.decode(report), come_ms) for number, report, come_ms in rows]

    def held(self) -> dict[str, int]:
        """Return the number of reports that wait for the gateway, by truck."""
        with self._lock:
            return dict(self._db.execute("SELECT truck, count(*) FROM held GROUP BY truck"))

    def keep(
        self, group: Iterable[ProcessedMessage], trucks: Mapping[str, TruckState], no_longer_held: Iterable[int] = ()
    ) -> None:
        """Atomically store processed messages and new truck states, and delete the held reports `no_longer_held`."""
        with self._transaction() as base:
            base.executemany("DELETE FROM held WHERE number = ?", [(number,) for number in no_longer_held])
            for taken in group:
                if taken.digest:
                    base.execute("INSERT OR IGNORE INTO message (digest) VALUES (?)", (taken.digest,))
                if taken.held and taken.report is not None:
                    base.execute(
                        "INSERT INTO held (truck, report, come_ms) VALUES (?, ?, ?)",
                        (taken.truck, taken.report.encode(), taken.come_ms),
                    )
                if taken.track and taken.report is not None and taken.report.place is not None:
                    report, place = taken.report, taken.report.place
                    values = {
                        "truck": taken.truck,
                        "movement": taken.track,
                        "slot": report.at_ms // self._fix_every_ms,
                        "at_ms": report.at_ms,
                        "come_ms": taken.come_ms,
                        "latitude_udeg": place.latitude_udeg,
                        "longitude_udeg": place.longitude_udeg,
                        "speed_mm_s": report.speed_mm_s,
                    }
                    base.execute(_ADD_FIX, values)
                taken.new = [fact for fact in taken.facts if self._add(base, taken.truck, fact)]
                self._since_pruning += 1
            rows = [(name, each.encode()) for name, each in trucks.items()]
            base.executemany("INSERT OR REPLACE INTO remembered VALUES (?, ?)", rows)
            if self._since_pruning >= PRUNE_EVERY_MESSAGES:
                self._prune(base)

    @staticmethod
    def _add(base: sqlite3.Connection, truck: str, fact: PendingStatement) -> bool:
        done = base.execute(
            "INSERT OR IGNORE INTO fact (truck, kind, movement, payload, once) VALUES (?, ?, ?, ?, ?)",
            (truck, fact.kind, fact.movement, cbor.encode(dict(fact.payload)), f"{truck}/{fact.once}"),
        )
        return done.rowcount > 0

    def _prune(self, base: sqlite3.Connection) -> None:
        self._since_pruning = 0
        newest = base.execute("SELECT max(number) FROM message").fetchone()[0]
        base.execute("DELETE FROM message WHERE number <= ?", (newest - RETAINED_DIGESTS,))
        base.execute("DELETE FROM fact WHERE done_s < ?", (int(time.time()) - FACT_RETENTION_S,))

    # ---- signing

    def sign(
        self, trucks: Container[str], tracks_of: Collection[str], make: Callable[[UnsignedEntry], SignedEntry | None]
    ) -> None:
        """Sign the pending statements of `trucks`, and the unsigned fixes of `tracks_of` as one batch per movement.

        `make` returns None for a statement that can never be signed, and raises SigningDeferred for one that can be
        signed later. Any other exception leaves the inbox unchanged.
        """
        with self._transaction() as base:
            facts = base.execute(
                "SELECT number, truck, kind, movement, payload FROM fact WHERE done_s IS NULL AND statement IS NULL "
                "ORDER BY number"
            ).fetchall()
            for number, truck, kind, movement, payload in facts:
                if truck not in trucks:
                    continue
                try:
                    made = make(UnsignedEntry(truck, kind, movement, _payload(payload)))
                except SigningDeferred:
                    continue
                if made is None:
                    base.execute("UPDATE fact SET done_s = ? WHERE number = ?", (int(time.time()), number))
                else:
                    base.execute("UPDATE fact SET statement = ? WHERE number = ?", (made.statement, number))
            for truck in tracks_of:
                rows = base.execute("SELECT DISTINCT movement FROM fix WHERE truck = ? AND open", (truck,)).fetchall()
                for (movement,) in rows:
                    with suppress(SigningDeferred):
                        self._sign_track(base, truck, movement, make)

    def _sign_track(
        self, base: sqlite3.Connection, truck: str, movement: str, make: Callable[[UnsignedEntry], SignedEntry | None]
    ) -> None:
        # If a device's clock was ahead, use the arrival time instead, and keep the order of its reports.
        rows = base.execute(
            "SELECT min(at_ms, come_ms) AS seen_ms, at_ms, latitude_udeg, longitude_udeg, speed_mm_s FROM fix "
            "WHERE truck = ? AND movement = ? AND open ORDER BY seen_ms, at_ms LIMIT ?",
            (truck, movement, MAX_BATCH_FIXES),
        ).fetchall()
        fixes: list[Fix] = []
        for seen_ms, _, latitude, longitude, speed in rows:
            after_ms = fixes[-1].at_ms + 1 if fixes else 0  # times in a track must increase
            fixes.append(Fix(max(seen_ms, after_ms), latitude, longitude, speed))
        made = make(UnsignedEntry(truck, TRACK, movement, {}, tuple(fixes)))
        if made is not None:
            base.execute(
                "INSERT INTO fact (truck, kind, movement, statement, batch) VALUES (?, ?, ?, ?, ?)",
                (truck, TRACK, movement, made.statement, made.batch),
            )
        last_seen_ms, last_at_ms = rows[-1][:2]
        base.execute(
            "UPDATE fix SET open = 0 WHERE truck = ? AND movement = ? AND (min(at_ms, come_ms), at_ms) <= (?, ?)",
            (truck, movement, last_seen_ms, last_at_ms),
        )
        forgotten = (last_seen_ms - FIX_RETENTION_MS) // self._fix_every_ms
        base.execute("DELETE FROM fix WHERE truck = ? AND slot < ? AND NOT open", (truck, forgotten))

    def signed(self) -> list[tuple[int, str, SignedEntry]]:
        """Return the signed statements not yet marked as moved to an outbox, in order: number, truck and statement."""
        with self._lock:
            rows = self._db.execute(
                "SELECT number, truck, statement, batch FROM fact WHERE done_s IS NULL AND statement IS NOT NULL "
                "ORDER BY number"
            )
            return [(number, truck, SignedEntry(statement, batch or b"")) for number, truck, statement, batch in rows]

    def handed_on(self, numbers: Iterable[int]) -> None:
        """Mark these statements as stored in their trucks' outboxes."""
        now_s = int(time.time())
        with self._transaction() as base:
            for number in numbers:
                # Keep the deduplication key of a fact. A track has none, so its row is deleted.
                base.execute("DELETE FROM fact WHERE number = ? AND once IS NULL", (number,))
                base.execute(
                    "UPDATE fact SET done_s = ?, statement = NULL, payload = NULL WHERE number = ?", (now_s, number)
                )


def _payload(raw: bytes) -> dict[str, Any]:
    value = cbor.decode(raw)
    if not isinstance(value, dict):
        raise sqlite3.DatabaseError("the inbox is damaged: a stored payload is not a map")
    return {str(name): each for name, each in value.items()}
