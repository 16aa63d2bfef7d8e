"""Keeps what the bridge has received and not yet handed on: one SQLite file for all trucks of a fleet.

Promises: when `keep` returns, the data survives a power cut, a whole group or nothing of it. If the broker sends a
message again, it is recognised. A fact with the same name is signed once.

A signed statement is first stored here, and then in the truck's outbox (`api.client.onboard`). After a power cut
between the two, the same bytes go to the outbox again, and the ledger takes them only once.

Does not: send.
"""

from __future__ import annotations

import hashlib
import sqlite3
import threading
import time
from collections.abc import Callable, Collection, Container, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

from comity.api.bridge.report import Report
from comity.api.bridge.truck import Fact, Remembered
from comity.contracts.escort.v1_2.payloads import MAX_BATCH_FIXES
from comity.contracts.telemetry import Fix
from comity.ledger import cbor

# An MQTT broker can wait for as many acknowledgements at once (packet identifiers have 16 bits): it sends no more than
# these again. Twice that, since other messages come in between.
REMEMBERED_MESSAGES: Final = 2 * 65_535
FORGET_EVERY: Final = 4096
# Facts that are signed are known by their names for so long: longer than a movement takes.
REMEMBERED_FACTS_S: Final = 60 * 86_400
# Fixes that are signed are known for so long before the newest one: a fleet that starts anew may tell them again.
REMEMBERED_FIXES_MS: Final = 600_000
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
# Of the places within a slot the first is kept, until it is signed; the same place at the same time also after that.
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
class Taken:
    """What one message comes to. `track`: the movement to whose track the report's place belongs. `held`: the report is
    kept until the gateway has said which movement the truck is on. `digest`: empty for what was held.
    """

    digest: bytes
    truck: str = ""
    report: Report | None = None
    come_ms: int = 0
    track: str = ""
    facts: tuple[Fact, ...] = ()
    held: bool = False
    # Filled in by `keep`: facts that were not known yet.
    new: list[Fact] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class Unsigned:
    """What is to be signed. `fixes`: those of a track, in the place of a payload."""

    truck: str
    kind: str
    movement: str
    payload: Mapping[str, Any]
    fixes: tuple[Fix, ...] = ()


@dataclass(frozen=True, slots=True)
class Signed:
    """A statement as it is sent, and the batch that it names."""

    statement: bytes
    batch: bytes = b""


class PutOff(Exception):
    """It cannot be signed now: it stays where it is, and holds up nobody else."""


def digest_of(topic: str, payload: bytes) -> bytes:
    """By which a message is known again."""
    return hashlib.sha256(len(topic).to_bytes(4, "big") + topic.encode(errors="replace") + payload).digest()[:16]


class Inbox:
    """See the module. Raises sqlite3.Error where the disk does not take or give something; then nothing was changed.

    `path` None: in memory, for a dry run. `fix_every_ms`: of the places within so long, the first is kept.
    """

    def __init__(self, path: Path | None, *, fix_every_ms: int = 500) -> None:
        self._fix_every_ms = fix_every_ms
        self._lock = threading.RLock()
        self._base = sqlite3.connect(path or ":memory:", isolation_level=None, check_same_thread=False)
        self._base.execute("PRAGMA journal_mode = WAL")
        self._base.execute("PRAGMA synchronous = FULL")
        self._base.executescript(_TABLES)
        self._since_forgetting = 0

    def close(self) -> None:
        with self._lock:
            self._base.close()

    @contextmanager
    def _whole(self) -> Iterator[sqlite3.Connection]:
        """All of it, or nothing."""
        with self._lock:
            self._base.execute("BEGIN IMMEDIATE")
            try:
                yield self._base
                self._base.execute("COMMIT")
            except BaseException:
                if self._base.in_transaction:
                    self._base.execute("ROLLBACK")
                raise

    # ---- what comes

    def known(self, digest: bytes) -> bool:
        """Whether the message was kept before."""
        with self._lock:
            return self._base.execute("SELECT 1 FROM message WHERE digest = ?", (digest,)).fetchone() is not None

    def remembered(self) -> dict[str, Remembered]:
        """Every truck as it was when the last message was kept."""
        with self._lock:
            rows = self._base.execute("SELECT truck, state FROM remembered")
            return {truck: Remembered.decode(state) for truck, state in rows}

    def held_of(self, truck: str, after: int, limit: int) -> list[tuple[int, Report, int]]:
        """Reports that wait for the gateway, in the order in which they came: number, report, and when it came."""
        with self._lock:
            rows = self._base.execute(
                "SELECT number, report, come_ms FROM held WHERE truck = ? AND number > ? ORDER BY number LIMIT ?",
                (truck, after, limit),
            )
            return [(number, Report.decode(report), come_ms) for number, report, come_ms in rows]

    def held(self) -> dict[str, int]:
        """How many reports wait for the gateway, by truck."""
        with self._lock:
            return dict(self._base.execute("SELECT truck, count(*) FROM held GROUP BY truck"))

    def keep(
        self, group: Iterable[Taken], trucks: Mapping[str, Remembered], no_longer_held: Iterable[int] = ()
    ) -> None:
        """Messages, what they come to, and what is remembered of their trucks from now on."""
        with self._whole() as base:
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
                self._since_forgetting += 1
            rows = [(name, each.encode()) for name, each in trucks.items()]
            base.executemany("INSERT OR REPLACE INTO remembered VALUES (?, ?)", rows)
            if self._since_forgetting >= FORGET_EVERY:
                self._forget(base)

    @staticmethod
    def _add(base: sqlite3.Connection, truck: str, fact: Fact) -> bool:
        done = base.execute(
            "INSERT OR IGNORE INTO fact (truck, kind, movement, payload, once) VALUES (?, ?, ?, ?, ?)",
            (truck, fact.kind, fact.movement, cbor.encode(dict(fact.payload)), f"{truck}/{fact.once}"),
        )
        return done.rowcount > 0

    def _forget(self, base: sqlite3.Connection) -> None:
        self._since_forgetting = 0
        newest = base.execute("SELECT max(number) FROM message").fetchone()[0]
        base.execute("DELETE FROM message WHERE number <= ?", (newest - REMEMBERED_MESSAGES,))
        base.execute("DELETE FROM fact WHERE done_s < ?", (int(time.time()) - REMEMBERED_FACTS_S,))

    # ---- what goes on to be signed

    def sign(
        self, trucks: Container[str], tracks_of: Collection[str], make: Callable[[Unsigned], Signed | None]
    ) -> None:
        """Have signed what is not yet: facts of these trucks, and the tracks so far of some. Each track is a batch.

        `make` gives None for what can never be signed, and raises PutOff for what can be later. What else it raises
        changes nothing.
        """
        with self._whole() as base:
            facts = base.execute(
                "SELECT number, truck, kind, movement, payload FROM fact WHERE done_s IS NULL AND statement IS NULL "
                "ORDER BY number"
            ).fetchall()
            for number, truck, kind, movement, payload in facts:
                if truck not in trucks:
                    continue
                try:
                    made = make(Unsigned(truck, kind, movement, _payload(payload)))
                except PutOff:
                    continue
                if made is None:
                    base.execute("UPDATE fact SET done_s = ? WHERE number = ?", (int(time.time()), number))
                else:
                    base.execute("UPDATE fact SET statement = ? WHERE number = ?", (made.statement, number))
            for truck in tracks_of:
                rows = base.execute("SELECT DISTINCT movement FROM fix WHERE truck = ? AND open", (truck,)).fetchall()
                for (movement,) in rows:
                    with suppress(PutOff):
                        self._sign_track(base, truck, movement, make)

    def _sign_track(
        self, base: sqlite3.Connection, truck: str, movement: str, make: Callable[[Unsigned], Signed | None]
    ) -> None:
        # Nobody reports from the future: a clock that was ahead counts by when its reports came, and their order stays.
        rows = base.execute(
            "SELECT min(at_ms, come_ms) AS seen_ms, at_ms, latitude_udeg, longitude_udeg, speed_mm_s FROM fix "
            "WHERE truck = ? AND movement = ? AND open ORDER BY seen_ms, at_ms LIMIT ?",
            (truck, movement, MAX_BATCH_FIXES),
        ).fetchall()
        fixes: list[Fix] = []
        for seen_ms, _, latitude, longitude, speed in rows:
            after_ms = fixes[-1].at_ms + 1 if fixes else 0  # the times of a track rise
            fixes.append(Fix(max(seen_ms, after_ms), latitude, longitude, speed))
        made = make(Unsigned(truck, TRACK, movement, {}, tuple(fixes)))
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
        forgotten = (last_seen_ms - REMEMBERED_FIXES_MS) // self._fix_every_ms
        base.execute("DELETE FROM fix WHERE truck = ? AND slot < ? AND NOT open", (truck, forgotten))

    def signed(self) -> list[tuple[int, str, Signed]]:
        """What is signed and in no outbox yet, as far as we know: number, truck, bytes; in the order of signing."""
        with self._lock:
            rows = self._base.execute(
                "SELECT number, truck, statement, batch FROM fact WHERE done_s IS NULL AND statement IS NOT NULL "
                "ORDER BY number"
            )
            return [(number, truck, Signed(statement, batch or b"")) for number, truck, statement, batch in rows]

    def handed_on(self, numbers: Iterable[int]) -> None:
        """These are in the outboxes of their trucks."""
        now_s = int(time.time())
        with self._whole() as base:
            for number in numbers:
                # A fact is remembered by its name; a track has none.
                base.execute("DELETE FROM fact WHERE number = ? AND once IS NULL", (number,))
                base.execute(
                    "UPDATE fact SET done_s = ?, statement = NULL, payload = NULL WHERE number = ?", (now_s, number)
                )


def _payload(raw: bytes) -> dict[str, Any]:
    value = cbor.decode(raw)
    if not isinstance(value, dict):
        raise sqlite3.DatabaseError("the inbox is damaged: a payload is no map")
    return {str(name): each for name, each in value.items()}
