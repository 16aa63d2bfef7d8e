"""How proposals are listed, and whose registrar must decide on them."""

from collections.abc import Iterator

from comity._contracts.governance.record import OPEN, Proposal, authorities
from comity._contracts.kernel.listing import Listing, Summary, Task
from comity._contracts.kernel.machine import REGISTRAR
from comity._contracts.kernel.working_set import WorkingSet


def _summary(record: Proposal) -> Summary:
    return Summary(record.state, record.since_ms, record.approvals[0].time_ms, record.title)


def _tasks(record: Proposal, working: WorkingSet) -> Iterator[Task]:
    if record.state == OPEN:
        for authority in authorities(working):
            if not record.approved_by(authority):
                yield Task.of(["approve", "reject"], authority, (REGISTRAR,))


LISTING = Listing(_summary, _tasks, names=("title",))
