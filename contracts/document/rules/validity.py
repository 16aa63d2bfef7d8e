"""The validity period of a document: whole days in the official time of the issuing country."""

import datetime
from typing import NamedTuple

from comity._contracts.kernel.machine import Context
from comity._contracts.kernel.official_time import DAY_MS, MINUTE_MS, local_date
from comity._contracts.kernel.outcome import Outcome

_EPOCH = datetime.date(1970, 1, 1).toordinal()


class Period(NamedTuple):
    """The first day, the last day and the present day, as ordinals."""

    first: int
    last: int
    today: int


def day_of(date: str) -> int:
    return datetime.date.fromisoformat(date).toordinal()


def date_text(day: int) -> str:
    return datetime.date.fromordinal(day).isoformat()


def period_in(ctx: Context, valid_days: int) -> Period:
    """Return the period that a statement gives, with the defaults of its kind. A renewal counts from today."""
    today = day_of(local_date(ctx.issuer.country, ctx.time_ms, ctx.parameters.zones))
    first = day_of(ctx.payload["valid_from"]) if "valid_from" in ctx.payload else today
    last = day_of(ctx.payload["valid_until"]) if "valid_until" in ctx.payload else first + valid_days - 1
    return Period(first, last, today)


def start_ms(ctx: Context, day: int) -> int:
    """Return the block time at which a day begins in the sender's country."""
    ahead_min = dict(ctx.parameters.zones).get(ctx.issuer.country, 0)
    return (day - _EPOCH) * DAY_MS - ahead_min * MINUTE_MS


def signed_before(ctx: Context, stopped_ms: int) -> Outcome | None:
    signed_ms = (ctx.statement.iat_s + ctx.parameters.iat_skew_soft_s) * 1000
    return Outcome.DOCUMENT_DECISION_BEFORE_STOP if signed_ms < stopped_ms else None
