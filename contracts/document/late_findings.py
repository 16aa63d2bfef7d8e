"""Lists the trucks that may have the goods of a returned trip, if findings on that trip's document come after them.

Such findings are no objection, so those trucks keep their verdict, and only the importing side can change it.
"""

from collections.abc import Iterator

from comity._contracts.declaration.export_trucks import listed_trucks, truck_count
from comity._contracts.declaration.given_up_trips import given_up_trips, given_up_trips_key
from comity._contracts.declaration.record import Declaration, load_declaration
from comity._contracts.declaration.required_documents import declared_goods, direction_of
from comity._contracts.escort.record import load_movement
from comity._contracts.escort_views.objections import crossed_trucks
from comity._contracts.kernel.listing import Task
from comity._contracts.kernel.machine import OFFICER, SYSTEM
from comity._contracts.kernel.notes import notes_of
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.coverage import Matcher
from comity._contracts.official_documents.record import OfficialDocument, load_document
from comity._contracts.official_documents.write_offs import movement_documents
from comity._contracts.standing.notes import findings_with_clearances
from comity._contracts.standing.returns import goods_left_ms
from comity._contracts.verdict.objections import handover_ms

_UNLISTED = "…"


def late_findings_tasks(document: OfficialDocument, working: WorkingSet) -> Iterator[Task]:
    """Yield the task on a document that names its trip or its export."""
    if _last_findings_ms(document) is not None:
        own_trip = load_movement(working, document.mrn) if document.mrn else None
        for ucr in (document.ucr,) if document.ucr else own_trip.came_with() if own_trip else ():
            if export := load_declaration(working, ucr):
                yield from _tasks(document, export, working)


def late_findings_tasks_of_export(export: Declaration, working: WorkingSet) -> Iterator[Task]:
    """Yield the tasks for the documents that name neither. Giving a trip up always changes its export's record."""
    if not working.has_untracked(given_up_trips_key(export.ucr)):
        return
    goods = declared_goods(export.ucr, export.declarant, export.content)
    matcher = Matcher(working, direction_of(export), export.since_ms)
    for name in matcher.documents_named_for(goods, given_up_trips(working, export.ucr)):
        document = load_document(working, name)
        if document and not (document.ucr or document.mrn):
            yield from _tasks(document, export, working)


def _last_findings_ms(document: OfficialDocument) -> int | None:
    standing = (note for note, clearance in findings_with_clearances(notes_of(document.notes)) if clearance is None)
    return max((note.recorded_ms for note in standing), default=None)


def _tasks(document: OfficialDocument, export: Declaration, working: WorkingSet) -> Iterator[Task]:
    findings_ms = _last_findings_ms(document)
    if findings_ms is None:
        return
    remarks = (
        note for note in (*notes_of(document.notes), *export.notes) if (note.kind, note.result) == ("remark", "")
    )
    if any(note.authority == export.partner and note.recorded_ms >= findings_ms for note in remarks):
        return
    if trucks := ", ".join(_crossed_before_findings(document, export, findings_ms, working)):
        yield Task.of(
            ["note"], export.partner, (OFFICER, SYSTEM), "late_findings", about=document.subject, detail=trucks
        )


def _crossed_before_findings(
    document: OfficialDocument, export: Declaration, findings_ms: int, working: WorkingSet
) -> Iterator[str]:
    """Yield the trucks that crossed after the goods went home. The handover of a later one records an objection."""
    returned = [
        load_movement(working, mrn) for mrn in ([document.mrn] if document.mrn else given_up_trips(working, export.ucr))
    ]
    times_ms = [goods_left_ms(trip, export.ucr, working) for trip in returned if trip]
    left_ms = min((each for each in times_ms if each is not None), default=None)
    if left_ms is None:
        return
    handovers_ms = {truck.plan.mrn: handover_ms(truck) or 0 for truck in crossed_trucks(export, working)}
    has_dropped_trucks = truck_count(export) > len(listed_trucks(export))
    if has_dropped_trucks and left_ms < min(handovers_ms.values(), default=findings_ms):
        yield _UNLISTED
    for mrn, crossed_ms in handovers_ms.items():
        is_judged_by_it = any(use.document == document.subject for use in movement_documents(working, mrn))
        if left_ms < crossed_ms <= findings_ms and not is_judged_by_it:
            yield mrn
