"""How movements are listed, and who must act on them next."""

from collections.abc import Iterator
from dataclasses import replace

from comity._contracts.declaration.note_retraction import retraction_tasks
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.holds import standing_stops
from comity._contracts.escort.proposals import live_proposals
from comity._contracts.escort.record import OFFERED, PLANNED, STARTED, Movement
from comity._contracts.escort.rules.listed_producers import has_unclear_producers
from comity._contracts.escort.rules.scales import scale_key
from comity._contracts.escort.rules.second_source import withdrawn_sources
from comity._contracts.escort.timeline import CLOSED, ENDED
from comity._contracts.escort.versions import rules_in_force
from comity._contracts.escort_views.objections import freeing_tasks
from comity._contracts.governance.record import authorities, contract_version
from comity._contracts.kernel.listing import Listing, Summary, Task
from comity._contracts.kernel.machine import OFFICER, TERMINAL
from comity._contracts.kernel.notes import note_tasks, notes_of
from comity._contracts.kernel.recall_notes import notes_with_own_task, recall_tasks, recalls_in, unacknowledged_results
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import Participant
from comity._contracts.registry.withdrawn_signers import Withdrawal, withdrawal_of
from comity._contracts.verdict.next_steps import LIFT_STOP, next_tasks

_AT_A_POST = (PLANNED, OFFERED)
# Since this version, an officer may sign in the place of a gate.
_FIRST_BY_HAND_VERSION = 3
_FIRST_OWN_STOP_VERSION = 9


def _summary(record: Movement) -> Summary:
    return Summary(record.state, record.since_ms, record.plan.planned_ms, vehicle=record.vehicle or "")


def _tasks(record: Movement, working: WorkingSet) -> Iterator[Task]:
    """A truck that stands at a post waits for its officers as much as for its gate: the post may have no devices."""
    is_at_post = record.state in _AT_A_POST or (record.state == STARTED and record.truck_at_border_ms is not None)
    for task in _pending_tasks(record, working):
        if _needs_check_of_producers(task, record, working):
            yield Task.of(task.events, task.by, (OFFICER,), "check_producers")
        elif is_at_post and task.roles == (TERMINAL,) and contract_version(working, "escort") >= _FIRST_BY_HAND_VERSION:
            yield replace(task, roles=(TERMINAL, OFFICER))
        elif task.events == LIFT_STOP:
            yield from _for_each_holder(task, record, working)
        elif task.code == "second_answer":
            yield Task.of(task.events, task.by, task.roles, task.code, detail=_second_answer_reason(record, working))
        else:
            yield task
    yield from retraction_tasks(timeline_of(record).notes, working)
    for side in (record.plan.departure, record.plan.destination):
        for recall in unacknowledged_results(timeline_of(record).notes, record.plan.mrn, side):
            yield Task.of(["note"], side, (OFFICER,), "recall_adverse", about=recall.hex())
    if timeline_of(record).phase in (ENDED, CLOSED):
        yield from note_tasks(notes_with_own_task(timeline_of(record).notes, record.plan.mrn))


def _needs_check_of_producers(task: Task, record: Movement, working: WorkingSet) -> bool:
    rules = rules_in_force(working) if task.events[0] in ("start", "offer") else None
    is_checked = rules is not None and rules.officer_checks_listed_producers
    return is_checked and has_unclear_producers(working, record, task.events[0])


def _discounts_withdrawn_signers(working: WorkingSet) -> bool:
    rules = rules_in_force(working)
    return rules is not None and rules.discounts_withdrawn_signers


def explain_withdrawal(withdrawal: Withdrawal, working: WorkingSet) -> str:
    return withdrawal.explain(is_enforced=_discounts_withdrawn_signers(working))


def _pending_tasks(record: Movement, working: WorkingSet) -> Iterator[Task]:
    """Yield the next steps. A ruling whose signer is withdrawn goes back to that side, and holds up no other task."""
    for proposal in live_proposals(record.timeline) if record.timeline else ():
        if withdrawal := withdrawal_of(working, proposal.by, proposal.recorded_ms):
            yield withdrawal.task(
                [proposal.event], proposal.authority, is_enforced=_discounts_withdrawn_signers(working)
            )
            timeline = timeline_of(record).copy()
            timeline.proposals = tuple(each for each in timeline.proposals if each.terms != proposal.terms)
            record = record.amended(timeline=timeline)
    yield from next_tasks(record)


def _second_answer_reason(record: Movement, working: WorkingSet) -> str:
    timeline = timeline_of(record)
    for finding in timeline.findings:
        if finding.number in timeline.supplement.additions.awaiting_second:
            for withdrawal in withdrawn_sources(working, timeline, finding).values():
                return explain_withdrawal(withdrawal, working)
    return ""


def _for_each_holder(task: Task, record: Movement, working: WorkingSet) -> list[Task]:
    """Give the lifting of a stop to the sides that can lift it."""
    holders = standing_stops(working, timeline_of(record))
    if not holders or contract_version(working, "escort") < _FIRST_OWN_STOP_VERSION:
        return [task]
    return [task if side == task.by else Task.of(["resume"], side, task.roles) for side in holders]


def _scale_tasks(record: Participant, working: WorkingSet) -> Iterator[Task]:
    """Ask for a note on a scale that has been outvoted often since its authority last made one."""
    row = working.row(scale_key(record.id)) if TERMINAL in record.roles else None
    noted_ms = max(
        (each.recorded_ms for each in notes_of(record.notes) if each.authority == record.authority), default=0
    )
    if row is not None and int(row[0]) > noted_ms:
        yield Task.of(["note"], record.authority, (OFFICER,), "scale_outvoted")


def _participant_tasks(record: Participant, working: WorkingSet) -> Iterator[Task]:
    notes = notes_of(record.notes)
    if recalls_in(notes, record.id):
        yield from recall_tasks(notes, record.id, authorities(working))
    yield from _scale_tasks(record, working)


LISTING = Listing(_summary, _tasks, ignores=("position", "position_count", "batch_count", "late_reports", "flagged"))
# For the versions in which a second scale can outvote the first.
LISTING_WITH_SCALES = replace(LISTING, adds_tasks={"registry": _participant_tasks, "declaration": freeing_tasks})
