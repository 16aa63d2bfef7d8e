"""Version 2 of the contract `declaration`: goods on many trucks, and the correction of mistakes.

It extends version 1 (`contracts.declaration.history.v1`) as follows.

**Goods travel on many trucks.** A declaration is cleared when all goods have left, or when the home authority gives a
reason why the rest will not (`contracts.declaration.consignment`). Declarations whose movements began before mass was
tracked keep the old rule.

**Wrong data can be corrected at any time.** The declarant amends and customs corrects, even after release or clearance,
without changing the status. The partner then decides on the new version. Until then, its earlier recognition stays
valid for trucks planned with the earlier version, up to the recognised mass. A national number is corrected by the side
that gave it (`contracts.declaration.rules.numbers`). The declarant or the home authority can name another carrier.

**A wrong decision can be reverted.** The partner can recognise after refusing or withdrawing. An officer of the home
authority can reopen a declaration that was rejected, refused, invalidated or cleared, and can revert a release as long
as no goods are loaded or have left. The log keeps every statement. There is no time limit, since customs law allows
years. Lodging again instead would change every reference for a typing error.

**Customs cannot reveal what the declarant has sealed** (`contracts.declaration.sealed_field_rules`). **If a company was
taken over**, its successor acts for it (`contracts.registry.succession`).
"""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.declaration.consignment import has_fully_exited
from comity._contracts.declaration.history import v1
from comity._contracts.declaration.history.payloads import SCHEMAS_2
from comity._contracts.declaration.private_fields import PRIVATE_FIELD_REFUSALS
from comity._contracts.declaration.record import (
    ACCEPTED,
    CLEARED,
    INVALIDATED,
    LODGED,
    NONE,
    REFUSED,
    REGISTERED,
    REJECTED,
    RELEASED,
    UNDER_CONTROL,
    WITHDRAWN,
    Declaration,
)
from comity._contracts.declaration.rules import amendments, decisions, exits, lodging, sides
from comity._contracts.declaration.rules.amendments import accept_after_release, correct, refuse_after_release
from comity._contracts.declaration.rules.decisions import reopen, saving_previous_status
from comity._contracts.declaration.rules.exits import nothing_is_on_a_vehicle
from comity._contracts.declaration.rules.lodging import name_carrier
from comity._contracts.declaration.rules.number_corrections import correct_number, replacement_number_is_valid
from comity._contracts.declaration.rules.numbers import (
    number_can_be_given,
    number_is_given_once,
    wrong_number_belongs_to_declaration,
)
from comity._contracts.declaration.rules.recognition import discarding_previous_recognition
from comity._contracts.declaration.rules.sides import lodger
from comity._contracts.declaration.sealed_field_rules import sealed_fields_fault, sealed_fields_stay_sealed
from comity._contracts.governance.legal_basis import legal_basis_is_registered, legal_basis_is_valid_today
from comity._contracts.kernel.machine import (
    ABSENT,
    DECLARANT,
    OFFICER,
    SYSTEM,
    AllowedSender,
    Context,
    Guard,
    Transition,
    Transitions,
    refuses,
)
from comity._contracts.kernel.outcome import Outcome

STATUSES = (LODGED, REGISTERED, ACCEPTED, UNDER_CONTROL, RELEASED, CLEARED, REJECTED, REFUSED, INVALIDATED)


# Sides.


# Guards.


@refuses(Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS)
def goods_fit_gross_mass(ctx: Context) -> Outcome | None:
    """The net masses of the goods together, listed or not, do not exceed the gross mass."""
    listed = ctx.payload.get("content", {}).get("goods_list")
    if listed is None:
        return v1.goods_fit_gross_mass(ctx)
    fits = listed["mass_g"] <= ctx.payload["content"]["gross_mass_g"]
    return None if fits else Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS


@refuses(*PRIVATE_FIELD_REFUSALS)
def private_fields_are_committed(ctx: Context) -> Outcome | None:
    """The commitments are well formed. No validator ever sees the hidden values."""
    content = ctx.payload.get("content")
    fault = None if content is None else sealed_fields_fault(content)
    if fault is None:
        return None
    outcome, ctx.detail = fault
    return outcome


@refuses(Outcome.EXIT_NOT_CONFIRMED, Outcome.GOODS_STILL_TO_COME)
def all_has_left_or_the_rest_stays(ctx: Context) -> Outcome | None:
    """All declared goods have left, by movements or by another proof; or a reason is given why the rest will not
    come.
    """
    record: Declaration = ctx.record
    if "evidence" in ctx.payload:
        return None
    if not record.exits:
        return Outcome.EXIT_NOT_CONFIRMED
    complete = record.consignment is None or has_fully_exited(record, ctx.parameters) or "rest" in ctx.payload
    return None if complete else Outcome.GOODS_STILL_TO_COME


# Effects.


def clear(ctx: Context) -> Declaration:
    rest = ctx.payload.get("rest")
    return exits.clear(ctx).amended(reasons=() if rest is None else (rest,))


# Tables.

_DECLARANT = (AllowedSender(DECLARANT, lodger),)
_HOME = (AllowedSender(OFFICER, sides.home), AllowedSender(SYSTEM, sides.home))
_BOTH = (*_HOME, AllowedSender(OFFICER, sides.partner), AllowedSender(SYSTEM, sides.partner))
_CONTENT_GUARDS = (goods_fit_gross_mass, private_fields_are_committed)
# Replacements for guards of version 1.
_GUARDS: dict[Guard, Guard] = {
    v1.home_number_is_valid: number_can_be_given,
    v1.partner_number_is_valid: number_can_be_given,
    v1.home_number_is_given_once: number_is_given_once,
    v1.no_movement_is_under_way: nothing_is_on_a_vehicle,
    v1.the_exit_is_confirmed: all_has_left_or_the_rest_stays,
    legal_basis_is_registered: legal_basis_is_valid_today,
    v1.goods_fit_gross_mass: goods_fit_gross_mass,
    v1.private_fields_are_committed: private_fields_are_committed,
}
_ENDS = ("reject", "refuse", "invalidate")


def _upgrade_row(state: str, event: str, row: Transition) -> Transition:
    """Convert a transition of version 1 to version 2."""
    guards = tuple(_GUARDS.get(guard, guard) for guard in row.guards)
    if event == "control_result":
        guards = (*guards, sealed_fields_stay_sealed)
    row = replace(row, guards=guards)
    if state != ABSENT and row.who[0].role == DECLARANT:
        return replace(row, who=_DECLARANT)
    if event in _ENDS:
        return replace(row, effect=saving_previous_status(row.effect))
    return replace(row, effect=saving_previous_status(clear)) if event == "clear" else row


_REQUEST_INVALIDATION = Transition(
    _DECLARANT, decisions.request_invalidation, (RELEASED,), (decisions.no_invalidation_is_requested,)
)
_REFUSE_INVALIDATION = Transition(
    _HOME, decisions.refuse_invalidation, (RELEASED,), (decisions.invalidation_is_requested,)
)


def _after_release(state: str) -> Transitions:
    """Return the transitions that amend or correct a released or cleared declaration without changing its status."""
    ask = (amendments.no_amendment_is_pending, *_CONTENT_GUARDS)
    return {
        (state, "request_amendment"): Transition(_DECLARANT, amendments.request_amendment, (state,), ask),
        (state, "accept_amendment"): Transition(
            _HOME, accept_after_release, (state,), (amendments.amendment_is_pending, number_is_given_once)
        ),
        (state, "refuse_amendment"): Transition(
            _HOME, refuse_after_release, (state,), (amendments.amendment_is_pending, number_is_given_once)
        ),
        (state, "correct"): Transition(_HOME, correct, (state,), (*_CONTENT_GUARDS, sealed_fields_stay_sealed)),
    }


def _reopen(*to: str, guards: tuple[Guard, ...] = ()) -> Transition:
    return Transition((AllowedSender(OFFICER, sides.home),), reopen, to, guards)


TRANSITIONS_2: Transitions = {
    **{key: _upgrade_row(*key, row) for key, row in v1.TRANSITIONS.items()},
    **_after_release(RELEASED),
    **_after_release(CLEARED),
    (RELEASED, "request_invalidation"): _REQUEST_INVALIDATION,
    (RELEASED, "refuse_invalidation"): _REFUSE_INVALIDATION,
    (RELEASED, "reopen"): _reopen(ACCEPTED, guards=(nothing_is_on_a_vehicle, v1.nothing_has_left)),
    (REJECTED, "reopen"): _reopen(LODGED, REGISTERED),
    (REFUSED, "reopen"): _reopen(ACCEPTED, UNDER_CONTROL, REGISTERED),
    (INVALIDATED, "reopen"): _reopen(LODGED, REGISTERED, ACCEPTED, UNDER_CONTROL, RELEASED),
    (CLEARED, "reopen"): _reopen(RELEASED),
    **{
        (state, "name_carrier"): Transition((*_DECLARANT, *_HOME), name_carrier, (state,), (lodging.carrier_is_known,))
        for state in STATUSES
    },
    **{
        (state, "correct_number"): Transition(
            _BOTH, correct_number, (state,), (wrong_number_belongs_to_declaration, replacement_number_is_valid)
        )
        for state in STATUSES
        if state not in (LODGED, REJECTED)
    },
}


def _decision(event: str, row: Transition) -> Transition:
    guards = tuple(_GUARDS.get(guard, guard) for guard in row.guards)
    return replace(row, effect=discarding_previous_recognition(row.effect), guards=guards)


_RECOGNITION = {key: _decision(key[1], row) for key, row in v1.RECOGNITION_TRANSITIONS.items()}
RECOGNITION_TRANSITIONS_2: Transitions = {
    **_RECOGNITION,
    (REFUSED, "recognise"): _RECOGNITION[NONE, "recognise"],
    (WITHDRAWN, "recognise"): _RECOGNITION[NONE, "recognise"],
}

_STATUS, _RECOGNITIONS = v1.DECLARATION.machines
DECLARATION_2 = replace(
    v1.DECLARATION,
    version=2,
    machines=(
        replace(
            _STATUS,
            transitions=TRANSITIONS_2,
            ends=(),
            by_itself={(CLEARED, RELEASED): "goods that had left have returned to the departure side"},
        ),
        replace(_RECOGNITIONS, transitions=RECOGNITION_TRANSITIONS_2),
    ),
    schemas=SCHEMAS_2,
)
