"""Version 3 of `declaration`."""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.declaration.history import v2
from comity._contracts.declaration.history.payloads import SCHEMAS_3
from comity._contracts.declaration.record import Declaration
from comity._contracts.declaration.required_documents import required_documents_are_present
from comity._contracts.declaration.rules import imports, number_corrections, sides
from comity._contracts.declaration.rules.amendments import tracking_content
from comity._contracts.declaration.rules.content import (
    content_is_consistent,
    goods_fit_gross_mass,
    private_fields_are_committed,
)
from comity._contracts.declaration.rules.exits import exits_account_for_the_goods
from comity._contracts.declaration.rules.lodging import attach, attachments_are_new_and_fit, carrier_is_another
from comity._contracts.declaration.rules.recognition import recognition_rows
from comity._contracts.declaration.rules.representation import with_representation
from comity._contracts.kernel.machine import (
    DECLARANT,
    OFFICER,
    SYSTEM,
    AllowedSender,
    Guard,
    Transition,
    Transitions,
)
from comity._contracts.kernel.notes import Note, with_notes
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.reasons import with_reason_codes

# Guards.


# Effects.


# Tables.

# What takes the place of a guard of version 2.
_GUARDS: dict[Guard, tuple[Guard, ...]] = {
    v2.goods_fit_gross_mass: (goods_fit_gross_mass, content_is_consistent),
    v2.private_fields_are_committed: (private_fields_are_committed,),
    v2.all_has_left_or_the_rest_stays: (exits_account_for_the_goods,),
    number_corrections.replacement_number_is_valid: (number_corrections.corrected_number_is_good,),
}
# The events that can change the content, or begin or end an amendment.
_TRACKED = (
    "request_amendment",
    "accept_amendment",
    "refuse_amendment",
    "control_result",
    "correct",
    "reject",
    "refuse",
    "invalidate",
)


def _upgraded(event: str, row: Transition) -> Transition:
    guards = tuple(new for old in row.guards for new in _GUARDS.get(old, (old,)))
    if event == "name_carrier":
        return replace(row, guards=(*guards, carrier_is_another))
    if event == "release":
        return replace(row, guards=(*guards, required_documents_are_present))
    if event == "correct_number":
        return replace(row, guards=guards, effect=number_corrections.renumber_import)
    return replace(row, guards=guards, effect=tracking_content(row.effect) if event in _TRACKED else row.effect)


_DECLARANT_OR_CUSTOMS = (
    AllowedSender(DECLARANT, sides.lodger),
    *(AllowedSender(role, side) for side in (sides.home, sides.partner) for role in (OFFICER, SYSTEM)),
)

TRANSITIONS_3: Transitions = {
    **{key: with_representation(key[1], _upgraded(key[1], row)) for key, row in v2.TRANSITIONS_2.items()},
    **{
        (state, "attach"): Transition(_DECLARANT_OR_CUSTOMS, attach, (state,), (attachments_are_new_and_fit,))
        for state in v2.STATUSES
    },
}

_STATUS, _RECOGNITION = v2.DECLARATION_2.machines
_WITHOUT_NOTES = replace(
    v2.DECLARATION_2,
    version=3,
    machines=(
        replace(_STATUS, transitions=TRANSITIONS_3),
        replace(_RECOGNITION, transitions=recognition_rows(_RECOGNITION.transitions)),
        imports.IMPORT_MACHINE,
    ),
    schemas=SCHEMAS_3,
)


def _store_notes(record: Declaration, notes: tuple[Note, ...]) -> Declaration:
    return record.with_additions(notes=notes)


DECLARATION_3 = with_notes(
    with_reason_codes(_WITHOUT_NOTES, Outcome.DECLARATION_REASON_MISSING),
    Outcome.DECLARATION_NOTE_REFERENCE_UNKNOWN,
    store=_store_notes,
)
