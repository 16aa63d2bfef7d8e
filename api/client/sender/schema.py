"""The tables of an outbox, their migration from release 0.6.0, and the checks that find damage in them.

SQLite has no checksums of its own, so a flipped bit in a value is found only by those that are stored here.
"""

import json
import sqlite3
import zlib
from contextlib import closing
from functools import cache

from comity._api.documents.attachments.kinds import KIND_OF_MEDIA_TYPE

FORMAT = 2
PAGE_BYTES = 4096
# The report of a repair is kept as a refused file of this type, so that it stays until somebody discards it.
REPORT_TYPE = "text/plain"
# The states are those of `queue.State`. `id` stays that of the first signing. A head is its subject's next statement.
# A file's own copy of this text is compared with it, so even its white space is part of the format.
_FORMAT_1 = """
CREATE TABLE IF NOT EXISTS statements (
    seq INTEGER PRIMARY KEY AUTOINCREMENT, id BLOB NOT NULL UNIQUE, sub TEXT NOT NULL, kind TEXT NOT NULL,
    state INTEGER NOT NULL DEFAULT 0, is_head INTEGER NOT NULL, is_own INTEGER NOT NULL, is_patient INTEGER NOT NULL,
    key TEXT, early_since_s REAL, log_index INTEGER, height INTEGER, block_time_ms INTEGER, problem TEXT,
    raw BLOB NOT NULL
);
CREATE INDEX IF NOT EXISTS by_state ON statements (state, is_head);
CREATE INDEX IF NOT EXISTS queued ON statements (sub) WHERE state = 0;
CREATE INDEX IF NOT EXISTS incidents ON statements (sub) WHERE state = 0 AND kind = 'escort.incident';
CREATE UNIQUE INDEX IF NOT EXISTS by_key ON statements (sub, key) WHERE key IS NOT NULL;
CREATE TABLE IF NOT EXISTS files (
    number INTEGER PRIMARY KEY AUTOINCREMENT, seq INTEGER NOT NULL, sha256 BLOB NOT NULL, media_type TEXT NOT NULL,
    state INTEGER NOT NULL DEFAULT 0, problem TEXT, data BLOB NOT NULL, UNIQUE (seq, sha256)
);
CREATE INDEX IF NOT EXISTS files_by_state ON files (state);
CREATE TABLE IF NOT EXISTS seen (size INTEGER NOT NULL);
INSERT INTO seen SELECT 0 WHERE NOT EXISTS (SELECT 1 FROM seen);
"""
_COUNT_KEPT = "(SELECT count(*) FROM statements WHERE +state != 3) + (SELECT count(*) FROM files WHERE +state != 3)"
# `seen.kept` counts the statements and files that are not finished: those whose loss would matter.
_COUNTING = """
CREATE TRIGGER {table}_added AFTER INSERT ON {table} WHEN new.state != 3 BEGIN UPDATE seen SET kept = kept + 1; END;
CREATE TRIGGER {table}_deleted AFTER DELETE ON {table} WHEN old.state != 3 BEGIN UPDATE seen SET kept = kept - 1; END;
CREATE TRIGGER {table}_changed AFTER UPDATE OF state ON {table} WHEN (old.state = 3) != (new.state = 3)
BEGIN UPDATE seen SET kept = kept + (old.state = 3) - (new.state = 3); END;
"""
_TO_FORMAT_2 = f"""
ALTER TABLE statements ADD COLUMN checksum INTEGER;
ALTER TABLE seen ADD COLUMN size_copy INTEGER;
ALTER TABLE seen ADD COLUMN kept INTEGER;
UPDATE statements SET checksum = checksum_of(id, sub, kind, raw);
UPDATE seen SET size_copy = size, kept = {_COUNT_KEPT};
CREATE INDEX steps ON statements (sub) WHERE state = 0 AND kind != 'escort.position';
{_COUNTING.format(table="statements")}
{_COUNTING.format(table="files")}
"""
_STEPS = (_FORMAT_1, _TO_FORMAT_2)


class Damage(Exception):
    """The file is not as it was written. `database` repairs it, so callers never see this."""


def checksum_of(statement_id: object, sub: object, kind: object, raw: object) -> int:
    """Return the checksum of a statement's row, or -1 if damage has changed the type of a value."""
    if isinstance(statement_id, bytes) and isinstance(sub, str) and isinstance(kind, str) and isinstance(raw, bytes):
        return zlib.crc32(raw, zlib.crc32(statement_id + f"{sub} {kind}".encode()))
    return -1


def is_problem(text: object) -> bool:
    """Return whether a stored reason for a refusal is readable."""
    try:
        return isinstance(text, str) and isinstance(json.loads(text), dict)
    except ValueError:
        return False


def is_media_type(value: object) -> bool:
    return value == REPORT_TYPE or value in KIND_OF_MEDIA_TYPE


def connect(target: str) -> sqlite3.Connection:
    connection = sqlite3.connect(target, timeout=0, isolation_level=None, check_same_thread=False)
    connection.create_function("checksum_of", 4, checksum_of, deterministic=True)
    connection.execute("PRAGMA recursive_triggers = ON")  # otherwise REPLACE deletes without counting
    return connection


def migrate(connection: sqlite3.Connection, found: int, to: int = FORMAT) -> None:
    """Bring a file of the format `found`, which is 0 for a new one, to a later format in one transaction."""
    if not found:
        connection.executescript(f"PRAGMA page_size = {PAGE_BYTES}; PRAGMA auto_vacuum = FULL")
    connection.executescript(f"BEGIN IMMEDIATE; {''.join(_STEPS[found:to])} PRAGMA user_version = {to}; COMMIT")


def _definitions(connection: sqlite3.Connection) -> list[tuple[object, ...]]:
    return connection.execute("SELECT type, name, tbl_name, sql FROM sqlite_master ORDER BY name").fetchall()


@cache
def _expected_definitions(version: int) -> list[tuple[object, ...]]:
    with closing(connect(":memory:")) as connection:
        migrate(connection, 0, version)
        return _definitions(connection)


def format_by_tables(connection: sqlite3.Connection) -> int | None:
    """Return the format whose tables the file has, or None if no known one has them."""
    found = _definitions(connection)
    return next((each for each in range(FORMAT, -1, -1) if _expected_definitions(each) == found), None)


def last_seq(connection: sqlite3.Connection) -> int:
    """Return the `seq` of the latest statement that was ever added."""
    row = connection.execute("SELECT seq FROM sqlite_sequence WHERE name = 'statements'").fetchone()
    if row is not None and not isinstance(row[0], int):
        raise Damage("the count of statements is unreadable")
    return int(row[0]) if row else 0


def check_structure(connection: sqlite3.Connection) -> None:
    """Read every page and compare every index with its table. Raises Damage."""
    ((verdict,),) = connection.execute("PRAGMA integrity_check(1)").fetchall()
    if verdict != "ok":
        raise Damage(verdict.splitlines()[-1])


def check_values(connection: sqlite3.Connection) -> None:
    """Check the values of the present format. A file's content is checked when it is uploaded. Raises Damage."""
    if connection.execute(f"SELECT size = size_copy AND kept = {_COUNT_KEPT} FROM seen").fetchall() != [(1,)]:
        raise Damage("its totals differ from its content")
    query = "SELECT seq, checksum, state, problem, id, sub, kind, raw FROM statements"
    for seq, checksum, state, problem, *signed in connection.execute(query):
        if checksum != checksum_of(*signed) or not (is_problem(problem) if state == 4 else problem is None):
            raise Damage(f"statement {seq} has changed")
    for number, media_type, state, problem, form in connection.execute(
        "SELECT number, media_type, state, problem, typeof(data) FROM files"
    ):
        if not is_media_type(media_type) or form != "blob" or (state == 4 and not is_problem(problem)):
            raise Damage(f"file {number} has changed")
