"""The import procedure of version 5: the partner can name an import's trucks, and no import leaves the record.

### The trucks of an import

If one of an export's imports is examined or cancelled, the ledger must know which trucks that concerns. No national
message says so reliably. The importing side therefore lists the import's movements with `assign_import`, and can
replace that list at any time. Its work queue asks for the list after a cancellation, or an examination in a lot; other
imports need none. For a cancelled import, an empty list says that no goods stay refused.

A national system may use a cancelled import's number again. The cancelled import then moves to the record's
`earlier_imports`. To assign trucks to it, select it with the field `cancellation` of `assign_import`. Without that
field, a list of trucks goes to the latest import with the number, and an empty list to the latest cancelled one.

Refused goods may be released later, for example after a treatment. Neither that release nor naming its trucks ends the
refusal. To end it, assign the cancellation's list again without the truck. The queue asks whether goods stay refused in
three cases, and the cancellation's view then has a `question`:

| the queue asks if | to answer that the goods stay refused |
| --- | --- |
| the refused number was declared again, and released | assign the same list to the cancellation again |
| the last release is unassigned, and releases outnumber the unrefused trucks or cover the export | assign it |
| unassigned releases outnumber the trucks that no release or refusal names | assign the extra release |

The queue may ask late. In the table's last row, only releases after the refusal are counted. In an export with several
trucks, such a release could belong to any of them, so the question appears only once all other trucks are released too.
If you know that the refused goods were released, take their truck off the cancellation's list without waiting. The
console and `comity inbound assign` also ask when you name a refused truck on an import in force. A program that does so
gets no task, and must change the cancellation's list itself.

If an import's assigned trip ends before the handover, the import has no truck again. A refused truck that turns back
stays refused. If its goods may have come again on a new trip, [the importing side is
asked](docs/reference/verdicts.md#imports).
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import wraps
from typing import Any, cast

from comity._contracts.declaration.additions import (
    CANCELLED,
    DECLARED,
    MAX_ASSIGNMENTS,
    MAX_FIGURES_BYTES,
    MAX_IMPORTS,
    MAX_IMPORTS_KEPT,
    ImportDeclaration,
)
from comity._contracts.declaration.content_payloads import IMPORT_SCHEMAS, NOTE, NUMBER_FIELD
from comity._contracts.declaration.payloads import MAX_MOVEMENTS_NAMED
from comity._contracts.declaration.record import Declaration, number_key
from comity._contracts.declaration.rules import imports as v3
from comity._contracts.kernel.identifiers import parse_mrn
from comity._contracts.kernel.machine import Context, Effect, Guard, Transition, Transitions, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import Field, Schema, identifier, list_of, sha256

# Whether the movement with an MRN carries, or has carried, the statement's declaration.
Carries = Callable[[Context, str], bool]

ASSIGN_IMPORT = Schema(
    (
        NUMBER_FIELD,
        Field(
            "movements",
            list_of(identifier(parse_mrn, "MRN"), 0, MAX_MOVEMENTS_NAMED, unique=True),
            meaning="all the trucks with its goods; empty if it is cancelled and no goods stay refused",
        ),
        Field("cancellation", sha256(), False, "the statement that cancelled it, if its number was used again"),
        NOTE,
    ),
    meaning="The partner says which trucks an import declaration concerns. This replaces any earlier list.",
)


def assigned_import(record: Declaration, payload: Mapping[str, Any]) -> ImportDeclaration | None:
    """Return the import that an assignment is about."""
    candidates = [each for each in record.all_imports if each.number == payload["number"]]
    if "cancellation" in payload or not payload["movements"]:
        candidates = [each for each in candidates if each.state == CANCELLED]
    if "cancellation" in payload:
        candidates = [each for each in candidates if each.since_statement == payload["cancellation"]]
    return candidates[-1] if candidates else None


def _after_assignment(ctx: Context) -> tuple[ImportDeclaration, ...]:
    target = cast(ImportDeclaration, assigned_import(ctx.record, ctx.payload))
    assigned = replace(target, movements=tuple(sorted(ctx.payload["movements"])))
    imports = tuple(assigned if each is target else each for each in ctx.record.all_imports)
    if target.state != CANCELLED:
        return imports
    number_names_trucks = any(each.movements for each in imports if each.number == target.number)
    if number_names_trucks and not assigned.movements:
        return imports  # an empty list does not contradict the release of other trucks under this number
    # The partner's latest word on a refusal counts, whatever has been released under its number.
    return _detached(imports, target.number)


def _detached(imports: Sequence[ImportDeclaration], number: str) -> tuple[ImportDeclaration, ...]:
    return tuple(replace(each, follows_refusal=False) if each.number == number else each for each in imports)


def _after_declaration(ctx: Context) -> tuple[ImportDeclaration, ...]:
    number = ctx.payload["number"]
    # A cancellation that is still unassigned says nothing about the refusal before it.
    assigned = [each for each in ctx.record.all_imports if each.number == number and each.movements is not None]
    follows_refusal = bool(assigned and assigned[-1].movements)
    declared = ImportDeclaration(
        number, **v3.entering(ctx, DECLARED), **v3.import_figures(ctx), follows_refusal=follows_refusal
    )
    return (*ctx.record.all_imports, declared)


def _after_amendment(ctx: Context) -> tuple[ImportDeclaration, ...]:
    current = v3.current_import(ctx)
    return tuple(
        replace(each, **v3.import_figures(ctx)) if each is current else each for each in ctx.record.all_imports
    )


# Guards.


def _fit(imports_after: Callable[[Context], Sequence[ImportDeclaration]]) -> Guard:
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


@refuses(Outcome.IMPORT_TRANSITION_NOT_ALLOWED, Outcome.NOTHING_CHANGES)
def assignment_is_possible(ctx: Context) -> Outcome | None:
    """The list is new. If it is empty, or `cancellation` is given, the import declaration is a cancelled one."""
    target = assigned_import(ctx.record, ctx.payload)
    if target is not None:
        return Outcome.NOTHING_CHANGES if _after_assignment(ctx) == ctx.record.all_imports else None
    if "cancellation" in ctx.payload:
        ctx.detail = "cancellation: expected a statement that cancelled an import declaration with this number"
    else:
        ctx.detail = "movements: expected at least one, because the import declaration is not cancelled"
    return Outcome.IMPORT_TRANSITION_NOT_ALLOWED


def _carried(carries: Carries) -> Guard:
    @refuses(Outcome.DECLARATION_NOT_CARRIED)
    def movements_carry_the_export(ctx: Context) -> Outcome | None:
        """Each movement has this declaration, and is not a cancelled plan."""
        # All are read, so that a gateway's dry run fetches them together.
        others = [mrn for mrn in ctx.payload["movements"] if not carries(ctx, mrn)]
        if not others:
            return None
        ctx.detail = f"movements: expected trucks of {ctx.record.ucr}, got {others[0]}"
        return Outcome.DECLARATION_NOT_CARRIED

    return movements_carry_the_export


# Effects.


def declare_import(ctx: Context) -> Declaration:
    record: Declaration = ctx.record
    ctx.working.put(number_key(record.partner_country, ctx.payload["number"]), (record.ucr,))
    imports = _after_declaration(ctx)
    has_every_import = record.additions.has_every_import or len(imports) == MAX_IMPORTS
    return record.with_additions(imports=imports, has_every_import=has_every_import)


def assign_import(ctx: Context) -> Declaration:
    record: Declaration = ctx.record
    return record.with_additions(imports=_after_assignment(ctx))


def _detaching(effect: Effect) -> Effect:
    """Extend the correction of a number. An import that gets another number is not a refused one declared again."""

    @wraps(effect)
    def corrected(ctx: Context) -> Declaration:
        wrong = v3.misnumbered(ctx)
        after: Declaration = effect(ctx)
        if wrong is None:
            return after
        return after.with_additions(imports=_detached(after.all_imports, ctx.payload["number"]))

    return corrected


def _keeping_cancellations(effect: Effect) -> Effect:
    """Extend an effect of version 3, which keeps one import for each number, so that it drops none."""

    @wraps(effect)
    def kept(ctx: Context) -> Declaration:
        after: Declaration = effect(ctx)
        remaining = {each.since_statement for each in after.all_imports}
        cancelled = (each for each in ctx.record.all_imports if each.state == CANCELLED)
        dropped = [each for each in cancelled if each.since_statement not in remaining]
        return after.with_additions(imports=(*dropped, *after.all_imports)) if dropped else after

    return kept


# The table.

_LIMITS = {"declare_import": _fit(_after_declaration), "amend_import": _fit(_after_amendment)}


def upgraded(event: str, row: Transition) -> Transition:
    """Convert a transition of version 4."""
    if event == "correct_number":
        return replace(row, effect=_detaching(_keeping_cancellations(row.effect)))
    if event not in IMPORT_SCHEMAS:
        return row
    guards = tuple(_LIMITS[event] if each is v3.import_fits_record else each for each in row.guards)
    effect = declare_import if event == "declare_import" else _keeping_cancellations(row.effect)
    return replace(row, guards=guards, effect=effect)


def assignment_rows(carries: Carries) -> Transitions:
    guards = (assignment_is_possible, _fit(_after_assignment), _carried(carries))
    return {
        (state, "assign_import"): Transition(v3.PARTNER, assign_import, (state,), guards)
        for state in (*v3.IN_FORCE, CANCELLED)
    }
