"""Finds the ended trips whose verdict some entries may have changed.

A verdict rests on a movement, its declarations and its documents, so a statement about one of those may change it. So
may a step of another trip that shares a declaration or a document, but only if that record is in doubt. Two rules keep
a large lot cheap: an ordinary import concerns no trip, and a trip with rows is not read unless one of them has changed.

Guarantee: no change is missed, although the records are read as they are now, and not as of the entry. Whatever has
removed a doubt since is a later entry, which finds the same trips. The result may have too many trips, and depends on
no reader.
"""

import asyncio
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from functools import lru_cache, partial
from itertools import batched
from typing import Any, NamedTuple

from comity._api.gateway.access.viewers import Viewers
from comity._api.gateway.core import Gateway
from comity._api.gateway.records.lookup import found_pages, replacement_chain
from comity._api.gateway.upstream.feed import PAGE_MAX_ENTRIES, FeedEntry
from comity._contracts.catalogue import read_record
from comity._contracts.declaration.export_trucks import is_lot
from comity._contracts.declaration.import_coverage import may_lack_imports
from comity._contracts.declaration.objections import freeing_key
from comity._contracts.declaration.procedure_marks import RELEASE, procedure_in
from comity._contracts.declaration.record import Declaration, declaration_key
from comity._contracts.escort.record import Movement, decode_movement, movement_key
from comity._contracts.kernel.working_set import row_of
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.queries.endings import first_ending_ms, possibly_ended
from comity._contracts.queries.reliance_rows import USED
from comity._contracts.standing.derivation import Watchers, watchers_key
from comity._contracts.standing.rows import (
    DISPLAY,
    ExportDisplay,
    ImportLine,
    decode_row,
    export_key,
    last_change_key,
    trip_key,
    truck_key,
)
from comity._contracts.verdict.documents import of_document
from comity._contracts.verdict.later_events import of_declaration
from comity._contracts.verdict.remark import Severity
from comity._ledger.statement import Statement, parse_statement

# These steps change no declaration and no document.
_LOCAL_STEPS = ("escort.seal", "escort.reach_border", "escort.seen", "escort.arrive", "escort.note")
# These give nothing back to a document.
_ONWARD_STEPS = ("escort.plan", "escort.load", "escort.start", "escort.offer", "escort.accept", "escort.unload")
_IMPORT_STEPS = ("declaration.declare_import", "declaration.release_import", "declaration.clear_import")
# How many entries before an import's step its declaration is sought, in turn.
_IMPORT_SPANS = [4**power for power in range(2, 10)]
# All listeners ask about the same few records at the same time.
_RECORDS_KEPT = 16
# More than any truck can give back to a document.
_LARGEST_WRITE_OFF_G = 100_000_000
# Other requests are served between batches.
BATCH_TRIPS = 25
_SHARED_FOR_S = 30.0


class EndedTrip(NamedTuple):
    mrn: str
    ended_ms: int
    viewers: Viewers


class AffectedTrip(NamedTuple):
    """These entries may have changed a trip's verdict through the record with this key."""

    trip: EndedTrip
    key: str
    entries: Sequence[FeedEntry]


async def affected_trips(gateway: Gateway, entries: Sequence[FeedEntry]) -> AsyncIterator[list[AffectedTrip]]:
    """Yield the trips of each record that the entries may have changed."""
    changes: dict[str, list[FeedEntry]] = {}
    for entry in entries:
        statement = entry.statement
        for mrn in possibly_ended(statement, None):
            changes.setdefault(movement_key(mrn), []).append(entry)
        if (contract := statement.kind.partition(".")[0]) in ("declaration", "document"):
            changes.setdefault(f"{contract}/{statement.sub}", []).append(entry)
        if contract == "standing":  # the trip's firms get their first verdict
            changes.setdefault(movement_key(statement.sub), []).append(entry)
        if contract == "document" and "mrn" in statement.payload:  # it changes that trip's list of documents
            changes.setdefault(movement_key(str(statement.payload["mrn"])), []).append(entry)

    movements = await _movements(gateway, changes)
    trips = await _ended_trips(gateway, movements)
    steps = {key: [each for each in changes[key] if each.statement.kind not in _LOCAL_STEPS] for key in movements}
    shared = await _shared_records(gateway, {key: movements[key] for key in steps if steps[key]})
    for key, records in shared.items():
        for shared_key, raw in records.items():
            with gateway.unreadable.skipping(shared_key):
                if causes := _steps_that_matter(shared_key, raw, steps[key]):
                    changes.setdefault(shared_key, []).extend(causes)
    # News about one trip, even a note, can put the other trucks of its exports in doubt.
    exports = await _exports_dated_by(gateway, movements)
    heights = await last_change_heights(gateway, {export_key(ucr) for ucrs in exports.values() for ucr in ucrs})
    for key, ucrs in exports.items():
        for ucr in ucrs:
            if causes := [each for each in changes[key] if each.height <= heights.get(export_key(ucr), -1)]:
                changes.setdefault(declaration_key(ucr), []).extend(causes)

    for key, causes in changes.items():
        if key.startswith(movement_key("")):
            using = [trips[key]] if key in trips else []
        else:
            # Every listener asks for the same trips, and an approval may have very many.
            shared_as = key, frozenset(each.index for each in causes)
            using = await gateway.trips_using.get(shared_as, _SHARED_FOR_S, partial(_trips_using, gateway, key, causes))
        last_ms = max(each.block_time_ms for each in causes)
        yield [AffectedTrip(trip, key, causes) for trip in using if trip.ended_ms <= last_ms]


async def last_change_heights(gateway: Gateway, standing_keys: Iterable[str]) -> dict[str, int]:
    """Return the height of the block that last changed each standing row, unless none has."""
    keys = {last_change_key(key): key for key in standing_keys}
    return {keys[key]: int(row_of(key, raw)[0]) for key, raw in (await gateway.pool.records(keys)).items()}


async def _exports_dated_by(gateway: Gateway, movements: Mapping[str, Movement]) -> dict[str, tuple[str, ...]]:
    """Return, by each movement's key, the exports whose doubts its record can date. It may no longer carry them."""
    keys = {watchers_key(movement.plan.mrn): key for key, movement in movements.items()}
    stored = await gateway.pool.records(keys)
    watching = {keys[key]: decode_row(Watchers, raw).ucrs for key, raw in stored.items()}
    return {key: (*movement.came_with(), *watching.get(key, ())) for key, movement in movements.items()}


async def _movements(gateway: Gateway, keys: Iterable[str]) -> dict[str, Movement]:
    stored = await gateway.pool.records(key for key in keys if key.startswith(movement_key("")))
    return gateway.unreadable.map(stored, decode_movement)


async def _ended_trips(gateway: Gateway, movements: Mapping[str, Movement]) -> dict[str, EndedTrip]:
    """Return those that have ever ended, by key."""
    times = {key: ms for key, ms in gateway.unreadable.map(movements, first_ending_ms).items() if ms is not None}
    ended = {key: movements[key] for key in times}
    viewers = await gateway.unreadable.map_batch(ended, gateway.access.movements_viewers)
    return {key: EndedTrip(ended[key].plan.mrn, times[key], who) for key, who in viewers.items()}


async def _trips_using(gateway: Gateway, key: str, causes: Sequence[FeedEntry]) -> list[EndedTrip]:
    """Return the ended trips of a declaration or a document, without some that these entries cannot have changed."""
    contract, _, subject = key.partition("/")
    height = min(each.height for each in causes)
    queries, has_same_rows = [("ucr", subject)], False
    if contract == "document":
        queries = [(USED, name) for name in await _chain_of(gateway, key)]
    else:
        heights = await last_change_heights(gateway, (export_key(subject), freeing_key(subject)))
        has_same_rows = all(each < height for each in heights.values())
    with gateway.unreadable.skipping(key):
        if has_same_rows and await _are_ordinary_imports(gateway, subject, causes):
            return []
    trips: dict[str, EndedTrip] = {}
    for query in queries:
        async for page in found_pages(gateway.pool, *query):
            keys = [match.key for match in page]
            if has_same_rows:
                keys = await _without_unchanged(gateway, keys, subject, height)
            for batch in batched(keys, BATCH_TRIPS, strict=False):
                trips |= await _ended_trips(gateway, await _movements(gateway, batch))
    return list(trips.values())


async def _without_unchanged(gateway: Gateway, keys: Sequence[str], ucr: str, height: int) -> list[str]:
    """Return the keys of the trips that have no rows, or whose own row of this export has changed since a height."""
    mrns = {key: key.partition("/")[2] for key in keys}
    with_rows = await gateway.pool.records(map(trip_key, mrns.values()))
    heights = await last_change_heights(gateway, (truck_key(mrn, ucr) for mrn in mrns.values()))
    changed = {row for row, changed_height in heights.items() if changed_height >= height}
    return [key for key, mrn in mrns.items() if trip_key(mrn) not in with_rows or truck_key(mrn, ucr) in changed]


async def _are_ordinary_imports(gateway: Gateway, ucr: str, causes: Sequence[FeedEntry]) -> bool:
    """Return whether the entries are about imports that were only ever declared for a release, released and cleared.

    It reads the log, which is cheaper than a large record, and still shows an examination after the release.
    """
    are_steps = all(each.statement.kind in _IMPORT_STEPS for each in causes)
    if not are_steps or not await _has_independent_imports(gateway, ucr):
        return False
    numbers, end = {each.statement.payload["number"] for each in causes}, max(each.index for each in causes) + 1
    for span in _IMPORT_SPANS:
        first = max(0, min(each.index for each in causes) - span)
        page = await gateway.pool.entries(first, min(PAGE_MAX_ENTRIES, end - first), ucr)
        steps = [parse_statement(each.raw) for each in page.entries if each.index < end]
        steps = [each for each in steps if each.payload.get("number") in numbers]
        if page.next < end or not all(map(_is_ordinary, steps)):
            break
        if numbers == {each.payload["number"] for each in steps if each.kind == _IMPORT_STEPS[0]}:
            return True
    return False


def _is_ordinary(step: Statement) -> bool:
    payload: Any = step.payload
    return step.kind in _IMPORT_STEPS and payload.get("procedure", procedure_in(payload.get("figures"))) == RELEASE


async def _has_independent_imports(gateway: Gateway, ucr: str) -> bool:
    """An import can fill the record, or settle another import of a single truck. A lot's row would show the former."""
    if stored := await gateway.pool.records([key := export_key(ucr, DISPLAY)]):
        return ImportLine(*decode_row(ExportDisplay, stored[key]).imports).is_lot
    record = _decoded(key := declaration_key(ucr), (await gateway.pool.records([key]))[key])
    return not may_lack_imports(record) and (is_lot(record) or len(record.all_imports) == 1)


async def _shared_records(gateway: Gateway, movements: Mapping[str, Movement]) -> dict[str, dict[str, bytes]]:
    """Return each movement's declarations and documents by key, including a document that it has given back."""

    async def keys_of(movement: Movement) -> list[str]:
        keys = [*map(declaration_key, movement.came_with())]
        async for page in found_pages(gateway.pool, USED, movement.plan.mrn):
            for match in page:
                keys += map(OfficialDocument.key, await _chain_of(gateway, match.key))
        return keys

    found = await asyncio.gather(*map(keys_of, movements.values()))
    stored = await gateway.pool.records({each for keys in found for each in keys})
    return {
        key: {each: stored[each] for each in keys if each in stored} for key, keys in zip(movements, found, strict=True)
    }


@lru_cache(_RECORDS_KEPT)
def _decoded(key: str, raw: bytes) -> Any:
    return read_record(key.partition("/")[0], raw)[1]


@lru_cache(_RECORDS_KEPT)
def _is_in_doubt(key: str, raw: bytes) -> bool:
    record = _decoded(key, raw)
    if isinstance(record, Declaration):
        return any(each.severity is not Severity.NOTICE for each in of_declaration(record))
    return bool(of_document(record))


async def _chain_of(gateway: Gateway, key: str) -> list[str]:
    """Return the names under which a truck may list a document, because write-offs move to a replacement."""
    name = key.partition("/")[2]
    with gateway.unreadable.skipping(key):
        return [each.subject for each in await replacement_chain(gateway.pool, name)]
    return [name]


def _steps_that_matter(key: str, raw: bytes, steps: list[FeedEntry]) -> list[FeedEntry]:
    """Return those steps of one truck that may change what a record holds against its other trucks."""
    if _is_in_doubt(key, raw):
        return steps
    if isinstance(record := _decoded(key, raw), Declaration):
        return []
    # A record does not show that it was overdrawn until a truck gave its share back.
    largest_write_off = _LARGEST_WRITE_OFF_G if record.unit == kinds.MASS else 1
    may_have_been_overdrawn = record.quantity is not None and record.used + largest_write_off > record.quantity
    return [each for each in steps if may_have_been_overdrawn and each.statement.kind not in _ONWARD_STEPS]
