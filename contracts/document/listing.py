"""How documents are listed, and what they add to the work queue: alerts on trucks, and priority for trusted traders."""

from collections.abc import Iterator

from comity._contracts.declaration.record import Declaration, load_declaration
from comity._contracts.declaration.views import declaration_tasks
from comity._contracts.document.late_findings import late_findings_tasks, late_findings_tasks_of_export
from comity._contracts.document.recall import sides_to_tell
from comity._contracts.escort.record import Movement, load_movement
from comity._contracts.escort.reservations import NOT_STARTED, UNDER_WAY, reservation_status
from comity._contracts.governance.record import contract_version
from comity._contracts.kernel.listing import Listing, Summary, Task
from comity._contracts.kernel.machine import AGENCY, OFFICER, SYSTEM
from comity._contracts.kernel.notes import note_tasks, notes_of
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.overdrafts import unaware_of_overdraft
from comity._contracts.official_documents.record import AWAITING_RECOGNITION, IN_FORCE, VALID, OfficialDocument
from comity._contracts.official_documents.standing import load_standing
from comity._contracts.official_documents.trusted import trusted_status
from comity._contracts.official_documents.write_offs import movement_documents

_CUSTOMS = (OFFICER, SYSTEM)
_TRUSTED = "trusted trader"
_STATUSES = {
    "awaiting_recognition": "issued; the partner has not decided",
    "in_force": "valid and recognised",
    "exhausted": "trucks have used its whole quantity",
    "suspended": "suspended by the issuing side",
    "recognition_suspended": "the partner has suspended its recognition",
    "recognition_refused": "the partner does not recognise it",
    "recognition_withdrawn": "the partner has withdrawn its recognition",
    "withdrawn": "withdrawn by the issuing side",
    "replaced": "another document has taken its place",
    "expired": "its last day has passed",
}


def _alert(document: str, status: str, authority: str) -> Task:
    return Task.of(["acknowledge"], authority, _CUSTOMS, "document_alert", about=document, detail=status, urgent=True)


def _summary(record: OfficialDocument) -> Summary:
    name = record.details().get("name")
    title = f"{record.number}, {name}" if name else record.number
    since_ms = max(record.since_ms, record.recognition_ms)
    return Summary(record.status(), since_ms, record.issued_ms, title, record.kind)


def _truck_has_passed(record: OfficialDocument, working: WorkingSet) -> bool:
    """Return whether the document is for one movement that no longer needs the partner's decision."""
    movement = load_movement(working, record.mrn) if record.mrn else None
    if movement is None or movement.state in NOT_STARTED:
        return False
    return reservation_status(movement) != UNDER_WAY or movement.custody.authority == movement.plan.destination


def _tasks(record: OfficialDocument, working: WorkingSet) -> Iterator[Task]:
    if record.standing() == AWAITING_RECOGNITION and not _truck_has_passed(record, working):
        events = ["recognise", "waive", "refuse"] if "inspection" in record.details() else ["recognise", "refuse"]
        # A truck that is on the road with a replacement cannot cross until it is recognised.
        yield Task.of(events, record.partner, (*_CUSTOMS, AGENCY), urgent=bool(record.under_way))
    # Version 1 takes an acknowledgement only while trucks are under way.
    recalls = record.state != VALID and contract_version(working, "document") >= 2
    for authority in sides_to_tell(record) if recalls else record.unaware_authorities():
        yield _alert(record.subject, record.standing(), authority)
    for authority in unaware_of_overdraft(working, record) if contract_version(working, "document") >= 3 else ():
        yield _alert(record.subject, "overdrawn", authority)
    yield from note_tasks(notes_of(record.notes))
    yield from late_findings_tasks(record, working)


def _alerts_of_movement(record: Movement, working: WorkingSet) -> Iterator[Task]:
    if reservation_status(record) != UNDER_WAY:
        return
    for document in dict.fromkeys(use.document for use in movement_documents(working, record.plan.mrn)):
        standing = load_standing(working, document)
        while standing is not None and standing.replaced_by:
            document = standing.replaced_by
            standing = load_standing(working, document)
        if standing is not None and standing.status not in (IN_FORCE, AWAITING_RECOGNITION):
            for authority in (standing.authority, standing.partner):
                if authority not in standing.acknowledged.split():
                    yield _alert(document, standing.status, authority)


def _declaration_priority(record: Declaration, working: WorkingSet) -> str:
    # No goods wait for `clear`. Such declarations accumulate wherever it is not sent, so they must depend on nothing.
    if all("clear" in task.events for task in declaration_tasks(record)):
        return ""
    return _TRUSTED if trusted_status(working, record.declarant, (record.home, record.partner), record.since_ms) else ""


def _movement_priority(record: Movement, working: WorkingSet) -> str:
    """A truck is served first if all its goods are of trusted traders."""
    if record.state not in NOT_STARTED and reservation_status(record) != UNDER_WAY:
        return ""
    sides = (record.plan.departure, record.plan.destination)
    for ucr, _ in record.plan.declarations:
        declaration = load_declaration(working, ucr)
        if declaration is None or not trusted_status(working, declaration.declarant, sides, record.since_ms):
            return ""
    return _TRUSTED if record.plan.declarations else ""


LISTING = Listing(
    _summary,
    _tasks,
    names=("number", "name"),
    adds_tasks={"escort": _alerts_of_movement, "declaration": late_findings_tasks_of_export},
    prioritises={"declaration": _declaration_priority, "escort": _movement_priority},
    ignores=("finished", "flagged"),
    states=_STATUSES,
)
