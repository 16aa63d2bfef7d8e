"""Authorisation rules of `escort` version 3: as in version 2, but officers may stand in for devices."""

from comity._contracts.escort.base import sides as by
from comity._contracts.escort.incidents import ABORTED, INCIDENTS_3
from comity._contracts.escort.record import AT_BORDER, DISPUTED, HELD, OFFERED, SENT_BACK
from comity._contracts.kernel.machine import ESEAL, OFFICER, SYSTEM, TERMINAL, TRUCK, AllowedSender, Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.record import load_participant

BORDER_STATES = (AT_BORDER, OFFERED, DISPUTED)
_BOTH_SEE = (*BORDER_STATES, SENT_BACK)


def near(ctx: Context) -> bool:
    """The side where the movement is: both sides at the border and on the way back, otherwise the side that has
    custody.
    """
    record = ctx.record
    where = record.came_from if record.state == HELD else record.state
    return by.either(ctx) if where in _BOTH_SEE else by.custody(ctx)


def decided(ctx: Context) -> bool:
    """The side that decided last."""
    last = load_participant(ctx.working, ctx.record.by)
    return last is not None and last.authority == ctx.issuer.authority


def answers_for_the_decision(ctx: Context) -> bool:
    """The side that decided last; if a truck or an electronic seal stopped the movement, the side that has custody."""
    last = load_participant(ctx.working, ctx.record.by)
    by_device = last is not None and not {TRUCK, ESEAL}.isdisjoint(last.roles)
    return by.custody(ctx) if by_device else decided(ctx)


def custody_or_stopped_it(ctx: Context) -> bool:
    """The side that has custody; for a movement that was stopped at the border, also the side that stopped it."""
    return by.custody(ctx) or (ctx.record.came_from in _BOTH_SEE and decided(ctx))


REPORTERS = (
    AllowedSender(TRUCK, by.its_truck),
    AllowedSender(ESEAL, by.its_seal),
    AllowedSender(TERMINAL, near),
    AllowedSender(OFFICER, near),
)
CONTROLLING = (AllowedSender(OFFICER, near), AllowedSender(SYSTEM, near), AllowedSender(TERMINAL, near))
OFFICER_WHO_DECIDED = (AllowedSender(OFFICER, answers_for_the_decision),)
RESUMING = (AllowedSender(OFFICER, custody_or_stopped_it),)


@refuses(Outcome.INCIDENT_REPORTER_NOT_ALLOWED)
def reporter_may_know(ctx: Context) -> Outcome | None:
    """The sender's role may report this code: a seal cannot report an accident, and only an officer can report a total
    loss.
    """
    rule, roles = INCIDENTS_3[ctx.payload["code"]], ctx.issuer.roles
    may = any(who.role in roles and who.role in rule.reporters and who.side(ctx) for who in REPORTERS)
    if rule.consequence == ABORTED:  # only the side with custody may end a movement
        may = may and by.custody(ctx)
    return None if may else Outcome.INCIDENT_REPORTER_NOT_ALLOWED
