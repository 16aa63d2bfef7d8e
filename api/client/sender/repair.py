"""Replaces a damaged outbox with a new one that has all its readable rows, and a report of what was lost.

The damaged file stays in place until the new one is complete, so a repair that a power cut interrupts is repeated.
"""

import hashlib
import json
import logging
import os
import shutil
import sqlite3
from collections.abc import Callable
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from comity._api.client.sender import schema
from comity._api.client.sender.pages import rows_of
from comity._api.client.sender.tally import Tally
from comity._api.protocol.problems import type_of
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, sync
from comity._ledger.errors import Malformed
from comity._ledger.paths import matching
from comity._ledger.statement import parse_statement

DAMAGED = "outbox_damaged"
# A failing card must not fill itself with copies.
_COPIES_KEPT = 4
# A row is known by its number of columns. Format 1 lacks the checksum and the totals.
_STATEMENT_COLUMNS, _FILE_COLUMNS, _SEEN_COLUMNS = (15, 16), 7, 3
_QUEUED, _DONE, _REFUSED = 0, 3, 4

log = logging.getLogger("comity.client")


def newest_seq(path: Path) -> int:
    """Return the `seq` of the newest statement in a file and its write-ahead log, whether SQLite finds it or not."""
    return max((seq for seq, values in rows_of(path) if len(values) in _STATEMENT_COLUMNS), default=0)


def repair(path: Path, cause: str, tally: Tally | None, disconnect: Callable[[], None]) -> None:
    """Repair a locked file. Raises OSError or sqlite3.Error if the new one cannot be written.

    `disconnect` closes the file. It is called late, because SQLite then discards a damaged write-ahead log.
    """
    new = path.with_name(f"{path.name}.new")
    copies = sorted(int(each.suffix[1:]) for each in matching(path.parent, f"{path.name}.damaged.*") if _is_copy(each))
    aside = path.with_name(f"{path.name}.damaged.{max(copies, default=0) + 1}")
    new.unlink(missing_ok=True)
    new.touch(PRIVATE_FILE_MODE)
    try:
        with closing(schema.connect(str(new))) as db:
            db.executescript("PRAGMA journal_mode = MEMORY; PRAGMA synchronous = OFF")  # it is synced as a whole
            schema.migrate(db, 0)
            db.execute("BEGIN")
            _save_rows(path, db, tally)
            ((saved,),) = db.execute("SELECT kept FROM seen")
            report = f"{path} was damaged ({cause}): {_outcome(saved, tally)}; the damaged file is {aside.name}"
            add_report(db, report)
            db.execute("COMMIT")
        sync(new)
        disconnect()
        _set_aside(path, aside)
        new.replace(path)
    finally:
        new.unlink(missing_ok=True)
    sync(path.parent)
    for number in copies[: 1 - _COPIES_KEPT]:
        path.with_name(f"{path.name}.damaged.{number}").unlink(missing_ok=True)


def add_report(db: sqlite3.Connection, report: str) -> None:
    """Log a report of damage, and keep it among the refusals."""
    log.error("%s", report)
    problem, data = json.dumps({"type": type_of(DAMAGED), "detail": report}), report.encode(errors="replace")
    db.execute(
        "INSERT OR IGNORE INTO files (seq, sha256, media_type, state, problem, data) VALUES (0, ?, ?, 4, ?, ?)",
        (hashlib.sha256(data).digest(), schema.REPORT_TYPE, problem, data),
    )


def _is_copy(path: Path) -> bool:
    return path.suffix[1:].isdecimal()


def _outcome(saved: int, tally: Tally | None) -> str:
    if tally is None:
        return f"{saved} statements and files were saved, and others may be lost"
    return f"{saved} statements and files were saved, and {max(0, tally.kept - saved)} lost"


def _set_aside(path: Path, aside: Path) -> None:
    try:
        os.link(path, aside)
    except OSError:  # the FAT of a memory card has no hard links
        with suppress(OSError):  # a bad sector ends the copy, which is only for an expert
            shutil.copy(path, aside)
    # SQLite would apply the old file's journal to the new one.
    for end in ("-journal", "-wal", "-shm"):
        Path(f"{path}{end}").unlink(missing_ok=True)
    sync(path.parent)


def _save_rows(path: Path, db: sqlite3.Connection, tally: Tally | None) -> None:
    for rowid, values in rows_of(path):
        if len(values) in _STATEMENT_COLUMNS:
            _save_statement(db, rowid, values)
        elif len(values) == _FILE_COLUMNS:
            _save_file(db, rowid, values)
        elif len(values) == _SEEN_COLUMNS and isinstance(values[0], int) and values[0] == values[1]:
            db.execute("UPDATE seen SET size = ?, size_copy = ?", values[:2])
    heads = "SELECT min(seq) FROM statements WHERE state = 0 GROUP BY sub"
    db.execute(f"UPDATE statements SET is_head = 1 WHERE seq IN ({heads})")
    # A call may still wait for a lost statement, whose number must not pass to another.
    last_seq = max(schema.last_seq(db), tally.last_seq if tally else 0)
    db.execute("DELETE FROM sqlite_sequence WHERE name = 'statements'")
    db.execute("INSERT INTO sqlite_sequence VALUES ('statements', ?)", (last_seq,))


def _save_statement(db: sqlite3.Connection, seq: int, values: list[Any]) -> None:
    _, statement_id, sub, kind, state, _, is_own, is_patient, key, _, *place, problem, raw = values[:15]
    try:
        statement = parse_statement(raw if isinstance(raw, bytes) else b"")
    except Malformed:
        return
    # Either the id or the checksum vouches for the bytes. Format 1 has neither for what was signed again: the
    # gateway then judges it by its signature, and it is never signed once more.
    if statement.id != statement_id and values[15:] != [schema.checksum_of(statement_id, sub, kind, raw)]:
        if values[15:] and values[15] != schema.checksum_of(statement.id, sub, kind, raw):
            return
        statement_id, is_own = statement.id, False
    # Whatever is in doubt is sent again, which is always safe.
    is_settled = schema.is_problem(problem) if state == _REFUSED else state == _DONE
    if not is_settled or not all(isinstance(each, int) for each in place):
        place = [None, 0, 0]
    state = state if is_settled else _QUEUED
    signed = (statement_id, statement.sub, statement.kind, raw)
    row = (*signed, schema.checksum_of(*signed), state, is_own == 1, is_patient != 0, *place)
    for number, name in ((seq, key if isinstance(key, str) else None), (None, None)):  # damage may repeat either
        if db.execute(
            "INSERT OR IGNORE INTO statements (seq, key, problem, id, sub, kind, raw, checksum, state, is_own, "
            "is_patient, log_index, height, block_time_ms, is_head) "
            "VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 0)",
            (number, name, problem if state == _REFUSED else None, *row),
        ).rowcount:
            return


def _save_file(db: sqlite3.Connection, number: int, values: list[Any]) -> None:
    _, seq, sha256, media_type, state, problem, data = values
    if not isinstance(data, bytes) or hashlib.sha256(data).digest() != sha256 or not schema.is_media_type(media_type):
        return
    if state != _DONE and not (state == _REFUSED and schema.is_problem(problem)):
        state, problem = _QUEUED, None
    if media_type != schema.REPORT_TYPE or state == _REFUSED:
        is_taken = db.execute("SELECT 1 FROM files WHERE number = ?", (number,)).fetchone()
        db.execute(
            "INSERT OR IGNORE INTO files (number, seq, sha256, media_type, state, problem, data) "
            "VALUES (?, ?, ?, ?, ?, ?, ?)",
            (
                None if is_taken else number,
                seq if isinstance(seq, int) else 0,
                sha256,
                media_type,
                state,
                problem,
                data,
            ),
        )
