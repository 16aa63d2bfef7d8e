"""Judges a truck by the imports of its export. `api/verify/imports.js` does the same.

### Imports

An export is a *lot* if it has several trucks, or much still to load. Whether a truck is in order depends on
[the trucks that an import names](docs/reference/declarations.md#the-trucks-of-an-import):

| the import names | while it is examined | once it is cancelled |
| --- | --- | --- |
| this truck | not yet | no |
| only other trucks, or an empty list | no effect | no effect |
| nothing, and the export has one truck | not yet | no; after a later release without masses, not yet |
| nothing, in a lot | not yet, but routine steps go on | the same |

A cancellation that names nothing is resolved once released imports cover the export's net mass in every heading,
unless the releases name only other trucks, or the trucks have carried more than that declares: by half the lightest
load, or by anything if the export does not list every load.
Figures that contradict the export count against the trucks that their import names, or else against all. So do released
imports that add up to far more than the export. A full list of imports gives `not_shown`, until they cover the export.
So does a refusal whose release may lack the truck's goods, or is shared with a truck that is not among the export's
latest 64, until the partner names the trucks that stay refused, or none. A release that may be another truck's is
settled by naming its own trucks.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from comity._contracts.declaration import import_coverage as coverage
from comity._contracts.declaration.additions import CANCELLED, UNDER_CONTROL, ImportDeclaration
from comity._contracts.declaration.import_coverage import HEADING_DIGITS, RELEASED_STATES, imported_items, is_far_beyond
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.summary.remark import Remark
from comity._contracts.escort.summary.remarks import declared_items, not_shown
from comity._contracts.escort.summary.table import classified


def of_imports(record: Declaration, mrn: str | None, own_g: int = 0) -> Iterator[Remark]:
    """Yield the remarks on the imports that may concern a truck, or on all of them if `mrn` is None."""
    if not record.all_imports:
        return
    relevant = [each for each in record.all_imports if mrn is None or not each.movements or mrn in each.movements]
    is_incomplete = coverage.may_lack_imports(record)
    needs_cover = is_incomplete or any(each.state == CANCELLED for each in relevant)
    is_covered = needs_cover and coverage.is_wholly_released(record)
    for declared in relevant:
        yield from _of_state(record, declared, mrn, own_g, is_covered=is_covered)
    yield from _of_figures(record, relevant)
    if is_incomplete and not is_covered:
        yield from not_shown("imports", record.ucr)


def _of_state(
    record: Declaration, declared: ImportDeclaration, mrn: str | None, own_g: int, *, is_covered: bool
) -> list[Remark]:
    is_cancelled = declared.state == CANCELLED
    if is_cancelled and declared.movements is not None:
        trucks = (each for each in declared.movements if mrn in (None, each))
        answers = {coverage.is_still_refused(record, declared, each, own_g) for each in trucks}
        stands = True in answers
        if not stands and None in answers:
            return not_shown("release", declared.number)
        return classified("import", CANCELLED, declared.number, resolved=not stands)
    if declared.movements is not None or declared.state not in (CANCELLED, UNDER_CONTROL):
        return classified("import", declared.state, declared.number)
    if is_cancelled and is_covered:
        return classified("import", CANCELLED, declared.number, resolved=True)
    is_one_of_many = mrn is not None and coverage.is_lot(record)
    is_unclear = is_one_of_many or (is_cancelled and coverage.may_be_released_since(record, declared))
    return classified("unassigned_import" if is_unclear else "import", declared.state, declared.number)


def _of_figures(record: Declaration, relevant: Sequence[ImportDeclaration]) -> Iterator[Remark]:
    """Yield how the imports' figures contradict the export. Two countries may fairly differ within a heading."""
    headings = {code[:HEADING_DIGITS] for code, _ in declared_items(record)}
    exported_g = record.content.gross_mass_g
    for declared in relevant:
        codes = {item.hs for item in imported_items(declared.figures)}
        if others := sorted(code for code in codes if code[:HEADING_DIGITS] not in headings):
            yield from classified("figures", "goods", declared.number, seen=", ".join(others))
        mass_g = coverage.stated_mass_g(declared)
        if is_far_beyond(mass_g, exported_g):
            yield from classified("figures", "mass", declared.number, expected=exported_g, seen=mass_g)
    # An import that is too heavy by itself has its own remark, which concerns only its trucks.
    masses_g = (coverage.stated_mass_g(each) for each in record.imports if each.state in RELEASED_STATES)
    released_g = sum(mass_g for mass_g in masses_g if not is_far_beyond(mass_g, exported_g))
    if is_far_beyond(released_g, exported_g) and any(each.state in RELEASED_STATES for each in relevant):
        yield from classified("import_total", "mass", record.ucr, expected=exported_g, seen=released_g)
