"""Creates and repairs the tables in a PostgreSQL schema. Existing ones are kept, so that views and grants survive."""

from collections.abc import Iterable
from typing import Any

import psycopg
from psycopg import sql

from comity._api.tables.schema import SOURCE_COLUMNS, TABLES, Kind, Table

Connection = psycopg.Connection[tuple[Any, ...]]

PROGRESS = "comity_progress"
# Times are UTC. With a zone, the result of a query would depend on the session.
TYPES = {Kind.TEXT: "text", Kind.INTEGER: "bigint", Kind.TIME: "timestamp(3)"}
# The tables that have values from envelopes and goods lists.
ERASABLE = ("versions", "goods", "imports")

_BLANKS = {Kind.TEXT: "", Kind.INTEGER: 0, Kind.TIME: "1970-01-01"}
_COLUMNS = """
SELECT relname, attname, attstattarget IS DISTINCT FROM 0, pg_has_role(relowner, 'USAGE')
FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace JOIN pg_attribute ON attrelid = pg_class.oid
WHERE nspname = %s AND relname = ANY(%s) AND attnum > 0 AND NOT attisdropped
"""


def names(columns: Iterable[str]) -> sql.Composed:
    return sql.SQL(", ").join(map(sql.Identifier, columns))


def _erasable_columns(table: Table) -> list[str]:
    kept = (*table.key, *SOURCE_COLUMNS)
    return [name for name in table.names if name not in kept] if table.name in ERASABLE else []


class Schema:
    """What a schema has of our tables, as the catalogue says now."""

    def __init__(self, connection: Connection, name: str) -> None:
        self._connection = connection
        self._name = name
        # For each table and column: whether PostgreSQL keeps statistics of it.
        self._columns: dict[str, dict[str, bool]] = {}
        self.not_owned: set[str] = set()
        for table, column, has_statistics, is_owned in connection.execute(_COLUMNS, (name, [*TABLES, PROGRESS])):
            self._columns.setdefault(table, {})[column] = has_statistics
            self.not_owned |= set() if is_owned else {table}
        self.is_ours = PROGRESS in self._columns

    def missing(self) -> list[str]:
        """Return the tables and columns that it lacks."""
        found = [name for name in TABLES if name not in self._columns]
        for table in TABLES.values():
            present = self._columns.get(table.name, table.names)
            found += (f"{table.name}.{name}" for name in table.names if name not in present)
        return found

    def complete(self) -> None:
        """Create what is missing. In a schema that is not ours yet, a table with one of our names is an error."""
        run = self._connection.execute
        if not self.is_ours:
            # Looked up first: even IF NOT EXISTS needs the right to create schemas.
            if not run("SELECT 1 FROM pg_namespace WHERE nspname = %s", (self._name,)).fetchone():
                run(sql.SQL("CREATE SCHEMA {}").format(sql.Identifier(self._name)))
            create = sql.SQL("CREATE TABLE {} (name text PRIMARY KEY, source text, reached bigint)")
            run(create.format(sql.Identifier(self._name, PROGRESS)))
        for table in TABLES.values():
            target = sql.Identifier(self._name, table.name)
            present = self._columns.get(table.name) if self.is_ours else None
            columns = [
                sql.SQL("{} {}").format(sql.Identifier(column.name), sql.SQL(TYPES[column.kind]))
                for column in table.columns
                if column.name not in (present or ())
            ]
            if present is None:
                create = sql.SQL("CREATE TABLE {} ({}, PRIMARY KEY ({}))")
                run(create.format(target, sql.SQL(", ").join(columns), names(table.key)))
            for column in () if present is None else columns:
                run(sql.SQL("ALTER TABLE {} ADD COLUMN {}").format(target, column))

    def empty(self) -> None:
        """Delete all rows, after `complete`. Unlike after TRUNCATE, a reader's older snapshot still has them."""
        for table in TABLES.values():
            self._stop_statistics(table)
            self._connection.execute(sql.SQL("DELETE FROM {}").format(sql.Identifier(self._name, table.name)))

    def _stop_statistics(self, table: Table) -> None:
        """Statistics quote values, which anybody who reads the table would find in `pg_stats` after an erasure."""
        run, target = self._connection.execute, sql.Identifier(self._name, table.name)
        present = self._columns.get(table.name, {})
        columns = [name for name in _erasable_columns(table) if present.get(name, True)]
        if any(name in present for name in columns):
            # Release 0.3.0 kept them. Only an analysis replaces them, and it skips a table that is empty.
            kinds = dict(table.columns)
            blank = sql.SQL(", ").join(sql.Literal(_BLANKS[kinds[name]]) for name in table.key)
            run(sql.SQL("TRUNCATE {}").format(target))
            run(sql.SQL("INSERT INTO {} ({}) VALUES ({})").format(target, names(table.key), blank))
            run(sql.SQL("ANALYZE {}").format(target))
        for name in columns:
            run(sql.SQL("ALTER TABLE {} ALTER COLUMN {} SET STATISTICS 0").format(target, sql.Identifier(name)))
