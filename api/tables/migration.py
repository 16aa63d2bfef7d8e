"""Brings the rows of layout 1 up to layout 3 in place, from the ledger's state that the file holds.

A rebuild would lose what came from files that are no longer at hand.
"""

from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

from comity._api.tables import movement_rows
from comity._api.tables import rows as _rows
from comity._api.tables.schema import SOURCE_COLUMNS, TABLES, Row
from comity._api.tables.set_aside import CURRENT, IMPORT_PREFIX, TRADE, Database, RowGuard
from comity._contracts.catalogue import read_record
from comity._contracts.declaration.additions import ImportDeclaration
from comity._contracts.declaration.record import Declaration, declaration_key
from comity._contracts.escort.record import movement_key
from comity._contracts.registry.record import decode_participant, participant_key

_UNUSED_SOURCE = _rows.Source(0, None, 0)


def migrate_rows(database: Database) -> None:
    """Call it in a transaction, once the new tables and columns exist. Each row keeps the entry that proves it."""
    for record, source in _records(database, "movements", "escort"):
        rows = partial(movement_rows.of_movement, record, _UNUSED_SOURCE)
        _write(database, movement_key(record.plan.mrn), CURRENT, source, rows)
    for record, source in _records(database, "declarations", "declaration"):
        _write(database, declaration_key(record.ucr), TRADE, source, partial(_trade_rows, record))
        _migrate_imports(database, record, source)
    for (participant,) in database.sql.execute("SELECT participant FROM participants").fetchall():
        expiry = _rows.keys_expire_at(decode_participant(database.state(participant_key(participant)) or b""))
        database.sql.execute("UPDATE participants SET keys_expire_at = ? WHERE participant = ?", (expiry, participant))


def _records(database: Database, table: str, contract: str) -> Iterator[tuple[Any, Row]]:
    query = f"SELECT {TABLES[table].key[0]}, {', '.join(SOURCE_COLUMNS)} FROM {table}"
    for subject, *source in database.sql.execute(query).fetchall():
        record = read_record(contract, database.state(f"{contract}/{subject}") or b"")[1]
        yield record, dict(zip(SOURCE_COLUMNS, source, strict=True))


def _migrate_imports(database: Database, record: Declaration, source: Row) -> None:
    query = f"SELECT number, {', '.join(SOURCE_COLUMNS)} FROM imports WHERE ucr = ?"
    found = database.sql.execute(query, (record.ucr,))
    sources = {number: dict(zip(SOURCE_COLUMNS, rest, strict=True)) for number, *rest in found}
    database.sql.execute("DELETE FROM imports WHERE ucr = ?", (record.ucr,))
    for each in record.imports:
        part = IMPORT_PREFIX + each.number
        rows = partial(_import_rows, record, each)
        _write(database, declaration_key(record.ucr), part, sources.get(each.number, source), rows)


def _trade_rows(record: Declaration) -> _rows.Rows:
    return (("trade", row) for row in _rows.of_trade(record, _UNUSED_SOURCE))


def _import_rows(record: Declaration, declared: ImportDeclaration) -> _rows.Rows:
    yield "imports", _rows.of_import(record, declared, _UNUSED_SOURCE)


def _write(database: Database, key: str, part: str, source: Row, rows: Callable[[], _rows.Rows]) -> None:
    for table, row in RowGuard(database).derive(key, part, source, rows) or ():
        database.write(TABLES[table], [row | source])
