"""Puts on record which of a connector's routine steps an officer has taken, so that the figures count them.

It does so only afterwards: an obstacle that passes by itself needs nobody, and no carrier learns of a selection sooner.
"""

from comity._api.connect.config import Routine
from comity._api.connect.followers.records import Intent
from comity._api.connect.routine.sampling import is_selected
from comity._contracts.escort.additions import IN_SHARE, NOT_ROUTINE
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import CLOSED
from comity._contracts.escort.versions import rules_in_force
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._contracts.registry.record import load_participant

# A report outdates a closed trip's certificate. But an officer's unloading closes the trip, and must be counted.
_CLOSED_TRIP_DELAY_MS = 60_000


def referral_of(
    routine: Routine, authority: str, record: Movement, state: StateView, since_ms: int, now_ms: int
) -> Intent | None:
    """Return the next statement that this movement lacks, if any. `since_ms` is when the connector first ran."""
    working, timeline, mrn = WorkingSet(state), timeline_of(record), record.plan.mrn
    rules = rules_in_force(working)
    if rules is None or not rules.knows_lane_equipment:
        return None
    if timeline.phase == CLOSED:
        since_ms = max(since_ms, now_ms - _CLOSED_TRIP_DELAY_MS)
    unreported = routine.rules.keys() - {each.step for each in timeline.supplement.additions.referrals}
    for step in timeline.steps:
        if step.event not in unreported or step.recorded_ms < since_ms:
            continue
        signer = load_participant(working, step.by)
        if signer is not None and OFFICER in signer.roles and signer.authority == authority:
            referral = {"step": step.event, "cause": IN_SHARE if is_selected(routine, step.event, mrn) else NOT_ROUTINE}
            return Intent("escort.read", mrn, f"referral {step.event} {mrn}".encode(), {"left_to_officer": referral})
    return None
