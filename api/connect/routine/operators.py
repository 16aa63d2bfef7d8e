"""Decides whether a request names only its sender's own equipment.

### Whose truck it is

A plan occupies its vehicle, so a rival's request, or a mistyped plate, must not get one. The connector plans a tractor,
a trailer or a container only for:

- the carrier that its [attested entry](docs/reference/readings.md#the-register-of-vehicles) on this side names, which
  an adopted entry takes from the other side; or
- the carrier of its last started trip, unless the entry has named a carrier since then.

A container that one of the request's declarations names needs neither, unless it is attested for another carrier.

A truck's computer reads and reports the trip that names it. It must be listed for the carrier in
`[routine.plan.trucks]`, or have made its last trip for that carrier or in this tractor.

An officer plans any other request. Its carrier gets the same answer whether or not the equipment has a trip. After that
trip has started, the equipment counts as that carrier's.
"""

from collections.abc import Callable, Sequence
from fnmatch import fnmatchcase

from comity._api.connect.config import RoutineRule
from comity._api.connect.followers.trip_index import LastStart
from comity._api.connect.routine.unplanned import NotPlannedError
from comity._contracts.declaration.record import Declaration
from comity._contracts.equipment.record import RegisterEntry, attested_entry
from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.working_set import WorkingSet

LastStartOf = Callable[[str], LastStart | None]  # by plate, container number or the id of a truck's computer


def check_operator(
    request: Trip, declarations: Sequence[Declaration], working: WorkingSet, last: LastStartOf, rule: RoutineRule
) -> None:
    """Raise NotRoutineError unless all equipment that a request would occupy is its carrier's."""
    terms = request.view()["terms"]
    declared = {number for each in declarations for number in each.content.containers}
    for name in filter(None, (request.vehicle, terms.get("trailer"), *terms.get("containers", ()))):
        entry = attested_entry(working, request.departure, name)
        if name not in declared or (entry and entry.carrier):
            _expect_operator(request, name, _operators(entry, last(name)))
    if computer := terms.get("truck"):
        start = last(computer)
        if start is None or start != last(request.vehicle):
            listed = (firm for firm, ids in rule.trucks.items() if any(fnmatchcase(computer, each) for each in ids))
            _expect_operator(request, computer, [*dict.fromkeys((*listed, *([start.carrier] if start else ())))])


def _expect_operator(request: Trip, name: str, operators: Sequence[str]) -> None:
    if request.carrier not in operators:
        known = f"is known as that of {' and '.join(operators)}" if operators else "has no known carrier"
        raise NotPlannedError("operator", name, detail=f"{name} {known}")


def _operators(entry: RegisterEntry | None, start: LastStart | None) -> list[str]:
    if entry is None or not entry.carrier:
        return [start.carrier] if start else []
    is_lent = start is not None and start.time_ms > entry.recorded_ms and start.carrier != entry.carrier
    return [entry.carrier, start.carrier] if start and is_lent else [entry.carrier]
