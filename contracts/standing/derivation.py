"""Derives the standing and display rows from the records that a block has changed. No contract reads them.

Guarantee: once a trip has its row, the rows of its exports and documents are those of their present records, or are
absent because their projection raises an error. An export gets its rows with its first trip.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from hashlib import sha256
from typing import NamedTuple

from comity._contracts.declaration.export_trucks import is_lot
from comity._contracts.declaration.objections import FREEING_PREFIX, load_objections, objections_key, refused_trucks
from comity._contracts.declaration.record import Declaration, declaration_key, load_declaration
from comity._contracts.escort.record import load_movement, movement_key
from comity._contracts.kernel.containment import ContainedError
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.indexes import movement_index_key
from comity._contracts.official_documents.record import OfficialDocument, with_replacements
from comity._contracts.official_documents.write_offs import uses_key
from comity._contracts.standing import rows
from comity._contracts.standing.documents import document_rows, trip_documents, trip_row
from comity._contracts.standing.exports import excerpt_row, export_rows, is_exceeded, may_have_excess, project_export
from comity._contracts.standing.returns import KnownReturns, known_returns_key
from comity._contracts.standing.rows import DISPLAY, STANDINGS
from comity._ledger.cbor import encode

# A change of these makes a trip's row anew. The last is the record that the statement `standing.derive` creates.
_OF_TRIP = (uses_key(""), movement_index_key(""), "standing/")
_OF_EXPORT = (declaration_key(""), objections_key(""))
_KINDS = (STANDINGS, DISPLAY)
_TRUCK_ROWS = rows.truck_key("", "").removesuffix("/")


class _ExportIndex(NamedTuple):
    """What the next derivation must know of an export's last one."""

    digest: bytes = b""  # of all that its rows rest on, because most writes only add a truck
    trucks: tuple[str, ...] = ()  # those that may have rows
    ever_refused: tuple[str, ...] = ()
    watched: tuple[str, ...] = ()  # the trips whose `Watchers` name this export


class Watchers(NamedTuple):
    """The exports whose doubts begin at a time that a trip's record shows. The trip may no longer carry them."""

    ucrs: tuple[str, ...] = ()


def _index_key(ucr: str) -> str:
    return f"derived/export/{ucr}"


def watchers_key(mrn: str) -> str:
    return f"derived/trip/{mrn}"


class RowTooLargeError(Exception):
    """A row would exceed the state's limits."""


class Derivation:
    """One block's derivation. `working` has the state after the block, and `changes` its writes.

    `is_contained` says whether an error is the projection's own, and so occurs on every validator.
    """

    def __init__(self, working: WorkingSet, height: int, is_contained: Callable[[Exception], bool]) -> None:
        self._working = working
        self._height = height
        self._is_contained = is_contained
        self._rows: dict[str, bytes | None] = {}
        self.failures: list[tuple[str, ContainedError]] = []  # each with the key of its record

    def changes(self, written: Mapping[str, bytes | None]) -> dict[str, bytes | None]:
        """Return the rows that these writes change."""
        exports: set[str] = set()
        documents: set[str] = set()
        trips: dict[str, bool] = {}  # whether its documents may have changed
        for key in written:
            if key.startswith(movement_key("")):
                trips.setdefault(key.partition("/")[2], False)
            elif key.startswith(_OF_TRIP):
                trips[key.rpartition("/")[2]] = True
            elif key.startswith(OfficialDocument.key("")):
                documents.add(key.partition("/")[2])
            elif key.startswith(FREEING_PREFIX):  # verdicts read it as they do a standing row
                self._rows[rows.last_change_key(key)] = encode([self._height])
            elif key.startswith(_OF_EXPORT) and self._working.stored(_index_key(key.partition("/")[2])):
                exports.add(key.partition("/")[2])
        for mrn, has_changed_documents in sorted(trips.items()):
            with self._containing(movement_key(mrn), rows.trip_key(mrn)):
                self._derive_trip(mrn, has_changed_documents, exports, documents)
        for ucr in sorted(exports):
            self._derive_export(ucr)
        for document in self._with_replacements(documents):
            handle = rows.handle_of(document)
            with self._containing(
                document.key(document.subject), *(rows.document_key(handle, each) for each in _KINDS)
            ):
                self._store(document_rows(document, self._working))
        return self._differences()

    def _derive_trip(self, mrn: str, has_changed_documents: bool, exports: set[str], documents: set[str]) -> None:
        """Make a trip's row if need be, and add the exports and documents whose rows that or its record affects."""
        exports.update(self._watchers(mrn))
        trip = load_movement(self._working, mrn)
        if trip is None or trip.timeline is None:  # the certificate of an earlier trip proves no rows
            return
        exports.update(ucr for ucr in trip.came_with() if self._working.stored(_index_key(ucr)) is None)
        if has_changed_documents or not self._working.stored(rows.trip_key(mrn)):
            used, inspections = trip_documents(self._working, mrn)
            documents.update(inspections, (name for name, _ in used))
            self._store({rows.trip_key(mrn): trip_row(self._working, mrn)})

    def _derive_export(self, ucr: str) -> None:
        record = load_declaration(self._working, ucr)
        if record is None:
            return
        raw = self._working.stored(_index_key(ucr))
        last = rows.decode_row(_ExportIndex, raw) if raw else _ExportIndex()
        own_keys = (*(rows.export_key(ucr, each) for each in _KINDS), rows.excerpt_key(ucr))
        # If the projection fails, the next change of the record must try it again.
        self._rows[_index_key(ucr)] = rows.encode_row(last._replace(digest=b""))
        with self._containing(declaration_key(ucr), *own_keys):
            self._store({rows.excerpt_key(ucr): excerpt_row(record), **self._changed_rows(record, last)})

    def _changed_rows(self, record: Declaration, last: _ExportIndex) -> dict[str, bytes | None]:
        ucr, standing = record.ucr, project_export(record, self._working)
        total, listed = load_objections(self._working, ucr)
        of_trucks = (is_lot(record), is_exceeded(record), may_have_excess(record))
        without_trucks = record.amended(consignment=None, movements_open=0, exits=0).encode()
        digest = sha256(without_trucks + encode((tuple(standing), of_trucks, total))).digest()
        if digest == last.digest:
            return {_index_key(ucr): self._working.stored(_index_key(ucr))}
        refused = refused_trucks(record)
        ever_refused, watched = refused.union(last.ever_refused), refused.union(each.mrn for each in listed if each.mrn)
        found, trucks = export_rows(record, standing, ever_refused)
        for mrn in watched.difference(last.watched):
            found[watchers_key(mrn)] = rows.encode_row(Watchers(tuple(sorted({*self._watchers(mrn), ucr}))))
        if total:
            found[known_returns_key(ucr)] = rows.encode_row(KnownReturns(total, standing.returns))
        outdated = dict.fromkeys(rows.truck_key(mrn, ucr, each) for mrn in last.trucks for each in _KINDS)
        index = _ExportIndex(digest, tuple(trucks), tuple(sorted(ever_refused)), tuple(sorted(watched)))
        return {**outdated, **found, _index_key(ucr): rows.encode_row(index)}

    def _watchers(self, mrn: str) -> tuple[str, ...]:
        raw = self._rows.get(watchers_key(mrn)) or self._working.stored(watchers_key(mrn))
        return rows.decode_row(Watchers, raw).ucrs if raw else ()

    def _with_replacements(self, names: set[str]) -> list[OfficialDocument]:
        """A truck is also judged by the documents before and after the one that it lists."""
        chains = (with_replacements(self._working, name, crossed_ms=-1) for name in sorted(names))
        return list({name: each for chain in chains for name, each in chain.items() if each}.values())

    def _store(self, found: Mapping[str, bytes | None]) -> None:
        if not self._working.fits(found):
            raise RowTooLargeError
        self._rows |= found

    @contextmanager
    def _containing(self, record_key: str, *row_keys: str) -> Iterator[None]:
        """Delete a record's rows if its projection raises an error, so that no outdated row gives a verdict."""
        try:
            yield
        except Exception as error:
            if not self._is_contained(error):
                raise
            self.failures.append((record_key, ContainedError.of(error)))
            self._rows |= dict.fromkeys(row_keys)

    def _differences(self) -> dict[str, bytes | None]:
        changes = {}
        for key, raw in self._rows.items():
            before = self._working.stored(key)
            if raw == before:
                continue
            changes[key] = raw
            if key.startswith(STANDINGS) and self._may_change_verdict(key, before):
                changes[rows.last_change_key(key)] = encode([self._height])
        return changes

    def _may_change_verdict(self, key: str, before: bytes | None) -> bool:
        """A record's first row comes with the trip that needs it. Only a truck's row is ordinarily absent."""
        if key.startswith(rows.trip_key("")):  # a trip's own changes are known without this
            return False
        return bool(before or key.startswith(_TRUCK_ROWS) or self._working.stored(rows.last_change_key(key)))
