"""Warns an officer whose plan would occupy another carrier's vehicle. The console translates these texts."""

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.records.trip_filter import TripFilter, scan_trips
from comity._api.gateway.routes.remote_state import evaluate_on_snapshot
from comity._api.protocol.problems import Problem
from comity._contracts.equipment.record import attested_entry
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, decode_movement
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.started_equipment import started_equipment

ATTESTED_FOR_ANOTHER = "the vehicle or its trailer is attested for another carrier"
LAST_USED_BY_ANOTHER = "the vehicle or its trailer made its last trip for another carrier"


async def carrier_warnings(gateway: Gateway, caller: Principal, planned: Movement) -> list[str]:
    plan, plates = planned.plan, [*filter(None, (planned.vehicle, timeline_of(planned).trailer))]
    entries = await evaluate_on_snapshot(
        gateway, lambda state: [attested_entry(WorkingSet(state), plan.departure, plate) for plate in plates]
    )
    warnings = set()
    for plate, entry in zip(plates, entries, strict=True):
        owner, attested_ms = (entry.carrier, entry.recorded_ms) if entry and entry.carrier else (plan.carrier, 0)
        started_ms, user = await _last_start(gateway, caller, plate)
        if owner != plan.carrier:
            warnings.add(ATTESTED_FOR_ANOTHER)
        elif user != plan.carrier and started_ms > attested_ms:
            warnings.add(LAST_USED_BY_ANOTHER)
    return sorted(warnings)


async def _last_start(gateway: Gateway, caller: Principal, plate: str) -> tuple[int, str]:
    """Return when a plate last started a trip, and for which carrier. The time is 0 if that is unknown."""
    try:
        async for _, listed in scan_trips(gateway, caller, TripFilter(plate)):
            trip = None if listed is None else decode_movement(listed.value)
            if trip and plate in (started := started_equipment(trip)).own:
                return started.time_ms, trip.plan.carrier
    except Problem as problem:
        if problem.code != "index_incomplete":  # a trial must also work while the index is rebuilt
            raise
    return 0, ""
