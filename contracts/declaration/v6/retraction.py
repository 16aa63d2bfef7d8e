"""Adds `retract_note` to a declaration. `contracts.declaration.note_retraction` has the rule."""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.declaration.note_retraction import (
    EXCESS_NOTE,
    RETRACT_NOTE,
    Notes,
    retraction_guard,
    sign_retraction,
)
from comity._contracts.declaration.record import Declaration
from comity._contracts.declaration.v6.notes import drop_harmless_note
from comity._contracts.kernel.machine import OFFICER, AllowedSender, Context, Contract, Transition
from comity._contracts.kernel.notes import RECORDED, any_authority
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.reasons import reason_guard


def _signed_notes(ctx: Context) -> Notes:
    """Return the notes without those that the contract wrote about an excess."""
    return tuple(each for each in ctx.record.notes if not (each.result and EXCESS_NOTE.fullmatch(each.text)))


def retract_note(ctx: Context) -> Declaration:
    return drop_harmless_note(ctx, ctx.record.with_additions(notes=sign_retraction(ctx, ctx.record.notes)))


def with_retraction(contract: Contract) -> Contract:
    note_can_be_retracted = retraction_guard(
        _signed_notes,
        Outcome.DECLARATION_NOTE_NOT_RETRACTABLE,
        Outcome.DECLARATION_RETRACTION_ALREADY_SIGNED,
    )
    guards = (reason_guard(Outcome.DECLARATION_REASON_MISSING), note_can_be_retracted)
    row = Transition((AllowedSender(OFFICER, any_authority),), retract_note, (RECORDED,), guards)
    machines = []
    for machine in contract.machines:
        added = {(RECORDED, "retract_note"): row} if machine.name == "notes" else {}
        machines.append(replace(machine, transitions=machine.transitions | added))
    return replace(contract, machines=tuple(machines), schemas={**contract.schemas, "retract_note": RETRACT_NOTE})
