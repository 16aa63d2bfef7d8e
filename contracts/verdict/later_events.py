"""Judges a truck by the records that it shares with others, which go on changing after it has crossed.

`judge_later_events` is the entrance. It needs no activation, so it also applies to earlier files.
`api/verify/later_events.js` does the same.

## Later events

After a truck has crossed, a laboratory can find a pest, or a permit can be withdrawn. Such events affect the verdict of
each truck that used the document or the declaration.

| event | is the truck in order? |
| --- | --- |
| A document expires. | no change, for better or worse |
| A document for its goods is suspended, withdrawn or refused, or gets a note with `findings`. | no |
| The same happens to the approval of a producer, declarant or carrier. | a notice |
| A result is awaited on a document for its goods. | not yet |
| The declaration's recognition is suspended. | a notice in a lot, and otherwise no |
| That recognition is withdrawn, or a later version is refused. | no; while a further version is undecided, not yet |
| A version declares less than has left. | no, until it is corrected |
| The declaration gets a note with `findings`. | no, so note one truck's results on its movement |

If a second test clears a document that had `findings`, the authority that noted them adds a `satisfactory` note, which
resolves them, and the certificate names its signer. If the document has expired meanwhile, that note also resolves the
authority's suspension of it, but never a withdrawal.

If a document is replaced, the decisions on the old one apply until a replacement for the same goods is recognised.

Findings on a movement or a declaration remain after a satisfactory second test, unless two officers
[retract the note](docs/reference/corrections.md#retracting-a-note).

Records have a limited size. The verdict is `not_shown` if one could have lost the fact that matters:

- A record has 64 notes, and [none is harmless enough to drop](docs/reference/declarations.md#many-notes).
- A firm's approval is stopped, and has changed so often that its state at the crossing is no longer on record.
- The reader is allowed to see only some of the truck's documents, and one of those is adverse. In addition, this truck
  is older than the 64 finished trucks that the document's record lists, or the file lacks the document's replacement.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace

from comity._contracts.declaration.export_trucks import is_lot, shipped_g
from comity._contracts.declaration.note_retraction import EXCESS_NOTE
from comity._contracts.declaration.objections import load_freeing
from comity._contracts.declaration.record import CLEARED, INVALIDATED, SUSPENDED, Declaration
from comity._contracts.escort.account import Entry
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.notes import Note
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.verdict import remarks
from comity._contracts.verdict.documents import of_documents
from comity._contracts.verdict.imports import of_imports
from comity._contracts.verdict.objections import of_objections
from comity._contracts.verdict.remark import Remark
from comity._contracts.verdict.table import classified


def judge_later_events(
    record: Movement,
    account: list[Entry],
    crossed_ms: int | None,
    declarations: Iterable[Declaration],
    documents: Mapping[str, bytes | None] | None,
) -> Iterator[Remark]:
    """Yield what a movement's declarations, their imports and its documents now hold against it."""
    for declaration in declarations:
        yield from of_declaration(declaration, record.plan.mrn, crossed_ms)
        yield from of_objections(record, declaration, load_freeing(WorkingSet(documents or {}), declaration.ucr))
        yield from remarks.of_excess(account, declaration)
        yield from remarks.of_suspension(timeline_of(record), declaration)
    if documents is not None:
        yield from of_documents(record, documents, crossed_ms)


def of_declaration(record: Declaration, mrn: str | None = None, crossed_ms: int | None = None) -> Iterator[Remark]:
    """Yield the remarks on a declaration for one truck, or for all if `mrn` is None."""
    yield from classified("declaration", record.status, record.ucr)
    recognition = record.recognition
    is_later = crossed_ms is not None and recognition.since_ms > crossed_ms
    is_for_the_rest = recognition.state == SUSPENDED and is_later and is_lot(record)
    yield from classified("later_recognition" if is_for_the_rest else "recognition", recognition.state, record.ucr)
    # A clearance overtakes the request, because nothing can answer it any more.
    if record.invalidation_reason and record.status not in (INVALIDATED, CLEARED):
        yield from classified("request", "invalidation", record.ucr)
    if record.amendment is not None:
        yield from classified("request", "amendment", record.ucr)
    yield from of_imports(record, mrn)
    for note in record.notes:
        yield from (replace(each, resolved=_is_outdated(record, note)) for each in remarks.of_note(note, record.ucr))
    yield from remarks.of_dropped_notes(record.notes, record.ucr)


def _is_outdated(record: Declaration, note: Note) -> bool:
    """Return whether a note is the contract's own, on an excess that has ended. Each version gets its own note."""
    found = EXCESS_NOTE.fullmatch(note.text)
    if found is None or note.status:
        return False
    return int(found[1]) < record.version or shipped_g(record) <= record.content.gross_mass_g
