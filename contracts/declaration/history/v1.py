"""Version 1 of `declaration`: nothing is corrected after release, and no decision is reverted.

One movement's exit clears a declaration. A number need only have its country's form, and a legal basis begins in UTC.
"""

from comity._contracts.declaration.content_schemas import CONTENT
from comity._contracts.declaration.history import v2, v3
from comity._contracts.declaration.record import (
    CLEARED,
    INVALIDATED,
    REFUSED,
    REJECTED,
    RELEASED,
    WITHDRAWN,
    number_key,
)
from comity._contracts.declaration.rules import amendments, decisions, exits
from comity._contracts.declaration.rules.movements import Movements
from comity._contracts.governance.legal_basis import basis_refusal_on
from comity._contracts.kernel.earlier_versions import Formerly, earlier_version, with_field, with_machine, without
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.machine import DECLARANT, Context, Contract, refuses
from comity._contracts.kernel.official_time import date_of
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.released_tables import parse_national_number_1
from comity._contracts.kernel.schema import map_of
from comity._contracts.kernel.tables import senders_on

SCHEMAS_1 = {
    event: with_field(schema, "content", type=map_of(CONTENT, name="content"))
    for event, schema in without(
        v2.SCHEMAS_2, ["correct", "correct_number", "name_carrier", "reopen"], clear=["rest"]
    ).items()
}


def lodger(ctx: Context) -> bool:
    """The declarant who lodged it."""
    return bool(ctx.issuer.id == ctx.record.declarant)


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


@refuses(Outcome.LEGAL_BASIS_UNKNOWN, Outcome.LEGAL_BASIS_NOT_EFFECTIVE)
def legal_basis_is_registered(ctx: Context) -> Outcome | None:
    """The legal basis is registered with this date, and the date has been reached; or the register has never had an
    entry.
    """
    return basis_refusal_on(ctx, date_of(ctx.time_ms))


_LODGER = senders_on(lodger, DECLARANT)
_MAY_RELY = (decisions.version_is_current, decisions.declaration_is_accepted, legal_basis_is_registered)
_ANSWERS = ("accept_amendment", "refuse_amendment")
_DIFFERENCES = (
    *(Formerly(event, (RELEASED, CLEARED), is_allowed=False) for event in ("request_amendment", *_ANSWERS)),
    *(Formerly(event, (RELEASED,), is_allowed=False) for event in ("request_invalidation", "refuse_invalidation")),
    Formerly("reject", effect=decisions.reject),
    Formerly("accept", guards=(home_number_is_valid,)),
    Formerly("control_result", guards=(amendments.correction_fits_result, *v2.CONTENT_IS_VALID)),
    Formerly("refuse", effect=decisions.refuse),
    Formerly("request_amendment", senders=_LODGER),
    *(Formerly(event, guards=(amendments.amendment_is_pending, home_number_is_given_once)) for event in _ANSWERS),
    Formerly("clear", guards=(no_movement_is_under_way, the_exit_is_confirmed), effect=exits.clear),
    Formerly("request_invalidation", senders=_LODGER),
    Formerly("invalidate", effect=decisions.invalidate),
    Formerly("invalidate", (RELEASED,), guards=(no_movement_is_under_way, v3.nothing_has_left)),
    Formerly("recognise", (REFUSED, WITHDRAWN), is_allowed=False),
    Formerly("recognise", guards=(*_MAY_RELY, partner_number_is_valid)),
    Formerly("resume_recognition", guards=_MAY_RELY),
)


def declaration_1(escort: Movements) -> Contract:
    contract = earlier_version(v2.declaration_2(escort), SCHEMAS_1, *_DIFFERENCES)
    return with_machine(contract, "status", ends=(CLEARED, REJECTED, REFUSED, INVALIDATED), by_itself={})
