"""Selects trips by vehicle, declaration and period, for every route that lists them.

A plate is looked up in the validators' index, so the cost follows that truck's trips in the period, and not its firm's.
"""

from collections.abc import AsyncIterator, Callable, Collection
from typing import Annotated, NamedTuple

from fastapi import Depends, Query

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.records.lists import SCAN_MAX_RECORDS
from comity._api.gateway.records.periods import (
    END_OF_TIME_MS,
    DayBound,
    Period,
    PeriodOrDaysDep,
    PeriodSource,
    UtcOffsetMin,
    requested_days,
)
from comity._api.gateway.records.trips import board_row, planned_within, vehicles_of, visible_movements
from comity._api.gateway.upstream.plates import plates_meant
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem
from comity._contracts.escort.record import Movement, movement_key
from comity._contracts.kernel.identify import MAX_TEXT_CHARS
from comity._contracts.queries import search
from comity._contracts.queries.endings import has_ended

_VEHICLE = "vehicle"
# One more than the default page, whose reader looks ahead to see whether another page follows.
_BATCH_RECORDS = 51


class TripFilter(NamedTuple):
    """A plate as it was typed, the period of planning, a declaration, a carrier and the period of the ending."""

    vehicle: str = ""
    period: Period = Period()
    ucr: str = ""
    carrier: str = ""
    ended: Period | None = None

    def admits(self, listed: wire.ListedRecord) -> bool:
        """Check what no index selects by."""
        trip = board_row(listed).trip
        has_ended_then = self.ended is None or (has_ended(trip["state"]) and self.ended.includes(trip["since_ms"]))
        return has_ended_then and self.carrier in ("", trip["carrier"])


ALL_TRIPS = TripFilter()


async def _trip_filter(
    period: PeriodOrDaysDep,
    vehicle: Annotated[
        str | None,
        Query(
            max_length=MAX_TEXT_CHARS,
            description="Only trips of this tractor or trailer, even if it was exchanged on the way. Give the whole "
            "plate, with or without its country. Case, spaces and look-alike letters are ignored.",
        ),
    ] = None,
) -> TripFilter:
    if vehicle is not None and not search.is_searchable(search.fold(vehicle)):
        raise Problem("bad_request", f"vehicle: expected a whole plate, such as KZ/123ABC18, got {vehicle!r:.60}")
    return TripFilter(vehicle or "", period)


TripFilterDep = Annotated[TripFilter, Depends(_trip_filter)]


async def _billing_filter(
    wanted: TripFilterDep,
    carrier: Annotated[str, Query(max_length=64, description="Only of this carrier.")] = "",
    ended_from: Annotated[
        DayBound | None,
        Query(description="Only trips that were last discharged or cancelled on this day, or later."),
    ] = None,
    ended_to: Annotated[DayBound | None, Query(description="The same, up to and including this day.")] = None,
    utc_offset_min: UtcOffsetMin = None,
) -> TripFilter:
    if ended_from is None and ended_to is None:
        return wanted._replace(carrier=carrier)
    days = requested_days(ended_from, ended_to, utc_offset_min)
    ended = Period(days.from_ms or 0, END_OF_TIME_MS if days.until_ms is None else max(0, days.until_ms))
    if ended.until_ms <= ended.from_ms:
        raise Problem("bad_request", "ended_from, ended_to: expected a period that ends after it begins")
    planned = wanted.period._replace(until_ms=min(wanted.period.until_ms, ended.until_ms))
    return wanted._replace(carrier=carrier, ended=ended, period=planned)


BillingFilterDep = Annotated[TripFilter, Depends(_billing_filter)]
# A position that was scanned, with its record if that is selected.
Scanned = tuple[bytes, wire.ListedRecord | None]


async def scan_trips(
    gateway: Gateway, caller: Principal, wanted: TripFilter, after: bytes = b""
) -> AsyncIterator[Scanned]:
    """Scan for the caller's trips that pass the filter, newest first."""
    if not wanted.vehicle and not wanted.ucr:
        async for listed in planned_within(gateway, caller, wanted.period, after):
            yield listed.position, listed
        return
    plates = await plates_meant(gateway.pool, wanted.vehicle) if wanted.vehicle else []
    terms = [(_VEHICLE, plate) for plate in plates] if wanted.vehicle else [("ucr", wanted.ucr)]
    source = PeriodSource(gateway.pool, wanted.period, gateway.unreadable)
    more = True
    while more:
        replies = [await source.find(kind, identifier, after, _BATCH_RECORDS) for kind, identifier in terms]
        keys = {each.position: each.key for reply in replies for each in reply.found}
        positions = sorted(keys, reverse=True)[:_BATCH_RECORDS]
        if not positions:
            return
        selected = await _selected(gateway, caller, [keys[each] for each in positions], plates, wanted)
        for position in positions:
            yield position, selected.get(keys[position])
        after = positions[-1]
        more = len(keys) > len(positions) or any(reply.more for reply in replies)


async def trip_page(
    gateway: Gateway,
    caller: Principal,
    wanted: TripFilter,
    after: str,
    limit: int,
    keep: Callable[[wire.ListedRecord], bool],
) -> tuple[list[wire.ListedRecord], str | None]:
    """Return a page of the trips that also pass `keep`, and the position after which the next one starts, if any."""
    found: list[wire.ListedRecord] = []
    scanned = 0
    async for position, listed in scan_trips(gateway, caller, wanted, after.encode("latin-1")):
        if scanned == SCAN_MAX_RECORDS:
            return found, after
        if listed is not None and gateway.unreadable.map({listed.key: listed}, keep).get(listed.key):
            if len(found) == limit:  # only now, so that `next` does not reveal that hidden trips follow
                return found, after
            found.append(listed)
        scanned += 1
        after = position.decode("latin-1")
    return found, None


async def _selected(
    gateway: Gateway, caller: Principal, keys: list[str], plates: Collection[str], wanted: TripFilter
) -> dict[str, wire.ListedRecord]:
    keys = [key for key in keys if key.startswith(movement_key(""))]
    raws = await gateway.pool.records(keys) if keys else {}

    def is_wanted(movement: Movement) -> bool:
        has_vehicle = not wanted.vehicle or not vehicles_of(movement).isdisjoint(plates)
        has_goods = not wanted.ucr or wanted.ucr in movement.came_with()
        return has_vehicle and has_goods and wanted.period.includes(movement.plan.planned_ms)

    matches = gateway.unreadable.map(await visible_movements(gateway, caller, raws), is_wanted)
    return {key: wire.ListedRecord(key=key, value=raws[key]) for key, is_match in matches.items() if is_match}
