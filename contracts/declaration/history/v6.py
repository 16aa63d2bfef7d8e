"""Version 6 of `declaration`, which counts no objections and frees no trucks.

It keeps the values of a shared import sealed only on the export that sealed them.
"""

from functools import cache

from comity._contracts.declaration.contract import declaration
from comity._contracts.declaration.payloads import SCHEMAS
from comity._contracts.declaration.rules import (
    content,
    decisions,
    import_trucks,
    imports,
    notes,
    procedures,
    refusals,
    sealed_groups,
    shared_numbers,
)
from comity._contracts.declaration.rules.movements import Movements
from comity._contracts.kernel.earlier_versions import Formerly, earlier_version, without
from comity._contracts.kernel.machine import Contract
from comity._contracts.kernel.tables import in_order

SCHEMAS_6 = without(SCHEMAS, ["free_trucks"])


@cache
def declaration_6(escort: Movements) -> Contract:
    return earlier_version(
        declaration(escort),
        SCHEMAS_6,
        Formerly(
            "declare_import",
            guards=(
                decisions.declaration_is_accepted,
                imports.receipt_is_not_outdated,
                imports.named_version_is_current,
                shared_numbers.number_is_free_or_shared,
                imports.figures_are_well_formed,
                sealed_groups.sealed_prices_stay_sealed,
                imports.declaration_fits,
                content.masses_are_possible,
                procedures.procedure_fits_figures,
            ),
        ),
        Formerly("release_import", effect=in_order(imports.release_import, imports.keep_cancellations)),
        Formerly(
            "amend_import",
            guards=(
                imports.figures_are_well_formed,
                sealed_groups.sealed_prices_stay_sealed,
                imports.amendment_fits,
                imports.figures_are_new,
                content.masses_are_possible,
                procedures.procedure_fits_figures,
                procedures.procedure_changes_expressly,
            ),
            effect=in_order(
                imports.amend_import,
                imports.keep_cancellations,
                sealed_groups.remember_sealed_import,
                notes.note_amended_figures,
            ),
        ),
        Formerly(
            "cancel_import",
            effect=in_order(
                shared_numbers.keeping_other_exports(imports.cancel_import),
                imports.keep_cancellations,
                refusals.recording_refusal(has_crossed=escort.is_with_destination),
                sealed_groups.remember_sealed_import,
            ),
        ),
        Formerly("assign_import", effect=in_order(import_trucks.assign_import, refusals.restore_receipt)),
    )
