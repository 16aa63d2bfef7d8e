"""National declaration numbers since version 2: validation, and correction of a wrong number.

A number is unique in its country: the index `number/<country>/<number>` points to one declaration. If the number of
declaration B is entered on declaration A by mistake, B cannot use it until `correct_number` frees it. A number contains
its date of issue, and in China also the direction of trade; an impossible number is rejected.
"""

from __future__ import annotations

from typing import Any

from comity._contracts.declaration.record import (
    ACCEPTED,
    CLEARED,
    RECOGNISED,
    RELEASED,
    SUSPENDED,
    UNDER_CONTROL,
    Declaration,
    number_key,
)
from comity._contracts.kernel.identifiers import CnNumber, IdentifierError, KzNumber, parse_other_number
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.official_time import local_date
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.released_tables import NUMBER_FORMATS_1, parse_national_number_1

# Statuses in which a declaration has a number of the home authority.
NUMBERED = (ACCEPTED, UNDER_CONTROL, RELEASED, CLEARED)
_NUMBER_REFUSALS = (
    Outcome.DECLARATION_NUMBER_INVALID,
    Outcome.DECLARATION_NUMBER_DATE_AHEAD,
    Outcome.DECLARATION_NUMBER_DIRECTION_DIFFERS,
    Outcome.DECLARATION_NUMBER_TAKEN,
)


def _is_signed_by_home(ctx: Context) -> bool:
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


def _number_refusal(ctx: Context) -> Outcome | None:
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
        if number.is_import == _is_signed_by_home(ctx):
            return Outcome.DECLARATION_NUMBER_DIRECTION_DIFFERS
    holder = ctx.working.row(number_key(country, text))
    return Outcome.DECLARATION_NUMBER_TAKEN if holder is not None and holder[0] != ctx.record.ucr else None


@refuses(*_NUMBER_REFUSALS)
def number_can_be_given(ctx: Context) -> Outcome | None:
    """The number has its country's format, is not dated in the future, has the right export or import digit, and
    belongs to no other declaration.
    """
    return _number_refusal(ctx)


@refuses(Outcome.DECLARATION_NUMBER_ALREADY_GIVEN, Outcome.DECLARATION_NUMBER_MISSING, *_NUMBER_REFUSALS)
def number_is_given_once(ctx: Context) -> Outcome | None:
    """A decision on an amendment carries the number exactly when there is none yet."""
    given = "number" in ctx.payload
    if ctx.record.number:
        return Outcome.DECLARATION_NUMBER_ALREADY_GIVEN if given else None
    return _number_refusal(ctx) if given else Outcome.DECLARATION_NUMBER_MISSING


@refuses(Outcome.DECLARATION_NUMBER_NOT_ITS_OWN)
def wrong_number_belongs_to_declaration(ctx: Context) -> Outcome | None:
    """The number being corrected is one that the sender's authority gave this declaration."""
    holder = ctx.working.row(number_key(ctx.issuer.country, ctx.payload["wrong"]))
    own = holder is not None and holder[0] == ctx.record.ucr
    return None if own else Outcome.DECLARATION_NUMBER_NOT_ITS_OWN


@refuses(Outcome.DECLARATION_NUMBER_ALREADY_GIVEN, Outcome.DECLARATION_NUMBER_MISSING, *_NUMBER_REFUSALS)
def replacement_number_is_valid(ctx: Context) -> Outcome | None:
    """The replacement number is valid. It is left out if the declaration has another number or needs none."""
    record: Declaration = ctx.record
    if _is_signed_by_home(ctx):
        in_use, needed = record.number == ctx.payload["wrong"], record.status in NUMBERED
    else:
        in_use = ctx.payload["wrong"] in (record.recognition.number, _number_before(record))
        needed = record.recognition.state in (RECOGNISED, SUSPENDED)
    if "number" in ctx.payload:
        return _number_refusal(ctx) if in_use else Outcome.DECLARATION_NUMBER_ALREADY_GIVEN
    return Outcome.DECLARATION_NUMBER_MISSING if in_use and needed else None


def _number_before(record: Declaration) -> str:
    return "" if record.recognition_before is None else record.recognition_before.number


def correct_number(ctx: Context) -> Declaration:
    """Free the wrong number, and replace it with the right one wherever the record has it."""
    record: Declaration = ctx.record
    country, wrong, right = ctx.issuer.country, ctx.payload["wrong"], ctx.payload.get("number", "")
    ctx.working.put(number_key(country, wrong), None)
    if right:
        ctx.working.put(number_key(country, right), (record.ucr,))
    if _is_signed_by_home(ctx):
        return record.amended(number=right) if record.number == wrong else record
    changes: dict[str, Any] = {}
    for name in ("recognition", "recognition_before"):
        recognition = getattr(record, name)
        if recognition is not None and recognition.number == wrong:
            changes[name] = recognition.with_number(right)
    return record.amended(**changes)
