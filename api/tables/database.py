"""The SQLite file that holds the tables, the ledger's state and the position in the log, in step with each other.

Every write of a row gives it a new, higher `_change`, by which a copy finds what it lacks, and `_deletions` says what
a copy must remove. Deleted and replaced values are overwritten on the disk.
"""

import json
import secrets
import sqlite3
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from errno import EIO
from pathlib import Path
from typing import Any

from comity._api.tables.migration import migrate_rows
from comity._api.tables.schema import LAYOUT, PREVIOUS_LAYOUTS, TABLES, Kind, Row, Table
from comity._api.tables.set_aside import missing_parts
from comity._contracts.release_history import current_release
from comity._ledger.archive.verified_blocks import LogPosition
from comity._ledger.atomic_files import PRIVATE_FILE_MODE
from comity._ledger.errors import Misuse

_APPLICATION_ID = 0x436D7954
_BUSY_TIMEOUT_S = 30.0
_SQL_TYPES = {Kind.TEXT: "TEXT", Kind.INTEGER: "INTEGER", Kind.TIME: "TEXT"}
DELETIONS = "_deletions"
_CREATE_DELETIONS = (
    f"CREATE TABLE IF NOT EXISTS {DELETIONS} (_change INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT, key TEXT)"
)
_INTERNAL = (
    _CREATE_DELETIONS,
    "CREATE TABLE _settings (name TEXT PRIMARY KEY, value)",
    "CREATE TABLE _state (key TEXT PRIMARY KEY, value BLOB NOT NULL)",
    # The signed contents that name files. `pending` is set while a file is still to be tried.
    """CREATE TABLE _contents (
        ucr TEXT, version INTEGER, content BLOB, facts BLOB, envelope BLOB, goods_list BLOB,
        has_envelope INTEGER DEFAULT 0, has_list INTEGER DEFAULT 0, unreadable INTEGER DEFAULT 0,
        pending INTEGER DEFAULT 1, tried_s INTEGER DEFAULT 0,
        PRIMARY KEY (ucr, version)
    )""",
    "CREATE INDEX _contents_envelope ON _contents (envelope)",
    "CREATE INDEX _contents_list ON _contents (goods_list)",
    "CREATE INDEX _contents_pending ON _contents (tried_s) WHERE pending OR unreadable",
)


def quoted(names: Iterable[str]) -> str:
    return ", ".join(f'"{name}"' for name in names)


class TablesDatabase:
    """Opens or creates the file. Use it from one thread. Raises Misuse for another file, and OSError for the disk.

    With `read_only`, an existing file stays as it is, in whichever layout.
    """

    def __init__(self, path: Path, *, read_only: bool = False) -> None:
        self.path = path
        # A second file of tables, which exists only while this one is being upgraded.
        self.upgrade_path = path.with_name(f"{path.name}.upgrade")
        if not read_only:
            path.touch(PRIVATE_FILE_MODE)
        with self._as_os_errors():
            self.sql = sqlite3.connect(path, isolation_level=None, timeout=_BUSY_TIMEOUT_S)
        try:
            self._prepare(read_only)
        except BaseException:
            self.sql.close()
            raise

    def _prepare(self, read_only: bool) -> None:
        try:
            is_new = self.sql.execute("SELECT count(*) FROM sqlite_schema").fetchone() == (0,)
            is_ours = self.sql.execute("PRAGMA application_id").fetchone() == (_APPLICATION_ID,)
        except sqlite3.OperationalError as error:
            raise OSError(EIO, str(error), str(self.path)) from error
        except sqlite3.DatabaseError:
            is_new = is_ours = False
        if not is_new and not is_ours:
            raise Misuse(f"{self.path}: is not a file of Comity's tables: name another")
        if read_only and not is_new:
            return
        with self._as_os_errors():
            # With a write-ahead log, an analyst's long query does not hold up the next update.
            for pragma in ("journal_mode = WAL", "synchronous = NORMAL", "secure_delete = ON", "cache_size = -32768"):
                self.sql.execute(f"PRAGMA {pragma}")
            if not is_new:
                self.sql.execute(_CREATE_DELETIONS)
        if is_new or self.setting("layout") != LAYOUT:
            with self.transaction():
                if is_new or self.setting("layout") not in (1, *PREVIOUS_LAYOUTS, LAYOUT):
                    self._create()
                elif self.setting("layout") != LAYOUT:
                    self._migrate()

    def _migrate(self) -> None:
        """Add the missing tables and columns. The last step to the present layout needs the log: see `builder`."""
        unfilled = self.unfilled_columns
        for table in TABLES.values():
            self._create_table(table)
            present = {row[1] for row in self.sql.execute(f'PRAGMA table_info("{table.name}")')}
            for name, kind in table.columns:
                if name not in present:
                    self.sql.execute(f'ALTER TABLE "{table.name}" ADD COLUMN "{name}" {_SQL_TYPES[kind]}')
                    unfilled.setdefault(table.name, []).append(name)
        # A release may judge the same records differently.
        unfilled["movements"] = list(dict.fromkeys((*unfilled.get("movements", ()), "in_order")))
        self.set(unfilled_columns=json.dumps(unfilled))
        if self.setting("layout") == 1:
            migrate_rows(self)
            # A copy is filled again, with the new columns.
            self.set(layout=PREVIOUS_LAYOUTS[0], instance=secrets.token_hex(16))

    @property
    def has_previous_layout(self) -> bool:
        return self.setting("layout") in PREVIOUS_LAYOUTS

    @property
    def needs_replay(self) -> bool:
        """Whether the log must be executed again: for a new layout, or for what another release has set aside."""
        if self.has_previous_layout:
            return True
        with self._as_os_errors():
            return self.setting("release") != current_release() and bool(missing_parts(self))

    @property
    def unfilled_columns(self) -> dict[str, list[str]]:
        """The columns that an upgrade has added and not yet filled in the old rows, by table."""
        return dict(json.loads(self.setting("unfilled_columns", "{}")))

    def fill_columns(self, rebuilt: TablesDatabase) -> None:
        """Copy the unfilled columns from tables of the same entries. Call it in a transaction."""
        for name, columns in self.unfilled_columns.items():
            key, kept = TABLES[name].key, [each for each in TABLES[name].names if each not in columns]
            condition = " AND ".join(f'"{each}" IS ?' for each in key)
            # Unlike an update, this gives the row a new `_change`, so that it reaches a copy.
            self.sql.executemany(
                f'REPLACE INTO "{name}" ({quoted((*columns, *kept))}) '
                f'SELECT {"?, " * len(columns)}{quoted(kept)} FROM "{name}" WHERE {condition}',
                rebuilt.sql.execute(f'SELECT {quoted((*columns, *key))} FROM "{name}"'),
            )
        self.set(unfilled_columns="{}")

    def _create(self) -> None:
        """Create empty tables. Those of another layout are dropped: everything can be rebuilt from the log."""
        for name in (*TABLES, "_settings", "_state", "_contents", DELETIONS):
            self.sql.execute(f'DROP TABLE IF EXISTS "{name}"')
        for statement in _INTERNAL:
            self.sql.execute(statement)
        for table in TABLES.values():
            self._create_table(table)
        self.sql.execute(f"PRAGMA application_id = {_APPLICATION_ID}")
        # Tells a copy that its `_change` numbers are those of another file.
        self.set(layout=LAYOUT, instance=secrets.token_hex(16))

    def _create_table(self, table: Table) -> None:
        columns = ", ".join(f'"{column.name}" {_SQL_TYPES[column.kind]}' for column in table.columns)
        keys = f"_change INTEGER PRIMARY KEY AUTOINCREMENT, UNIQUE ({quoted(table.key)})"
        self.sql.execute(f'CREATE TABLE IF NOT EXISTS "{table.name}" ({columns}, {keys})')
        if table.name == "loads":
            self.sql.execute("CREATE INDEX IF NOT EXISTS _loads_ucr ON loads (ucr)")

    def invalidate(self) -> None:
        """Ask the process that updates the tables to build them again."""
        with self.transaction():
            self.set(is_invalid=1)

    def clear_if_invalid(self) -> None:
        if self.setting("is_invalid"):
            self.clear()

    def clear(self) -> None:
        """Drop the tables and the state, so that the next update builds them from the first entry."""
        with self.transaction():
            self._create()
            self.set(needs_scrub=1)
        self.upgrade_path.unlink(missing_ok=True)

    def close(self) -> None:
        self.sql.close()

    @contextmanager
    def _as_os_errors(self) -> Iterator[None]:
        try:
            yield
        except sqlite3.Error as error:
            raise OSError(EIO, str(error), str(self.path)) from error

    @contextmanager
    def transaction(self, *, write: bool = True) -> Iterator[None]:
        with self._as_os_errors(), self.sql:
            self.sql.execute("BEGIN IMMEDIATE" if write else "BEGIN")
            yield

    def scrub(self) -> bool:
        """Remove replaced values from the write-ahead log. Return False if a reader prevented that."""
        with self._as_os_errors():
            return not self.sql.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone()[0]

    def setting(self, name: str, default: Any = None) -> Any:
        with self._as_os_errors():
            row = self.sql.execute("SELECT value FROM _settings WHERE name = ?", (name,)).fetchone()
        return default if row is None else row[0]

    def set(self, **values: int | str | bytes) -> None:
        self.sql.executemany("INSERT OR REPLACE INTO _settings VALUES (?, ?)", values.items())

    @property
    def position(self) -> LogPosition:
        return LogPosition(self.setting("size", 0), self.setting("frontier", b""))

    def state(self, key: str) -> bytes | None:
        row = self.sql.execute("SELECT value FROM _state WHERE key = ?", (key,)).fetchone()
        return None if row is None else bytes(row[0])

    def write_state(self, changes: Mapping[str, bytes | None]) -> None:
        self.sql.executemany(
            "INSERT INTO _state VALUES (?, ?) ON CONFLICT DO UPDATE SET value = excluded.value",
            ((key, value) for key, value in changes.items() if value is not None),
        )
        deleted = ((key,) for key, value in changes.items() if value is None)
        self.sql.executemany("DELETE FROM _state WHERE key = ?", deleted)

    def write(self, table: Table, rows: Iterable[Row]) -> None:
        """Add rows, or replace those with the same key. A column that a row lacks is empty."""
        names = table.names
        statement = f'INSERT OR REPLACE INTO "{table.name}" ({quoted(names)}) VALUES ({", ".join("?" * len(names))})'
        self.sql.executemany(statement, (tuple(map(row.get, names)) for row in rows))

    def amend(self, table: Table, column: str, value: int | str | None, **key: int | str) -> None:
        """Set one column of the rows with this key. A row that changes is written anew, so that it reaches a copy."""
        condition = " AND ".join(f'"{name}" = ?' for name in key)
        query = f'SELECT {quoted(table.names)} FROM "{table.name}" WHERE {condition} AND "{column}" IS NOT ?'
        found = self.sql.execute(query, (*key.values(), value)).fetchall()
        self.write(table, (dict(zip(table.names, row, strict=True)) | {column: value} for row in found))

    def delete(self, table: Table, **key: int | str) -> None:
        """Delete the rows that have these values in some columns of their key, here and later in a copy."""
        if not key or not key.keys() <= set(table.key):
            raise ValueError(f"expected columns of the key of {table.name}, got {sorted(key)}")
        condition = " AND ".join(f'"{name}" = :{name}' for name in key)
        if self.sql.execute(f'DELETE FROM "{table.name}" WHERE {condition}', key).rowcount:
            self.sql.execute(f"INSERT INTO {DELETIONS} (name, key) VALUES (?, ?)", (table.name, json.dumps(key)))

    def deletions(self, after: int) -> Iterator[tuple[str, Row]]:
        """Yield the table and the key of each deletion after a change. Rows that match now were written later."""
        for name, key in self.sql.execute(f"SELECT name, key FROM {DELETIONS} WHERE _change > ?", (after,)):
            yield name, json.loads(key)

    def rows(self, table: Table, first: str = "", before: str = "~") -> Iterator[tuple[Any, ...]]:
        """Yield the rows whose time is in a range, in the order of their keys. A table without a time is whole.

        A declaration of the period comes with all its versions, goods and imports, so that joins find them.
        """
        period = f'WHERE "{table.time}" >= :first AND "{table.time}" < :before' if table.time else ""
        if table.name in ("versions", "goods", "imports"):
            period += " OR ucr IN (SELECT ucr FROM declarations WHERE lodged_at >= :first AND lodged_at < :before)"
        query = f'SELECT {quoted(table.names)} FROM "{table.name}" {period} ORDER BY {quoted(table.key)}'
        return self.sql.execute(query, {"first": first, "before": before})

    def changes(self, table: Table, after: int) -> Iterator[tuple[Any, ...]]:
        """Yield the rows that were written after a change."""
        return self.sql.execute(f'SELECT {quoted(table.names)} FROM "{table.name}" WHERE _change > ?', (after,))

    def last_change(self, name: str) -> int:
        row = self.sql.execute("SELECT seq FROM sqlite_sequence WHERE name = ?", (name,)).fetchone()
        return 0 if row is None else int(row[0])
