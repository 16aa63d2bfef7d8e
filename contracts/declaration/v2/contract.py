"""Version 2 of the contract `declaration`: goods on many trucks, and the correction of mistakes.

It has everything of version 1 (`contracts.declaration.v1.contract`), and also:

**Goods travel on many trucks.** A declaration is cleared when all goods have left, or when the home authority says why
the rest will not come (`contracts.declaration.consignment`). Declarations whose movements began before the count
existed keep the old rule.

**Wrong data can be corrected at any time.** The declarant amends and customs corrects, also after release or clearance;
the status stays. The partner decides on the new version. Until then, its recognition of the earlier version stays valid
for trucks that were planned with that version, up to the mass that it recognised. A national number is corrected by the
side that gave it (`contracts.declaration.numbers`). The declarant or the home authority can name another carrier.

**A wrong decision can be taken back.** The partner can recognise after it has refused or withdrawn. An officer of the
home authority can reopen a declaration that was rejected, refused, invalidated or cleared, and can take back a release
as long as no goods are on a vehicle or gone. The log keeps every statement.

**Customs does not reveal what the declarant has sealed** (`contracts.declaration.sealed_field_rules`). **If a company
was taken over**, its successor acts for it (`contracts.registry.succession`).
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any, cast

from comity.contracts.declaration.consignment import all_is_gone
from comity.contracts.declaration.numbers import (
    correct_number,
    number_can_be_given,
    number_is_given_once,
    right_number_is_good,
    wrong_number_is_its_own,
)
from comity.contracts.declaration.private_fields import PRIVATE_FIELD_REFUSALS
from comity.contracts.declaration.record import (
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
    Content,
    Declaration,
    Recognition,
    content_of,
)
from comity.contracts.declaration.sealed_field_rules import sealed_fields_fault, what_was_sealed_stays_sealed
from comity.contracts.declaration.v1 import contract as d
from comity.contracts.declaration.v2.payloads import SCHEMAS_2
from comity.contracts.governance.legal_basis import legal_basis_holds_today, legal_basis_is_registered
from comity.contracts.kernel.machine import (
    ABSENT,
    DECLARANT,
    OFFICER,
    SYSTEM,
    Context,
    Effect,
    Guard,
    Transition,
    Transitions,
    Who,
    refuses,
)
from comity.contracts.kernel.outcome import Outcome
from comity.contracts.registry.succession import acts_for

STATUSES = (LODGED, REGISTERED, ACCEPTED, UNDER_CONTROL, RELEASED, CLEARED, REJECTED, REFUSED, INVALIDATED)
# Where a release that is taken back leads, and an end of version 1, which did not keep where it came from.
_REOPENS_TO = {REJECTED: LODGED, REFUSED: ACCEPTED, INVALIDATED: ACCEPTED, CLEARED: RELEASED, RELEASED: ACCEPTED}


# Sides.


def lodger(ctx: Context) -> bool:
    """The declarant who lodged it, or its successor."""
    return acts_for(ctx.working, ctx.issuer.id, ctx.record.declarant)


# Guards.


@refuses(Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS)
def goods_fit_gross_mass(ctx: Context) -> Outcome | None:
    """The net masses of the goods together, listed or not, do not exceed the gross mass."""
    listed = ctx.payload.get("content", {}).get("goods_list")
    if listed is None:
        return d.goods_fit_gross_mass(ctx)
    fits = listed["mass_g"] <= ctx.payload["content"]["gross_mass_g"]
    return None if fits else Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS


@refuses(*PRIVATE_FIELD_REFUSALS)
def private_fields_are_committed(ctx: Context) -> Outcome | None:
    """The commitments have the right form. No validator ever sees the hidden values."""
    content = ctx.payload.get("content")
    fault = None if content is None else sealed_fields_fault(content)
    if fault is None:
        return None
    outcome, ctx.detail = fault
    return outcome


@refuses(Outcome.DECLARATION_IN_MOVEMENT)
def nothing_is_on_a_vehicle(ctx: Context) -> Outcome | None:
    """None of its goods are on a vehicle, from the loading on."""
    record: Declaration = ctx.record
    loaded = record.consignment is not None and record.consignment.under_way
    return Outcome.DECLARATION_IN_MOVEMENT if record.movements_open or loaded else None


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
    over = record.consignment is None or all_is_gone(record, ctx.parameters) or "rest" in ctx.payload
    return None if over else Outcome.GOODS_STILL_TO_COME


# Effects.


def _next_version(record: Declaration, content: Content) -> dict[str, Any]:
    """A new version after release. What was recognised before carries on for the trucks planned by it."""
    before, carried_g = (record.recognition, record.content.gross_mass_g) if record.recognised() else (None, None)
    if record.recognition.state == NONE:
        before, carried_g = record.recognition_before, record.recognised_g
    changes = {"version": record.version + 1, "content": content, "recognition": Recognition()}
    changes.update(recognition_before=before, recognised_g=carried_g)
    return {**changes, "amendment": None, "amendment_reason": ""}


def accept_amendment(ctx: Context) -> Declaration:
    record: Declaration = ctx.record
    return record.amended(**_next_version(record, cast(Content, record.amendment)))


def refuse_amendment(ctx: Context) -> Declaration:
    return cast(Declaration, ctx.record).amended(amendment=None, amendment_reason="")


def correct(ctx: Context) -> Declaration:
    """What customs found out itself, the declarant can no longer amend."""
    record: Declaration = ctx.record
    return record.amended(**_next_version(record, content_of(ctx.payload["content"])))


def clear(ctx: Context) -> Declaration:
    rest = ctx.payload.get("rest")
    return d.clear(ctx).amended(reasons=() if rest is None else (rest,))


def name_carrier(ctx: Context) -> Declaration:
    return cast(Declaration, ctx.record).amended(carrier=ctx.payload.get("carrier"))


def _reopened_to(record: Declaration) -> str:
    to = record.ended_from or _REOPENS_TO[record.status]
    # Its number may have been freed since: it is accepted anew, with another.
    return to if record.number or to in (LODGED, REGISTERED) else REGISTERED


def reopen(ctx: Context) -> Declaration:
    record: Declaration = ctx.record
    return record.reopened(_reopened_to(record), ctx.time_ms, ctx.statement.id, ctx.issuer.id)


def _ending(effect: Effect) -> Effect:
    """The end of a declaration, which remembers where it came from."""

    def ended(ctx: Context) -> Declaration:
        moved: Declaration = effect(ctx)
        return moved.amended(ended_from=ctx.record.status)

    return ended


def _deciding(effect: Effect) -> Effect:
    """A decision of the partner: the one on the version before no longer counts for anything."""

    def decided(ctx: Context) -> Declaration:
        moved: Declaration = effect(ctx)
        return moved if moved.recognition_before is None else moved.amended(recognition_before=None, recognised_g=None)

    return decided


# Tables.

_DECLARANT = (Who(DECLARANT, lodger),)
_HOME = (Who(OFFICER, d.home), Who(SYSTEM, d.home))
_BOTH = (*_HOME, Who(OFFICER, d.partner), Who(SYSTEM, d.partner))
_CONTENT_HOLDS = (goods_fit_gross_mass, private_fields_are_committed)
# In the place of a guard of version 1.
_GUARDS: dict[Guard, Guard] = {
    d.home_number_is_good: number_can_be_given,
    d.partner_number_is_good: number_can_be_given,
    d.home_number_is_given_once: number_is_given_once,
    d.no_movement_is_under_way: nothing_is_on_a_vehicle,
    d.the_exit_is_confirmed: all_has_left_or_the_rest_stays,
    legal_basis_is_registered: legal_basis_holds_today,
    d.goods_fit_gross_mass: goods_fit_gross_mass,
    d.private_fields_are_committed: private_fields_are_committed,
}
_ENDS = ("reject", "refuse", "invalidate")


def _today(state: str, event: str, row: Transition) -> Transition:
    """A row of version 1 as it is since."""
    guards = tuple(_GUARDS.get(guard, guard) for guard in row.guards)
    if event == "control_result":
        guards = (*guards, what_was_sealed_stays_sealed)
    row = replace(row, guards=guards)
    if state != ABSENT and row.who[0].role == DECLARANT:
        return replace(row, who=_DECLARANT)
    if event in _ENDS:
        return replace(row, effect=_ending(row.effect))
    return replace(row, effect=_ending(clear)) if event == "clear" else row


_ASK_INVALIDATION = Transition(_DECLARANT, d.request_invalidation, (RELEASED,), (d.no_invalidation_is_requested,))
_LEAVE_IT = Transition(_HOME, d.refuse_invalidation, (RELEASED,), (d.invalidation_is_requested,))


def _after_release(state: str) -> Transitions:
    """What is put right of goods that are released, or gone; the status stays."""
    ask = (d.no_amendment_is_pending, *_CONTENT_HOLDS)
    return {
        (state, "request_amendment"): Transition(_DECLARANT, d.request_amendment, (state,), ask),
        (state, "accept_amendment"): Transition(
            _HOME, accept_amendment, (state,), (d.amendment_is_pending, number_is_given_once)
        ),
        (state, "refuse_amendment"): Transition(
            _HOME, refuse_amendment, (state,), (d.amendment_is_pending, number_is_given_once)
        ),
        (state, "correct"): Transition(_HOME, correct, (state,), (*_CONTENT_HOLDS, what_was_sealed_stays_sealed)),
    }


def _reopen(*to: str, guards: tuple[Guard, ...] = ()) -> Transition:
    return Transition((Who(OFFICER, d.home),), reopen, to, guards)


TRANSITIONS_2: Transitions = {
    **{key: _today(*key, row) for key, row in d.TRANSITIONS.items()},
    **_after_release(RELEASED),
    **_after_release(CLEARED),
    (RELEASED, "request_invalidation"): _ASK_INVALIDATION,
    (RELEASED, "refuse_invalidation"): _LEAVE_IT,
    (RELEASED, "reopen"): _reopen(ACCEPTED, guards=(nothing_is_on_a_vehicle, d.nothing_has_left)),
    (REJECTED, "reopen"): _reopen(LODGED, REGISTERED),
    (REFUSED, "reopen"): _reopen(ACCEPTED, UNDER_CONTROL, REGISTERED),
    (INVALIDATED, "reopen"): _reopen(LODGED, REGISTERED, ACCEPTED, UNDER_CONTROL, RELEASED),
    (CLEARED, "reopen"): _reopen(RELEASED),
    **{
        (state, "name_carrier"): Transition((*_DECLARANT, *_HOME), name_carrier, (state,), (d.carrier_is_known,))
        for state in STATUSES
    },
    **{
        (state, "correct_number"): Transition(
            _BOTH, correct_number, (state,), (wrong_number_is_its_own, right_number_is_good)
        )
        for state in STATUSES
        if state not in (LODGED, REJECTED)
    },
}


def _decision(event: str, row: Transition) -> Transition:
    guards = tuple(_GUARDS.get(guard, guard) for guard in row.guards)
    return replace(row, effect=_deciding(row.effect), guards=guards)


_RECOGNITION = {key: _decision(key[1], row) for key, row in d.RECOGNITION_TRANSITIONS.items()}
RECOGNITION_TRANSITIONS_2: Transitions = {
    **_RECOGNITION,
    (REFUSED, "recognise"): _RECOGNITION[NONE, "recognise"],
    (WITHDRAWN, "recognise"): _RECOGNITION[NONE, "recognise"],
}

_STATUS, _RECOGNITIONS = d.DECLARATION.machines
DECLARATION_2 = replace(
    d.DECLARATION,
    version=2,
    machines=(
        replace(
            _STATUS,
            transitions=TRANSITIONS_2,
            ends=(),
            by_itself={(CLEARED, RELEASED): "the departure side has taken goods back that had left"},
        ),
        replace(_RECOGNITIONS, transitions=RECOGNITION_TRANSITIONS_2),
    ),
    schemas=SCHEMAS_2,
)
