"""Judges a truck by its official documents, as `later_events` describes. `api/verify/documents.js` does the same."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from comity._contracts.declaration.export_trucks import is_far_beyond
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.notes import Note, notes_of
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.indexes import movement_index_key, presented_for_movement
from comity._contracts.official_documents.record import (
    AWAITING_RECOGNITION,
    EXPIRED,
    IN_FORCE,
    NONE,
    RECOGNISED,
    REFUSED,
    REPLACED,
    SUSPENDED,
    VALID,
    WITHDRAWN,
    OfficialDocument,
    load_document,
    with_replacements,
)
from comity._contracts.official_documents.standing import CHANGES_KEPT
from comity._contracts.official_documents.write_offs import FINISHED_KEPT, movement_documents, uses_key
from comity._contracts.verdict.remark import Remark
from comity._contracts.verdict.remarks import document_row_keys, not_shown, of_dropped_notes
from comity._contracts.verdict.table import classified

APPROVALS = (kinds.PRODUCER, kinds.DECLARANT, kinds.CARRIER)
_ENDS = (EXPIRED, REPLACED)


def of_documents(record: Movement, states: Mapping[str, bytes | None], crossed_ms: int | None) -> Iterator[Remark]:
    """Yield the remarks on the documents that a movement used, and on inspections that no finding has taken up."""
    mrn = record.plan.mrn
    working = WorkingSet(states)
    if not all(key in states for key in document_row_keys(mrn)):
        yield from not_shown("documents")
    for use in movement_documents(working, mrn):
        yield from _of_use(with_replacements(working, use.document, crossed_ms), record, crossed_ms)
    if uses_key(mrn) not in states:
        yield from _of_unlisted(record, states, crossed_ms)
    presented: Sequence[str] = presented_for_movement(working, mrn)
    if movement_index_key(mrn) not in states:
        presented = [document.subject for document in documents_in(states) if document.mrn == mrn]
    taken_up = {each.subject for each in record.timeline.findings} if record.timeline else set()
    for name in presented:
        document = load_document(working, name)
        if document is None:
            yield from not_shown("document", name)
        elif name not in taken_up and document.state not in (WITHDRAWN, REPLACED):
            yield from of_inspection(document)


def documents_in(states: Mapping[str, bytes | None]) -> list[OfficialDocument]:
    """Return the documents among a certificate's records, in the order of their ids."""
    working = WorkingSet(states)
    prefix = OfficialDocument.key("")
    names = sorted(key.removeprefix(prefix) for key in states if key.startswith(prefix))
    return list(filter(None, (load_document(working, name) for name in names)))


def _of_unlisted(record: Movement, states: Mapping[str, bytes | None], crossed_ms: int | None) -> Iterator[Remark]:
    """Judge the documents of a file that lacks the truck's list of them, by the trucks that each record names."""
    working = WorkingSet(states)
    documents = documents_in(states)
    judged: set[str] = set()
    for document in documents:
        # The trucks of a replaced document have moved to its replacement, and are kept up to date only there.
        if not document.replaced_by and record.plan.mrn in dict((*document.under_way, *document.finished)):
            chain = with_replacements(working, document.subject, crossed_ms)
            judged.update(chain)
            yield from _of_use(chain, record, crossed_ms)
    for document in documents:
        may_omit_trucks = bool(document.replaced_by) or len(document.finished) >= FINISHED_KEPT
        if document.subject not in judged and may_omit_trucks and _is_for_truck(document, record):
            remarks = _of_use(with_replacements(working, document.subject, crossed_ms), record, crossed_ms)
            yield from _as_warnings(remark for remark in remarks if remark.subject not in judged)


def _as_warnings(remarks: Iterable[Remark]) -> Iterator[Remark]:
    """Yield a warning for each adverse remark, where the file does not prove that it concerns the truck."""
    for remark in remarks:
        if remark.topic == "document_warning":
            yield remark
        elif remark.stands:
            value = "stopped" if remark.topic == "document" else remark.value
            yield from classified("document_warning", value, remark.subject)


def _of_use(chain: Mapping[str, OfficialDocument | None], record: Movement, crossed_ms: int | None) -> Iterator[Remark]:
    """Judge a document from its newest replacement back. The issuer alone cannot end a decision by replacing it."""
    recognised: list[OfficialDocument] = []
    lacks_replacement = False
    for name, document in reversed(list(chain.items())):
        if document is None:
            yield from not_shown("document", name)
            lacks_replacement = True
            continue
        is_superseded = any(_has_same_goods(each, document) for each in recognised)
        for remark in of_used_document(document, crossed_ms, is_superseded=is_superseded):
            # The replacement that the file lacks may have ended a decision, but it cannot have ended a finding.
            may_have_ended = lacks_replacement and remark.topic == "document"
            yield from _as_warnings([remark]) if may_have_ended else [remark]
        was_recognised = document.recognition not in (NONE, REFUSED) or document.recognised_until_ms > 0
        if was_recognised and _is_for_truck(document, record):
            recognised.append(document)


def _is_for_truck(document: OfficialDocument, record: Movement) -> bool:
    return document.ucr in ("", *record.came_with()) and document.mrn in ("", record.plan.mrn)


def _has_same_goods(replacement: OfficialDocument, replaced: OfficialDocument) -> bool:
    has_codes = all(replacement.match_length(code) is not None for code in replaced.codes)
    return has_codes and set(replacement.holders) >= set(replaced.holders)


def of_used_document(
    document: OfficialDocument, crossed_ms: int | None = None, *, is_superseded: bool = False
) -> Iterator[Remark]:
    """Yield the remarks on one document. Without a crossing, every decision against it counts."""
    decisions = [] if is_superseded else list(_of_decisions(document))
    if decisions and crossed_ms is not None and document.applies_to in APPROVALS:
        decisions = _as_of_crossing(document, decisions, crossed_ms)
    yield from decisions
    yield from _of_notes(document)
    if not document.replaced_by:
        yield from of_overdraft(document)


def _issuers_state(document: OfficialDocument) -> str:
    """Return the issuer's last decision. An expiry or a replacement overwrites it, so only the history has it then."""
    if document.state not in _ENDS:
        return document.state
    last = next((standing for _, standing in reversed(document.history) if standing not in _ENDS), VALID)
    return last if last in (SUSPENDED, WITHDRAWN) else VALID


def _of_decisions(document: OfficialDocument) -> Iterator[Remark]:
    state = _issuers_state(document)
    if state != VALID:
        resolved = state == SUSPENDED and _is_cleared_after_expiry(document, document.authority)
        yield from classified("document", state, document.subject, resolved=resolved)
    if document.recognition not in (NONE, RECOGNISED):
        resolved = document.recognition == SUSPENDED and _is_cleared_after_expiry(document, document.partner)
        yield from classified("document", f"recognition_{document.recognition}", document.subject, resolved=resolved)


def _is_clearance(note: Note, authority: str) -> bool:
    return note.result == "satisfactory" and note.authority == authority and not note.status


def _is_cleared_after_expiry(document: OfficialDocument, authority: str) -> bool:
    """An expired document cannot be resumed. An earlier note does not count, or mere waiting would end a suspension."""
    later = (each for each in notes_of(document.notes) if each.recorded_ms >= document.valid_until_ms)
    return any(_is_clearance(each, authority) for each in later)


def _as_of_crossing(document: OfficialDocument, decisions: list[Remark], crossed_ms: int) -> list[Remark]:
    """Return the decisions against an approval as notices, if it had not been stopped when the truck crossed."""
    earlier = [standing for changed_ms, standing in document.history if changed_ms <= crossed_ms]
    if not earlier and len(document.history) >= CHANGES_KEPT:
        return not_shown("approval", document.subject)
    if earlier and earlier[-1] not in (IN_FORCE, AWAITING_RECOGNITION):
        return decisions
    standing = (each for each in decisions if not each.resolved)
    return [notice for each in standing for notice in classified("later_approval", each.value, document.subject)]


def findings_with_clearances(notes: Sequence[Note]) -> Iterator[tuple[Note, Note | None]]:
    """Yield each note with findings, and the one that has resolved it."""
    for position, note in enumerate(notes):
        if note.result == "findings":
            yield note, next((later for later in notes[position + 1 :] if _is_clearance(later, note.authority)), None)


def _of_notes(document: OfficialDocument) -> Iterator[Remark]:
    notes = notes_of(document.notes)
    is_approval = document.applies_to in APPROVALS
    findings = classified("approval_note" if is_approval else "note", "findings", document.subject)
    for _, clearance in findings_with_clearances(notes):
        yield from (replace(each, resolved=clearance is not None) for each in findings)
        if clearance is not None and not is_approval:
            yield from classified("set_aside", "findings", document.subject, seen=clearance.by)
    if not is_approval:
        if any(note.status == "pending" for note in notes):
            yield from classified("note", "pending", document.subject)
        yield from of_dropped_notes(notes, document.subject)


def of_overdraft(document: OfficialDocument) -> list[Remark]:
    used, limit = document.used, document.quantity
    if limit is None or not (is_far_beyond(used, limit) if document.unit == kinds.MASS else used > limit):
        return []
    amounts = (limit, used) if document.unit == kinds.MASS else (str(limit), str(used))
    return classified("use", "overdrawn", document.subject, expected=amounts[0], seen=amounts[1])


def of_inspection(document: OfficialDocument) -> list[Remark]:
    inspection = document.details().get("inspection")
    if not inspection:
        return []
    found = classified("inspection", inspection["result"], document.subject)
    for each in inspection.get("findings", ()):
        found += classified("inspection_finding", each["code"], document.subject)
    return found
