"""Takes what an upgrade needs from a second file of tables, in which this release has executed the same entries."""

import json
from collections.abc import Collection, Iterator
from typing import Any

from comity._api.tables import contents
from comity._api.tables.database import TablesDatabase, quoted
from comity._api.tables.schema import ADDED_TABLES, SET_ASIDE, TABLES, Row, Table
from comity._api.tables.set_aside import FILES_PREFIX, missing_parts

# The columns by which a row belongs to a record.
_SUBJECT_COLUMNS = ("ucr", "mrn", "subject", "document", "participant")
# These also have values from files, which the second file lacks.
_WITH_FILES = ("versions", "goods", "imports")


def take_from_replay(database: TablesDatabase, replayed: TablesDatabase) -> None:
    """Copy the added tables and columns, and the rows that were set aside. Call it in a transaction."""
    if database.has_previous_layout:
        # A release may count the same records differently, or set aside what an earlier one has counted.
        for table in map(TABLES.__getitem__, (*ADDED_TABLES, "trade")):
            _replace_rows(database, replayed, table)
        for ucr, number in _keys_only_in(database, replayed, TABLES["imports"]):
            contents.delete_import(database, ucr, number)
    if database.unfilled_columns.keys() & {"versions", "goods"}:
        contents.read_files_again(database)
    contents.copy_imports(database, replayed)
    database.fill_columns(replayed)
    _restore_set_aside(database, replayed)


def _keys_only_in(database: TablesDatabase, other: TablesDatabase, table: Table) -> list[tuple[Any, ...]]:
    query = f'SELECT {quoted(table.key)} FROM "{table.name}"'
    other_keys = set(other.sql.execute(query))
    return [key for key in database.sql.execute(query) if key not in other_keys]


def _replace_rows(database: TablesDatabase, replayed: TablesDatabase, table: Table) -> None:
    for key in _keys_only_in(database, replayed, table):
        database.delete(table, **dict(zip(table.key, key, strict=True)))
    database.write(table, (dict(zip(table.names, row, strict=True)) for row in replayed.rows(table)))


def _restore_set_aside(database: TablesDatabase, replayed: TablesDatabase) -> None:
    missing = missing_parts(database)
    subjects = {each.record.partition("/")[2] for each in missing}
    for table in TABLES.values():
        if subjects and table.name not in (*_WITH_FILES, SET_ASIDE):
            database.write(table, _rows_about(replayed, table, subjects))
    for each in missing:
        ucr = each.record.partition("/")[2]
        if each.part.startswith(FILES_PREFIX):
            contents.read_files_again(database, ucr)
        else:
            contents.copy_missing_versions(database, replayed, ucr)
            database.delete(TABLES[SET_ASIDE], record=each.record, part=each.part)
    table = TABLES[SET_ASIDE]
    database.write(table, (dict(zip(table.names, row, strict=True)) for row in replayed.rows(table)))


def _rows_about(database: TablesDatabase, table: Table, subjects: Collection[str]) -> Iterator[Row]:
    columns = [name for name in _SUBJECT_COLUMNS if name in table.names]
    condition = " OR ".join(f'"{name}" IN (SELECT value FROM json_each(:subjects))' for name in columns)
    query = f'SELECT {quoted(table.names)} FROM "{table.name}" WHERE {condition}'
    for row in database.sql.execute(query, {"subjects": json.dumps(sorted(subjects))}):
        yield dict(zip(table.names, row, strict=True))
