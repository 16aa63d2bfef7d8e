"""Projects an official document onto what it holds against its trucks. `api/verify/document_facts.js` does the same."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace

from comity._contracts.declaration.export_trucks import is_far_beyond
from comity._contracts.kernel.notes import notes_of
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.indexes import presented_for_movement
from comity._contracts.official_documents.record import (
    EXPIRED,
    NONE,
    RECOGNISED,
    REFUSED,
    REPLACED,
    SUSPENDED,
    VALID,
    WITHDRAWN,
    OfficialDocument,
    load_document,
)
from comity._contracts.official_documents.write_offs import movement_documents
from comity._contracts.standing import rows
from comity._contracts.standing.notes import dropped_note_facts, findings_with_clearances, is_clearance
from comity._contracts.standing.rows import DocumentStanding, Fact, unless_ordinary
from comity._ledger.cbor import encode

APPROVALS = (kinds.PRODUCER, kinds.DECLARANT, kinds.CARRIER)
_ENDS = (EXPIRED, REPLACED)


def project_document(
    document: OfficialDocument, working: WorkingSet, handle: Callable[[str], str] = str
) -> DocumentStanding:
    """Return the standing with all its details. It names other documents by their ids, unless `handle` is given."""
    decisions = tuple(_decisions(document))
    overdraft = () if document.replaced_by else overdraft_facts(document)
    inspection = () if document.state in (WITHDRAWN, REPLACED) else tuple(inspection_facts(document))
    superseded = tuple(handle(each.subject) for each in _superseded_by(document, working))
    return DocumentStanding(
        facts=(*_of_notes(document), *overdraft),
        decisions=decisions,
        history=document.history if decisions and document.applies_to in APPROVALS else None,
        inspection=(document.subject, inspection) if inspection else None,
        replaces=(handle(document.replaces), document.issued_ms) if document.replaces else None,
        replaced_by=handle(document.replaced_by) if document.replaced_by else None,
        supersedes=(superseded, document.ucr, document.mrn) if superseded else None,
    )


def stored_handle(working: WorkingSet, name: str) -> str:
    """Return a document's handle. Raises LookupError if there is no such document."""
    document = load_document(working, name)
    if document is None:
        raise LookupError(f"there is no document {name}")
    return rows.handle_of(document)


def document_rows(document: OfficialDocument, working: WorkingSet) -> dict[str, bytes]:
    standing = project_document(document, working, lambda name: stored_handle(working, name))
    stored = standing._replace(
        facts=rows.counting_facts(standing.facts),
        decisions=rows.without_details(standing.decisions),
        inspection=standing.inspection and (document.subject, rows.without_details(standing.inspection[1])),
    )
    display = rows.Excerpt(_excerpt(document), rows.first_notices(standing.facts))
    handle = rows.handle_of(document)
    return {
        rows.document_key(handle): rows.encode_row(stored),
        rows.document_key(handle, rows.DISPLAY): rows.encode_row(display),
    }


def trip_documents(working: WorkingSet, mrn: str) -> tuple[list[tuple[str, str]], list[str]]:
    """Return the id and the UCR of each document that a trip has used, and the ids of its inspections.

    Anybody can present a permit that has no holders, so presenting alone must not reveal its standing.
    """
    presented = {name: load_document(working, name) for name in presented_for_movement(working, mrn)}
    inspections = [name for name, each in presented.items() if each is None or "inspection" in each.details()]
    return [(use.document, use.ucr) for use in movement_documents(working, mrn)], inspections


def trip_row(working: WorkingSet, mrn: str) -> bytes:
    used, inspections = trip_documents(working, mrn)

    def handles(names: Iterable[str]) -> tuple[str, ...]:
        return tuple(sorted({stored_handle(working, name) for name in names}))

    return rows.encode_row(rows.TripStanding(handles(name for name, _ in used), handles(inspections)))


def _excerpt(document: OfficialDocument) -> bytes:
    """Keep what a certificate prints of a document. Its holders, goods, amounts and trucks may be another firm's."""
    texts = dict.fromkeys(("by", "reason", "ucr", "mrn", "replaces", "replaced_by", "recognition_reason"), "")
    lists = dict.fromkeys(
        ("holders", "codes", "attachments", "under_way", "finished", "acknowledged", "history", "notes"), ()
    )
    others = {"statement": None, "quantity": None, "used": 0, "flagged": 0, "replacements": 0, "content": encode({})}
    return replace(document, **texts, **lists, **others).encode()  # type: ignore[arg-type]


def _superseded_by(document: OfficialDocument, working: WorkingSet) -> Iterator[OfficialDocument]:
    """The issuer alone cannot end a decision by replacing the document, so the partner must have recognised this."""
    was_recognised = document.recognition not in (NONE, REFUSED) or document.recognised_until_ms > 0
    earlier: OfficialDocument | None = document
    while was_recognised and earlier and earlier.replaces and (earlier := load_document(working, earlier.replaces)):
        has_codes = all(document.match_length(code) is not None for code in earlier.codes)
        if has_codes and set(document.holders) >= set(earlier.holders) and any(_decisions(earlier)):
            yield earlier


def _issuers_state(document: OfficialDocument) -> str:
    """Return the issuer's last decision. An expiry or a replacement overwrites it, so only the history has it then."""
    if document.state not in _ENDS:
        return document.state
    last = next((standing for _, standing in reversed(document.history) if standing not in _ENDS), VALID)
    return last if last in (SUSPENDED, WITHDRAWN) else VALID


def _decisions(document: OfficialDocument) -> Iterator[Fact]:
    state = _issuers_state(document)
    if state != VALID:
        yield Fact("document", state, state == SUSPENDED and _is_cleared_after_expiry(document, document.authority))
    if document.recognition not in (NONE, RECOGNISED):
        resolved = document.recognition == SUSPENDED and _is_cleared_after_expiry(document, document.partner)
        yield Fact("document", f"recognition_{document.recognition}", resolved)


def _is_cleared_after_expiry(document: OfficialDocument, authority: str) -> bool:
    """An expired document cannot be resumed. An earlier note does not count, or mere waiting would end a suspension."""
    later = (each for each in notes_of(document.notes) if each.recorded_ms >= document.valid_until_ms)
    return any(is_clearance(each, authority) for each in later)


def _of_notes(document: OfficialDocument) -> Iterator[Fact]:
    notes = notes_of(document.notes)
    is_approval = document.applies_to in APPROVALS
    for _, clearance in findings_with_clearances(notes):
        yield Fact("approval_note" if is_approval else "note", "findings", resolved=clearance is not None)
        if clearance is not None and not is_approval:
            yield Fact("set_aside", "findings", seen=clearance.by)
    if not is_approval:
        if any(note.status == "pending" for note in notes):
            yield Fact("note", "pending")
        yield from dropped_note_facts(notes)


def overdraft_facts(document: OfficialDocument) -> list[Fact]:
    used, limit = document.used, document.quantity
    if limit is None or not (is_far_beyond(used, limit) if document.unit == kinds.MASS else used > limit):
        return []
    amounts = (limit, used) if document.unit == kinds.MASS else (str(limit), str(used))
    return [Fact("use", "overdrawn", expected=amounts[0], seen=amounts[1])]


def inspection_facts(document: OfficialDocument) -> list[Fact]:
    inspection = document.details().get("inspection")
    if not inspection:
        return []
    findings = (Fact("inspection_finding", each["code"]) for each in inspection.get("findings", ()))
    return unless_ordinary(Fact("inspection", inspection["result"]), *findings)
