"""The national numbers that a side gives a declaration.

A number is unique in its country: the index `number/<country>/<number>` points to one declaration. If the number of
declaration B is entered on declaration A by mistake, B cannot use it until `correct_number` frees it. A number contains
its date of issue, and in China also the direction of trade; an impossible number is rejected.
"""

from comity._contracts.declaration.record import ACCEPTED, CLEARED, RELEASED, UNDER_CONTROL, number_key
from comity._contracts.kernel.identifiers import CnNumber, IdentifierError, KzNumber, parse_other_number
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.official_time import local_date
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.released_tables import NUMBER_FORMATS_1, parse_national_number_1

# Statuses in which a declaration has a number of the home authority.
NUMBERED = (ACCEPTED, UNDER_CONTROL, RELEASED, CLEARED)
NUMBER_REFUSALS = (
    Outcome.DECLARATION_NUMBER_INVALID,
    Outcome.DECLARATION_NUMBER_DATE_AHEAD,
    Outcome.DECLARATION_NUMBER_DIRECTION_DIFFERS,
    Outcome.DECLARATION_NUMBER_TAKEN,
)


def is_signed_by_home(ctx: Context) -> bool:
    return bool(ctx.issuer.authority == ctx.record.home)


def _parse_number(ctx: Context, country: str, text: str) -> object:
    """Since version 4, the number of a country without a format of its own may have dots."""
    if (
        "." in text
        and country not in NUMBER_FORMATS_1
        and int((ctx.working.row("contract/declaration") or (1,))[0]) >= 4
    ):
        return parse_other_number(text)
    return parse_national_number_1(country, text)


def number_refusal(ctx: Context) -> Outcome | None:
    """Return why the sender's authority cannot give the payload's number to this declaration, or None."""
    country, text = ctx.issuer.country, ctx.payload["number"]
    try:
        number = _parse_number(ctx, country, text)
    except IdentifierError:
        return Outcome.DECLARATION_NUMBER_INVALID
    today = local_date(country, ctx.time_ms, ctx.parameters.zones)
    if isinstance(number, KzNumber) and number.date.isoformat() > today:
        return Outcome.DECLARATION_NUMBER_DATE_AHEAD
    if isinstance(number, CnNumber):
        if number.year > int(today[:4]):
            return Outcome.DECLARATION_NUMBER_DATE_AHEAD
        # Goods leave the side that received the declaration, and come in on the other.
        if number.is_import == is_signed_by_home(ctx):
            return Outcome.DECLARATION_NUMBER_DIRECTION_DIFFERS
    holder = ctx.working.row(number_key(country, text))
    return Outcome.DECLARATION_NUMBER_TAKEN if holder is not None and holder[0] != ctx.record.ucr else None


@refuses(*NUMBER_REFUSALS)
def number_can_be_given(ctx: Context) -> Outcome | None:
    """The number has its country's format, is not dated in the future, has the right export or import digit, and
    belongs to no other declaration.
    """
    return number_refusal(ctx)


@refuses(Outcome.DECLARATION_NUMBER_ALREADY_GIVEN, Outcome.DECLARATION_NUMBER_MISSING, *NUMBER_REFUSALS)
def number_is_given_once(ctx: Context) -> Outcome | None:
    """A decision on an amendment carries the number exactly when there is none yet."""
    given = "number" in ctx.payload
    if ctx.record.number:
        return Outcome.DECLARATION_NUMBER_ALREADY_GIVEN if given else None
    return number_refusal(ctx) if given else Outcome.DECLARATION_NUMBER_MISSING
