"""Decides whether a request names only its sender's own equipment.

### Whose truck it is

A plan occupies its vehicle, so a rival's request, or a mistyped plate, must not get one. The connector plans a tractor,
a trailer or a container only for:

- the carrier that its [attested entry](docs/reference/readings.md#the-register-of-vehicles) on this side names, which
  an adopted entry takes from the other side; or
- the carrier of its last started trip, unless the entry has named a carrier since then.

A container that one of the request's declarations names needs neither. A truck's computer must have made its last trip
for this carrier or in this tractor, unless both are new. If a request names another firm's new computer by mistake,
an officer corrects that trip with the reason `data_error`.

An officer plans any other request. Its carrier gets the same answer whether or not the equipment has a trip. After that
trip has started, the equipment counts as that carrier's.
"""

from collections.abc import Callable, Sequence

from comity._api.connect.followers.trip_index import LastStart
from comity._api.connect.routine.unplanned import NotPlannedError
from comity._contracts.declaration.record import Declaration
from comity._contracts.equipment.record import attested_entry
from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.working_set import WorkingSet

LastStartOf = Callable[[str], LastStart | None]  # by plate, container number or the id of a truck's computer


def check_operator(request: Trip, declarations: Sequence[Declaration], working: WorkingSet, last: LastStartOf) -> None:
    """Raise NotRoutineError unless all equipment that a request would occupy is its carrier's."""
    terms = request.view()["terms"]
    declared = {number for each in declarations for number in each.content.containers}
    plates = filter(None, (request.vehicle, terms.get("trailer")))
    for name in (*plates, *(each for each in terms.get("containers", ()) if each not in declared)):
        _expect_operator(request, name, _operators(name, request.departure, working, last(name)))
    if "truck" in terms and (start := last(terms["truck"])) != last(request.vehicle):
        _expect_operator(request, terms["truck"], [start.carrier] if start else [])


def _expect_operator(request: Trip, name: str, operators: Sequence[str]) -> None:
    if request.carrier not in operators:
        detail = f"it is known as that of {' and '.join(operators)}" if operators else "it has no known carrier"
        raise NotPlannedError("operator", name, detail=detail)


def _operators(name: str, authority: str, working: WorkingSet, start: LastStart | None) -> list[str]:
    entry = attested_entry(working, authority, name)
    if entry is None or not entry.carrier:
        return [start.carrier] if start else []
    is_lent = start is not None and start.time_ms > entry.recorded_ms and start.carrier != entry.carrier
    return [entry.carrier, start.carrier] if start and is_lent else [entry.carrier]
