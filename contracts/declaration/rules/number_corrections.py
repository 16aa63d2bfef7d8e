"""The correction of a national number by the side that gave it: of the export, its recognition or an import."""

from dataclasses import replace
from typing import Any

from comity._contracts.declaration.additions import CANCELLED
from comity._contracts.declaration.record import NONE, RECOGNISED, SUSPENDED, Declaration, number_key
from comity._contracts.declaration.rules.imports import import_state, misnumbered
from comity._contracts.declaration.rules.numbers import (
    NUMBER_REFUSALS,
    NUMBERED,
    is_signed_by_home,
    number_can_be_given,
    number_refusal,
)
from comity._contracts.declaration.rules.shared_numbers import holders_of, sharing_refusal
from comity._contracts.declaration.rules.sides import partner
from comity._contracts.kernel.machine import Context, refusals, refuses
from comity._contracts.kernel.outcome import Outcome


@refuses(Outcome.DECLARATION_NUMBER_NOT_ITS_OWN)
def declaration_has_wrong_number(ctx: Context) -> Outcome | None:
    """The number being corrected is one that the sender's authority gave this declaration."""
    return None if ctx.record.ucr in holders_of(ctx, ctx.payload["wrong"]) else Outcome.DECLARATION_NUMBER_NOT_ITS_OWN


def _number_before(record: Declaration) -> str:
    return "" if record.recognition_before is None else record.recognition_before.number


@refuses(Outcome.DECLARATION_NUMBER_ALREADY_GIVEN, Outcome.DECLARATION_NUMBER_MISSING, *NUMBER_REFUSALS)
def replacement_number_is_valid(ctx: Context) -> Outcome | None:
    """The replacement number is valid. It is left out if the declaration has another number or needs none."""
    record: Declaration = ctx.record
    if is_signed_by_home(ctx):
        in_use, needed = record.number == ctx.payload["wrong"], record.status in NUMBERED
    else:
        in_use = ctx.payload["wrong"] in (record.recognition.number, _number_before(record))
        needed = record.recognition.state in (RECOGNISED, SUSPENDED)
    if "number" in ctx.payload:
        return number_refusal(ctx) if in_use else Outcome.DECLARATION_NUMBER_ALREADY_GIVEN
    return Outcome.DECLARATION_NUMBER_MISSING if in_use and needed else None


@refuses(Outcome.NOTHING_CHANGES, *refusals(replacement_number_is_valid))
def corrected_number_is_good(ctx: Context) -> Outcome | None:
    """The right number is another one, and can be given. It is left out only where no number is needed any more."""
    if ctx.payload.get("number") == ctx.payload["wrong"]:
        return Outcome.NOTHING_CHANGES
    if misnumbered(ctx) is None:
        return replacement_number_is_valid(ctx)
    if "number" not in ctx.payload:
        return Outcome.DECLARATION_NUMBER_MISSING
    taken = import_state(ctx.record, ctx.payload) not in (NONE, CANCELLED)
    return Outcome.DECLARATION_NUMBER_TAKEN if taken else number_can_be_given(ctx)


@refuses(*refusals(corrected_number_is_good))
def corrected_number_is_valid(ctx: Context) -> Outcome | None:
    """The right number is another one, and can be given. A recognition may be left without a number."""
    refusal = corrected_number_is_good(ctx)
    is_of_recognition = partner(ctx) and misnumbered(ctx) is None
    return None if is_of_recognition and refusal is Outcome.DECLARATION_NUMBER_MISSING else refusal


@refuses(*refusals(corrected_number_is_valid))
def corrected_number_is_free_or_shared(ctx: Context) -> Outcome | None:
    """The right number is another one, and can be given or shared. A recognition may be left without a number."""
    refusal = corrected_number_is_valid(ctx)
    if refusal is not Outcome.DECLARATION_NUMBER_TAKEN:
        return refusal
    is_of_import = misnumbered(ctx) is not None
    if is_of_import and import_state(ctx.record, ctx.payload) not in (NONE, CANCELLED):
        return refusal
    return sharing_refusal(ctx, is_of_import=is_of_import)


def correct_number(ctx: Context) -> Declaration:
    """Free the wrong number, and replace it with the right one wherever the record has it."""
    record: Declaration = ctx.record
    country, wrong, right = ctx.issuer.country, ctx.payload["wrong"], ctx.payload.get("number", "")
    ctx.working.put(number_key(country, wrong), None)
    if right:
        ctx.working.put(number_key(country, right), (record.ucr,))
    if is_signed_by_home(ctx):
        return record.amended(number=right) if record.number == wrong else record
    changes: dict[str, Any] = {}
    for name in ("recognition", "recognition_before"):
        recognition = getattr(record, name)
        if recognition is not None and recognition.number == wrong:
            changes[name] = recognition.with_number(right)
    return record.amended(**changes)


def renumber_import(ctx: Context, after: Declaration) -> Declaration:
    """Give the right number to an import declaration that has the wrong one."""
    wrong = misnumbered(ctx)
    if wrong is None:
        return after
    right = ctx.payload["number"]
    kept = (each for each in after.imports if each.number != right)
    return after.with_additions(imports=tuple(replace(each, number=right) if each is wrong else each for each in kept))
