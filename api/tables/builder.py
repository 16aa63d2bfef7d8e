"""Brings the tables up to date by executing the blocks that they lack.

Each batch of blocks is proven to be part of the checkpoint before it is executed, and is stored in one transaction with
the new position.
"""

from collections import defaultdict
from collections.abc import Callable
from contextlib import closing
from functools import partial
from typing import Any

from comity._api.tables import contents, movement_rows, verdicts
from comity._api.tables import rows as _rows
from comity._api.tables.database import TablesDatabase
from comity._api.tables.replay import take_from_replay
from comity._api.tables.schema import LAYOUT, TABLES, Row
from comity._api.tables.set_aside import CURRENT, ENTRY_PREFIX, IMPORT_PREFIX, TRADE, RowGuard, TableRows
from comity._contracts.audit.follower import ChangedRecord, Effect, PendingState, follow_blocks
from comity._contracts.declaration.record import Declaration, declaration_key
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.machine import AGENCY, OFFICER, REGISTRAR, SYSTEM
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.queries.figures.trade import OnwardLoads
from comity._contracts.registry.record import Participant, decode_participant, participant_key
from comity._contracts.release_history import current_release
from comity._ledger.archive.export import TileSource
from comity._ledger.archive.verified_blocks import verified_blocks
from comity._ledger.errors import Misuse, Untrue
from comity._ledger.statement import Statement
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import Genesis

_BUNDLES_A_BATCH = 64
_DECIDING_ROLES = frozenset((OFFICER, SYSTEM, REGISTRAR, AGENCY))
_CONVERTERS: dict[type, Callable[[Any, _rows.Source], _rows.Rows]] = {
    Declaration: _rows.of_declaration,
    Movement: movement_rows.of_movement,
    OfficialDocument: _rows.of_document,
    Participant: _rows.of_participant,
}
# The tables that each converter fills. The first column of their keys is the record's subject.
_CURRENT_TABLES: dict[type, tuple[str, ...]] = {
    Declaration: ("declarations",),
    Movement: ("movements", "balances", "weighings", "causes", "loads"),
    OfficialDocument: ("documents",),
    Participant: ("participants",),
}


def update_tables(
    database: TablesDatabase,
    source: TileSource,
    checkpoint: Checkpoint,
    progress: Callable[[int, int], None] | None = None,
    *,
    until: int | None = None,
) -> int:
    """Execute the blocks up to a verified checkpoint or to entry `until`, and return how many entries were read.

    Raises Untrue if the log is not the one that the tables were built from, or not that of the checkpoint.
    """
    start = position = database.position
    if database.needs_replay:
        most = checkpoint.size if until is None else until - start.size
        read = _continue_upgrade(database, source, checkpoint, progress, most)
        if database.needs_replay:
            return read
    for blocks, reached in verified_blocks(source, checkpoint, start, until=until, bundles=_BUNDLES_A_BATCH):
        with database.transaction():
            if database.position != position:
                raise Misuse(f"{database.path}: another process is updating these tables")
            batch = _Batch(database)
            for effect in follow_blocks(batch, blocks):
                batch.add(effect)
            batch.store()
            database.set(size=reached.size, frontier=reached.frontier, release=current_release())
        position = reached
        if progress is not None:
            progress(position.size, checkpoint.size)
    return position.size - start.size


def _continue_upgrade(
    database: TablesDatabase,
    source: TileSource,
    checkpoint: Checkpoint,
    progress: Callable[[int, int], None] | None,
    most_entries: int,
) -> int:
    """Go on with the upgrade of a file that another release wrote, and return how many entries were read.

    The log is executed again in a second file, from which whatever is missing is then copied. So the old rows stay
    complete meanwhile and keep what came from files, and an interrupted upgrade resumes.
    """
    position, path = database.position, database.upgrade_path
    if checkpoint.size < position.size:
        return 0
    try:
        with closing(TablesDatabase(path)) as again:
            if again.position.size > position.size:  # the first file was restored from a backup meanwhile
                again.clear()
            until = min(position.size, again.position.size + most_entries)
            read = update_tables(again, source, checkpoint, progress, until=until)
            if until < position.size or again.needs_replay:
                return read
            if again.position != position:
                raise Untrue("log_differs", f"the first {position.size} entries are not those of the tables")
            with database.transaction():
                if database.position != position:
                    raise Misuse(f"{database.path}: another process is updating these tables")
                take_from_replay(database, again)
                database.set(layout=LAYOUT, release=current_release())
    except Untrue:
        path.unlink()  # it may hold another history, which would make every later attempt fail
        raise
    path.unlink(missing_ok=True)
    return read


class _Batch(PendingState):
    """The state and the rows of several blocks. A record that changes often is converted to rows only once."""

    def __init__(self, database: TablesDatabase) -> None:
        super().__init__(database.state)
        self._database = database
        self._guard = RowGuard(database)
        self._records: dict[tuple[str, str], tuple[object, _rows.Source]] = {}
        self._versions: dict[str, int] = {}
        self._rows: defaultdict[str, list[Row]] = defaultdict(list)

    def _add(self, rows: TableRows | None) -> None:
        for table, row in rows or ():
            self._rows[table].append(row)

    def add(self, effect: Effect) -> None:
        statement, signer = effect.statement, effect.signer
        source = _rows.Source(effect.entry, statement.id if statement else None, effect.block.time_ms)
        if isinstance(effect.block, Genesis):
            for authority in effect.block.authorities:
                registrar = decode_participant(self.get(participant_key(authority.registrar_id)) or b"")
                self._records["registry", registrar.id] = registrar, source
        if statement is not None:
            self._rows["statements"].append(_rows.of_statement(statement, source))
        for each in effect.changed:
            record = each.record
            self._records[each.contract.name, each.subject] = record, source
            rows = partial(_rows_of_entry, each, statement, signer, source)
            self._add(self._guard.derive(each.key, f"{ENTRY_PREFIX}{source.entry}", source.columns(), rows))
            if isinstance(record, Declaration) and statement is not None and statement.sub == record.ucr:
                self._write_imports(record, source)
                self._write_version(record, source)

    def _write_imports(self, record: Declaration, source: _rows.Source) -> None:
        """Write the import declarations that the source has changed. A corrected number replaces the wrong one."""
        if not record.imports:
            return
        key = declaration_key(record.ucr)
        query = "SELECT number FROM imports WHERE ucr = ?"
        written = {number for (number,) in self._database.sql.execute(query, (record.ucr,))}
        known = written.union(self._guard.parts(key, IMPORT_PREFIX))
        for number in sorted(known - {each.number for each in record.imports}):
            contents.delete_import(self._database, record.ucr, number)
            self._guard.forget(key, IMPORT_PREFIX + number)
        for declared in record.imports:
            is_changed = source.statement in (declared.since_statement, declared.figures_statement)
            if is_changed or declared.number not in written:
                contents.add_import(self._database, self._guard, record, declared, source)

    def _write_version(self, record: Declaration, source: _rows.Source) -> None:
        written = self._versions.get(record.ucr)
        if written is None:
            query = "SELECT coalesce(max(version), 0) FROM versions WHERE ucr = ?"
            (written,) = self._database.sql.execute(query, (record.ucr,)).fetchone()
        if record.version > written and contents.add_version(self._database, self._guard, record, source):
            written = record.version
        self._versions[record.ucr] = written

    def _write_trade(self, record: Declaration, source: _rows.Source) -> None:
        query = "SELECT count(*), coalesce(sum(onward_g), 0) FROM loads WHERE ucr = ? AND onward_g > 0"
        onward = OnwardLoads(*self._database.sql.execute(query, (record.ucr,)).fetchone())

        def lines() -> _rows.Rows:
            return (("trade", row) for row in _rows.of_trade(record, source, onward))

        rows = self._guard.derive(declaration_key(record.ucr), TRADE, source.columns(), lines) or []
        written = self._database.sql.execute("SELECT heading FROM trade WHERE ucr = ?", (record.ucr,))
        for heading in sorted({heading for (heading,) in written} - {row["heading"] for _, row in rows}):
            self._database.delete(TABLES["trade"], ucr=record.ucr, heading=heading)
        self._database.write(TABLES["trade"], (row for _, row in rows))

    def _write_current(self, key: str, record: object, source: _rows.Source) -> None:
        """Write the rows that show a record as it stands now. If that fails, its outdated rows must not stay."""
        rows = self._guard.derive(key, CURRENT, source.columns(), partial(_CONVERTERS[type(record)], record, source))
        if rows is None:
            for table in map(TABLES.__getitem__, _CURRENT_TABLES[type(record)]):
                self._database.delete(table, **{table.key[0]: key.partition("/")[2]})
        self._add(rows)

    def store(self) -> None:
        for (contract, subject), (record, source) in self._records.items():
            if type(record) in _CONVERTERS:
                self._write_current(f"{contract}/{subject}", record, source)
        for table, rows in self._rows.items():
            self._database.write(TABLES[table], rows)
        # A declaration's flow depends on its loads, which are written by now.
        for record, source in self._records.values():
            if isinstance(record, Declaration):
                self._write_trade(record, source)
        affected = verdicts.affected_movements(self._database, self.changes)
        self._database.write_state(self.changes)
        for mrn in affected:
            verdicts.update_verdict(self._database, mrn)


def _rows_of_entry(
    changed: ChangedRecord, statement: Statement | None, signer: Participant | None, source: _rows.Source
) -> _rows.Rows:
    """Yield what a statement or a deadline adds to the history of one record that it has changed."""
    if isinstance(changed.record, Movement):
        yield from movement_rows.of_change(changed.record, statement, source)
    if statement is None or signer is None:
        return
    if changed.subject == statement.sub and statement.kind.startswith(f"{changed.contract.name}."):
        yield from _rows.of_control(statement, signer.authority, changed.record, source)
        if isinstance(changed.record, Movement):
            yield from movement_rows.of_manual_masses(changed.record, statement, signer.roles, source)
        if not _DECIDING_ROLES.isdisjoint(signer.roles):
            version = getattr(changed.record, "version", None)
            yield "decisions", _rows.of_decision(statement, signer.authority, changed.state, version, source)
