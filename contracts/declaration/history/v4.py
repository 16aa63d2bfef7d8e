"""Version 4 of `declaration`: a recognition needs a number, and an import has no trucks.

It keeps one import for each number, so a cancelled one can leave the record.
"""

from dataclasses import replace
from functools import cache

from comity._contracts.declaration.additions import (
    CANCELLED,
    DECLARED,
    MAX_FIGURES_BYTES,
    MAX_IMPORTS,
    ImportDeclaration,
)
from comity._contracts.declaration.history import v5
from comity._contracts.declaration.record import RECOGNISED, Declaration, number_key
from comity._contracts.declaration.rules import imports, number_corrections
from comity._contracts.declaration.rules.decisions import reason_is_given
from comity._contracts.declaration.rules.imports import entering, import_figures
from comity._contracts.declaration.rules.movements import Movements
from comity._contracts.declaration.rules.numbers import number_can_be_given
from comity._contracts.kernel.earlier_versions import Formerly, earlier_version, with_field, with_machine, without
from comity._contracts.kernel.machine import Context, Contract, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.tables import in_order

SCHEMAS_4 = without(v5.SCHEMAS_5, ["assign_import"])
SCHEMAS_4["recognise"] = replace(
    with_field(SCHEMAS_4["recognise"], "number", required=True),
    meaning="The partner recognises the present version, under its own number and a legal basis.",
)


@refuses(Outcome.DECLARATION_LIMIT_REACHED)
def import_fits_record(ctx: Context) -> Outcome | None:
    """The export has at most 256 import declarations, with at most 256 KiB of figures together."""
    others = [each for each in ctx.record.imports if each.number != ctx.payload["number"] and each.state != CANCELLED]
    size = sum(len(each.figures or b"") for each in others) + len(import_figures(ctx).get("figures", b""))
    if len(others) >= MAX_IMPORTS:
        ctx.detail = f"expected at most {MAX_IMPORTS} import declarations, got one more"
    elif size > MAX_FIGURES_BYTES:
        ctx.detail = f"expected at most {MAX_FIGURES_BYTES} bytes of figures together, got {size}"
    else:
        return None
    return Outcome.DECLARATION_LIMIT_REACHED


def declare_import(ctx: Context) -> Declaration:
    record: Declaration = ctx.record
    number = ctx.payload["number"]
    ctx.working.put(number_key(record.partner_country, number), (record.ucr,))
    others = [each for each in record.imports if each.number != number]
    if len(others) >= MAX_IMPORTS:  # the guard counted only those in force, so one of them is cancelled
        others.remove(next(each for each in others if each.state == CANCELLED))
    declared = ImportDeclaration(number, **entering(ctx, DECLARED), **import_figures(ctx))
    return record.with_additions(imports=(*others, declared))


@cache
def declaration_4(escort: Movements) -> Contract:
    contract = earlier_version(
        v5.declaration_5(escort),
        SCHEMAS_4,
        Formerly(
            "correct_number",
            guards=(
                reason_is_given,
                v5.wrong_number_belongs_to_declaration,
                number_corrections.corrected_number_is_good,
            ),
            effect=in_order(number_corrections.correct_number, number_corrections.renumber_import),
        ),
        *v5.recognition_guards(number_can_be_given),
        *v5.import_guards(import_fits_record, import_fits_record),
        Formerly("declare_import", effect=declare_import),
        Formerly("amend_import", effect=imports.amend_import),
        Formerly("control_import", effect=imports.control_import),
        Formerly("release_import", effect=imports.release_import),
        Formerly("clear_import", effect=imports.clear_import),
        Formerly("cancel_import", effect=imports.cancel_import),
    )
    recognised = {RECOGNISED: "the partner accepts the home authority's decision, under its own number"}
    return with_machine(contract, "recognition", states={**contract.machines[1].states, **recognised})
