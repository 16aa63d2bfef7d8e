"""Judges a truck by the records that it shares with others, which go on changing after it has crossed.

`of_export` judges by standings, which need no activation, so it also applies to earlier files.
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
- A file without standing rows has only some of the truck's documents, and one of those is adverse. In addition, this
  truck is older than the 64 finished trucks that the document lists, or the file lacks the document's replacement.
"""

from collections.abc import Iterable, Iterator

from comity._contracts.declaration.export_trucks import is_far_beyond
from comity._contracts.declaration.objections import Freeing
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.account import CROSSED, account_of
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.holds import is_in_gap, unruled_handover
from comity._contracts.escort.record import Movement
from comity._contracts.standing.exports import export_facts
from comity._contracts.verdict.crossing import crossing_time_ms
from comity._contracts.verdict.documents import of_documents, of_stored_documents
from comity._contracts.verdict.objections import is_in_doubt, of_objections
from comity._contracts.verdict.remark import Remark
from comity._contracts.verdict.remarks import not_shown
from comity._contracts.verdict.standings import (
    ProjectedStandings,
    Standings,
    States,
    StoredStandings,
    TruckExport,
    remarks_of,
)
from comity._contracts.verdict.table import classified


def judge_by_rows(record: Movement, standings: StoredStandings) -> Iterator[Remark]:
    """Yield what a file's rows hold against a movement, and which of them it lacks."""
    for ucr in dict.fromkeys(record.came_with()):
        export = standings.export(ucr, record.plan.mrn)
        yield from not_shown("declaration", ucr) if export is None else of_export(record, export, standings)
    yield from of_stored_documents(record, standings, crossing_time_ms(record))


def judge_by_records(record: Movement, declarations: Iterable[Declaration], related: States | None) -> Iterator[Remark]:
    """Yield what these declarations hold against a movement, and also its documents if `related` is given."""
    standings = ProjectedStandings({} if related is None else related)
    for declaration in declarations:
        yield from of_export(record, standings.export(declaration, record.plan.mrn), standings)
    if related is not None:
        yield from of_documents(record, related, crossing_time_ms(record))


def deciding_keys(record: Movement, states: States) -> list[str]:
    """Return the keys of the rows on which a movement's verdict rests. A certificate is current while they stay."""
    standings = StoredStandings(states)
    list(judge_by_rows(record, standings))
    return list(standings.keys)


def of_export(record: Movement, export: TruckExport, standings: Standings) -> Iterator[Remark]:
    crossed_ms, facts, suspended_ms = crossing_time_ms(record), export.standing.facts, export.standing.suspended_ms
    if crossed_ms is not None and suspended_ms is not None and crossed_ms < suspended_ms:
        facts = tuple(
            each._replace(topic="later_recognition") if each.topic == "recognition" else each for each in facts
        )
    yield from remarks_of(facts, export.ucr)
    # Only a truck in doubt rests on the freeing, so that another's freeing leaves its certificate current.
    if is_in_doubt(record, export, Freeing()):
        yield from of_objections(record, export, standings.freeing(export.ucr))
    yield from _of_excess(record, export)
    yield from _of_suspension(record, export)


def _of_excess(record: Movement, export: TruckExport) -> list[Remark]:
    """Return goods far beyond their declaration. After a partial unloading, `escort` 5 records no breach for them."""
    declared_g = export.standing.gross_mass_g
    crossed_g = sum(each.mass_g for each in account_of(record) if (each.ucr, each.status) == (export.ucr, CROSSED))
    if declared_g is None or not is_far_beyond(crossed_g, declared_g):
        return []
    return classified("breach", "excess", export.ucr, expected=declared_g, seen=crossed_g)


def _of_suspension(record: Movement, export: TruckExport) -> list[Remark]:
    """Return the breach of goods that crossed on a pass during a suspension, which `escort` 7 does not record."""
    timeline = timeline_of(record)
    is_reported = any((each.kind, each.subject) == ("unrecognised", export.ucr) for each in timeline.findings)
    handover = unruled_handover(timeline) if is_reported else None
    is_breach = handover is not None and is_in_gap(export.standing.unrecognised, handover.happened_ms)
    return classified("breach", "unrecognised", export.ucr) if is_breach else []


def of_declaration(record: Declaration) -> list[Remark]:
    """Return the remarks on a declaration for all its goods."""
    return remarks_of(export_facts(record, is_for_one_truck=False), record.ucr)
