"""Recognises plans that their truck has not used.

### Unused plans

A lane finds a plan by its plate, so it would record a new load on a forgotten plan. With `cancels_unused_plans`, the
connector cancels a plan of its own that has no reading, finding, note or later step `plan_lapse_s` after it was made or
wanted. The vehicle's next request is then planned as usual. Only an officer starts any other plan of that age.

With or without that setting, an officer starts a plan if a request for other declarations came for its vehicle:

- before the plan's first reading, and with other tariff codes or another declarant; or
- after the plan had been idle for a day.

So a shuttle may request more of the same goods at once, and any goods when it has weighed in.
"""

from __future__ import annotations

from collections.abc import Iterable

from comity._contracts.declaration.record import load_declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import LOADED, REFUSED, Movement
from comity._contracts.escort.summary.remarks import declared_items
from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.plain_record import load_plain
from comity._contracts.kernel.working_set import WorkingSet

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
    if (request.departure, request.vehicle) != (plan.departure, record.vehicle):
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
