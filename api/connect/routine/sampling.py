"""Selects the share of routine steps that officers take.

### The officers' share

With `officer_percent = 5` in a step's section, the connector leaves that step to an officer for a random sample of
about one record in twenty. Nobody can predict the selection without the secret in `secret_file`. Give every copy of the
connector the same secret, and do not change it while selected trucks wait.

The random sample never applies to the step of planning, because the carrier could withdraw its request and ask again
until it is not selected. A carrier learns that its start was selected only when its truck is sealed.

A carrier whose truck was selected, or [kept back](#routine-steps), could avoid the officer with a new plan. So the
connector starts no other trip with that tractor, that trailer or one of those containers. This lasts until an officer
starts such a trip, or until seven days after the first plan was cancelled.

The carrier might also move the goods to another truck. So after the cancellation, an officer must start the next truck
that is sealed for each of those declarations, unless the plan was cancelled as [unused](#unused-plans).
"""

import hmac
from collections.abc import Iterable, Sequence

from comity._api.connect.config import Routine
from comity._api.connect.routine.evidence import is_weighed_in
from comity._api.connect.routine.unused_plans import was_cancelled_as_unused
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import REFUSED, SEALED, STARTED, Movement
from comity._contracts.escort.rules.equipment_history import equipment_of, last_officer_start_ms, sealed_ms
from comity._contracts.escort.timeline import PLANNED
from comity._contracts.kernel.working_set import WorkingSet

_REMEMBERED_MS = 7 * 86_400_000
_HARMLESS = ("trader_request", "data_error", "equipment_fault", "vehicle_fault", "outage")


def is_selected(routine: Routine, step: str, subject: str) -> bool:
    digest = hmac.digest(routine.secret, f"comity.routine.v1 {step} {subject}".encode(), "sha256")
    return step in routine.rules and int.from_bytes(digest[:8]) % 10_000 < routine.rules[step].officer_percent * 100


def is_selected_and_unstarted(routine: Routine, record: Movement, now_ms: int) -> bool:
    """Return whether a carrier may have learnt that this truck was selected, and no officer has started it."""
    timeline = timeline_of(record)
    steps = {each.what for each in timeline.steps}
    was_ready = is_weighed_in(record) if record.extension.empty else SEALED in steps
    is_drawn = was_ready or was_cancelled_as_unused(record)  # letting a plan expire gives no second draw
    is_recent = timeline.phase == PLANNED or now_ms - record.since_ms < _REMEMBERED_MS
    return is_drawn and STARTED not in steps and is_recent and is_selected(routine, "start", record.plan.mrn)


def is_kept_back(record: Movement, now_ms: int) -> bool:
    """Return whether a finding or an officer has kept this truck from starting, which a new request must not evade."""
    timeline = timeline_of(record)
    if timeline.phase == PLANNED:
        return bool(timeline.open_findings()) or any(each.void for each in timeline.steps)
    is_cancelled = record.state == REFUSED and all(each.void or each.what != STARTED for each in timeline.steps)
    is_harmless = timeline.reason_code in _HARMLESS or was_cancelled_as_unused(record)
    has_cause = not is_harmless or bool(timeline.open_findings())
    return is_cancelled and has_cause and now_ms - record.since_ms < _REMEMBERED_MS


def _stopped_ms(record: Movement) -> int:
    """A yard can add readings to a cancelled plan, which must not change which truck is its next."""
    timeline = timeline_of(record)
    return max(record.since_ms, sealed_ms(timeline))


def replaced_by(
    record: Movement, stopped: Iterable[Movement], unstarted: Sequence[Movement], working: WorkingSet
) -> str | None:
    """Return the MRN of a selected or kept-back truck in whose place this one may be going."""
    side = record.plan.departure
    for other in (each for each in stopped if each.plan.departure == side and each.plan.mrn != record.plan.mrn):
        since_ms = _stopped_ms(other)
        shared = {*equipment_of(record)} & {*equipment_of(other)}
        # A truck that still waits keeps its share of the declaration, so the next one carries other goods.
        if timeline_of(other).phase != PLANNED and not was_cancelled_as_unused(other):
            shared |= {ucr for ucr, _ in other.plan.declarations if _is_next(record, ucr, since_ms, unstarted)}
        if any(last_officer_start_ms(working, side, each) < since_ms for each in shared):
            return other.plan.mrn
    return None


def _is_next(record: Movement, ucr: str, since_ms: int, unstarted: Sequence[Movement]) -> bool:
    """Return whether no other waiting truck of a declaration was sealed between a time and this one."""
    own = (each for each in (record, *unstarted) if ucr in dict(each.plan.declarations))
    sealings = ((sealed_ms(timeline_of(each)), each.plan.mrn) for each in own)
    return min((each for each in sealings if each[0] >= since_ms), default=(0, ""))[1] == record.plan.mrn
