"""Keeps an error in the rows of one record from stopping the tables.

### Records that are set aside

If a record's rows cannot be derived, or have a value that a database or a file cannot hold, those rows are left out,
and the table `set_aside` names the record. No value is shortened or rounded to make it fit. A declaration's trade is
also left out if it exceeds ten million tonnes under one heading.

**Look at `set_aside` before you publish a total.** Every export has that table whole, and warns if it has rows.

| `part` | what is missing | it is tried again |
| --- | --- | --- |
| `current` | the record's rows in the tables that show it as it stands now | when the record changes |
| `trade` | a declaration's rows in `trade` | when the declaration changes |
| `import NUMBER` | that row of `imports` | when the declaration changes |
| `version N` | that row of `versions`, and its `goods` | when the declaration changes and still has that version |
| `files of version N`, `files of import NUMBER` | the values from its goods list and envelope | when the keys change |
| `verdict` | a movement's `in_order`, and the `second_source` of its findings | when their sources change |
| `entry N` | its rows in `decisions`, `controls`, `readings`, `findings` and `rulings` | only after an upgrade |

After an upgrade of Comity, the log is executed again and every part is tried again. A failure of the disk or of a
database instead stops the update.
"""

import datetime
import logging
import sqlite3
from collections.abc import Callable, Iterable
from typing import NamedTuple, Protocol

from comity._api.tables.schema import SET_ASIDE, TABLES, Kind, Row, Table
from comity._contracts.kernel.containment import ContainedError, is_machine_error
from comity._contracts.kernel.working_set import UnreadableRecord
from comity._contracts.queries.figures.shares import ShareOutOfRange
from comity._ledger.machine_errors import causes

CURRENT, TRADE, VERDICT = "current", "trade", "verdict"
ENTRY_PREFIX, VERSION_PREFIX, IMPORT_PREFIX, FILES_PREFIX = "entry ", "version ", "import ", "files of "

TableRows = list[tuple[str, Row]]

_INTEGERS = range(-(2**63), 2**63)
# Excel's limit for a cell. Its library would cut a longer text without a word.
_MAX_TEXT_CHARS = 32_767
# PostgreSQL refuses an index entry of more than 2,704 bytes. A key has at most three columns, and a character 4 bytes.
_MAX_KEY_CHARS = 200

_log = logging.getLogger("comity.api.tables.set_aside")


class Database(Protocol):
    """What this module and the migration need of a `TablesDatabase`, which imports them."""

    sql: sqlite3.Connection

    def state(self, key: str) -> bytes | None: ...
    def write(self, table: Table, rows: Iterable[Row]) -> None: ...
    def delete(self, table: Table, **key: int | str) -> None: ...


class UnstorableValue(ValueError):
    """A cell cannot be stored, or would not be read back the same. The message never quotes the value."""


class MissingPart(NamedTuple):
    """A row of `set_aside`. `record` is a key of the ledger's state."""

    record: str
    part: str
    reason: str


def missing_parts(database: Database) -> list[MissingPart]:
    query = f"SELECT record, part, reason FROM {SET_ASIDE} ORDER BY record, part"
    return [MissingPart(*row) for row in database.sql.execute(query)]


def contain(error: Exception) -> ContainedError:
    """Describe an error that concerns one record. Raise one that concerns the machine or the stored state."""
    if is_machine_error(error) or any(isinstance(each, sqlite3.Error | UnreadableRecord) for each in causes(error)):
        raise error
    return ContainedError.of(error)


class RowGuard:
    """Derives rows, and keeps `set_aside` in step with the results. Use it within one transaction."""

    def __init__(self, database: Database) -> None:
        self._database = database
        self._has_rows = database.sql.execute(f"SELECT 1 FROM {SET_ASIDE} LIMIT 1").fetchone() is not None

    def derive(
        self, record: str, part: str, source: Row, rows: Callable[[], Iterable[tuple[str, Row]]]
    ) -> TableRows | None:
        """Return the rows of a part of a record, each with its table, or None if the part is now set aside.

        `rows` must write nothing. `source` has the columns that name the entry.
        """
        try:
            derived = list(rows())
            for table, row in derived:
                _check_row(TABLES[table], row)
        except Exception as error:
            contained = contain(error)
            is_safe_to_quote = isinstance(error, UnstorableValue | ShareOutOfRange)
            reason = str(error) if is_safe_to_quote else f"the program raised {contained.name}"
            self._set_aside(MissingPart(record, part, reason), source, contained)
            return None
        self.forget(record, part)
        return derived

    def parts(self, record: str, prefix: str) -> list[str]:
        """Return the rest of the name of each part of a record that is set aside and begins with a prefix."""
        query = f"SELECT part FROM {SET_ASIDE} WHERE record = ?"
        found = self._database.sql.execute(query, (record,)) if self._has_rows else ()
        return [part.removeprefix(prefix) for (part,) in found if part.startswith(prefix)]

    def forget(self, record: str, part: str) -> None:
        if self._has_rows:
            self._database.delete(TABLES[SET_ASIDE], record=record, part=part)

    def _set_aside(self, missing: MissingPart, source: Row, error: ContainedError) -> None:
        if "" not in self.parts(missing.record, missing.part):
            _log.warning("tables: %s (%s) is set aside: %s\n%s", *missing, error.traceback)
        self._database.write(TABLES[SET_ASIDE], [source | missing._asdict()])
        self._has_rows = True


def _check_row(table: Table, row: Row) -> None:
    """Raise UnstorableValue unless every database and format holds the row as it is."""
    for name, kind in table.columns:
        value = row.get(name)
        if value is not None and (expected := _unmet_expectation(kind, value)):
            raise UnstorableValue(f"{table.name}.{name}: expected {expected}")
    for name in table.key:
        value = row.get(name)
        # Rows that only amend others have no key at all.
        if name in row and (value is None or len(str(value)) > _MAX_KEY_CHARS):
            raise UnstorableValue(f"{table.name}.{name}: expected a key of 1 to {_MAX_KEY_CHARS} characters")


def _unmet_expectation(kind: Kind, value: object) -> str:
    if kind is Kind.INTEGER:
        return "" if type(value) is int and value in _INTEGERS else "a signed integer of 64 bits"
    if not isinstance(value, str) or len(value) > _MAX_TEXT_CHARS or "\x00" in value:
        return f"a text of at most {_MAX_TEXT_CHARS} characters, without NUL"
    if kind is Kind.TIME:
        return "" if _is_time(value) else "a time"
    return "" if value.isascii() or _is_unicode(value) else "a text without surrogates"


def _is_time(text: str) -> bool:
    try:
        return datetime.datetime.fromisoformat(text).tzinfo is None
    except ValueError:
        return False


def _is_unicode(text: str) -> bool:
    try:
        text.encode()
    except UnicodeEncodeError:
        return False
    return True
