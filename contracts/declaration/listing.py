"""How declarations are listed, and who must act on them next."""

from collections.abc import Iterator

from comity._contracts.declaration.additions import UNDER_CONTROL
from comity._contracts.declaration.export_trucks import truck_count
from comity._contracts.declaration.import_conflicts import (
    differing_numbers,
    has_unconfirmed_conflict,
    refusals_released_since,
)
from comity._contracts.declaration.import_coverage import (
    FIRST_ASSIGNING_VERSION,
    import_questions,
    possible_refusals,
)
from comity._contracts.declaration.note_retraction import retraction_tasks
from comity._contracts.declaration.record import CLEARED, Declaration
from comity._contracts.declaration.views import declaration_tasks
from comity._contracts.governance.record import contract_version
from comity._contracts.kernel.listing import Listing, Summary, Task
from comity._contracts.kernel.machine import OFFICER, SYSTEM
from comity._contracts.kernel.notes import note_tasks
from comity._contracts.kernel.working_set import WorkingSet

_ROUTINE = ("register", "accept", "release")
_STEPS = (*_ROUTINE, "clear")


def _summary(record: Declaration) -> Summary:
    return Summary(record.status, max(record.since_ms, record.recognition.since_ms), record.lodged_ms)


def _tasks(record: Declaration, working: WorkingSet) -> Iterator[Task]:
    # A released declaration is cleared when its goods have left: until then it waits for trucks, not for people.
    goods_have_left = bool(record.exits) and not record.movements_open
    # The declarant's requests come first: what the next step decides on depends on the answers.
    for task in sorted(declaration_tasks(record), key=lambda each: each.events[0] in _STEPS):
        # The clearance has overtaken a request to invalidate: no statement can answer that any more.
        is_overtaken = record.status == CLEARED and "invalidate" in task.events
        if not is_overtaken and ("clear" not in task.events or goods_have_left):
            yield task
    yield from retraction_tasks(record.notes, working)
    if truck_count(record):
        yield from _import_tasks(record, working)
        yield from note_tasks(record.notes)
    for number in differing_numbers(record, working):  # the other exports may have trucks, even if this one has none
        yield Task.of(["note"], record.partner, (OFFICER, SYSTEM), "shared_import_differs", about=number)


def _import_tasks(record: Declaration, working: WorkingSet) -> Iterator[Task]:
    """Yield what the partner must say before the verdicts of the export's trucks are settled."""
    if import_questions(record) and contract_version(working, "declaration") >= FIRST_ASSIGNING_VERSION:
        yield Task.of(["assign_import"], record.partner, (OFFICER, SYSTEM))
    if any(each.state == UNDER_CONTROL for each in record.imports):
        yield Task.of(["release_import", "cancel_import"], record.partner, (OFFICER, SYSTEM))
    if possible_refusals(record):
        yield Task.of(["cancel_import"], record.partner, (OFFICER, SYSTEM), "possible_refusal")
    for number in refusals_released_since(record):
        yield Task.of(["assign_import", "note"], record.partner, (OFFICER, SYSTEM), "released_since", about=number)
    if has_unconfirmed_conflict(record):
        yield Task.of(["amend_import", "note"], record.partner, (OFFICER, SYSTEM), "import_conflict")


# A sealed field is not in the payload, which has only its commitment. So it never reaches the index.
_NAMES = ("consignor", "consignee", "parties.name", "parties.other_name", "documents.number", "goods.description")

LISTING = Listing(_summary, _tasks, names=tuple(f"content.{name}" for name in _NAMES), routine=_ROUTINE)
