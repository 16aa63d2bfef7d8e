"""The importing side's procedure: one state machine for each of the partner's import declarations, by its number.

It is independent of the export's status and recognition, except that it begins only after the home authority has
accepted the export. Each side decides on its own declaration, and keeps its own figures, so neither waits for the
other. One export may become several imports.

An import number leads to its export through the index `number/<country>/<number>`, as every national number does. So
one import declaration belongs to one export.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from comity._contracts.declaration.additions import (
    CANCELLED,
    CLEARED,
    DECLARED,
    MAX_FIGURES_BYTES,
    MAX_IMPORTS,
    RELEASED,
    RELEASED_ON_GUARANTEE,
    UNDER_CONTROL,
    ImportDeclaration,
)
from comity._contracts.declaration.content_rules import figures_fault
from comity._contracts.declaration.private_fields import PRIVATE_FIELD_REFUSALS
from comity._contracts.declaration.record import NONE, Declaration, number_key
from comity._contracts.declaration.rules import decisions, sides
from comity._contracts.declaration.rules.numbers import number_can_be_given
from comity._contracts.declaration.sealed_field_rules import sealed_field_kinds
from comity._contracts.kernel.machine import (
    OFFICER,
    SYSTEM,
    AllowedSender,
    Context,
    Machine,
    Transition,
    Transitions,
    refuses,
)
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


# Guards.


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


@refuses(Outcome.SEALED_FIELD_OPENED)
def sealed_values_stay_sealed(ctx: Context) -> Outcome | None:
    """The figures have no open value if the exporter sealed a value: the two are usually the same price."""
    figures = ctx.payload.get("figures", {"goods": ()})
    has_open_value = any("value" in holder for holder in (figures, *figures["goods"]))
    if has_open_value and not sealed_field_kinds(ctx.record.content).isdisjoint(("value", "goods/value")):
        ctx.detail = "figures: expected values as commitments, because the export declaration has sealed its own"
        return Outcome.SEALED_FIELD_OPENED
    return None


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


# Effects.


def import_figures(ctx: Context) -> dict[str, Any]:
    if "figures" not in ctx.payload:
        return {}
    return {"figures": encode(ctx.payload["figures"]), "figures_statement": ctx.statement.id}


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


def declare_import(ctx: Context) -> Declaration:
    record: Declaration = ctx.record
    number = ctx.payload["number"]
    ctx.working.put(number_key(record.partner_country, number), (record.ucr,))
    others = [each for each in record.imports if each.number != number]
    if len(others) >= MAX_IMPORTS:  # the guard counted only those in force, so one of them is cancelled
        others.remove(next(each for each in others if each.state == CANCELLED))
    declared = ImportDeclaration(number, **entering(ctx, DECLARED), **import_figures(ctx))
    return record.with_additions(imports=(*others, declared))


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


# The table.

PARTNER = (AllowedSender(OFFICER, sides.partner), AllowedSender(SYSTEM, sides.partner))
_FIGURES_ARE_VALID = (figures_are_well_formed, sealed_values_stay_sealed, import_fits_record)
_IN_ORDER = (receipt_is_not_outdated,)
_DECLARE = Transition(
    PARTNER,
    declare_import,
    (DECLARED,),
    (decisions.declaration_is_accepted, *_IN_ORDER, named_version_is_current, number_can_be_given, *_FIGURES_ARE_VALID),
)
_CONTROL = Transition(PARTNER, control_import, (UNDER_CONTROL,), _IN_ORDER)
_RELEASE = Transition(PARTNER, release_import, (RELEASED, RELEASED_ON_GUARANTEE), _IN_ORDER)
_CLEAR = Transition(PARTNER, clear_import, (CLEARED,), _IN_ORDER)
IN_FORCE = (DECLARED, UNDER_CONTROL, RELEASED_ON_GUARANTEE, RELEASED, CLEARED)

IMPORT_TRANSITIONS: Transitions = {
    (NONE, "declare_import"): _DECLARE,
    (CANCELLED, "declare_import"): _DECLARE,
    (DECLARED, "control_import"): _CONTROL,
    (UNDER_CONTROL, "control_import"): replace(
        _CONTROL,
        guards=(
            *_IN_ORDER,
            control_is_new,
        ),
    ),
    (RELEASED_ON_GUARANTEE, "control_import"): _CONTROL,
    (RELEASED, "control_import"): _CONTROL,
    (DECLARED, "release_import"): _RELEASE,
    (UNDER_CONTROL, "release_import"): _RELEASE,
    (RELEASED_ON_GUARANTEE, "release_import"): replace(
        _RELEASE,
        to=(RELEASED,),
        guards=(
            *_IN_ORDER,
            release_is_final,
        ),
    ),
    (RELEASED_ON_GUARANTEE, "clear_import"): _CLEAR,
    (RELEASED, "clear_import"): _CLEAR,
    **{
        (state, "amend_import"): Transition(PARTNER, amend_import, (state,), (*_FIGURES_ARE_VALID, figures_are_new))
        for state in IN_FORCE
    },
    **{(state, "cancel_import"): Transition(PARTNER, cancel_import, (CANCELLED,), _IN_ORDER) for state in IN_FORCE},
}

IMPORT_MACHINE = Machine(
    "import",
    IMPORT_TRANSITIONS,
    import_state,
    Outcome.IMPORT_TRANSITION_NOT_ALLOWED,
    {
        NONE: "the partner has recorded no import declaration with this number",
        DECLARED: "entered in the partner's system under this number",
        UNDER_CONTROL: "the partner examines the documents or the goods",
        RELEASED_ON_GUARANTEE: "the goods are released against a guarantee",
        RELEASED: "the goods are released",
        CLEARED: "the import procedure is over",
        CANCELLED: "withdrawn, refused or recorded by mistake; its figures no longer count",
    },
    begins=(NONE,),
)
