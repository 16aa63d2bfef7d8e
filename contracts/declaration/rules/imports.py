"""The importing side's procedure: one state machine for each of the partner's import declarations, by its number.

It is independent of the export's status and recognition, except that it begins only after the home authority has
accepted the export. Each side decides on its own declaration, and keeps its own figures, so neither waits for the
other. One export may become several imports.

An import number leads to its export through the index `number/<country>/<number>`, as every national number does.
`shared_numbers` lets one import cover several exports.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import Any

from comity._contracts.declaration.additions import (
    CANCELLED,
    CLEARED,
    DECLARED,
    MAX_ASSIGNMENTS,
    MAX_FIGURES_BYTES,
    MAX_IMPORTS,
    MAX_IMPORTS_KEPT,
    RELEASED,
    RELEASED_ON_GUARANTEE,
    UNDER_CONTROL,
    ImportDeclaration,
)
from comity._contracts.declaration.content_rules import figures_fault
from comity._contracts.declaration.private_fields import PRIVATE_FIELD_REFUSALS
from comity._contracts.declaration.procedure_marks import with_procedure
from comity._contracts.declaration.record import NONE, Declaration, number_key
from comity._contracts.declaration.rules import decisions, sides
from comity._contracts.kernel.machine import Context, Guard, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.cbor import encode


def find_import(record: Declaration, number: str) -> ImportDeclaration | None:
    return next((each for each in record.imports if each.number == number), None)


def current_import(ctx: Context) -> ImportDeclaration:
    record: Declaration = ctx.record
    return next(each for each in record.imports if each.number == ctx.payload["number"])


def import_state(record: Declaration, payload: Mapping[str, Any]) -> str | Outcome:
    found = find_import(record, payload["number"]) if record.imports else None
    return NONE if found is None else found.state


@refuses(Outcome.DECLARATION_VERSION_DIFFERS)
def named_version_is_current(ctx: Context) -> Outcome | None:
    """The version of the export declaration, if one is named, is the present one."""
    return decisions.version_is_current(ctx) if "version" in ctx.payload else None


@refuses(*PRIVATE_FIELD_REFUSALS)
def figures_are_well_formed(ctx: Context) -> Outcome | None:
    """The commitments among the figures have the right form."""
    fault = figures_fault(ctx.payload["figures"]) if "figures" in ctx.payload else None
    if fault is None:
        return None
    outcome, ctx.detail = fault
    return outcome


@refuses(Outcome.NOTHING_CHANGES)
def figures_are_new(ctx: Context) -> Outcome | None:
    """The figures differ from those that the import declaration has."""
    return Outcome.NOTHING_CHANGES if import_figures(ctx)["figures"] == current_import(ctx).figures else None


@refuses(Outcome.NOTHING_CHANGES)
def control_is_new(ctx: Context) -> Outcome | None:
    """A further control is of another kind than the one under way."""
    known = current_import(ctx).control
    return Outcome.NOTHING_CHANGES if ctx.payload.get("control", known) == known else None


@refuses(Outcome.NOTHING_CHANGES)
def release_is_final(ctx: Context) -> Outcome | None:
    """After a release on guarantee, only a release without one can follow."""
    return Outcome.NOTHING_CHANGES if ctx.payload.get("guarantee") else None


@refuses(Outcome.NOTHING_CHANGES)
def receipt_is_not_outdated(ctx: Context) -> Outcome | None:
    """The national receipt is not older than the one behind the present state: receipts may arrive out of order."""
    known, time_ms = find_import(ctx.record, ctx.payload["number"]), ctx.payload.get("receipt", {}).get("time_ms")
    if known is None or known.receipt is None or time_ms is None or time_ms >= known.receipt[1]:
        return None
    ctx.detail = f"receipt.time_ms: expected {known.receipt[1]} or later, as a later receipt is recorded, got {time_ms}"
    return Outcome.NOTHING_CHANGES


def misnumbered(ctx: Context) -> ImportDeclaration | None:
    """Return the import declaration whose number a `correct_number` names as wrong."""
    found = find_import(ctx.record, ctx.payload["wrong"]) if sides.partner(ctx) else None
    return None if found is None or found.state == CANCELLED else found


def import_figures(ctx: Context) -> dict[str, Any]:
    """Return the fields that store the statement's figures. Its `procedure` is stored as a mark in them."""
    if "figures" not in ctx.payload:
        return {}
    figures = ctx.payload["figures"]
    if "procedure" in ctx.payload:
        figures = with_procedure(figures, ctx.payload["procedure"])
    return {"figures": encode(figures), "figures_statement": ctx.statement.id}


def entering(ctx: Context, state: str) -> dict[str, Any]:
    receipt = ctx.payload.get("receipt")
    return {
        "state": state,
        "since_ms": ctx.time_ms,
        "since_statement": ctx.statement.id,
        "by": ctx.issuer.id,
        "receipt": None if receipt is None else (receipt.get("code", ""), receipt.get("time_ms", 0)),
    }


def _updated(ctx: Context, **changes: Any) -> Declaration:
    record: Declaration = ctx.record
    current = current_import(ctx)
    return record.with_additions(
        imports=tuple(replace(each, **changes) if each is current else each for each in record.imports)
    )


def _after_declaration(ctx: Context) -> tuple[ImportDeclaration, ...]:
    number = ctx.payload["number"]
    # A cancellation that is still unassigned says nothing about the refusal before it.
    assigned = [each for each in ctx.record.all_imports if each.number == number and each.movements is not None]
    follows_refusal = bool(assigned and assigned[-1].movements)
    declared = ImportDeclaration(
        number, **entering(ctx, DECLARED), **import_figures(ctx), follows_refusal=follows_refusal
    )
    return (*ctx.record.all_imports, declared)


def _after_amendment(ctx: Context) -> tuple[ImportDeclaration, ...]:
    current = current_import(ctx)
    return tuple(replace(each, **import_figures(ctx)) if each is current else each for each in ctx.record.all_imports)


def record_limits(imports_after: Callable[[Context], Sequence[ImportDeclaration]]) -> Guard:
    @refuses(Outcome.DECLARATION_LIMIT_REACHED)
    def imports_fit_record(ctx: Context) -> Outcome | None:
        """The export has at most 1,024 import declarations, with 256 KiB of figures and 4,096 named trucks in all."""
        imports = imports_after(ctx)
        for what, count, limit in (
            ("import declarations", len(imports), MAX_IMPORTS_KEPT),
            ("bytes of figures", sum(len(each.figures or b"") for each in imports), MAX_FIGURES_BYTES),
            ("named movements", sum(len(each.movements or ()) for each in imports), MAX_ASSIGNMENTS),
        ):
            if count > limit:
                ctx.detail = f"expected at most {limit} {what} in all, got {count}"
                return Outcome.DECLARATION_LIMIT_REACHED
        return None

    return imports_fit_record


declaration_fits = record_limits(_after_declaration)
amendment_fits = record_limits(_after_amendment)


def declare_import(ctx: Context) -> Declaration:
    record: Declaration = ctx.record
    ctx.working.put(number_key(record.partner_country, ctx.payload["number"]), (record.ucr,))
    imports = _after_declaration(ctx)
    has_every_import = record.additions.has_every_import or len(imports) == MAX_IMPORTS
    return record.with_additions(imports=imports, has_every_import=has_every_import)


def amend_import(ctx: Context) -> Declaration:
    return _updated(ctx, **import_figures(ctx))


def control_import(ctx: Context) -> Declaration:
    return _updated(ctx, **entering(ctx, UNDER_CONTROL), control=ctx.payload.get("control", ""))


def release_import(ctx: Context) -> Declaration:
    return _updated(ctx, **entering(ctx, RELEASED_ON_GUARANTEE if ctx.payload.get("guarantee") else RELEASED))


def clear_import(ctx: Context) -> Declaration:
    return _updated(ctx, **entering(ctx, CLEARED))


def cancel_import(ctx: Context) -> Declaration:
    """The number becomes free for the export that it really belongs to, unless a recognition has it too."""
    record: Declaration = ctx.record
    number = ctx.payload["number"]
    if all(each is None or each.number != number for each in (record.recognition, record.recognition_before)):
        ctx.working.put(number_key(record.partner_country, number), None)
    return _updated(ctx, **entering(ctx, CANCELLED), figures=None, figures_statement=None)


def keep_cancellations(ctx: Context, after: Declaration) -> Declaration:
    """Restore the cancelled imports whose numbers were used again. The effects above keep one import for each."""
    remaining = {each.since_statement for each in after.all_imports}
    cancelled = (each for each in ctx.record.all_imports if each.state == CANCELLED)
    dropped = [each for each in cancelled if each.since_statement not in remaining]
    return after.with_additions(imports=(*dropped, *after.all_imports)) if dropped else after
