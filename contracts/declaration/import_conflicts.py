"""Finds the imports whose figures contradict their export. Notices, tasks and the routine clearance all use this."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import takewhile
from typing import Literal, NamedTuple

from comity._contracts.declaration.additions import ImportDeclaration
from comity._contracts.declaration.export_trucks import is_far_beyond
from comity._contracts.declaration.import_coverage import imported_items, released_once_g, releases_of, stated_mass_g
from comity._contracts.declaration.record import Declaration
from comity._contracts.kernel.notes import RETRACTED

CHAPTER_DIGITS = 2
# Each country uses these for itself, such as for parcels or mixed market goods, so they say nothing about the goods.
NATIONAL_CHAPTERS = ("98", "99")


class ImportConflict(NamedTuple):
    """`seen` is the tariff codes that the export lacks, or a mass in grams. Only a `total` has several imports."""

    kind: Literal["goods", "mass", "total"]
    imports: tuple[ImportDeclaration, ...]
    seen: str | int


def import_conflicts(record: Declaration) -> Iterator[ImportConflict]:
    """Yield each contradiction. Two countries may fairly differ within a chapter."""
    content = record.content
    exported_codes = [*(item.hs for item in content.goods), *(content.listed.hs if content.listed else ())]
    chapters = {code[:CHAPTER_DIGITS] for code in exported_codes}
    may_have_any_goods = not chapters.isdisjoint(NATIONAL_CHAPTERS)
    chapters.update(NATIONAL_CHAPTERS)
    for declared in record.all_imports:
        others = {item.hs for item in imported_items(declared.figures) if item.hs[:CHAPTER_DIGITS] not in chapters}
        if others and not may_have_any_goods:
            yield ImportConflict("goods", (declared,), ", ".join(sorted(others)))
        if is_far_beyond(mass_g := stated_mass_g(declared), content.gross_mass_g):
            yield ImportConflict("mass", (declared,), mass_g)
    releases = releases_of(record)
    # An import that is too heavy by itself concerns only its own trucks, so the total leaves it out.
    plausible = [each for each in releases if not is_far_beyond(stated_mass_g(each), content.gross_mass_g)]
    released_g = released_once_g(record, plausible)
    if is_far_beyond(released_g, content.gross_mass_g):
        yield ImportConflict("total", tuple(releases), released_g)


def has_unconfirmed_conflict(record: Declaration) -> bool:
    """Return whether the partner has yet to correct a contradiction, or to confirm it by a note."""
    return not all(_is_confirmed(record, conflict) for conflict in import_conflicts(record))


def _is_confirmed(record: Declaration, conflict: ImportConflict) -> bool:
    """A laboratory result or a note on another matter must not end the task, so a remark has to quote the import."""
    last_step_ms = max(declared.since_ms for declared in conflict.imports)
    # From version 6, an amendment that follows a remark leaves a note.
    amendments = {declared.figures_statement for declared in conflict.imports}
    later_notes = takewhile(lambda note: note.statement not in amendments, reversed(record.notes))
    remarks = (note for note in later_notes if note.authority == record.partner and note.kind == "remark")
    texts = (note.text for note in remarks if note.recorded_ms >= last_step_ms and note.status != RETRACTED)
    quoted = re.compile("|".join(f"(?<![0-9]){re.escape(each.number)}(?![0-9])" for each in conflict.imports))
    return any(map(quoted.search, texts))
