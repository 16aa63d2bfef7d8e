"""Brings approved proposals into force, in the first block that reaches their height."""

from dataclasses import replace

from comity._contracts.governance.changes import ChangeContext, take_effect
from comity._contracts.governance.record import APPROVED, IN_FORCE, load_proposal, proposal_key, put_schedule, schedule
from comity._contracts.kernel.working_set import WorkingSet

# Stored instead of a participant id when reaching a height caused the transition.
HEIGHT = "height"


def apply_scheduled_proposals(working: WorkingSet, height: int, time_ms: int) -> int:
    """Apply, in order, all approved proposals whose height is reached, and return their number."""
    waiting = schedule(working)
    due = [entry for entry in waiting if entry[0] <= height] if waiting else []
    if not due:
        return 0
    put_schedule(working, waiting[len(due) :])
    for _, name in due:
        record = load_proposal(working, name)
        if record is None or record.state != APPROVED:
            raise LookupError(
                f"proposal {name} is scheduled for height {height} but is not approved: got {record!r:.200}"
            )
        proposed_ms = record.approvals[0].time_ms
        effect = ChangeContext(working, record.id, record.statement, record.by, time_ms, height, proposed_ms)
        take_effect(effect, record.changes)
        ended = replace(
            record, state=IN_FORCE, since_ms=time_ms, since_height=height, since_statement=None, by=HEIGHT, reason=""
        )
        working.put(proposal_key(name), ended)
    return len(due)
