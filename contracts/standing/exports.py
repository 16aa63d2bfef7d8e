"""Projects an export's record onto what it holds against its trucks. `api/verify/export_facts.js` does the same."""

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from comity._contracts.declaration.additions import Additions
from comity._contracts.declaration.export_trucks import is_far_beyond, is_lot, shipped_g, truck_count
from comity._contracts.declaration.list_summary import listed_codes
from comity._contracts.declaration.note_retraction import EXCESS_NOTE
from comity._contracts.declaration.objections import refused_trucks
from comity._contracts.declaration.record import CLEARED, INVALIDATED, SUSPENDED, Declaration, Recognition
from comity._contracts.kernel.notes import Note
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.standing import rows
from comity._contracts.standing.imports import disposals, import_facts, import_line
from comity._contracts.standing.notes import dropped_note_facts, note_facts
from comity._contracts.standing.returns import refusal_doubt_ms, returned_goods
from comity._contracts.standing.rows import (
    DISPLAY,
    ExportDisplay,
    ExportStanding,
    Fact,
    TruckDisplay,
    TruckStanding,
    unless_ordinary,
)

_LIFTED_REFUSAL = Fact("lifted_refusal", "lifted")


def export_facts(record: Declaration, *, is_for_one_truck: bool = True) -> Iterator[Fact]:
    yield from unless_ordinary(Fact("declaration", record.status), Fact("recognition", record.recognition.state))
    # A clearance overtakes the request, because nothing can answer it any more.
    if record.invalidation_reason and record.status not in (INVALIDATED, CLEARED):
        yield Fact("request", "invalidation")
    if record.amendment is not None:
        yield Fact("request", "amendment")
    yield from import_facts(record, is_for_one_truck=is_for_one_truck)
    for note in record.notes:
        yield from note_facts(note, resolved=_is_outdated(record, note))
    yield from dropped_note_facts(record.notes)


def _is_outdated(record: Declaration, note: Note) -> bool:
    """Return whether a note is the contract's own, on an excess that has ended. Each version gets its own note."""
    found = EXCESS_NOTE.fullmatch(note.text)
    if found is None or note.status:
        return False
    return int(found[1]) < record.version or not is_exceeded(record)


def is_exceeded(record: Declaration) -> bool:
    return shipped_g(record) > record.content.gross_mass_g


def may_have_excess(record: Declaration) -> bool:
    """No truck has more than all of them together, unless their masses were never tracked."""
    is_untracked = record.consignment is None and truck_count(record) > 0
    return is_untracked or is_far_beyond(shipped_g(record), record.content.gross_mass_g)


def project_export(record: Declaration, trips: WorkingSet, facts: rows.Facts = ()) -> ExportStanding:
    """Return the standing with these of its `export_facts`. For a certificate's record, `trips` is empty."""
    is_suspended_lot = record.recognition.state == SUSPENDED and is_lot(record)
    return ExportStanding(
        salt=rows.salt_of(record),
        version=record.version,
        facts=facts,
        suspended_ms=record.recognition.since_ms if is_suspended_lot else None,
        refusal_ms=refusal_doubt_ms(record, trips),
        returns=returned_goods(record.ucr, trips),
        gross_mass_g=record.content.gross_mass_g,
        unrecognised=record.additions.unrecognised,
    )


def declared_items(record: Declaration) -> list[tuple[str, str]]:
    """Return the tariff code and the description of each goods item. Those of a separate list have no description."""
    content = record.content.payload()
    items = [(each["hs"], each.get("description", "")) for each in content.get("goods", ())]
    return items + [(code, "") for code in (listed_codes(content["goods_list"]) if "goods_list" in content else ())]


def _facts_by_truck(record: Declaration) -> dict[str, list[Fact]]:
    """Return the facts by MRN. Those for every truck are under the empty text."""
    found: dict[str, list[Fact]] = {"": []}
    for fact in export_facts(record):
        for mrn in fact.trucks or ("",):
            found.setdefault(mrn, []).append(fact)
    return found


def export_displays(
    record: Declaration, facts: Mapping[str, list[Fact]] | None = None
) -> tuple[ExportDisplay, dict[str, TruckDisplay]]:
    """Return what is printed of an export for every truck, and by MRN for those that have more."""
    salt, is_for_disposal = rows.salt_of(record), disposals(record)
    notices = {mrn: rows.first_notices(own) for mrn, own in (facts or _facts_by_truck(record)).items()}
    printed = (record.number, record.content.gross_mass_g, tuple(declared_items(record)), tuple(import_line(record)))
    for_all = ExportDisplay(salt, notices.pop(""), is_for_disposal.get(""), *printed)
    named = (mrn for mrn, own in notices.items() if own or mrn in is_for_disposal)
    return for_all, {mrn: TruckDisplay(salt, notices[mrn], is_for_disposal.get(mrn)) for mrn in named}


def export_rows(
    record: Declaration, standing: ExportStanding, ever_refused: Collection[str] = ()
) -> tuple[dict[str, bytes], list[str]]:
    """Return the rows of an export and of its trucks, except the excerpt, and the MRNs that may have rows."""
    ucr, salt, facts, refused = record.ucr, standing.salt, _facts_by_truck(record), refused_trucks(record)
    display, truck_displays = export_displays(record, facts)
    for mrn in set(ever_refused) - refused:
        own = truck_displays.get(mrn, TruckDisplay(salt, (), None))
        truck_displays[mrn] = own._replace(facts=(*own.facts, _LIFTED_REFUSAL))
    stored = standing._replace(
        facts=rows.counting_facts(facts.pop("")),
        gross_mass_g=standing.gross_mass_g if may_have_excess(record) else None,  # other firms on a truck get this row
    )
    found: dict[str, tuple[Any, ...]] = {rows.export_key(ucr): stored, rows.export_key(ucr, DISPLAY): display}
    found |= {rows.truck_key(mrn, ucr, DISPLAY): each for mrn, each in truck_displays.items()}
    for mrn, own_facts in facts.items():
        if counting := rows.counting_facts(own_facts):
            found[rows.truck_key(mrn, ucr)] = TruckStanding(salt, counting, mrn in refused)
    return {key: rows.encode_row(row) for key, row in found.items()}, sorted({*facts, *truck_displays})


def excerpt_row(record: Declaration) -> bytes:
    """Return what the export's readers get of its record. It counts the trucks as exits, and names none."""
    decision = record.recognition
    excerpt = record.amended(
        amendment=None,
        amendment_reason="",
        invalidation_reason="",
        control_result="",
        reasons=(),
        recognition=Recognition(
            decision.state, decision.version, decision.number, "", decision.legal_basis, decision.by, decision.since_ms
        ),
        recognition_before=None,
        recognised_g=None,
        consignment=None,
        movements_open=0,
        exits=truck_count(record),
        exit_evidence=None,
        flagged=0,
        additions=Additions(revision_statement=record.additions.revision_statement),
    )
    return rows.encode_row(rows.Excerpt(excerpt.encode(), ()))
