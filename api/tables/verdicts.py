"""Keeps each movement's verdict and second sources current. They can change without a statement about their row."""

from collections.abc import Iterator, Mapping

from comity._api.tables.database import TablesDatabase
from comity._api.tables.rows import joined
from comity._api.tables.schema import SOURCE_COLUMNS, TABLES, Row
from comity._api.tables.set_aside import VERDICT, RowGuard, contain
from comity._contracts.audit.dependent_movements import dependent_movements
from comity._contracts.declaration.objections import objections_key
from comity._contracts.declaration.record import declaration_key
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.dismissals import second_sources
from comity._contracts.escort.record import Movement, load_movement, movement_key
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.standing.documents import overdraft_facts
from comity._contracts.standing.rows import export_key
from comity._contracts.verdict import remarks
from comity._contracts.verdict.movement import summarise_in_state
from comity._contracts.verdict.remark import verdict_of

_DOCUMENT_ROWS = remarks.document_row_keys("")
_EXPORT_ROWS = (declaration_key(""), objections_key(""), export_key(""))


class _StoredState:
    def __init__(self, database: TablesDatabase) -> None:
        self._sql = database.sql
        self.get = database.state

    def records(self) -> Iterator[tuple[bytes, bytes]]:
        """Yield only the rows that list the documents of movements."""
        for prefix in _DOCUMENT_ROWS:
            yield from self._sql.execute("SELECT CAST(key AS BLOB), value FROM _state WHERE key GLOB ?", [f"{prefix}*"])


def affected_movements(database: TablesDatabase, changes: Mapping[str, bytes | None]) -> list[str]:
    """Return the MRNs whose verdict these changes may alter. Call it before they are stored."""
    mrns = set()
    documents = []
    for key, raw in changes.items():
        subject = key.rpartition("/")[2]
        if key.startswith((movement_key(""), *_DOCUMENT_ROWS)):
            mrns.add(subject)
        elif prefix := next(filter(key.startswith, _EXPORT_ROWS), None):
            ucr = key.removeprefix(prefix)
            mrns.update(mrn for (mrn,) in database.sql.execute("SELECT mrn FROM loads WHERE ucr = ?", [ucr]))
        elif key.startswith(OfficialDocument.key("")) and _changes_status(database.state(key), raw):
            documents.append(key)
    return sorted(mrns.union(dependent_movements(_StoredState(database), documents)))


def _changes_status(before: bytes | None, after: bytes | None) -> bool:
    """Every truck changes its permit's record, but that seldom matters to the other trucks."""

    def status(document: OfficialDocument) -> tuple[object, ...]:
        return document.history, document.recognition, document.notes, bool(overdraft_facts(document))

    if before is None or after is None:
        return False
    documents = OfficialDocument.decode(before), OfficialDocument.decode(after)
    try:
        return status(documents[0]) != status(documents[1])
    except Exception as error:
        contain(error)
        return True  # each verdict that meets the same error is then set aside


def update_verdict(database: TablesDatabase, mrn: str) -> None:
    """Write a movement's verdict and second sources. If they cannot be derived, they are emptied and set aside."""
    state = _StoredState(database)
    record = load_movement(WorkingSet(state), mrn)
    if record is None:
        return
    numbers = [number for (number,) in database.sql.execute("SELECT finding FROM findings WHERE mrn = ?", [mrn])]
    query = f"SELECT {', '.join(SOURCE_COLUMNS)} FROM movements WHERE mrn = ?"
    source = dict(zip(SOURCE_COLUMNS, database.sql.execute(query, [mrn]).fetchone() or (), strict=False))

    def cells() -> Iterator[tuple[str, Row]]:
        yield "movements", {"in_order": verdict_of(summarise_in_state(record, state).remarks)}
        for number in numbers:
            yield "findings", {"second_source": _second_source(record, number)}

    derived = RowGuard(database).derive(movement_key(mrn), VERDICT, source, cells)
    empty: list[Row] = [{}] * (1 + len(numbers))
    movement, *findings = empty if derived is None else [row for _, row in derived]
    database.amend(TABLES["movements"], "in_order", movement.get("in_order"), mrn=mrn)
    for number, finding in zip(numbers, findings, strict=True):
        database.amend(TABLES["findings"], "second_source", finding.get("second_source"), mrn=mrn, finding=number)


def _second_source(record: Movement, number: int) -> str | None:
    timeline = timeline_of(record)
    if number in timeline.supplement.additions.awaiting_second:
        return "awaited"
    findings = (finding for finding in timeline.findings if finding.number == number)
    return joined(by for finding in findings for by in second_sources(timeline, finding))
