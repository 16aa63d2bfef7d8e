"""The field `procedure` of an import. It is stored as a mark in the figures, which earlier verifiers can read."""

from comity._contracts.declaration import procedure_marks as marks
from comity._contracts.declaration.rules.imports import current_import
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome


@refuses(Outcome.IMPORT_PROCEDURE_UNCLEAR)
def procedure_fits_figures(ctx: Context) -> Outcome | None:
    """A procedure other than a release comes with figures, and those have no mark of another procedure."""
    marked = marks.procedure_in(ctx.payload.get("figures"))
    stated = ctx.payload.get("procedure", marked)
    if stated != marks.RELEASE and "figures" not in ctx.payload:
        ctx.detail = f"figures: expected at least one tariff code with the procedure {stated}, got none"
    elif marked not in (marks.RELEASE, stated):
        ctx.detail = f"procedure: expected {marked}, as figures.goods[0].extension says, got {stated}"
    else:
        return None
    return Outcome.IMPORT_PROCEDURE_UNCLEAR


@refuses(Outcome.IMPORT_PROCEDURE_UNCLEAR, Outcome.REFUSAL_ALREADY_APPROVED)
def procedure_changes_expressly(ctx: Context) -> Outcome | None:
    """The amendment states its procedure, unless the import is a release. An approved refusal keeps its procedure."""
    current = current_import(ctx)
    recorded = marks.procedure_of(current)
    stated = ctx.payload.get("procedure", marks.procedure_in(ctx.payload["figures"]))
    if stated == recorded:
        return None
    if stated == marks.RELEASE and "procedure" not in ctx.payload:
        ctx.detail = f"procedure: expected the field, because the import's procedure is {recorded}, got none"
        return Outcome.IMPORT_PROCEDURE_UNCLEAR
    if marks.is_approved(current, marks.REFUSING):
        ctx.detail = f"procedure: expected {recorded}, which is approved, got {stated}"
        return Outcome.REFUSAL_ALREADY_APPROVED
    return None


# An import under control does not show its earlier approval, so no other guard would protect the refusal.
@refuses(Outcome.REFUSAL_ALREADY_APPROVED)
def refusal_is_not_approved(ctx: Context) -> Outcome | None:
    """The import is not an approved destruction, abandonment or return."""
    return Outcome.REFUSAL_ALREADY_APPROVED if marks.is_approved(current_import(ctx), marks.REFUSING) else None
