"""Which roles, on which side of a movement, may send an event."""

from comity._contracts.escort.record import INTACT
from comity._contracts.kernel.machine import OFFICER, SYSTEM, TERMINAL, TRUCK, AllowedSender, Context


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


def its_truck(ctx: Context) -> bool:
    """The movement's current truck."""
    return bool(ctx.record.truck == ctx.issuer.id)


def its_seal(ctx: Context) -> bool:
    """The device of a seal in force on the movement."""
    return any(seal.device == ctx.issuer.id and seal.state == INTACT for seal in ctx.record.seals)


def its_truck_now_or_before(ctx: Context) -> bool:
    """The movement's current truck, or a truck that carried its goods earlier."""
    return its_truck(ctx) or any(truck == ctx.issuer.id for truck, _ in ctx.record.former_trucks)


DEPARTURE = (AllowedSender(OFFICER, departure), AllowedSender(SYSTEM, departure))
DEPARTURE_TERMINAL = (AllowedSender(TERMINAL, departure),)
DESTINATION = (AllowedSender(OFFICER, destination), AllowedSender(SYSTEM, destination))
DESTINATION_TERMINAL = (AllowedSender(TERMINAL, destination),)
OFFICER_WITH_CUSTODY = (AllowedSender(OFFICER, custody),)
CUSTOMS_WITH_CUSTODY = (AllowedSender(OFFICER, custody), AllowedSender(SYSTEM, custody))
# If a terminal is out of order, an officer can read the seals and record the mass.
LOADING = (AllowedSender(TERMINAL, departure), AllowedSender(OFFICER, departure))
RECEIVING = (AllowedSender(TERMINAL, destination), AllowedSender(OFFICER, destination))
REACHING = (AllowedSender(TRUCK, its_truck), *LOADING)
TAKING_BACK = (*DEPARTURE, AllowedSender(TERMINAL, departure))
TRUCKS = (AllowedSender(TRUCK, its_truck_now_or_before),)
OBSERVERS = (AllowedSender(TERMINAL, either), AllowedSender(OFFICER, either))
OFFICER_OF_EITHER = (AllowedSender(OFFICER, either),)
