"""The contract `declaration`: one electronic declaration, and its recognition by the other authority.

The subject is the UCR. A record has two states. The home authority decides the *status*: lodged, registered, accepted,
under control, released, cleared, or another final status. The partner decides the *recognition*, which is valid for one
version of the content only: a new version must be recognised again.

An amendment waits for the home authority's decision. Accepting the amendment of a registered declaration also accepts
the declaration, so that decision carries the national number. A request to invalidate waits likewise, until the home
authority invalidates the declaration or refuses the request.

A released declaration is cleared when the exit of its goods is confirmed: by a movement that carried them across the
border, or by another proof that the home authority names (the alternative evidence of article 335 of the implementing
regulation (EU) 2015/2447). After the goods have left, the declaration can no longer be invalidated, as in article 148
(4) of the delegated regulation (EU) 2015/2446.

A control result that corrects the content discards a pending amendment: the declarant can no longer amend what customs
has discovered itself (UCC article 173 (2)).

National numbers are unique: the index `number/<country>/<number>` maps a number to its UCR.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from comity._contracts.declaration.payloads import SCHEMAS
from comity._contracts.declaration.private_fields import PRIVATE_FIELD_REFUSALS, private_fields_fault
from comity._contracts.declaration.record import (
    ACCEPTED,
    CLEARED,
    INVALIDATED,
    LODGED,
    NONE,
    RECOGNISED,
    REFUSED,
    REGISTERED,
    REJECTED,
    RELEASED,
    SUSPENDED,
    UNDER_CONTROL,
    WITHDRAWN,
    Declaration,
    Recognition,
    content_of,
    declaration_key,
    decode_declaration,
    load_declaration,
    number_key,
)
from comity._contracts.declaration.rules.amendments import (
    accept_amendment,
    amendment_is_pending,
    control_result,
    correction_fits_result,
    no_amendment_is_pending,
    refuse_amendment,
    request_amendment,
)
from comity._contracts.declaration.rules.decisions import (
    accept,
    control,
    declaration_is_accepted,
    invalidate,
    invalidation_is_requested,
    no_invalidation_is_requested,
    refuse,
    refuse_invalidation,
    register,
    reject,
    release,
    request_invalidation,
    version_is_current,
)
from comity._contracts.declaration.rules.exits import clear
from comity._contracts.declaration.rules.lodging import (
    authorities_are_known,
    carrier_is_known,
    lodge,
    partner_is_not_home,
)
from comity._contracts.declaration.rules.recognition import (
    recognise,
    refuse_recognition,
    suspend_recognition,
    withdraw_recognition,
)
from comity._contracts.declaration.rules.sides import home, partner
from comity._contracts.governance.legal_basis import legal_basis_is_registered
from comity._contracts.kernel.deferred import deferred_listing, deferred_view
from comity._contracts.kernel.identifiers import IdentifierError, parse_ucr
from comity._contracts.kernel.machine import (
    ABSENT,
    DECLARANT,
    OFFICER,
    SYSTEM,
    AllowedSender,
    Context,
    Contract,
    Machine,
    RecordType,
    Subject,
    Transition,
    Transitions,
    refuses,
)
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.released_tables import parse_national_number_1

# The states are defined with the record, and re-exported because they are part of the contract.
__all__ = [
    "ACCEPTED",
    "CLEARED",
    "DECLARATION",
    "INVALIDATED",
    "LODGED",
    "NONE",
    "RECOGNISED",
    "RECOGNITION_TRANSITIONS",
    "REFUSED",
    "REGISTERED",
    "REJECTED",
    "RELEASED",
    "SUSPENDED",
    "TRANSITIONS",
    "UNDER_CONTROL",
    "WITHDRAWN",
    "Declaration",
    "Recognition",
    "content_of",
]


# Sides.


def lodger(ctx: Context) -> bool:
    """The declarant who lodged it."""
    return bool(ctx.issuer.id == ctx.record.declarant)


# Guards.


@refuses(*PRIVATE_FIELD_REFUSALS)
def private_fields_are_committed(ctx: Context) -> Outcome | None:
    """The commitments are well formed. No validator ever sees the hidden values."""
    content = ctx.payload.get("content")
    fault = None if content is None else private_fields_fault(content)
    if fault is None:
        return None
    outcome, ctx.detail = fault
    return outcome


@refuses(Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS)
def goods_fit_gross_mass(ctx: Context) -> Outcome | None:
    """The net masses of the goods together do not exceed the gross mass."""
    content = ctx.payload.get("content")
    if content is None or sum(g["mass_g"] for g in content["goods"]) <= content["gross_mass_g"]:
        return None
    return Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS


def _number_refusal(ctx: Context, country: str) -> Outcome | None:
    number = ctx.payload["number"]
    try:
        parse_national_number_1(country, number)
    except IdentifierError:
        return Outcome.DECLARATION_NUMBER_INVALID
    holder = ctx.working.row(number_key(country, number))
    # A number belongs to its declaration, so the partner may reuse it for a later version.
    if holder is not None and holder[0] != ctx.record.ucr:
        return Outcome.DECLARATION_NUMBER_TAKEN
    return None


@refuses(Outcome.DECLARATION_NUMBER_INVALID, Outcome.DECLARATION_NUMBER_TAKEN)
def home_number_is_valid(ctx: Context) -> Outcome | None:
    """The home authority's number has its country's form and belongs to no other declaration."""
    return _number_refusal(ctx, ctx.record.home_country)


@refuses(
    Outcome.DECLARATION_NUMBER_ALREADY_GIVEN,
    Outcome.DECLARATION_NUMBER_MISSING,
    Outcome.DECLARATION_NUMBER_INVALID,
    Outcome.DECLARATION_NUMBER_TAKEN,
)
def home_number_is_given_once(ctx: Context) -> Outcome | None:
    """A decision on an amendment carries the number exactly when there is none yet."""
    given = "number" in ctx.payload
    if ctx.record.number:
        return Outcome.DECLARATION_NUMBER_ALREADY_GIVEN if given else None
    return _number_refusal(ctx, ctx.record.home_country) if given else Outcome.DECLARATION_NUMBER_MISSING


@refuses(Outcome.DECLARATION_NUMBER_INVALID, Outcome.DECLARATION_NUMBER_TAKEN)
def partner_number_is_valid(ctx: Context) -> Outcome | None:
    """The partner's number has its country's form and belongs to no other declaration."""
    return _number_refusal(ctx, ctx.record.partner_country)


@refuses(Outcome.DECLARATION_IN_MOVEMENT)
def no_movement_is_under_way(ctx: Context) -> Outcome | None:
    """No movement that carries its goods is under way."""
    return Outcome.DECLARATION_IN_MOVEMENT if ctx.record.movements_open else None


@refuses(Outcome.EXIT_NOT_CONFIRMED)
def the_exit_is_confirmed(ctx: Context) -> Outcome | None:
    """A movement has carried the goods across the border, or another proof of exit is given."""
    confirmed = bool(ctx.record.exits) or "evidence" in ctx.payload
    return None if confirmed else Outcome.EXIT_NOT_CONFIRMED


@refuses(Outcome.DECLARATION_HAS_EXITED)
def nothing_has_left(ctx: Context) -> Outcome | None:
    """No movement has carried its goods across the border."""
    return Outcome.DECLARATION_HAS_EXITED if ctx.record.exits else None


# Effects.


# Tables.

_DECLARANT = (AllowedSender(DECLARANT, lodger),)
_HOME = (AllowedSender(OFFICER, home), AllowedSender(SYSTEM, home))
_PARTNER = (AllowedSender(OFFICER, partner), AllowedSender(SYSTEM, partner))

_LODGE = Transition(
    (AllowedSender(DECLARANT, home),),
    lodge,
    (LODGED,),
    (
        partner_is_not_home,
        authorities_are_known,
        carrier_is_known,
        goods_fit_gross_mass,
        private_fields_are_committed,
    ),
)
_REJECT = Transition(_HOME, reject, (REJECTED,))
_REFUSE = Transition(_HOME, refuse, (REFUSED,))
_ACCEPT_AMENDMENT = Transition(_HOME, accept_amendment, (ACCEPTED,), (amendment_is_pending, home_number_is_given_once))
_REFUSE_AMENDMENT = Transition(_HOME, refuse_amendment, (ACCEPTED,), (amendment_is_pending, home_number_is_given_once))
_INVALIDATE_ON_REQUEST = Transition(_HOME, invalidate, (INVALIDATED,), (invalidation_is_requested,))


def _request_amendment(state: str) -> Transition:
    guards = (no_amendment_is_pending, goods_fit_gross_mass, private_fields_are_committed)
    return Transition(_DECLARANT, request_amendment, (state,), guards)


def _request_invalidation(state: str) -> Transition:
    return Transition(_DECLARANT, request_invalidation, (state,), (no_invalidation_is_requested,))


def _refuse_invalidation(state: str) -> Transition:
    return Transition(_HOME, refuse_invalidation, (state,), (invalidation_is_requested,))


_BEFORE_RELEASED = (LODGED, REGISTERED, ACCEPTED, UNDER_CONTROL)

TRANSITIONS: Transitions = {
    (ABSENT, "lodge"): _LODGE,
    (LODGED, "register"): Transition(_HOME, register, (REGISTERED,)),
    (LODGED, "reject"): _REJECT,
    (REGISTERED, "reject"): _REJECT,
    (REGISTERED, "accept"): Transition(_HOME, accept, (ACCEPTED,), (home_number_is_valid,)),
    (ACCEPTED, "control"): Transition(_HOME, control, (UNDER_CONTROL,)),
    (UNDER_CONTROL, "control_result"): Transition(
        _HOME,
        control_result,
        (ACCEPTED,),
        (correction_fits_result, goods_fit_gross_mass, private_fields_are_committed),
    ),
    (UNDER_CONTROL, "refuse"): _REFUSE,
    (ACCEPTED, "refuse"): _REFUSE,
    (REGISTERED, "request_amendment"): _request_amendment(REGISTERED),
    (ACCEPTED, "request_amendment"): _request_amendment(ACCEPTED),
    (REGISTERED, "accept_amendment"): _ACCEPT_AMENDMENT,
    (ACCEPTED, "accept_amendment"): _ACCEPT_AMENDMENT,
    (REGISTERED, "refuse_amendment"): _REFUSE_AMENDMENT,
    (ACCEPTED, "refuse_amendment"): _REFUSE_AMENDMENT,
    (ACCEPTED, "release"): Transition(
        _HOME, release, (RELEASED,), (no_amendment_is_pending, no_invalidation_is_requested)
    ),
    (RELEASED, "clear"): Transition(_HOME, clear, (CLEARED,), (no_movement_is_under_way, the_exit_is_confirmed)),
    **{(state, "request_invalidation"): _request_invalidation(state) for state in _BEFORE_RELEASED},
    **{(state, "refuse_invalidation"): _refuse_invalidation(state) for state in _BEFORE_RELEASED},
    **{(state, "invalidate"): _INVALIDATE_ON_REQUEST for state in _BEFORE_RELEASED},
    (RELEASED, "invalidate"): Transition(
        _HOME, invalidate, (INVALIDATED,), (no_movement_is_under_way, nothing_has_left)
    ),
}

_WITHDRAW = Transition(_PARTNER, withdraw_recognition, (WITHDRAWN,), (version_is_current,))

RECOGNITION_TRANSITIONS: Transitions = {
    (NONE, "recognise"): Transition(
        _PARTNER,
        recognise,
        (RECOGNISED,),
        (version_is_current, declaration_is_accepted, legal_basis_is_registered, partner_number_is_valid),
    ),
    (NONE, "refuse_recognition"): Transition(
        _PARTNER, refuse_recognition, (REFUSED,), (version_is_current, declaration_is_accepted)
    ),
    (RECOGNISED, "suspend_recognition"): Transition(_PARTNER, suspend_recognition, (SUSPENDED,), (version_is_current,)),
    (SUSPENDED, "resume_recognition"): Transition(
        _PARTNER, recognise, (RECOGNISED,), (version_is_current, declaration_is_accepted, legal_basis_is_registered)
    ),
    (RECOGNISED, "withdraw_recognition"): _WITHDRAW,
    (SUSPENDED, "withdraw_recognition"): _WITHDRAW,
}


def _status(record: Declaration, payload: Mapping[str, Any]) -> str | Outcome:
    return record.status


def _recognition(record: Declaration, payload: Mapping[str, Any]) -> str | Outcome:
    return record.recognition.state


def _visible_to(record: Declaration) -> frozenset[str]:
    """Return the participants who may read the declaration: its declarant and carrier."""
    return frozenset(filter(None, (record.declarant, record.carrier)))


_STATUSES = {
    LODGED: "lodged by the declarant; not yet reviewed by the home authority",
    REGISTERED: "entered in the home authority's register",
    ACCEPTED: "complete and in force, with the home authority's number; the goods may be controlled or released",
    UNDER_CONTROL: "the home authority is inspecting the documents or the goods",
    RELEASED: "the goods may leave; a movement may be planned with it",
    CLEARED: "the procedure is over",
    REJECTED: "not registered, for the reasons given",
    REFUSED: "release refused, for the reasons given",
    INVALIDATED: "cancelled; it no longer has any effect",
}
_RECOGNITIONS = {
    NONE: "the partner has not decided on this version of the content",
    RECOGNISED: "the partner accepts the home authority's decision, under its own number",
    REFUSED: "the partner does not recognise this version",
    SUSPENDED: "recognised before; the recognition has no effect until the partner resumes it",
    WITHDRAWN: "the recognition of this version was withdrawn",
}

DECLARATION = Contract(
    name="declaration",
    version=1,
    title="One electronic declaration, and the other side's recognition of it",
    subject=Subject(parse_ucr, "UCR"),
    listing=deferred_listing("declaration.listing:LISTING"),
    record=RecordType(
        Declaration,
        declaration_key,
        decode_declaration,
        load_declaration,
        deferred_view("declaration.views:declaration_view"),
        _visible_to,
    ),
    machines=(
        Machine(
            "status",
            TRANSITIONS,
            _status,
            Outcome.DECLARATION_TRANSITION_NOT_ALLOWED,
            _STATUSES,
            ends=(CLEARED, REJECTED, REFUSED, INVALIDATED),
        ),
        Machine(
            "recognition",
            RECOGNITION_TRANSITIONS,
            _recognition,
            Outcome.RECOGNITION_TRANSITION_NOT_ALLOWED,
            _RECOGNITIONS,
            begins=(NONE,),
            by_itself=dict.fromkeys(
                ((state, NONE) for state in (RECOGNISED, REFUSED, SUSPENDED, WITHDRAWN)),
                "the content has a new version",
            ),
        ),
    ),
    schemas=SCHEMAS,
    unknown=Outcome.DECLARATION_UNKNOWN,
    exists=Outcome.DECLARATION_ALREADY_LODGED,
    outcomes=range(200, 300),
    sources=("Revised Kyoto Convention, General Annex, chapter 3", "WCO Data Model 3.6"),
)
