"""Keeps a copy of the tables in a schema of a PostgreSQL database.

Each update is one transaction that also stores how far the copy has come, so readers always see the tables at one
position of the log, and a crash loses nothing. Only the rows that have changed are sent.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any

import psycopg
from psycopg import sql
from psycopg.conninfo import conninfo_to_dict

from comity.api.tables._database import TablesDatabase
from comity.api.tables._schema import TABLES, Kind, Table

Connection = psycopg.Connection[tuple[Any, ...]]

# Times are UTC. With a zone, the result of a query would depend on the session.
_TYPES = {Kind.TEXT: "text", Kind.INTEGER: "bigint", Kind.TIME: "timestamp(3)"}
_PROGRESS = "comity_progress"
# The removals that a VACUUM has followed. It cannot be part of their transaction, so it has progress of its own.
_VACUUMED = "vacuumed"
_CONNECT_TIMEOUT_S = 10


def _names(names: Iterable[str]) -> sql.Composed:
    return sql.SQL(", ").join(map(sql.Identifier, names))


class PostgresCopy:
    """A connection that is opened when needed, and again after a failure. Its errors are OSErrors."""

    def __init__(self, address: str, schema: str) -> None:
        self._address = address
        self._schema = schema
        self._connection: Connection | None = None

    def update(self, database: TablesDatabase) -> int:
        """Bring the copy up to date, and return the number of rows sent."""
        with self._connected() as connection:
            return _copy(database, connection, self._schema)

    def check(self) -> None:
        """Try everything that the first update needs, and leave no trace."""
        with self._connected() as connection, connection.transaction(force_rollback=True):
            if not _is_ours(connection, self._schema):
                _prepare(connection, self._schema, "", {})

    @contextmanager
    def _connected(self) -> Iterator[Connection]:
        try:
            conninfo_to_dict(self._address)
        except psycopg.Error:
            # The parser's message quotes the text, which may contain a password.
            raise OSError("PostgreSQL: expected an address such as postgresql://user@host/database") from None
        try:
            self._connection = self._connection or psycopg.connect(
                self._address, autocommit=True, connect_timeout=_CONNECT_TIMEOUT_S, client_encoding="UTF8"
            )
            yield self._connection
        except psycopg.Error as error:
            self.close()
            # Only the first line: the details may quote a row.
            raise OSError(f"PostgreSQL: {str(error).partition(chr(10))[0]}") from error

    def close(self) -> None:
        if self._connection is not None:
            self._connection.close()
            self._connection = None


def _copy(database: TablesDatabase, connection: Connection, schema: str) -> int:
    progress = sql.Identifier(schema, _PROGRESS)
    sent = 0
    with database.transaction(write=False), connection.transaction():
        connection.execute("SELECT pg_advisory_xact_lock(hashtext(%s))", (f"comity {schema}",))
        instance = database.setting("instance")
        reached = {table.name: database.last_change(table) for table in TABLES.values()}
        reached |= {"entries": database.position.size, "removals": database.setting("removals", 0)}
        done = _prepare(connection, schema, instance, reached | {_VACUUMED: reached["removals"]})
        for table in TABLES.values():
            if reached[table.name] > done.get(table.name, 0):
                sent += _send(connection, schema, table, database.changes(table, done.get(table.name, 0)))
        upsert = sql.SQL("INSERT INTO {} VALUES (%s, %s, %s) ON CONFLICT (name) DO UPDATE SET reached = %s")
        moved = [(name, instance, at, at) for name, at in reached.items() if at != done.get(name)]
        connection.cursor().executemany(upsert.format(progress), moved)
    if reached["removals"] > done.get(_VACUUMED, 0) and _vacuum(connection, schema):
        connection.execute(upsert.format(progress), (_VACUUMED, instance, reached["removals"], reached["removals"]))
    return sent


def _vacuum(connection: Connection, schema: str) -> bool:
    """Free the old versions of rows, which hold erased values. Return False while a transaction may still read them."""
    # The row `removals` was written by the transaction of the last erasure.
    older_transactions = sql.SQL(
        "SELECT 1 FROM pg_stat_activity AS other, {} AS progress "
        "WHERE progress.name = 'removals' AND other.datname = current_database() AND other.pid != pg_backend_pid() "
        "AND greatest(age(other.backend_xmin), age(other.backend_xid)) >= age(progress.xmin)"
    )
    if connection.execute(older_transactions.format(sql.Identifier(schema, _PROGRESS))).fetchone():
        return False
    tables = sql.SQL(", ").join(sql.Identifier(schema, name) for name in ("versions", "goods"))
    connection.execute(sql.SQL("VACUUM {}").format(tables))
    return True


def _is_ours(connection: Connection, schema: str) -> bool:
    name = sql.Identifier(schema, _PROGRESS).as_string()
    return connection.execute("SELECT to_regclass(%s) IS NOT NULL", (name,)).fetchone() == (True,)


def _prepare(connection: Connection, schema: str, instance: str, reached: Mapping[str, int]) -> dict[str, int]:
    """Return the copy's progress. One that is new, of another file or ahead of this one is emptied, to be refilled."""
    progress = sql.Identifier(schema, _PROGRESS)
    is_ours = _is_ours(connection, schema)
    if is_ours:
        rows = connection.execute(sql.SQL("SELECT name, source, reached FROM {}").format(progress)).fetchall()
        if rows and all(source == instance and at <= reached.get(name, 0) for name, source, at in rows):
            return {name: at for name, _, at in rows}
        connection.execute(sql.SQL("DELETE FROM {}").format(progress))
    else:
        # Looked up first: even IF NOT EXISTS needs the right to create schemas.
        if not connection.execute("SELECT 1 FROM pg_namespace WHERE nspname = %s", (schema,)).fetchone():
            connection.execute(sql.SQL("CREATE SCHEMA {}").format(sql.Identifier(schema)))
        create = sql.SQL("CREATE TABLE {} (name text PRIMARY KEY, source text, reached bigint)")
        connection.execute(create.format(progress))
    for table in TABLES.values():
        _create_or_empty(connection, schema, table, may_exist=is_ours)
    return {}


def _create_or_empty(connection: Connection, schema: str, table: Table, *, may_exist: bool) -> None:
    """Keep an existing table of ours, so that views and grants survive. Someone else's table is an error."""
    name = sql.Identifier(schema, table.name)
    columns = [sql.SQL("{} {}").format(sql.Identifier(c.name), sql.SQL(_TYPES[c.kind])) for c in table.columns]
    create = sql.SQL("CREATE TABLE {} {} ({}, PRIMARY KEY ({}))")
    condition = sql.SQL("IF NOT EXISTS" if may_exist else "")
    connection.execute(create.format(condition, name, sql.SQL(", ").join(columns), _names(table.key)))
    if may_exist:
        connection.execute(sql.SQL("TRUNCATE {}").format(name))
        for column in columns:
            connection.execute(sql.SQL("ALTER TABLE {} ADD COLUMN IF NOT EXISTS {}").format(name, column))


def _send(connection: Connection, schema: str, table: Table, rows: Iterable[tuple[Any, ...]]) -> int:
    target, columns = sql.Identifier(schema, table.name), _names(table.names)
    incoming = sql.Identifier("pg_temp", f"incoming_{table.name}")
    create = sql.SQL("CREATE TEMP TABLE IF NOT EXISTS {} ON COMMIT DELETE ROWS AS SELECT {} FROM {} WITH NO DATA")
    connection.execute(create.format(incoming, columns, target))
    count = 0
    with connection.cursor().copy(sql.SQL("COPY {} FROM STDIN").format(incoming)) as copy:
        for row in rows:
            copy.write_row(row)
            count += 1
    # The goods of a version are rewritten together with it, and there may be fewer than before.
    replaced = [target, sql.Identifier(schema, "goods")] if table.name == "versions" else [target]
    for each in replaced:
        delete = sql.SQL("DELETE FROM {0} WHERE ({1}) IN (SELECT {1} FROM {2})")
        connection.execute(delete.format(each, _names(table.key), incoming))
    connection.execute(sql.SQL("INSERT INTO {0} ({1}) SELECT {1} FROM {2}").format(target, columns, incoming))
    return count
