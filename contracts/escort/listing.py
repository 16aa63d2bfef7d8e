"""How movements are listed, and who must act on them next."""

from __future__ import annotations

from collections.abc import Iterator

from comity.contracts.escort.record import Movement
from comity.contracts.escort.views import movement_pending
from comity.contracts.kernel.listing import Listing, Summary, Task
from comity.contracts.kernel.plain_view import task_of
from comity.contracts.kernel.working_set import WorkingSet


def _summary(record: Movement) -> Summary:
    return Summary(record.state, record.since_ms, record.plan.planned_ms, vehicle=record.vehicle or "")


def _tasks(record: Movement, working: WorkingSet) -> Iterator[Task]:
    return map(task_of, movement_pending(record))


LISTING = Listing(_summary, _tasks, ignores=("position", "position_count", "batch_count", "late_reports", "flagged"))
