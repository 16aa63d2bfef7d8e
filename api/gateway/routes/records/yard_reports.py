"""Takes the status report of a yard's lane, which belongs to a trader and not to customs.

### A yard's lane

A yard's lane gets and enforces only the holds on the trips that it may see, without the officer's name.

A dishonest yard could report a rival's truck as its own, so that an officer's order would hit the rival. So orders at a
yard's lane are narrower:

- `hold` concerns the trip on the screen only if the yard may see that trip, and otherwise just the plate that is shown.
- `release` lifts only the holds on that trip, and those that were placed on this visit.
- A hold that only the yard reports is listed under its name, and does not show on the trip.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.files.storage.threads import read_for_lanes, write_for_lanes
from comity._api.gateway.holds.hold import TruckHold, identifiers_of, spellings_of, stopping_names
from comity._api.gateway.models.lanes import LaneStatus, LaneTruck
from comity._api.gateway.records.trips import board_row, by_key, listed_movements, visible_movements
from comity._api.protocol.lanes import READING
from comity._api.protocol.plates import plates_are_alike, plates_are_similar
from comity._contracts.escort.lane_steps import WEIGH_OUT, WEIGH_OUT_WITHIN_MS
from comity._contracts.escort.record import Movement, movement_key
from comity._contracts.queries.lists import UNDER_WAY


async def take_yard_report(gateway: Gateway, yard: Principal, status: LaneStatus) -> dict[str, Any]:
    """Store as much of a yard's report as can be trusted, and return the answer for its lane."""
    keys = {movement_key(mrn) for truck in status.trucks for mrn in (truck.movement, truck.claimed_movement) if mrn}
    trips = await visible_movements(gateway, yard, await gateway.pool.records(sorted(keys))) if keys else {}
    overview = await read_for_lanes(gateway.lane_board.hold_overview)
    stored_ids = overview.own.by_id.keys()
    of_customs = [hold for hold in overview.holds if hold.by != yard.id]
    own_ids = {hold.id for hold in status.other_holds} - {hold.id for hold in of_customs}

    now_s = gateway.access.now_s
    report = status.model_dump()
    report["trucks"] = [_checked_truck(yard, truck, trips, of_customs, own_ids, now_s) for truck in status.trucks]
    report["other_holds"] = [hold | {"by": yard.id, "entry": 0, "closure": None} for hold in report["other_holds"]]
    if report["local_lifts"] is not None:
        report["local_lifts"] = [lift for lift in report["local_lifts"] if lift["id"] in stored_ids]

    names = {name for trip in trips.values() for name in _names_at_yard(yard, trip, now_s)}
    names |= await _names_of_open_trips(gateway, yard) if stored_ids else set()

    def holds_for_yard(holds: Sequence[TruckHold]) -> list[TruckHold]:
        spellings = spellings_of([*names])
        shown = (hold._replace(names=_names_among(hold, spellings, plates_are_alike)) for hold in holds)
        return [hold._replace(by=yard.authority, entry=0) for hold in shown if hold.names]

    return await write_for_lanes(gateway.lane_board.report, yard.id, report, holds_for_yard)


def _names_at_yard(yard: Principal, trip: Movement, now_s: float) -> list[str]:
    """Return the names whose holds stop a trip at a yard. A truck may be weighed out after its discharge."""
    weighs_out = WEIGH_OUT in yard.steps and yard.authority == trip.plan.destination
    is_recent = now_s * 1000 - trip.since_ms <= WEIGH_OUT_WITHIN_MS
    return identifiers_of(trip) if weighs_out and is_recent else stopping_names(trip)


def _checked_truck(
    yard: Principal,
    truck: LaneTruck,
    trips: Mapping[str, Movement],
    holds: Sequence[TruckHold],
    own_hold_ids: Collection[str],
    now_s: float,
) -> dict[str, Any]:
    """Return a reported truck, with the gateway's own account of what `hold` would place and `release` would lift."""
    visit = f"visit:{yard.id}:{truck.visit}"
    trip = trips.get(movement_key(truck.movement))
    known = spellings_of([visit, *(_names_at_yard(yard, trip, now_s) if trip else ())])
    vehicle = trip.vehicle if trip else truck.vehicle
    names = [visit, trip.plan.mrn, trip.vehicle] if trip else [visit, vehicle or truck.read.vehicle]
    liftable = [hold.id for hold in holds if _names_among(hold, known, plates_are_similar)]
    liftable += [hold_id for hold_id in truck.holds or () if hold_id in own_hold_ids]
    return truck.model_dump() | {
        "movement": truck.movement if trip else "",
        "claimed_movement": truck.claimed_movement if movement_key(truck.claimed_movement) in trips else "",
        "vehicle": vehicle,
        "hold_names": [names] * max(1, len(truck.hold_names)),  # the lane numbers its copies of these holds alike
        "holds": liftable,
    }


async def _names_of_open_trips(gateway: Gateway, yard: Principal) -> set[str]:
    names: set[str] = set()
    after: str | None = ""
    while after is not None:
        listed, _, after, _ = await listed_movements(gateway, UNDER_WAY, after)
        rows = gateway.unreadable.map(by_key(listed), board_row).values()
        names.update(name for row in rows if row.named.include(yard) for name in row.stopping_names)
    return names


def _names_among(hold: TruckHold, known: Collection[str], fits: Callable[[str, str], bool]) -> list[str]:
    """Return those names of a hold that are known, and its camera readings that fit a known plate."""

    def is_known(name: str) -> bool:
        if not name.startswith(READING):
            return name in known
        return any(fits(name.removeprefix(READING), plate) for plate in known if "/" in plate)

    return [*filter(is_known, hold.names)]
