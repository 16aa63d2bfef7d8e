"""Finds the imports that contradict their export, or another export's copy. Notices, tasks and clearances use this."""

import re
from collections.abc import Iterator
from functools import lru_cache
from itertools import takewhile
from typing import Literal, NamedTuple

from comity._contracts.declaration.additions import CANCELLED, MAX_IMPORTS_KEPT, UNDER_CONTROL, ImportDeclaration
from comity._contracts.declaration.export_trucks import is_far_beyond
from comity._contracts.declaration.import_coverage import (
    imported_items,
    is_released_whole,
    released_once_g,
    releases_of,
    stated_mass_g,
)
from comity._contracts.declaration.last_record import once_for_last_record
from comity._contracts.declaration.open_refusals import may_refuse
from comity._contracts.declaration.procedure_marks import is_return
from comity._contracts.declaration.record import Declaration, load_declaration, number_key
from comity._contracts.kernel.notes import RETRACTED
from comity._contracts.kernel.working_set import WorkingSet

CHAPTER_DIGITS = 2
# Each country uses these for itself, such as for parcels or mixed market goods, so they say nothing about the goods.
NATIONAL_CHAPTERS = ("98", "99")


class ImportConflict(NamedTuple):
    """`seen` is the tariff codes that the export lacks, or a mass in grams. Only a `total` has several imports."""

    kind: Literal["goods", "mass", "total"]
    imports: tuple[ImportDeclaration, ...]
    seen: str | int


@once_for_last_record
def import_conflicts(record: Declaration) -> tuple[ImportConflict, ...]:
    """Return each contradiction. Two countries may fairly differ within a chapter."""
    return tuple(_conflicts(record))


def _conflicts(record: Declaration) -> Iterator[ImportConflict]:
    content = record.content
    exported_codes = [*(item.hs for item in content.goods), *(content.listed.hs if content.listed else ())]
    chapters = {code[:CHAPTER_DIGITS] for code in exported_codes}
    may_have_any_goods = not chapters.isdisjoint(NATIONAL_CHAPTERS)
    chapters.update(NATIONAL_CHAPTERS)
    for declared in record.all_imports:
        if not (may_have_any_goods or _chapters_in(declared.figures) <= chapters):
            others = {item.hs for item in imported_items(declared.figures) if item.hs[:CHAPTER_DIGITS] not in chapters}
            yield ImportConflict("goods", (declared,), ", ".join(sorted(others)))
        if is_far_beyond(mass_g := stated_mass_g(declared), content.gross_mass_g):
            yield ImportConflict("mass", (declared,), mass_g)
    releases = releases_of(record)
    # An import that is too heavy by itself concerns only its own trucks, so the total leaves it out.
    plausible = [each for each in releases if not is_far_beyond(stated_mass_g(each), content.gross_mass_g)]
    released_g = released_once_g(record, plausible)
    if is_far_beyond(released_g, content.gross_mass_g):
        yield ImportConflict("total", tuple(releases), released_g)


@lru_cache(2 * MAX_IMPORTS_KEPT)  # each import of a lot has validators read them all
def _chapters_in(figures: bytes | None) -> frozenset[str]:
    return frozenset(item.hs[:CHAPTER_DIGITS] for item in imported_items(figures))


def has_unconfirmed_conflict(record: Declaration) -> bool:
    """Return whether the partner has yet to correct a contradiction, or to confirm it by a note."""
    return not all(_is_confirmed(record, conflict.imports) for conflict in import_conflicts(record))


def refusals_released_since(record: Declaration) -> Iterator[str]:
    """Yield each refusal whose truck a later release names, until a remark says that goods stay refused.

    A national receipt cannot say that a cancellation only corrects a mistake.
    """
    refusals = [each for each in record.all_imports if each.state == CANCELLED and each.movements]
    for refusal in refusals:
        later = (each for each in releases_of(record) if each.since_ms >= refusal.since_ms)
        own = [each for each in later if not {*(each.movements or ())}.isdisjoint(refusal.movements or ())]
        if own and not _is_confirmed(record, (refusal, *own)):
            yield refusal.number


def differing_numbers(record: Declaration, working: WorkingSet) -> Iterator[str]:
    """Yield each import that is refused or examined here but not on another export, until a remark confirms that."""
    is_released_again = bool(record.all_imports) and is_released_whole(record)
    for declared in record.all_imports:
        decision = _adverse_decision(declared)
        is_replaced = is_released_again and declared.state == CANCELLED and not is_return(declared)
        if decision is None or is_replaced or _is_confirmed(record, (declared,)):
            continue
        # A cancellation takes its export off this row, so only the export with the bad news can find the others.
        for ucr in set(working.row(number_key(record.partner_country, declared.number)) or ()) - {record.ucr}:
            other = load_declaration(working, str(ucr))
            copies = [each for each in other.all_imports if each.number == declared.number] if other else []
            decisions = [_adverse_decision(each) for each in copies if each.movements != ()]
            if decisions and decision not in decisions:
                yield declared.number


def _adverse_decision(declared: ImportDeclaration) -> Literal["refused", "examined"] | None:
    if declared.state == UNDER_CONTROL:
        return "examined"
    return "refused" if may_refuse(declared) and declared.movements != () else None


def _is_confirmed(record: Declaration, imports: tuple[ImportDeclaration, ...]) -> bool:
    """A laboratory result or a note on another matter must not end the task, so a remark has to quote the import."""
    last_step_ms = max(declared.since_ms for declared in imports)
    # From version 6, an amendment that follows a remark leaves a note.
    amendments = {declared.figures_statement for declared in imports}
    later_notes = takewhile(lambda note: note.statement not in amendments, reversed(record.notes))
    remarks = (note for note in later_notes if note.authority == record.partner and note.kind == "remark")
    texts = (note.text for note in remarks if note.recorded_ms >= last_step_ms and note.status != RETRACTED)
    quoted = re.compile("|".join(f"(?<![0-9]){re.escape(each.number)}(?![0-9])" for each in imports))
    return any(map(quoted.search, texts))
