"""Authorisation rules of `escort` versions 1 and 2: which roles, on which side, may send each event."""

from comity._contracts.escort.base.sides import custody, either, its_seal, its_truck
from comity._contracts.escort.incidents import ABORTED, INCIDENTS_2
from comity._contracts.escort.record import AT_BORDER, OFFERED
from comity._contracts.kernel.machine import ESEAL, OFFICER, TERMINAL, TRUCK, AllowedSender, Context, refuses
from comity._contracts.kernel.outcome import Outcome

# Sides.


def near(ctx: Context) -> bool:
    """The side where the movement is: both sides at the border, otherwise the side that has custody."""
    return either(ctx) if ctx.record.state in (AT_BORDER, OFFERED) else custody(ctx)


ITS_TRUCK = (AllowedSender(TRUCK, its_truck),)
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
