"""Version 6 of the contract `declaration`: rules that hold whichever program signs.

It adds guards and optional fields. Records keep the form of version 5, so that earlier verifiers judge them rightly.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial, wraps

from comity._contracts.declaration.history.v5 import number_is_absent_or_valid
from comity._contracts.declaration.history.v6_payloads import extended_schemas
from comity._contracts.declaration.record import Declaration
from comity._contracts.declaration.rules import (
    notes,
    number_corrections,
    procedures,
    refusals,
    sealed_groups,
    shared_numbers,
)
from comity._contracts.declaration.rules.content import masses_are_possible
from comity._contracts.declaration.rules.import_trucks import Carries
from comity._contracts.declaration.rules.imports import sealed_values_stay_sealed
from comity._contracts.declaration.rules.number_corrections import corrected_number_is_valid
from comity._contracts.declaration.rules.numbers import number_can_be_given, wrong_number_belongs_to_declaration
from comity._contracts.declaration.rules.representation import representative_opens_nothing
from comity._contracts.declaration.sealed_field_rules import sealed_fields_stay_sealed
from comity._contracts.kernel.machine import Context, Contract, Effect, Guard, Transition

# Takes the record as the effect of version 5 leaves it.
FollowUp = Callable[[Context, Declaration], Declaration]

_REPLACED_GUARDS: dict[tuple[str, Guard], Guard] = {
    ("request_amendment", representative_opens_nothing): sealed_groups.sealed_groups_stay_sealed,
    ("control_result", sealed_fields_stay_sealed): sealed_groups.sealed_groups_stay_sealed,
    ("correct", sealed_fields_stay_sealed): sealed_groups.sealed_groups_stay_sealed,
    ("declare_import", sealed_values_stay_sealed): sealed_groups.sealed_prices_stay_sealed,
    ("amend_import", sealed_values_stay_sealed): sealed_groups.sealed_prices_stay_sealed,
    ("declare_import", number_can_be_given): shared_numbers.number_is_free_or_shared,
    ("recognise", number_is_absent_or_valid): shared_numbers.number_is_free_or_shared,
    ("correct_number", wrong_number_belongs_to_declaration): number_corrections.declaration_has_wrong_number,
    ("correct_number", corrected_number_is_valid): number_corrections.corrected_number_is_free_or_shared,
}
_ADDED_GUARDS: dict[str, tuple[Guard, ...]] = {
    **dict.fromkeys(("lodge", "request_amendment", "control_result", "correct"), (masses_are_possible,)),
    "declare_import": (masses_are_possible, procedures.procedure_fits_figures),
    "amend_import": (masses_are_possible, procedures.procedure_fits_figures, procedures.procedure_changes_expressly),
    "assign_import": (refusals.officer_replaces_lost_list, refusals.freed_trucks_are_listed),
    "control_import": (procedures.refusal_is_not_approved,),
    "cancel_import": (refusals.system_keeps_approved_refusal,),
    "note": (notes.text_is_not_reserved, notes.only_officer_declines_retraction),
}
_FOLLOW_UPS: dict[str, tuple[FollowUp, ...]] = {
    "request_amendment": (sealed_groups.remember_sealed_kinds,),
    "accept_amendment": (notes.drop_harmless_note,),
    "control_result": (sealed_groups.remember_sealed_kinds, notes.drop_harmless_note, notes.note_discarded_amendment),
    "correct": (sealed_groups.remember_sealed_kinds, notes.drop_harmless_note, notes.note_discarded_amendment),
    "amend_import": (sealed_groups.remember_sealed_import, notes.note_amended_figures),
    "cancel_import": (sealed_groups.remember_sealed_import,),
    "correct_number": (sealed_groups.remember_renumbered_import,),
    "assign_import": (refusals.restore_receipt,),
    "note": (notes.drop_harmless_note,),
}


def _followed_by(effect: Effect, follow_up: FollowUp) -> Effect:
    @wraps(effect)
    def followed(ctx: Context) -> Declaration:
        return follow_up(ctx, effect(ctx))

    return followed


def _upgraded(event: str, row: Transition, has_crossed: refusals.HasCrossed, carries: Carries) -> Transition:
    guards = tuple(_REPLACED_GUARDS.get((event, each), each) for each in row.guards)
    effect = row.effect
    if event in ("declare_import", "amend_import"):
        guards = tuple(map(procedures.judging_marked_figures, guards))
        effect = procedures.with_marked_figures(effect)
    if event in ("declare_import", "cancel_import", "recognise", "correct_number"):
        effect = shared_numbers.keeping_other_exports(effect)
    if event == "cancel_import":
        effect = _followed_by(effect, partial(refusals.record_refusal, has_crossed))
    guards = (*guards, *_ADDED_GUARDS.get(event, ()))
    if event == "assign_import":
        guards = (*guards, refusals.empty_list_guard(carries))
    for follow_up in _FOLLOW_UPS.get(event, ()):
        effect = _followed_by(effect, follow_up)
    return replace(row, guards=guards, effect=effect)


def declaration_6(version_5: Contract, has_crossed: refusals.HasCrossed, carries: Carries) -> Contract:
    machines = []
    for machine in version_5.machines:
        rows = {
            (state, event): _upgraded(event, row, has_crossed, carries)
            for (state, event), row in machine.transitions.items()
        }
        machines.append(replace(machine, transitions=rows))
    return replace(version_5, version=6, machines=tuple(machines), schemas=extended_schemas(version_5.schemas))
