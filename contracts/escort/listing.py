"""How movements are listed, and who must act on them next."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.holds import standing_stops
from comity._contracts.escort.record import OFFERED, PLANNED, STARTED, Movement
from comity._contracts.escort.rules.scales import scale_key
from comity._contracts.escort.summary.next_steps import LIFT_STOP
from comity._contracts.escort.timeline import CLOSED, ENDED
from comity._contracts.escort.views import movement_pending
from comity._contracts.governance.changes import contract_version
from comity._contracts.kernel.listing import Listing, Summary, Task
from comity._contracts.kernel.machine import OFFICER, TERMINAL
from comity._contracts.kernel.notes import note_tasks, notes_of
from comity._contracts.kernel.plain_view import task_of
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import Participant

_AT_A_POST = (PLANNED, OFFERED)
# Since this version, an officer may sign in the place of a gate.
_FIRST_BY_HAND_VERSION = 3
_FIRST_OWN_STOP_VERSION = 9


def _summary(record: Movement) -> Summary:
    return Summary(record.state, record.since_ms, record.plan.planned_ms, vehicle=record.vehicle or "")


def _tasks(record: Movement, working: WorkingSet) -> Iterator[Task]:
    """A truck that stands at a post waits for its officers as much as for its gate: the post may have no devices."""
    is_at_post = record.state in _AT_A_POST or (record.state == STARTED and record.truck_at_border_ms is not None)
    for task in map(task_of, movement_pending(record)):
        if is_at_post and task.roles == (TERMINAL,) and contract_version(working, "escort") >= _FIRST_BY_HAND_VERSION:
            yield replace(task, roles=(TERMINAL, OFFICER))
        elif task.event == LIFT_STOP:
            yield from _for_each_holder(task, record, working)
        else:
            yield task
    if timeline_of(record).phase in (ENDED, CLOSED):
        yield from note_tasks(timeline_of(record).notes)


def _for_each_holder(task: Task, record: Movement, working: WorkingSet) -> list[Task]:
    """Give the lifting of a stop to the sides that can lift it."""
    holders = standing_stops(working, timeline_of(record))
    if not holders or contract_version(working, "escort") < _FIRST_OWN_STOP_VERSION:
        return [task]
    return [task if side == task.by else replace(task, event="resume", by=side) for side in holders]


def _scale_tasks(record: Participant, working: WorkingSet) -> Iterator[Task]:
    """Ask for a note on a scale that has been outvoted often since its authority last made one."""
    row = working.row(scale_key(record.id)) if TERMINAL in record.roles else None
    noted_ms = max(
        (each.recorded_ms for each in notes_of(record.notes) if each.authority == record.authority), default=0
    )
    if row is not None and int(row[0]) > noted_ms:
        yield Task("note", record.authority, (OFFICER,), "other scales have outvoted this one repeatedly: check it")


LISTING = Listing(_summary, _tasks, ignores=("position", "position_count", "batch_count", "late_reports", "flagged"))
# For the versions in which a second scale can outvote the first.
LISTING_WITH_SCALES = replace(LISTING, adds_tasks={"registry": _scale_tasks})
