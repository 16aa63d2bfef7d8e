"""Keeps a copy of the tables in a schema of a PostgreSQL database.

Each update is one transaction that also stores how far the copy has come, so readers always see the tables at one
position of the log, and a crash loses nothing. Only the rows that have changed are sent. Nothing is kept in the
session, so a pooler may give each transaction another one.

`_change` numbers mean something only in the history of one SQLite file: a file that was restored gives them to other
rows. So each update stores a random token, first in the file and then in the copy. A copy whose token the file does not
have is filled again, unless another writer has a lease on it.
"""

import datetime
import logging
import secrets
import socket
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import islice
from pathlib import Path
from typing import Any

import psycopg
from psycopg import sql
from psycopg.conninfo import conninfo_to_dict

from comity._api.runtime.keepalive import MIN_POSTGRES_VERSION, POSTGRES_KEEPALIVE, POSTGRES_SERVER_KEEPALIVE
from comity._api.tables.comparison import compare_rows
from comity._api.tables.database import DELETIONS, TablesDatabase
from comity._api.tables.postgres_schema import ERASABLE, PROGRESS, TYPES, Connection, Schema, names
from comity._api.tables.schema import TABLES, Table
from comity._ledger.errors import Misuse
from comity._ledger.time_format import time_text

# The removals that a VACUUM has followed. It cannot be part of their transaction, so it has progress of its own.
_VACUUMED = "vacuumed"
_TOKEN, _WRITER = "token", "writer"
_LEASE_S = 900  # longer than the longest `poll_ms`
_RENEWAL_S = 60
_CONNECTION_DEFAULTS = {
    "target_session_attrs": "read-write",  # of several hosts, the primary
    "connect_timeout": 10,
    **POSTGRES_KEEPALIVE,
}
_CHUNK_ROWS = 4096
# The ages of the transactions that keep old rows from being vacuumed. A standby's session has no database.
_TRANSACTION_AGES = sql.SQL("""
SELECT greatest(age(backend_xmin), age(backend_xid)) FROM pg_stat_activity
WHERE (datname = current_database() OR datname IS NULL) AND pid != pg_backend_pid()
UNION ALL SELECT age(xmin) FROM pg_replication_slots
UNION ALL SELECT age(transaction) FROM pg_prepared_xacts WHERE database = current_database()
""")

_log = logging.getLogger("comity.api.tables._postgres")


def writer_name(sqlite: Path) -> str:
    """Return what tells the writer of this file from every other."""
    return f"{socket.gethostname()}:{sqlite.resolve()}"


@dataclass(frozen=True, slots=True)
class _Progress:
    """What a copy says about itself. `lease_left_s` is by the server's clock."""

    reached: dict[str, int] = field(default_factory=dict)
    token: str = ""
    writer: str = ""
    lease_end_s: int = 0
    lease_left_s: int = 0

    def is_of(self, database: TablesDatabase | None) -> bool:
        if database is None or not self.token:
            return False
        return self.token in database.setting("tokens", "").split() and self.token.startswith(
            database.setting("instance")
        )


class PostgresCopy:
    """A connection that is opened when needed, and again after a failure.

    Its errors are OSErrors, and Misuse if the schema has another writer or the database cannot hold the tables.
    """

    def __init__(self, address: str, schema: str, writer: str = "") -> None:
        self._address = address
        self._schema = schema
        self._writer = writer
        self._progress_table = sql.Identifier(schema, PROGRESS)
        self._connection: Connection | None = None

    def update(self, database: TablesDatabase) -> int:
        """Bring the copy up to date, and return the number of rows sent."""
        with self._connected() as connection:
            with connection.transaction():
                self._lock(connection)
                schema = Schema(connection, self._schema)
                progress = self._progress(connection, schema)
                self._require_lease(progress, database)
                done = progress.reached
                if schema.missing() or not progress.is_of(database):
                    done = self._start_again(connection, schema, progress, database)
                sent = self._send_changes(connection, database, progress.token, done)
                if not done or progress.writer != self._writer or progress.lease_left_s < _LEASE_S - _RENEWAL_S:
                    now_s = progress.lease_end_s - progress.lease_left_s
                    self._store(connection, self._writer, {_WRITER: now_s + _LEASE_S})
            removals = database.setting("removals", 0)
            # Rows that were deleted for a refill may have erased values too.
            if removals > done.get(_VACUUMED, -1) and _vacuum(connection, self._schema):
                self._store(connection, "", {_VACUUMED: removals})
            return sent

    def check(self, database: TablesDatabase | None = None) -> None:
        """Try everything that updates from this file need, and leave no trace."""
        with self._connected() as connection, connection.transaction(force_rollback=True):
            if (major_version := connection.info.server_version // 10_000) < MIN_POSTGRES_VERSION:
                raise Misuse(f"PostgreSQL: expected version {MIN_POSTGRES_VERSION} or later, got {major_version}")
            encoding = connection.info.parameter_status("server_encoding")
            if encoding not in ("UTF8", "SQL_ASCII"):
                raise Misuse(f"PostgreSQL: expected a database with the encoding UTF8, got {encoding}")
            self._lock(connection)
            schema = Schema(connection, self._schema)
            self._require_lease(self._progress(connection, schema), database)
            if schema.is_ours and schema.not_owned:
                table = min(schema.not_owned)
                raise Misuse(f"PostgreSQL: this user must own the table {table}, to alter it and to vacuum erasures")
            schema.complete()
            for table in TABLES:
                probe = sql.SQL("WITH gone AS (DELETE FROM {0} WHERE false RETURNING *) INSERT INTO {0} TABLE gone")
                connection.execute(probe.format(sql.Identifier(self._schema, table)))
            self._store(connection, self._writer, {_WRITER: 0})

    def compare(self, database: TablesDatabase) -> tuple[list[str], int]:
        """Return how the copy differs from the file, and its number of entries. Rows on their way are left out."""
        with self._connected() as connection, connection.transaction(force_rollback=True):
            connection.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ READ ONLY")
            schema = Schema(connection, self._schema)
            progress = self._progress(connection, schema)
            done = progress.reached
            # After the copy's snapshot was taken, so that the file is not behind it.
            with database.transaction(write=False):
                if missing := schema.missing():
                    return [f"it lacks {', '.join(missing)}"], 0
                if not progress.is_of(database):
                    return [f"it is not a copy of {database.path}; its writer is {progress.writer or 'unknown'}"], 0
                shrinking = {name for name, _ in database.deletions(done.get(DELETIONS, 0))}
                shrinking |= {"goods"} if database.last_change("versions") > done.get("versions", 0) else set()
                differences = []
                for table in TABLES.values():
                    rows, until = _read(connection, self._schema, table), done.get(table.name, 0)
                    differences += compare_rows(database, table, rows, until, may_have_more=table.name in shrinking)
                return differences, done.get("entries", 0)

    def invalidate(self) -> None:
        """Make the next update fill the copy again, whoever its writer was."""
        with self._connected() as connection, connection.transaction():
            self._lock(connection)
            if Schema(connection, self._schema).is_ours:
                connection.execute(sql.SQL("DELETE FROM {}").format(self._progress_table))

    def _lock(self, connection: Connection) -> None:
        connection.execute(f"SELECT {POSTGRES_SERVER_KEEPALIVE}")
        connection.execute("SELECT pg_advisory_xact_lock(hashtext(%s))", (f"comity {self._schema}",))

    def _progress(self, connection: Connection, schema: Schema) -> _Progress:
        query = sql.SQL("SELECT name, source, reached FROM {}").format(self._progress_table)
        rows = connection.execute(query).fetchall() if schema.is_ours else []
        ((now_s,),) = connection.execute("SELECT extract(epoch FROM clock_timestamp())::bigint").fetchall()
        sources, reached = {name: source for name, source, _ in rows}, {name: at for name, _, at in rows}
        end_s = reached.get(_WRITER, 0)
        return _Progress(reached, sources.get(_TOKEN, ""), sources.get(_WRITER, ""), end_s, end_s - now_s)

    def _store(self, connection: Connection, source: str, reached: Mapping[str, int]) -> None:
        upsert = sql.SQL(
            "INSERT INTO {} SELECT name, {}, reached FROM unnest({}::text[], {}::bigint[]) AS given (name, reached) "
            "ON CONFLICT (name) DO UPDATE SET source = excluded.source, reached = excluded.reached"
        )
        connection.execute(upsert.format(self._progress_table, source, list(reached), list(reached.values())))

    def _require_lease(self, progress: _Progress, database: TablesDatabase | None) -> None:
        if progress.lease_left_s > 0 and progress.writer != self._writer and not progress.is_of(database):
            raise Misuse(
                f"PostgreSQL: another connector ({progress.writer}) writes the schema {self._schema}: give each its "
                f"own. If that one has stopped for good, wait until {time_text(progress.lease_end_s)}, or run "
                "`comity connect reconcile --repair`"
            )

    def _start_again(
        self, connection: Connection, schema: Schema, progress: _Progress, database: TablesDatabase
    ) -> dict[str, int]:
        """Empty the copy, and return its progress."""
        if progress.token:
            if progress.is_of(database):
                reason = f"it lacks {', '.join(schema.missing())}"
            elif progress.writer != self._writer:
                reason = f"another connector ({progress.writer}) wrote it last"
            else:
                reason = f"{database.path} is new, or was restored from a backup"
            _log.warning("tables: PostgreSQL is filled again: %s", reason)
        schema.complete()
        schema.empty()
        connection.execute(sql.SQL("DELETE FROM {}").format(self._progress_table))
        return {}

    def _send_changes(self, connection: Connection, database: TablesDatabase, token: str, done: dict[str, int]) -> int:
        if done and all(at == done.get(name) for name, at in _reached(database).items()):
            return 0
        instance = database.setting("instance")
        new_token = f"{instance}-{secrets.token_hex(8)}"
        with database.transaction():
            # Both, because it stays unknown here whether the copy's transaction commits.
            database.set(tokens=f"{token if done else ''} {new_token}")
        sent = 0
        with database.transaction(write=False):
            for name, key in database.deletions(done[DELETIONS]) if done else ():
                values = sql.SQL(", ").join(map(sql.Literal, key.values()))
                delete = sql.SQL("DELETE FROM {} WHERE ({}) = ({})")
                connection.execute(delete.format(sql.Identifier(self._schema, name), names(key), values))
            reached = _reached(database)
            for table in TABLES.values():
                if reached[table.name] > (after := done.get(table.name, 0)):
                    sent += _send(connection, self._schema, table, database.changes(table, after), replace=bool(done))
        self._store(connection, instance, {name: at for name, at in reached.items() if at != done.get(name)})
        self._store(connection, new_token, {_TOKEN: 0})
        return sent

    @contextmanager
    def _connected(self) -> Iterator[Connection]:
        try:
            options: dict[str, Any] = _CONNECTION_DEFAULTS | conninfo_to_dict(self._address)
        except psycopg.Error:
            # The parser's message quotes the text, which may contain a password.
            raise OSError("PostgreSQL: expected an address such as postgresql://user@host/database") from None
        options["client_encoding"] = "UTF8"
        try:
            self._connection = self._connection or psycopg.connect(autocommit=True, prepare_threshold=None, **options)
            yield self._connection
        except psycopg.Error as error:
            self.close()
            # Only the first line: the details may quote a row.
            raise OSError(f"PostgreSQL: {str(error).partition(chr(10))[0]}") from error

    def close(self) -> None:
        if self._connection is not None:
            self._connection.close()
            self._connection = None


def _reached(database: TablesDatabase) -> dict[str, int]:
    changes = {name: database.last_change(name) for name in (*TABLES, DELETIONS)}
    return changes | {"entries": database.position.size, "removals": database.setting("removals", 0)}


def _vacuum(connection: Connection, schema: str) -> bool:
    """Free the old versions of rows, which hold erased values. Return False while a transaction may still read them."""
    # The row `removals` was written by the transaction of the last erasure or refill.
    older_transactions = sql.SQL(
        "SELECT 1 FROM ({}) AS other (age), {} AS progress "
        "WHERE progress.name = 'removals' AND other.age >= age(progress.xmin)"
    )
    if connection.execute(older_transactions.format(_TRANSACTION_AGES, sql.Identifier(schema, PROGRESS))).fetchone():
        return False
    tables = sql.SQL(", ").join(sql.Identifier(schema, name) for name in ERASABLE)
    connection.execute(sql.SQL("VACUUM {}").format(tables))
    return True


def _send(connection: Connection, schema: str, table: Table, rows: Iterable[tuple[Any, ...]], *, replace: bool) -> int:
    target, kinds = sql.Identifier(schema, table.name), dict(table.columns)
    # The goods of a version are rewritten together with it, and there may be fewer than before.
    replaced = [target, sql.Identifier(schema, "goods")] if table.name == "versions" else [target]
    remaining, count = iter(rows), 0
    while chunk := list(islice(remaining, _CHUNK_ROWS)):
        if replace:
            keys = sql.SQL(", ").join(
                sql.SQL("{}::{}[]").format([row[table.names.index(name)] for row in chunk], sql.SQL(TYPES[kinds[name]]))
                for name in table.key
            )
            for each in replaced:
                delete = sql.SQL("DELETE FROM {} WHERE ({}) IN (SELECT * FROM unnest({}))")
                connection.execute(delete.format(each, names(table.key), keys))
        with connection.cursor().copy(sql.SQL("COPY {} ({}) FROM STDIN").format(target, names(table.names))) as copy:
            for row in chunk:
                copy.write_row(row)
        count += len(chunk)
    return count


def _read(connection: Connection, schema: str, table: Table) -> Iterator[tuple[Any, ...]]:
    """Yield a table's rows as SQLite has them."""
    with connection.cursor("comity_compare") as cursor:
        cursor.itersize = _CHUNK_ROWS
        cursor.execute(sql.SQL("SELECT {} FROM {}").format(names(table.names), sql.Identifier(schema, table.name)))
        for row in cursor:
            yield tuple(
                value.isoformat(" ", "milliseconds") if isinstance(value, datetime.datetime) else value for value in row
            )
