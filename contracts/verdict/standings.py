"""Reads what a truck's exports and documents hold against it. `api/verify/standings.js` does the same.

Every verdict is computed from standings. They are a file's rows if it has the trip's row, and are otherwise projected
from its whole records. A state is always projected, because only that names imports and amounts.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any, NamedTuple, cast

from comity._contracts.declaration.objections import Freeing, freeing_key, load_freeing, refused_trucks
from comity._contracts.declaration.record import Declaration, declaration_key
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._contracts.official_documents.record import OfficialDocument, load_document
from comity._contracts.standing import rows
from comity._contracts.standing.documents import project_document
from comity._contracts.standing.exports import export_facts, project_export
from comity._contracts.standing.rows import DISPLAY, DocumentStanding, ExportStanding, Fact
from comity._contracts.verdict.remark import Remark
from comity._contracts.verdict.table import classified

type States = Mapping[str, bytes | None]


class _WholeState:
    def __init__(self, state: StateView) -> None:
        self.get = state.get

    def __contains__(self, key: str) -> bool:
        return True


def whole_state(state: StateView) -> States:
    """Offer a state in place of a certificate's records. It withholds none."""
    return cast(States, _WholeState(state))


def remarks_of(facts: Iterable[Fact], subject: str = "") -> list[Remark]:
    return [
        remark
        for topic, value, resolved, expected, seen, own_subject, _ in facts
        for remark in classified(topic, value, own_subject or subject, resolved=resolved, expected=expected, seen=seen)
    ]


class TruckExport(NamedTuple):
    """An export's standing, with the facts that concern one truck."""

    ucr: str
    standing: ExportStanding
    is_refused: bool


class NamedDocument(NamedTuple):
    name: str  # its id, or empty if the reader may not know that
    standing: DocumentStanding


def has_rows(mrn: str, states: StateView) -> bool:
    return states.get(rows.trip_key(mrn)) is not None


class Standings(ABC):
    """The standings of one file or state. `keys` collects those of the rows that the verdict has rested on."""

    def __init__(self, states: States) -> None:
        self.states = states
        self.keys: dict[str, None] = {}

    def freeing(self, ucr: str) -> Freeing:
        self.keys[freeing_key(ucr)] = None
        return load_freeing(WorkingSet(self.states), ucr)

    @abstractmethod
    def document(self, handle: str) -> NamedDocument | None: ...


class ProjectedStandings(Standings):
    """Projects whole records. A document's id serves as its handle."""

    def __init__(self, states: States) -> None:
        super().__init__(states)
        self.working = WorkingSet(states)
        # No file is judged by other trips, which its holder could choose.
        self._trips = self.working if isinstance(states, _WholeState) else WorkingSet({})

    def export(self, record: Declaration, mrn: str) -> TruckExport:
        facts = tuple(each for each in export_facts(record) if not each.trucks or mrn in each.trucks)
        return TruckExport(record.ucr, project_export(record, self._trips, facts), mrn in refused_trucks(record))

    def document(self, handle: str) -> NamedDocument | None:
        record = load_document(self.working, handle)
        return None if record is None else NamedDocument(handle, project_document(record, self.working))


class StoredStandings(Standings):
    """Reads rows, and adds the notices and names of the display rows that are there."""

    def _row[R: tuple[Any, ...]](self, kind: type[R], key: str) -> R | None:
        if not key.startswith(DISPLAY):
            self.keys[key] = None
        return None if (raw := self.states.get(key)) is None else rows.decode_row(kind, raw)

    def trip(self, mrn: str) -> rows.TripStanding | None:
        return self._row(rows.TripStanding, rows.trip_key(mrn))

    def export(self, ucr: str, mrn: str) -> TruckExport | None:
        standing = self._row(ExportStanding, rows.export_key(ucr))
        own = self._row(rows.TruckStanding, rows.truck_key(mrn, ucr))
        if standing is None or rows.truck_key(mrn, ucr) not in self.states:  # its absence must be proven too
            return None
        others = (each.facts for each in (own, *self.displays(ucr, mrn)) if each)
        return TruckExport(ucr, standing._replace(facts=sum(others, standing.facts)), bool(own and own.is_refused))

    def displays(self, ucr: str, mrn: str) -> tuple[rows.ExportDisplay | None, rows.TruckDisplay | None]:
        return (
            self._row(rows.ExportDisplay, rows.export_key(ucr, DISPLAY)),
            self._row(rows.TruckDisplay, rows.truck_key(mrn, ucr, DISPLAY)),
        )

    def document(self, handle: str) -> NamedDocument | None:
        standing = self._row(DocumentStanding, rows.document_key(handle))
        display = self._row(rows.Excerpt, rows.document_key(handle, DISPLAY))
        if standing is None or display is None:
            return standing and NamedDocument("", standing)
        name = OfficialDocument.decode(display.record).subject
        return NamedDocument(name, standing._replace(facts=standing.facts + display.facts))


def with_excerpts(movement: Movement, states: States) -> dict[str, bytes | None]:
    """Return a file's records, with the excerpts in place of those that it lacks. They are only for printing."""
    mrn, found = movement.plan.mrn, dict(states)
    for ucr in movement.came_with():
        if (raw := states.get(rows.excerpt_key(ucr))) and not states.get(declaration_key(ucr)):
            found[declaration_key(ucr)] = rows.decode_row(rows.Excerpt, raw).record
    for raw in filter(None, _document_displays(mrn, states)):
        # An excerpt names no truck, but the trip's row proves that it is this one's.
        document = replace(OfficialDocument.decode(rows.decode_row(rows.Excerpt, raw).record), mrn=mrn)
        found[document.key(document.subject)] = states.get(document.key(document.subject)) or document.encode()
    return found


def names_every_document(mrn: str, states: States) -> bool:
    return has_rows(mrn, states) and all(_document_displays(mrn, states))


def _document_displays(mrn: str, states: States) -> list[bytes | None]:
    used, inspections = StoredStandings(states).trip(mrn) or ((), ())
    return [states.get(rows.document_key(handle, DISPLAY)) for handle in (*used, *inspections)]
