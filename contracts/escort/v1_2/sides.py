"""Authorisation rules of `escort` versions 1 and 2: which roles, on which side, may send each event."""

from __future__ import annotations

from comity.contracts.escort.incidents import ABORTED, INCIDENTS_2
from comity.contracts.escort.record import AT_BORDER, INTACT, OFFERED
from comity.contracts.kernel.machine import ESEAL, OFFICER, SYSTEM, TERMINAL, TRUCK, AllowedSender, Context, refuses
from comity.contracts.kernel.outcome import Outcome

# Sides.


def departure(ctx: Context) -> bool:
    """The authority where the movement departs. For a new movement: the authority that plans it."""
    return ctx.record is None or ctx.record.plan.departure == ctx.issuer.authority


def destination(ctx: Context) -> bool:
    """The authority at the movement's destination."""
    return bool(ctx.record.plan.destination == ctx.issuer.authority)


def either(ctx: Context) -> bool:
    """Either authority of the movement."""
    return ctx.issuer.authority in (ctx.record.plan.departure, ctx.record.plan.destination)


def custody(ctx: Context) -> bool:
    """The authority that has custody."""
    return bool(ctx.record.custody.authority == ctx.issuer.authority)


def near(ctx: Context) -> bool:
    """The side where the movement is: both sides at the border, otherwise the side that has custody."""
    return either(ctx) if ctx.record.state in (AT_BORDER, OFFERED) else custody(ctx)


def its_truck(ctx: Context) -> bool:
    """The movement's current truck."""
    return bool(ctx.record.truck == ctx.issuer.id)


def its_seal(ctx: Context) -> bool:
    """The device of a seal in force on the movement."""
    return any(seal.device == ctx.issuer.id and seal.state == INTACT for seal in ctx.record.seals)


DEPARTURE = (AllowedSender(OFFICER, departure), AllowedSender(SYSTEM, departure))
DEPARTURE_TERMINAL = (AllowedSender(TERMINAL, departure),)
DESTINATION = (AllowedSender(OFFICER, destination), AllowedSender(SYSTEM, destination))
DESTINATION_TERMINAL = (AllowedSender(TERMINAL, destination),)
ITS_TRUCK = (AllowedSender(TRUCK, its_truck),)
OFFICER_WITH_CUSTODY = (AllowedSender(OFFICER, custody),)
CUSTOMS_WITH_CUSTODY = (AllowedSender(OFFICER, custody), AllowedSender(SYSTEM, custody))
REPORTERS = (
    AllowedSender(TRUCK, its_truck),
    AllowedSender(ESEAL, its_seal),
    AllowedSender(TERMINAL, near),
    AllowedSender(OFFICER, near),
)


def _near_as(ctx: Context, role: str) -> bool:
    """Return whether the sender has `role`, and may report incidents in that role at the movement's location."""
    return role in ctx.issuer.roles and any(who.role == role and who.side(ctx) for who in REPORTERS)


@refuses(Outcome.INCIDENT_REPORTER_NOT_ALLOWED)
def reporter_may_know(ctx: Context) -> Outcome | None:
    """The sender's role may report this code: a seal cannot report an accident, and only an officer can report a total
    loss.
    """
    rule = INCIDENTS_2[ctx.payload["code"]]
    may = any(_near_as(ctx, role) for role in rule.reporters)
    if rule.consequence == ABORTED:  # only the side with custody may end a movement
        may = may and custody(ctx)
    return None if may else Outcome.INCIDENT_REPORTER_NOT_ALLOWED
