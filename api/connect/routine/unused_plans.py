"""Recognises plans that their truck has not used.

### Unused plans

Sometimes a carrier requests a trip and never makes it. When the truck comes weeks later, the lane would find the
forgotten plan by its plate, and record the new load on it.

With `cancels_unused_plans`, the connector cancels its own plans after `plan_lapse_s` (by default seven days), if
nothing has happened on them. That time runs from the planning, or from the requested time of the trip if that is later.
Any other plan of that age can be started only by an officer.

Suppose that a carrier requests a trip with other declarations while its vehicle still has a plan. The request could be
meant to replace that plan, so it is unclear which goods the truck has. With or without `cancels_unused_plans`, an
officer must start the plan if the new request came:

- before the plan's first reading, and with other tariff codes or another declarant; or
- after the plan had been idle for a day.

A truck that shuttles therefore needs no officer. Its carrier may request the next trip at once for the same goods and
declarant. For other goods, the carrier should wait until the truck has weighed in for the present trip.
"""

from collections.abc import Iterable

from comity._contracts.declaration.record import load_declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import LOADED, REFUSED, Movement
from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.plain_record import load_plain
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.standing.exports import declared_items

# Every copy of the connector recognises such a cancellation on the ledger by this reason, so it must not change.
CANCELLATION = {"result": "cancelled", "reason_code": "other", "reason": "The plan was not used in time."}
_IDLE_MS = 86_400_000


def request_of(record: Movement, working: WorkingSet) -> Trip | None:
    reference = timeline_of(record).supplement.request
    return load_plain(Trip, working, reference) if reference else None


def is_untouched(record: Movement, planner: str) -> bool:
    """Return whether this participant has planned a movement, and nobody has done anything with it since."""
    timeline = timeline_of(record)
    has_traces = timeline.readings or timeline.findings or timeline.notes or timeline.proposals or timeline.flags
    return [step.by for step in timeline.steps] == [planner] and not has_traces


def due_ms(record: Movement, request: Trip | None) -> int:
    """Return when the carrier meant to use a plan."""
    wanted_ms = 0 if request is None else int(request.view()["terms"].get("wanted_ms", 0))
    return max(record.plan.planned_ms, wanted_ms)


def was_cancelled_as_unused(record: Movement) -> bool:
    """An officer can type the same reason, so it does not count for a truck that was loaded or had a finding."""
    timeline = timeline_of(record)
    was_used = bool(timeline.findings) or any(step.what == LOADED for step in timeline.steps)
    return record.state == REFUSED and record.reason.endswith(CANCELLATION["reason"]) and not was_used


def may_replace(request: Trip, record: Movement, working: WorkingSet) -> bool:
    """Return whether the carrier may have meant a request in place of an unstarted plan, and not after it."""
    plan = record.plan
    if (request.carrier, request.departure, request.vehicle) != (plan.carrier, plan.departure, record.vehicle):
        return False
    planned = {ucr for ucr, _ in plan.declarations}
    requested = set(request.view()["terms"].get("declarations", ()))
    if request.mrn == plan.mrn or request.requested_ms < plan.planned_ms or planned == requested:
        return False
    times_ms = (reading.recorded_ms for reading in timeline_of(record).readings)
    earlier_ms = [time_ms for time_ms in times_ms if time_ms <= request.requested_ms]
    if request.requested_ms - max(earlier_ms, default=plan.planned_ms) >= _IDLE_MS:
        return True
    return not earlier_ms and _goods(planned, working) != _goods(requested, working)


def _goods(ucrs: Iterable[str], working: WorkingSet) -> set[tuple[str, str]]:
    declarations = filter(None, (load_declaration(working, ucr) for ucr in ucrs))
    return {(declaration.declarant, code) for declaration in declarations for code, _ in declared_items(declaration)}
