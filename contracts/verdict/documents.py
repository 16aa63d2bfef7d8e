"""Judges a truck by its official documents, as `later_events` describes. `api/verify/documents.js` does the same."""

from collections.abc import Iterable, Iterator

from comity._contracts.escort.record import Movement
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.indexes import movement_index_key
from comity._contracts.official_documents.record import AWAITING_RECOGNITION, IN_FORCE, OfficialDocument, load_document
from comity._contracts.official_documents.standing import CHANGES_KEPT
from comity._contracts.official_documents.write_offs import FINISHED_KEPT, uses_key
from comity._contracts.standing.documents import inspection_facts, project_document, trip_documents
from comity._contracts.standing.rows import DocumentStanding, Fact
from comity._contracts.verdict.remark import Remark
from comity._contracts.verdict.remarks import document_row_keys, not_shown
from comity._contracts.verdict.standings import (
    NamedDocument,
    ProjectedStandings,
    Standings,
    States,
    StoredStandings,
    remarks_of,
)
from comity._contracts.verdict.table import classified

type _Chain = dict[str, NamedDocument | None]  # by handle, oldest first


def of_stored_documents(record: Movement, standings: StoredStandings, crossed_ms: int | None) -> Iterator[Remark]:
    """Judge by a file's rows. A document without its display row has no name."""
    used, inspections = standings.trip(record.plan.mrn) or ((), ())
    for handle in used:
        yield from _of_use(_with_replacements(standings, handle, crossed_ms), record, crossed_ms)
    for handle in inspections:
        yield from _of_inspection(standings.document(handle), record, "")


def of_documents(record: Movement, states: States, crossed_ms: int | None) -> Iterator[Remark]:
    """Judge by whole records: the documents that a movement used, and inspections that no finding has taken up."""
    mrn, standings = record.plan.mrn, ProjectedStandings(states)
    if not all(key in states for key in document_row_keys(mrn)):
        yield from not_shown("documents")
    used, inspections = trip_documents(standings.working, mrn)
    for name, _ in used:
        yield from _of_use(_with_replacements(standings, name, crossed_ms), record, crossed_ms)
    if uses_key(mrn) not in states:
        yield from _of_unlisted(record, standings, crossed_ms)
    if movement_index_key(mrn) not in states:
        inspections = [document.subject for document in documents_in(states) if document.mrn == mrn]
    for name in inspections:
        yield from _of_inspection(standings.document(name), record, name)


def documents_in(states: States) -> list[OfficialDocument]:
    """Return the documents among a certificate's records, in the order of their ids."""
    working = WorkingSet(states)
    prefix = OfficialDocument.key("")
    names = sorted(key.removeprefix(prefix) for key in states if key.startswith(prefix))
    return list(filter(None, (load_document(working, name) for name in names)))


def _with_replacements(standings: Standings, listed: str, crossed_ms: int | None) -> _Chain:
    """Return the document on which a truck crossed and its replacements, up to the first that is absent."""
    chain = [(listed, standings.document(listed))]
    while (first := chain[0][1]) and (replaces := first.standing.replaces) and crossed_ms is not None:
        if replaces[1] <= crossed_ms:
            break
        chain.insert(0, (replaces[0], standings.document(replaces[0])))
    while (last := chain[-1][1]) and (following := last.standing.replaced_by):
        chain.append((following, standings.document(following)))
    return dict(chain)


def _of_unlisted(record: Movement, standings: ProjectedStandings, crossed_ms: int | None) -> Iterator[Remark]:
    """Judge the documents of a file that lacks the truck's list of them, by the trucks that each record names."""
    documents = documents_in(standings.states)
    judged: set[str] = set()
    for document in documents:
        # The trucks of a replaced document have moved to its replacement, and are kept up to date only there.
        if not document.replaced_by and record.plan.mrn in dict((*document.under_way, *document.finished)):
            chain = _with_replacements(standings, document.subject, crossed_ms)
            judged.update(chain)
            yield from _of_use(chain, record, crossed_ms)
    for document in documents:
        may_omit_trucks = bool(document.replaced_by) or len(document.finished) >= FINISHED_KEPT
        if document.subject not in judged and may_omit_trucks and _is_for_truck(document.ucr, document.mrn, record):
            remarks = _of_use(_with_replacements(standings, document.subject, crossed_ms), record, crossed_ms)
            yield from _as_warnings(remark for remark in remarks if remark.subject not in judged)


def _as_warnings(remarks: Iterable[Remark]) -> Iterator[Remark]:
    """Yield a warning for each adverse remark, where the file does not prove that it concerns the truck."""
    for remark in remarks:
        if remark.topic == "document_warning":
            yield remark
        elif remark.stands:
            value = "stopped" if remark.topic == "document" else remark.value
            yield from classified("document_warning", value, remark.subject)


def _of_use(chain: _Chain, record: Movement, crossed_ms: int | None) -> Iterator[Remark]:
    """Judge a document from its newest replacement back."""
    superseded: set[str] = set()
    lacks_replacement = False
    for handle, document in reversed(chain.items()):
        if document is None:
            yield from not_shown("document", handle if "/" in handle else "")  # only an id has a slash
            lacks_replacement = True
            continue
        standing = document.standing
        decisions = () if handle in superseded else _as_of_crossing(standing, crossed_ms)
        for remark in remarks_of((*decisions, *standing.facts), document.name):
            # The replacement that the file lacks may have ended a decision, but it cannot have ended a finding.
            may_have_ended = lacks_replacement and remark.topic == "document"
            yield from _as_warnings([remark]) if may_have_ended else [remark]
        if standing.supersedes and _is_for_truck(*standing.supersedes[1:], record):
            superseded.update(standing.supersedes[0])


def _is_for_truck(ucr: str, mrn: str, record: Movement) -> bool:
    return ucr in ("", *record.came_with()) and mrn in ("", record.plan.mrn)


def _as_of_crossing(standing: DocumentStanding, crossed_ms: int | None) -> Iterable[Fact]:
    """Return the decisions, but as notices for an approval that had not been stopped when the truck crossed."""
    if standing.history is None or crossed_ms is None:
        return standing.decisions
    earlier = [state for changed_ms, state in standing.history if changed_ms <= crossed_ms]
    if not earlier and len(standing.history) >= CHANGES_KEPT:
        return [Fact("not_shown", "approval")]
    if earlier and earlier[-1] not in (IN_FORCE, AWAITING_RECOGNITION):
        return standing.decisions
    return [Fact("later_approval", each.value) for each in standing.decisions if not each.resolved]


def _of_inspection(document: NamedDocument | None, record: Movement, subject: str) -> list[Remark]:
    if document is None:
        return not_shown("document", subject)
    name, facts = document.standing.inspection or ("", ())
    is_taken_up = record.timeline is not None and any(each.subject == name for each in record.timeline.findings)
    return [] if is_taken_up else remarks_of(facts, name)


def of_document(document: OfficialDocument) -> list[Remark]:
    """Return the remarks on one document, whatever truck may use it. Every decision against it counts."""
    standing = project_document(document, WorkingSet({}))
    return remarks_of((*standing.decisions, *standing.facts, *inspection_facts(document)), document.subject)
