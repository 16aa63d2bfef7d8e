"""Lists the statements of the log for customs and auditors: by number, signer, subject, kind and period."""

from collections import deque
from collections.abc import AsyncIterator
from typing import Annotated, Any

from fastapi import APIRouter, Query
from fastapi.responses import Response

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.records import Model
from comity._api.gateway.records.periods import END_OF_TIME_MS, Period, PeriodDep
from comity._api.gateway.records.trip_filter import TripFilter, scan_trips
from comity._api.gateway.routes.callers import CustomsOrAuditor
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    json_response,
    problems,
)
from comity._api.gateway.routes.paging import Limit, page_size
from comity._api.gateway.upstream.feed import PAGE_MAX_ENTRIES
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem
from comity._contracts.equipment.subjects import unescape_plate
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import decode_movement
from comity._contracts.queries import search
from comity._contracts.queries.reliance import is_under_way
from comity._ledger.statement import Statement, parse_statement

MAX_SCANNED_ENTRIES = 20_480
MAX_TRIPS_OF_PLATE = 200
_STATEMENT_TAG = b"\xd2"

router = APIRouter(tags=["log"])


class LogRow(Model):
    index: int
    height: int
    block_time_ms: int
    id: str
    kind: str
    signer: str
    subject: str


class LogPage(Model):
    size: int
    entries: list[LogRow]
    next: int | None = None


def _filter(description: str) -> Any:
    return Query(max_length=128, description=description)


@router.get(
    "/v1/entries",
    operation_id="listEntries",
    summary="The final statements of the log, the newest first",
    description=(
        f"For customs and auditors. One request reads at most {MAX_SCANNED_ENTRIES} entries, so a page may be short or "
        "empty although more follow: continue with `before` set to `next`. The numbers that are missing belong to the "
        "genesis record and to block records."
    ),
    response_model=LogPage,
    responses=problems("bad_request", *AUTHENTICATION, "not_found", "validators_unreachable"),
)
async def list_entries(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    period: PeriodDep,
    signer: Annotated[str, _filter("Only what this participant signed.")] = "",
    subject: Annotated[str, _filter("Only about this subject.")] = "",
    kind: Annotated[str, _filter("Only of this kind, such as `escort.resume`, or of this contract.")] = "",
    before: Annotated[int | None, Query(ge=0, le=2**53, description="Only entries with a smaller number.")] = None,
    limit: Limit = None,
    with_trips: Annotated[
        bool, Query(description="If `subject` is a plate, include the trips of that tractor or trailer.")
    ] = False,
) -> Response:
    limit, size = page_size(gateway, limit), gateway.pool.finality.size
    stop = size if before is None else min(before, size)
    start = await _first_at(gateway, period.from_ms, stop)
    stop = await _first_at(gateway, period.until_ms, stop)
    floor = start if subject else max(start, stop - MAX_SCANNED_ENTRIES)
    subjects = {subject, *(await _trips_of(gateway, caller, subject, period) if with_trips else ())}
    entries = _about_any(gateway, subjects, floor, stop) if subject else _backwards(gateway, floor, stop)
    rows: list[dict[str, Any]] = []
    following = floor if floor > start else None
    wanted = (signer.encode(), kind.encode())
    async for entry in entries:
        # Searching the bytes first spares the parsing of nearly all entries.
        statement = _statement(entry.raw) if all(each in entry.raw for each in wanted) else None
        if statement is None or not _matches(statement, signer, kind) or (subject and statement.sub not in subjects):
            continue
        if len(rows) == limit:
            following = rows[-1]["index"]
            break
        rows.append(_row(entry, statement))
    return json_response({"size": size, "entries": rows, "next": following}, 200, NO_STORE)


def _statement(raw: bytes) -> Statement | None:
    """Return None for the genesis record and for a block record."""
    return parse_statement(raw) if raw.startswith(_STATEMENT_TAG) else None


def _matches(statement: Statement, signer: str, kind: str) -> bool:
    kinds = ("", statement.kind, statement.kind.partition(".")[0])
    return signer in ("", statement.iss) and kind in kinds


def _row(entry: wire.Entry, statement: Statement) -> dict[str, Any]:
    return {
        "index": entry.index,
        "height": entry.height,
        "block_time_ms": entry.block_time_ms,
        "id": statement.id_hex,
        "kind": statement.kind,
        "signer": statement.iss,
        "subject": statement.sub,
    }


async def _read(gateway: Gateway, first: int, count: int) -> list[wire.Entry]:
    """Return exactly these entries. A validator may answer with fewer if they are large."""
    entries: list[wire.Entry] = []
    while len(entries) < count:
        reply = await gateway.pool.entries(first + len(entries), count - len(entries))
        if not reply.entries:
            raise Problem("validators_unreachable", "the validator that answers is behind", retry_after_ms=1_000)
        entries += reply.entries
    return entries


async def _first_at(gateway: Gateway, time_ms: int, size: int) -> int:
    """Return the first entry with this block time or a later one, or `size`. Block times never decrease."""
    if time_ms in (0, END_OF_TIME_MS):
        return size if time_ms else 0
    low, high = 0, size
    while low < high:
        middle = (low + high) // 2
        (entry,) = await _read(gateway, middle, 1)
        if entry.block_time_ms < time_ms:
            low = middle + 1
        else:
            high = middle
    return low


async def _backwards(gateway: Gateway, start: int, stop: int) -> AsyncIterator[wire.Entry]:
    while stop > start:
        first = max(start, stop - PAGE_MAX_ENTRIES)
        for entry in reversed(await _read(gateway, first, stop - first)):
            yield entry
        stop = first


async def _trips_of(gateway: Gateway, caller: Principal, subject: str, period: Period) -> list[str]:
    """Return the trips of a plate that were under way in a period, or may have got a note or a reading in it."""
    plate = unescape_plate(subject)
    mrns: list[str] = []
    if not search.is_searchable(search.fold(plate)):
        return mrns
    async for _, listed in scan_trips(gateway, caller, TripFilter(plate, Period(0, period.until_ms))):
        if listed is None:
            continue
        trip = decode_movement(listed.value)
        timeline = timeline_of(trip)
        added_ms = [note.recorded_ms for note in timeline.notes] + [each.recorded_ms for each in timeline.readings]
        if is_under_way(trip) or max([trip.since_ms, *added_ms]) >= period.from_ms:
            mrns.append(trip.plan.mrn)
        if len(mrns) > MAX_TRIPS_OF_PLATE:
            raise Problem("bad_request", f"it has made more than {MAX_TRIPS_OF_PLATE} trips: name a shorter period")
    return mrns


async def _about_any(gateway: Gateway, subjects: set[str], start: int, stop: int) -> AsyncIterator[wire.Entry]:
    found: dict[int, wire.Entry] = {}
    for subject in sorted(subjects):
        found |= {entry.index: entry async for entry in _about(gateway, subject, start, stop)}
        if len(found) > MAX_SCANNED_ENTRIES:
            raise Problem("bad_request", f"more than {MAX_SCANNED_ENTRIES} entries are about it: name a period")
    for index in sorted(found, reverse=True):
        yield found[index]


async def _about(gateway: Gateway, subject: str, start: int, stop: int) -> AsyncIterator[wire.Entry]:
    """Yield the entries about a subject, newest first. The validators index them, but only oldest first."""
    found: deque[wire.Entry] = deque()
    while start < stop:
        reply = await gateway.pool.entries(start, PAGE_MAX_ENTRIES, subject)
        if reply.next <= start:
            raise Problem("validators_unreachable", "the validator that answers is behind", retry_after_ms=1_000)
        found.extendleft(entry for entry in reply.entries if entry.index < stop)
        if len(found) > MAX_SCANNED_ENTRIES:
            raise Problem("bad_request", f"more than {MAX_SCANNED_ENTRIES} entries are about it: name a period")
        start = reply.next
    for entry in found:
        yield entry
