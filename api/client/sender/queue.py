"""Stores statements with their files, and says which may be sent next. It uses no network and no clock.

Several senders may work on one queue without a leader: each sends only the head of a subject, and the ledger takes the
same bytes once.
"""

import hashlib
import json
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from comity._api.client.errors import ProblemError, error_of
from comity._api.client.receipt import Receipt
from comity._api.client.sender.database import Database, retried, waiting_at_most
from comity._api.client.sender.files import File, files_of, key_of, with_files
from comity._api.client.sender.schema import REPORT_TYPE, Damage, checksum_of
from comity._api.protocol.problems import type_of
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.merkle import leaf_hash
from comity._ledger.statement import Statement, parse_statement

POSITION, INCIDENT = "escort.position", "escort.incident"
SUFFIX = ".outbox"
# Finished statements are kept for a while, so that a repeated idempotency key is recognised without a network.
KEPT_STATEMENTS = 2_000
# This is twice the largest wave, and few enough for the transaction to fit into the space reserved for a full disk.
_DELETED_AT_ONCE = 1_024
WAVE_MAX_BYTES = 512 * 1024
# The `seq` of a file whose statement is not in the queue.
NO_STATEMENT = 0
_PAGE = 256
# Reads go on without the stored size of the log, if the outbox is locked for longer than this.
_SEEN_WAIT_S = 0.25


class State:
    """The stored states. `COMMITTED` and `FINAL` are a gateway's word. Files have only the other three."""

    QUEUED, COMMITTED, FINAL, DONE, REFUSED = range(5)


class Entry(NamedTuple):
    seq: int
    id: bytes
    sub: str
    kind: str
    state: int
    is_own: bool  # this sender signed it, and so may sign it again
    is_patient: bool  # it waits for the cause of a rejection to pass
    key: str | None
    early_since_s: float | None
    log_index: int | None
    height: int
    block_time_ms: int
    problem: str | None
    raw: bytes

    @property
    def receipt(self) -> Receipt | None:
        if self.log_index is None:
            return None
        state = "committed" if self.state == State.COMMITTED else "final"
        return Receipt(leaf_hash(self.raw).hex(), state, self.log_index, self.height, self.block_time_ms, False)

    @property
    def error(self) -> ProblemError | None:
        return None if self.problem is None else error_of(json.loads(self.problem))


class QueuedFile(NamedTuple):
    number: int
    seq: int
    media_type: str
    data: bytes
    sha256: bytes  # as it was when the file was queued


@dataclass(frozen=True, slots=True)
class Refusal:
    """A statement or a file that the gateway has refused for good. The outbox keeps it.

    If `error.code` is `outbox_damaged`, it is the report of a repair instead, and its one file is the report's text.

    Attributes:
        error: The gateway's reason.
        statement: The statement, or None if only a file was refused.
        batch: Where an `OnboardDevice` has put a copy of a refused file.
        files: The contents of the statement's files, or of the refused file.
    """

    error: ProblemError
    statement: Statement | None = None
    batch: Path | None = None
    files: tuple[bytes, ...] = field(default=(), repr=False)


_SELECT = f"SELECT {', '.join(Entry._fields)}, checksum FROM statements"
_OF_SUBJECT = "INDEXED BY queued WHERE state = 0 AND sub = ?"
_INSERT = (
    "REPLACE INTO statements (id, sub, kind, raw, checksum, is_own, is_patient, key, is_head) "
    f"VALUES (?, ?, ?, ?, ?, ?, ?, ?, NOT EXISTS (SELECT 1 FROM statements {_OF_SUBJECT}))"
)


def _columns_of(statement: Statement | bytes) -> tuple[bytes, str, str, bytes]:
    if not isinstance(statement, Statement):
        raw = bytes(statement)
        try:
            statement = parse_statement(raw)
        except Malformed:  # the gateway judges it: a later release may know its form
            return leaf_hash(raw), "", "", raw
    return statement.id, statement.sub, statement.kind, statement.raw


def path_of(folder: Path, participant: str, suffix: str) -> Path:
    """Return one of a participant's files. No id has a tilde, so no two participants share one."""
    return folder / (participant.replace("/", "~") + suffix)


def _problem_text(error: ProblemError) -> str:
    return json.dumps({"type": type_of(error.code)} | error.document)


def _check_row(row: Sequence[Any]) -> None:
    if row[-1] != checksum_of(row[1], row[2], row[3], row[-2]):
        raise Damage(f"statement {row[0]} has changed")


def _checksum(entry: Entry, raw: bytes) -> int:
    return checksum_of(entry.id, entry.sub, entry.kind, raw)


class Queue(Database):
    _seen_size = 0

    def _entries(self, condition: str, *values: object) -> list[Entry]:
        return [Entry._make(row[:-1]) for row in self.rows(f"{_SELECT} {condition}", *values, check=_check_row)]

    # ---- adding

    def add(
        self, statement: Statement | bytes, *, is_own: bool = False, is_patient: bool = True, batch: File | None = None
    ) -> int:
        """Store a statement and its files, unless it waits already or its key is known. Return its `seq`.

        Only an incident may use the reserved space.
        """
        store = partial(self._add, statement, is_own, is_patient, batch)
        if _columns_of(statement)[2] != INCIDENT:
            self.reserve_space()
            return self._retrying(store, may_spend=False)
        seq = self._retrying(store)
        with suppress(OSError):
            self.reserve_space()
        return seq

    def _add(self, statement: Statement | bytes, is_own: bool, is_patient: bool, batch: File | None) -> int:
        statement_id, sub, _, raw = columns = _columns_of(statement)
        key = key_of(statement)
        with self.transaction() as db:
            if key is not None and (known := self._with_key(parse_statement(raw), key)) is not None:
                return known
            seq: int
            found = db.execute("SELECT seq, state FROM statements WHERE id = ?", (statement_id,)).fetchone()
            if found and found[1] < State.DONE:
                seq = found[0]
            else:
                inserted = db.execute(_INSERT, (*columns, checksum_of(*columns), is_own, is_patient, key, sub))
                seq = inserted.lastrowid or 0
                if found:
                    db.execute("UPDATE files SET seq = ?, state = 0, problem = NULL WHERE seq = ?", (seq, found[0]))
            for file in filter(None, (*files_of(statement), batch)):
                self.add_file(file, seq)
            return seq

    def add_new(self, raws: Iterable[bytes]) -> None:
        """Store many statements of others, none of which is pending, for callers that wait. It is faster than `add`."""
        with self.transaction() as db:
            db.executemany(
                _INSERT, [(*each, checksum_of(*each), 0, 0, None, each[1]) for each in map(_columns_of, raws)]
            )

    def _with_key(self, statement: Statement, key: str) -> int | None:
        for entry in self._entries("WHERE sub = ? AND key = ?", statement.sub, key):
            if entry.state == State.REFUSED:  # it had no effect, so its key is free for a correction
                self.rows("UPDATE statements SET key = NULL WHERE seq = ?", entry.seq)
            elif (entry.kind, parse_statement(entry.raw).payload) == (statement.kind, statement.payload):
                return entry.seq
            else:
                raise Misuse(f"idempotency_key: {key!r} already names {entry.kind} of {entry.sub} with other fields")
        return None

    def add_file(self, file: File, seq: int = NO_STATEMENT, error: ProblemError | None = None) -> None:
        state, problem = (State.QUEUED, None) if error is None else (State.REFUSED, _problem_text(error))
        with self.transaction() as db:
            db.execute(
                "INSERT OR IGNORE INTO files (seq, sha256, state, problem, media_type, data) VALUES (?, ?, ?, ?, ?, ?)",
                (seq, hashlib.sha256(file.data).digest(), state, problem, *file),
            )

    # ---- what is next

    def heads(self) -> Iterator[tuple[int, str]]:
        """Yield the `seq` and the subject of each subject's next statement, oldest first."""
        query = "SELECT seq, sub FROM statements WHERE state = 0 AND is_head = 1 AND seq > ? ORDER BY seq LIMIT ?"
        after = 0
        while page := self.rows(query, after, _PAGE):
            yield from page
            after = page[-1][0]

    def early_subjects(self) -> set[str]:
        """Return the subjects that wait behind a statement that was too early."""
        query = "SELECT sub FROM statements WHERE state = 0 AND is_head = 1 AND early_since_s IS NOT NULL"
        return {sub for (sub,) in self.rows(query)}

    def if_queued(self, seq: int) -> list[Entry]:
        return self._entries("WHERE seq = ? AND state = 0", seq)

    def oldest_outside(self, wave: Sequence[Entry]) -> int | None:
        """Return the `seq` of the oldest statement that is neither recorded, nor early itself, nor in this wave."""
        query = "SELECT seq, early_since_s FROM statements WHERE state = 0 AND is_head = ? ORDER BY seq LIMIT ?"
        rows = self.rows(query, 0, len(wave) + 1) + self.rows(query, 1, len(wave) + 1)
        return min({seq for seq, early in rows if early is None} - {each.seq for each in wave}, default=None)

    def head(self, subject: str) -> Entry | None:
        return next(iter(self._entries(f"{_OF_SUBJECT} ORDER BY seq LIMIT 1", subject)), None)

    def urgent(self) -> list[Entry]:
        """Return what must be sent next so that each subject's first incident is recorded, oldest first.

        An incident overtakes positions, which the ledger orders by their own times. It follows any other statement
        about its subject, which the hold would make late, or which would end the hold. That one overtakes the
        positions in its turn, and if it is too early, the incident goes with it.
        """
        found: list[Entry] = []
        incidents = f"INDEXED BY incidents WHERE state = 0 AND kind = '{INCIDENT}' GROUP BY sub"
        steps = f"INDEXED BY steps WHERE state = 0 AND kind != '{POSITION}' AND sub = ? ORDER BY seq LIMIT 1"
        for subject, seq in self.rows(f"SELECT sub, min(seq) FROM statements {incidents} ORDER BY 2"):
            for step in self._entries(steps, subject):
                is_overtaken = step.seq != seq and step.early_since_s is not None
                found += [step, *self.if_queued(seq)] if is_overtaken else [step]
        return found

    def wave(
        self, heads: Iterable[Entry], most: int, has_failed: Callable[[str], bool], most_bytes: int = WAVE_MAX_BYTES
    ) -> list[Entry]:
        """Return statements that may be in flight together: these heads, each with those that may accompany it.

        The first one is taken whatever its size.
        """
        wave: list[Entry] = []
        for head in heads:
            is_alone = head.kind != POSITION or head.early_since_s is not None or has_failed(head.sub)
            for entry in [head] if is_alone else self._positions_from(head):
                most_bytes -= len(entry.raw)
                if wave and (most_bytes < 0 or len(wave) >= most):
                    return sorted(wave)
                wave.append(entry)
        return sorted(wave)

    def _positions_from(self, head: Entry) -> Iterator[Entry]:
        page, size = [head], 4
        while page:
            for entry in page:
                if entry.kind != POSITION:
                    return
                yield entry
            size = min(4 * size, _PAGE)
            page = self._entries(f"{_OF_SUBJECT} AND seq > ? ORDER BY seq LIMIT ?", head.sub, page[-1].seq, size)

    def last_seq(self) -> int:
        return int(self.rows("SELECT coalesce(max(seq), 0) FROM statements")[0][0])

    def in_state(self, state: int, after: int = 0, most: int = _PAGE) -> list[Entry]:
        """Return a page of the statements in any state but `QUEUED`."""
        return self._entries("WHERE state = ? AND is_head = 0 AND seq > ? ORDER BY seq LIMIT ?", state, after, most)

    def final_among(self, first: int, end: int, from_seq: int) -> list[Entry]:
        """Return the statements that wait for a proof and are said to be at these indices of the log."""
        page = "SELECT seq FROM statements WHERE state = 2 AND is_head = 0 AND seq >= ? ORDER BY seq LIMIT ?"
        condition = f"WHERE seq IN ({page}) AND log_index >= ? AND log_index < ?"
        return self._entries(condition, from_seq, 2 * (end - first), first, end)

    def next_file(self, after: int, *, of_recorded: bool) -> QueuedFile | None:
        """Return the next file to upload: of any statement, or only of one that the ledger has."""
        held = "AND NOT EXISTS (SELECT 1 FROM statements s WHERE s.seq = files.seq AND s.state IN (0, 4))"
        found = self._files(f"state = 0 AND number > ? {held * of_recorded} ORDER BY number LIMIT 1", after)
        return found[0] if found else None

    def unsent_files(self, seq: int) -> list[QueuedFile]:
        return self._files("seq = ? AND state != 3", seq)

    def _files(self, condition: str, *values: object) -> list[QueuedFile]:
        rows = self.rows(f"SELECT number, seq, media_type, data, sha256 FROM files WHERE {condition}", *values)
        return list(map(QueuedFile._make, rows))

    # ---- results

    @retried
    def advance(self, results: Sequence[tuple[Entry, int, Any]]) -> None:
        """Store each entry's new state and its receipt, if any."""
        if not results:
            return
        with self.transaction() as db:
            db.executemany(
                "UPDATE statements SET state = ?, is_head = 0, problem = NULL, log_index = ?, height = ?, "
                "block_time_ms = ?, raw = ?, checksum = ? WHERE seq = ? AND state != 3",
                [
                    (state, *_place_of(got), each.raw, _checksum(each, each.raw), each.seq)
                    for each, state, got in results
                ],
            )
            self._elect_heads({entry.sub for entry, _, _ in results if entry.state == State.QUEUED})
            for entry, _, _ in results:
                if entry.state == State.QUEUED and entry.early_since_s is not None:
                    later = "WHERE state = 0 AND sub = ? AND seq > ?"
                    db.execute(f"UPDATE statements SET early_since_s = NULL {later}", (entry.sub, entry.seq))
            if done := [(entry.seq,) for entry, state, _ in results if state == State.DONE]:
                db.executemany("DELETE FROM files WHERE seq = ? AND +state = 3", done)
                oldest = min(done)[0] - KEPT_STATEMENTS
                expired = "SELECT seq FROM statements WHERE state = 3 AND is_head = 0 AND seq < ? ORDER BY seq LIMIT ?"
                db.execute(f"DELETE FROM statements WHERE seq IN ({expired})", (oldest, _DELETED_AT_ONCE))

    def _elect_heads(self, subjects: Iterable[str]) -> None:
        with self.transaction() as db:
            first = f"SELECT seq FROM statements {_OF_SUBJECT} ORDER BY seq LIMIT 1"
            db.executemany(f"UPDATE statements SET is_head = 1 WHERE seq = ({first})", [(each,) for each in subjects])

    @retried
    def refuse(self, entry: Entry, error: ProblemError) -> bool:
        """Set a statement aside. Return False if another sender has got further with it meanwhile."""
        with self.transaction() as db:
            changed = db.execute(
                "UPDATE statements SET state = 4, is_head = 0, log_index = NULL, problem = ? "
                "WHERE seq = ? AND state = ? AND raw = ?",
                (_problem_text(error), entry.seq, entry.state, entry.raw),
            )
            self._elect_heads([entry.sub])
            return changed.rowcount > 0

    @retried
    def mark_early(self, entry: Entry, now_s: float) -> None:
        """Start the wait of a statement, and of those behind it: they would otherwise each wait in turn."""
        with self.transaction() as db:
            db.execute(
                "UPDATE statements SET early_since_s = ? WHERE early_since_s IS NULL "
                f"AND seq IN (SELECT ? UNION SELECT seq FROM statements {_OF_SUBJECT})",
                (now_s, entry.seq, entry.sub),
            )

    @retried
    def replace(self, entry: Entry, raw: bytes) -> None:
        """Put a statement that was signed again in the place of the old one."""
        with self.transaction() as db:
            same = "seq = ? AND state = ? AND raw = ?"
            db.execute(
                f"UPDATE statements SET raw = ?, checksum = ? WHERE {same}",
                (raw, _checksum(entry, raw), entry.seq, entry.state, entry.raw),
            )

    @retried
    def file_stored(self, file: QueuedFile) -> None:
        """Delete an uploaded file, or keep it while its statement may still be refused."""
        with self.transaction() as db:
            if self.rows("SELECT 1 FROM statements WHERE seq = ? AND state != 3", file.seq):
                db.execute("UPDATE files SET state = 3 WHERE number = ?", (file.number,))
            else:
                db.execute("DELETE FROM files WHERE number = ?", (file.number,))

    @retried
    def refuse_file(self, file: QueuedFile, error: ProblemError) -> None:
        with self.transaction() as db:
            db.execute("UPDATE files SET state = 4, problem = ? WHERE number = ?", (_problem_text(error), file.number))

    @retried
    def forget(self, seq: int) -> None:
        """Delete a refused statement and its files."""
        with self.transaction() as db:
            if db.execute("DELETE FROM statements WHERE seq = ? AND state = 4", (seq,)).rowcount:
                db.execute("DELETE FROM files WHERE seq = ?", (seq,))

    @retried
    def discard(self, refusal: Refusal) -> None:
        with self.transaction() as db:
            if refusal.statement is None:
                db.executemany("DELETE FROM files WHERE state = 4 AND data = ?", [(each,) for each in refusal.files])
                return
            for entry in self._entries("WHERE state = 4 AND raw = ?", refusal.statement.raw):
                self.forget(entry.seq)

    def saw(self, size: int) -> None:
        """Remember that a proof has shown a log of this size."""
        if size > self.seen_size():
            self._seen_size = size
            with suppress(OSError), waiting_at_most(_SEEN_WAIT_S), self.transaction() as db:
                db.execute("UPDATE seen SET size = ?1, size_copy = ?1 WHERE size < ?1", (size,))

    # ---- contents

    def seen_size(self) -> int:
        """Return the largest size of the log that a proof has shown. It is known without the disk too."""
        with suppress(OSError), waiting_at_most(_SEEN_WAIT_S):
            self._seen_size = max(self._seen_size, *self.rows("SELECT size FROM seen")[0])
        return self._seen_size

    def entry(self, seq: int) -> Entry | None:
        return next(iter(self._entries("WHERE seq = ?", seq)), None)

    def statement(self, entry: Entry) -> Statement:
        """Return an entry's statement, with its files."""
        statement = parse_statement(entry.raw)
        with suppress(Misuse):  # `OnboardDevice.keep` takes any batch
            return with_files(statement, [each.data for each in self._files("seq = ?", entry.seq)], entry.key)
        return statement

    def pending(self) -> list[Entry]:
        return self._entries("WHERE state < 3 ORDER BY +seq")

    def signed(self) -> list[Entry]:
        """Return the pending, the refused and the recently finished statements."""
        return self._entries("ORDER BY seq")

    def subjects(self) -> list[str]:
        return [
            sub for (sub,) in self.rows("SELECT sub FROM statements WHERE state < 3 GROUP BY sub ORDER BY min(seq)")
        ]

    def waits(self, kind: str, subject: str) -> bool:
        return bool(
            self.rows("SELECT 1 FROM statements WHERE state < 3 AND kind = ? AND sub = ? LIMIT 1", kind, subject)
        )

    def is_empty(self) -> bool:
        has_statements = self.rows("SELECT 1 FROM statements WHERE state < 3 LIMIT 1")
        return not has_statements and not self.count_files(of_refused=False)

    def has_patient_work(self) -> bool:
        statements = self.rows("SELECT 1 FROM statements WHERE state < 3 AND is_patient LIMIT 1")
        return bool(statements or self.count_files(of_refused=False))

    def count_statements(self) -> int:
        return int(self.rows("SELECT count(*) FROM statements WHERE state < 3")[0][0])

    def count_files(self, *, of_refused: bool) -> int:
        others = "" if of_refused else "AND seq NOT IN (SELECT seq FROM statements WHERE state = 4)"
        return int(self.rows(f"SELECT count(*) FROM files WHERE state = 0 {others}")[0][0])

    def has_signed_file(self, data: bytes) -> bool:
        return bool(self.rows("SELECT 1 FROM files WHERE seq > 0 AND sha256 = ?", hashlib.sha256(data).digest()))

    def refusal(self, entry: Entry, error: ProblemError) -> Refusal:
        statement = self.statement(entry)
        return Refusal(error, statement, files=tuple(each.data for each in files_of(statement)))

    def refusals(self) -> list[Refusal]:
        found = [self.refusal(each, error) for each in self.in_state(State.REFUSED, most=-1) if (error := each.error)]
        return found + self._refused_files("")

    def damage_reports(self) -> list[Refusal]:
        return self._refused_files(f"AND media_type = '{REPORT_TYPE}'")

    def _refused_files(self, condition: str) -> list[Refusal]:
        files = self.rows(f"SELECT problem, data FROM files WHERE state = 4 {condition}")
        return [Refusal(error_of(json.loads(problem)), files=(data,)) for problem, data in files]


def _place_of(receipt: Any) -> tuple[int | None, int, int]:
    # A caller's own link may return receipts that have only `final`.
    return (receipt.index, receipt.height, receipt.block_time_ms) if isinstance(receipt, Receipt) else (None, 0, 0)
