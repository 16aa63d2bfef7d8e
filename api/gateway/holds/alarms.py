"""Works out which trips, plates and containers belong to the truck of an alarm, and holds them.

The console, the command and a lane that was cut off all give only one plate or MRN.
"""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Final, NamedTuple

import structlog

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import read_for_lanes, write_for_lanes
from comity._api.gateway.holds.context import HoldContext
from comity._api.gateway.holds.hold import identifiers_of, names_since
from comity._api.gateway.holds.store import TOO_MANY_HOLDS
from comity._api.gateway.models.lanes import LaneClosure, OrderRequest, ReportedHold
from comity._api.gateway.upstream.current_movements import CurrentMovementSource
from comity._api.gateway.upstream.plates import plates_meant
from comity._api.protocol.lanes import MAX_HOLDS, alarm_finding, alarm_hold_id
from comity._api.protocol.problems import Problem
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, decode_movement
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn
from comity._contracts.kernel.identify import normalise_identifier
from comity._contracts.kernel.typed_plates import typed_vehicle
from comity._contracts.queries.endings import has_ended

# A lane must get its answer even if the validators give none.
_TAKE_OVER_TIMEOUT_S: Final = 3.0
# Lanes must not use up the room that officers need. They get half of what the holds without an alarm leave.
_ROOM_FOR_LANES: Final = MAX_HOLDS // 2

log = structlog.get_logger("comity.api.gateway.holds.alarms")


class Truck(NamedTuple):
    name: str  # the plate or MRN that was given
    plate: str
    trips: list[Movement]  # the open ones

    @property
    def is_expected(self) -> bool:
        """Whether the name belongs to an open trip. Otherwise it may be mistyped, or copied from an old paper."""
        return any(self.name in (self.plate, trip.plan.mrn) for trip in self.trips)

    @property
    def identifiers(self) -> list[str]:
        return [*dict.fromkeys((self.plate, *(name for trip in self.trips for name in identifiers_of(trip))))]


async def _open_trips(context: HoldContext, plate: str, since_ms: int) -> list[Movement]:
    source = CurrentMovementSource(context.pool)
    matches = await source.find("vehicle", plate, b"", 0)
    trips = map(decode_movement, (await source.records(match.key for match in matches.found)).values())
    return [trip for trip in trips if not has_ended(trip.state) and plate in names_since(trip, since_ms)]


async def _truck_with_mrn(context: HoldContext, mrn: str, since_ms: int) -> Truck:
    """Return the truck with all its open trips, because an officer may copy the MRN of a shuttle's last or next."""
    named = await context.trip(mrn)
    if named is None:
        raise Problem("not_found", f"there is no movement {mrn}")
    others = [trip for trip in await _open_trips(context, named.vehicle, since_ms) if trip.plan.mrn != mrn]
    return Truck(mrn, named.vehicle, others if has_ended(named.state) else [named, *others])


async def _trucks_with_plate(context: HoldContext, typed: str, since_ms: int) -> list[Truck]:
    """Return each truck that a plate may mean, which can be several if it lacks its country or province."""
    plate = ""
    with suppress(IdentifierError):
        plate = typed_vehicle(typed)
    if plate and (trips := await _open_trips(context, plate, since_ms)):
        return [Truck(plate, plate, trips)]
    country, _, number = (plate or typed).rpartition("/")
    spelled = [each for each in await plates_meant(context.pool, number) if each.startswith(country)] if number else []
    trucks = [Truck(each, each, await _open_trips(context, each, since_ms)) for each in spelled]
    return [truck for truck in trucks if truck.trips] or ([Truck(plate, plate, [])] if plate else [])


async def _trucks_meant(context: HoldContext, typed: str, since_ms: int) -> list[Truck]:
    try:
        mrn = normalise_identifier(parse_mrn, typed)
    except IdentifierError:
        return await _trucks_with_plate(context, typed.strip(), since_ms)
    return [await _truck_with_mrn(context, mrn, since_ms)]


# ---- an officer's order


def _check_request(given: OrderRequest) -> None:
    if given.truck and given.movement:
        raise Problem("bad_request", "expected either truck or movement, got both")
    if given.harmless and not (given.truck and (given.reason.strip() or given.dry_run)):
        raise Problem("bad_request", "harmless: expected a truck and a reason")


async def _named_truck(context: HoldContext, given: OrderRequest) -> Truck:
    """Return the one truck that an order names. A mistyped name must leave the alarm open."""
    typed = given.truck or given.movement
    trucks = await _trucks_meant(context, typed, given.visit)
    if len(trucks) != 1:
        choices = f", which may mean {' or '.join(truck.name for truck in trucks)}" if trucks else ""
        expected = "an MRN, or a whole plate with its country"
        raise Problem("bad_identifier", f"truck: expected {expected}, got {typed!r:.60}{choices}")
    (truck,) = trucks
    if not (truck.is_expected or given.unexpected or given.movement or given.dry_run):
        raise Problem("not_found", f"no open trip has {truck.name}")
    return truck


async def _release_of(context: HoldContext, given: OrderRequest, truck: Truck) -> tuple[list[Movement], dict[str, Any]]:
    """Return the trips that get a harmless alarm's finding, and what the officer must sign to let them go."""
    alarm = await read_for_lanes(context.board.open_alarm, given.terminal, given.lane, given.visit)
    if alarm is None:
        raise Problem("bad_request", "harmless: the lane has not yet reported this alarm")
    named = [trip for trip in truck.trips if trip.plan.mrn == truck.name]
    here = [trip for trip in truck.trips if timeline_of(trip).milestone in alarm["milestones"]]
    trips = here or named or truck.trips
    systems = [alarm["source"]] if alarm["required"] and here else []
    return trips, {"held": [], "finding": alarm_finding(alarm["source"]), "stands_in_for": systems}


async def close_alarm(
    context: HoldContext, given: OrderRequest, order: dict[str, Any], order_id: str
) -> dict[str, Any]:
    """Hold the truck that an order names, leave the order for its lane, and return the receipt."""
    _check_request(given)
    receipt: dict[str, Any] = {"id": ""}
    held: list[str] = []
    if given.truck or given.movement:
        truck = await _named_truck(context, given)
        trips, outcome = truck.trips, {"held": truck.identifiers}
        if given.harmless:
            trips, outcome = await _release_of(context, given, truck)
        held = outcome["held"]
        overview = (await read_for_lanes(context.board.hold_overview)).of_customs()
        rows = [_trip_row(trip) | {"held": bool(overview.on(trip))} for trip in trips]
        receipt["truck"] = {"name": truck.name, "expected": truck.is_expected, "trips": rows, **outcome}
        first, *others = [trip.plan.mrn for trip in trips] or [""]
        order = order | {"movement": first, "other_movements": others, "decided": True}
    if not given.dry_run:
        receipt["id"] = order_id
        board = context.board
        place = partial(board.holds.place_for_alarm, order_id, held, order["by"], given.reason) if held else None
        await write_for_lanes(board.order, given.terminal, given.lane, order, receipt, place)
    return receipt


def _trip_row(trip: Movement) -> dict[str, Any]:
    return {"mrn": trip.plan.mrn, "vehicle": trip.vehicle, "trailer": timeline_of(trip).trailer}


# ---- a lane that was cut off


async def take_over_holds(context: HoldContext, lane: Principal, reported: Sequence[ReportedHold]) -> bool:
    """Hold at every lane the trucks of the alarms that were closed at a customs lane. Return whether any is new.

    The lane keeps a hold that cannot be taken over now, and reports it again.
    """
    closures = [(hold.closure, hold.names[0]) for hold in reported if hold.closure and len(hold.names) == 1]
    if not closures:
        return False
    placed = []
    try:
        async with asyncio.timeout(_TAKE_OVER_TIMEOUT_S):
            for closure, name in closures:
                if await _may_place(context, lane, closure.id, name):
                    names = await _names_to_take_over(context, name, closure.since_ms)
                    await write_for_lanes(context.board.holds.place_for_alarm, closure.id, names, lane.id)
                    placed.append(name)
    except (Problem, StorageUnavailable, TimeoutError) as error:
        log.warning("alarm_hold_not_extended", terminal=lane.id, error=type(error).__name__)
        placed += await _hold_as_reported(context, lane, closures)
    return bool(placed)


async def _hold_as_reported(
    context: HoldContext, lane: Principal, closures: Sequence[tuple[LaneClosure, str]]
) -> list[str]:
    """Hold the names without the ledger. They get other ids, so that the lane goes on asking for the whole truck."""
    placed = []
    with suppress(Problem, StorageUnavailable):
        for closure, name in closures:
            provisional_id = f"{closure.id} as reported"
            if await _may_place(context, lane, provisional_id, name):
                await write_for_lanes(context.board.holds.place_for_alarm, provisional_id, [name], lane.id)
                placed.append(name)
    return placed


async def _may_place(context: HoldContext, lane: Principal, closure_id: str, name: str) -> bool:
    """Return whether a lane's hold is new here, and there is room for it."""
    stored = await context.board.holds.known()
    if alarm_hold_id(closure_id, name) in stored.by_id:
        return False
    alarms = sum(hold.kind == "alarm" and not hold.is_signed for hold in stored.by_id.values())
    others = stored.unsigned_count - alarms
    has_room = alarms < _ROOM_FOR_LANES - others // 2
    if not has_room:
        log.error("alarm_hold_refused", terminal=lane.id, error=TOO_MANY_HOLDS)
    return has_room


async def _names_to_take_over(context: HoldContext, name: str, since_ms: int) -> list[str]:
    """Return a name with those of every truck that it may mean, because nobody can be asked which."""
    trucks = []
    try:
        trucks = await _trucks_meant(context, name, since_ms)
    except Problem as problem:
        if problem.code not in ("not_found", "bad_request"):
            raise
    return [*dict.fromkeys((name, *(each for truck in trucks for each in truck.identifiers)))]
