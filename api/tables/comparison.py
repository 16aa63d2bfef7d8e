"""Compares the rows of a table with those of an SQLite file, in bounded memory. Only keys are ever quoted."""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Any

from comity._api.tables.database import TablesDatabase, quoted
from comity._api.tables.schema import SET_ASIDE, TABLES, Table
from comity._api.tables.set_aside import FILES_PREFIX, IMPORT_PREFIX

# The rows of a version that names a file depend on whether the file is at hand, which the log does not say.
_WITHOUT_FILES = "(ucr, version) NOT IN (SELECT ucr, version FROM _contents)"
_UNSEALED_IMPORTS = f"(ucr, '{IMPORT_PREFIX}' || number) NOT IN (SELECT ucr, version FROM _contents)"
_CONDITIONS = {
    "versions": _WITHOUT_FILES,
    "goods": _WITHOUT_FILES,
    "imports": _UNSEALED_IMPORTS,
    SET_ASIDE: f"part NOT GLOB '{FILES_PREFIX}*'",
}


def compare_rows(
    expected: TablesDatabase,
    table: Table,
    rows: Iterable[tuple[Any, ...]],
    until_change: int,
    *,
    may_have_more: bool = False,
    condition: str = "true",
) -> list[str]:
    """Describe how `rows` differ from the expected rows that meet a condition and were written up to a change."""
    key_at = [table.names.index(name) for name in table.key]
    matches_key = " AND ".join(f'"{name}" = ?' for name in table.key)
    lookup = f'SELECT _change, {quoted(table.names)} FROM "{table.name}" WHERE {matches_key}'
    counts: Counter[str] = Counter()
    examples: dict[str, str] = {}
    query = f'SELECT count(*) FROM "{table.name}" WHERE _change <= ? AND {condition}'
    (missing,) = expected.sql.execute(query, (until_change,)).fetchone()
    for row in rows:
        key = [row[at] for at in key_at]
        found = expected.sql.execute(lookup, key).fetchone()
        if found is None:
            fault = "" if may_have_more else "that should not be there"
        elif found[0] <= until_change:
            missing -= 1
            fault = "" if found[1:] == row else "with other values"
        else:
            continue
        if fault:
            counts[fault] += 1
            examples.setdefault(fault, " ".join(map(str, key)))
    differences = [
        f"{table.name} has {count} rows {fault}, such as {examples[fault]}" for fault, count in counts.items()
    ]
    return differences + ([f"{table.name} lacks {missing} rows"] if missing > 0 else [])


def compare_files(expected: TablesDatabase, actual: TablesDatabase) -> Iterator[str]:
    """Describe how a file differs from one that was built from the log alone, up to the same entry."""
    for table in TABLES.values():
        condition = _CONDITIONS.get(table.name, "true")
        rows = actual.sql.execute(f'SELECT {quoted(table.names)} FROM "{table.name}" WHERE {condition}')
        yield from compare_rows(expected, table, rows, expected.last_change(table.name), condition=condition)
    for name in ("versions", "imports"):
        query = f"SELECT count(*) FROM {name} WHERE NOT ({_CONDITIONS[name]})"
        if missing := expected.sql.execute(query).fetchone()[0] - actual.sql.execute(query).fetchone()[0]:
            yield f"{name} lacks {missing} rows of contents with files"
