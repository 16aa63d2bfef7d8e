"""Sums up an export's import declarations for a certificate's reader. `api/verify/imports.js` does the same."""

from comity._contracts.declaration import import_coverage as coverage
from comity._contracts.declaration.additions import CANCELLED, DECLARED, RELEASED, ImportDeclaration
from comity._contracts.declaration.export_trucks import is_lot
from comity._contracts.declaration.procedure_marks import is_return
from comity._contracts.declaration.record import NONE, Declaration
from comity._contracts.proofs.assessment.result import ImportStatus
from comity._contracts.verdict.imports import of_figures


def import_status(record: Declaration, mrn: str) -> ImportStatus:
    releases = coverage.releases_of(record)
    exported_g = coverage.exported_masses_g(record)
    refusals = [each for each in record.all_imports if _refuses(record, each, mrn)]
    return ImportStatus(
        state=_furthest_state(record),
        released_g=coverage.released_once_g(record, releases),
        has_every_mass=all(map(_states_every_mass, releases)),
        exported_g=None if exported_g is None else exported_g.total(),
        is_lot=is_lot(record),
        is_refused=bool(refusals),
        is_for_disposal=any(each.state != CANCELLED or is_return(each) for each in refusals),
        differences=tuple(sorted({remark.value for remark in of_figures(record, mrn)})),
    )


def _refuses(record: Declaration, declared: ImportDeclaration, mrn: str) -> bool:
    if declared.state == CANCELLED:
        return mrn in (declared.movements or ())
    return coverage.refuses_whole_load(record, declared)


def _furthest_state(record: Declaration) -> str:
    states = {each.state for each in record.all_imports}
    if not states:
        return NONE
    if states == {CANCELLED}:
        return CANCELLED
    return RELEASED if coverage.releases_of(record) else DECLARED


def _states_every_mass(declared: ImportDeclaration) -> bool:
    items = coverage.imported_items(declared.figures)
    return bool(items) and all(item.mass_g for item in items)
